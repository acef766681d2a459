"""What loses data: beside closed forms worked by hand, and never against the plan's own targets."""

import math

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.display import format_share
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.question_options import describe_options
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.questions.data_loss.analysis import OUTAGE_SHARE
from scalemodel.units import hours, years


def cluster(system="redis", **tables):
    """Six nodes in three shards of two."""
    return Plan.of(
        system=system,
        workload={"rate": 1_000, "objects": 10**6},
        cluster={"nodes": 6, "capacity": 100_000},
        risks={"failures_per_year": 0.1, "repair": 24 * hours},
        **tables,
    )


def test_losses_from_node_failures_match_a_hand_calculation():
    """In 3 pairs either node fails 0.1 times a year, and the other one within the day that its copy takes."""
    found = cluster().data_loss(mistakes=0, outages=0)
    pairs = 3 * 2 * 0.1 * (0.1 * 24 * hours / years)
    assert found._numbers["losses_per_year"] == pytest.approx(pairs, rel=0.01)
    assert (found.main_cause, found.replica_sets) == ("disks, one by one", 3)
    assert found._analysis.measures["repair in half the time"].loss.total == pytest.approx(pairs / 2, rel=0.01)


def test_losses_from_outages_match_a_hand_calculation():
    """It takes 5% of the nodes: any of the 3 pairs as a whole. The model takes pairs that may share a node."""
    plan = cluster("postgresql", placement={"replicas": 2, "shards": True})
    found = plan.data_loss(mistakes=0, outages=1)
    together = found.to_frame().set_index("with").loc["as planned", "many nodes at once"]
    assert together == pytest.approx(1 - (1 - 0.05**2) ** 3, rel=0.05)


def test_a_power_cut_empties_memory_in_one_zone():
    one = cluster().data_loss(mistakes=0, outages=0.5)
    assert one._numbers["losses_per_year"] == pytest.approx(0.5, rel=0.01)
    assert "power failure" in one.reasons[0]
    spread = cluster().replace(**{"cluster.zones": 2}).data_loss(mistakes=0, outages=0.5)
    assert spread._numbers["losses_per_year"] < 0.01


def test_with_backups_only_failed_restores_lose_data():
    found = cluster().data_loss(mistakes=0.2, restore_fails=0.25)._numbers
    assert found["best_measure"] == "a backup"
    assert found["losses_per_year_with_it"] == pytest.approx(0.25 * found["losses_per_year"])


def test_backups_are_not_recommended_if_restores_always_fail():
    found = cluster().data_loss(mistakes=0, outages=0, restore_fails=1)
    assert found.change["placement.replicas"] == 3
    nothing = cluster().data_loss(restore_fails=1)
    assert ("No measure clearly lowers" in nothing.decision) == (not nothing._analysis.helpful_measures)


def test_more_replicas_come_with_their_node_count():
    plan = Plan.of(
        workload={"rate": 50_000, "read_fraction": 0.0, "objects": 10**9},
        cluster={"nodes": 12, "zones": 3, "capacity": 15_000},
        placement={"replicas": 3},
    )
    found = plan.data_loss(mistakes=0, outages=5, restore_fails=1)
    assert found.change["placement.replicas"] == 4
    larger = plan.replace(**found.change)
    assert larger.evaluate().holds
    assert not plan.replace(**{"placement.replicas": 4}).evaluate().holds


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("tables", "enough"),
    [
        ({}, 5),
        ({"consistency": {"reads": "ONE", "writes": "ONE"}}, 4),
        ({"system": "cassandra", "placement": {"replicas": 3, "num_tokens": 4}}, None),
    ],
)
def test_only_replica_counts_that_meet_all_targets_are_recommended(tables, enough):
    """With 4 replicas in 3 zones, a zone may take 2, and the majority of 3 is gone; Cassandra may put 3 of 5 in one."""
    cluster = {"nodes": 12, "zones": 3, "capacity": 15_000}
    targets = {"utilisation": 0.7, "tolerate": "zone"}
    given = {"workload": {"rate": 1_000, "objects": 10**6}, "placement": {"replicas": 3}}
    plan = Plan.of(**given | tables, cluster=cluster, targets=targets)
    holds = {more: plan.replace(**{"placement.replicas": more}).evaluate().holds for more in (4, 5)}
    assert next((more for more, fine in holds.items() if fine), None) == enough
    found = plan.data_loss(mistakes=0, outages=5, restore_fails=1)
    tried = [name for name in found.to_frame()["with"] if "replicas" in name]
    assert tried == ([] if enough is None else [f"{enough} replicas"])
    assert found.change.get("placement.replicas") == enough


def test_the_next_best_measure_reports_its_node_count():
    plan = Plan.of(
        workload={"rate": 50_000, "read_fraction": 0.0, "objects": 10**9},
        cluster={"nodes": 12, "zones": 3, "capacity": 15_000},
        placement={"replicas": 3},
    )
    found = plan.data_loss(mistakes=0, outages=5, restore_fails=1e-6)
    assert found._analysis.helpful_measures[:2] == ["a backup", "4 replicas"]
    nodes = found._analysis.measures["4 replicas"].nodes
    assert f"4 replicas on {nodes} nodes" in found.decision
    assert plan.replace(**{"placement.replicas": 4, "cluster.nodes": nodes}).evaluate().holds
    assert not plan.replace(**{"placement.replicas": 4, "cluster.nodes": nodes - 1}).evaluate().holds


def test_the_help_and_the_answer_report_the_same_outage_share(monkeypatch):
    """In the answer it follows the model; the help has the same number."""
    spread = cluster().replace(**{"cluster.zones": 2})
    assert (
        f"the data on {format_share(OUTAGE_SHARE)} of the nodes" in describe_options(QUESTIONS["data-loss"])[1].meaning
    )
    assert says(
        spread.data_loss().caveats[-1], snapshot("an outage that wipes {} of the nodes once every {} years"), "5%", 10
    )
    monkeypatch.setattr("scalemodel.plan.questions.data_loss.wording.OUTAGE_SHARE", 0.2)
    assert says(spread.data_loss(outages=5).caveats[-1], snapshot("wipes {} of the nodes {} times per year"), "20%", 5)


def test_does_not_apply_to_a_cache():
    plan = Plan.of(system="memcached", workload={"rate": 1_000}, cluster={"nodes": 3, "capacity": 100_000})
    assert not plan.data_loss().applies


def test_the_re_replication_time_comes_from_the_plan():
    plan = read_plan("data/every_key.toml")
    assert plan.data_loss()._analysis.repair_seconds == 1 * hours
    unsaid = Plan.of(
        workload={"rate": 1_000, "objects": 10**6, "object_bytes": 10**6},
        cluster={"nodes": 10, "capacity": 15_000, "rebalance_bandwidth": 10**8},
    )
    assert unsaid.data_loss()._analysis.repair_seconds == pytest.approx(3 * 10**12 / 10 / 10**8)
    assert "rebalance_bandwidth" not in str(unsaid.data_loss())


def test_a_node_with_more_data_takes_longer_to_repair_and_loses_more():
    """Two more replicas must fail during a repair, so twice the time gives four times the losses."""
    small, large, twice_as_large = (
        Plan.of(
            workload={"rate": 1_000, "objects": objects, "object_bytes": 10**6},
            cluster={"nodes": 10, "capacity": 15_000},
        ).data_loss(mistakes=0, outages=0)
        for objects in (10**5, 10**7, 2 * 10**7)
    )
    assert small._analysis.repair_seconds == pytest.approx(3e10 / 25e6)
    assert "cluster.rebalance_bandwidth" in str(large)
    assert large._analysis.repair_seconds == pytest.approx(3e12 / 25e6)
    assert twice_as_large._analysis.planned_loss.total == pytest.approx(
        4 * large._analysis.planned_loss.total, rel=0.02
    )


@pytest.mark.parametrize("option", [{"mistakes": -1}, {"outages": math.nan}, {"restore_fails": 1.5}])
def test_invalid_options_are_refused(option):
    with pytest.raises(ValueError, match=next(iter(option))):
        cluster().data_loss(**option)


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ({"mistakes": 0.05, "outages": 0}, "option `mistakes`"),
        ({"mistakes": 0, "outages": 0.5}, "option `outages`"),
        ({"mistakes": 0, "outages": 0}, ""),
    ],
)
def test_the_assumption_behind_the_main_cause_is_named(options, named):
    """`cluster` gives how often nodes fail, so that nothing is assumed of disks."""
    last = cluster().data_loss(**options).caveats[-1]
    assert (named in last) if named else not any(key in last for key in ("mistakes", "outages", "failures_per_year"))


def test_asynchronous_replication_gets_a_warning():
    tables = {"workload": {"rate": 100, "objects": 10**6}, "cluster": {"nodes": 3, "zones": 3, "capacity": 900}}
    said = "A failover can also lose the latest writes"
    assert any(said in reason for reason in Plan.of(system="postgresql", **tables).data_loss().reasons)
    waits = Plan.of(system="postgresql", consistency={"reads": 1, "writes": 2}, **tables)
    assert not any(said in reason for reason in waits.data_loss().reasons)


REGIONS = {"regions": ["us-east-1", "us-west-2", "eu-west-1"]}


@pytest.mark.parametrize(
    ("system", "writes", "layout", "failure"),
    [
        ("postgresql", 1, {}, "1 node"),  # a commit waits for no standby
        ("postgresql", 1, REGIONS | {"zones": 1}, "1 node"),
        ("postgresql", 2, {}, "2 nodes or a region"),  # synchronous_standby_names = 'ANY 1 (...)'
        ("postgresql", 2, {"zones": 1}, "2 nodes or a zone"),
        ("postgresql", 2, REGIONS | {"zones": 1}, "2 nodes"),
        ("kafka", 1, {}, "1 node"),  # acks=1
        ("cassandra", "ONE", {}, "1 node"),
        ("cassandra", "QUORUM", {}, "2 nodes or a region"),
        ("cassandra", "QUORUM", {"nodes": 6, "zones": 2}, "2 nodes or a zone"),  # a rack has two of the replicas
        ("cassandra", "LOCAL_QUORUM", REGIONS | {"nodes": 9}, "2 nodes or a region"),
        ("cassandra", "EACH_QUORUM", REGIONS | {"nodes": 9}, "6 nodes"),
    ],
)
def test_the_headline_names_the_smallest_failure_that_loses_acknowledged_writes(system, writes, layout, failure):
    nodes = {"nodes": 3, "zones": 3, "capacity": 9000} | layout
    plan = Plan.of(system=system, workload={"rate": 100}, cluster=nodes, consistency={"writes": writes})
    assert plan.data_loss().decision.startswith(f"The failure of {failure} can lose acknowledged writes. ")


def test_aurora_loses_writes_with_the_nodes_of_its_storage():
    """A write waits for four of six copies, however many instances there are."""
    plan = Plan.of(system="aurora", workload={"rate": 100}, cluster={"nodes": 2, "zones": 2, "capacity": 9000})
    assert "The failure of 4 storage nodes or a region can lose" in plan.data_loss().decision


def test_dynamodb_keeps_acknowledged_writes_through_a_zone_failure():
    """A write waits for two of three replicas, which are in different zones."""
    plan = Plan.of(system="dynamodb", workload={"rate": 100})
    assert "The failure of 2 nodes or a region can lose acknowledged writes. " in plan.data_loss().decision


@pytest.mark.parametrize(
    ("min_in_sync", "zones", "failure"), [(1, 3, "1 node"), (2, 3, "2 nodes"), (2, 2, "2 nodes or a zone")]
)
def test_kafka_acknowledges_with_fewer_copies_while_replicas_lag(min_in_sync, zones, failure):
    """With acks=all, a write waits for the replicas in sync, which can shrink to min.insync.replicas."""
    nodes = {"nodes": 6, "zones": zones, "capacity": 9000}
    plan = Plan.of(system="kafka", workload={"rate": 100}, cluster=nodes, placement={"min_in_sync": min_in_sync})
    assert plan.data_loss().decision.startswith(
        "The failure of 3 nodes or a region can lose acknowledged writes, "
        f"and so can that of {failure} while replicas lag. "
    )


def test_replicas_in_different_zones_are_lost_less_often():
    """Of 30 nodes, any 3 may hold a key, or one of 10 in each of 3 zones: 4,060 sets or 1,000."""
    for zones, sets in ((1, 4060), (3, 1000)):
        plan = cluster("cockroachdb").replace(**{"cluster.nodes": 30, "cluster.zones": zones})
        assert plan.design.replica_sets == sets


def test_a_provider_loses_data_only_through_mistakes():
    answer = Plan.of(system="dynamodb", workload={"rate": 100}).data_loss(mistakes=0.2, restore_fails=0.25)
    assert (answer.losses_per_year, answer.losses_per_year_with_it) == pytest.approx((0.2, 0.05))


def test_more_replicas_are_added_in_every_region_and_to_a_group_in_pairs():
    trips = [{"between": ["a", "b"], "seconds": 0.03}]
    changes = {"cluster.nodes": 12, "cluster.regions": ["a", "b"], "cluster.round_trips": trips}
    regions = cluster("cassandra").replace(**(changes | {"placement.replicas": {"a": 3, "b": 2}}))
    assert [design.held for design in regions.data_loss()._analysis._more_replicas()] == [
        {"a": 4, "b": 3},
        {"a": 5, "b": 4},
    ]
    group = cluster("etcd").replace(**{"cluster.nodes": 3})
    assert [design.replicas for design in group.data_loss()._analysis._more_replicas()] == [5, 7]


@pytest.mark.parametrize(("data", "seconds"), [({"data": "100 GB"}, 2000), ({"data": "10 TB"}, 200_000), ({}, 20_000)])
def test_writing_the_default_copying_speed_changes_no_loss(data, seconds):
    plan = Plan.of(workload={"rate": 1000} | data, cluster={"nodes": 6, "capacity": 10_000})
    default = plan.data_loss()
    stated = plan.replace(rebalance_bandwidth="25 MB/s").data_loss()
    assert default._analysis.repair_seconds == stated._analysis.repair_seconds == pytest.approx(seconds)
    assert default._analysis.planned_loss.per_year == stated._analysis.planned_loss.per_year


@pytest.mark.parametrize("outages", [0, 2])
def test_the_causes_in_the_chart_add_up_to_the_losses_of_a_century(outages):
    plan = Plan.of(system="postgresql", workload={"rate": 100}, cluster={"nodes": 2, "capacity": 9000})
    answer = plan.data_loss(mistakes=0.05, outages=outages)
    mistakes, *_, last_cause = answer.plot().containers
    assert mistakes[0].get_width() == pytest.approx(5)
    ends = [bar.get_x() + bar.get_width() for bar in last_cause]
    assert ends == pytest.approx((100 * answer.to_frame()["anything"]).tolist())
