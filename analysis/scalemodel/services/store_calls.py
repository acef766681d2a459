"""The calls to a store with its own rules. Its model knows only their rate, so parallel calls need a queue as well."""

import math
from typing import Protocol, runtime_checkable

from ..latency import Latency
from .call_mix import own_store_latency
from .components import Level, Part, QuickRules, StoreResponse
from .traffic import Arrivals

IDLE_RATE = 1e-6
"""Calls per second that cause no wait."""


@runtime_checkable
class BurstableRules(Protocol):
    """The rules of a store whose nodes may work faster for a short time than they can sustain."""

    def burst_utilisation(self, reads: float, writes: float, lost: tuple[Level, ...]) -> float:
        """Return the utilisation without the limit on the sustained speed."""


def store_response(store: Part, calls: Arrivals, lost: tuple[Level, ...]) -> StoreResponse:
    """Return the utilisation and the latencies of a store."""
    assert store.rules is not None
    return store.rules.under(calls.rate - calls.writes, calls.writes, lost)


def store_use(store: Part, calls: Arrivals, lost: tuple[Level, ...]) -> tuple[float, str]:
    """Return the utilisation of a store, and the resource that has it."""
    if isinstance(store.rules, QuickRules):
        return store.rules.busiest(calls.rate - calls.writes, calls.writes, lost)
    response = store_response(store, calls, lost)
    return response.utilisation, response.resource


def store_latency(
    store: Part, calls: Arrivals, lost: tuple[Level, ...], own_latency: Latency | None, *, write: bool
) -> Latency | None:
    """Return the latency of a single call, which may state its own; None if it is not served."""
    response = store_response(store, calls, lost)
    latency = response.writes if write else response.reads
    if latency is None or own_latency is None:
        return latency
    return own_store_latency(store, own_latency, latency, lost, write=write)


def as_workers(
    store: Part, calls: Arrivals, lost: tuple[Level, ...], own_latency: Latency | None = None, *, write: bool = False
) -> Part | None:
    """Return a plain component in which the parallel calls of a store wait for each other.

    It saturates at the same rate as the store, with as many nodes as that takes. So a single primary is one node. Its
    latency is that of the idle store. The result is None if all calls are single, if the capacity of a node is
    unknown, or if a provider runs the store, which rejects calls instead of queueing them.
    """
    if store.rules is None or store.kind != "store" or store.hosted or store.capacity is None:
        return None
    if max(calls.batches, default=1) == 1 or not store.latency.mean():
        return None
    if isinstance(store.rules, BurstableRules):
        utilisation = store.rules.burst_utilisation(calls.rate - calls.writes, calls.writes, lost)
    else:
        utilisation = store_use(store, calls, lost)[0]
    idle_calls = Arrivals(rate=IDLE_RATE, writes=IDLE_RATE * write)
    latency = store_latency(store, idle_calls, lost, own_latency, write=write)
    if latency is None or not 0 < utilisation < math.inf:
        return None
    max_rate = calls.rate / utilisation
    nodes = min(max(round(max_rate / store.node_rate), 1), store.nodes)
    workers = max(round(max_rate / nodes * store.latency.mean()), 1)
    return Part(store.name, "store", nodes=nodes, latency=latency, workers=workers, capacity=max_rate / nodes)
