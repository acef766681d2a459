"""How many nodes a load needs: by hand, against every smaller cluster, and against simulated requests."""

import math

import numpy as np
import pytest
from inline_snapshot import snapshot
from reference.queues import placed_in_zones
from wording import says

from scalemodel.capacity import (
    Cluster,
    KeyLoads,
    Layout,
    Operation,
    Quorum,
    Station,
    load_profile,
    nodes_for,
    simulate_cluster,
)
from scalemodel.capacity.nodes_needed import fewest_enough
from scalemodel.latency import Exponential, LogNormal
from scalemodel.placement import HashRing
from scalemodel.workload import DiurnalLoad, Uniform, Workload, Zipf

EVEN = Uniform(10**12)
"""So many keys, all asked for alike, that every node has the same to do."""


@pytest.mark.parametrize("likely", [0, 3, 17.2, 500, math.inf])
@pytest.mark.parametrize("first", [0, 1, 40, 99, None])
def test_fewest_enough_finds_the_first_sufficient_size(first, likely):
    sizes, asked = range(3, 303, 3), []

    def enough(size):
        asked.append(size)
        return first is not None and size >= sizes[first]

    assert fewest_enough(sizes, enough, likely) == (None if first is None else sizes[first])
    assert len(asked) == len(set(asked)) <= 16
    assert fewest_enough([], enough, likely) is None


def test_work_by_hand():
    """A quorum of three: a read is two operations, a write three: 330,000 (0.7 * 2 + 0.3 * 3) / 36 = 21,083."""
    cluster = Cluster(Layout((12, 12, 12), 3), 2, 2, capacity=30_000)
    loaded = cluster.under(KeyLoads.of(EVEN, 0.7), 330_000)
    assert 30_000 * loaded.mean_utilisation == pytest.approx(21_083.3, abs=0.1)
    assert loaded.utilisation.median == pytest.approx(loaded.mean_utilisation, rel=1e-3)
    needed = nodes_for(Workload(330_000, 0.7, EVEN), capacity=21_100, utilisation=1.0, zones=3)
    assert (needed.nodes, needed.even) == (36, 36)
    assert nodes_for(Workload(330_000, 0.7, EVEN), capacity=21_000, utilisation=1.0, zones=3).nodes == 39


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("replicas", "consistency", "operations"),
    [(1, "quorum", 1.0), (3, "one", 0.7 + 0.9), (3, "all", 3.0), (5, "quorum", 2.1 + 1.5), (5, (2, 4), 1.4 + 1.5)],
)
def test_operations_on_every_replica_are_counted(replicas, consistency, operations):
    needed = nodes_for(Workload(100_000, 0.7, EVEN), replicas, consistency, capacity=10_000, utilisation=0.5)
    assert needed.even == math.ceil(100_000 * operations / 5_000 - 1e-9)
    assert needed.nodes == needed.even


def test_reads_wait_behind_slower_writes():
    """A node has 30 reads/s of 10 ms and 10 writes/s of 40 ms. Pollaczek and Khinchine give the wait."""
    cluster = Cluster(Layout((3,), 3), 1, 2, 1 / 0.0175, Exponential(0.01), Exponential(0.04))
    loaded = cluster.under(KeyLoads.of(EVEN, 0.9), 100)
    assert loaded.mean_utilisation == pytest.approx(0.7)
    times = np.linspace(0, 2, 2001)
    wait = (30 * 0.01**2 + 10 * 0.04**2) / 0.3
    assert np.trapezoid(loaded.reads.sf(times), times) == pytest.approx(0.01 + wait, rel=0.03)


def test_a_failure_is_not_counted_as_imbalance():
    """With a zone of three lost, reads and writes are two operations each on two thirds of the nodes."""
    even = Workload(100_000, 0.7, EVEN)
    lost = nodes_for(even, capacity=10_000, utilisation=0.5, zones=3, lose="zone")
    assert (lost.even, lost.nodes) == (60, 60)
    assert lost.title == "60 nodes for 100k requests/s with one zone down"
    assert nodes_for(even, capacity=10_000, utilisation=0.5, lose="node").nodes == 47  # 46 that are up


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("alpha", "tokens", "lose"), [(0.8, 16, None), (0.99, math.inf, "zone"), (0.9, 64, "node")])
def test_no_smaller_cluster_is_enough(alpha, tokens, lose):
    workload = Workload(100_000, 0.7, Zipf(10**8, alpha))
    found = nodes_for(workload, capacity=15_000, zones=3, tokens=tokens, lose=lose)
    keys = KeyLoads.of(workload.popularity, 0.7)

    def busiest(nodes):
        layout = Layout((nodes // 3,) * 3, 3, tokens=tokens)
        return Cluster(layout, 2, 2, 15_000).under(keys, 100_000, lose).utilisation.median

    assert found.nodes > found.even
    assert busiest(found.nodes) <= 0.7 < min(busiest(nodes) for nodes in range(found.even, found.nodes, 3))
    assert found.title.endswith(f"({found.even} with perfect balance)")


def test_a_hot_key_can_be_infeasible_at_any_node_count():
    """The hottest key of this law has 21.2% of the requests: each copy gets 2/3 of the reads and all writes."""
    workload = Workload(100_000, 0.7, Zipf(10_000, 1.2))
    needed = nodes_for(workload, capacity=15_000, zones=3)
    each = 100_000 * float(workload.popularity.pmf(0)) * (0.7 * 2 / 3 + 0.3)
    assert needed.nodes is None
    assert each > 10_500
    assert f"needs {each:,.0f} operations/s on each of its replicas, and the limit per node is 10,500" in needed.title
    assert needed.to_frame()["operations"].iloc[2] == pytest.approx(each)
    assert needed.plot().get_title() == "Node utilisation"


def test_a_cache_saves_nodes_and_makes_hot_keys_feasible():
    workload = Workload(100_000, 0.9, Zipf(10_000, 1.2))
    ways = {f"{keys} cached": nodes_for(workload, capacity=15_000, zones=3, cached=keys) for keys in (0, 10, 10_000)}
    none, some, every = (way.nodes for way in ways.values())
    assert none is None
    assert some > every == 3  # 10,000 writes a second, three operations each, and no reads


def test_the_hottest_are_cached_first():
    keys = KeyLoads.of(Zipf(10**6, 0.9), 0.7)
    for cached in (0, 1, 700, 50_000, 10**6, 10**7):
        left = 0.7 * float(Zipf(10**6, 0.9).tail(min(cached, 10**6)))
        assert keys.counts @ keys.cached(cached).reads == pytest.approx(left, rel=1e-3, abs=1e-12)


def test_nodes_are_sized_for_the_peak_load():
    daily = Workload(DiurnalLoad(50_000.0, 2.0), 1.0, EVEN)
    assert nodes_for(daily, 1, capacity=10_000, utilisation=1.0).nodes == 10
    assert nodes_for(Workload(1, 1.0, EVEN), 3, capacity=10_000).nodes == 3


def test_a_latency_target_needs_more_nodes():
    workload, answer = Workload(100_000, 0.7, Zipf(10**8, 0.8)), LogNormal(1e-3, 0.8)
    busy = nodes_for(workload, capacity=15_000, zones=3, answer=answer)
    fast = nodes_for(workload, capacity=15_000, zones=3, answer=answer, p99=float(busy.loaded.reads.quantile(0.985)))
    assert fast.nodes is None or fast.nodes > busy.nodes
    never = nodes_for(workload, capacity=15_000, zones=3, answer=answer, p99=1e-4)
    assert "even idle nodes miss the p99 target of 100 µs" in never.title


@pytest.mark.slow
def test_nodes_for_a_latency_target_are_not_counted_as_imbalance():
    """Alike keys leave all nodes equally busy: what a p99 near that of idle nodes takes more is for the latency."""
    workload, answer = Workload(100_000, 1.0, EVEN), Exponential(1e-3)
    idle = answer.quantile(0.99)
    needed = nodes_for(workload, 1, capacity=2000, answer=answer, p99=1.05 * idle)
    assert needed.even == needed.busy == 72 < needed.nodes
    assert needed.title == f"{needed.nodes} nodes for 100k requests/s (72 without the p99 target)"


def test_a_hot_key_can_make_the_latency_target_infeasible():
    """Idle nodes are in time, but no node that has the key is ever idle."""
    workload, answer = Workload(100_000, 1.0, Zipf(10_000, 1.2)), Exponential(1e-3)
    needed = nodes_for(workload, 1, capacity=31_000, answer=answer, p99=1.0001 * answer.quantile(0.99))
    assert needed.nodes is None
    assert says(needed.title, snapshot("the hottest key needs"))


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        ({"capacity": 0}, r"capacity must .*got 0"),
        ({"capacity": 1e4, "utilisation": 1.5}, r"utilisation must be between 0 and 1 \(got 1.5\)"),
        ({"capacity": 1e4, "lose": "zone"}, "tolerating a zone failure needs more than one zone: give zones="),
        ({"capacity": 1e4, "lose": "rack"}, r"lose must .*got 'rack'"),
        ({"capacity": 1e4, "p99": 0.01}, "p99 needs the latency of one replica: give answer=, such as"),
        ({"capacity": 1e4, "consistency": "most"}, r"consistency must .*got 'most'"),
        ({"capacity": 1e4, "consistency": 4}, r"reads must be an integer from 1 to 3 \(got 4\)"),
        ({"capacity": 1e4, "cached": -1}, r"cached must .*got -1"),
        ({"capacity": 1e4, "replicas": 0}, r"replicas must .*got 0"),
        ({"capacity": 1e4, "tokens": 0}, r"tokens, the number of virtual nodes per node, must be above 0 \(got 0\)"),
        ({"capacity": 1e-3}, "3,285,715 nodes exceed the model's limit of 50,000: give a lower rate"),
    ],
)
def test_bad_input(arguments, says):
    with pytest.raises(ValueError, match=says):
        nodes_for(Workload(1000, 0.7, EVEN), **arguments)


HOT, OTHERS = 1000, 10_000


def simulated(cluster, law, read_fraction, rate, seed):
    """Simulate every request of one placement: p99 of the reads and of the writes."""
    sizes, copies, random = cluster.layout.zones, cluster.layout.copies, np.random.default_rng(seed)
    service = cluster.read
    servers = max(1, round(cluster.capacity * service.mean()))
    (read,), (write,) = cluster.reads, cluster.writes
    answer = simulate_cluster(
        rate,
        Station(service, servers),
        placed_in_zones(sizes, copies, HOT + OTHERS, random),
        {
            "read": Operation(read_fraction, ask=read.needed, wait_for=read.needed),
            "write": Operation(1 - read_fraction, wait_for=write.needed),
        },
        1.2e6 / rate,
        shares=np.append(law.pmf(np.arange(HOT)), np.full(OTHERS, law.tail(HOT) / OTHERS)),
        speeds=np.full(sum(sizes), cluster.capacity * service.mean() / servers),
        progress=False,
    )
    return [answer.parts[part].percentile(0.99)[1] for part in ("read", "write")]


@pytest.mark.weekly
@pytest.mark.parametrize(
    ("workload", "options"),
    [
        (Workload(80_000, 0.7, Zipf(10**8, 0.99)), {"capacity": 15_000, "zones": 3}),
        (Workload(5_000, 0.7, Zipf(10**8, 0.8)), {"capacity": 1_000, "zones": 3}),  # one server each
        (Workload(20_000, 0.95, Zipf(10**7, 0.9)), {"capacity": 4_000, "zones": 3, "consistency": "one"}),
        (Workload(30_000, 0.5, Zipf(10**8, 0.7)), {"capacity": 8_000, "zones": 3, "replicas": 5}),
        (Workload(10_000, 0.9, EVEN), {"capacity": 3_000, "utilisation": 0.5, "consistency": (1, 3)}),
    ],
)
def test_the_cluster_is_as_slow_as_its_simulation(workload, options):
    loaded = nodes_for(workload, answer=Exponential(1e-3), **options).loaded
    runs = [
        simulated(loaded.cluster, workload.popularity, workload.read_fraction, loaded.rate, seed) for seed in (0, 1, 2)
    ]
    ours = [loaded.reads.quantile(0.99), loaded.writes.quantile(0.99)]
    assert ours == pytest.approx(np.median(runs, axis=0).tolist(), rel=0.05)


def test_fullest_node_matches_sampled_rings():
    """Without zones, copies lie on the three nodes that follow, which evens out what each has."""
    drawn = [HashRing(12, 16, seed=seed).ownership(3).max() for seed in range(100)]
    busiest = load_profile(KeyLoads.of(EVEN, 0.0), Layout((12,), 3, apart=False, tokens=16), Quorum(1, 1, 1)).busiest
    assert busiest.median == pytest.approx(3 * np.median(drawn), rel=0.03)


def test_primary_read_imbalance_matches_balls_in_bins():
    """A thousand keys, read from the first of two copies in each of 30 shards: as many balls in 30 bins."""
    bins = np.random.default_rng(0).multinomial(1000, np.full(30, 1 / 30), size=2000).max(axis=1) / 1000
    layout = Layout((60,), 2, apart=False, grouped=True, primary=True)
    found = load_profile(KeyLoads.of(Uniform(1000), 1.0), layout, Quorum(1, 1, 1))
    assert found.busiest.median == pytest.approx(np.median(bins), rel=0.03)
