"""The calls and the successes around an outage, with the clients of a plan."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, axes, format_count, format_time
from ...cluster_model.design.clients import DEFAULT_ATTEMPTS, DEFAULT_TIMEOUT
from ..answer.base_result import Result
from .analysis import RecoveryAnalysis
lazy from .... import charts

SECONDS_BEFORE = 10
MIN_SECONDS_AFTER = 50
"""The time that is shown around the outage."""


@dataclass(frozen=True, eq=False, repr=False)
class PlannedOutage(Stated):
    """Whether the cluster recovers with the plan's clients, and the rates until shortly after that is clear."""

    _answer: Result
    _analysis: RecoveryAnalysis

    @property
    def markdown(self) -> str:
        """Whether the cluster recovers and what to change, in bold, and any default clients on which that rests."""
        decision = f"**{self._answer.decision}.**"
        plan = self._analysis.plan
        if self._analysis.is_overloaded or plan.value("clients.attempts") is not None:
            return decision
        if plan.design.clients:
            return f"{decision} This assumes a single attempt, because the plan has no `clients.attempts`."
        return (
            f"{decision} This assumes the default of {DEFAULT_ATTEMPTS} attempts with a "
            f"{format_time(DEFAULT_TIMEOUT)} timeout, because the plan has no `[clients]`."
        )

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``time_s``, since the outage began, ``calls_per_s`` and ``successes_per_s``."""
        recovery = self._analysis.planned_recovery
        seconds_after = 1.3 * recovery.seconds if recovery.recovers else recovery.stall
        rates = recovery.over_time()
        is_shown = rates["time_s"].between(-SECONDS_BEFORE, recovery.stall + max(seconds_after, MIN_SECONDS_AFTER))
        names = {"time_s": "time_s", "calls": "calls_per_s", "answered": "successes_per_s"}
        return rates.loc[is_shown, list(names)].rename(columns=names).reset_index(drop=True)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the calls and the successes, with the capacity."""
        recovery = self._analysis.planned_recovery
        rates = self.to_frame()
        ax = axes(ax, height=2.4)
        ax.plot(rates["time_s"], rates["calls_per_s"], label="calls")
        ax.plot(rates["time_s"], rates["successes_per_s"], label="successes")
        ax.axvspan(0, recovery.stall, color="0.9", zorder=0, label="outage")
        charts.mark(ax, y=recovery.capacity, label="capacity")
        ax.yaxis.set_major_formatter(lambda rate, _: format_count(rate))
        ax.set_title("An outage")
        charts.label_axes(ax, "seconds since the outage began", "rate (per second)")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
        return ax
