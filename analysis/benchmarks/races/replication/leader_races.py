"""The search for the best 5 of 20 replica sites, with every leader, against itertools and numpy."""

import functools
import itertools
from typing import Any

import numpy as np
from harness.race import Race
from numpy.typing import NDArray

from scalemodel.consensus import place_replicas
from scalemodel.topology import RoundTrips

M, N = 20, 5
SETS = 15_504

Floats = NDArray[np.float64]


def earth() -> Floats:
    """Return round-trip times between random sites on a globe, with 1 ms inside a site."""
    points = np.random.default_rng(0).normal(size=(M, 3))
    points /= np.linalg.norm(points, axis=1, keepdims=True)
    return 0.001 + 0.2 / np.pi * np.arccos(np.clip(points @ points.T, -1, 1)) * (1 - np.eye(M))


TRIPS = earth()
NETWORK = RoundTrips({(f"p{i}", f"p{j}"): float(TRIPS[i, j]) for i in range(M) for j in range(M)})


def sets_and_rounds() -> tuple[NDArray[np.int64], Floats]:
    """Return the members of all sets, ``[N, SETS]``, and the time in which each member reaches a majority."""
    members = itertools.chain.from_iterable(itertools.combinations(range(M), N))
    sets = np.frombuffer(bytes(members), np.uint8).reshape(SETS, N).T.astype(np.int64, order="C")
    a, b, c, d = (TRIPS.take(M * sets + np.roll(sets, shift, axis=0)) for shift in range(1, N))
    later_of_firsts = np.maximum(np.minimum(a, b), np.minimum(c, d))
    return sets, np.minimum(later_of_firsts, np.minimum(np.maximum(a, b), np.maximum(c, d)))


def by_mean() -> Floats:
    sets, rounds = sets_and_rounds()
    return np.sort((TRIPS.mean(axis=0)[sets] + rounds).min(axis=0))


def by_percentile() -> Floats:
    """Half of the requests read from the nearest replica, so the p90 is the fifth slowest of 20 reads and 20 writes."""
    sets, rounds = sets_and_rounds()
    reads = np.sort(functools.reduce(np.minimum, (TRIPS[members] for members in sets)), axis=1).T[::-1]
    trips = np.sort(TRIPS, axis=0)[::-1]
    bounds = [np.maximum((trips[i][sets] + rounds).min(axis=0), reads[4 - i]) for i in range(5)]
    return np.sort(np.min(bounds, axis=0))


def agree(ours: Any, its: Any) -> bool:
    return len(ours) == SETS and np.allclose(ours, its, rtol=1e-12, atol=0)


def ours() -> Floats:
    return place_replicas(NETWORK, N).tried


def our_percentile() -> Floats:
    return place_replicas(NETWORK, N, objective=0.9, read_share=0.5, reads="nearest").tried


def races() -> list[Race]:
    return [
        Race("best 5 of 20 sites by mean latency", "numpy", ours, by_mean, agree, SETS, SETS),
        Race("best 5 of 20 sites by p90 latency", "numpy", our_percentile, by_percentile, agree, SETS, SETS),
    ]
