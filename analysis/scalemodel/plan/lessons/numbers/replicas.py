"""The numbers of the lessons on availability and on replication factors."""

from functools import cached_property
from typing import Any

from .base import BaseNumbers
lazy from ....availability import OutageLog
lazy from ....replication.comparison.targets import read_targets
lazy from ...questions.replicas_and_zones.analysis import DEFAULT_AVAILABILITY

MOST_REPLICAS = 5
REGION_DOWN = "0.01%"
"""The share of the time for which the lesson takes a region to be down."""


class ReplicaNumbers(BaseNumbers):
    """The target and the load by which replication factors are compared. Those of an example never count."""

    @cached_property
    def availability(self) -> float:
        """The target of the first cell or of the reader's plan, or else four nines."""
        if typed_target := read_targets(vars(self).get("targets")).availability:
            return typed_target
        if self._is_example:
            return DEFAULT_AVAILABILITY
        return self._plan.targets.availability or DEFAULT_AVAILABILITY

    @cached_property
    def load(self) -> dict[str, float]:
        """The ``rate``, ``peak`` and ``read_fraction`` of the reader's plan, for `Plan.of`. Empty for an example."""
        if self._is_example:
            return {}
        workload = self._plan.workload
        return {
            "rate": workload.load.mean(),
            "peak": workload.load.peak_to_mean,
            "read_fraction": workload.read_fraction,
        }

    @cached_property
    def design_targets(self) -> Any:
        """The `targets` of the first cell. By default, a design must survive a region and reach `availability`."""
        typed_targets = vars(self).get("targets")
        return {"tolerate": "region", "availability": self.availability} if typed_targets is None else typed_targets

    @cached_property
    def spread(self) -> str:
        """The argument of `compare_replicas`. If no zone has three nodes, even a ring spreads five replicas evenly."""
        return "even" if max(self.nodes, MOST_REPLICAS) <= 2 * self.zones else "ring"

    @cached_property
    def failure_domains(self) -> dict[str, Any]:
        """``zones``, ``spread`` and ``failures`` for `compare_replicas`. Regions fail only with `round_trips`."""
        failures = {"node": self.node_down, "zone": self.zone_down, "overdispersion": self.overdispersion}
        if vars(self).get("round_trips") is not None:
            failures["region"] = REGION_DOWN
        return {"zones": min(self.zones, MOST_REPLICAS), "spread": self.spread, "failures": failures}

    @cached_property
    def key_down(self) -> float:
        """The share of the time for which the worst-placed key of the plan is down."""
        return float(self._answer.unavailability_now)

    @cached_property
    def outage_log(self) -> OutageLog | None:
        """The log of outages, if the first cell names one."""
        return None
