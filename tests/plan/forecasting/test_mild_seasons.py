"""A smooth season neither erases the growth, nor draws orders for its quiet months. A refuted rise is no season."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.plan import Plan


def seasonal_plan(months, growth=0.45, height=0.15, **targets):
    """Return twelve nodes that serve 9,000 requests/s. The load passes that in May, and is highest in July."""
    days = pd.date_range(pd.Timestamp("2027-01-01") - pd.DateOffset(months=months), "2026-12-31")
    trend = (1 + growth) ** ((days - days[-1]).days.to_numpy() / 365.25)
    season = 1 + height * np.cos(2 * np.pi * (days.day_of_year.to_numpy() - 196) / 365.25)
    noise = np.random.default_rng(0).lognormal(0, 0.03, len(days))
    return Plan.of(
        workload={"history": pd.Series(7000 * trend * season * noise, days, name="peak rps"), "read_fraction": 1},
        cluster={"nodes": 12, "capacity": 1000, "price": 1200},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": "75%", **targets},
    )


@pytest.mark.parametrize("months", [15, 18])
def test_under_two_years_with_a_mild_season_run_out_within_two_months_of_the_truth(months):
    forecast = seasonal_plan(months).forecast(12)
    assert 0.2 < forecast.growth < 0.45
    assert pd.Timestamp("2027-05-01") <= forecast.runs_out <= pd.Timestamp("2027-07-01")


def test_a_level_history_stays_level():
    forecast = seasonal_plan(15, growth=0, height=0).forecast(12)
    assert forecast.growth == pytest.approx(0, abs=0.02)
    assert forecast.runs_out is None


def nodes_for(paths, share):
    return np.maximum(np.ceil(np.quantile(np.maximum.accumulate(paths, axis=1), share, axis=0) / 750), 12)


def test_provisional_orders_stop_after_the_busiest_month_but_the_risk_goes_on():
    forecast = seasonal_plan(24).forecast(12)
    frame = forecast.to_frame()
    busiest = int(np.quantile(forecast.paths, 0.8, axis=0).argmax())
    assert busiest in (6, 7, 8)
    assert frame["nodes"][busiest:].tolist() == [nodes_for(forecast.paths, 0.8)[busiest]] * (12 - busiest)
    assert frame["nodes"][:3].tolist() == nodes_for(forecast.paths, 0.95)[:3].tolist()
    has_run_out = np.maximum.accumulate(forecast.paths, axis=1) > forecast.limit
    assert frame["probability"].tolist() == pytest.approx(has_run_out.mean(axis=0), abs=0.005)


def test_small_nodes_are_not_ordered_for_the_quiet_months_either():
    """With twelve nodes, rounding hides that each path's maximum still rises after the season."""
    forecast = seasonal_plan(24).replace(nodes=120, capacity=100).forecast(12)
    nodes = forecast.to_frame()["nodes"]
    assert nodes[8] == nodes[11] < np.quantile(forecast.paths.max(axis=1), 0.8) / 75


def test_a_stated_confidence_still_covers_every_month():
    forecast = seasonal_plan(24, confidence="80%").forecast(12)
    assert forecast.to_frame()["nodes"].tolist() == nodes_for(forecast.paths, 0.8).tolist()


def test_an_event_after_the_busiest_month_gets_its_provisional_order():
    plan = seasonal_plan(24).replace(events={"Sale": {"times": 2, "in": "2027-11-26"}})
    assert plan.forecast(12).steps["event"].iloc[-1] == "Sale"


def test_the_headline_has_the_date_of_the_order_and_that_of_running_out():
    forecast = seasonal_plan(24, lead_time="1 month").forecast(12)
    assert len(forecast.steps) > 1
    assert forecast.decision.partition(": ")[2].count("2027") == 1
    assert f"{forecast.order_by:%Y-%m-%d}" in forecast.decision
    assert f"{forecast.runs_out:%B %Y}" in forecast.decision


def test_only_a_guessed_unit_stays_in_the_summary():
    plan = seasonal_plan(6)
    assert "was read as" not in str(plan.forecast())
    assert "was read as" in plan.forecast().full_text()
    load = pd.Series(7000.5 + np.arange(120) % 7, pd.date_range(end="2026-12-31", periods=120), name="value")
    assert "(assumed)" in str(plan.replace(history=load).forecast())


def migrated_plan(days, *, returns, delay=0, weekend=1.0):
    """Return a cluster that is 57% busy, and whose load was 60% higher for three weeks of its first month."""
    dates = pd.date_range("2026-04-24", periods=days)
    peaks = 20_000 * 1.15 ** (np.arange(1 - days, 1) / 365) * np.random.default_rng(3).lognormal(0, 0.02, days)
    peaks[8:30] *= 1.6
    peaks[373 + delay : 395 + delay] *= 1.6 if returns else 1.0
    peaks[dates.day_of_week >= 5] *= weekend
    history = {"file": pd.Series(peaks, dates, name="peak rps"), "burst": 1}
    return Plan.of(
        workload={"history": history, "read_fraction": 1, "objects": 10**8, "alpha": 0},
        cluster={"nodes": 25, "capacity": 1400},
        placement={"replicas": 1},
        targets={"utilisation": "70%"},
    )


@pytest.mark.parametrize(
    ("days", "returns", "is_season"), [(400, False, False), (380, False, False), (365, False, True), (376, True, True)]
)
def test_a_rise_in_the_first_month_is_a_season_until_the_next_year_refutes_it(days, returns, is_season):
    plan = migrated_plan(days, returns=returns)
    assert (np.median(plan.forecast(2).paths.max(axis=1)) > 30_000) == is_season
    assert is_season or plan.evaluate().holds


@pytest.mark.parametrize(("days", "delay", "weekend"), [(374, 0, 0.6), (375, 5, 1.0), (378, 5, 0.6), (380, 6, 1.0)])
def test_a_season_can_return_on_a_quiet_weekend_or_some_days_later(days, delay, weekend):
    plan = migrated_plan(days, returns=True, delay=delay, weekend=weekend)
    assert np.median(plan.forecast(2).paths.max(axis=1)) > 30_000


@pytest.mark.slow
def test_a_headline_names_the_hidden_peak_beside_the_key_popularity():
    days = pd.date_range(end="2026-12-31", periods=200)
    noise = np.random.default_rng(0).lognormal(0, 0.02, 200)
    means = pd.Series(7000 * 1.5 ** (np.arange(-200, 0) / 365) * noise, days, name="avg rps")
    plan = Plan.of(
        workload={"history": means, "read_fraction": 1},
        cluster={"nodes": 12, "capacity": 1000},
        placement={"replicas": 1},
        targets={"utilisation": "75%"},
    )
    decision = plan.forecast().decision
    assert "the daily peak" in decision
    assert "the key popularity" in decision
