"""The partitions of a consumer that also gets direct calls.

Partitions are dealt in turn to the threads of all nodes, or to their workers if threads have no limit. A message
holds its partition during its wait for a worker and its calls. The utilisation is that of the reader with the most
partitions.

A direct call takes any free worker, so it sees an ordinary service. A message waits for the reader of its partition,
which may be busy with earlier messages or with a direct call. This is a queue with non-preemptive priority.
"""

from dataclasses import replace
from typing import NamedTuple

import numpy as np

from .components import FULL, Call, Part
from .correlated_waits import NetworkView
from .fork_join import dealt, last_of_group, likely_counts, slowest_node
from .grid import CELLS, NEVER, NO_DELAY, ServiceTime, Transform, sums
from .losses import call_copies
from .outcomes import OVERLOADED, Outcome, cumulative, from_cumulative, no_faster_than
from .queueing import isolated_queue
from .traffic import Arrivals


class Readers(NamedTuple):
    """The workers or the threads that read a consumer's partitions.

    Attributes
    ----------
    number : int
        Readers on all nodes.
    slots : int
        Messages that one of them handles at a time. The workers of a node with more threads count as one reader.
    work : ServiceTime
        The time for which a message takes a slot.
    rates : list of (float, float)
        The messages per second of each kind of reader, with the share of all messages that such readers get.
    message_rate : float
        Messages per second of all readers.
    """

    number: int
    slots: int
    work: ServiceTime
    rates: list[tuple[float, float]]
    message_rate: float

    @property
    def utilisation(self) -> float:
        """The share of its time that the busiest reader needs for messages."""
        return max(rate for rate, _ in self.rates) * self.work.mean / self.slots

    def response(self, calls: Arrivals, handling: Transform, copies: int) -> Transform:
        """Return the transform of the time until the last copy of a message is handled, given all calls."""
        if self.utilisation >= FULL:
            return NEVER
        free_slots = self.number * self.slots - self.message_rate * self.work.mean
        direct_share = min(max(calls.rate - self.message_rate, 0.0) * self.work.mean / free_slots, 1.0)
        readers = sum(round(share * self.message_rate / rate) for rate, share in self.rates)  # those with a partition
        counts = likely_counts(readers, copies)
        responses = np.zeros((len(counts), len(NEVER)), complex)
        for rate, share in self.rates:
            queue = isolated_queue(self.slots, rate * self.work.mean, calls.batch_sizes(readers))
            is_free = (1 - queue.wait_probability) * (1 - direct_share**self.slots)
            wait = replace(queue, wait_probability=1 - is_free).wait(self.work)
            responses += [share * wait * last_of_group(queue, self.work, handling, NO_DELAY, n) for n in counts]
        if copies == 1:
            return responses.sum(axis=0)
        cdfs = np.clip([cumulative(response) for response in responses], 0.0, 1.0)
        return from_cumulative(slowest_node(readers, copies, cdfs, counts))


def message_rate(model: NetworkView, part: Part) -> float:
    """Return the messages per second that a consumer gets from its queues."""
    return sum(
        model.arrivals[queue.name].rate * share * call.share * call_copies(call, part, model.nodes[part.name])
        for queue in model.system.parts.values()
        for share, call in model.system._deliveries(queue)
        if call.to == part.name
    )


def readers_of(model: NetworkView, part: Part) -> dict[str, Readers]:
    """Return the "workers" and any "threads" that read partitions beside direct calls; nothing for other parts."""
    nodes = model.nodes[part.name]
    if part.name not in model.partitions or model.system._is_consumer(part.name) or not nodes:
        return {}
    rate = message_rate(model, part)
    partitions = model.partitions[part.name]
    shares = part.dealt_shares(partitions, nodes)

    def dealt_to(number: int, slots: int, work: ServiceTime) -> Readers:
        rates = [(rate * size / shares, size * count / shares) for size, count in dealt(shares, number)]
        return Readers(number, slots, work, rates, rate)

    per_node = part.readers_per_node(partitions, nodes)
    groups = (nodes, part.workers) if per_node > part.workers else (nodes * per_node, 1)
    readers = {"workers": dealt_to(*groups, model.occupied(part))}
    if part.threads:
        readers["threads"] = dealt_to(nodes * per_node, 1, model.handling_time(part))
    return {resource: own for resource, own in readers.items() if own.utilisation}


def after_partition(model: NetworkView, delivery: Call) -> Outcome:
    """Return the outcome of a delivery, which is no faster than a direct call, nor than its reader allows."""
    outcome = model.call(delivery)
    part = model.system.parts[delivery.to]
    if not (readers := readers_of(model, part)):
        return outcome
    response = max(readers.values(), key=lambda own: own.utilisation).response(
        model.arrivals[part.name],
        model.handling_time(part).transform,
        call_copies(delivery, part, model.nodes[part.name]),
    )
    if not response.any() or not outcome.served.any():
        return OVERLOADED
    in_partition = Outcome(response).with_timeout(part.timeout, model.width / CELLS)
    in_partition = in_partition.with_retries(part.attempts, part.budget).with_probability(delivery.share)
    failures = [own.failed for own in (outcome, in_partition) if own.failed is not None]
    failed = max(failures, key=lambda own: sums(own)[0], default=None)
    return Outcome(no_faster_than(outcome, in_partition).served, failed)
