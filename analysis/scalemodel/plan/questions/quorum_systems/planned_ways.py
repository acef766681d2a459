"""The quorum systems of a plan, with the figures of its model."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from ....quorum import QuorumSystem, QuorumWays, Strategy
from ....quorum.ways import Way
from ....stores import find_store
from ....stores.any_store import CUSTOM
from ....stores.placing import Consistency
from ....stores.systems import reads_ask_all
from ...cluster_model.checks.highest_rates import saturation_rate
from ...cluster_model.state.state import Model


def with_quorums(model: Model, consistency: Consistency) -> Model:
    """Return a model with other levels of reads and writes."""
    return Model(replace(model.design, consistency=consistency), model.workload)


def maximum_rate(model: Model) -> float:
    """Return the rate that saturates the busiest node. If a cache would absorb any load, today's hit ratio is kept."""
    rate = saturation_rate(model)
    peak = model.workload.load.peak()
    return rate if math.isfinite(rate) else peak / model.under(peak).utilisation.median


@dataclass(frozen=True)
class PlannedWays(QuorumWays):
    """The quorum systems of the plan whose model with majorities is `majority_model`. `capacities` are relative.

    Quorums that a plan can state have the figures of that plan. No key states unequal nodes or a custom client, so
    these are scaled from the plan with the same read quorum. So is a `read_fraction` other than the planned one.
    """

    majority_model: Model = field(kw_only=True, repr=False, compare=False)
    planned_read_fraction: float = field(kw_only=True, repr=False)

    @classmethod
    def of(cls, model: Model, capacities: Sequence[float], read_fraction: float, resilience: int) -> PlannedWays:
        """Return the quorum systems at the peak of a model with majorities."""
        one_set = cls(
            capacities,
            read_fraction,
            rate=model.workload.load.peak(),
            resilience=resilience,
            majority_model=model,
            planned_read_fraction=read_fraction,
        )
        return replace(one_set, sets=one_set._sets_with(one_set._majority))

    @property
    def _majority(self) -> int:
        return len(self.capacities) // 2 + 1

    @cached_property
    def _model_by_read_quorum(self) -> dict[int, Model]:
        """The plan with each pair of quorums that fits all the tables that inherit it, and overlaps in them."""
        design = self.majority_model.design
        table_replicas = [table.replicas for table in design.others if table.replicas and not table.consistency]
        models = {self._majority: self.majority_model}
        for reads in range(self.resilience + 1, self._majority):
            writes = len(self.nodes) - reads + 1
            if all(writes <= replicas <= design.replicas for replicas in (design.replicas, *table_replicas)):
                models[reads] = with_quorums(self.majority_model, Consistency(reads, writes))
        return models

    def _read_quorum(self, system: QuorumSystem) -> int:
        """Return the read quorum of the plan that gives a quorum system its figures."""
        reads = len(self.nodes) - system.read_resilience
        return reads if reads in self._model_by_read_quorum else self._majority

    def _sets_with(self, read_quorum: int) -> float:
        """Return how many replica sets of unit capacity serve as much as the plan does with a read quorum."""
        share_asked = self._replicas_asked(read_quorum) / len(self.nodes)
        load_per_replica = self.planned_read_fraction * share_asked + 1 - self.planned_read_fraction
        return maximum_rate(self._model_by_read_quorum[read_quorum]) * load_per_replica

    def _stores_with(self, quorum_sizes: set[int]) -> str:
        if min(quorum_sizes) not in self._model_by_read_quorum:
            return ""
        has_numeric_quorums = find_store(self.majority_model.design.placing.system) is CUSTOM
        return "a store with numeric quorums" if has_numeric_quorums else super()._stores_with(quorum_sizes)

    def _replicas_asked(self, read_quorum: int) -> int:
        return len(self.nodes) if reads_ask_all(self.majority_model.design.placing) else read_quorum

    def _way(self, name: str, offered_by: str, system: QuorumSystem, strategy: Strategy) -> Way:
        correction = self._sets_with(self._read_quorum(system)) / self._sets_with(self._majority)
        capacity = self.sets * correction * strategy.capacity(self.read_fraction)
        return Way(name=name, who=offered_by, system=system, strategy=strategy, capacity=capacity)

    def _busy_percent(self, way: Way) -> float:
        """Return the model's utilisation. With hedges or a TTL, that is not the load divided by the capacity."""
        model = self._model_by_read_quorum[self._read_quorum(way.system)]
        return 100 * model.under(self.rate).utilisation.median * (maximum_rate(model) / way.capacity)
