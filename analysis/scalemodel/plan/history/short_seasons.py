"""Find the seasons of a week to three months, which the monthly levels alone would take for two level shifts.

The monthly levels show the months of such a season. The daily peaks show its days.

In a history of over a year, such a rise is a season unless another year contradicts it. With one year of history, a
rise in the first month also counts, unless the history shows that its first week did not recur. A quiet season must
show in two years, because an outage must not lower the next year.

The days of a season are divided by its height before the monthly levels are fitted, so that a launch is still
recognised beside a sale.
"""

from dataclasses import replace
from itertools import combinations
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats
from .levels import MIN_SHIFT, Levels
from .season_days import DAYS_PER_WEEK, MAX_SEASON_MONTHS, DailyLoad, SeasonRun

MAX_SALE_DAYS = 3 * DAYS_PER_WEEK
"""A longer busy season is no sale, and is not expected to come early."""

MAX_SEARCHES = 8
"""A bound on the work. Each search divides out a part of the seasons, and a few leave nothing to find."""


class ShortSeason(NamedTuple):
    """Some months, counted from January 1970, with the logarithm of their level over that of the months beside them."""

    months: range
    height: float
    is_repeated: bool
    """Whether one of its edges was also seen in another year."""
    explains_shift: bool
    """Whether one of its edges is a jump that no other year can confirm or refute."""


class PastSeason(NamedTuple):
    """A season with its run in each year, and the logarithm of the factor by which it has moved each row."""

    season: ShortSeason
    runs: list[SeasonRun]
    lifts: Floats
    is_sale: bool


def _undoes(first: float, second: float) -> bool:
    """Return whether the second change is opposite to the first, and of half to twice its size."""
    return first != 0 and 0.5 <= -second / first <= 2


def _candidates(levels: Levels) -> list[ShortSeason]:
    """Return the months between two opposite changes that recur, or that explain a shift which no year refutes.

    A change is undone only once, or a launch beside a busy December would pair with January's fall. Pairs that recur
    come first, then the shortest, then the busy ones. A dip needs an edge that recurs, because an outage must not lower
    the same months of the next year.
    """
    left = dict(levels.changes)
    seen_once = {month for month in left if sum((other - month) % 12 == 0 for other in left) == 1}
    pairs = sorted(
        (not (levels.recurs(start) and levels.recurs(end)), end - start, left[start] < 0, start, end)
        for start, end in combinations(left, 2)
        if end - start <= MAX_SEASON_MONTHS and left[start] * left[end] < 0
    )
    seasons = []
    for is_new, _, _, start, end in pairs:
        if not _undoes(left[start], left[end]):
            continue
        height = -levels.changes[end] if end in levels.shifts else levels.changes[start]
        is_repeated = levels.recurs(start) or levels.recurs(end)
        has_shift = any(abs(left[month]) > MIN_SHIFT for month in {start, end} & seen_once & set(levels.shifts))
        explains_shift = has_shift and (is_repeated or (height > 0 and {start, end} <= seen_once))
        if is_new and not explains_shift:
            continue
        if explains_shift or min(left[start], -left[end]) > MIN_SHIFT:
            seasons.append(ShortSeason(range(start, end), height, is_repeated, explains_shift))
        undone = min(left[start], -left[end], key=abs)
        for month in left:
            left[month] -= undone * ((month % 12 == start % 12) - (month % 12 == end % 12))
    return seasons


def _cut_candidates(levels: Levels) -> list[ShortSeason]:
    """Return the busy months with which the history both begins and ends. Their fall comes a year before their rise."""
    shifts = levels.shifts
    return [
        ShortSeason(range(rise - 12, fall), -shifts[fall], is_repeated=True, explains_shift=True)
        for fall, rise in combinations(shifts, 2)
        if rise - 12 <= levels.months[0] and levels.months[-1] < fall + 12 <= rise + MAX_SEASON_MONTHS
        if shifts[rise] > 0 and _undoes(shifts[rise], shifts[fall])
    ]


def _first_candidates(levels: Levels, load: DailyLoad) -> list[ShortSeason]:
    """Return the first months of a history of one year, if a fall ends them, and a rise follows an ordinary week.

    Once the first week of the rise has come again, the history itself can refute the season.
    """
    first = int(levels.months[0])
    return [
        ShortSeason(range(first, fall), -change, is_repeated=False, explains_shift=True)
        for fall, change in levels.shifts.items()
        if change < 0 and fall - first <= MAX_SEASON_MONTHS and levels.months[-1] - first in (11, 12)
        if (run := load.run(range(first, fall), 1)).start >= DAYS_PER_WEEK and load.stands_out(run, 1, from_both=True)
        if not load.refutes(run)
    ]


def _confirmed(levels: Levels) -> list[PastSeason]:
    """Return the candidates that the days show. None unless one explains a shift: the trend has the other seasons."""
    candidates = _candidates(levels) + _cut_candidates(levels) if np.ptp(levels.months) >= 12 and levels.shifts else []
    load = DailyLoad(levels)
    confirmed = []
    for season in candidates or _first_candidates(levels, load):
        sign = np.sign(season.height)
        run = load.run(season.months, sign)
        runs = load.in_each_year(load.with_near_sales(run) if sign > 0 else run, sign)
        lifts = load.lifts(runs, sign)
        if lifts.any() and load.stands_out(runs[0], sign):
            confirmed.append(PastSeason(season, runs, lifts, is_sale=run.stop - run.start <= MAX_SALE_DAYS))
    return confirmed if any(past.season.explains_shift for past in confirmed) else []


def divided_out(recorded: Levels) -> tuple[Levels, list[PastSeason]]:
    """Return the months without their short seasons, and those seasons in the order of their start.

    One season can hide another, or a higher part of itself, so what remains is searched again.
    """
    ordinary = recorded
    seasons: dict[range, PastSeason] = {}
    for _ in range(MAX_SEARCHES):
        new_seasons = _confirmed(ordinary)
        if not new_seasons:
            break
        seasons = {past.season.months: past for past in new_seasons} | seasons
        lifts = np.array([past.lifts for past in new_seasons])
        factors = np.exp(lifts.max(axis=0, initial=0) + lifts.min(axis=0, initial=0))  # an overlap counts once
        history = ordinary.history
        ordinary = Levels(replace(history, peaks=history.peaks / factors, means=history.means / factors))
    return ordinary, sorted(seasons.values(), key=lambda past: past.season.months.start)
