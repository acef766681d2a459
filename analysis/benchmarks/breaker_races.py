"""Circuit breakers on recorded calls: a race against pybreaker, and the time per call of the Resilience4j model."""

import contextlib
import time

import numpy as np
import pybreaker
from race import Race, timing

from scalemodel.resilience.breakers import Consecutive, Resilience4j
from scalemodel.resilience.recorded_calls import replay

CALLS, PEERS_CALLS = 5_000_000, 50_000


def recorded(calls: int) -> dict[str, np.ndarray]:
    """A third of the calls fail. All fall within one second, so the peer's clock does not matter."""
    random = np.random.default_rng(0)
    return {"time": np.linspace(0, 1, calls), "duration": np.full(calls, 0.01), "ok": random.random(calls) > 1 / 3}


LOG, PEERS_LOG = recorded(CALLS), recorded(PEERS_CALLS)
BREAKER = Consecutive(failures=12, wait=3600.0)


def ours() -> int:
    return int(replay(LOG, BREAKER).permitted[:PEERS_CALLS].sum())


def peers() -> int:
    breaker = pybreaker.CircuitBreaker(BREAKER.failures, BREAKER.wait)
    made = 0

    def call(ok: bool) -> None:
        nonlocal made
        made += 1
        if not ok:
            raise OSError

    for ok in PEERS_LOG["ok"].tolist():
        with contextlib.suppress(OSError, pybreaker.CircuitBreakerError):
            breaker.call(call, ok)
    return made


def nanoseconds_per_call() -> float:
    """Return the best of five runs for the slower kind of window."""

    def once(breaker: Resilience4j) -> float:
        start = time.process_time()
        replay(LOG, breaker)
        return time.process_time() - start

    windows = (Resilience4j(), Resilience4j(window="time", size=10))
    return 1e9 / CALLS * max(min(once(breaker) for _ in range(5)) for breaker in windows)


def races() -> list[Race]:
    return [
        Race("circuit breaker on recorded calls", "pybreaker", ours, peers, int.__eq__, CALLS, PEERS_CALLS),
        timing("Resilience4j circuit breaker, per call", lambda: replay(LOG, Resilience4j()), CALLS),
    ]
