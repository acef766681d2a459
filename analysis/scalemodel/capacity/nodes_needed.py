"""The number of nodes that a load needs, found by evaluating clusters of different sizes."""

import math
from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from ..display import Shown, format_count, format_time
from ..errors import InputError
from ..latency.data import LatencyLike, latency_of
from ..workload import Workload
from ..workload.model import popularity_of
from .cluster import Cluster, Loaded
from .uneven_nodes import KeyLoads, Layout, Lost

MOST_TIMES = 10
"""The search stops at this multiple of the nodes needed with perfect balance."""


def fewest_enough(sizes: Sequence[int], enough: Callable[[int], bool], likely: float) -> int | None:
    """Return the first sufficient size of an increasing sequence, or None. All larger sizes must be sufficient too.

    The search takes growing steps from the likely size until it brackets the result, then bisects.
    """
    if not sizes:
        return None
    if sizes[-1] > _check.MAX_INTEGER // 2:
        raise InputError(f"{sizes[0]:.3g} nodes would be needed: give a lower load, less data or larger nodes")
    probe = min(bisect_left(sizes, likely), len(sizes) - 1)
    low = -1
    high = len(sizes)
    step = max(1, probe // 8)
    while low < probe < high:
        if enough(sizes[probe]):
            high = probe
            probe = max(probe - step, low + 1)
        else:
            low = probe
            probe = min(probe + step, high - 1)
        if low >= 0 and high < len(sizes):
            break
        step *= 2
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (low, middle) if enough(sizes[middle]) else (middle, high)
    return sizes[high] if high < len(sizes) else None


@dataclass(frozen=True, eq=False)
class NodesNeeded(Shown):
    """The fewest nodes that serve a load.

    Attributes
    ----------
    nodes : int or None
        None if the load is infeasible at any node count.
    even : int
        The nodes needed with perfect balance and the same failure.
    loaded : Loaded
        The cluster under load, with any given zone or node down. If the load is infeasible, the cluster has `even`
        nodes.
    may : float
        The limit per node in operations per second.
    p99 : float, optional
        The p99 target for reads and writes, in seconds.
    busy : int, optional
        The nodes needed without the `p99` target.
    """

    nodes: int | None
    even: int
    loaded: Loaded = field(repr=False)
    may: float
    p99: float | None = None
    busy: int | None = None

    @property
    def title(self) -> str:
        """The number of nodes and its load, or what to change if the load is infeasible."""
        loaded = self.loaded
        load_text = f"{format_count(loaded.rate)} requests/s{f' with one {loaded.lost} down' if loaded.lost else ''}"
        if self.nodes is not None:
            nodes_without_p99 = self.busy or self.nodes
            count_notes = [f"{nodes_without_p99:,} without the p99 target"] if nodes_without_p99 < self.nodes else []
            count_notes += [f"{self.even:,} with perfect balance"] if self.even < nodes_without_p99 else []
            noun = "nodes" if self.nodes > 1 else "node"
            title = f"{self.nodes:,} {noun} for {load_text}"
            if count_notes:
                title += f" ({', '.join(count_notes)})"
            return title
        if self.p99 is not None and not _meets_p99(replace(loaded, rate=loaded.rate * 1e-9), self.p99):
            reason = f"even idle nodes miss the p99 target of {format_time(self.p99)}"
            return (
                f"No number of nodes is enough for {load_text}: {reason}; relax the target or wait for fewer replicas"
            )
        key_load_text = f"{loaded.profile.hottest * loaded.rate:,.0f} operations/s on each of its replicas"
        cause = f"the hottest key needs {key_load_text}, and the limit per node is {self.may:,.0f}"
        return f"No number of nodes is enough for {load_text}: {cause}; cache it, split it, or wait for fewer replicas"

    def to_frame(self) -> pd.DataFrame:
        """Return the load of the mean node, the busiest node and the hottest key alone."""
        return self.loaded.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the utilisation of the mean node, the busiest node and the hottest key alone."""
        return self.loaded.plot(ax, self.may / self.loaded.cluster.capacity)


def nodes_for(
    workload: Workload,
    replicas: int = 3,
    consistency: str | int | tuple[int, int] = "quorum",
    *,
    capacity: float,
    zones: int = 1,
    utilisation: float = 0.7,
    p99: float | None = None,
    answer: LatencyLike | None = None,
    lose: Lost | None = None,
    tokens: float = math.inf,
    cached: int = 0,
) -> NodesNeeded:
    """Find the fewest nodes that serve a workload at its peak.

    A read is one operation on each replica that it waits for, and a write is one on every replica. Hot keys make their
    nodes busier than others, and this imbalance is computed for each number of nodes.

    Parameters
    ----------
    workload : Workload
    replicas : int
        Replicas per key, spread over the zones as evenly as possible.
    consistency : "one", "quorum", "all", int or pair of int
        The number of replicas that reads and writes wait for.
    capacity : float
        Operations per second per node.
    zones : int
    utilisation : float
        The highest allowed utilisation of the busiest node.
    p99 : float, optional
        The p99 target for reads and writes, in seconds.
    answer : Latency, optional
        The response time of one replica without queueing; required with `p99`.
    lose : {"node", "zone"}, optional
        The failure to tolerate: one node or one zone.
    tokens : float
        Virtual nodes (tokens) per node on a ring. Infinity gives every node its fair share of the keys.
    cached : int
        The number of hottest keys that are read from a cache in front. Their writes still reach the nodes.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> orders = Workload(100_000, read_fraction=0.7, popularity=Zipf(400_000_000, 0.99))
    >>> print(nodes_for(orders, capacity=15_000, zones=3, lose="zone").title)
    51 nodes for 100k requests/s with one zone down (30 with perfect balance)
    """
    answer = None if answer is None else latency_of(answer, "answer")
    replicas = _check.whole(replicas, "replicas", 1, 1000)
    zones = _check.whole(zones, "zones", 1, 1000)
    capacity = _check.positive(capacity, "capacity")
    utilisation = _check.positive(_check.share(utilisation, "utilisation"), "utilisation")
    if p99 is not None and answer is None:
        raise InputError(
            "p99 needs the latency of one replica: give answer=, such as from_percentiles({0.5: 0.8e-3, 0.99: 9e-3})"
        )
    if lose is not None:
        _check.one_of(lose, "lose", ("node", "zone"))
    if lose == "zone" and zones == 1:
        raise InputError("tolerating a zone failure needs more than one zone: give zones=")
    reads, writes = _quorums(consistency, replicas)
    keys = KeyLoads.of(popularity_of(workload), workload.read_fraction).cached(_check.whole(cached, "cached", 0))
    rate = workload.load.peak()
    node_limit = utilisation * capacity
    max_utilisation = 1.0001 * utilisation  # loads are sampled, so an exact fit can be slightly above the limit

    @cache
    def loaded_cluster(nodes: int) -> Loaded:
        nodes_per_zone, remainder = divmod(nodes, zones)
        layout = Layout(tuple(nodes_per_zone + (i < remainder) for i in range(zones)), replicas, zones > 1, tokens)
        return Cluster(layout, reads, writes, capacity, answer, answer).under(keys, rate, lose)

    def is_sufficient(nodes: int) -> bool:
        loaded = loaded_cluster(nodes)
        if loaded.utilisation.median > max_utilisation:
            return False
        return p99 is None or _meets_p99(loaded, p99)

    operation_rate = rate * float(keys.counts @ (keys.reads * reads + keys.writes * replicas))
    min_nodes = -(-max(replicas + (lose == "node"), zones) // zones) * zones
    sizes = range(min_nodes, MOST_TIMES * max(math.ceil(operation_rate / node_limit), min_nodes) + zones, zones)
    balanced_nodes = (
        fewest_enough(
            sizes, lambda n: loaded_cluster(n).mean_utilisation <= max_utilisation, operation_rate / node_limit
        )
        or min_nodes
    )
    profile = loaded_cluster(balanced_nodes).profile
    spare_per_request = node_limit / rate - profile.hottest if rate else math.inf
    estimated_nodes = (
        math.inf if spare_per_request <= 0 else profile.total / spare_per_request * balanced_nodes / profile.up
    )
    needed_nodes = (
        None
        if spare_per_request <= 0
        else fewest_enough(sizes[sizes.index(balanced_nodes) :], is_sufficient, estimated_nodes)
    )
    nodes_without_p99 = None
    if needed_nodes and p99 is not None:
        nodes_without_p99 = fewest_enough(
            range(balanced_nodes, needed_nodes + 1, zones),
            lambda n: loaded_cluster(n).utilisation.median <= max_utilisation,
            estimated_nodes,
        )
    return NodesNeeded(
        nodes=needed_nodes,
        even=balanced_nodes,
        loaded=loaded_cluster(needed_nodes or balanced_nodes),
        may=node_limit,
        p99=p99,
        busy=nodes_without_p99,
    )


def _meets_p99(loaded: Loaded, p99: float) -> bool:
    """Return whether both reads and writes meet the p99 target."""
    return all(latency is None or latency.sf(p99) <= 0.01 for latency in (loaded.reads, loaded.writes))


def _quorums(consistency: Any, replicas: int) -> tuple[int, int]:
    """Return how many replicas a read and a write wait for."""
    replicas_by_level = {"one": 1, "quorum": replicas // 2 + 1, "all": replicas}
    if isinstance(consistency, str):
        _check.one_of(consistency.lower(), "consistency", tuple(replicas_by_level))
        return replicas_by_level[consistency.lower()], replicas_by_level[consistency.lower()]
    reads, writes = consistency if isinstance(consistency, tuple | list) else (consistency, consistency)
    return _check.whole(reads, "reads", 1, replicas), _check.whole(writes, "writes", 1, replicas)
