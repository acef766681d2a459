"""A cluster as the planner measures it: the value of each target, and the highest load that meets it."""

import math
from dataclasses import dataclass, replace
from functools import cached_property

from ...._planner.checks import Check, Measurement, Metric, Target
from ...._planner.situations import Demand, Situation
from ....stores.class_limits import unreserved_share
from ....workload import Workload
from ..design.connections import CONNECTIONS, POOL
from ..design.design import Design
from ..state.cache_refill import fails_while_cold
from ..state.rebuilding import judged_disk
from ..state.resources import has_rate_quota, max_retained_growth
from ..state.split_partitions import split_further
from ..state.state import NEGLIGIBLE_SHARE, Model, State
from .highest_rates import IDLE_LOAD, METRICS, RateSearch, excess_timeouts, meets
from .situations import ClusterSituation, cannot_lose, demand_of
from .targets import MEASURES, Targets

SURVIVAL_TARGET = Target(Metric("survive", per_situation=False), 0.0, implicit=True)
"""The implicit target that no tolerated failure takes down all nodes."""


@dataclass(frozen=True, eq=False)
class MeasuredCluster:
    """A design under a workload, with its targets."""

    model: Model
    stated_targets: Targets

    @property
    def promises(self) -> Targets:
        """The stated targets, under their name in earlier releases."""
        return self.stated_targets

    @property
    def design(self) -> Design:
        """The design."""
        return self.model.design

    @property
    def workload(self) -> Workload:
        """The workload."""
        return self.model.workload

    @cached_property
    def limits(self) -> Targets:
        """The stated targets and the implicit ones. No disk target reaches into a provider's reserve."""
        limits = self.stated_targets.least
        max_fill = unreserved_share(self.design.machine_system, self.design.disk)
        return replace(limits, disk=max_fill) if max_fill < (limits.disk or 1.0) else limits

    @cached_property
    def demand(self) -> Demand:
        """The loads and failures."""
        return demand_of(self.design, self.workload, self.stated_targets)

    @cached_property
    def targets(self) -> tuple[Target, ...]:
        """The targets, those that are quick to measure first."""
        ranks = {POOL: -3, CONNECTIONS: -2, "utilisation": -1, "recovery": 2}
        names = sorted(self.limits.given, key=lambda name: ranks.get(name, MEASURES[name].percentile is not None))
        settings = self.design.connections
        applies = {POOL: settings.limits_calls, CONNECTIONS: settings.is_described}
        return SURVIVAL_TARGET, *(self.target(name) for name in names if applies.get(name, True))

    @property
    def judged_disk(self) -> float | None:
        """The disk usage to which the disk target applies."""
        return judged_disk(self.model, self.stated_targets.tolerated)

    def target(self, name: str) -> Target:
        """Return a target by its name."""
        implicit = getattr(self.stated_targets, name) is None or self.stated_targets.unsaid(name)
        return Target(METRICS[name], getattr(self.limits, name), implicit=implicit)

    @cached_property
    def _states(self) -> dict[Situation, State]:
        return {}

    def state(self, situation: Situation) -> State:
        """Return the state of the cluster in a situation."""
        if situation not in self._states:
            self._states[situation] = ClusterSituation.under(self.workload, situation).of(self.model)
        return self._states[situation]

    def measure(self, target: Target, situation: Situation) -> Measurement | None:
        """Return the value of a target's metric, or None if the plan lacks the inputs."""
        if target == SURVIVAL_TARGET:
            return Measurement(float(bool(cannot_lose(self.design, self.stated_targets))))
        name = target.metric.name
        state = self._state_for(target, situation)
        if failed_share := excess_timeouts(state, name):
            return Measurement(math.inf, failed=failed_share)
        value = MEASURES[name].of(state, self.limits)
        if value is None:
            return None
        return Measurement(value, state.named_bottleneck if name == "utilisation" else "")

    def meets(self, target: Target, situation: Situation) -> bool | None:
        """Judge a percentile without computing it, and a load below the peak by the peak."""
        if self._is_easier_than_peak(target, situation) and Check(self, target, self.demand.at_peak).met:
            return True
        if not _is_latency(target):
            return None
        return self._meets_latency(target, situation)

    def _meets_latency(self, target: Target, situation: Situation) -> bool | None:
        if (target, situation) not in self._latency_verdicts:
            self._latency_verdicts[target, situation] = meets(self.state(situation), target.metric.name, self.limits)
        return self._latency_verdicts[target, situation]

    @cached_property
    def _latency_verdicts(self) -> dict[tuple[Target, Situation], bool | None]:
        return {}

    def _is_easier_than_peak(self, target: Target, situation: Situation) -> bool:
        """Return whether a check passes if that at peak does. Expiring entries have fewer hits under a lower load."""
        rises_with_load = _is_latency(target) or target.metric.name in ("utilisation", "without_quorum")
        is_usual_day = not (situation.lost or situation.cold or situation.event)
        return rises_with_load and is_usual_day and situation.load < self.demand.peak and not self.model.expires

    def _state_for(self, target: Target, situation: Situation) -> State:
        factor = situation.load / self.demand.peak
        if target.metric.per_situation or factor == 1:
            return self.state(situation)
        workload = replace(self.workload, rate=self.workload.load.grown(factor - 1, 1))
        if workload.retention is not None and workload.popularity is not None:
            workload = replace(workload, popularity=workload.popularity.grown(factor))
        return Model(self.design, workload).under(workload.load.peak())

    def max_load(self, target: Target, situation: Situation) -> float | None:
        """Return the highest load at which a target is met, or None where it has no closed form."""
        name = target.metric.name
        mean = self.workload.load.mean()
        if not target.metric.per_situation:
            if self.workload.retention is not None and name in ("disk", "quota", "cost"):
                return self._max_retained_load(target) if name == "disk" else None
            billed_by_use = name == "cost" and (self.design.unit_prices or "traffic" in (self.model.costs or ()))
            limits_rate = name == "quota" and has_rate_quota(self.design)
            return None if name == "recovery" or billed_by_use or limits_rate else math.inf
        if self._is_slow_when_idle(target, situation):
            return 0.0
        cluster_situation = ClusterSituation.under(self.workload, situation)
        model = replace(self.model, design=split_further(self.design)) if self.design.splits else self.model
        rate = RateSearch.of(cluster_situation.then(model), self.limits, cluster_situation.lost).limit_of(name)
        return rate / mean if mean and rate is not None else math.inf

    def is_missed_at_any_load(self, target: Target, situation: Situation) -> bool:
        """Return whether `max_load` is 0. For a latency, an idle check decides, unless cache entries expire."""
        if self.model.expires or not _is_latency(target):
            return self.max_load(target, situation) == 0
        return self._is_slow_when_idle(target, situation)

    def _is_slow_when_idle(self, target: Target, situation: Situation) -> bool:
        idle = replace(situation, load=IDLE_LOAD)
        return not self.model.expires and all(self.meets(target, case) is False for case in (situation, idle))

    def _max_retained_load(self, target: Target) -> float:
        """Return the peak, as a multiple of today's mean, at which retained data reaches the disk target."""
        disk_fill = self.judged_disk
        if not disk_fill:
            return math.inf
        return self.demand.peak * max_retained_growth(self.design, self.workload, (target.limit or 1.0) / disk_fill)

    def highest_rate(self, name: str, situation: Situation) -> float:
        """Return the highest rate in the workload that has a situation as its peak. A cluster has no named parts."""
        return situation.load / self.demand.peak * max(state.rate for _, state in self.binding_states)

    def drops_requests(self, situation: Situation) -> bool:
        """Return whether keys lose their quorum or the busiest node is overloaded for longer than clients wait."""
        state = self.state(situation)
        if state.without_quorum > NEGLIGIBLE_SHARE:
            return True
        return fails_while_cold(state) if situation.cold else state.utilisation.median > 1

    @property
    def binding_states(self) -> list[tuple[Situation, State]]:
        """The situations in which the targets apply, with their states."""
        return [(situation, self.state(situation)) for situation in self.demand.situations if situation.binding]


def _is_latency(target: Target) -> bool:
    return target != SURVIVAL_TARGET and MEASURES[target.metric.name].percentile is not None
