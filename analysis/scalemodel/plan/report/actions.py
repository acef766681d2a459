"""What the reader should do, from the verdict and from the answer to each question, in order of urgency."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import IntEnum
from functools import partial
from typing import Any, NamedTuple

from ..._planner.interface import Remedy, keys_of_remedies
from ...display import format_count, format_frequency, format_time
from ..cluster_model.guesses import GUESSES
from ..evaluation.display.option_table import NO_OPTIONS
from ..evaluation.display.sample_checks import sample_warnings
from ..evaluation.display.wording import NO_CHANGE
from ..evaluation.estimates.estimate_wording import subject_of
from ..evaluation.estimates.estimates import Estimate, one_per_decision
from ..evaluation.verdict import Verdict
from ..forecasting import step_wording
from ..forecasting.data_alert import alert_order
from ..forecasting.wording import orders
from ..questions import Result
from ..questions.answer.advice import resize_clause
from ..questions.answer.analysis import Analysis, SubjectAnalysis
from ..questions.answer.subject_search import holds_with
from ..questions.cold_cache.analysis import WarmUpAnalysis
from ..questions.data_loss.analysis import LossAnalysis
from ..questions.failover.analysis import FailoverAnalysis
from ..questions.failover.wording import retry_advice
from ..questions.headroom.analysis import HeadroomAnalysis
from ..questions.headroom.wording import beyond_clause
from ..questions.hot_keys.analysis import HotKeyAnalysis
from ..questions.load_balance.analysis import BalanceAnalysis
from ..questions.moving_data.analysis import CopyingAnalysis
from ..questions.recovery.analysis import RecoveryAnalysis
from ..questions.recovery.wording import no_recovery_clause
from ..questions.tail_latency.analysis import TailAnalysis
from ..system_model.notes import cold_risk, retry_risk
from ..system_model.wording import SystemWording
from ..wording.note import texts_of
from ..wording.text import joined, listed
from .plan_keys import names_key

SEE_APPENDIX = "The appendix has the details."


class Urgency(IntEnum):
    """What an action protects, the most urgent first."""

    INPUT = 0
    TARGETS = 1
    DATA = 2
    UPTIME = 3
    OPERATIONS = 4
    TUNING = 5
    EVIDENCE = 6


class Action(NamedTuple):
    """Something to do, as a sentence, with the reason and the identifier of the section that explains it.

    An action that rests on something that the plan does not state has the `question` to ask first.
    """

    urgency: Urgency
    text: str
    reason: str = ""
    section: str = "targets"
    question: str = ""


def recommendation(verdict: Verdict[Any]) -> str:
    """Write the one recommendation of a report. Its costs are in the table of options, and its keys in the appendix."""
    if verdict._decision.advice_has_dates:
        return verdict._advice_sentences
    if (option := verdict.recommended) is not None:
        outlook = verdict._decision.outlook if verdict._decision.missed else None
        if outlook is not None and outlook.steps[1:] and outlook.fix_of(outlook.steps[-1]).change == option.change:
            return orders(outlook)
        if not _needs_no_change(verdict):
            return f"{joined('Use', option.label, _deadline(verdict))}."
        if verdict._decision.unconfirmed:
            return "Confirm the assumed defaults. If they hold, no change is needed."
        return NO_CHANGE
    if any(check.met is None for check in verdict._decision.missed):
        return f"Add the inputs without which a target cannot be checked. {SEE_APPENDIX}"
    # There is neither a step nor an option. The advice says why, here or in the appendix.
    is_on_first_page = verdict._advice_sentences and not names_key(verdict._advice_sentences)
    return verdict._advice_sentences if is_on_first_page else f"{NO_OPTIONS} {SEE_APPENDIX}"


def _needs_no_change(verdict: Verdict[Any]) -> bool:
    return verdict.recommended is not None and verdict.recommended.disruption == "none"


def _deadline(verdict: Verdict[Any]) -> str:
    outlook = verdict._decision.outlook
    month = None if outlook is None or verdict._decision.missed else outlook.runs_out()
    return "" if outlook is None or month is None else outlook.calendar.by(month)


def verdict_actions(verdict: Verdict[Any], remaining: Verdict[Any]) -> Iterator[Action]:
    """Yield the actions of a verdict. `remaining` is the verdict after the recommended change."""
    decision = verdict._decision
    contradictions = sample_warnings(verdict._decision.sample_checks)
    for warning in verdict.file_warnings:
        subject = "history" if decision.timeline.readings else "peak"
        yield _warning(Urgency.INPUT, f"Check the {'samples' if warning in contradictions else subject}.", warning)
    if decision.advice_has_dates and verdict._decision.outlook is not None:
        step = verdict._decision.outlook.orders[0]
        cause = step_wording.reason(verdict._decision.outlook, step)
        yield Action(Urgency.TARGETS, f"{step_wording.order(step)}.", cause and f"Reason: {cause}.", "forecast")
    elif not _needs_no_change(verdict):
        is_enough = verdict.recommended is not None and bool(verdict._decision.missed)
        yield Action(Urgency.TARGETS, recommendation(verdict), "The plan then meets its targets." if is_enough else "")
    if uncovered := remaining._decision.uncovered:
        situations = listed(situation.when for situation in uncovered)
        reason = f"No target applies there, and {remaining._decision.words.dropped(uncovered[0])}."
        yield Action(Urgency.UPTIME, f"Decide whether requests may fail {situations}.", reason)
    words = remaining._decision.words
    # A system's retries and cold caches get their actions from its questions.
    risks = words.component_risks if isinstance(words, SystemWording) else texts_of(remaining._caveats.design_warnings)
    for risk in dict.fromkeys([*texts_of(verdict._caveats.design_warnings, "doubt"), *risks]):
        yield _warning(Urgency.UPTIME, "Review a warning about the design.", risk)
    for estimate in one_per_decision(decision.estimates):
        text = f"The {estimate.decides} depends on the answer."
        yield Action(Urgency.INPUT, text, section="appendix", question=_question_about(estimate))


def _question_about(estimate: Estimate) -> str:
    return f"What {'are' if GUESSES[estimate.variation.name].is_plural else 'is'} {subject_of(estimate)}?"


def _warning(urgency: Urgency, text: str, warning: str) -> Action:
    if names_key(warning):
        return Action(urgency, text, SEE_APPENDIX, "appendix")
    return Action(urgency, text, warning)


def own_change(analysis: Analysis) -> Mapping[str, Any]:
    """Return the keys that a question proposes itself, and not as a repetition of the verdict's fix."""
    return {} if analysis.proposed_fix is None else analysis.proposed_fix.change


def _own_remedies(analysis: Analysis) -> Sequence[Remedy[Any]]:
    """Return a question's own change without the nodes that complete it."""
    return () if analysis.proposed_fix is None else analysis.proposed_fix.remedies


def _subject_change(analysis: Analysis) -> dict[str, Any]:
    return keys_of_remedies(_own_remedies(analysis))


def repeats_sizing(analysis: Analysis) -> bool:
    """Return whether a question's own change adds nodes only for the growth, which the recommendation covers."""
    change = _subject_change(analysis)
    return bool(change) and change != own_change(analysis) and holds_with(analysis.plan, change)


def competes(name: str, analysis: Analysis, verdict: Verdict[Any]) -> bool:
    """Return whether a question proposes a design in place of the recommended one, and not an addition to it."""
    change = own_change(analysis)
    if not change or verdict.recommended is None or change == verdict.recommended.change:
        return False
    if name == "cache-size":  # its aim is a lower cost, which the options have weighed against disruption and headroom
        return True
    recommended_change = verdict.recommended.change
    subject_change = _subject_change(analysis)
    needs_nodes = change != subject_change and not repeats_sizing(analysis)
    return bool(recommended_change) and (needs_nodes or not recommended_change.keys().isdisjoint(subject_change))


Rule = Callable[[Any, str], Action | None]
"""Returns the action of a question, given its analysis and its decision in words."""


def _resize_clause(analysis: SubjectAnalysis) -> str:
    return "" if repeats_sizing(analysis) else resize_clause(analysis)


def _as_decided(urgency: Urgency, analysis: Analysis, decision: str) -> Action:
    if repeats_sizing(analysis):
        return Action(urgency, f"Use {listed(remedy.summary or remedy.label for remedy in _own_remedies(analysis))}.")
    return Action(urgency, f"Review the proposed setting. {SEE_APPENDIX}" if names_key(decision) else f"{decision}.")


def _proposal(urgency: Urgency) -> Rule:
    """Return the rule of a question whose only action is its own checked change."""
    return lambda analysis, decision: _as_decided(urgency, analysis, decision) if own_change(analysis) else None


def _data_loss(analysis: LossAnalysis, _: str) -> Action | None:
    if analysis.advised_measure is None:
        return None
    measure = analysis.measures[analysis.advised_measure]
    before = format_frequency(analysis.planned_loss.total)
    after = format_frequency(measure.loss.total)
    text = f"{measure.do}{_resize_clause(analysis)}."
    return Action(
        Urgency.DATA, text, f"Expected data loss drops from {before} to {after}.", question="Are there backups?"
    )


def _moving_data(analysis: CopyingAnalysis, decision: str) -> Action | None:
    return _as_decided(Urgency.DATA, analysis, decision) if own_change(analysis) or analysis.lacks_room else None


def _recovery(analysis: RecoveryAnalysis, _: str) -> Action | None:
    if analysis.is_overloaded or analysis.recovers_in_time:
        return None
    reason = f"The cluster {no_recovery_clause(analysis)} from a {format_time(analysis.outage)} outage."
    if (setting := analysis.best) is None:
        return Action(Urgency.UPTIME, "Prepare to shed load after an outage.", reason)
    return Action(Urgency.UPTIME, f"Use {setting.words} in the clients{_resize_clause(analysis)}.", reason)


def _cold_cache(analysis: WarmUpAnalysis, decision: str) -> Action | None:
    if analysis.survives:
        return None
    if not analysis.warm_up.most_lost:
        return Action(Urgency.UPTIME, "Warm the cache before use.", f"{decision}.")
    return _as_decided(Urgency.UPTIME, analysis, decision)


def _hot_keys(analysis: HotKeyAnalysis, decision: str) -> Action | None:
    needs_split = analysis.sub_keys_needed > 1 and analysis.fix is None
    return _as_decided(Urgency.UPTIME, analysis, decision) if own_change(analysis) or needs_split else None


def _failover(analysis: FailoverAnalysis, decision: str) -> Action:
    if analysis.exceeds_error_budget:
        return _as_decided(Urgency.UPTIME, analysis, decision)
    action = _as_decided(Urgency.OPERATIONS, analysis, decision)
    if own_change(analysis) or analysis.plan.design.clients:
        return action
    return action._replace(question="What are the clients' retries?")


def _headroom(analysis: HeadroomAnalysis, _: str) -> Action | None:
    if (limit := analysis.lowest_limit) is None:
        return None
    text = alert_order(analysis.decision.outlook, f"at {format_count(limit.rate)} requests/s.")
    return Action(Urgency.OPERATIONS, text, f"At that load, {beyond_clause(limit)}.")


def _load_balance(analysis: BalanceAnalysis, decision: str) -> Action | None:
    return _as_decided(Urgency.TUNING, analysis, decision) if analysis.needs_balancing else None


def _tail_latency(analysis: TailAnalysis, decision: str) -> Action | None:
    return _as_decided(Urgency.TUNING, analysis, decision) if analysis.recommends_hedge else None


CLUSTER_RULES: Mapping[str, Rule] = {
    "data-loss": _data_loss,
    "moving-data": _moving_data,
    "recovery": _recovery,
    "cold-cache": _cold_cache,
    "hot-keys": _hot_keys,
    "replicas-and-zones": _proposal(Urgency.UPTIME),
    "failover": _failover,
    "headroom": _headroom,
    "load-balance": _load_balance,
    "tail-latency": _tail_latency,
    "load-tests": partial(_as_decided, Urgency.EVIDENCE),
}
"""The action of each question about a cluster. That of any other question is its own checked change."""


def _system_recovery(analysis: Any, _: str) -> Action | None:
    risk = retry_risk(analysis.plan.system)
    return Action(Urgency.UPTIME, "Prevent a retry storm.", risk) if risk else None


def _system_failures(analysis: Any, _: str) -> Action | None:
    risk = cold_risk(analysis.plan.system)
    return Action(Urgency.UPTIME, "Plan for cold caches.", risk) if risk else None


def _system_headroom(analysis: Analysis, _: str) -> Action | None:
    decision = analysis.decision
    limit = decision.limit
    if decision.missed or decision.words.unlimited(limit):
        return None
    text = alert_order(decision.outlook, f"for load that is {limit.factor - 1:,.0%} above today's.")
    return Action(Urgency.OPERATIONS, text, f"At that load, {decision.words.reached(limit)}.")


SYSTEM_RULES: Mapping[str, Rule] = {
    "recovery": _system_recovery,
    "failures": _system_failures,
    "headroom": _system_headroom,
}
"""The action of each question about a whole system."""


def answer_action(name: str, answer: Result, verdict: Verdict[Any], *, of_system: bool) -> Action | None:
    """Return what the answer to a question asks the reader to do, if anything."""
    rule = (SYSTEM_RULES if of_system else CLUSTER_RULES).get(name, _proposal(Urgency.TUNING))
    action = rule(answer._analysis, answer.decision) if answer.applies else None
    if action is None:
        return None
    if (
        name == "headroom" and verdict._decision.missed and answer._analysis.evaluation.holds
    ):  # the answer includes the recommendation
        reason = f"{action.reason} Today's design is already beyond its limit."
        action = action._replace(text=f"After the recommended change: {action.text}", reason=reason)
    guesses = answer._deciding_guesses
    question = action.question or (_question_about(guesses[0]) if guesses else "")
    return action._replace(section=name, question=question)


def with_retries_together(actions: Sequence[Action], ask: Callable[[str], Any]) -> list[Action]:
    """Return the actions with one sentence for limiting retries and for retrying throughout a failover."""
    by_section = {action.section: action for action in actions}
    recovery = by_section.get("recovery")
    failover = by_section.get("failover")
    if recovery is None or failover is None or failover.urgency != Urgency.OPERATIONS:
        return list(actions)
    analysis = ask("failover")._analysis
    if own_change(analysis):
        return list(actions)
    text = f"{recovery.text.removesuffix('.')}, and {retry_advice(analysis)}."
    return [
        recovery._replace(text=text) if action is recovery else action for action in actions if action is not failover
    ]
