"""The sections of a report: each answer with its status and its action."""

from collections.abc import Callable, Mapping
from enum import Enum
from typing import Any, NamedTuple
from urllib.parse import quote

lazy import pandas as pd

from ..._pages.page import picture
from ...display import format_bytes, format_share
from ...errors import InputError
from ..evaluation.display.resource_use import ResourceUse
from ..evaluation.verdict import Verdict
from ..forecasting.limit_wording import LIMITS_CAPTION
from ..forecasting.wording import reserve
from ..questions import QUESTIONS, Question, Result
from ..questions.answer.advice import Reminder, horizon_clause
from ..questions.answer.analysis import Analysis
from ..questions.answer.tables import displayed_columns
from ..questions.answer.tables import in_words as table_in_words
from ..questions.forecast import Forecast
from ..search.comparison.comparison import Comparison
from ..wording.note import summary_texts
from ..wording.text import counted, joined, listed, per_year
from .actions import Action, answer_action, competes, own_change, repeats_sizing
from .choice import failure_texts, left_out_texts
from .plan_keys import names_key, with_keys, without_keys

Ask = Callable[[str], Result]
"""Answers a question about the plan by its name."""


class Status(Enum):
    """What a section means for the reader."""

    MISSED = "Missed"
    ACTION = "Action"
    UNSTATED = "To confirm"
    COMPARISON = "Comparison"
    REPLACED = "Replaced"
    QUIET = "No action"
    UNANSWERED = "No answer"

    @property
    def is_folded(self) -> bool:
        """Whether the section shows only its answer until the reader opens it."""
        return self not in (Status.MISSED, Status.ACTION)


class ReportSection(NamedTuple):
    """A question with its answer. `name` identifies it in links, and what names keys goes to the appendix.

    The comparison on page 1 also has a `wide_picture` for a large screen or a sheet, and the `best_row` of its frame.
    """

    asks: str
    decision: str
    reasons: tuple[str, ...] = ()
    frame: Any = None
    picture: str = ""
    tables: tuple[tuple[Any, str], ...] = ()
    notes: tuple[str, ...] = ()
    name: str = ""
    status: Status = Status.QUIET
    action: Action | None = None
    key_notes: tuple[str, ...] = ()
    key_tables: tuple[tuple[Any, str], ...] = ()
    wide_picture: str = ""
    best_row: int | None = None


def question_section(
    question: Question, ask: Ask, verdict: Verdict[Any], *, is_replaced: bool = False
) -> ReportSection:
    """Return what the page shows of a question about a cluster, or why the plan cannot answer it.

    The plan `is_replaced` if the report recommends one of its alternatives.
    """
    try:
        answer = ask(question.name)
        if isinstance(answer, Forecast):
            section = _forecast_section(question, answer)
            return _replaced(section, answer) if is_replaced else section
        return judged(answer_section(question.asks, answer), question.name, answer, verdict, of_system=False)
    except InputError as error:
        return ReportSection(question.asks, f"No answer: {error}", status=Status.UNANSWERED)


def _forecast_section(question: Question, answer: Forecast) -> ReportSection:
    """Return the section of the forecast. Page 1 has its chart and its first order."""
    limits = answer._limit_columns(is_summary=False)
    return ReportSection(
        asks=question.asks,
        decision=answer.decision,
        reasons=_reasons(answer),
        frame=displayed_columns(answer.table),
        tables=(
            *([(pd.DataFrame(limits), LIMITS_CAPTION)] if limits else []),
            (
                displayed_columns(answer._part("steps")),
                "All steps. Each cost is at the load of its month, and so can exceed that of the same option today.",
            ),
        ),
        notes=answer._accuracy_notes,  # page 1 says how the files were read
        name=question.name,
    )


def _replaced(section: ReportSection, answer: Forecast) -> ReportSection:
    """Return the forecast of a plan that an alternative replaces, so that nothing is ordered or reserved for it."""
    outlook = answer._outlook
    advice = reserve(outlook, answer._analysis.reservation)
    reasons = tuple(filter(None, (reason.replace(advice, "").strip() for reason in section.reasons)))
    if not outlook.steps and outlook.dead_end is None:
        return section._replace(reasons=reasons)
    return section._replace(
        decision="The recommendation replaces the orders for the current design",
        reasons=(f"Without it: {section.decision}.", *reasons),
        status=Status.REPLACED,
    )


def member_section(name: str, answer: Forecast, *, is_missed: bool) -> ReportSection:
    """Return the forecast of one plan in a report of several."""
    status = Status.ACTION if answer._outlook.steps else Status.QUIET
    if is_missed:
        status = Status.MISSED
    notes = (*dict.fromkeys([*answer._file_notes, *answer._summary_notes]), *answer.caveats)
    section = _forecast_section(QUESTIONS["forecast"], answer)
    return section._replace(asks=name, name=quote(name), picture=picture(answer.plot()), notes=notes, status=status)


def answer_section(question: str, answer: Result, *, with_chart: bool = True, with_title: bool = True) -> ReportSection:
    """Return what the page shows of an answer."""
    if not answer.applies:
        return ReportSection(question, answer.decision, status=Status.UNANSWERED)
    ax = answer.plot() if with_chart else None
    if ax is not None and not with_title:
        ax.set_title("")
    chart = "" if ax is None else picture(ax)
    table = table_in_words(displayed_columns(answer.table))
    verdict_notes = answer._analysis.evaluation._caveats.notes()
    own_notes = [note for note in answer._assumptions if note not in verdict_notes]
    return ReportSection(
        asks=question,
        decision=answer.decision,
        reasons=_reasons(answer),
        frame=table,
        picture=chart,
        notes=tuple(summary_texts(own_notes, with_keys=False)),
    )


def _reasons(answer: Result) -> tuple[str, ...]:
    """Return the reasons of an answer, without the keys of its guesses and without the verdict, which page 1 has."""
    reasons = (answer._estimate_text(with_keys=False), *answer._reasons)
    return tuple(reason for reason in reasons if reason and not isinstance(reason, Reminder))


def judged(
    section: ReportSection, name: str, answer: Result, verdict: Verdict[Any], *, of_system: bool
) -> ReportSection:
    """Return a section with its status and action. A design that competes with the recommended one is only compared."""
    section = section._replace(name=name)
    if not answer.applies:
        return section
    analysis = answer._analysis
    if competes(name, analysis, verdict):
        return _comparison(section, answer._numbers, analysis)
    if own_change(analysis) and verdict.recommended and own_change(analysis) == verdict.recommended.change:
        return section._replace(status=Status.ACTION)  # the recommendation is its action
    action = answer_action(name, answer, verdict, of_system=of_system)
    if action is None:
        return section
    if repeats_sizing(analysis):  # the decision would name a size of its own
        section = section._replace(decision=f"{action.text} {action.reason}".strip().removesuffix("."))
    tradeoffs = (
        [f"Trade-off: {listed(answer.tradeoffs)}."] if answer.tradeoffs and answer._analysis.evaluation.holds else []
    )
    status = Status.UNSTATED if action.question else Status.ACTION
    return section._replace(status=status, action=action, reasons=(*section.reasons, *tradeoffs))


def _comparison(section: ReportSection, numbers: Mapping[str, Any], analysis: Analysis) -> ReportSection:
    """State the figures of an answer's own design, in place of the advice to use it."""
    fix = analysis.proposed_fix
    assert fix is not None
    decision = analysis.decision
    option = decision.option_of(fix, is_recommended=False)
    design = f"The best design for this question alone has {counted(option.nodes, 'node')}"
    if section.name == "cache-size":
        size = format_bytes(numbers["cache_bytes"])
        cache = f"a cache of {size}" if numbers["pays"] else "no cache"
        design = f"The cheapest design has {cache} and {counted(option.nodes, 'node')}"
    cost = "" if option.cost is None else f"It costs {per_year(option.cost, decision.words.currency)} at today's load."
    headroom = "" if option.headroom is None else f"Its headroom is {format_share(max(option.headroom, 0))}."
    chance = "" if option.chance is None else f"Its chance of meeting the targets is {option.chance:.0%}."
    lifetime = ""
    if decision.outlook is not None and (horizon := horizon_clause(decision, fix)):
        lifetime = f"It is sized {horizon}."
    tradeoffs = f"Trade-off: {listed(option.tradeoffs)}." if option.tradeoffs else ""
    return section._replace(
        decision=joined(f"{design}.", cost, lifetime or headroom, "Page 1 has the recommended design"),
        reasons=tuple(filter(None, [headroom if lifetime else "", chance, tradeoffs])),
        frame=None,
        status=Status.COMPARISON,
    )


def with_keys_moved(section: ReportSection) -> ReportSection:
    """Return a section whose texts and tables that name keys of the plan are set aside for the appendix."""
    texts = [f"{section.decision}.", *section.reasons, *section.notes]
    main_tables = () if section.frame is None else ((section.frame, "Figures behind this answer"),)
    key_tables = tuple(table for table in (*section.tables, *main_tables) if _has_keys(table[0]))
    return section._replace(
        decision="The answer names settings, and is in the appendix" if names_key(texts[0]) else section.decision,
        reasons=tuple(without_keys(section.reasons)),
        notes=tuple(without_keys(section.notes)),
        frame=None if section.frame is None or _has_keys(section.frame) else section.frame,
        tables=tuple(table for table in section.tables if not _has_keys(table[0])),
        key_notes=tuple(with_keys(texts)),
        key_tables=key_tables,
    )


def _has_keys(frame: Any) -> bool:
    return any(names_key(str(cell)) for cell in (*frame.columns, *frame.to_numpy().flat))


def alternatives_sections(comparison: Comparison, verdict: Verdict[Any]) -> tuple[ReportSection, ReportSection]:
    """Return the comparison of a plan with its alternatives for page 1, and the section with its details."""
    question = "Which alternative is best?"
    left_out = left_out_texts(comparison, verdict)
    decision = f"Of the compared options, {comparison.title}" if left_out else comparison.title
    best = None if comparison._is_what_if else comparison.best
    names = [option.name for option in comparison._distinct]
    overview = ReportSection(
        asks=question,
        decision=decision,
        reasons=(
            *comparison._lifetime_notes,
            *failure_texts(comparison),
            *left_out,
            *comparison._client_notes(with_keys=False),
        ),
        best_row=None if best is None else names.index(best),
        wide_picture=picture(comparison.plot(), is_wide=True),
        frame=comparison._table_frame,
        picture=picture(comparison.plot()),
        notes=(comparison._legend,),
    )
    return overview, ReportSection(
        asks=question,
        decision=decision,
        reasons=(*comparison._reasons(with_keys=False), *left_out),
        tables=((comparison.in_words, "All figures of the plan and its alternatives"),),
        notes=comparison.notes,
        name="alternatives",
        status=Status.COMPARISON,
    )


def resources_section(uses: ResourceUse) -> ReportSection:
    """Return the section with a bar for each resource."""
    chart = picture(uses.plot().set(title="")[0].axes)
    question = "Which resource is the bottleneck today?"
    is_over_limit = any(use.binding and use.utilisation > use.limit for use in uses.uses)
    status = Status.MISSED if is_over_limit else Status.QUIET
    return ReportSection(question, uses.title, frame=uses.in_words, picture=chart, name="resources", status=status)
