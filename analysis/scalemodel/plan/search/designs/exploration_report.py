"""The title, the table and the chart of the designs that `explore` has sized for one cluster."""

import math
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from itertools import combinations
from typing import Any

from ...cluster_model.checks.targets import MEASURES
from ...cluster_model.design.search_space import Space
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.figures import cost_scope_note, cost_with_scope, heading
from ...wording.text import counted
from .charts import DesignBar, plot_bars
from .cluster_figures import (
    NOW_LABEL,
    TOLERANCE_LABELS,
    Row,
    changed_choices,
    choice_label,
    distinct_values,
    formatted_columns,
    json_row,
    nodes_text,
    row_of,
)
from .design_report import DesignReport, change_advice, superlative
from .ranking import DesignRank, design_rank
from .search_result import SearchSummary

CHOICE_TEXTS = {"cache": "a cache of {}", "consistency": "consistency {}"}


def row_rank(row: Mapping[str, Any], space: Space, *, adds_cache: bool = False) -> DesignRank:
    """Order feasible designs: those that meet all targets first, then by cost and by nodes."""
    cost = math.inf if math.isnan(row["cost"]) else row["cost"]
    tie_breakers = row["nodes"], changed_choices(row, space)
    return design_rank(cost, *tie_breakers, is_over_budget=row["broken"] != "", adds_cache=adds_cache)


def exploration_report(
    space: Space, current: Evaluation, summary: SearchSummary, rows: list[Row], best_row: Row | None, remedy: str
) -> DesignReport:
    """Describe the designs of a space beside the current cluster.

    `best_row` is None if no design passes, or if the best one is outside the table. `remedy` names what was added to
    every design because none passes without it, and is usually empty.
    """
    choices = list(space.choices)
    current_row = row_of(current, choices)
    feasible_rows = [row for row in rows if not math.isnan(row["nodes"])]
    ranked_rows = sorted(feasible_rows, key=partial(row_rank, space=space))

    if summary.winner is not None and best_row is None:
        design = _comma_list(summary.winner.label, cost_with_scope(summary.cost, current))
        decision = f"{superlative(summary)} design that meets all targets (not in the table): {design}"
    elif not ranked_rows:
        decision = f"No design meets all targets. Most frequent cause: {_most_frequent_cause(rows)}"
    else:
        decision = _decision(space, current, summary, best_row or ranked_rows[0], remedy)

    bars = [_bar(NOW_LABEL, current_row), *(_bar(_design_name(row, choices), row) for row in feasible_rows)]
    return DesignReport(
        title=summary.horizon + decision,
        advice=_advice(summary, current),
        plot=partial(plot_bars, bars, "Designs at their minimum node count", heading(current)),
        columns=formatted_columns(ranked_rows, choices, current, current_row, nodes=not space.design.splits),
        compares_figures=True,
        cost_note=cost_scope_note(current),
        notes=[f"Each design in the table has {remedy}."] if remedy else [],
        infeasible=_infeasible_groups(rows, choices),
        json_fields={"designs": list(map(json_row, rows)), "now": json_row(current_row)},
        shows_options=False,  # the designs are the only table
    )


def _decision(space: Space, current: Evaluation, summary: SearchSummary, row: Row, remedy: str) -> str:
    """Write the leading design of the table, with its nodes and its cost."""
    nodes = "" if space.design.splits else nodes_text(row, " nodes")
    choices = _design_name(row, space.choices) if space.choices else ""
    design = _comma_list(nodes, choices, remedy, cost_with_scope(row["cost"], current))
    if row["broken"]:
        return f"No design meets all targets. Closest: {design}, but {row['broken']}"
    remedy_note = f"No design meets all targets without {remedy}. " if remedy else ""
    return f"{remedy_note}{superlative(summary)} design that meets all targets: {design}"


def _most_frequent_cause(rows: Sequence[Row]) -> str:
    counts = Counter(row["broken"] for row in rows)
    return max(sorted(counts), key=counts.__getitem__)  # of equally frequent causes, the first in the alphabet


def _advice(summary: SearchSummary, current: Evaluation) -> list[str]:
    """Write the change and its trade-offs, and the recommended option if that is another one."""
    advice = change_advice(summary)
    option = summary.options.recommended
    if option is None or (summary.winner is not None and option.change == summary.change):
        return advice
    description = _comma_list(option.label, cost_with_scope(summary.cost_of(option), current))
    return [*advice, f"Recommended, as the least disruptive option: {description}."]


def _infeasible_groups(rows: Sequence[Row], choices: Sequence[str]) -> list[str]:
    """Name the infeasible designs with their cause, in groups that share as few choices as possible.

    If all designs with five replicas fail for one reason, one line says "5 replicas: ...", whatever their machines.
    """
    varied_choices = [name for name in choices if len(distinct_values(rows, name)) > 1]
    unnamed_indices = {index for index, row in enumerate(rows) if math.isnan(row["nodes"])}
    lines = []
    for choice_count in range(len(varied_choices) + 1):
        for shared_choices in combinations(varied_choices, choice_count):
            for group in _indices_by_choices(rows, shared_choices):
                causes = {rows[index]["broken"] for index in group}
                if unnamed_indices.issuperset(group) and len(causes) == 1:
                    subject = _design_name(rows[group[0]], shared_choices) if shared_choices else "all designs"
                    lines.append(f"{subject}: {causes.pop()}")
                    unnamed_indices -= set(group)
    return lines


def _indices_by_choices(rows: Sequence[Row], choices: Sequence[str]) -> Iterable[list[int]]:
    """Return the positions of the rows, in groups that agree in some choices."""
    groups: dict[tuple[Any, ...], list[int]] = {}
    for index, row in enumerate(rows):
        groups.setdefault(tuple(row[name] for name in choices), []).append(index)
    return groups.values()


def _design_name(row: Row, choices: Iterable[str]) -> str:
    """Write some choices of a design: "3 replicas, no cache"."""
    return ", ".join(_choice_text(name, row[name]) for name in choices) or "this design"


def _choice_text(name: str, value: Any) -> str:
    if name in ("replicas", "zones"):
        return counted(value, name.removesuffix("s"))
    if (name, value) == ("cache", "none"):
        return "no cache"
    return CHOICE_TEXTS.get(name, "{}").format(choice_label(name, value))


def _bar(name: str, row: Row) -> DesignBar:
    outcome = "misses targets" if row["broken"] else f"tolerates {TOLERANCE_LABELS[row['survives']]}"
    remark = f"p99 {MEASURES['read_p99'].text(row['read_p99'])}, {outcome}"
    return DesignBar(name, row["nodes"], row["cost"], meets_targets=not row["broken"], remark=remark)


def _comma_list(*parts: str) -> str:
    return ", ".join(filter(None, parts))
