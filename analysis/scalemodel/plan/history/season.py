"""The yearly season of a history, in a form that a stated rate, peak and growth can follow."""

from functools import lru_cache
from typing import NamedTuple

import numpy as np

from ...units import days, years
from .months import first_day
lazy from .levels import MIN_SHIFT
lazy from .trend import Trend


class Season(NamedTuple):
    """The factors on today's mean and today's peak in each calendar month, without growth. January is 0."""

    means: tuple[float, ...]
    peaks: tuple[float, ...]
    today: int
    """The calendar month that today's figures describe."""

    @property
    def is_clear(self) -> bool:
        """Whether the means differ by more than a level shift. A history that only wanders gives less."""
        return bool(np.ptp(np.log(self.means)) > MIN_SHIFT)

    def seen_from(self, month: int) -> Season:
        """Return the season for figures that describe another calendar month."""
        if month == self.today:
            return self
        means = tuple(factor / self.means[month] for factor in self.means)
        return Season(means, tuple(factor / self.peaks[month] for factor in self.peaks), month)


@lru_cache(maxsize=8)
def season_of(trend: Trend) -> Season | None:
    """Return what the median forecast of the next year has besides its growth and its spikes. None without a season."""
    if not trend.has_season:
        return None
    history = trend.history
    first = history.first_month_ahead
    rows = (np.arange(12) - first) % 12
    paths = trend.paths(first, 12)
    days_ahead = np.array([(first_day(first + row + 1) - history.end).days for row in rows.tolist()])
    growth = (1 + trend.growth) ** (days_ahead * days / years)
    means = np.median(paths.mean, axis=0)[rows] / history.recent / growth
    peaks = np.median(paths.peak, axis=0)[rows] / max(trend.next_peak, history.recent) / growth

    # The spikes are kept separately. One in the first month is part of today's peak, which counts in every month.
    excess = trend.levels.yearly_excess
    is_spike = np.isin(np.arange(12), trend.levels.spike_months)
    today = first % 12
    peaks /= np.exp(np.where(is_spike, excess - excess[today], -excess[today] * is_spike[today]))
    return Season(tuple(means.tolist()), tuple(peaks.tolist()), today)
