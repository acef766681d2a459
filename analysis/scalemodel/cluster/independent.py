"""Tables for schemes that choose the nodes of each key on their own, such as rendezvous hashing.

Such a scheme spreads a failed node's work evenly. In a small random table, some pairs of nodes share many more ranges
than the others, and the worst failure finds the closest pair. Exchanging replicas within a zone separates those pairs.
Every node keeps its number of ranges, and every range its zones.
"""

import math
from collections.abc import Iterator
from itertools import cycle, islice, permutations

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Ints
from ..streams import stream
from .placing import (
    ENOUGH_RANGES_PER_NODE,
    MAX_RANGES,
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

LED_RANGES_PER_NODE = 48
"""The ranges that each node leads. They move whole to a successor, so each is a rounding error of 2%."""

MAX_TRIED_ROWS = 64
"""The ranges that are tried for one exchange. Where none suits, the pair stays close, which errs on the safe side."""

MAX_SEPARATED_REPLICAS = 16
"""With more replicas, each takes so little from a failed one that the closest pair hardly differs from the mean."""


@array_cache(maxsize=256)
def independent_ranges(
    zones: tuple[tuple[int, ...], ...], replicas: tuple[int, ...], spread: Spread, *, leads: bool
) -> Shards:
    """Place ranges as `ranges` does, but so that the other nodes take about equal parts of a failed node's work."""
    zone = zone_of_nodes([size for sizes in zones for size in sizes], apart=False)
    has_equal_zones = all(len(set(sizes)) == 1 for sizes in zones)
    fewest_copies = min(filter(None, replicas))

    def placed(ranges_per_node: int) -> Ints:
        range_count = count_ranges(zones, replicas, ranges_per_node)
        members = place_in_zones(zones, replicas, range_count, spread, allocated=True, levelled=has_equal_zones)
        return _with_even_partners(members, zone, fewest_copies)

    copies = replicas[0]
    orders = copies * (copies - 1)
    # Splitting into every order leaves few ranges per node. That shows if a lost zone has several copies of each.
    suits_every_order = has_equal_zones and (len(zones[0]) == 1 or copies <= len(zones[0]))
    if not leads:  # where one node takes over a whole range, the ranges must be finer for the same rounding error
        members = placed(ENOUGH_RANGES_PER_NODE if fewest_copies <= 2 else RANGES_PER_NODE)
    elif suits_every_order and 0 < orders <= LED_RANGES_PER_NODE <= MAX_RANGES / len(zone):
        members = _in_every_order(placed(math.ceil(LED_RANGES_PER_NODE / orders)), copies)
    else:
        members = placed(LED_RANGES_PER_NODE)
        members[:, :copies] = with_even_leaders(members[:, :copies], zone, sum(zones[0]))
    return Shards(members, np.full(len(members), 1 / len(members)))


def _in_every_order(members: Ints, copies: int) -> Ints:
    """Split each range into one part for each leader and successor among its first `copies` members.

    A node then leads in proportion to its ranges, and succeeds another in proportion to the ranges that they share.
    """
    columns = range(members.shape[1])
    orders = [[*pair, *(other for other in columns if other not in pair)] for pair in permutations(range(copies), 2)]
    return np.vstack([members[:, order] for order in orders])


def _with_even_partners(members: Ints, zone: Ints, copies: int) -> Ints:
    """Return a table in which the nodes of any two zones share about equally many ranges.

    The reads of a failed node are divided among the other `copies` of its region.
    """
    if not 1 < members.shape[1] <= MAX_SEPARATED_REPLICAS:
        return members
    table = _PairedTable(members, zone, MAX_EXCESS_LOAD * max(copies - 1, 1) * members.size / len(zone))
    shuffled_rows = stream(6).random(len(members)).argsort(kind="stable")
    peers: dict[tuple[int, int], Iterator[int]] = {}
    for row, partner_column, column in table.close_pairs:
        nodes = table.rows[row]
        room = table.room(nodes[partner_column], nodes[column])
        if room >= 0:
            continue
        place = column, zone.item(nodes[column])
        if place not in peers:
            peers[place] = cycle(shuffled_rows[zone[members[shuffled_rows, column]] == place[1]].tolist())
        # Where all other pairs are full, it still helps to leave them less close than this one.
        for min_room in (1,) if room == -1 else (1, 0):
            if any(table.exchange(row, other, column, min_room) for other in islice(peers[place], MAX_TRIED_ROWS)):
                break
    return np.array(table.rows)


class _PairedTable:
    """The rows of a table, and how many more of them any two nodes may share: the mean of their zones, and an excess.

    Attributes
    ----------
    close_pairs : list of list of int
        The row and the two columns of each pair of nodes that shares too many at first.
    """

    def __init__(self, members: Ints, zone: Ints, allowed_excess: float) -> None:
        self.rows: list[list[int]] = members.tolist()
        columns = np.array(np.triu_indices(members.shape[1], 1))
        firsts, seconds = members[:, columns[0]], members[:, columns[1]]
        sizes = np.bincount(zone)
        zone_pairs = (zone[firsts] * len(sizes) + zone[seconds]).ravel()
        shared = np.bincount(zone_pairs, minlength=len(sizes) ** 2).reshape(len(sizes), -1)
        means = (shared + shared.T) / np.maximum(np.outer(sizes, sizes) - np.diag(sizes), 1)
        limits = np.ceil(means + allowed_excess - 1e-9).astype(np.int64)
        codes = np.minimum(firsts, seconds) * len(zone) + np.maximum(firsts, seconds)
        distinct_codes, index, counts = np.unique(codes.ravel(), return_inverse=True, return_counts=True)
        rows, pairs = np.nonzero(counts[index].reshape(codes.shape) > limits[zone[firsts], zone[seconds]])
        self.close_pairs: list[list[int]] = np.column_stack([rows, *columns[:, pairs]]).tolist()
        self._zone: list[int] = zone.tolist()
        self._limits: list[list[int]] = limits.tolist()
        self._counts: dict[int, int] = dict(zip(distinct_codes.tolist(), counts.tolist(), strict=True))

    def _code(self, first: int, second: int) -> int:
        return first * len(self._zone) + second if first < second else second * len(self._zone) + first

    def room(self, first: int, second: int) -> int:
        """Return how many more rows two nodes may share."""
        return self._limits[self._zone[first]][self._zone[second]] - self._counts.get(self._code(first, second), 0)

    def exchange(self, row: int, other_row: int, column: int, min_room: int) -> bool:
        """Exchange one member of two rows if all of their new pairs have enough room, and return whether they had."""
        one, other = self.rows[row], self.rows[other_row]
        if one[column] in other or other[column] in one:
            return False
        moves = ((one, one[column], other[column]), (other, other[column], one[column]))
        for nodes, leaving, joining in moves:
            if any(self.room(node, joining) < min_room for node in nodes if node != leaving):
                return False
        for nodes, leaving, joining in moves:
            for node in nodes:
                if node != leaving:
                    self._counts[self._code(node, leaving)] -= 1
                    code = self._code(node, joining)
                    self._counts[code] = self._counts.get(code, 0) + 1
            nodes[column] = joining
        return True
