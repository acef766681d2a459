"""The topics of a log that carry its traffic, read from Prometheus."""

from collections.abc import Iterator
from typing import NamedTuple

import numpy as np

from ..._base.arrays import Bools, Floats
from ...measured.prometheus_server import PrometheusServer
from .node_queries import NodeQueries
from .selectors import selected

MAX_IDLE_RATIO = 0.1
"""A partition of an idle topic gets less than this ratio of the bytes of a usual partition. This is an assumption."""

MAX_IDLE_SHARE = 0.05
"""All idle topics together get at most this share of the bytes. This is an assumption."""

MAX_EQUAL_RATIO = 1.05
"""Partitions are equal if the busiest gets at most this ratio of their mean. This is an assumption."""

MAX_NAMED_TOPICS = 8
"""The busiest topics that a plan names. Any others above the mean share one entry."""


class BusyTopics(NamedTuple):
    """The busy topics with their partitions, the mean replicas of a produced byte, and the other partitions.

    `hot_keys` has the topics whose partitions are busier than the mean, as the entries of `workload.hot_keys`.
    """

    topics: int
    partitions: int
    replicas: float
    idle_partitions: int
    hot_keys: tuple[tuple[str, float], ...] = ()


def busy_topics(
    server: PrometheusServer, nodes: NodeQueries, window: str, peak_time: float, now: float
) -> BusyTopics | None:
    """Return today's topics that were busy at the peak; None if the exporter has no series of partitions."""

    def by_topic(query: str, time: float) -> dict[str, float]:
        return {
            series.labels.get("topic", ""): series.values[-1] for series in server.query_range(query, time, time, 1.0)
        }

    exporter = nodes.exporter
    if not exporter.partitions:
        return None
    copies = nodes.groups_of(exporter.partitions, "topic", "partition", exporter.node_label)
    copy_counts = f"count by (topic, partition) ({copies})"
    partitions = by_topic(f"count by (topic) ({copy_counts})", now)
    if not partitions:
        return None
    replicas = by_topic(f"quantile by (topic) (0.5, {copy_counts})", now)  # a partition that moves has one more
    written = by_topic(
        f"sum by (topic) (rate({selected(exporter.written_bytes[0], nodes.where)}[{window}]))", peak_time
    )
    counts = np.array(list(partitions.values()))
    rates = np.array([written.get(topic, 0.0) for topic in partitions])
    shares = rates / rates.sum() if rates.any() else counts / counts.sum()
    is_idle = _is_idle(shares, counts)
    return BusyTopics(
        topics=int((~is_idle).sum()),
        partitions=int(counts[~is_idle].sum()),
        replicas=float(shares @ [replicas[topic] for topic in partitions]),
        idle_partitions=int(counts[is_idle].sum()),
        hot_keys=tuple(_hot_keys(np.array(list(partitions))[~is_idle].tolist(), shares[~is_idle], counts[~is_idle])),
    )


def _hot_keys(topics: list[str], rates: Floats, partitions: Floats) -> Iterator[tuple[str, float]]:
    shares = rates / rates.sum()
    per_partition = shares / partitions
    hot_count = int((per_partition * partitions.sum() > MAX_EQUAL_RATIO).sum())
    hottest_first = np.argsort(-per_partition, kind="stable")[:hot_count].tolist()
    rows_by_name: dict[str, list[int]] = {}
    for rank, row in enumerate(hottest_first):
        name = topics[row].replace(".", "_") if rank < MAX_NAMED_TOPICS else "other topics"  # a dot would split the key
        rows_by_name.setdefault(name, []).append(row)
    for name, rows in rows_by_name.items():
        yield f"{name}: {partitions[rows].sum():.0f} of {partitions.sum():.0f} partitions", float(shares[rows].sum())


def _is_idle(shares: Floats, partitions: Floats) -> Bools:
    per_partition = shares / partitions
    quietest_first = np.argsort(per_partition, kind="stable")
    is_idle: Bools = per_partition < MAX_IDLE_RATIO * (shares @ per_partition)
    is_idle[quietest_first] &= np.cumsum(shares[quietest_first]) <= MAX_IDLE_SHARE
    return is_idle
