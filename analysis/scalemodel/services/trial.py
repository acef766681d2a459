"""A short simulation with a fixed seed, reduced to what can refute the model: percentiles, and a collapse."""

import math
from collections.abc import Collection, Mapping
from typing import NamedTuple

import numpy as np

from .._base.progress import Stage
from .burstiness import callers_first
from .components import FULL, PERCENTILES
from .network_state import NetworkState
from .seeded_run import END_SHARE, MAX_CALLS, MIN_P99S_PER_RUN, MIN_RESPONSES, SHARES, RunInput, TimeSample, run_of

USUAL_CALLS = 1_000_000
"""The calls of a trial, unless a rare or slow request extends it."""

RESPONSE_MARGIN = 1.35
"""The responses that a trial plans for, as a multiple of those needed. It drops its warm-up, and arrivals vary."""

INTERVAL_ERRORS = 2.36
"""The standard errors in half of a 95% interval, by Student's t for the blocks of a run."""

MIN_GROWTH = 1.5
"""The `TimeSample.growth` from which a latency behind full threads grows. A linear growth gives 2.3."""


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


def trial_of(state: NetworkState, subjects: Collection[str]) -> Trial:
    """Simulate a network for long enough to judge some requests and queues, as far as `MAX_CALLS` allows."""
    if not state.call_rate:
        return Trial({})
    needed_calls = {name: state.call_rate * _seconds_needed(state, name) for name in subjects}
    lengths = {name: calls for name, calls in needed_calls.items() if calls <= MAX_CALLS}
    collapse_calls = _calls_for_collapse(state)
    is_too_short = collapse_calls > MAX_CALLS
    if not lengths and (is_too_short or not collapse_calls):
        return Trial({}, is_too_short=is_too_short)
    length = max(USUAL_CALLS, *lengths.values(), 0 if is_too_short else collapse_calls)
    names = state.timed_names if collapse_calls else lengths
    with Stage("Confirming by simulation"):
        runs = {name: run_of(RunInput(state.measuring(name), length)) for name in names}
    if collapse_calls and any(_ends_collapsed(state, name, run.samples[name]) for name, run in runs.items()):
        return Trial({}, _root_cause(state.after_outage), is_too_short)
    percentiles = {
        name: _percentiles(run.samples[name], can_grow=run.has_full_threads)
        for name, run in runs.items()
        if name in lengths and run.samples[name].size >= MIN_RESPONSES
    }
    return Trial(percentiles, is_too_short=is_too_short)


def longest_estimate(state: NetworkState, name: str, label: str) -> float:
    """Return a percentile such as "p99" from the longest run, for a target that a trial leaves undecided."""
    with Stage("Confirming by simulation"):
        return run_of(RunInput(state.measuring(name), MAX_CALLS)).samples[name].percentile(PERCENTILES[label])


def _seconds_needed(state: NetworkState, name: str) -> float:
    response = state.response(name)
    p99 = response.quantile(0.99 * response.served)
    rate = state.rate_of(name)
    return max(RESPONSE_MARGIN * MIN_RESPONSES / rate, MIN_P99S_PER_RUN * p99) if rate else math.inf


def _calls_for_collapse(state: NetworkState) -> float:
    """Return the calls in which a network can reach a second stable state, which retries overload; 0 if it has none."""
    if not state.system.has_retries or max(map(state.after_outage.busy, state.system.parts)) < FULL:
        return 0.0
    patience = max(part.timeout * part.attempts for part in state.system.parts.values() if part.timeout < math.inf)
    return MIN_P99S_PER_RUN * patience * state.call_rate


def _ends_collapsed(state: NetworkState, name: str, sample: TimeSample) -> bool:
    """Return whether the last requests of a type are served more like after an outage than in the usual state."""
    usual_share, failed_share = (own.response(name).served for own in (state, state.after_outage))
    is_distinct = (usual_share - failed_share) * math.sqrt(END_SHARE * sample.size) > 6  # by over ten standard errors
    return is_distinct and 1 - sample.failed_at_end < (usual_share + failed_share) / 2


def _root_cause(state: NetworkState) -> str:
    """Return the overloaded component furthest down. The threads of its callers only wait for it."""
    overloaded = [name for name in callers_first(state.system) if state.busy(name) >= FULL]
    without_free_workers = [name for name in reversed(overloaded) if state.utilisation(name) >= FULL]
    return max(without_free_workers, key=state.utilisation, default=overloaded[-1])


def _percentiles(sample: TimeSample, *, can_grow: bool) -> dict[str, Percentile]:
    return {
        label: Percentile(
            low=sample.percentile(min(share, sample.max_share), -INTERVAL_ERRORS),
            estimate=sample.percentile(share),
            grows=can_grow and bool(np.interp(share, SHARES, sample.growth) > MIN_GROWTH),
        )
        for label, share in PERCENTILES.items()
    }
