"""An index has whole shards in one placement, which gives its loads, its disks and its rebuild."""

import math
from collections import Counter
from itertools import combinations_with_replacement

import numpy as np
import pytest

from scalemodel.cluster import Shards
from scalemodel.cluster.search_index import SMALL_SHARDS_PER_NODE, index_shards, most_sent_share
from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.checks.rebuilding import node_shares
from scalemodel.stores.placing import Placing

ROLLING = {"rate": 300, "read_fraction": 0.01, "object_size": "1 kB", "retention": "30 days"}


def index(sizes, data, tolerate="node", disk="1 TB", **placement):
    return Plan.of(
        system="elasticsearch",
        workload=ROLLING if data is None else {"rate": 1000, "read_fraction": 1, "data": data},
        cluster={"zones": dict(zip("abcd", sizes, strict=False)), "capacity": 12_000, "disk": disk},
        placement=placement,
        targets={"utilisation": "70%", "tolerate": tolerate},
    )


def figures(plan, metric):
    return [check.value for check in plan.evaluate().checks if check.target.metric.name == metric]


def test_a_lost_zone_doubles_the_busiest_node_of_two_copies():
    """A node has 10 shards. OpenSearch's allocator leaves it 9.5 to 10 of each search, instead of 5."""
    plan = index((4, 4, 4), "3 TB", "zone", partitions=60)
    assert figures(plan, "utilisation") == pytest.approx(np.array([5, 9.5, 10]) * 1000 / 12_000, rel=0.001)
    assert not plan.evaluate().holds


def test_an_assumed_shard_is_rebuilt_as_a_whole():
    """Each node has one shard of 50 GB, and one of them gets a second."""
    plan = index((2, 2, 2), "150 GB", disk="100 GB")
    assert figures(plan, "disk") == pytest.approx([1.0])
    assert not plan.evaluate().holds


def test_a_rebuild_waits_for_the_busiest_sender():
    """Ten nodes receive a shard of 50 GB each, but one partner sends nine."""
    answer = index((4, 4, 4), "3 TB", partitions=60).moving_data()
    assert answer._analysis.failure.moved == pytest.approx(10 * 50e9)
    assert answer.failure_seconds == pytest.approx(9 * 50e9 / 25e6)


@pytest.mark.parametrize(("sizes", "copies"), [((4, 4, 4), 2), ((3, 3, 3), 3), ((4, 3), 3), ((2, 1, 4), 4)])
def test_the_primary_of_a_shard_or_its_successor_sends_it(sizes, copies):
    shards = index(sizes, "1 TB", replicas=copies, partitions=31).design.tables.shards
    sent = Counter()
    for row in shards.members.tolist():
        for failed_node in row:
            sent[failed_node, next(node for node in row if node != failed_node)] += 1
    assert most_sent_share(shards) == pytest.approx(max(sent.values()) / 31)


def test_a_promoted_replica_sends_in_addition_to_its_own_primaries():
    assert most_sent_share(Shards(np.array([[0, 1, 2], [1, 0, 3]]), np.full(2, 0.5))) == pytest.approx(1.0)


@pytest.mark.parametrize("speed", [{"capacity": 10_000}, {}], ids=["stated", "observed"])
@pytest.mark.parametrize(
    ("nodes", "zones", "gigabytes"), [(7, 2, 400), (5, 2, 120), (5, 2, 204), (7, 2, 777), (9, 3, 400)]
)
def test_the_fullest_node_has_the_observed_bytes(nodes, zones, gigabytes, speed):
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 100},
        cluster={"nodes": nodes, "zones": zones, "disk": "1 TB", **speed},
        observed={"rate": 100, "nodes": nodes, "disk": f"{gigabytes} GB"} | ({} if speed else {"cpu": "30%"}),
    )
    evaluation = plan.evaluate()
    assert evaluation.model.fullest_disk == pytest.approx(gigabytes / 1000)
    assert speed or evaluation.model.under(100).utilisation.median == pytest.approx(0.3, rel=0.001)
    data = gigabytes * 1e9 / plan.design.tables.held.max()
    assert data / plan.design.placing.default_shards < 50.001e9


@pytest.mark.parametrize("gigabytes", [600, 918, 1200])
def test_another_reading_of_the_disk_keeps_the_observed_cpu(gigabytes):
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 4000},
        cluster={"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"},
        observed={"rate": 4000, "nodes": 12, "machine": "i4i.2xlarge", "disk": "900 GB", "cpu": "40%"},
    )
    model = plan.replace(**{"observed.disk": f"{gigabytes} GB"}).evaluate().model
    assert model.under(4000).utilisation.median == pytest.approx(0.4, rel=0.001)


def test_a_reading_of_only_the_disk_on_more_nodes_does_not_reindex():
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 100},
        cluster={"nodes": 12, "zones": 3, "capacity": 10_000},
        observed={"rate": 100, "nodes": 12, "disk": "10 GB"},
    )
    grown = plan.replace(**{"cluster.nodes": 24, "observed.nodes": 24})
    assert grown.design.placing.searched_shards == plan.design.placing.searched_shards == 6


def test_the_only_node_of_a_zone_takes_no_more_than_its_share():
    """Two zones may hold all four copies, so ten nodes share them equally."""
    assert index((1, 4, 5), "350 GB", replicas=4).design.tables.held * 350 == pytest.approx([140] * 10)


def test_rolling_indices_divide_evenly_in_a_small_zone():
    assert index((4, 3, 3), None, replicas=3).design.tables.held.max() == pytest.approx(1 / 3)


@pytest.mark.parametrize("nodes", [6, 9, 15, 18])
def test_rolling_indices_fill_any_number_of_nodes_evenly(nodes):
    plan = Plan.of(system="elasticsearch", workload=ROLLING, cluster={"nodes": 12, "zones": 3, "capacity": 10_000})
    assert plan.replace(nodes=nodes).design.tables.held == pytest.approx([2 / nodes] * nodes)


def test_rolling_indices_fill_each_region_evenly():
    round_trips = [{"between": ["a", "b"], "seconds": 0.03}]
    cluster = {"nodes": 6, "zones": 3, "capacity": 10_000, "regions": ["a", "b"], "round_trips": round_trips}
    plan = Plan.of(system="elasticsearch", workload=ROLLING, cluster=cluster, placement={"replicas": {"a": 2, "b": 1}})
    assert plan.design.tables.held == pytest.approx([2 / 3] * 3 + [1 / 3] * 3)


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("sizes", "copies", "data", "searched", "whole"),
    [
        ((3, 3, 3), 2, "100 GB", 4.5, 9),
        ((3, 2, 2), 3, "360 GB", 28 / 3, 28),
        ((2, 2, 2), 2, "150 GB", 3, 3),
        ((1, 1, 1), 2, "10 GB", 1.5, 3),
        ((2, 2, 2), 4, "50 GB", 1.5, 3),
        ((4, 3), 2, "500 GB", 10.5, 21),
        ((1, 4, 5), 4, "350 GB", 7.5, 15),
        ((3, 3, 2, 2), 3, "100 GB", 10 / 3, 10),
        ((5,), 2, "300 GB", 7.5, 15),
    ],
)
def test_assumed_shards_are_like_stated_ones_except_for_the_cost_of_a_search(sizes, copies, data, searched, whole):
    assumed, stated = (index(sizes, data, "zone", replicas=copies, **keys) for keys in ({}, {"partitions": whole}))
    loads = np.array(figures(stated, "utilisation"))
    assert figures(assumed, "utilisation") == pytest.approx(loads * searched / whole, rel=0.001)
    assert assumed.design.tables.held == pytest.approx(stated.design.tables.held)
    assert figures(assumed, "disk") == pytest.approx(figures(stated, "disk"))
    assert assumed.moving_data()._analysis.failure.seconds == pytest.approx(
        stated.moving_data()._analysis.failure.seconds
    )


@pytest.mark.parametrize("copies", [2, 3, 4])
@pytest.mark.parametrize("shard_count", [1, 2, 13])
def test_the_copies_obey_the_zones_and_are_even_to_within_a_shard(copies, shard_count):
    placing = Placing(reads_from="all_shards")
    for sizes in (*combinations_with_replacement((1, 2, 5), 3), (2, 4, 6), (2, 3), (2, 2, 2, 3)):
        most_copies = math.ceil(copies / len(sizes))
        if sum(min(size, most_copies) for size in sizes) < copies:  # real copies would stay unassigned
            continue
        shards, zone = index_shards((sizes,), (copies,), shard_count, shard_count, apart=True)
        assert np.bincount(zone).tolist() == list(sizes)
        assert all(len(set(row)) == copies for row in shards.members.tolist())
        assert max(np.bincount(row).max() for row in zone[shards.members]) <= most_copies
        even_count = node_shares(placing, sizes, copies).max() * shard_count
        assert np.bincount(shards.members.ravel()).max() == math.ceil(even_count - 1e-9), sizes


def test_the_primaries_of_single_shards_are_in_all_zones():
    tables = index((3, 3, 3), "100 GB", replicas=3).design.tables
    assert sorted(tables.nodes.zone[tables.shards.members[:, 0]]) == [0, 1, 2]


def resized(nodes, zone_count, copies, **changes):
    return Plan.of(
        system="elasticsearch",
        workload={"rate": 15_500, "read_fraction": 0.9, "data": "10 GB"},
        cluster={"nodes": nodes, "zones": zone_count, "capacity": 12_000},
        placement={"replicas": copies},
        targets={"utilisation": "70%", "tolerate": "zone"},
    ).replace(**changes)


@pytest.mark.parametrize(
    ("written", "nodes", "copies", "used_nodes", "fullest_share"),
    [
        ((9, 3, 2), 15, 3, 15, 2 / 9),  # each zone needs five nodes for its 4.5 shards
        ((9, 3, 2), 21, 3, 15, 2 / 9),
        ((7, 3, 3), 12, 3, 9, 3 / 7),
        ((9, 2, 2), 14, 2, 10, 2 / 9),
        ((9, 3, 2), 18, 2, 9, 2 / 9),
        ((4, 1, 3), 9, 3, 4, 3 / 4),
    ],
)
def test_new_nodes_take_shards_until_none_has_more_than_one_of_a_search(
    written, nodes, copies, used_nodes, fullest_share
):
    held = resized(*written, **{"cluster.nodes": nodes, "placement.replicas": copies}).design.tables.held
    assert np.count_nonzero(held) == used_nodes
    assert held.max() == pytest.approx(fullest_share)


@pytest.mark.slow
def test_a_third_copy_on_more_nodes_relieves_an_index():
    assert resized(9, 3, 2).evaluate().recommended.change == {"placement.replicas": 3, "cluster.nodes": 15}


def test_a_rebuild_copies_the_fullest_node_although_another_zone_is_empty():
    answer = resized(3, 3, 2, **{"cluster.nodes": 12, "cluster.zones": 4}).moving_data()
    assert answer._analysis.failure.moved == pytest.approx(2 / 3 * answer._analysis.data)


def test_without_zone_awareness_both_copies_can_share_a_zone():
    tables = index((3, 3), "100 GB", partitions=6, spread="none").design.tables
    assert (np.ptp(tables.nodes.zone[tables.shards.members], axis=1) == 0).any()


@pytest.mark.slow
def test_very_many_shards_take_few_rows_and_fill_the_nodes_evenly():
    tables = index((2, 2, 2), "1 TB", partitions=120_000).design.tables
    assert len(tables.shards) == 6 * SMALL_SHARDS_PER_NODE
    assert tables.held == pytest.approx([1 / 3] * 6)
    assert tables.reads.searched == 120_000
