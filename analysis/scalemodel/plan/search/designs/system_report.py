"""The rows, the titles and the tables of the designs of a whole system."""

import math
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from ...._planner.fix import Fix
from ....services.components import System
from ...evaluation.system_evaluation import SystemEvaluation
from ...system_model.model import SystemModel
from ...system_model.sizes import changed_sizes, size_text, sizes_of
from ...wording.text import joined, money, per_year
from .charts import DesignBar, plot_bars
from .cluster_figures import AT_PEAK_NOTE, Row, json_row
from .design_report import DesignReport, change_advice
from .search_result import SearchSummary
from .system_figures import choice_columns, system_figures
from .system_search import Combination, SystemSearch, nodes_of

MAX_COMPONENTS_LISTED = 20
"""The number of components whose node counts are listed in a sentence."""

ORIGINAL_TARGETS_NOTE = "The last column refers to all targets of the plan, including any that a row drops."

NO_SIZE_TEXT = "no number of nodes meets all targets"


class SystemDesign(NamedTuple):
    """One row of the result.

    Attributes
    ----------
    name : str
        Its name in the frame and in JSON.
    system : System, optional
        None if no number of nodes is enough.
    meets_targets : bool
        Whether it meets all targets of the plan, even if it was sized for fewer.
    other_changes : str
        The keys that it changes besides node counts. Those of a combination are its name.
    label : str
        A shorter name for the printed table, if it has one.
    combination : Combination, optional
        Its values, if it is from [explore].
    """

    name: str
    system: System | None
    meets_targets: bool
    other_changes: str = ""
    label: str = ""
    combination: Combination | None = None

    @property
    def row(self) -> Row:
        """The totals, and the nodes of each component."""
        row: Row = {"design": self.name, "nodes": math.nan, "cost": math.nan}
        row |= {"meets_targets": self.meets_targets, "other_changes": self.other_changes}
        if self.system is None:
            return row
        row |= {"nodes": nodes_of(self.system), "cost": SystemModel(self.system).cost}
        return row | {name: part.nodes for name, part in self.system.parts.items() if name not in row}


def optimum_report(
    search: SystemSearch, summary: SearchSummary, best: Fix[Any], evaluation: SystemEvaluation
) -> DesignReport:
    """Describe the best design of a system."""
    system = best.sized_for.system
    if summary.pays_for_safety:
        criterion = "Best"
    elif summary.objective == "cost" and best.sized_for.priced:
        criterion = "Cheapest"
    else:
        criterion = "Smallest"
    size = f"{nodes_of(system):,} nodes (now {nodes_of(search.system):,})"
    if (cost := best.sized_for.cost) is not None:
        size += f", {per_year(cost, search.current._decision.words.currency)}"
    decision = f"{criterion} design that meets {_targets_met(best)}: {size}"
    node_counts = f"Node counts: {_sizes_text(system, search.system)}"
    advice = change_advice(summary)
    return DesignReport(
        title=f"Best design for {evaluation.title}. {decision}",
        advice=advice,
        plot=evaluation.plot,
        notes=[node_counts],
        json_fields={
            "title": evaluation.name,
            "verdict": joined(f"{decision}.", node_counts, *advice, *summary.notes, evaluation.verdict),
        },
        details=[evaluation._qualified_finding, *evaluation._note_texts],
        evaluation=evaluation,
        shows_checks=True,
    )


def exploration_report(search: SystemSearch, summary: SearchSummary, designs: Sequence[SystemDesign]) -> DesignReport:
    """Describe the designs of a system. The first is the current one."""
    if search.choices:
        columns = _combination_columns(search, designs)
        notes = [AT_PEAK_NOTE]
    else:
        columns = _target_columns(designs, search.current)
        notes = [ORIGINAL_TARGETS_NOTE]

    decision = NO_SIZE_TEXT
    if (best := summary.proposal) is not None:
        system = best.sized_for.system
        size = f"{nodes_of(system):,} nodes (now {nodes_of(search.system):,})"
        decision = f"{size} are enough to meet {_targets_met(best)}"
        notes.append(f"Node counts in the best design: {_sizes_text(system, search.system)}")
    title = f"{search.system.title}: {decision}"

    bars = []
    infeasible = []
    for design in designs:
        if design.system is not None:
            bars.append(DesignBar(design.name, nodes_of(design.system), math.nan, design.meets_targets))
        elif design.combination is not None:
            infeasible.append(f"{design.name}: {design.combination.problem or NO_SIZE_TEXT}")
    return DesignReport(
        title=title,
        advice=change_advice(summary),
        plot=partial(plot_bars, bars, title, ""),
        columns=columns,
        notes=notes,
        infeasible=infeasible,
        json_fields={"designs": _json_rows(designs)},
    )


def _json_rows(designs: Sequence[SystemDesign]) -> list[Row]:
    """Return the rows for JSON. All have the fields of the current system, so an infeasible design has nulls."""
    empty_row = dict.fromkeys(designs[0].row)
    rows = []
    for design in designs:
        row = json_row(empty_row | design.row)
        if design.combination is not None:
            row["choices"] = dict(design.combination.values)
        rows.append(row)
    return rows


def _target_columns(designs: Sequence[SystemDesign], current: SystemEvaluation) -> dict[str, list[str]]:
    """Return the formatted table of the designs without each target."""
    rows = [design.row for design in designs]
    columns = {"": [design.label or design.name for design in designs]}
    columns["nodes"] = ["not enough" if math.isnan(row["nodes"]) else f"{row['nodes']:,.0f}" for row in rows]
    if current.cost is not None:
        currency = current._decision.words.currency
        columns["cost/year"] = ["" if math.isnan(row["nodes"]) else money(row["cost"], currency) for row in rows]
    columns["meets targets"] = ["yes" if design.meets_targets else "no" for design in designs]
    if any(design.other_changes for design in designs):
        columns["other changes"] = [design.other_changes for design in designs]
    return columns


def _combination_columns(search: SystemSearch, designs: Sequence[SystemDesign]) -> dict[str, list[str]]:
    """Return the formatted table of the current system and then the feasible combinations, cheapest first."""

    def row_of(values: Mapping[str, Any], system: System, design: SystemDesign) -> Row:
        return {**values, **system_figures(SystemModel(system)), "meets_targets": design.meets_targets}

    rows = [
        row_of(design.combination.values, design.system, design)
        for design in designs
        if design.combination is not None and design.system is not None
    ]
    rows.sort(key=lambda row: (0.0 if math.isnan(row["cost"]) else row["cost"], row["nodes"]))
    rows.insert(0, row_of(search.current_choices, search.system, designs[0]))
    columns = choice_columns(rows, search.choices, search.current)
    return columns | {"meets targets": ["yes" if row["meets_targets"] else "no" for row in rows]}


def _sizes_text(system: System, current: System) -> str:
    """Write how many nodes each component has, and which other sizes differ from today's."""
    node_count_texts = [f"{name} {part.nodes:,}" for name, part in system.parts.items()]
    if len(node_count_texts) > MAX_COMPONENTS_LISTED:
        node_count_texts[MAX_COMPONENTS_LISTED:] = [
            f"and {len(node_count_texts) - MAX_COMPONENTS_LISTED:,} more components"
        ]
    sizes = changed_sizes(current, system) if sizes_of(current).keys() == sizes_of(system).keys() else {}
    other_changes = [
        size_text(current, size_key, size) for size_key, size in sizes.items() if size_key not in current.parts
    ]
    return joined(
        f"{', '.join(node_count_texts)}.", f"Other changes: {', '.join(other_changes)}." if other_changes else ""
    )


def _targets_met(best: Fix[Any]) -> str:
    return "all targets" if best.is_within_budget else "all targets except the cost"
