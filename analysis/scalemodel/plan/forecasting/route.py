"""The designs on the way from today's plan to the recommended option. Each change arrives when it is first needed."""

from bisect import bisect_left
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ..._planner.checks import holds, without_cost
from ..._planner.fix import Fix, Rebuild, Search
from ..._planner.interface import Remedy, keys_of_remedies
from ..._planner.moves import ALL_MOVES, NODES, QUOTA, VOLUME, MoveChoice
from ..._planner.sizing import resize
from ...errors import InputError
from .adapters import growing
from .models import GrowingModel

MAX_REREADINGS = 3
"""Times that a resized plan is read and resized again, because its defaults can depend on its size."""

MONTHS_NEAR_END = 3

Grow = Callable[[GrowingModel], GrowingModel]
"""Puts a design under the demand of a month."""


class Adviser(NamedTuple):
    """What a forecast takes from the evaluation of its plan.

    Attributes
    ----------
    search : callable
        Returns the options for the horizon.
    rebuild : callable, optional
        Reads the plan with other values.
    with_context : callable
        Adds the keys that a change of a measured system needs.
    choice : MoveChoice
        The moves and machines that the plan allows.
    """

    search: Callable[[], Search[Any]]
    rebuild: Rebuild[Any] | None
    with_context: Callable[[Fix[Any]], Fix[Any]]
    choice: MoveChoice = ALL_MOVES


@dataclass(frozen=True, eq=False)
class UpgradePath:
    """The recommended options of successive planning periods, and the designs between them.

    Every design is a `Fix` of today's plan under today's demand. Without `recommend`, only sizes change.

    Attributes
    ----------
    today : GrowingModel
    rebuild : callable, optional
        Reads the plan with other values.
    recommend : callable, optional
        Returns the change that a design needs for a period, or None if it needs none or none is found.
    last_months : sequence of int
        The last month of each period.
    """

    today: GrowingModel
    rebuild: Rebuild[Any] | None = None
    recommend: Callable[[Fix[Any], int], Fix[Any] | None] | None = None
    last_months: Sequence[int] = ()
    _goals: list[Fix[Any]] = field(default_factory=list, repr=False)

    def goal(self, month: int) -> Fix[Any]:
        """Return the design that is recommended for the period of a month. It builds on that of the period before."""
        period = bisect_left(self.last_months, month)
        while len(self._goals) <= period:
            start = self._goals[-1] if self._goals else Fix(self.today, self.today, {})
            fix = None if self.recommend is None else self.recommend(start, len(self._goals))
            if fix is not None:
                remedies = _latest([*start.remedies, *fix.remedies])
                start = replace(
                    start, model=growing(fix.model), change={**start.change, **fix.change}, remedies=remedies
                )
            self._goals.append(start)
        return self._goals[period]

    def next_design(self, current: Fix[Any], month: int, grow: Grow) -> Fix[Any] | None:
        """Return the least change towards the goal that meets all targets except the cost. None if none does.

        The last month of a period can end after the horizon, and paths in which different limits are reached add up.
        So where the goal falls short near the end of its period, the next period's goal is tried.
        """
        design = self._towards(self.goal(month), current, grow)
        later_month = month + MONTHS_NEAR_END
        if design is None and self.recommend is not None and self.goal(later_month) is not self.goal(month):
            return self._towards(self.goal(later_month), current, grow)
        return design

    def _towards(self, goal: Fix[Any], current: Fix[Any], grow: Grow) -> Fix[Any] | None:
        pending_remedies = [remedy for remedy in goal.remedies if not _is_applied(remedy, current)]
        resized_design = self._sized(current, grow)
        if _adds_nodes_without(pending_remedies, current, resized_design) or (
            pending_remedies and _risks_writes(resized_design, goal)
        ):
            resized_design = None
        if volume_design := self._with_volumes_first(current, pending_remedies, resized_design, grow):
            return volume_design
        if resized_design is not None and (not pending_remedies or has_at_most(resized_design, goal.model.nodes)):
            return resized_design
        if not pending_remedies:
            return self._sized(goal, grow) if goal.change else None
        design = self._sized(self._with_remedies(current, pending_remedies), grow)
        if design is None:
            return self._sized(goal, grow) or resized_design
        max_nodes = {name: max(nodes, design.model.nodes[name]) for name, nodes in goal.model.nodes.items()}
        for remedy in pending_remedies:  # postpone each change that this month can do without
            other_remedies = [other for other in pending_remedies if other is not remedy]
            if not other_remedies or remedy.move == QUOTA or _equips_new_machine(remedy, other_remedies):
                continue
            trial = self._sized(self._with_remedies(current, other_remedies), grow)
            if _adds_nodes_without([remedy], current, trial) or _risks_writes(trial, goal):
                continue
            if trial is not None and has_at_most(trial, max_nodes):
                design = trial
                pending_remedies = other_remedies
        return design

    def _with_volumes_first(
        self, current: Fix[Any], remedies: Sequence[Remedy[Any]], resized_design: Fix[Any] | None, grow: Grow
    ) -> Fix[Any] | None:
        """Return the design with the volumes of the goal, if these are all that it lacks and cost less than nodes."""
        if resized_design is None or resized_design is current or {remedy.move for remedy in remedies} != {VOLUME}:
            return None
        design = self._sized(self._with_remedies(current, remedies), grow)
        is_cheaper = design is not None and (design.model.cost or 0.0) < (resized_design.model.cost or 0.0)
        return design if is_cheaper else None

    def _with_remedies(self, current: Fix[Any], remedies: Sequence[Remedy[Any]]) -> Fix[Any] | None:
        """Return a design with more remedies and the same sizes, or None if no such design can exist."""
        change = {**current.change, **keys_of_remedies(remedies)}
        model = current.model
        try:
            if self.rebuild is not None:
                model = self.rebuild(change)
            else:
                for remedy in remedies:
                    model = remedy.apply(model)
        except InputError:
            return None
        return replace(current, model=growing(model), change=change, remedies=_latest([*current.remedies, *remedies]))

    def _sized(self, design: Fix[Any] | None, grow: Grow) -> Fix[Any] | None:
        """Return a design with the sizes that a demand needs, as its plan will be read. None if no size is enough."""
        for _ in range(MAX_REREADINGS):
            if design is None:
                return None
            grown_model = grow(design.model)
            if holds(grown_model, without_cost(grown_model)):
                return design
            sizing = resize(grown_model)
            if sizing.blocked:
                return None
            model = design.model.sized_like(sizing.model)
            change = {**design.change, **model.resized(design.model)}
            resized_design = replace(design, model=model, change=change)
            if self.rebuild is None or change == design.change:
                return resized_design
            design = self._with_remedies(resized_design, ())
        return None


def _risks_writes(design: Fix[Any] | None, goal: Fix[Any]) -> bool:
    """Return whether a design on the way can lose acknowledged writes that both the plan and the goal keep."""
    return design is not None and design._write_safety_lost > goal._write_safety_lost


def leads_to(design: Fix[Any], goal: Fix[Any]) -> bool:
    """Return whether a design has only a part of the nodes and the remedies of a goal."""
    return has_at_most(design, goal.model.nodes) and all(_is_applied(remedy, goal) for remedy in design.remedies)


def _latest(remedies: Sequence[Remedy[Any]]) -> tuple[Remedy[Any], ...]:
    """Leave out each remedy whose keys later ones all set again, such as the first of two machines."""
    return tuple(
        remedy
        for index, remedy in enumerate(remedies, 1)
        if not remedy.change or not remedy.change.keys() <= keys_of_remedies(remedies[index:]).keys()
    )


def _equips_new_machine(remedy: Remedy[Any], other_remedies: Sequence[Remedy[Any]]) -> bool:
    """Return whether a remedy sets the speed of a new machine's volume. Without it, a default would be assumed."""
    tables = [key.rpartition(".")[0] for key in remedy.change if key.endswith((".iops", ".disk_bandwidth"))]
    return any(f"{table}.machine" in keys_of_remedies(other_remedies) for table in tables)


def _adds_nodes_without(remedies: Sequence[Remedy[Any]], current: Fix[Any], design: Fix[Any] | None) -> bool:
    """Return whether a design gains nodes before a remedy that they need: a zone, a quota or a sufficient machine."""
    changes_machine = any(key.endswith(".machine") for key in keys_of_remedies(remedies))
    if changes_machine and design is not None and design.model._adds_undersized_nodes(current.model):
        return True
    places_nodes = any(remedy.move in (NODES, QUOTA) for remedy in remedies)
    return places_nodes and design is not None and not has_at_most(design, current.model.nodes)


def _is_applied(remedy: Remedy[Any], design: Fix[Any]) -> bool:
    return not remedy.change or any(remedy is applied_remedy for applied_remedy in design.remedies)


def has_at_most(design: Fix[Any], max_nodes: Mapping[str, int]) -> bool:
    """Return whether no component of a design has more than some nodes."""
    return all(nodes <= max_nodes[name] for name, nodes in design.model.nodes.items())
