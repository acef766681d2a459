"""The Pareto-optimal designs of a whole system."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from ...._planner.situations import Lost
from ....errors import InputError
from ....services.components import System
from ...evaluation.verdict_parts import breaches
from ...system_model.model import SystemModel
from ...system_model.sizes import sizes_of
from ...wording.text import listed
from .design_report import DesignReport
from .designs import Designs
from .pareto_front import SIZE_FACTORS, Candidate, Front, check_objectives, front_report, non_dominated
from .search_result import SearchSummary, horizon_of
from .system_figures import (
    choice_columns,
    figure_text,
    latency_columns,
    p99_name,
    system_figures,
)
from .system_search import Combination, SystemSearch

MAX_UNPRICED_NAMED = 3


def system_pareto(search: SystemSearch, objectives: Sequence[str] | None = None) -> Designs:
    """Return the Pareto-optimal designs among the combinations of a search space, each at several sizes."""
    system = search.system
    current = search.current
    if objectives is None:
        objectives = ["nodes" if current.cost is None else "cost", *latency_columns(system), "unavailability"]
    check_objectives(
        objectives, ["nodes", "cost", "utilisation", "p99", "unavailability", *map(p99_name, system.requests)]
    )
    best = None if search.choices else search.best()  # it can be an option of the plan's verdict
    candidates = [] if best is None or not best.remedies else [Candidate(system_figures(best.sized_for), lambda: best)]
    for combination in search.each_combination():
        for sized_system in _sizes(search, combination):
            row = dict(combination.values) | system_figures(SystemModel(sized_system))
            if "cost" in objectives and math.isnan(row["cost"]):
                unpriced_names = listed(SystemModel(sized_system).unpriced[:MAX_UNPRICED_NAMED])
                raise InputError(
                    f"cost is unknown: set the price or machine of {unpriced_names}, or use the objective nodes"
                )
            candidates.append(Candidate(row, partial(search.propose, combination, sized_system)))
    front = non_dominated(candidates, objectives, system_figures)
    summary = search.summary(front.proposals[0], horizon=horizon_of(search.plan))
    return Designs(
        cost=summary.cost,
        best=search.evaluation_of(front.proposals[0], summary),
        current=current,
        _summary=summary,
        _find_rows=front.rows.copy,
        _write_report=partial(_report, search, summary, front),
        _runners_up=front.proposals[1:],
    )


def _sizes(search: SystemSearch, combination: Combination) -> Iterator[System]:
    """Yield a combination at its minimum size, and at those that stricter targets need.

    A lower utilisation limit adds nodes where requests queue. A tolerated failure adds them where one is a risk.
    """
    system = combination.system
    cheapest = search.smallest(combination)
    if system is None or cheapest is None:
        return
    designs = [cheapest, search.smallest(combination, "nodes")]
    limit = system.utilisation or 1.0
    stricter_targets = [(system.tolerate, limit / factor) for factor in SIZE_FACTORS]
    failures: list[Lost] = [("node",), ("zone",)]
    stricter_targets += [(failure, limit) for failure in failures if system.tolerate in ((), ("node",))]
    for failure, utilisation in stricter_targets:
        variant = replace(system, tolerate=failure, utilisation=utilisation)
        designs.append(search.sizes.cheapest(variant, {**combination.differences, (failure, utilisation): None}))
    distinct_designs = {tuple(sizes_of(design).values()): design for design in designs if design is not None}
    yield from map(search.with_targets, distinct_designs.values())


def _report(search: SystemSearch, summary: SearchSummary, front: Front) -> DesignReport:
    """Describe the front of a system, below the current system."""
    current = search.current
    missed_targets = "; ".join(breaches(current._decision))
    current_row = search.current_choices | system_figures(current._decision.planned) | {"broken": missed_targets}
    columns = choice_columns([current_row, *front.rows], search.choices, current)
    if missed_targets:
        columns["missed targets"] = [missed_targets] + [""] * len(front.rows)
    return front_report(
        summary,
        front,
        current_row,
        columns=columns,
        value_text=partial(figure_text, currency=current._decision.words.currency),
        cost_unit="per year",
        cost_label="cost per year",
    )
