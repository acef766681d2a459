"""How much more load can the cluster take, and at which load should it alert?"""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown, html_table
from ....units import minutes
from ...cluster_model.checks.situations import down
from ...cluster_model.design.failures import Lost
from ...file.descriptions.cluster_description import ClusterDescription
from ...forecasting.data_alert import data_alert
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import question
from ..answer.tables import NotApplicable, in_words
from .analysis import HeadroomAnalysis
from .chart import draw_latency_by_load, draw_limits
from .utilisation import UtilisationByLoad
from .wording import WORDING, beyond_clause

CURVE_POINTS = 40
"""The number of loads at which the latency is drawn."""


@dataclass(frozen=True, eq=False, repr=False)
class Headroom(Result):
    """The maximum load that meets all targets in each situation, and the effect of a spike above it.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    spike : float
        The load of the spike, as a multiple of the peak.
    duration : float
        The duration of the spike, in seconds.
    """

    plan: ClusterDescription
    spike: float
    duration: float

    _wording = WORDING
    headroom = Figure[float | None](
        "The fraction by which the load can grow before a target is missed: 0.29 is 29%. It is negative if the load "
        "is too high already."
    )
    situation = Figure[str | None]('The situation in which a target is missed first, such as "a node lost".')
    first_missed = Figure[str | None]('The target that is missed first, such as "utilisation".')
    alert_rate = Figure[float | None](
        "The lowest load at which a target is missed, in requests per second. None if no positive, finite load is a "
        "limit. Compare it with the peak, not with the mean ``workload.rate``. For Kafka, it also counts the reads of "
        "the consumers."
    )
    alert_data = Figure[float | None]("The multiple of today's data to alert at, if the data ends the plan.")
    spike_overloaded = Figure[float](
        "Seconds during which requests wait or are rejected, until the spike's backlog is gone."
    )
    spike_longest_wait = Figure[float]("The longest wait of a request in the spike, in seconds.")
    capacity = from_analysis(HeadroomAnalysis.capacity)

    @cached_property
    def _analysis(self) -> HeadroomAnalysis:
        return HeadroomAnalysis(self.plan, self._question, self.spike, self.duration)

    @property
    def _beyond(self) -> str:
        """A description of what happens above the lowest limit."""
        return "" if self._analysis.lowest_limit is None else beyond_clause(self._analysis.lowest_limit)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """Loads in requests per second, and the durations of the spike's effects in seconds."""
        analysis = self._analysis
        tightest = min(analysis.limits, key=lambda limit: limit.room, default=None)
        return {
            "headroom": None if tightest is None else tightest.room - 1,
            "situation": None if tightest is None else tightest.situation.name,
            "first_missed": None if tightest is None else tightest.target,
            "alert_rate": None if analysis.lowest_limit is None else analysis.lowest_limit.rate,
            "alert_data": alert.multiple if (alert := data_alert(analysis.decision.outlook)) else None,
            "capacity": self.capacity,
            "spike_overloaded": 0.0 if analysis.spike_queue is None else analysis.spike_queue.overloaded,
            "spike_longest_wait": 0.0 if analysis.spike_queue is None else analysis.spike_queue.longest_wait,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the load, the maximum load and the limiting target of each situation.

        Returns
        -------
        DataFrame
            A row for each situation in which the targets apply. The columns are ``situation``, its load
            ``requests_per_s``, the limit ``highest_requests_per_s``, ``headroom_percent``, and ``above it``, which says
            what happens above the limit.
        """
        return pd.DataFrame(
            {
                "situation": limit.situation.label,
                "requests_per_s": limit.situation.rate,
                "highest_requests_per_s": limit.rate,
                "headroom_percent": 100 * (limit.room - 1),
                "above it": limit.above,
            }
            for limit in self._analysis.limits
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"latency"`` has the read p99 in milliseconds by load, up to saturation. ``"spike"`` has the effect of the
        spike. ``"utilisation"`` has the busiest node at peak in each failure, and the load that is spare as its
        ``spare_rate``.
        """
        has_curve = (
            bool(self._analysis.limits) and self.plan.design.latency.read is not None and math.isfinite(self.capacity)
        )
        return {
            "latency": LatencyByLoad(self) if has_curve else NotApplicable(),
            "spike": NotApplicable() if self._analysis.spike_queue is None else self._analysis.spike_queue,
            "utilisation": UtilisationByLoad(self, self._analysis) if 0 < self.capacity < math.inf else NotApplicable(),
        }

    def plot(self, ax: Axes | None = None) -> Axes | None:
        """Draw the share of the highest load that each situation uses.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_limits(self._analysis.limits, ax) if self._analysis.limits else None


@dataclass(frozen=True, eq=False, repr=False)
class LatencyByLoad(Shown):
    """The read p99 against the load, with all nodes up and with each tolerated failure."""

    headroom: Headroom

    @property
    def title(self) -> str:
        """The title of the table."""
        return "Read p99 by load"

    @cached_property
    def losses(self) -> tuple[Lost | None, ...]:
        """The distinct failures to compare. None stands for all nodes up."""
        return tuple(dict.fromkeys(limit.situation.lost for limit in self.headroom._analysis.limits))

    def to_frame(self, loads: int = 10) -> pd.DataFrame:
        """Return the read p99 in ms at `loads` evenly spaced rates up to saturation. Overload makes it infinite."""
        rates = np.linspace(1 / loads, 1.0, loads) * self.headroom.capacity
        table = {"requests_per_s": rates}
        for lost in self.losses:
            latencies = [self.headroom._analysis.model.under(rate, lost)._of_slowest_clients("reads") for rate in rates]
            name = "all nodes up" if lost is None else down(lost)
            table[f"{name}_ms"] = np.array(
                [math.nan if latency is None else 1e3 * latency.quantile(0.99) for latency in latencies]
            )
        return pd.DataFrame(table)

    def _repr_html_(self) -> str:
        return html_table(in_words(self.to_frame()), self.title)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the read p99 against the load, with the target and the peak load."""
        return draw_latency_by_load(self.to_frame(CURVE_POINTS), self.headroom.plan, self.title, ax)


@question("headroom")
def headroom_of(plan: ClusterDescription, spike: float = 3.0, duration: float = 10 * minutes) -> Headroom:
    """Find how much more load the cluster can take; the options are those of `Plan.headroom`."""
    duration = _check.positive(_check.in_seconds(duration), "duration", " of seconds")
    return Headroom(plan, _check.number(spike, "spike", 1.0), duration)
