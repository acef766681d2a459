"""The sentences on the region of the leader."""

import math

from ....display import format_time
from ...wording.note import Note, assumed
from ...wording.text import joined
from ..answer.advice import AnswerWording, change_gist, resize_clause, verdict_gist
from ..answer.answer_estimates import Gist
from .analysis import LeaderAnalysis, LeaderRegion, write_p50_by_client_region


def headline(leader: LeaderAnalysis) -> str:
    """Say where to put the leader."""
    current_region = leader.current.region
    leader_term = leader.plan.design.placing.head
    if leader.proposed_fix is not None:
        move = f"Move the {leader_term} to {leader.best.region} (now {current_region})"
        return f"{move}{resize_clause(leader) or _gain_clause(leader)}"
    fastest = leader.ranked[0]
    if leader.misses_only_other_targets and math.isfinite(leader.mean_p50(fastest)):
        return f"Requests are fastest with the {leader_term} in {fastest.region}"
    if not leader.decision.holds:
        return f"Moving the {leader_term} out of {current_region} would not meet the targets"
    return f"Keep the {leader_term} in {current_region}"


def _gain_clause(leader: LeaderAnalysis) -> str:
    """State how much faster the move makes requests. Empty for a move that serves to meet a target."""
    before = leader.mean_p50(leader.current)
    after = leader.mean_p50(leader.best)
    if not (leader.decision.holds and after < before < math.inf):
        return ""
    return (
        f" to lower the median latency, averaged over all clients, from {format_time(before)} to {format_time(after)}"
    )


def findings(leader: LeaderAnalysis) -> tuple[str, ...]:
    """State the range of the write latency with the recommended region, and compare it with another."""
    if not math.isfinite(leader.mean_p50(leader.best)):
        return ()
    has_cache = leader.plan.design.cache is not None
    scope = "The read latencies are those of cache misses." if has_cache else ""
    return joined(_write_range_text(leader.best), scope), _comparison_text(leader)


def _write_range_text(candidate: LeaderRegion) -> str:
    write_p50 = write_p50_by_client_region(candidate)
    nearest = min(write_p50, key=write_p50.__getitem__)
    farthest = max(write_p50, key=write_p50.__getitem__)
    return (
        f"The median write takes {format_time(write_p50[nearest])} for clients in {nearest}, "
        f"and {format_time(write_p50[farthest])} in {farthest}."
    )


def _comparison_text(leader: LeaderAnalysis) -> str:
    """Compare the recommended region with the current one. If the leader stays, compare with the fastest other one."""
    best = leader.best
    other = next(candidate for candidate in (leader.current, *leader.ranked) if candidate is not best)
    other_p50 = leader.mean_p50(other)
    outcome = f"it is {format_time(other_p50)}" if math.isfinite(other_p50) else "most requests fail"
    return (
        f"Median latency, averaged over all clients, is {format_time(leader.mean_p50(best))}. "
        f"With the leader in {other.region}, {outcome}."
    )


def gist(leader: LeaderAnalysis) -> Gist:
    """Summarise the answer, to detect whether other defaults would change it: the move, or whether targets are met."""
    return change_gist(leader) or verdict_gist(leader)


def assumptions(leader: LeaderAnalysis) -> list[Note]:
    """Note if the plan does not say where its requests come from."""
    return [] if leader.plan.design.sent_from else [assumed("equal load from each region", "workload.regions")]


WORDING = AnswerWording(headline, findings, gist, assumptions)
