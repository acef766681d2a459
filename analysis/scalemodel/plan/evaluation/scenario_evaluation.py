"""The evaluation of a cluster that must meet its targets in a share of the scenarios of its uncertain inputs."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property

from ...display import format_share
from ..file.descriptions.cluster_description import ClusterDescription
from ..forecasting.wording import summary
from ..wording.text import joined
from .cluster_evaluation import Evaluation
from .display.wording import fix_paragraphs, horizon_text
from .scenario_decision import ScenarioDecision
from .scenarios.odds import Odds


@dataclass(frozen=True, eq=False, repr=False, kw_only=True)
class ScenarioEvaluation(Evaluation):
    """The evaluation of a plan with uncertain inputs."""

    _kept: float
    _adverse: Mapping[str, float]
    _plan: ClusterDescription
    _evaluate: Callable[[ClusterDescription], Evaluation]

    _has_scenarios = True

    @cached_property
    def _decision(self) -> ScenarioDecision:
        return ScenarioDecision(
            **vars(super()._decision),
            plan=self._plan,
            kept=self._kept,
            adverse=self._adverse,
            decide=lambda plan: self._evaluate(plan)._decision,
        )

    @property
    def scenarios(self) -> Odds:
        """The simulated scenarios."""
        return self._decision.scenarios

    @cached_property
    def _finding(self) -> str:
        """The share of the scenarios in which all targets are met, and what fails with the medians."""
        decision = self._decision
        digits = 3 if abs(self._kept - decision.confidence) < 0.01 else 2
        met_clause = f"All targets are met in {format_share(self._kept, digits)} of the scenarios"
        if self.holds:
            return joined(
                f"{met_clause}.",
                "" if decision.outlook is None or not decision.outlook.grows else summary(decision.outlook),
            )
        if decision.is_only_overdue:
            return super()._finding
        miss = decision.largest_miss
        median_failure_text = decision.words.failure(miss) if miss else ""
        return joined(median_failure_text, f"{met_clause}, but the plan requires {format_share(decision.confidence)}.")

    @cached_property
    def _advice(self) -> list[str]:
        decision = self._decision
        confidence = format_share(decision.confidence)
        if decision.fix is None and decision.search.over_budget is None:
            return [] if self.holds else [f"No number of nodes is enough in {confidence} of the scenarios."]
        head = f"Enough in {confidence} of the scenarios" if self.holds else ""
        paragraphs = fix_paragraphs(decision.words, self._planned, decision.search, head)
        return [joined(*paragraphs, horizon_text(decision.search, decision.period(decision.horizon)))]
