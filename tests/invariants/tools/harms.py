"""The lists for `harm_pairs.py`: a plain plan of each store, the harms, the facts, and the cures."""

from typing import NamedTuple

from scalemodel.stores import all_stores, store_of

ONE_GROUP = ("redis-sentinel", "etcd", "consul", "zookeeper", "postgresql", "mysql", "aurora", "documentdb", "rds")
WITHOUT_NODES = ("dynamodb", "keyspaces")
REGIONS = ["us-east-1", "eu-west-1"]
OBJECTS = 1_000_000
PAUSES = {"p50": "1 ms", "p95": "2 ms", "p99": "600 ms"}


def plain_keys(store, rng):
    """Return a plan that is far from every limit."""
    keys = {
        "system": store,
        "workload.rate": rng.choice([800, 1_000, 1_200]),
        "workload.read_fraction": rng.choice([0.5, 0.6, 0.7]),
        "workload.objects": OBJECTS,
        "workload.object_bytes": 1_000,
        "latency.read": {"p50": "1 ms", "p99": "4 ms"},
        "latency.write": {"p50": "1 ms", "p99": "4 ms"},
        "targets.utilisation": 0.7,
    }
    if store not in WITHOUT_NODES:
        keys |= {"cluster.nodes": 3 if store in ONE_GROUP else 6, "cluster.zones": 3, "cluster.capacity": 20_000}
    return keys


class Harm(NamedTuple):
    """Keys that make a plan fail, and the targets and other keys with which it passed before."""

    keys: dict
    context: dict


def two_regions(plain):
    nodes = {"cluster.nodes": 2 * plain["cluster.nodes"]} if "cluster.nodes" in plain else {}
    return {"cluster.regions": REGIONS, **nodes}


def table(name, share=0.2, **keys):
    return {f"tables.{name}": {"share": share, **keys}}


def harms(plain):
    """Return the harms by name. Each is so large that a fact which only halves the load does not cure it."""
    node = {"targets.tolerate": "node"}
    zone = {"targets.tolerate": "zone"}
    available = {"targets.availability": 0.995}
    fresh = {"targets.stale_reads": 0.001, "targets.stale_after": "0 ms"}
    impatient = {"clients.timeout": "50 ms", "clients.attempts": 1}
    everyone = {"reads": "ALL", "writes": "ALL"}
    return {
        "one replica": Harm({"placement.replicas": 1}, node),
        "no spread": Harm({"placement.spread": "none"}, zone),
        "one zone": Harm({"cluster.zones": 1}, zone),
        "two zones": Harm({"cluster.zones": 2}, zone),
        "writes to all": Harm({"consistency.writes": "ALL"}, node),
        "all in sync": Harm({"placement.min_in_sync": 3}, node),
        "overload": Harm({"workload.rate": 300_000}, {}),
        "high peak": Harm({"events.launch": 90}, {}),
        "hot key": Harm({"workload.hottest": 0.9}, {"workload.rate": 25 * plain["workload.rate"]}),
        "slow disk": Harm({"cluster.disk_bandwidth": "20 kB/s"}, {}),
        "few IOPS": Harm({"cluster.iops": 5}, {"cluster.memory": "50 MB", "cluster.iops": 20_000}),
        "slow network": Harm({"cluster.network": "20 kB/s"}, {}),
        "small disk": Harm({"cluster.disk": "40 MB"}, {}),
        "large items": Harm({"placement.max_item": 100}, {}),
        "write quota": Harm({"placement.max_write_units": 50}, {}),
        "slow reads": Harm({"latency.read": {"p50": "300 ms", "p99": "400 ms"}}, {"targets.read_p50": "200 ms"}),
        "slow writes": Harm({"latency.write": {"p50": "300 ms", "p99": "400 ms"}}, {"targets.write_p99": "200 ms"}),
        "pauses": Harm({"latency.read": PAUSES}, {"targets.read_p999": "200 ms"}),
        "short timeout": Harm({"clients.timeout": "0.5 ms"}, available),
        "writes time out": Harm({"latency.write": {"p50": "80 ms", "p99": "90 ms"}}, available | impatient),
        "remote clients time out": Harm(impatient, available | two_regions(plain)),
        "errors": Harm({"risks.errors": 0.02}, available),
        "fragile nodes": Harm({"risks.down": {"node": "45%"}}, available),
        "slow failover": Harm({"placement.takeover": "12 h"}, available),
        "weak levels": Harm({"consistency.reads": "ONE", "consistency.writes": "ONE"}, fresh),
        "reads on followers": Harm({"placement.reads_from": "replicas", "placement.linearizable": False}, fresh),
        "few connections": Harm({"cluster.max_connections": 50}, {"clients.processes": 20, "clients.pool": 20}),
        "one call at a time": Harm({"clients.max_concurrent": 1}, {"clients.processes": 1, "workload.peak": 3}),
        "high price": Harm({"cluster.price": 10**6}, {"cluster.price": 1_000, "targets.cost": 10**6}),
        "a table with one replica": Harm(table("harm", replicas=1), node),
        "a table that needs all": Harm(table("harm", consistency=everyone), node),
        "a table that writes to all": Harm(
            table("harm", read_fraction=0, consistency={"reads": "ONE", "writes": "ALL"}), node
        ),
        "a weak table": Harm(table("harm", consistency={"reads": "ONE", "writes": "ONE"}), fresh),
        "a table over the write quota": Harm(
            table("harm", 0.6, read_fraction=0), {"workload.read_fraction": 0.99, "placement.max_write_units": 200}
        ),
        "a distant table": Harm(
            table("harm", consistency=everyone), {"targets.read_p50": "30 ms"} | two_regions(plain)
        ),
        "a table that times out": Harm(table("harm", consistency=everyone), available | impatient | two_regions(plain)),
    }


def regressions():
    """Return the harms that miss no target, but fail the comparison with a base."""
    return {
        "unreplicated writes": Harm({"consistency.writes": 1}, {}),
        "last replica": Harm({"placement.replicas": 1}, {}),
        "replicas together": Harm({"cluster.zones": 1}, {}),
        "looser target": Harm({"targets.utilisation": 0.95}, {}),
    }


def facts(plain, folder):
    """Return the facts by name. None removes a key."""
    observed = {"observed.rate": plain["workload.rate"]}
    if "cluster.nodes" in plain:
        observed["observed.nodes"] = plain["cluster.nodes"]
    return {
        "partitions": {"placement.partitions": 24},
        "a table": table("plain"),
        "a weak table": table("weak", consistency={"reads": "ONE", "writes": "ONE"}),
        "a strong table": table("strong", consistency={"reads": "QUORUM", "writes": "QUORUM"}),
        "a table that is only read": table("archive", read_fraction=1),
        "only reads": {"workload.read_fraction": 1},
        "a second region": two_regions(plain),
        "an idle region": two_regions(plain) | {"workload.regions": dict(zip(REGIONS, (1, 0), strict=True))},
        "a listing": listing(plain, folder),
        "a cache": {"cache.objects": OBJECTS // 10},
        "an expiring cache": {"cache.objects": OBJECTS // 10, "cache.ttl": "1 min"},
        "observed CPU": observed | {"observed.cpu": 0.1, "cluster.capacity": None},
        "observed IOPS": observed | {"observed.iops": 20},
        "observed disk": observed | {"observed.disk": "600 MB", "workload.objects": None},
        "observed latency": observed | {"observed.read_p99": "6 ms", "latency.read": None},
        "observed connections": observed | {"observed.connections": 10},
        "a hedge": {"clients.hedge": "5 ms", "clients.attempts": 1},
        "retries": {"clients.attempts": 2, "clients.budget": "tokens"},
        "a pool": {"clients.processes": 4, "clients.pool": 10, "clients.attempts": 1},
        "skew": {"workload.alpha": 0.5},
        "a named key": {"workload.hot_keys": {"user:1": 0.01}},
        "growth": {"workload.growth": 0.2},
        "an event": {"events.sale": 1.2},
        "a machine": {"cluster.machine": "i4i.xlarge"},
        "compression": {"cluster.compression": 1.5},
        "a plain queue": {"latency.contention": 0},
        "confidence": {"targets.confidence": 0.9},
        "one token": {"placement.num_tokens": 1},
        "any replica": {"placement.reads_from": "any"},
        "rebuilds": {"placement.rebuilds": True},
    }


def listing(plain, folder):
    """Write the nodes as `nodetool status` or as a table of nodes and zones."""
    nodes = range(plain.get("cluster.nodes", 3))
    if store_of(plain["system"]).name in ("cassandra", "scylladb"):
        path = folder / "status.txt"
        lines = ["Datacenter: us-east-1", "=" * 21, "--  Address  Load  Tokens  Owns (effective)  Host ID  Rack"]
        lines += [f"UN  10.0.0.{i}  500 MiB  16  50.0%  {i:08}-0000-0000-0000-{i:012}  rack{i % 3}" for i in nodes]
    else:
        path = folder / "nodes.csv"
        lines = ["node,zone", *(f"node{i},zone{i % 3}" for i in nodes)]
    path.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return {"cluster.from": str(path)}


class Cure(NamedTuple):
    """Facts that really cure some harms; by default in all stores, and also in the comparison with a base."""

    reason: str
    facts: tuple
    harms: tuple
    stores: tuple = ()
    passes_review: bool = True


MORE_REGIONS = ("a second region", "an idle region")
ACROSS_REGIONS = tuple(store for store in all_stores() if store not in ("cassandra", "scylladb"))
CURES = [
    Cure(
        "A workload without writes suffers nothing that only writes suffer.",
        ("only reads",),
        ("all in sync", "writes to all", "slow disk", "slow writes", "writes time out", "write quota", "slow failover"),
    ),
    Cure(
        "Reads of one replica need no quorum.",
        ("only reads",),
        ("no spread", "two zones"),
        ("kafka", "msk", *WITHOUT_NODES),
    ),
    Cure(
        "Another region has further zones and replicas.",
        MORE_REGIONS,
        ("one zone", "two zones", "all in sync", "replicas together"),
    ),
    Cure("Replicas in different regions share no zone.", MORE_REGIONS, ("no spread",), ACROSS_REGIONS),
    Cure(
        "Secondaries apply a write while it waits for a distant majority.",
        MORE_REGIONS,
        ("reads on followers",),
        ("mongodb",),
    ),
    Cure("A region without clients has no timeouts.", ("an idle region",), ("remote clients time out",)),
    Cure("A spare replica answers while another pauses.", ("a hedge",), ("pauses",)),
    Cure("Replicas share the reads of a hot key.", ("any replica",), ("hot key",)),
    Cure("A cache serves the reads of a hot key.", ("a cache", "an expiring cache"), ("hot key",)),
    Cure(
        "The observed disks served the load, which outranks the guessed operations per request.",
        ("observed CPU",),
        ("few IOPS",),
        passes_review=False,
    ),
]
