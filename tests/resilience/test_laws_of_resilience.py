"""The five laws of tests/README.md, for breakers, retries and recovery."""

import numpy as np
import pandas as pd
import pytest
from laws import assert_arguments_count, assert_displays, assert_same, assert_units_agree, round_draws, seeds

from scalemodel import resilience
from scalemodel.latency import Exponential

DECIMAL_UNITS = ("1/1000 s", "numpy", "pandas", "datetime")
CONCURRENCY = "at_once"  # the argument of Policy; in a plan, this key is only an alias
OUTAGES = [(100, 200), (300, 330)]


def outcomes(seed):
    """Return whether each of 500 calls succeeds. Most fail during `OUTAGES`."""
    is_down = [any(start <= i < end for start, end in OUTAGES) for i in range(500)]
    return np.random.default_rng(seed).random(500) > np.where(is_down, 0.9, 0.2)


CALLS = {"time": np.arange(500), "duration": np.resize([0.5, 0.5, 2], 500), "ok": outcomes(0)}


def tuning_figures(tuning, unit=1):
    return [tuning.undetected / unit, tuning.false_openings, tuning.refused, tuning.wasted, tuning.cost / unit]


def recovery_counts(**settings):
    return resilience.simulate_outage(20, 10, 0.05, resilience.Policy(**settings), stall=5, within=10, clients=1).counts


# --- units


def breakers(draw, time, unit):
    duration = time(draw(1, 3))
    wait = time(draw())
    calls = {"time": [time(i) for i in range(500)], "duration": [duration] * 500, "ok": outcomes(draw())}
    candidates = [
        resilience.Consecutive(3, wait),
        resilience.Resilience4j(size=10, slow_call=duration, wait=wait, wait_multiplier=2),
        resilience.Hystrix(time(30), 5, 50, wait, duration, time(3)),
    ]
    outages = [(time(start), time(end)) for start, end in OUTAGES]
    return [tuning_figures(resilience.tune(calls, outages, candidates, time(60), mode), unit) for mode in (False, True)]


def retries(draw, time, unit):
    backoff = resilience.Retries(3, "full", time(draw()), time(100))
    policy = resilience.Policy(time(draw()), backoff, hedge=time(draw()), at_once=5)
    contention = resilience.contended_writes(5, backoff, Exponential(unit), runs=2)
    return [
        resilience.critical_load(policy, 1 / unit, 1),
        resilience.key_lifetime(time(draw()), [time(draw())] * 2) / unit,
        resilience.learned_hedge(Exponential(5 * unit), start=time(draw()), updates=1).laws[-1].delay / unit,
        contention.seconds / unit,
    ]


def recovery(draw, time, unit):
    policy = resilience.Policy(
        time(draw(200, 1000)),
        resilience.Retries(3, "fixed", time(draw(10, 100))),
        resilience.WindowBudget(window=time(5000)),
        breaker=resilience.Resilience4j("time", time(10_000), 5, wait=time(1000)),
        codel=resilience.CoDel(time(draw()), time(100)),
    )
    result = resilience.simulate_outage(20, 10, time(50), policy, stall=time(3000), within=time(10_000))
    chart = resilience.metastability_map(policy, capacity=20, loads=[0.5], stalls=[time(3000)], within=time(10_000))
    return [result.counts, chart.recovery, chart.stalls, chart.within]


@seeds()
@pytest.mark.parametrize(
    ("call", "units"),
    [
        (retries, ("1/1024 s", "1/10 s", *DECIMAL_UNITS)),
        (breakers, ("1/10 s", *DECIMAL_UNITS)),  # like their libraries, breakers wait for whole milliseconds
        (recovery, DECIMAL_UNITS),  # recovery is judged by whole seconds
    ],
)
def test_units(call, units, seed):
    assert_units_agree(call, seed, rel=1e-6, margin=1e-9, units=units)


# --- order and form


@pytest.mark.parametrize("number", [int, float, np.int64])
def test_the_type_of_a_count_changes_nothing(number):
    assert resilience.Policy(timeout=0.5, at_once=number(10)).calls_when_down(1000) == 20
    candidates = [resilience.Resilience4j(size=kind(5), permitted=kind(10)) for kind in (number, int)]
    assert_same(*resilience.tune(CALLS, OUTAGES, candidates).cost)


def test_the_order_of_outages_and_breakers_changes_nothing():
    candidates = [resilience.Consecutive(failures, 5) for failures in (2, 3, 10)]
    reversed_tuning = resilience.tune(pd.DataFrame(CALLS), np.array(OUTAGES[::-1]), candidates[::-1])
    pd.testing.assert_frame_equal(reversed_tuning.to_frame(), resilience.tune(CALLS, OUTAGES, candidates).to_frame())


# --- two routes


@seeds()
def test_tuning_agrees_with_a_breaker_call_by_call(seed):
    draw = round_draws(seed)
    limit = draw(1, 3)
    wait = draw(2, 20)
    failures = open_until = false_openings = refused = wasted = 0
    open_times = []
    for now, ok in enumerate(outcomes(seed).tolist()):
        is_down = any(start <= now < end for start, end in OUTAGES)
        if now < open_until:
            refused += ok
        else:
            wasted += is_down and not ok
            failures = 0 if ok else failures + 1
            if failures >= limit:
                open_until = now + wait
                false_openings += not is_down
        if now < open_until:
            open_times.append(now)
    undetected = np.mean([min(time for time in open_times if time >= start) - start for start, _ in OUTAGES])
    cost = (refused + wasted) * 499 / 500 + 60 * false_openings
    tuning = resilience.tune(CALLS | {"ok": outcomes(seed)}, OUTAGES, [resilience.Consecutive(limit, wait)])
    assert_same(tuning_figures(tuning), [undetected, false_openings, refused, wasted, cost])
    assert_displays(tuning)


# --- arguments count


def decisions_of(breaker_type):
    return lambda **settings: resilience.replay(CALLS, breaker_type(**settings)).state == "closed"


BREAKER_VALUES = {"size": 20, "minimum_calls": 10, "failure_rate": 30, "wait": 10}
ARGUMENTS = {
    **{
        f"Resilience4j by {window}": (
            decisions_of(resilience.Resilience4j),
            {"window": window, "size": 10, "minimum_calls": 5, "wait": 5, "slow_call": 1},
            BREAKER_VALUES | {"slow_rate": 30, "slow_call": 0.1, "permitted": 2, "wait_multiplier": 2},
        )
        for window in ("count", "time")
    },
    "Hystrix": (
        decisions_of(resilience.Hystrix),
        {"minimum_calls": 5, "timeout": 2},
        BREAKER_VALUES | {"timeout": 1, "snapshot": 5},
    ),
    "Consecutive": (decisions_of(resilience.Consecutive), {}, {"failures": 2, "wait": 5, "successes": 2}),
    "Policy": (
        recovery_counts,
        {"retries": resilience.Retries()},
        {"timeout": 2, "retries": None, "budget": resilience.TokenBudget(5), "hedge": 0.5, "late": "skipped"}
        | {CONCURRENCY: resilience.AdaptiveLimit(), "breaker": resilience.Consecutive(), "codel": resilience.CoDel()},
    ),
    # Exceptions: the strategy "none" has no `base`, and "fixed" never reaches `longest`.
    "Retries": (
        lambda **settings: recovery_counts(retries=resilience.Retries(**settings)),
        {"base": 1},
        {"attempts": 2, "pause": "equal", "base": 2, "longest": 1},
    ),
}


@pytest.mark.parametrize("name", ARGUMENTS)
def test_arguments_count(name):
    assert_arguments_count(*ARGUMENTS[name])


# --- ends


@pytest.mark.parametrize(
    "settings",
    [
        {"retries": resilience.Retries(1)},
        {"retries": resilience.Retries(3), "budget": resilience.TokenBudget(0, 0)},
        {"hedge": 1},
        {CONCURRENCY: 1000},
        {"breaker": resilience.Consecutive(1000)},
    ],
)
def test_a_rule_that_never_applies_is_the_plain_policy(settings):
    assert_same(recovery_counts(**settings), recovery_counts())


@pytest.mark.parametrize("failing", [0, 0.1, 1])
def test_one_layer_of_retries_is_one_delivery(failing):
    assert_same(resilience.amplification([3, 1], failing), resilience.Delivery(failing, 0, 2).attempts)
