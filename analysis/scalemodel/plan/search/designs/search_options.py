"""The options of a search: those of the plan's verdict, and the search's own best design, under the one rule."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ...._planner import moves
from ...._planner.fix import Fix, Search, search_of
from ...._planner.interface import Change, Remedy
from ...._planner.moves import Move, MoveChoice
from ...._planner.rule import RECOMMENDED, roles_of
from ....display import format_count
from ...cluster_model.design.design import Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.moves import (
    CACHE_TRADEOFF,
    MORE_REPLICAS_TRADEOFF,
    ZONES_TRADEOFF,
    machine_move,
    machine_remedy,
)
from ...cluster_model.moves.tradeoffs import FEWER_REPLICAS_TRADEOFF, changes_consistency, consistency_tradeoff
from ...evaluation.evaluate import evaluate
from ...evaluation.options import Options
from ...evaluation.verdict import Verdict
from ...file.inputs.editing import BaseDescription
from ...values.as_toml import toml
from .ranking import LAST_RANK, DesignRank, design_rank

MOVES_BY_KEY = {
    "machine": moves.MACHINE_FAMILY,
    "replicas": moves.REPLICAS,
    "consistency": moves.CONSISTENCY,
    "zones": moves.ZONES,
    "regions": moves.REGIONS,
    "cache": moves.CACHE,
    "partitions": moves.PARTITIONS,
}
"""The move that a choice of a search space makes, by the last part of its key. Any other changes a setting."""

DEFAULT_TRADEOFFS = {
    moves.MACHINE_FAMILY: "another machine needs a load test",
    moves.REPLICAS: "writes and failures affect another number of replicas",
    moves.CONSISTENCY: "requests wait for another number of replicas",
    moves.ZONES: ZONES_TRADEOFF,
    moves.REGIONS: "nodes move to other regions, which changes the latency",
    moves.CACHE: CACHE_TRADEOFF,
    moves.PARTITIONS: "the data must be repartitioned",
    moves.SETTINGS: "another setting needs a load test",
}

FEWEST_NODES = MoveChoice(frozenset(), shrink=True)


def move_of(key: str) -> Move:
    """Return the move that another value for a key of a search space makes."""
    return MOVES_BY_KEY.get(key.rpartition(".")[2], moves.SETTINGS)


def design_remedies(current: Design, design: Design) -> tuple[Remedy[Any], ...]:
    """Describe what a design of a search space changes besides its nodes."""
    remedies = []
    if design.machine != current.machine and current.node.machine is not None:
        edit = machine_remedy(current, design.machine)
        remedies.append(_remedy(machine_move(current, design), design.machine, edit.tradeoff))
    if design.zones != current.zones:
        remedies.append(_remedy(moves.ZONES, f"{design.zones} zones"))
    if design.replicas != current.replicas and not design.placing.everywhere:
        tradeoff = MORE_REPLICAS_TRADEOFF if design.replicas > current.replicas else FEWER_REPLICAS_TRADEOFF
        remedies.append(_remedy(moves.REPLICAS, f"{design.replicas} replicas", tradeoff))
    if changes_consistency(current, design):
        remedies.append(_remedy(moves.CONSISTENCY, str(design.consistency), consistency_tradeoff(design)))
    if design.cache != current.cache:
        if design.cache is None:
            remedies.append(_remedy(moves.CACHE, "no cache", "the nodes serve all reads"))
        else:
            tradeoff = CACHE_TRADEOFF if current.cache is None else "the hit ratio of another size is an estimate"
            remedies.append(
                _remedy(moves.CACHE, f"a cache of {format_count(design.cache.size)} {design.cache.by}", tradeoff)
            )
    return tuple(remedies)


def key_remedies(before: Any, after: Any, values: Change) -> Iterator[Remedy[Any]]:
    """Describe the choices of a system's search space, each as it would count for its store alone."""
    for key, value in values.items():
        name = key.partition(".")[2].rpartition(".")[0]
        label = f"{key.partition('.')[2]} = {toml(value)}"
        stores = [model.members[name].design for model in (before, after) if name in model.members]
        own_remedies = design_remedies(*stores) if len(stores) == 2 else ()
        is_machine = move_of(key) == moves.MACHINE_FAMILY
        matching_remedies = [
            remedy
            for remedy in own_remedies
            if remedy.move == move_of(key) or (is_machine and remedy.label == stores[1].machine)
        ]
        if matching_remedies:
            yield replace(matching_remedies[0], label=label)
        elif len(stores) == 2 and move_of(key) == moves.SETTINGS and changes_consistency(*stores):
            yield _remedy(moves.SETTINGS, label, consistency_tradeoff(stores[1]))
        else:
            yield _remedy(move_of(key), label)


def _remedy(move: Move, label: str, tradeoff: str | None = None) -> Remedy[Any]:
    """Return a remedy that only describes a change. The keys are those of the whole proposal."""
    return Remedy(label, {}, _unchanged, DEFAULT_TRADEOFFS[move] if tradeoff is None else tradeoff, move)


def _unchanged(model: Any) -> Any:
    return model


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
        adds_cache=adds_cache(proposal.original, proposal.model),
    )


@dataclass(frozen=True, eq=False)
class PlanAdvice:
    """What the one search and its rule say about the plan of a search.

    Attributes
    ----------
    plan : Plan or SystemPlan
    choices : tuple of str
        The keys or the parts of a design that the search varies.
    includes_fixes : bool
        Whether the options of the plan's verdict compete for the search's `change`.
    """

    plan: BaseDescription
    choices: tuple[str, ...] = ()
    includes_fixes: bool = False

    @cached_property
    def verdict(self) -> Verdict[Any]:
        """The evaluation of the plan."""
        return evaluate(self.plan)

    @property
    def needs_change(self) -> bool:
        """Whether the plan misses a target, today or until its horizon."""
        return not (self.verdict.holds and self.verdict._lasts_horizon)

    @cached_property
    def fixes(self) -> list[Fix[Any]]:
        """The changes of the plan's verdict that compete with the designs of the search."""
        if not (self.includes_fixes and self.needs_change):
            return []
        search = self.verdict.search
        return list({id(fix): fix for fix in (*search.options, search.cheapest) if fix is not None}.values())

    def cheapest(self, proposal: Fix[Any] | None) -> Fix[Any] | None:
        """Return the best design of the search, or a change of the verdict if that is cheaper or alone in passing."""
        return min([proposal, *self.fixes], key=proposal_rank)

    def is_fix(self, proposal: Fix[Any] | None) -> bool:
        """Return whether a proposal comes from the verdict, and not from the search's own space."""
        return any(proposal is fix for fix in self.fixes)

    def lasts_horizon(self, proposal: Fix[Any] | None) -> bool:
        """Return False for a change that only lasts longest, where none lasts until the horizon."""
        return not self.is_fix(proposal) or self.verdict.search.lasts_horizon

    def options(self, best: Fix[Any] | None, *, for_medians: bool = True) -> Options:
        """Return the options with the best design of the search among them.

        If the plan needs a change, its verdict says which is recommended. Otherwise the rule picks between the fewest
        nodes of today's design and the best design. Without `for_medians`, those nodes are no option.
        """
        verdict = self.verdict
        search = Search[Any]()
        if self.needs_change:
            search = verdict.search
        elif for_medians:
            search = verdict._search_with(FEWEST_NODES, verdict._horizon)
        fixes = list(search.options)
        if best is not None and not any(_is_same(fix, best) for fix in fixes):
            fixes.append(best)
        if fixes and not self.needs_change:
            recommended = roles_of(fixes)[RECOMMENDED]
            fixes.sort(key=lambda fix: fix is not recommended)
        shown_search = search_of(fixes)._replace(lasts_horizon=search.lasts_horizon) if fixes else search
        options = verdict._options_of(shown_search, FEWEST_NODES, verdict._horizon)
        options.moves = self.moves
        return options

    @property
    def moves(self) -> list[str]:
        """The names of the moves that compete for the search's `change`."""
        verdict_moves = self.verdict.moves if self.includes_fixes and self.needs_change else []
        return list(dict.fromkeys([moves.NODES.name, *_move_names(self.choices), *verdict_moves]))


def _move_names(choices: Iterable[str]) -> Iterator[str]:
    for key in choices:
        move = move_of(key)
        if move == moves.MACHINE_FAMILY:
            yield from (moves.MACHINE_SIZE.name, moves.MACHINE_FAMILY.name, moves.ARCHITECTURE.name)
        else:
            yield move.name


def _is_same(fix: Fix[Any], other: Fix[Any]) -> bool:
    """Return whether two changes lead to the same plan, even if their keys are written differently."""
    if dict(fix.change) == dict(other.change):  # the designs can still differ in the partitions of a provider
        return True
    return isinstance(fix.model, ClusterModel) and fix.model.design == other.model.design
