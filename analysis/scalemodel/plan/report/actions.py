"""What the reader should do, from the verdict and from the answer to each question, in order of urgency."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import IntEnum
from typing import TYPE_CHECKING, Any, NamedTuple

from ...display import format_count, format_frequency, format_time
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
from ..questions.result import AnswerWithFix
from ..questions.subject_search import holds_with
from ..system_model.notes import cold_risk, retry_risk
from ..system_model.wording import SystemWording
from ..values.guesses import GUESSES
from ..values.text import joined, listed
from .plan_keys import names_key

if TYPE_CHECKING:
    from ..questions.cold_cache import ColdCache
    from ..questions.data_loss import DataLoss
    from ..questions.failover import Failover
    from ..questions.headroom import Headroom
    from ..questions.hot_keys import HotKeys
    from ..questions.load_tests import LoadTests
    from ..questions.moving_data import MovingData
    from ..questions.recovery import RecoveryByClients
    from ..questions.system_questions import SystemAnswer
    from ..questions.tail_latency import TailLatency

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
    if verdict._advice_has_dates:
        return verdict.advice
    if (option := verdict.recommended) is not None:
        outlook = verdict.outlook if verdict.missed else None
        if outlook is not None and outlook.steps[1:] and outlook.fix_of(outlook.steps[-1]).change == option.change:
            return orders(outlook)
        return NO_CHANGE if _needs_no_change(verdict) else f"{joined('Use', option.label, _deadline(verdict))}."
    if any(check.met is None for check in verdict.missed):
        return f"Add the inputs without which a target cannot be checked. {SEE_APPENDIX}"
    # There is neither a step nor an option. The advice says why, here or in the appendix.
    is_on_first_page = verdict.advice and not names_key(verdict.advice)
    return verdict.advice if is_on_first_page else f"{NO_OPTIONS} {SEE_APPENDIX}"


def _needs_no_change(verdict: Verdict[Any]) -> bool:
    return verdict.recommended is not None and verdict.recommended.disruption == "none"


def _deadline(verdict: Verdict[Any]) -> str:
    outlook = verdict.outlook
    month = None if outlook is None or verdict.missed else outlook.runs_out()
    return "" if outlook is None or month is None else outlook.calendar.by(month)


def verdict_actions(verdict: Verdict[Any], remaining: Verdict[Any]) -> Iterator[Action]:
    """Yield the actions of a verdict. `remaining` is the verdict after the recommended change."""
    contradictions = sample_warnings(verdict._sample_checks)
    for warning in verdict.file_warnings:
        subject = "history" if verdict._timeline.readings else "peak"
        yield _warning(Urgency.INPUT, f"Check the {'samples' if warning in contradictions else subject}.", warning)
    if verdict._advice_has_dates and verdict.outlook is not None:
        step = verdict.outlook.steps[0]
        cause = step_wording.reason(verdict.outlook, step)
        yield Action(Urgency.TARGETS, f"{step_wording.order(step)}.", cause and f"Reason: {cause}.", "forecast")
    elif not _needs_no_change(verdict):
        is_enough = verdict.recommended is not None and bool(verdict.missed)
        yield Action(Urgency.TARGETS, recommendation(verdict), "The plan then meets its targets." if is_enough else "")
    if uncovered := remaining.uncovered:
        situations = listed(situation.when for situation in uncovered)
        reason = f"No target applies there, and {remaining.words.dropped(uncovered[0])}."
        yield Action(Urgency.UPTIME, f"Decide whether requests may fail {situations}.", reason)
    words = remaining.words
    # A system's retries and cold caches get their actions from its questions.
    for risk in words.component_risks if isinstance(words, SystemWording) else words.risks:
        yield _warning(Urgency.UPTIME, "Review a warning about the design.", risk)
    for estimate in one_per_decision(verdict._estimates):
        text = f"The {estimate.decides} depends on the answer."
        yield Action(Urgency.INPUT, text, section="appendix", question=_question_about(estimate))


def _question_about(estimate: Estimate) -> str:
    return f"What {'are' if GUESSES[estimate.variation.name].is_plural else 'is'} {subject_of(estimate)}?"


def _warning(urgency: Urgency, text: str, warning: str) -> Action:
    if names_key(warning):
        return Action(urgency, text, SEE_APPENDIX, "appendix")
    return Action(urgency, text, warning)


def own_change(answer: Result) -> Mapping[str, Any]:
    """Return the keys that an answer proposes itself, and not as a repetition of the verdict's fix."""
    fix = getattr(answer, "_own_fix", None)
    return {} if fix is None else fix.change


def _subject_change(answer: Result) -> dict[str, Any]:
    """Return the keys of an answer's own change without the nodes that complete it."""
    remedies = answer._fix.remedies if answer._fix is not None and own_change(answer) else ()
    return {key: value for remedy in remedies for key, value in remedy.change.items()}


def repeats_sizing(answer: Result) -> bool:
    """Return whether an answer's own change adds nodes only for the growth, which the recommendation covers."""
    change = _subject_change(answer)
    return bool(change) and change != own_change(answer) and holds_with(answer.plan, change)


def competes(name: str, answer: Result, verdict: Verdict[Any]) -> bool:
    """Return whether an answer proposes a design in place of the recommended one, and not an addition to it."""
    change = own_change(answer)
    if not change or verdict.recommended is None or change == verdict.recommended.change:
        return False
    if name == "cache-size":  # its aim is a lower cost, which the options have weighed against disruption and headroom
        return True
    recommended_change = verdict.recommended.change
    subject_change = _subject_change(answer)
    needs_nodes = change != subject_change and not repeats_sizing(answer)
    return bool(recommended_change) and (needs_nodes or not recommended_change.keys().isdisjoint(subject_change))


def _resize_clause(answer: AnswerWithFix) -> str:
    return "" if repeats_sizing(answer) else answer._resize_clause


def _decision(urgency: Urgency, answer: Result) -> Action:
    if answer._fix is not None and repeats_sizing(answer):
        return Action(urgency, f"Use {listed(remedy.summary or remedy.label for remedy in answer._fix.remedies)}.")
    text = f"Review the proposed setting. {SEE_APPENDIX}" if names_key(answer.decision) else f"{answer.decision}."
    return Action(urgency, text)


def _proposal(urgency: Urgency) -> Callable[[Result], Action | None]:
    """Return the rule of a question whose only action is its own checked change."""
    return lambda answer: _decision(urgency, answer) if own_change(answer) else None


def _data_loss(answer: "DataLoss") -> Action | None:
    if not answer._needs_measure:
        return None
    measure = answer.measures[answer.ranked[0]]
    before = format_frequency(answer.now.total)
    after = format_frequency(measure.loss.total)
    text = f"{measure.do}{_resize_clause(answer)}."
    return Action(
        Urgency.DATA, text, f"Expected data loss drops from {before} to {after}.", question="Are there backups?"
    )


def _moving_data(answer: "MovingData") -> Action | None:
    is_overfull = answer.disk_after is not None and answer.disk_after > answer._disk_limit
    return _decision(Urgency.DATA, answer) if own_change(answer) or is_overfull else None


def _recovery(answer: "RecoveryByClients") -> Action | None:
    if answer.overloaded or answer.seconds <= answer.enough:
        return None
    manner = "by itself" if answer._stays_down else "in time"
    reason = f"The cluster does not recover {manner} from a {format_time(answer.outage)} outage."
    if answer.best is None:
        return Action(Urgency.UPTIME, "Prepare to shed load after an outage.", reason)
    return Action(Urgency.UPTIME, f"Use {answer.best.words} in the clients{_resize_clause(answer)}.", reason)


def _cold_cache(answer: "ColdCache") -> Action | None:
    if answer.survives or not answer.worst.most_lost:
        return None if answer.survives else Action(Urgency.UPTIME, "Warm the cache before use.", f"{answer.decision}.")
    return _decision(Urgency.UPTIME, answer)


def _hot_keys(answer: "HotKeys") -> Action | None:
    needs_split = answer.pieces > 1 and answer._fix is None
    return _decision(Urgency.UPTIME, answer) if own_change(answer) or needs_split else None


def _failover(answer: "Failover") -> Action:
    exceeds_budget = answer.used is not None and answer.used > 1
    action = _decision(Urgency.UPTIME if exceeds_budget else Urgency.OPERATIONS, answer)
    is_about_clients = not exceeds_budget and not own_change(answer)
    return (
        action._replace(question="What are the clients' retries?")
        if is_about_clients and not answer.plan.design.clients
        else action
    )


def _headroom(answer: "Headroom") -> Action | None:
    if answer.lowest is None or not answer.lowest.rate:
        return None
    text = alert_order(answer.evaluation.outlook, f"at {format_count(answer.lowest.rate)} requests/s.")
    return Action(Urgency.OPERATIONS, text, f"At that load, {answer.beyond}.")


def _tail_latency(answer: "TailLatency") -> Action | None:
    return _decision(Urgency.TUNING, answer) if answer._recommends_speculation else None


def _load_tests(answer: "LoadTests") -> Action:
    return _decision(Urgency.EVIDENCE, answer)


CLUSTER_RULES: Mapping[str, Callable[[Any], Action | None]] = {
    "data-loss": _data_loss,
    "moving-data": _moving_data,
    "recovery": _recovery,
    "cold-cache": _cold_cache,
    "hot-keys": _hot_keys,
    "replicas-and-zones": _proposal(Urgency.UPTIME),
    "failover": _failover,
    "headroom": _headroom,
    "tail-latency": _tail_latency,
    "load-tests": _load_tests,
}
"""The action of each question about a cluster. That of any other question is its own checked change."""


def _system_recovery(answer: "SystemAnswer") -> Action | None:
    risk = retry_risk(answer.plan.system)
    return Action(Urgency.UPTIME, "Prevent a retry storm.", risk) if risk else None


def _system_failures(answer: "SystemAnswer") -> Action | None:
    risk = cold_risk(answer.plan.system)
    return Action(Urgency.UPTIME, "Plan for cold caches.", risk) if risk else None


def _system_headroom(answer: "SystemAnswer") -> Action | None:
    verdict = answer.evaluation
    limit = verdict.limit
    if verdict.missed or verdict.words.unlimited(limit):
        return None
    text = alert_order(verdict.outlook, f"for load that is {limit.factor - 1:,.0%} above today's.")
    return Action(Urgency.OPERATIONS, text, f"At that load, {verdict.words.reached(limit)}.")


SYSTEM_RULES: Mapping[str, Callable[[Any], Action | None]] = {
    "recovery": _system_recovery,
    "failures": _system_failures,
    "headroom": _system_headroom,
}
"""The action of each question about a whole system."""


def answer_action(name: str, answer: Result, verdict: Verdict[Any], *, of_system: bool) -> Action | None:
    """Return what the answer to a question asks the reader to do, if anything."""
    rule = (SYSTEM_RULES if of_system else CLUSTER_RULES).get(name, _proposal(Urgency.TUNING))
    action = rule(answer) if answer.applies else None
    if action is None:
        return None
    if name == "headroom" and verdict.missed and answer.evaluation.holds:  # the answer includes the recommendation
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
    failover_answer = ask("failover")
    if own_change(failover_answer):
        return list(actions)
    text = f"{recovery.text.removesuffix('.')}, and {failover_answer._retry_advice}."
    return [
        recovery._replace(text=text) if action is recovery else action for action in actions if action is not failover
    ]
