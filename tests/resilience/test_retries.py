"""Pauses against the published simulation, retries in layers, and the settings of resilience4j."""

import numpy as np
import pytest

from scalemodel.latency import Gamma
from scalemodel.resilience import (
    Consecutive,
    Policy,
    Resilience4j,
    Retries,
    TokenBudget,
    amplification,
    contended_writes,
    to_resilience4j,
)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["none-0.0-2432-2.042", "full-0.01-795-4.911"])
@pytest.mark.parametrize(
    ("pause", "base", "writes", "seconds"),
    [
        ("none", 0.0, 2432, 2.042),
        ("exponential", 0.010, 1851, 62.9),
        ("decorrelated", 0.005, 997, 4.636),
        ("equal", 0.010, 810, 6.549),
        ("full", 0.010, 795, 4.911),
    ],
)
def test_a_hundred_clients_of_one_row(pause, base, writes, seconds):
    """Means of the original classes (aws-samples/aws-arch-backoff-simulator); its first pause is twice the base."""
    trip = Gamma(25, 0.010)  # theirs is normal, with the same mean and deviation
    ours = contended_writes(100, Retries(pause=pause, base=base, longest=2.0), trip, runs=400)
    assert ours.writes == pytest.approx(writes, rel=0.015)
    assert ours.seconds == pytest.approx(seconds, rel=0.05)


def test_retries_multiply_across_layers():
    assert amplification([3] * 5) == 243
    assert amplification([]) == amplification([4, 4], failing=0.0) == 1
    assert amplification([4], failing=0.5) == pytest.approx(1 + 0.5 + 0.25 + 0.125)
    inner, outer = 1 + 0.5, 1 + 0.25 + 0.25**2  # two tries below fail together with 0.25
    assert amplification([3, 2], failing=0.5) == pytest.approx(inner * outer)
    assert amplification([3, 3, 3], failing=1 - 1e-9) == pytest.approx(27)


def test_settings_of_resilience4j():
    breaker = Resilience4j(window="time", size=20, wait=5.0, wait_multiplier=2.0)
    text = to_resilience4j(Policy(retries=Retries(3, "exponential", 0.2, 5.0), breaker=breaker), "orders")
    for line in (
        "circuitbreaker.instances.orders:",
        "slidingWindowType: TIME_BASED",
        "failureRateThreshold: 50",
        "waitDurationInOpenState: 5000ms",
        "exponentialBackoffMultiplier: 2",
        "exponentialMaxWaitDuration: 5000ms",
        "ignoreExceptions: [io.github.resilience4j.circuitbreaker.CallNotPermittedException]",
    ):
        assert f"  {line}\n" in text
    missing = to_resilience4j(Policy(retries=Retries(), budget=TokenBudget(), hedge=0.1, breaker=Consecutive()))
    assert missing.count("# resilience4j does not support") == 3
    assert "retry" not in to_resilience4j(Policy())


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: amplification([3, 0]), "the number of attempts of a layer must be an integer of at least 1"),
        (
            lambda: amplification([3], failing=10),
            r"the share of calls that fail must be between 0 and 1 \(got 10\); did you mean 0.1\?",
        ),
        (lambda: contended_writes(0, Retries()), r"clients must .*got 0"),
    ],
)
def test_invalid_input_is_rejected(call, message):
    with pytest.raises(ValueError, match=message):
        call()


@pytest.mark.parametrize("limit", [25, 25.0, np.int64(25)])
def test_any_whole_number_is_exported_as_a_bulkhead(limit):
    assert "maxConcurrentCalls: 25\n" in to_resilience4j(Policy(at_once=limit)) + "\n"
