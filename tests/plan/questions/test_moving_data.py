"""What moves: against copies worked by hand, and a scheme that spreads a lost node's keys evenly."""

import pytest
from inline_snapshot import snapshot
from paths import TEST_PLANS
from wording import says

from scalemodel.placement import Rendezvous
from scalemodel.plan import Plan, read_plan

PLANS = TEST_PLANS / "questions"


@pytest.fixture(scope="module", autouse=True)
def ownership_is_counted_once():
    """Several tests use the same placements, whose shares are counted over a million keys."""
    count, counted = Rendezvous.ownership, {}

    def ownership(placement, replicas=1, spread=None):
        key = repr(placement.state()), replicas, spread
        if key not in counted:
            counted[key] = count(placement, replicas, spread)
        return counted[key].copy()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Rendezvous, "ownership", ownership)
        yield


def a_store(**changes):
    tables = {
        "workload": {"rate": 20_000, "objects": 10**9, "object_bytes": 1000},
        "cluster": {"nodes": 12, "zones": 3, "capacity": 10_000, "disk": 4e11, "rebalance_bandwidth": 100e6},
        "placement": {"scheme": "rendezvous", "replicas": 3},
    }
    return Plan.of(**tables | changes)


def test_a_shard_is_copied_as_a_whole():
    # 5 million keys of 880 + 120 B in three shards, 25 MB/s: a third is copied again; a fourth shard gets a quarter
    answer = read_plan(PLANS / "redis.toml").moving_data()
    numbers = answer._numbers
    assert answer._analysis.growth.seconds == pytest.approx([5e9 / 25e6 / parts for parts in (12, 12, 12, 4)])
    assert answer.to_frame().iloc[1].tolist()[1:] == pytest.approx([2 * 5e9 / 4 / 2**30, 50 / 60, 4])
    assert numbers["failure_seconds"] == pytest.approx(5e9 / 3 / 25e6)
    assert numbers["growth_seconds"] == pytest.approx(5e9 / 4 / 25e6)


@pytest.mark.parametrize(("nodes", "tokens"), [(24, 16), (12, 16), (18, 4), (9, 256)])
def test_with_random_tokens_the_fullest_disk_is_that_of_the_verdict(nodes, tokens):
    plan = a_store(
        system="cassandra",
        cluster={"nodes": nodes, "zones": 3, "capacity": 10_000, "disk": 1e12},
        placement={"num_tokens": tokens, "allocation": "random"},
    )
    assert plan.moving_data()._analysis.disk_now == pytest.approx(plan.evaluate().model.disk_use, rel=0.03)


@pytest.mark.weekly
def test_the_data_of_a_failed_node_is_spread_over_its_zone():
    answer = a_store().moving_data()
    # 1 TB in each zone, on four nodes: 250 GB on disks of 400 GB, then 333 GB
    assert answer._numbers["fullest_disk"] == pytest.approx(0.625, rel=0.01)
    assert answer._numbers["fullest_disk_after_a_failure"] == pytest.approx(1 / 3 / 0.4, rel=0.01)
    assert answer._numbers["failure_seconds"] == pytest.approx(1e12 / 4 / 3 / 100e6, rel=0.02)
    assert answer.change == {}


@pytest.mark.weekly
def test_bootstrap_time_is_limited_by_the_new_node():
    # the fifth node of a zone gets a fifth of its terabyte, at half of the plan's bandwidth
    answer = a_store().moving_data(bandwidth=50e6)
    assert answer._numbers["growth_seconds"] == pytest.approx(1e12 / 5 / 50e6, rel=0.02)


@pytest.mark.weekly
def test_nodes_are_added_if_disks_cannot_absorb_a_failure():
    cluster = {"nodes": 12, "zones": 3, "capacity": 10_000, "disk": 3e11}
    placement = {"scheme": "rendezvous", "replicas": 3, "rebuilds": True}
    answer = a_store(cluster=cluster, placement=placement).moving_data()
    assert answer._numbers["fullest_disk"] < 1 < answer._numbers["fullest_disk_after_a_failure"]
    larger = answer.plan.replace(**answer.change)
    assert larger.evaluate().holds
    assert larger.moving_data()._numbers["fullest_disk_after_a_failure"] <= 1


@pytest.mark.weekly
def test_durations_are_per_terabyte_if_the_data_size_is_unknown():
    answer = a_store(workload={"rate": 20_000, "objects": 10**9}).moving_data()
    assert answer._numbers["data_bytes"] is None
    assert answer._numbers["growth_seconds"] == pytest.approx(1e12 / 5 / 100e6, rel=0.02)
    assert says(answer.reasons[-1], snapshot("assume {} TB of data"), 1)


@pytest.mark.parametrize(
    ("plan", "why"), [("etcd", "every node holds all data"), ("dynamodb", "the provider rebalances")]
)
def test_stores_without_rebalancing_get_a_reason(plan, why):
    answer = read_plan(PLANS / f"{plan}.toml").moving_data()
    assert not answer.applies
    assert why in answer.decision.lower()


@pytest.mark.weekly
@pytest.mark.parametrize(("nodes", "zones", "replicas"), [(3, 1, 3), (3, 3, 3), (5, 3, 3), (2, 1, 2)])
def test_a_node_is_replaced_if_no_other_can_hold_its_replicas(nodes, zones, replicas):
    """It has all data, 1 TB, which takes 1e12 / 100e6 s; in zones of 2, 2 and 1 node, so has the one that is alone."""
    cluster = {"nodes": nodes, "zones": zones, "capacity": 10_000, "rebalance_bandwidth": 100e6}
    for scheme in ("rendezvous", "table"):
        answer = a_store(cluster=cluster, placement={"scheme": scheme, "replicas": replicas}).moving_data()
        assert answer._numbers["failure_seconds"] == pytest.approx(1e4)
        assert answer._analysis.disks is None


def test_table_placement_uses_the_replica_count_of_the_plan():
    """Of two nodes with one copy of 1 TB, each gives a sixth of it to a third node."""
    cluster = {"nodes": 2, "capacity": 10_000, "rebalance_bandwidth": 100e6}
    answer = a_store(cluster=cluster, placement={"scheme": "table", "replicas": 1}).moving_data()
    assert answer._analysis.growth.moved == pytest.approx(1e12 / 3, rel=0.01)


@pytest.mark.slow
def test_table_placement_copies_only_the_lost_data():
    """A terabyte in each zone: a quarter is lost with one of 4 nodes, and a fifth node takes a fifth."""
    copied = a_store(placement={"scheme": "table", "replicas": 3}).moving_data().to_frame()["copied_gib"]
    assert (copied * 2**30).tolist() == pytest.approx([1e12 / 4, 1e12 / 5], rel=0.01)


@pytest.fixture
def even_ring(tmp_path):
    """Return five nodes with equal ranges and two copies of 1 TB, so that each node has two ranges of 200 GB."""
    lines = [f"10.0.0.{node + 1} rack1 Up Normal 1 GiB 40% {(node - 2) * (2**64 // 5)}\n" for node in range(5)]
    (tmp_path / "ring.txt").write_text("Datacenter: dc1\n" + "".join(lines), "utf-8")
    return a_store(
        system="cassandra",
        workload={"rate": 1000, "data": "1 TB", "object_bytes": 1000},
        cluster={"from": str(tmp_path / "ring.txt"), "capacity": 10_000, "disk": "800 GB"},
        placement={"replicas": 2},
        targets={"disk": 0.9},
    )


def test_two_successors_each_take_a_range_of_a_failed_node(even_ring):
    answer = even_ring.moving_data(bandwidth=50e6)
    assert (answer.data_bytes, answer._analysis.failure.moved, answer.failure_seconds) == pytest.approx(
        (1e12, 4e11, 4000)
    )
    assert (answer.fullest_disk, answer.fullest_disk_after_a_failure) == pytest.approx((0.5, 0.75))
    assert answer.disks_may_fill == pytest.approx(0.9 / 1.5)
    assert answer._part("disks").to_frame().iloc[0].tolist()[1:] == pytest.approx([50, 75])
    assert answer._gist.choice is False
    without_disks = even_ring.replace(**{"cluster.disk": None, "targets.disk": None}).moving_data()
    assert without_disks._part("disks").to_frame().iloc[0].tolist()[1:] == pytest.approx([100, 150])


def test_a_new_node_takes_its_share_of_all_copies_in_the_fullest_region():
    trips = [{"between": ["a", "b"], "seconds": 0.03}]
    cluster = {"regions": {"a": 9, "b": 4}, "round_trips": trips, "capacity": 10_000}
    answer = a_store(cluster=cluster, placement={"scheme": "table", "replicas": {"a": 3, "b": 2}}).moving_data(50e6)
    assert (answer._analysis.growth.moved, answer._analysis.growth.longest) == pytest.approx((2e12 / 5, 8000), rel=0.01)


def test_a_store_that_rebuilds_gets_the_nodes_that_have_room_for_it():
    """Two copies of 1 TB fit into 60% of seven disks of 500 GB, and one more node may fail."""
    cluster = {"nodes": 5, "capacity": 10_000, "disk": "500 GB"}
    answer = a_store(cluster=cluster, placement={"replicas": 2, "rebuilds": True}, targets={"disk": 0.6}).moving_data()
    assert (answer._analysis.disk_now, answer._analysis.disk_after) == pytest.approx((0.8, 1), rel=0.01)
    assert answer.change == {"cluster.nodes": 8}


@pytest.mark.parametrize(
    ("zones", "needs_replacement"),
    [({"a": 3}, True), ({"a": 4}, False), ({"a": 2, "b": 2, "c": 1}, True), ({"a": 2, "b": 2, "c": 2}, False)],
)
def test_three_replicas_need_three_remaining_nodes_or_zones(zones, needs_replacement):
    assert (
        a_store(cluster={"zones": zones, "capacity": 10_000}).moving_data()._analysis.needs_replacement
        == needs_replacement
    )


@pytest.mark.parametrize(
    ("placement", "lost", "most_copied"),
    [({}, 27, 26), ({"partitions": 30}, 2, 1), ({"replicas": 3}, 40, 14), ({"rebuilds": False}, 27, 27)],
)
def test_the_shards_of_a_search_node_are_rebuilt_in_parallel(placement, lost, most_copied):
    """By default a node has 27 shards, of which one partner sends 26. A replacement receives them all."""
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 100, "data": "20 TB", "object_bytes": "1 kB"},
        cluster={"nodes": 30, "zones": 3, "machine": "i4i.4xlarge"},
        placement=placement,
    )
    answer = plan.moving_data()
    assert answer.failure_seconds == pytest.approx(answer._analysis.failure.moved * most_copied / lost / 25e6)


def a_ring(system="cassandra", data="86.4 MiB", **cluster):
    cluster = {"nodes": 6, "zones": 3, "capacity": 1e5, "rebalance_bandwidth": "0.25 MiB/s"} | cluster
    return Plan.of(system=system, workload={"rate": 100, "data": data}, cluster=cluster).moving_data()


def test_only_the_rack_of_a_joining_cassandra_node_sends():
    """On a real cluster, two nodes sent 28.8 MiB in 60 s."""
    growth = a_ring()._analysis.growth
    assert growth.moved == pytest.approx(28.8 * 2**20, rel=0.05)
    assert growth.longest == pytest.approx(60, rel=0.1)
    assert (growth.seconds > 0).sum() == 3


def test_all_nodes_of_a_single_rack_send_to_a_joining_node():
    answer = a_ring(data="30 TB", nodes=10, zones=1, rebalance_bandwidth="25 MB/s")
    assert 9 * 3600 < answer._analysis.growth.longest < 12 * 3600


@pytest.mark.parametrize(("nodes", "senders"), [(3, 2), (6, 4), (12, 8)])
def test_the_other_racks_send_the_ranges_of_a_failed_cassandra_node(nodes, senders):
    failure = a_ring(nodes=nodes)._analysis.failure
    assert failure.longest == pytest.approx(failure.moved / (senders * 0.25 * 2**20))


def test_the_network_limits_what_a_cassandra_node_receives():
    growth = a_ring(data="3 TB", nodes=30, rebalance_bandwidth="25 MB/s", network="125 MB/s")._analysis.growth
    assert growth.longest == pytest.approx(growth.moved / 100e6)


def test_scylladb_also_throttles_the_receiver():
    growth = a_ring("scylladb")._analysis.growth
    assert growth.longest == pytest.approx(growth.moved / (0.25 * 2**20))


@pytest.mark.parametrize("system", ["cassandra", "kafka", "mongodb", "elasticsearch"])
def test_with_one_replica_the_data_of_a_failed_node_is_lost(system):
    cluster = {"nodes": 6, "capacity": 9_000, "disk": "1 TB"}
    workload = {"rate": 1_000, "data": "1 TB", "object_bytes": "1 kB"}
    answer = Plan.of(system=system, workload=workload, cluster=cluster, placement={"replicas": 1}).moving_data()
    assert answer.decision == "With one replica, the data of a failed node is lost, and nothing is rebuilt"
    assert answer.failure_seconds is None
    assert answer.fullest_disk_after_a_failure == answer.fullest_disk
    assert "a node fails" not in answer.to_frame()["change"].tolist()


def test_a_single_node_on_replicated_storage_is_rebuilt():
    tables = {"workload": {"rate": 1_000}, "cluster": {"nodes": 3, "capacity": 9_000}, "placement": {"replicas": 1}}
    assert Plan.of(system="memorydb", **tables).moving_data().failure_seconds > 0


def test_the_chart_has_a_bar_for_each_duration_of_the_table():
    answer = read_plan(PLANS / "redis.toml").moving_data()
    assert [bar.get_width() for bar in answer.plot().patches] == answer.to_frame()["done_after_minutes"].tolist()


def test_the_disks_are_drawn_with_their_target_and_only_the_fullest_are_listed():
    disks = a_store(targets={"disk": 0.7}).moving_data().parts["disks"]
    ax = disks.plot()
    for bars, column in zip(ax.containers, ["after_percent", "now_percent"], strict=True):
        assert bars.datavalues.tolist() == disks.to_frame()[column].tolist()
    (limit,) = ax.lines
    assert limit.get_ydata() == pytest.approx([70, 70])
    assert [node in repr(disks).split() for node in disks.to_frame()["node"]] == [True] * 5 + [False] * 6


def rebuilding(zone_sizes, system="cockroachdb", **placement):
    return Plan.of(
        system=system,
        workload={"rate": 300, "data": "1 TB"},
        cluster={"zones": dict(zip("abcd", zone_sizes, strict=False)), "capacity": 10_000, "disk": "2 TB"},
        placement=placement,
    ).moving_data()


@pytest.mark.parametrize(
    ("zone_sizes", "replicas", "lost", "gain"),
    [
        ((3, 3, 3, 3), 5, 5 / 12, 1 / 2 - 5 / 12),  # each zone keeps a copy
        ((3, 3, 3), 5, 5 / 9, 5 / 8 - 5 / 9),
        ((3, 3, 2, 2), 5, 1 / 2, 1 / 2),
        ((3, 2, 2, 1), 5, 4 / 7, 3 / 7),  # one node is full before any failure
    ],
)
def test_a_rebuild_in_shared_zones_lasts_until_the_largest_gain_is_copied(zone_sizes, replicas, lost, gain):
    for sizes in (zone_sizes, zone_sizes[::-1]):
        answer = rebuilding(sizes, replicas=replicas)
        copied = answer._analysis.failure.seconds * answer.bandwidth / answer._analysis.data
        assert answer._analysis.failure.moved == pytest.approx(lost * answer._analysis.data)
        assert len(copied) == sum(sizes) - 1
        assert (copied.min(), copied.max()) == pytest.approx((lost / len(copied), gain))


@pytest.mark.parametrize(("zone_sizes", "replicas"), [((2, 3), 4), ((2, 3, 3), 6), ((2, 1, 4), 5)])
def test_a_copy_that_no_longer_fits_its_zone_goes_to_the_others(zone_sizes, replicas):
    answer = rebuilding(zone_sizes, replicas=replicas)
    assert answer._analysis.disks.after.sum(axis=1) == pytest.approx(replicas * answer._analysis.data)
    assert answer._analysis.failure.moved >= answer._analysis.disks.held.min() * (1 - 1e-9)


@pytest.mark.parametrize("system", ["cockroachdb", "elasticsearch"])
@pytest.mark.parametrize(
    ("zone_sizes", "replicas", "partitions", "gain"),
    [((6, 6), 3, 4, 1 / 4), ((6, 6), 3, 12, 1 / 12), ((4, 4), 4, 12, 1 / 6)],
)
def test_whole_shards_are_rebuilt_in_the_zones_that_may_take_them(system, zone_sizes, replicas, partitions, gain):
    answer = rebuilding(zone_sizes, system, replicas=replicas, partitions=partitions)
    assert answer._analysis.failure.longest == pytest.approx(gain * answer._analysis.data / answer.bandwidth)


@pytest.mark.parametrize(
    ("zone_sizes", "replicas", "lost_shards", "most_received", "copying_nodes"),
    [
        ((4, 4, 4), 3, 8, 3, 3),
        ((2, 3), 3, 18, 12, 4),  # a zone takes at most two copies, so the small zone's last node needs every shard
        ((1, 1, 5), 2, 15, 15, 2),
        ((1, 2, 2), 3, 15, 15, 2),  # the only node of a zone holds more, but four nodes share its shards
    ],
)
def test_the_zones_decide_which_search_nodes_receive_shards(
    zone_sizes, replicas, lost_shards, most_received, copying_nodes
):
    for sizes in (zone_sizes, zone_sizes[::-1]):
        answer = rebuilding(sizes, "elasticsearch", replicas=replicas, partitions=30)
        shard_bytes = answer._analysis.data / 30
        assert answer._analysis.failure.moved == pytest.approx(lost_shards * shard_bytes)
        assert answer.failure_seconds == pytest.approx(most_received * shard_bytes / answer.bandwidth)
        assert answer.to_frame()["nodes_that_copy"][0] == copying_nodes


@pytest.mark.parametrize("system", ["cockroachdb", "elasticsearch"])
def test_a_node_with_every_shard_receives_none(system):
    """Both nodes of the small zone have every shard, and the three others lack a third of them."""
    answer, mirrored = (rebuilding(sizes, system, replicas=4, partitions=30) for sizes in ((2, 3), (3, 2)))
    assert answer.failure_seconds == pytest.approx(answer._analysis.data / 3 / answer.bandwidth)
    assert mirrored._analysis.failure.seconds == pytest.approx(answer._analysis.failure.seconds)


ONE_INDEX = {"data": "50 GB"}
ROLLING_INDICES = {"read_fraction": 0.01, "object_size": "1 kB", "retention": "30 days"}


@pytest.mark.parametrize(
    ("workload", "written_nodes", "nodes", "replicas", "lost", "most_copied"),
    [
        (ONE_INDEX, 9, 6, 2, 1 / 3, 2 / 9),  # a neighbour sends two of three shards
        (ONE_INDEX, 9, 18, 2, 2 / 9, 1 / 9),  # the new nodes stay empty
        (ONE_INDEX, 30, 18, 2, 2 / 15, 1 / 15),
        (ONE_INDEX, 4, 4, 3, 1, 1 / 2),  # the two nodes of the large zone take two shards each
        (ROLLING_INDICES, 9, 6, 2, 1 / 3, 1 / 6),
        (ROLLING_INDICES, 9, 18, 2, 1 / 9, 1 / 9),
    ],
)
def test_assumed_shards_are_copied_whole(workload, written_nodes, nodes, replicas, lost, most_copied):
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 300, **workload},
        cluster={"nodes": written_nodes, "zones": 3, "capacity": 10_000},
        placement={"replicas": replicas},
    )
    answer = plan.replace(**{"cluster.nodes": nodes}).moving_data()
    assert answer._analysis.failure.moved == pytest.approx(lost * answer._analysis.data)
    assert answer.failure_seconds == pytest.approx(most_copied * answer._analysis.data / answer.bandwidth)


def test_a_node_is_replaced_if_its_region_has_no_other_node_without_the_data():
    round_trips = [{"between": ["a", "b"], "seconds": 0.03}]
    answer = Plan.of(
        system="cockroachdb",
        workload={"rate": 300, "data": "1 TB"},
        cluster={"nodes": 6, "zones": 3, "capacity": 10_000, "regions": ["a", "b"], "round_trips": round_trips},
        placement={"replicas": {"a": 3, "b": 2}},
    ).moving_data()
    assert answer.failure_seconds == pytest.approx(answer._analysis.data / answer.bandwidth)


def test_the_disk_of_a_node_with_all_the_data_does_not_rise():
    assert "would stay at 50%" in rebuilding((2, 2, 1), replicas=3).decision


def index_plan(zone_sizes, data, **placement):
    return Plan.of(
        system="elasticsearch",
        workload={"rate": 300, "data": data},
        cluster={"zones": dict(zip("abc", zone_sizes, strict=False)), "capacity": 10_000, "disk": "2 TB"},
        placement=placement,
    )


@pytest.mark.parametrize(
    ("zone_sizes", "data", "shards", "most_sent"),
    [((4, 6), "200 GB", 5, 1), ((4, 8), "200 GB", 6, 1), ((3, 4, 5), "200 GB", 4, 1), ((11, 10), "1 TB", 21, 2)],
)
def test_each_shard_of_a_node_in_a_small_zone_finds_its_own_receiver(zone_sizes, data, shards, most_sent):
    for stated in ({}, {"partitions": shards}):
        answer = index_plan(zone_sizes, data, replicas=len(zone_sizes), **stated).moving_data()
        shard_seconds = answer._analysis.data / shards / answer.bandwidth
        assert answer._analysis.failure.seconds.min() == pytest.approx(shard_seconds)
        assert answer.failure_seconds == pytest.approx(most_sent * shard_seconds)


def test_the_slowest_rebuild_need_not_be_that_of_the_fullest_node():
    """The only node of a zone has all five assumed shards. Another has three, which only its neighbour may take."""
    answer = index_plan((2, 2, 1), "50 GB", replicas=3).moving_data()
    assert answer._analysis.failure.moved == pytest.approx(3 / 5 * answer._analysis.data)


@pytest.mark.parametrize("zone_sizes", [(5, 4), (3, 2), (5, 4, 4), (3, 2, 2)])
@pytest.mark.parametrize("terabytes", [1, 1.1, 3.1])
def test_the_nodes_of_a_small_zone_share_its_copy_to_within_a_shard(zone_sizes, terabytes):
    answer = index_plan(zone_sizes, f"{terabytes} TB", replicas=len(zone_sizes)).moving_data()
    excess_bytes = answer.plan.design.tables.held.max() * answer._analysis.data - answer._analysis.data / min(
        zone_sizes
    )
    assert -1 < excess_bytes < 50e9
    assert "would stay at" not in answer.decision


@pytest.mark.parametrize(
    ("zone_sizes", "data", "replicas", "fullest_share"),
    [((3, 2, 2), "360 GB", 3, 14 / 28), ((5, 4, 4), "660 GB", 3, 13 / 52), ((3, 2, 2), "500 GB", 2, 2 / 7)],
)
def test_assumed_shards_divide_among_the_nodes_of_a_zone(zone_sizes, data, replicas, fullest_share):
    assert index_plan(zone_sizes, data, replicas=replicas).design.tables.held.max() == pytest.approx(fullest_share)


def test_a_new_shard_moves_most_keys_of_a_remainder():
    """From four shards to five, one key in five stays. Each of the others moves with its three replicas."""
    tables = {"workload": {"rate": 5000, "data": "100 GB"}, "cluster": {"nodes": 12, "capacity": 10_000}}
    changes = Plan.of(system="mongodb", placement={"scheme": "modulo"}, **tables).moving_data().to_frame()
    assert changes.set_index("change")["copied_gib"]["a shard joins"] == pytest.approx(0.8 * 3 * 100e9 / 2**30)
