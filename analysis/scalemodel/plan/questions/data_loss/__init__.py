"""What is most likely to cause data loss, and what prevents it?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base import check as _check
from ....display import Shown, format_count, format_frequency
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.base_result import Result
from ..answer.figure import Figure, from_analysis
from ..answer.result import DoesNotApply, question
from ..answer.tables import TitledTable
from .analysis import FASTER_REPAIR, LossAnalysis
from .causes import LossesByCause
from .chart import draw_losses
from .wording import WORDING, measure_label


@dataclass(frozen=True, eq=False, repr=False)
class DataLoss(Result):
    """The expected frequency of data loss by cause, as planned and with each countermeasure.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    mistakes : float
        The number of times per year that people, programs or attackers delete or corrupt data.
    outages : float
        The number of outages per year that destroy the data on many nodes at once.
    restore_fails : float
        Share of the restores from a backup that fail.
    """

    plan: ClusterDescription
    mistakes: float
    outages: float
    restore_fails: float

    _wording = WORDING
    losses_per_year = Figure[float]("The expected number of data losses per year, as planned and without backups.")
    main_cause = Figure[str]("The most frequent cause, which is the name of a column of `to_frame()`.")
    best_measure = Figure[str | None]('The countermeasure that helps most, such as "a backup". None if none helps.')
    losses_per_year_with_it = Figure[float]("The expected losses per year with that measure.")
    replica_sets = Figure[int]("The number of distinct sets of nodes that hold a key's replicas.")
    repair_seconds = from_analysis(LossAnalysis.repair_seconds)

    @cached_property
    def _analysis(self) -> LossAnalysis:
        return LossAnalysis(
            self.plan, self._question, mistakes=self.mistakes, outages=self.outages, restore_fails=self.restore_fails
        )

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """The expected losses per year, as planned and with the best countermeasure."""
        analysis = self._analysis
        best = analysis.helpful_measures[0] if analysis.helpful_measures else None
        return {
            "losses_per_year": analysis.planned_loss.total,
            "main_cause": analysis.planned_loss.largest,
            "best_measure": best,
            "losses_per_year_with_it": analysis.planned_loss.total
            if best is None
            else analysis.losses_by_measure[best].total,
            "replica_sets": analysis.planned_loss.sets,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return the expected losses per year for each countermeasure, by cause and in total.

        Returns
        -------
        DataFrame
            A row "as planned", and one for each countermeasure, which the column ``with`` names. The columns of the
            causes are ``disks, one by one`` (independent failures), ``many nodes at once`` and
            ``mistakes and attacks``. ``anything`` is their sum.
        """
        losses = {"as planned": self._analysis.planned_loss} | self._analysis.losses_by_measure
        return pd.DataFrame({"with": name, **loss.per_year, "anything": loss.total} for name, loss in losses.items())

    @property
    def _shown_frame(self) -> pd.DataFrame:
        """The rows that apply, with their labels."""
        frame = self.to_frame()
        if self._analysis.has_single_copy:
            frame = frame[frame["with"] != FASTER_REPAIR]
        return frame.assign(**{"with": frame["with"].map(partial(measure_label, self._analysis))})

    @property
    def table(self) -> TitledTable:
        """The frequency of data loss for each countermeasure, formatted for display."""
        frame = self._shown_frame.rename(columns={"with": "design", "anything": "any cause"})
        return TitledTable(
            "", frame.assign(**{cause: frame[cause].map(_frequency_text) for cause in frame.columns[1:]})
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"causes"`` has the expected losses per year from each cause, as planned.
        """
        return {"causes": LossesByCause(self, self._analysis)}

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the expected losses, with each measure and by cause.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_losses(self._shown_frame.set_index("with"), ax)


def _frequency_text(per_year: float) -> str:
    """Format a frequency briefly enough for a table cell: "every 18 years"."""
    if not 1e-9 <= per_year <= 0.5:  # not between every 2 years and every billion years
        return format_frequency(per_year)
    return f"every {format_count(float(f'{1 / per_year:.2g}'))} years"


@question("data-loss")
def data_loss(plan: ClusterDescription, mistakes: float, outages: float, restore_fails: float) -> Result:
    """Estimate the frequency of data loss. The options are those of `Plan.data_loss`."""
    _check.number(mistakes, "mistakes", hint=" of mistakes per year")
    _check.number(outages, "outages", hint=" of outages per year")
    _check.share(restore_fails, "restore_fails")
    if plan.design.placing.successors:
        return DoesNotApply(plan, "the nodes are a cache, so lost data is reloaded", instead="cold-cache")
    return DataLoss(plan, mistakes, outages, restore_fails)
