"""The rules of each store: who is asked, who must respond, and when the store refuses. `STORES` is the table of them.

"Row 3" is a row of the store's table of facts: 2 reads, 3 writes, 4 failover, 5 limits.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property

import numpy as np

from . import simulated_stores_placement as places
from .simulated_stores_limits import operations, partition_units, spanner_node
from .simulated_stores_placement import Shard, Shards
from .simulated_stores_plan import Cluster

VENDOR = -1
"""A machine that its vendor runs: it works, and requests never wait for it. Among the lost: those of one zone."""


@dataclass(frozen=True)
class Group:
    """Of these members so many are asked, drawn anew for each request; the answer needs so many of their responses."""

    members: tuple[int, ...]
    trips: tuple[float, ...]
    ask: int
    need: int


@dataclass(frozen=True)
class Route:
    """How one kind of request is served: all groups at once or in sequence, and before or after them a trip."""

    groups: tuple[Group, ...]
    trip: float = 0.0
    is_sequential: bool = False
    is_coordinated: bool = False
    """Whether one of the nearest members sends the request to the others, shortly before it has finished itself."""
    is_fetched: bool = False

    @property
    def way(self) -> float:
        """Seconds on the way between regions, if every member responds at once."""
        return self.trip + max([sorted(group.trips)[group.need - 1] for group in self.groups if group.need], default=0)


Answered = Route | None
"""None: nobody answers."""


@dataclass(frozen=True)
class State:
    """A cluster some time after it has lost nodes."""

    cluster: Cluster
    shards: Shards
    lost: frozenset[int] = frozenset()

    @cached_property
    def up(self) -> list[str]:
        left = {node.region for i, node in enumerate(self.cluster.nodes) if i not in self.lost}
        return [region for region in self.cluster.regions if region in left]

    @property
    def majority_lives(self) -> bool:
        """Of all nodes."""
        nodes = len(self.cluster.nodes)
        return nodes - len(self.lost - {VENDOR}) >= majority(nodes)

    def serving(self, client: str) -> str:
        """Clients of a region that is lost turn to the nearest one left."""
        return client if client in self.up else min(self.up, key=lambda region: self.cluster.trip(client, region))

    def region(self, node: int) -> str:
        return self.cluster.nodes[node].region

    def live(self, shard: Shard) -> list[int]:
        return [node for node in shard.members if node not in self.lost]

    def leader(self, shard: Shard) -> int:
        """The first that is left leads, in the first region where there is one."""
        return min(self.live(shard), key=lambda node: self.cluster.regions.index(self.region(node)))

    def group(self, origin: str, members: list[int], need: int, ask: int | None = None) -> Group:
        trips = tuple(self.cluster.trip(origin, self.region(node)) for node in members)
        return Group(tuple(members), trips, len(members) if ask is None else ask, need)

    def nearest(self, origin: str, members: list[int], count: int) -> tuple[Group, ...]:
        """So many of the nearest members are asked, chance deciding between equally near ones; all must respond."""
        found = []
        for trip in sorted({self.cluster.trip(origin, self.region(node)) for node in members}):
            near = [node for node in members if self.cluster.trip(origin, self.region(node)) == trip]
            take = min(count, len(near))
            if take:
                found.append(self.group(origin, near, take, take))
            count -= take
        return tuple(found)


def vendor_group(copies: int, need: int) -> Group:
    return Group((VENDOR,) * copies, (0.0,) * copies, copies, need)


def majority(n: int) -> int:
    return n // 2 + 1


Rule = Callable[[State, Shard, str], Answered]


# ---------------------------------------------------------------- no leader: Cassandra, ScyllaDB, Dynamo-like stores


def _level(state: State, shard: Shard, client: str, level: str) -> tuple[list[int], int]:
    """Return the members that count for a level, and how many must respond; levels count lost members, too."""
    local = [node for node in shard.members if state.region(node) == client]
    members = local if level.startswith("LOCAL_") and local else list(shard.members)
    word = level.removeprefix("LOCAL_")
    counts = {"ONE": 1, "TWO": 2, "THREE": 3, "QUORUM": majority(len(members)), "ALL": len(members)}
    return members, counts[word] if word in counts else int(word)


def quorum_read(state: State, shard: Shard, client: str) -> Answered:
    """Row 2: only as many replicas are asked as needed, the nearest ones. (One more if they are slow: left out.)"""
    members, need = _level(state, shard, client, state.cluster.reads)
    live = [node for node in members if node not in state.lost]
    return Route(state.nearest(client, live, need)) if len(live) >= need else None


def quorum_write(state: State, shard: Shard, client: str) -> Answered:
    """Row 3: a write always goes to every replica; the level says how many responses are awaited."""
    members, need = _level(state, shard, client, state.cluster.writes)
    live = [node for node in members if node not in state.lost]
    rest = [node for node in state.live(shard) if node not in live]
    return Route((state.group(client, live, need), state.group(client, rest, 0))) if len(live) >= need else None


def coordinated_write(state: State, shard: Shard, client: str) -> Answered:
    """A token-aware driver sends the write to one replica, whose own response is always awaited."""
    route = quorum_write(state, shard, client)
    return route and replace(route, is_coordinated=True)


# ---------------------------------------------------------------- a leader or primary


def leader_read(state: State, shard: Shard, client: str) -> Answered:
    """The leader alone answers: Redis, MongoDB, Kafka, SQL primaries; CockroachDB's leaseholder without a round."""
    if not state.live(shard):
        return None
    leader = state.leader(shard)
    return Route((state.group(state.region(leader), [leader], 1),), state.cluster.trip(client, state.region(leader)))


def leader_write(followers: Callable[[int, int], int], is_sequential: bool = False) -> Rule:
    """Return the rule for a write to the leader, which all followers copy, and some of them before the answer.

    `followers` says how many, from the number of members and of those that live.
    """

    def write(state: State, shard: Shard, client: str) -> Answered:
        live = state.live(shard)
        if not live or (need := followers(len(shard.members), len(live))) > len(live) - 1:
            return None
        leader = state.leader(shard)
        home = state.region(leader)
        others = state.group(home, [node for node in live if node != leader], need)
        return Route((state.group(home, [leader], 1), others), state.cluster.trip(client, home), is_sequential)

    return write


alone = leader_write(lambda members, live: 0)
"""Redis, PostgreSQL, MySQL row 3: the primary answers at once, copies follow."""

by_majority = leader_write(lambda members, live: majority(members) - 1)
"""The leader, and as many others as make a majority with it.

etcd, CockroachDB: the leader applies only what is on its own disk.
"""

by_majority_from_oplog = leader_write(lambda members, live: majority(members) - 1, is_sequential=True)
"""MongoDB: the secondaries fetch what the primary has applied."""

by_all_in_sync = leader_write(lambda members, live: live - 1)
"""Elasticsearch row 3: all copies that are in sync; lost ones no longer are."""


def by_two_in_sync(state: State, shard: Shard, client: str) -> Answered:
    """Kafka row 3: the same, and refused if fewer than two are, the common minimum. The followers fetch.

    Lost brokers are back and in sync, but do not lead yet.
    """
    if len(state.live(shard)) < min(len(shard.members), 2):
        return None
    leader = state.leader(shard)
    home = state.region(leader)
    followers = [node for node in shard.members if node != leader]
    groups = state.group(home, [leader], 1), state.group(home, followers, len(followers))
    return Route(groups, state.cluster.trip(client, home), is_sequential=True, is_fetched=True)


def if_majority_lives(rule: Rule) -> Rule:
    """MongoDB, CockroachDB row 4: without a majority of its members a shard has no leader, and reads fail as well."""
    return lambda state, shard, client: (
        rule(state, shard, client) if len(state.live(shard)) >= majority(len(shard.members)) else None
    )


def confirmed_read(state: State, shard: Shard, client: str) -> Answered:
    """etcd row 2: any member of the client's region serves it, after a majority has confirmed who leads.

    The confirmation is a heartbeat, which is no work. A read of ONE is "serializable": that member alone.
    """
    live = state.live(shard)
    near = min(state.cluster.trip(client, state.region(node)) for node in live) if live else 0.0
    members = [node for node in live if state.cluster.trip(client, state.region(node)) == near]
    if state.cluster.reads in ("1", "ONE", "LOCAL_ONE"):
        return Route((state.group(client, members, 1, 1),)) if live else None
    if len(live) < majority(len(shard.members)):
        return None
    home = state.region(state.leader(shard))
    rounds = sorted(state.cluster.trip(home, state.region(node)) for node in live)  # the leader's own is first, 0
    confirmed = state.cluster.trip(state.region(members[0]), home) + rounds[majority(len(shard.members)) - 1]
    return Route((state.group(client, members, 1, 1),), confirmed)


# ---------------------------------------------------------------- the others


def reader_endpoint(state: State, shard: Shard, client: str) -> Answered:
    """Aurora row 2: any reader; the writer only if there is no reader."""
    live = state.live(shard)
    return Route((state.group(client, live[1:] or live, 1, 1),)) if live else None


def aurora_write(state: State, shard: Shard, client: str) -> Answered:
    """Aurora row 3: the writer, and 4 of 6 storage copies at the same time; readers replay, and are not waited for."""
    live = state.live(shard)
    if not live:
        return None
    readers, copies = state.group(client, live[1:], 0), 4 if VENDOR in state.lost else 6
    return Route((state.group(client, live[:1], 1), readers, vendor_group(copies, 4)))


def first_server(state: State, shard: Shard, client: str) -> Answered:
    """Memcached row 4: clients leave a dead server out, and the next on the ring takes its keys, empty."""
    live = state.live(shard)
    return Route((state.group(client, live[:1], 1),)) if live else None


def search(state: State, shard: Shard, client: str) -> Answered:
    """Elasticsearch row 2: one copy of each shard of the index, primary or replica in turn.

    The plan is one index with as many shards as keep all nodes busy.
    """
    copies = [state.live(each) for each in state.shards]
    return Route(tuple(state.group(client, live, 1, 1) for live in copies)) if all(copies) else None


def one_server(state: State, shard: Shard, client: str) -> Answered:
    """DynamoDB, Spanner row 2: any replica, which the vendor runs. The node counts what it may do for its customer."""
    return Route((Group(shard.members, (0.0,), 1, 1),))


def voted_write(state: State, shard: Shard, client: str) -> Answered:
    """DynamoDB, Spanner row 3: the leader and one of the two others, each in another zone."""
    return Route((Group(shard.members, (0.0,), 1, 1), vendor_group(1 if VENDOR in state.lost else 2, 1)))


# ---------------------------------------------------------------- when a whole cluster refuses


def redis_stops(state: State) -> bool:
    """Row 4: a majority of the primaries elects; one slot without a primary, and the whole cluster refuses."""
    primaries = [shard.members[0] for shard in state.shards]
    left = sum(node not in state.lost for node in primaries)
    return left < len(primaries) and (left < majority(len(primaries)) or not all(map(state.live, state.shards)))


def sentinels_stop(state: State) -> bool:
    """Row 4: a majority of all sentinels elects. One runs on each node."""
    return state.shards[0].members[0] in state.lost and not state.majority_lives


def masters_stop(state: State) -> bool:
    """Elasticsearch row 4: a majority of the master-eligible nodes must live, and every node is one by default."""
    return not state.majority_lives


# ---------------------------------------------------------------- the table


@dataclass(frozen=True)
class Store:
    place: Callable[[Cluster, np.random.Generator], Shards]
    read: Rule
    write: Rule
    stops: Callable[[State], bool] = lambda state: False
    utilisation: Callable[[Cluster, np.ndarray, np.ndarray, bool], np.ndarray] = operations
    vendor: bool = False
    """Nothing waits, and what is lost is one of three copies, each in a zone of its own."""


STORES = {
    "custom": Store(places.spread_ring, quorum_read, quorum_write),
    "cassandra": Store(places.allocated_ring, quorum_read, coordinated_write),
    "scylladb": Store(places.random_ring, quorum_read, coordinated_write),
    "redis": Store(places.groups, leader_read, alone, redis_stops),
    "valkey": Store(places.groups, leader_read, alone, redis_stops),
    "redis-sentinel": Store(places.everywhere, leader_read, alone, sentinels_stop),
    "memcached": Store(places.ketama, first_server, first_server),
    "etcd": Store(places.everywhere, confirmed_read, by_majority),
    "postgresql": Store(places.everywhere, leader_read, alone),
    "mysql": Store(places.everywhere, leader_read, alone),
    "sharded-sql": Store(places.groups, leader_read, alone),
    "aurora": Store(places.everywhere, reader_endpoint, aurora_write),
    "mongodb": Store(places.groups, if_majority_lives(leader_read), by_majority_from_oplog),
    "cockroachdb": Store(places.led, if_majority_lives(leader_read), by_majority),
    "kafka": Store(places.led_by_racks, leader_read, by_two_in_sync),
    "elasticsearch": Store(places.groups, search, by_all_in_sync, masters_stop),
    "dynamodb": Store(places.partitions, one_server, voted_write, utilisation=partition_units, vendor=True),
    "spanner": Store(places.splits, one_server, voted_write, utilisation=spanner_node, vendor=True),
}
