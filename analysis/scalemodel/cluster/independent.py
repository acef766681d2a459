"""Tables for schemes that choose the nodes of each key on their own, such as rendezvous hashing.

Such a scheme spreads a failed node's work evenly. In a small random table, some pairs of nodes share many more ranges
than the others, and the worst failure finds the closest pair. Exchanging replicas within a zone separates those pairs.
Every node keeps its number of ranges, and every range its zones.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import cycle, islice, permutations

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Ints
from ..streams import stream
from .placing import (
    ENOUGH_RANGES_PER_NODE,
    RANGES_PER_NODE,
    Spread,
    count_ranges,
    place_in_zones,
    with_even_leaders,
    zone_of_nodes,
)
from .tables import Shards

MAX_EXCESS_LOAD = 0.01
"""The part of its load that a node may gain in a failure beyond its even share, before rounding to whole ranges."""

MAX_TRIED_ROWS = 64
"""The ranges that are tried for one exchange. Where none suits, the pair stays close, which errs on the safe side."""

MAX_SEPARATED_REPLICAS = 16
"""With more replicas, each takes so little from a failed one that the closest pair hardly differs from the mean."""

Link = tuple[int, int]
"""Two columns of a table."""


@array_cache(maxsize=256)
def independent_ranges(
    zones: tuple[tuple[int, ...], ...], replicas: tuple[int, ...], spread: Spread, *, leads: bool
) -> Shards:
    """Place ranges as `ranges` does, but so that the other nodes take about equal parts of a failed node's work."""
    zone = zone_of_nodes([size for sizes in zones for size in sizes], apart=False)
    has_equal_zones = all(len(set(sizes)) == 1 for sizes in zones)
    fewest_copies = min(filter(None, replicas))

    def placed(range_count: int) -> Ints:
        members = place_in_zones(zones, replicas, range_count, spread, allocated=True, levelled=has_equal_zones)
        return _with_even_partners(members, zone, fewest_copies)

    # Where one node takes over a whole range, the ranges must be finer for the same rounding error.
    has_one_heir = leads or fewest_copies <= 2
    range_count = count_ranges(zones, replicas, ENOUGH_RANGES_PER_NODE if has_one_heir else RANGES_PER_NODE)
    copies = replicas[0]
    rotated_count = count_ranges(zones, replicas, ENOUGH_RANGES_PER_NODE // max(copies, 1))
    if not leads:
        members = placed(range_count)
    elif has_equal_zones and copies * rotated_count <= range_count:
        members = _led_by_each_member(placed(rotated_count), copies)
    else:
        members = placed(range_count)
        members[:, :copies] = with_even_leaders(members[:, :copies], zone, sum(zones[0]))
    if leads and copies > 1:
        members = _separated(members, zone, [(0, 1)], 0.0, range(2, copies))  # the second member succeeds the leader
    return Shards(members, np.full(len(members), 1 / len(members)))


def _led_by_each_member(members: Ints, copies: int) -> Ints:
    """Split each range among its first `copies` members, so that nodes with equally many ranges lead equally many.

    The other members, and with them their zones, take turns to succeed the leader.
    """
    rotations = [np.roll(np.sort(members[:, :copies], axis=1), -slot, axis=1) for slot in range(copies)]
    leaders, followers = np.hsplit(np.vstack(rotations), [1])
    turn = leaders.ravel().argsort(kind="stable").argsort(kind="stable")  # consecutive in the ranges of one leader
    order = (turn[:, None] + np.arange(copies - 1)) % max(copies - 1, 1)
    return np.hstack([leaders, np.take_along_axis(followers, order, axis=1), np.tile(members[:, copies:], (copies, 1))])


def _with_even_partners(members: Ints, zone: Ints, copies: int) -> Ints:
    """Return a table in which the nodes of any two zones share about equally many ranges.

    The reads of a failed node are divided among the other `copies` of its region.
    """
    if not 1 < members.shape[1] <= MAX_SEPARATED_REPLICAS:
        return members
    allowed_excess = MAX_EXCESS_LOAD * max(copies - 1, 1) * members.size / len(zone)
    return _separated(members, zone, list(permutations(range(members.shape[1]), 2)), allowed_excess)


def _separated(
    members: Ints, zone: Ints, links: list[Link], allowed_excess: float, spare_columns: Iterable[int] = ()
) -> Ints:
    """Replace the second node of each link that joins two nodes more often than the mean of their zones allows.

    The replacement comes from one of the row's own `spare_columns`, which are in no link, or else from another row.
    """
    firsts, seconds = (members[:, list(columns)] for columns in zip(*links, strict=True))
    sizes = np.bincount(zone)
    zone_pairs = zone[firsts] * len(sizes) + zone[seconds]
    node_pairs = np.maximum(np.outer(sizes, sizes) - np.diag(sizes), 1).ravel()
    means = np.bincount(zone_pairs.ravel(), minlength=len(node_pairs)) / node_pairs
    limits = np.ceil(means + allowed_excess - 1e-9).astype(np.int64).reshape(len(sizes), -1)
    table = _PairedTable(members, zone, links, limits)

    shuffled_rows = stream(6).random(len(members)).argsort(kind="stable")
    peers: dict[tuple[int, int], Iterator[int]] = {}
    for row, (first, column) in table.close_links:
        room = table.room(table.members.item(row, first), table.members.item(row, column))
        if room >= 0 or any(table.reorder(row, (first, column), spare) for spare in spare_columns):
            continue
        place = column, zone.item(table.members.item(row, column))
        if place not in peers:
            peers[place] = cycle(shuffled_rows[zone[table.members[shuffled_rows, column]] == place[1]].tolist())
        # Where all other pairs are full, it still helps to leave them less close than this one.
        for min_room in (1,) if room == -1 else (1, 0):
            if any(table.exchange(row, other, column, min_room) for other in islice(peers[place], MAX_TRIED_ROWS)):
                break
    return table.members


class _PairedTable:
    """A copy of a table, with the number of links between any two nodes and its limit for any two zones."""

    def __init__(self, members: Ints, zone: Ints, links: list[Link], limits: Ints) -> None:
        self.members = members.copy()
        self._zone: list[int] = zone.tolist()
        self._limits: list[list[int]] = limits.tolist()
        self._links = links
        firsts, seconds = (members[:, list(columns)] for columns in zip(*links, strict=True))
        self._linked_nodes = seconds.ravel()[firsts.ravel().argsort(kind="stable")]
        self._starts = [0, *np.bincount(firsts.ravel(), minlength=len(zone)).cumsum().tolist()]
        self._counts: dict[int, Counter[int]] = {}
        codes = firsts * len(zone) + seconds
        pairs, counts = np.unique(codes, return_counts=True)
        close_pairs = pairs[counts > limits[zone[pairs // len(zone)], zone[pairs % len(zone)]]]
        self.close_links = [(row, links[link]) for row, link in np.argwhere(np.isin(codes, close_pairs)).tolist()]

    def _partners(self, node: int) -> Counter[int]:
        """Count the links of a node on first use, because most nodes of a large table need no exchange."""
        if node not in self._counts:
            self._counts[node] = Counter(self._linked_nodes[self._starts[node] : self._starts[node + 1]].tolist())
        return self._counts[node]

    def room(self, first: int, second: int) -> int:
        """Return how many more links two nodes may have."""
        return self._limits[self._zone[first]][self._zone[second]] - self._partners(first)[second]

    def reorder(self, row: int, link: Link, spare_column: int) -> bool:
        """Exchange the second node of a link for another of its row that has room, and return whether it had."""
        first, second, spare = self.members[row, [*link, spare_column]].tolist()
        if self.room(first, spare) <= 0:
            return False
        self._partners(first).update({second: -1, spare: 1})
        self.members[row, [link[1], spare_column]] = spare, second
        return True

    def exchange(self, row: int, other_row: int, column: int, min_room: int) -> bool:
        """Exchange one member of two rows if all of their new pairs have enough room, and return whether they had."""
        rows = one, other = self.members[row].tolist(), self.members[other_row].tolist()
        if one[column] in other or other[column] in one or self._zone[one[column]] != self._zone[other[column]]:
            return False
        links = [link for link in self._links if column in link]
        old_pairs = [(nodes[first], nodes[second]) for nodes in rows for first, second in links]
        one[column], other[column] = other[column], one[column]
        new_pairs = [(nodes[first], nodes[second]) for nodes in rows for first, second in links]
        if any(self.room(*pair) < min_room for pair in new_pairs):
            return False
        for change, pairs in ((-1, old_pairs), (1, new_pairs)):
            for first, second in pairs:
                self._partners(first)[second] += change
        self.members[row, column] = one[column]
        self.members[other_row, column] = other[column]
        return True
