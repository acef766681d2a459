"""A plan shows the load and the data with which its histories end, and a forecast keeps what they show."""

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel import Plan
from scalemodel.display import format_bytes

STORES = ("cassandra", "postgresql", "redis", "mongodb", "kafka", "elasticsearch")
PEAK = 50_000


def daily(levels, random, name="peak rps"):
    """Return a noisy series that ends on any day of 2026."""
    end = pd.Timestamp("2026-01-01") + pd.Timedelta(days=int(random.integers(365)))
    noise = random.lognormal(0, 0.02, len(levels))
    return pd.Series(levels * noise, pd.date_range(end=end, periods=len(levels)), name=name)


def ended_rise(random, flat_days, *, is_straight=False):
    """Return a load that rose 6 to 14 times in 300 days."""
    progress = np.minimum(np.arange(300 + flat_days) / 300, 1)
    rise = random.uniform(6, 14)
    return daily(PEAK * ((1 + (rise - 1) * progress) / rise if is_straight else rise ** (progress - 1)), random)


def plan_of(system="cassandra", **workload):
    return Plan.of(system=system, workload=workload, cluster={"nodes": 24, "zones": 3, "capacity": 10_000})


def next_years_peaks(plan):
    return plan.forecast(12).paths


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("seed", range(18))
def test_todays_peak_is_that_of_the_last_month(seed):
    random = np.random.default_rng(seed)
    steady = daily(PEAK * random.uniform(1, 1.6) ** (np.arange(-random.integers(200, 730), 0) / 365), random)
    load = [steady, ended_rise(random, 160), ended_rise(random, 200, is_straight=True)][seed // len(STORES)]
    plan = plan_of(STORES[seed % len(STORES)], history=load)
    assert plan.value("rate") * plan.value("peak") == pytest.approx(load.iloc[-31:].max(), rel=0.06)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("seed", range(6))
def test_the_data_is_that_of_the_last_day_and_a_higher_recent_day_is_named(seed):
    random = np.random.default_rng(seed)
    days = np.arange(-200, 0)
    swing = 0.3 * (seed % 2)
    sizes = random.uniform(1e12, 5e12) * 1.4 ** (days / 365) * (1 + swing * ((days + 2) % 14) / 14)
    data = pd.Series(sizes, pd.date_range(end="2026-08-20", periods=len(days)), name="bytes")
    plan = plan_of(rate=1000, data_history=data, object_bytes=1000).replace(**{"cluster.disk": "2 TB"})
    evaluation = plan.evaluate()
    assert evaluation.model.disks * 2e12 == pytest.approx(sizes[-1], rel=1e-3)
    assert says(str(evaluation), f"{format_bytes(sizes[-28:].max())} on the highest day") == bool(swing)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("seed", range(8))
def test_a_load_that_has_stopped_growing_is_forecast_to_stay(seed):
    random = np.random.default_rng(seed)
    forecast = plan_of(history=ended_rise(random, 150 + 10 * seed, is_straight=bool(seed % 2))).forecast(12)
    assert np.median(forecast.paths, axis=0) == pytest.approx(1.04 * PEAK, rel=0.15)
    assert np.quantile(forecast.paths[:, 2], 0.95) < 1.4 * PEAK
    assert says(str(forecast), snapshot("has been flat since"))
    assert not says(str(forecast), snapshot("lower in the last month"))


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("flat_days", [0, 60])
@pytest.mark.parametrize("seed", range(3))
def test_a_rise_that_goes_on_or_has_only_paused_keeps_its_orders(seed, flat_days):
    plan = plan_of(history=ended_rise(np.random.default_rng(seed), flat_days))
    assert np.quantile(next_years_peaks(plan)[:, -1], 0.8) > 2 * PEAK


def test_a_launch_is_no_rise_that_has_ended():
    days = np.arange(-500, 0)
    load = daily(PEAK * 1.2 ** (days / 365) * np.where(days < -160, 1 / 3, 1), np.random.default_rng(0))
    trend = plan_of(history=load)._timeline.load
    assert trend.levels.flat_since is None
    assert trend.growth == pytest.approx(0.2, abs=0.06)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_a_rise_that_pauses_in_each_year_goes_on(seed):
    days = np.arange(-760, 0)
    growing_days = np.cumsum(days % 365 < 215)
    load = daily(PEAK * 3 ** ((growing_days - growing_days[-1]) / 215), np.random.default_rng(seed))
    assert np.median(next_years_peaks(plan_of(history=load))[:, -1]) > 2 * PEAK


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("seed", range(6))
def test_a_season_comes_back_beside_planned_customers(seed):
    random = np.random.default_rng(seed)
    dates = pd.date_range("2025-01-01", "2027-12-31")
    season = 1 + 0.25 * np.cos(2 * np.pi * (dates.day_of_year - random.integers(365)) / 365)
    load = pd.Series(PEAK * 1.3 ** (np.arange(len(dates)) / 365) * season, dates, name="peak rps")
    load *= random.lognormal(0, 0.02, len(dates))
    months = pd.period_range("2026-12", periods=13, freq="M")
    customers = pd.Series(1000 * 1.3 ** (np.arange(13) / 12), months, name="customers")
    plan = plan_of(history=load[:"2026"]).replace(growth=customers)
    assert plan.forecast(13).paths[0, 1:] == pytest.approx(load["2027":].resample("MS").max().to_numpy(), rel=0.1)
