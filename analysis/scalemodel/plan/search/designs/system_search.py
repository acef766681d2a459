"""Find the minimum sizes of variants of a system. A group of components is resized only if a variant affects it."""

import math
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import product
from typing import Any, NamedTuple

from ...._base.progress import steps
from ...._planner.checks import holds
from ...._planner.fix import Fix
from ...._planner.interface import Change, keys_of_remedies
from ....errors import InputError
from ....services.components import Part, System
from ...evaluation.estimates.estimate_wording import guess_note
from ...evaluation.estimates.input_variations import burst_variations
from ...evaluation.evaluate import caveats_of
from ...evaluation.system_decision import MAX_SEARCHES
from ...evaluation.system_evaluation import SystemEvaluation
from ...file.descriptions.system_description import SystemDescription, component_of, read_choices
from ...file.inputs.editing import has_value
from ...file.inputs.stated_speeds import scaled_keys
from ...forecasting.outlook import at_horizon
from ...system_model.changes import ComponentKey, key_change
from ...system_model.confirmation import confirm
from ...system_model.model import SystemModel
from ...system_model.sizes import file_key
from .ranking import DesignRank, design_rank
from .search_options import PlanAdvice
from .search_result import SHORT_LIVED_TEXT, SearchSummary, load_of, plan_estimates, propose_for_horizon

Differences = Mapping[Hashable, str | None]
"""How a variant differs from the plan. Each difference has the component that it touches, or None for all."""


class Combination(NamedTuple):
    """One value for each key of the search space.

    Attributes
    ----------
    values : mapping
    change : mapping
        The values, and more nodes where today's cannot hold them.
    system : System, optional
        With the change, under the demand of the horizon. None if there is no such system.
    differences : mapping
    problem : str
        Why there is no such system.
    """

    values: Mapping[str, Any]
    change: Change
    system: System | None
    differences: Differences
    problem: str = ""


@dataclass(frozen=True, eq=False)
class SystemSizer:
    """Sizes variants of one system, and remembers the result for each group of components."""

    _groups: dict[Hashable, Mapping[str, Part] | None] = field(default_factory=dict)

    def cheapest(self, system: System, differences: Differences) -> System | None:
        """Return the cheapest sizes that meet the targets, or the fewest nodes without prices. None if no size does."""
        parts: dict[str, Part] = {}
        for group in SystemModel(system).independent:
            group_parts = group.system.parts
            group_differences = frozenset(
                key for key, name in differences.items() if name is None or name in group_parts
            )
            if (key := (frozenset(group_parts), group_differences, system._corrections)) not in self._groups:
                minimal_group = group.minimal()  # only its parts are cached, as its states are large
                self._groups[key] = None if minimal_group is None else minimal_group.system.parts
            if (sized_parts := self._groups[key]) is None:
                return None
            parts |= sized_parts
        return replace(system, parts={name: parts[name] for name in system.parts})

    def fewest_nodes(self, system: System, differences: Differences) -> System | None:
        """Return the fewest nodes that meet the targets, whatever they cost. None if no number does."""
        if all(part.price is None for part in system.parts.values()):
            return self.cheapest(system, differences)
        unpriced_parts = {name: replace(part, price=None) for name, part in system.parts.items()}
        sized_system = self.cheapest(replace(system, parts=unpriced_parts), {**differences, "no prices": None})
        if sized_system is None:
            return None
        priced_parts = {
            name: replace(part, price=system.parts[name].price) for name, part in sized_system.parts.items()
        }
        return replace(sized_system, parts=priced_parts)

    def corrected(self, system: System, size: Callable[[System], System | None] | None = None) -> System:
        """Return a system with the corrections under which a size passes a simulation, by default its fewest nodes."""
        for _ in range(MAX_SEARCHES):
            sized_system = self.fewest_nodes(system, {}) if size is None else size(system)
            if sized_system is None:
                break
            corrections = confirm(SystemModel(sized_system)).corrections
            if corrections == system._corrections:
                break
            system = replace(system, _corrections=corrections)
        return system


@dataclass(frozen=True, eq=False)
class SystemSearch:
    """The search space of a system: each combination of some values, at its minimum size.

    Attributes
    ----------
    plan : SystemDescription
    stated_choices : mapping
        Lists of values by key. Without any, those of the plan's [explore].
    progress : bool
        Whether to show a progress bar.
    proposals : list of Fix
        Collects the designs that `best` has checked.
    """

    plan: SystemDescription
    stated_choices: Mapping[str, Any] = field(default_factory=dict)
    progress: bool = False
    sizes: SystemSizer = field(default_factory=SystemSizer)
    proposals: list[Fix[Any]] = field(default_factory=list, repr=False)

    def __post_init__(self) -> None:
        if all(combination.system is None for combination in self.combinations):
            raise InputError(f"no combination of [explore] is a valid plan: {self.combinations[0].problem}")

    @cached_property
    def choices(self) -> Mapping[str, Sequence[Any]]:
        """The values of each key."""
        return read_choices(self.plan, self.stated_choices) if self.stated_choices else self.plan._choices

    @cached_property
    def system(self) -> System:
        """The system under the demand that it is sized for, with a title that names the horizon."""
        model, horizon = at_horizon(self.plan)
        return replace(model.system, title=f"{self.plan.title}, for {horizon}") if horizon else self.plan.system

    @cached_property
    def current(self) -> SystemEvaluation:
        """The evaluation of the current system, under that demand."""
        return SystemEvaluation(self.system)

    @property
    def current_choices(self) -> dict[str, Any]:
        """The plan's own value of each key of the search space."""
        return {key: self.plan.value(key) for key in self.choices}

    def evaluation_of(self, proposal: Fix[Any], summary: SearchSummary) -> SystemEvaluation:
        """Return the evaluation of the best design, under the demand that it is sized for."""
        system = replace(proposal.sized_for.system, title=self.system.title)
        return SystemEvaluation(
            system,
            _origin=summary.caveats,
            _stated=self.plan._stated_value,
            _plan_estimates=plan_estimates(self.plan, proposal),
        )

    @cached_property
    def combinations(self) -> list[Combination]:
        """All combinations of the choices. Without choices, the only one is the plan."""
        if not self.choices:
            return [Combination(values={}, change={}, system=self.system, differences={})]
        return [self._combination(dict(zip(self.choices, row, strict=True))) for row in product(*self.choices.values())]

    def each_combination(self) -> Iterator[Combination]:
        """Yield the combinations, and show the progress."""
        return steps(self.combinations, "Sizing designs", shown=self.progress)

    def _combination(self, values: Mapping[str, Any]) -> Combination:
        change = {key: value for key, value in values.items() if not has_value(self.plan, key, value)}
        differences: Differences = {(key, repr(value)): component_of(self.plan, key) for key, value in change.items()}
        problem = ""
        for keys in (change, change | self._more_nodes(change)):
            try:
                plan, moved_speeds, _ = self.plan._changed(keys)
                system = at_horizon(plan)[0].system
            except InputError as error:
                problem = problem or str(error)
            else:
                return Combination(
                    values=values,
                    change=keys | scaled_keys(moved_speeds),
                    system=replace(system, title=self.system.title),
                    differences=differences,
                )
        return Combination(values=values, change=change, system=None, differences=differences, problem=problem)

    def _more_nodes(self, change: Change) -> dict[str, int]:
        """Return node counts that can hold the chosen replicas in the chosen zones and regions."""
        nodes: dict[str, int] = {}
        for key, value in change.items():
            if key.rpartition(".")[2] in ("replicas", "zones", "regions"):
                part = self.plan.system.parts[component_of(self.plan, key)]
                if isinstance(value, int):
                    node_factor = value
                elif isinstance(value, list):
                    node_factor = len(value)
                else:
                    node_factor = 1
                nodes[file_key(part, "nodes")] = nodes.get(file_key(part, "nodes"), part.nodes) * node_factor
        return nodes

    def smallest(self, combination: Combination, objective: str = "cost") -> System | None:
        """Return a combination at its lowest "cost" or with its fewest "nodes". None if no size meets the targets."""
        if combination.system is None:
            return None
        size_system = self.sizes.cheapest if objective == "cost" else self.sizes.fewest_nodes
        system = size_system(combination.system, combination.differences)
        if system is None or not (model := SystemModel(system))._write_safety_lost(self.current._decision.planned):
            return system
        return model._with_guarantees_of(self.current._decision.planned).system

    def smallest_confirmed(self, combination: Combination, objective: str = "cost") -> System | None:
        """Return the `smallest` size of a combination that also passes a simulation."""

        def size(system: System) -> System | None:
            return self.smallest(combination._replace(system=system), objective)

        return combination.system and size(self.sizes.corrected(combination.system, size))

    def propose(self, combination: Combination, sized_system: System) -> Fix[Any] | None:
        """Return a sized combination as a proposal, or None if it does not pass the checks."""
        assert combination.system is not None
        change = {**combination.change, **SystemModel(sized_system).resized(SystemModel(combination.system))}
        current_nodes = {file_key(part, "nodes"): part.nodes for part in self.plan.system.parts.values()}
        proposal = propose_for_horizon(
            self.plan,
            {key: value for key, value in change.items() if key not in current_nodes or current_nodes[key] != value},
        )
        if proposal is None:
            return None
        remedies = (
            key_change(self._keys[key], proposal.model, self.plan.value(key), value)
            for key, value in combination.values.items()
            if key in combination.change
        )
        return replace(proposal, remedies=tuple(remedies))

    @cached_property
    def _keys(self) -> dict[str, ComponentKey]:
        return {key: ComponentKey(self.plan._model, component_of(self.plan, key), key) for key in self.choices}

    @cached_property
    def _advice_by_objective(self) -> dict[str, PlanAdvice]:
        own_moves = tuple(move for key in self._keys.values() for move in key.moves)
        return {
            "cost": PlanAdvice(self.plan, own_moves, includes_fixes=not self.choices),
            "nodes": PlanAdvice(self.plan, own_moves),
        }

    def summary(self, proposal: Fix[Any] | None, objective: str = "cost", horizon: str = "") -> SearchSummary:
        """Return a proposal with the options of the plan."""
        advice = self._advice_by_objective[objective]
        notes = () if advice.lasts_horizon(proposal) else (f"{SHORT_LIVED_TEXT}This one lasts longest.",)
        load = load_of(self.plan, lasts_horizon=advice.lasts_horizon(proposal))
        return SearchSummary(
            proposal=proposal,
            horizon=horizon,
            notes=(*notes, *(guess_note(guess).text for guess in burst_variations(self.plan._timeline))),
            find_options=advice.options,
            load=load,
            rivals=tuple(self.proposals),
            caveats=caveats_of(self.plan),
            objective=objective,
            caution=advice.caution,
        )

    def best(self, objective: str = "cost") -> Fix[Any] | None:
        """Return the best design within the cost target, or else the best that meets the other targets.

        Nodes are minimised where a component has no price. Without choices, the options of the plan's verdict compete
        for the lowest cost too.
        """
        sized_combinations = [
            (combination, self.smallest(combination, objective)) for combination in self.each_combination()
        ]
        feasible_models = [
            (combination, SystemModel(system)) for combination, system in sized_combinations if system is not None
        ]
        minimises_cost = objective == "cost" and all(model.cost is not None for _, model in feasible_models)

        def rank(entry: tuple[Combination, SystemModel]) -> DesignRank:
            combination, model = entry
            over_budget = model.priced_cost > (self.system.cost or math.inf)
            figures = model.priced_cost, float(nodes_of(model.system))
            objective_value, tie_breaker = figures if minimises_cost else figures[::-1]
            return design_rank(objective_value, tie_breaker, len(combination.change), is_over_budget=over_budget)

        ranked_models = sorted(feasible_models, key=rank)
        for _ in ranked_models[1:]:  # a simulation can enlarge the first design, so that another takes its place
            combination = ranked_models[0][0]
            if (system := self.smallest_confirmed(combination, objective)) is not None:
                ranked_models[0] = combination, SystemModel(system)
                ranked_models.sort(key=rank)
            if ranked_models[0][0] is combination:
                break
        proposals = (self.propose(combination, model.system) for combination, model in ranked_models)
        rivals: list[Fix[Any]] = []
        for proposal in filter(None, proposals):
            rivals += filter(None, [proposal, self._in_safer_zones(proposal)])
            if not rivals[-1]._write_safety_lost:
                break
        self.proposals.extend(rivals)
        best = min(rivals, key=lambda rival: (not rival.is_within_budget, rival._write_safety_lost), default=None)
        return self._advice_by_objective[objective].cheapest(best)

    def _in_safer_zones(self, proposal: Fix[Any]) -> Fix[Any] | None:
        """Return a proposal with the zones that keep its writes. None if it needs none, or the space lists them."""
        safeguards = proposal.model._write_safeguards(proposal.original) if proposal._write_safety_lost else ()
        change = keys_of_remedies(safeguards)
        if not change or change.keys() & self.choices.keys():
            return None
        safer_proposal = propose_for_horizon(self.plan, {**proposal.change, **change})
        return safer_proposal and replace(safer_proposal, remedies=(*proposal.remedies, *safeguards))

    def meets_targets(self, system: System) -> bool:
        """Return whether a system meets the targets of the plan, whichever targets it was sized for."""
        model = SystemModel(self.with_targets(system))
        if model.priced_cost > (self.system.cost or math.inf) or not all(map(holds, model.independent)):
            return False
        return confirm(model).corrections == system._corrections

    def with_targets(self, system: System) -> System:
        """Return the components of a system with the requests and the targets of the plan."""
        return replace(self.system, parts=system.parts, _corrections=system._corrections)


def nodes_of(system: System) -> int:
    """Return the nodes of all components except managed services."""
    return sum(part.nodes for part in system.parts.values() if not part.hosted)
