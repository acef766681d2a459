"""The Pareto-optimal designs of a whole system."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...._base.lazy import pd
from ...._planner.situations import Lost
from ....errors import InputError
from ....services.components import System
from ...evaluation.verdict_parts import breaches
from ...system_model.model import SystemModel
from ...system_model.sizes import sizes_of
from ...values.text import listed
from .cluster_figures import NOW_LABEL
from .pareto_front import SIZE_FACTORS, Candidate, Front, Row, check_objectives, non_dominated
from .search_result import horizon_of
from .system_figures import (
    choice_text,
    figure_columns,
    figure_text,
    latency_columns,
    p99_name,
    system_figures,
)
from .system_search import Combination, SystemSearch

MAX_UNPRICED_NAMED = 3


@dataclass(frozen=True, eq=False, repr=False)
class SystemFront(Front):
    """The Pareto-optimal designs of a whole system. A row of `table` has the choices and the figures of a design."""

    _search: SystemSearch = field(kw_only=True)

    @property
    def now(self) -> Row:
        """The current system as a row of `table`. `broken` lists the missed targets."""
        choices = {key: self._search.plan.value(key) for key in self._search.choices}
        return (
            choices
            | system_figures(self.current._decision.planned)
            | {"broken": "; ".join(breaches(self.current._decision))}
        )

    @property
    def _columns(self) -> dict[str, list[str]]:
        current_row = self.now
        rows: list[Any] = [current_row, *self.table.to_dict("records")]
        columns = {"": [NOW_LABEL] + [""] * len(self.table)}
        columns |= {key.partition(".")[2]: [choice_text(row[key]) for row in rows] for key in self._search.choices}
        columns |= figure_columns(rows, self.current)
        return columns | (
            {"missed targets": [current_row["broken"]] + [""] * len(self.table)} if current_row["broken"] else {}
        )

    @property
    def in_words(self) -> "pd.DataFrame":
        """A formatted table, with the current system as the first row."""
        return pd.DataFrame(self._columns)

    @property
    def _cost_unit(self) -> str:
        return "per year"

    @property
    def _cost_heading(self) -> str:
        return "cost per year"

    def _value_text(self, objective: str, value: float, _tick: int = 0) -> str:
        return figure_text(objective, value, self.current._decision.words.currency)


def system_pareto(search: SystemSearch, objectives: Sequence[str] | None = None) -> SystemFront:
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
    table, proposals = non_dominated(candidates, objectives, system_figures)
    summary = search.summary(proposals[0], horizon=horizon_of(search.plan))
    return SystemFront(
        table=table,
        objectives=tuple(objectives),
        current=current,
        _search_summary=summary,
        _proposals=proposals,
        _search=search,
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
