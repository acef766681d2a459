"""A run with a fixed seed, which gives the figures of a network with users, and confirms the model of any other.

It ends after a number of calls, because users and retries make their rate unknown.

With users, each design of a search, and each load of a headroom or forecast, has its own run.
"""

import math
from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from .. import streams
from .._base.arrays import Floats
from ._kernels import requests as kernels
from .components import FULL, Targets
from .network_state import NetworkState
from .pools import PoolName
from .simulated_tables import SimulationTables, with_larger_tables
from .traffic import FailureRates
from .users import users_in_region

MAX_CALLS = 3_000_000

MIN_RESPONSES = 800
"""The responses from which a p99 is read."""

LATE_RESPONSES = MIN_RESPONSES / 100
"""The responses that must lie beyond a percentile."""

MIN_P99S_PER_RUN = 20
"""A run lasts this many times a p99, because its queues must fill first."""

SEED = 25
"""Differs from the default seed of `simulate`, so that the two are independent."""

STEPS = 20
WARM_UP_SHARE = 0.15
"""The steps in which a run advances, and the share of its calls that is not counted."""

BLOCKS = 8
"""The consecutive parts of a run, whose differences give the error of a percentile."""

SHARES = np.concatenate([np.linspace(0, 0.9, 91)[:-1], 1 - np.geomspace(0.1, 1e-6, 151)])
"""The shares at which the response times are kept."""

END_SHARE = 1 / 32
"""The share of the requests that show the state in which a run ends."""

_REQUESTS_PER_PAUSE = 2**12


class TimeSample(NamedTuple):
    """The requests of one type, or the messages of one queue, that have ended.

    Attributes
    ----------
    mean : float
        In seconds, including those that failed.
    failed, failed_error, failed_at_end : float
        The share that failed, its standard error, and that share among the last `END_SHARE`.
    times, errors, growth : float64[SHARES]
        The seconds of the others, their standard errors, and their multiple of those in the first half at the end.
    """

    size: int = 0
    mean: float = 0.0
    failed: float = 0.0
    failed_error: float = 0.0
    failed_at_end: float = 0.0
    times: Floats = np.zeros(len(SHARES))
    errors: Floats = np.zeros(len(SHARES))
    growth: Floats = np.ones(len(SHARES))

    def percentile(self, share: float, errors: float = 0.0) -> float:
        """Return a percentile of all requests plus some standard errors; infinite if too few are served."""
        served = min(1 - self.failed - errors * self.failed_error, 1.0)
        if share >= served:
            return math.inf
        return max(float(np.interp(share / served, SHARES, self.times + errors * self.errors)), 0.0)

    @property
    def max_share(self) -> float:
        """The highest percentile that has enough slower responses, or else the median."""
        return max(1 - LATE_RESPONSES / max(self.size, 1), 0.5)


class SeededRun(NamedTuple):
    """What a run has measured after its warm-up.

    Attributes
    ----------
    calls, seconds : float
        Its length with the warm-up, and the seconds without it.
    samples : mapping of str to TimeSample
        By request or queue.
    holding : mapping to float
        By component or pool, the mean seconds for which a call holds a thread or a connection.
    waits : mapping to (int, float)
        By component or pool, the number of its queues, and the mean seconds for which a call waits in one.
    failures : mapping of str to FailureRates
        By component with a timeout.
    has_full_threads : bool
        Whether all threads of a component, or all connections of a pool, were held throughout.
    """

    calls: float = 0
    seconds: float = 0.0
    samples: Mapping[str, TimeSample] = {}
    holding: Mapping[str | PoolName, float] = {}
    waits: Mapping[str | PoolName, tuple[int, float]] = {}
    failures: Mapping[str, FailureRates] = {}
    has_full_threads: bool = False


class RunInput:
    """A state and the length of its run. Those that differ only in targets and prices are equal, and run once."""

    def __init__(self, state: NetworkState, length: float) -> None:
        self._states = [state]
        self.length = length
        requests = tuple(
            (replace(request, rate=0.0, users=None, targets=Targets()), f"{state.load * request.rate:.9g}")
            for request in state.system.requests
        )
        users = tuple(request.users and users_in_region(request, state.load) for request in state.system.requests)
        parts = tuple(replace(part, price=None, targets=Targets()) for part in state.system.parts.values())
        lost = state.network.lost if any(part.rules for part in parts) else ()
        self._key = requests, users, parts, tuple(state.network.nodes.values()), lost, state.cold, length

    def take_state(self) -> NetworkState:
        """Return the state and forget it, so that a cache does not keep its grids."""
        return self._states.pop()

    def __hash__(self) -> int:
        return hash(self._key)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, RunInput) and self._key == other._key


@lru_cache(maxsize=512)
def run_of(run: RunInput) -> SeededRun:
    """Simulate a number of calls. The users' rates in the state set only the start and the latencies of stores."""
    tables = SimulationTables(run.take_state())
    system = tables.initial_state(SEED, _REQUESTS_PER_PAUSE)
    rates = np.array([0.0 if request.users else tables.load * request.rate for request in tables.system.requests])
    random = streams.stream(SEED, 0)
    step = run.length / STEPS / tables.call_rate
    now = start = 0.0
    calls = 0
    start_counters = system.parts.copy()
    ended = list[bytes]()  # numpy would copy and join records field by field
    while calls < run.length:
        until = now + step
        kinds = random.permutation(np.repeat(np.arange(len(rates)), random.poisson(rates * step)))
        times = np.sort(random.uniform(now, until, len(kinds)))
        earlier_calls = calls
        is_done = False
        while not is_done and calls < run.length:
            consumed, is_done = kernels.run(times, kinds, until, tables.max_new_jobs, system)
            times, kinds = times[consumed:], kinds[consumed:]
            clock = system.clock[0]
            now = float(min([until, *times[:1], *system.times[: min(clock["events"], 1)]]))
            ended.append(system.ended[: clock["ended"]].tobytes())
            clock["ended"] = 0
            if calls < WARM_UP_SHARE * run.length:
                start = now
                start_counters = system.parts.copy()
                ended.clear()
            calls = int(system.parts["jobs"][: len(tables.system.parts)].sum())
            if clock["room"] < tables.max_new_jobs:
                system = with_larger_tables(system, len(system.jobs))
        step *= min(run.length / STEPS / max(calls - earlier_calls, 1), 2.0)
    records = np.frombuffer(b"".join(ended), kernels.ENDED)
    thread_seconds = _held_seconds(system.parts, now) - _held_seconds(start_counters, start)
    accepted = np.maximum(system.parts["accepted"] - start_counters["accepted"], 1)
    wait_seconds = system.parts["waited"] - start_counters["waited"]
    pools = list(tables.pools.values())
    rows: dict[str | PoolName, int] = {name: row for row, name in enumerate(tables.parts)}
    rows |= {pool: rows[name] for pool, name in tables.connection_pools.items()}
    return SeededRun(
        calls=run.length,
        seconds=now - start,
        samples={name: _sample(records.compress(records["root"] == kind)) for kind, name in enumerate(tables.groups)},
        holding={name: float(thread_seconds[row] / accepted[row]) for name, row in rows.items()},
        waits={name: (pools[row].queues, float(wait_seconds[row] / accepted[row])) for name, row in rows.items()},
        failures=_failure_rates(tables, start_counters, system.parts),
        has_full_threads=any(
            0 < FULL * pool.queues * pool.threads * (now - start) < thread_seconds[row]
            for row, pool in enumerate(pools)
        ),
    )


def _sample(records: NDArray) -> TimeSample:
    if not len(records):
        return TimeSample()
    seconds = records["ended"] - records["came"]
    failures = np.isinf(records["answered"])
    failed_shares = [block.mean() for block in np.array_split(failures, min(BLOCKS, len(failures)))]
    served = np.zeros(1) if failures.all() else seconds[~failures]
    blocks = [served, *np.array_split(served, min(BLOCKS, len(served)))]
    times = np.array([np.interp(SHARES * (len(own) + 1) - 1, np.arange(len(own)), np.sort(own)) for own in blocks])
    return TimeSample(
        size=len(seconds),
        mean=float(seconds.mean()),
        failed=float(failures.mean()),
        failed_error=float(np.std(failed_shares)) / math.sqrt(BLOCKS - 1),
        failed_at_end=float(failures[-math.ceil(END_SHARE * len(failures)) :].mean()),
        times=times[0],
        errors=times[1:].std(axis=0) / math.sqrt(BLOCKS - 1),
        growth=times[-1] / np.maximum(times[len(times) // 3], 1e-12),
    )


def _held_seconds(counters: NDArray, now: float) -> Floats:
    """Return the thread seconds of each component so far. Calls that have not ended count until now."""
    return np.asarray(counters["held"] + counters["holding"] * now - counters["since"])


def _failure_rates(tables: SimulationTables, before: NDArray, after: NDArray) -> dict[str, FailureRates]:
    """Return the failure rates, with the share of failed attempts that would cause as many retries."""
    rates = {}
    shares = np.linspace(0, 1, 1001)
    for part, start, end in zip(tables.system.parts.values(), before, after, strict=False):
        if math.isfinite(part.timeout):
            jobs, retried, given_up = (int(end[name] - start[name]) for name in ("jobs", "retried", "given_up"))
            calls = max(jobs - retried, 1)
            failed = min(given_up / calls, 1.0)
            retries = sum((shares**count for count in range(1, part.attempts)), 0 * shares)
            attempt = float(np.interp(retried / calls, retries, shares)) if part.attempts > 1 else failed
            rates[part.name] = FailureRates(attempt, failed)
    return rates
