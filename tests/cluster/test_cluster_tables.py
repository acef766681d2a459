"""Loads, resources and latencies of a cluster whose tables are written out."""

import math
from dataclasses import replace

import numpy as np
import pytest
from scipy import stats

from scalemodel.capacity import LoadCurve
from scalemodel.cluster import Cluster, Keys, Loaded, Need, Nodes, Route, Shards, placing, profile, together
from scalemodel.cluster.load import fullest
from scalemodel.cluster.resources import ResourceDemand, busiest_resource, resource_profile, total_demand
from scalemodel.cluster.responses import ClusterLatency, MemberGroup, _StandbyLatency
from scalemodel.cluster.search_index import index_shards
from scalemodel.cluster.striped import reassigned
from scalemodel.cluster.tables import HotKey, Limit
from scalemodel.cluster.traffic import crossed
from scalemodel.latency import Constant, Exponential
from scalemodel.workload import Uniform

ONE = ((Need(1),),)
CAPACITIES = np.array([2.0, 4.0, 5.0, 8.0])
CLUSTER = Cluster(
    Nodes(np.array([0, 1, 2, 0]), np.zeros(4, int), CAPACITIES),
    Shards(np.array([[0, 1, 2], [3, 1, 2]]), np.array([0.75, 0.25])),
    reads=Route(((Need(2),),), cost=1.5),
    writes=Route(ONE, to="leader", every=True, cost=2.0),
    trips=np.zeros((1, 1)),
    clients=np.ones(1),
)
"""With 70% reads, a request costs each member of its shard 0.7 + 0.6 operations, or 1.05 + 0.6 if one is down."""

KEYS = Keys.of(None, 0.7)
HOT = replace(CLUSTER, hot_keys=(HotKey(0.2, shard=1),))
"""The shards get 60% and 40% of the requests."""


def approx(expected):
    return pytest.approx(expected, rel=1e-4, abs=1e-6)


def test_the_load_of_each_node():
    loads = profile(HOT, KEYS)
    expected = 1.3 * np.array([0.6, 1, 1, 0.4]) / CAPACITIES
    assert loads.loads[0] == approx(expected)
    assert loads.total == approx(3.9)
    assert loads.writing == approx([6 / 13] * 4)
    frame = Loaded(loads, 600.0, 400.0).to_frame()
    assert list(frame["operations"]) == approx([600 * expected.mean(), 600 * 0.39, 600 * 0.2 * 1.3 / 4])


def test_the_worst_failure_is_a_partner_of_the_busiest_node():
    loads = profile(HOT, KEYS, worst_of=-1)
    expected = 1.65 * np.array([0.6, 0, 1, 0.4]) / CAPACITIES
    assert loads.loads[0] == approx(expected)
    assert loads.mean == approx(expected.sum() / 3)


@pytest.mark.parametrize(("hot_share", "partner"), [(0.2, 1), (0.3, 2)])
def test_a_hot_key_can_decide_which_failure_is_worst(hot_share, partner):
    """Node 0 shares 70% of the other keys with node 1. Those of node 2 weigh more from a hot share of 2/7."""
    shards = Shards(np.array([[0, 1], [0, 2]]), np.array([0.7, 0.3]))
    cluster = replace(CLUSTER, shards=shards, reads=Route(ONE), hot_keys=(HotKey(hot_share, shard=1),))
    assert set(profile(cluster, KEYS, worst_of=0).lost) == {partner}


def test_a_cache_removes_only_the_reads_of_a_named_key():
    cached = replace(CLUSTER, hot_keys=(HotKey(0.2, shard=1, missed=0.25),))
    assert profile(cached, KEYS).hot[:, 0] == approx([0.035, 0.06])


def test_the_tightest_limit_of_a_shard():
    loads = profile(replace(HOT, limits=(Limit(2.0, 0.0), Limit(1.0, 5.0))), KEYS)
    assert (loads.busiest.median, loads.mean, loads.hottest) == approx((0.6 * 2.2, 0.5 * 2.2, 0.2 * 2.2))


def test_the_keys_of_a_shard_are_binomial():
    cluster = replace(CLUSTER, reads=Route(ONE, cost=9.0), hot_keys=(HotKey(0.2, shard=1),))
    loads = profile(cluster, Keys.of(Uniform(2000), 0.7))
    keys = stats.binom(2000, 0.75)
    per_key = 0.8 * (2.1 + 0.6) / 2000 / 2
    assert loads.loads[:, 0].std() == pytest.approx(per_key * keys.std(), rel=0.08)
    assert list(loads.busiest * (1 / per_key)) == pytest.approx(keys.ppf([0.05, 0.5, 0.95]), abs=6)
    assert loads.busiest_in(0.8) / per_key == pytest.approx(keys.ppf(0.8), abs=5)


def test_random_tokens_give_dirichlet_shares():
    cluster = replace(CLUSTER, shards=Shards(np.arange(4)[:, None], np.full(4, 0.25), tokens=6), reads=Route(ONE))
    shares = np.random.default_rng(0).dirichlet([6] * 4, 5000)
    assert fullest(cluster) == pytest.approx(np.median(shares.max(axis=1)), rel=0.025)
    operations = profile(cluster, KEYS).loads * CAPACITIES
    assert operations.sum(axis=1) == approx(1.3)
    assert operations.std() == pytest.approx(1.3 * shares.std(), rel=0.05)


@pytest.mark.parametrize(
    ("task", "healthy", "degraded"),
    [
        ("read", [0.42, 0.7, 0.7, 0.28], [0, 0.91, 0.91, 0.28]),
        ("write", [0.18, 0.3, 0.3, 0.12], [0, 0.3, 0.3, 0.12]),
        ("response", [0.14, 0.7 / 3, 0.7 / 3, 0.28 / 3], [0, 0.91 / 3, 0.91 / 3, 0.28 / 3]),
        ("copy", [0.36, 0, 0, 0.24], [0, 0.18, 0, 0.24]),
        ("acknowledgement", [0.18, 0, 0, 0.12], [0, 0.18, 0, 0.12]),
        ("cold_write", [0.225, 0.3, 0.3, 0.075], [0, 0.3, 0.3, 0.075]),
    ],
)
def test_tasks_with_and_without_the_first_leader(task, healthy, degraded):
    demand = ResourceDemand(**{task: 2.0}).scaled(5)
    assert resource_profile(profile(HOT, KEYS), demand).loads[0] / 10 == approx(healthy)
    assert total_demand(HOT, demand, 0.7, 0.3) / 10 == approx(sum(healthy))
    after = resource_profile(profile(HOT, KEYS, worst_of=-1, lost=np.array([0])), demand)
    assert after.loads[0] / 10 == approx(degraded)
    assert after.mean / 10 == approx(sum(degraded) / 3)


def test_two_tables_and_two_resources():
    """The second table has a quarter of the requests, all of them writes."""
    both, _ = together([(0.75, profile(HOT, KEYS)), (0.25, profile(CLUSTER, Keys.of(None, 0.0)))])
    expected = np.array([0.96, 1.475, 1.475, 0.515]) / CAPACITIES
    assert (both.busiest.median, both.mean, both.total, both.hottest) == approx((0.48, expected.mean(), 4.425, 0.04875))
    writes = resource_profile(both, ResourceDemand(write=1.2))
    busiest = busiest_resource((both, writes))
    assert busiest.loads[0] == approx([0.48, 0.57, 0.57, 0.183])
    assert (busiest.busiest.median, busiest.mean, busiest.hottest) == approx((0.57, 0.4275, 0.054))


def test_copies_that_cross_zones_and_regions():
    """Three zones have 80% of the clients and the leader. The fourth replica is alone in another region."""
    cluster = replace(
        CLUSTER,
        nodes=Nodes(np.arange(4), np.array([0, 0, 0, 1]), CAPACITIES),
        shards=Shards(np.arange(4)[None], np.ones(1)),
        clients=np.array([0.8, 0.2]),
    )
    reads, writes = crossed(cluster)
    assert reads == approx((0.8 * 2 / 3, 0, 0))
    assert writes == approx((0.8 * 2 / 3 + 2, 0.2 + 1, 2))


@pytest.mark.parametrize("lost", [None, np.array([3])])
def test_latency_is_a_mixture_of_the_queues_of_the_shards(lost):
    """Three M/M/1 nodes serve 50 requests/s each. They get 40%, 20% and 40% of 75 requests/s."""
    nodes = Nodes(np.arange(5), np.zeros(5, int), np.full(5, 2.0))
    shards = Shards(np.array([[0, 1], [2, 1], [3, 4]]), np.array([0.5, 0.25, 0.25]))
    cluster = replace(CLUSTER, nodes=nodes, shards=shards, reads=Route(ONE, to="leader"), hot_keys=(HotKey(0.2, 2),))
    loads = profile(cluster, Keys.of(None, 1.0), None if lost is None else -1, lost)
    reads = Loaded(loads, 75.0, 25.0, Exponential(0.02)).reads
    assert reads.sf(0.05) == pytest.approx(0.8 * math.exp(-1) + 0.2 * math.exp(-1.75), rel=0.015)
    assert reads.hottest.sf(0.05) == pytest.approx(math.exp(-1), rel=0.01)
    assert reads.balanced.sf(0.05) == pytest.approx(math.exp(-0.05 * (50 - 27)), rel=0.015)


def members(delays, need, service):
    """Return members of one shard, each of which is 60% busy at 30 requests/s."""
    return MemberGroup(np.full((1, len(delays)), 0.02), np.array([delays]), np.array([need]), LoadCurve(1, service))


@pytest.mark.parametrize("need", [1, 2, 3])
def test_a_request_waits_for_some_of_three_members(need):
    latency = ClusterLatency(np.array([0.9]), (members([0.01] * 3, need, Exponential(0.02)),), 30.0)
    in_time = stats.binom.sf(need - 1, 3, 1 - math.exp(-1))
    assert latency.cdf(0.06) == pytest.approx(0.9 * in_time, rel=0.005)
    assert latency.without_quorum == approx(0.1)
    assert replace(latency, weight=np.ones(1), shards=2.0).cdf(0.06) == pytest.approx(in_time**2, rel=0.01)
    assert replace(latency, rate=62.5).unserved == approx(1 - 0.9 * stats.binom.sf(need - 1, 3, 0.8))


def test_moments_of_a_constant_service_time():
    """M/D/1 waits 15 ms. By Takács, the variance is the square of that plus λ S³ / (3 (1 - ρ))."""
    latency = ClusterLatency(np.ones(1), (members([0.01], 1, Constant(0.02)),), 30.0)
    assert (latency.mean(), latency.var()) == pytest.approx((0.045, 0.015**2 + 30 * 0.02**3 / 1.2), rel=0.04)


def test_a_standby_adds_its_own_time_after_the_primary():
    """The idle median of a standby is 5 ms at most, so it takes a quarter of the primary's time."""
    service = Exponential(0.02 / math.log(2))
    latency = _StandbyLatency(np.ones(1), (members([0.01], 1, service), members([0.04, 9.0], 1, service)), 30.0)
    expected = 2.5 * service + 2.5 / 4 * service + 0.04
    assert latency.quantile([0.1, 0.9]) == pytest.approx(expected.quantile([0.1, 0.9]), rel=0.01)


@pytest.mark.parametrize(
    ("zones", "replicas", "spread", "most_in_a_zone"),
    [((4, 3, 3, 2), 2, "racks", 1), ((4, 4, 4), 5, "even", 2), ((5, 4, 3), 5, "racks", 3), ((7, 5), 3, "none", 3)],
)
def test_ranges_give_all_nodes_the_same_share(zones, replicas, spread, most_in_a_zone):
    table = placing.ranges((zones, (2, 2)), (replicas, 2), spread, math.inf, True).members
    assert np.diff(np.sort(table)).all()
    assert np.bincount(table.ravel()) / len(table) == pytest.approx([replicas / 12] * 12 + [1 / 2] * 4, rel=0.05)
    assert np.bincount(table[:, 0]) / len(table) == pytest.approx([1 / 12] * 12, rel=0.2)
    zone_of = np.repeat(range(len(zones)), zones)
    assert max(np.bincount(row).max() for row in zone_of[table[:, :replicas]]) == most_in_a_zone


def test_groups_and_partitions_of_two_regions():
    shards, zone = placing.groups(((2, 2, 2), (3,)), (2, 1), apart=True)
    assert sorted(zone[shards.members[:, 0]]) == [0, 1, 2]
    assert np.sort(shards.members).tolist() == [[0, 1, 6], [2, 3, 7], [4, 5, 8]]
    assert placing.unequal_groups(shards, 8).share == approx([3 / 8, 3 / 8, 2 / 8])
    index, _ = index_shards(((2, 2), (4,)), (2, 1), 4, 4, apart=True)
    assert np.sort(index.members).tolist() == [[0, 1, 4], [2, 3, 5], [1, 2, 6], [0, 3, 7]]


@pytest.mark.parametrize(("racks", "copies"), [((2, 2, 2), 2), ((4, 4, 4), 2), ((2, 2, 2, 2), 3)])
def test_reassigned_replicas_are_even_in_equal_racks_that_outnumber_them(racks, copies):
    for partitions in (6, 12, 25, 72):
        members = reassigned((racks,), (copies,), partitions, 1, sum(racks)).members
        assert np.bincount(members.ravel()).max() == math.ceil(members.size / sum(racks))
        assert np.diff(np.sort(members // racks[0])).all()  # each replica is in another rack


@pytest.mark.parametrize(("rule", "operations"), [({}, 1), ({"asks_all": True}, 2), ({"every": True}, 3)])
def test_a_route_does_the_same_for_reads_and_for_writes(rule, operations):
    """A shard has two members in the region of the clients, and one in another."""
    route = Route(((Need(1, 0),), (Need(1, 1),)), **rule)
    cluster = Cluster(
        Nodes(np.arange(3), np.array([0, 0, 1]), np.ones(3)),
        Shards(np.array([[0, 1, 2]]), np.ones(1)),
        reads=route,
        writes=replace(route),
        trips=np.array([[0, 0.1], [0.1, 0]]),
        clients=np.array([1.0, 0.0]),
    )
    assert [profile(cluster, Keys.of(None, reading)).total for reading in (0, 1)] == approx([operations] * 2)
    assert [copies.regions for copies in crossed(cluster)] == approx([float(route.every)] * 2)
