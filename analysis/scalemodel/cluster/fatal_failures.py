"""The combinations of failed regions, zones and nodes that take a quorum.

A request needs enough members of a few groups, as `survival.py` describes. A group is weakest without its largest
zones and any further members. So a few combinations per group decide, and the search needs no cap.
"""

from collections.abc import Iterator
from itertools import combinations, product
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Ints
from .survival import domain_sizes, member_groups, serves
from .tables import Cluster


class CombinedFailure(NamedTuple):
    """The nodes of the failed regions and zones, as a mask, and the further nodes in the order in which they fail."""

    sites: Bools
    nodes: Ints

    def of(self, cluster: Cluster) -> Cluster:
        """Return a cluster with this failure."""
        return cluster.without(self.sites)._without_nodes(np.isin(np.arange(len(self.sites)), self.nodes))


class _QuorumGroup(NamedTuple):
    """Rows of nodes, of which each row must keep enough. The size of a zone stands at its first live member."""

    members: Ints
    is_live: Bools
    zone_sizes: Ints


def fatal_failures(cluster: Cluster, regions: int, zones: int, nodes: int) -> list[CombinedFailure]:
    """Return a failure within these counts that stops some reads, and one that stops some writes, if any do."""
    if cluster.shards.copies is not None:  # any other node takes over, without the data
        return []
    weakest = _weakest_failures(cluster, regions, zones, nodes)
    distinct = {(failure.sites.tobytes(), failure.nodes.tobytes()): failure for failure in weakest}
    fatal = []
    routes = [cluster.reads, cluster.writes]
    for failure in distinct.values():
        degraded = failure.of(cluster)
        served_routes = [route for route in routes if serves(degraded, [route])]
        if served_routes != routes:
            fatal.append(failure)
        routes = served_routes
    return fatal


def _weakest_failures(cluster: Cluster, regions: int, zones: int, nodes: int) -> Iterator[CombinedFailure]:
    """Yield the failures that leave each group with the fewest members.

    Fewer sites can be worse, because the clients of a region leave it only once all its zones are down.
    """
    evacuations = list(_evacuations(cluster, regions, zones))
    for group in _quorum_groups(cluster):
        largest = ((lost_regions, zones) for lost_regions in _largest_regions(cluster, group, regions, zones))
        for lost_regions, zones_left in dict.fromkeys([*largest, ((), zones), *evacuations]):
            for zone_count in range(zones_left, -1, -1):
                yield _weakest_failure(cluster, group, lost_regions, zone_count, nodes)


def _weakest_failure(
    cluster: Cluster, group: _QuorumGroup, lost_regions: tuple[int, ...], zones: int, nodes: int
) -> CombinedFailure:
    """Fail some regions, then the largest zones of the row that this leaves weakest, and then its first members."""
    is_lost = np.isin(cluster.nodes.region, lost_regions)
    sizes = np.where(is_lost[group.members], 0, group.zone_sizes)
    row = np.sort(sizes, axis=1)[:, ::-1][:, zones:].sum(axis=1).argmin()
    members = group.members[row]
    largest = np.argsort(-sizes[row], kind="stable")[:zones]
    is_lost |= np.isin(cluster.nodes.zone, cluster.nodes.zone[members[largest]])
    return CombinedFailure(is_lost, members[group.is_live[row] & ~is_lost[members]][:nodes])


def _largest_regions(cluster: Cluster, group: _QuorumGroup, regions: int, zones: int) -> Iterator[tuple[int, ...]]:
    """Yield the regions whose loss can be the worst. A larger one is spared only if it has a failed zone."""
    if not regions:
        return
    region_of = cluster.nodes.region[group.members]
    sizes = [(group.zone_sizes * (region_of == region)).sum(axis=1) for region in range(len(cluster.clients))]
    for row in np.unique(np.transpose(sizes), axis=0):
        largest = np.argsort(-row, kind="stable")[: min(regions + zones, np.count_nonzero(row))].tolist()
        yield from combinations(largest, min(regions, len(largest)))


def _evacuations(cluster: Cluster, regions: int, zones: int) -> Iterator[tuple[tuple[int, ...], int]]:
    """Yield the regions whose loss sends clients to a region that had none, and the zones that may still fail."""
    live_regions = np.unique(cluster.nodes.region[~cluster.down])
    for source, target in product(np.flatnonzero(cluster.clients), live_regions[cluster.clients[live_regions] == 0]):
        by_distance = live_regions[np.argsort(cluster.trips[source, live_regions], kind="stable")].tolist()
        nearer = by_distance[: by_distance.index(target)]
        zone_counts = [len(np.unique(cluster.nodes.zone[cluster.nodes.region == region])) for region in nearer]
        needed_zones = sum(sorted(zone_counts, reverse=True)[regions:])  # the other regions fail zone by zone
        if needed_zones <= zones:
            yield tuple(nearer), zones - needed_zones


def _quorum_groups(cluster: Cluster) -> Iterator[_QuorumGroup]:
    members = cluster.shards.members
    zone = cluster.nodes.zone
    for is_member in member_groups(cluster):
        is_live = is_member & cluster.up
        yield _QuorumGroup(members, is_live, domain_sizes(zone[members], is_live))
    if cluster.majority in ("", "members"):
        return
    followers = np.setdiff1d(np.arange(len(zone)), cluster.leaders)
    voters = cluster.leaders if cluster.majority == "leaders" else np.append(cluster.leaders, followers)
    voters = voters[~cluster.down[voters]]
    is_live = np.ones((1, len(voters)), bool)
    _, first_voters, votes = np.unique(zone[voters], return_index=True, return_counts=True)
    sizes = np.zeros(is_live.shape, np.int64)
    sizes[0, first_voters] = votes
    yield _QuorumGroup(voters[None], is_live, sizes)
    if cluster.majority == "voters":  # these vote only on a failover, so let the site of a leader outweigh all others
        for leader in np.intersect1d(voters[first_voters], cluster.leaders):
            yield _QuorumGroup(voters[None], is_live, sizes + len(voters) * (voters == leader))
