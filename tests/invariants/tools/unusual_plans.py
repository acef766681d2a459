"""Random plans with unusual layouts: few nodes, uneven zones and regions, imported clusters and several failures."""

import itertools
import random

from scalemodel._io.toml import key, toml
from scalemodel.plan import read_plan
from scalemodel.stores import STORES

KINDS = (*STORES, "imported cassandra", "imported redis", *["system"] * 9)
"""Thirty consecutive seeds cover every store, both listings and whole systems."""

TOLERATE = (None, "node", "node", "zone", "zone", "zone", ["node", "node"], ["zone", "node"])
REGIONS = ("east", "west", "north")


def write_unusual_plan(seed, folder):
    """Write the file of a random plan that is accepted, and return its path."""
    rng = random.Random(seed)
    kind = KINDS[seed % len(KINDS)]
    folder = folder / f"unusual-{seed}"  # an imported cluster has a second file
    folder.mkdir(exist_ok=True)
    path = folder / f"{seed}-{kind.replace(' ', '-')}.toml"
    for _ in range(100):
        tables = system_tables(rng) if kind == "system" else cluster_tables(rng, kind, folder)
        path.write_text("".join(f"{key(name)} = {toml(value)}\n" for name, value in tables.items()), encoding="utf-8")
        try:
            read_plan(path)
        except ValueError:
            continue  # such as more replicas than nodes
        return path
    raise AssertionError(f"no random plan of {kind} is accepted")


def optional(rng, share, **keys):
    return keys if rng.random() < share else {}


def shared_tables(rng, tolerate):
    targets = optional(rng, 0.8, utilisation=rng.choice(["60 %", "75 %"]))
    if lost := rng.choice(tolerate):
        targets["tolerate"] = lost
    sale = rng.choice([2.5, {"times": 2.0, "tolerate": "node"}])
    workload = {"peak": rng.choice([1, 1.5, 2])} | optional(rng, 0.2, growth="30 %")
    return {"workload": workload, "targets": targets} | optional(rng, 0.3, events={"Sale": sale})


def cluster_tables(rng, kind, folder):
    nodes, store = rng.choice([1, 2, 3, 3, 4, 5, 6, 6, 9, 12]), kind.removeprefix("imported ")
    cluster, tolerate = {"nodes": nodes, "zones": rng.choice([1, 2, 3, 3, 3])}, TOLERATE
    layout = rng.choice(["even", "even", "even", "zones", "regions", "uneven regions"])
    if store != kind:
        cluster = {"from": write_listing(rng, store, folder)}
    elif store == "dynamodb":
        cluster = {}
    elif layout == "zones":
        cluster = {"zones": {zone: rng.randint(1, 4) for zone in "abc"[: rng.choice([2, 3, 3])]}}
    elif layout != "even":
        names = REGIONS[: rng.choice([2, 3])]
        trips = [
            {"between": list(pair), "seconds": f"{rng.choice([20, 70])} ms"}
            for pair in itertools.combinations(names, 2)
        ]
        cluster = {"zones": cluster["zones"], "round_trips": trips, "nodes": nodes * len(names), "regions": list(names)}
        if layout == "uneven regions":
            del cluster["nodes"]
            cluster["regions"] = {name: rng.randint(1, 5) for name in names}
        tolerate = (*TOLERATE, "region", "region", "region", ["region", "node"])
    tables = shared_tables(rng, tolerate)
    tables["workload"] |= {
        "rate": rng.choice([300, 2_000, 6_000, 15_000]),
        "read_fraction": rng.choice([0.3, 0.8, 0.95]),
    }
    if rng.random() < 0.6:
        tables["workload"] |= {"objects": 10 ** rng.randint(5, 8), "alpha": rng.choice([0.5, 0.8, 1.0])}
        tables["workload"] |= optional(rng, 0.6, object_bytes="1 kB")
    if store != "dynamodb":
        cluster |= {"capacity": 8_000} | optional(rng, 0.3, disk="60 GB")
    tables["targets"] |= optional(rng, 0.4, read_p99=rng.choice(["10 ms", "100 ms"]))
    tables["targets"] |= optional(rng, 0.2, write_p99="120 ms") | optional(rng, 0.15, availability="99.9 %")
    tables["targets"] |= optional(rng, 0.1, cost=rng.choice([8_000, 40_000]))
    return (
        {"system": store, "cluster": cluster}
        | tables
        | optional(rng, 0.25, placement={"replicas": rng.choice([2, 3, 5])})
    )


def write_listing(rng, store, folder):
    """Write what `nodetool status` or `CLUSTER NODES` prints of a small cluster, and return the file's name."""
    if store == "cassandra":
        racks = [rack for rack in "abc"[: rng.choice([2, 3, 3])] for _ in range(rng.randint(1, 3))]
        lines = ["Datacenter: west", "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
        for number, rack in enumerate(racks, 1):
            lines.append(f"UN  10.0.0.{number}  100 GiB  16  50.0%  00000000-0000-4000-8000-{number:012}  {rack}")
    else:
        edges, lines = [0, *sorted(rng.sample(range(2_000, 15_000), rng.choice([2, 3]))), 16_384], []
        for number, (first, end) in enumerate(itertools.pairwise(edges), 1):
            lines.append(f"{number:040x} 10.0.0.{number}:6379@16379 master - 0 1 {number} connected {first}-{end - 1}")
            if number == 1 or rng.random() < 0.8:
                lines.append(
                    f"{number + 16:040x} 10.0.1.{number}:6379@16379 slave {number:040x} 0 1 {number} connected"
                )
    (folder / "nodes.txt").write_text("\n".join(lines) + "\n", encoding="utf-8")
    return "nodes.txt"


def system_tables(rng):
    def service(capacity, latency):
        keys = {"nodes": rng.choice([1, 2, 3, 4, 6]), "capacity": capacity, "latency": latency, "price": 900}
        return keys | optional(rng, 0.15, zones=1)

    tables = shared_tables(rng, TOLERATE)
    store = {"system": rng.choice(list(STORES)), "nodes": rng.choice([2, 3, 6]), "capacity": 1_500}
    if store["system"] == "dynamodb":
        store = {"system": "dynamodb"}
    queue = rng.choice(
        [
            {"system": "kafka", "nodes": 3, "partitions": rng.choice([2, 12]), "price": 900},
            {"system": "rabbitmq", "nodes": 2, "replicas": 2, "capacity": 5_000, "price": 900},
            {"system": "sqs", "price": 100},
            service(5_000, "2 ms"),
        ]
    )
    read = {"rate": rng.choice([200, 900, 2_500]), "service": "web", "calls": ["api"]}
    write = {"rate": rng.choice([20, 200]), "service": "web", "calls": ["db.write", "log"]}
    return tables | {
        "requests": {
            "GET /": read | optional(rng, 0.6, p99=rng.choice(["25 ms", "45 ms", "150 ms"])),
            "POST /": write | optional(rng, 0.3, availability="99.9 %"),
        },
        "services": {
            "web": service(1_000, "2 ms"),
            "api": service(800, "5 ms") | {"calls": ["db"]},
            "worker": service(200, "10 ms"),
        },
        "stores": {"db": store | optional(rng, 0.3, objects=10**6, alpha=1.0)},
        "queues": {"log": queue | {"consumer": "worker"}},
    }
