"""The backlog of each queue after an outage or a jump in load, and the time that consumers need to clear it."""

import math
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from ..capacity.lag_scaling import LagScaler, ScaledOnLag, consumers_needed, scale_on_lag
from ..display import format_time
from .components import Part, System
from .network import has_one_cluster
from .regions import region_count
from .situations import TARGET_UTILISATION, consumed_rate, situations
from .state import SystemState


class CatchUp(NamedTuple):
    """The recovery of one queue.

    Attributes
    ----------
    queue, consumer : str
    after : str
        The cause of the backlog, such as "1 min without consumers".
    courses : tuple of ScaledOnLag
        The lag and the number of consumers over time, in each region that drains by itself.
    steady : str
        If the lag keeps returning, the setting that stops the oscillation.
    """

    queue: str
    consumer: str
    after: str
    courses: tuple[ScaledOnLag, ...]
    steady: str

    @property
    def course(self) -> ScaledOnLag:
        """The course of the region that drains last."""
        return max(self.courses, key=lambda course: course.drained)


def catch_ups(system: System, outage: float = 60.0) -> list[CatchUp]:
    """Return how each queue recovers from an outage of its consumers at peak, and from jumps in load.

    The jumps go from the mean load to the peak and to each event. They apply only to autoscaled consumers.

    Parameters
    ----------
    system : System
    outage : float
        Seconds for which no consumer works.
    """
    mean, *higher_loads = [situation for situation in situations(system) if not situation.lost]
    peak = next((situation for situation in higher_loads if situation.name == "the peak"), mean)
    cases = [(f"{format_time(outage)} without consumers", peak.load, peak.load, outage)]
    cases += [
        (f"a jump from the mean load to {situation.label}", mean.load, situation.load, 0.0)
        for situation in higher_loads
    ]
    return [catch_up for case in cases for catch_up in _catch_ups_after(system, *case)]


def _catch_ups_after(system: System, cause: str, load_before: float, load: float, outage: float) -> Iterator[CatchUp]:
    state = SystemState(system, load)
    state_before = SystemState(system, load_before)
    for queue in system.parts.values():
        rate = state.rate(queue.name)
        if queue.consumer is None or not rate or not state.rate(queue.consumer.to):
            continue
        consumer = system.parts[queue.consumer.to]
        if consumer.scale is None and not outage:
            continue
        scaler = consumer.scale or LagScaler(consumer.nodes, consumer.nodes)
        groups = _consumer_groups(state, queue, scaler)
        node_rate = consumed_rate(system, consumer, load)
        workers = consumer.workers
        if consumer.threads and queue.partitions and (seconds := state.handling_seconds(consumer.name)):
            readers = consumer.readers_per_node(queue.partitions, scaler.max_replicas)
            workers = min(readers, max(workers, math.ceil(queue.partitions / scaler.max_replicas)))
            node_rate = min(node_rate, workers / seconds)
        node_rate *= rate / state.rate(consumer.name)  # messages of this queue, beside other calls
        recoveries = [
            partial(
                scale_on_lag,
                group.share * rate,
                node_rate,
                before=group.share * state_before.rate(queue.name),
                outage=outage,
                workers=workers,
                partitions=group.partitions,
            )
            for group in groups
        ]
        courses = tuple(recovery(group.scaler) for recovery, group in zip(recoveries, groups, strict=True))
        stabilising_setting = ""
        if any(course.returns for course in courses):
            threshold = max(math.floor(TARGET_UTILISATION * consumer.workers), 1)
            stabilising_setting = f"scale.lag_threshold = {threshold}"
            if any(
                recovery(replace(group.scaler, lag_threshold=threshold)).returns
                for recovery, group in zip(recoveries, groups, strict=True)
            ):
                nodes = max(consumers_needed(own.share * rate, node_rate, workers, own.partitions) for own in groups)
                stabilising_setting = f"nodes = {groups[0].regions * nodes}"
        yield CatchUp(queue.name, consumer.name, cause, courses, stabilising_setting)


class _ConsumerGroup(NamedTuple):
    """Consumers that clear a backlog by themselves, with their share of the messages, in one of some regions."""

    share: float
    partitions: int | None
    scaler: LagScaler
    regions: int


def _consumer_groups(state: SystemState, queue: Part, scaler: LagScaler) -> list[_ConsumerGroup]:
    """Return the consumers of each region that receives messages. Those of a single cluster are one group."""
    assert queue.consumer is not None
    whole = [_ConsumerGroup(1.0, queue.partitions, scaler, 1)]
    if region_count(state.system) == 1 or has_one_cluster(state.system, queue):
        return whole
    [largest] = SystemState(state.system.with_nodes({queue.consumer.to: scaler.max_replicas}), state.load).placements
    network = largest.network
    regions = len(network.copies[queue.consumer.to])
    if regions == 1:
        return whole
    rates: dict[tuple[str, int | None], float] = defaultdict(float)
    for name in network.copies[queue.name]:
        if (copy := network.system.parts[name]).consumer and (rate := largest.message_rate(name)):
            rates[copy.consumer.to, copy.partitions] += rate
    groups = []
    for (name, partitions), rate in rates.items():
        nodes = network.nodes[name]
        limits = replace(scaler, max_replicas=nodes, min_replicas=min(math.ceil(scaler.min_replicas / regions), nodes))
        groups.append(_ConsumerGroup(rate / math.fsum(rates.values()), partitions, limits, regions))
    return groups
