"""A verdict looks only at the months whose order is overdue, and agrees with the forecast of all months."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.plan import Plan


def outlook_of(lead_time):
    """The data outgrow the cache, so the limit of the load falls from month to month."""
    days = pd.date_range(end="2026-12-21", periods=364, freq="D")
    growth = 1.5 ** (np.arange(-len(days), 0) / 365) * np.random.default_rng(0).lognormal(0, 0.02, len(days))
    evaluation = Plan.of(
        workload={
            "history": pd.Series(10_000 * growth, days, name="peak rps"),
            "data_history": pd.Series(100 * growth, days, name="used (GB)"),
            "read_fraction": 1,
            "objects": 100_000,
        },
        cache={"objects": 50_000},
        cluster={"nodes": 4, "zones": 1, "capacity": 2600},
        placement={"replicas": 1},
        consistency={"reads": 1, "writes": 1},
        targets={"utilisation": "70%", "lead_time": lead_time},
    ).evaluate()
    return evaluation, evaluation._decision.outlook


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("lead_time", "holds"), [("10 weeks", True), ("11 weeks", False), ("1 day", True), ("14 months", False)]
)
def test_the_verdict_agrees_with_the_forecast_whichever_is_asked_first(lead_time, holds):
    first, first_outlook = outlook_of(lead_time)
    second, second_outlook = outlook_of(lead_time)
    assert first.holds == holds
    assert first_outlook.first_shortage == second_outlook.first_shortage
    assert second.holds == holds != second_outlook.first_order.passed
    np.testing.assert_array_equal(first_outlook.schedule.today.limits, second_outlook.schedule.today.limits)


def test_a_verdict_leaves_later_months_to_the_forecast():
    evaluation, outlook = outlook_of("6 weeks")
    assert evaluation.holds
    assert outlook.schedule._refined_months == {0, 1}
    searches_for_verdict = len(outlook.schedule._exact_limits)
    assert outlook.runs_out() > 2
    assert len(outlook.schedule._exact_limits) > searches_for_verdict


@pytest.mark.parametrize(("lead_time", "holds"), [("56 days", True), ("57 days", False)])
def test_with_a_stated_growth_an_order_is_overdue_from_the_day_after_its_deadline(lead_time, holds):
    """The load doubles each year and may rise by 15%, so it runs out in March, which begins in 56 days."""
    plan = Plan.of(
        workload={"rate": 1000, "peak": 1, "growth": "100%", "as_of": "2027-01-04"},
        cluster={"nodes": 1, "zones": 1, "capacity": 2300},
        placement={"replicas": 1},
        consistency={"reads": 1, "writes": 1},
        targets={"utilisation": "50%", "lead_time": lead_time},
    )
    assert plan.evaluate().holds == holds
