"""A busy or quiet month is no level shift, and a dated event has the season of its month."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import Plan

DAYS_PER_YEAR = 365.25


def history(first="2025-01-01", last="2026-12-31", factor=lambda days: np.where(days.month == 12, 1.25, 1)):
    """Return daily peaks that grow by 30% per year."""
    days = pd.date_range(first, last)
    load = 3000 * 1.3 ** ((days - pd.Timestamp("2025-01-01")).days.to_numpy() / DAYS_PER_YEAR) * factor(days)
    load[3::7] *= 0.99  # a series that only rises is a counter
    return pd.Series(load.round(), days, name="peak rps")


def cluster(load, nodes=16, capacity=600, **tables):
    return Plan.of(
        workload={"history": load},
        cluster={"nodes": nodes, "capacity": capacity},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.7},
        **tables,
    )


def system(load, nodes, capacity, **tables):
    return Plan.of(
        workload={"history": load},
        requests={"page": {"rate": 1, "service": "web"}},
        services={"web": {"nodes": nodes, "capacity": capacity, "latency": "0.1 ms"}},
        targets={"utilisation": 0.7},
        **tables,
    )


@pytest.mark.parametrize("december", [1.25, 0.75])
def test_two_calendar_years_keep_their_growth(december):
    trend = cluster(history(factor=lambda days: np.where(days.month == 12, december, 1)))._timeline.load
    assert 0.2 <= trend.growth <= 0.35
    assert not trend.shifts


def test_a_december_that_was_seen_once_is_expected_and_named():
    plan = cluster(history(last="2026-11-30"), nodes=13)
    forecast = plan.forecast()
    assert forecast.to_frame()["peak_p50"][0] == pytest.approx(6331, rel=0.05)
    for answer in (forecast, plan.evaluate()):
        assert "higher in December 2025, which is expected every year" in " ".join(str(answer).split())


def test_a_backfill_that_was_seen_once_causes_no_order_before_its_month():
    def factor(days):
        return np.where((days >= "2025-10-08") & (days <= "2025-10-17"), 2.5, 1)

    forecast = cluster(history("2025-03-01", "2026-05-31", factor)).forecast()
    assert "capacity runs out in October 2026" in " ".join(str(forecast).split())
    assert forecast.to_frame()["peak_p95"][:3].max() < 16 * 600 * 0.7


def test_a_sale_that_has_returned_counts_only_in_its_month():
    def factor(days):
        return np.where((days.month == 10) & (days.day >= 8) & (days.day <= 17), 2.5, 1)

    trend = cluster(history("2024-09-01", "2025-10-31", factor))._timeline.load
    assert [season.is_repeated for season in trend.short_seasons] == [True]
    paths = trend.paths(trend.history.first_month_ahead, 9).peak
    assert np.quantile(paths, 0.97) < 2 * np.median(paths)


@pytest.mark.parametrize(
    ("factor", "shifts"),
    [
        (lambda days: np.where(days >= "2026-01-01", 0.75, 1), ["2026-01"]),
        (lambda days: np.where(days >= "2026-01-01", 1.4, 1), ["2026-01"]),
        (lambda days: np.where(days >= "2026-11-01", 1.4, 1), ["2026-11"]),
        (lambda days: np.where(days.strftime("%Y-%m") == "2025-12", 0.6, 1), ["2025-12", "2026-01"]),
        (lambda days: np.where(days.strftime("%Y-%m") == "2026-05", 1.4, 1), ["2026-05", "2026-06"]),
    ],
    ids=["fall", "rise", "launch", "single dip", "a month that was quiet a year before"],
)
def test_other_jumps_stay_shifts(factor, shifts):
    trend = cluster(history(last="2026-11-30", factor=factor))._timeline.load
    assert [str(np.datetime64(month, "M")) for month in trend.shifts] == shifts
    assert not trend.short_seasons


@pytest.mark.parametrize("last", ["2026-12-31", "2027-01-31"])
@pytest.mark.parametrize("times", [0.75, 1.3])
@pytest.mark.parametrize("month", ["2026-02", "2026-03", "2026-10", "2026-11"])
def test_a_lasting_change_beside_a_busy_december_stays_a_shift(month, times, last):
    def factor(days):
        return np.where(days.month == 12, 1.3, 1) * np.where(days >= month, times, 1)

    trend = cluster(history("2025-11-01", last, factor))._timeline.load
    assert [str(np.datetime64(month, "M")) for month in trend.shifts] == [month]


def test_a_season_can_rise_in_two_steps():
    load = history(factor=lambda days: np.select([days.month == 11, days.month == 12], [1.2, 1.5], 1))
    assert 0.2 <= cluster(load)._timeline.load.growth <= 0.35


@pytest.mark.parametrize("first", ["2024-01-01", "2026-01-01"], ids=["three years", "one year"])
def test_the_rule_needs_more_than_one_year_and_less_than_three(first):
    load = history(first, factor=lambda days: np.where(days.month.isin([6, 12]), 1.3, 1))
    assert not cluster(load)._timeline.load.short_seasons


def wandering(seed, swing):
    generator = np.random.default_rng(seed)

    def factor(days):
        wander = np.convolve(generator.normal(0, 0.015, len(days)), 0.97 ** np.arange(200))[: len(days)]
        return np.exp(wander) * (1 + swing * np.cos(2 * np.pi * (days.day_of_year.to_numpy() / 365 - seed / 10)))

    return cluster(history("2025-09-01", factor=factor)).replace(growth=0.3)._timeline


def test_only_a_clear_pattern_is_called_a_season():
    false_texts = [wandering(seed, 0.0).pattern_text for seed in range(10)]
    assert not any("season" in text for text in false_texts)
    assert any("varies by month" in text for text in false_texts)
    assert sum("has a season" in wandering(seed, 0.3).pattern_text for seed in range(10)) >= 8


def summer_history():
    days = pd.date_range("2024-01-01", "2026-12-31")
    load = 10_000 * (1 + 0.35 * np.cos(2 * np.pi * (days.day_of_year.to_numpy() - 196) / DAYS_PER_YEAR))
    return pd.Series(load.round(), days, name="peak rps")


@pytest.mark.parametrize("build", [cluster, system])
@pytest.mark.parametrize("change", [{}, {"growth": 0.0}], ids=["history", "override"])
def test_a_dated_event_has_the_season_of_its_month(build, change):
    """July has 13,500 requests/s, twice as many as December."""
    events = {"Sale": {"times": 3, "in": "7 months"}, "Any day": 1.5}
    plan = build(summer_history(), 9, 10_000, events=events).replace(**change)
    evaluation = plan.evaluate()
    demand = evaluation._decision.planned.demand
    outlook = evaluation._decision.outlook
    today = outlook.model.rate
    assert demand.events["Sale"] * today == pytest.approx(3 * 13_500, rel=0.06)
    assert demand.events["Any day"] == 1.5
    assert np.median(outlook.paths.dated.max(axis=1)) == pytest.approx(demand.events["Sale"], rel=0.06)
    assert outlook.multiple_of_mean("Sale") == pytest.approx(3)
    assert outlook.demand_until(0.0)[2]["Sale"] >= demand.events["Sale"] * 0.999


def test_a_second_override_keeps_the_load_of_an_event():
    once = cluster(summer_history(), 9, 10_000, events={"Sale": {"times": 3, "in": "7 months"}}).replace(growth=0.0)
    assert once.replace(nodes=12).workload.events["Sale"] == pytest.approx(once.workload.events["Sale"])


def test_an_event_without_a_season_has_only_the_growth():
    plan = cluster(history("2026-03-01", factor=lambda days: 1), events={"Sale": {"times": 3, "in": "6 months"}})
    assert plan.workload.events["Sale"] == pytest.approx(3 * (1 + plan.workload.growth) ** 0.5)
