"""What a search says about its designs, and the layout of that for a terminal and for a notebook."""

import math
from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, ClassVar

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base.json_values import finite_row
from ...._base.terminal import bullet, wrap
from ....display import format_share, html_table, html_text, small
from ...cluster_model.model import has_bounded_capacity
from ...cluster_model.wording.bill_wording import basis_text
from ...cluster_model.wording.notes import billing_notes, hit_ratio_note
from ...evaluation.display.wording import keys_text
from ...evaluation.estimates.estimate_wording import estimate_sentence, state_clause
from ...evaluation.verdict_parts import lower_bound_text
from ...forecasting.wording import horizon_of
from ...wording.note import Note, of_kind, summary_texts, texts_of, updated
from ...wording.shape import brief
from ...wording.text import joined, listed, per_year
from ...wording.tradeoffs import tradeoffs
from .cluster_search import ClusterSearch
from .design_search import DesignSearch, Row
from .design_table import design_text, formatted_columns, table_and_note
from .sizing import SizedDesign
lazy from ...forecasting.outlook import at_horizon

MAX_HTML_ROWS = 60

SHORT_LIVED_TEXT = "No design lasts until the horizon, and this one lasts longest. "

AT_PEAK_NOTE = "Utilisation and latency are at peak load, with all nodes up."

RISKY_SAVING_NOTE = "A {} design can lose acknowledged writes that the plan keeps, so it is not chosen."

KEPT_CACHE_NOTE = "No smaller cache is recommended, because the load behind it is unknown without observed.hits."

FEW_CACHE_SIZES_NOTE = "Only a few cache sizes were tried. `scalemodel ask cache-size` finds the best size."

MILDER_HEADING = "With less disruption:"

INFEASIBLE_HEADING = "Infeasible:"
"""The heading of the designs that miss their targets at any node count."""


@dataclass(frozen=True, eq=False)
class DesignReport(ABC):
    """The result of a search as rows and in words. Each is built on first use, as it can take longer than the search.

    Attributes
    ----------
    search : DesignSearch
    leader : SizedDesign, optional
        The best design, or else the closest.
    """

    search: DesignSearch
    leader: SizedDesign | None

    is_of_one_design: ClassVar[bool] = False
    """Whether the result is about the leader alone, whose risks and evaluation are then reported too."""

    @property
    def row_designs(self) -> Sequence[SizedDesign]:
        """The design of each row, where the rows are few."""
        return ()

    @cached_property
    def rows(self) -> list[Row]:
        """The rows of the frame."""
        return self.with_settings(list(map(self.search.row, self.row_designs)))

    @cached_property
    def current_row(self) -> Row:
        """The row of the current design, under the load at the horizon."""
        return self.search.row(self.search.current_design)

    @property
    def table_rows(self) -> list[Row]:
        """The rows to print. The first is that of the current design."""
        return [self.current_row, *self.rows]

    @property
    def infeasible(self) -> list[str]:
        """The designs that no node count helps, each with the cause."""
        return []

    @property
    def own_notes(self) -> list[str]:
        """The notes that only this kind of search has."""
        return []

    @abstractmethod
    def plot(self, ax: Axes | None) -> Axes:
        """Draw the chart on some axes, or on new ones."""

    # ---- what all searches share

    @property
    def winner(self) -> SizedDesign | None:
        """The leader, if it meets all targets."""
        return self.leader if self.leader is not None and self.leader.passes else None

    @property
    def choosable_designs(self) -> Sequence[SizedDesign]:
        """The designs whose keys `Designs.changes` lists."""
        return [] if self.winner is None else [self.winner]

    @property
    def cost_label(self) -> str:
        """The label of an axis of costs."""
        currency = self.search.decision.words.currency
        return f"cost ({currency}/year)" if currency else "cost (per year)"

    def with_settings(self, rows: list[Row]) -> list[Row]:
        """Return some rows with only the settings that matter. Those of a system have no others."""
        return self.search.with_settings(rows) if isinstance(self.search, ClusterSearch) else rows

    def ranked(self, rows: Iterable[Row]) -> list[Row]:
        """Return the feasible ones among some rows, by their cost and their nodes."""
        feasible_rows = (row for row in rows if not math.isnan(row["nodes"]))
        return sorted(feasible_rows, key=lambda row: (0.0 if math.isnan(row["cost"]) else row["cost"], row["nodes"]))

    @property
    def decision(self) -> str:
        """The best design and its cost, or the closest one with the targets that it misses."""
        search = self.search
        leader = self.leader
        if leader is None:
            return "No design meets all targets with any number of nodes"
        design = design_text(leader)
        outcome = "meets all targets"
        closest = "Closest"
        if (sampling := search.sizer.sampling) is not None and leader.probability is not None:
            share = leader.probability if leader.passes else sampling.confidence
            outcome += f" in {format_share(share)} of {sampling.worlds:,} scenarios"
            closest += f" ({format_share(leader.probability)})"
        if not leader.passes:
            return f"No design {outcome}. {closest}: {design}, but {leader.missed_text}"
        superlative = "Cheapest" if search.objective == "cost" and leader.model.cost is not None else "Smallest"
        subject = "design" if search.is_default else "listed design"
        return f"{'Best' if search.ranking.pays_for_safety else superlative} {subject} that {outcome}: {design}"

    @property
    def title(self) -> str:
        """The decision, after the time for which the designs are sized."""
        if self.leader is not None and not self.leader.lasts_horizon:
            return SHORT_LIVED_TEXT + self.decision
        plan = self.search.sizer.plan
        return self.decision if plan is None else horizon_of(plan) + self.decision

    @cached_property
    def columns(self) -> dict[str, list[str]]:
        """The formatted table, by the heading of each column."""
        return formatted_columns(self.search, self.table_rows)

    def to_dict(self) -> dict[str, Any]:
        """Return all fields of the JSON except the options."""
        fields = self.search.sizer.current._caveats.input_fields(of_kind(self._cache_notes, "doubt"))
        if self.is_of_one_design and self.leader is not None:
            fields |= self.leader.verdict.to_dict()
            fields |= {} if self.leader.probability is None else {"kept": self.leader.probability}
        rows = self.table_rows[1:] if self.is_of_one_design else self.rows
        empty_row = dict.fromkeys(name for row in rows for name in row)
        rows = [finite_row(empty_row | row) for row in rows]
        for row, design in zip(rows, self.row_designs, strict=False):
            row |= _proposal_fields(design) if design.passes else {}
        winner = self.winner
        fields |= {"title": self.title, "found": winner is not None, "confirmed": bool(winner and winner.confirmed)}
        return fields | _proposal_fields(winner) | {"designs": rows, "now": finite_row(self.table_rows[0])}

    def text(self) -> str:
        """Lay out the decision, the change, the warnings, the table and the notes for a terminal."""
        paragraphs = [joined(f"{self.title}.", self._qualification), *self._advice, *self._warnings]
        table, table_note = table_and_note(self.columns)
        notes = [note for note in _distinct([table_note, *self._notes]) if note not in paragraphs]
        blocks = [
            "\n".join(wrap(paragraph, others="  ") for paragraph in paragraphs),
            _list_text(MILDER_HEADING, self._milder_lines),
            f"Under {self._load}:\n{table}" if table and self._load else table,
            _list_text(INFEASIBLE_HEADING, self.infeasible),
            _list_text("Notes:", notes),
        ]
        return "\n\n".join(filter(None, blocks))

    def html(self) -> str:
        """Lay out the table, the warnings and the notes for a notebook."""
        html = html_table(pd.DataFrame(self.columns), self.title, rows=MAX_HTML_ROWS)
        html += small(joined(self._qualification, *self._advice))
        html += "".join(map(small, self._warnings))
        html += _list_html(MILDER_HEADING, self._milder_lines) + _list_html(INFEASIBLE_HEADING, self.infeasible)
        return html + small(joined(*(note for note in _distinct(self._notes) if note not in self._warnings)))

    @property
    def _load(self) -> str:
        """The later load that all costs and figures are for. Empty for today's load."""
        plan = self.search.sizer.plan
        period = "" if plan is None else at_horizon(plan)[1].removeprefix("the next ")
        if self.leader is not None and not self.leader.lasts_horizon:
            return "the load that each design is sized for"
        return period and f"the load in {period}"

    @property
    def _qualification(self) -> str:
        """Whether the pass is confirmed, and the load of all costs if it is not today's."""
        confirmation = "" if self.winner is None else _confirmation_text(self.winner)
        return joined(confirmation, self._load and f"Costs are for {self._load}.")

    @cached_property
    def _advice(self) -> list[str]:
        """The keys of the best design, its trade-offs, why a cheaper one was passed over, and a better known one."""
        search = self.search
        winner = self.winner
        paragraphs = [lower_bound_text(search.decision) if has_bounded_capacity(search.decision.planned) else ""]
        if winner is not None:
            change = winner.proposal.change
            has_several = bool(self.choosable_designs[1:])
            heading = "To use the first of these designs, set" if has_several else "Change"
            no_change = "" if has_several else "This is the current design."
            paragraphs.append(f"{heading}: {keys_text(change)}." if change else no_change)
            paragraphs.append(_tradeoff_text(winner))
        if search.ranking.pays_for_safety and self.leader is search.ranking.best:
            paragraphs.append(RISKY_SAVING_NOTE.format("smaller" if search.objective == "nodes" else "cheaper"))
        if search.sizer.plan is not None and search.needs_change and (winner is None or not search.runs_planner):
            option = search.options([]).recommended
            if option is not None and (winner is None or option.change != winner.proposal.change):
                paragraphs.append(f"Recommended, as the least disruptive option: {self._fix_text(option._fix)}.")
        return list(filter(None, paragraphs))

    @property
    def _milder_lines(self) -> list[str]:
        """The cheapest design of each class that is milder than the best design's."""
        designs = self.row_designs if self.is_of_one_design else []
        return [
            joined(
                f"{design.fix.disruption}: {self._fix_text(design.fix)}.",
                _tradeoff_text(design),
                _confirmation_text(design),
            )
            for design in designs[1:]
        ]

    def _fix_text(self, fix: Any) -> str:
        cost = fix.sized_for.cost
        return fix.label if cost is None else f"{fix.label}, {per_year(cost, self.search.decision.words.currency)}"

    @cached_property
    def _cache_notes(self) -> list[Note]:
        """The note on where the hit ratios of a cluster's caches come from. For a short trace, it is a doubt."""
        search = self.search
        if not isinstance(search, ClusterSearch) or search.sizer.plan is None:
            return []
        designs = [design.model.design for design in (*self.choosable_designs, *self.row_designs)]
        designs += [] if search.table_space is None else search.table
        return [hit_ratio_note(search.design, search.decision.planned.workload, *(design.cache for design in designs))]

    @cached_property
    def _warnings(self) -> list[str]:
        """The files and the doubts of the plan, and the doubts and the risks of a chosen design."""
        notes = self.search.sizer.current._caveats.on_input
        if self.is_of_one_design and self.leader is not None:
            caveats = self.leader.verdict._caveats
            notes = updated(notes, [*caveats.other_doubts, *caveats.risks])
        return _distinct(texts_of(updated(notes, of_kind(self._cache_notes, "doubt"))))

    @cached_property
    def _notes(self) -> list[str]:
        search = self.search
        sizer = search.sizer
        notes = [f"The search could change these settings: {listed(search.move_names)}." if sizer.plan else ""]
        notes.append(AT_PEAK_NOTE if "utilisation" in self.table_rows[0] else "")
        if not search.current_design.passes:
            load = f" under {self._load}" if self._load and (self.leader is None or self.leader.lasts_horizon) else ""
            notes.append(f"The current design misses its targets{load}: {search.current_design.missed_text}.")
        if sizer.sampling is not None:
            share = format_share(sizer.current_probability)
            notes.append(f"At today's load, the current design meets all targets in {share} of the scenarios.")
            notes.append("The costs and the figures are those of the median inputs.")
        if self.is_of_one_design:  # the mildest design is the nearest to the plan, and so rests on the plan's guesses
            notes.append(brief(estimate_sentence(self.row_designs[-1].verdict._decision.estimates)))
        design = self.leader or search.current_design
        notes.append(basis_text(design.model.bill))
        if isinstance(search, ClusterSearch):
            notes += [*texts_of(self._cache_notes, "assumed"), *billing_notes(design.model)]
            notes.append(KEPT_CACHE_NOTE if search.keeps_cache else "")
            notes.append(FEW_CACHE_SIZES_NOTE if search.is_default and "cache" in design.fix.change else "")
        return [*notes, *self.own_notes, *summary_texts(design.verdict._caveats.notes())]


def _confirmation_text(design: SizedDesign) -> str:
    """Say whether `check` accepts a design that passes. One without a plan has no guesses."""
    decision = design.verdict._decision
    outcome = "confirmed" if design.confirmed else f"not confirmed ({state_clause(decision.unconfirmed)})"
    return "" if decision.stated is None else f"Its pass is {outcome}."


def _proposal_fields(design: SizedDesign | None) -> dict[str, Any]:
    """Return the keys of a design, its cost per year and its trade-offs, for JSON."""
    if design is None:
        return {"change": {}, "cost": None, "tradeoffs": []}
    return {"change": dict(design.proposal.change), "cost": design.model.cost, "tradeoffs": tradeoffs(design.fix)}


def _tradeoff_text(design: SizedDesign) -> str:
    clauses = tradeoffs(design.fix)
    return f"Trade-off: {'; '.join(clauses)}." if clauses else ""


def _distinct(texts: Sequence[str]) -> list[str]:
    return [text for text in dict.fromkeys(texts) if text]


def _list_text(heading: str, lines: Sequence[str]) -> str:
    return "\n".join([heading, *map(bullet, lines)]) if lines else ""


def _list_html(heading: str, lines: Sequence[str]) -> str:
    items = "".join(f"<li>{html_text(line)}</li>" for line in lines)
    return f"\n<p>{heading}</p><ul>{items}</ul>" if lines else ""
