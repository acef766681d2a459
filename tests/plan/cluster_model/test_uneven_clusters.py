"""Clusters that are not even: zones, regions and tables of different sizes, and losses by their name."""

from dataclasses import replace

import pytest
from inline_snapshot import snapshot
from small_plans import even
from verdicts import advised_change
from wording import says

from scalemodel.placement import CassandraRing
from scalemodel.plan import Model, Plan
from scalemodel.topology import Topology


def under(plan, rate, lost=None):
    return Model(plan.design, plan.workload).under(rate, lost)


def sized(zones, **more):
    cluster = {"zones": zones, "capacity": 15_000}
    return even(cluster=cluster, **more)


def test_a_small_zone_holds_a_full_replica_on_fewer_nodes():
    """Three copies, one in each zone: six nodes do what twelve do elsewhere."""
    plan = sized({"a": 12, "b": 12, "c": 6})
    assert plan.design.nodes == 30
    operations = 100_000 * (0.7 * 2 / 3 + 0.3)  # on the copies of each zone
    assert under(plan, 100_000).utilisation.median == pytest.approx(operations / 6 / 15_000, rel=0.02)


def test_the_worst_zone_fails_by_default():
    """Without a large zone, the small one responds to every read; without the small one, the large ones do."""
    plan = sized({"a": 12, "b": 12, "c": 6})
    worst, small = (under(plan, 100_000, lost).utilisation.median for lost in ("zone", "c"))
    operations = 100_000 * (0.7 + 0.3 * (0.4 + 0.6 / 2) / (0.4 + 0.6 / 3))  # two zones coordinate all writes
    assert worst == pytest.approx(operations / 6 / 15_000, rel=0.02)
    assert small == pytest.approx(operations / 12 / 15_000, rel=0.02)
    with pytest.raises(ValueError, match=r"must be one of node, zone, region, a, b, c \(got 'd'\)"):
        _ = under(plan, 1, "d").cases


@pytest.mark.weekly
def test_a_zone_and_a_node_may_be_lost_at_once():
    """Quorum needs two of three copies: a node down in another zone takes some keys along."""
    targets = {"tolerate": ["zone", "node"]}
    three, five = (even(cluster__zones=zones, placement__replicas=zones, targets=targets) for zones in (3, 5))
    assert not three.evaluate().holds
    assert says(
        [each["situation"] for each in three.evaluate().to_dict()["situations"]], snapshot("a zone and a node lost")
    )
    assert under(three, 1000, ("zone", "node")).without_quorum == pytest.approx(2 / 24, rel=0.01)
    assert under(five, 1000, ("zone", "node")).without_quorum == 0


def test_an_uneven_cluster_grows_in_its_smallest_zone():
    plan = sized({"a": 12, "b": 12, "c": 6}, workload__rate=60_000, targets={"utilisation": "70 %"})
    change = advised_change(plan.evaluate())
    assert change["cluster.zones"]["c"] > 6
    assert f": {change['cluster.zones']['c']} in c (now 6)" in plan.evaluate()._advice_sentences
    assert plan.replace(**change).evaluate().holds


def shares_of_two_replicas(nodes):
    """Return each node's share of the keys, on tokens that Cassandra has allocated for its default of three."""
    ring = CassandraRing(Topology.grid(nodes, zones=3), 16, None, "replicas", 3, "zone")
    shares = ring.ownership(2, "zone")
    return 2 * shares / shares.sum()


@pytest.mark.slow
def test_regions_may_differ_in_nodes_replicas_and_requests():
    """Three copies where 80% of the requests come from, two elsewhere; each region serves its own at a quorum."""
    trips = [{"between": ["us", "eu"], "seconds": "80 ms"}]
    cluster = {"regions": {"us": 18, "eu": 8}, "capacity": 15_000, "round_trips": trips}
    plan = even(
        cluster=cluster, placement={"replicas": {"us": 3, "eu": 2}}, workload__regions={"us": "80 %", "eu": "20 %"}
    )
    assert plan.design.held == {"us": 3, "eu": 2}
    write = 5 / (0.4 * 5 + 0.6)  # five operations in total, and the client's region coordinates
    here = (0.7 * 0.8 * 2 + 0.3 * write * (0.4 * 3 + 0.6 * 0.8)) / 18
    there = (0.7 * 0.2 * 2 + 0.3 * write * (0.4 * 2 + 0.6 * 0.2)) * shares_of_two_replicas(8).max() / 2
    assert under(plan, 100_000).utilisation.median == pytest.approx(100_000 * max(here, there) / 15_000, rel=0.03)


@pytest.mark.slow
def test_tables_share_the_nodes():
    """Of 10 requests, 6 are at a quorum of three; 4 read one of two copies, or write both."""
    sessions = {"share": "40 %", "replicas": 2, "consistency": {"reads": "ONE", "writes": "ONE"}}
    plan = even(tables={"sessions": sessions})
    main_operations = 0.6 * (0.7 * 2 + 0.3 * 3)
    session_operations = 0.4 * (0.7 + 0.3 * 2)
    state = under(plan, 100_000)
    assert state.loaded.profile.total == pytest.approx(main_operations + session_operations)
    busiest = main_operations / 36 + session_operations * shares_of_two_replicas(36).max() / 2
    assert state.utilisation.median == pytest.approx(100_000 * busiest / 15_000, rel=0.02)
    assert under(plan, 1000, "zone").without_quorum == 0
    both = {"share": "40 %", "replicas": 2}  # at a quorum of two, which is both
    assert under(even(tables={"sessions": both}), 1000, "zone").without_quorum > 0.5


@pytest.mark.slow
def test_more_confidence_takes_more_nodes():
    """Which nodes get the hottest keys is chance: an answer says how often it holds, and what nearly always does."""
    workload = {"rate": 40_000, "peak": 2.2, "read_fraction": 0.7, "objects": 4 * 10**8, "alpha": 0.99}
    tables = {"system": "cassandra", "workload": workload, "cluster": {"nodes": 36, "zones": 3, "capacity": 15_000}}
    usual, sure = (
        Plan.of(**tables, targets={"utilisation": "70 %", "tolerate": "zone"} | confidence).evaluate()
        for confidence in ({}, {"confidence": "95 %"})
    )
    assert sure._decision.advised_design.nodes > usual._decision.advised_design.nodes
    resized = Plan.of(**tables, targets={"utilisation": "70 %", "tolerate": "zone"}).replace(**advised_change(usual))
    assert f"95% with {sure._decision.advised_design.nodes}" in resized.evaluate()._chance_text
    assert sure._chance_text == ""


@pytest.mark.weekly
def test_a_region_keeps_a_node_for_each_of_its_replicas():
    """The advised size is looked for among smaller clusters, too."""
    regions = {"us": 16, "eu": 10, "ap": 3}
    trips = [{"between": pair, "seconds": 0.1} for pair in (["us", "eu"], ["us", "ap"], ["eu", "ap"])]
    plan = Plan.of(
        system="scylladb",
        workload={"rate": 1_470, "read_fraction": 0.24},
        cluster={"nodes": 29, "zones": 3, "regions": regions, "capacity": 1_557, "round_trips": trips},
        placement={"replicas": {"us": 3, "eu": 2, "ap": 3}},
        targets={"utilisation": 0.7},
    )
    assert plan.evaluate()._advice_sentences
    smaller = replace(plan.design, nodes=10)
    assert [sum(zones) for zones in smaller.sizes] == [4, 3, 3]
