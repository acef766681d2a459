"""What the short seasons of a history add to each future month. All figures are logarithms.

If this year's season has run for four weeks and is weaker than last year's, the forecast keeps the weaker height until
the season ends.
"""

from dataclasses import dataclass
from functools import cached_property

import numpy as np

from ..._base.arrays import Floats, Ints
from ...units import days, years
from .history import RECENT_DAYS
from .levels import MIN_SHIFT, TYPICAL_DAY_QUANTILE, Levels, Spike
from .months import date_of, month_of
from .season_days import DAYS_PER_WEEK
from .short_seasons import PastSeason


@dataclass(frozen=True, eq=False)
class ReturningSeasons:
    """The months of a history with and without its short seasons, and the spikes that do not return with those."""

    recorded: Levels
    ordinary: Levels
    seasons: list[PastSeason]
    left_out: list[Spike]

    @cached_property
    def _lifts(self) -> Floats:
        """How far the seasons have moved each row."""
        return np.log(self.recorded.history.peaks / self.ordinary.history.peaks)

    @cached_property
    def _busy_rows(self) -> Floats:
        """How far each row of a busy season is above the ordinary level of its month; else minus infinity."""
        history, ordinary = self.recorded.history, self.ordinary
        ordinary_peaks = ordinary.monthly.typical + ordinary.busy
        above = np.log(history.peaks) - np.interp(history.months, ordinary.months, ordinary_peaks)
        above -= ordinary.shifts_beside(history.days)
        above = np.maximum(above, self._lifts - ordinary.busy[-1])  # a launch after a sale has raised that level
        is_busy = (self._lifts > MIN_SHIFT) & ~np.isin(history.days, [spike.day for spike in self.left_out])
        return np.where(is_busy, above, -np.inf)

    def mean_lifts(self, future: Ints) -> Floats:
        """Return how far the seasons move the mean of each future month."""
        recorded, ordinary = self.recorded.history, self.ordinary.history
        months = self.ordinary.months[self.ordinary.is_whole]
        in_month = recorded.months == months[:, None]
        return self._ahead(np.log((in_month @ recorded.means) / (in_month @ ordinary.means)), months, future, 0.0)

    def peak_lifts(self, future: Ints) -> Floats:
        """Return how far the seasons move any peak of each future month. That takes most of the month's days."""
        is_whole = self.ordinary.is_whole
        months = self.ordinary.months[is_whole]
        month_of_row = self.recorded.history.months
        medians = [np.median(self._lifts[month_of_row == month]) for month in months]
        changes_of_peak = (self.recorded.monthly.peak - self.ordinary.monthly.peak)[is_whole]
        smaller = np.where(np.abs(medians) < np.abs(changes_of_peak), medians, changes_of_peak)
        return self._ahead(smaller, months, future, 0.0)

    def highest_days(self, future: Ints) -> Floats:
        """Return how far the highest day of a busy season is above the level of each future month; else minus infinity.

        A month with less than a week of a season also has its next days, because the weekdays move from year to year.
        """
        history = self.recorded.history
        month_of_row = history.months
        is_busy = np.isfinite(self._busy_rows)
        months = np.unique(month_of_row[is_busy])
        highest = []
        for month in months:
            own_days = history.days[is_busy & (month_of_row == month)]
            reach = max(0, DAYS_PER_WEEK - len(own_days) * max(1, history.step / days))
            is_near = (history.days >= own_days[0] - reach) & (history.days <= own_days[-1] + reach)
            highest.append(self._busy_rows[is_near].max())
        return self._ahead(np.array(highest), months, future, -np.inf)

    def early_sales(self, future: Ints) -> Floats:
        """Return the `highest_days` of sales that come a week early, as Black Friday can."""
        history = self.recorded.history
        is_sale = sum((past.lifts for past in self.seasons if past.is_sale), np.zeros(len(history.days))) > MIN_SHIFT
        months = np.array([month_of(date_of(day - DAYS_PER_WEEK)) for day in history.days[is_sale]])
        return self._ahead(self._busy_rows[is_sale], months, future, -np.inf)

    def _ahead(self, values: Floats, months: Ints, future: Ints, default: float) -> Floats:
        """Return the highest of some past months' values in the calendar month of each future month."""
        highest = np.array([max(values[months % 12 == month], default=np.nan) for month in future % 12])
        is_known = np.isfinite(highest)
        return np.where(is_known, np.where(is_known, highest, 0) * self._strength(future), default)

    def _strength(self, future: Ints) -> Floats:
        """Return the share of their usual height that the seasons have in each future month.

        A busy season that has run for four weeks, and is weaker than a year ago, stays so until it ends.
        """
        history = self.recorded.history
        rows = history.days - history.days[0]
        recent = rows[-1] - np.arange(RECENT_DAYS)
        strength = np.ones(len(future))
        for _, runs, lifts, _ in self.seasons:
            latest = max(runs)
            now = np.quantile(np.interp(recent, rows, lifts), TYPICAL_DAY_QUANTILE)
            usual = np.quantile(np.interp(recent - years / days, rows, lifts), TYPICAL_DAY_QUANTILE)
            if latest.start <= recent.min() and recent.max() < latest.stop and usual > max(now, MIN_SHIFT):
                strength[future <= month_of(date_of(history.days[0] + latest.stop - 1))] = now / usual
        return strength
