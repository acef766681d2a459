"""Batches: the delay against its slow twin and long sums, the whole response against simulated servers."""

import math
from dataclasses import replace

import numpy as np
import pytest
from inline_snapshot import snapshot
from reference import batching as reference
from wording import says, starts_with

from scalemodel.capacity.batch_delay import BatchDelay
from scalemodel.capacity.batching import Batching, best_linger
from scalemodel.latency import Constant, Exponential
from scalemodel.streams import stream


def test_mean_size_and_delay_match_poisson_sums():
    """Up to 16 in a batch, 5 expected within a linger of 5 ms."""
    batches = Batching(1000, 16, 0.005)
    assert round(batches.mean_size, 5) == 5.99990
    assert round(1e3 * batches.delay.mean(), 5) == 2.91645
    few = [math.exp(-5) * 5**k / math.factorial(k) for k in range(60)]
    size = math.fsum(p * min(k + 1, 16) for k, p in enumerate(few))
    # k others within a linger come evenly: fewer than 15 leave after it, 15 fill the batch after 15 / (k + 1) of it
    waited = math.fsum(p * 5 * (1 + k / 2 if k < 15 else 120 / (k + 1)) for k, p in enumerate(few))
    assert batches.mean_size == pytest.approx(size, rel=1e-12)
    assert 1e3 * batches.delay.mean() * size == pytest.approx(waited, rel=1e-12)


@pytest.mark.parametrize(
    ("size", "linger"), [(16, 0.005), (2, 0.005), (8, 0.1), (50, 0.05), (1000, 0.05)], ids=lambda value: str(value)
)
def test_delay_matches_the_reference_simulation(size, linger):
    arrivals = np.cumsum(stream(1).exponential(1e-3, 100_000))
    left = reference.batches(arrivals, size, linger)
    delays = np.array([leaves - came for leaves, requests in left for came in requests])
    law = BatchDelay(1000, size, linger)
    assert law.mean_size == pytest.approx(len(delays) / len(left), rel=0.02)
    assert law.mean() == pytest.approx(delays.mean(), rel=0.02)
    assert law.std() == pytest.approx(delays.std(), rel=0.02)
    times = linger * np.array([0, 0.1, 0.3, 0.7, 0.99])
    np.testing.assert_allclose(law.sf(times), [(delays > t).mean() for t in times], atol=0.01)
    np.testing.assert_allclose(law.cdf(times) + law.sf(times), 1, atol=1e-12)


def test_delay_has_an_accurate_tail_and_supports_sums():
    law = BatchDelay(1000, 8, 0.1)  # nearly all batches fill
    late = [0.01, 0.03, 0.06]
    exact = [
        math.fsum((7 - k) * math.exp(-1e3 * t + k * math.log(1e3 * t) - math.lgamma(k + 1)) for k in range(7)) / 8
        for t in late
    ]
    np.testing.assert_allclose(law.sf(late), exact, rtol=1e-9)
    assert (law + Exponential(0.001)).mean() == pytest.approx(law.mean() + 0.001)
    assert law.quantile(0) == 0
    assert law.support == (0, 0.1)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["16-0.005-0.002-0.0001-0.05", "8-0.1-0.005-0.0002-0.15"])
@pytest.mark.parametrize(
    ("size", "linger", "per_batch", "per_request", "error"),
    [
        (16, 0.005, 0.002, 0.0001, 0.05),
        (16, 0.005, 0.005, 0.0001, 0.05),
        (64, 0.02, 0.005, 0.0007, 0.05),
        (64, 0.02, 0.01, 0.0003, 0.05),
        (32, 0.1, 0.02, 0.0002, 0.08),
        (8, 0.1, 0.005, 0.0002, 0.15),
        (4, 0.002, 0.001, 0.0002, 0.25),
        (1, 0, 0, 0.0007, 0.05),
    ],
)
def test_the_response_is_near_that_of_a_simulated_server(size, linger, per_batch, per_request, error):
    arrivals = np.cumsum(stream(2).exponential(1e-3, 200_000))
    times = reference.responses(arrivals, size, linger, per_batch, per_request)
    law = Batching(1000, size, linger, per_batch, per_request)
    assert -0.05 < law.time_within(0.99) / np.quantile(times, 0.99) - 1 < error


@pytest.mark.parametrize("size", [1, 4, 100])
def test_capacity_is_where_the_server_is_always_busy(size):
    batches = Batching(1000, size, 0.005, 0.001, 0.0001)
    full = replace(batches, rate=batches.capacity)
    assert full.utilisation == pytest.approx(1)
    assert full.capacity <= size / (0.001 + size * 0.0001) * (1 + 1e-9)
    assert replace(batches, per_batch=0.0, per_request=0.0).capacity == math.inf
    assert replace(batches, per_batch=0.0).capacity == pytest.approx(10_000)


def test_no_linger_is_no_delay():
    assert Batching(1000, 16, 0).delay == Batching(1000, 1, 0.1).delay == Constant(0)


def test_overloaded_server_reports_its_capacity():
    batches = Batching(1000, 100, 0.001, 0.005, 0.0001)
    with pytest.raises(
        ValueError, match=r"the load is 1000 requests/s and the batch capacity is 242\.469, so the queue grows"
    ):
        batches.waiting  # noqa: B018
    assert batches.title.startswith("Batches of 2 requests: overloaded")
    assert batches.to_frame()["p99_ms"].item() == math.inf


@pytest.mark.slow
@pytest.mark.weekly(unless=["0.1"])
@pytest.mark.parametrize("promise", [0.015, 0.025, 0.1])
def test_best_linger_is_the_longest_that_meets_the_target(promise):
    batches = Batching(1000, 100, 0, 0.005, 0.0001)
    choice = best_linger(batches, promise)
    assert choice.kept
    assert choice.best.time_within(0.99) == pytest.approx(promise, rel=5e-3)
    assert replace(batches, linger=1.01 * choice.best.linger).time_within(0.99) > promise
    assert says(choice.title, snapshot("is met at a utilisation of"))


@pytest.mark.slow
def test_best_linger_with_an_unreachable_target_or_overload():
    batches = Batching(1000, 100, 0, 0.005, 0.0001)
    choice = best_linger(batches, 0.005)
    assert not choice.kept
    fastest = choice.best.time_within(0.99)
    assert all(fastest <= other.time_within(0.99) * 1.001 for other in choice.tried)
    assert choice.title.startswith("No linger meets p99 5 ms")
    assert starts_with(best_linger(replace(batches, rate=1e5), 0.02).title, snapshot("Overloaded with any linger"))


@pytest.mark.slow
def test_best_linger_for_full_batches_is_capped_at_the_target():
    assert best_linger(Batching(10_000, 10, 0, 0.0005, 0.00001), 0.02).best.linger == pytest.approx(
        0.02, rel=1e-15, abs=0
    )


def test_bad_input_is_rejected():
    with pytest.raises(ValueError, match="larger batches save nothing"):
        best_linger(Batching(1000, 10, 0), 0.01)
    with pytest.raises(ValueError, match=r"linger must be a non-negative number of seconds \(got -1\)"):
        Batching(1000, 10, -1)
