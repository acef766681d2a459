"""How many nodes, zones or regions can fail, in the worst combination, while every key is still served.

A request needs enough members of a few groups: its shard, the part of that shard in one region, or the voters. The
worst failure leaves the fewest members of one group, so only one failure per group has to be tried.
"""

from collections.abc import Iterator, Sequence

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Bools, Ints
from .routes import refuses, serve
from .tables import Cluster, Route


def failures_survived(cluster: Cluster, routes: Sequence[Route], domain: Ints | None = None) -> int:
    """Return how many failure domains can be down at once, whatever the load.

    `domain` has the site of each node. By default, single nodes fail.
    """
    return _failures_survived(cluster, tuple(routes), None if domain is None else tuple(domain.tolist()))


@array_cache(maxsize=64)
def _failures_survived(cluster: Cluster, routes: tuple[Route, ...], sites: tuple[int, ...] | None) -> int:
    """Count once for all designs that share their tables, such as those with other caches or machines."""
    without = cluster._without_nodes if sites is None else cluster.without
    domain = np.arange(len(cluster.nodes)) if sites is None else np.array(sites)
    domain_count = len(np.unique(domain))
    if cluster.shards.copies is not None:  # any other node takes over, without the data
        return domain_count - 1
    labels = domain[cluster.shards.members]
    sizes_by_group = [domain_sizes(labels, group) for group in member_groups(cluster)]
    voter_orders = list(_voter_orders(cluster, domain))
    for count in range(1, domain_count):
        orders = [*(_worst_order(labels, sizes, count) for sizes in sizes_by_group), *voter_orders]
        failures = {tuple(sorted(order[:count].tolist())) for order in orders}
        if not all(serves(without(np.isin(domain, failure)), routes) for failure in failures):
            return count - 1
    return domain_count - 1


def domain_sizes(labels: Ints, is_member: Bools) -> Ints:
    """Count the members of each shard by domain. The count stands at the first member of its domain.

    Examples
    --------
    >>> domain_sizes(np.array([[0, 1, 0, 2, 0]]), np.ones((1, 5), bool)).tolist()
    [[3, 1, 0, 1, 0]]
    """
    shares_domain = (labels[:, :, None] == labels[:, None]) & is_member[:, None]
    is_first = is_member & (shares_domain.argmax(axis=2) == np.arange(labels.shape[1]))
    return np.where(is_first, shares_domain.sum(axis=2), 0)


def member_groups(cluster: Cluster) -> Iterator[Bools]:
    """Yield the members of which a request may need some: all, those that vote or can lead, and each region's."""
    yield cluster.there
    if cluster.voters:
        yield cluster.voting
    if cluster.promotable is not None:
        yield cluster.there & (np.arange(cluster.there.shape[1]) < cluster.promotable)
    if len(cluster.clients) > 1:
        yield from (cluster.there & (cluster.region == region) for region in range(len(cluster.clients)))


def _worst_order(labels: Ints, sizes: Ints, count: int) -> Ints:
    """Return the domains of the shard that `count` failures leave with the fewest members, the largest first."""
    survivors = np.sort(sizes, axis=1)[:, :-count].sum(axis=1)
    shard = survivors.argmin()
    return labels[shard, np.argsort(-sizes[shard], kind="stable")[: np.count_nonzero(sizes[shard])]]


def _voter_orders(cluster: Cluster, domain: Ints) -> Iterator[Ints]:
    """Yield the orders in which failed domains soonest take a majority that the whole cluster needs."""
    if cluster.coordinator is not None:
        yield np.unique(domain)
    if cluster.majority not in ("", "members"):
        votes = np.bincount(domain[cluster.leaders] if cluster.majority == "leaders" else domain)
        order = np.argsort(-votes, kind="stable")
        yield order
        first_with_leader = order[np.isin(order, domain[cluster.leaders])][:1]  # some stores vote only on a failover
        yield np.append(first_with_leader, order[order != first_with_leader])


def serves(cluster: Cluster, routes: Sequence[Route]) -> bool:
    """Return whether all clients have a quorum for every key on some routes."""
    shards = cluster._kinds_of_shards[0]
    return not refuses(cluster) and all(
        serve(cluster, route, cluster.up[shards], shards, client).ok.all()
        for route in routes
        for client in np.flatnonzero(cluster.clients).tolist()
    )
