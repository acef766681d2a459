"""The expected data losses of a plan by their cause."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....availability.loss_causes import DISKS, MISTAKES, SIMULTANEOUS_FAILURES
from ....display import Stated, axes, format_frequency
from ..answer.base_result import Result
from .analysis import BACKUP, LossAnalysis
from .wording import lost_writes_sentence

CAUSES = (DISKS, SIMULTANEOUS_FAILURES, MISTAKES)

ROOM_FOR_LABELS = 1.8
"""The end of the axis, as a multiple of the longest bar."""


@dataclass(frozen=True, eq=False, repr=False)
class LossesByCause(Stated):
    """The advice on data loss, and how often each cause loses data without backups."""

    _answer: Result
    _analysis: LossAnalysis

    @property
    def markdown(self) -> str:
        """The frequency of data loss and the best countermeasure, in bold, and what backups leave of all losses."""
        with_backups = format_frequency(self._analysis.losses_by_measure[BACKUP].total)
        # The chart is about whole replicas, so lost writes are left to the full answer.
        decision = self._answer.decision.removeprefix(f"{lost_writes_sentence(self._analysis.plan.design)}. ")
        return f"**{decision}.** With backups, any loss is expected {with_backups}."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``cause`` and ``losses_per_year``, with a row for each of the three causes."""
        losses = self._analysis.planned_loss.per_year
        return pd.DataFrame({"cause": cause, "losses_per_year": losses.get(cause, 0.0)} for cause in CAUSES)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a bar for each cause."""
        rows = self.to_frame()
        per_century = 100 * rows["losses_per_year"]
        ax = axes(ax, height=2.2)
        bars = ax.barh(rows["cause"], per_century, 0.6)
        ax.bar_label(bars, list(map(format_frequency, rows["losses_per_year"])), padding=4)
        ax.set(xlim=(0, ROOM_FOR_LABELS * per_century.max() or 1), xlabel="expected losses per 100 years")
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        ax.set_title("Data loss")
        return ax
