"""The replay of the writes that Cassandra's nodes missed while they were down. Until it ends, they hold stale data."""

from ...._base.arrays import Bools
from ....stores import store_of
from ....workload import Workload
from ...cluster_model.design.design import Design
from ...cluster_model.design.failures import Loss
from ...cluster_model.state.resources import sent_bytes

HINT_STREAMS = 2
"""The returning nodes that a sender serves at once: the default of `max_hints_delivery_threads`."""

HINT_OVERHEAD = 70
"""The bytes of a hint besides its row, as measured."""


def replay_per_outage(design: Design, workload: Workload, lost: str) -> float | None:
    """Return the least seconds of replay per second without a "node", "zone" or "region"; None if that is unknown.

    It holds for the mean load. Each stream gets the store's throttle divided by the number of other nodes, so more
    nodes do not shorten the replay of a zone.
    """
    throttle = store_of(design.placing.system).hint_throttle
    size = sent_bytes(design, workload)
    if throttle is None or size is None:
        return None
    tables = design.tables
    written_bytes = workload.write_rate * (size + HINT_OVERHEAD)

    def replay(is_down: Bools) -> float:
        has_lost_member = is_down[tables.shards.members].any(axis=1, keepdims=True)
        senders = int((tables.on_nodes(has_lost_member & tables.there)[~is_down] > 0).sum())
        streams = senders * min(HINT_STREAMS, int(is_down.sum()))
        missed_bytes = written_bytes * float(tables.held[is_down].sum())
        return missed_bytes * (design.nodes - 1) / (streams * throttle) if streams else 0.0

    return max(map(replay, Loss(lost).of(tables))) or None
