"""What the wording of a question consists of, and the phrases about a change that all questions share."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple

from ...._planner.fix import Fix
from ...._planner.moves import rank_of
from ...cluster_model.moves.sizes import by_region, count, size_text
from ...evaluation.decision import Decision
from ...evaluation.display.wording import change_text, context_text, cost_text, keys_text, without_context
from ...evaluation.options import Options
from ...evaluation.verdict_parts import breaches
from ...wording.note import Note
from ...wording.shape import Detail, paragraph
from ...wording.text import joined, money, per_year
from ...wording.tradeoffs import tradeoffs
from .analysis import Analysis, SubjectAnalysis
from .answer_estimates import Gist
from .subject_search import sized_until

SEE_VERDICT = "See `scalemodel evaluate`."

BEYOND_BOUND = Gist("not confirmed", "the load exceeds the lower bound of the capacity")


class Reminder(str):
    """A reason that repeats the verdict. The report omits it."""


class AnswerWording[A: Analysis](NamedTuple):
    """The functions that put an analysis into words.

    Attributes
    ----------
    headline : callable
        The decision, without a full stop.
    findings : callable
        At most three reasons, with the cause first. Empty ones are left out. See `wording/shape.py`.
    gist : callable
        A summary of the decision. It is computed again for other values of each uncertain default, so it must be
        fast. By default, no such values are tried.
    assumptions : callable
        What the question assumes besides the plan's defaults.
    change_heading : callable
        The word before the settings that the question proposes.
    names_verdict_fix : callable
        Whether an answer without its own change repeats the verdict's fix, or only points to it.
    """

    headline: Callable[[A], str]
    findings: Callable[[A], tuple[str, ...]] = lambda _: ()
    gist: Callable[[A], Gist] = lambda _: Gist(choice=None, clause="")
    assumptions: Callable[[A], list[Note]] = lambda _: []
    change_heading: Callable[[A], str] = lambda _: "Change"
    names_verdict_fix: Callable[[A], bool] = lambda _: True


def beyond_bound_text(load: str) -> str:
    """Write the headline for a load above a lower bound of the capacity. The real capacity may suffice."""
    return f"Not confirmed: {load} exceeds the lower bound of the capacity"


def change_gist(analysis: Analysis) -> Gist | None:
    """Summarise the change that a question proposes, if any. Changes of the same kinds count as the same decision."""
    fix = analysis.proposed_fix
    if fix is None:
        return None
    return Gist(tuple(remedy.move for remedy in fix.remedies), f"the advice is {fix.label}", fix.nodes)


def verdict_gist(analysis: Analysis) -> Gist:
    """Summarise an answer that depends only on whether the plan meets its targets."""
    holds = analysis.decision.holds
    return Gist(holds, "no change is needed" if holds else "the plan misses its targets")


def horizon_clause(decision: Decision[Any], fix: Fix[Any]) -> str:
    """Name the future load that a change can serve: "for the load until August 2027". Empty for today's load."""
    return load_clause(decision, sized_until(decision, fix))


def load_clause(decision: Decision[Any], month: int | None) -> str:
    """Name the load of a month of the forecast. Empty without a month."""
    if decision.outlook is None or month is None:
        return ""
    calendar = decision.outlook.calendar
    return joined("for the load", "" if calendar.start is None else "until", calendar.name(month))


def node_count_text(analysis: SubjectAnalysis) -> str:
    """Write the new node count of a question's own change: "48 nodes (now 36)". Empty if the count is unchanged."""
    if analysis.resized_design is None:
        return ""
    current = analysis.plan.design
    sizes = f"{size_text(analysis.resized_design)} (now {by_region(current) or f'{count(current):,}'})"
    return joined(sizes, load_clause(analysis.decision, analysis.sized_until))


def resize_clause(analysis: SubjectAnalysis) -> str:
    """Write the clause that adds the new node count to a headline. Empty if the count is unchanged."""
    node_count = node_count_text(analysis)
    return f", and resize the cluster to {node_count}" if node_count else ""


def advice_text(analysis: SubjectAnalysis, wording: AnswerWording[Any], *, may_miss_target: bool) -> str:
    """Write the question's own change with its cost and trade-offs, or else remind of the missed targets.

    If an uncertain default could make the change miss a target, only the full answer says that all targets are met.
    """
    decision = analysis.decision
    fix = analysis.proposed_fix
    if fix is None:
        return "" if decision.holds else _reminder(analysis, wording)
    outcome = "" if decision.holds else "The plan then meets all its targets."
    drawbacks = "; ".join(tradeoffs(fix))
    return paragraph(
        f"{wording.change_heading(analysis)}: {keys_text(without_context(fix))}.",
        context_text(fix),
        Detail(outcome) if may_miss_target else outcome,
        cost_text(decision.words, fix.model, decision.cost),
        f"Trade-off: {drawbacks}." if drawbacks else "",
        _other_recommendation(analysis, fix),
    )


def _reminder(analysis: SubjectAnalysis, wording: AnswerWording[Any]) -> Reminder:
    """Say that the plan misses its targets, in an answer that proposes no change of its own."""
    if analysis.decision.is_only_overdue:
        return Reminder(f"Note that an order is overdue. {SEE_VERDICT}")
    if analysis.decision.is_only_beyond_bound:
        return Reminder(f"Measure before you order: only a lower bound of the capacity is known. {SEE_VERDICT}")
    if analysis.misses_only_other_targets:
        breach = next(iter(breaches(analysis.decision)), "")
        detail = f": {breach}" if breach else ""
        return Reminder(f"Note that the plan misses its targets{detail}. {SEE_VERDICT}")
    advice = _verdict_advice(analysis) if wording.names_verdict_fix(analysis) else SEE_VERDICT
    return Reminder(f"The plan misses its targets. {advice}")


def _verdict_advice(analysis: SubjectAnalysis) -> str:
    """Repeat the change that `evaluate` recommends."""
    decision = analysis.decision
    fix = decision.recommended_fix
    if fix is None or analysis.verdict_fix is None:  # no change passes all checks, and the verdict says why
        return analysis.evaluation._advice_sentences or analysis.evaluation._finding
    return change_text(decision.words, "Fix", fix, decision.cost)


def _other_recommendation(analysis: SubjectAnalysis, proposed_fix: Fix[Any]) -> str:
    """Say how the question's own change relates to the top-ranked option. Empty if it includes that option."""
    if analysis.misses_only_other_targets:
        return Detail("For other ways to meet the targets, see `scalemodel evaluate`.")
    recommended = analysis.ranked_fixes[0]
    if not recommended.change:
        return "The plan also meets its targets without this change."
    includes_recommended = recommended.change.items() <= proposed_fix.change.items()
    if includes_recommended:
        return ""
    if rank_of(recommended.disruption) < rank_of(proposed_fix.disruption):
        return Detail(f"The recommended option is {recommended.label}, because that is less disruptive.")
    return ""


def rival_clause(analysis: Analysis) -> str:
    """Name the recommended option and both costs for a headline, if the question's own change is another one."""
    if not isinstance(analysis, SubjectAnalysis) or analysis.proposed_fix is None or analysis.misses_only_other_targets:
        return ""
    recommended = analysis.ranked_fixes[0]
    if analysis.proposed_fix_is_recommended or not recommended.change:
        return ""
    text = f"The recommended option is {recommended.label}"
    if recommended.model.cost is None or analysis.proposed_fix.model.cost is None:
        return text
    currency = analysis.decision.words.currency
    own_cost = money(analysis.proposed_fix.model.cost, currency)
    if money(recommended.model.cost, currency) == own_cost:
        return f"{text}, at the same cost"
    return f"{text}, for {per_year(recommended.model.cost, currency)} instead of {own_cost}"


def options_table(analysis: Analysis) -> str:
    """Write the table of options, if the question has a change of its own to compare. Otherwise empty."""
    proposed_fix = analysis.proposed_fix
    if proposed_fix is None or analysis.misses_only_other_targets or len(options := analysis.options) < 2:
        return ""
    # `advice_text` already states the trade-offs of the question's own change, so its row leaves them out.
    rows = (replace(option, tradeoffs=[]) if option.change == proposed_fix.change else option for option in options)
    return str(Options(rows, currency=options.currency, counts_nodes=options.counts_nodes))
