"""An ordinary input has the effect that was meant, or the answer says why not."""

import datetime

import pytest

from scalemodel.plan import Plan, SystemPlan
from scalemodel.plan.forecasting.outlook import at_horizon
from scalemodel.plan.review.targets import changed_targets

GROWING = {"peak": 1.7, "growth": "20%", "as_of": datetime.date(2026, 12, 1)}
CUSTOMER = {"times": "+40%", "in": datetime.date(2027, 4, 1)}


def cassandra(**events):
    return Plan.of(
        system="cassandra",
        workload={"rate": 30_000, "read_fraction": 0.4, **GROWING},
        cluster={"nodes": 12, "zones": 3, "capacity": 22_000},
        targets={"utilisation": "70%", "tolerate": "zone"},
        events=events,
    )


def system(**events):
    tables = {
        "workload": GROWING,
        "requests": {"get": {"rate": 30_000, "service": "web"}},
        "services": {"web": {"nodes": 12, "capacity": 5133, "latency": "1 ms"}},
        "events": events,
    }
    return SystemPlan.of(tables)


@pytest.mark.parametrize("plan_with", [cassandra, system])
def test_a_lasting_event_raises_the_peak_from_its_date_on(plan_with):
    """The peak is 51k times 1.2 ** years, times 1.4 from April on. The limit is 61.6k."""
    forecast = plan_with(customer=CUSTOMER | {"lasting": True})._ask("forecast")
    assert forecast.paths[0, [3, 4, 11]] == pytest.approx([54_200, 77_000, 85_700], rel=2e-3)
    assert forecast._numbers["runs_out"] == "2027-04"
    assert forecast._numbers["order_by"] == "2027-04-01"


def test_a_search_sizes_for_a_lasting_event():
    model = at_horizon(cassandra(customer=CUSTOMER | {"lasting": True}))[0]
    assert model.workload.load.peak() == pytest.approx(51_000 * 1.2 * 1.4)
    assert model.fewest_nodes() == 21


def test_a_lasting_event_raises_only_later_events():
    sales = {"early": {"times": 3, "in": "2 months"}, "late": {"times": 3, "in": "8 months"}}
    before = cassandra(**sales).workload.events
    after = cassandra(customer=CUSTOMER | {"lasting": True}, **sales).workload.events
    assert dict(after) == pytest.approx({"early": before["early"], "late": 1.4 * before["late"]})


def test_removing_a_lasting_event_weakens_a_plan():
    old = cassandra(customer=CUSTOMER | {"lasting": True})
    for new, weaker in ((cassandra(), [True]), (cassandra(renamed=CUSTOMER | {"lasting": True}), [])):
        assert [change.weaker for change in changed_targets(old, old.evaluate(), new, new.evaluate())] == weaker


def test_a_lasting_event_needs_a_date():
    with pytest.raises(ValueError, match="needs times and in"):
        cassandra(customer={"times": 1.4, "lasting": True})


@pytest.mark.parametrize("plan_with", [cassandra, system])
def test_an_event_below_the_daily_peak_is_reported(plan_with):
    plan = plan_with(customer=CUSTOMER)
    for notes in (plan.notes, plan._ask("forecast").notes):
        assert sum("lasting = true" in note and "2.38" in note for note in notes) == 1
    assert not any("no effect" in note for note in plan_with(sale=2.0, drill={"times": 1.2, "tolerate": "node"}).notes)


def test_several_events_below_the_daily_peak_share_one_warning():
    (warning,) = (note for note in cassandra(a=1.2, b=1.3, high=2.0, c=1.4).notes if "daily peak" in note)
    assert warning.split('"')[1::2] == ["a", "b", "c"]


@pytest.mark.parametrize(("replicas", "notes"), [(1, 1), (2, 0)])
def test_one_replica_of_elasticsearch_is_explained(replicas, notes):
    cluster = {"nodes": 3, "machine": "r5.xlarge"}
    plan = Plan.of(system="opensearch", workload={"rate": 10}, cluster=cluster, placement={"replicas": replicas})
    assert sum("counts the primary" in note for note in plan.notes) == notes


def test_a_single_redis_node_holds_one_copy():
    """300 million keys of 8.8 + 120 bytes are 38.64 GB."""
    workload = {"rate": 5000, "objects": 300e6, "object_bytes": 8}
    plan = Plan.of(system="redis", workload=workload, cluster={"nodes": 1, "memory": "17 GB"})
    assert plan._model.model.disk_use == pytest.approx(38.64 / 17)


def test_the_fix_for_a_single_node_keeps_its_single_copy():
    plan = Plan.of(system="cassandra", workload={"rate": 2500}, cluster={"nodes": 1, "capacity": 1000})
    change = plan.evaluate()._decision.fix.change
    assert change["placement.replicas"] == 1
    assert plan.replace(**change).evaluate().holds


def test_too_few_nodes_for_the_default_replicas_name_the_key():
    with pytest.raises(ValueError, match=r"set placement\.replicas"):
        Plan.of(system="cassandra", workload={"rate": 10}, cluster={"nodes": 2, "capacity": 1000})


@pytest.mark.parametrize(
    ("key", "hint"),
    [
        ("cluster.utilisation", r"\[observed\].*\[targets\]"),
        ("cluster.read_p99", r"\[targets\]"),
        ("cluster.storage", r"cluster\.disk"),
        ("cluster.shards", r"cluster\.nodes"),
        ("cluster.retention", r"\[workload\]"),
        ("cluster.partitions", r"placement\.partitions"),
        ("workload.bytes", r"workload\.data"),
        ("workload.ttl", r"workload\.retention"),
        ("workload.share", "choose from"),
    ],
)
def test_a_hint_names_a_key_with_the_same_meaning(key, hint):
    with pytest.raises(ValueError, match=hint):
        cassandra().replace(**{key: 1})
