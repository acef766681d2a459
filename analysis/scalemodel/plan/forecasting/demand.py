"""The demand of the coming months as sample paths: from a history, or from the plan's growth."""

import datetime
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Floats, Ints
from ..._planner.situations import Demand
from ...units import years
from ..file.tables.timeline import Timeline
from ..history.months import month_of
from ..history.trend import PATHS
from ..quantity import Quantiles
from .calendar import Calendar

PEAK = 0
DATA = 1
RETAINED = 2
FIRST_EVENT = 3
"""The rows of `DemandPaths.highest`. What a component retains follows the mean load, whatever other data does."""


class Events(NamedTuple):
    """Events that must tolerate the same failures: their load in each path and month, and the largest so far."""

    load: Floats
    names: list[str]
    sample: str
    """The name of any one of them."""


@dataclass(frozen=True, eq=False)
class DemandPaths:
    """Possible futures, with a row for each path and a column for each month.

    Attributes
    ----------
    mean, peak : ndarray
        The mean and the peak load without events, as multiples of today's mean.
    data : ndarray
        A multiple of today's data.
    events : tuple of Events
    dated : ndarray
        The load of the events that have a date, in their months. It is 0 in other months.
    """

    mean: Floats
    peak: Floats
    data: Floats
    events: tuple[Events, ...]
    dated: Floats

    @cached_property
    def by_kind(self) -> Floats:
        """Each kind of demand, in each path and month."""
        return np.array([self.peak, self.data, self.mean, *(group.load for group in self.events)])

    @cached_property
    def highest(self) -> Floats:
        """The running maximum of each kind of demand: what a size must have served by then."""
        return np.maximum.accumulate(self.by_kind, axis=2)


def paths_of(
    demand: Demand,
    timeline: Timeline,
    growth: Quantiles | None,
    months: int,
    *,
    data_follows_load: bool = False,
    accumulation: float = 0.0,
) -> DemandPaths:
    """Return the paths of a plan. A certain growth rate without a history has a single one."""
    calendar = Calendar.of(timeline)
    growth_rates = np.array([demand.growth]) if growth is None else growth.quantile((np.arange(PATHS) + 0.5) / PATHS)
    season_of_mean, season_of_peak = kept_season(timeline, months)
    if timeline.load is None:
        data = grown = (1 + growth_rates[:, None]) ** calendar.ends(months)
        mean = season_of_mean * grown
        peak = np.maximum(demand.peak, kept_spikes(timeline, months)) * season_of_peak * grown
    else:
        peak, mean = (part / timeline.load.history.recent for part in timeline.load.paths(calendar.first, months))
        data = np.ones((1, months))
    if timeline.data is not None:
        data = _data_paths(timeline, calendar, months)
    mean_without_lasting, peak, data = np.broadcast_arrays(mean, peak, data)
    last_levels, highest_levels = _lasting_levels(timeline, calendar, months)
    mean = mean_without_lasting * last_levels
    peak = peak * highest_levels
    if data_follows_load:
        data = mean
    elif accumulation:
        monthly_means = (mean + np.insert(mean[:, :-1], 0, 1.0, axis=1)) / 2
        data = 1 + accumulation * np.cumsum(monthly_means * np.diff(calendar.ends(months), prepend=0.0), axis=1)

    dated_loads = np.zeros(mean.shape)
    groups: dict[tuple[str, ...], tuple[Floats, Floats, list[str], str]] = {}
    for name, multiple in demand.events.items():
        load = multiple * mean
        if name in timeline.events:
            years_ahead = timeline.events[name] / years
            row = calendar.row(timeline.events[name])
            load = np.zeros(mean.shape)
            if row < months:
                stated_mean = season_of_mean[row] * (1 + growth_rates) ** years_ahead
                mean_at_event = mean_without_lasting[:, row] if timeline.load or timeline.planned else stated_mean
                expected_mean = (1 + demand.growth) ** years_ahead * timeline.season_at(timeline.events[name])
                load[:, row] = multiple / expected_mean * mean_at_event
            dated_loads = np.maximum(dated_loads, load)
        empty_group = np.zeros(mean.shape), np.zeros(months), [""] * months, name
        group_load, group_median, names, sample_name = groups.get(demand.tolerate_during.get(name, ()), empty_group)
        event_median = np.maximum.accumulate(np.median(load, axis=0))
        names = [
            name if is_larger else previous_name
            for is_larger, previous_name in zip(event_median > group_median, names, strict=True)
        ]
        groups[demand.tolerate_during.get(name, ())] = (
            np.maximum(group_load, load),
            np.maximum(group_median, event_median),
            names,
            sample_name,
        )
    events = tuple(Events(load, names, sample) for load, _, names, sample in groups.values())
    return DemandPaths(mean=mean, peak=peak, data=data, events=events, dated=dated_loads)


def kept_spikes(timeline: Timeline, months: int) -> Floats:
    """Return the yearly spike of each month of a plan whose history was replaced, in times the mean, or else 0."""
    return _by_row(timeline, months, [timeline.kept_spikes.get(month, 0.0) for month in range(12)], neutral=0.0)


def kept_season(timeline: Timeline, months: int) -> tuple[Floats, Floats]:
    """Return the factors on the mean and on the peak of each month of a stated growth, or 1 if it is steady."""
    factors = np.ones(months)
    if (planned := timeline.planned) is not None:
        calendar = Calendar.of(timeline)
        levels = np.array([planned.level_in(calendar.first + row) for row in range(months)])
        factors = levels / (1 + planned.growth) ** calendar.ends(months)
    if (season := timeline.kept_season) is None:
        return factors, factors
    of_mean, of_peak = (_by_row(timeline, months, part, neutral=1.0) for part in (season.means, season.peaks))
    return factors * of_mean, factors * of_peak


def _by_row(timeline: Timeline, months: int, by_calendar_month: Sequence[float], *, neutral: float) -> Floats:
    """Return the value of each month of a forecast. A first month that is already over has the neutral value."""
    calendar = Calendar.of(timeline)
    values = np.array(by_calendar_month)[(calendar.first + np.arange(months)) % 12]
    if calendar.start is not None and month_of(calendar.start + datetime.timedelta(days=1)) > calendar.first:
        values[0] = neutral
    return values


def _lasting_levels(timeline: Timeline, calendar: Calendar, months: int) -> tuple[Floats, Floats]:
    """Return the factor of the lasting events on the load: at the end of each month, and the highest within it."""
    last_levels = np.ones(months)
    highest_levels = np.ones(months)
    for seconds in sorted(change.seconds for change in timeline.lasting.values()):
        row = calendar.row(seconds)
        level = timeline.level_at(seconds)
        last_levels[row:] = level
        highest_levels[row : row + 1] = np.maximum(highest_levels[row : row + 1], level)
        highest_levels[row + 1 :] = level
    return last_levels, highest_levels


def _data_paths(timeline: Timeline, calendar: Calendar, months: int) -> Floats:
    """Return the paths of the data as multiples of the last measurement. They only rise."""
    trend = timeline.data
    assert trend is not None
    first = calendar.first
    start_month = min(first, trend.history.first_month_ahead)
    paths = trend.paths(start_month, first - start_month + months, seed=1).peak / trend.history.peaks[-1]
    if timeline.data_per_year is not None:  # the paths keep their spread around the line
        paths = np.maximum.accumulate(paths, axis=1)  # first, or it would lift the median above the line
        years_ahead = Calendar(trend.history.end, start_month).ends(paths.shape[1])
        paths *= (1 + timeline.data_per_year / trend.history.peaks[-1] * years_ahead) / np.median(paths, axis=0)
    return np.maximum.accumulate(np.maximum(paths, 1.0), axis=1)[:, first - start_month :]


def quantile(values: Floats, share: float, axis: int = 0) -> Floats:
    """Return the least of some values that at least a share of them do not exceed."""
    return np.quantile(values, min(max(share - 1e-9, 0.0), 1.0), axis=axis, method="inverted_cdf")


def busiest_months(paths: Floats, share: float) -> Ints:
    """Return for each month the one until then in which a quantile of some paths is highest. The last wins a tie.

    Examples
    --------
    >>> busiest_months(np.array([[1.0, 3.0, 2.0, 3.0, 1.0]]), 0.8).tolist()
    [0, 1, 1, 3, 3]
    """
    levels = quantile(paths, share)
    is_record = levels >= np.maximum.accumulate(levels) * (1 - 1e-9)
    return np.maximum.accumulate(np.where(is_record, np.arange(len(levels)), 0))


def event_loads(paths: DemandPaths, levels: Floats, month: int) -> Mapping[str, float]:
    """Return the levels of the groups of events by the name of each group's largest event until a month."""
    groups = zip(paths.events, levels[FIRST_EVENT:], strict=True)
    return {group.names[month] or group.sample: float(level) for group, level in groups if level > 0}
