"""The load on the nodes of a cluster at one request per second, in total and on the busiest node.

Hot keys land on random nodes, and dominate the load of those nodes. They are therefore placed many times, always with
the same random numbers, and results are medians over these placements.
"""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, Self

import numpy as np

from .._base.array_cache import ArrayHolder, array_cache
from .._base.arrays import Bools, Floats, Ints
from ..capacity.cluster_latency import Band as Band
from ..streams import stream
from ..workload import Popularity
from .extra_failure import ExtraFailure, handover_of, worst_failure
from .operations import Requests, Work, current_work_by_kind, work
from .tables import Cluster, HotKey, Shards

MAX_PLACEMENTS = 400
"""The number of hot key placements. The median load of the busiest node then has a standard error of about 1%."""

MIN_PLACEMENTS = 24
"""With 8 placements, a p99 is off by more than 1% even where the load of the nodes hardly varies."""

MAX_LOAD_ERROR = 0.002
"""The relative standard error of a node's mean load at which more placements are not worth their time."""

MAX_HOT_KEYS = 32
"""Hot keys that are placed individually. The load of all other keys is normally distributed."""

MAX_CELLS = 200_000
"""Placements times nodes: large clusters get fewer placements, whose busiest nodes differ less."""

MAX_CELLS_FOR_CHANCE = 1_000_000


class Keys(NamedTuple):
    """Groups of equally popular keys: their sizes, and the read and write share of one key in each group."""

    counts: Floats
    reads: Floats
    writes: Floats

    @classmethod
    def of(cls, popularity: Popularity | None, reading: float) -> Self:
        """Return the keys of a workload. Without a popularity, there are many equally popular keys."""
        if popularity is None:
            return cls(np.full(1, 1e12), np.full(1, reading / 1e12), np.full(1, (1 - reading) / 1e12))
        groups = popularity.groups()
        p = groups.probabilities
        return cls(groups.counts.astype(float), reading * p, (1 - reading) * p)


@dataclass(frozen=True, eq=False)
class Profile(ArrayHolder):
    """The load of each node for one request per second, with some nodes down.

    Attributes
    ----------
    busiest : Band
        Utilisation of the busiest node.
    mean : float
        Mean utilisation of the nodes that are up.
    total : float
        Operations of all nodes together.
    up : int
        The number of nodes that are up.
    writing : float64[nodes]
        Share of the operations of each node that write.
    hottest : float
        Utilisation of a node due to the hottest key alone.
    unserved : tuple of float
        The fractions of keys without a read quorum and without a write quorum.
    """

    cluster: Cluster = field(repr=False)
    busiest: Band
    mean: float
    total: float
    up: int
    hottest: float
    unserved: tuple[float, float]
    writing: Floats = field(repr=False)
    most: Floats = field(repr=False)
    """Utilisation of the busiest node in each placement."""
    loads: Floats = field(repr=False)
    """Utilisation of each node in each placement, ``float64[placements, nodes]``."""
    where: Ints = field(repr=False)
    """The shard of each hot key in each placement, the hottest first, ``int64[placements, keys]``."""
    hot: Floats = field(repr=False)
    """Share of all requests that reads each hot key, and writes it, ``float64[2, keys]``."""
    others: Floats = field(repr=False)
    """The same for all other keys together, ``float64[2]``."""
    lost: Ints | None = field(repr=False)
    """One more node that is lost, in each placement."""
    squares: Floats | None = field(default=None, repr=False)
    """Sums over the other keys of their squared reads, twice reads times writes, and squared writes."""
    parts: tuple[tuple[float, Profile], ...] = field(default=(), repr=False)
    """Where several tables share the nodes: each table's share of the requests, and its own profile."""
    _is_eligible: Bools | None = field(default=None, repr=False)
    """The nodes of which `lost` is the worst, in each placement. None if no node is lost, or the caller named it."""
    _typical_rank: float = field(default=0.5, repr=False)
    """The quantile of `loads` whose busiest node is at `busiest.median`. It is higher if `most` covers other losses."""

    @property
    def _request_shares(self) -> Floats:
        """The shares of this table's requests that reach the nodes as reads and as writes."""
        return self.hot.sum(axis=1) + self.others

    def busiest_in(self, confidence: float) -> float:
        """Return a quantile of the busiest node's utilisation over the placements."""
        return busiest_of([self], confidence)

    def members_up(self, placement: Ints, shard: Ints) -> Bools:
        """Return which members of some shards are up, each in its placement."""
        up = self.cluster.up[shard]
        if self.lost is None:
            return up
        return up & (self.cluster.shards.members[shard] != self.lost[placement][:, None])


def busiest_of(profiles: Iterable[Profile], confidence: float = 0.5) -> float:
    """Return a quantile of the busiest node's utilisation, if each placement has the worst of some profiles."""
    most = np.sort(np.maximum.reduce([profile.most for profile in profiles]))
    return float(most[round(confidence * (len(most) - 1))])


@array_cache(maxsize=32)
def _draw_shares(nodes: int, tokens: float, placements: int) -> tuple[Floats, Floats]:
    """Draw each node's share of the key space relative to its expected share, and a standard normal deviate."""
    rng = stream(0)
    normal = rng.standard_normal((placements, nodes))
    normal -= normal.mean(axis=0)  # so that the mean load of each node is exact, also with few placements
    return np.ones_like(normal) if np.isinf(tokens) else rng.gamma(tokens, 1 / tokens, normal.shape), normal


def _draw_cluster_shares(cluster: Cluster, placements: int) -> tuple[Floats, Floats]:
    """Draw the relative key shares and deviates of a cluster. The more keys a node holds, the less its share varies."""
    key_shares, normal = _draw_shares(len(cluster.nodes), cluster.shards.tokens, placements)
    variance_factor = np.maximum(1 - cluster.held, 0.0) / max(1 - 1 / len(cluster.nodes), 0.5)
    return key_shares if np.isinf(cluster.shards.tokens) else 1 + (key_shares - 1) * np.sqrt(variance_factor), normal


@array_cache(maxsize=64)
def fullest(cluster: Cluster) -> float:
    """Return the share of all copies that the fullest node has: the median, where tokens are random."""
    replica_shares = (
        cluster.held
        if np.isinf(cluster.shards.tokens)
        else cluster.held * _draw_cluster_shares(cluster, MAX_PLACEMENTS)[0]
    )
    return float(np.median(replica_shares.max(axis=-1) / replica_shares.sum(axis=-1)))


@array_cache(maxsize=32)
def _draw_hot_shards(shards: Shards, placements: int) -> Ints:
    """Draw the shards of hot keys, ``int64[placements, keys]``."""
    return np.searchsorted(np.cumsum(shards.share)[:-1], stream(2).random((placements, MAX_HOT_KEYS)), "right")


def _split_hot_keys(cluster: Cluster, keys: Keys, hot_keys: tuple[HotKey, ...]) -> Requests:
    """Separate the hot keys from the others. A read of all shards belongs to no key."""
    replicas = cluster.shards.members.shape[1]
    if cluster.reads.searched:
        keys = keys._replace(reads=np.full_like(keys.reads, (keys.counts @ keys.reads) / keys.counts.sum()))
        keys = keys._replace(reads=keys.reads * cluster.reads.searched)
    order = np.argsort(-(keys.reads + keys.writes * replicas), kind="stable")
    counts, reads, writes = (column[order] for column in keys)
    hot_in_group = np.diff(np.minimum(np.cumsum(counts), MAX_HOT_KEYS), prepend=0.0)
    others_in_group = counts - hot_in_group
    hot_counts = hot_in_group.astype(np.int64)
    hot = np.array([np.repeat(reads, hot_counts), np.repeat(writes, hot_counts)])
    squares = np.array(
        [others_in_group @ reads**2, 2 * others_in_group @ (reads * writes), others_in_group @ writes**2]
    )
    others = np.array([others_in_group @ reads, others_in_group @ writes])
    shard = np.full(hot.shape[1], -1)
    if hot_keys:  # the distribution is that of all other keys
        other_share = 1 - math.fsum(key.share for key in hot_keys)
        named_keys = np.array([(key.share * key.missed, key.share) for key in hot_keys]).T
        read_write_mix = np.array([[reads[0]], [writes[0]]]) / (reads[0] + writes[0])
        if not cluster.reads.searched or any(key.missed < 1 for key in hot_keys):  # a cache skews the mix of a key
            read_write_mix = np.array([[1 - counts @ writes], [counts @ writes]])
        named_keys = named_keys * read_write_mix
        hot = np.hstack([named_keys, other_share * hot])
        hottest, surplus = np.split(np.argsort(-hot.sum(axis=0), kind="stable"), [MAX_HOT_KEYS])
        reads, writes = hot[:, surplus]
        others = other_share * others + [reads.sum(), writes.sum()]
        squares = other_share**2 * squares + [reads @ reads, 2 * reads @ writes, writes @ writes]
        hot = hot[:, hottest]
        shard = np.append([key.shard for key in hot_keys], shard)[hottest]
    return Requests(hot=hot, others=others, squares=squares, shard=shard)


def _placement_count(cluster: Cluster, keys: Keys) -> int:
    """Return how often the hot keys are placed: the more the load of a node varies, the more often."""
    if len(cluster.shards) == 1 and np.isinf(cluster.shards.tokens) and cluster.shards.copies is None:
        return 1  # all placements are equal
    placements_for_skew = _load_variance(cluster, keys) / MAX_LOAD_ERROR**2 + 1e-6  # round inputs give whole numbers
    needed_placements = min(placements_for_skew, MAX_CELLS // len(cluster.nodes))
    return int(min(max(needed_placements, MIN_PLACEMENTS), MAX_PLACEMENTS))


def _load_variance(cluster: Cluster, keys: Keys) -> float:
    """Return an upper bound on the relative variance of the load of a node, or of a shard that has limits."""
    holders = max(len(cluster.nodes), len(cluster.shards) if cluster.limits else 0)
    sides = [shares for shares in (keys.reads, keys.writes) if shares.any()]
    squared_shares = max((keys.counts @ (shares / (keys.counts @ shares)) ** 2 for shares in sides), default=0.0)
    if named_share := math.fsum(key.share for key in cluster.hot_keys):
        served_reads = keys.counts @ keys.reads  # behind a cache, a named key can be most of these
        squared_shares += (named_share / (served_reads or 1.0)) ** 2
    return float(holders * squared_shares + 1 / cluster.shards.tokens)


def placements_for_chance(cluster: Cluster) -> int:
    """Return the placements that are needed to count how many of them meet a limit, however little they differ."""
    return min(max(MAX_CELLS_FOR_CHANCE // len(cluster.nodes), MIN_PLACEMENTS), MAX_PLACEMENTS)


class PlacedLoad(NamedTuple):
    """The load before one more node fails. The profiles for a failure in each region, and for none, share it."""

    requests: Requests
    hot_shards: Ints
    loads: Floats
    hot_key_loads: Floats


@array_cache(maxsize=2)
def _placed_load(cluster: Cluster, key_table: bytes, hot_keys: tuple[HotKey, ...], placements: int) -> PlacedLoad:
    """Take the `Keys` as bytes, because arrays cannot be hashed."""
    requests = _split_hot_keys(cluster, Keys(*np.frombuffer(key_table).reshape(3, -1)), hot_keys)
    random_shards = _draw_hot_shards(cluster.shards, placements)[:, : len(requests.shard)]
    hot_shards = np.where(requests.shard < 0, random_shards, requests.shard)
    _, operations = current_work_by_kind(cluster)
    loads, hot_key_loads = node_loads(cluster, operations, requests, hot_shards)
    return PlacedLoad(requests=requests, hot_shards=hot_shards, loads=loads, hot_key_loads=hot_key_loads)


class SharedTable(NamedTuple):
    """One of the tables on the same nodes, with its share of the requests.

    `hot_keys` are the named keys of the cluster as they reach the nodes. A cluster with other miss ratios would be
    another object, and would lose everything that is cached for it.
    """

    share: float
    cluster: Cluster
    keys: Keys
    hot_keys: tuple[HotKey, ...]

    def placed(self, placements: int) -> PlacedLoad:
        """Return the load in a number of placements."""
        return _placed_load(self.cluster, np.array(self.keys, float).tobytes(), self.hot_keys, placements)


def _worst_node(tables: Sequence[SharedTable], region: int, placements: int) -> tuple[Ints, Bools]:
    """Return the node whose loss is worst for all tables together in each placement, and the eligible nodes."""
    loads = np.zeros((placements, len(tables[0].cluster.nodes)))
    failures = []
    for table in tables:
        share = table.share
        placed = table.placed(placements)
        loads += share * placed.loads
        requests = placed.requests._replace(hot=share * placed.requests.hot, others=share * placed.requests.others)
        failures.append(ExtraFailure(table.cluster, handover_of(table.cluster), requests, placed.hot_shards))
    most_fragile = max(failures, key=lambda failure: round(float(failure.unserved.max()), 9))
    is_eligible = most_fragile.eligible(region)
    return worst_failure(loads, failures, is_eligible, 1 / tables[0].cluster.nodes.capacity), is_eligible


def shared_profiles(
    tables: Sequence[SharedTable], worst_of: int | None, min_placements: int = 1
) -> list[tuple[float, Profile]]:
    """Return the share and the `profile` of each table. All lose the node that is worst for their sum."""
    placements = max(min_placements, *(_placement_count(table.cluster, table.keys) for table in tables))
    lost, is_eligible = (None, None) if worst_of is None else _worst_node(tables, worst_of, placements)
    return [(table.share, _placed_profile(table, placements, lost, is_eligible)) for table in tables]


def profile(cluster: Cluster, keys: Keys, worst_of: int | None = None, lost: Ints | None = None) -> Profile:
    """Place the hot keys and sum the load of each node, optionally with one more node down.

    That node is the worst one of a region in each placement (-1 means any region), unless `lost` names it.
    """
    table = SharedTable(1.0, cluster, keys, cluster.hot_keys)
    if worst_of is None or lost is None:
        return shared_profiles([table], worst_of)[0][1]
    placements = max(_placement_count(cluster, keys), len(lost))
    return _placed_profile(table, placements, np.resize(lost, placements), None)


def _placed_profile(table: SharedTable, placement_count: int, lost: Ints | None, is_eligible: Bools | None) -> Profile:
    """Return the profile of a number of placements, each without its node in `lost`."""
    cluster = table.cluster
    _, operations = current_work_by_kind(cluster)
    inverse_capacity = 1 / cluster.nodes.capacity
    requests, hot_shards, loads, hot_key_loads = table.placed(placement_count)
    unserved = work(cluster).unserved @ cluster.shards.share
    if lost is not None:
        extra_failure = ExtraFailure(cluster, handover_of(cluster), requests, hot_shards)
        loads = extra_failure.shifted(loads, lost)
        unserved = extra_failure.handover.unserved[:, lost].max(axis=1)
    utilisation = np.maximum(loads, 0.0) * inverse_capacity
    shard_use = limits_used(cluster, requests.hot, requests.others, hot_shards) if cluster.limits else utilisation
    busiest = np.maximum(utilisation.max(axis=1), shard_use.max(axis=1))
    live_nodes = int((~cluster.down).sum()) - (lost is not None and not cluster.down[lost[0]])
    reads, writes = map(cluster._kinds_on_nodes, np.array(operations[:2]) * requests.total_shares[:, None, None])
    hottest_key_members = cluster.shards.members[hot_shards[:, :1]]
    hottest_key_use = (
        (hot_key_loads[:, :1] * inverse_capacity[hottest_key_members]).max(axis=2).mean() if hot_key_loads.size else 0.0
    )
    hottest_key_use = max(
        [hottest_key_use, *((np.array(limit) @ requests.hot).max(initial=0.0) for limit in cluster.limits)]
    )
    return Profile(
        cluster=cluster,
        busiest=band_of(busiest),
        mean=float(shard_use.mean() if cluster.limits else utilisation.sum() / placement_count / max(live_nodes, 1)),
        total=float(loads.sum() / placement_count),
        up=live_nodes,
        hottest=float(hottest_key_use),
        unserved=(float(unserved[0]), float(unserved[1])),
        writing=writes / np.maximum(reads + writes, 1e-300),
        most=busiest,
        loads=utilisation,
        where=hot_shards,
        hot=requests.hot,
        others=requests.others,
        lost=lost,
        squares=requests.squares,
        _is_eligible=is_eligible,
    )


def node_loads(cluster: Cluster, operations: Work, requests: Requests, hot_shards: Ints) -> tuple[Floats, Floats]:
    """Return the load of each node, ``[placements, nodes]``, and of each hot key, ``[placements, keys, replicas]``.

    The operations have a row for each kind of shard.
    """
    hot_kinds = cluster._kinds_of_shards[1].take(hot_shards)
    cells = cluster.shards.members.take(hot_shards, axis=0)  # several times as fast as indexing
    loads = _other_key_loads(cluster, operations, requests, len(hot_shards))
    reads, writes = requests.hot[:, :, None, None]
    by_key_and_kind = (reads * operations.hot_reads + writes * operations.writes).reshape(-1, cells.shape[2])
    hot_key_loads = by_key_and_kind.take(hot_kinds + len(operations.writes) * np.arange(len(reads)), axis=0)
    cells += len(cluster.nodes) * np.arange(len(hot_shards))[:, None, None]
    loads += np.bincount(cells.ravel(), hot_key_loads.ravel(), loads.size).reshape(loads.shape)
    return loads, hot_key_loads


def band_of(busiest: Floats) -> Band:
    """Return the median and the 90% interval of the busiest node's utilisation."""
    low, median, high = np.sort(busiest)[np.rint(np.array([0.05, 0.5, 0.95]) * (len(busiest) - 1)).astype(int)].tolist()
    return Band(low, median, high)


def limits_used(cluster: Cluster, hot: Floats, others: Floats, hot_shards: Ints) -> Floats:
    """Return how much each shard uses of its tightest limit, ``float64[placements, shards]``.

    The arguments are those of a `Profile`.
    """
    placements, keys = hot_shards.shape
    shards = len(cluster.shards)
    tightest_use = np.zeros((placements, shards))
    cells = hot_shards + shards * np.arange(placements)[:, None]
    for limit in cluster.limits:
        per_key = np.broadcast_to(np.array(limit) @ hot, (placements, keys))
        hot_use = np.bincount(cells.ravel(), per_key.ravel(), tightest_use.size).reshape(tightest_use.shape)
        tightest_use = np.maximum(tightest_use, hot_use + np.array(limit) @ others * cluster.shards.share)
    return tightest_use


def _other_key_loads(cluster: Cluster, operations: Work, requests: Requests, placements: int) -> Floats:
    """Return the operations on each node for all keys but the hot ones, ``float64[placements, nodes]``."""
    mean_loads = cluster._kinds_on_nodes(requests.others[0] * operations.reads + requests.others[1] * operations.writes)
    squared_reads, cross_terms, squared_writes = requests.squares
    squared_loads = (
        squared_reads * operations.reads**2
        + cross_terms * operations.reads * operations.writes
        + squared_writes * operations.writes**2
    )
    variance = cluster._kinds_on_nodes(squared_loads) * np.maximum(1 - cluster.held, 0.0)
    loads, deviates = _draw_cluster_shares(cluster, placements)
    if cluster.places.shape[1] == 1:  # the nodes of a shard hold the same keys
        deviates = deviates[:, cluster.places[:, 0] // cluster.there.shape[1]]
    loads = loads * (mean_loads.sum() / np.maximum(loads @ mean_loads, 1e-300))[:, None]
    loads *= mean_loads
    loads += np.sqrt(variance) * deviates
    return loads
