"""The cheapest design that meets all targets, and the factor that limits it."""

import math
from collections.abc import Sequence
from concurrent.futures import Executor
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from ...._base import check as _check
from ...._planner.checks import Check, Target, holds, missed_checks
from ....workload import Workload
from ...cluster_model.checks.targets import MEASURES, Targets, measure_of
from ...cluster_model.design.design import Design
from ...cluster_model.design.search_space import Space
from ...cluster_model.moves.changes import cache_size_text
from ...cluster_model.moves.sizes import MAX_NODES, by_region, least_nodes, min_valid_size, when_idle
from ...cluster_model.wording.wording import first_broken
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.figures import cost_scope_note, cost_with_scope
from ...wording.note import NoteTexts, notes_behind, of_kind
from ...wording.text import counted, joined, listed
from .cluster_figures import (
    Row,
    formatted_columns,
    json_row,
    row_of,
    shown_choices,
)
from .cluster_search import BEST_TITLE, ClusterSearch, safe_options
from .design_report import DesignReport, change_advice, superlative
from .designs import Designs
from .exploration import describe_designs
from .search_result import SearchSummary, keys_text, plan_estimates
from .stored_search import with_origin
lazy from ...file.descriptions.cluster_description import ClusterDescription

MAX_CLOSEST_DESIGNS = 50
"""The number of designs among which the closest is chosen, if none meets all targets."""

SAME_MISS_FACTOR = 1.05
"""Designs whose worst figures differ by less than this factor miss a target equally."""


def design_text(design: Design) -> str:
    """Write a design: "12 nodes of i4i.xlarge, 3 replicas, QUORUM"."""
    machine = f" of {design.machine}" if design.machine else ""
    regions = f" ({by_region(design)})" if by_region(design) else ""
    nodes = "" if design.splits else f"{counted(design.nodes, 'node')}{machine}{regions}, "
    cache = "" if design.cache is None else f", a cache of {cache_size_text(design.cache)}"
    return f"{nodes}{counted(design.replicas, 'replica')}, {design.consistency}{cache}"


def optimize(
    space: Design | Space | ClusterDescription,
    workload: Workload | None = None,
    targets: Targets | None = None,
    objective: str = "cost",
    *,
    executor: Executor | Any | None = None,
    store: str | Path | None = None,
    **choices: Sequence[Any],
) -> Designs:
    """Find the cheapest design of a search space that meets all targets.

    Designs are sized in the order of a lower bound of their cost, until that exceeds the best found. For a plan without
    [explore], the options of `evaluate` compete too, and a new cache must save 5%. A design that can lose acknowledged
    writes which the current one keeps is chosen only if no other passes.

    Parameters
    ----------
    space : Design, Space or Plan
        The current cluster, a search space, or the plan of one cluster. A plan includes its workload and targets, and
        its designs are sized for the load at its horizon.
    workload : Workload, optional
        The load and the data. A design or a space requires it, and a plan refuses it.
    targets : Targets, optional
        The targets to meet. By default, those of the plan, or else only the implicit ones, such as no overload.
    objective : {"cost", "nodes"}
        The value to minimise.
    executor : Executor or Dask client, optional
        A pool of processes or threads. All designs are then sized, with the same result.
    store : str or Path, optional
        A folder in which the finished designs are saved, so that an interrupted call resumes from it. All designs are
        then sized.
    **choices : sequence
        Allowed values of `replicas`, `consistency`, `zones`, `machine`, `cache` and `nodes`, as in `Space`. They
        replace a plan's [explore].

    Returns
    -------
    Designs
        `found` says whether a design meets all targets. `design` is the best one, or else the closest, and `best` is
        its evaluation. `cost` is per year. For a plan, `change` is the best design as keys for `Plan.replace`.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> workload = Workload(50_000, 0.7, Zipf(10**8, 0.8))
    >>> best = optimize(
    ...     Design(nodes=12, capacity=15_000, zones=3), workload, Targets(utilisation=0.7), "nodes", replicas=[3, 5]
    ... )
    >>> best.design.replicas, best.design.nodes
    (3, 12)
    """
    search = ClusterSearch.of(space, workload, targets, choices, safe_options)
    _check.one_of(objective, "the objective", ("cost", "nodes"))
    if store is not None:
        search = with_origin(search, (space, workload, targets), choices)
    sizes = None
    if executor is not None or store is not None:
        designs, rows = describe_designs(search, executor=executor, store=store)
        sizes = {design: row["nodes"] for design, row in zip(designs, rows, strict=True)}
    advice = search.advice(objective)
    proposal = search.best_of_all(objective, advice, sizes)
    design_count = len(search.space) * len(search.space.nodes or [None])
    if advice is not None:
        design_count += len(advice.fixes)
    if proposal is None:
        ranked_designs = sorted(
            search.designs(limit=math.inf), key=lambda design: search.lower_bound(design, objective)
        )
        evaluation = search.evaluation(
            _closest_design(search, ranked_designs[:MAX_CLOSEST_DESIGNS], objective), BEST_TITLE
        )
    elif advice is not None and advice.is_fix(proposal):
        evaluation = search.evaluation_of(proposal)
    else:
        evaluation = search.evaluation(proposal.sized_for.design, BEST_TITLE)
    summary = search.summary(proposal, advice, [evaluation.model.design], objective=objective)
    if search.plan is not None:
        plan_notes = () if proposal is None else search.plan._varied(proposal.change).notes
        risks = NoteTexts.of(of_kind(notes_behind(plan_notes), "risk"))
        evaluation = replace(
            evaluation,
            notes=risks,
            _stated=search.plan.value,
            _origin=summary.caveats,
            _plan_estimates=plan_estimates(search.plan, proposal),
        )
    return Designs(
        cost=summary.cost,
        best=evaluation,
        current=search.current,
        _summary=summary,
        _find_rows=partial(_rows, search.space, evaluation),
        _write_report=partial(_report, search, summary, evaluation, design_count),
    )


def _closest_design(search: ClusterSearch, designs: Sequence[Design], objective: str) -> Design:
    """Return the cheapest of the designs that miss the fewest targets, and miss them by about the least."""
    trials = []
    floors: dict[Design, tuple[float, set[Target]]] = {}  # by layout: the objective and the misses of its best trial
    for design in designs:
        layout = replace(design, cache=None)
        for nodes in _trial_sizes(search, design):
            sized_design = replace(design, nodes=nodes)
            model = search.model(sized_design)
            if layout in floors:
                max_value, unreachable_targets = floors[layout]
                other_targets = [target for target in model.targets if target not in unreachable_targets]
                other_targets.sort(key=lambda target: target.metric.name != "disk")  # the quickest check
                if search.objective(sized_design, objective) > max_value or not holds(model, other_targets):
                    continue
            failed_checks = list(missed_checks(model))
            if _only_idle_writes_are_slow(failed_checks):
                floors[layout] = search.objective(sized_design, objective), {check.target for check in failed_checks}
            trials.append(
                ((len({check.target for check in failed_checks}), len(failed_checks)), sized_design, failed_checks)
            )
    min_misses = min(miss_counts for miss_counts, *_ in trials)
    excesses = [
        (max((check.used for check in failed_checks), default=0.0), sized_design)
        for miss_counts, sized_design, failed_checks in trials
        if miss_counts == min_misses
    ]
    min_excess = min(excess for excess, _ in excesses)
    closest_designs = [sized_design for excess, sized_design in excesses if excess <= SAME_MISS_FACTOR * min_excess]
    return min(closest_designs, key=lambda sized_design: search.objective(sized_design, objective))


def _only_idle_writes_are_slow(failed_checks: Sequence[Check]) -> bool:
    """Return whether only write latencies are missed, and about as much without load. No cache or size comes closer."""
    return all(check.target.metric.name.startswith("write_p") for check in failed_checks) and all(
        max(check.used / SAME_MISS_FACTOR, 1.0) < when_idle(check).used for check in failed_checks
    )


def _trial_sizes(search: ClusterSearch, design: Design) -> set[int]:
    """Return the node counts that are tried for the closest design: a small one and a large one."""
    if (allowed_sizes := search.space.nodes) is not None:
        step = design.step if design.in_groups else 1  # there are no parts of a shard
        sizes = min(allowed_sizes), max(allowed_sizes)
        return {max(nodes // step * step, min_valid_size(design)) for nodes in sizes}
    large_size = min(4 * least_nodes(design, search.workload, search.targets.least), MAX_NODES)
    large_size = math.ceil(large_size / design.step) * design.step
    return {design.nodes, max(min(large_size, design.placing.most_nodes or large_size), design.nodes)}


def _rows(space: Space, best: Evaluation) -> list[Row]:
    return [row_of(best, shown_choices(space, [best.model.design]))]


def _report(search: ClusterSearch, summary: SearchSummary, best: Evaluation, design_count: int) -> DesignReport:
    """Describe the best design beside the current cluster."""
    design = best.model.design
    current = search.current
    choices = shown_choices(search.space, [design])
    current_row = row_of(current, choices)
    other_choices = set(choices) - set(search.space.choices)  # which an option of the verdict has changed
    now = {name: value for name, value in current_row.items() if name not in other_choices}
    return DesignReport(
        title=summary.horizon + _decision(summary, best, design_count),
        advice=_advice(summary),
        plot=best.plot,
        columns=formatted_columns([row_of(best, choices)], choices, best, current_row, nodes=not design.splits),
        compares_figures=True,
        cost_note=cost_scope_note(best),
        details=[best._qualified_finding, *best._note_texts],
        json_fields={"now": json_row(now)},
        evaluation=best,
        shows_checks=True,
    )


def _decision(summary: SearchSummary, best: Evaluation, design_count: int) -> str:
    """Write the design and its cost, with the target that keeps it from being smaller or those that it misses."""
    design = ", ".join(filter(None, [design_text(best.model.design), cost_with_scope(best.model.cost, best)]))
    if summary.winner is None:
        subject = f"None of the {design_count:,} designs meets" if design_count > 1 else "The only design does not meet"
        return f"{subject} all targets. Closest: {design}. Missed: {_missed_targets(best)}"
    is_smallest = summary.objective == "nodes" and not summary.pays_for_safety
    criterion = "Fewest nodes" if is_smallest else superlative(summary)
    scope = f"of {design_count:,} designs" if design_count > 1 else "design"
    decision = f"{criterion} {scope}: {design}"
    factor = _limiting_factor(best)
    return f"{decision}. Limiting factor: {factor}" if factor else decision


def _missed_targets(closest: Evaluation) -> str:
    """Name the targets that a design misses, each with the first value that does."""
    first_misses = {check.target: check for check in reversed(closest._decision.shown_checks) if check.missed}
    if not first_misses:
        return "a target in the full evaluation of the plan" if closest.holds else "failure tolerance"
    words = closest._decision.words
    return listed(
        f"{measure_of(closest.model.design, target.metric.name).words} ({words.value(first_misses[target])})"
        for target in reversed(first_misses)
    )


def _limiting_factor(best: Evaluation) -> str:
    """Name the target that fewer nodes would miss, and where. Empty if the fewest possible nodes are enough."""
    design = best.model.design
    fewer_nodes = design.nodes - design.step
    if fewer_nodes < min_valid_size(design):
        return ""
    missed = first_broken(replace(design, nodes=fewer_nodes), best.model.workload, best.targets)
    if missed is None:
        return ""
    if missed.target not in MEASURES:
        return "failure tolerance"
    measure = measure_of(design, missed.target)
    return joined(measure.words, missed.situation.when if measure.per_situation else "")


def _advice(summary: SearchSummary) -> list[str]:
    """Write the change. If today's design is the best of the space, name a cheaper and equally safe one outside it."""
    option = None if summary.change else summary.cheaper_option
    if option is None or option._fix._write_safety_lost:
        return change_advice(summary)
    return [f"Outside these designs, a change to {option.label} is cheaper: set {keys_text(option.change)}."]
