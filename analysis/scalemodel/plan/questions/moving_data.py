"""How much data moves when a node fails or joins, and how long does it take?"""

import math
from bisect import bisect_left
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from ... import _check
from ..._arrays import Floats
from ..._lazy import Axes, pd
from ..._planner.fix import Fix
from ..._planner.moves import NODES, KeyChange
from ...display import PALETTE, Shown, axes, format_share, format_time, plot_text
from ...placement import DiskUse, Placement, RebalanceTime, disk_use, movement, rebalance_time
from ...placement.rebalancing import one_more
from ...stores import store_of
from ...stores.cassandra import CASSANDRA
from ...stores.resources import NETWORK_EFFICIENCY
from ...stores.tables import runs_kafka
from ...units import MB, GiB, minutes
from ..cluster_model.model import ClusterModel
from ..cluster_model.state.rebuilding import rebuild_growth, rebuilt_disk
from ..cluster_model.state.resources import bytes_per_object, stored_bytes
from ..cluster_model.state.state import Model
from ..values.note import Note, assumed
from ..values.shape import Essential
from ..values.text import joined
from .answer_estimates import Gist
from .figure import Figure
from .result import AnswerWithFix, DoesNotApply, ExtraTable, NotApplicable, Result, question
from .ring import fullest_region, spread_level, typical_ring

if TYPE_CHECKING:
    from ..file.descriptions.cluster_description import ClusterDescription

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
class MovingData(AnswerWithFix):
    """The data that is copied when a node fails permanently, and when the cluster grows.

    Attributes
    ----------
    plan : Plan
    bandwidth : float
        The streaming bandwidth of a node, in bytes per second. In Cassandra, it limits only what a node sends.
    """

    plan: "ClusterDescription" = field(repr=False)
    bandwidth: float

    _taught = (*AnswerWithFix._taught, "bandwidth")
    data_bytes = Figure[float | None]("The size of the data, if the plan states it.")
    failure_seconds = Figure[float]("The time to copy the data of a failed node.")
    growth_seconds = Figure[float]("The time to copy data to new nodes.")
    fullest_disk = Figure[float | None]("The share of the fullest disk that is used.")
    fullest_disk_after_a_failure = Figure[float | None]("The same after a failed node's data has been copied.")
    disks_may_fill = Figure[float | None](
        "The highest mean disk usage that meets the disk target after a node failure."
    )

    @property
    def known(self) -> bool:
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
    def _grows_by_shards(self) -> bool:
        return self.plan.design.placing.shards

    @cached_property
    def _needs_replacement(self) -> bool:
        """Whether a failed node must be replaced, because too few nodes or zones remain to hold its replicas."""
        region = fullest_region(self.plan.design)
        if not spread_level(region):
            remaining_domains = region.nodes - 1
        elif min(region.sizes[0]) == 1:  # the failed node may be the only one in its zone
            remaining_domains = region.zones - 1
        else:
            remaining_domains = region.zones
        return self._grows_by_shards or remaining_domains < region.replicas

    @cached_property
    def _ring(self) -> Placement:
        return typical_ring(fullest_region(self.plan.design))

    @cached_property
    def disks(self) -> DiskUse | None:
        """The disk usage before and after each node failure, or None if a failed node must be replaced."""
        if self._needs_replacement:
            return None
        region = fullest_region(self.plan.design)
        mean_node_data = self.data * region.replicas / region.nodes
        disk = region.disk * region.placing.usable_share if region.disk else mean_node_data
        return disk_use(self._ring, self.data, disk, region.replicas, spread=spread_level(region))

    @property
    def _shard_receivers(self) -> int:
        """The nodes that copy the shards of a failed node: its replacement, or the others if the store rebuilds."""
        if self._rebuild_growth is None:
            return 1
        region = fullest_region(self.plan.design)
        stays_in_zone = region.placing.apart and region.zones == region.replicas
        other_nodes = (min(region.sizes[0]) if stays_in_zone else region.nodes) - 1
        shard_count = region.placing.searched_shards or region.placing.partitions
        lost_shards = math.ceil(shard_count * region.replicas / region.nodes) if shard_count else other_nodes
        return max(min(other_nodes, lost_shards), 1)

    @property
    def _throttles_only_senders(self) -> bool:
        """Whether the bandwidth is Cassandra's stream_throughput_outbound. ScyllaDB throttles all streaming I/O."""
        return store_of(self.plan.design.placing.system) is CASSANDRA and not self._grows_by_shards

    @property
    def _receive_bandwidth(self) -> float:
        """The bytes per second that a node can receive. Without a throttle, its network and its disk limit them."""
        if not self._throttles_only_senders:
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
        if self._throttles_only_senders:
            return self._streaming_from_survivors()
        if self.disks is None or self._advises_replacement:
            node_bytes = self.data * float(self.plan.design.tables.held.max())
            receivers = self._shard_receivers
            return Copying(node_bytes, np.full(max(receivers, 2), node_bytes / receivers) / self.bandwidth)
        failed_node = self.disks.worst_failure
        transfer = self._removal(failed_node)
        return Copying(float(transfer.received.sum()), transfer.seconds[np.array(transfer.nodes) != failed_node])

    def _removal(self, failed_node: str) -> RebalanceTime:
        """Return the transfer in which the other nodes take the replicas of a failed node."""
        region = fullest_region(self.plan.design)
        ring = self._ring
        data_movement = movement(ring, ring.remove(failed_node), region.replicas, spread=spread_level(region))
        return rebalance_time(data_movement, region.replicas * self.data, self.bandwidth, dead=[failed_node])

    def _streaming_from_survivors(self) -> Copying:
        """Return the streaming of a failed node's ranges: to its replacement, or to the nodes that take them over."""
        if self.disks is None or self._advises_replacement:
            received = np.array([self.data * float(self.plan.design.tables.held.max())])
        else:
            received = self._removal(self.disks.worst_failure).received
        moved = float(received.sum())
        senders = self._surviving_senders
        sending_seconds = moved / senders / self.bandwidth
        receiving_seconds = np.maximum(received[received > 0] / self._receive_bandwidth, sending_seconds)
        seconds = np.append(receiving_seconds, np.full(senders, sending_seconds))
        is_removed = self.disks is not None and not self._advises_replacement
        return Copying(moved, seconds[: fullest_region(self.plan.design).nodes - is_removed])

    @cached_property
    def _growth_backlog(self) -> Copying:
        region = fullest_region(self.plan.design)
        if self._grows_by_shards:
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

    @property
    def _rebuild_growth(self) -> float | None:
        """The growth of the fullest node, if the store rebuilds a failed node on the others by itself."""
        return rebuild_growth(self.plan.design)

    @property
    def disk_now(self) -> float | None:
        """The usage of the fullest disk as a share, or None if it is unknown."""
        if self.disks is None or self._rebuild_growth is not None:
            return Model(self.plan.design, self.plan.workload).disk_use
        return self.disks.fullest if self.known and self.plan.design.disk else None

    @property
    def disk_after(self) -> float | None:
        """The usage of the fullest disk after a node failure, if no new node takes its place."""
        if self.disk_now is not None and self._rebuild_growth is not None:
            return self.disk_now * self._rebuild_growth
        return self.disk_now if self.disk_now is None or self.disks is None else self.disks.fullest_after

    @property
    def _disk_limit(self) -> float:
        return self.evaluation.planned.limits.disk or 1.0

    @property
    def _advises_replacement(self) -> bool:
        """Whether the other nodes lack the room for a failed node's data, and the store leaves it to an operator."""
        return self.disks is not None and self._rebuild_growth is None and (self.disk_after or 0.0) > self._disk_limit

    @property
    def _storage_term(self) -> str:
        return "memory" if self.plan.design.placing.in_memory else "disk"

    @cached_property
    def _own_fix(self) -> Fix[ClusterModel] | None:
        """The nodes with which the store can rebuild a failed node within the disk target, if it cannot now."""
        if self._rebuild_growth is None or self.disk_after is None or self.disk_after <= self._disk_limit:
            return None
        cluster = self.evaluation.planned
        design = cluster.design
        first_size = (design.nodes // design.step + 1) * design.step
        most_nodes = math.ceil(design.nodes * self.disk_after / self._disk_limit) + SPARE_STEPS * design.step
        sizes = range(first_size, most_nodes + 1, design.step)

        def has_room(nodes: int) -> bool:
            return (rebuilt_disk(cluster.with_nodes(nodes).model) or 0.0) <= self._disk_limit

        index = bisect_left(sizes, True, key=has_room)
        if index == len(sizes):
            return None
        return self._checked_fix(KeyChange(NODES, "", cluster.with_nodes(sizes[index]).resized(cluster)))

    @property
    def _never_catches_up(self) -> bool:
        return math.isinf(max(self.failure.longest, self.growth.longest))

    @property
    def _min_bandwidth(self) -> float:
        """The bandwidth above which a broker catches up after each change."""
        return max(map(self._needed_bandwidth, (self._failure_backlog, self._growth_backlog)))

    @property
    def _decision(self) -> str:
        """Whether a broker can catch up, and whether the other nodes have room for the data of a failed node."""
        if not self._never_catches_up:
            return self._room_decision
        return (
            f"Raise the replication throttle well above {_bandwidth_text(self._min_bandwidth)}, which producers write "
            f"to the copied partitions at peak. At {_bandwidth_text(self.bandwidth)}, a broker then falls behind"
        )

    @property
    def _room_decision(self) -> str:
        usage_before = self.disk_now
        usage_after = self.disk_after
        is_unknown = usage_before is None or usage_after is None
        if self.disks is None and (self._rebuild_growth is None or is_unknown):
            return f"Rebuilding a failed node takes {format_time(self.failure.longest)}"
        if usage_before is None or usage_after is None:
            assert self.disks is not None
            limit = format_share(round(self.disks.may_fill * self._disk_limit, 2))
            return (
                f"Mean disk usage must stay below {limit}, so that no disk exceeds {format_share(self._disk_limit)} "
                "with a failed node's data"
            )
        growth = (
            f"{self._storage_term} usage on the fullest node "
            f"would rise from {format_share(usage_before)} to {format_share(usage_after)}"
        )
        has_room = usage_after <= self._disk_limit
        if self._own_fix is not None:
            action = f"Use {self._node_count_text} to make" if self._node_count_text else "Make"
            return f"{action} room for a failed node's data. At the current size, {growth}"
        if self._advises_replacement:
            growth += f" (target: {format_share(self._disk_limit)})"
            return f"Replace a failed node instead of removing it. Without a replacement, {growth}"
        return f"The other nodes {'can' if has_room else 'cannot'} absorb the data of a failed node: {growth}"

    @property
    def _own_assumptions(self) -> list[Note]:
        if self.plan.design.bandwidth is not None or self.bandwidth != DEFAULT_BANDWIDTH:
            return []
        return [assumed(f"copying at {DEFAULT_BANDWIDTH / 1e6:g} MB/s", "cluster.rebalance_bandwidth")]

    @property
    def _findings(self) -> tuple[str, ...]:
        if self._never_catches_up:
            faster = replace(self, bandwidth=CATCH_UP_FACTOR * self._min_bandwidth)
            seconds = max(faster.failure.longest, faster.growth.longest)
            time_text = f"At {_bandwidth_text(faster.bandwidth)}, it needs up to {format_time(seconds)}."
            if self.disks is None:
                return (time_text,)
            room_text = f"{self._room_decision}."
            return time_text, Essential(room_text) if (self.disk_after or 0.0) > self._disk_limit else room_text
        per_sender = " per sender" if self._throttles_only_senders else ""
        bootstrap_text = joined(
            f"A new {'shard' if self._grows_by_shards else 'node'} "
            f"needs {format_time(self.growth.longest)} to bootstrap at",
            f"{_bandwidth_text(self.bandwidth)}{per_sender}. Allow for that time when you add nodes.",
            ""
            if self.known
            else "These times assume 1 TB of data before replication. Set workload.object_bytes to use your own size.",
        )
        if self.disks is not None or self._rebuild_growth is not None:
            step = "The replacement" if self._advises_replacement else "Re-replication after a permanent node failure"
            return f"{step} takes {format_time(self.failure.longest)}.", bootstrap_text
        if self._grows_by_shards:
            return "No data moves between other shards when a node fails.", bootstrap_text
        return "Too few nodes or zones are left to take over the replicas of a failed node.", bootstrap_text

    @property
    def _gist_without_change(self) -> Gist:
        usage = self.disk_after
        if self._never_catches_up:
            return Gist(
                "throttle", f"a broker must copy more than {_bandwidth_text(self._min_bandwidth)}", self._min_bandwidth
            )
        if usage is None:
            return Gist("rebuild", f"a rebuild takes {format_time(self.failure.longest)}", self.failure.longest)
        return Gist(usage > self._disk_limit, f"the fullest node would reach {format_share(usage)}", usage)

    @property
    def numbers(self) -> Mapping[str, Any]:
        """Sizes in bytes, durations in seconds, and disk usage as shares. The default data size is 1 TB."""
        return {
            "data_bytes": self.data if self.known else None,
            "bandwidth": self.bandwidth,
            "failure_seconds": self.failure.longest,
            "growth_seconds": self.growth.longest,
            "fullest_disk": self.disk_now,
            "fullest_disk_after_a_failure": self.disk_after,
            "disks_may_fill": None if self.disks is None else self.disks.may_fill * self._disk_limit,
        }

    @property
    def _changes(self) -> dict[str, Copying]:
        return {"a node fails": self.failure, f"a {'shard' if self._grows_by_shards else 'node'} joins": self.growth}

    def to_frame(self) -> "pd.DataFrame":
        """Return the amount of data copied and the duration for each change."""
        changes = self._changes
        return pd.DataFrame(
            {
                "change": changes.keys(),
                "copied_gib": [copying.moved / GiB for copying in changes.values()],
                "done_after_minutes": [copying.longest / minutes for copying in changes.values()],
                "nodes_that_copy": [int((copying.seconds > 0).sum()) for copying in changes.values()],
            }
        )

    @property
    def parts(self) -> Mapping[str, Shown]:
        """The disk usage before and after a node failure."""
        return {"disks": NotApplicable() if self.disks is None else Disks(self, self.disks)}

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw how long each node copies after each change."""
        ax = axes(ax, height=2.6)
        longest_minutes = 0.0
        for row, change in enumerate(self._changes.values()):
            copy_minutes = change.seconds[(change.seconds > 0) & np.isfinite(change.seconds)] / minutes
            ax.plot(copy_minutes, [row] * len(copy_minutes), "o", color=PALETTE[0], markersize=7, alpha=0.5)
            longest_minutes = copy_minutes.max(initial=longest_minutes)
        names = [
            name + ("\n(never ends)" if math.isinf(change.longest) else "") for name, change in self._changes.items()
        ]
        ax.set_yticks(range(len(names)), names)
        ax.set_ylim(len(names) - 0.5, -0.5)
        per_terabyte = "" if self.known else " per TB of data"
        ax.set(
            xlabel=f"time to copy (minutes{per_terabyte}); each dot is a node",
            ylabel="",
            xlim=(0, 1.05 * longest_minutes or 1.0),
        )
        ax.set_title("Streaming time per node")
        return ax


@dataclass(frozen=True, eq=False, repr=False)
class Disks(ExtraTable):
    """The disk usage before and after the node failure that fills another disk the most."""

    answer: MovingData = field(repr=False)
    use: DiskUse = field(repr=False)

    @property
    def _unit(self) -> str:
        return "percent" if self.answer.disk_now is not None else "percent_of_the_mean_node"

    @property
    def title(self) -> str:
        """The title, which names the failed node."""
        return f"The fullest nodes after the failure of {self.use.worst_failure}"

    def to_frame(self) -> "pd.DataFrame":
        """Return a row for each node that is left, the fullest first."""
        frame = self.use.to_frame()
        usage_before = 100 * frame["now"]
        usage_after = 100 * frame["after_the_death"]
        return pd.DataFrame(
            {"node": frame["node"], f"now_{self._unit}": usage_before, f"after_{self._unit}": usage_after}
        )

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the disk usage of each node before and after the failure."""
        ax = axes(ax)
        frame = self.to_frame()
        rank = np.arange(1, len(frame) + 1)
        usage_before, usage_after = (frame[name] for name in frame.columns[1:])
        ax.fill_between(rank, usage_before, usage_after, step="mid", color=PALETTE[1], alpha=0.35, linewidth=0)
        failure_label = plot_text(f"after {self.use.worst_failure} fails")
        ax.step(rank, usage_after, where="mid", color=PALETTE[1], label=failure_label)
        ax.step(rank, usage_before, where="mid", color=PALETTE[0], linestyle="-", label="now")
        if self.answer.disk_now is not None and 1.3 * usage_after.max() > 100:
            ax.axhline(100, color="black", linewidth=1, linestyle=":", label="full")
        unit = "disk usage (%)" if self.answer.disk_now is not None else "data per node (% of average)"
        ax.set(xlabel="nodes of the fullest region, ranked by data", ylabel=unit, title="Data after a node failure")
        ax.set_ylim(0, 1.3 * usage_after.max())
        ax.legend(loc="upper right", ncols=3)
        return ax


def _bandwidth_text(bandwidth: float) -> str:
    return f"{float(f'{bandwidth / MB:.3g}'):,g} MB/s"


@question("moving-data")
def moving_data(plan: "ClusterDescription", bandwidth: float | None) -> Result:
    """Estimate the data that moves when a node fails or joins."""
    placing = plan.design.placing
    rate = bandwidth if bandwidth is not None else plan.design.bandwidth or DEFAULT_BANDWIDTH
    _check.positive(rate, "bandwidth", " of bytes per second")
    if placing.everywhere:
        return DoesNotApply(plan, "every node holds all data, so nothing is rebalanced", "failover")
    if placing.hosted or placing.partition:
        return DoesNotApply(plan, "the provider rebalances the data", "headroom")
    if placing.successors:
        return DoesNotApply(plan, "replacement nodes start empty, so no data moves", "headroom")
    return MovingData(plan, rate)
