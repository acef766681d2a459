"""The search for the best 5 of 20 replica sites, with every leader, against itertools and numpy."""

import itertools
from typing import Any

import numpy as np
from numpy.typing import NDArray
from race import Race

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
BETWEEN = TRIPS * (1 - np.eye(M))
NETWORK = RoundTrips.from_matrix([f"p{i}" for i in range(M)], TRIPS)


def one_by_one() -> Floats:
    to_lead = TRIPS.mean(axis=0)
    values = []
    for members in itertools.combinations(range(M), N):
        chosen = list(members)
        rounds = np.sort(BETWEEN[np.ix_(chosen, chosen)], axis=1)[:, N // 2]
        values.append((to_lead[chosen] + rounds).min())
    return np.sort(values)


def all_at_once() -> Floats:
    sets = np.array(list(itertools.combinations(range(M), N)))
    rounds = np.sort(BETWEEN[sets[:, :, None], sets[:, None, :]], axis=2)[:, :, N // 2]
    return np.sort((TRIPS.mean(axis=0)[sets] + rounds).min(axis=1))


def percentile_at_once() -> Floats:
    """The 90th percentile over requests, half of them reads from the nearest replica."""
    sets = np.array(list(itertools.combinations(range(M), N)))
    rounds = np.sort(BETWEEN[sets[:, :, None], sets[:, None, :]], axis=2)[:, :, N // 2]
    commits = TRIPS[:, sets] + rounds  # clients, sets, leaders
    reads = np.broadcast_to(TRIPS[:, sets].min(axis=2, keepdims=True), commits.shape)
    times = np.sort(np.concatenate([commits, reads]), axis=0)
    return np.sort(times[int(np.ceil(0.9 * 2 * M)) - 1].min(axis=1))


def agree(ours: Any, its: Any) -> bool:
    return len(ours) == SETS and np.allclose(ours, its, rtol=1e-12)


def ours() -> Floats:
    return place_replicas(NETWORK, N).tried


def our_percentile() -> Floats:
    return place_replicas(NETWORK, N, objective=0.9, read_share=0.5, reads="nearest").tried


def races() -> list[Race]:
    return [
        Race(
            "best 5 of 20 replica sites by mean latency",
            "itertools and numpy in a loop",
            ours,
            one_by_one,
            agree,
            SETS,
            SETS,
        ),
        Race("best 5 of 20 replica sites by mean latency", "numpy, vectorised", ours, all_at_once, agree, SETS, SETS),
        Race(
            "best 5 of 20 replica sites by p90 latency",
            "numpy, vectorised",
            our_percentile,
            percentile_at_once,
            agree,
            SETS,
            SETS,
        ),
    ]
