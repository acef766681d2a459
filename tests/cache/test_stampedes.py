"""Requests around the expiry of an object."""

import math

import numpy as np
import pytest

from scalemodel.cache import expiry_wave, stampede


def cycle(rate, ttl, fetch, beta, rng):
    """One life of a copy under XFetch; returns how often it is made anew, whether it expired first, and the lead."""
    now, made, end = 0.0, 0, math.inf
    lead, expired = 0.0, True
    while now < end:
        now += rng.exponential(1 / rate)
        if now >= end:
            break
        left = ttl - now
        if left <= 0 or -fetch * beta * math.log(1 - rng.random()) >= left:
            if made == 0:
                end = now + fetch
                expired, lead = left <= 0, max(left, 0.0)
            made += 1
    return made, expired, lead


@pytest.mark.slow
@pytest.mark.weekly(unless=["0.3-1.0"])
@pytest.mark.parametrize(("rate", "beta"), [(20.0, 1.0), (2.0, 1.0), (20.0, 2.0), (0.3, 1.0)])
def test_xfetch_against_replays(rate, beta):
    rng = np.random.default_rng(int(rate * 10 + beta))
    runs = np.array([cycle(rate, 10.0, 0.5, beta, rng) for _ in range(3000)], float)
    error = runs.std(axis=0, ddof=1) / np.sqrt(len(runs))
    told = stampede(rate, 10.0, 0.5, "xfetch", beta)
    for value, mean, noise in zip((told.regenerations, told.expires, told.lead), runs.mean(axis=0), error, strict=True):
        assert abs(value - mean) < 4 * noise + 1e-4


def test_stampedes_have_their_closed_forms():
    rng = np.random.default_rng(0)
    plain = np.array([1 + rng.poisson(20 * 0.5) for _ in range(4000)])
    told = stampede(20, 10, 0.5)
    assert abs(told.regenerations - plain.mean()) < 4 * plain.std() / np.sqrt(len(plain))
    assert (told.regenerations, stampede(20, 10, 0.5, "lock").regenerations) == (11, 1)
    assert stampede(20, 10, 0.5, "lock").waiting == 11
    lease = stampede(20, 10, 0.5, "lease")
    assert (lease.regenerations, lease.waiting, lease.stale) == (1, 1, 10)
    hot = stampede(10_000, 3600, 0.1, "xfetch")
    assert hot.lead == pytest.approx(0.1 * (math.log(10_000 * 0.1) + 0.5772), rel=0.01)
    assert hot.expires < 1e-100


def test_a_wave_of_expiries():
    rng = np.random.default_rng(1)
    at = rng.uniform(270, 300, 200_000) + rng.exponential(1 / 2, 200_000)
    peak = np.histogram(at, bins=np.arange(265, 330, 0.5))[0].max() / 0.5
    assert expiry_wave(200_000, 2.0, 300, 0.1) == pytest.approx(peak, rel=0.06)
    assert expiry_wave(1000, 2.0, 300) == 2000
    assert expiry_wave(1000, 2.0, 300, 1e-12) == pytest.approx(2000)
