"""The data that is copied when a node fails or joins, the time that takes, and the room that it needs."""

import math
from bisect import bisect_left
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

import numpy as np

from ...._base.arrays import Floats
from ...._planner.fix import Fix
from ...._planner.moves import NODES, KeyChange
from ....placement import DiskUse, Placement, RebalanceTime, disk_use, movement, rebalance_time
from ....placement.rebalancing import one_more
from ....stores import store_of
from ....stores.cassandra import CASSANDRA
from ....stores.resources import NETWORK_EFFICIENCY
from ....stores.tables import runs_kafka
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.rebuilding import rebuild_growth, rebuilt_disk
from ...cluster_model.state.resources import bytes_per_object, stored_bytes
from ...cluster_model.state.state import Model
from ..analysis import SubjectAnalysis
from ..ring import fullest_region, spread_level, typical_ring

DEFAULT_BANDWIDTH = 25e6
"""The default streaming bandwidth in bytes per second, close to Cassandra's default of 24 MiB/s."""

DEFAULT_DATA_BYTES = 1e12
"""The size of one replica if the plan does not set it. Durations are then per terabyte."""

CATCH_UP_FACTOR = 2
"""The multiple of the ingest for which the time to catch up is given, where the plan's bandwidth is too low."""

SPARE_STEPS = 2
"""Steps of growth that are tried beyond the proportional size, for the lost node and for rounding."""


class Copying(NamedTuple):
    """The data copied after a change: the total bytes, and the seconds that each node spends copying.

    The seconds are infinite for a broker that never catches up.
    """

    moved: float
    seconds: Floats

    @property
    def longest(self) -> float:
        """The seconds until all copying is complete."""
        return float(self.seconds.max())


@dataclass(frozen=True, eq=False, repr=False)
class CopyingAnalysis(SubjectAnalysis):
    """The figures of `MovingData`, which documents the bandwidth. A backlog is the copying without new writes."""

    bandwidth: float

    @property
    def has_data_size(self) -> bool:
        """Whether the plan sets the data size."""
        workload = self.plan.workload
        return workload.object_size is not None and workload.popularity is not None

    @cached_property
    def data(self) -> float:
        """The size of one replica of all data, in bytes."""
        design = self.plan.design
        total_bytes = stored_bytes(design, self.plan.workload)
        return DEFAULT_DATA_BYTES if total_bytes is None else total_bytes / design.replicas

    @property
    def grows_by_shards(self) -> bool:
        """Whether nodes join in whole groups of replicas."""
        return self.plan.design.placing.shards

    @property
    def copying_by_event(self) -> dict[str, Copying]:
        """The copying after a failure and after growth."""
        return {"a node fails": self.failure, f"a {'shard' if self.grows_by_shards else 'node'} joins": self.growth}

    # ---- the time to copy

    @cached_property
    def failure(self) -> Copying:
        """The data copied after the node failure that fills another disk the most."""
        return self._catching_up(self._failure_backlog)

    @cached_property
    def growth(self) -> Copying:
        """The data copied when a node joins, or a shard if the store grows by shards."""
        return self._catching_up(self._growth_backlog)

    @cached_property
    def _failure_backlog(self) -> Copying:
        if self.throttles_only_senders:
            return self._streaming_from_survivors()
        if self.disks is None or self.advises_replacement:
            node_bytes = self.data * float(self.plan.design.tables.held.max())
            receivers = self._shard_receivers
            return Copying(node_bytes, np.full(max(receivers, 2), node_bytes / receivers) / self.bandwidth)
        failed_node = self.disks.worst_failure
        transfer = self._removal(failed_node)
        return Copying(float(transfer.received.sum()), transfer.seconds[np.array(transfer.nodes) != failed_node])

    @cached_property
    def _growth_backlog(self) -> Copying:
        region = fullest_region(self.plan.design)
        if self.grows_by_shards:
            shards = region.nodes // region.replicas
            new_shard_bytes = self.data / (shards + 1)
            return Copying(
                new_shard_bytes * region.replicas,
                np.append(np.full(shards, new_shard_bytes / shards), new_shard_bytes) / self.bandwidth,
            )
        ring = self._ring
        data_movement = movement(ring, one_more(ring), region.replicas, spread=spread_level(region))
        transfer = rebalance_time(data_movement, region.replicas * self.data, self.bandwidth, self._receive_bandwidth)
        return Copying(float(transfer.received.sum()), transfer.seconds)

    @cached_property
    def _ring(self) -> Placement:
        return typical_ring(fullest_region(self.plan.design))

    def _removal(self, failed_node: str) -> RebalanceTime:
        """Return the transfer in which the other nodes take the replicas of a failed node."""
        region = fullest_region(self.plan.design)
        ring = self._ring
        data_movement = movement(ring, ring.remove(failed_node), region.replicas, spread=spread_level(region))
        return rebalance_time(data_movement, region.replicas * self.data, self.bandwidth, dead=[failed_node])

    def _streaming_from_survivors(self) -> Copying:
        """Return the streaming of a failed node's ranges: to its replacement, or to the nodes that take them over."""
        if self.disks is None or self.advises_replacement:
            received = np.array([self.data * float(self.plan.design.tables.held.max())])
        else:
            received = self._removal(self.disks.worst_failure).received
        moved = float(received.sum())
        senders = self._surviving_senders
        sending_seconds = moved / senders / self.bandwidth
        receiving_seconds = np.maximum(received[received > 0] / self._receive_bandwidth, sending_seconds)
        seconds = np.append(receiving_seconds, np.full(senders, sending_seconds))
        is_removed = self.disks is not None and not self.advises_replacement
        return Copying(moved, seconds[: fullest_region(self.plan.design).nodes - is_removed])

    @property
    def _shard_receivers(self) -> int:
        """The nodes that copy the shards of a failed node: its replacement, or the others if the store rebuilds."""
        if self.rebuild_growth is None:
            return 1
        region = fullest_region(self.plan.design)
        stays_in_zone = region.placing.apart and region.zones == region.replicas
        other_nodes = (min(region.sizes[0]) if stays_in_zone else region.nodes) - 1
        shard_count = region.placing.searched_shards or region.placing.partitions
        lost_shards = math.ceil(shard_count * region.replicas / region.nodes) if shard_count else other_nodes
        return max(min(other_nodes, lost_shards), 1)

    @property
    def throttles_only_senders(self) -> bool:
        """Whether the bandwidth is Cassandra's stream_throughput_outbound. ScyllaDB throttles all streaming I/O."""
        return store_of(self.plan.design.placing.system) is CASSANDRA and not self.grows_by_shards

    @property
    def _receive_bandwidth(self) -> float:
        """The bytes per second that a node can receive. Without a throttle, its network and its disk limit them."""
        if not self.throttles_only_senders:
            return self.bandwidth
        design = self.plan.design
        limits = NETWORK_EFFICIENCY * (design.node.network_limit or 0.0), design.node.bandwidth_limits[1]
        return min([design.nodes * self.bandwidth, *filter(None, limits)])

    @property
    def _surviving_senders(self) -> int:
        """The nodes that send the ranges of a failed node. With one replica per rack, its own rack has none of them."""
        region = fullest_region(self.plan.design)
        has_one_replica_per_rack = region.spread is not None and region.zones >= region.replicas > 1
        senders = region.nodes - (min(region.sizes[0]) if has_one_replica_per_rack else 1)
        ranges = int(region.placing.options.get("num_tokens", 16)) * region.replicas
        return max(min(senders, ranges), 1)

    # ---- the writes that arrive meanwhile

    @property
    def _ingest(self) -> float:
        """The bytes per second that producers add to one replica of Kafka's data at peak. A broker must copy more."""
        design = self.plan.design
        workload = self.plan.workload
        if not runs_kafka(design.placing) or workload.object_size is None:
            return 0.0
        peak_rate = workload.write_rate * workload.load.peak_to_mean
        return peak_rate * bytes_per_object(design, workload.mean_object_size) / design.copies

    def _needed_bandwidth(self, backlog: Copying) -> float:
        """Return the ingest of the partitions that the busiest broker copies. It never catches up at or below it."""
        return self._ingest * backlog.longest * self.bandwidth / self.data

    def _catching_up(self, backlog: Copying) -> Copying:
        """Return the copying of a backlog while its partitions receive writes, which use a share of the bandwidth."""
        spare_share = 1 - backlog.seconds * self._ingest / self.data
        seconds = np.divide(
            backlog.seconds, spare_share, out=np.full(len(spare_share), np.inf), where=spare_share > 1e-9
        )
        return Copying(backlog.moved, seconds)

    @property
    def never_catches_up(self) -> bool:
        """Whether a broker copies more slowly than producers write."""
        return math.isinf(max(self.failure.longest, self.growth.longest))

    @property
    def min_bandwidth(self) -> float:
        """The bandwidth above which a broker catches up after each change."""
        return max(map(self._needed_bandwidth, (self._failure_backlog, self._growth_backlog)))

    @property
    def with_ample_bandwidth(self) -> "CopyingAnalysis":
        """The same analysis at a bandwidth with which a broker catches up."""
        return replace(self, bandwidth=CATCH_UP_FACTOR * self.min_bandwidth)

    # ---- the room on the other nodes

    @cached_property
    def needs_replacement(self) -> bool:
        """Whether a failed node must be replaced, because too few nodes or zones remain to hold its replicas."""
        region = fullest_region(self.plan.design)
        if not spread_level(region):
            remaining_domains = region.nodes - 1
        elif min(region.sizes[0]) == 1:  # the failed node may be the only one in its zone
            remaining_domains = region.zones - 1
        else:
            remaining_domains = region.zones
        return self.grows_by_shards or remaining_domains < region.replicas

    @cached_property
    def disks(self) -> DiskUse | None:
        """The disk usage before and after each node failure, or None if a failed node must be replaced."""
        if self.needs_replacement:
            return None
        region = fullest_region(self.plan.design)
        mean_node_data = self.data * region.replicas / region.nodes
        disk = region.disk * region.placing.usable_share if region.disk else mean_node_data
        return disk_use(self._ring, self.data, disk, region.replicas, spread=spread_level(region))

    @property
    def rebuild_growth(self) -> float | None:
        """The growth of the fullest node, if the store rebuilds a failed node on the others by itself."""
        return rebuild_growth(self.plan.design)

    @property
    def disk_now(self) -> float | None:
        """The usage of the fullest disk as a share, or None if it is unknown."""
        if self.disks is None or self.rebuild_growth is not None:
            return Model(self.plan.design, self.plan.workload).disk_use
        return self.disks.fullest if self.has_data_size and self.plan.design.disk else None

    @property
    def disk_after(self) -> float | None:
        """The usage of the fullest disk after a node failure, if no new node takes its place."""
        if self.disk_now is not None and self.rebuild_growth is not None:
            return self.disk_now * self.rebuild_growth
        return self.disk_now if self.disk_now is None or self.disks is None else self.disks.fullest_after

    @property
    def disk_limit(self) -> float:
        """The share of a disk that may be used."""
        return self.decision.planned.limits.disk or 1.0

    @property
    def max_mean_disk_use(self) -> float | None:
        """The highest mean usage at which no disk exceeds its limit after a node failure."""
        return None if self.disks is None else self.disks.may_fill * self.disk_limit

    @property
    def lacks_room(self) -> bool:
        """Whether a disk is known to exceed its limit with the data of a failed node."""
        return self.disk_after is not None and self.disk_after > self.disk_limit

    @property
    def advises_replacement(self) -> bool:
        """Whether the other nodes lack the room for a failed node's data, and the store leaves it to an operator."""
        return self.disks is not None and self.rebuild_growth is None and self.lacks_room

    @cached_property
    def proposed_fix(self) -> Fix[ClusterModel] | None:
        """The nodes with which the store can rebuild a failed node within the disk target, if it cannot now."""
        if self.rebuild_growth is None or self.disk_after is None or self.disk_after <= self.disk_limit:
            return None
        cluster = self.decision.planned
        design = cluster.design
        first_size = (design.nodes // design.step + 1) * design.step
        most_nodes = math.ceil(design.nodes * self.disk_after / self.disk_limit) + SPARE_STEPS * design.step
        sizes = range(first_size, most_nodes + 1, design.step)

        def has_room(nodes: int) -> bool:
            return (rebuilt_disk(cluster.with_nodes(nodes).model) or 0.0) <= self.disk_limit

        index = bisect_left(sizes, True, key=has_room)
        if index == len(sizes):
            return None
        return self.checked_fix(KeyChange(NODES, "", cluster.with_nodes(sizes[index]).resized(cluster)))
