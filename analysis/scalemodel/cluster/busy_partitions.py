"""The partitions of a log whose topics are not equally busy.

Kafka balances the number of partitions, and not their bytes. A broker with a busy partition therefore also leads its
share of the others. The partitions of a topic take turns over the brokers, so unlike hot keys, they do not collide.
"""

import heapq
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from .._base.arrays import Floats, Ints
from ..errors import InputError
from .tables import Shards

_COUNT = r"([1-9]\d*(?:[,_\s]\d{3})*)"

PARTITIONS_NAME = re.compile(rf".+:\s*{_COUNT}\s+of\s+{_COUNT}\s+partitions\s*", re.IGNORECASE)
"""The name of a hot key that stands for a topic, such as "orders: 6 of 120 partitions"."""

MAX_SEARCHED_CELLS = 2**21
"""The busiest partitions whose followers are chosen, times all replicas. Those of any further ones average out."""


class BusyPartitions(NamedTuple):
    """The partitions of a busy topic, those of all topics at the same time, and the topic's share of the messages."""

    partitions: int
    total: int
    share: float

    def among(self, partitions: int) -> int:
        """Return the topic's partitions for another total. It gains or loses only whole ones, in proportion."""
        return self.partitions + math.trunc(self.partitions * (partitions - self.total) / self.total)


def split_hot_keys(hot_keys: Mapping[str, float]) -> tuple[tuple[BusyPartitions, ...], dict[str, float]]:
    """Return the entries that name partitions, and the keys.

    Examples
    --------
    >>> split_hot_keys({"orders: 6 of 120 partitions": 0.5, "user-42": 0.1})
    ((BusyPartitions(partitions=6, total=120, share=0.5),), {'user-42': 0.1})
    """
    matches = {name: match for name in hot_keys if (match := PARTITIONS_NAME.fullmatch(name))}
    busy = tuple(BusyPartitions(_count(match[1]), _count(match[2]), hot_keys[name]) for name, match in matches.items())
    return busy, {name: share for name, share in hot_keys.items() if name not in matches}


def _count(text: str) -> int:
    return int(re.sub(r"\D", "", text))


def check_busy_partitions(busy: Sequence[BusyPartitions], partitions: int | None) -> None:
    """Refuse busy partitions that leave no partition or no message for the other topics."""
    if partitions is None:
        raise InputError("a topic in workload.hot_keys needs placement.partitions: set that to the total of all topics")
    if (named_count := sum(topic.among(partitions) for topic in busy)) >= partitions:
        raise InputError(
            f"placement.partitions must exceed the {named_count:,} that workload.hot_keys names (got {partitions:,}): "
            "set it to the total of all topics, and name only the busiest"
        )
    if (named_share := math.fsum(topic.share for topic in busy)) >= 1:
        raise InputError(f"workload.hot_keys must add up to less than 100% (got {named_share:.0%}): lower the shares")


def _groups(busy: Sequence[BusyPartitions], partitions: int) -> tuple[Ints, Floats]:
    """Return the sizes of the groups of equal partitions, and the share of one partition in each, the busiest first."""
    named_counts = [topic.among(partitions) for topic in busy]
    named_shares = [topic.share for topic in busy]
    counts = np.array([*named_counts, partitions - sum(named_counts)])
    shares = np.array([*named_shares, 1 - math.fsum(named_shares)]) / counts
    order = np.argsort(-shares, kind="stable")
    return counts[order], shares[order]


def busiest_share(busy: Sequence[BusyPartitions], partitions: int) -> float:
    """Return the share of the messages that the busiest partition gets."""
    _, shares = _groups(busy, partitions)
    return float(shares[0])


def with_busy_partitions(shards: Shards, zone: Ints, busy: Sequence[BusyPartitions], partitions: int) -> Shards:
    """Make some rows of a layout the busy partitions. Each broker keeps its numbers of leaders and of replicas."""
    counts, shares = _groups(busy, partitions)
    busy_shares = np.repeat(shares[:-1], counts[:-1].clip(max=len(shards)))[: len(shards)]  # a huge log has fewer rows
    quiet_share = max(1 - busy_shares.sum(), 0.0) / (partitions - len(busy_shares))
    excesses = busy_shares - quiet_share
    rows = _rows_with_spread_leaders(shards.members[:, 0], excesses)
    row_shares = shards.share * quiet_share * partitions
    row_shares[rows] += excesses
    spread_count = math.ceil(MAX_SEARCHED_CELLS / shards.members.size)
    members = _with_spread_followers(shards.members, zone, rows[:spread_count], excesses[:spread_count])
    return replace(shards, members=members, share=row_shares)


def _rows_with_spread_leaders(leaders: Ints, excesses: Floats) -> list[int]:
    """Give each busy partition to the leader with the least excess so far, and with the most usual number of rows."""
    free_rows = {leader: np.flatnonzero(leaders == leader).tolist() for leader in np.unique(leaders).tolist()}
    usual_count = len(leaders) // len(free_rows)
    queue = sorted((0.0, abs(len(rows) - usual_count), leader) for leader, rows in free_rows.items())
    busy_rows = []
    for excess in excesses.tolist():
        led_excess, deviation, leader = heapq.heappop(queue)
        busy_rows.append(free_rows[leader].pop())
        if free_rows[leader]:
            heapq.heappush(queue, (round(led_excess + excess, 12), deviation, leader))
    return busy_rows


def _with_spread_followers(members: Ints, zone: Ints, rows: list[int], excesses: Floats) -> Ints:
    """Exchange each follower of the busy rows for the broker of its zone that has the least excess so far.

    The first follower takes over in a failure, so the first followers of one zone's leaders are spread first of all.
    """
    members = members.copy()
    held_excess = np.bincount(members[rows, 0], excesses, len(zone))
    inherited_excess = np.zeros((zone.max() + 1, len(zone)))
    is_free = np.ones(members.shape, bool)
    is_free[:, 0] = False
    for column in range(1, members.shape[1]):
        for row, excess in zip(rows, excesses.tolist(), strict=True):
            leader, follower = members[row, [0, column]]
            is_free[row, column] = False
            is_candidate = zone == zone[follower]
            is_candidate[members[row]] = False
            is_partner = is_free & is_candidate[members] & ~(members == follower).any(axis=1, keepdims=True)
            cells = np.append(row * members.shape[1] + column, np.flatnonzero(is_partner))
            brokers = members.flat[cells]
            from_zone = inherited_excess[zone[leader], brokers] * (column == 1)
            best = np.lexsort(
                (cells % members.shape[1] != column, held_excess[brokers].round(12), from_zone.round(12))
            )[0]
            members.flat[cells[best]] = follower
            members[row, column] = brokers[best]
            held_excess[brokers[best]] += excess
            inherited_excess[zone[leader], brokers[best]] += excess
    return members
