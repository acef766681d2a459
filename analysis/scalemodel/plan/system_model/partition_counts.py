"""The partitions to suggest for a log that needs more. Their number cannot be lowered again, so it has a margin."""

import math
from collections.abc import Iterator

from ..._planner.checks import holds, without_cost
from ...services.components import Part, System
from ...services.losses import nodes_left
from .measurements import MeasuredSystem
from .sizes import partitions_of, with_sizes

PARTITION_MARGIN = 1.5
"""The multiple of the needed partitions that leaves room for more consumers."""

MAX_PARTITION_FACTOR = 3
MAX_COUNTS_TRIED = 24
"""Limits of the multiples of the consumer's nodes that are tried."""


def roomy_partition_count(model: MeasuredSystem, queue: Part) -> int | None:
    """Return an even count above the partitions of a queue that meets the targets, and makes no consumer busier."""
    assert queue.consumer is not None
    consumer = queue.consumer.to
    situations = [situation for situation in model.demand.situations if situation.binding]

    def highest_use(measured: MeasuredSystem) -> float:
        return max(measured.utilisation(consumer, situation) for situation in situations)

    for count in _even_counts(model.system, queue):
        changed = MeasuredSystem(with_sizes(model.system, {partitions_of(queue): count}))
        if highest_use(changed) <= highest_use(model) * (1 + 1e-9) and holds(changed, without_cost(changed)):
            return None if count == queue.partitions else count
    return None


def _even_counts(system: System, queue: Part) -> Iterator[int]:
    """Yield counts above the partitions of a queue that its consumer shares evenly, the preferred ones first.

    These are multiples of its nodes, and then a multiple of the workers that are left after the tolerated failure.
    Counts without a margin come last. A larger count can fail, because some workers read one partition more.
    """
    assert queue.consumer is not None
    assert queue.partitions is not None
    consumer = system.parts[queue.consumer.to]
    nodes = consumer.nodes if consumer.scale is None else consumer.scale.max_replicas
    surviving_nodes = nodes_left(consumer, system.tolerate) if consumer.scale is None else nodes
    workers = max(surviving_nodes, 1) * consumer.workers
    for min_count in (PARTITION_MARGIN * queue.partitions, queue.partitions):
        multiples = range(nodes * math.ceil(min_count / nodes), MAX_PARTITION_FACTOR * queue.partitions + nodes, nodes)
        yield from multiples[:MAX_COUNTS_TRIED]
        if (count := workers * math.ceil(min_count / workers)) <= MAX_PARTITION_FACTOR * queue.partitions:
            yield count
