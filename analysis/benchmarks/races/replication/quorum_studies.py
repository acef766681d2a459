"""Whole studies of quorums, as in a notebook. As a script, this file runs the study that its argument names."""

import itertools
import sys
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np

from scalemodel.latency import Constant, Empirical, Latency, LogNormal, from_percentiles
from scalemodel.replication import Replication

PERCENTILES = (0.5, 0.9, 0.99, 0.999)
SAMPLE_SIZE = 100_000

_serial_numbers = itertools.count()


def disk() -> Latency:
    """Return a latency that differs in its last digits from all earlier ones, so that no cache holds it."""
    return from_percentiles({0.5: 0.002, 0.99: 0.020 * (1 + 1e-12 * next(_serial_numbers))})


def network() -> Latency:
    return LogNormal(0.0005 * (1 + 1e-12 * next(_serial_numbers)), 0.5)


def sampled(latency: Latency) -> Latency:
    return Empirical(latency.sample(SAMPLE_SIZE, seed=next(_serial_numbers)))


def settings(replica_counts: Sequence[int], **legs: Any) -> list[Replication]:
    return [Replication(n, r, w, **legs) for n in replica_counts for r in range(1, n + 1) for w in range(1, n + 1)]


def latencies(replica_counts: Sequence[int], **legs: Latency) -> list[Any]:
    stores = settings(replica_counts, **legs)
    return [time.quantile(PERCENTILES) for store in stores for time in (store.read_latency(), store.write_latency())]


def latencies_of_round_trips() -> list[Any]:
    trips = sampled(disk())
    return latencies([3, 5], write=trips, ack=Constant(0.0), read=trips, response=Constant(0.0))


def partial_quorums(*replica_counts: int) -> list[Replication]:
    return [store for store in settings(replica_counts, write=disk(), ack=network()) if not store.strict]


def staleness_curve(store: Replication) -> Any:
    return store.staleness(np.append(0.0, np.geomspace(1e-3, 1.0, 48) * store.t_visibility(0.9999)))


STUDIES: dict[str, Callable[[], Any]] = {
    "latency of all R and W, fitted": lambda: latencies([3, 5], write=disk(), ack=network()),
    "latency of all R and W, one sample": latencies_of_round_trips,
    "latency of all R and W, two samples": lambda: latencies([3], write=sampled(disk()), ack=sampled(network())),
    "latency of all R and W, a sample and a fitted network": lambda: latencies(
        [3], write=sampled(disk()), ack=network()
    ),
    "time until reads are fresh for 13 settings": lambda: [
        store.t_visibility(0.999) for store in partial_quorums(3, 5)
    ],
    "staleness curves of 3 settings": lambda: [staleness_curve(store) for store in partial_quorums(3)],
}

if __name__ == "__main__":
    STUDIES[sys.argv[1]]()
