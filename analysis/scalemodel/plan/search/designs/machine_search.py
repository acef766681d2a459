"""The best machines of a cloud for a plan, and what limits each design."""

import math
from dataclasses import replace
from functools import partial
from typing import Any, NamedTuple

from ...._base import check as _check
from ...._planner.checks import missed_checks, without_cost
from ...._planner.fix import Fix
from ....display import format_share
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
from ...file.descriptions.cluster_description import ClusterDescription
from ...file.descriptions.plan_type import cluster_plan
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon
from ...wording.text import counted, listed, money
from ...wording.tradeoffs import tradeoffs
from .cluster_search import ClusterSearch, candidates
from .design_report import DesignReport, change_advice
from .designs import Designs
from .search_options import PlanAdvice
from .search_result import SearchSummary, propose_for_horizon, sized_period

DESIGNS_SHOWN = 3

MAX_PREFERRED_NODES = 100
"""A machine type that needs more nodes than this, and more than today, is shown only if too few others fit."""

SAME_COST_RATIO = 1.01
"""Designs within this factor of the lowest cost count as equally cheap, and the one with the fewest nodes wins."""

MINIMUM_SIZE_LABEL = "minimum cluster size"


class MachineChoice(NamedTuple):
    """A design on one machine: its evaluation at today's load, its keys, and what keeps it from being smaller."""

    evaluation: Evaluation
    proposal: Fix[Any]
    limited_by: str
    loses_volumes: bool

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
            "change": dict(self.proposal.change),
            "tradeoffs": tradeoffs(self.proposal),
        }


def optimize_machines(description: BaseDescription, objective: str = "cost") -> Designs:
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
    for design in _best_designs(search, by_nodes=objective == "nodes"):
        candidate = search.model(design)
        proposal = propose_for_horizon(plan, machine_change(plan.design, design) | dict(candidate.resized(cluster)))
        if proposal is not None and proposal.is_within_budget:
            evaluation = replace(evaluate(plan._varied(proposal.change)), _origin=current._caveats)
            remedies = tuple(design_changes(plan.design, design, plan.workload).values())
            choice = MachineChoice(
                evaluation,
                replace(proposal, remedies=remedies),
                limited_by=_limited_by(candidate),
                loses_volumes=bool(machine_tradeoff(plan.design, design)),
            )
            choices.append(choice)
    advice = PlanAdvice(plan, MOVES_BY_SETTING["machine"])
    proposals = tuple(choice.proposal for choice in choices)
    summary = SearchSummary(proposals[0] if proposals else None, find_options=advice.options)
    best = choices[0].evaluation if choices else None
    rows = [choice.row for choice in choices]
    return Designs(
        cost=None if best is None else best.cost,
        best=best,
        current=current,
        _summary=summary,
        _find_rows=rows.copy,
        _write_report=partial(_report, plan, current, summary, choices, objective),
        _runners_up=proposals[1:],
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


def _report(
    plan: ClusterDescription, current: Evaluation, summary: SearchSummary, choices: list[MachineChoice], objective: str
) -> DesignReport:
    """Describe the best designs, and the current one."""
    rows = [choice.row for choice in choices]
    if not choices:
        title = "No machine meets all targets with any number of nodes. Run `scalemodel evaluate` to see the cause"
        return DesignReport(title=title, advice=[], plot=current.plot, json_fields={"designs": []}, evaluation=current)
    best = choices[0].evaluation
    criterion = "Fewest nodes" if objective == "nodes" else "Cheapest"
    if period := sized_period(plan):
        criterion += f" for {period}"
    currency = best._decision.words.currency
    return DesignReport(
        title=f"{criterion}: {_size_and_cost(best)}",
        advice=change_advice(summary),
        plot=best.plot,
        columns={
            "machine": [row["machine"] for row in rows],
            "nodes": [f"{row['nodes']:,}" for row in rows],
            "hardware": [money(row["hardware_cost"], currency) for row in rows],
            "total": [money(row["cost"], currency) for row in rows],
            "utilisation": [format_share(round(row["busiest_utilisation"], 2)) for row in rows],
            "limited by": [row["limited_by"] for row in rows],
        },
        notes=[
            "Costs are per year, at today's load. Hardware means nodes and volumes.",
            f"The current design ({_size_and_cost(current)}) {'meets' if current.holds else 'misses'} its targets.",
            _local_disk_note(choices),
            cost_scope_note(best),
            plan._medians,
        ],
        details=best._resource_notes,
        json_fields={"designs": rows},
        evaluation=best,
    )


def _size_and_cost(evaluation: Evaluation) -> str:
    design = evaluation.model.design
    return f"{counted(design.nodes, 'node')} of {design.machine}, {amount(evaluation.cost, evaluation)}"


def _local_disk_note(choices: list[MachineChoice]) -> str:
    """Name the designs that move the data from volumes to local disks, unless the best one's trade-off says so."""
    names = [choice.evaluation.model.design.machine for choice in choices if choice.loses_volumes]
    if not names or choices[0].loses_volumes:
        return ""
    return f"With {listed(names, 'or')}, {LOCAL_DISK_TRADEOFF}."
