"""Random plans such as people run: usual machines and sizes, with a load and data near what the cluster can take."""

import random
from typing import NamedTuple

from scalemodel._io.toml import key, toml
from scalemodel.plan import Plan

VOLUME_MACHINES = ("m6i.xlarge", "m7g.2xlarge", "r6i.2xlarge", "r7g.xlarge", "n2-highmem-8", "r5.4xlarge")
LOCAL_MACHINES = ("i4i.xlarge", "i3en.2xlarge", "r6gd.2xlarge", "Standard_L8s_v3")
DISK_MACHINES = (*VOLUME_MACHINES, *LOCAL_MACHINES)
MEMORY_MACHINES = ("r7g.large", "r6g.xlarge", "m6g.2xlarge")


class Deployment(NamedTuple):
    """How people run a store."""

    nodes: tuple[int, ...] = ()
    machines: tuple[str, ...] = ()
    has_disks: bool = True
    spans_regions: bool = False


DEPLOYMENTS = {
    "cassandra": Deployment((3, 6, 9, 12), DISK_MACHINES, spans_regions=True),
    "postgresql": Deployment((2, 3, 3), DISK_MACHINES),
    "redis": Deployment((6, 8, 12), MEMORY_MACHINES, has_disks=False),
    "mongodb": Deployment((3, 3, 6, 9), DISK_MACHINES),
    "kafka": Deployment((3, 6, 9), DISK_MACHINES),
    "rds": Deployment((2, 3), ("db.m6g.xlarge", "db.r6i.2xlarge", "db.r7g.large")),
    "elasticsearch": Deployment((3, 6), DISK_MACHINES),
    "dynamodb": Deployment(),
    "scylladb": Deployment((3, 6, 9), LOCAL_MACHINES, spans_regions=True),
    "mysql": Deployment((2, 3, 4), VOLUME_MACHINES),
    "elasticache": Deployment((2, 4, 6), ("cache.r6g.large", "cache.m7g.xlarge"), has_disks=False),
    "cockroachdb": Deployment((3, 6, 9), VOLUME_MACHINES, spans_regions=True),
    "aurora": Deployment((2, 3), ("db.r6g.large", "db.r7g.2xlarge"), has_disks=False),
    "msk": Deployment((3, 6), ("kafka.m5.large", "kafka.m7g.xlarge")),
    "memcached": Deployment((3, 6, 9), MEMORY_MACHINES, has_disks=False),
    "etcd": Deployment((3, 5), ("m6i.large", "m7g.xlarge")),
    "sharded-sql": Deployment((6, 9), DISK_MACHINES),
    "opensearch-service": Deployment((3, 6), ("r6g.xlarge.search", "m7g.2xlarge.search")),
    "redis-sentinel": Deployment((3,), MEMORY_MACHINES, has_disks=False),
    "tidb": Deployment((3, 6), ("m6i.4xlarge", "r6i.4xlarge")),
    "documentdb": Deployment((2, 3), ("db.r6g.large", "db.r5.2xlarge"), has_disks=False),
    "spanner": Deployment((1, 3, 5)),
    "redpanda": Deployment((3, 6), LOCAL_MACHINES),
    "memorydb": Deployment((2, 4), ("db.r6g.large", "db.r7g.xlarge"), has_disks=False),
    "keyspaces": Deployment(),
}
LOGS = ("kafka", "msk", "redpanda")
STORES_OF_SYSTEMS = ("postgresql", "cassandra", "mongodb", "rds", "aurora", "redis", "mysql", "dynamodb")
KINDS = (*DEPLOYMENTS, *["system"] * 5)
"""Thirty consecutive seeds cover every deployment, and whole systems."""

REGIONS = ("us-east-1", "us-east-2", "us-west-2")
TRIAL_RATE = 1_000
MAX_RATE = 300_000


def write_typical_plan(seed, folder):
    """Write the file of a random plan, and return its path."""
    generator = random.Random(seed)
    kind = KINDS[seed % len(KINDS)]
    tables = _system_tables(generator) if kind == "system" else _cluster_tables(generator, kind)
    path = folder / f"{seed}-{kind}.toml"
    path.write_text("".join(f"{key(name)} = {toml(value)}\n" for name, value in tables.items()), encoding="utf-8")
    return path


def _optional(generator, share, **keys):
    return keys if generator.random() < share else {}


def _rounded(amount):
    return round(float(f"{amount:.2g}"))


def _cluster_tables(generator, store, *, is_alone=True):
    deployment = DEPLOYMENTS[store]
    cluster = _cluster(generator, deployment, may_span_regions=is_alone)
    workload = {"rate": TRIAL_RATE, "peak": generator.choice([1.3, 1.8, 2.5])}
    workload["object_bytes"] = generator.choice([300, 1_000, 4_000])
    if store in LOGS:
        workload |= {"retention": generator.choice(["6 hours", "2 days"]), "groups": generator.choice([1, 3])}
    else:
        workload |= {"read_fraction": generator.choice([0.5, 0.8, 0.95]), "objects": 200_000}
        workload["alpha"] = generator.choice([0, 0.5, 0.7, 0.9])
    targets = {"utilisation": generator.choice(["60%", "70%", "80%"])}
    targets["tolerate"] = "region" if "regions" in cluster else generator.choice(["node", "zone", "zone"])
    tables = {"system": store, "workload": workload, "cluster": cluster, "targets": targets}
    if "regions" in cluster and store != "cockroachdb":
        tables["placement"] = {"replicas": dict.fromkeys(cluster["regions"], 3)}
        tables["consistency"] = {"reads": "LOCAL_QUORUM", "writes": "LOCAL_QUORUM"}
    _fill(generator, tables)
    workload |= _optional(generator, 0.6, growth=generator.choice(["20%", "45%", "90%"]))
    if is_alone:
        _add_features(generator, tables)
    return tables


def _cluster(generator, deployment, *, may_span_regions):
    if not deployment.nodes:
        return {"pricing": generator.choice(["reserved", "on-demand"])}
    nodes = generator.choice(deployment.nodes)
    cluster = {"nodes": nodes, "zones": min(nodes, 3)}
    if not deployment.machines:
        return cluster | {"zones": 3}
    cluster["machine"] = generator.choice(deployment.machines)
    if deployment.has_disks and cluster["machine"] not in LOCAL_MACHINES:
        cluster["disk"] = generator.choice(["300 GB", "800 GB", "2 TB"])
        if not cluster["machine"].startswith("kafka."):
            cluster |= _optional(generator, 0.5, iops=generator.choice([3_000, 6_000, 12_000]))
    if deployment.spans_regions and may_span_regions and generator.random() < 0.3:
        cluster |= {"nodes": 3 * min(nodes, 6), "regions": list(REGIONS)}
    return cluster


def _fill(generator, tables):
    """Set the data and then the load, each to a random share of what the cluster can take."""
    workload = tables["workload"]
    if "objects" in workload and tables["system"] != "etcd":
        checks = Plan.of(**tables).evaluate().checks
        share = max((check.used for check in checks if check.target.metric.name == "disk" and check.used), default=0)
        max_objects = workload["objects"] / share if share else 2e8
        workload["objects"] = _rounded(min(max_objects, 2e9) * generator.uniform(0.1, 1.1))
    factor = Plan.of(**tables).evaluate()._decision.limit.factor
    max_rate = min(TRIAL_RATE * factor, MAX_RATE) if factor else 5 * TRIAL_RATE
    workload["rate"] = max(_rounded(max_rate * generator.choice([0.3, 0.5, 0.7, 0.9, 1.3, 2.2])), 1)


def _add_features(generator, tables):
    """Add some of an event, a budget, a latency target, a lead time and an observation."""
    cluster = tables["cluster"]
    targets = tables["targets"]
    cost = Plan.of(**tables).evaluate().cost
    tables |= _events(generator)
    if cost:
        targets |= _optional(generator, 0.15, cost=_rounded(cost * generator.choice([0.8, 1.3, 2.5])))
    targets |= _optional(generator, 0.2, read_p99=generator.choice(["20 ms", "50 ms", "200 ms"]))
    if "growth" in tables["workload"]:
        tables["workload"] |= _optional(generator, 0.3, as_of="2026-03-01")
        targets |= _optional(generator, 0.2, lead_time="2 months")
    if "machine" in cluster and "placement" not in tables and generator.random() < 0.2:
        tables["observed"] = {
            "rate": tables["workload"]["rate"],
            "nodes": cluster["nodes"],
            "machine": cluster["machine"],
            "cpu": generator.choice(["12%", "25%", "45%"]),
        }


def _events(generator):
    events = (
        {"times": 3, "tolerate": "node"},
        {"times": 3.5, "in": "5 months"},
        {"times": 1.6, "in": "7 months", "lasting": True},
    )
    return _optional(generator, 0.25, events={"Launch": generator.choice(events)})


def _system_tables(generator):
    """Return a service in front of a store, and perhaps of a queue with its consumer."""
    alone = _cluster_tables(generator, generator.choice(STORES_OF_SYSTEMS), is_alone=False)
    workload = alone["workload"]
    store = {"system": alone["system"], **alone["cluster"]}
    store |= {name: workload.pop(name) for name in ("objects", "object_bytes", "alpha")}
    rate = workload.pop("rate")
    read_rate = rate * workload.pop("read_fraction")
    write_rate = rate - read_rate

    def service(service_rate, latency):
        nodes = generator.choice([3, 6, 9])
        capacity = _rounded(service_rate * workload["peak"] / nodes * generator.choice([2, 3, 5]) + 10)
        return {"nodes": nodes, "capacity": capacity, "latency": latency, "machine": "c7g.xlarge"}

    read = {"rate": _rounded(read_rate + 1), "service": "api", "calls": ["db"]}
    write = {"rate": _rounded(write_rate + 1), "service": "api", "calls": ["db.write"]}
    tables = {
        "workload": workload,
        "targets": alone["targets"],
        "requests": {"GET /item": read | _optional(generator, 0.3, p99="150 ms"), "PUT /item": write},
        "services": {"api": service(rate, "4 ms")},
        "stores": {"db": store},
    }
    if generator.random() < 0.5:
        kafka = {"system": "kafka", "nodes": 3, "partitions": 96, "retention": "2 days", "machine": "m6i.xlarge"}
        queue = generator.choice([kafka | {"disk": "1 TB"}, {"system": "sqs", "price": 500}])
        write["calls"].append("changes")
        tables["queues"] = {"changes": queue | {"consumer": "worker"}}
        tables["services"]["worker"] = service(write_rate, "1 ms")
    return tables | _events(generator)
