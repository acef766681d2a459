"""The sentences on consistency levels."""

import math

from ....display import format_share, format_time
from ....units import minutes
from ...cluster_model.state.guarantees import FRESH, FRESH_IN_REGION, LOST_WRITES, STALE_READS
from ...wording.shape import Essential
from ...wording.text import sentence
from ..answer.advice import AnswerWording, change_gist, resize_clause, verdict_gist
from ..answer.answer_estimates import Gist
from .analysis import LevelAnalysis, is_clearly_faster
from .hints import replay_per_outage
from .levels import ConsistencyOption, own_guarantees, stale_reads_clause

MAX_WORDS_OF_NAMED_LEVEL = 4
"""A level with a longer name is in the headline only if it is advised. The table has all levels."""


def headline(analysis: LevelAnalysis) -> str:
    """State the level to use, and then the latencies of the levels."""
    return ". ".join(filter(None, [_choice_text(analysis), _latencies_text(analysis)]))


def _latencies_text(analysis: LevelAnalysis) -> str:
    """State the p99 of today's level, and that of the advised one, or else of the fastest other one."""
    is_advised = analysis.proposed_fix is not None
    other = analysis.best if is_advised else min(analysis.levels[1:], key=lambda level: level.wait)
    levels_by_label = {"today": analysis.current}
    if is_advised or len(other.name.split()) <= MAX_WORDS_OF_NAMED_LEVEL:
        levels_by_label[f'with "{other.name}"'] = other
    clauses = [
        f"{' and '.join(map(format_time, level.p99))} {label}"
        for label, level in levels_by_label.items()
        if all(map(math.isfinite, level.p99))
    ]
    return f"At peak, reads and writes have a p99 of {', or '.join(clauses)}" if clauses else ""


def _choice_text(analysis: LevelAnalysis) -> str:
    current = analysis.current
    keep = f"Keep the consistency level ({current.name})"
    if (safer_fix := analysis.fix_with_guarantees) is not None:
        return f"{keep} with {safer_fix.label}, or weaken it to {analysis.best.name}{resize_clause(analysis)}"
    if analysis.proposed_fix is not None:
        return f"Change the consistency level to {analysis.best.name} (now {current.name}){resize_clause(analysis)}"
    if analysis.misses_only_other_targets:
        return f"The fastest consistency level that keeps today's guarantees is {analysis.ranked[0].name}"
    if not (analysis.decision.holds or analysis.some_level_passes):
        return f"No consistency level meets the targets (now {current.name})"
    if not analysis.decision.holds:
        return f"No consistency level meets the targets without weakening today's guarantees ({current.name})"
    if risk := _lost_writes_risk(current):
        return f"{keep}. {risk}"
    if any(is_clearly_faster(level, current) for level in analysis.levels):
        return f"{keep}: faster levels allow stale reads, lost writes or failed requests"
    return f"{keep}: none is clearly faster"


def _lost_writes_risk(level: ConsistencyOption) -> str:
    """Say how a level can lose acknowledged writes although there are several replicas. Empty if it cannot."""
    placing = level.design.placing
    guarantees = own_guarantees(level)
    if level.stored == 1 and level.design.replicas > 1:
        if guarantees.write_copies > 1:
            return f"With placement.min_in_sync = 1, {LOST_WRITES} while replicas lag"
        has_leader = placing.led
        writer = f"the {placing.head}" if has_leader else "one replica"
        return f"Writes are acknowledged by {writer} alone, so its failure can lose the latest ones"
    standby_is_optional = guarantees.min_write_copies == 1 and level.stored > 1
    if placing.ships_after_flush and standby_is_optional:
        return f"If the standby is down, the primary commits alone, and then {LOST_WRITES}"
    return ""


def findings(analysis: LevelAnalysis) -> tuple[str, ...]:
    """Name an alternative, and say which writes a read sees."""
    best = analysis.best
    if not math.isfinite(best.wait):  # requests fail at peak, so their freshness is irrelevant
        return (other_level_text(analysis),)
    return other_level_text(analysis), _freshness_text(best), _hints_text(analysis)


def _freshness_text(level: ConsistencyOption) -> str:
    if level.fresh == FRESH:
        return "Every read sees the latest write."
    if level.fresh == FRESH_IN_REGION:
        return Essential(
            f"Reads see the latest write from their own region. Across regions, {stale_reads_clause(level)}."
        )
    return Essential(sentence(stale_reads_clause(level)))


def _hints_text(analysis: LevelAnalysis) -> str:
    """Say how long returning nodes serve stale data. Empty where that cannot happen."""
    if (lost := analysis.failure_with_hints) is None:
        return ""
    text = f"After a {lost} returns, reads at ONE can be stale until the hints are replayed"
    if replay := replay_per_outage(analysis.plan.design, analysis.plan.workload, lost):
        duration = format_time(replay * minutes)
        text += f". At the default throttle, that takes at least {duration} for each minute of the outage"
    return Essential(f"{text}.")


def other_level_text(analysis: LevelAnalysis) -> str:
    """Describe an alternative: one that meets all targets, or else a safer one, or else the fastest."""
    if level := analysis.safest_passing_level:
        return f'The setting "{level.name}" meets all targets, but has a drawback: {given_up_text(analysis, level)}.'
    if level := analysis.fresher_level:
        return f'With "{level.name}", every read sees the latest write{price_clause(level, analysis.best)}.'
    if level := analysis.more_durable_level:
        return f'With "{level.name}", a node failure loses no acknowledged write{price_clause(level, analysis.best)}.'
    if level := analysis.faster_but_weaker_level:
        return f'With "{level.name}", {given_up_text(analysis, level)}.'
    return ""


def price_clause(stronger: ConsistencyOption, best: ConsistencyOption) -> str:
    """End a sentence on a stronger level with its price: a missed target, a higher cost or a higher latency."""
    if stronger.missed and stronger.missed != best.missed:
        return f", but {stronger.missed}"
    best_cost = best.state.model.cost
    stronger_cost = stronger.state.model.cost
    if best_cost and stronger_cost and stronger_cost > 1.01 * best_cost:  # ignore a rise of up to 1%
        return f", and the cost rises by {format_share(stronger_cost / best_cost - 1)}"
    return f", but {_p99_clause(stronger)}" if is_clearly_faster(best, stronger) else " at the same latency"


def _p99_clause(level: ConsistencyOption) -> str:
    if math.inf in level.p99:
        return "requests fail at peak"
    read, write = map(format_time, level.p99)
    return f"the read p99 is {read} and the write p99 is {write}"


def given_up_text(analysis: LevelAnalysis, level: ConsistencyOption) -> str:
    """Describe the most important guarantee that a level gives up. Empty if it keeps all."""
    if lost := analysis.failures_given_up(level) or analysis.durability_given_up(level):
        return lost[0].loss
    if not analysis.is_too_stale(level):
        return ""
    if analysis.current.fresh == FRESH_IN_REGION:
        return "reads may miss the latest write from their own region"
    return stale_reads_clause(level)


def drawbacks_text(analysis: LevelAnalysis, level: ConsistencyOption) -> str:
    """List each kind of drawback: the guarantee that is given up, a missed target, lost writes and stale reads."""
    fails_requests = bool(analysis.failures_given_up(level))
    loses_durability = bool(analysis.durability_given_up(level))
    is_too_stale = analysis.is_too_stale(level)
    avoidable_miss = level.missed if analysis.some_level_passes and not fails_requests else ""
    main_drawback = given_up_text(analysis, level) or avoidable_miss
    is_about_staleness = is_too_stale and not (fails_requests or loses_durability)
    mentions_lost_writes = fails_requests or is_about_staleness or not main_drawback
    clauses = [
        main_drawback,
        avoidable_miss,
        LOST_WRITES if level.stored == 1 and mentions_lost_writes else "",
        STALE_READS if is_too_stale and not is_about_staleness else "",
    ]
    return "; ".join(dict.fromkeys(filter(None, clauses))) or "none"


def gist(analysis: LevelAnalysis) -> Gist:
    """Summarise the advice, to test whether an uncertain default changes it."""
    return change_gist(analysis) or verdict_gist(analysis).also_valid_if_targets_missed()


WORDING = AnswerWording(
    headline, findings, gist, names_verdict_fix=lambda analysis: analysis.misses_target_that_levels_affect
)
