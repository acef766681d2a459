"""The simulation of stores, request by request, against closed forms and hand arithmetic."""

import numpy as np
import pytest
from random_plans import advised, compare, holds, random_plan
from reference.simulated_stores import simulate
from reference.simulated_stores_plan import read
from reference.simulated_stores_rules import STORES
from reference.simulated_stores_work import Placed
from reference.simulator import erlang
from scipy.special import betaincinv

from scalemodel.latency import from_percentiles
from scalemodel.plan import Model, Plan

LAW = {"p50": "1 ms", "p99": "10 ms"}
REGIONS = {
    "regions": ["us", "eu", "asia"],
    "round_trips": [
        {"between": ["us", "eu"], "seconds": "70 ms"},
        {"between": ["us", "asia"], "seconds": "150 ms"},
        {"between": ["eu", "asia"], "seconds": "220 ms"},
    ],
}


def plan(system, rate=1_000, read_fraction=0.5, zones=3, capacity=10_000, replicas=None, **cluster):
    tables = {
        "system": system,
        "workload": {"rate": rate, "read_fraction": read_fraction, "objects": 10_000_000},
        "cluster": {"zones": zones, "capacity": capacity} | cluster,
        "latency": {"read": LAW, "write": LAW},
    }
    return tables | ({"placement": {"replicas": replicas}} if replicas else {})


@pytest.mark.slow
@pytest.mark.weekly(unless=["4-0.5"])
@pytest.mark.parametrize(("servers", "busy"), [(1, 0.7), (4, 0.5), (20, 0.8)])
def test_one_node_is_an_m_m_c_queue(servers, busy):
    one = plan("postgresql", rate=busy * servers * 1_000, read_fraction=1, capacity=servers * 1_000, nodes=1, zones=1)
    one["latency"] = {"read": {"law": "exponential", "mean": "1 ms"}}
    result = simulate(one, requests=1_000_000)
    _, slower = erlang(servers, busy * servers)
    assert slower(result.read_p50 / 0.001) == pytest.approx(0.5, rel=0.03)
    assert slower(result.read_p99 / 0.001) == pytest.approx(0.01, rel=0.12)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "nodes", "read", "write"),
    [  # the share of responses that come in time, from that of one member
        ("custom", 3, lambda p: p**2, lambda p: 3 * p**2 - 2 * p**3),
        ("redis", 6, lambda p: p, lambda p: p),
        ("etcd", 3, lambda p: p, lambda p: p * (1 - (1 - p) ** 2)),
        ("elasticsearch", 6, lambda p: p**3, lambda p: p**2),
    ],
)
def test_idle_members_follow_their_latency_distribution(system, nodes, read, write):
    result = simulate(plan(system, rate=1, nodes=nodes), requests=400_000)
    law = from_percentiles({0.5: 0.001, 0.99: 0.010})
    assert read(law.cdf(result.read_p99)) == pytest.approx(0.99, abs=0.001)
    assert write(law.cdf(result.write_p99)) == pytest.approx(0.99, abs=0.001)


@pytest.mark.slow
@pytest.mark.weekly(unless=["QUORUM-cluster1-node"])
@pytest.mark.parametrize(
    ("level", "cluster", "lost"),
    [
        ("QUORUM", {"nodes": 3}, None),
        ("QUORUM", {"nodes": 3}, "node"),
        ("ONE", {"nodes": 3}, None),
        ("ALL", {"nodes": 3}, None),
        ("LOCAL_QUORUM", {"nodes": 9, **REGIONS}, None),
        ("QUORUM", {"nodes": 9, **REGIONS}, None),
    ],
)
def test_a_write_of_cassandra_passes_through_its_coordinator(level, cluster, lost):
    tables = plan("cassandra", rate=1, **cluster) | {"consistency": {"reads": "ONE", "writes": level}}
    tables["placement"] = {"replicas": cluster["nodes"]}
    result = simulate(tables, lost=lost, requests=400_000)
    idle = Plan.of(**tables)
    percentiles = Model(idle.design, idle.workload).under(1, lost).writes.quantile([0.5, 0.99])
    assert percentiles == pytest.approx([result.write_p50, result.write_p99], rel=0.03)


@pytest.mark.slow
def test_a_majority_of_mongodb_waits_for_the_primary_and_then_the_faster_secondary():
    """The sum of exponential times with the means 1 and 1/2 is below t with probability (1 - exp(-t))²."""
    law = {"law": "exponential", "mean": "1 ms"}
    tables = plan("mongodb", rate=1, nodes=3) | {"latency": {"read": law, "write": law}}
    expected = -0.001 * np.log(1 - np.sqrt(0.99))
    assert simulate(tables, requests=400_000).write_p99 == pytest.approx(expected, rel=0.02)
    idle = Plan.of(**tables)
    assert Model(idle.design, idle.workload).under(1).writes.quantile(0.99) == pytest.approx(expected, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "cluster"), [(2000, REGIONS), (10, REGIONS), (1, {})])
def test_a_write_of_kafka_waits_for_the_next_fetch_of_each_follower(rate, cluster):
    tables = plan("kafka", rate=rate, nodes=3, zones=1, **cluster)
    result = simulate(tables, requests=400_000)
    log = Plan.of(**tables)
    percentiles = Model(log.design, log.workload).under(rate).writes.quantile([0.5, 0.99])
    assert percentiles == pytest.approx([result.write_p50, result.write_p99], rel=0.03)


@pytest.mark.slow
def test_a_write_of_five_members_waits_for_the_leader_and_two_of_four():
    result = simulate(plan("etcd", rate=1, nodes=5, read_fraction=0), requests=400_000)
    p = from_percentiles({0.5: 0.001, 0.99: 0.010}).cdf(result.write_p99)
    others = 1 - (1 - p) ** 4 - 4 * p * (1 - p) ** 3
    assert p * others == pytest.approx(0.99, abs=0.001)
    assert betaincinv(2, 3, others) == pytest.approx(p)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("tables", "lost", "busiest"),
    [
        # 9,000 reads ask 2 of 3 copies; two of the four nodes hold a copy of every key
        (plan("cassandra", 9_000, 1, nodes=4), None, 0.6),
        (plan("cassandra", 9_000, 1, nodes=4), "node", 0.9),
        # the allocator leaves the fullest node 1/33 above the mean of its rack
        (plan("cassandra", 9_000, 0, nodes=30, zones={"a": 12, "b": 12, "c": 6}), None, 0.15 * 34 / 33),
        # every member logs 2,700 writes, and answers a third of 300 reads
        (plan("etcd", 3_000, 0.1, nodes=3, capacity=2_000), None, 1.4),
        # three primaries; two copies of each key, of which only one is read
        (plan("redis", 60_000, 1, nodes=6, capacity=80_000), None, 0.25),
        (plan("redis", 60_000, 1, nodes=6, capacity=80_000), "zone", 0.25),
        # the writer does 12,000 writes, a reader replays 1,000 and has a third of 29,400 reads
        (plan("aurora", 15_000, 0.2, nodes=2), None, 1.5),
        (plan("aurora", 30_400, 29.4 / 30.4, nodes=4), None, 1.08),
        # one shard: its primary does all
        (plan("sharded-sql", 5_000, 0.5, nodes=3), None, 0.5),
        (plan("mongodb", 9_000, 1, nodes=9), "node", 0.3),
        # a search asks 3 shards, whose 2 copies answer in turn
        (plan("elasticsearch", 4_000, 1, nodes=6), None, 0.2),
        (plan("elasticsearch", 4_000, 1, nodes=6), "node", 0.4),
        # leaders do reads and writes, followers the writes of two other thirds
        (plan("kafka", 9_000, 0.5, nodes=9), None, (9_000 * 0.5 + 9_000 * 0.5 * 3) / 9 / 10_000),
    ],
)
def test_work_of_the_busiest_node(tables, lost, busiest):
    assert simulate(tables, lost=lost, requests=0).busiest == pytest.approx(busiest, rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("tables", "lost", "unanswered"),
    [
        (plan("redis", nodes=8, capacity=80_000), "zone", 1),  # two of four primaries are no majority
        (plan("redis", nodes=6, capacity=80_000), "zone", 0),
        (plan("redis", nodes=2, zones=2), "node", 1),
        (plan("etcd", nodes=2), "node", 1),
        (plan("etcd", nodes=5), "zone", 0),
        (plan("etcd", nodes=4, zones=2), "zone", 1),
        (plan("postgresql", nodes=2), "node", 0),
        (plan("redis-sentinel", nodes=2), "node", 1),
        # A majority of two needs both copies. With tokens allocated for three, the fullest node has 76% of the keys.
        (plan("cassandra", nodes=3, replicas=2), "node", 0.76),
        (plan("cassandra", nodes=6), ["zone", "node"], 1.03 / 2),  # the fullest node's keys have one copy left
        (plan("mongodb", nodes=6), [0, 2], 1 / 2),  # of one shard
        (plan("memcached", nodes=6), "zone", 0),
        (plan("redis-sentinel", nodes=3), "zone", 0),
        (plan("elasticsearch", nodes=6), "zone", 0),
        (plan("elasticsearch", nodes=6, zones=2), "zone", 1),  # half of the master-eligible nodes are no majority
    ],
)
def test_the_share_of_unanswered_requests_after_a_failure(tables, lost, unanswered):
    result = simulate(tables, lost=lost, requests=1_000)
    assert result.unanswered == pytest.approx(unanswered, abs=0.01)
    assert np.isinf(result.read_p99) == (unanswered > 0.01)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("system", "lost", "read", "write"),
    [
        ("etcd", None, 70, 70),  # the leader and its nearest follower
        ("etcd", "region", 220, 220),  # without the first, the others have to agree
        ("custom", None, 70, 70),
        ("custom", "region", 220, 220),
        ("cassandra", None, 0, 0),  # LOCAL_QUORUM of one local copy
        ("cockroachdb", None, 0, 70),  # the leaseholder answers alone
    ],
)
def test_latency_includes_round_trips_between_regions(system, lost, read, write):
    tables = plan(system, rate=1, nodes=3, zones=1, capacity=10_000_000, **REGIONS)
    tables["latency"] = {kind: {"p50": "1 us", "p99": "2 us"} for kind in ("read", "write")}
    result = simulate(tables, lost=lost, requests=20_000)
    assert 1e3 * result.read_p99 == pytest.approx(read, abs=0.1)
    assert 1e3 * result.write_p99 == pytest.approx(write, abs=0.1)


@pytest.mark.slow
def test_partitions_of_dynamodb_have_their_vendors_limits():
    items = {"rate": 900, "read_fraction": 0.5, "objects": 1_000_000, "object_bytes": "1 kB"}
    assert simulate({"system": "dynamodb", "workload": items}).busiest == pytest.approx(0.45)
    items |= {"rate": 250, "read_fraction": 0, "objects": 100_000, "object_bytes": "10 kB"}
    busiest = simulate({"system": "dynamodb", "workload": items}).busiest  # 2,500 units are on three partitions
    assert busiest == pytest.approx(2.5 / 3, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize("zones", [1, 3, 5, {"a": 8, "b": 5, "c": 5}])
@pytest.mark.parametrize(("system", "excess"), [("custom", 0.01), ("cassandra", 0.04)])
def test_a_ring_is_even_and_spreads_copies_over_zones(zones, system, excess):
    placed = Placed(read(plan(system, nodes=18, zones=zones)), seed=1)
    nodes, held = placed.cluster.nodes, np.zeros(18)
    for shard in placed.routes.shards:
        assert len({nodes[i].zone for i in shard.members}) == min(3, len({node.zone for node in nodes}))
        held[list(shard.members)] += shard.width
    even = [3 / 18] * 18 if isinstance(zones, int) else [1 / 8] * 8 + [1 / 5] * 10
    assert held == pytest.approx(even, rel=excess)


@pytest.mark.slow
@pytest.mark.weekly(unless=["aurora", "etcd", "mongodb"])
@pytest.mark.parametrize("system", sorted(STORES))
def test_counted_operations_are_those_expected(system):
    result = simulate(random_plan(system, 0), lost="node", requests=100_000)
    assert result.counted[0] == pytest.approx(result.busiest, rel=0.08)
    assert result.counted.sum() == pytest.approx(result.utilisation.sum(), rel=0.02)


COMPARED = {  # small plans: all stores, uneven zones, one to three regions
    "cassandra": (1, 8, 11),
    "scylladb": (2,),
    "custom": (1, 3),
    "redis": (9, 10),
    "valkey": (7,),
    "memcached": (6,),
    "redis-sentinel": (0,),
    "etcd": (1, 7),
    "postgresql": (0,),
    "mysql": (2,),
    "sharded-sql": (7,),
    "aurora": (0,),
    "mongodb": (2,),
    "cockroachdb": (3,),
    "kafka": (0,),
}


@pytest.mark.slow
@pytest.mark.weekly(unless=["two"])
@pytest.mark.parametrize(("stores", "min_rows"), [(["etcd"], 12), (COMPARED, 120)], ids=["two", "twenty"])
def test_the_model_agrees_with_the_simulation(stores, min_rows):
    rows, verdicts = [], []
    for store in stores:
        for which in COMPARED[store]:
            tables = random_plan(store, which)
            answer = Plan.of(**tables).evaluate().to_dict()
            rows += [{"plan": (store, which)} | row for row in compare(tables, answer, seeds=1, requests=150_000)]
            if (verdict := holds(tables)) is not None:
                verdicts.append((store, which, verdict == answer["holds"]))
    assert sum(map(len, COMPARED.values())) == 20
    assert len(rows) > min_rows
    differ = [row for row in rows if not row["agrees"]]
    assert len(differ) <= 0.05 * len(rows), differ
    assert all(same for *_, same in verdicts), verdicts


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["aurora-0", "etcd-1"])
@pytest.mark.parametrize(
    ("store", "which"), [("aurora", 0), ("redis", 1), ("sharded-sql", 2), ("mongodb", 2), ("etcd", 1), ("memcached", 1)]
)
def test_the_advised_size_passes_and_one_step_less_fails(store, which):
    tables = random_plan(store, which)
    assert advised(tables, Plan.of(**tables).evaluate()) == (True, True)
