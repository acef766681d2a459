"""Build the self-contained HTML report of a plan from `page.html.j2`. Page 1 is a summary that fits one A4 sheet.

If the plan misses a target today, the questions are asked about the plan with the recommended change. Their answers
then add to the recommendation, and do not each propose another way to meet the targets.
"""

from pathlib import Path
from typing import Any, NamedTuple, cast

from ..._base.progress import steps
from ..._pages.page import picture, render
from ...display import format_count
from ..evaluation.cluster_evaluation import Evaluation
from ..evaluation.report_file import source
from ..evaluation.verdict import Verdict
from ..file.descriptions.cluster_description import ClusterDescription
from ..file.inputs.editing import BaseDescription
from ..forecasting.outlook import growing
from ..questions import QUESTIONS
from ..questions.answer.subject_search import shared_evaluation
from ..wording.note import texts_of
from ..wording.text import joined, listed
from .actions import Action, Urgency, verdict_actions, with_retries_together
from .appendix import appendix
from .choice import alternative_text, chosen_alternative, comparison_with_fix
from .first_page import fit_to_sheet, summary, with_comparison
from .plan_keys import without_keys
from .sections import (
    Ask,
    ReportSection,
    Status,
    alternatives_sections,
    answer_section,
    judged,
    question_section,
    resources_section,
    with_keys_moved,
)
from .target_rows import target_rows
lazy from ..file.descriptions.system_description import SystemDescription
lazy from ..questions.system_questions import failures

SYSTEM_QUESTIONS = {
    "tail-latency": "Where does the time go?",
    "headroom": "How much more load can the system take?",
    "failures": "What happens when something fails?",
    "recovery": "Does the system recover from an outage?",
}

NOT_STATED = "Not stated in the plan"

SYSTEM_CHARTS = ("tail-latency", "headroom")
"""Questions that get a chart. For the others, the table says more."""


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
    # One question needs numba anyway. Once it is imported, the other questions also use their compiled kernels.
    import numba  # noqa: F401

    verdict = shared_evaluation(plan)
    comparison = comparison_with_fix(plan, verdict) if plan.value("alternatives") else None
    alternative = None if comparison is None else chosen_alternative(comparison)
    subject = _subject(plan, ask, verdict)
    if alternative is not None:
        chosen_plan: Any = alternative.plan
        subject = Subject(chosen_plan, chosen_plan._ask, f'the alternative "{alternative.name}"')
    remaining = shared_evaluation(subject.plan) if subject.change else verdict
    description = plan.description if isinstance(plan, ClusterDescription) else _system_description(plan)
    first_page = summary(verdict, description)
    chart = picture(first_page.chart)
    own_actions = list(verdict_actions(verdict, remaining))
    plan_sections = _plan_sections(plan, ask, verdict, own_actions, is_replaced=alternative is not None)
    if comparison is not None:
        overview, details = alternatives_sections(comparison, verdict)
        plan_sections.insert(0, details)
        advice = "" if alternative is None else alternative_text(alternative, comparison)
        first_page = with_comparison(first_page, verdict, remaining if alternative else verdict, overview, advice)
    if alternative is not None:
        own_actions = [action for action in own_actions if action.urgency != Urgency.TARGETS]
        own_actions.append(Action(Urgency.TARGETS, f"Use {subject.change}.", section="alternatives"))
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
    odds = [f"{verdict.scenarios.title}."] if isinstance(verdict, Evaluation) and verdict.scenarios else []
    first_page, first_action_count = fit_to_sheet(first_page, actions, [*odds, NOT_STATED, *question_texts])
    header_row, *rows = verdict._table_rows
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
        "target_status": Status.QUIET if verdict.holds or verdict._decision.is_only_overdue else Status.MISSED,
        "target_answer": _target_answer(verdict),
        "heads": ["target" if verdict._situations_across else "situation", *(entry.text for entry in header_row[1:])],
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


def render_page(template: str = "page.html.j2", **parts: Any) -> str:
    """Write a page from a template of this folder."""
    return render(Path(__file__).with_name(template), **parts)


def _subject(plan: BaseDescription, ask: Ask, verdict: Verdict[Any]) -> Subject:
    option = verdict.recommended
    if not verdict._decision.missed or option is None or not option.change:
        return Subject(plan, ask)
    changed_plan: Any = plan._varied(option.change)  # of the same class, so it can be asked too
    return Subject(changed_plan, changed_plan._ask, option.label)


def _target_answer(verdict: Verdict[Any]) -> str:
    """Name the missed targets."""
    missed_targets = dict.fromkeys(
        verdict._decision.words.target(check.target) for check in verdict._decision.shown_checks if check.missed
    )
    if missed_targets:
        return f"Missed: {listed(missed_targets)}."
    if verdict._decision.missed:
        return "A limit is exceeded."
    is_met = verdict.holds or verdict._decision.is_only_overdue
    return verdict._met_sentence if is_met else "The medians below meet the targets, but too few scenarios do."


def _plan_sections(
    plan: BaseDescription, ask: Ask, verdict: Verdict[Any], actions: list[Action], *, is_replaced: bool
) -> list[ReportSection]:
    """Return the sections about the plan as it is written. It `is_replaced` if an alternative is recommended."""
    evaluation: Any = verdict  # of a cluster or of a system
    is_cluster = isinstance(plan, ClusterDescription)
    sections = []
    if is_cluster or verdict._decision.outlook is not None:
        forecast = question_section(QUESTIONS["forecast"], ask, verdict, is_replaced=is_replaced)
        needs_order = forecast.status == Status.QUIET and any(action.urgency == Urgency.TARGETS for action in actions)
        sections.append(forecast._replace(status=Status.ACTION) if needs_order and not is_replaced else forecast)
    if not is_cluster and verdict._decision.outlook is not None:  # otherwise page 1 has the diagram
        diagram = picture(evaluation.plot().set(title="")[0].axes)
        question = "How busy is each component?"
        sections.append(ReportSection(question, evaluation._busiest_text, picture=diagram, name="components"))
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


def _system_sections(plan: SystemDescription, ask: Ask, verdict: Verdict[Any]) -> list[ReportSection]:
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
