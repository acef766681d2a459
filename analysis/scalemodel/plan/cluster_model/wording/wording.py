"""The sentences about a cluster: its targets, why a target is missed, and what to do if there is no fix.

The method is in docs/reference/verdicts.md#the-verdict.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ...._planner.checks import Check, Target, checks, first_failure, holds, missed_checks, without_cost
from ...._planner.fix import Attempt, Rebuild
from ...._planner.headroom import LoadLimit
from ...._planner.moves import MoveChoice
from ...._planner.situations import Situation
from ...._planner.sizing import resize
from ....display import format_count, format_share, format_time
from ....stores.quotas import QUANTITIES
from ....workload import Workload
from ...wording.text import digits_near, fails, joined, listed, period, sentence, share_text
from ..checks.measurements import TOLERATE_TARGET
from ..checks.situations import ClusterSituation, cannot_lose
from ..checks.targets import (
    MEASURES,
    MIN_SHOWN_SHARE,
    OVERLOADED,
    UNTESTED,
    Measure,
    Targets,
    breach,
    busiest_term,
    measure_of,
)
from ..design.clients import MAX_RECOVERY_TIME
from ..design.connections import CONNECTIONS, POOL
from ..design.design import Design
from ..model import ClusterModel, fewest_nodes
from ..moves.machines import can_change_machine
from ..moves.moves import MIN_ZONES
from ..moves.quota_remedies import DATABASE_QUOTA, raised_quotas
from ..moves.sizes import (
    MAX_NODES,
    MAX_NODES_FOR_NOTES,
    check_that_no_size_meets,
    failovers_exceed_target,
    growth_text,
    hottest_key,
    is_commit_latency,
    keeps_quorum,
    least_nodes,
    size_text,
)
from ..moves.upgrades import HardwareSearch
from ..state.costs import currency_of
from ..state.resources import CPU, CPU_CREDITS, PER_NODE_QUOTAS
from ..state.state import NEGLIGIBLE_SHARE, Model
from .availability_wording import (
    CURES,
    cure,
    downtime_causes,
    ignored_zones_cause,
    replica_setting_cause,
    timeout_clause,
)
from .connection_wording import limit_failure, pool_failure
from .growth_notes import cold_nodes_note, hot_key_note
from .log_wording import leaders_cause, reassignment_text, return_text, segments_cause
from .machine_wording import link_cause, machine_warnings
from .notes import advised_fill_note, crowded_zone, vendor_limit_warnings
from .transient_warnings import cache_warnings, failback_warnings, rebuild_clause, rebuild_note, rebuild_warnings

MIN_HOT_KEY_SHARE = 0.25
"""Share of a node's load above which a single key is named as its cause."""

MIN_WRITE_SHARE = 0.9
"""Share of the utilisation limit above which the writes are named as the reason why readers do not help."""

MAX_SPLIT_HEADROOM = 10
"""Multiple of the load above which the growth of a table that a provider splits counts as unlimited."""

NODES_DO_NOT_HELP = "Adding nodes does not help"

STEPS_TRIED = (1, 2, 3)
FACTORS_TRIED = (2, 4, 10)
"""The further steps, and the multiples of today's nodes, on which a claim that nodes do not help is tested."""


@dataclass(frozen=True, eq=False)
class ClusterWording:
    """The clauses about a cluster that the sentences of an evaluation are made of."""

    cluster: ClusterModel
    rebuild: Rebuild[ClusterModel] | None = field(default=None, repr=False)

    def _measure(self, target: Target) -> Measure:
        return measure_of(self.cluster.design, target.metric.name)

    @property
    def _busiest(self) -> str:
        return busiest_term(self.cluster.design)

    def situation(self, situation: Situation) -> str:
        """Write the heading of a situation."""
        return situation.label

    def target(self, target: Target) -> str:
        """Write a target: "read p99 ≤ 20 ms"."""
        return self._measure(target).limit_text(target.limit or 0.0)

    def identifier(self, target: Target) -> str:
        """Return the key of a target: "read_p99"."""
        return target.metric.name

    def value(self, check: Check) -> str:
        """Write the measured value of a check, and what it measures if a dashboard would show another figure."""
        if check.measured is not None and check.measured.resource == CPU_CREDITS:
            return f"{self._figure(check)} of credits"
        return joined(self._figure(check), rebuild_clause(self.cluster, check.target))

    def _figure(self, check: Check) -> str:
        measure = self._measure(check.target)
        if check.measured is not None and check.measured.failed:
            return f"{format_share(check.measured.failed)} fail"
        if check.value == math.inf and measure.percentile is not None:
            without_quorum = self.cluster.state(check.situation).without_quorum
            if without_quorum > 1 - measure.percentile[1]:
                return "no quorum"
            return UNTESTED if self._is_beyond_bound(check.situation) else OVERLOADED
        if measure.unit == "share" and not measure.at_least and MIN_SHOWN_SHARE <= (check.value or 0.0) < math.inf:
            return share_text(check.value or 0.0, check.target.limit)
        return measure.text(check.value, digits_near(check.used))

    def breach(self, check: Check) -> str:
        """Say what is the case where a check is missed: "2.7% of the keys lose their quorum with one node down"."""
        if check.target == TOLERATE_TARGET:
            return cannot_lose(self.cluster.design, self.cluster.stated_targets)
        if check.met is None:
            return MEASURES[check.target.metric.name].untold
        when = check.situation.when if check.target.metric.per_situation else ""
        return joined(self._breach_clause(check), when)

    def _breach_clause(self, check: Check) -> str:
        if check.target.metric.name == "without_quorum":
            return _without_quorum(check.value or 0.0)
        if check.target.metric.name == "quota":
            return str(self.cluster.model.closest_quota)
        return breach(self.cluster.design, self.cluster.stated_targets, check.target.metric.name)

    def way_to_raise(self, check: Check) -> str:
        """Say how the quota that a check exceeds is raised. Empty for a fixed limit, and for any other target."""
        use = self.cluster.model.closest_quota if check.target.metric.name == "quota" else None
        return "" if use is None else use.way_to_raise("placement")

    def failure(self, check: Check) -> str:
        """Write the sentences that say how a check is missed, and why."""
        if check.target == TOLERATE_TARGET or check.met is None:
            return sentence(self.breach(check))
        if check.target.metric.name == CONNECTIONS:
            return limit_failure(self.cluster, check.situation)
        if check.measured is not None and check.measured.failed:
            percentile = MEASURES[check.target.metric.name].percentile
            requests = percentile[0] if percentile else "requests"
            return f"{fails(check.situation)}: {timeout_clause(self.cluster.design, check.measured.failed, requests)}."
        if self._waits_for_pool(check):
            return pool_failure(self.cluster, check.situation)
        return joined(self._missed(check), *self._causes(check))

    def _waits_for_pool(self, check: Check) -> bool:
        """Return whether a pool exceeds the utilisation limit in the situation of a check, and is the bottleneck."""
        if not self.cluster.design.connections.limits_calls or not check.target.metric.per_situation:
            return False
        is_bottleneck = check.target.metric.name == POOL or self.cluster.state(check.situation).bottleneck == POOL
        return is_bottleneck and Check(self.cluster, self.cluster.target(POOL), check.situation).missed

    def _missed(self, check: Check) -> str:
        workload = self.cluster.workload
        situation = check.situation
        measure = self._measure(check.target)
        if check.target.metric.name == "quota":
            return joined(f"Fails: {self._breach_clause(check)}.", self.way_to_raise(check))
        if not check.target.metric.per_situation or check.target.metric.yearly:
            horizon = (
                f"in {period(12 * workload.ahead)}" if check.target.metric.name == "disk" and workload.ahead else ""
            )
            value = self._figure(check)
            limit = measure.text(check.target.limit)
            if check.target.metric.name == "recovery":
                duration = f"more than {format_time(MAX_RECOVERY_TIME)}" if check.value == math.inf else value
                return f"Fails: {measure.words} takes {duration} (target: {limit})."
            subject = "usage of the fullest disk" if measure.words == "fullest disk" else measure.words
            if check.target.metric.name in ("cost", "availability"):
                subject = f"the {subject}"
            return f"Fails: {joined(subject, 'is', value, horizon)} (target: {limit})."
        max_load = self.cluster.max_load(check.target, situation) or 0.0
        if not max_load:
            return f"{fails(situation) if situation.lost else 'Fails'} at any load: {self._breach_clause(check)}."
        if max_load > situation.load:  # a provider would split the partitions further
            return f"{fails(situation)}: {self._breach_clause(check)}."
        max_rate_text, required_rate_text = (
            format_count(multiple * workload.load.mean()) for multiple in (max_load, situation.load)
        )
        limit_clause = f"{fails(situation)}: {self._reached(check.target)}"
        unit = "messages/s (in + out)" if self.cluster.design.placing.sequential else "requests/s"
        if max_rate_text == required_rate_text:
            return f"{limit_clause} just below the load of {required_rate_text} {unit}."
        return f"{limit_clause} at {max_rate_text} {unit}, below the required {required_rate_text}."

    def _causes(self, check: Check) -> Iterator[str]:
        cluster = self.cluster
        name = check.target.metric.name
        if name == "availability" and check.target.limit is not None:
            yield from downtime_causes(cluster, check.target.limit, self.rebuild)
        if name == "disk":
            yield rebuild_note(cluster) or f"The bottleneck is {cluster.model.space}."
            yield segments_cause(cluster.model)
            if cluster.limits.disk != cluster.stated_targets.least.disk:
                yield "The provider reserves the rest of the disk, so a higher target does not apply."
            elif cluster.stated_targets.has_default_disk:
                yield "By default, the target is the store's safe fill level (see targets.disk)."
        if name == "without_quorum" and any(
            case.profile.cluster._lacks_coordinator for case in cluster.state(check.situation).cases
        ):
            yield "The coordinator that decides failovers loses its majority."
        if name == "without_quorum" and any(
            case.profile.cluster._storage_lost for case in cluster.state(check.situation).cases
        ):
            yield "The provider's storage loses its quorum, however many nodes are left."
        if name == "without_quorum" and cluster.design.tables.majority == "leaders":
            failures = (case.profile.cluster for case in cluster.state(check.situation).cases)
            down = max((failure.down[failure.leaders] for failure in failures), key=sum)
            if 2 * down.sum() >= len(down):
                yield f"A failover needs a majority of the primaries, but {down.sum()} of {len(down)} are down."
        if name == "without_quorum":
            yield replica_setting_cause(cluster.design)
        if name == "without_quorum" and cluster.design.tables.leaders_keep_region:
            yield "The provider fails over only within a region."
        if name == "without_quorum" and "zone" in check.situation.lost:
            yield ignored_zones_cause(cluster, check) or crowded_zone(cluster.design)
        if name == "utilisation":
            if check.measured is not None and check.measured.resource:
                yield f"The bottleneck is {check.measured.resource} ({self._figure(check)} on the {self._busiest})."
                yield link_cause(cluster.design, check.measured.resource)
            yield leaders_cause(cluster, check)
            placing = cluster.design.placing
            if placing.standbys == 1 and placing.reads_from != "primary" and cluster.design.nodes > 1:
                yield "One node is a standby, which serves no reads."
            loaded = cluster.state(check.situation).loaded
            if (share := loaded.hottest / loaded.utilisation.median) >= MIN_HOT_KEY_SHARE:
                yield f"One hot key causes {format_share(share)} of the load on the {self._busiest}."
        if MEASURES[name].percentile and cluster.state(check.situation).bottleneck == POOL:
            yield f"The pool is {format_share(cluster.state(check.situation).resources[POOL])} utilised."
        if name == "recovery" and cluster.model.after_stall is not None:
            yield f"{cluster.model.after_stall[1]}."
        if name == "stale_reads" and len(cluster.design.regions) > 1:
            yield f"A write takes up to {format_time(max(cluster.design.trips) / 2)} to reach another region."

    def reached(self, limit: LoadLimit) -> str:
        """Say what happens at a limit."""
        return self._reached(limit.target, self._resource(limit))

    def limiting(self, limit: LoadLimit) -> str:
        """Name the metric that reaches its limit first."""
        resource = self._resource(limit)
        if resource == POOL:
            return MEASURES[POOL].words
        return f"{resource} of the {self._busiest}" if resource else self._measure(limit.target).words

    def _resource(self, limit: LoadLimit) -> str:
        is_utilisation = limit.target.metric.name == "utilisation"
        return self.cluster.state(limit.situation).named_bottleneck if is_utilisation else ""

    def _reached(self, target: Target, resource: str = "") -> str:
        if target.metric.name == "utilisation":
            return joined(f"the {self._busiest} reaches its", format_share(target.limit or 1.0), resource, "limit")
        return breach(self.cluster.design, self.cluster.stated_targets, target.metric.name)

    def unlimited(self, limit: LoadLimit) -> str:
        """Write the sentence that replaces the headroom where a number would mislead, or an empty text."""
        if self.cluster.design.splits and limit.factor > MAX_SPLIT_HEADROOM:
            return "The provider splits partitions as the load grows, and no key is hot."
        return (
            "There is no limit to the load, because the cache serves nearly every request."
            if math.isinf(limit.factor)
            else ""
        )

    def dropped(self, situation: Situation) -> str:
        """Say why requests fail in a situation."""
        state = self.cluster.state(situation)
        if state.without_quorum > NEGLIGIBLE_SHARE:
            return _without_quorum(state.without_quorum)
        if state.bottleneck == POOL:
            return f"the pool is exhausted ({format_share(state.utilisation.median)} utilisation)"
        utilisation = format_share(state.utilisation.median)
        if self._is_beyond_bound(situation):
            return f"the {self._busiest} needs {utilisation} of its tested load"
        return f"the {self._busiest} is overloaded ({utilisation} utilisation)"

    def _is_beyond_bound(self, situation: Situation) -> bool:
        """Return whether the only sign of an overload is a capacity that is a lower bound."""
        return self.cluster.state(situation).is_beyond_bound

    def sizes(self, fixed: ClusterModel) -> str:
        """Write how the size of a changed cluster differs from today's, or an empty text."""
        return growth_text(self.cluster.design, fixed.design)

    def about(self, fixed: ClusterModel) -> str:
        """Say what is to be known about the new nodes of a fix, or return an empty text."""
        current = self.cluster.design
        steps = reassignment_text(current, fixed.design), cold_nodes_note(current, fixed.design)
        return joined(self._about_size(fixed), *steps, hot_key_note(current, fixed))

    def _about_size(self, fixed: ClusterModel) -> str:
        """Say where a first replica belongs, how full the disks stay, or why a smaller size is not the fix."""
        design = fixed.design
        is_first_replica = self.cluster.design.nodes == 1 and design.replicas > 1
        if is_first_replica and design.zones == 1 and len(design.regions) <= 1 and not design.placing.hosted:
            return (
                "In one zone, the nodes fail together when that zone does. To spread them, "
                f"also set cluster.zones = {min(design.nodes, MIN_ZONES)}."
            )
        targets = fixed.stated_targets
        if note := advised_fill_note(self.cluster, fixed):
            return note
        fewer_nodes = design.nodes - design.step
        if design.tables.majority != "leaders" or fewer_nodes <= self.cluster.design.nodes:
            return ""
        if keeps_quorum(replace(design, nodes=fewer_nodes), targets):
            return ""
        return f"With {fewer_nodes:,} nodes, one failure can take down half of the primaries, which prevents failover."

    @property
    def currency(self) -> str:
        """The currency of the costs, if it is known."""
        return currency_of(self.cluster.design)

    def about_nodes(self, failure: Check, fixed: ClusterModel | None) -> str:
        """Say why nodes do not meet a missed check, or why they do not meet the others. Empty if they meet all."""
        cluster = self.cluster
        if cluster.fewest_nodes() is not None:
            return ""
        has_more_nodes = fixed is not None and fixed.design.nodes > cluster.design.nodes
        nodes_help = has_more_nodes or _more_nodes_meet(cluster, failure)
        return self._why_not("More nodes alone are not enough" if nodes_help else NODES_DO_NOT_HELP, failure)

    def _why_not(self, claim: str, failure: Check | None = None) -> str:
        cluster = self.cluster
        design = self.cluster.design
        placing = self.cluster.design.placing
        if cannot_lose(design, cluster.stated_targets) or cluster.relayout_is_enough or self._lacks_connections:
            return ""
        if design.nodes == 1 and not holds(cluster, [cluster.target("availability")]):  # it needs a replica
            return ""
        share, when = hottest_key(cluster)
        limit = (cluster.limits.utilisation or 1.0) * design.speed
        if self._exceeded_quota and self._exceeded_quota not in PER_NODE_QUOTAS:
            return ""
        if self._exceeded_quota == "max_data" and placing.is_fully_replicated:
            return f"{claim}: every node holds all data."
        if share > 1:
            subject = f"{when}, the hottest key needs" if when else "the hottest key needs"
            if placing.is_serverless:
                return f"More partitions do not help: {subject} {format_share(share * limit)} of a partition's limit."
            if self._bottleneck != CPU:
                return f"{claim}: {subject} {share:.1f} times the limit for {self._bottleneck}."
            holder = (
                "its node"
                if design.replicas == 1 or placing.reads_from == "primary"
                else f"each of its {design.replicas} replicas"
            )
            return (
                f"{claim}: {subject} {format_count(share * limit)} operations/s on {holder}, "
                f"and the limit per node is {format_count(limit)}."
            )
        if placing.full_coverage and fewest_nodes(
            design, cluster.workload, replace(cluster.stated_targets, availability=None)
        ):
            return "More shards would serve the load, but reduce availability: one failed shard stops the cluster."
        reason = self._growth_limit_reason(limit, failure)
        return f"{claim}: {reason}." if reason else f"{claim}."

    @property
    def _lacks_connections(self) -> bool:
        """Whether a pool or the connection limit is exceeded."""
        targets = [target for target in self.cluster.targets if target.metric.name in (POOL, CONNECTIONS)]
        return not holds(self.cluster, targets)

    @property
    def _exceeded_quota(self) -> str:
        """The key of the limit that is exceeded most. Empty if there is none, or if a quota can be raised."""
        quota = self.cluster.model.closest_quota
        if quota is None or quota.share <= 1 or any(raised_quotas(self.cluster)):
            return ""
        return "max_data" if quota.key == DATABASE_QUOTA else quota.key  # no quota is granted above that limit

    @property
    def _bottleneck(self) -> str:
        """The busiest resource in the hardest situation."""
        return max((state for _, state in self.cluster.binding_states), key=lambda s: s.utilisation.median).bottleneck

    @property
    def _has_fixed_shards(self) -> bool:
        """Whether the nodes are too busy or too full, and the default shards of an index leave none for new ones."""
        cluster = self.cluster
        placing = cluster.design.placing
        if placing.default_shards is None or placing.partitions or placing.has_rolling_indices:
            return False
        return not holds(
            cluster, [target for target in cluster.targets if target.metric.name in ("utilisation", "disk")]
        )

    def _growth_limit_reason(self, max_node_operations: float, failure: Check | None) -> str:
        """Say what limits a larger cluster, unless it is the first miss or the `failure` that was just reported."""
        cluster = self.cluster
        placing = self.cluster.design.placing
        workload = self.cluster.workload
        if placing.is_fully_replicated and not holds(cluster, [cluster.target("utilisation")]):
            write_rate = (1 - workload.read_fraction) * workload.load.peak()
            write_reason = f"{'every node' if placing.storage is None else 'the writer'} handles every write"
            if write_rate > max_node_operations:
                return write_reason
            if placing.reads_from == "primary":
                hint = "" if placing.linearizable else " (see placement.reads_from)"
                return f"the {placing.head} handles every read and write{hint}"
            write_only_state = Model(cluster.design, replace(workload, read_fraction=0.0)).under(write_rate)
            write_utilisation = write_only_state.utilisation.median
            if write_utilisation > MIN_WRITE_SHARE * (cluster.limits.utilisation or 1.0):
                return f"{write_reason}, and writes alone cause {format_share(write_utilisation)} utilisation"
            if placing.most_nodes is not None:
                return f"the cluster is limited to {placing.most_nodes} nodes"
        if placing.partitions and placing.partitions * cluster.design.replicas <= cluster.design.nodes:
            return f"the partitions use only {placing.partitions * cluster.design.replicas:,} nodes"
        if least_nodes(cluster.design, workload, cluster.limits) > MAX_NODES:
            return f"the load needs more than {MAX_NODES:,} nodes"
        first_miss = first_failure([check for check in checks(cluster) if check.missed])
        if is_commit_latency(cluster, first_miss.target):
            return "a commit waits for a standby"
        unfixable_check = check_that_no_size_meets(cluster)
        if unfixable_check is None and self._has_fixed_shards:
            return "the shard copies are fixed at the default for the original plan (see placement.partitions)"
        reported = [(check.target, check.situation) for check in (first_miss, failure) if check is not None]
        if unfixable_check is None or (unfixable_check.target, unfixable_check.situation) in reported:
            return ""
        return infeasible_reason(cluster)

    def way_out(self, attempt: Attempt[ClusterModel] | None) -> str:
        """Say what is left to do where there is no fix."""
        cluster = self.cluster
        regions = len(self.cluster.design.regions)
        if any(cluster.demand.exhausted(lost) == "region" for lost in cluster.demand.tolerated):
            return 'Add regions to cluster.regions, or set tolerate = "zone".'
        if self._exceeded_quota and self._exceeded_quota not in PER_NODE_QUOTAS:
            return sentence(QUANTITIES[self._exceeded_quota].remedy)
        if self._exceeded_quota == "max_node_shards" and cluster.design.placing.sequential:
            return "Use fewer partitions, or split the topics over several clusters."
        if attempt is not None and attempt.blocked[0].target.metric.name in (POOL, CONNECTIONS):
            return "Use fewer client processes, shorten the calls, or split the data over several clusters."
        if attempt is not None and self._lacks_connections:
            other_advice = ClusterWording(attempt.model).way_out(None)
            return joined(f"Use {listed(remedy.label for remedy in attempt.remedies)}.", other_advice)
        missed_at_any_load = [
            check
            for check in checks(cluster)
            if check.missed and cluster.is_missed_at_any_load(check.target, check.situation)
        ]
        needs_third_region = regions == 2 and not cluster.design.tables.leaders_keep_region
        if needs_third_region and any(
            "region" in check.situation.lost and check.target.metric.name == "without_quorum"
            for check in missed_at_any_load
        ):
            return "Add a third region to cluster.regions, or relax the targets."
        if failovers_exceed_target(cluster):
            return sentence(f"{CURES['failovers']}, or relax the target")
        if self._misses_only_unmeasured_commits:
            return "Measure the commits for observed.write_p99, or relax the target."
        if missed_at_any_load:
            return self._relax(list(dict.fromkeys(check.target.metric.name for check in missed_at_any_load)))
        if resource := self._limit_of_best_machine:
            reason = f"Machines with more {self._bottleneck} do not have enough {resource}."
            if resource == self._bottleneck:
                reason = f"No machine that was tried has enough {resource}."
            return joined(reason, sentence(f"{self._split()}, or relax the targets"))
        return sentence(", ".join(filter(None, [self._larger_nodes_advice(), self._split(), "or relax the targets"])))

    @property
    def _misses_only_unmeasured_commits(self) -> bool:
        design = self.cluster.design
        if (calibration := design.node.calibration) and calibration.of("write_p99"):
            return False
        targets = [check.target for check in missed_checks(self.cluster)]
        return bool(targets) and all(is_commit_latency(self.cluster, target) for target in targets)

    @property
    def _limit_of_best_machine(self) -> str:
        """The resource that overloads even the best machine. Empty if there is none."""
        cluster = self.cluster
        if not can_change_machine(cluster.design):
            return ""
        states = [state for _, state in cluster.binding_states]
        resource, utilisation = HardwareSearch(cluster, MoveChoice(), 0).scarcest_resource(states)
        return resource if utilisation > (cluster.limits.utilisation or 1.0) else ""

    def _relax(self, target_names: list[str]) -> str:
        """Say which targets to relax, and how many nodes the others take."""
        cluster = self.cluster
        if any(getattr(cluster.stated_targets, name) is None for name in target_names):  # such as a quorum
            return "Relax targets.tolerate." if cluster.demand.tolerated else "Relax the targets."
        removed_targets: dict[str, Any] = dict.fromkeys(target_names)
        sized_model, blocking_checks = resize(
            replace(cluster, stated_targets=replace(cluster.stated_targets, **removed_targets))
        )
        remedy = cure(cluster, self.rebuild) if "availability" in target_names else ""
        opening = remedy and f"{remedy}, or "
        if blocking_checks:
            return sentence(f"{opening}relax the targets")
        metrics_text = listed(
            name if name == "availability" else measure_of(cluster.design, name).words for name in target_names
        )
        advice = sentence(f"{opening}relax the {'targets' if len(target_names) > 1 else 'target'} for {metrics_text}")
        if sized_model.design.nodes > cluster.design.nodes:
            return f"{advice} The other targets need {size_text(sized_model.design)}."
        return advice

    def _larger_nodes_advice(self) -> str:
        """Say how much larger the nodes must be, or return an empty text if that is not enough."""
        cluster = self.cluster
        design = self.cluster.design
        limit_use = {
            key: max(check.used for check in checks(cluster, [cluster.target(name)]) if check.binding)
            for key, name in (("capacity", "utilisation"), ("disk", "disk"))
            if name in cluster.limits.given
        }
        factors = {key: math.ceil(100 * share) / 100 for key, share in limit_use.items() if 1 < share < math.inf}
        if "capacity" in factors and not design.placing.is_serverless and self._bottleneck != CPU:
            return f"use nodes with {factors['capacity']:g} times the {self._bottleneck}"
        larger_design = replace(design, **{key: factor * getattr(design, key) for key, factor in factors.items()})
        can_enlarge = bool(factors) and not design.placing.is_serverless
        if not can_enlarge or not holds(cluster.having(larger_design), without_cost(cluster)):
            return ""
        labels = {"capacity": "capacity", "disk": "memory" if design.placing.in_memory else "disk space"}
        factors_text = listed(f"{factor:g} times the {labels[key]}" for key, factor in factors.items())
        return f"use nodes with {factors_text}"

    def _split(self) -> str:
        share = hottest_key(self.cluster)[0]
        popularity = self.cluster.workload.popularity
        pieces = math.ceil(share - 1e-9)
        if pieces <= 1 and self.cluster.design.placing._busy_partitions:
            return "add partitions to the busiest topic (workload.hot_keys)"
        if pieces <= 1:
            return "split the data over several clusters"
        later_pieces = math.ceil(share * (1 + self.cluster.workload.growth) - 1e-9)
        parts = f"{pieces:,} parts"
        if later_pieces > pieces:
            parts = f"{later_pieces:,} parts for a year of growth, of which today's load needs {pieces:,}"
        if popularity is not None and not self.cluster.design.hot_keys:
            groups = popularity.groups()
            hot_key_count = int(
                groups.counts[groups.probabilities * share > groups.probabilities.max() * (1 + 1e-9)].sum()
            )
            if hot_key_count > 1:
                return f"split the {hot_key_count:,} hottest keys (the hottest into {parts})"
        return f"split the hottest key into {parts}"

    @property
    def risks(self) -> list[str]:
        """Sentences about risks that belong to the verdict. Others are among the notes."""
        cluster = self.cluster
        return [
            *(cluster.design.listing.notes if cluster.design.listing else ()),
            *vendor_limit_warnings(cluster),
            *rebuild_warnings(cluster),
            *failback_warnings(cluster),
            *cache_warnings(cluster),
            *machine_warnings(cluster.design.node.machine, cluster.design.placing.system),
            *filter(None, [return_text(cluster)]),
        ]


def _more_nodes_meet(cluster: ClusterModel, check: Check) -> bool:
    """Return whether a larger cluster meets one check, whatever it does to the others."""
    design = cluster.design
    if design.splits or is_commit_latency(cluster, check.target):
        return False
    max_nodes = min(design.placing.most_nodes or MAX_NODES_FOR_NOTES, design.placing.max_cluster_nodes or MAX_NODES)
    sizes = {design.nodes + count * design.step for count in STEPS_TRIED}
    sizes |= {min(factor * design.nodes, max_nodes // design.step * design.step) for factor in FACTORS_TRIED}
    larger_clusters = (cluster.with_nodes(nodes) for nodes in sorted(sizes) if design.nodes < nodes <= max_nodes)
    return any(not Check(larger, check.target, check.situation).missed for larger in larger_clusters)


def infeasible_reason(cluster: ClusterModel) -> str:
    """Say why no number of nodes is enough, or return an empty text if there is no plain reason."""
    check = check_that_no_size_meets(cluster)
    if check is None:
        return "the hottest key alone exceeds the limit of its nodes" if hottest_key(cluster)[0] > 1 else ""
    wording = ClusterWording(cluster)
    if check.target == TOLERATE_TARGET or check.met is None or check.target.metric.name == "quota":
        return wording.breach(check)
    return f"{joined(wording._breach_clause(check), check.situation.when if check.situation.lost else '')}, at any load"


def _without_quorum(share: float) -> str:
    return "all keys lose their quorum" if share > 0.999 else f"{format_share(share)} of the keys lose their quorum"


class MissedTarget(NamedTuple):
    """A missed target, the situation in which it is missed, and a clause that says so."""

    target: str
    situation: ClusterSituation
    words: str


def first_broken(design: Design, workload: Workload, targets: Targets) -> MissedTarget | None:
    """Return the missed target that is quickest to find, or None if a design meets all."""
    cluster = ClusterModel.of(design, workload, targets)
    check = next(missed_checks(cluster), None)
    if check is None:
        return None
    situation = ClusterSituation.under(workload, check.situation)
    return MissedTarget(check.target.metric.name, situation, ClusterWording(cluster).breach(check))
