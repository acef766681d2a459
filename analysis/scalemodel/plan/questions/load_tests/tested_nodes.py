"""The nodes of a load test in the model of a plan: the operations of a request, and the latency of one replica."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from operator import itemgetter
from typing import cast

import numpy as np

from ...._base.arrays import Floats
from ....cluster import ClusterLatency
from ....stores.placing import Consistency
from ....workload import ConstantLoad, Workload
from ...cluster_model.design.design import DEFAULT_CONNECTIONS, DEFAULT_NODE, Design, Latencies
from ...cluster_model.state.state import Model, State
from .fitted_percentiles import PERCENTILES, distribution_of

IDLE_CAPACITY = 1e9
"""The operations per second of a node at which no request waits in a queue."""

MAX_LATENCY_ERROR = 0.02
MAX_ATTEMPTS = 5
"""The search for the latency of a replica stops at this relative error, or after so many attempts."""

MIN_SHARE = 1e-12
"""The most extreme percentile that is read from a distribution."""

COUNTED_LEVELS = ("TWO", "THREE")
"""The named levels that can ask for more replicas than a test has."""


@dataclass(frozen=True, eq=False)
class NodesUnderTest:
    """The nodes of a load test, which receive its requests directly and for evenly popular keys."""

    design: Design
    read_fraction: float

    @classmethod
    def like(cls, planned: Design, nodes: int, read_fraction: float) -> NodesUnderTest:
        """Return nodes with a plan's store and shards, and with as many of one region's replicas as they can hold."""
        design = replace(
            planned,
            placing=replace(planned.placing, _busy_partitions=()),
            node=DEFAULT_NODE,
            machine="",
            capacity=IDLE_CAPACITY,
            cache=None,
            clients=None,
            connections=DEFAULT_CONNECTIONS,
            hot_keys={},
        )
        is_whole_cluster = nodes == planned.nodes and len(planned.regions) < 2
        return cls(design if is_whole_cluster else _in_one_region(design, nodes), read_fraction)

    @cached_property
    def operations(self) -> float:
        """The operations of a request, as if all nodes were the busiest one."""
        utilisation = self._idle(Latencies()).cpu.utilisation.median
        return round(utilisation * self.design.capacity * self.design.nodes, 4)  # the median is computed on a grid

    def replica_percentiles(self, side: str, measured: Mapping[str, float], rate: float) -> Mapping[str, float]:
        """Return the latency of one replica with which requests of a side ("read" or "write") have some percentiles.

        A request waits for several replicas, so the median of a replica is a lower percentile of the requests. The
        model gives that share. Times that add up, and the tail beyond the highest percentile, leave an error, by which
        each further attempt shifts its goal. The `rate` of the requests decides how often Kafka's followers are idle.
        """
        if self.design.nodes == 1 and self.design.replicas == 1 and not self.design.placing.searched_shards:
            return measured
        shares = np.array([PERCENTILES[name] for name in measured])
        seconds = np.array(list(measured.values()))

        def named(values: Floats) -> dict[str, float]:
            return dict(zip(measured, values.tolist(), strict=True))

        def requests_with(replica: Floats) -> ClusterLatency:
            state = self._idle(Latencies(read=distribution_of(named(replica))), rate)
            return cast(ClusterLatency, state.reads if side == "read" else state.writes)

        unconverted = requests_with(seconds)
        if _error(seconds / unconverted.quantile(shares)) < MAX_LATENCY_ERROR:
            return measured
        request_shares = np.clip(unconverted.cdf(seconds), MIN_SHARE, 1 - MIN_SHARE)
        goal = seconds
        attempts = []
        for _ in range(MAX_ATTEMPTS):
            replica = np.asarray(distribution_of(named(goal)).quantile(request_shares))
            ratios = seconds / requests_with(replica).quantile(shares)
            attempts.append((_error(ratios), replica))
            goal = goal * ratios
            if _error(ratios) < MAX_LATENCY_ERROR or np.any(np.diff(goal) <= 0):
                break
        return named(min(attempts, key=itemgetter(0))[1])

    def _idle(self, latency: Latencies, rate: float = 1.0) -> State:
        workload = Workload(rate=ConstantLoad(rate), read_fraction=self.read_fraction)
        return Model(replace(self.design, latency=latency), workload).under(rate)


def _error(ratios: Floats) -> float:
    return float(np.abs(np.log(ratios)).max())


def _in_one_region(design: Design, nodes: int) -> Design:
    placing = design.placing
    replicas = max(design.held.values())
    if placing.is_fully_replicated:
        replicas = nodes
    elif not placing.hosted:  # a provider keeps all replicas of even one node
        replicas = min(replicas, nodes)
    if design.in_groups and not placing.hosted:  # three nodes cannot form pairs, so they are three primaries
        replicas = max(count for count in range(1, replicas + 1) if nodes % count == 0)
    if placing.default_shards is not None:  # the shards are a guess, so each node has as many as a planned one
        copies_per_node = placing.default_shards * design.replicas / design.nodes
        placing = replace(placing, default_shards=copies_per_node * nodes / replicas)
    if replicas == 1 and placing.reads_from == "replicas":
        placing = replace(placing, reads_from="primary")
    return Design(
        nodes=nodes,
        capacity=design.capacity,
        zones=min(design.zones, nodes),
        replicas=replicas,
        consistency=Consistency.of([_level_within(design, side, replicas) for side in ("reads", "writes")]),
        placing=placing,
    )


def _level_within(design: Design, side: str, replicas: int) -> int | str:
    """Return the level of "reads" or "writes" for fewer replicas. A quorum follows them by itself."""
    level: int | str = getattr(design.consistency, side)
    is_count = isinstance(level, int) or level in COUNTED_LEVELS
    return min(sum(design.needed(side).values()), replicas) if is_count else level
