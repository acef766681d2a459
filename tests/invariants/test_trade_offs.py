"""The trade-offs of real systems: when one input changes, a figure must move, in each kind of store.

Each row of `TRADE_OFFS` has a change, a figure, its direction, and the stores that rightly do not respond.
"""

from functools import cache
from typing import NamedTuple

import pytest

from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.state.guarantees import guarantees_of

NODES = {
    "cassandra": 12,  # leaderless, on a ring
    "cockroachdb": 12,  # a leader for each range
    "mongodb": 12,  # shards, each a replica set
    "redis-cluster": 9,  # the same in memory, with asynchronous replicas
    "kafka": 12,  # a partitioned log
    "elasticsearch": 12,  # a read asks every shard
    "postgresql": 3,  # one primary
    "etcd": 3,  # one consensus group
}
IN_GROUPS = ("mongodb", "redis-cluster", "postgresql", "etcd")

MIN_MOVE = 1.03
MAX_DRIFT = 0.02
"""A figure moves by at least this factor, or stays within this share."""


@cache
def base_plan(store):
    """Return a plan whose busiest node is half utilised at peak."""
    plan = Plan.of(
        system=store,
        workload={"rate": 3000, "peak": 1.7, "read_fraction": 0.7, "objects": 10**6, "object_bytes": 800, "alpha": 0.3},
        cluster={"nodes": NODES[store], "zones": 3, "capacity": 9000, "disk": "20 GB", "price": 600},
        placement={"replicas": 3} | ({"partitions": 16} if store == "elasticsearch" else {}),
        latency={"read": {"p50": "1.5 ms", "p99": "8 ms"}},
        targets={"utilisation": 0.7, "availability": 0.999},
    )
    return plan.replace(capacity=9000 * utilisation(plan) / 0.5)


# ---- figures


def model(plan):
    return Model(plan.design, plan.workload)


def at_peak(plan, lost=None):
    return model(plan).under(plan.workload.load.peak(), lost)


def utilisation(plan):
    return at_peak(plan).utilisation.median


def read_p99(plan):
    return at_peak(plan).reads.quantile(0.99)


def write_p99(plan):
    return at_peak(plan).writes.quantile(0.99)


def misses(plan):
    return 1 - at_peak(plan).hit_ratio


def fullest_disk(plan):
    return model(plan).fullest_disk


def cost(plan):
    return model(plan).cost


def downtime(plan):
    return model(plan).yearly_unavailability


def nodes_survived(plan):
    return guarantees_of(plan.design).nodes


def zones_survived(plan):
    return guarantees_of(plan.design).zones


def copies_of_a_new_write(plan):
    return guarantees_of(plan.design).write_copies


# ---- changes: each returns the plan before and after


def between(key, before, after, **others):
    return lambda plan: [plan.replace(**others, **{key: value}) for value in (before, after)]


def twice_the_nodes(plan):
    return plan, plan.replace(nodes=2 * plan.design.nodes, replicas=6 if plan.design.nodes == 3 else 3)


def five_replicas(plan):
    """A store of groups keeps its shards, and any other its nodes."""
    nodes = plan.design.nodes * 5 // 3 if plan.design.in_groups else plan.design.nodes
    return plan, plan.replace(replicas=5, nodes=nodes)


def five_replicas_in_five_zones(plan):
    return plan, plan.replace(replicas=5, zones=5, nodes=5 * plan.design.nodes // 3)


def half_the_cache(plan):
    cached = plan.replace(
        cache={"bytes": "80 MB"},
        observed={"hits": 0.7, "rate": 4000, "replicas": 3, "cache": {"bytes": "80 MB"}, "nodes": plan.design.nodes},
    )
    return cached, cached.replace(**{"cache.bytes": "40 MB"})


CHANGES = {
    "more load": between("rate", 3000, 4500),
    "a higher peak": between("peak", 1.7, 2.5),
    "hotter keys": between("alpha", 0.3, 1.3),
    "more writes": between("read_fraction", 0.7, 0.3),
    "twice the nodes": twice_the_nodes,
    "more virtual nodes": between("placement.num_tokens", 2, 128, **{"placement.allocation": "random"}),
    "half the cache": half_the_cache,
    "five replicas": five_replicas,
    "five replicas in five zones": five_replicas_in_five_zones,
    "three zones instead of one": between("zones", 1, 3),
    "nodes that fail more": between("risks.down.node", 0.004, 0.03),
    "slower failovers": between("takeover", "10 s", "5 min"),
    "writes wait for all": between("consistency.writes", 2, 3),
    "writes wait for a second replica": between("consistency.writes", 1, 2),
}


class Row(NamedTuple):
    change: str
    figure: object
    direction: str
    unmoved: tuple[str, ...] = ()
    because: str = ""
    stores: tuple[str, ...] = tuple(NODES)


ONE_GROUP = ("postgresql", "etcd")
NEED_ONE_COPY = ("postgresql", "elasticsearch", "redis-cluster")
WITH_LEVELS = ("cassandra", "mongodb", "postgresql")
WITH_KEYS = tuple(store for store in NODES if store != "kafka")

TRADE_OFFS = [
    Row("more load", read_p99, "rises"),
    Row("more load", write_p99, "rises"),
    Row("a higher peak", read_p99, "rises"),
    Row("a higher peak", cost, "stays", because="traffic is billed by its mean"),
    Row("hotter keys", utilisation, "rises", ONE_GROUP, "every node has every key"),
    Row("more writes", cost, "rises"),
    Row("twice the nodes", cost, "rises"),
    Row("twice the nodes", read_p99, "falls", ("postgresql",), "the primary serves all reads"),
    Row("twice the nodes", fullest_disk, "falls", ONE_GROUP, "every node has all data"),
    Row("more virtual nodes", utilisation, "falls", stores=("cassandra",)),
    Row("more virtual nodes", fullest_disk, "falls", stores=("cassandra",)),
    Row("half the cache", misses, "rises", stores=WITH_KEYS),
    Row("half the cache", utilisation, "rises", stores=WITH_KEYS),
    Row("five replicas", nodes_survived, "rises", ("redis-cluster",), "a failover needs two of the three primaries"),
    Row("five replicas", cost, "rises"),
    Row("five replicas in five zones", downtime, "falls", NEED_ONE_COPY, "failovers and elections set the downtime"),
    Row("five replicas", downtime, "rises", because="a zone has 3 replicas of some keys", stores=("cassandra",)),
    Row("five replicas", fullest_disk, "rises", IN_GROUPS, "each further replica is a further node"),
    Row("five replicas", copies_of_a_new_write, "rises", ("postgresql", "redis-cluster"), "replicas are asynchronous"),
    Row("three zones instead of one", zones_survived, "rises"),
    Row("three zones instead of one", downtime, "falls"),
    Row("three zones instead of one", cost, "rises"),
    Row("nodes that fail more", downtime, "rises"),
    Row("slower failovers", downtime, "rises", ("cassandra",), "it has no leader"),
    Row("writes wait for a second replica", write_p99, "rises", stores=WITH_LEVELS),
    Row("writes wait for all", write_p99, "rises", stores=WITH_LEVELS),
    Row("writes wait for all", downtime, "rises", stores=WITH_LEVELS),
]


@pytest.mark.parametrize(
    ("row", "store"),
    [
        pytest.param(row, store, id=f"{row.change}, {row.figure.__name__}, {store}")
        for row in TRADE_OFFS
        for store in row.stores
    ],
)
def test_a_figure_moves_as_in_a_real_system(row, store):
    before, after = map(row.figure, CHANGES[row.change](base_plan(store)))
    if store in row.unmoved or row.direction == "stays":
        assert after == pytest.approx(before, rel=MAX_DRIFT), row.because
    elif row.direction == "rises":
        assert after > MIN_MOVE * before
    else:
        assert before > MIN_MOVE * after
