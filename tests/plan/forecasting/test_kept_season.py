"""A stated rate, peak or growth keeps the season of the history, so more load is never safer."""

import math
import pickle

import numpy as np
import pandas as pd
import pytest
from even_plans import PER_NODE, simple

from scalemodel import Plan, read_plan
from scalemodel.plan.search.sensitivity.varied_history import with_forecast_of

DAYS_PER_YEAR = 365.25


def history(end="2026-12-31", *, days=1096, swing=0.25, top_day=183, growth=0.15, noise=0.0, seed=0):
    """Return daily peaks that average 30,000 requests/s over the season on the last day."""
    dates = pd.date_range(end=end, periods=days)
    season = 1 + swing * np.cos(2 * np.pi * (dates.day_of_year.to_numpy() - top_day) / DAYS_PER_YEAR)
    trend = (1 + growth) ** ((dates - dates[-1]).days.to_numpy() / DAYS_PER_YEAR)
    scatter = np.random.default_rng(seed).lognormal(0, noise, days)
    return pd.Series((30_000 * trend * season * scatter).round(), dates, name="peak rps")


def cluster(load, **tables):
    """Return a plan whose limit is 31,500 requests/s."""
    return Plan.of(
        workload={"history": load},
        cluster={"nodes": 10, "capacity": 4500},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": "70%", "lead_time": "1 month"},
        **tables,
    )


def system(load, *, zones=1, **tables):
    return Plan.of(
        workload={"history": load},
        requests={"page": {"rate": 1, "service": "web"}},
        services={"web": {"nodes": 10, "zones": zones, "capacity": 4500, "latency": "0.1 ms", "price": 1200}},
        targets={"utilisation": "70%", "lead_time": "1 month"},
        **tables,
    )


def generated(seed):
    """Return a plan with a random season, growth and last day, which lasts for some months."""
    rng = np.random.default_rng(seed)
    load = history(
        pd.Timestamp("2026-01-31") + pd.DateOffset(months=int(rng.integers(12)), days=-int(rng.choice([0, 9, 20]))),
        days=int(rng.integers(760, 1100)),
        swing=rng.uniform(0.1, 0.4),
        top_day=rng.integers(365),
        growth=rng.uniform(0.05, 0.7),
        noise=rng.uniform(0.005, 0.04),
        seed=seed,
    )
    return simple({"history": load}, math.ceil(1.3 * load.iloc[-30:].max() / PER_NODE))


def monthly_peaks(plan):
    """Return the median peak of each of the next 12 months."""
    forecast = plan.forecast(13)
    first_row = int(plan._timeline.load is None and pd.Timestamp(plan._timeline.start).is_month_end)
    return np.median(forecast.paths, axis=0)[first_row : first_row + 12]


def months_left(plan):
    months = plan.evaluate().months
    return math.inf if months is None else months


def words(answer):
    return " ".join(str(answer).split())


@pytest.fixture(scope="module")
def plan():
    return cluster(history())


# ---- invariants


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("seed", range(12))
def test_the_plans_own_value_gives_the_median_forecast(seed):
    plan = generated(seed)
    for key in ("rate", "peak", "growth"):
        assert monthly_peaks(plan.replace(**{key: plan.value(key)})) == pytest.approx(monthly_peaks(plan), rel=0.05)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("seed", range(6))
def test_a_higher_rate_or_growth_never_runs_out_later(seed):
    plan = generated(seed)
    for key, values in {"rate": np.array([0.8, 1, 1.1]) * plan.value("rate"), "growth": [0, 0.2, 0.6]}.items():
        months = [months_left(plan.replace(**{key: float(value)})) for value in values]
        assert months == sorted(months, reverse=True)
        assert months[-1] < math.inf


# ---- a summer season


@pytest.mark.parametrize("build", [cluster, pytest.param(system, marks=pytest.mark.slow)])
def test_more_growth_needs_an_order_for_the_summer(build):
    evaluation = build(history()).replace(growth=0.3).evaluate()
    (nodes,) = evaluation.recommended.change.values()
    assert nodes == pytest.approx(37_500 * 1.3**0.55 / 3150, abs=1)
    assert "has a season that is highest in Ju" in words(evaluation)


def test_more_load_runs_out_no_later_and_keeps_todays_headroom(plan):
    busier = plan.replace(rate=25_000)
    assert busier.forecast().runs_out <= plan.forecast().runs_out == pd.Timestamp("2027-04-01")
    assert busier.value("peak") == plan.value("peak") == pytest.approx(1.05, abs=0.01)
    assert busier.evaluate().headroom == pytest.approx(31_500 / 25_000 / plan.value("peak") - 1, abs=0.005)
    assert len(busier.forecast().paths) == 1


@pytest.mark.slow
def test_each_compared_growth_needs_an_order(plan):
    decision = plan.compare(growth=[0.15, 0.3]).decision
    assert '"growth 0.15" needs 13 nodes' in decision
    assert '"growth 0.3" needs 14 nodes' in decision


def test_the_season_stays_through_further_changes_and_a_pickle(plan):
    changed = pickle.loads(pickle.dumps(plan.replace(growth=0))).replace(nodes=20).replace(rate=2 * plan.value("rate"))
    assert monthly_peaks(changed) == pytest.approx(2 * monthly_peaks(plan.replace(growth=0)))


def test_a_rate_of_another_date_is_that_of_its_month(plan):
    summer = plan.replace(rate=35_000, peak=1, growth=0, as_of="2027-06-15")
    assert monthly_peaks(summer)[0] == pytest.approx(35_000)
    assert monthly_peaks(summer).min() == pytest.approx(35_000 * 0.75 / 1.25, rel=0.06)


def test_a_falling_history_keeps_its_season_without_the_fall():
    plan = cluster(history(growth=-0.2))
    peaks = monthly_peaks(plan.replace(rate=plan.value("rate")))
    assert peaks.max() == pytest.approx(37_500, rel=0.06)


@pytest.mark.parametrize("when", [{}, {"in": "2027-07-01"}], ids=["recurring", "dated"])
def test_an_event_multiplies_the_mean_of_its_season(when):
    plan = cluster(history(growth=0), events={"launch": {"times": 2, **when}}).replace(growth=0, nodes=20)
    assert plan.evaluate().recommended.change["cluster.nodes"] == pytest.approx(2 * 37_500 / 3150, abs=1)


def test_a_yearly_sale_counts_once_on_top_of_the_season():
    load = history()
    plan = cluster(load.mask((load.index.month == 8) & load.index.day.isin([10, 11]), 2 * load))
    stated = plan.replace(growth=plan.value("growth"))
    assert monthly_peaks(stated) == pytest.approx(monthly_peaks(plan), rel=0.01)
    assert ", and spikes every year in August" in stated._timeline.pattern_text


def test_the_usual_peak_beside_a_sale_of_the_first_month_gives_the_median_forecast():
    load = history("2026-07-31")
    plan = cluster(load.mask((load.index.month == 8) & load.index.day.isin([10, 11]), 2 * load))
    stated = plan.replace(peak=cluster(load).value("peak"))
    assert monthly_peaks(stated) == pytest.approx(monthly_peaks(plan), rel=0.05)


def test_the_forecast_of_a_dated_event_has_the_mean_of_its_season():
    plan = cluster(history(growth=0), events={"launch": {"times": 2, "in": "2027-07-01"}})
    stated = plan.replace(rate=plan.value("rate"))
    highest, median = (version.forecast().to_frame()["peak_p50"].max() for version in (stated, plan))
    assert highest == pytest.approx(median, rel=0.02)


@pytest.mark.parametrize(
    ("date", "horizon"),
    [("2028-07-01", None), ("2028-07-25", None), ("2027-07-01", "3 months")],
    ids=["early in its month", "late in its month", "after the horizon"],
)
def test_a_search_serves_a_dated_event_as_the_forecast_does(date, horizon):
    tables = {"explore": {"horizon": horizon}} if horizon else {}
    plan = cluster(history(growth=0.3, noise=0.01), events={"launch": {"times": 2, "in": date}}, **tables)
    assert plan.optimize().design.nodes == plan.forecast().to_frame()["nodes"].max()


def test_a_search_gives_each_event_of_a_later_month_its_own_load():
    events = {"launch": {"times": 2, "in": "2028-07-01", "tolerate": "zone"}, "sale": {"times": 3, "in": "2028-07-05"}}
    plan = system(history(growth=0.3, noise=0.01), zones=2, events=events)
    assert plan.optimize().change == {"services.web.nodes": plan.forecast().to_frame()["nodes"].max()}


def test_a_search_bills_the_mean_of_its_last_month_and_not_the_busiest():
    plan = Plan.of(system="dynamodb", workload={"history": history(growth=0) / 10, "object_bytes": "1 kB"})
    evaluation = plan.replace(growth=0).evaluate()
    assert evaluation._decision.outlook.at_horizon(evaluation._decision.planned).cost == pytest.approx(
        evaluation.cost, rel=0.05
    )


# ---- without a season


@pytest.mark.parametrize(
    ("load", "change"),
    [(history(swing=0, noise=0.02), {}), (history(days=300, noise=0.02), {}), (history(), {"history": None})],
    ids=["steady", "short", "removed"],
)
def test_without_a_season_an_override_is_the_plan_with_those_figures(load, change):
    plan = cluster(load)
    stated = plan.replace(growth=0.3, **change)
    workload = {"rate": plan.value("rate"), "peak": plan.value("peak"), "growth": 0.3, "as_of": "2026-12-31"}
    assert stated == Plan.of(**{**stated._tables, "workload": workload})


# ---- files


def test_a_saved_override_warns_that_it_lacks_the_season(plan, tmp_path):
    with pytest.warns(UserWarning, match="faster.toml lacks the monthly pattern"):
        path = plan.replace(growth=0.4).to_toml(tmp_path / "faster.toml")
    assert read_plan(path) == plan.replace(growth=0.4, history=None)


# ---- sensitivity


def test_a_varied_growth_scales_each_path_of_the_history(plan):
    growth = 2 * (1 + plan.value("growth")) - 1
    varied = with_forecast_of(plan, plan.replace(growth=growth))
    assert varied.forecast(12).paths[:, 11] == pytest.approx(2 * plan.forecast(12).paths[:, 11], rel=0.01)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("build", [system, cluster])
@pytest.mark.parametrize("swing", [0.25, 0])
def test_the_sensitivity_to_the_load_is_that_of_a_scaled_history(build, swing):
    load = history(swing=swing, noise=0.02)
    tornado = build(load).sensitivity()
    rows = tornado.table.set_index("key")[["nodes_low", "nodes_high"]]
    assert rows.loc["workload.peak", "nodes_high"] == build(1.25 * load).sensitivity().nodes > tornado.nodes
    for low, high in rows.filter(like="workload.", axis=0).to_numpy():
        assert low <= tornado.nodes <= high
    if build is cluster:
        assert rows.loc["workload.rate"].tolist() == [build(k * load).sensitivity().nodes for k in (0.75, 1.25)]
