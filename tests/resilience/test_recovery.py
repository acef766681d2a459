"""Clients that call a station against the same in SimPy, event by event, and against published figures."""

import math

import numpy as np
import pytest
from reference.clients_elsewhere import in_simpy

from scalemodel import streams
from scalemodel.latency import Constant, Uniform
from scalemodel.latency.draws import quantile_tables
from scalemodel.resilience import (
    AdaptiveLimit,
    CoDel,
    Hystrix,
    Policy,
    Resilience4j,
    Retries,
    TokenBudget,
    WindowBudget,
    compare_policies,
    critical_load,
    metastability_map,
    recovery,
    simulate_outage,
)

THREE = Retries(3)
TWICE = Policy(retries=Retries(2, "none"))

POLICIES = {
    "one call": Policy(),
    "at once": Policy(retries=Retries(3, "none")),
    "fixed": Policy(retries=Retries(2, "fixed")),
    "exponential": Policy(retries=Retries(3, "exponential", 1.0)),
    "full": Policy(retries=THREE),
    "equal": Policy(timeout=0.3, retries=Retries(4, "equal")),
    "decorrelated": Policy(timeout=0.3, retries=Retries(4, "decorrelated")),
    "tokens": Policy(retries=THREE, budget=TokenBudget()),
    "tokens without refund": Policy(retries=THREE, budget=TokenBudget(5.0, 0.2, refund=False)),
    "window": Policy(retries=THREE, budget=WindowBudget()),
    "hedge": Policy(hedge=0.2, budget=TokenBudget()),
    "bulkhead": Policy(retries=THREE, at_once=20),
    "adaptive": Policy(retries=THREE, at_once=AdaptiveLimit()),
    "resilience4j": Policy(retries=THREE, breaker=Resilience4j(wait=5.0)),
    "hystrix": Policy(retries=THREE, breaker=Hystrix()),
    "skipped": Policy(retries=THREE, late="skipped"),
    "stopped": Policy(retries=THREE, late="stopped"),
    "everything": Policy(1.0, THREE, TokenBudget(), 0.2, 40, Resilience4j(wait=5.0), "stopped"),
}


COVERED_BY_OTHERS = ("fixed", "full", "tokens", "hedge", "bulkhead", "resilience4j", "hystrix", "stopped")


@pytest.mark.weekly(after=35)
@pytest.mark.parametrize("rate", [40.0, pytest.param(80.0, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=pytest.mark.slow) if name in COVERED_BY_OTHERS else name for name in POLICIES]
)
def test_counts_per_second_match_simpy(name, rate):
    policy, service = POLICIES[name], (0.005, 0.3)
    ours = recovery.simulate_client(
        100.0, rate, quantile_tables((Uniform(*service),)), policy, 5.0, 20.0, 1.0, seed=3, stable_seconds=1e6
    )
    draws = int(streams.stream(3).integers(2**64, dtype=np.uint64))
    assert ours.tolist() == in_simpy(policy, rate, 100.0, service, (20.0, 25.0), len(ours), draws)


def test_published_examples_of_a_database_for_300_queries():
    """One retry after a second, a stall of 10 s (HotOS 2021 has 280/s; the others were computed without chance)."""
    back = {rate: simulate_outage(300, rate, 1 / 300, TWICE, clients=1) for rate in (140, 149, 280)}
    assert back[140].seconds == pytest.approx(119, abs=1)
    assert not back[149].recovers
    assert not back[280].recovers
    assert back[280].calls_when_down == pytest.approx(560, rel=0.01)
    assert back[280].counts[-60:, 2].sum() == 0  # no request is answered
    assert simulate_outage(300, 280, 1 / 300, TWICE, clients=1, stall=0.5).seconds == 0


def test_recovery_takes_as_long_as_the_queue_needs_to_drain():
    """Each request leaves two calls in the queue, which drains until a call waits less than the timeout."""
    for rate in (100, 120, 140):
        queue = rate * 10 + rate * 9
        drained = (queue - 300) / (300 - 2 * rate)
        assert simulate_outage(300, rate, 1 / 300, TWICE, clients=1).seconds == pytest.approx(drained, abs=2)


def test_budgets_keep_retries_below_what_they_allow():
    down = simulate_outage(100, 98, 0.01, Policy(retries=THREE, budget=WindowBudget(0.2, 0.0)), clients=1)
    assert down.calls_when_down == pytest.approx(98 * 1.2, rel=0.01)
    assert down.calls_when_down == pytest.approx(down.policy.calls_when_down(98), rel=0.01)
    saved = simulate_outage(100, 80, 0.01, Policy(retries=THREE, budget=TokenBudget()), clients=1)
    calls, requests = saved.counts[20:30, 1].sum(), saved.counts[20:30, 0].sum()
    assert calls - requests == pytest.approx(50, abs=2)  # all that was saved


def test_a_server_that_skips_late_calls_can_still_be_kept_down():
    """It serves calls that have just enough time left to begin; published are 20 answers a second of 280."""
    policy, tables = Policy(retries=Retries(2, "none"), late="skipped"), quantile_tables((Constant(1 / 300),))
    counts = recovery.simulate_client(300.0, 280.0, tables, policy, 10.0, 600.0, 1.0, seed=0)
    assert counts[-60:, 2].mean() < 30
    assert simulate_outage(300, 280, 1 / 300, Policy(retries=Retries(2), codel=CoDel()), clients=1).seconds < 5


def test_how_many_clients_there_are_does_not_matter_without_budgets():
    tables = quantile_tables((Uniform(0.004, 0.006),))
    one, many = (recovery.simulate_client(1000 / n, 450 / n, tables, TWICE, 10.0, 300.0, 1.0, seed=0) for n in (1, 10))
    assert len(one) == pytest.approx(len(many), abs=2)
    assert one[:, 3].sum() == pytest.approx(10 * many[:, 3].sum(), rel=0.05)


def test_clients_with_low_rates_are_pooled():
    budget = Policy(timeout=0.1, retries=THREE, budget=TokenBudget(), at_once=5)
    few, many = (simulate_outage(10_000, 7000, policy=budget, clients=n) for n in (50, 5000))
    assert few.clients == many.clients == 50
    assert few.recovers
    assert many.recovers


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["one call", "window"])
@pytest.mark.parametrize("name", ["one call", "at once", "full", "window"])
def test_a_map_stays_down_where_calls_exceed_the_capacity(name):
    policy = POLICIES[name]
    tips = metastability_map(policy, loads=20, stalls=[0.5, 5.0, 20.0], within=900, progress=False)
    assert (tips.recovery[:, 0] == 0).all()  # shorter than the timeout
    assert tips.critical_load == critical_load(policy)
    assert tips.stable_load == pytest.approx(min(tips.critical_load, 0.98), abs=0.07)
    assert (tips.recovery[:, 1] <= tips.recovery[:, 2]).all()


def test_the_map_matches_individual_simulations():
    for name in ("full", "hystrix", "skipped"):
        tips = metastability_map(POLICIES[name], loads=[0.3, 0.6, 0.9], stalls=[2.0, 6.0, 15.0], progress=False)
        for load, row in zip(tips.loads, tips.recovery, strict=True):
            each = [
                simulate_outage(1e4, 1e4 * load, policy=POLICIES[name], stall=s, within=300).seconds
                for s in tips.stalls
            ]
            assert row.tolist() == each


def test_results_can_be_displayed():
    tips = metastability_map(TWICE, loads=4, stalls=4, progress=False)
    assert list(tips.to_frame().state) == ["stable", "vulnerable", "vulnerable"]
    assert tips.plot(load=0.4, stall=10).get_legend()
    both = compare_policies({"today": TWICE, "one call": Policy()}, 1000, 700)
    assert both.first_back == "one call"
    assert both.highest_loads["today"] == pytest.approx(0.48, abs=0.02)
    assert len(both.plot().patches) == len(both.to_frame()) == 2
    down = both.recoveries["today"]
    assert math.isinf(down.to_frame().value[1])
    assert down.over_time().requests.mean() == pytest.approx(700, rel=0.01)
    assert down.plot().lines


def test_no_policy_makes_up_for_too_few_servers():
    """A breaker may let some calls through; what the clients ask for is still more than can be served."""
    advice = compare_policies({"today": TWICE, "a breaker": Policy(breaker=Resilience4j())}, 1000, 1040).advice
    assert advice == "No. The load is 104% of capacity even without an outage, so add capacity first"


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: Policy(timeout=0), r"the timeout of a call must be a positive number of seconds \(got 0\)"),
        (lambda: Policy(hedge=-1), r"the delay of a hedge must .*got -1"),
        (lambda: Policy(at_once=0), r"the number of concurrent calls must be an integer of at least 1 \(got"),
        (
            lambda: Policy(late="ignored"),
            "the handling of late calls must be 'served', 'skipped' or 'stopped'",
        ),
        (lambda: Retries(0), r"the number of attempts must be an integer from 1 to 1000 \(got 0\)"),
        (lambda: Retries(pause="random"), "the backoff strategy must be 'none', 'fixed', 'exponential', 'full'"),
        (lambda: Retries(base=-0.1), r"the initial backoff must be a non-negative number of seconds \(got"),
        (
            lambda: Retries(base=30),
            "the maximum backoff must be 30 or more seconds, no less than the",
        ),
        (lambda: AdaptiveLimit(shrink=1), "the shrink factor of a limit must be below 1; for a fixed limit, set"),
        (lambda: CoDel(interval=0.001), r"the interval of CoDel must .*got 0.001"),
        (lambda: simulate_outage(0, 1), r"the capacity must .*got 0"),
        (
            lambda: simulate_outage(1e9, 9e8, policy=POLICIES["tokens"], clients=1),
            "1701G calls per client process are too many to simulate: give more clients or a",
        ),
        (
            lambda: simulate_outage(100, 50, stall=-1),
            r"the outage duration must be a non-negative number of seconds \(got -1\)",
        ),
        (
            lambda: metastability_map(TWICE, loads=[0.5, 1.5]),
            "loads must be fractions of the capacity, above 0 and below 1",
        ),
        (lambda: metastability_map(TWICE, stalls=[5, 1]), "stalls must be strictly increasing"),
        (lambda: compare_policies({}, 100, 50), "there are no policies to compare"),
    ],
)
def test_invalid_input_is_rejected(call, message):
    with pytest.raises(ValueError, match=message):
        call()
