"""A run of a network with users, with a fixed seed. It ends after a number of calls, because their rate is unknown."""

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
from .components import Targets
from .network_state import NetworkState
from .pools import PoolName
from .simulated_run import MAX_JOBS, started, with_larger_tables
from .simulated_tables import SimulationTables
from .traffic import FailureRates
from .users import users_in_region

MAX_CALLS = 3_000_000
RUN_CALLS = (200_000, 750_000, MAX_CALLS)
"""The lengths of a run. The shortest one that supports a figure gives it."""

MIN_RESPONSES = 800
"""The responses from which a p99 is read."""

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

_REQUESTS_PER_PAUSE = 2**12


class TimeSample(NamedTuple):
    """The requests of one type, or the messages of one queue, that have ended.

    `mean` includes those that failed. `times` has the others' times at the `SHARES`, and `errors` their standard
    errors.
    """

    size: int = 0
    mean: float = 0.0
    failed: float = 0.0
    times: Floats = np.zeros(len(SHARES))
    errors: Floats = np.zeros(len(SHARES))


class UserRun(NamedTuple):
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
    """

    calls: float = 0
    seconds: float = 0.0
    samples: Mapping[str, TimeSample] = {}
    holding: Mapping[str | PoolName, float] = {}
    waits: Mapping[str | PoolName, tuple[int, float]] = {}
    failures: Mapping[str, FailureRates] = {}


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
def run_of(run: RunInput) -> UserRun:
    """Simulate a number of calls. The users' rates in the state set only the start and the latencies of stores."""
    tables = SimulationTables(run.take_state(), has_lags=False)
    system = started(tables, SEED, _REQUESTS_PER_PAUSE, MAX_JOBS)
    rates = np.array([0.0 if request.users else tables.load * request.rate for request in tables.system.requests])
    random = streams.stream(SEED, 0)
    step = run.length / STEPS / tables.call_rate
    now = start = 0.0
    calls = 0
    start_counters = system.parts.copy()
    ended = [system.ended[:0]]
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
            ended.append(system.ended[: clock["ended"]].copy())
            clock["ended"] = 0
            if calls < WARM_UP_SHARE * run.length:
                start = now
                start_counters = system.parts.copy()
                ended = [system.ended[:0]]
            calls = int(system.parts["jobs"][: len(tables.system.parts)].sum())
            if clock["room"] < tables.max_new_jobs:
                system = with_larger_tables(system, len(system.jobs), MAX_JOBS)
        step *= min(run.length / STEPS / max(calls - earlier_calls, 1), 2.0)
    records = np.concatenate(ended)
    return UserRun(
        calls=run.length,
        seconds=now - start,
        samples={name: _sample(records[records["root"] == kind]) for kind, name in enumerate(tables.groups)},
        holding=_holding_times(tables, (start, start_counters), (now, system.parts)),
        waits=_waits(tables, start_counters, system.parts),
        failures=_failure_rates(tables, start_counters, system.parts),
    )


def _sample(records: NDArray) -> TimeSample:
    seconds = records["ended"] - records["came"]
    served = seconds[np.isfinite(records["answered"])]
    if not len(served):
        return TimeSample(len(seconds), float(seconds.mean()), 1.0) if len(seconds) else TimeSample()
    blocks = [served, *np.array_split(served, min(BLOCKS, len(served)))]
    times = np.array([np.interp(SHARES * (len(own) + 1) - 1, np.arange(len(own)), np.sort(own)) for own in blocks])
    return TimeSample(
        size=len(seconds),
        mean=float(seconds.mean()),
        failed=1 - len(served) / len(seconds),
        times=times[0],
        errors=times[1:].std(axis=0) / math.sqrt(BLOCKS - 1),
    )


def _holding_times(tables: SimulationTables, *ends: tuple[float, NDArray]) -> dict[str | PoolName, float]:
    """Return the thread seconds per call between two moments. Calls that never end count until then."""
    before, after = (parts["held"] + parts["holding"] * now - parts["since"] for now, parts in ends)
    calls = ends[1][1]["accepted"] - ends[0][1]["accepted"]
    seconds: dict[str | PoolName, float] = dict(
        zip(tables.parts, ((after - before) / np.maximum(calls, 1)).tolist(), strict=False)
    )
    return seconds | {pool: seconds[name] for pool, name in tables.connection_pools.items()}


def _waits(tables: SimulationTables, before: NDArray, after: NDArray) -> dict[str | PoolName, tuple[int, float]]:
    seconds = (after["waited"] - before["waited"]) / np.maximum(after["accepted"] - before["accepted"], 1)
    waits: dict[str | PoolName, tuple[int, float]] = {
        name: (tables.pools[name].queues, wait) for name, wait in zip(tables.parts, seconds.tolist(), strict=False)
    }
    return waits | {pool: waits[name] for pool, name in tables.connection_pools.items()}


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
