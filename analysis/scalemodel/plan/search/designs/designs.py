"""The result of every search for designs."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._planner.fix import Fix
from ....display import Shown
from ...cluster_model.design.design import Design
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.options import Option, Options
from ...evaluation.system_evaluation import SystemEvaluation
from .cluster_figures import Row
from .design_report import DesignReport, report_html, report_text
from .search_result import SearchSummary, proposal_fields


class Hedge(NamedTuple):
    """The shares of the scenarios, from 0 to 1, in which all targets are met.

    Attributes
    ----------
    kept : float
        With the best design.
    confidence : float
        The required share.
    current_kept : float
        With the current cluster, at today's load.
    """

    kept: float
    confidence: float
    current_kept: float


@dataclass(frozen=True, eq=False, repr=False)
class Designs(Shown):
    """The designs that a search has found, and the change that turns the plan into the best of them.

    Attributes
    ----------
    cost : float, optional
        The cost per year of the best design. None if it is unknown, or if no design passes.
    best : Evaluation or SystemEvaluation, optional
        The evaluation of the best design, with the medians of uncertain inputs. If no design passes, `optimize`
        evaluates the closest one, and the other searches have None.
    current : Evaluation or SystemEvaluation
        The evaluation of the current design.
    hedge : Hedge, optional
        The probabilities of a search with a confidence.
    """

    cost: float | None
    best: Evaluation | SystemEvaluation | None
    current: Evaluation | SystemEvaluation
    _summary: SearchSummary
    # The rows and the report can take longer than the search, so both are built on first use.
    _find_rows: Callable[[], list[Row]]
    _write_report: Callable[[], DesignReport]
    _runners_up: tuple[Fix[Any], ...] = ()
    _progress: bool = True  # whether the members that are built on first use may show their progress
    hedge: Hedge | None = None

    @property
    def found(self) -> bool:
        """Whether a design meets all targets, including the cost and the confidence."""
        return self._summary.winner is not None

    @property
    def change(self) -> dict[str, Any]:
        """The best design as keys for `plan.replace`. Empty if the plan is already the best, or if no design passes."""
        return self._summary.change

    @property
    def changes(self) -> list[dict[str, Any]]:
        """Each Pareto-optimal design as keys for `plan.replace`. `optimize` and `explore` list only `change`."""
        if not self.found:
            return []
        return [self.change, *(dict(proposal.change) for proposal in self._runners_up)]

    @property
    def tradeoffs(self) -> list[str]:
        """The trade-offs of the best design."""
        return self._summary.tradeoffs

    @property
    def design(self) -> Design | None:
        """The cluster that `best` evaluates. None for a whole system."""
        return self.best.model.design if isinstance(self.best, Evaluation) else None

    @property
    def probability(self) -> float | None:
        """The share of the scenarios in which the best design meets all targets. None without a confidence."""
        return None if self.hedge is None else self.hedge.kept

    @property
    def options(self) -> Options:
        """The changes that meet all targets, as `Options`. The recommended one is first.

        The best design is among them. The list is empty if the search was given a `Design` and not a plan.
        """
        return self._summary.options

    @property
    def recommended(self) -> Option | None:
        """The least disruptive option. If the plan needs a change, it is the one that `evaluate` recommends."""
        return self.options.recommended

    @cached_property
    def table(self) -> pd.DataFrame:
        """The result of `to_frame`."""
        return pd.DataFrame(self._find_rows())

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each design. `optimize` has only the best design, unless it has a confidence.

        Returns
        -------
        DataFrame
            The figures are at peak load with all nodes up. An unknown figure is NaN. The columns of a cluster are:

            - Each choice of the space: ``replicas``, ``consistency``, ``zones``, ``machine`` or ``cache``.
            - ``nodes``: NaN if no number meets the targets, as are the figures. Where the plan states the nodes of
              each region, ``regions`` has them as text.
            - ``cost``: per year.
            - ``utilisation``: that of the busiest node, as a fraction.
            - ``read_p99`` and ``write_p99``: in seconds.
            - ``stale_reads``: the fraction of reads that miss a write after `Targets.stale_after` seconds.
            - ``unavailability``: the fraction of the year in which the worst key is down.
            - ``survives``, except in `pareto`: the largest failure with which all targets are met. It is
              ``"a region"``, ``"a zone"``, ``"a node"`` or ``"nothing"``, and empty if no number of nodes is enough.
            - ``broken``, except in `pareto`: the missed target in words, or empty.

            With a confidence, the columns are the choices, the ``nodes`` for the required share of the scenarios, and
            their ``cost``. Both are infinite where infeasible. The first call sizes every design, and can take minutes.

            A system has ``design`` (a name), ``nodes``, ``cost``, ``meets_targets``, ``other_changes`` (the keys
            besides node counts), and the nodes of each component. In `pareto`, it has the chosen keys, ``nodes``,
            ``cost``, ``utilisation`` (of the busiest component), ``p99`` and ``unavailability`` (each of the worst
            request), and the p99 of each request, such as ``GET / p99``.
        """
        return self.table

    @cached_property
    def _report(self) -> DesignReport:
        return self._write_report()

    @property
    def title(self) -> str:
        """The decision of the search in one line."""
        return self._report.title

    def to_dict(self) -> dict[str, Any]:
        """Return the best design, the options and the designs or the evaluation as JSON-compatible values."""
        summary = self._summary
        report = self._report
        fields = {"title": report.title, "found": self.found} | proposal_fields(summary.winner)
        if summary.caveats is not None:
            fields |= summary.caveats.input_fields(summary.doubts)
        if report.evaluation is not None:
            fields |= report.evaluation.to_dict()
        # An evaluation has a title and options of its own, which those of the search replace.
        return fields | {"title": report.title} | report.json_fields | self.options.to_dict()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the designs of `explore`, the front of `pareto`, or the share of each limit that the optimum uses.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        return self._report.plot(ax)

    def __str__(self) -> str:
        return report_text(self._report, self._summary)

    def _repr_html_(self) -> str:
        return report_html(self._report, self._summary)
