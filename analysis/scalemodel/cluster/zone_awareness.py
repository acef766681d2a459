"""The zone awareness of a search index: a zone holds at most a shard's copies divided by the zones, rounded up."""

import math
from dataclasses import replace

import numpy as np

from .._base.arrays import Ints
from .placing import levelled_members, with_even_leaders
from .survival import domain_sizes
from .tables import Shards


def forces_uneven_nodes(zone_sizes: tuple[int, ...], copies: int) -> bool:
    """Return whether equally full nodes would give the largest zone more copies than it may hold."""
    return copies * max(zone_sizes) > math.ceil(copies / len(zone_sizes)) * sum(zone_sizes)


def zone_aware(shards: Shards, zone: Ints, zones: tuple[tuple[int, ...], ...], replicas: tuple[int, ...]) -> Shards:
    """Place the copies of a region again, on the same nodes, if one of its zones has too many of some shard.

    Copies that are dealt to the nodes in turn can meet in a larger zone. `zone` counts from 0 in each region.
    """
    members = shards.members.copy()
    for sizes, in_region in zip(zones, np.split(members, np.cumsum(replicas)[:-1], axis=1), strict=True):
        copies = in_region.shape[1]
        if copies and domain_sizes(zone[in_region], in_region >= 0).max() > math.ceil(copies / len(sizes)):
            nodes = np.unique(in_region)
            nodes = nodes[np.argsort(zone[nodes], kind="stable")]
            used_sizes = np.unique(zone[nodes], return_counts=True)[1]
            in_region[:] = nodes[levelled_members(tuple(used_sizes.tolist()), copies, len(members))]
    if np.array_equal(members, shards.members):
        return shards
    members[:, : replicas[0]] = with_even_leaders(members[:, : replicas[0]], zone, sum(zones[0]))
    return replace(shards, members=members)
