"""The sentences of a comparison: the option to choose, what the others offer, and where the terms are unequal.

The method is in docs/guides/choosing.md.
"""

import math
from collections.abc import Iterator, Sequence

from ...._planner.moves import NODES
from ...._planner.situations import LEVELS
from ....display import format_share
from ....stores.placing import ALLOCATED_REPLICAS
from ....stores.resources import CPU_UNCERTAINTY
from ...cluster_model.checks.explanation import largest_cause
from ...cluster_model.checks.measurements import TOLERATE_TARGET
from ...cluster_model.checks.targets import availability_text
from ...cluster_model.design.design import Design
from ...cluster_model.guesses import LATENCY_UNCERTAINTY
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.layouts import own_replica_setting
from ...cluster_model.moves.sizes import size_text
from ...cluster_model.state.guarantees import (
    LOST_WRITES,
    Advantage,
    Guarantees,
    guarantees_of,
    lost_clauses,
    store_advantages,
    write_safety_lost,
    zone_split,
)
from ...cluster_model.state.key_availability import has_failovers, sla_of
from ...cluster_model.wording.availability_wording import cure, replica_setting_cause
from ...cluster_model.wording.bill_wording import unpriced_text, with_caveats
from ...cluster_model.wording.notes import crowded_zone, split_text
from ...cluster_model.wording.wording import ClusterWording
from ...evaluation.display.wording import keys_text
from ...evaluation.figures import headroom_text
from ...file.tables.timeline import MONTH
from ...forecasting.calendar import duration
from ...forecasting.wording import runs_out
from ...wording.text import counted, joined, listed, per_year, sentence
from .comparison_rows import downtime_text, has_regions, option_availability_text, percentile_text
from .evaluated_option import EvaluatedOption
from .guarantees import credible_unavailability
from .option_sizes import is_outage
from .option_table import stale_share_text

MIN_RELATIVE_GAIN = 0.1
"""Share by which latency, downtime or the highest load must improve to count as a gain."""

MAX_SIZED_HEADROOM = 3.0
"""Headroom above which an option at its fewest nodes is said to be larger than it needs to be."""

UNCONFIRMED_PASS = "would pass, but is not confirmed"
BEYOND_BOUND = "is not confirmed: the lower bound of the capacity is too low for its load"


def costs_the_same(option: EvaluatedOption, other: EvaluatedOption) -> bool:
    """Return whether two options have the same cost, or the same nodes where a cost is unknown."""
    if option.cost is None or other.cost is None:
        return option.nodes == other.nodes
    return math.isclose(option.cost, other.cost, rel_tol=1e-3)


def is_cheaper(option: EvaluatedOption, other: EvaluatedOption) -> bool:
    """Return whether an option costs less than another, or has fewer nodes where a cost is unknown."""
    if option.cost is None or other.cost is None:
        return (option.nodes or math.inf) < (other.nodes or math.inf)
    return option.cost < other.cost and not costs_the_same(option, other)


def _saves_by_risking_writes(option: EvaluatedOption, other: EvaluatedOption) -> bool:
    return bool(write_safety_lost(other.guarantees, option.guarantees)) and is_cheaper(option, other)


def runs_out_text(option: EvaluatedOption) -> str:
    """Say when an option that passes today runs out."""
    assert option.decision.outlook is not None
    return f'With "{option.name}", {runs_out(option.decision.outlook)}.'


def title_text(passing: Sequence[EvaluatedOption], skipped_count: int, *, outlasts_cheaper: bool = False) -> str:
    """Name the option to choose, given those that meet all targets, the best first."""
    skipped = f" ({counted(skipped_count, 'option')} left out)" if skipped_count else ""
    if not passing:
        return f"No option meets all targets{skipped}"
    best = passing[0]
    name = joined(f'"{best.name}"', _design_text(best, hardware_text(best) if hides_machines(passing) else ""))
    pays_for_safety = any(_saves_by_risking_writes(option, best) for option in passing)
    drawbacks = ["put more writes at risk"] * pays_for_safety + ["run out sooner"] * outlasts_cheaper
    unconfirmed = best.decision.unconfirmed
    shortfall = _shortfall_clause(best)
    subject = f"{name} {UNCONFIRMED_PASS}. It" if unconfirmed else name
    meets = "may pass" if unconfirmed else "meets all targets"
    meet = "may pass" if unconfirmed else "meet all targets"
    if best.cost is None or any(option.cost is None for option in passing):
        claim = "is the best" if drawbacks else "has the fewest nodes"
        return f"{subject} {claim} of the options that {meet} (a cost is unknown){shortfall}{skipped}"
    rank = f"{'cheapest' if len(passing) > 1 else 'only'} option that {meets}"
    if drawbacks:
        rank = f"best option that {meets}"
    elif any(costs_the_same(option, best) and _advantages(best, option) for option in passing):
        rank = f"safest of the cheapest options that {meet}"
    cost = with_caveats(per_year(best.cost, best.decision.words.currency), best.bill)
    reason = f", because cheaper ones {' or '.join(drawbacks)}" if drawbacks else ""
    return f"{subject} is the {rank}, at {cost}{reason}{shortfall}{skipped}"


def _shortfall_clause(option: EvaluatedOption) -> str:
    """Say that an option which passes today does not last until the horizon. Empty if it does."""
    decision = option.decision
    if decision.lasts_horizon:
        return ""
    if option.months * MONTH >= decision.horizon:  # the median lasts, but the horizon is judged with a confidence
        return f", but it may not last {decision.period(decision.horizon)}"
    return f", but it lasts {f'only {duration(option.months)}' if option.months >= 1 else 'less than a month'}"


def lifetime_text(option: EvaluatedOption) -> str:
    """Say when an option runs out, if that is before the horizon."""
    decision = option.decision
    if decision.lasts_horizon:
        return ""
    return f"{runs_out_text(option)} The horizon is {decision.period(decision.horizon)}."


def pass_clause(option: EvaluatedOption) -> str:
    """Say that an option passes, and whether that is confirmed."""
    return UNCONFIRMED_PASS if option.decision.unconfirmed else "meets all targets"


def case_text(option: EvaluatedOption) -> str:
    """Say what one case of a workload needs, and when it runs out or why it fails."""
    decision = option.decision
    outlook = decision.outlook
    if option.has_no_size:
        return short_failure_text(option)
    if option.is_sized:
        need = f"needs {counted(option.nodes, 'node')}" if option.nodes else pass_clause(option)
        cost = option.cost
    elif (fix := decision.search.recommended) is not None and fix.change:
        need = f"needs {fix.label}"
        cost = fix.model.cost
    else:
        lasts = decision.holds and decision.lasts_horizon
        need = "needs no change" if lasts else "has no known fix"
        cost = None
    cost_text = "" if cost is None else f"({per_year(cost, decision.words.currency)})"
    period = decision.period(decision.horizon) if option.lasts_horizon and decision.search.lasts_horizon else ""
    text = joined(f'"{option.name}"', need, cost_text, period and f"for {period}")
    if period and not option.is_sized and (basis := decision.sizing_basis(decision.horizon)):
        text += f", {basis}"
    if decision.is_only_beyond_bound:
        return f"{text}. It {BEYOND_BOUND}."
    if not option.holds:
        failure = f"It fails{'' if option.is_sized else ' as it is'}: {failure_clause(option)}."
        return joined(f"{text}.", failure, _way_to_raise(option))
    if outlook is None or option.is_sized:
        return f"{text}."
    return f"{text}. With today's size, {runs_out(outlook, briefly=True)}."


def hides_machines(options: Sequence[EvaluatedOption]) -> bool:
    """Return whether sized clusters have different machines, which their names do not show."""
    machines = {option.name: _machine_of(option) for option in options if option.is_sized}
    return len(set(machines.values())) > 1 and any(machine not in name for name, machine in machines.items())


def _machine_of(option: EvaluatedOption) -> str:
    cluster = option.figures.stores.get("")
    return "" if cluster is None else cluster.machine


def hardware_text(option: EvaluatedOption) -> str:
    """Write the nodes and the machine of a cluster. Empty if it lacks either."""
    machine = _machine_of(option)
    return counted(option.nodes, f"{machine} node") if option.nodes and machine else ""


def _design_text(option: EvaluatedOption, hardware: str) -> str:
    """Describe an option in parentheses: its nodes or its hardware, its replicas and regions, and its downtime.

    An option that is named after its replicas gets only the store's own setting and the hardware.
    """
    figures = option.figures
    if (cluster := figures.stores.get("")) is not None and option.name == f"replicas {cluster.replicas}":
        return joined(own_replica_setting(cluster, cluster.replicas), hardware and f"({hardware})")
    phrases = [hardware or counted(figures.nodes, "node")] if figures.nodes else []
    for name, design in figures.stores.items():
        is_changed = (f"stores.{name}.replicas" if name else "placement.replicas") in option.changes
        if is_changed or not name:
            owner = name and f"of {name}"
            setting = own_replica_setting(design, design.replicas) if is_changed else ""
            phrases.append(joined(_replicas_text(design), owner, setting))
    if figures.downtime is not None:
        phrases.append(f"{option.downtime_label}: {downtime_text(option)} per year")
    return f"({', '.join(phrases)})" if phrases else ""


def _replicas_text(design: Design) -> str:
    if len(design.regions) > 1:
        return f"{split_text(design)} replicas in {len(design.regions)} regions"
    return f"{counted(design.replicas, 'replica')} in {counted(design.zones, 'zone')}"


def failure_text(option: EvaluatedOption) -> str:
    """Say why an option misses its targets."""
    if option.decision.is_only_beyond_bound:
        return f'"{option.name}" {BEYOND_BOUND}.'
    cause = option.evaluation._finding
    if option.decision.is_only_overdue:
        return joined(f'"{option.name}" misses its lead time. {cause}', option.note)
    if option.failure is not None:
        words, check = option.failure
        cause = words.failure(check)
    return joined(f'"{option.name}" misses its targets. {cause}', option.note, repair_text(option))


def short_failure_text(option: EvaluatedOption) -> str:
    """Name the missed target of an option in one sentence."""
    if option.decision.is_only_beyond_bound or (option.failure is None and not option.decision.is_only_overdue):
        return failure_text(option)
    return joined(f'"{option.name}" fails: {failure_clause(option)}.', _way_to_raise(option))


def _way_to_raise(option: EvaluatedOption) -> str:
    if option.failure is None:
        return ""
    words, check = option.failure
    return words.way_to_raise(check)


def failure_clause(option: EvaluatedOption) -> str:
    """Say what is the case where an option misses a target."""
    if option.failure is None:
        return "an order is overdue" if option.decision.is_only_overdue else "too few scenarios meet the targets"
    words, check = option.failure
    if check.target == TOLERATE_TARGET and option.figures.nodes == 1:
        return "a single node tolerates no failure"
    is_system_outage = is_outage(check) and not isinstance(words, ClusterWording)
    return f"{check.target.subject} is unavailable {check.situation.when}" if is_system_outage else words.breach(check)


def failure_details(option: EvaluatedOption) -> str:
    """Say what the short sentence on a failure leaves out."""
    if option.failure is None:
        return ""
    words, check = option.failure
    if not isinstance(words, ClusterWording):
        return "" if check.target.metric.name == "quota" else words.failure(check)
    if check.target == TOLERATE_TARGET or check.met is None:
        return ""
    design = words.cluster.design
    is_shown = check.model is option.decision.planned and option.has_figures
    in_cause_notes = (crowded_zone(design), replica_setting_cause(design)) if is_shown else ()
    causes = (cause for cause in words._causes(check) if cause not in in_cause_notes)
    is_curable = check.target.metric.name == "availability" and largest_cause(words.cluster.model)[0] in (
        "zones",
        "failovers",
    )
    return joined(*causes, repair_text(option) or (sentence(cure(words.cluster, None)) if is_curable else ""))


def repair_text(option: EvaluatedOption) -> str:
    """Name the smallest change with which a failing option passes, if a change of its layout has one."""
    if option.repair is None:
        return ""
    label, repaired = option.repair
    cost = "" if repaired.cost is None else f", at {per_year(repaired.cost, option.decision.words.currency)}"
    return f"With {label} and {size_text(repaired.design)}, it passes{cost}."


def tradeoff_text(plan_guarantees: dict[str, Guarantees], passing: Sequence[EvaluatedOption]) -> str:
    """Say what the plan guarantees and the best option does not."""
    clauses = lost_clauses(plan_guarantees, passing[0].guarantees) if passing else []
    return f"Trade-off: {'; '.join(clauses)}." if clauses else ""


def unsafe_level_text(plan_guarantees: dict[str, Guarantees], passing: Sequence[EvaluatedOption]) -> str:
    """Say that the options differ in their replicas, although no write waits for one."""
    designs = [design for option in passing if (design := option.figures.stores.get(""))]
    records = [*plan_guarantees.values(), *map(guarantees_of, designs)]
    tables = [*records, *(table for record in records for _, table in record.tables)]
    if len({design.replicas for design in designs}) < 2 or any(table.write_copies > 1 for table in tables):
        return ""
    return f"With any of them, {LOST_WRITES}."


def gains_over_best(passing: Sequence[EvaluatedOption]) -> Iterator[list[str]]:
    """Yield the gains of each option after the best. They begin with those that no cheaper option has."""
    known_gains = set[str]()
    for option in passing[1:]:
        is_saving = _saves_by_risking_writes(option, passing[0])
        gains = [] if is_saving else sorted(_gains(option, passing[0]), key=known_gains.__contains__)
        known_gains.update(gains)
        yield gains


def offer_texts(passing: Sequence[EvaluatedOption], max_gains: int | None = None) -> Iterator[str]:
    """Describe each option after the best, with its first gains."""
    names_machines = hides_machines(passing)
    for option, gains in zip(passing[1:], gains_over_best(passing), strict=True):
        yield _offer_text(option, passing[0], gains, max_gains, hardware_text(option) if names_machines else "")


def _offer_text(
    option: EvaluatedOption, best: EvaluatedOption, gains: Sequence[str], max_gains: int | None, hardware: str
) -> str:
    """Describe the cost of an option against the best one, its gains, and each of its clear drawbacks."""
    drawbacks = [advantage.loss for advantage in (*_advantages(best, option), *_better_figures(best, option))]
    shown_gains = gains[:max_gains]
    is_only_worse = not shown_gains and best.cost is not None and option.cost is not None and is_cheaper(best, option)
    drawback_clause = f", {'and' if is_only_worse else 'but'} {listed(drawbacks)}" if drawbacks else ""
    if option.cost is None or best.cost is None:
        cost_clause = "may also pass (not confirmed)" if option.decision.unconfirmed else "also meets all targets"
    elif costs_the_same(option, best):
        cost_clause = "costs the same"
    else:
        difference = per_year(abs(option.cost - best.cost), option.decision.words.currency)
        cost_clause = f"costs {difference} {'less' if option.cost < best.cost else 'more'}"
    gain_clause = f" and offers {listed(shown_gains)}" if shown_gains else ""
    if not gains and not drawbacks:
        gain_clause = " and offers no clear gain"
    name = joined(f'"{option.name}"', hardware and f"({hardware})")
    return f"{name} {cost_clause}{gain_clause}{drawback_clause}."


def is_equally_safe(option: EvaluatedOption, other: EvaluatedOption) -> bool:
    """Return whether an option has every guarantee of another, and no figure that is clearly worse."""
    has_more_downtime = _clearly_less(other.figures.downtime or 0.0, option.figures.downtime or 0.0)
    return not _advantages(other, option) and not has_more_downtime and not any(_better_figures(other, option))


def _advantages(option: EvaluatedOption, other: EvaluatedOption) -> list[Advantage]:
    return store_advantages(option.guarantees, other.guarantees)


def ranking_caveat(option: EvaluatedOption, best: EvaluatedOption) -> str:
    """Say that two costs do not cover the same parts."""
    if option.cost is None or best.cost is None:
        return ""
    if only_in_option := [name for name in best.bill.unpriced if name not in option.bill.unpriced]:
        return f'It may be cheaper once the cost of "{best.name}" includes {unpriced_text(only_in_option)}.'
    if only_in_best := [name for name in option.bill.unpriced if name not in best.bill.unpriced]:
        return f"Its cost excludes {unpriced_text(only_in_best)}."
    return ""


def _gains(option: EvaluatedOption, best: EvaluatedOption) -> Iterator[str]:
    extra_levels = [level for level in option.tolerates if level not in best.tolerates]
    if extra_levels:
        yield f"tolerance of a {listed(extra_levels, 'or')} failure"
    guarantees = {name: store.ignoring(extra_levels) for name, store in option.guarantees.items()}
    yield from (advantage.gain for advantage in store_advantages(guarantees, best.guarantees))
    figures = option.figures
    best_figures = best.figures
    data_lost = figures.region_failure.data_lost
    needs_backup = best_figures.region_failure.data_lost == math.inf
    if needs_backup and data_lost and math.isfinite(data_lost):
        yield "a copy in another region (so a region failure loses only the latest writes, not all since the backup)"
    yield from (advantage.gain for advantage in _better_figures(option, best))


def _better_figures(option: EvaluatedOption, other: EvaluatedOption) -> Iterator[Advantage]:
    """Yield the availability, stale reads, lifetime, latencies and headroom in which an option is clearly better."""
    figures = option.figures
    other_figures = other.figures
    if figures.availability and other_figures.availability:
        unavailability = credible_unavailability(figures.availability, figures.stores.values())
        if _clearly_less(unavailability, 1 - other_figures.availability):
            yield Advantage(
                f"{availability_text(1 - unavailability)} availability (instead of {option_availability_text(other)})",
                f"the downtime is {downtime_text(other)} per year (instead of {downtime_text(option)})",
            )
    stale, other_stale = option.stale_share, other.stale_share
    can_be_stale = bool(option.stale_ages)  # "never" is among the guarantees
    if can_be_stale and stale is not None and other_stale and _clearly_less(1 - other_stale, 1 - stale):
        text, other_text = stale_share_text(stale), stale_share_text(other_stale)
        yield Advantage(
            f"{text} stale reads (instead of {other_text})", f"{other_text} of reads are stale (instead of {text})"
        )
    latency_margin = LATENCY_UNCERTAINTY if _differ_by_guess("latency", option, other) else 1.0
    cpu_margin = CPU_UNCERTAINTY if _differ_by_guess("cpu", option, other) else 1.0
    has_more_headroom = _clearly_less(cpu_margin * (1 + other.headroom), 1 + option.headroom)
    if _clearly_less(other.months, option.months) and (cpu_margin == 1 or has_more_headroom):
        period = f"for {duration(option.months)}" if math.isfinite(option.months) else "beyond the forecast"
        yield Advantage(
            f"capacity {period} (instead of {duration(other.months)})",
            f"capacity lasts only {duration(other.months)}",
        )
    for subject, seconds in figures.p99.items():
        text, other_text = (percentile_text(compared, subject) for compared in (option, other))
        is_comparable = subject in other_figures.p99 and text != other_text
        if is_comparable and _clearly_less(latency_margin * seconds, other_figures.p99[subject]):
            yield Advantage(
                f"a {subject} p99 of {text} (instead of {other_text})",
                f"the {subject} p99 is {other_text} (instead of {text})",
            )
    if has_more_headroom:
        text, other_text = headroom_text(option.headroom), headroom_text(other.headroom)
        yield Advantage(
            f"{text} headroom (instead of {other_text})", f"the headroom is {other_text} (instead of {text})"
        )


def _differ_by_guess(name: str, option: EvaluatedOption, other: EvaluatedOption) -> bool:
    """Return whether two options have different stores, and one of them leaves a figure to its store's default."""
    options = (option, other)
    systems, other_systems = ([design.placing.system for design in item.figures.stores.values()] for item in options)
    variations = (variation for item in options for variation in item.decision.variations)
    return systems != other_systems and any(variation.name == name and variation.value for variation in variations)


def _clearly_less(value: float, other: float) -> bool:
    return value < (1 - MIN_RELATIVE_GAIN) * other


def cause_notes(option: EvaluatedOption) -> Iterator[str]:
    """Explain the figures of an option that are worse than its number of replicas suggests."""
    if option.fits_load:
        yield "No size meets all targets. The node count shown only serves the load and holds the data."
    model = option.decision.planned
    is_passing_cluster = isinstance(model, ClusterModel) and option.holds and option.figures.downtime
    if is_passing_cluster and has_failovers(model.design) and largest_cause(model.model)[0] == "failovers":
        yield "Failovers are the largest cause of downtime, and more replicas do not shorten them."
    for name, design in option.figures.stores.items():
        if option.has_figures and not (design.placing.provider_places_replicas or design.placing.successors):
            yield from (joined(name and f"{name}:", cause) for cause in _layout_causes(design))
        if any(key.endswith(".replicas") for key in option.changes) and _has_tokens_for_other_replicas(design):
            yield (
                "The tokens stay allocated for 3 replicas, as on an existing ring. A new ring can be more even "
                "(set placement.replication_factor)."
            )


def _has_tokens_for_other_replicas(design: Design) -> bool:
    """Return whether a ring's tokens were allocated for three replicas, although they could be for its own."""
    placing = design.placing
    copies = max(design.held.values())
    is_allocated = placing.scheme == "cassandra" and math.isinf(placing.tokens) and design.listing is None
    has_enough_racks = not 1 < design.zones < max(copies, ALLOCATED_REPLICAS)
    allocated_for = placing.options.get("replication_factor", ALLOCATED_REPLICAS)
    return is_allocated and has_enough_racks and allocated_for == ALLOCATED_REPLICAS != copies


def _layout_causes(design: Design) -> Iterator[str]:
    guarantees = guarantees_of(design)
    split = zone_split(design)
    if design.zones > 1 and split[0] > 1 and guarantees.zones < guarantees.nodes:
        effect = f"one zone failure takes {split[0]} of them" if guarantees.zones else "its failure takes their quorum"
        yield f"Some keys have {split[0]} replicas in one zone ({' + '.join(map(str, split))}), so {effect}."
    replicas = design.replicas if "any" in design.needed("writes") else min(filter(None, design.held.values()))
    needed = replicas - guarantees.nodes
    if setting_cause := replica_setting_cause(design):
        yield setting_cause
    elif design.placing.sequential and guarantees.min_write_copies == 1 < guarantees.write_copies:
        yield "Writes continue on one replica (placement.min_in_sync), which lowers the downtime but can lose them."
    elif replicas == 2 == needed:
        yield "Requests need both replicas, so the second one adds downtime."
    elif replicas % 2 == 0 and needed == replicas // 2 + 1 == max(design.needed("writes").values()):
        yield f"A majority of {replicas} is {needed}, which survives no more failures than {replicas - 1} replicas."


def _downtimes(option: EvaluatedOption) -> dict[str, object]:
    """Return the share of the time that a node, a zone and a region of an option are down."""
    model = option.decision.planned
    if not isinstance(model, ClusterModel):
        return dict(model.system.down)
    failures = model.design.risks.failures
    return {} if failures is None else {"node": failures.node, **failures.levels}


def resize_text(option: EvaluatedOption, *, is_machine_named: bool) -> str:
    """Name what the sizing changed besides the number of nodes, which the table shows."""
    shown_names = ("nodes", "regions", "machine") if is_machine_named else ("nodes", "regions")
    change = {key: option.changes[key] for key in option.sized_keys if key.rpartition(".")[2] not in shown_names}
    return f"Resize: {keys_text(change)}." if change else ""


def sizing_text(moves: Sequence[str]) -> str:
    """Say what was adjusted to size the options. Empty if they were not sized."""
    if list(moves) == [NODES.name]:
        return "Only the node count was adjusted."
    return f"The sizing could change these settings of each option: {listed(moves)}." if moves else ""


def lost_write_notes(options: Sequence[EvaluatedOption]) -> Iterator[str]:
    """Name the failure that a cluster survives, but in which it can lose writes."""
    for guarantees in filter(None, (option.guarantees.get("") for option in options)):
        if (level := guarantees.writes_lost_with) and guarantees.survived[level]:
            yield f"The failure of a {level} can lose the latest writes."


def downtime_notes(options: Sequence[EvaluatedOption]) -> Iterator[str]:
    """State the downtimes that the availability assumes."""
    downtimes = list(map(_downtimes, options))
    share_texts = []
    for level in LEVELS:
        shares = [share for down in downtimes if isinstance(share := down.get(level), float)]
        if any(shares):
            share_texts.append(f"{listed(dict.fromkeys(map(format_share, shares)), 'or')} for a {level}")
    if share_texts:
        yield f"Availability assumes a downtime of {listed(share_texts)} (risks.down)."
    if any(option.downtimes and option.downtimes.is_drawn for option in options):
        yield "The downtime of some key assumes partitions that are placed at random."
    if has_regions(options) and not all(down.get("region") for down in downtimes):
        yield "Without risks.down.region, regions are assumed never to fail."


def notes_on_terms(options: Sequence[EvaluatedOption]) -> Iterator[str]:
    """Say on which terms the options are compared, and where these are unequal."""
    yield from downtime_notes(options)
    stores = [design for option in options for design in option.figures.stores.values()]
    clusters = [design for option in options if (design := option.figures.stores.get("")) and design.in_groups]
    has_same_nodes = len({design.nodes for design in clusters}) == 1
    if (
        has_same_nodes
        and len({design.replicas for design in clusters}) > 1
        and not any(one.is_sized for one in options)
    ):
        yield "On the same nodes, fewer replicas form more shards. With --sized, the nodes follow the replicas."
    if any(option.changes.get("placement.replicas") and option.figures.nodes is None for option in options):
        yield "Warning: the provider chooses the replicas of a serverless table, so other numbers cannot be ordered."
    if any(map(sla_of, stores)):
        yield "A gain in availability is limited to the SLA of a managed product."
    price_bases = {basis for option in options for basis in option.bill.basis}
    if (
        "3-year reserved" in price_bases
        and len({frozenset(option.bill.basis) for option in options if option.bill.basis}) > 1
    ):
        yield (
            "The options have different price bases, and reserved prices need a commitment of 3 years. For nodes "
            'without a commitment, set pricing = "on-demand".'
        )
    oversized_names = [f'"{option.name}"' for option in options if _is_oversized(option)]
    if oversized_names:
        yield (
            f"Even after sizing, {listed(oversized_names)} "
            f"{'have' if len(oversized_names) > 1 else 'has'} over "
            f"{MAX_SIZED_HEADROOM:.0%} headroom. A smaller machine may cost less: compare other values of machine."
        )


def _is_oversized(option: EvaluatedOption) -> bool:
    has_machines = any(design.machine for design in option.figures.stores.values())
    return option.is_sized and has_machines and option.holds and option.headroom > MAX_SIZED_HEADROOM
