"""The clauses of a system's verdict: its targets, why one is missed, and hints for targets that no size meets.

The method is in docs/models/systems.md.
"""

import math
from bisect import bisect_left
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from ..._planner.checks import COST, Check, Target, holds, largest_failure, missed_checks
from ..._planner.fix import Attempt
from ..._planner.headroom import LoadLimit
from ..._planner.situations import Situation
from ..._planner.sizing import resize
from ...display import format_share
from ...services.availability import reached
from ...services.call_mix import with_faster_calls
from ...services.causes import cause_of
from ...services.components import FULL, Part, System
from ...services.queue_rules import QueueRules
from ...services.situations import partitions_for
from ...stores.quotas import QUANTITIES
from ..cluster_model.checks.targets import UNTESTED
from ..cluster_model.state.costs import currency_of
from ..cluster_model.state.resources import NETWORK_OUT
from ..cluster_model.wording.log_wording import AFTER_RETURN, REASSIGNMENT
from ..cluster_model.wording.machine_wording import machine_warnings
from ..cluster_model.wording.notes import crowded_zone, vendor_limit_warnings
from ..cluster_model.wording.transient_warnings import failback_warnings, rebuild_warnings
from ..machines.catalogue import machine_types
from ..wording.text import digits_near, fails, joined, listed
from .connection_remedies import lacks_connections
from .connection_wording import limit_failure, pool_sentence, pool_wait_sentence
from .failures import culprits, is_about_failures
from .figures import exceeds_only_bounds, name_of, overuse_text, utilisation_text, value_text
from .measurements import AVAILABILITY, CONNECTIONS, LAGS, LATENCIES, QUOTA, RETRY_LOAD, TIMES, UTILISATION
from .model import SystemModel
from .notes import cold_risk, kafka_of, lost_hits_text, retry_risk
from .partition_counts import roomy_partition_count
from .polling import polling_hint
from .sizes import changed_sizes, partitions_of, size_text
from .store_component import StoreRules

SPEEDUPS = (1.1, 1.2, 1.3, 1.4, 1.5, 1.6, 1.8, 2.0, 2.5, 3.0, 3.5, 4.0, 5.0, 6.0, 8.0, 10.0)

MAX_SPED_UP_COMPONENTS = 3
"""Maximum number of components that one hint asks to make faster."""

MIN_CAUSE_SHARE = 0.1
"""Share of a latency above which a component is named as its cause."""

SENT_BYTES = (NETWORK_OUT, "outbound bandwidth")
"""The names of that resource in a store and in a queue."""

MAX_HINTS = 3
"""Maximum number of hints for targets that no size meets."""


@dataclass(frozen=True, eq=False)
class SystemWording:
    """The clauses about a system that the sentences of an evaluation are made of."""

    model: SystemModel

    def _limit(self, target: Target) -> str:
        return value_text(target, target.limit, currency=self.currency if target.metric == COST else "")

    def situation(self, situation: Situation) -> str:
        """Write the heading of a situation."""
        return situation.label

    def target(self, target: Target) -> str:
        """Write a target: "p99 of GET /product ≤ 100 ms"."""
        name = "busiest component" if target.metric == UTILISATION else name_of(target)
        if target.limit is None:
            return name
        return f"{name} {'≥' if target.metric.at_least else '≤'} {self._limit(target)}"

    def identifier(self, target: Target) -> str:
        """Return the identifier of a target: "GET /product p99"."""
        if target.metric == UTILISATION:
            return UTILISATION.name
        return joined(target.subject, TIMES.get(target.metric, target.metric.name))

    def value(self, check: Check) -> str:
        """Write the measured value of a check."""
        measured = check.measured
        digits = digits_near(check.used)
        if measured is not None and check.target.metric == UTILISATION:
            return f"{check.target.subject} {utilisation_text(measured.value, measured.resource, check.target.limit)}"
        if check.value == math.inf and check.target.metric in LATENCIES and self._is_down(check):
            return "unavailable"
        is_endless = check.value == math.inf and check.target.metric in LATENCIES
        if is_endless and exceeds_only_bounds(self.model.home(check.target).state(check.situation)):
            return UNTESTED
        if check.target.metric == COST:
            cost_text = value_text(check.target, check.value, digits=digits, currency=self.currency)
            return f"at least {cost_text}" if self.model.unpriced else cost_text
        return value_text(check.target, check.value, measured.failed if measured else 0.0, digits)

    def _is_down(self, check: Check) -> bool:
        """Return whether a percentile is infinite because a component is down, rather than overloaded."""
        state = self.model.home(check.target).state(check.situation)
        some_requests_fail = check.measured is not None and 0 < check.measured.failed < FULL
        return not some_requests_fail and math.isinf(state.use(state.busiest))

    def breach(self, check: Check) -> str:
        """Say what is the case where a check is missed."""
        target = check.target
        if target.metric == QUOTA:
            return f"in {target.subject}, {self.model.closest_quota(target.subject, check.situation)}"
        when = check.situation.when if target.metric.per_situation else ""
        verb = "is below" if target.metric.at_least else "exceeds"
        return joined(name_of(target), verb, self._limit(target), when)

    def way_to_raise(self, check: Check) -> str:
        """Say how the quota that a check exceeds is raised. Empty for a fixed limit, and for any other target."""
        name = check.target.subject
        use = self.model.closest_quota(name, check.situation) if check.target.metric == QUOTA else None
        return "" if use is None else use.way_to_raise(f"{self.model.system.parts[name].kind}s.{name}")

    def failure(self, check: Check) -> str:
        """Write the sentences that say how a check is missed, and why."""
        target = check.target
        head = fails(check.situation)
        if target.metric == UTILISATION and (collapse_text := self._collapse(check)):
            return f"{head}: {collapse_text}"
        if target.metric == UTILISATION:
            state = self.model.state_of(target.subject, check.situation)
            is_pool = state.used(target.subject) == "pool"
            cause = pool_sentence(state, target.subject) if is_pool else self._crowded_zone_note(check)
            if _is_after_return(check, state.system.parts[target.subject]):
                cause = joined(AFTER_RETURN, cause)
            if _is_thread_limited(check):
                cause = _consumer_hint(state.system, state.system.parts[target.subject]) or cause
            cause = joined(lost_hits_text(state, target.subject), cause)
            return joined(f"{head}: {overuse_text(state, target.subject, target.limit or 1.0)}.", cause)
        if target.metric == RETRY_LOAD:
            state = self.model.state_after_outage(target.subject, check.situation.load)
            effect = overuse_text(state, state.busiest, 1.0)
            return (
                f"Fails after an outage at peak: with the retries, {effect}, and never catches up. It needs a retry "
                "budget, a circuit breaker, fewer attempts or more nodes."
            )
        if target.metric == CONNECTIONS:
            return limit_failure(self.model, target.subject, check.situation)
        if target.metric == QUOTA:
            return joined(f"Fails: {self.breach(check)}.", self.way_to_raise(check))
        value = self.value(check)
        limit = self._limit(target)
        if target.metric == COST:
            return f"Fails: the cost is {value} (target: {limit})."
        if target.metric == AVAILABILITY:
            return joined(f"Fails: the {name_of(target)} is {value} (target: {limit}).", self._failure_causes(check))
        if check.measured is not None and is_about_failures(check):
            subject = f"the messages in {target.subject}" if target.metric in LAGS else f"{target.subject} requests"
            return joined(
                f"{head}: {format_share(check.measured.failed)} of {subject} fail.", self._failure_causes(check)
            )
        head = head if target.metric.per_situation else "Fails"
        if (ratio := self.model.simulated_ratio(target, check.situation)) > 1 and check.value is not None:
            value = f"{value} in a simulation, and {value_text(target, check.value / ratio)} in the model"
        return joined(f"{head}: {name_of(target)} is {value} (target: {limit}).", self._latency_cause(check))

    def _collapse(self, check: Check) -> str:
        """Say that a simulation overloads a component which the model finds fast enough; or return an empty text."""
        part = self.model.system.parts[check.target.subject]
        collapse = self.model.collapse_of(part.name)
        if collapse is None or not collapse.utilisation < (check.value or 0.0) < FULL:
            return ""
        subject = f'{part.kind} "{part.name}"'
        effect = f"retries after timeouts overload {subject}" if collapse.attempts else f"{subject} does not keep up"
        return (
            f"in a simulation, {effect}. It is {format_share(check.value or 0.0)} busy, and survives up to about "
            f"{format_share(collapse.utilisation)}."
        )

    def _crowded_zone_note(self, check: Check) -> str:
        """Say why a store loses its quorum with a zone, if the number of its replicas is the cause."""
        rules = self.model.system.parts[check.target.subject].rules
        zone_outage = check.value == math.inf and "zone" in check.situation.lost
        return crowded_zone(rules.design) if zone_outage and isinstance(rules, StoreRules) else ""

    def _failure_causes(self, check: Check) -> str:
        cause_clauses = [str(culprit) for culprit in culprits(self.model, check)]
        return f"Cause: {listed(cause_clauses)}." if cause_clauses else ""

    def _latency_cause(self, check: Check) -> str:
        """Name the main cause of a request's latency."""
        if check.target.metric not in LATENCIES:
            return ""
        state = self.model.home(check.target).state(check.situation)
        cause = cause_of(state, check.target.subject)
        if cause is None or cause.share < MIN_CAUSE_SHARE:
            return ""
        subject = (
            f"The parallel calls to {cause} account" if cause.is_parallel_group else f"The time in {cause} accounts"
        )
        pool_note = pool_wait_sentence(state, reached(state.system, self.model.requests[check.target.subject]))
        return joined(f"{subject} for {format_share(cause.share)} of this latency.", pool_note)

    def reached(self, limit: LoadLimit) -> str:
        """Say what happens at a limit."""
        target = limit.target
        name = limit.target.subject
        if target.metric == RETRY_LOAD:
            return f"retries keep {name} overloaded after an outage"
        if target.metric != UTILISATION:
            verb = "falls below" if target.metric.at_least else "exceeds"
            article = "the " if target.metric.name == "disk" else ""
            return f"{article}{name_of(target)} {verb} {self._limit(target)}"
        if (collapse := self.model.collapse_of(name)) and collapse.utilisation < (target.limit or 1.0):
            return f"{name} is {format_share(collapse.utilisation)} busy, beyond which a simulation collapses"
        if not (resource := self._resource(limit)):
            return f"{name} has no node left"
        return f"{name} uses {format_share(min(target.limit or 1.0, 1.0))} of its {resource}"

    def limiting(self, limit: LoadLimit) -> str:
        """Name the metric that reaches its limit first."""
        resource = self.limiting_resource(limit)
        return f"{resource} of {limit.target.subject}" if resource else name_of(limit.target)

    def limiting_resource(self, limit: LoadLimit) -> str:
        """Name the resource whose utilisation reaches a limit. Empty for another metric, or for a plain capacity."""
        resource = self._resource(limit) if limit.target.metric == UTILISATION else ""
        return "" if resource == "capacity" else resource

    def _resource(self, limit: LoadLimit) -> str:
        """Return the resource that reaches a utilisation limit, or an empty string if no node is left."""
        group = self.model.home(limit.target)
        name = limit.target.subject
        saturation = group.saturation(limit.situation.lost)
        if not saturation.load and not group.state(limit.situation).nodes[name]:
            return ""
        if saturation.threads:
            return "threads"
        return group.state(replace(limit.situation, load=saturation.load)).used(name) or "capacity"

    def unlimited(self, limit: LoadLimit) -> str:
        """Write the sentence that replaces the headroom where a number would mislead, or an empty text."""
        if limit.factor < 1 and any(request.users for request in self.model.system.requests):
            return (
                f"However, {joined(self.reached(limit), limit.situation.when)}, so more users would only wait longer."
            )
        return "No component limits the load." if math.isinf(limit.factor) else ""

    def dropped(self, situation: Situation) -> str:
        """Say why requests fail in a situation."""
        name = self.model.busiest(situation)
        return overuse_text(self.model.state_of(name, situation), name, 1.0)

    def sizes(self, fixed: SystemModel) -> str:
        """Write how the sizes of a changed system differ from today's, or an empty text."""
        system = self.model.system
        return ", ".join(
            size_text(system, size_name, number) for size_name, number in changed_sizes(system, fixed.system).items()
        )

    def about(self, fixed: SystemModel) -> str:
        """Say why a fix adds partitions, and that new brokers need a reassignment; or return an empty text."""
        new_sizes = changed_sizes(self.model.system, fixed.system)
        logs = [kafka_of(part) for name, part in self.model.system.parts.items() if name in new_sizes]
        resizes_kafka = any(log is not None and log.system == "kafka" for log in logs)
        return joined(self._about_partitions(fixed, new_sizes), REASSIGNMENT if resizes_kafka else "")

    def _about_partitions(self, fixed: SystemModel, new_sizes: Mapping[str, int]) -> str:
        for queue in self.model.system.parts.values():
            if queue.consumer is None or not queue.partitions or partitions_of(queue) not in new_sizes:
                continue
            consumer = self.model.system.parts[queue.consumer.to]
            reader = "thread" if consumer.threads and not consumer._has_default_threads else "worker"
            if queue.counted != "shards":
                count = roomy_partition_count(fixed, fixed.system.parts[queue.name])
                margin = f"This is the minimum: {count:,} leave a margin, and divide evenly." if count else ""
                return joined(f"Each partition is read by only one {reader} of {queue.consumer.to}.", margin)
            if any(check.target.subject == queue.consumer.to for check in missed_checks(self.model)):
                return f"Each shard is read by only one {reader} of {queue.consumer.to}."
        return ""

    @property
    def currency(self) -> str:
        """The currency of the costs: USD if all prices come from the price list."""
        parts = [part for part in self.model.system.parts.values() if part.price is not None]
        return "USD" if parts and all(map(_in_dollars, parts)) else ""

    def about_nodes(self, failure: Check, fixed: SystemModel | None) -> str:
        """Return an empty text: `way_out` names each component or request that nodes do not help."""
        return ""

    def way_out(self, attempt: Attempt[SystemModel] | None) -> str:
        """Say what helps the targets that no change meets, and what the other targets need."""
        if attempt is None:
            return "Relax the targets."
        worst_check_by_target = {check.target: check for check in sorted(attempt.blocked, key=lambda check: check.used)}
        blocked = [worst_check_by_target[target] for target in dict.fromkeys(check.target for check in attempt.blocked)]
        causes = [check for check in blocked if check.target.metric == UTILISATION and not _is_thread_limited(check)]
        sized_model = attempt.model
        if (faster_model := _with_faster_stores(sized_model, attempt.blocked)) is not None:  # unblocks their callers
            sized_model = resize(faster_model).model
        needed_changes = list(filter(None, [*(remedy.label for remedy in attempt.remedies), self.sizes(sized_model)]))
        hints = map(_hint, (causes or blocked)[:MAX_HINTS])
        return joined(*hints, f"The other targets need {listed(needed_changes)}." if needed_changes else "")

    @cached_property
    def risks(self) -> list[str]:
        """Sentences about retries, cold caches and stores that are fuller than advised."""
        system = self.model.system
        missed = [] if self.model.recovers else list(missed_checks(self.model))
        is_the_finding = missed and largest_failure(missed).target.metric == RETRY_LOAD
        outage_risks = filter(None, ("" if is_the_finding else retry_risk(system), cold_risk(system)))
        return [*outage_risks, *self.component_risks]

    @cached_property
    def component_risks(self) -> list[str]:
        """The risks of single stores, queues and pools, such as a disk that is fuller than advised."""
        risks = []
        for name, store in self.model.stores.items():
            if store.design.listing is not None:
                risks += [f'Store "{name}": {note}' for note in store.design.listing.notes]
            risks += vendor_limit_warnings(store, name) + rebuild_warnings(store, name)
            risks += failback_warnings(store, name)
            risks += machine_warnings(store.design.node.machine, store.design.placing.system, name)
        return risks


def _in_dollars(part: Part) -> bool:
    if isinstance(part.rules, StoreRules):
        return bool(currency_of(part.rules.design))
    return bool(part.price_basis) or any(machine.price() == part.price for machine in machine_types().values())


def _consumer_hint(system: System, part: Part) -> str:
    """Write how many messages a consumer handles at a time, and how a plan says that it handles more."""
    if partitions_for(system, part):
        return (
            "Each reader of partitions handles one message at a time, including its calls. If one call serves a batch "
            "of n messages, give that call a share of 1/n."
            if part.calls
            else ""
        )
    if not part._has_default_threads:
        return ""
    return (
        "It handles one message per worker at a time, including its calls. If it batches messages or does not wait, "
        f"set services.{part.name}.threads to the messages in progress per node."
    )


def _is_thread_limited(check: Check) -> bool:
    return check.measured is not None and check.measured.resource == "threads"


def _is_after_return(check: Check, part: Part) -> bool:
    """Return whether a check of Kafka's brokers has the traffic after the return of the lost ones."""
    if not check.situation.lost or check.measured is None or check.measured.resource not in SENT_BYTES:
        return False
    if isinstance(part.rules, StoreRules):
        return part.rules.design.tables.writes.feeds_lost_members
    queue = kafka_of(part)
    return queue is not None and queue.system == "kafka"


def _capacity_factor(model: SystemModel, check: Check) -> float | None:
    """Return how much more capacity the nodes of a store need, or None if the check is about something else."""
    if check.target.metric != UTILISATION or check.value is None or math.isinf(check.value):
        return None
    part = model.system.parts[check.target.subject]
    if not isinstance(part.rules, StoreRules) or part.rules.design.placing.is_serverless:
        return None
    return (1 + 1e-6) * check.value / min(check.target.limit or FULL, FULL)


def _with_faster_stores(model: SystemModel, blocked: tuple[Check, ...]) -> SystemModel | None:
    """Return the system with fast enough nodes in the stores that more nodes do not help, or None if there are none."""
    parts = {}
    for check in sorted(blocked, key=lambda check: check.used):
        if (factor := _capacity_factor(model, check)) and (part := model.system.parts[check.target.subject]).rules:
            parts[part.name] = replace(part, rules=part.rules.faster(factor))
    return model.with_parts(parts) if parts else None


def _hint(check: Check) -> str:
    """Say what helps a check that no size meets."""
    model = check.model
    target = check.target
    assert isinstance(model, SystemModel)
    if lacks_connections(check):
        hint = "its calls need more connections than fit. Shorten the calls, or split the store"
    elif target.metric == RETRY_LOAD:
        hint = "give its callers a retry budget, a circuit breaker or fewer attempts"
    elif target.metric == UTILISATION:
        hint = _component_hint(model.system.parts[target.subject], check)
    elif target.metric == QUOTA and (quota := model.closest_quota(target.subject, check.situation)):
        hint = QUANTITIES[quota.key].remedy
    elif is_about_failures(check):
        hint = _failure_hint(model, check)
    elif polling_advice := polling_hint(model, check):
        hint = polling_advice
    elif target.metric in TIMES and (speed_advice := speed_needed(model, check)):
        hint = f"{speed_advice}, or relax the target"
    else:
        hint = "relax the target" if target.metric in TIMES else "use nodes with more space"
    return f"Adding nodes does not help {target.subject}: {hint}."


def _component_hint(part: Part, check: Check) -> str:
    if check.value == math.inf:
        if "region" in check.situation.lost and part.regions == 1:
            return "it runs in a single region. Add regions, or relax targets.tolerate"
        limits = part.rules.through(0.0, check.situation.lost) if isinstance(part.rules, QueueRules) else {}
        members = "controllers" if "controllers" in limits else "replicas"
        return f"too few of its {members} are left. Relax targets.tolerate"
    if isinstance(part.rules, QueueRules):
        return part.rules.queue.remedy
    if part.hosted and part.rules is not None:
        return "its hottest key exceeds the limit of a partition. Split that key"
    factor = math.ceil(100 * (check.value or 0.0) / min(check.target.limit or 1.0, FULL)) / 100
    relax_clause = ", or relax the target" if (check.value or 0.0) < FULL or check.situation.lost else ""
    return f"use nodes with {factor:g} times the capacity{relax_clause}"


def _failure_hint(model: SystemModel, check: Check) -> str:
    causes = culprits(model, check)
    hints = list[str]()
    for name in (culprit.part.name for culprit in causes if culprit.late):
        hints.append(speedup(model, check, [name]) or f"make {name} faster")
    if providers := [culprit.part.name for culprit in causes if not culprit.late and culprit.part.down is not None]:
        hints.append(f"fall back to another provider when {listed(providers, 'or')} is down")
    return f"{listed(hints)}, or relax the target" if hints else "relax the target"


def speed_needed(model: SystemModel, missed: Check) -> str:
    """Say which components must be how much faster to meet a latency target, or return an empty text if none can.

    The largest cause of the latency comes first. Others follow only where that is not enough.
    """
    group = model.home(missed.target)
    subject = missed.target.subject
    state = group.state(missed.situation)
    consumer = group.system.parts[subject].consumer if missed.target.metric in LAGS else None
    if consumer is not None:
        callees = sorted(state.below(consumer.to), key=lambda name: (-group.system.parts[name].latency.mean(), name))
        min_count = 1
        names = [consumer.to, *callees]
    elif cause := cause_of(state, subject):
        min_count = len(cause.names)
        names = list(dict.fromkeys([*cause.names, *state.time_spent(subject)]))
    else:
        return ""
    for count in range(min_count, max(min_count, min(MAX_SPED_UP_COMPONENTS, len(names))) + 1):
        if advice := speedup(group, missed, names[:count]):
            return advice
    return ""


def speedup(model: SystemModel, missed: Check, names: Sequence[str]) -> str:
    """Say how much faster some components must be to meet a target, or return an empty text if that is not enough."""

    def enough(factor: float) -> bool:
        faster_parts = {name: _sped_up(model.system.parts[name], factor) for name in names}
        system = with_faster_calls(model.with_parts(faster_parts).system, names, factor)
        return holds(model.having(system), [missed.target])

    if not enough(SPEEDUPS[-1]):
        return ""
    return f"make {listed(names)} {SPEEDUPS[bisect_left(SPEEDUPS[:-1], True, key=enough)]:g} times as fast"


def _sped_up(part: Part, factor: float) -> Part:
    """Return a component whose own work takes less time. A store with rules of its own stays as it is."""
    if part.rules is not None:
        return part
    return replace(
        part, latency=part.latency / factor, usual_latency=part.usual_latency and part.usual_latency / factor
    )
