"""A short simulation with a fixed seed, reduced to what can refute the model: percentiles, and a collapse."""

import math
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from .._base.progress import Stage
from ..capacity.simulated import Simulated
from .burstiness import callers_first
from .components import FULL, System
from .network_state import NetworkState, ResponseTime
from .simulated_run import Overloaded
from .simulated_tables import SimulationTables
from .simulation import PERCENTILES, SimulatedSystem, simulate_copies
from .user_runs import MAX_CALLS, MIN_P99S_PER_RUN, MIN_RESPONSES, SEED, RunInput

USUAL_CALLS = 1_000_000
"""The calls of a trial, unless a rare or slow request extends it."""

RESPONSE_MARGIN = 1.25
"""The responses that a trial plans for, as a multiple of those needed. It drops its warm-up, and arrivals vary."""

MAX_JOBS = 2 * MAX_CALLS // MIN_P99S_PER_RUN
"""Twice the calls in progress that such a trial can have without an overload."""

LATE_SLICES = 4
"""The last time slices, out of 128, which show the state in which a trial ends."""


class Percentile(NamedTuple):
    """A simulated percentile in seconds, the lower end of its 95% interval, and whether it grew until the end."""

    low: float
    estimate: float
    grows: bool = False


class Trial(NamedTuple):
    """The result of a trial. All names are those of the network's copies.

    Attributes
    ----------
    percentiles : mapping of str to (mapping of str to Percentile)
        By request or queue, and by a name such as "p99". Those with too few responses are left out.
    collapsed : str
        The component that retries keep overloaded at the end; empty if there is none.
    is_too_short : bool
        Whether a collapse is possible, but the trial would need too many calls to show it.
    """

    percentiles: Mapping[str, Mapping[str, Percentile]]
    collapsed: str = ""
    is_too_short: bool = False


def has_retries(system: System) -> bool:
    """Return whether any call is retried after a timeout."""
    return any(part.attempts > 1 and math.isfinite(part.timeout) for part in system.parts.values())


def trial_of(state: NetworkState, subjects: Collection[str]) -> Trial:
    """Simulate a network for long enough to judge some requests and queues, as far as `MAX_CALLS` allows."""
    call_rate = math.fsum(calls.rate for calls in state.arrivals.values())
    if not call_rate:
        return Trial({})
    max_seconds = MAX_CALLS / call_rate
    needed_seconds = {name: _seconds_needed(state, name) for name in subjects}
    feasible_seconds = {name: seconds for name, seconds in needed_seconds.items() if seconds <= max_seconds}
    durations = [USUAL_CALLS / call_rate, *feasible_seconds.values()]
    is_too_short = False
    if can_collapse := _overloaded_after_outage(state) is not None:
        patience = max(part.timeout * part.attempts for part in state.system.parts.values() if part.timeout < math.inf)
        is_too_short = MIN_P99S_PER_RUN * patience > max_seconds
        durations += [] if is_too_short else [MIN_P99S_PER_RUN * patience]
    if not feasible_seconds and (is_too_short or not can_collapse):
        return Trial({}, is_too_short=is_too_short)
    trial = _simulated(RunInput(state, max(durations)))
    percentiles = {name: own for name, own in trial.percentiles.items() if name in feasible_seconds}
    return Trial(percentiles, trial.collapsed, is_too_short)


def _modelled(state: NetworkState, name: str) -> ResponseTime:
    return state.response(name) if name in state.network.requests else state.lag(name)


def _seconds_needed(state: NetworkState, name: str) -> float:
    if name in state.network.requests:
        rate = state.requests[name]
    else:
        consumer = state.system.parts[name].consumer
        rate = state.message_rate(name) * (consumer.share if consumer else 0.0)
    response = _modelled(state, name)
    p99 = response.quantile(0.99 * response.served)
    return max(RESPONSE_MARGIN * MIN_RESPONSES / rate, MIN_P99S_PER_RUN * p99) if rate else math.inf


def _overloaded_after_outage(state: NetworkState) -> NetworkState | None:
    """Return the second stable state of a network, in which retries overload it; None if it has none."""
    if not has_retries(state.system):
        return None
    failed_state = state.after_outage
    return failed_state if max(map(failed_state.busy, state.system.parts)) >= FULL else None


@lru_cache(maxsize=256)
def _simulated(run: RunInput) -> Trial:
    state = run.take_state()
    failed_state = _overloaded_after_outage(state)
    try:
        with Stage("Confirming by simulation"):
            result = simulate_copies(SimulationTables(state), run.length, MAX_JOBS, [SEED])
    except Overloaded:
        if failed_state is None:
            return Trial(_growing_percentiles(state, run.length))
        return Trial({}, _root_cause(failed_state))
    results = {**result.requests, **result.lags}
    if failed_state is not None and any(_ends_in(own, name, state, failed_state) for name, own in results.items()):
        return Trial({}, _root_cause(failed_state))
    return Trial(_percentiles(result))


def _percentiles(result: SimulatedSystem) -> dict[str, dict[str, Percentile]]:
    return {
        name: {label: _percentile(result, name, own, share) for label, share in PERCENTILES.items()}
        for name, own in {**result.requests, **result.lags}.items()
        if own.answered + own.batches.lost.sum() >= MIN_RESPONSES
    }


def _growing_percentiles(state: NetworkState, duration: float) -> dict[str, dict[str, Percentile]]:
    """Return the latencies that grow in a run that had too many calls in progress. It is halved until they fit."""
    tables = SimulationTables(state)
    while duration * tables.call_rate > MAX_JOBS / 2:  # only a huge batch can fill a shorter run
        duration /= 2
        with suppress(Overloaded):
            result = simulate_copies(tables, duration, MAX_JOBS, [SEED])
            return {name: own for name, own in _percentiles(result).items() if own["p99"].grows}
    return {}


def _ends_in(result: Simulated, name: str, usual_state: NetworkState, failed_state: NetworkState) -> bool:
    """Return whether the last requests of a type are served more like in a failed state than in the usual one."""
    served_count = int(result.slices.responses[-LATE_SLICES:].sum())
    count = served_count + int(result.slices.lost[-LATE_SLICES:].sum())
    usual_count, failed_count = (count * _modelled(state, name).served for state in (usual_state, failed_state))
    is_distinct = usual_count - failed_count > 6 * math.sqrt(count)  # by over ten standard errors
    return is_distinct and served_count < (usual_count + failed_count) / 2


def _root_cause(state: NetworkState) -> str:
    """Return the overloaded component furthest down. The threads of its callers only wait for it."""
    overloaded = [name for name in callers_first(state.system) if state.busy(name) >= FULL]
    without_free_workers = [name for name in reversed(overloaded) if state.utilisation(name) >= FULL]
    return max(without_free_workers, key=state.utilisation, default=overloaded[-1])


def _percentile(result: SimulatedSystem, name: str, own: Simulated, share: float) -> Percentile:
    """Return a percentile of all requests. Its lower end also allows for the uncertain share that fails."""
    low, estimate, _ = result.percentile(name, share)
    _, served_share, max_served_share = own.served()
    if grows := math.isinf(estimate) and served_share > share:
        low, estimate, _ = own.percentile(share / served_share)
    if served_share < 1 and max_served_share > share:
        low = own.percentile(share / max_served_share)[0]
    return Percentile(low, estimate, grows)
