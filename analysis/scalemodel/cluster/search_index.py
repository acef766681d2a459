"""The placement of a search index: whole shards, dealt to neighbouring nodes.

With zone awareness, a zone holds at most a shard's copies divided by the zones, rounded up.
"""

import math

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Ints
from .placing import MAX_RANGES, levelled_members, with_even_leaders, zone_of_nodes
from .tables import Shards

SMALL_SHARDS_PER_NODE = 12
"""The rows per node that stand for many small shards. They divide among the nodes of a zone to within 4%."""


@array_cache(maxsize=256)
def index_shards(
    zones: tuple[tuple[int, ...], ...],
    replicas: tuple[int, ...],
    shard_count: int,
    nodes_per_copy: float,
    *,
    apart: bool,
) -> tuple[Shards, Ints]:
    """Place whole shards on `nodes_per_copy` nodes for each copy. Return them with the zone of each node.

    Examples
    --------
    >>> shards, zone = index_shards(((2, 2, 2),), (2,), 6, 6, apart=True)
    >>> zone.tolist(), np.sort(shards.members).tolist()
    ([0, 1, 0, 2, 1, 2], [[0, 1], [2, 3], [4, 5], [1, 2], [3, 4], [0, 5]])
    """
    columns = []
    node_zones = []
    first_node = 0
    for sizes, copies in zip(zones, replicas, strict=True):
        used_nodes = min(max(math.ceil(nodes_per_copy * copies - 1e-9), copies, 1), sum(sizes))
        zone = zone_of_nodes(sizes, apart=apart)
        if apart and used_nodes < len(zone):
            zone, needed_nodes = _useful_first(zone, copies, nodes_per_copy)
            used_nodes = max(used_nodes, needed_nodes)
        if apart and copies == 2:
            zone[:used_nodes] = _paired_order(zone[:used_nodes])
        members = _dealt_members(used_nodes, copies, shard_count, shifts_rounds=len(set(sizes)) == 1)
        if apart and _most_in_one_zone(zone[members]) > math.ceil(copies / len(sizes)):
            members = _levelled_on(zone[:used_nodes], copies, shard_count)
        columns.append(first_node + members)
        node_zones.append(zone)
        first_node += sum(sizes)
    members = np.hstack(columns)
    zone = np.concatenate(node_zones)
    members[:, : replicas[0]] = _primaries_first(members[:, : replicas[0]], zone, sum(zones[0]))
    return Shards(members, np.full(shard_count, 1 / shard_count)), zone


def small_shard_count(zones: tuple[tuple[int, ...], ...], replicas: tuple[int, ...], searched: float) -> int:
    """Return a number of shards that stands for many small ones, of which a search queries `searched`.

    It is a whole number of rounds over the nodes. Unequal zones need more rounds, because each divides its own share.

    Examples
    --------
    >>> [small_shard_count((sizes,), (2,), 3) for sizes in ((2, 2, 2), (3, 3, 3), (3, 2, 2))]
    [3, 9, 84]
    """
    nodes = [sum(sizes) for sizes in zones]
    shards_per_round = math.lcm(
        *(count // math.gcd(count, copies) for count, copies in zip(nodes, replicas, strict=True))
    )
    enough_shards = min(SMALL_SHARDS_PER_NODE * sum(nodes), MAX_RANGES)
    has_equal_zones = all(len(set(sizes)) == 1 for sizes in zones)
    shard_count = min(searched, enough_shards) if has_equal_zones else enough_shards
    step = min(shards_per_round, max(enough_shards, *nodes))  # unequal regions can have a very long common round
    return step * math.ceil(shard_count / step - 1e-9)


def most_sent_share(shards: Shards) -> float:
    """Return the largest share of the data that one node sends to rebuild another. Only primaries send.

    Examples
    --------
    >>> most_sent_share(Shards(np.array([[0, 1], [1, 0], [0, 2], [1, 2]]), np.full(4, 0.25)))
    0.5
    """
    members = shards.members
    if members.shape[1] == 1:
        return 0.0
    senders = np.repeat(members[:, :1], members.shape[1], axis=1)  # by the member that fails
    senders[:, 0] = members[:, 1]
    _, pair = np.unique((members * (members.max() + 1) + senders).ravel(), return_inverse=True)
    return float(np.bincount(pair, shards.share.repeat(members.shape[1])).max())


def _useful_first(zone: Ints, copies: int, nodes_per_copy: float) -> tuple[Ints, int]:
    """Return the zones with the nodes first that can take shards, and how many of those nodes the copies need.

    A node takes its share of a copy, until its zone has all the copies that it may hold.

    Examples
    --------
    >>> [_useful_first(np.tile([0, 1, 2], 6), copies, 4.5)[1] for copies in (2, 3)]
    [9, 15]
    """
    sizes = np.bincount(zone)
    place_in_zone = np.empty_like(zone)
    place_in_zone[np.argsort(zone, kind="stable")] = np.concatenate([np.arange(size) for size in sizes])
    room = (nodes_per_copy * math.ceil(copies / len(sizes)) - place_in_zone).clip(0.0, 1.0)
    is_useful = room > 1e-9
    is_needed = is_useful & (room.cumsum() - room < nodes_per_copy * copies - 1e-9)
    return zone[np.argsort(~is_useful, kind="stable")], int(is_needed.sum())


def _paired_order(zone: Ints) -> Ints:
    """Order the zones of the nodes for two copies. As in real clusters, some nodes have both neighbours in one zone."""
    largest_first = zone[np.lexsort((zone, -np.bincount(zone)[zone]))]
    paired_zone = np.empty_like(zone)
    paired_zone[::2], paired_zone[1::2] = np.array_split(largest_first, 2)
    return paired_zone


def _dealt_members(node_count: int, copies: int, shard_count: int, *, shifts_rounds: bool) -> Ints:
    """Give the copies to the nodes in turn.

    With `shifts_rounds`, each round starts one node later, so that a node shares shards with both its neighbours.
    That needs equal zones, in which any neighbours are in different zones. With two copies, only the last round
    does, because the real allocator gives some node nearly all of its shards in common with a single partner.
    """
    slots = np.arange(shard_count * copies).reshape(shard_count, copies)
    if shifts_rounds and copies:
        rounds = slots // math.lcm(node_count, copies)
        slots += rounds if copies > 2 else (rounds > 0) & (rounds == rounds.max())
    return slots % node_count


def _most_in_one_zone(member_zones: Ints) -> int:
    """Return the most copies that a zone has of one shard."""
    return max((int((member_zones == zone).sum(axis=1).max()) for zone in np.unique(member_zones)), default=0)


def _levelled_on(zone: Ints, copies: int, shard_count: int) -> Ints:
    """Spread the copies of each shard over the zones of some nodes, with nodes as even as that allows."""
    _, sizes = np.unique(zone, return_counts=True)
    return np.argsort(zone, kind="stable")[levelled_members(tuple(sizes.tolist()), copies, shard_count)]


def _primaries_first(members: Ints, zone: Ints, node_count: int) -> Ints:
    """Put a primary first in each row, so that the nodes have equally many."""
    shard_count, copies = members.shape
    if members.size <= node_count:  # any choice is even, and the first members may all be in one zone
        turns = (np.arange(copies) + np.arange(shard_count)[:, None]) % copies
        members = np.take_along_axis(members, turns, axis=1)
    return with_even_leaders(members, zone, node_count)
