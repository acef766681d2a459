"""The layout of replicas on the nodes of a cluster, and the load imbalance that hot keys cause.

Hot keys land on random nodes. They are therefore placed many times, with fixed random numbers, and results are medians
over these placements with an interval.
"""

import math
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

import numpy as np

from .._base import check as _check
from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats, Ints
from ..errors import InputError
from ..streams import stream
from ..workload.popularity import PopularityLike, as_popularity

PLACEMENTS = 400
"""The number of hot key placements. It gives the busiest node's median load a standard error of about 1%."""

PLACED_HOT_KEYS = 32
"""The number of hot keys placed individually. The load of all other keys is modelled as normally distributed."""

MAX_NODES = 50_000
"""Maximum number of nodes. Every placement stores every node, so memory is the limit."""

Lost = Literal["node", "zone"]


class KeyLoads(NamedTuple):
    """Groups of keys: their sizes, and the share of all requests that reads or writes each key at the nodes."""

    counts: Floats
    reads: Floats
    writes: Floats

    @classmethod
    def of(cls, law: PopularityLike, read_fraction: float) -> KeyLoads:
        """Return the loads of the keys of a distribution when every read goes to the nodes."""
        read_fraction = _check.share(read_fraction, "read_fraction")
        groups = as_popularity(law, "law").groups()
        p = groups.probabilities
        return cls(groups.counts.astype(float), read_fraction * p, (1 - read_fraction) * p)

    def cached(self, keys: int) -> KeyLoads:
        """Return the loads when a cache in front serves the reads of the given number of hottest keys."""
        uncached_share = np.clip((np.cumsum(self.counts) - keys) / self.counts, 0, 1)  # of each group
        return self._replace(reads=self.reads * uncached_share)


class Quorum(NamedTuple):
    """Replicas that a read is sent to, and the responses that reads and writes wait for; writes go to all."""

    asked: int
    """The number of replicas that a read is sent to."""
    reads: int
    writes: int


@dataclass(frozen=True)
class Layout:
    """The placement of the replicas of a key.

    Attributes
    ----------
    zones : tuple of int
        Nodes in each zone.
    copies : int
        Replicas per key.
    apart : bool
        Whether replicas are spread evenly over the zones, such as 2-2-1 for five replicas in three zones.
    tokens : float
        Virtual nodes (tokens) per node on the ring. Infinity gives every node its fair share of the keys.
    grouped : bool
        Whether all keys of a shard have their replicas on the same nodes. Otherwise, any nodes can share a key.
    primary : bool
        Whether reads go to the first replica that is up, rather than to any replica.
    """

    zones: tuple[int, ...]
    copies: int
    apart: bool = True
    tokens: float = math.inf
    grouped: bool = False
    primary: bool = False

    def __post_init__(self) -> None:
        min_zone_size = int(self.apart and not self.grouped)
        zones = tuple(_check.whole(n, "a zone's number of nodes", min_zone_size) for n in self.zones)
        object.__setattr__(self, "zones", zones)
        _check.whole(self.copies, "copies", 1)
        if self.nodes > MAX_NODES:
            advice = "give a lower rate or a higher capacity per node"
            raise InputError(f"{self.nodes:,} nodes exceed the model's limit of {MAX_NODES:,}: {advice}")
        if not self.tokens > 0:
            raise InputError(f"tokens, the number of virtual nodes per node, must be above 0 (got {self.tokens})")
        if self.copies > self.nodes:
            raise InputError(
                f"{self.copies} replicas do not fit on {self.nodes} nodes: give more nodes or fewer replicas"
            )
        if self.grouped and self.nodes % self.copies:
            raise InputError(
                f"the number of nodes must be a multiple of the {self.copies} replicas per shard (got {self.nodes})"
            )

    @property
    def nodes(self) -> int:
        """The total number of nodes."""
        return sum(self.zones)

    @property
    def zone_of(self) -> Ints:
        """The zone of each node.

        The nodes of a shard are in different zones, as are the first nodes of several shards.
        """
        if not self.grouped:
            return np.repeat(np.arange(len(self.zones)), self.zones)
        shard, position = np.divmod(np.arange(self.nodes), self.copies)
        return (shard + position) % len(self.zones)

    @property
    def points(self) -> float:
        """The number of tokens over which a node's share averages out. Without zones, replicas go to the next nodes."""
        return self.tokens if self.apart else self.tokens * self.copies

    @property
    def in_zones(self) -> Floats:
        """Replicas of a key in each zone if `apart` is set: assigned round-robin, up to each zone's number of nodes."""
        replicas = np.zeros(len(self.zones))
        while (unplaced := self.copies - replicas.sum()) > 1e-9:
            has_room = replicas < self.zones
            replicas += has_room * min(unplaced / has_room.sum(), 1.0)
        return replicas

    @property
    def due(self) -> Floats:
        """Each node's fair share of all replicas, ``float64[nodes]``."""
        if self.grouped or not self.apart:
            return np.full(self.nodes, 1 / self.nodes)
        return np.repeat(self.in_zones / self.copies / self.zones, self.zones)

    @property
    def fullest(self) -> float:
        """The share of all replicas on the fullest node, as the median over random token assignments."""
        node_shares = self.due * _random_draws(self.nodes, self.points)[0]
        return float(np.median(node_shares.max(axis=1) / node_shares.sum(axis=1)))

    @property
    def lost_with_zone(self) -> Floats:
        """Probability that a key loses 0, 1, 2, … replicas when the first zone fails."""
        probabilities = np.zeros(self.copies + 1)
        n = self.copies
        if self.grouped:
            lost_per_shard = (self.zone_of == 0).reshape(-1, n).sum(axis=1)
            probabilities += np.bincount(lost_per_shard, minlength=n + 1) / len(lost_per_shard)
        elif self.apart:
            whole_replicas, fraction = divmod(float(self.in_zones[0]), 1.0)
            probabilities[int(whole_replicas)] = 1 - fraction
            if fraction:
                probabilities[int(whole_replicas) + 1] = fraction
        else:
            zone_nodes = self.zones[0]
            combinations = [math.comb(zone_nodes, j) * math.comb(self.nodes - zone_nodes, n - j) for j in range(n + 1)]
            probabilities += np.array(combinations) / math.comb(self.nodes, n)
        return probabilities


@array_cache(maxsize=64)
def _random_draws(nodes: int, tokens: float) -> tuple[Floats, Floats]:
    """Draw each node's share of the key space relative to its fair share, and a standard normal deviation."""
    generator = stream(0)
    normal = generator.standard_normal((PLACEMENTS, nodes))
    return np.ones_like(normal) if math.isinf(tokens) else generator.gamma(tokens, 1 / tokens, normal.shape), normal


@array_cache(maxsize=64)
def _holders(layout: Layout) -> Ints:
    """Place the hot keys: the node of each copy, ``int64[placements, keys, copies]``."""
    shape = (PLACEMENTS, PLACED_HOT_KEYS)
    if layout.grouped:
        shard = (stream(2).random(shape) * (layout.nodes // layout.copies)).astype(np.int64)
        return shard[:, :, None] * layout.copies + np.arange(layout.copies)
    zone_sizes = np.array(layout.zones if layout.apart else (layout.nodes,))
    zone_starts = np.cumsum(zone_sizes) - zone_sizes
    zone_order = np.argsort(
        np.stack([stream(1, i).random(shape) for i in range(len(zone_sizes))], axis=2), axis=2, kind="stable"
    )
    rounds = math.ceil(layout.in_zones.max()) if layout.apart else layout.copies
    zone_order = np.concatenate([zone_order] * rounds, axis=2)
    is_zone_full = zone_sizes[zone_order] <= np.repeat(
        np.arange(rounds), len(zone_sizes)
    )  # a zone with a copy on every node is left out
    zone_order = np.take_along_axis(zone_order, np.argsort(is_zone_full, axis=2, kind="stable"), axis=2)
    ownership_ends = np.cumsum(layout.due * _random_draws(layout.nodes, layout.points)[0], axis=1)
    holders_by_copy: list[Ints] = []
    for copy in range(layout.copies):
        zone = zone_order[:, :, copy]
        uniforms = stream(2, copy).random(shape)
        if math.isinf(layout.tokens):
            holder = zone_starts[zone] + (uniforms * zone_sizes[zone]).astype(np.int64)
        else:  # a node with more of the key space has more of the hot keys, too
            edges = np.hstack([np.zeros((PLACEMENTS, 1)), ownership_ends])
            low, high = (
                np.take_along_axis(edges, edge, axis=1)
                for edge in (zone_starts[zone], zone_starts[zone] + zone_sizes[zone])
            )
            ends_and_points = zip(ownership_ends, low + uniforms * (high - low), strict=True)
            holder = np.stack([np.searchsorted(ends, point, side="right") for ends, point in ends_and_points])
            holder = np.minimum(
                holder, zone_starts[zone] + zone_sizes[zone] - 1
            )  # for a point exactly on the zone's upper edge
        for _ in range(rounds - 1):  # a node holds one copy of a key: the next node takes the second
            has_copy = np.any([holder == other for other in holders_by_copy], axis=0)
            holder = np.where(has_copy, zone_starts[zone] + (holder + 1 - zone_starts[zone]) % zone_sizes[zone], holder)
        holders_by_copy.append(holder)
    return np.stack(holders_by_copy, axis=2)


class Operations(NamedTuple):
    """The distribution of read or write operations over the nodes, per request.

    Attributes
    ----------
    hot : float64[keys]
        Share of all requests that are for each of the hot keys; the hottest first.
    others : float
        Share of all requests that are for other keys.
    at_holders : float64[placements, keys, copies]
        Operations per request for a hot key, by replica.
    at_nodes : float64[placements, nodes]
        Operations per request for any other key, by node.
    """

    hot: Floats
    others: float
    at_holders: Floats
    at_nodes: Floats


@dataclass(frozen=True, eq=False)
class NodeLoads:
    """Operations per second of each node for each request per second, in many placements of the hot keys.

    Attributes
    ----------
    layout : Layout
    loads : float64[placements, nodes]
        The load of each node; 0 for a node that is down.
    holders : int64[placements, keys, copies]
        Nodes of the hot keys, the hottest first.
    reads, writes : Operations
    up : int
        The nodes that are up.
    copies_lost : float64[copies + 1]
        Share of the keys that have lost 0, 1, 2, … replicas.
    """

    layout: Layout
    loads: Floats = field(repr=False)
    holders: Ints = field(repr=False)
    reads: Operations = field(repr=False)
    writes: Operations = field(repr=False)
    up: int
    copies_lost: Floats = field(repr=False)

    @property
    def busiest(self) -> Floats:
        """Load of the busiest node in each placement, ``float64[placements]``."""
        return self.loads.max(axis=1)

    @property
    def total(self) -> float:
        """Operations of all nodes together."""
        return float(self.loads.sum() / len(self.loads))


class PlacedOperations(NamedTuple):
    """The placement of replicas and operations, independent of the workload's shares.

    Attributes
    ----------
    holders : int64[placements, keys, copies]
    hot_reads, hot_writes : float64[placements, keys, copies]
        Operations of a read and of a write of a hot key, by replica.
    other_reads, other_writes : float64[placements, nodes]
        Operations of a read and of a write of any other key, by node.
    deviation : float64[placements, nodes]
        The random deviation of each node's load, for other keys whose squared loads add up to 1.
    up : int
        The nodes that are up.
    copies_lost : float64[placements, copies + 1]
        Share of the keys that have lost 0, 1, 2, … replicas.
    """

    holders: Ints
    hot_reads: Floats
    hot_writes: Floats
    other_reads: Floats
    other_writes: Floats
    deviation: Floats
    up: int
    copies_lost: Floats


@array_cache(maxsize=64)
def _placed_operations(layout: Layout, quorum: Quorum, lost: Lost | None) -> PlacedOperations:
    n = layout.copies
    nodes = layout.nodes
    holders = _holders(layout)
    is_up = np.ones((PLACEMENTS, nodes), bool)
    if lost == "zone":
        is_up[:] = layout.zone_of != 0
    elif lost == "node":  # fail the holder of the hottest key that has the least load from other hot keys
        key_weights = np.broadcast_to(1 / np.arange(2, PLACED_HOT_KEYS + 1)[:, None], holders[0, 1:].shape)
        other_load = np.stack(
            [np.bincount(placement[1:].ravel(), key_weights.ravel(), nodes)[placement[0]] for placement in holders]
        )
        is_up[np.arange(PLACEMENTS), holders[np.arange(PLACEMENTS), 0, other_load.argmin(axis=1)]] = False
    hot_reads, hot_writes = _replica_operations(is_up[np.arange(PLACEMENTS)[:, None, None], holders], layout, quorum)

    ownership, normal = _random_draws(nodes, layout.points)
    node_shares = layout.due * ownership
    node_shares /= node_shares.sum(axis=1, keepdims=True)
    copies_lost = np.tile(layout.lost_with_zone if lost == "zone" else np.eye(n + 1)[0], (PLACEMENTS, 1))
    if lost == "node":
        copies_lost[:, 1] = np.minimum(n * node_shares[~is_up], 1.0)
        copies_lost[:, 0] -= copies_lost[:, 1]
    if layout.grouped:
        shards = nodes // n
        read_write_operations = _replica_operations(is_up.reshape(PLACEMENTS, shards, n), layout, quorum)
        other_reads, other_writes = (operations.reshape(is_up.shape) / shards for operations in read_write_operations)
        normal = np.repeat(normal[:, :shards], n, axis=1)
    else:
        survivor_patterns = np.tri(n + 1, n, -1, dtype=bool)[::-1]  # n copies are up, n - 1, …, none
        node_shares *= is_up
        node_shares /= node_shares.sum(axis=1, keepdims=True)
        read_write_operations = _replica_operations(survivor_patterns, layout, quorum)
        other_reads, other_writes = (
            node_shares * (copies_lost @ operations.sum(axis=1))[:, None] for operations in read_write_operations
        )
    holding_probability = n * layout.due
    deviation = is_up * normal * np.sqrt(holding_probability * np.maximum(1 - holding_probability, 0))
    return PlacedOperations(
        holders=holders,
        hot_reads=hot_reads,
        hot_writes=hot_writes,
        other_reads=other_reads,
        other_writes=other_writes,
        deviation=deviation,
        up=int(is_up[0].sum()),
        copies_lost=copies_lost,
    )


def node_loads(keys: KeyLoads, layout: Layout, quorum: Quorum, lost: Lost | None = None) -> NodeLoads:
    """Place the hot keys many times and compute the load of each node at one request per second.

    A failed node is one that holds the hottest key, which raises the load on the key's other replicas. A failed zone is
    the first zone, which has the most nodes.

    Examples
    --------
    With 36 nodes and 2.3 operations per request, the busiest node gets 1.5 times the mean load:

    >>> from scalemodel.workload import Zipf
    >>> loads = node_loads(KeyLoads.of(Zipf(10**9, 0.99), 0.7), Layout((12, 12, 12), 3), Quorum(2, 2, 2))
    >>> round(loads.total, 2), round(float(sorted(loads.busiest)[200] * 36 / loads.total), 1)
    (2.3, 1.6)
    """
    quorum = Quorum(*(_check.whole(copies, name, 0) for name, copies in quorum._asdict().items()))
    if lost == "zone" and len(layout.zones) == 1:
        raise InputError(
            "a cluster with a single zone cannot tolerate a zone failure: give more zones, or fail a node instead"
        )
    load_per_copy = keys.reads * quorum.asked / layout.copies + keys.writes
    order = np.argsort(-load_per_copy, kind="stable")
    counts = keys.counts[order]
    reads = keys.reads[order]
    writes = keys.writes[order]
    hot_counts = np.diff(np.minimum(np.cumsum(counts), PLACED_HOT_KEYS), prepend=0.0)
    other_counts = counts - hot_counts
    hot_reads, hot_writes = (np.repeat(key_shares, hot_counts.astype(np.int64)) for key_shares in (reads, writes))
    hot_keys = len(hot_reads)

    placed_operations = _placed_operations(layout, quorum, lost)
    holders = placed_operations.holders[:, :hot_keys]
    read_operations = placed_operations.hot_reads[:, :hot_keys]
    write_operations = placed_operations.hot_writes[:, :hot_keys]
    hot_loads = read_operations * hot_reads[:, None] + write_operations * hot_writes[:, None]
    flat_indices = holders + layout.nodes * np.arange(PLACEMENTS)[:, None, None]
    loads = np.zeros_like(placed_operations.other_reads)
    loads += np.bincount(flat_indices.ravel(), hot_loads.ravel(), loads.size).reshape(loads.shape)
    other_reads = float(other_counts @ reads)
    other_writes = float(other_counts @ writes)
    loads += other_reads * placed_operations.other_reads + other_writes * placed_operations.other_writes
    reads_per_copy = _replica_operations(np.ones(layout.copies, bool), layout, quorum)[0]
    squared_loads = other_counts @ (reads[:, None] * reads_per_copy + writes[:, None]) ** 2  # of each copy's load
    node_squares = np.tile(squared_loads, layout.nodes // layout.copies) if layout.grouped else squared_loads.mean()
    loads += np.sqrt(node_squares) * placed_operations.deviation
    read_side = Operations(
        hot=hot_reads, others=other_reads, at_holders=read_operations, at_nodes=placed_operations.other_reads
    )
    write_side = Operations(
        hot=hot_writes, others=other_writes, at_holders=write_operations, at_nodes=placed_operations.other_writes
    )
    lost_copies = placed_operations.copies_lost.mean(axis=0)
    return NodeLoads(
        layout=layout,
        loads=np.maximum(loads, 0.0),
        holders=holders,
        reads=read_side,
        writes=write_side,
        up=placed_operations.up,
        copies_lost=lost_copies,
    )


def _replica_operations(is_up: Bools, layout: Layout, quorum: Quorum) -> tuple[Floats, Floats]:
    """Return the operations of a read and a write on each replica when some are down; 0 without a quorum."""
    survivors = is_up.sum(axis=-1, keepdims=True)
    if layout.primary:
        is_primary = is_up & (np.cumsum(is_up, axis=-1) == 1)
        secondary_share = np.minimum(quorum.asked - 1, survivors - 1) / np.maximum(survivors - 1, 1)
        read_operations = np.where(is_primary, 1.0, is_up * secondary_share)
    else:
        read_operations = is_up * np.minimum(quorum.asked, survivors) / np.maximum(survivors, 1)
    return read_operations * (survivors >= quorum.reads), (is_up * (survivors >= quorum.writes)).astype(np.float64)
