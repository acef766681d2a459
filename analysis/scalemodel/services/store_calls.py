"""The calls to a store with its own rules. Its model knows only their rate, so the network gives it a queue.

That queue has `capacity × latency` workers.
"""

import math

from ..latency import Latency
from .call_mix import own_store_latency
from .components import IDLE_RATE, Call, ClusterRules, Level, Part
from .traffic import Arrivals

RATE_DIGITS = 8
"""The rate at which a store saturates is rounded, so that the same mix of calls at another load has the same queue."""


def store_use(store: Part, calls: Arrivals, lost: tuple[Level, ...]) -> tuple[float, str]:
    """Return the utilisation of a store, and the resource that has it."""
    if isinstance(store.rules, ClusterRules):
        return store.rules.busiest(calls.rate - calls.writes, calls.writes, lost)
    assert store.rules is not None
    response = store.rules.under(calls.rate - calls.writes, calls.writes, lost)
    return response.utilisation, response.resource


def store_latency(
    store: Part, calls: Arrivals, lost: tuple[Level, ...], call: Call, load_share: float = 1.0
) -> Latency | None:
    """Return the latency of a single call among a share of the calls, which arrive at random; None if not served."""
    rules = store.rules
    assert rules is not None
    if call._region and isinstance(rules, ClusterRules):
        rules = rules.called_from(call._region)
    reads, writes = load_share * (calls.rate - calls.writes), load_share * calls.writes
    if not load_share:
        reads, writes = IDLE_RATE * (not call.write), IDLE_RATE * call.write
    response = rules.under(reads, writes, lost)
    latency = response.writes if call.write else response.reads
    if latency is None or call.latency is None:
        return latency
    return own_store_latency(store, call.latency, latency, lost, write=call.write)


def as_workers(store: Part, calls: Arrivals, lost: tuple[Level, ...]) -> Part | None:
    """Return the plain component in which the calls of a store wait for each other.

    It saturates at the same rate as the store, with as many nodes as that takes. So a single primary is one node. The
    result is None if the capacity of a node is unknown, or if a provider runs the store, which rejects calls instead
    of queueing them.
    """
    if store.rules is None or store.kind != "store" or store.hosted or store.capacity is None:
        return None
    if not calls.rate or not store.latency.mean():
        return None
    if isinstance(store.rules, ClusterRules):
        utilisation = store.rules.burst_utilisation(calls.rate - calls.writes, calls.writes, lost)
    else:
        utilisation = store_use(store, calls, lost)[0]
    if not 0 < utilisation < math.inf:
        return None
    max_rate = float(f"{calls.rate / utilisation:.{RATE_DIGITS}g}")
    nodes = min(max(round(max_rate / store.node_rate), 1), store.nodes)
    workers = max(round(max_rate / nodes * store.latency.mean()), 1)
    return Part(store.name, "store", nodes=nodes, latency=store.latency, workers=workers, capacity=max_rate / nodes)
