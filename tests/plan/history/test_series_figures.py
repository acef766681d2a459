"""Timestamps, days, sums and gaps of series that are short enough to work out by hand."""

import datetime

import numpy as np
import pytest
from made_series import DAY, JANUARY_2024, day_number

from scalemodel.errors import InputError
from scalemodel.plan.history.gaps import short_last_row, short_series
from scalemodel.plan.history.history import HistorySource, daily, read_history
from scalemodel.plan.history.months import parse_times
from scalemodel.plan.history.reading import RepeatedTimes, ShortLastRow, ShortSeries
from scalemodel.plan.history.straight_line import linear_growth
from scalemodel.plan.history.sums import Values, read_fraction_of, total_of

START = day_number("2024-01-01") * DAY


def rows(values, step=DAY, first=0):
    """Return a series from 1 January 2024 on, without the rows that are None."""
    values = np.array(values, float)
    times = START + step * (first + np.arange(len(values), dtype=float))
    return Values(times[~np.isnan(values)], values[~np.isnan(values)], step)


def history_of(series):
    return daily(series.times, series.values, series.step)


def read(folder, name, series, **options):
    lines = "".join(f"{time:.0f},{value}\n" for time, value in zip(series.times, series.values, strict=True))
    (folder / "load.csv").write_text(f"time,{name}\n{lines}", encoding="utf-8")
    return read_history(HistorySource(str(folder / "load.csv"), **options))


@pytest.mark.parametrize(
    ("texts", "first"),
    [
        (["2024-03-25T13:47:29"], "2024-03-25T13:47:29"),
        (["25.03.2024 13:47:29"], "2024-03-25T13:47:29"),
        (["03/25/2024"], "2024-03-25"),
        *((["1700000000" + "0" * digits], "2023-11-14T22:13:20") for digits in (0, 3, 6, 9)),
        (["45292.75"], "2024-01-01T18:00"),
        (["24-03-30", "24-03-31", "24-04-01"], "2024-03-30"),
        (["30-03-24", "31-03-24", "01-04-24"], "2024-03-30"),
        *(([text], "2024-03-01") for text in ("Mar 24", "03/2024", "2024-03")),
    ],
)
def test_a_timestamp_is_read_to_the_second(texts, first):
    assert parse_times(texts)[0][0] == np.datetime64(first, "s").astype(int)


def test_days_have_a_peak_and_a_mean_and_the_last_four_weeks_are_the_present(tmp_path):
    per_minute = [60, 120, 360] * 70 + [120, 240, 720] * 14
    history = read(tmp_path, "requests per minute", rows(per_minute, DAY / 3), burst=1.5)
    assert history.peaks.tolist() == [9] * 70 + [18] * 14
    assert history.means.tolist() == [3] * 70 + [6] * 14
    assert (history.recent, history.span) == pytest.approx((4.5, 84 * DAY))
    assert history.end == datetime.date(2024, 3, 24)


@pytest.mark.parametrize(
    ("step_days", "count", "end", "usable", "ahead"),
    [
        (0.5, 182, "2024-03-31", 3, 3),
        (0.5, 200, "2024-04-09", 3, 3),
        (0.5, 202, "2024-04-10", 4, 3),
        (7, 14, "2024-04-01", 3, 3),
        (7, 15, "2024-04-08", 4, 3),
        (31, 4, "2024-04-30", 4, 4),
    ],
)
def test_a_month_counts_with_ten_days_of_data(step_days, count, end, usable, ahead):
    history = history_of(rows([5] * count, step_days * DAY))
    assert (history.end.isoformat(), history.span) == (end, step_days * count * DAY)
    assert (len(history.usable_months), history.first_month_ahead) == (usable, JANUARY_2024 + ahead)


def test_missing_days_do_not_count_towards_twelve_weeks():
    with pytest.raises(InputError, match="only 83 days"):
        history_of(rows([5] * 40 + [None] * 9 + [5] * 43))


def test_monthly_totals_are_divided_by_the_length_of_their_month(tmp_path):
    lengths = np.array([31, 29, 31, 30])
    totals = Values(START + DAY * (np.cumsum(lengths) - lengths), np.array([7, 5, 6, 8]) * lengths * DAY, 31 * DAY)
    history = read(tmp_path, "requests per month", totals)
    assert (history.means.tolist(), history.of_peaks) == ([7, 5, 6, 8], False)


@pytest.mark.parametrize(
    ("name", "step_days", "rate", "of_peaks"),
    [("requests/s", 1, 1, False), ("requests/s", 7, 1, True), ("requests per week", 7, 1 / (7 * DAY), False)],
)
def test_only_weekly_rates_are_taken_for_peaks(tmp_path, name, step_days, rate, of_peaks):
    history = read(tmp_path, name, rows([9e6, 8e6] * 45, step_days * DAY))
    assert (history.peaks[0], history.of_peaks) == (pytest.approx(9e6 * rate), of_peaks)


@pytest.mark.parametrize(("days", "repeats", "is_reported"), [(90, 1, False), (90, 2, True), (400, 2, False)])
def test_daylight_saving_explains_one_repeated_time_per_year(tmp_path, days, repeats, is_reported):
    times, values, step, *_ = rows([9, 8] * days, DAY / 2)
    series = Values(np.append(times, times[:repeats]), np.append(values, [11] * repeats), step)
    history = read(tmp_path, "requests/s", series)
    assert history.reading.gaps == ((RepeatedTimes(repeats),) if is_reported else ())
    assert history.peaks[0] == 11


def test_a_sum_aligns_scrapes_fills_one_missing_row_and_drops_an_incomplete_last_one():
    parts = [rows([100] * 7, 60), rows([10, None, 30, 40, 50], 60, first=0.8), rows([1, 2], 60, first=2.3)]
    total = total_of(parts)
    assert total.values.tolist() == [100, 110, 121, 132, 140, 150]
    assert (total.times - START).tolist() == [0, 60, 120, 180, 240, 300]


def test_one_missing_week_is_filled_in_too():
    parts = [rows([100] * 4, 7 * DAY), rows([10, None, 30, 40], 7 * DAY)]
    assert total_of(parts).values == pytest.approx([110, 120, 130, 140])


def test_the_outage_of_a_node_adds_no_peak_to_the_sum():
    parts = [rows([50, 50, None, None, None, 50, 50], 3600), rows([50, 50, 100, 100, 100, 50, 50], 3600)]
    assert total_of(parts).values.tolist() == [100] * 7


def test_the_read_fraction_is_that_of_the_last_period():
    parts = {"reads": rows([900, 900, 30, 50]), "writes": rows([5, 5, 20])}
    assert read_fraction_of(parts, 2 * DAY) == pytest.approx(0.8)


@pytest.mark.parametrize(
    ("values", "step", "share"),
    [
        ([10, *[100] * 12, 0, 50, 39], DAY, 0.39),
        ([10, *[100] * 12, 0, 50, 41], DAY, None),
        ([10, *[100] * 13, 39], DAY, None),
        ([10, 50, 100, 200, 39], 7 * DAY, 0.39),
        ([100, 100, 39], DAY, None),
        ([100, 100, 100, 39], 3600, None),
    ],
)
def test_a_last_row_is_incomplete_below_80_percent_of_the_lowest_recent_row(values, step, share):
    day = datetime.date(2024, 1, 1) + datetime.timedelta(seconds=step * (len(values) - 1))
    assert short_last_row(rows(values, step)) == (share and ShortLastRow(day, share, step))


@pytest.mark.parametrize("starts_late", [True, False])
@pytest.mark.parametrize(
    ("part", "rise", "is_reported"), [(40, 21, True), (40, 19, False), (6, 6, True), (4, 4, False)]
)
def test_a_series_is_short_if_the_weekly_sum_moves_by_half_of_it(starts_late, part, rise, is_reported):
    week_without = np.array([-5] * 6 + [30]) + 100 - rise
    totals = [900, *week_without, *[100] * 7, 900]
    total = rows(totals if starts_late else totals[::-1])
    parts = [("eu", rows([part] * 8, first=8 if starts_late else 0))]
    gap = ShortSeries("eu", datetime.date(2024, 1, 9 if starts_late else 8), starts_late)
    assert list(short_series(parts, total)) == ([gap] if is_reported else [])


def test_a_straight_line_is_judged_on_two_years_and_has_the_slope_of_the_last():
    sizes = [*[50_000] * 100, *(1000 + np.cumsum([10] * 365 + [11] * 365))]
    assert linear_growth(history_of(rows(sizes))) == pytest.approx(11 / DAY)


@pytest.mark.parametrize(("line_weight", "is_linear"), [(0.65, True), (0.55, False)])
def test_a_line_must_have_half_the_squared_error_of_a_curve(line_weight, is_linear):
    # The errors of a blend are in the ratio of its weights: (35 / 65)² is 0.29, and (45 / 55)² is 0.67.
    sizes = line_weight * np.linspace(1000, 1200, 100) + (1 - line_weight) * np.geomspace(1000, 1200, 100)
    assert (linear_growth(history_of(rows(sizes))) is not None) == is_linear
    assert linear_growth(history_of(rows(sizes[::-1]))) is None
