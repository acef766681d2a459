"""The operations that one request causes on each member of its shard, and the requests by kind of key."""

from typing import NamedTuple

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats, Ints
from .routes import reads_of_one_key, refuses, serve
from .tables import Cluster, Route


class Requests(NamedTuple):
    """The requests for the hot keys, and for all others, as shares of all requests; reads, then writes."""

    hot: Floats
    """``float64[2, keys]``"""
    others: Floats
    """``float64[2]``"""
    squares: Floats
    """Sums over the other keys of their squared reads, twice reads times writes, and squared writes."""
    shard: Ints
    """The shard of each hot key, or -1 if it is random, ``int64[keys]``."""

    @property
    def total_shares(self) -> Floats:
        """Share of all requests that reads a key at the nodes, and writes it."""
        return self.hot.sum(axis=1) + self.others


class Work(NamedTuple):
    """The operations that clients in all regions cause on each member, and the unserved requests.

    Attributes
    ----------
    reads, writes : float64[shards, replicas]
        Operations of one read, and of one write.
    unserved : float64[2, shards]
        Share of the reads, and of the writes, that have too few members.
    hot_reads : float64[shards, replicas]
        Operations of one read of a hot key. Over many keys, a fixed order of the members evens out to `reads`.
    coordinators : float64[shards, replicas], optional
        The share of the writes that each member coordinates, if writes have a coordinator.
    """

    reads: Floats
    writes: Floats
    unserved: Floats
    hot_reads: Floats
    coordinators: Floats | None = None


@array_cache(maxsize=64)
def current_work_by_kind(cluster: Cluster) -> tuple[Bools, Work]:
    """Return which members are up now, and their work, by kind of shard."""
    up = cluster.up[cluster._kinds_of_shards[0]]
    return up, work_by_kind(cluster, up, refuses(cluster))


@array_cache(maxsize=64)
def work(cluster: Cluster) -> Work:
    """Sum the operations that clients cause on each member that is up."""
    kind_of_shard = cluster._kinds_of_shards[1]
    _, by_kind = current_work_by_kind(cluster)
    reads = by_kind.reads.take(kind_of_shard, axis=0)
    return Work(
        reads=reads,
        writes=by_kind.writes.take(kind_of_shard, axis=0),
        unserved=by_kind.unserved.take(kind_of_shard, axis=1),
        hot_reads=by_kind.hot_reads.take(kind_of_shard, axis=0) if cluster.reads.keeps_order else reads,
        coordinators=None if by_kind.coordinators is None else by_kind.coordinators.take(kind_of_shard, axis=0),
    )


def work_by_kind(cluster: Cluster, up: Bools, refused: bool = False) -> Work:
    """Return the work with a row for each kind of shard, given which of its members are up."""
    work_by_route = []
    unserved = []
    hot_reads = None
    example_shards = cluster._kinds_of_shards[0]
    for route in (cluster.reads, cluster.writes):
        by_client = [
            (share, serve(cluster, route, up, example_shards, i)) for i, share in _client_shares(cluster, route)
        ]
        work_by_route.append(
            sum((share * served.work for share, served in by_client), start=np.zeros(up.shape)) * (not refused)
        )
        served_share = sum((share * served.ok for share, served in by_client), start=np.zeros(len(up)))
        unserved.append(1 - served_share * (not refused))
        if route.keeps_order and not refused:
            ordered_reads = (share * reads_of_one_key(cluster, served, up) for share, served in by_client)
            hot_reads = sum(ordered_reads, start=np.zeros(up.shape))
    reads, writes = work_by_route
    return Work(
        reads=reads,
        writes=writes,
        unserved=np.array(unserved),
        hot_reads=reads if hot_reads is None else hot_reads,
        coordinators=_nearest_members(cluster, up) if cluster.writes.coordinated else None,
    )


def _nearest_members(cluster: Cluster, up: Bools) -> Floats:
    """Return the share of the clients to whom each member is the nearest, by kind of shard. Equal ones take turns."""
    region = cluster.region[cluster._kinds_of_shards[0]]
    shares = np.zeros(up.shape)
    for trips, client_share in zip(cluster.trips, cluster.clients, strict=True):
        distance = np.where(up, trips[region], np.inf)
        is_nearest = up & (distance == distance.min(axis=1, keepdims=True))
        shares += client_share * is_nearest / np.maximum(is_nearest.sum(axis=1, keepdims=True), 1)
    return shares


def _client_shares(cluster: Cluster, route: Route) -> list[tuple[int, float]]:
    """Return the client regions that are routed differently, with their shares of the requests."""
    if route.to == "leader" or (route.every and len(set(route.needs)) == 1):
        return [(cluster.first_region, 1.0)]
    return [(i, share) for i, share in enumerate(cluster.clients.tolist()) if share]
