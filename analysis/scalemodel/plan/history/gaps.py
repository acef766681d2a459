"""Find what may be missing from a history, and fill in the parts of a series that a sum lacks."""

from collections.abc import Iterator, Sequence

import numpy as np

from ..._base.arrays import Bools, Floats, Ints
from ...units import days
from .months import date_of
from .reading import FilledSeries, Gap, MissingRows, ShortLastRow, ShortSeries
from .sums import MAX_BRIDGED_STEPS, Values

MIN_COMPLETE_SHARE = 0.8
"""A last row below this share of the lowest recent row may be incomplete."""

MIN_SERIES_SHARE = 0.05
"""A series with a smaller share of the sum may start late or end early without a warning."""

MIN_MISSING_SHARE = 0.02
"""Series that together have a smaller share of the sum may be missing, such as the counters of rare errors.

An assumption."""

MAX_OUTAGE = 28 * days
"""A series that ended longer ago than this counts as retired. An assumption."""

MAX_MISSING_ROWS = 0.1
"""The share of the recent rows that may be missing without a warning."""

WEEK = 7 * days


def idle_days(day: Ints, is_active: Bools, is_recent: Bools) -> tuple[Bools, float]:
    """Return which recent days of 0 recur each week, and the share of a week that the other days have.

    They recur if their weekday is 0 at least twice, and in most weeks. A whole week of 0 is an outage.
    """
    bounds = np.concatenate([day[:1] - 1, day[is_active], day[-1:] + 1])
    is_zero = is_recent & ~is_active & (np.diff(bounds)[np.searchsorted(bounds, day) - 1] <= 7)
    zeros, others = (np.bincount(day[mask] % 7, minlength=7) for mask in (is_zero, is_recent & is_active))
    recurs = zeros > np.maximum(others, 1)
    return is_zero & recurs[day % 7], 1 - float((zeros[recurs] / (zeros + others)[recurs]).sum()) / 7


def missing_rows(series: Values, seconds: float) -> list[Gap]:
    """Return the share of the last seconds that has no rows, if it matters. An export may omit the rows of 0."""
    seconds = min(seconds, np.ptp(series.times) + series.step)
    share = float(1 - (series.times > series.times[-1] - seconds).sum() * series.step / seconds)
    return (
        [MissingRows(share, round(seconds / days))]
        if share > MAX_MISSING_ROWS and series.step <= days <= seconds
        else []
    )


def short_last_row(series: Values) -> ShortLastRow | None:
    """Return the last row of daily, weekly or monthly totals, if it is far below all recent rows."""
    rows_compared = 14 if series.step < WEEK else 3  # two weekends, for daily totals
    earlier_values = series.values[-1 - rows_compared : -1]
    earlier_values = earlier_values[earlier_values > 0]
    last_value = float(series.values[-1])
    if series.step < days or len(earlier_values) < 3 or not 0 < last_value < MIN_COMPLETE_SHARE * earlier_values.min():
        return None
    return ShortLastRow(date_of(series.times[-1] // days), last_value / float(np.median(earlier_values)), series.step)


def completed_sum(parts: Sequence[tuple[str, Values]], total: Values) -> tuple[Values, list[Gap]]:
    """Return a sum with its missing series filled in, and what to report of these and of new or retired series."""
    total, last_gap = _with_missing_series(parts, total)
    retired_names = {name for name, part in parts if _is_retired(part, total)}
    gaps: list[Gap] = [gap for gap in short_series(parts, total) if gap.starts_late or gap.name in retired_names]
    return total, gaps if last_gap is None else [last_gap, *gaps]


def _with_missing_series(parts: Sequence[tuple[str, Values]], total: Values) -> tuple[Values, Gap | None]:
    """Fill in the series that are missing from a sum, unless the others took over their share.

    Each period with missing series is compared with the same weekdays and hours before it. If a new series
    may have replaced the missing one, a lower sum at the end is only reported. The second result is the last finding.
    """
    times = total.times
    missing_shares = np.zeros(len(times))
    largest_shares = np.zeros(len(times))
    largest_missing = np.zeros(len(times), int)
    series_counts = np.zeros(len(times))
    for index, (_, part) in enumerate(parts):
        rows, shares = _missing_shares(part, total)
        missing_shares[rows] += np.nan_to_num(shares)
        series_counts[rows] += np.isnan(shares)
        largest_missing[rows] = np.where(shares > largest_shares[rows], index, largest_missing[rows])
        largest_shares[rows] = np.fmax(largest_shares[rows], shares)
    values = total.values.copy()
    last_gap: Gap | None = None
    edges = np.flatnonzero(np.diff(missing_shares > MIN_MISSING_SHARE, prepend=False, append=False))
    for first, end in edges.reshape(-1, 2):
        rows = slice(first, end)
        weeks = np.ceil((times[end - 1] - times[first - 1]) / WEEK)
        earlier_times = times[rows] - weeks * WEEK
        earlier_values = np.interp(earlier_times, times, values)
        missing_values = missing_shares[rows] * earlier_values
        has_fewer_series = series_counts[rows].mean() < np.interp(earlier_times, times, series_counts).mean() - 0.5
        has_dropped = (earlier_values - values[rows]).sum() > missing_values.sum() / 2
        name = parts[largest_missing[first]][0]
        if has_dropped and has_fewer_series:
            values[rows] += missing_values
            last_gap = FilledSeries(name, date_of(times[first] // days), date_of(times[end - 1] // days))
        elif has_dropped and end == len(times):
            last_gap = ShortSeries(name, date_of(times[first - 1] // days), starts_late=False)
    return total._replace(values=values), last_gap


def _missing_shares(part: Values, total: Values) -> tuple[slice, Floats]:
    """Return the rows of a sum that should have a series, and its last share where it is missing; elsewhere NaN."""
    margin = min(total.step, days) / 2
    span = part.times[0] - margin, part.times[-1] + margin if _is_retired(part, total) else np.inf
    rows = slice(*np.searchsorted(total.times, span))
    previous = np.maximum(np.searchsorted(part.times, total.times[rows] + margin) - 1, 0)
    is_before_gap = np.diff(part.times, append=np.inf) >= MAX_BRIDGED_STEPS * total.step
    is_missing = is_before_gap[previous] & (total.times[rows] > part.times[previous] + margin)
    shares = part.values / np.maximum(np.interp(part.times, total.times, total.values), 1e-300)
    return rows, np.where(is_missing, np.minimum(shares[previous], 1.0), np.nan)


def _is_retired(part: Values, total: Values) -> bool:
    return bool(total.times[-1] - part.times[-1] > MAX_OUTAGE)


def short_series(parts: Sequence[tuple[str, Values]], total: Values) -> Iterator[ShortSeries]:
    """Yield the first series whose start raises the sum, and the first whose end lowers it.

    A node that takes over the load of others leaves the sum unchanged, and is not reported.
    """
    window = max(WEEK, total.step)
    margin = total.step / 2
    for starts_late in (True, False):
        for name, part in parts:
            edge = part.times[0] - margin if starts_late else part.times[-1] + margin
            inside = (edge, edge + window) if starts_late else (edge - window, edge)
            outside = (edge - window, edge) if starts_late else (edge, edge + window)
            part_mean = _mean_between(part, *inside)
            total_mean = _mean_between(total, *inside)
            if (
                part_mean > MIN_SERIES_SHARE * total_mean
                and total_mean - _mean_between(total, *outside) > part_mean / 2
            ):
                yield ShortSeries(name, date_of(part.times[0 if starts_late else -1] // days), starts_late)
                break


def _mean_between(series: Values, start: float, end: float) -> float:
    """Return the mean value in a period; NaN if it has no rows."""
    first, last = np.searchsorted(series.times, [start, end])
    return float(series.values[first:last].mean()) if last > first else np.nan
