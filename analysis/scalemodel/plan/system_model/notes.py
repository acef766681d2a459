"""Notes below a system's verdict: on the resources of its components, cold caches and retry storms."""

import math
from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ..._base.check import quoted
from ..._base.mapping import without_none
from ..._planner.checks import Check, Target, missed_checks
from ...capacity.nodes_needed import fewest_enough
from ...display import format_share
from ...services.causes import LatencyCause
from ...services.components import FULL, Part, System
from ...services.losses import nodes_left
from ...services.queue_rules import QueueRules
from ...services.saturation import after_failing, overload, recovers
from ...services.situations import SystemSituation, loss, situations
from ...services.state import SystemState
from ...stores.kafka import Kafka
from ...stores.queues import DISK as QUEUE_DISK
from ..cluster_model.design.connections import CONNECTIONS, POOL
from ..cluster_model.state.resources import DATABASE_SIZE, DISK_SPACE, MEMORY, NETWORK_IN, NETWORK_OUT
from ..cluster_model.wording.log_wording import assumed_segments, assumed_topics
from ..cluster_model.wording.machine_wording import node_price_note
from ..cluster_model.wording.notes import vendor_notes
from ..wording.note import Note, as_notes
from ..wording.text import joined, listed
from .connections import connection_use, is_described
from .figures import exceeds_only_bounds, overuse_text
from .measurements import DISK, MeasuredSystem
from .store_component import IDLE_LOAD, StoreRules, loads_of, store_cluster

RESOURCE_NAMES = {"inbound bandwidth": NETWORK_IN, "outbound bandwidth": NETWORK_OUT}
"""Limits of queues that are resources of a cluster under another name."""

MAX_GROWTH_STEPS = 30
"""Limit on the rounds of adding nodes."""


def resources_of(model: MeasuredSystem, state: SystemState, name: str) -> dict[str, float]:
    """Return the utilisation of each resource of a component that its load uses."""
    system = model.system
    use = connection_use(system, state, name) if is_described(system, system.parts[name]) else None
    shares = {POOL: state.pool(name), CONNECTIONS: None if use is None else use.share}
    return _own_resources(model, state, name) | without_none(shares)


def _own_resources(model: MeasuredSystem, state: SystemState, name: str) -> dict[str, float]:
    part = model.system.parts[name]
    rate = state.queue_rate(name)
    if isinstance(part.rules, QueueRules):
        mean = rate / state.load
        limit_shares = {**part.rules.retention_use(mean), **part.rules.through(rate, state.lost)}
        return {RESOURCE_NAMES.get(limit, limit): share for limit, share in limit_shares.items() if limit != QUEUE_DISK}
    if isinstance(part.rules, StoreRules) and math.isfinite(state.utilisation(name)):
        writes = state.arrivals[name].writes
        utilisations = part.rules.state(rate - writes, writes, tuple(state.lost)).resources
        return {key: share for key, share in utilisations.items() if key not in (DISK_SPACE, MEMORY, DATABASE_SIZE)}
    threads = state.threads(name)
    return {"workers": state.utilisation(name)} | ({} if threads is None else {"threads": threads})


def storage_checks(model: MeasuredSystem, name: str) -> dict[str, Check]:
    """Return the checks of what a component stores, by resource; those that cannot be measured are left out."""
    space = model.stores[name].model.space if name in model.stores else DISK_SPACE
    resources = {DISK.name: space, "quota": DATABASE_SIZE if name in model.stores else "quota"}
    targets = [target for target in model.targets if target.subject == name and target.metric.name in resources]
    checks = {resources[target.metric.name]: Check(model, target, model.demand.at_peak) for target in targets}
    return {resource: check for resource, check in checks.items() if check.value is not None}


def price_notes_of(model: MeasuredSystem) -> list[Note]:
    """Return what the stores assume about their vendors and prices."""
    notes = as_notes(node_price_note(store.design.node) for store in model.stores.values())
    notes += [note for name in model.stores for note in vendor_notes(store_cluster(model.system, name))]
    notes += [note for name in model.system.parts for note in _segment_notes(model, name)]
    for name, part in model.system.parts.items():
        queue = kafka_of(part)
        if queue is not None and queue._is_striped and queue.topics is None and queue.nodes > queue.replicas:
            notes.append(assumed_topics(f"queues.{name}.topics"))
    return list(dict.fromkeys(notes))


def kafka_of(part: Part) -> Kafka | None:
    """Return the brokers of a queue on Kafka or Redpanda."""
    queue = part.rules.queue if isinstance(part.rules, QueueRules) else None
    return queue if isinstance(queue, Kafka) else None


def _segment_notes(model: MeasuredSystem, name: str) -> list[Note]:
    """Return the note on the segments of a queue whose disks are checked."""
    queue = kafka_of(model.system.parts[name])
    if queue is None or queue.disk is None or queue.retention is None:
        return []
    rate = loads_of(model.system, [name]).get(name, IDLE_LOAD)["rate"]
    expired_bytes = queue.expired_bytes(rate)
    return assumed_segments(
        queue.segments, expired_bytes / (expired_bytes + rate * queue.message * queue.retention or 1.0)
    )


def cold_risk(system: System) -> str:
    """Return a warning if cold caches overload a component at the highest load, or an empty string."""
    heaviest = max(
        (situation for situation in situations(system) if not situation.lost), key=lambda situation: situation.load
    )
    caches = [name for name, part in system.parts.items() if part.hits]
    if not caches or overload(heaviest.of(system)):
        return ""
    cold = replace(heaviest, cold=True).of(system)
    overload_clause = overuse_text(cold, cold.busiest, FULL) if exceeds_only_bounds(cold) else overload(cold)
    warning = ""
    if overload_clause:
        advice = _restart_advice(system, heaviest, caches)
        warning = f"{joined('Risk', heaviest.when)} with cold caches: {overload_clause}. {advice}"
    return " ".join(filter(None, [warning, _failure_risk(system)]))


def _restart_advice(system: System, heaviest: SystemSituation, caches: list[str]) -> str:
    """Say how many nodes of each cache may be restarted at once."""
    max_empty_nodes = {name: _max_empty_nodes(system, heaviest, name) for name in caches}
    risky_caches = {
        name: system.parts[name].nodes for name in caches if max_empty_nodes[name] < system.parts[name].nodes
    }
    allowed_restarts = [
        f"{max_empty_nodes[name]:,} of the {nodes:,} nodes of {name}"
        for name, nodes in risky_caches.items()
        if max_empty_nodes[name]
    ]
    caches_to_warm = [name for name in risky_caches if not max_empty_nodes[name]]
    sentences = [f"Restart at most {' or '.join(allowed_restarts)} at once."] if allowed_restarts else []
    sentences += (
        [f"Warm up each node of {' and '.join(caches_to_warm)} before it takes traffic."] if caches_to_warm else []
    )
    return " ".join(sentences) or f"Restart {' and '.join(caches)} one at a time."


def _max_empty_nodes(system: System, heaviest: SystemSituation, name: str) -> int:
    """Return how many nodes of a cache may be empty at once, all other caches being full."""
    cache = system.parts[name]

    def overloads(empty_nodes: int) -> bool:
        partly_empty = replace(cache, hits=cache.hits * (1 - empty_nodes / cache.nodes))
        return bool(overload(heaviest.of(system.with_parts({name: partly_empty}))))

    return bisect_left(range(1, cache.nodes + 1), True, key=overloads)


def lost_hits_text(state: SystemState, name: str) -> str:
    """Say that a failure sends a component the misses of memcached nodes, or return an empty string."""
    caches = [
        cache.name
        for cache in state.system.parts.values()
        if cache._has_one_copy and cache.hits and name in state.below(cache.name)
        if 0 < state.nodes[cache.name] < cache.nodes and set(state.lost) != {"region"}
    ]
    if not caches:
        return ""
    return f"memcached has no replicas, so the keys of the failed nodes of {listed(map(quoted, caches))} all miss."


def _failure_risk(system: System) -> str:
    """Return a warning if a tolerated failure empties enough of the caches to push a component over its limit.

    Each cache node holds different items. Caches with a store's rules have replicas, and the nodes of a cache with
    random routing all hold the same items, so both are skipped. The verdict already counts the loss for memcached.
    """
    if not system.tolerate:
        return ""
    surviving_shares = {
        name: nodes_left(part, system.tolerate) / part.nodes
        for name, part in system.parts.items()
        if part.hits and part.rules is None and not part.hosted and part.routing == "key" and not part._has_one_copy
    }
    partly_empty_caches = {
        name: replace(system.parts[name], hits=system.parts[name].hits * share)
        for name, share in surviving_shares.items()
    }
    failure = loss(system, system.tolerate)
    limit = min(system.utilisation or 1.0, FULL)
    warm_state = failure.of(system)
    state = failure.of(system.with_parts(partly_empty_caches))
    if state.use(state.busiest) <= limit or warm_state.use(warm_state.busiest) > limit:
        return ""
    effect = overuse_text(state, state.busiest, limit)
    failed_domains = " and one ".join(system.tolerate)
    emptied_text = " and ".join(
        f'{format_share(1 - share)} of the cache "{name}"' for name, share in surviving_shares.items() if share < 1
    )
    return (
        f"Risk: a failure of one {failed_domains} also empties {emptied_text}. Until the cache is warm again, {effect}."
    )


def retry_risk(system: System) -> str:
    """Return a warning and a remedy if retries keep the system overloaded after an outage; else an empty string.

    The remedy is fewer attempts, or more nodes if a target needs the attempts.
    """
    if not system.has_retries:
        return ""
    unrecoverable_situations = [
        situation
        for situation in situations(system)
        if not _recovers(system, [situation]) and not overload(situation.of(system))
    ]
    if not unrecoverable_situations:
        return ""
    heaviest = max(unrecoverable_situations, key=lambda situation: (situation.load, len(situation.lost)))
    busiest = after_failing(system, heaviest.load, heaviest.lost).busiest
    warning = f"{joined('Risk', heaviest.when)}: after an outage, retries keep {busiest} overloaded."
    if attempt_limits := _fewer_attempts(system, unrecoverable_situations):
        return f"{warning} To recover, limit the attempts for {' and for '.join(attempt_limits)}."
    if node_counts := _more_nodes(system, unrecoverable_situations):
        return f"{warning} To recover, use {' and '.join(node_counts)}."
    return warning


def _recovers(system: System, failing_situations: Sequence[SystemSituation]) -> bool:
    return all(recovers(system, situation.load, situation.lost) for situation in failing_situations)


def _fewer_attempts(system: System, failing_situations: Sequence[SystemSituation]) -> list[str]:
    """Return the components with the most attempts that let the system recover; none if they make it miss a target."""
    current_attempts = {name: part.attempts for name, part in system.parts.items() if math.isfinite(part.timeout)}

    def with_attempts(attempts: dict[str, int]) -> System:
        return system.with_parts({name: replace(system.parts[name], attempts=n) for name, n in attempts.items()})

    def fails_with(name: str, attempts: int) -> bool:
        return not _recovers(with_attempts(max_attempts | {name: attempts}), failing_situations)

    max_attempts = dict.fromkeys(current_attempts, 1)
    if not _recovers(with_attempts(max_attempts), failing_situations):
        return []
    for name in sorted(current_attempts, key=current_attempts.__getitem__):
        counts = range(2, current_attempts[name] + 1)
        first_failing = fewest_enough(counts, partial(fails_with, name), likely=counts.stop)  # most keep their value
        max_attempts[name] = first_failing - 1 if first_failing else current_attempts[name]
    if not _missed_targets(with_attempts(max_attempts)) <= _missed_targets(system):
        return []
    reduced_attempts = {name: count for name, count in max_attempts.items() if count < current_attempts[name]}
    names_by_attempts = {
        attempts: tuple(name for name, count in reduced_attempts.items() if count == attempts)
        for attempts in reduced_attempts.values()
    }
    return [f"{LatencyCause(names, 0.0)} to {attempts}" for attempts, names in names_by_attempts.items()]


def _more_nodes(system: System, failing_situations: Sequence[SystemSituation]) -> list[str]:
    """Return the node counts that let the system recover, as phrases; none if more nodes do not help."""
    grown_system = system
    for _ in range(MAX_GROWTH_STEPS):
        states = [after_failing(grown_system, situation.load, situation.lost) for situation in failing_situations]
        state = max(states, key=lambda candidate: candidate.busy(candidate.busiest))
        utilisation = state.busy(state.busiest)
        part = grown_system.parts[state.busiest]
        if utilisation < FULL:
            break
        if part.hosted or math.isinf(utilisation):
            return []
        grown_system = grown_system.with_nodes(
            {part.name: part.grown(max(part.nodes + 1, int(part.nodes * min(utilisation, 2.0))))}
        )
    else:
        return []
    node_counts = {
        name: part.nodes for name, part in grown_system.parts.items() if part.nodes > system.parts[name].nodes
    }
    for name in node_counts:
        step = system.parts[name].step
        while _recovers(system.with_nodes(node_counts | {name: node_counts[name] - step}), failing_situations):
            node_counts[name] -= step
    if system.has_pools and not _missed_targets(system.with_nodes(node_counts)) <= _missed_targets(system):
        return []  # the new nodes open too many connections
    return [f"{nodes:,} nodes for {name} (now {system.parts[name].nodes:,})" for name, nodes in node_counts.items()]


def _missed_targets(system: System) -> set[Target]:
    return {check.target for check in missed_checks(MeasuredSystem(system))}
