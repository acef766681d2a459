"""Build the self-contained HTML report of a plan from `page.html.j2`. Page 1 is a summary that fits one A4 sheet.

If the plan misses a target today, the questions are asked about the plan with the recommended change. Their answers
then add to the recommendation, and do not each propose another way to meet the targets.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from ..._base.progress import steps
from ...display import format_count
from ..evaluation.scenarios.odds import simulate_scenarios
from ..evaluation.verdict import Verdict
from ..file.descriptions.cluster_description import ClusterDescription
from ..file.inputs.differences import value_text
from ..file.inputs.editing import BaseDescription
from ..forecasting.outlook import growing
from ..questions import QUESTIONS
from ..questions.subject_search import shared_evaluation
from ..values.note import texts_of
from ..values.text import joined, listed
from .actions import Action, Urgency, verdict_actions, with_retries_together
from .appendix import appendix
from .first_page import Summary, fit_to_sheet, summary
from .plan_keys import without_keys
from .sections import (
    Ask,
    ReportSection,
    Status,
    alternatives_section,
    answer_section,
    judged,
    picture,
    question_section,
    resources_section,
    with_keys_moved,
)
from .target_rows import target_rows

if TYPE_CHECKING:
    from ..file.descriptions.system_description import SystemDescription

STYLE = Path(__file__).with_name("page.css").read_text("utf-8")
"""The style sheet of all reports."""

SYSTEM_QUESTIONS = {
    "tail-latency": "Where does the time go?",
    "headroom": "How much more load can the system take?",
    "failures": "What happens when something fails?",
    "recovery": "Does the system recover from an outage?",
}

NOT_STATED = "Not stated in the plan"

SYSTEM_CHARTS = ("tail-latency", "headroom")
"""Questions that get a chart. For the others, the table says more."""

_SPACE_BEFORE_UNIT = re.compile(r"(?<=\d) (?=(%|[kMGT]|[KMGT]iB|B|ns|µs|ms|s|min|h|nodes?)(?!\w))")


class Subject(NamedTuple):
    """The plan that the questions are asked about, and the label of the change that it includes, if any."""

    plan: BaseDescription
    ask: Ask
    change: str = ""


def page(plan: BaseDescription, ask: Ask) -> str:
    """Write the recommendation and the actions, each question with its answer, and an appendix."""
    return render_page(**page_parts(plan, ask))


def page_parts(plan: BaseDescription, ask: Ask) -> dict[str, Any]:
    """Return everything that the template shows."""
    with suppress(ModuleNotFoundError):
        # One question needs numba anyway. Once it is imported, the other questions also use their compiled kernels.
        import numba  # noqa: F401
    verdict = shared_evaluation(plan)
    subject = _subject(plan, ask, verdict)
    remaining = shared_evaluation(subject.plan) if subject.change else verdict
    description = plan.description if isinstance(plan, ClusterDescription) else _system_description(plan)
    first_page = summary(verdict, description)
    chart = picture(first_page.chart)
    own_actions = list(verdict_actions(verdict, remaining))
    plan_sections = _plan_sections(plan, ask, verdict, own_actions)
    if plan.value("alternatives"):
        alternatives = alternatives_section(plan)
        plan_sections.insert(0, alternatives._replace(action=None))
        if alternatives.action is not None:
            first_page, own_actions = _with_alternative(verdict, first_page, own_actions, alternatives.action)
    doubts = texts_of([*verdict._caveats.doubts, *verdict._table_notes], "doubt")  # the verdict's parts show them
    all_sections = [
        section._replace(notes=tuple(note for note in section.notes if note not in doubts))
        for section in (*plan_sections, *_question_sections(subject, verdict))
    ]
    sections = [with_keys_moved(section) for section in all_sections if section.status != Status.UNANSWERED]
    all_actions = _ranked([*own_actions, *(section.action for section in sections if section.action)], sections)
    actions: list[Action] = []
    open_questions: dict[str, list[Action]] = {}
    for action in with_retries_together(all_actions, subject.ask):
        (open_questions.setdefault(action.question, []) if action.question else actions).append(action)
    question_texts = [joined(question, *(item.text for item in items)) for question, items in open_questions.items()]
    plan_names = {section.name for section in plan_sections}
    odds = [f"{simulate_scenarios(plan).title}."] if isinstance(plan, ClusterDescription) and plan.uncertain else []
    first_page, first_action_count = fit_to_sheet(first_page, actions, [*odds, NOT_STATED, *question_texts])
    header_row, *rows = verdict.rows
    return {
        "title": verdict.title,
        "holds": verdict.holds,
        "confirmed": verdict.confirmed,
        "summary": first_page._replace(chart=chart),
        "odds": without_keys(odds),
        "actions": actions,
        "not_stated": NOT_STATED,
        "open_questions": open_questions,
        "first_action_count": first_action_count,
        "target_status": Status.MISSED if verdict.missed else Status.QUIET,
        "target_answer": _target_answer(verdict),
        "heads": ["target" if verdict.situations_across else "situation", *(entry.text for entry in header_row[1:])],
        "rows": target_rows(rows),
        "notes": without_keys(note.text for note in verdict._table_notes if note not in first_page.assumptions),
        "plan_sections": [section for section in sections if section.name in plan_names],
        "question_sections": sorted(
            (section for section in sections if section.name not in plan_names),
            key=lambda section: len(Urgency) if section.action is None else section.action.urgency,
        ),
        "change": subject.change,
        "appendix": appendix(plan, verdict, remaining, odds),
        "left_out": [section for section in all_sections if section.status == Status.UNANSWERED],
        "source": source(plan.file and plan._first_file, plan._overrides),
    }


def render_page(**parts: Any) -> str:
    """Write a page."""
    import jinja2  # lazy import: only a report needs it

    environment = jinja2.Environment(autoescape=True, finalize=_keep_units_together)
    environment.filters["code"] = lambda text: re.sub(
        "`(.+?)`", r"<code>\1</code>", _keep_units_together(str(jinja2.filters.escape(text)))
    )
    template = environment.from_string(Path(__file__).with_name("page.html.j2").read_text("utf-8"))
    return template.render(style=STYLE, **parts)


def _subject(plan: BaseDescription, ask: Ask, verdict: Verdict[Any]) -> Subject:
    option = verdict.recommended
    if not verdict.missed or option is None or not option.change:
        return Subject(plan, ask)
    changed_plan: Any = plan._varied(option.change)  # of the same class, so it can be asked too
    return Subject(changed_plan, changed_plan.ask, option.label)


def _target_answer(verdict: Verdict[Any]) -> str:
    """Name the missed targets."""
    missed_targets = dict.fromkeys(verdict.words.target(check.target) for check in verdict.shown if check.missed)
    if missed_targets:
        return f"Missed: {listed(missed_targets)}."
    return "A limit is exceeded." if verdict.missed else verdict._met_sentence


def _with_alternative(
    verdict: Verdict[Any], first_page: Summary, actions: list[Action], alternative: Action
) -> tuple[Summary, list[Action]]:
    """Name an alternative that passes after the recommendation, or in its place if the search found none."""
    if verdict.recommended is not None:
        return first_page._replace(recommendation=joined(first_page.recommendation, alternative.reason)), actions
    other_actions = [action for action in actions if action.urgency != Urgency.TARGETS]
    return first_page._replace(recommendation=alternative.reason), [alternative._replace(reason=""), *other_actions]


def _plan_sections(
    plan: BaseDescription, ask: Ask, verdict: Verdict[Any], actions: list[Action]
) -> list[ReportSection]:
    """Return the sections about the plan as it is written."""
    evaluation: Any = verdict  # of a cluster or of a system
    is_cluster = isinstance(plan, ClusterDescription)
    sections = []
    if is_cluster or verdict.outlook is not None:
        forecast = question_section(QUESTIONS["forecast"], ask, verdict)
        needs_order = forecast.status == Status.QUIET and any(action.urgency == Urgency.TARGETS for action in actions)
        sections.append(forecast._replace(status=Status.ACTION) if needs_order else forecast)
    if not is_cluster and verdict.outlook is not None:  # otherwise page 1 has the diagram
        diagram = picture(evaluation.plot().set(title="")[0].axes)
        question = "How busy is each component?"
        sections.append(ReportSection(question, evaluation.tightest, picture=diagram, name="components"))
    return [*sections, resources_section(evaluation.resources)]


def _question_sections(subject: Subject, verdict: Verdict[Any]) -> list[ReportSection]:
    plan = subject.plan
    if not isinstance(plan, ClusterDescription):
        return _system_sections(cast("SystemDescription", plan), subject.ask, verdict)
    questions = [question for question in QUESTIONS.values() if question.name != "forecast"]
    sections = []
    for question in steps(questions, "Answering questions"):
        if question.name == "cold-cache" and plan.design.cache is None:  # its answer would assume another design
            sections.append(ReportSection(question.asks, "The plan has no cache", status=Status.UNANSWERED))
        else:
            sections.append(question_section(question, subject.ask, verdict))
    return sections


def _system_sections(plan: "SystemDescription", ask: Ask, verdict: Verdict[Any]) -> list[ReportSection]:
    from ..questions.system_questions import failures  # lazy import: most plans describe one cluster

    sections = []
    for name, question in steps(SYSTEM_QUESTIONS.items(), "Answering questions"):
        answer = failures(plan) if name == "failures" else ask(name)
        section = answer_section(question, answer, with_chart=name in SYSTEM_CHARTS, with_title=False)
        sections.append(judged(section, name, answer, verdict, of_system=True))
    return sections


def _ranked(actions: list[Action], sections: list[ReportSection]) -> list[Action]:
    """Return the distinct actions by urgency. Each links to a section that exists."""
    names = {"appendix", *(section.name for section in sections)}
    linked_actions = (action if action.section in names else action._replace(section="targets") for action in actions)
    return sorted(dict.fromkeys(linked_actions), key=lambda action: action.urgency)


def _system_description(plan: Any) -> str:
    """Describe a whole system and its load."""
    model = growing(plan._model)
    nodes = sum(part.nodes for part in plan.system.parts.values() if not part.hosted)
    rate = model.rate
    load = f"{format_count(rate)} requests/s ({format_count(rate * model.demand.peak)} at peak)"
    has_users = any(request.users for request in plan.system.requests)
    size = f"The system has {len(model.nodes):,} components on {nodes:,} nodes"
    return f"{size}." if has_users else f"{size}, and serves {load}."


def _keep_units_together(value: Any) -> Any:
    """Keep a number and its unit in one line."""
    return _SPACE_BEFORE_UNIT.sub("\N{NO-BREAK SPACE}", value) if type(value) is str else value


def source(file: Path | None, overrides: Mapping[str, Any] | None = None) -> str:
    """Name the plan file and its modification date, so that the same file gives the same page."""
    if file is None:
        return "Generated by scalemodel."
    try:
        date_clause = f", last changed on {datetime.fromtimestamp(file.stat().st_mtime, UTC):%Y-%m-%d}"
    except OSError:  # the file has moved, or the working directory has changed
        date_clause = ""
    override_texts = [f"{key} = {value_text(value)}" for key, value in (overrides or {}).items()]
    overrides_clause = f", with {listed(override_texts)}" if override_texts else ""
    return f"Generated by scalemodel from {file.name}{date_clause}{overrides_clause}."
