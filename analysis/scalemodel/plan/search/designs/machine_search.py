"""The best machines of a cloud for a plan, and what limits each design."""

import math
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ...._base import check as _check
from ...._base.lazy import pd
from ...._base.terminal import wrap
from ...._planner.checks import missed_checks, without_cost
from ....display import Shown, format_share
from ....errors import InputError
from ...cluster_model.checks.targets import MEASURES
from ...cluster_model.design.design import Design
from ...cluster_model.design.machine_choice import candidate_machines, is_suitable
from ...cluster_model.design.search_space import Space
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.changes import LOCAL_DISK_TRADEOFF, MOVES_BY_SETTING, design_changes, machine_tradeoff
from ...cluster_model.moves.machines import can_change_machine, hardware_cost, has_known_limits, within_advised_fill
from ...cluster_model.moves.moves import machine_change
from ...cluster_model.moves.screen import Objective, Screen
from ...cluster_model.moves.sizes import min_valid_size
from ...cluster_model.state.state import Model
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.evaluate import evaluate
from ...evaluation.figures import amount, cost_scope_note
from ...file.descriptions.plan_type import cluster_plan
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon
from ...values.text import counted, listed, money
from .cluster_figures import design_table
from .cluster_search import ClusterSearch, candidates
from .search_options import PlanAdvice
from .search_result import SearchResult, SearchSummary, propose_for_horizon, sized_period

DESIGNS_SHOWN = 3

MAX_PREFERRED_NODES = 100
"""A machine type that needs more nodes than this, and more than today, is shown only if too few others fit."""

SAME_COST_RATIO = 1.01
"""Designs within this factor of the lowest cost count as equally cheap, and the one with the fewest nodes wins."""

MINIMUM_SIZE_LABEL = "minimum cluster size"


class MachineChoice(NamedTuple):
    """A design on one machine: the keys that put it into the plan, and what keeps it from being smaller."""

    evaluation: Evaluation
    change: dict[str, Any]
    limited_by: str
    tradeoff: str = ""

    @property
    def row(self) -> dict[str, Any]:
        """The design as JSON-compatible values."""
        model = self.evaluation.model
        busiest_utilisation = max(
            state.utilisation.median for _, state in self.evaluation._decision.planned.binding_states
        )
        return {
            "machine": model.design.machine,
            "nodes": model.design.nodes,
            "cost": model.cost,
            "hardware_cost": hardware_cost(model),
            "limited_by": self.limited_by,
            "busiest_utilisation": busiest_utilisation,
            "fullest_disk": model.fullest_disk,
            "change": self.change,
            "tradeoffs": [self.tradeoff] if self.tradeoff else [],
        }


@dataclass(frozen=True, eq=False, repr=False)
class BestMachines(SearchResult, Shown):
    """The best designs on the machines of a cloud, the best first, beside the current plan."""

    choices: tuple[MachineChoice, ...] = field(repr=False)
    current: Evaluation = field(repr=False)
    objective: str
    horizon: str = ""
    medians: str = ""
    _search_summary: SearchSummary = field(default_factory=SearchSummary, repr=False)

    @property
    def title(self) -> str:
        """The best design and its cost."""
        if not self.choices:
            return "No machine meets all targets with any number of nodes. Run `scalemodel evaluate` to see the cause"
        best = self.choices[0].evaluation
        criterion = "Fewest nodes" if self.objective == "nodes" else "Cheapest"
        if self.horizon:
            criterion += f" for {self.horizon}"
        design = best.model.design
        return f"{criterion}: {counted(design.nodes, 'node')} of {design.machine}, {amount(best.cost, best)}"

    @property
    def _chosen_evaluation(self) -> Evaluation:
        return self.choices[0].evaluation if self.choices else self.current

    def _repr_html_(self) -> str:
        return super()._repr_html_() + self._warnings_html

    def to_frame(self) -> "pd.DataFrame":
        """Return one row for each design."""
        return pd.DataFrame([choice.row for choice in self.choices])

    def to_dict(self) -> dict[str, Any]:
        """Return the evaluation of the best design, or of today's if there is none, and the rows of all designs."""
        change = self.choices[0].change if self.choices else {}
        return self._chosen_evaluation.to_dict() | {
            "title": self.title,
            "found": bool(self.choices),
            "change": change,
            "tradeoffs": self.choices[0].row["tradeoffs"] if self.choices else [],
            "designs": [choice.row for choice in self.choices],
            **self.options.to_dict(),
        }

    def __str__(self) -> str:
        if not self.choices:
            return "\n".join(map(wrap, [self.title, *self._warning_texts]))
        best = self.choices[0]
        current_model = self.current.model
        rows = [choice.row for choice in self.choices]
        currency = best.evaluation._decision.words.currency
        table = {
            "machine": [row["machine"] for row in rows],
            "nodes": [f"{row['nodes']:,}" for row in rows],
            "hardware": [money(row["hardware_cost"], currency) for row in rows],
            "total": [money(row["cost"], currency) for row in rows],
            "utilisation": [format_share(round(row["busiest_utilisation"], 2)) for row in rows],
            "limited by": [row["limited_by"] for row in rows],
        }
        size = f"{counted(current_model.design.nodes, 'node')} of {current_model.design.machine}"
        verdict_verb = "meets" if self.current.holds else "misses"
        current_text = f"The current design ({size}, {amount(current_model.cost, self.current)})"
        notes = (
            "Costs are per year, at today's load. Hardware means nodes and volumes.",
            f"{current_text} {verdict_verb} its targets.",
            "" if best.tradeoff else _local_disk_note(self.choices),
            cost_scope_note(best.evaluation),
            self.medians,
        )
        return self._report(self.title, design_table(table), notes, details=best.evaluation._resource_notes)


def optimize_machines(description: BaseDescription, objective: str = "cost") -> BestMachines:
    """Search the cloud of a plan's machine, or its own price list, with the plan's replicas, consistency and cache."""
    _check.one_of(objective, "the objective", ("cost", "nodes"))
    plan = cluster_plan(description, "--machines")
    if not can_change_machine(plan.design):
        raise InputError("--machines needs cluster.machine: set it to a type that `scalemodel machines` lists")
    current = evaluate(plan)
    cluster = at_horizon(plan)[0]
    targets = within_advised_fill(cluster.model, cluster.stated_targets)
    search = ClusterSearch(Space(cluster.design, nodes=plan.space.nodes), cluster.workload, targets)
    choices = []
    proposals = []
    for design in _best_designs(search, by_nodes=objective == "nodes"):
        candidate = search.model(design)
        proposal = propose_for_horizon(plan, machine_change(plan.design, design) | dict(candidate.resized(cluster)))
        if proposal is not None and proposal.is_within_budget:
            evaluation = replace(evaluate(plan._varied(proposal.change)), _origin=current._caveats)
            tradeoff = machine_tradeoff(plan.design, design)
            choices.append(MachineChoice(evaluation, dict(proposal.change), _limited_by(candidate), tradeoff))
            proposals.append(
                replace(proposal, remedies=tuple(design_changes(plan.design, design, plan.workload).values()))
            )
    advice = PlanAdvice(plan, MOVES_BY_SETTING["machine"])
    summary = SearchSummary(next(iter(proposals), None), find_options=advice.options)
    return BestMachines(
        choices=tuple(choices),
        current=current,
        objective=objective,
        horizon=sized_period(plan),
        medians=plan.medians,
        _search_summary=summary,
    )


def _best_designs(search: ClusterSearch, *, by_nodes: bool) -> list[Design]:
    """Return the best designs, each on another machine. With `by_nodes`, the cost only decides ties."""
    current = search.space.design
    assert current.node.machine is not None
    prices = current.node.price_list
    names = candidate_machines(["*"], current, current.node.machine, prices)
    machines = sorted(
        filter(is_suitable, (current.on_machine(name, prices) for name in names)),
        key=lambda design: design.price or 0.0,
    )
    max_nodes = max(MAX_PREFERRED_NODES, current.nodes)
    scores = _scores(search, machines, max_nodes, by_nodes=by_nodes)
    if len(scores) < DESIGNS_SHOWN:
        scores = _scores(search, machines, math.inf, by_nodes=by_nodes)
    best_designs: list[Design] = []
    while scores and len(best_designs) < DESIGNS_SHOWN:
        ranked_designs = sorted(scores, key=scores.__getitem__)
        max_score = scores[ranked_designs[0]][0] * (1.0 if by_nodes else SAME_COST_RATIO)
        equally_good = [design for design in ranked_designs if scores[design][0] <= max_score]
        best_designs.append(min(equally_good, key=lambda design: design.nodes))
        del scores[best_designs[-1]]
    return best_designs


def _scores(
    search: ClusterSearch, machines: list[Design], max_nodes: float, *, by_nodes: bool
) -> dict[Design, tuple[float, float]]:
    """Size the machines that can be among the best. Return their objective, and the figure that decides a tie."""
    scores: dict[Design, tuple[float, float]] = {}

    def score_to_beat() -> tuple[float, float]:
        if len(scores) < DESIGNS_SHOWN:
            return math.inf, math.inf
        value, tie_breaker = sorted(scores.values())[DESIGNS_SHOWN - 1]
        return (value, tie_breaker) if by_nodes else (SAME_COST_RATIO * value, math.inf)

    objective: Objective = "nodes" if by_nodes else "hardware"
    screen = Screen(machines, search.workload, search.targets, objective=objective, allowed=search.space.nodes)
    for screened in candidates(screen, lambda: score_to_beat()[0]):
        min_cost = screened.min_nodes * (screened.design.price or 0.0)
        if screened.min_nodes > max_nodes or (by_nodes and (screened.min_nodes, min_cost) > score_to_beat()):
            continue
        design = search.smallest(screened.design)
        if design is not None and (
            design.machine == search.space.design.machine or has_known_limits(design, search.workload)
        ):
            cost = round(hardware_cost(Model(design, search.workload)), 2)
            scores[design] = (design.nodes, cost) if by_nodes else (cost, design.nodes)
    return scores


def _local_disk_note(choices: tuple[MachineChoice, ...]) -> str:
    """Name the designs that move the data from volumes to local disks."""
    names = [choice.evaluation.model.design.machine for choice in choices if choice.tradeoff]
    return f"With {listed(names, 'or')}, {LOCAL_DISK_TRADEOFF}." if names else ""


def _limited_by(cluster: ClusterModel) -> str:
    """Name the resource or the target that one step fewer nodes would exceed."""
    design = cluster.design
    if design.nodes - design.step < min_valid_size(design):
        return MINIMUM_SIZE_LABEL
    smaller_cluster = cluster.with_nodes(design.nodes - design.step)
    check = next(missed_checks(smaller_cluster, without_cost(smaller_cluster)), None)
    if check is None:
        return "explore.nodes"
    name = check.target.metric.name
    if name == "utilisation":
        return smaller_cluster.state(check.situation).bottleneck
    if name == "disk":
        return smaller_cluster.model.space
    return MEASURES[name].words if name in MEASURES and name != "without_quorum" else "failure tolerance"
