"""How many replicas should a request wait for?"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Shown
from ....errors import InputError
from ...cluster_model.checks.targets import optional_percentiles
from ...cluster_model.state.consistency import consistencies
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.analysis import as_planned_with
from ..answer.base_result import Result
from ..answer.figure import Figure
from ..answer.result import DoesNotApply, question
from ..answer.tables import TitledTable
from .analysis import LevelAnalysis
from .chart import draw_levels
from .idle import IdleLevels
from .levels import ConsistencyOption
from .wording import WORDING, drawbacks_text


@dataclass(frozen=True, eq=False, repr=False)
class ConsistencyChoice(Result):
    """The consistency levels that the store offers, and the fastest one that keeps the plan's guarantees.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    choices : tuple of ConsistencyOption
        The levels that are compared, starting with the plan's.
    """

    plan: ClusterDescription
    choices: tuple[ConsistencyOption, ...]

    _wording = WORDING
    consistency = Figure[str]("The recommended consistency level.")
    consistency_now = Figure[str]("The plan's consistency level.")
    read_p99 = Figure[float]("The read p99 at peak with the recommended level, in seconds.")
    write_p99 = Figure[float]("The write p99 at peak with the recommended level, in seconds.")
    stale_reads = Figure[float](
        "The fraction of the reads that are stale `targets.stale_after` after a write, with the recommended level."
    )

    @cached_property
    def _analysis(self) -> LevelAnalysis:
        return LevelAnalysis(self.plan, self._question, self.choices)

    @property
    def _numbers(self) -> Mapping[str, Any]:
        """The recommended consistency level, its latencies in seconds, and its share of stale reads."""
        analysis = self._analysis
        return {
            "consistency": analysis.best.name,
            "consistency_now": analysis.current.name,
            "read_p99": analysis.best.p99[0],
            "write_p99": analysis.best.p99[1],
            "stale_reads": analysis.best.stale,
        }

    def to_frame(self) -> pd.DataFrame:
        """Return a row for each level. Levels without a drawback come first, and then the fastest.

        Returns
        -------
        DataFrame
            The columns are ``consistency`` (the plan's level is marked "(now)"), ``read_p99_ms`` and ``write_p99_ms``
            at peak, ``stale_reads_percent``, ``replicas_of_a_new_write`` (when it is acknowledged), ``targets`` and
            ``drawback``. ``targets`` is "met", "met, less safe", "met, less available" or "missed". A p90 or p95
            with a target follows, such as ``read_p95_ms``.
        """
        percentiles = optional_percentiles(self.plan.targets)
        return pd.DataFrame(
            {
                "consistency": f"{choice.name}{' (now)' if choice is self._analysis.current else ''}",
                "read_p99_ms": 1e3 * choice.p99[0],
                "write_p99_ms": 1e3 * choice.p99[1],
                "stale_reads_percent": 100 * choice.stale,
                "replicas_of_a_new_write": choice.stored,
                "targets": self._short_verdict(choice),
                "drawback": drawbacks_text(self._analysis, choice),
                **{f"{side}_{name}_ms": 1e3 * choice._quantile(side, share) for side, name, share in percentiles},
            }
            for choice in self._analysis.ranked
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """Additional tables by name, each with `to_frame()`.

        ``"levels"`` states and draws the latency of a read from idle replicas at ONE, QUORUM and ALL.
        """
        return {"levels": IdleLevels(self.plan.design)}

    @property
    def _short_table(self) -> TitledTable:
        """The table without the drawbacks."""
        frame = self.to_frame().drop(columns="drawback")
        return TitledTable("", frame, _is_beyond_bound=self._analysis.exceeds_only_bound)

    def _short_verdict(self, level: ConsistencyOption) -> str:
        if level.missed:
            return "missed"
        if self._analysis.durability_given_up(level) or self._analysis.is_too_stale(level):
            return "met, less safe"
        return "met, less available" if self._analysis.failures_given_up(level) else "met"

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the read and write p99 of each choice.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return draw_levels(self._analysis, ax)


@question("consistency")
def consistency(plan: ClusterDescription) -> Result:
    """Compare the consistency levels that a plan's store offers."""
    design = plan.design
    is_cache = design.placing.successors
    if design.replicas == 1 or is_cache:
        return DoesNotApply(plan, "each key has a single replica", instead="replicas-and-zones")
    if design.latency.read is None:
        raise InputError("the node latency is unknown: set latency.read in the plan")
    designs = consistencies(design)
    if len(designs) == 1:
        return DoesNotApply(plan, "the store has no configurable consistency level", instead="tail-latency")
    _, *others = designs
    designs |= {name: as_planned_with(plan, designs[name]) for name in others}
    return ConsistencyChoice(
        plan, tuple(ConsistencyOption(name, level_design, plan) for name, level_design in designs.items())
    )
