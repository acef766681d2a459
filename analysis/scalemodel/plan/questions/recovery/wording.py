"""The sentences on the recovery from an outage."""

import math

from ....display import format_count, format_share, format_time
from ...cluster_model.design.clients import MAX_RECOVERY_TIME
from ...wording.shape import Detail, paragraph
from ...wording.text import joined, sentence
from ..answer.advice import BEYOND_BOUND, AnswerWording, beyond_bound_text, node_count_text
from ..answer.answer_estimates import Gist
from .analysis import AS_PLANNED, RecoveryAnalysis


def headline(analysis: RecoveryAnalysis) -> str:
    """Say whether the cluster recovers, and what to change if not."""
    when = analysis.situation.when
    if analysis.states[analysis.situation].is_beyond_bound:
        return beyond_bound_text(joined("the load", when))
    if analysis.is_overloaded:
        return f"{joined('The nodes are overloaded', when)}, even without an outage"
    outage = joined(f"from a {format_time(analysis.outage)} outage", when)
    if analysis.recovers_in_time:
        return f"The cluster recovers {outage}: {_restoration_clause(analysis.recovery_seconds)}"
    failure = f"The cluster {no_recovery_clause(analysis)} {outage}"
    if (setting := analysis.best) is None:
        if not analysis.helpful_settings:
            return f"{failure}, and no client setting fixes that"
        helpful = analysis.helpful_settings[0]
        restoration = _restoration_clause(analysis.recovery_seconds_with(helpful))
        return f"{failure}. With {helpful.words}, {restoration}, but the plan misses other targets"
    advice = f"Use {setting.words}, so that {_restoration_clause(analysis.recovery_seconds_with(setting))}"
    if node_count := node_count_text(analysis):
        advice += f". To meet its targets, the plan also needs {node_count}"
    return f"{failure}. {advice}"


def no_recovery_clause(analysis: RecoveryAnalysis) -> str:
    """Say whether the cluster stays down, or only takes too long."""
    return f"does not recover {'by itself' if analysis.stays_down else 'in time'}"


def _restoration_clause(seconds: float) -> str:
    if math.isinf(seconds):
        return f"service is down for more than {format_time(MAX_RECOVERY_TIME)}"
    return f"service is restored in {format_time(seconds)}" if seconds else "service is restored immediately"


def findings(analysis: RecoveryAnalysis) -> tuple[str, ...]:
    """State why the cluster does not recover, and up to which utilisation it does."""
    if analysis.is_overloaded:
        return ()
    cause = _cause_text(analysis)
    limit = _utilisation_limit_text(analysis)
    omission = ""
    if analysis.plan.design.latency.contention:
        omission = Detail("The simulation leaves out the rise of latency with load (latency.contention).")
    return paragraph(cause, Detail(limit) if cause else limit), omission


def _cause_text(analysis: RecoveryAnalysis) -> str:
    """Say why the cluster does not recover in time. Empty if it does."""
    if analysis.stays_down:
        calls = format_count(analysis.planned_recovery.calls_when_down)
        capacity = format_count(analysis.planned_recovery.capacity)
        return f"Retries raise the load to {calls} calls/s, but the nodes can serve only {capacity}."
    return "" if analysis.recovers_in_time else f"As planned, {_restoration_clause(analysis.recovery_seconds)}."


def _utilisation_limit_text(analysis: RecoveryAnalysis) -> str:
    """Compare the highest utilisation from which the cluster recovers with its planned utilisation."""
    max_utilisation_by_setting = analysis.comparison.highest_loads
    max_utilisation = format_share(max_utilisation_by_setting[AS_PLANNED])
    utilisation = format_share(analysis.comparison.load)
    return joined(
        f"With the current client settings, recovery requires the busiest node "
        f"to be at most {max_utilisation} utilised.",
        sentence(joined(f"that node is about {utilisation} utilised", analysis.situation.when)),
    )


def gist(analysis: RecoveryAnalysis) -> Gist:
    """Summarise the answer, to detect whether other defaults would change it: does the cluster recover, how fast?"""
    if analysis.states[analysis.situation].is_beyond_bound:
        return BEYOND_BOUND
    if analysis.is_overloaded:
        return Gist("overloaded", "the nodes are overloaded even without an outage")
    if analysis.recovers_in_time:
        return Gist("recovers", _restoration_clause(analysis.recovery_seconds), analysis.recovery_seconds)
    return Gist(("down", analysis.stays_down), f"the cluster {no_recovery_clause(analysis)}")


WORDING = AnswerWording(headline, findings, gist)
