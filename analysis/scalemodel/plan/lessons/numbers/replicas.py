"""The numbers of the lesson on replication factors."""

from functools import cached_property

from .base import BaseNumbers
lazy from ...questions.replicas_and_zones.analysis import DEFAULT_AVAILABILITY


class ReplicaNumbers(BaseNumbers):
    """The target and the load by which replication factors are compared. Those of an example never count."""

    @cached_property
    def availability(self) -> float:
        """The reader's target, or else four nines."""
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
