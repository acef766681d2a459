"""The load profile of a plan's load test: one day compressed into minutes, then a spike for each event."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown, axes, format_count, format_time
from ....units import days
from ....workload import Workload
lazy from ...file.descriptions.cluster_description import ClusterDescription

type LazyClusterDescription = ClusterDescription  # in a field, the name itself would be imported at once

DAY_SECONDS = 480.0
"""The duration of the compressed day, in seconds."""

SPIKE_SECONDS = 60.0
"""The duration of an event's spike, in seconds. Each ramp takes a sixth of that time."""

_STEPS_PER_DAY = 24


class Moment(NamedTuple):
    """A point of the load profile. The rate is interpolated linearly between points."""

    second: float
    rate: float


@dataclass(frozen=True, repr=False)
class LoadCourse(Shown):
    """The load profile of a plan: one day starting at its quietest hour, then each event.

    Attributes
    ----------
    plan : Plan
        The plan whose load and events the profile follows.
    share : float
        The fraction of the plan's load, such as 0.01 for a test system with 1% of the nodes.
    """

    plan: LazyClusterDescription
    share: float = 1.0

    def __post_init__(self) -> None:
        object.__setattr__(self, "share", _check.positive(self.share, "share", " of the plan's load"))

    @cached_property
    def moments(self) -> tuple[Moment, ...]:
        """The points of the load profile."""
        return load_profile_points(self.plan.workload, self.share)

    @property
    def title(self) -> str:
        """The duration and the highest load of the test."""
        highest = max(moment.rate for moment in self.moments)
        return f"A load test of {format_time(self.moments[-1].second)}, with up to {format_count(highest)} requests/s"

    def to_frame(self) -> pd.DataFrame:
        """Return the second and the rate of each moment.

        Returns
        -------
        DataFrame
            The columns are ``second`` (since the start of the test) and ``requests_per_second``. The rate changes
            linearly between rows.
        """
        return pd.DataFrame(self.moments, columns=["second", "requests_per_second"])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the requests per second over the test.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        ax.plot([moment.second / 60 for moment in self.moments], [moment.rate for moment in self.moments])
        ax.set(xlabel="minutes", ylabel="requests per second", ylim=(0, None), title=self.title)
        return ax


def load_profile_points(workload: Workload, share: float = 1.0) -> tuple[Moment, ...]:
    """Return the points of the load profile for a share of a workload, without those inside a flat stretch."""
    moments = list(_moments(workload))
    with_neighbours = zip(moments, moments[1:], moments[2:], strict=False)
    corners = [moment for before, moment, after in with_neighbours if not _have_equal_rates(before, moment, after)]
    return tuple(Moment(second, round(share * rate, 3)) for second, rate in (moments[0], *corners, moments[-1]))


def _moments(workload: Workload) -> Iterator[Moment]:
    """Yield a compressed day that starts and ends at its quietest hour, then a spike for each event."""
    load = workload.load
    day_fractions = np.arange(_STEPS_PER_DAY + 1) / _STEPS_PER_DAY
    hourly_rates = load.rate(day_fractions * (load.period or days))[:-1]
    quietest_hour = int(np.argmin(np.round(hourly_rates, 6)))  # rounded, so that noise does not break ties
    rates = [*hourly_rates[quietest_hour:], *hourly_rates[: quietest_hour + 1]]
    for day_fraction, rate in zip(day_fractions, rates, strict=True):
        yield Moment(DAY_SECONDS * float(day_fraction), float(rate))
    elapsed = DAY_SECONDS
    mean_rate = load.mean()
    for factor in workload.events.values():
        ramp_seconds = SPIKE_SECONDS / 6
        yield Moment(elapsed + ramp_seconds, factor * mean_rate)
        yield Moment(elapsed + SPIKE_SECONDS, factor * mean_rate)
        elapsed += SPIKE_SECONDS + ramp_seconds
        yield Moment(elapsed, mean_rate)


def _have_equal_rates(*moments: Moment) -> bool:
    rates = [moment.rate for moment in moments]
    return max(rates) - min(rates) <= 1e-9 * max(rates)
