"""Seeded plans for the test of `check --base`, and the files that hold them.

A plan is a dict of dotted keys. Each store returns its keys, and the other values that some of them may take. Where
a plan names a listing, a history, Terraform or a store's own file, `write` moves the keys into that file.
"""

import datetime
import json
import random
import re
from functools import cache

import code_files

from scalemodel import read_plan

UNITS = {
    **dict.fromkeys(("cpu", "hits", "utilisation"), "%"),
    **dict.fromkeys(("read_p99", "write_p99"), " ms"),
    "disk": " GB",
    "network": " MB/s",
}
REGIONS = ["eu-west-1", "eu-central-1", "eu-north-1"]
LISTING = "nodes.csv"
HISTORY = "load.csv"
TERRAFORM = {"file": "plan.json", "resource": "aws_db_instance.orders"}
STORE_FILE = "db.toml"


def cluster(rng, system, nodes, family, rate, **readings):
    """Return a cluster. Its speed is observed, stated or left to the defaults. `readings` are optional measurements."""
    machines = [f"{family}.{size}" for size in ("2xlarge", "xlarge", "4xlarge")]
    peak = rng.choice([1.5, 2])
    keys = {
        "system": system,
        "workload.rate": rate,
        "workload.peak": peak,
        "workload.read_fraction": rng.choice([0.8, 0.9]),
    }
    keys |= {
        "workload.object_bytes": 1000,
        "cluster.nodes": nodes[0],
        "cluster.zones": 3,
        "cluster.machine": machines[0],
    }
    speed = rng.choice(["cpu"] * 5 + ["capacity", "default"])
    measured = {name: value for name, value in readings.items() if speed != "default" and rng.random() < 0.4}
    if speed == "cpu":
        measured["cpu"] = rng.randint(25, 40)
    if speed == "capacity":
        keys["cluster.capacity"] = round(rate * peak * 8 / nodes[0])
    if "disk" not in measured:
        keys["workload.data"] = "20 GB"
    if measured:
        keys |= {"observed.rate": round(rate * peak), "observed.nodes": nodes[0], "observed.machine": machines[0]}
        keys |= {f"observed.{name}": value for name, value in measured.items()}
        if system != "kafka" and rng.random() < 0.3:  # the line that an earlier change has left
            keys["observed.workload.read_fraction"] = 0.95
    return keys, {
        "cluster.nodes": nodes[1:],
        "cluster.machine": machines[1:],
        "workload.rate": [round(rate * factor) for factor in (0.8, 1.1, 1.7)],
        "workload.read_fraction": [0.4, keys["workload.read_fraction"] - 0.02, 0.97],
        "workload.object_bytes": [500, 1100, 3000],
    }


def ring(rng):
    system = rng.choice(["cassandra", "scylladb"])
    keys, others = cluster(rng, system, [12, 6, 9, 18], "i4i", 30_000, disk=900, read_p99=6, network=60)
    keys |= {"consistency.reads": rng.choice(["ONE", "QUORUM"]), "targets.tolerate": "zone"}
    return keys, others | {"consistency.reads": ["ONE", "QUORUM", "ALL"], "workload.peak": [1.2, 3]}


def cached_ring(rng):
    keys, others = cluster(rng, "cassandra", [9, 6, 12], "i4i", 60_000, hits=80, network=40)
    keys |= {"workload.alpha": 0.8, "cache.bytes": "4 GB"}
    if "observed.hits" in keys:
        keys["observed.cache.bytes"] = "4 GB"
    return keys, others | {"cache.bytes": ["1 GB", "3.8 GB", "8 GB"], "cache": [None], "workload.alpha": [0.5]}


def sql(rng):
    system = rng.choice(["postgresql", "mysql"])
    keys, others = cluster(rng, system, [3, 2, 5], "r6i", 5_000, disk=500, iops=2_500, connections=300, write_p99=5)
    keys |= {"cluster.zones": 2, "cluster.disk": "1 TB", "cluster.iops": 8_000, "cluster.max_connections": 450}
    return keys, others | {"cluster.iops": [3_000, 12_000], "cluster.disk": ["500 GB", "2 TB"]}


def sharded(rng):
    system, family, disk = rng.choice([("mongodb", "i4i", 900), ("redis", "r6g", 25), ("elasticsearch", "i4i", 900)])
    keys, others = cluster(
        rng, system, [12, 6, 18], family, 2_000 if system == "elasticsearch" else 40_000, disk=disk, read_p99=8
    )
    if system == "redis":
        del others["workload.object_bytes"]
    return keys, others | {"workload.peak": [1.2, 3]}


def log(rng):
    keys, others = cluster(rng, "kafka", [6, 3, 9], "m6i", 20_000, network=70)
    del keys["workload.read_fraction"], others["workload.read_fraction"], keys["workload.data"]
    keys |= {"workload.groups": 2, "workload.retention": "1 day", "cluster.disk": "2 TB", "placement.partitions": 72}
    return keys, others | {"workload.groups": [1, 5], "workload.retention": ["12 h", "3 days"]}


def ring_in_regions(rng):
    """The regions are names that share the nodes, or have their own node counts."""
    keys, others = cluster(rng, "cassandra", [12, 6, 18], "i4i", 30_000, disk=900, network=60)
    keys |= {"consistency.reads": "LOCAL_ONE", "consistency.writes": "LOCAL_QUORUM", "cluster.regions": REGIONS[:2]}
    others |= {"consistency.reads": ["LOCAL_QUORUM"], "cluster.regions": [REGIONS]}
    if rng.random() < 0.5:
        del keys["cluster.nodes"], others["cluster.nodes"]
        keys["cluster.regions"] = dict.fromkeys(REGIONS[:2], 6)
        others["cluster.regions"] = [dict.fromkeys(REGIONS[:2], 3), dict.fromkeys(REGIONS[:2], 9)]
        others["cluster.regions"].append(dict.fromkeys(REGIONS, 6))
    return keys, others


def listed_ring(rng):
    """The listing has the nodes, so [observed] need not count them."""
    keys, others = cluster(rng, "cassandra", [12, 6, 9, 18], "i4i", 30_000, disk=900, network=60)
    keys |= {"cluster.from": LISTING, "consistency.reads": "ONE"}
    if rng.random() < 0.5:
        keys.pop("observed.nodes", None)
    return keys, others | {"consistency.reads": ["QUORUM"]}


def ring_with_history(rng):
    keys, others = ring(rng)
    return keys | {"workload.history": HISTORY}, others


def terraformed_sql(rng):
    keys, others = cluster(rng, "rds", [3, 2, 5], "db.r6g", 5_000, disk=200, iops=2_500, write_p99=5)
    keys |= {"cluster.from": TERRAFORM, "cluster.zones": 2, "cluster.iops": 16_000}
    return keys, others | {"cluster.iops": [12_000, 20_000]}


def system_with_store_file(rng):
    keys, others = whole_system(rng)
    keys |= {"stores.db.plan": STORE_FILE, "stores.db.workload.rate": 6_000, "stores.db.workload.read_fraction": 0.7}
    if "stores.db.observed.cpu" in keys:
        keys |= rng.choice([{}, {"stores.db.observed.iops": 4_000}, {"stores.db.observed.disk": 900}])
    return keys, others


def whole_system(rng):
    """A service, a cache and a store. Each may have an observation."""
    keys = {"workload.peak": 2, "requests.page.rate": 10_000, "requests.page.service": "web"}
    keys |= {"requests.page.calls": ["items", {"to": "db.write", "share": 0.1}], "caches.items.calls": ["db"]}
    keys |= {"services.web.latency": "2 ms", "caches.items.latency": "0.2 ms", "caches.items.capacity": 50_000}
    keys |= {"stores.db.system": "cassandra", "stores.db.consistency.reads": "ONE"}
    others = {"requests.page.rate": [8_000, 11_000, 17_000], "stores.db.consistency.reads": ["QUORUM", "ALL"]}
    for table, family, rate, name, value, stated in (
        ("services.web", "m6i", 20_000, "cpu", rng.randint(30, 40), {"capacity": 6_000}),
        ("caches.items", "r6g", 20_000, "hits", 80, {"hits": 0.8}),
        ("stores.db", "i4i", 6_000, "cpu", rng.randint(30, 40), {"capacity": 3_500}),
    ):
        size = {"nodes": 9, "machine": f"{family}.2xlarge"}
        observed = {f"observed.{key}": value for key, value in (size | {"rate": rate, name: value}).items()}
        keys |= {
            f"{table}.{key}": value for key, value in (size | (observed if rng.random() < 0.8 else stated)).items()
        }
        others |= {f"{table}.nodes": [3, 6, 12], f"{table}.machine": [f"{family}.xlarge", f"{family}.4xlarge"]}
    return keys, others


STORES = (
    *(ring, cached_ring, sql, sharded, log, whole_system),
    *(ring_in_regions, listed_ring, ring_with_history, terraformed_sql, system_with_store_file),
)


@cache
def base_of(number, folder):
    """Return the keys of a plan that has 10 to 60% of room below each target, their other values, and the plan."""
    rng = random.Random(f"base {number}")
    keys, others = STORES[number % len(STORES)](rng)
    folder /= f"base {number}"
    limits = {"utilisation": 100} | {name: 10_000 for name in ("read_p99", "write_p99") if f"observed.{name}" in keys}
    loose_targets = {f"targets.{name}": limit for name, limit in limits.items()}
    loose = read_plan(write(with_units(keys | loose_targets), folder))
    checks = [check for check in loose.evaluate().checks if check.binding]
    for name, limit in limits.items():
        used = max(check.used for check in checks if check.target.metric.name == name)
        keys[f"targets.{name}"] = float(f"{limit * min(used * rng.uniform(1.1, 1.6), 0.95):.3g}")
    return keys, others, read_plan(write(with_units(keys), folder))


def with_units(keys):
    """Give the measurements and the targets their units."""
    numbers = [
        key for key in keys if re.search(r"(observed|targets)\.\w+$", key) and isinstance(keys[key], int | float)
    ]
    units = {key: unit for key in numbers if (unit := UNITS.get(key.rpartition(".")[2]))}
    return keys | {key: f"{keys[key]:.6g}{unit}" for key, unit in units.items()}


def write(keys, folder):
    """Write a plan with the files that it names, and return its path."""
    keys = dict(keys)
    folder.mkdir(exist_ok=True)
    if keys.get("cluster.from") == LISTING:
        rows = [f"node{index},zone{index % 3}\n" for index in range(keys.pop("cluster.nodes"))]
        (folder / LISTING).write_text("".join(["node,zone\n", *rows]), encoding="utf-8")
    if keys.get("cluster.from") == TERRAFORM:
        volume = {"iops": keys.pop("cluster.iops")} if "cluster.iops" in keys else {}
        instances = code_files.database(keys.pop("cluster.machine"), keys.pop("cluster.nodes") - 2)
        for instance in instances:
            instance["values"] |= volume
        code_files.write(folder / TERRAFORM["file"], code_files.terraform_plan(*instances))
    if "workload.history" in keys:
        keys["workload.history"] = history_of(keys, folder) | {"file": HISTORY}
        keys = {key: value for key, value in keys.items() if key not in ("workload.rate", "workload.peak")}
    if "stores.db.plan" in keys:
        names = [key.removeprefix("stores.db.") for key in keys if re.match(r"stores\.db\.(?!plan)", key)]
        store = {
            re.sub("^(?=nodes|machine|capacity)", "cluster.", name): keys.pop(f"stores.db.{name}") for name in names
        }
        write_toml(store, folder / STORE_FILE)
    return write_toml(keys, folder / "plan.toml")


def history_of(keys, folder):
    """Write a flat history at the rate of a plan, and return its table, which has the peak as a burst."""
    days = (datetime.date(2026, 1, 1) + datetime.timedelta(days=day) for day in range(100))
    rows = [f"{day},{keys['workload.rate']}\n" for day in days]
    (folder / HISTORY).write_text("".join(["date,requests/s\n", *rows]), encoding="utf-8")
    return {"file": str(folder / HISTORY)} | ({"burst": keys["workload.peak"]} if "workload.peak" in keys else {})


def write_toml(keys, path):
    def text(value):
        if isinstance(value, dict):
            return "{ " + ", ".join(f"{name} = {text(item)}" for name, item in value.items()) + " }"
        return "[" + ", ".join(map(text, value)) + "]" if isinstance(value, list) else json.dumps(value)

    path.write_text("".join(f"{key} = {text(value)}\n" for key, value in keys.items()), encoding="utf-8")
    return path
