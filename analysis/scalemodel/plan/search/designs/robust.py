"""Robust optimisation: the cheapest design that meets all targets with a given probability."""

import math
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any, NamedTuple

import numpy as np

from ...._base import check as _check
from ...._base.arrays import Floats
from ...._base.threads import checked_executor
from ...._planner.fix import Fix
from ....display import format_share
from ...cluster_model.design.design import Design
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.evaluate import evaluate
from ...evaluation.figures import amount, cost_with_scope
from ...evaluation.scenarios.odds import missed_targets
from ...evaluation.scenarios.scenarios import Scenarios
from ...file.descriptions.plan_type import cluster_plan
from .cluster_figures import Row, choice_value
from .cluster_search import BEST_TITLE, MAX_DESIGNS, ClusterSearch, safe_options
from .design_report import DesignReport, change_advice
from .designs import Designs, Hedge
from .optimum import design_text
from .scenario_sizes import COST_DECIMALS, ScenarioSizes
from .search_result import MAX_PROPOSALS, SearchSummary, plan_estimates
lazy from ...file.descriptions.cluster_description import ClusterDescription

MAX_UNCERTAIN_DESIGNS = 5_000
"""Designs that are sized in every scenario."""


def optimize_robust(
    plan: ClusterDescription, confidence: float = 0.95, worlds: int = 512, objective: str = "cost", *, seed: int = 0
) -> Designs:
    """Find the cheapest design that meets all targets with a given probability under uncertain inputs.

    All designs are compared in the same scenarios.

    Parameters
    ----------
    plan : Plan
        The plan of one cluster, with at least one uncertain input. Its [explore] defines the search space. By default,
        that is the node count, the cache size, and at least as many replicas as the plan has.
    confidence : float
        Required probability of meeting all targets, above 0 and at most 1.
    worlds : int
        The number of scenarios to simulate. A power of two covers the inputs most evenly.
    objective : {"cost", "nodes"}
        The value to minimise.
    seed : int
        The same seed and the same uncertain inputs give the same scenarios.

    Returns
    -------
    Designs
        `found` says whether a design reaches the confidence. `design` is the best one, or else the closest, and
        `probability` is the share of the scenarios in which it meets all targets. `change` is that design as keys for
        `Plan.replace`, and `cost` is per year.

    Examples
    --------
    >>> from scalemodel.plan import Plan
    >>> plan = Plan.of(
    ...     workload={"rate": {"p5": 30_000, "p50": 50_000, "p95": 90_000}, "objects": 10**8, "alpha": 0.8},
    ...     cluster={"nodes": 12, "zones": 3, "machine": "i4i.xlarge"},
    ...     explore={"machine": ["i4i.*", "m7a.*"]},
    ... )
    >>> for part in optimize_robust(plan).title.split(": "):
    ...     print(part)
    18 nodes of m7a.xlarge, 3 replicas, QUORUM, $14,400/year for the nodes
    meets all targets in 97% of 512 scenarios
    """
    return _search(plan, confidence, objective, {}, worlds=worlds, seed=seed)


def optimize_robust_among(
    plan: ClusterDescription,
    confidence: float,
    objective: str,
    executor: Any = None,
    store: Any = None,
    **choices: Any,
) -> Designs:
    """Run `optimize_robust` with the arguments of `optimize`. The best design is then the only option."""
    is_large = checked_executor(executor) is not None or store is not None
    if is_large:
        _check.warn(
            "a search with a confidence runs in this process and is not stored: "
            "executor and store only lift the limit on the number of designs"
        )
    return _search(plan, confidence, objective, choices, limit=math.inf if is_large else MAX_DESIGNS, only_best=True)


def _search(
    plan: ClusterDescription,
    confidence: float,
    objective: str,
    choices: Mapping[str, Any],
    *,
    limit: float = MAX_UNCERTAIN_DESIGNS,
    worlds: int = 512,
    seed: int = 0,
    only_best: bool = False,
) -> Designs:
    """Run `optimize_robust` with some choices in place of the plan's search space.

    The options include those of the verdict only if the plan itself requires the confidence, and never with
    `only_best`. Otherwise they would be sized for less.
    """
    confidence = _check.positive(_check.share(confidence, "confidence"), "confidence")
    _check.one_of(objective, "the objective", ("cost", "nodes"))
    plan = cluster_plan(plan, "optimize with a confidence")
    todays_scenarios = Scenarios.of(plan, worlds, seed)
    scenarios = todays_scenarios.at_horizon()
    confidence_change = {"targets.confidence": confidence} if confidence < (plan.targets.confidence or 0.0) else {}
    search = ClusterSearch.of(
        plan._varied(confidence_change) if confidence_change else plan, None, None, choices, safe_options
    )
    designs = tuple(search.designs(limit=limit))
    robust_search = _RobustSearch(search, ScenarioSizes(scenarios, search.space, designs, objective), confidence)
    best = robust_search.best
    design = replace(designs[best], nodes=int(robust_search.nodes[best]))
    proposal = robust_search.proposals.get(best)
    share_met, is_often_over_budget = robust_search.share_met()
    if proposal is not None:
        proposal = replace(proposal, change={**proposal.change, **confidence_change})
    hedge = Hedge(share_met, confidence, current_kept=float((missed_targets(todays_scenarios) == "").mean()))

    # With the objective "nodes", the scenarios have no costs, and only the proposal is compared with the cost target.
    scenario_cost = float(robust_search.costs[best]) if objective == "cost" else None
    budget = plan.targets.cost if objective == "cost" else None
    is_over_budget = (
        is_often_over_budget
        or (scenario_cost is not None and budget is not None and scenario_cost > budget)
        or (proposal is not None and not proposal.is_within_budget)
    )

    advice = search.advice(objective)
    advice = advice and replace(advice, includes_fixes=False)  # those are sized for the medians
    summary = search.summary(proposal, advice, [design], medians=False, objective=objective)
    summary = replace(summary, misses_confidence=is_over_budget or share_met < confidence - 1e-9)
    if advice is not None and (only_best or confidence > (plan.targets.confidence or 0.0)):
        summary = replace(summary, find_options=partial(advice.options, for_medians=False, only_best=True))

    # With the arguments of `optimize`, the figures are like those of that search: for the medians at the horizon.
    current = evaluate(plan)
    workload = search.workload if only_best else current.model.workload
    evaluation = replace(
        evaluate(design, workload, search.targets, title=BEST_TITLE),
        _origin=summary.caveats,
        _plan_estimates=plan_estimates(plan, proposal, needs_history=False),
    )
    has_scenario_cost = summary.winner is not None and scenario_cost is not None and not only_best
    outcome = _Outcome(evaluation, hedge, len(scenarios), scenario_cost, budget, is_over_budget)
    return Designs(
        cost=scenario_cost if has_scenario_cost else summary.cost,
        best=evaluation,
        current=current,
        hedge=hedge,
        _summary=summary,
        _find_rows=robust_search.rows,
        _write_report=partial(_report, outcome, summary, current),
    )


class _Outcome(NamedTuple):
    """The best design of a search with a confidence. `cost` and `budget` are None if the objective is "nodes"."""

    best: Evaluation
    hedge: Hedge
    scenario_count: int
    cost: float | None
    budget: float | None
    is_over_budget: bool


def _report(outcome: _Outcome, summary: SearchSummary, current: Evaluation) -> DesignReport:
    """Describe the best design and the current one, each with its share of the scenarios."""
    hedge = outcome.hedge
    design = _design_with_cost(outcome.best.model.design, outcome.cost, current)
    scenarios = f"{outcome.scenario_count:,} scenarios"
    no_design = f"No design meets all targets in {format_share(hedge.confidence)} of {scenarios}"
    if summary.winner is not None:
        decision = f"{design}: meets all targets in {format_share(hedge.kept)} of {scenarios}"
    elif outcome.is_over_budget:
        budget = amount(outcome.budget, current) or "the cost target"
        decision = f"{no_design} within {budget}. Cheapest that meets the other targets: {design}"
    else:
        decision = f"{no_design}. Closest ({format_share(hedge.kept)}): {design}"

    current_design = _design_with_cost(current.model.design, current.model.cost, current)
    current_share = f"{format_share(hedge.current_kept)} of the scenarios"
    if summary.horizon:
        current_share += " at today's load"
    return DesignReport(
        title=summary.horizon + decision,
        advice=change_advice(summary),
        plot=outcome.best.plot,
        notes=[f"The current design ({current_design}) meets all targets in {current_share}."],
        json_fields={"kept": hedge.kept},
        evaluation=outcome.best,
    )


def _design_with_cost(design: Design, cost: float | None, current: Evaluation) -> str:
    return ", ".join(filter(None, [design_text(design), cost_with_scope(cost, current)]))


def _rank(share: float, count: int) -> int:
    """Return the position of a quantile among sorted values."""
    return math.ceil(share * count - 1e-9) - 1


class _RobustSearch:
    """The designs of a search at the size that is enough in a share of the scenarios, and the best of them."""

    def __init__(self, search: ClusterSearch, sizes: ScenarioSizes, confidence: float) -> None:
        self.search = search
        self.sizes = sizes
        self.confidence = confidence
        self.rank = _rank(confidence, len(sizes.scenarios))
        self.nodes = self._at_rank(sizes.nodes)
        self.other_costs = self._at_rank(sizes.other_costs)
        self.proposals: dict[int, Fix[Any] | None] = {}
        self.best = self._cheapest()
        self.is_feasible = math.isfinite(self.nodes[self.best])
        if not self.is_feasible:
            self.best = self._most_often_feasible()
            needed_nodes = sizes.nodes[self.best]
            self.nodes[self.best] = max(needed_nodes[np.isfinite(needed_nodes)], default=sizes.designs[self.best].nodes)

    def _at_rank(self, values: Floats) -> Floats:
        return np.partition(values, self.rank, axis=1)[:, self.rank]

    @property
    def costs(self) -> Floats:
        """The objective of each design, or a lower bound of it."""
        return self.sizes.node_prices * self.nodes + self.other_costs

    def _cheapest(self) -> int:
        """Refine the design with the lowest bound until that design is one that the planner has checked.

        The scenarios interpolate, so the planner may correct the node count or rule the design out.
        """
        sizes = self.sizes
        write_losses = np.zeros(len(self.nodes))
        while True:
            index = int(np.lexsort((np.round(self.costs, COST_DECIMALS), write_losses, np.isinf(self.nodes)))[0])
            if index in self.proposals or math.isinf(self.nodes[index]):
                return index
            if not sizes.is_exact[index]:
                changed = sizes.refine(index, max_open=len(sizes.scenarios) - 1 - self.rank)
                self.nodes[changed] = self._at_rank(sizes.nodes[changed])
                continue
            design = replace(sizes.designs[index], nodes=int(self.nodes[index]))
            may_propose = len(self.proposals) - np.count_nonzero(write_losses) < MAX_PROPOSALS
            proposal = self.search.propose(design) if may_propose else None
            self.proposals[index] = proposal
            write_losses[index] = 0 if proposal is None else proposal._write_safety_lost
            if proposal is None:
                self.nodes[index] = sizes.nodes[index] = math.inf
            elif proposal.sized_for.design.nodes > design.nodes and not design.splits:
                self.nodes[index] = proposal.sized_for.design.nodes

    def _most_often_feasible(self) -> int:
        while not self.sizes.is_exact[index := int(np.isfinite(self.sizes.nodes).mean(axis=1).argmax())]:
            self.sizes.size_exactly(index)
        return index

    def share_met(self) -> tuple[float, bool]:
        """Return the share of the scenarios in which the best design passes, and whether its cost alone fails it.

        If only the cost keeps it below the confidence, the share is that of the other targets.
        """
        has_enough_nodes = self.sizes.nodes[self.best] <= int(self.nodes[self.best])
        share_without_cost = float(has_enough_nodes.mean())
        proposal = self.proposals.get(self.best)
        if proposal is None:
            return share_without_cost, False
        is_within_budget = self.sizes.scenarios.cost_use(proposal.change) <= 1 + 1e-9
        share = float((has_enough_nodes & is_within_budget).mean())
        if share < self.confidence - 1e-9 <= share_without_cost:
            return share_without_cost, True
        return share, False

    def rows(self) -> list[Row]:
        """Size every design, and return its choices, its nodes and its cost. The cheapest is first."""
        self.sizes.size_all()
        unchecked = [index for index in range(len(self.nodes)) if index not in self.proposals and index != self.best]
        self.nodes[unchecked] = self._at_rank(self.sizes.nodes[unchecked])
        costs = np.round(self.costs, COST_DECIMALS)
        costs[self.best] = costs[self.best] if self.is_feasible else math.inf
        rows = [
            {name: choice_value(design, name) for name in self.search.space.choices} | {"nodes": nodes, "cost": cost}
            for design, nodes, cost in zip(self.sizes.designs, self.nodes, self.costs, strict=True)
        ]
        return [rows[index] for index in np.argsort(costs, kind="stable")]
