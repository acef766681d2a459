"""The time without a leader, by the number of failovers per year."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, axes, format_time
from ....units import years
from ...wording.text import joined
from ..answer.base_result import Result
from .analysis import FailoverAnalysis
lazy from .... import charts

DEFAULT_AVAILABILITY = 0.99999
MAX_AVAILABILITY = 0.999999
"""The availability that the chart marks without a target, and the highest that it marks."""


@dataclass(frozen=True, eq=False, repr=False)
class DowntimeByFailovers(Stated):
    """The advice on failovers, with the duration of one and their sum per year."""

    _answer: Result
    _analysis: FailoverAnalysis

    @property
    def counts_false_failovers(self) -> bool:
        """Whether the pauses matter, which takes the timers of an election."""
        return self._analysis.election is not None

    @property
    def markdown(self) -> str:
        """The advice in bold, and the downtime."""
        analysis = self._analysis
        return joined(
            f"**{self._answer.decision}.** One failover takes {format_time(analysis.takeover)} on average, "
            f"which adds up to {format_time(analysis.leaderless_seconds)} per year.",
            self._false_failovers_text,
        )

    @property
    def _false_failovers_text(self) -> str:
        analysis = self._analysis
        if analysis.election is None or not analysis.pauses:
            return ""
        total = analysis.yearly_downtime_with(analysis.election)
        return f"With false failovers, it is {format_time(total)}."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``failovers_per_year`` and ``downtime_seconds``, from few failovers to many."""
        restarts = self._analysis.restarts
        fewest = min(restarts / 2 or 1, 1)
        failovers = pd.Series(sorted({fewest, restarts or fewest, max(2 * restarts, 365)}), dtype=float)
        return pd.DataFrame({"failovers_per_year": failovers, "downtime_seconds": failovers * self._analysis.takeover})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the downtime against the failovers, with the downtime that the availability target allows."""
        analysis = self._analysis
        rows = self.to_frame()
        availability = min(analysis.plan.targets.availability or DEFAULT_AVAILABILITY, MAX_AVAILABILITY)
        ax = axes(ax, height=2.4)
        ax.plot(rows["failovers_per_year"], rows["downtime_seconds"])
        charts.mark(ax, y=(1 - availability) * years, label=f"allowed by {100 * availability:.10g}%")
        if analysis.restarts:
            charts.mark(ax, analysis.restarts, analysis.leaderless_seconds, f"{analysis.restarts:g} per year")
        ax.set_title(f"Time without a {analysis.leader_term}")
        charts.label_axes(ax, "failovers per year", "seconds per year", log="xy")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
        return ax
