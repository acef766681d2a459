"""The replica sets of a token ring whose tokens are not known.

Neighbouring ranges of a ring share most of their replicas, so fewer pairs of nodes share keys than in `ranges`.
"""

import numpy as np

from .._base.arrays import Ints
from ..streams import stream
from .tables import Shards


def token_ring(zone: Ints, copies: int, tokens: int, *, is_allocated: bool) -> Shards:
    """Return the ranges of a typical ring in one region, given the zone of each node.

    Cassandra's allocator spaces the tokens of each zone almost evenly. Otherwise they are random.

    Examples
    --------
    >>> ring = token_ring(np.arange(6) % 3, copies=3, tokens=4, is_allocated=True)
    >>> ring.members.shape, np.unique(np.sort(ring.members % 3), axis=0).tolist()
    ((24, 3), [[0, 1, 2]])
    """
    generator = stream(0)
    owners = generator.permutation(len(zone) * tokens) % len(zone)
    positions = generator.random(len(owners))
    for number in np.unique(zone) if is_allocated else ():
        (indices,) = np.nonzero(zone[owners] == number)
        positions[indices] = (np.arange(len(indices)) + positions[indices]) / len(indices)
    order = positions.argsort()
    widths = np.diff(positions[order], prepend=positions.max() - 1)
    return Shards(_next_nodes(owners[order], zone, copies), widths)


def _next_nodes(owners: Ints, zone: Ints, copies: int) -> Ints:
    """Walk along the ring from each range. A zone is used again only as often as there are more copies than zones."""
    members = np.full((copies, len(owners)), -1)
    zone = np.append(zone, -1)  # of an empty slot
    placed = np.zeros(len(owners), int)
    repeats_left = np.full(len(owners), copies - len(np.unique(zone[:-1])))
    ranges = np.arange(len(owners))
    while len(ranges):
        nodes = owners[ranges]
        chosen = members.take(ranges, axis=1)
        is_repeat = (zone[chosen] == zone[nodes]).any(axis=0)
        is_taken = (chosen != nodes).all(axis=0) & (~is_repeat | (repeats_left[ranges] > 0))
        members[placed[ranges], ranges] = np.where(is_taken, nodes, -1)
        placed[ranges] += is_taken
        repeats_left[ranges] -= is_taken & is_repeat
        ranges = ranges[placed[ranges] < copies]
        owners = np.roll(owners, -1)
    return members.T
