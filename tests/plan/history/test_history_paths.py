"""The forecast finds the trend, the season, the shifts and the spikes that a made series has."""

import datetime

import numpy as np
import pytest
from made_series import DAY, between, history, series

from scalemodel.plan.history.months import date_of, month_of
from scalemodel.plan.history.trend import GRID, Trend, backtest

JANUARY = month_of(datetime.date(2026, 1, 1))


def median(trend, months=12):
    return np.median(trend.paths(JANUARY, months).peak, axis=0)


def future(**shape):
    """Return the true peaks of 2026 of a series that has 10,000 requests/s at the start of that year."""
    times, load = series("2026-01-01", "2027-01-01", **shape)
    months = times.astype("datetime64[s]").astype("datetime64[M]")
    return np.array([load[months == month].max() for month in np.unique(months)]) * (1 + shape["growth"])


@pytest.mark.parametrize("growth", [-0.2, 0.0, 0.4, 1.0])
def test_a_trend_is_found_and_the_future_is_in_the_band(growth):
    trend = Trend(history(*series(growth=growth)))
    damped = sorted(share * np.log1p(growth) for share in (0.75, 1))  # the model lets growth fade
    assert damped[0] - 0.01 < np.log1p(trend.growth) < damped[1] + 0.01
    low, high = np.quantile(trend.paths(JANUARY, 12).peak, (0.05, 0.95), axis=0)
    truth = future(growth=growth, seed=1)
    assert ((low < truth) & (truth < high)).all()
    assert (high / low)[-1] > 1.1 * (high / low)[0]
    assert (trend.shifts, trend.levels.spikes) == ({}, [])


def test_yearly_seasonality_is_forecast():
    trend = Trend(history(*series("2023-01-01", growth=0.2, season=0.3)))
    assert median(trend) == pytest.approx(future(growth=0.2, season=0.3), rel=0.08)
    assert trend.growth == pytest.approx(0.2, abs=0.05)


def test_a_level_shift_is_not_growth():
    times, load = series(growth=0.0)
    trend = Trend(history(times, np.where(between(times, "2025-06-01", "2026-01-01"), 2 * load, load)))
    assert trend.shifts == {JANUARY - 7: pytest.approx(np.log(2), abs=0.03)}
    assert abs(trend.growth) < 0.03
    assert median(trend) == pytest.approx(2 * future(growth=0.0), rel=0.05)


def test_gaps_and_outages_do_not_move_the_forecast():
    times, load = series()
    broken = np.where(between(times, "2025-12-03", "2025-12-08"), 0.01 * load, load)
    kept = ~between(times, "2025-03-05", "2025-06-01")
    trend = Trend(history(times[kept], broken[kept]))
    assert median(trend) == pytest.approx(median(Trend(history(times, load))), rel=0.02)
    assert (len(trend.months), trend.shifts) == (21, {})


def test_one_spike_widens_the_band_and_leaves_the_trend():
    times, load = series("2025-01-01")
    calm, spiked = (Trend(history(times, load * (1 + k * between(times, "2025-11-28", "2025-11-29")))) for k in (0, 2))
    assert spiked.growth == pytest.approx(calm.growth, abs=0.01)
    assert median(spiked) == pytest.approx(median(calm), rel=0.03)
    assert np.quantile(spiked.paths(JANUARY, 1).peak, 0.95) > 2 * np.quantile(calm.paths(JANUARY, 1).peak, 0.95)
    assert [date_of(spike.day) for spike in spiked.levels.spikes] == [datetime.date(2025, 11, 28)]


def test_a_yearly_spike_is_forecast_in_its_month():
    times, load = series(growth=0.0)
    sales = between(times, "2024-11-29", "2024-11-30") | between(times, "2025-11-28", "2025-11-29")
    peaks = median(Trend(history(times, load * (1 + sales))))
    assert peaks / peaks[0] == pytest.approx([1] * 10 + [2, 1], rel=0.08)


def test_a_longer_forecast_begins_with_the_shorter_one():
    trend = Trend(history(*series()))
    assert trend.paths(JANUARY, 36).peak[:, :6] == pytest.approx(trend.paths(JANUARY, 6).peak, rel=1e-9)


def test_the_weights_are_the_likelihoods_that_scipy_computes():
    from scipy.stats import multivariate_normal

    trend = Trend(history(*series("2025-01-01", noise=0.2)))
    level = trend.levels.logs - trend.levels.logs.mean()
    densities = np.array([multivariate_normal(cov=cov).pdf(level) for cov in trend._covariance(trend.months, GRID)])
    assert trend._posterior[0] == pytest.approx(densities / densities.sum(), rel=1e-6)


def test_the_backtest_sees_only_the_past_of_each_forecast():
    times, load = series()
    steady = backtest(history(times, load))
    surprised = backtest(history(times, np.where(between(times, "2025-10-01", "2026-01-01"), 3 * load, load)))
    assert (steady.inside, steady.error < 0.05) == (1, True)
    assert surprised.above == pytest.approx(3 * surprised.origins / surprised.peaks)
    assert backtest(history(*series("2025-06-01"))) is None


@pytest.mark.parametrize(
    ("first", "last", "factor"),
    [("2025-07-01", "2026-01-01", 2), ("2025-12-10", "2026-01-01", 2), ("2024-01-01", "2025-08-01", 1)],
)
def test_a_busy_weekday_can_start_and_stop(first, last, factor):
    times, load = series(growth=0.0)
    is_busy = between(times, first, last) & (times // DAY % 7 == 2)
    assert median(Trend(history(times, load * (1 + is_busy)))) == pytest.approx(factor * future(growth=0.0), rel=0.07)


def test_a_busy_weekday_can_grow_alone():
    times, load = series(growth=0.0)
    factors = np.where(times // DAY % 7 == 2, 3 * 1.5 ** ((times - times[-1]) / (365 * DAY)), 1)
    peaks = median(Trend(history(times, load * factors))) / future(growth=0.0)
    assert peaks[[0, -1]] == pytest.approx([3.1, 4.5], rel=0.1)


@pytest.mark.parametrize(
    ("days", "hours", "is_left_out"),
    [(["09-08"], 2, True), (["09-08"], 3, False), (["04-08", "09-08"], 1, False), (["09-08", "09-18"], 1, False)],
)
def test_only_a_lone_brief_spike_is_left_out(days, hours, is_left_out):
    times, load = series("2025-01-01", growth=0.0)
    is_spike = sum(between(times, f"2025-{day}T05", f"2025-{day}T0{5 + hours}") for day in days)
    trend = Trend(history(times, load * (1 + 2 * is_spike)))
    assert (trend.levels.brief_spike is not None) == is_left_out
    assert (np.quantile(trend.paths(JANUARY, 1).peak, 0.95) < 20_000) == is_left_out


def test_a_launch_late_in_a_month_counts_once():
    times, load = series("2025-01-01", growth=0.0)
    trend = Trend(history(times, np.where(between(times, "2025-01-01", "2025-10-27"), load / 1.6, load)))
    assert np.quantile(trend.paths(JANUARY, 1).peak, 0.95) < 20_000


@pytest.mark.parametrize(("factor", "is_left_out"), [(1.29, True), (1.31, False)])
def test_a_spike_is_not_brief_if_the_rest_of_its_day_is_a_spike_too(factor, is_left_out):
    times, load = series("2025-01-01", growth=0.0, noise=0.0)
    load = load * np.where(between(times, "2025-09-08", "2025-09-09"), factor, 1)
    load = np.where(between(times, "2025-09-08T20", "2025-09-08T21"), 60_000, load)
    assert (Trend(history(times, load)).levels.brief_spike is not None) == is_left_out


def test_a_sale_is_not_brief_although_each_days_peak_is():
    times, load = series("2025-01-01", growth=0.0)
    load = load * np.where(times % DAY == 6 * 3600, 2.5, 1) * (1 + between(times, "2025-09-08", "2025-09-09"))
    trend = Trend(history(times, load))
    assert (trend.levels.brief_spike, len(trend.levels.spikes)) == (None, 1)


@pytest.mark.parametrize(
    "days", [("2025-01-02", "2025-02-14", "2025-04-17"), ("2025-10-03", "2025-11-28", "2025-12-19")]
)
def test_sales_in_three_of_five_months_neither_end_nor_become_todays_peak(days):
    times, load = series("2024-12-01", growth=0.0)
    is_sale = sum(between(times, day, np.datetime64(day) + np.timedelta64(3, "D")) for day in days)
    trend = Trend(history(times, load * (1 + is_sale)))
    assert trend.next_peak == pytest.approx(15_500, rel=0.05)
    assert np.quantile(trend.paths(JANUARY, 1).peak, 0.95) > 30_000
