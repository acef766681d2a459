"""A simulated cluster: each key on some of the nodes, a queue at each node, and requests that wait for a quorum."""

import math
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Executor
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from .._base import check as _check
from .._base.arrays import Floats, Ints
from .._base.labels import in_one_order, in_order_of
from ..display import format_count
from ..errors import InputError
from ..latency import Latency
from ..latency.data import LatencyLike, convert_latencies, is_from_scipy, latency_of
from ..latency.draws import quantile_tables
from ._kernels import simulator as kernels
from .arrivals import Arrivals, Source
from .simulated import Simulated
from .simulated_run import Run, Step, simulated
from .stations import Station, initial_nodes

MAX_NODES = 100_000

MAX_PARTS = 32
"""Maximum number of operations, which are reported separately; each takes 8 MiB."""

GUIDE_TABLE_SIZE = 4096
"""Size of the guide table that speeds up sampling the kind of a request."""


@dataclass(frozen=True)
class Operation:
    """How one kind of request is served, such as reads.

    Parameters
    ----------
    share : float
        The relative share of all requests.
    ask : int, optional
        The number of the key's replicas that the request is sent to; all by default.
    wait_for : int
        The number of replicas that must respond.
    hit_ratio : float or array of float, shape (classes,)
        The hit ratio of a cache in front, overall or for each key class.
    service : Latency, optional
        The service time on a node; by default, the node's own service time.
    anyone : bool
        Whether the request goes to any of the replicas, or to those listed first.
    """

    share: float = 1.0
    ask: int | None = None
    wait_for: int = 1
    hit_ratio: ArrayLike = 0.0
    service: Latency | None = None
    anyone: bool = True

    def __post_init__(self) -> None:
        convert_latencies(self, "service")
        _check.number(self.share, "the share of an operation")
        if self.ask is not None:
            _check.whole(self.ask, "ask", 1)
        _check.whole(self.wait_for, "wait_for", 1)
        _check.shares(self.hit_ratio, "hit_ratio")

    def asked(self, name: str, replicas: int) -> tuple[int, bool]:
        """Return the number of replicas that a request is sent to, and whether any replicas may be chosen."""
        ask = replicas if self.ask is None else _check.whole(self.ask, f"ask of {name}", 1, replicas)
        if self.wait_for > ask:
            raise InputError(
                f"{name} waits for {self.wait_for} responses from only {ask} nodes: raise ask or lower wait_for"
            )
        return ask, self.anyone and ask < replicas


def simulate_cluster(
    arrivals: Arrivals,
    node: Station,
    holders: ArrayLike,
    operations: Mapping[str, Operation],
    duration: float | None = None,
    *,
    shares: ArrayLike | None = None,
    speeds: ArrayLike | None = None,
    network: Latency | Sequence[Latency] | None = None,
    cache: LatencyLike | None = None,
    timeout: float = math.inf,
    abandon: bool = True,
    seeds: int | Iterable[int] = 1,
    executor: Executor | None = None,
    progress: bool = True,
) -> Simulated:
    """Simulate a replicated store with a queue at each node and requests that wait for a quorum.

    Keys are grouped into classes. A class is a set of keys on the same nodes, or a single hot key.

    Parameters
    ----------
    arrivals : float, Latency, Load, Trace or array
        All requests of the cluster, as for `simulate`.
    node : Station
        The servers and the queue that each node has.
    holders : array of int, shape (classes, replicas)
        The nodes that hold each key class, numbered from 0.
    operations : mapping of str to Operation
        The kinds of request, such as reads and writes.
    shares : array of float, shape (classes,), optional
        The relative popularity of each key class; equal by default.
    speeds : array of float, shape (nodes,), optional
        The speed of each node relative to `node`; 1 by default.
    network : Latency or sequence of Latency, optional
        Round trip to the nodes, or to each of them.
    cache : Latency, optional
        The cache lookup time for operations that have a hit ratio; zero by default.
    duration, timeout, abandon, seeds, executor, progress
        As for `simulate`.

    Returns
    -------
    Simulated
        With the utilisation of each node, and the operations as `parts`.

    Examples
    --------
    Each pair of neighbours among four nodes holds a quarter of the keys. Reads go to one replica, and writes wait for
    both:

    >>> from scalemodel.latency import Exponential
    >>> from scalemodel.units import ms
    >>> store = simulate_cluster(
    ...     2000, Station(Exponential(1 * ms)), [[0, 1], [1, 2], [2, 3], [3, 0]],
    ...     {"read": Operation(0.8, ask=1), "write": Operation(0.2, wait_for=2)},
    ... )
    >>> store.utilisation.round(1)
    array([0.6, 0.6, 0.6, 0.6])
    >>> store.parts["read"].mean()[1] < store.parts["write"].mean()[1]
    True
    """
    cache = None if cache is None else latency_of(cache, "cache")
    source = Source.of(arrivals, duration)
    holders, shares = in_one_order(holders=holders, shares=shares).values()
    network = in_order_of(speeds, network, "network")
    holder_table, node_speeds = _checked_holders_and_speeds(holders, speeds)
    weights = np.ones(len(holder_table)) if shares is None else _check.amounts(shares, "shares")
    if len(weights) != len(holder_table) or not weights.any():
        raise InputError(
            f"each of the {len(holder_table)} key classes needs one share, and the shares must not all be 0"
        )
    network = latency_of(network, "network") if is_from_scipy(network) else network
    round_trips = [network] * len(node_speeds) if network is None or isinstance(network, Latency) else list(network)
    round_trips = [latency_of(trip, "network") if is_from_scipy(trip) else trip for trip in round_trips]
    if len(round_trips) != len(node_speeds):
        raise InputError(
            f"network must have one round trip for each of the {len(node_speeds)} nodes (got {len(round_trips)})"
        )

    table_indices: dict[Latency | None, int] = {None: -1}

    def table_index(latency: Latency | None) -> int:
        return table_indices.setdefault(latency, len(table_indices) - 1)

    kinds: list[_RequestKind] = []
    for group, (name, operation) in enumerate(operations.items()):
        sent_to, any_replica = operation.asked(name, holder_table.shape[1])
        service_table = table_index(operation.service or node.service)
        cache_table = table_index(cache)
        hit_ratios = np.broadcast_to(_check.shares(operation.hit_ratio, f"hit_ratio of {name}"), len(holder_table))
        lookup_table = cache_table if hit_ratios.any() else -1
        for i, (weight, hit_ratio) in enumerate(zip(operation.share * weights, hit_ratios, strict=True)):
            kinds.append(
                _RequestKind(
                    share=weight * (1 - hit_ratio),
                    key_class=i,
                    sent_to=sent_to,
                    wait_for=operation.wait_for,
                    any_replica=any_replica,
                    service_table=service_table,
                    cache_table=lookup_table,
                    group=group,
                )
            )
            if hit_ratio:
                kinds.append(
                    _RequestKind(
                        share=weight * hit_ratio,
                        key_class=i,
                        sent_to=0,
                        wait_for=0,
                        any_replica=False,
                        service_table=service_table,
                        cache_table=lookup_table,
                        group=group,
                    )
                )
    if not kinds or len(operations) > MAX_PARTS:
        raise InputError(f"there must be 1 to {MAX_PARTS} operations (got {len(operations)})")
    requests = _kernel_requests(kinds, holder_table)
    idle_nodes = initial_nodes(
        [node] * len(node_speeds), node_speeds, np.array([table_index(trip) for trip in round_trips])
    )
    latencies = [latency for latency in table_indices if latency is not None]
    timeout = _check.duration(timeout, "timeout", may_be_zero=False, may_be_infinite=True)
    if source.steady and node.queue is None and not (abandon and timeout < math.inf):
        _refuse_overload(source.rate, requests, idle_nodes, np.array([latency.mean() for latency in latencies]))
    run = Run(
        source=source,
        steps=(Step(requests, idle_nodes),),
        tables=quantile_tables(tuple(latencies)),
        timeout=timeout,
        abandon=abandon,
        groups=tuple(operations),
    )
    return simulated(run, f"{len(node_speeds)} nodes", seeds, executor, progress)


class _RequestKind(NamedTuple):
    """The requests of one operation for one key class. Cache hits reach no node."""

    share: float
    key_class: int
    sent_to: int
    wait_for: int
    any_replica: bool
    service_table: int
    cache_table: int
    group: int


def _checked_holders_and_speeds(holders: ArrayLike, speeds: ArrayLike | None) -> tuple[Ints, Floats]:
    """Return the nodes of each class, and the speed of each node."""
    holder_table = _check.integers(holders, "holders", MAX_NODES)
    if holder_table.ndim != 2 or not holder_table.size or (np.diff(np.sort(holder_table, axis=1), axis=1) == 0).any():
        raise InputError("holders must be a table with one row of distinct nodes per key class")
    node_speeds = np.ones(holder_table.max() + 1) if speeds is None else _check.amounts(speeds, "speeds")
    if len(node_speeds) <= holder_table.max() or not node_speeds.all():
        raise InputError(
            f"speeds must have a value above 0 for every node up to node {holder_table.max()} "
            f"(got {len(node_speeds)} values)"
        )
    return holder_table, node_speeds


def _kernel_requests(kinds: Sequence[_RequestKind], holder_table: Ints) -> kernels.Requests:
    """Return the kinds of request as the arrays that the kernel samples from."""
    share, key_class, sent_to, wait_for, any_replica, service, cache, group = map(np.array, zip(*kinds, strict=True))
    cumulative_shares = np.cumsum(share) / share.sum()
    cumulative_shares[np.flatnonzero(share)[-1] :] = 1.0
    guide = np.searchsorted(cumulative_shares, np.arange(GUIDE_TABLE_SIZE) / GUIDE_TABLE_SIZE, "right")
    return kernels.Requests(
        ends=cumulative_shares,
        guide=guide,
        holders=holder_table[key_class],
        asked=sent_to,
        needed=wait_for,
        any_holder=any_replica,
        service=service,
        front=cache,
        group=group,
    )


def _refuse_overload(rate: float, requests: kernels.Requests, nodes: kernels.Nodes, mean_service_times: Floats) -> None:
    """Reject a load that overloads any node."""
    shares = np.diff(requests.ends, prepend=0.0)
    replica_index = np.arange(requests.holders.shape[1])
    first_replicas = (replica_index < requests.asked[:, None]).astype(np.float64)
    send_probability = np.where(
        requests.any_holder[:, None], requests.asked[:, None] / len(replica_index), first_replicas
    )
    work = (shares * mean_service_times[requests.service])[:, None] * send_probability
    utilisation = (
        rate * np.bincount(requests.holders.ravel(), work.ravel(), len(nodes.speeds)) / nodes.speeds / nodes.servers
    )
    if utilisation.max() >= 1:
        raise InputError(
            f"node {utilisation.argmax()} would run at {utilisation.max():.3g} times its capacity: give at most "
            f"{format_count(rate / utilisation.max())} requests/s, limit the queue, or use ConstantLoad(rate) with a "
            "duration to see the queue grow"
        )
