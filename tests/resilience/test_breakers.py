"""Breakers against their rules written out, against pybreaker, and at the edges that the documentation names."""

import contextlib
from datetime import UTC, datetime, timedelta

import numpy as np
import pandas as pd
import pybreaker
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from paths import GOLDEN
from reference import breakers as reference

from scalemodel.measured import read
from scalemodel.resilience.breakers import Consecutive, Hystrix, Resilience4j
from scalemodel.resilience.recorded_calls import replay

DAY = 1_700_000_000


def log(seed, calls=250, rate=15.0):
    """Calls with good and bad minutes, in whole milliseconds, many of them at the same one."""
    random = np.random.default_rng(seed)
    time = np.cumsum(random.integers(0, 2000 / rate, calls)) + random.choice([0, 1000 * DAY])
    failing = random.choice([0.05, 0.5, 0.9], 8)[np.arange(calls) * 8 // calls]
    return {
        "time": time / 1000,
        "duration": random.choice([0.0, 0.1, 0.2, 0.3, 1.0, 3.0], calls),
        "ok": random.random(calls) > failing,
    }


def rows(table):
    return list(table[["permitted", "state", "failure_rate", "slow_rate"]].itertuples(index=False, name=None))


def expected(calls, breaker, overlap):
    time = [round(1e6 * t) for t in calls["time"].tolist()]
    twin = getattr(reference, type(breaker).__name__)(breaker)
    return reference.replay(time, calls["duration"].tolist(), calls["ok"].tolist(), twin, overlap)


@pytest.mark.weekly
@settings(max_examples=100, deadline=None)
@given(
    seed=st.integers(0, 10**6),
    overlap=st.booleans(),
    breaker=st.builds(
        Resilience4j,
        window=st.sampled_from(["count", "time"]),
        size=st.integers(1, 30),
        minimum_calls=st.integers(1, 40),
        failure_rate=st.sampled_from([1.0, 100 / 3, 50.0, 200 / 3, 100.0]),
        slow_rate=st.sampled_from([20.0, 70.0, 100.0]),
        slow_call=st.sampled_from([0.1, 0.3, 60.0]),
        wait=st.sampled_from([0.001, 0.29, 1.0, 2.0]),
        permitted=st.integers(1, 10),
        wait_multiplier=st.sampled_from([1.0, 1.5, 2.0]),
    ),
)
def test_resilience4j_step_by_step(seed, overlap, breaker):
    calls = log(seed)
    assert rows(replay(calls, breaker, overlap)) == expected(calls, breaker, overlap)


@pytest.mark.parametrize(("window", "overlap"), [("count", False), ("time", True)])
def test_resilience4j_with_slow_calls_and_growing_waits(window, overlap):
    breaker = Resilience4j(
        window=window,
        size=7,
        minimum_calls=5,
        slow_rate=70.0,
        slow_call=0.1,
        wait=0.29,
        permitted=3,
        wait_multiplier=1.5,
    )
    for calls in map(log, range(3)):
        assert rows(replay(calls, breaker, overlap)) == expected(calls, breaker, overlap)


@settings(max_examples=60, deadline=None)
@given(
    seed=st.integers(0, 10**6),
    overlap=st.booleans(),
    breaker=st.builds(
        Hystrix,
        size=st.sampled_from([1.0, 3.0, 10.0]),
        minimum_calls=st.integers(1, 30),
        failure_rate=st.sampled_from([29.0, 50.0, 60.0]),
        wait=st.sampled_from([0.5, 1.0, 5.0]),
    ),
)
def test_hystrix_matches_the_reference_implementation(seed, overlap, breaker):
    calls = log(seed)
    calls["time"] %= DAY  # the twin looks at each half second
    assert rows(replay(calls, breaker, overlap)) == expected(calls, breaker, overlap)


class Clock(datetime):
    """The time that pybreaker reads."""

    seconds = 0.0

    @classmethod
    def now(cls, tz=None):
        return datetime(2026, 1, 1, tzinfo=UTC) + timedelta(seconds=cls.seconds)


@pytest.mark.parametrize(
    "breaker", [Consecutive(), Consecutive(3, 1.0, 2), Consecutive(1, 0.25), Consecutive(2, 2.0, 3)]
)
def test_consecutive_matches_pybreaker(monkeypatch, breaker):
    monkeypatch.setattr(pybreaker, "datetime", Clock)
    for seed in range(5):
        peer = pybreaker.CircuitBreaker(breaker.failures, breaker.wait, success_threshold=breaker.successes)
        calls = log(seed)
        calls["time"] %= DAY
        theirs = []
        for time, ok in zip(calls["time"].tolist(), calls["ok"], strict=True):
            Clock.seconds, made = time, []

            def work(ok=ok, made=made):
                made.append(True)
                if not ok:
                    raise OSError

            with contextlib.suppress(OSError, pybreaker.CircuitBreakerError):
                peer.call(work)
            theirs.append((bool(made), peer.current_state.replace("-", "_")))
        assert [row[:2] for row in rows(replay(calls, breaker))] == theirs


def test_the_default_breaker_opens_with_the_hundredth_call():
    answer = replay({"time": np.arange(200.0), "duration": 0.0, "ok": np.arange(200) % 2 == 0}, Resilience4j())
    assert answer.state.tolist() == ["closed"] * 99 + ["open"] * 61 + ["half_open"] * 9 + ["open"] * 31
    assert answer.failure_rate[98] == -1
    assert answer.failure_rate[99] == 50


def test_rates_are_in_single_precision():
    answer = replay({"time": [0, 1, 2], "duration": [0, 9, 9], "ok": [1, 0, 0]}, Resilience4j(size=3, slow_call=8.999))
    assert answer.failure_rate.tolist() == [-1, -1, np.float32(66.666664)]
    assert answer.slow_rate.dtype == np.float32
    assert str(answer.slow_rate[2]) == "66.666664"


@pytest.mark.parametrize(("later", "permitted"), [(1.0, False), (1.000001, True)])
def test_the_wait_is_over_just_after_its_end(later, permitted):
    """A second after 0.1 s is 1.1 s, whatever the last bits of the sum; what a wait has beyond milliseconds is cut."""
    calls = {"time": [0.1, 0.1 + later], "duration": 0.0, "ok": False}
    assert replay(calls, Resilience4j(size=1, wait=1.0009)).permitted.tolist() == [True, permitted]


def test_a_slow_call_takes_longer_than_the_limit():
    calls = {"time": [0.0, 1.0], "duration": [0.3, 0.300001], "ok": True}
    assert replay(calls, Resilience4j(size=1, slow_call=0.1 + 0.2)).state.tolist() == ["closed", "open"]


def test_late_results_do_not_close_an_open_breaker():
    calls = {"time": [0, 1, 2, 3.5], "duration": [3, 0.5, 0.1, 1], "ok": [True, False, True, True]}
    late = replay(calls, Resilience4j(size=1, wait=10.0), overlap=True)
    assert late.state.tolist() == ["closed", "closed", "open", "open"]
    assert late.failure_rate.tolist() == [-1, -1, 100, 0]


def test_the_input_table_is_not_modified():
    calls = pd.DataFrame({"time": [1.0, 2.0], "duration": 0.1, "ok": True, "path": "/"}, index=[7, 8])
    answer = replay(calls, Hystrix())
    assert answer.columns.tolist() == [*calls.columns, "permitted", "state", "failure_rate", "slow_rate"]
    assert answer.index.tolist() == [7, 8]
    assert replay(calls[:0], Hystrix()).empty


def test_a_log_of_jmeter_goes_through_a_breaker():
    test = read(GOLDEN / "measured" / "jmeter_without_names.jtl")
    calls = test.to_frame().rename(columns={"latency": "duration"}).sort_values("time")
    answer = replay(calls, Resilience4j(size=10, failure_rate=10.0), overlap=True)
    assert len(answer) == test.requests == 80
    assert answer.state.iloc[-1] == "open"


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (
            lambda: Resilience4j(failure_rate=101),
            "failure rate of a breaker must be a number from 0 to 100 (percent) (got 101)",
        ),
        (lambda: Resilience4j(slow_rate=0), "slow call rate of a breaker must be a percentage above 0 and at most 100"),
        (lambda: Resilience4j(size=0), "size of a breaker's window must be an integer from 1 to 1000000 (got 0)"),
        (lambda: Resilience4j(size=20, permitted=21), "must not exceed the window size of 20 (got 21)"),
        (lambda: Resilience4j(wait=-1), "wait of a breaker must be 0.001 or more seconds (got -1)"),
        (lambda: Resilience4j(window="calls"), "window of a breaker must be 'count' or 'time' (got 'calls')"),
        (lambda: Hystrix(size=10, snapshot=3), "must be a multiple of its snapshot interval of 3 s"),
        (lambda: Consecutive(0), "consecutive failures that open a breaker must be an integer of at least 1 (got 0)"),
        (lambda: replay({"time": [0], "ok": [True]}, Hystrix()), "no column 'duration'"),
        (
            lambda: replay({"time": [2, 1], "duration": 0, "ok": True}, Hystrix()),
            "sorted by time (got 2.0 s before 1.0 s)",
        ),
        (lambda: replay({"time": [1.7e12], "duration": 1, "ok": True}, Hystrix()), "give seconds, not milliseconds"),
        (lambda: replay({"time": [1, 2], "duration": -1, "ok": True}, Hystrix()), "0 or more (got -1.0 s)"),
        (
            lambda: replay({"time": [1, np.nan], "duration": 1, "ok": True}, Hystrix()),
            "'time' must have one finite number",
        ),
        (
            lambda: replay({"time": [1, 2], "duration": 1, "ok": 200}, Hystrix()),
            "True or False for each call (got 200.0)",
        ),
    ],
)
def test_invalid_input_is_rejected(make, says):
    with pytest.raises(ValueError, match=r"^[^\n]+$") as refused:
        make()
    assert says in str(refused.value)
