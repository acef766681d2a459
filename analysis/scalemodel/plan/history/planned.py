"""Read the planner's own figures by month, such as customers or orders, as the course of the future load."""

import re
from pathlib import Path
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats
from ..._base.check import quoted
from ..._io.files import HeldData
from ..._io.kept_file import kept
from ..._tables.column_units import rate_in_cell, unit_in_name, words_of
from ...errors import InputError
from ...units import days
from .history import HistorySource, choose_series, month_lengths
from .later_years import later_years
from .months import date_of, month_name, month_of
from .readers import series_in
from .reading import IN_MEMORY
from .season import Season
from .series import Series

KEY = "workload.growth"

MAX_YEARLY_FACTOR = 1000
"""The limit of a stated growth applies to the figures too."""

CHANGE_WORDS = frozenset({"growth", "change", "increase", "mom", "yoy"})
MIN_RISING_SHARE = 0.75
PERCENT = re.compile(r"%|percent|\bpct\b")


class PlannedLoad(NamedTuple):
    """The load of each month from today's on, as a multiple of today's.

    Attributes
    ----------
    first : int
        Today's month, counted from January 1970.
    levels : tuple of float
    growth : float
        The yearly growth of the data, and of the load after the last figure.
    source : str
        What sentences call the figures.
    text : str
        How they were read.
    is_assumed : bool
        Whether nothing says if they are totals of a month.
    is_level : bool
        Whether they count customers or the like. Such a count usually lacks the season of the load.
    unusual : tuple of float
        The figure of each of the last 12 rows as a multiple of its usual level. Empty if all are usual.
    has_season : bool
        Whether the figures rise and fall over several months.
    """

    first: int
    levels: tuple[float, ...]
    growth: float
    source: str
    text: str
    is_assumed: bool = False
    is_level: bool = False
    unusual: tuple[float, ...] = ()
    has_season: bool = False

    @property
    def last(self) -> int:
        """The last month with a figure."""
        return self.first + len(self.levels) - 1

    def level_in(self, month: int) -> float:
        """Return the load of a month. After the last figure, `growth` continues from the usual level.

        An unusual month returns in the same month of each later year.

        Examples
        --------
        >>> planned = PlannedLoad(0, (1.0, *[1.5] * 11, 2.0), 1.0, "", "")
        >>> [planned.level_in(month) for month in (0, 1, 12, 24)]
        [1.0, 1.5, 2.0, 4.0]
        """
        if month <= self.last:
            return self.levels[max(month - self.first, 0)]
        months_after = month - self.last
        factors = (*[1.0] * 12, *self.unusual)[-12:]
        usual_level = self.levels[-1] / factors[-1] * (1 + self.growth) ** (months_after / 12)
        return float(usual_level * factors[(months_after - 1) % 12])

    def contains(self, season: Season) -> bool:
        """Return whether the figures have the season of the load. Customers do only if they show one."""
        months_before_last = (self.last - int(np.argmax(season.means))) % 12
        is_high_in_busiest_month = (*[1.0] * 12, *self.unusual)[-1 - months_before_last] > 1
        return not self.is_level or self.has_season or is_high_in_busiest_month

    @property
    def last_month_text(self) -> str:
        """Say that the last figure is not the level of later months. Empty if it is."""
        if not self.unusual or self.unusual[-1] == 1:
            return ""
        side = "above" if self.unusual[-1] > 1 else "below"
        return (
            f"The last figure, of {month_name(self.last)}, is {abs(self.unusual[-1] - 1):.0%} {side} the usual level, "
            "so it counts as a season. If the change will last, add the next two months."
        )


class _Column(NamedTuple):
    """The figures of one series, with the month of each row."""

    name: str
    months: tuple[int, ...]
    values: tuple[float, ...]
    is_level: bool
    is_total: bool
    is_assumed: bool
    is_percentage: bool


def read_planned(source: HistorySource, first: int) -> PlannedLoad:
    """Read the figures from a month on. A file that has not changed is read only once.

    Raises
    ------
    InputError
        If the file cannot be read, or lacks a figure for that month or for one before its last.
    """
    try:
        columns = kept(source.file, (KEY, *source[1:]), lambda file: _columns(source._replace(file=file)))
        levels = _levels(columns, first)
    except (InputError, OSError) as error:
        raise InputError(f"{KEY} {quoted(source.name)}: {error}") from error
    name = KEY if source.name == IN_MEMORY else quoted(source.name)
    names = " + ".join(quoted(column.name) for column in columns)
    meaning = "a total per month, allowing for its days" if columns[0].is_total else "proportional to the load"
    text = f"In {name}, the column {names} was read as {meaning}. Today's load is that of {month_name(first)}."
    is_assumed = any(column.is_assumed for column in columns)
    if is_assumed:
        text += f' If each figure is the total of its month, set {KEY}.per = "1 month".'
    logs = np.log([*_earlier_levels(columns, first), *levels])
    is_level = all(column.is_level for column in columns)
    later = later_years(logs, len(levels) - 1, is_level=is_level)
    planned = PlannedLoad(
        first=first,
        levels=tuple(levels.tolist()),
        growth=later.growth,
        source=name,
        text=text,
        is_assumed=is_assumed,
        is_level=is_level,
        unusual=tuple(np.exp(later.offsets).tolist()) if later.offsets.any() else (),
        has_season=later.has_season,
    )
    if max(levels.max(), 1 + planned.growth) > MAX_YEARLY_FACTOR:
        raise InputError(
            f"{KEY} {quoted(source.name)}: the figures must rise less than {MAX_YEARLY_FACTOR:,}-fold, in all and "
            f"per year: check the row of {month_name(first)}, and give at least a year"
        )
    return planned


def _earlier_levels(columns: tuple[_Column, ...], first: int) -> list[float]:
    """Return the rows just before the first month as multiples of it, back to a gap or a 0."""
    figures = [dict(zip(column.months, column.values, strict=True)) for column in columns]
    start = first
    while all(by_month.get(start - 1, 0) > 0 for by_month in figures):
        start -= 1
    *totals, today = (sum(by_month[month] for by_month in figures) for month in range(start, first + 1))
    return [total / today for total in totals]


def _columns(source: HistorySource) -> tuple[_Column, ...]:
    file = source.file.content if isinstance(source.file, HeldData) else Path(source.file)
    if isinstance(file, Path) and not file.is_file():
        raise InputError("no such file")
    chosen_series = choose_series(series_in(file, source.dates, source.decimal), source, KEY)
    return tuple(_column(series, source.per) for series in chosen_series)


def _column(series: Series, per: float | None) -> _Column:
    samples = series.read()
    is_known = np.isfinite(samples.values) & np.isfinite(samples.times)
    times = samples.times[is_known]
    values = samples.values[is_known]
    name_unit = unit_in_name(series.unit_name)
    cell_unit = rate_in_cell(samples.unit) if samples.unit else None
    period = per or (cell_unit and cell_unit.seconds) or name_unit.seconds
    words = words_of(series.unit_name)
    # "Monthly active users" is a level, whatever the length of the month.
    is_level = per is None and bool(re.search(r"\b(?:users|customers|subscribers|accounts)\b", words))
    is_total = not is_level and (27 * days < period < 32 * days if period else series.is_sum or words == "requests")
    rates = values * (1.0 if samples.unit else name_unit.multiple) / (month_lengths(times) if is_total else 1.0)
    is_change = _is_change(words, values[np.argsort(times)])
    return _Column(
        name=series.names[0],
        months=tuple(month_of(date_of(day)) for day in times // days),
        values=tuple(rates.tolist()),
        is_level=is_level,
        is_total=is_total,
        is_assumed=not (is_level or is_total or period),
        is_percentage=is_change or bool(PERCENT.search(f"{samples.unit} {series.unit_name} {words}")),
    )


def _is_change(words: str, values: Floats) -> bool:
    """Return whether a column has rates of growth: by its name, and by how small its values are.

    Small values that rise in most months are a scenario in thousands or millions.

    Examples
    --------
    >>> _is_change("monthly growth", np.array([3.0])), _is_change("customers in millions", np.array([0.4]))
    (True, False)
    >>> _is_change("customer growth", np.array([8.0])), _is_change("high growth", np.array([8000.0]))
    (True, False)
    """
    names = set(words.split()) - {"value", "monthly", "rate"}
    if (np.abs(values) < 1).all():
        return not names or bool(names & CHANGE_WORDS)
    ends_in_change = not CHANGE_WORDS.isdisjoint(words.removesuffix(" rate").split()[-1:])
    keeps_rising = np.count_nonzero(np.diff(values) > 0) >= MIN_RISING_SHARE * max(len(values) - 1, 1)
    return (bool(names) and names <= CHANGE_WORDS) or bool(ends_in_change and (values < 100).all() and not keeps_rising)


def _levels(columns: tuple[_Column, ...], first: int) -> Floats:
    """Return the sum of some columns in each month from the first on, as a multiple of the first."""
    last = max((month for column in columns for month in column.months), default=first)
    total = np.sum([_figures(column, range(first, max(last, first) + 1)) for column in columns], axis=0)
    if len(total) < 2:
        raise InputError(f"the figures end with {month_name(first)}: add the months to come, or use workload.history")
    if not total.all():
        raise InputError(f"the figure of {month_name(first + int(total.argmin()))} is 0: state it, or remove the row")
    return np.asarray(total / total[0])


def _figures(column: _Column, months: range) -> list[float]:
    """Return the one figure of each month."""
    figures: dict[int, float] = {}
    for month, value in zip(column.months, column.values, strict=True):
        if month in months and figures.setdefault(month, value) != value:
            raise InputError(f"{month_name(month)} has several figures: give one row per month")
    name = quoted(column.name)
    if months[0] not in figures:
        raise InputError(
            f"the column {name} has no figure for {month_name(months[0])}, whose row stands for today's load: give one "
            "row per month from then on, or set workload.as_of to a day in a month that the file has"
        )
    today = figures[months[0]]
    is_index = 100 in (today, column.values[0]) or (today == 1 and set(figures.values()) != {1})
    if column.is_percentage and not is_index:
        raise InputError(f"the column {name} is a percentage: give the figure of each month, such as its customers")
    for month in months:
        if month not in figures:
            raise InputError(f"the column {name} has no figure for {month_name(month)}: give one row per month")
        if figures[month] < 0:
            raise InputError(f"the figure of {month_name(month)} is negative: give the total, and not its change")
    return [figures[month] for month in months]
