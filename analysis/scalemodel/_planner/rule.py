"""The rule that picks the recommendation: the best change of the least disruptive class that is safe and sure."""

from collections.abc import Callable, Mapping, Sequence
from typing import Protocol

from .moves import (
    ARCHITECTURE,
    CONNECTION_SETTINGS,
    DISRUPTIONS,
    HEDGE,
    HOT_KEY_CACHE,
    MACHINE_FAMILY,
    MACHINE_SIZE,
    NODES,
    POOLER_MOVE,
    QUOTA,
    UNEVEN_ZONES,
    Disruption,
    Move,
    rank_of,
)

TIE_COST_RATIO = 1.1
"""Changes of one class within this factor of its lowest hardware cost are ties."""

MIN_SHARE_SAVED = 0.05
"""Share of the hardware cost that a more disruptive change must save to be listed."""

MIN_CHANCE_TO_LEAD = 2 / 3
"""A change that passes in fewer of the hot-key placements yields to an option that fails at most half as often.

Both thresholds are assumptions.
"""

MACHINE_MOVE_NAMES = frozenset({MACHINE_SIZE.name, MACHINE_FAMILY.name, ARCHITECTURE.name})
"""The moves that replace every machine of a cluster."""

RECOMMENDED = "recommended"
CHEAPEST = "cheapest"
WEAKER = "cheaper, with weaker guarantees"
"""Roles of a change. The others are the best of a class, by the name of the class, and the names of six moves."""


class Rated(Protocol):
    """What the rule needs to know about a change that meets all targets."""

    @property
    def moves(self) -> Sequence[Move]:
        """The moves that the change combines."""

    @property
    def disruption(self) -> Disruption:
        """The highest class of the moves."""

    @property
    def hardware_cost(self) -> float | None:
        """The cost per year without traffic, or None if it is unknown."""

    @property
    def nodes(self) -> int:
        """The number of nodes."""

    @property
    def generations(self) -> int:
        """The generations by which its machines are newer than today's."""


class RatedFix(Rated, Protocol):
    """A change of a whole plan."""

    @property
    def _gives_up_guarantee(self) -> bool:
        """Whether the plan has a guarantee that the changed one lacks."""

    @property
    def _write_safety_lost(self) -> int:
        """The number of single failures that can lose acknowledged writes only with the change."""

    @property
    def chance(self) -> float | None:
        """The share of the hot-key placements in which the targets are met; None where placement plays no part."""


def roles_of[F: RatedFix](candidates: Sequence[F]) -> dict[str, F]:
    """Return the changes that are worth showing by their roles, the recommended one first. One can have several."""
    roles = _roles_keeping_writes(candidates)
    return roles and roles | {RECOMMENDED: _sure_enough(roles)}


def _sure_enough[F: RatedFix](roles: Mapping[str, F]) -> F:
    """Return the recommended change, or the least disruptive one that is clearly surer if it passes only by luck."""
    recommended = roles[RECOMMENDED]
    others = [
        fix
        for role, fix in roles.items()
        if role != CHEAPEST and fix is not recommended and fix._write_safety_lost <= recommended._write_safety_lost
    ]
    if not others or recommended.disruption == "none" or _risk(recommended) <= 1 - MIN_CHANCE_TO_LEAD:
        return recommended
    surer_fixes = [fix for fix in others if _risk(fix) <= _risk(recommended) / 2]
    return min(surer_fixes, key=lambda fix: (rank_of(fix.disruption), _expense(fix)), default=recommended)


def _risk(candidate: RatedFix) -> float:
    return 0.0 if candidate.chance is None else 1 - candidate.chance


def _roles_keeping_writes[F: RatedFix](candidates: Sequence[F]) -> dict[str, F]:
    roles = _roles_by_class(candidates)
    if len(candidates) < 2 or not roles[RECOMMENDED]._write_safety_lost:
        return roles
    safe_roles = _roles_by_class(_keeping_writes(candidates))
    if safe_roles[RECOMMENDED] is roles[RECOMMENDED]:
        return roles
    plain_roles = {role: roles[role] for role in (NODES.name, CHEAPEST) if role in roles}
    return safe_roles | plain_roles | {WEAKER: roles[RECOMMENDED]}


def _keeping_writes[F: RatedFix](candidates: Sequence[F]) -> list[F]:
    """Return the changes that keep the acknowledged writes that the plan keeps, or else come closest."""
    least_loss = min(candidate._write_safety_lost for candidate in candidates)
    return [candidate for candidate in candidates if candidate._write_safety_lost == least_loss]


def _roles_by_class[F: RatedFix](candidates: Sequence[F]) -> dict[str, F]:
    uneven_candidates = [candidate for candidate in candidates if _makes(candidate, UNEVEN_ZONES)]
    candidates = [candidate for candidate in candidates if not _makes(candidate, UNEVEN_ZONES)] or candidates
    if not candidates:
        return {}
    best_by_class = _best_by_class(candidates)
    recommended = next(iter(best_by_class.values()))
    roles = dict(best_by_class)
    if plain_candidates := [candidate for candidate in candidates if _changes_only_nodes(candidate)]:
        plain = best_of(plain_candidates)
        roles = {role: best for role, best in roles.items() if _is_worth_listing(best, recommended, plain)}
        roles[NODES.name] = plain
    for move in (HEDGE, HOT_KEY_CACHE):  # they need no hardware, so they are listed whenever they spare nodes
        makers = [candidate for candidate in candidates if _makes(candidate, move)]
        if makers and (best := best_of(makers)).nodes < roles.get(NODES.name, recommended).nodes:
            roles[move.name] = best
    pooled_candidates = [candidate for candidate in candidates if POOLER_MOVE in candidate.moves]
    if pooled_candidates and CONNECTION_SETTINGS in recommended.moves:
        roles[POOLER_MOVE.name] = best_of(pooled_candidates)
    if uneven_candidates and recommended.disruption != "migrate":
        roles[UNEVEN_ZONES.name] = uneven_candidates[0]
    rivals = [candidate for candidate in candidates if _class_of(candidate) == _class_of(recommended)]
    if recommended.moves and (larger_machine := tie_with_fewer_nodes(rivals, recommended)):
        roles[MACHINE_SIZE.name] = larger_machine
    weaker = _best_in_family(rivals)
    if weaker is not recommended and (_expense(weaker) < _expense(recommended) or weaker._write_safety_lost):
        roles[WEAKER] = weaker
    return {RECOMMENDED: recommended, **roles, CHEAPEST: min(candidates, key=_expense)}


def recommended_of[F: RatedFix](candidates: Sequence[F]) -> F:
    """Return the best change of one class, of those that keep the plan's guarantees if any does."""
    return safest_of(candidates, _best_in_family)


def safest_of[F: RatedFix](candidates: Sequence[F], choose: Callable[[Sequence[F]], F]) -> F:
    """Choose among the changes that keep the plan's guarantees, or else its acknowledged writes."""
    best = choose(candidates)
    if len(candidates) == 1 or not best._gives_up_guarantee:  # the usual case, which spares checking the others
        return best
    candidates = _keeping_writes(candidates)
    return choose([candidate for candidate in candidates if not candidate._gives_up_guarantee] or candidates)


def _best_in_family[R: Rated](candidates: Sequence[R]) -> R:
    """Return the best change. Price alone does not add another family of machines to it."""
    return best_of([one for one in candidates if not any(_adds_family(one, other) for other in candidates)])


def _adds_family(candidate: Rated, other: Rated) -> bool:
    """Return whether a change makes all moves of another, and also changes the family or architecture of a machine."""
    names, other_names = ({move.name for move in change.moves} for change in (candidate, other))
    added_names = names - other_names
    return bool(other_names and other_names < names and added_names & {MACHINE_FAMILY.name, ARCHITECTURE.name})


def best_of[R: Rated](candidates: Sequence[R]) -> R:
    """Return the best of the cheapest changes. One to another CPU architecture must itself save more than a tie."""
    best = best_tie(candidates)
    if not changes_architecture(best):
        return best
    ties = [candidate for candidate in candidates if _expense(candidate) <= TIE_COST_RATIO * _expense(best)]
    return best_tie([candidate for candidate in ties if not changes_architecture(candidate)] or [best])


def changes_architecture(candidate: Rated) -> bool:
    """Return whether a change moves to another CPU architecture."""
    return _makes(candidate, ARCHITECTURE)


def best_tie[R: Rated](candidates: Sequence[R]) -> R:
    """Return the cheapest change. A tie goes to today's machine or CPU architecture, then to fewer nodes and moves.

    Nodes are added as the load grows, whereas a larger machine is paid in full from the first shortage. The generation
    comes last, so that no machine is replaced only because a newer one exists.
    """
    return min(_ties(candidates), key=_tie_order)


def tie_with_fewer_nodes[R: Rated](candidates: Sequence[R], best: Rated) -> R | None:
    """Return the change that loses a tie only because it replaces the machines. It often lasts longer than the best."""
    ties = [
        candidate
        for candidate in _ties(candidates)
        if candidate.nodes < best.nodes
        and _machine_changes(candidate) > _machine_changes(best)
        and not changes_architecture(candidate)
    ]
    return min(ties, key=_tie_order, default=None)


def _ties[R: Rated](candidates: Sequence[R]) -> list[R]:
    lowest_expense = min(map(_expense, candidates))
    has_prices = all(candidate.hardware_cost is not None for candidate in candidates)
    max_expense = TIE_COST_RATIO * lowest_expense if has_prices else lowest_expense
    return [candidate for candidate in candidates if _expense(candidate) <= max_expense]


def _machine_changes(candidate: Rated) -> int:
    return sum(move.name in MACHINE_MOVE_NAMES for move in candidate.moves)


def _tie_order(candidate: Rated) -> tuple[bool, int, int, int, int, float]:
    return (
        changes_architecture(candidate),
        _machine_changes(candidate),
        candidate.nodes,
        len(candidate.moves),
        -candidate.generations,
        _expense(candidate),
    )


def _best_by_class[F: RatedFix](candidates: Sequence[F]) -> dict[str, F]:
    """Return the best of the lowest class, and of each higher class that costs clearly less than all below it."""
    best_by_class: dict[str, F] = {}
    for disruption in DISRUPTIONS[1:]:
        members = [candidate for candidate in candidates if _class_of(candidate) == disruption]
        if members and not best_by_class:
            best_by_class[disruption] = recommended_of(members)
        elif members and all(saves(best_of(members), milder) for milder in best_by_class.values()):
            best_by_class[disruption] = best_of(members)
    return best_by_class


def _is_worth_listing(best: Rated, recommended: Rated, plain: Rated) -> bool:
    """Return False for the best of a class that is more disruptive than nodes alone, and saves nothing against them."""
    return best is recommended or rank_of(_class_of(best)) <= rank_of(_class_of(plain)) or saves(best, plain)


def _class_of(candidate: Rated) -> Disruption:
    """Return the class in which a change competes. Keeping the plan competes with smaller sizes."""
    return "resize" if candidate.disruption == "none" else candidate.disruption


def _expense(candidate: Rated) -> float:
    """Return the hardware cost; without prices, the nodes."""
    return candidate.nodes if candidate.hardware_cost is None else candidate.hardware_cost


def saves(candidate: Rated, other: Rated) -> bool:
    """Return whether a change costs enough less than another to be worth more disruption."""
    return _expense(candidate) <= (1 - MIN_SHARE_SAVED) * _expense(other) and _expense(other) > 0


def _makes(candidate: Rated, move: Move) -> bool:
    return any(own_move.name == move.name for own_move in candidate.moves)


def _changes_only_nodes(candidate: Rated) -> bool:
    return all(move.name in (NODES.name, QUOTA.name) for move in candidate.moves)
