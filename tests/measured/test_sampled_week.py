"""Each threshold of a reading, from both of its sides."""

from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from scalemodel.measured.sampled_week import SampledWeek


def export(days=35, step="h"):
    """Return 100 requests/s at 40% CPU from 10:00 to 16:00, and half of both at other times."""
    times = pd.date_range(pd.Timestamp("2026-12-01") - pd.Timedelta(days=days), "2026-12-01", freq=step)[:-1]
    rate = np.where((times.hour >= 10) & (times.hour < 16), 100.0, 50.0)
    return pd.DataFrame({"rate": rate, "cpu": rate / 250}, times)


def rows(frame, days_ago, hours=range(10, 16)):
    return np.isin((frame.index[-1] - frame.index).days, days_ago) & np.isin(frame.index.hour, hours)


def scaled(frame, is_scaled, factor, keys=("rate", "cpu")):
    return frame.assign(**{key: frame[key] * np.where(is_scaled, factor, 1) for key in keys})


def week_of(frame, planned_peak=np.inf):
    return replace(SampledWeek.of(frame, ["cpu"], []), planned_peak=planned_peak)


@pytest.mark.parametrize(
    ("days_ago", "factor", "rate"),
    [
        ([20, 21], 1.13, 100),
        ([20, 21], 1.15, 115),
        ([5, 6], 1.13, 113),
        ([6, 7], 1.13, 100),
        ([33, 34], 1.5, 150),
        ([34, 35], 1.5, 100),
    ],
)
def test_two_earlier_days_count_if_they_were_14_percent_busier_within_five_weeks(days_ago, factor, rate):
    frame = export(40)
    assert week_of(scaled(frame, rows(frame, days_ago), factor)).reading("rate") == pytest.approx(rate)


@pytest.mark.parametrize(("work", "rate"), [(0.99, 100), (1.01, 200)])
def test_an_earlier_day_is_a_peak_only_if_it_took_more_cpu(work, rate):
    frame = export()
    is_import = rows(frame, [20, 21], [2, 3, 4])
    frame.loc[is_import] = [200, 0.4 * work]
    assert week_of(frame).reading("rate") == rate


@pytest.mark.parametrize(("planned_peak", "rate"), [(157, 157), (158, 180), (500, 180), (101, 101), (99, 100)])
def test_the_reading_follows_a_plan_that_is_14_percent_below_the_busiest_days(planned_peak, rate):
    frame = export()
    assert week_of(scaled(frame, rows(frame, [20, 21]), 1.8)).rate_for(planned_peak) == rate


@pytest.mark.parametrize(("sale_days", "rate"), [(5, 100), (6, 180)])
def test_the_last_week_needs_two_days_without_the_sale(sale_days, rate):
    frame = export()
    assert week_of(scaled(frame, rows(frame, range(sale_days)), 1.8), 100).reading("rate") == rate


@pytest.mark.parametrize(("rate", "samples"), [(92.5, 6), (93.5, 7), (107, 7), (108, 6)])
def test_samples_within_7_percent_of_the_rate_give_the_reading(rate, samples):
    frame = export()
    frame = scaled(frame, rows(frame, [20, 21]), 1.8)
    frame.loc[rows(frame, [0, 1, 2], [17]), "rate"] = rate
    week = week_of(frame, 100)
    assert len(week.used("cpu")) == samples


def test_the_three_nearest_samples_count_if_fewer_have_the_rate():
    frame = pd.DataFrame({"rate": [40, 50, 60, 70, 100], "cpu": 0.5}, export(1).index[:5])
    assert week_of(frame).reading("rate") == 70


@pytest.mark.parametrize(("days_ago", "cpu"), [([1, 2], 0.6), ([2, 3], 0.4), ([0], 0.4)])
def test_a_level_needs_two_of_the_last_three_busy_days(days_ago, cpu):
    frame = export(7)
    assert week_of(scaled(frame, rows(frame, days_ago), 1.5, ["cpu"])).reading("cpu") == pytest.approx(cpu)


@pytest.mark.parametrize(("minutes", "rate"), [(7, 100), (8, 200)])
def test_a_level_must_fill_most_of_15_minutes(minutes, rate):
    frame = export(2, "min")
    assert week_of(scaled(frame, (frame.index.hour == 12) & (frame.index.minute < minutes), 2)).reading("rate") == rate


@pytest.mark.parametrize(
    ("step", "samples", "rate"), [("30min", 3, 100), ("30min", 4, 200), ("h", 2, 100), ("h", 3, 200)]
)
def test_the_peak_of_a_single_day_must_last_two_hours_and_three_samples(step, samples, rate):
    frame = export(7, step)
    frame.loc[frame.index[rows(frame, [3])][:samples], "rate"] = 200
    assert week_of(frame).long_peak == rate


@pytest.mark.parametrize(("factor", "rate", "cpu"), [(2.4, 240, 0.96), (3, 250, 1)])
def test_an_earlier_peak_counts_as_far_as_it_fits_at_todays_cost(factor, rate, cpu):
    frame = export()
    frame = scaled(scaled(frame, rows(frame, [20, 21]), factor), rows(frame, range(14, 35), range(24)), 0.5, ["cpu"])
    week = week_of(frame)
    assert (week.reading("rate"), week.reading("cpu")) == pytest.approx((rate, cpu))


@pytest.mark.parametrize(("quiet_rate", "samples", "share"), [(85, 3, 1), (87, 3, 0), (85, 2, 0)])
def test_a_fixed_share_needs_three_samples_that_are_14_percent_quieter(quiet_rate, samples, share):
    frame = export(1).assign(rate=100.0, cpu=0.4)
    frame.loc[frame.index[:samples], "rate"] = quiet_rate
    assert week_of(frame).fixed_share("cpu") == share


@pytest.mark.parametrize(
    ("days_ago", "cpu", "limit", "samples"),
    [([3, 4], 0.425, 1, 0), ([3, 4], 0.43, 1, 2), ([3, 4], 0.425, 0.42, 2), ([3], 0.9, 0.7, 0)],
)
def test_an_excess_is_7_percent_above_the_reading_or_above_the_limit_on_two_days(days_ago, cpu, limit, samples):
    frame = export(7)
    frame.loc[rows(frame, days_ago, [3]), "cpu"] = cpu
    assert len(week_of(frame).excess("cpu", 100, limit)) == samples


@pytest.mark.parametrize(("factor", "samples"), [(1.19, 0), (1.21, 2)])
def test_an_excess_of_noisy_samples_is_five_times_their_noise(factor, samples):
    """Each sample differs by 4% from the mean of its neighbours."""
    frame = export(7).assign(rate=100.0, cpu=0.4)
    frame["cpu"] = np.resize([0.408, 0.392], len(frame))
    frame.loc[rows(frame, [3, 4], [3]), "cpu"] = 0.4 * factor
    assert len(week_of(frame).excess("cpu", 100, 1)) == samples


@pytest.mark.parametrize(("rate", "samples"), [(106, 0), (108, 1)])
def test_one_day_above_the_limit_counts_if_its_rate_was_7_percent_higher(rate, samples):
    frame = export(7)
    frame.loc[rows(frame, [3], [12])] = [rate, 0.8]
    assert len(week_of(frame).excess("cpu", 100, 0.7)) == samples


@pytest.mark.parametrize(("days_ago", "samples"), [([3, 10], 2), ([3, 11], 0), ([10, 17], 0)])
def test_a_weekly_miss_is_in_the_last_week_and_on_that_weekday_before(days_ago, samples):
    frame = export()
    frame.loc[rows(frame, days_ago, [3]), "cpu"] = 0.8
    assert len(week_of(frame).excess("cpu", 100, 0.7)) == samples


@pytest.mark.parametrize(("factor", "rise"), [(1.06, 0), (1.08, 0.08)])
def test_the_last_day_has_risen_from_7_percent_on(factor, rise):
    frame = export(7)
    assert week_of(scaled(frame, rows(frame, [0], range(24)), factor, ["cpu"])).rise("cpu") == pytest.approx(rise)
