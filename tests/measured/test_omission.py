"""Requests left out while users waited, against HdrHistogram's correction and a server whose pauses are known."""

import numpy as np
import pytest
from hdrh.histogram import HdrHistogram

from scalemodel.latency import Exponential
from scalemodel.measured import Measurement, coordinated_omission


def test_the_correction_adds_each_omitted_request():
    """As HdrHistogram's first implementation does; the one in Python goes on below an interval."""
    latencies = Exponential(0.050).sample(2000).round(6)
    theirs = HdrHistogram(1, 10**8, 3)
    for latency in latencies:
        left = round(latency * 1e6)
        theirs.record_value(left)
        while (left := left - 10_000) >= 10_000:
            theirs.record_value(left)
    ours = coordinated_omission(Measurement(latencies), 0.010).corrected
    assert ours.requests == theirs.get_total_count()
    for p in (0.1, 0.5, 0.9, 0.99, 0.999):
        low, high = ours.percentile(p)
        assert low * 0.999 <= theirs.get_value_at_percentile(100 * p) / 1e6 <= high * 1.001


def test_the_correction_reveals_a_pause_that_a_closed_loop_hides():
    """Ten users ask every 100 ms; an answer takes 1 ms, but the server stands still for 10 of 100 seconds.

    Who asks at any time meets the pause in 10% of the cases, and waits 5 s on average then.
    """
    time, latency = [], []
    for user in range(10):
        now = 0.01 * user
        while now < 100:
            took = 60 - now if 50 <= now < 60 else 0.001
            time.append(now)
            latency.append(took)
            now += max(took, 0.001) + 0.099
    found = coordinated_omission(Measurement(latency, time, concurrency=10))
    assert found.interval == pytest.approx(0.1, rel=0.12)
    assert found.raw.percentile(0.99)[1] == pytest.approx(0.001)
    assert found.corrected.percentile(0.95)[0] == pytest.approx(5, rel=0.12)
    assert found.omitted == pytest.approx(0.1, rel=0.12)
    assert list(found.to_frame()) == ["percentile", "low", "high", "corrected low", "corrected high"]
    assert len(found.plot().get_legend().get_texts()) == 2


def test_without_slow_requests_nothing_is_left_out():
    found = coordinated_omission(Measurement(np.full(100, 0.001)), 0.010)
    assert found.omitted == 0
    assert found.corrected.requests == 100


@pytest.mark.weekly
def test_many_omitted_requests_use_bounded_memory():
    found = coordinated_omission(Measurement(np.full(10_000, 3600.0)), 0.001)
    assert found.corrected.requests == pytest.approx(10_000 * 3_600_000, rel=1e-3)
    low, high = found.corrected.percentile(0.5)
    assert low <= 1800 <= high


def test_the_interval_must_be_known():
    with pytest.raises(ValueError, match="give the interval"):
        coordinated_omission(Measurement([0.1, 0.2]))
