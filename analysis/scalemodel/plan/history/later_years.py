"""How planned figures by month go on after their last row. All figures are logarithms, one for each month in a row.

The growth is that of the first year. With less than a year ahead, it is the median growth per quarter in the last 13
rows, or the lasting rise ahead if that is more. So a past launch or a sale does not set it.

One or two months that are over 10% above or below those around them are a season, if they are in the last 12 rows. At
the end of the file, they set neither the growth nor the later level, unless `_ends_with_launch` or
`_ends_after_season` holds.

A rise and a fall of over 10% in the last 12 or 13 rows, each over several months, are a season too. Each later year
repeats their shape. With less than a year ahead, the growth is then that over these rows.
"""

from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats

NEARBY_MONTHS = 5
"""The rows that give a month's usual level. A rise or a fall is lasting once it has most of them."""

MIN_UNUSUAL_OFFSET = 0.1
"""A month that is closer to its usual level is on the curve of the figures."""

QUARTER = 3
"""Growth is measured over this many months, because a budget can be rounded, or rise only with each quarter."""


class LaterYears(NamedTuple):
    """What continues after the last row.

    Attributes
    ----------
    growth : float
        The yearly growth. A fall counts as no growth.
    offsets : array of float
        How far each of the last 12 rows is from its usual level. These return in each year.
    has_season : bool
        Whether the figures rise and fall over several months.
    """

    growth: float
    offsets: Floats
    has_season: bool


def later_years(logs: Floats, months_ahead: int, *, is_level: bool = False) -> LaterYears:
    """Return how figures continue that end `months_ahead` months after today. `is_level` marks a count of customers.

    Examples
    --------
    >>> later_years(np.log([*[100] * 10, 130, 180]), 2).growth
    0.0
    >>> round(later_years(np.log(1.04) * np.arange(6), 5).growth, 2)
    0.6
    """
    offsets = _unusual_offsets(logs)
    if _ends_with_launch(offsets, is_level=is_level):
        offsets[-2:] = 0
    if has_returned := _ends_after_season(logs, offsets):
        offsets[-2:] = np.maximum(offsets[-2:], 0)
    if has_season := _has_season((logs - offsets)[-13:]):
        steepest_step = np.abs(np.diff(logs - offsets)[-12:]).max()
        offsets[np.abs(offsets) < steepest_step] = 0  # these are the curve of the season
    usual = logs - offsets
    last_year = usual[-13:]
    today = len(logs) - 1 - months_ahead
    if months_ahead < 12 and has_season:
        change = _yearly_change(last_year)
    elif months_ahead < 12:
        lasting_level = usual[-1] if is_level else _lasting_level(usual)
        change = _change_of_short_budget(last_year, lasting_level - usual[today])
        if has_returned:
            change = min(change, _yearly_change(last_year))
    elif months_ahead == 12 and offsets[-1]:
        change = usual[-1] - usual[today]
    else:
        change = logs[today + 12] - logs[today]
    if has_season:
        offsets = logs - usual[-1] + _yearly_change(last_year) / 12 * np.arange(len(logs))[::-1]
    else:
        offsets[:2] = np.maximum(offsets[:2], 0)  # low first rows can be the time before a launch
    return LaterYears(max(round(float(np.expm1(change)), 12), 0.0), offsets[-12:], has_season)


def _unusual_offsets(logs: Floats) -> Floats:
    """Return how far each month is from the median of the nearby months, or 0 if it is close to that.

    Examples
    --------
    >>> np.exp(_unusual_offsets(np.log([50, 50, 50, 100, 100, 100, 100, 130, 180]))).round(2).tolist()
    [1.0, 1.0, 1.0, 1.0, 1.0, 1.0, 1.0, 1.3, 1.8]
    """
    offsets = np.zeros(len(logs))
    if len(logs) < NEARBY_MONTHS - 1:  # no three other rows can outvote a month
        return offsets
    rows = np.arange(len(logs))
    usual_step = _usual_step(logs)
    for row in range(len(logs)):
        start = max(min(row - NEARBY_MONTHS // 2, len(logs) - NEARBY_MONTHS), 0)
        nearby = rows[start : start + NEARBY_MONTHS]
        others = nearby[nearby != row]
        is_centred = 2 * row == nearby[0] + nearby[-1]  # the median then lies on any steady rise or fall
        slopes = np.diff(logs[others]) / np.diff(others)
        slope = usual_step if is_centred or len(slopes) < 3 else np.median(slopes)  # one of two can be unusual
        offsets[row] = logs[row] - np.median(logs[nearby] - slope * (nearby - row))
    # The slope at an end can be that of a season. So its rows must also lie outside those beyond their neighbour.
    without_growth = logs - usual_step * rows
    for end_rows in (rows[:NEARBY_MONTHS], rows[::-1][:NEARBY_MONTHS]):
        for place, row in enumerate(end_rows[:2]):
            distances = without_growth[row] - without_growth[end_rows[place + 2 :]]
            offsets[row] = np.clip(offsets[row], min(distances.max(), 0), max(distances.min(), 0))
    return np.where(np.abs(offsets) > MIN_UNUSUAL_OFFSET, offsets, 0.0)


def _usual_step(logs: Floats) -> float:
    """Return the median step. In a few rows, two busy months can make most steps, so it is then at most their mean."""
    steps = np.diff(logs)
    median = float(np.quantile(steps, 0.5, method="lower"))
    return median if len(logs) >= NEARBY_MONTHS else min(median, max(float(steps.mean()), 0.0))


def _ends_with_launch(offsets: Floats, *, is_level: bool) -> bool:
    """Return whether the last two rows share a higher level, which the same months of the year before lack.

    Without those months, only a count of customers is assumed to keep the level.
    """
    if offsets[-2:].min() <= 0 or np.ptp(offsets[-2:]) > MIN_UNUSUAL_OFFSET:
        return False
    year_before = offsets[-14:-12]
    return bool(year_before.max() <= 0) if len(year_before) else is_level


def _ends_after_season(logs: Floats, offsets: Floats) -> bool:
    """Return whether low last rows are back at the year's lowest level. The months just before them were then busy.

    That level must have occurred in the last half year, or a dip after a steady rise would pass for it.
    """
    return bool(
        offsets[-2:].min() < 0 and logs[-7:-2].min() <= logs[-2:].min() <= logs[-14:-2].min() + MIN_UNUSUAL_OFFSET
    )


def _has_season(logs: Floats) -> bool:
    """Return whether a year of figures both rises and falls over several months."""
    return len(logs) >= 12 and min(_gradual_fall(logs), _gradual_fall(-logs)) > MIN_UNUSUAL_OFFSET


def _gradual_fall(logs: Floats) -> float:
    """Return the deepest fall without the largest step, which can be the loss of one customer."""
    return float((np.maximum.accumulate(logs) - logs).max() + np.diff(logs).min())


def _yearly_change(logs: Floats) -> float:
    """Return the change per year from the first row to the last. Twelve rows get the step that completes their year."""
    steps = np.diff(logs)
    if len(logs) == 12:
        steps = np.append(steps, steps[[0, -1]].mean())
    return float(12 * steps.mean())


def _lasting_level(usual: Floats) -> float:
    """Return the last level without a rise towards a busy December. A rise from before the last quarter goes on.

    Examples
    --------
    >>> [_lasting_level(np.array(logs)) for logs in ([0, 0, 2, 4, 6], [0, 2, 4, 6, 8])]
    [2.0, 8.0]
    """
    last_quarter = usual[-QUARTER:]
    earlier_step = np.diff(usual[:-QUARTER])[-1:].max(initial=0)
    return float((last_quarter + earlier_step * np.arange(len(last_quarter))[::-1]).min())


def _change_of_short_budget(usual: Floats, rise_ahead: float) -> float:
    """Return the median change per year, which no past launch decides, or the rise ahead if that is more."""
    rows = usual[:-1] if len(usual) > 2 else usual
    span = min(QUARTER, len(rows) - 1)
    median = np.median(rows[span:] - rows[:-span]) * 12 / span
    change = float(max(median, rise_ahead))
    # The median can be the rising half of a season, which a few rows need not show by more than one fall.
    may_have_season = len(usual) < NEARBY_MONTHS or np.count_nonzero(np.diff(usual).round(9) < 0) > 1
    return min(change, _yearly_change(usual)) if may_have_season else change
