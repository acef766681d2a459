"""The sentences on failovers."""

from ....display import format_count, format_share, format_time
from ...wording.note import Note, assumed
from ...wording.shape import Essential
from ...wording.text import joined
from ..answer.advice import AnswerWording, change_gist, resize_clause
from ..answer.answer_estimates import Gist
from .analysis import FailoverAnalysis, timeout_of


def headline(failover: FailoverAnalysis) -> str:
    """Say which timers to set, or for how long clients must retry."""
    current = failover.election
    advised = failover.advised_election
    if current is not None and advised is not None and failover.proposed_fix is not None:
        return (
            f"Set the heartbeat to {format_time(advised.heartbeat)} "
            f"and the election timeout to {format_time(timeout_of(advised))} "
            f"(now {format_time(current.heartbeat)} and {format_time(timeout_of(current))}){resize_clause(failover)}"
        )
    if failover.exceeds_error_budget:
        return f"Switch over to another {failover.leader_term} before each planned restart: {_budget_clause(failover)}"
    return f"Configure clients to {retry_advice(failover)}"


def _budget_clause(failover: FailoverAnalysis) -> str:
    return f"failovers use {format_share(failover.share_of_error_budget or 0.0)} of the error budget"


def retry_advice(failover: FailoverAnalysis) -> str:
    """Say for how long clients must retry, as a clause."""
    basis = "twice the mean time" if failover.timeline is None else "the p99 of the time"
    seconds = format_time(failover.retry_seconds)
    return f"retry for more than {seconds}, which is {basis} to replace a failed {failover.leader_term}"


def findings(failover: FailoverAnalysis) -> tuple[str, ...]:
    """State the effect of one failover and of a year of them, and then a fatal failure or the effect of the timers."""
    texts = (
        _node_failure_text(failover),
        _yearly_text(failover),
        _fatal_failure_text(failover) or _timers_text(failover),
    )
    return tuple(filter(None, texts))


def _node_failure_text(failover: FailoverAnalysis) -> str:
    if failover.effects.empty:
        return ""
    node_failure = failover.effects.iloc[0]
    share = node_failure["keys_without_leader_percent"] / 100
    effect = "It affects all keys." if share > 1 - 1e-9 else f"It affects up to {format_share(share)} of the keys."
    if failover.followers_stall_writes:
        stalled_share = format_share(node_failure["stalled_writes_percent"] / 100)
        effect = f"It stalls {stalled_share} of the writes, because a write waits for all in-sync replicas."
    requests = "requests" if failover.leader_read_fraction else "writes"
    return (
        f"A failover takes {format_time(failover.takeover)} on average, and fails "
        f"{format_count(node_failure['failed_requests'])} {requests} at peak. {effect}"
    )


def _yearly_text(failover: FailoverAnalysis) -> str:
    frequency = f"With {failover.restarts:g} failures and restarts per node per year"
    outage = "the writes of a key stall" if failover.followers_stall_writes else f"a key has no {failover.leader_term}"
    share = failover.share_of_error_budget
    return joined(
        f"{frequency}, {outage} for {format_time(failover.stalled_seconds)} in total.",
        "" if share is None else f"That is {format_share(share)} of the error budget.",
    )


def _fatal_failure_text(failover: FailoverAnalysis) -> str:
    effects = failover.effects
    failures = (lost for lost, is_replaced in zip(effects["lost"], effects["replaced"], strict=True) if not is_replaced)
    if (failure := next(failures, None)) is None:
        return ""
    return Essential(f"With {failure} down, some keys cannot fail over, because too few replicas remain.")


def _timers_text(failover: FailoverAnalysis) -> str:
    current = failover.election
    if current is None:
        return ""
    basis = f"if each false failover disrupts the clients for {format_time(failover.disruption)}"
    if (advised := failover.advised_election) is None:
        timeout = format_time(timeout_of(current))
        return f"Keep the election timeout of {timeout}. No other timers clearly cut the downtime, {basis}."
    if failover.proposed_fix is None:
        return ""
    before, after = (format_time(failover.yearly_downtime_with(election)) for election in (current, advised))
    return f"The new timers cut the downtime from {before} to {after} per year, {basis}."


def gist(failover: FailoverAnalysis) -> Gist:
    """Summarise the advice, to test whether an uncertain default changes it."""
    if change := change_gist(failover):
        return change
    if failover.exceeds_error_budget:
        return Gist("over budget", _budget_clause(failover), failover.share_of_error_budget)
    return Gist("retry", "failovers stay within the error budget")


def assumptions(failover: FailoverAnalysis) -> list[Note]:
    """Note the number of failovers per year if it is the default."""
    key = "risks.failovers_per_year"
    is_default = failover.plan.value(key) is None and failover.restarts == failover.plan.design.risks.failovers_per_year
    return [assumed("failovers per year", key, f"{failover.restarts:g}")] if is_default else []


WORDING = AnswerWording(headline, findings, gist, assumptions)
