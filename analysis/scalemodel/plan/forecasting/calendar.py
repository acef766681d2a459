"""The months of a forecast: calendar months in a plan with a date, and months from now in any other."""

import datetime
import math
from dataclasses import dataclass
from typing import cast

import numpy as np
lazy import pandas as pd

from ..._base.arrays import Floats
from ...units import days, years
from ..file.tables.timeline import MONTH, Timeline, month_after
from ..history.months import first_day, month_name, month_of

MAX_DAYS_IN_MONTH = 31


@dataclass(frozen=True)
class Calendar:
    """Months by their row in a forecast. Without a date, now is the middle of row 0, so row 8 is "in 8 months".

    Attributes
    ----------
    start : date, optional
        The day from which time counts.
    first : int
        The month of row 0, counted from January 1970.
    """

    start: datetime.date | None = None
    first: int = 0

    @classmethod
    def of(cls, timeline: Timeline) -> Calendar:
        """Return the calendar of a plan. After a history it begins with the month of the next day."""
        if timeline.start is None:
            return cls()
        trend = timeline.load or timeline.data
        if trend is not None and trend.history.end == timeline.start:
            return cls(timeline.start, trend.history.first_month_ahead)
        return cls(timeline.start, month_of(timeline.start))

    def ends(self, months: int) -> Floats:
        """Return the years until the end of each month."""
        if self.start is None:
            return (np.arange(months) + 0.5) / 12
        return np.array([(first_day(self.first + row + 1) - self.start).days for row in range(months)]) * days / years

    def row(self, seconds: float) -> int:
        """Return the month that is some time ahead. A whole number of months is counted on the calendar."""
        if self.start is None:
            return round(seconds / MONTH)
        return max(month_after(self.start, seconds) - self.first, 0)

    def key(self, row: int) -> str:
        """Return a month for programs: "2027-01", or "+8" without a date."""
        return f"+{row}" if self.start is None else f"{first_day(self.first + row):%Y-%m}"

    def date(self, row: int) -> pd.Timestamp:
        """Return the first day of a month, or NaT without a date."""
        return _timestamp(None if self.start is None else first_day(self.first + row))

    def name(self, row: int) -> str:
        """Return a month for a table: "August 2027", or "in 8 months"."""
        if self.start is not None:
            return month_name(self.first + row)
        return "this month" if row == 0 else f"in {duration(row)}"

    def when(self, row: int) -> str:
        """Return a month for a sentence: "in August 2027", or "in 8 months"."""
        return self.name(row) if self.start is None else f"in {self.name(row)}"

    def by(self, row: int) -> str:
        """Return a month as a deadline: "by August 2027", or "within 8 months"."""
        if self.start is not None:
            return f"by {self.name(row)}"
        return "this month" if row == 0 else f"within {duration(row)}"

    def deadline(self, row: int, lead_time: float) -> Deadline:
        """Return the last day to order what must serve from the start of a month on."""
        if self.start is None:
            months_left = row - 0.5 - lead_time / MONTH
            months = max(math.floor(months_left + 0.5), 0)
            has_passed = months_left < 0
            text = "now" if has_passed else self.by(months)
            return Deadline(f"+{months}", text, has_passed, is_due=has_passed, days_left=months * MONTH / days)
        day = first_day(self.first + row) - datetime.timedelta(days=math.ceil(lead_time / days - 1e-9))
        is_due = day <= self.start
        return Deadline(
            key=day.isoformat(),
            text="now" if is_due else f"by {day}",
            passed=day < self.start,
            day=day,
            is_due=is_due,
            days_left=max((day - self.start).days, 0),
        )


@dataclass(frozen=True)
class Deadline:
    """The last day for an order: for programs, for a sentence, and whether it is past. Today it `is_due` too."""

    key: str
    text: str
    passed: bool
    day: datetime.date | None = None
    is_due: bool = False
    days_left: float = 0.0

    def is_within_a_month_of(self, earlier: Deadline) -> bool:
        """Return whether the day is at most a month after an earlier one, or after today if that one has passed."""
        return self.days_left - earlier.days_left <= MAX_DAYS_IN_MONTH

    @property
    def date(self) -> pd.Timestamp:
        """The day, or NaT in a plan without a date."""
        return _timestamp(self.day)


def _timestamp(day: datetime.date | None) -> pd.Timestamp:
    return cast("pd.Timestamp", pd.NaT) if day is None else pd.Timestamp(day)


def duration(months: float) -> str:
    """Write a number of months.

    Examples
    --------
    >>> duration(1), duration(23), duration(60)
    ('1 month', '23 months', '5 years')
    """
    if months >= 36 and round(months) % 12 == 0:
        return f"{months / 12:.0f} years"
    return f"{round(months, 1):g} month{'' if round(months, 1) == 1 else 's'}"
