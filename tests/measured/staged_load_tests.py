"""Load tests in stages against a simulated server, whose peak, capacity and idle latency are known."""

import heapq
from typing import NamedTuple

import numpy as np

from scalemodel.measured import Measurement
from scalemodel.measured.rows import Rows

PROFILES = {
    "steady": [(120, 1)],
    "ramp": [(6, step / 20) for step in range(1, 21)],
    "steps": [(24, step / 5) for step in range(1, 6)],
    "spike": [(50, 0.3), (8, 1), (62, 0.3)],
    "spike after a rest": [(45, 0.3), (20, 0), (8, 1), (47, 0.3)],
    "soak with a lull": [(50, 1), (20, 0.1), (50, 1)],
}
"""The seconds of each stage, and its share of the highest load."""

CAPACITY = 200.0
SIGMA = 0.5


class StagedTest(NamedTuple):
    log: Measurement
    peak_rate: float
    idle_p50: float
    idle_p99: float


def arrivals(rng, *stages):
    """Return the times of random requests, for stages that each have a duration and a rate."""
    seconds, rates = np.array(stages, float).T
    stage = np.repeat(np.arange(len(stages)), rng.poisson(seconds * rates))
    return np.sort(seconds.cumsum()[stage] - seconds[stage] * rng.random(len(stage)))


def queued(times, work, workers=1):
    """Return the latencies of workers that serve one queue in the order of arrival."""
    free_times = [0.0] * workers
    ends = []
    for time, seconds in zip(times.tolist(), work.tolist(), strict=True):
        ends.append(max(time, free_times[0]) + seconds)
        heapq.heapreplace(free_times, ends[-1])
    return np.array(ends) - times


def access_log(times, latencies):
    """Return the requests as a server logs them, with the second in which each response ended."""
    return Measurement.of([Rows(latencies, latencies, np.floor(times + latencies), step=1.0)])


def staged_test(seed, profile, top_utilisation):
    """Return a test with one to eight workers. An odd seed gives an access log."""
    rng = np.random.default_rng([seed, list(PROFILES).index(profile)])
    workers = int(rng.choice([1, 2, 4, 8]))
    peak_rate = top_utilisation * CAPACITY
    times = arrivals(rng, *((seconds, share * peak_rate) for seconds, share in PROFILES[profile]))
    median = workers / CAPACITY * np.exp(-(SIGMA**2) / 2)
    latencies = queued(times, rng.lognormal(np.log(median), SIGMA, len(times)), workers)
    log = access_log(times, latencies) if seed % 2 else Measurement(latencies, times)
    return StagedTest(log, peak_rate, median, median * np.exp(2.326 * SIGMA))
