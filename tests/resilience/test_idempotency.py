"""Calls that happen twice or not at all: by formula, by draws, and a store of keys under threads and a kill."""

import os
import signal
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import product

import fakeredis
import numpy as np
import pytest
from inline_snapshot import snapshot

from scalemodel.resilience.idempotency import Delivery, key_lifetime
from scalemodel.resilience.idempotency_store import IdempotencyStore


def enumerated(request_lost, response_lost, retries):
    """Every fate of every attempt, one after the other."""
    chance = Counter()
    for fates in product(("lost", "unheard", "heard"), repeat=retries + 1):
        until = fates.index("heard") + 1 if "heard" in fates else len(fates)
        weights = {"lost": request_lost, "unheard": (1 - request_lost) * response_lost}
        weights["heard"] = 1 - sum(weights.values())
        weight = np.prod([weights[fate] for fate in fates])
        executions = until - fates[:until].count("lost")
        chance["twice"] += weight * (executions >= 2)
        chance["never"] += weight * (executions == 0)
        chance["unanswered"] += weight * ("heard" not in fates)
        chance["attempts"] += weight * until
    return chance


@pytest.mark.parametrize("lost", [(0.05, 0.05), (0.3, 0.1), (0.0, 0.5), (0.5, 0.0), (1.0, 0.2), (0.2, 1.0)])
@pytest.mark.parametrize("retries", [0, 1, 2, 5])
def test_delivery_probabilities_match_enumeration(lost, retries):
    call = Delivery(*lost, retries)
    for name, value in enumerated(*lost, retries).items():
        assert getattr(call, name) == pytest.approx(value, abs=1e-14), name


def test_known_figures():
    """One in twenty is duplicated at 5% lost each way; simulated elsewhere as 0.05006."""
    call = Delivery(0.05, 0.05, retries=5)
    assert call.twice == pytest.approx(0.0499999, abs=5e-8)
    assert call.attempts * (1 - call.request_lost) == pytest.approx(1.0526307, abs=5e-8)
    assert 1 - call.unanswered == pytest.approx(0.99999914, abs=5e-9)
    assert call.to_frame().twice.is_monotonic_increasing
    assert call.title == "With 5 retries, 5% of calls are duplicated and under 0.0001% are never executed"


def test_keys_outlive_the_last_retry():
    assert key_lifetime(1.0, []) == 0
    assert key_lifetime(2.0, [1.0, 2.0]) == 7


@pytest.fixture(params=["memory", "sqlite", "redis"])
def place(request, tmp_path):
    redis = fakeredis.FakeRedis if request.param == "redis" else None
    return {"memory": ":memory:", "sqlite": tmp_path / "keys.db", "redis": redis and redis()}[request.param]


@pytest.mark.slow(after=1)
def test_concurrent_threads_get_the_same_response(place):
    done = []

    def work(key):
        time.sleep(0.002)
        done.append(key)
        return {"key": key, "number": len(done)}

    with IdempotencyStore(place) as store, ThreadPoolExecutor(16) as threads:
        keys = [f"order {i % 20}" for i in range(200)]
        answers = list(threads.map(lambda key: store.once(key, lambda: work(key), patience=300.0), keys))
    assert sorted(done) == sorted(set(keys))
    for key, answer in zip(keys, answers, strict=True):
        assert answer["key"] == key
        assert answer == answers[keys.index(key)]


@pytest.mark.weekly
def test_a_new_file_can_be_opened_concurrently(tmp_path):
    def ask(number):
        with IdempotencyStore(tmp_path / f"{number // 8}.db") as store:
            return store.once("a", lambda: 1)

    with ThreadPoolExecutor(8) as threads:
        assert set(threads.map(ask, range(800))) == {1}


def test_work_that_failed_is_done_again(place):
    with IdempotencyStore(place) as store:
        with pytest.raises(ZeroDivisionError):
            store.once("a", lambda: 1 / 0)
        assert store.once("a", lambda: None) is None
        assert store.once("a", lambda: 2) is None


@pytest.mark.slow(after=1)
def test_responses_expire_after_the_retention_time(place):
    with IdempotencyStore(place, keep=0.05) as store:
        assert store.once("a", lambda: 1) == 1
        time.sleep(0.06)
        assert store.once("a", lambda: 2) == 2


@pytest.mark.slow(after=1)
def test_a_worker_with_an_expired_lease_does_not_replace_the_response(place):
    with IdempotencyStore(place, lease=0.05) as dying, IdempotencyStore(place) as other:
        store = dying if place == ":memory:" else other  # in memory, each has keys of its own

        def slow():
            time.sleep(0.06)
            return f"late, after {store.once('a', lambda: 'the first')}"

        assert dying.once("a", slow) == snapshot("late, after the first")
        assert store.once("a", lambda: "again") == "the first"


def test_waiting_for_another_worker_times_out(place):
    with IdempotencyStore(place, lease=float("inf")) as store:

        def work():
            with pytest.raises(TimeoutError, match="the work for 'a' is still in progress: retry later"):
                store.once("a", lambda: 2, patience=0.02)
            return 1

        assert store.once("a", work) == 1


WORKER = """
import os, sys, time
from scalemodel.resilience.idempotency_store import IdempotencyStore

path, log, pause = sys.argv[1], sys.argv[2], float(sys.argv[3])

def work():
    print("began", flush=True)
    time.sleep(pause)
    with open(log, "a") as file:
        file.write("charged\\n")
    return os.getpid()

print(IdempotencyStore(path, lease=5.0).once("order", work, patience=300.0))
"""


@pytest.mark.weekly
def test_work_of_a_killed_process_is_redone_once(tmp_path):
    """Its work is done by who asks next, once the lease is over; and by one of them alone."""
    log = tmp_path / "log"

    def start(pause):
        command = [sys.executable, "-c", WORKER, str(tmp_path / "keys.db"), str(log), pause]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    with start("60") as killed:
        assert killed.stdout.readline() == "began\n"
        os.kill(killed.pid, signal.SIGKILL)
    others = [start("0.05") for _ in range(3)]
    answers = [other.communicate(timeout=300)[0].split() for other in others]
    assert [other.returncode for other in others] == [0, 0, 0]
    assert len({answer[-1] for answer in answers}) == 1
    assert log.read_text(encoding="utf-8") == "charged\n"


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (
            lambda: Delivery(5, 0.1),
            "the probability that a request is lost must be between 0 and 1 (got 5); did you mean 0.05?",
        ),
        (lambda: Delivery(0.1, 0.1, -1), "number of retries must be an integer from 0 to 1000 (got -1)"),
        (lambda: key_lifetime(1, [-1]), "backoff before a retry must be a non-negative number of seconds (got -1)"),
        (lambda: IdempotencyStore(keep=0), "retention time of responses must be a positive number of seconds (got 0)"),
    ],
)
def test_invalid_input_is_rejected(make, says):
    with pytest.raises(ValueError, match=r"^[^\n]+$") as refused:
        make()
    assert says in str(refused.value)
