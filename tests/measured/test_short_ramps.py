"""A ramp of three steps is saturated only if the server reached its limit."""

import numpy as np
import pytest

from scalemodel.measured import Measurement
from scalemodel.plan import fit_plan


def two_urls(times, _random):
    return np.resize([0.005, 0.04], len(times))


def hits_and_misses(times, random):
    return random.choice([0.002, 0.05], len(times))


def one_worker(times, random):
    """Return the latencies of an M/M/1 queue for 100 requests/s."""
    service = random.exponential(0.01, len(times))
    work = service.cumsum()
    return work + np.maximum.accumulate(times - work + service) - times


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    ("server", "rates", "seconds", "is_saturated"),
    [
        (two_urls, (100, 125, 150), 60, False),
        (hits_and_misses, (20, 40, 75), 10, False),
        (one_worker, (15, 30, 50), 60, False),
        (one_worker, (40, 80, 150), 10, True),
    ],
)
def test_only_a_ramp_beyond_the_limit_is_saturated(server, rates, seconds, is_saturated, seed):
    random = np.random.default_rng(seed)
    steps = [step + random.random(rate * seconds) for step, rate in enumerate(rates)]
    times = seconds * np.sort(np.concatenate(steps))
    capacity = fit_plan(Measurement(server(times, random), times)).capacity
    assert capacity.note.startswith("saturated") == is_saturated
