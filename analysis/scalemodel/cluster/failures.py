"""The sets of nodes that can fail together, and the worst of these failures."""

from collections.abc import Iterable

import numpy as np

from .._base.arrays import Bools, Ints
from .operations import current_work_by_kind
from .resources import task_work
from .routes import MemberWait, serve
from .tables import Cluster

SAME_HARM_TOLERANCE = 0.01
"""Failures that differ by less than this in every respect count as equal."""

MAX_EVALUATED_FAILURES = 4
"""The number of failures that are evaluated in full."""

OtherTables = tuple[tuple[float, Cluster], ...]
"""Further tables on the same nodes, each with its share of all requests."""


def worst(cluster: Cluster, losses: Iterable[Bools]) -> tuple[Cluster, ...]:
    """Return the cluster after each failure that is not dominated in lost quorums, load and distance."""
    return worst_with_tables(map(cluster.without, losses), ())


def worst_with_tables(failures: Iterable[Cluster], others: OtherTables) -> tuple[Cluster, ...]:
    """Return the `worst` failures of a table that shares its nodes with others, whose harm counts too."""
    candidates: list[tuple[tuple[float, ...], Cluster]] = []
    for degraded in failures:
        harm = _harm(degraded, others)
        if any(_no_worse(harm, other_harm) for other_harm, _ in candidates):
            continue
        candidates = [loss for loss in candidates if any(a > b for a, b in zip(loss[0], harm, strict=True))] + [
            (harm, degraded)
        ]
    return tuple(
        degraded for _, degraded in sorted(candidates, key=lambda loss: loss[0], reverse=True)[:MAX_EVALUATED_FAILURES]
    )


def _no_worse(harm: tuple[float, ...], other: tuple[float, ...]) -> bool:
    pairs = zip(harm, other, strict=True)
    return all(a <= b + SAME_HARM_TOLERANCE * max(b, SAME_HARM_TOLERANCE) for a, b in pairs)


def _harm(cluster: Cluster, others: OtherTables) -> tuple[float, ...]:
    """Return the keys without a quorum, the busiest node's load, how far requests travel, and how many must respond."""
    main_share = 1 - sum(share for share, _ in others)
    tables = [(main_share, cluster), *((share, other._with_failure_of(cluster)) for share, other in others)]
    unserved = []
    loads = np.zeros((3, len(cluster.nodes)))
    waits = []
    for share, table in tables:
        kind_of_shard = table._kinds_of_shards[1]
        up, operations = current_work_by_kind(table)
        unserved += list(operations.unserved @ np.bincount(kind_of_shard, table.shards.share))
        copies = task_work(table, up, operations, "copy").writes  # these load the network of a leader
        for row, tasks in enumerate((operations.reads, operations.writes, copies)):
            loads[row] += share * table._kinds_on_nodes(tasks)
        waits += _delays_and_needs(table)
    loads /= cluster.nodes.capacity
    concentrations = np.linalg.norm(loads, axis=1)  # higher if a hot key is more likely to land on a busy node
    return (*unserved, *loads.max(axis=1), *waits, *concentrations)


def _delays_and_needs(cluster: Cluster) -> list[float]:
    """Return for reads and for writes the delay of a quorum, and the share of the asked members that it needs."""
    delays_and_needs = []
    example_shards, kind_of_shard = cluster._kinds_of_shards
    shard_counts = np.bincount(kind_of_shard)
    for route in (cluster.reads, cluster.writes):
        waits = serve(cluster, route, cluster.up[example_shards], example_shards, cluster.first_region).waits
        delays_and_needs.append(max((_mean_quorum_delay(wait, shard_counts) for wait in waits), default=0.0))
        delays_and_needs.append(max((_mean_needed_share(wait, shard_counts) for wait in waits), default=0.0))
    return delays_and_needs


def _mean_needed_share(wait: MemberWait, shard_counts: Ints) -> float:
    """Return the mean share of the asked members that must respond. The wait has a row for each kind of shard."""
    return float(np.average(wait.need / np.maximum((wait.asked > 0).sum(axis=1), 1), weights=shard_counts))


def _mean_quorum_delay(wait: MemberWait, shard_counts: Ints) -> float:
    """Return the mean over the shards of the seconds after which enough members have been reached."""
    contacted, need, delays = wait
    sorted_delays = np.sort(np.where(contacted > 0, delays, np.inf), axis=1)
    quorum_delays = sorted_delays[np.arange(len(need)), np.clip(need, 1, sorted_delays.shape[1]) - 1]
    has_quorum = np.isfinite(quorum_delays)
    return float(np.average(quorum_delays[has_quorum], weights=shard_counts[has_quorum])) if has_quorum.any() else 0.0
