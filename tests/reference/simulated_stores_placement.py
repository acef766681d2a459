"""Where the copies of keys lie. A shard is a group of keys with the same members; the first leads, if any does."""

from collections import Counter
from dataclasses import dataclass

import numpy as np

from scalemodel.placement import CassandraRing
from scalemodel.topology import Topology

from .simulated_stores_limits import partition_units
from .simulated_stores_plan import Cluster

HOT = 50_000
"""So many of the most popular keys are placed one by one; all others are spread over the shards by their size."""


@dataclass(frozen=True)
class Shard:
    width: float
    """Its share of the keys."""
    members: tuple[int, ...]


Shards = list[Shard]


def merged(shards: Shards) -> Shards:
    """Shards with the same members are one."""
    widths: dict[tuple[int, ...], float] = {}
    for shard in shards:
        widths[shard.members] = widths.get(shard.members, 0.0) + shard.width
    return [Shard(width, members) for members, width in widths.items()]


def requests_of(cluster: Cluster, shards: Shards, rng: np.random.Generator) -> np.ndarray:
    """The share of requests for each shard: popular keys are in one by chance."""
    widths = np.array([shard.width for shard in shards])
    widths /= widths.sum()
    hot = np.arange(1, min(HOT, cluster.objects) + 1) ** -cluster.alpha
    a, first, last = cluster.alpha, len(hot) + 0.5, cluster.objects + 0.5
    rest = 0.0 if last <= first else np.log(last / first) if a == 1 else (last ** (1 - a) - first ** (1 - a)) / (1 - a)
    where = np.searchsorted(np.cumsum(widths)[:-1], rng.random(len(hot)))
    return (np.bincount(where, hot, len(shards)) + rest * widths) / (hot.sum() + rest)


# ---------------------------------------------------------------- every node holds everything


def everywhere(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """One shard; its leader is in the first region."""
    return [Shard(1.0, tuple(range(len(cluster.nodes))))]


# ---------------------------------------------------------------- groups of nodes that hold the same keys


def groups(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """As many nodes as there are copies make a shard, in different zones; no zone has more leaders than it must."""
    copies, nodes = sum(cluster.copies.values()), cluster.nodes
    count = max(1, len(nodes) // copies)
    members = [[i for i in range(len(nodes)) if i % count == shard] for shard in range(count)]  # nodes are in zones
    home = [[i for i in held if nodes[i].region == nodes[held[0]].region] for held in members]
    best = [held[0] for held in home]

    def crowd(leaders: list[int]) -> list[int]:
        return sorted(Counter(nodes[i].zone for i in leaders).values(), reverse=True)

    for _ in range(20):
        leaders = [held[rng.integers(len(held))] for held in home]
        for _ in range(3):
            for shard in rng.permutation(count):
                taken = Counter(nodes[i].zone for other, i in enumerate(leaders) if other != shard)
                leaders[shard] = min(home[shard], key=lambda i: taken[nodes[i].zone])
        best = min(best, leaders, key=crowd)
    return [
        Shard(1 / count, (leader, *(i for i in held if i != leader)))
        for held, leader in zip(members, best, strict=True)
    ]


# ---------------------------------------------------------------- ranges of a ring, each with members of its own


CHOSEN_FOR = 3
"""Cassandra row 6: tokens are chosen so that three replicas are even, however many a keyspace has."""


def ring(cluster: Cluster, rng: np.random.Generator, tokens: int = 16, diverse: bool = False) -> Shards:
    """A ring with tokens chosen for an even load, copies in as many zones of each region as there are."""
    cuts, held = [], []
    for region, copies in cluster.copies.items():
        mine = [i for i, node in enumerate(cluster.nodes) if node.region == region]
        if not copies or not mine:
            continue
        owners = _tokens(cluster, mine, tokens, rng)
        zones = len({cluster.nodes[i].zone for i in mine})
        replicas = _walk(cluster, owners, min(copies, len(mine)), zones, diverse)
        first = min(copies, CHOSEN_FOR)
        chosen = zones == 1 or zones >= first  # else Cassandra refuses to choose tokens for an even load
        widths = (
            _even(_walk(cluster, owners, first, zones, diverse))
            if chosen
            else np.full(len(replicas), 1 / len(replicas))
        )
        cuts.append(np.cumsum(widths))
        held.append(replicas)
    return _overlaid(cuts, held)


def _overlaid(cuts: list[np.ndarray], held: list[np.ndarray]) -> Shards:
    """Combine the rings of all regions, given the ends of their ranges and the replicas of each range."""
    ends = np.unique(np.round(np.concatenate(cuts), 12))
    middles = ends - np.diff(ends, prepend=0) / 2
    rows = [replicas[np.searchsorted(cut[:-1], middles)] for cut, replicas in zip(cuts, held, strict=True)]
    members = np.concatenate(rows, axis=1)
    return [Shard(width, tuple(map(int, row))) for width, row in zip(np.diff(ends, prepend=0), members, strict=True)]


def allocated_ring(cluster: Cluster, rng: np.random.Generator, tokens: int = 16, allocates: bool = True) -> Shards:
    """The tokens of Cassandra's own allocator, which are random in two racks. The plan's tables do not use it."""
    cuts, held = [], []
    for region, copies in cluster.copies.items():
        mine = np.array([i for i, node in enumerate(cluster.nodes) if node.region == region])
        zones = [cluster.nodes[i].zone for i in mine]
        zone_count = len(set(zones))
        positions = rng.random((len(mine), tokens))
        if allocates and (zone_count != 2 or copies <= 2):
            topology = Topology(list(map(str, mine)), None, {"zone": zones})
            factor = copies if zone_count == 2 else CHOSEN_FOR
            spread = "zone" if zone_count > 1 else None
            allocator = CassandraRing(topology, tokens, None, "replicas", factor, spread, seed=int(rng.integers(1000)))
            positions = np.array(list(allocator.tokens), float) / 2**64 + 0.5
        order = np.argsort(positions, axis=None, kind="stable")
        replicas = _walk(cluster, mine[order // tokens], min(copies, len(mine)), zone_count, diverse=False)
        cuts.append(np.append(positions.ravel()[order], 1.0))
        held.append(np.sort(np.vstack([replicas, replicas[:1]]), axis=1))
    return _overlaid(cuts, held)


def random_ring(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """ScyllaDB: 256 random tokens per node."""
    return allocated_ring(cluster, rng, tokens=256, allocates=False)


def spread_ring(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """A ring whose copies lie in the zones as evenly as they go."""
    return ring(cluster, rng, diverse=True)


def _tokens(cluster: Cluster, mine: list[int], tokens: int, rng: np.random.Generator) -> np.ndarray:
    """The owners along the ring: each token of a zone lies in an even part of the ring, and its nodes take turns."""
    places, owners = [], []
    for zone in sorted({cluster.nodes[i].zone for i in mine}):
        inside = [i for i in mine if cluster.nodes[i].zone == zone]
        owners += [i for _ in range(tokens) for i in rng.permutation(inside)]
        count = tokens * len(inside)
        places.append((np.arange(count) + rng.random(count)) / count)
    return np.array(owners)[np.argsort(np.concatenate(places), kind="stable")]


def _walk(cluster: Cluster, owners: np.ndarray, copies: int, zones: int, diverse: bool) -> np.ndarray:
    """NetworkTopologyStrategy: the next nodes along the ring, a zone twice only if there are fewer zones than copies.

    Then the first nodes met are taken, so that 5 copies in 3 zones may be 3, 1 and 1. With `diverse`, a zone gets
    another copy only when none has fewer: 2, 2 and 1.
    """
    size = Counter(cluster.nodes[i].zone for i in set(owners.tolist()))
    rows = np.empty((len(owners), copies), int)
    for start in range(len(owners)):
        chosen: list[int] = []
        seen: set[str] = set()
        repeats, at = copies - zones, start
        while len(chosen) < copies:
            node = int(owners[at % len(owners)])
            at += 1
            if node in chosen:
                continue
            if diverse:
                has = Counter(cluster.nodes[i].zone for i in chosen)
                if has[cluster.nodes[node].zone] > min(has[zone] for zone in size if has[zone] < size[zone]):
                    continue
            elif cluster.nodes[node].zone in seen:
                if repeats <= 0 and at - start < len(owners):
                    continue
                repeats -= 1
            seen.add(cluster.nodes[node].zone)
            chosen.append(node)
        rows[start] = chosen
    return rows


def _even(replicas: np.ndarray) -> np.ndarray:
    """Widths of the ranges with which all nodes hold as much, as far as their zones allow it."""
    widths = np.full(len(replicas), 1 / len(replicas))
    present = np.unique(replicas)
    for _ in range(400):
        holds = np.bincount(replicas.ravel(), np.repeat(widths, replicas.shape[1]))
        pull = np.ones(len(holds))
        pull[present] = holds[present].mean() / holds[present]
        widths *= np.prod(pull[replicas], axis=1) ** 0.5
        widths /= widths.sum()
    return widths


def led(cluster: Cluster, rng: np.random.Generator, by_racks: bool = False) -> Shards:
    """Ranges, each with a leader in the first region; every node there leads as many, whatever its zone.

    CockroachDB's allocator takes the set of nodes with the highest diversity, Kafka goes through the racks in turn.
    """
    shards = ring(cluster, rng, tokens=32, diverse=True)
    home = next(region for region in cluster.regions if cluster.copies.get(region))
    rack_sizes = Counter(cluster.nodes)
    leads: Counter[int] = Counter()
    chosen: dict[int, int] = {}
    for turn in range(5):
        for i in rng.permutation(len(shards)) if turn else np.argsort([-shard.width for shard in shards]):
            if turn:
                leads[chosen[i]] -= shards[i].width
            near = [node for node in shards[i].members if cluster.nodes[node].region == home]
            chosen[i] = min(near, key=lambda node: leads[node] * (rack_sizes[cluster.nodes[node]] if by_racks else 1))
            leads[chosen[i]] += shards[i].width
    return _followed(cluster, shards, chosen, rng)


def led_by_racks(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """Kafka with many partitions: every rack of the first region leads as many, whatever its size."""
    return led(cluster, rng, by_racks=True)


def _followed(cluster: Cluster, shards: Shards, chosen: dict[int, int], rng: np.random.Generator) -> Shards:
    """Order the followers so that they take over equally much, from a leader in their region or from all of another."""
    after: Counter[tuple[int | str, int]] = Counter()
    result = []
    for i in rng.permutation(len(shards)):
        leader, width = chosen[i], shards[i].width
        home = cluster.nodes[leader].region
        order = [leader]
        for region in sorted(cluster.regions, key=lambda region: (region != home, cluster.regions.index(region))):
            inside = [node for node in shards[i].members if cluster.nodes[node].region == region and node != leader]
            heir = leader if region == home else region  # a region is lost as a whole
            inside.sort(key=lambda node: after[heir, node])
            if inside:
                after[heir, inside[0]] += width
            order += inside
        result.append(Shard(width, tuple(order)))
    return result


def ketama(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """One copy; clients give each server 160 points of a ring. Behind it are those that take over, in their order."""
    count = len(cluster.nodes)
    places = rng.random(160 * count)
    order = np.argsort(places)
    owners = [int(owner) for owner in (np.arange(160 * count) % count)[order]]
    ends = places[order]
    widths = np.diff(ends, prepend=ends[-1] - 1)
    zones = [node.zone for node in cluster.nodes]

    def successors(start: int) -> tuple[int, ...]:
        """Return so many that one is left without the first zone and another node."""
        found = [owners[start]]
        for turn in range(1, len(owners)):
            node = owners[(start + turn) % len(owners)]
            if node not in found:
                found.append(node)
                if sum(zones[i] != zones[found[0]] for i in found) == 2:
                    break
        return tuple(found)

    return [Shard(width, successors(i)) for i, width in enumerate(widths)]


# ---------------------------------------------------------------- what a vendor runs


def partitions(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """DynamoDB rows 1 and 6: partitions of up to 10 GB, and more of them for more units. The "nodes" are partitions.

    Auto scaling provides as many units as the load needs at its target.
    """
    reads = np.array(cluster.rate * cluster.read_fraction)
    units = float(partition_units(cluster, reads, cluster.rate - reads, False)) / cluster.target
    count = int(np.ceil(max(cluster.objects * cluster.object_bytes / 10e9, units)))
    return [Shard(1 / count, (i,)) for i in range(count)]


def splits(cluster: Cluster, rng: np.random.Generator) -> Shards:
    """Spanner row 1: key ranges, evenly over the nodes."""
    return [Shard(1 / len(cluster.nodes), (i,)) for i in range(len(cluster.nodes))]
