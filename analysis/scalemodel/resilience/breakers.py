"""Circuit breakers with the rules and defaults of common libraries."""

from dataclasses import dataclass
from typing import Literal

import numpy as np

from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError
from ._kernels import breakers as kernels

MAX_WINDOW = 10**6
DEFAULT_TRIAL_CALLS = 10


@dataclass(frozen=True)
class Resilience4j:
    """The circuit breaker of resilience4j, with the same decisions as the library.

    A closed breaker opens once enough calls in its window have failed or were slow. An open breaker rejects calls until
    its wait has passed, and the next call makes it half open. A half-open breaker permits trial calls, whose failure
    and slow rates close or reopen it.

    Parameters
    ----------
    window : "count" or "time"
        Whether the window is count-based or time-based. A time-based window uses whole seconds of the clock.
    size : int
        Calls or seconds in the window.
    minimum_calls : int
        The minimum number of calls before rates are evaluated; at most `size` for a count-based window. It also applies
        to trial calls if it is below `permitted`: with 5 of 10, the fifth result decides.
    failure_rate, slow_rate : float
        The thresholds at which the breaker opens, as percentages above 0 and up to 100.
    slow_call : float
        Seconds; a call that takes longer is slow.
    wait : float
        The minimum time in the open state in seconds, with millisecond resolution.
    permitted : int
        The number of trial calls when half open. It must not exceed a count-based window, except for the default of 10.
    wait_multiplier : float
        The factor by which the wait grows each time the trials fail. The wait has millisecond resolution.

    References
    ----------
    See https://resilience4j.readme.io/docs/circuitbreaker. Details that it leaves open follow
    ``CircuitBreakerStateMachine`` and ``CircuitBreakerMetrics`` in resilience4j/resilience4j.

    Examples
    --------
    >>> Resilience4j(window="time", size=10, minimum_calls=20).wait
    60.0
    """

    window: Literal["count", "time"] = "count"
    size: int = 100
    minimum_calls: int = 100
    failure_rate: float = 50.0
    slow_rate: float = 100.0
    slow_call: float = 60.0
    wait: float = 60.0
    permitted: int = 10
    wait_multiplier: float = 1.0

    def __post_init__(self) -> None:
        _check.one_of(self.window, "the window of a breaker", ("count", "time"))
        if self.window == "time":
            _check.duration_field(self, "size", "the size of a breaker's window")
        size = _check.whole(self.size, "the size of a breaker's window", 1, MAX_WINDOW)
        if isinstance(self.size, float):
            object.__setattr__(self, "size", size)
        _check.whole(self.minimum_calls, "the minimum number of calls in a breaker's window", 1)
        _check_percentage(self.failure_rate, "the failure rate of a breaker")
        _check_percentage(self.slow_rate, "the slow call rate of a breaker")
        _check.duration_field(self, "slow_call", "the duration of a slow call", may_be_zero=False)
        _check_timer(self, "wait", "the wait of a breaker")
        permitted = _check.whole(self.permitted, "the number of calls permitted when half open", 1, MAX_WINDOW)
        if self.window == "count" and permitted > max(size, DEFAULT_TRIAL_CALLS):
            raise InputError(
                f"the number of calls permitted when half open must not exceed the window size of {size} (got "
                f"{permitted})"
            )
        _check.number(self.wait_multiplier, "the multiplier of a breaker's wait", 1)

    def fresh_state(self) -> Floats:
        """Return the initial state for the event loops: closed, with no calls. See ``_kernels/breakers.py``."""
        by_time = self.window == "time"
        minimum_calls = self.minimum_calls if by_time else min(self.minimum_calls, self.size)
        return _fresh_state(
            kernels.RESILIENCE4J,
            buckets=max(self.size, int(self.permitted)),
            settings={
                kernels.SIZE: self.size,
                kernels.WIDTH: 1e6 if by_time else 0,
                kernels.MINIMUM: minimum_calls,
                kernels.NEEDED: minimum_calls,
                kernels.FAILURE_RATE: float(np.float32(self.failure_rate)),
                kernels.SLOW_RATE: float(np.float32(self.slow_rate)),
                kernels.SLOW_CALL: round(1e9 * self.slow_call),
                kernels.FIRST_WAIT: _milliseconds(self.wait),
                kernels.WAIT_MULTIPLIER: self.wait_multiplier,
                kernels.PERMITTED: self.permitted,
            },
        )


@dataclass(frozen=True)
class Hystrix:
    """The circuit breaker of Netflix's Hystrix, which evaluates its window only twice per second.

    When half open, it permits one call. A success closes the breaker, and a failure restarts the wait.

    Parameters
    ----------
    size : float
        Seconds in the window (``metrics.rollingStats.timeInMilliseconds``), a multiple of `snapshot`.
    minimum_calls : int
        The minimum number of calls before the rate is evaluated (``requestVolumeThreshold``).
    failure_rate : float
        The percentage at which the breaker opens (``errorThresholdPercentage``). The window's rate is truncated to an
        integer.
    wait : float
        The minimum time in the open state in seconds (``sleepWindowInMilliseconds``).
    timeout : float
        Seconds; a call that takes longer has failed (``execution.isolation.thread.timeoutInMilliseconds``).
    snapshot : float
        Seconds between evaluations (``metrics.healthSnapshot.intervalInMilliseconds``), aligned to the clock.

    References
    ----------
    https://github.com/Netflix/Hystrix/wiki/Configuration, ``HystrixCircuitBreaker`` and ``HealthCountsStream`` there.

    Examples
    --------
    >>> Hystrix().minimum_calls
    20
    """

    size: float = 10.0
    minimum_calls: int = 20
    failure_rate: float = 50.0
    wait: float = 5.0
    timeout: float = 1.0
    snapshot: float = 0.5

    def __post_init__(self) -> None:
        _check.duration_field(self, "size", "the size of a breaker's window", may_be_zero=False)
        _check.whole(self.minimum_calls, "the minimum number of calls in a breaker's window", 1)
        _check_percentage(self.failure_rate, "the failure rate of a breaker")
        _check_timer(self, "wait", "the wait of a breaker")
        _check.duration_field(self, "timeout", "the timeout of a call", may_be_zero=False)
        _check_timer(self, "snapshot", "the snapshot interval of a breaker")
        snapshots, remainder = divmod(_milliseconds(self.size), _milliseconds(self.snapshot))
        if remainder or not 1 <= snapshots <= MAX_WINDOW:
            raise InputError(
                f"a breaker's window must be a multiple of its snapshot interval of {self.snapshot:g} s, at most a "
                f"million times as long (got {self.size:g} s)"
            )

    def fresh_state(self) -> Floats:
        """Return the initial state for the event loops: closed, with no calls. See ``_kernels/breakers.py``."""
        snapshots = _milliseconds(self.size) // _milliseconds(self.snapshot)
        return _fresh_state(
            kernels.HYSTRIX,
            buckets=snapshots,
            settings={
                kernels.SIZE: snapshots,
                kernels.WIDTH: 1e3 * _milliseconds(self.snapshot),
                kernels.MINIMUM: self.minimum_calls,
                kernels.FAILURE_RATE: self.failure_rate,
                kernels.SLOW_CALL: round(1e9 * self.timeout),
                kernels.FIRST_WAIT: _milliseconds(self.wait),
                kernels.PERMITTED: 1,
            },
        )


@dataclass(frozen=True)
class Consecutive:
    """A breaker that opens after consecutive failures, with the rules and defaults of pybreaker.

    Parameters
    ----------
    failures : int
        The number of consecutive failures that open the breaker (``fail_max``).
    wait : float
        Seconds that it stays open (``reset_timeout``); a call at the very end is permitted.
    successes : int
        The number of consecutive successes that close a half-open breaker (``success_threshold``). A failure reopens
        it.

    Notes
    -----
    When half open, it permits one call at a time, as pybreaker's lock does. Under asyncio, ``with breaker.calling()``
    holds no lock, so all calls go through until one completes, and the breaker closes sooner.

    References
    ----------
    https://github.com/danielfm/pybreaker

    Examples
    --------
    >>> Consecutive(failures=3)
    Consecutive(failures=3, wait=60.0, successes=1)
    """

    failures: int = 5
    wait: float = 60.0
    successes: int = 1

    def __post_init__(self) -> None:
        _check.whole(self.failures, "the number of consecutive failures that open a breaker", 1)
        _check_timer(self, "wait", "the wait of a breaker")
        _check.whole(self.successes, "the number of consecutive successes that close a breaker", 1)

    def fresh_state(self) -> Floats:
        """Return the initial state for the event loops: closed, with no calls. See ``_kernels/breakers.py``."""
        return _fresh_state(
            kernels.CONSECUTIVE,
            buckets=0,
            settings={
                kernels.MINIMUM: self.failures,
                kernels.NEEDED: self.successes,
                kernels.FIRST_WAIT: _milliseconds(self.wait),
                kernels.PERMITTED: 1,
            },
        )


Breaker = Resilience4j | Hystrix | Consecutive


def _fresh_state(kind: int, buckets: int, settings: dict[int, float]) -> Floats:
    state = np.zeros(kernels.RING + 3 * buckets)
    state[kernels.KIND] = kind
    state[kernels.WAIT_MULTIPLIER] = 1
    for index, value in settings.items():
        state[index] = value
    state[kernels.BUCKETS] = state[kernels.SIZE]
    state[kernels.BUCKET_WIDTH] = state[kernels.WIDTH]
    state[kernels.SNAPSHOT] = -1
    return state


def _check_percentage(value: float, name: str) -> None:
    if not _check.number(value, name, 0, 100, " (percent)") > 0:
        raise InputError(f"{name} must be a percentage above 0 and at most 100 (got {_check.quoted(value)})")


def _check_timer(breaker: Breaker, field: str, name: str) -> None:
    """Keep a time in seconds. It must be at least a millisecond, which is the resolution of the libraries."""
    _check.number(_check.in_seconds(getattr(breaker, field)), name, 1e-3, hint=" seconds")
    _check.duration_field(breaker, field, name)


def _milliseconds(seconds: float) -> int:
    """Truncate to whole milliseconds, allowing for floats such as 0.29 being slightly below 290 ms."""
    return round(1e9 * seconds) // 10**6
