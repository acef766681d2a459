"""The options of a search: those of the plan's verdict, and the search's own best design, under the one rule."""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ...._planner.fix import Fix, Search, on_sufficient_machines, search_of
from ...._planner.moves import ALL_MOVES, NODES, RESIZES, Move, MoveChoice
from ...._planner.rule import RECOMMENDED, roles_of
from ...cluster_model.model import ClusterModel, has_bounded_capacity
from ...evaluation.decision import Decision
from ...evaluation.evaluate import decide
from ...evaluation.options import Options
from ...evaluation.verdict_parts import lower_bound_text
from ...file.inputs.editing import BaseDescription
from .ranking import LAST_RANK, DesignRank, design_rank

FEWEST_NODES = MoveChoice(frozenset(), shrink=True)


def adds_cache(before: Any, after: Any) -> bool:
    """Return whether a changed cluster has a cache that it had not."""
    return isinstance(before, ClusterModel) and before.design.cache is None and after.design.cache is not None


def proposal_rank(proposal: Fix[Any] | None) -> DesignRank:
    """Return the rank of a proposal by its cost; without prices, by its nodes. No proposal ranks last."""
    if proposal is None:
        return LAST_RANK
    cost = proposal.sized_for.cost
    return design_rank(
        proposal.sized_for.node_count if cost is None else cost,
        is_over_budget=not proposal.is_within_budget,
        write_safety_lost=proposal._write_safety_lost,
        adds_cache=adds_cache(proposal.original, proposal.model),
    )


@dataclass(frozen=True, eq=False)
class PlanAdvice:
    """What the one search and its rule say about the plan of a search.

    Attributes
    ----------
    plan : Plan or SystemPlan
    own_moves : tuple of Move
        The kinds of move that the search space can make.
    includes_fixes : bool
        Whether the options of the plan's verdict compete for the search's `change`.
    """

    plan: BaseDescription
    own_moves: tuple[Move, ...] = ()
    includes_fixes: bool = False

    @cached_property
    def decision(self) -> Decision[Any]:
        """The figures of the evaluation, with a search that leaves nothing out."""
        return replace(decide(self.plan), is_complete=True)

    @property
    def needs_change(self) -> bool:
        """Whether the plan misses a target, today or until its horizon."""
        return not (self.decision.holds and self.decision.lasts_horizon)

    @property
    def caution(self) -> str:
        """The verdict's sentence on a lower bound. It needs a search, so a plan without a bound skips it."""
        return lower_bound_text(self.decision) if has_bounded_capacity(self.plan._model) else ""

    @cached_property
    def fixes(self) -> list[Fix[Any]]:
        """The changes of the plan's verdict that compete with the designs of the search."""
        if not self.includes_fixes:
            return []
        if not self.needs_change:
            return list(filter(self.decision.saves_money, self.decision.resizes.options))
        search = self.decision.search
        return list({id(fix): fix for fix in (*search.options, search.cheapest) if fix is not None}.values())

    def cheapest(self, proposal: Fix[Any] | None) -> Fix[Any] | None:
        """Return the best design of the search, or a change of the verdict if that is safer, cheaper or alone."""
        proposals = on_sufficient_machines([fix for fix in (proposal, *self.fixes) if fix is not None])
        return min(proposals, key=proposal_rank, default=None)

    def is_fix(self, proposal: Fix[Any] | None) -> bool:
        """Return whether a proposal comes from the verdict, and not from the search's own space."""
        return any(proposal is fix for fix in self.fixes)

    def lasts_horizon(self, proposal: Fix[Any] | None) -> bool:
        """Return False for a change that only lasts longest, where none lasts until the horizon."""
        return not self.is_fix(proposal) or self.decision.search.lasts_horizon

    def options(self, best: Fix[Any] | None, *, for_medians: bool = True, only_best: bool = False) -> Options:
        """Return the options with the best design of the search among them.

        If the plan needs a change, its verdict says which is recommended. Otherwise the rule picks between the best
        design and a smaller size of today's: its fewest nodes, or with `includes_fixes` any resize. Without
        `for_medians`, a smaller size is no option. With `only_best`, the verdict's changes are none either.
        """
        decision = self.decision
        search = Search[Any]()
        if self.needs_change and not only_best:
            search = decision.search
        elif for_medians:
            search = decision.resizes if self.includes_fixes else decision.search_with(FEWEST_NODES, decision.horizon)
        fixes = list(search.options)
        if best is not None and not any(_is_same(fix, best) for fix in fixes):
            fixes.append(best)
        if fixes and not self.needs_change:
            recommended = roles_of(fixes)[RECOMMENDED]
            fixes.sort(key=lambda fix: fix is not recommended)
        shown_search = search_of(fixes)._replace(lasts_horizon=search.lasts_horizon) if fixes else search
        options = decision.options_of(shown_search, FEWEST_NODES, decision.horizon, names_basis=False)
        options.moves = self.moves
        return options

    @property
    def moves(self) -> list[str]:
        """The names of the moves that compete for the search's `change`."""
        choice = ALL_MOVES if self.needs_change else RESIZES
        verdict_moves = self.decision.move_names(choice) if self.includes_fixes else []
        return list(dict.fromkeys([NODES.name, *(move.name for move in self.own_moves), *verdict_moves]))


def _is_same(fix: Fix[Any], other: Fix[Any]) -> bool:
    """Return whether two changes lead to the same plan, even if their keys are written differently."""
    if dict(fix.change) == dict(other.change):  # the designs can still differ in the partitions of a provider
        return True
    return isinstance(fix.model, ClusterModel) and fix.model.design == other.model.design
