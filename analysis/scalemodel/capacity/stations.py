"""Servers that share a queue, and their representation in the simulator."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from .._base import check as _check
from .._base.arrays import Floats, Ints
from ..errors import InputError
from ..latency import Latency
from ..latency.data import convert_latencies
from ._kernels import simulator as kernels

MAX_SERVERS = 100_000

MAX_SLOTS = 10**8
"""Maximum total number of servers and queue slots in a simulation; each takes 8 bytes."""


@dataclass(frozen=True)
class Station:
    """Servers that share one queue: first come, first served.

    Parameters
    ----------
    service : Latency
        Time that one request keeps one server busy.
    servers : int
        How many requests are served at once: cores, threads or connections.
    queue : int, optional
        The maximum queue length; further requests are rejected. Unlimited by default.
    """

    service: Latency
    servers: int = 1
    queue: int | None = None

    def __post_init__(self) -> None:
        convert_latencies(self, "service")
        object.__setattr__(self, "servers", _check.whole(self.servers, "servers", 1, MAX_SERVERS))
        if self.queue is not None:
            object.__setattr__(self, "queue", _check.whole(self.queue, "queue", 0, 10**6))

    @property
    def capacity(self) -> float:
        """Requests per second that it can serve."""
        mean = self.service.mean()
        return self.servers / mean if mean else math.inf


def single_request_kind(service_table: int) -> kernels.Requests:
    """Return a single kind of request that goes to the only node."""
    zero = np.zeros(1, np.int64)
    one = np.ones(1, np.int64)
    return kernels.Requests(
        ends=np.ones(1),
        guide=zero,
        holders=zero[None],
        asked=one,
        needed=one,
        any_holder=zero > 0,
        service=zero + service_table,
        front=-one,
        group=zero,
    )


def initial_nodes(
    stations: Sequence[Station], speeds: Floats | None = None, network: Ints | None = None
) -> kernels.Nodes:
    """Return idle nodes."""
    servers = np.array([station.servers for station in stations])
    queue_limits = np.array([-1 if station.queue is None else station.queue for station in stations])
    if len(stations) * max(servers.max(), queue_limits.max()) > MAX_SLOTS:
        nodes_text = f"{len(stations)} nodes of {servers.max()} servers with queues up to {queue_limits.max()}"
        advice = f"give at most {MAX_SLOTS:,} servers and queue slots in total"
        raise InputError(f"{nodes_text} take too much memory: {advice}")
    free_at = np.zeros((len(stations), servers.max()))
    queue_slots = np.zeros((len(stations), max(1, queue_limits.max())))
    speeds = np.ones(len(stations)) if speeds is None else speeds
    network = np.full(len(stations), -1) if network is None else network
    return kernels.Nodes(
        servers=servers,
        free=free_at,
        room=queue_limits,
        places=queue_slots,
        speeds=speeds,
        network=network,
        busy=np.zeros(len(stations)),
    )
