"""How long does a failover take?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown
from ....errors import InputError
from ...cluster_model.state.key_availability import has_failovers
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.analysis import missed_target_cell
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import DoesNotApply, question
from ..answer.tables import NotApplicable, PlottedTable
from .analysis import FailoverAnalysis, timeout_of
from .chart import draw_downtime
from .wording import WORDING
from .yearly_downtime import DowntimeByFailovers
lazy from ....consensus import ElectionTuning


@dataclass(frozen=True, eq=False, repr=False)
class Failover(Result):
    """The time from the failure of a leader to the first write on its successor.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    restarts : float
        The number of failures and restarts per node per year.
    pauses : float
        The number of times per day that a node pauses and misses heartbeats.
    pause : float
        The median duration of a pause, in seconds.
    disruption : float
        The seconds for which a false failover disrupts the clients.
    """

    plan: ClusterDescription
    restarts: float
    pauses: float
    pause: float
    disruption: float = 1.0

    _wording = WORDING
    downtime_per_year = Figure[float]("The seconds per year for which a key has no leader.")
    share_of_target = Figure[float | None](
        "The fraction of the error budget that failovers use. None without an availability target."
    )
    retry_seconds = Figure[float]("The seconds for which clients should retry, to cover the p99 of failovers.")
    best_heartbeat = Figure[float | None](
        "The recommended heartbeat interval, in seconds. None without `risks.election`."
    )
    best_timeout = Figure[float | None]("The recommended election timeout, in seconds. None without `risks.election`.")
    unavailability = Figure[float | None](
        "The fraction of the time for which a key is unavailable, including failovers."
    )
    timers = from_analysis(FailoverAnalysis.all_timers)
    takeover = from_analysis(FailoverAnalysis.takeover)

    @cached_property
    def _analysis(self) -> FailoverAnalysis:
        return FailoverAnalysis(
            self.plan,
            self._question,
            restarts=self.restarts,
            pauses=self.pauses,
            pause=self.pause,
            disruption=self.disruption,
        )

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """The failover time, the time without a leader per year, and the best timers, all in seconds."""
        analysis = self._analysis
        best = analysis.advised_election or analysis.election
        return {
            "takeover": self.takeover,
            "retry_seconds": analysis.retry_seconds,
            "downtime_per_year": analysis.leaderless_seconds,
            "share_of_target": analysis.share_of_error_budget,
            "best_heartbeat": None if best is None else best.heartbeat,
            "best_timeout": None if best is None else timeout_of(best),
            "unavailability": analysis.model.yearly_unavailability,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return a row for the failure of a node, a zone and a region.

        Returns
        -------
        DataFrame
            A row for each of these levels of which the plan has more than one. The columns are ``lost`` (the failure),
            ``keys_without_leader_percent``, ``failing_requests_per_s`` at peak, ``failed_requests`` during one
            failover, and ``replaced``, which says whether every key has a quorum afterwards. If writes also wait for a
            failed follower, there is a column ``stalled_writes_percent``.
        """
        return self._analysis.effects

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"steps"`` has the steps of an election, and ``"timers"`` the best pairs of heartbeat interval and election
        timeout. Both are empty unless the plan sets `risks.election`. ``"downtime"`` has the time without a leader, by
        the number of failovers per year.
        """
        steps = self._analysis.timeline
        timers = self._analysis.timers
        return {
            "steps": NotApplicable() if steps is None else PlottedTable("", steps.to_frame(), steps),
            "timers": NotApplicable() if timers is None else PlottedTable("", self._best_timers(timers), timers),
            "downtime": DowntimeByFailovers(self, self._analysis),
        }

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the yearly time without a leader beside the downtime that availability targets allow.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_downtime(self._analysis, ax)

    def _best_timers(self, timers: ElectionTuning) -> pd.DataFrame:
        """Return the eight best pairs of timers."""
        best_rows = timers.rows.sort_values("downtime_per_year_s", kind="stable").head(8)
        frame = pd.DataFrame(
            {
                "heartbeat_ms": row["heartbeat_ms"],
                "timeout_ms": row["timeout_low_ms"],
                "downtime_per_loss_ms": row["downtime_per_loss_ms"],
                "needless_elections_per_year": row["needless_per_year"],
                "downtime_per_year_seconds": row["downtime_per_year_s"],
                **missed_target_cell(
                    self.plan, self._analysis.design_with(row["heartbeat_ms"] / 1e3, row["timeout_low_ms"] / 1e3)
                ),
            }
            for row in best_rows.to_dict("records")
        )
        return frame.set_index(best_rows.index)


@question("failover")
def failover(
    plan: ClusterDescription, restarts: float | None, pauses: float, pause: float, disruption: float
) -> Result:
    """Find how long a failover takes; the options are those of `Plan.failover`."""
    restarts = plan.design.risks.failovers_per_year if restarts is None else restarts
    _check.number(restarts, "restarts")
    _check.number(pauses, "pauses")
    disruption = _check.in_seconds(disruption)
    pause = _check.in_seconds(pause)
    _check.number(disruption, "disruption")
    _check.positive(pause, "pause", " in seconds")
    design = plan.design
    if not design.placing.led:  # no leader
        return DoesNotApply(plan, "any replica accepts writes, so there is no failover", instead="replicas-and-zones")
    if design.replicas > 1 and design.placing.promotable == 1:
        return DoesNotApply(
            plan, "there is no standby, and an operator must promote a read replica", instead="replicas-and-zones"
        )
    if not has_failovers(design):
        return DoesNotApply(plan, "each key has a single replica, so there is no failover", instead="data-loss")
    if design.takeover is None:
        if design.placing.provider_places_replicas:
            return DoesNotApply(
                plan, "the provider handles failover and does not publish its duration", instead="headroom"
            )
        raise InputError("the failover time is unknown: set placement.takeover in the plan, such as 10 s")
    return Failover(plan, restarts, pauses, pause, disruption)
