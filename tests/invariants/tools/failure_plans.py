"""Small random plans that tolerate failures, and the error of their figures against every such failure.

python tests/invariants/tools/failure_plans.py 0 400
"""

import random
import sys
from itertools import combinations, count
from pathlib import Path

import numpy as np
import pandas as pd

sys.path.insert(0, str(Path(__file__).parents[2]))

from reference.every_failure import HOSTED, NEEDS_MAJORITY, every_failure, survives

from scalemodel import Plan, stores
from scalemodel.errors import InputError
from scalemodel.plan.cluster_model.state.state import State, p99_seconds
from scalemodel.stores.products import PRODUCTS

ONE_SHARD = ("etcd", "consul", "zookeeper", "postgresql", "mysql", "rds", "aurora", "documentdb", "redis-sentinel")
SHARDED = ("mongodb", "sharded-sql", "redis", "keydb", "elasticache", "memorydb")
RINGS = ("cassandra", "scylladb", "custom")
ONE_REGION = ("rds", "opensearch-service")
SYSTEMS = (*stores.STORES, *PRODUCTS, *RINGS, "cockroachdb", "kafka", "mongodb", "elasticsearch")

FAILURES = ["node", "zone", *["node node", "zone node"] * 3, "zone zone", "node node node", "zone node node"]
FAILURES_IN_ONE_REGION = ["zone zone node", "zone zone zone"]
FAILURES_OF_REGIONS = ["region", "region node", "region node", "region zone", "region region", "node node node node"]


def _split(rng, total, sites):
    cuts = sorted(rng.sample(range(1, total), min(sites, total) - 1))
    return dict(zip("abcdefg", np.diff([0, *cuts, total]).tolist(), strict=False))


def _round_trips(rng, regions):
    place = {name: complex(rng.random(), rng.random()) for name in regions}  # on a map, so no detour is shorter
    pairs = combinations(regions, 2)
    return [{"between": [a, b], "seconds": round(0.002 + abs(place[a] - place[b]) / 10, 4)} for a, b in pairs]


def _layout(rng, system):
    """Return the tables `cluster` and `placement` of 3 to 12 nodes."""
    if system in HOSTED:
        return {"nodes": 3, "zones": 3}, {}
    replicas = rng.choice([3, 5, 5, 7] if system in NEEDS_MAJORITY else [2, 3, 4, 5])
    nodes = rng.randint(3, 7) if system in ONE_SHARD else rng.randint(max(replicas, 4), 12)
    if system in SHARDED:
        nodes -= nodes % replicas
    cluster = {"nodes": nodes, "capacity": 6_000, "price": 1_000}
    placement = {} if system in (*ONE_SHARD, "memcached") else {"replicas": replicas}
    if system in ONE_REGION or rng.random() < 2 / 3:
        zones = min(rng.randint(2, 7), nodes)
        return cluster | {"zones": rng.choice([zones, _split(rng, nodes, zones)])}, placement
    sizes = _split(rng, replicas if system in SHARDED else nodes, rng.choice([2, 3, 3, 4]))
    if system in SHARDED:
        placement["replicas"] = sizes
        sizes = {name: size * nodes // replicas for name, size in sizes.items()}
    elif placement:
        placement["replicas"] = {name: min(size, rng.choice([1, 2, 3, 3])) for name, size in sizes.items()}
    zones = rng.randint(1, min(3, *sizes.values()))
    return cluster | {"regions": sizes, "round_trips": _round_trips(rng, sizes), "zones": zones}, placement


def _random_keys(rng, system):
    cluster, placement = _layout(rng, system)
    has_regions = "regions" in cluster
    failures = FAILURES + (FAILURES_OF_REGIONS if has_regions else FAILURES_IN_ONE_REGION)
    keys = {
        "system": system,
        "workload": {"rate": 1_000, "read_fraction": rng.choice([0.1, 0.5, 0.9])},
        "cluster": cluster,
        "placement": placement,
        "latency": {"read": {"p50": "1 ms", "p99": "4 ms"}, "write": {"p50": "2 ms", "p99": "8 ms"}},
        "targets": {"tolerate": rng.choice(["zone", "zone zone"] if system in HOSTED else failures).split()},
    }
    if has_regions and rng.random() < 0.3:
        keys["workload"]["regions"] = {"a": 1.0}
    if system in ("kafka", "elasticsearch") and rng.random() < 0.5:
        placement["partitions"] = rng.randint(2, 20)
    if system == "custom":  # nodes with unequal shares of the keys
        placement |= rng.choice([{}, {"scheme": "ring", "vnodes": 4}, {"scheme": "cassandra", "num_tokens": 2}])
    if system in RINGS:
        level = rng.choice(["ONE", "LOCAL_ONE", "QUORUM", "LOCAL_QUORUM"])
        keys["consistency"] = {"reads": level, "writes": level}
    if system in (*RINGS, "cockroachdb", "kafka", "elasticsearch") and not has_regions and rng.random() < 0.3:
        keys["tables"] = {"other": {"share": rng.choice([0.2, 0.7]), "replicas": rng.choice([2, 3, 5])}}
    return keys


def random_keys(seed):
    """Return the keys of a valid plan. Successive seeds have different stores."""
    rng = random.Random(seed)
    for attempt in count():
        keys = _random_keys(rng, SYSTEMS[seed % len(SYSTEMS)])
        try:
            Plan.of(**keys)
        except InputError:
            if attempt == 50:
                raise
        else:
            return keys


def shares_of_worst(plan):
    """Return the utilisation and the read p99 that a plan is judged by, as shares of the worst of all failures."""
    cluster = plan.evaluate()._decision.planned
    tables = plan.design.tables
    failures = zip(*every_failure(plan.design, plan.targets.lost), strict=True)
    layouts = [tables.without(~zone_is_up)._without_nodes(~up) for up, zone_is_up in failures]
    states = [State(cluster.model, plan.workload.load.peak(), layout=layout) for layout in layouts]
    judged_states = [state for _, state in cluster.binding_states]
    figures = {"utilisation": lambda state: state.utilisation.median, "p99": lambda state: p99_seconds(state, "reads")}
    return {name: max(map(figure, judged_states)) / max(map(figure, states)) for name, figure in figures.items()}


def is_comparable(plan):
    """Return whether a plan survives several failures. memcached counts some of these as fatal."""
    lost = plan.targets.lost
    return len(lost) > 1 and plan.design.placing.system != "memcached" and survives(plan.design, lost)


if __name__ == "__main__":
    plans = {seed: Plan.of(**random_keys(seed)) for seed in range(*map(int, sys.argv[1:]))}
    shares = pd.DataFrame({seed: shares_of_worst(plan) for seed, plan in plans.items() if is_comparable(plan)}).T
    print(shares.describe(), shares[shares.min(axis=1) < 0.98], sep="\n\n")
