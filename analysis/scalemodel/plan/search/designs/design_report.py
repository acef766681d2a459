"""What a search says about its designs, and the layout of that for a terminal and for a notebook."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...._base.terminal import bullet, wrap
from ....display import html_table, html_text, small
from ...evaluation.display.option_table import options_html, options_text
from ...evaluation.estimates.estimate_wording import state_clause
from ...evaluation.options import Options
from ...evaluation.verdict import Verdict
from ...wording.note import texts_of, updated
from ...wording.text import joined, listed
from .cluster_figures import AT_PEAK_NOTE, design_table, table_and_notes
from .search_result import SearchSummary, keys_text

type LazyAxes = Axes  # in a field, the name itself would be imported at once

MAX_LINES = 40
"""The lines of a result's text, beyond which optional notes are left out."""

MAX_HTML_ROWS = 60

MORE_NOTES = "`scalemodel evaluate` on the changed plan shows more notes."

RISKY_SAVING_NOTE = "A {} design can lose acknowledged writes that the plan keeps, so it is not chosen."

OPTIONS_HEADING = "Options (> marks the recommended one):"

INFEASIBLE_HEADING = "Infeasible:"
"""The heading of the designs that miss their targets at any node count."""


@dataclass(frozen=True, kw_only=True)
class DesignReport:
    """The parts of a result that each search writes in its own way.

    Attributes
    ----------
    title : str
    advice : sequence of str
        The paragraphs below the title.
    plot : callable
        Draws the chart on some axes, or on new ones.
    columns : mapping
        The formatted table, by the heading of each column.
    compares_figures : bool
        Whether the columns are figures at peak load. In a terminal, those that all rows share become a note.
    cost_note : str
        What the costs in the table include.
    notes, details : sequence of str
        A terminal shows all notes, and as many details as fit a screen.
    infeasible : sequence of str
        The designs that no node count helps, each with the cause.
    json_fields : mapping
    evaluation : Verdict, optional
        That of the best design, if the result is about this design alone. Its risks and its JSON are reported too.
    shows_checks : bool
        Whether a notebook shows that evaluation below the designs.
    shows_options : bool
        Whether the options have a table.
    """

    title: str
    advice: Sequence[str]
    plot: Callable[[LazyAxes | None], LazyAxes]
    columns: Mapping[str, list[str]] = field(default_factory=dict)
    compares_figures: bool = False
    cost_note: str = ""
    notes: Sequence[str] = ()
    details: Sequence[str] = ()
    infeasible: Sequence[str] = ()
    json_fields: dict[str, Any] = field(default_factory=dict)
    evaluation: Verdict[Any] | None = None
    shows_checks: bool = False
    shows_options: bool = True


def change_advice(summary: SearchSummary, heading: str = "Change") -> list[str]:
    """Write the keys of the best design, its trade-offs, and why a cheaper design was passed over."""
    paragraphs = [summary.caution] if summary.caution else []
    if summary.change:
        paragraphs.append(f"{heading}: {keys_text(summary.change)}.")
    if summary.tradeoffs:
        paragraphs.append(f"Trade-off: {'; '.join(summary.tradeoffs)}.")
    if summary.pays_for_safety:
        paragraphs.append(RISKY_SAVING_NOTE.format("smaller" if summary.objective == "nodes" else "cheaper"))
    return paragraphs


def superlative(summary: SearchSummary) -> str:
    """Return the word for the best design by cost. It is not "Cheapest" above a cheaper option."""
    return "Cheapest" if summary.cheaper_option is None and not summary.pays_for_safety else "Best"


def report_text(report: DesignReport, summary: SearchSummary) -> str:
    """Lay out the decision, the change, the warnings, the options, the table and the notes for a terminal."""
    options = _shown_options(report, summary)
    decision = joined(f"{report.title}.", _unconfirmed_text(report), _cost_basis(summary, options))
    paragraphs = [decision, *report.advice, *_warnings(report, summary)]
    blocks = ["\n".join(wrap(paragraph, others="  ") for paragraph in paragraphs)]
    if options:
        blocks.append(f"{OPTIONS_HEADING}\n{options_text(options)}")

    table, table_notes = _table_text(report, summary)
    table_notes.append(report.cost_note)
    if table:
        blocks.append(f"Under {summary.load}:\n{table}" if summary.load else table)
    if report.infeasible:
        blocks.append("\n".join([INFEASIBLE_HEADING, *map(bullet, report.infeasible)]))

    notes = [*report.notes, *summary.notes]
    details = list(report.details)
    if details:  # the text is about one design, so the notes on its table matter less than the others
        details = [*table_notes, *details]
    else:
        notes = [*table_notes, *notes]
    notes = _distinct([_moves_note(summary), *notes])
    if notes:
        blocks.append("\n".join(["Notes:", *map(bullet, notes)]))
    new_details = [detail for detail in _distinct(details) if detail not in (*paragraphs, *notes)]
    return _with_details("\n\n".join(blocks), new_details)


def report_html(report: DesignReport, summary: SearchSummary) -> str:
    """Lay out the table, the warnings, the notes and the options for a notebook."""
    options = _shown_options(report, summary)
    checks = report.evaluation if report.shows_checks else None
    if report.columns:
        html = html_table(pd.DataFrame(report.columns), report.title, rows=MAX_HTML_ROWS)
    else:
        html = f"<p><b>{html_text(report.title)}</b></p>"
    if checks is None:  # an evaluation shows its warnings itself
        html += "".join(map(small, _warnings(report, summary)))

    table_note = AT_PEAK_NOTE if report.compares_figures else ""
    remarks = [*report.advice, _cost_basis(summary, options), _moves_note(summary), *summary.notes]
    html += small(joined(table_note, report.cost_note, *report.notes, *remarks))
    if report.infeasible:
        items = "".join(f"<li>{html_text(line)}</li>" for line in report.infeasible)
        html += f"\n<p>{INFEASIBLE_HEADING}</p><ul>{items}</ul>"
    if options:
        html += f"\n{options_html(options)}"
    if checks is not None:
        html += f"\n{checks._repr_html_()}"
    return html


def _table_text(report: DesignReport, summary: SearchSummary) -> tuple[str, list[str]]:
    """Return the table for a terminal, and the notes that replace some of its columns."""
    if report.compares_figures:
        return table_and_notes(report.columns, summary.load, has_cheaper_option=summary.cheaper_option is not None)
    return (design_table(report.columns) if report.columns else ""), []


def _shown_options(report: DesignReport, summary: SearchSummary) -> Options:
    """Return the options for the table, priced for the load of the search. The best design alone needs no table."""
    options = summary.options
    if not report.shows_options or (len(options) == 1 and summary.winner is not None):
        return Options()
    priced_options = (replace(option, cost=summary.cost_of(option)) for option in options)
    return Options(priced_options, currency=options.currency, counts_nodes=options.counts_nodes)


def _warnings(report: DesignReport, summary: SearchSummary) -> list[str]:
    """Write the files and the doubts of the plan, and the risks of a chosen design."""
    notes = []
    if report.evaluation is not None:
        caveats = report.evaluation._caveats
        notes = [*caveats.on_input, *caveats.risks]
    elif summary.caveats is not None:
        notes = list(summary.caveats.on_input)
    return texts_of(updated(notes, summary.doubts))


def _unconfirmed_text(report: DesignReport) -> str:
    """Say that a guess can reverse the pass of the best design. The details on it may not fit the screen."""
    if report.evaluation is None or not report.details:
        return ""
    unconfirmed = report.evaluation._decision.unconfirmed
    return f"Its pass is not confirmed ({state_clause(unconfirmed)})." if unconfirmed else ""


def _cost_basis(summary: SearchSummary, shown_options: Options) -> str:
    """Name the load of all costs, if it is not today's."""
    if not summary.load:
        return ""
    headroom_clause = ", and the options' headroom is today's" if shown_options else ""
    return f"Costs are for {summary.load}{headroom_clause}."


def _moves_note(summary: SearchSummary) -> str:
    moves = summary.options.moves
    return f"The search could change these settings: {listed(moves)}." if moves else ""


def _distinct(texts: Sequence[str]) -> list[str]:
    return [text for text in dict.fromkeys(texts) if text]


def _with_details(text: str, details: Sequence[str]) -> str:
    """Append as many details as fit a screen, and say where the others are."""
    bullets = list(map(bullet, details))
    for count in range(len(bullets), -1, -1):
        pointer = [bullet(MORE_NOTES)] if count < len(bullets) else []
        longer_text = "\n".join([text, *bullets[:count], *pointer])
        if longer_text.count("\n") < MAX_LINES:
            return longer_text
    return text
