"""The replica sets of a token ring, and a typical ring for tokens that are not known.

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
    return Shards(next_nodes(owners[order], zone, copies), widths)


def next_nodes(owners: Ints, zone: Ints, copies: int) -> Ints:
    """Walk along the ring from each range. A zone is used again only as often as there are more copies than zones."""
    node_gaps, zone_gaps = _gaps(owners), _gaps(zone[owners])
    members = np.empty(len(owners) * copies, np.int64)
    ranges = np.arange(len(owners))
    slots = ranges * copies
    repeats_left = np.full(len(owners), copies - len(np.unique(zone[owners])))
    for step in range(len(owners)):
        tokens = (ranges + step) % len(owners)
        is_new_zone = zone_gaps[tokens] > step
        is_repeat = ~is_new_zone & (node_gaps[tokens] > step) & (repeats_left > 0)
        members[slots] = owners[tokens]  # overwritten by the next token, unless this one is taken
        slots += is_new_zone | is_repeat
        repeats_left -= is_repeat
        (walking,) = np.nonzero(slots < (ranges + 1) * copies)
        if not len(walking):
            break
        ranges = ranges[walking]
        slots = slots[walking]
        repeats_left = repeats_left[walking]
    return members.reshape(-1, copies)


def _gaps(labels: Ints) -> Ints:
    """Return the number of steps back along the ring to the previous token with the same label."""
    order = np.tile(labels.astype(np.min_scalar_type(labels.max())), 2).argsort(kind="stable")
    gaps = np.empty_like(order)
    gaps[order[1:]] = np.diff(order)
    return gaps[len(labels) :]
