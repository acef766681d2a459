"""The base classes of the analyses. An analysis has the figures and the choices of a question, and no sentences."""

import math
from abc import abstractmethod
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, ClassVar, cast

from ...._base.progress import Watched
from ...._planner.fix import Fix
from ...._planner.moves import NODES, KeyChange, Move
from ...cluster_model.checks.situations import ClusterSituation
from ...cluster_model.design.design import Cache, Design
from ...cluster_model.guesses import GUESSES
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.plan_keys import design_keys
from ...cluster_model.state.state import Model, State, state_at_peak
from ...cluster_model.state.uncertain_defaults import Variation
from ...cluster_model.wording.wording import first_broken
from ...evaluation.cluster_decision import ClusterDecision
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.estimates.estimates import Estimate, shortfall
from ...evaluation.options import Options
from ...file.descriptions.cluster_description import ClusterDescription
from .subject_search import holds_with, options_of, ranked_fixes, shared_evaluation, sized_until, suggested_fix
from .used_defaults import concerns, used_guesses

FALLS_SHORT = "the changed plan misses its targets"


@dataclass(frozen=True, eq=False, repr=False)
class Analysis(Watched):
    """What every question knows about its plan. Each figure is computed on first use.

    Attributes
    ----------
    plan : Plan
        The plan that the answer is for.
    question : str
        The name on the command line, which selects the targets and the defaults that concern the question.
    """

    plan: ClusterDescription
    question: str

    @cached_property
    def evaluation(self) -> Evaluation:
        """The evaluation of the plan."""
        return cast(Evaluation, shared_evaluation(self.plan))

    @property
    def decision(self) -> ClusterDecision:
        """The figures of the evaluation."""
        return self.evaluation._decision

    @property
    def states(self) -> Mapping[ClusterSituation, State]:
        """The cluster in each situation of its evaluation."""
        return self.decision.states

    @cached_property
    def peak(self) -> State:
        """The cluster at its peak, with all nodes up."""
        return state_at_peak(Model(self.plan.design, self.plan.workload))

    @property
    def exceeds_only_bound(self) -> bool:
        """Whether some situations exceed a lower bound of the capacity, and none exceeds a real limit."""
        if not self.plan.design.node.has_lower_bound:
            return False
        exceeded = [state for state in self.states.values() if 1 <= state.utilisation.median < math.inf]
        return bool(exceeded) and all(state.is_beyond_bound for state in exceeded)

    # ---- the change

    @property
    def proposed_fix(self) -> Fix[ClusterModel] | None:
        """The change that this question itself proposes. With it, the plan meets all targets."""
        return None

    @property
    def fix(self) -> Fix[Any] | None:
        """The change that the answer returns, which may be that of the verdict."""
        return None

    @property
    def options(self) -> Options:
        """The changes that are worth a look, the recommended one first."""
        return self.decision.options

    @property
    def moves(self) -> list[str]:
        """The kinds of change that the question tries, such as adding nodes."""
        return self.decision.moves

    @property
    def misses_own_target(self) -> bool:
        """Whether the plan misses a target on the subject of this question."""
        return not self.decision.holds and concerns(self.question, self.decision.missed)

    @property
    def misses_only_other_targets(self) -> bool:
        """Whether the plan fails for a reason that this question is not about."""
        return not (self.decision.holds or self.misses_own_target)

    # ---- what the answer rests on

    @property
    def shows_size(self) -> bool:
        """Whether the answer states a size that meets all targets, and so depends on all defaults."""
        return self.fix is not None

    @property
    def caches(self) -> tuple[Cache | None, ...]:
        """The caches on whose hit ratio the answer rests."""
        return ()

    @property
    def own_variations(self) -> list[Variation[Any]]:
        """The plan's uncertain defaults for which this question always tries other values."""
        return [guess for guess in self.decision.variations if self.question in GUESSES[guess.name].questions]

    @property
    def used_variations(self) -> list[Variation[Any]]:
        """The uncertain defaults that set the figures of this question."""
        return [*self.own_variations, *used_guesses(self.question, self.decision.variations)]


class SubjectAnalysis(Analysis):
    """An analysis that can propose a change on its own subject, such as a cache or another consistency level.

    `checked_fix` verifies that the plan meets all targets with the change. Without such a change, the answer falls back
    on the fix of the plan's overall evaluation (the verdict).
    """

    suggested_moves: ClassVar[tuple[Move, ...]] = ()
    """The kinds of change that the question suggests, besides another node count."""

    def keys_of(self, design: Design) -> dict[str, Any]:
        """Return the settings that turn the plan's design into `design`."""
        return design_keys(self.plan.design, design, self.plan.value, sizes_first=True, keep_quorum=True)

    def checked_fix(self, suggestion: KeyChange, *, add_nodes: bool = False) -> Fix[ClusterModel] | None:
        """Return a suggestion with the nodes that it needs until the horizon, if the plan then meets all targets."""
        known_fixes = self.decision.search.options if self.misses_own_target else ()
        return suggested_fix(self.plan, self.decision, suggestion, known_fixes, add_nodes=add_nodes)

    @cached_property
    def verdict_fix(self) -> Fix[ClusterModel] | None:
        """The `fix` of the verdict for missed targets: nodes alone if they are enough."""
        fix = None if self.decision.holds else self.decision.fix
        return fix if fix is not None and holds_with(self.plan, fix.change) else None

    @property
    def fix(self) -> Fix[Any] | None:
        """The question's own change, or else that of the verdict."""
        return self.proposed_fix or self.verdict_fix

    @property
    def proposed_fix_is_optional(self) -> bool:
        """Whether the question's own change is disruptive, and only saves money."""
        return False

    @cached_property
    def ranked_fixes(self) -> list[Fix[Any]]:
        """The changes that the answer lists, the recommended one first."""
        return ranked_fixes(self.decision, self.proposed_fix, is_optional=self.proposed_fix_is_optional)

    @property
    def proposed_fix_is_recommended(self) -> bool:
        """Whether the question has a change, and no other is ranked before it."""
        return self.proposed_fix is not None and self.proposed_fix.change == self.ranked_fixes[0].change

    @cached_property
    def options(self) -> Options:
        """The recommended option, then the question's own change and nodes alone if these differ from it."""
        return options_of(self.decision, self.ranked_fixes, self.moves)

    @property
    def moves(self) -> list[str]:
        """The kinds of change that the question tries."""
        return [move.name for move in (NODES, *self.suggested_moves)]

    @property
    def resized_design(self) -> Design | None:
        """The design of the question's own change, if that has another number of nodes."""
        current = self.plan.design
        provider_sets_node_count = current.splits
        if self.proposed_fix is None or provider_sets_node_count:
            return None
        proposed = self.proposed_fix.model.design
        return None if proposed.nodes == current.nodes else proposed

    @cached_property
    def sized_until(self) -> int | None:
        """The month of the forecast whose load the question's own change must serve. None for today's load."""
        return None if self.proposed_fix is None else sized_until(self.decision, self.proposed_fix)

    @property
    def shows_size(self) -> bool:
        """Whether the answer states a size that meets all targets, and so depends on all defaults."""
        if self.proposed_fix is not None:
            return self.resized_design is not None
        return self.misses_own_target and self.fix is not None  # the answer then repeats the verdict's fix

    def shortfalls_of_proposed_fix(self) -> Iterator[Estimate]:
        """Yield the uncertain defaults that, at their worst value, make the proposed change miss a target."""
        assert self.proposed_fix is not None
        changed_design = self.decision.trial(
            self.proposed_fix.sized_for, self.proposed_fix.change, is_grown=self.sized_until is not None
        )
        for default in self.decision.relevant_variations:
            if estimate := shortfall(default, changed_design, outcome=FALLS_SHORT, decides="answer"):
                yield estimate


class ChoiceAnalysis[Choice](SubjectAnalysis):
    """The analysis of a question that picks one of several choices, and proposes the change that leads to it."""

    @property
    @abstractmethod
    def _choice_and_fix(self) -> tuple[Choice, Fix[ClusterModel] | None]:
        """The results of `best` and `proposed_fix`, which one search finds."""

    @property
    def best(self) -> Choice:
        """The recommended choice, or else the one that the answer discusses."""
        return self._choice_and_fix[0]

    @property
    def proposed_fix(self) -> Fix[ClusterModel] | None:
        """The change that applies the recommended choice, or None if no change is recommended."""
        return self._choice_and_fix[1]


class WholePlanAnalysis(SubjectAnalysis):
    """An analysis that is about all targets, and so has the options of the verdict."""

    @cached_property
    def options(self) -> Options:
        """The options of the verdict."""
        return self.decision.options

    @property
    def moves(self) -> list[str]:
        """The kinds of change that the verdict tries."""
        return self.decision.moves


def first_missed_target(plan: ClusterDescription, design: Design) -> str:
    """Describe the first target that the plan misses with a design. The text is empty if all targets are met."""
    missed_target = first_broken(design, plan.workload, plan.targets)
    return "" if missed_target is None else missed_target.words


def as_planned_with(plan: ClusterDescription, design: Design) -> Design:
    """Return a design as the changed plan has it. A provider's partitions follow from the other settings."""
    if not design.splits:
        return design
    return plan._varied(design_keys(plan.design, design, plan.value, sizes_first=True, keep_quorum=True)).design


def missed_target_cell(plan: ClusterDescription, design: Design) -> dict[str, str]:
    """Return the cell that marks a row of a table, if the plan misses a target with the row's design."""
    return {"missed target": first_missed_target(plan, design) or "none"}
