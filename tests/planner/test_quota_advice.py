"""A default quota that can be raised fails no plan. To raise it is the recommendation."""

import pytest
from inline_snapshot import snapshot
from wording import says, starts_with

from scalemodel.plan import Plan
from scalemodel.units import GiB, MiB


def table(rate, growth=0, **tables):
    """Return a DynamoDB table whose requests each use one write unit. The default quota is 40,000."""
    workload = {"rate": rate, "read_fraction": 0, "objects": 10**8, "object_bytes": 500, "growth": growth}
    return Plan.of(system="dynamodb", workload=workload, **tables)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["48000-0-60000-(default limit: 40k)", "36000-50%-68000-runs out of capacity in 3 months"])
@pytest.mark.parametrize(
    ("rate", "growth", "quota", "when"),
    [
        (48_000, 0, 60_000, "(default limit: 40k)"),
        (50_000, "30%", 82_000, "(default limit: 40k)"),
        (36_000, "50%", 68_000, "runs out of capacity in 3 months"),
    ],
)
def test_the_quota_lasts_the_horizon_with_a_margin(rate, growth, quota, when):
    plan = table(rate, growth)
    evaluation = plan.evaluate()
    option = evaluation.recommended
    assert evaluation.holds == (rate <= 40_000)
    assert (option.change, option.disruption) == ({"placement.max_write_units": quota}, "resize")
    assert when.lower() in evaluation.verdict.lower()
    raised = plan.replace(**option.change).evaluate()
    assert raised.holds
    assert raised.recommended.change == {}
    assert "default limit" not in raised.verdict


def test_a_quota_that_lasts_needs_no_change():
    evaluation = table(20_000, "30%").evaluate()
    assert evaluation.recommended.change == {}
    assert says(evaluation._finding, snapshot("runs out of capacity in {} months"), 32)


@pytest.mark.slow
def test_the_forecast_does_not_say_that_nothing_is_needed():
    answer = table(36_000, "50%").ask("forecast")
    assert starts_with(answer.decision, snapshot("Change to a quota of {} write units within {} months"), "68,000", 3)
    assert answer.steps[["months", "change", "reason"]].values.tolist() == [
        [3, answer.recommended.change, "quota usage"]
    ]
    assert answer.recommended.change == {"placement.max_write_units": 68_000}


@pytest.mark.slow
def test_a_quota_is_raised_in_its_own_month_before_a_later_step():
    plan = table(36_000, "50%", cluster={"pricing": "on-demand"})
    steps = plan.replace(cost=1.3 * plan.evaluate().cost).forecast().steps
    assert steps["reason"].tolist() == ["quota usage", "budget"]
    assert steps["months"].tolist() == [3, 8], "the mean load is 1.3 times as high after 7.8 months"
    assert "quota" not in steps["label"][1]


def test_a_raised_quota_lasts_until_it_is_exceeded():
    workload = {"rate": 10, "objects": 1_700_000, "object_bytes": 1_000, "growth": "30%"}
    plan = Plan.of(system="etcd", workload=workload, cluster={"nodes": 3, "capacity": 10_000})
    option = plan.evaluate().recommended
    assert option.change == {"placement.advised_data": 4 * GiB}
    assert f"runs out of capacity in {option.months} months" in plan.replace(**option.change).evaluate()._finding


def test_the_quota_covers_an_event():
    assert table(20_000, events={"sale": 4}).evaluate().recommended.change == {"placement.max_write_units": 100_000}


def test_a_stated_quota_fails_the_plan_and_is_raised():
    evaluation = table(80_000, placement={"max_write_units": 60_000}).evaluate()
    assert not evaluation.holds
    assert evaluation.recommended.change == {"placement.max_write_units": 100_000}


@pytest.mark.parametrize(
    ("system", "workload", "change"),
    [
        ("memcached", {"objects": 1_000, "object_bytes": "1.5 MB"}, {"placement.max_item": 2 * MiB}),
        ("etcd", {"objects": 3 * 10**6, "object_bytes": 1_000}, {"placement.advised_data": 4 * GiB}),
    ],
)
def test_a_size_quota_becomes_a_power_of_two(system, workload, change):
    plan = Plan.of(system=system, workload={"rate": 10} | workload, cluster={"nodes": 3, "capacity": 10_000})
    assert plan.evaluate().recommended.change == change


def test_nodes_beyond_the_quota_come_with_a_higher_one():
    plan = Plan.of(
        system="elasticache", workload={"rate": 480_000}, cluster={"nodes": 80, "zones": 2, "capacity": 10_000}
    )
    evaluation = plan.evaluate()
    change = evaluation._decision.fix.change
    assert change["placement.max_cluster_nodes"] > change["cluster.nodes"] > 90
    assert evaluation._decision.fix.only_resizes
    assert "does not help" not in evaluation._finding


@pytest.mark.slow
def test_a_table_in_a_system_gets_its_quota():
    plan = Plan.of(
        requests={"put": {"rate": 48_000, "service": "api", "calls": ["db.write"]}},
        services={"api": {"nodes": 12, "capacity": 10_000, "latency": "1 ms"}},
        stores={"db": {"system": "dynamodb", "objects": 10**8, "object_bytes": 500}},
    )
    evaluation = plan.evaluate()
    assert not evaluation.holds
    assert evaluation.recommended.change == {"stores.db.max_write_units": 60_000}
