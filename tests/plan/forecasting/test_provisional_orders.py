"""Near orders are firm and later ones provisional. A recurring peak is neither growth nor noise."""

import math
import re

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan

NODE_LIMIT = 700


def daily_peaks(weeks=52, growth=0.5, seed=0, end="2026-12-21"):
    times = pd.date_range(end=end, periods=7 * weeks, freq="D")
    noise = np.random.default_rng(seed).lognormal(0, 0.02, len(times))
    return pd.Series(10_000 * noise * (1 + growth) ** (np.arange(-len(times), 0) / 365), times, name="peak rps")


def cluster(workload=None, nodes=16, **targets):
    return Plan.of(
        workload={"read_fraction": 1, **(workload or {"history": daily_peaks()})},
        cluster={"nodes": nodes, "zones": 1, "capacity": 1000, "price": 1200},
        placement={"replicas": 1},
        consistency={"reads": 1, "writes": 1},
        targets={"utilisation": "70%", **targets},
    )


def nodes_for(forecast, share):
    peaks = np.quantile(np.maximum.accumulate(forecast.paths, axis=1), share, axis=0)
    return np.maximum(np.ceil(peaks / NODE_LIMIT), 16)


@pytest.fixture(scope="module")
def forecast():
    return cluster().forecast()


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("lead_time", "firm_months"), [("1 month", 4), ("5 months", 7)])
def test_orders_keep_95_percent_for_the_lead_time_and_a_month_and_then_80(lead_time, firm_months):
    """The first month has only ten days left."""
    forecast = cluster(lead_time=lead_time).forecast()
    needed = np.where(np.arange(12) < firm_months, nodes_for(forecast, 0.95), nodes_for(forecast, 0.8))
    assert forecast.to_frame()["nodes"].tolist() == np.maximum.accumulate(needed).tolist()
    assert forecast.steps["provisional"].tolist() == (forecast.steps["months"] >= firm_months).tolist()


def test_a_forecast_says_when_to_forecast_again_and_what_the_median_needs(forecast):
    text = str(forecast)
    assert says(
        text, snapshot("Forecast again by {} to confirm the provisional sizes from {}."), "2027-04-01", "April 2027"
    ), text
    assert says(
        text, snapshot("With the expected growth, the cluster needs {} nodes"), int(nodes_for(forecast, 0.5)[-1])
    )
    assert forecast.cost_p50 < forecast.cost


@pytest.mark.weekly
def test_a_stated_confidence_applies_to_every_month_and_a_percentile_keeps_its_meaning(forecast):
    firm = cluster(confidence="95%").forecast()
    assert firm.to_frame()["nodes"].tolist() == nodes_for(firm, 0.95).tolist()
    assert "provisional" not in str(firm)
    assert forecast.table.to_frame()["nodes needed (p95)"].astype(int).tolist() == firm.to_frame()["nodes"].tolist()


def test_a_stated_range_of_growth_keeps_95_percent():
    forecast = cluster({"rate": 10_000, "growth": {"p5": 0.1, "p50": 0.3, "p95": 0.6}}).forecast()
    assert forecast.steps["nodes"].max() == math.ceil(10_000 * 1.6 ** (11.5 / 12) / NODE_LIMIT)
    assert not forecast.steps["provisional"].any()


@pytest.mark.slow
def test_a_system_may_state_its_confidence():
    system = Plan.of(
        workload={"history": daily_peaks()},
        requests={"page": {"rate": 10_000, "service": "web"}},
        services={"web": {"nodes": 16, "workers": 1, "latency": "1 ms"}},
        targets={"utilisation": "70%"},
    )
    for plan, share in ((system, 0.8), (system.replace(**{"targets.confidence": "95%"}), 0.95)):
        forecast = plan.forecast()
        assert forecast.steps["nodes"].max() == nodes_for(forecast, share)[-1]


def test_a_notebook_shows_each_figure_that_a_forecast_prints(forecast):
    markdown = forecast._repr_mimebundle_()["text/markdown"]
    printed = str(forecast).rpartition("`scalemodel forecast --all`")[0]
    assert set(re.findall(r"\w+", printed)) - set(re.findall(r"\w+", markdown)) <= {"Notes"}
    steps, limits = (block.splitlines() for block in markdown.split("\n\n") if block.startswith("|"))
    assert len(steps) == len(forecast.steps) + 3  # the heading, its rule, and today
    assert len(limits) == len(forecast.limits) + 2


@pytest.mark.slow
def test_the_name_of_an_event_stays_text_in_the_table_of_a_notebook():
    plan = cluster({"rate": 10_000, "growth": 0.1}).replace(events={"<b>a|[b](c)": {"times": 2, "in": "4 months"}})
    rows = plan.forecast()._repr_mimebundle_()["text/markdown"].split("\n\n")[1].splitlines()
    assert rows[0].startswith("| needed by |")
    assert len({row.count("|") for row in rows}) == 1
    assert "&#60;b>a&#124;&#91;b&#93;(c)" in "".join(rows)


@pytest.mark.slow
def test_a_search_prices_the_traffic_of_the_median_load():
    plan = Plan.of(
        system="cassandra",
        workload={"history": daily_peaks(26), "read_fraction": 0.5, "object_bytes": "10 kB"},
        cluster={"nodes": 6, "zones": 3, "machine": "i4i.2xlarge"},
        observed={"rate": 10_000, "cpu": "60%", "nodes": 6, "machine": "i4i.2xlarge"},
        targets={"utilisation": "70%"},
    )
    best = plan.optimize(replicas=[3])
    outlook = plan.replace(**best.change).evaluate()._decision.outlook
    assert best.cost == pytest.approx(outlook.yearly_cost(outlook.schedule.today, 11), rel=0.01)


def test_a_run_out_date_says_if_it_assumes_constant_data():
    plan = cluster(nodes=30)
    assert "not to grow" not in plan.evaluate()._finding
    assert says(plan.replace(data="1 TB").evaluate()._finding, snapshot("Data is assumed not to grow."))


@pytest.mark.slow
def test_the_history_stays_readable_in_a_chart_of_three_years():
    ax = cluster({"history": daily_peaks(growth=1.5)}, nodes=600).forecast(36).plot()
    (history,) = (line for line in ax.lines if line.get_label() == "history")
    heights = (ax.transData - ax.transAxes).transform(history.get_xydata())[:, 1]
    assert np.ptp(heights) > 0.1


@pytest.mark.parametrize("weeks", [13, 26, 104])
@pytest.mark.parametrize("seed", range(4))
def test_lowering_the_quiet_days_neither_raises_the_order_nor_hides_the_busy_days(weeks, seed):
    random = np.random.default_rng(seed)
    peaks = daily_peaks(weeks, 0, seed, pd.Timestamp("2026-12-01") + pd.Timedelta(days=int(random.integers(30))))
    is_busy = peaks.index.day == random.integers(1, 29) if seed % 2 else peaks.index.day_of_week == random.integers(7)
    lowered = peaks.where(is_busy, peaks * random.uniform(0.3, 0.8))
    high, low = (cluster({"history": history}).forecast().paths[:, :3].max(axis=1) for history in (peaks, lowered))
    assert 10_000 < np.quantile(low, 0.95) < 1.03 * np.quantile(high, 0.95)


@pytest.mark.parametrize(("calendar_field", "quiet_share"), [("day_of_week", 2 / 3), ("day", 0.5)])
def test_a_busy_day_without_growth_needs_no_order(calendar_field, quiet_share):
    peaks = 6 * daily_peaks(104, 0)
    plan = Plan.of(
        system="cassandra",
        workload={"history": peaks.where(getattr(peaks.index, calendar_field) == 1, quiet_share * peaks)},
        cluster={"nodes": 12, "zones": 3},
        observed={"rate": 60_000, "cpu": "50%", "nodes": 12},
        targets={"utilisation": "70%", "lead_time": "2 months"},
    )
    assert plan.evaluate().holds
    assert plan.forecast().steps.empty
