"""The highest throughput that a log sustained, for the mix of requests of the whole log."""

import math
from collections.abc import Iterator
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .rows import DROPPED_BITS
from .saturation import MAX_LOAD_VARIATION
from .windows import MAX_SLICES, total_time_since

SUSTAINED_SHARE = 0.05
"""Share of the time for which a throughput must be sustained, because a burst does not show capacity."""

MAX_PERIOD_SECONDS = 300.0
"""This long is enough in any log. The busy part of a quiet day may be far shorter than 5% of it."""

SLICES_PER_PERIOD = 50

PARTS_PER_PERIOD = 5
"""The mix is compared between parts of a period. Users in step have about the same mix in each whole period."""

MIN_DEVIATIONS = 3.0
"""Standard deviations by which the count of a kind of request must differ from its share, to be more than chance."""

Z_95 = 1.6448536269514722
"""The 95th percentile of the standard normal distribution."""


class Successes(NamedTuple):
    """Rows of `weight` successful requests each, with times in seconds since the start of the log."""

    start: Floats
    end: Floats
    weight: Floats
    kind: Ints

    def at(self, rows: Ints | Bools) -> Successes:
        """Return some of the rows."""
        return Successes._make(values[rows] for values in self)


class SustainedPeriod(NamedTuple):
    """The requests per second of the best period, with their 90% interval, and the start and end of that period."""

    low: float
    value: float
    high: float
    span: Floats


def period_seconds(seconds: float, latency: Floats, count: Floats) -> float:
    """Return for how long a throughput must last, given the length of a log and the latencies of its successes.

    Examples
    --------
    >>> [period_seconds(seconds, np.array([8.0]), np.ones(1)) for seconds in (100, 1000, 86_400)]
    [16.0, 50.0, 300.0]
    """
    return max(min(SUSTAINED_SHARE * seconds, MAX_PERIOD_SECONDS), shortest_period(latency, count))


def shortest_period(latency: Floats, count: Floats) -> float:
    """Return twice the p99. A shorter period shows only when waiting responses were released."""
    ranks = np.cumsum(np.bincount(np.abs(latency).view(np.int64) >> DROPPED_BITS, count))  # quicker than sorting
    p99 = float(np.int64(np.searchsorted(ranks, 0.99 * ranks[-1]) << DROPPED_BITS).view(np.float64))
    return 2 * p99


def best_period(
    successes: Successes, seconds: float, step: float, quiet_latencies: Floats, work: Floats
) -> SustainedPeriod:
    """Return the period with the highest throughput. It is at least the mean throughput until the last response.

    Among equally busy periods, the maximum is inflated by noise. To avoid this bias, alternate time slices locate the
    period and the others measure it, and then the roles are swapped.

    Parameters
    ----------
    successes : Successes
    seconds : float
        The time until the last response.
    step : float
        The time step in which the responses were counted, or 0.
    quiet_latencies : float64[kinds]
        The mean latency of each kind at low load; infinite if it is unknown.
    work : float64[kinds]
        The relative work of each kind.
    """
    period = min(period_seconds(seconds, successes.end - successes.start, successes.weight), seconds)
    slice_seconds = max(period / SLICES_PER_PERIOD, seconds / MAX_SLICES)
    if step:
        slice_seconds = step * max(slice_seconds // step, 1)
    edges = np.arange(math.ceil(seconds / slice_seconds - 1e-6) + 1, dtype=np.float64) * slice_seconds
    width = min(max(round(period / slice_seconds), 1), len(edges) - 1)
    responses = _per_slice(successes.end, successes.weight, edges)
    shares = _shown_shares(successes, edges, width, quiet_latencies, work)

    is_even = np.arange(len(responses)) % 2 == 0
    is_any = np.ones_like(is_even)
    halves = []
    for locating, measuring in ((is_even, ~is_even), (~is_even, is_even)) if width > 3 else ((is_any, is_any),):
        located = np.interp(np.arange(len(responses)), np.flatnonzero(locating), responses[locating])
        first = int(np.argmax(np.round(_moving_sums(located, width) * shares, 6)))
        slices = slice(first, first + width)
        halves.append(responses[slices][measuring[slices]] * shares[first] / slice_seconds)
    rates = np.concatenate(halves)
    mean_rate = float(successes.weight.sum()) / (seconds - min(float(successes.start.min()), 0.0))
    rate = max(float(rates.mean()), mean_rate)
    poisson_deviation = math.sqrt(rate / slice_seconds)
    deviation = max(float(rates.std(ddof=1)) if len(rates) > 3 else 0.0, poisson_deviation)
    margin = Z_95 * deviation / math.sqrt(len(halves[0]))  # the two halves may overlap in time
    return SustainedPeriod(
        low=max(rate - margin, mean_rate), value=rate, high=rate + margin, span=edges[[first, first + width]]
    )


def _shown_shares(successes: Successes, edges: Floats, width: int, quiet_latencies: Floats, work: Floats) -> Floats:
    """Return the share of each period's rate of responses that holds for the mix of the whole log.

    A period is lengthened by the time for the requests that it lacks. One of them takes at most its latency at low
    load, and at most the gap between the responses of its kind in their busiest period. To demand the exact mix
    instead would let a constant rate of health checks cap any step test near its mean. A kind that did not run in a
    period may be the same request under the label of another stage, so it counts only if it is clearly slower.
    """
    period = edges[width]
    served = _served(successes, edges, width)
    needed_seconds = np.full(len(served), period)
    mix = np.bincount(successes.kind, successes.weight) / successes.weight.sum()
    may_lack = (mix < 1) & (mix * served.max() > MIN_DEVIATIONS**2)
    part_edges = np.append(edges[: -1 : max(width // PARTS_PER_PERIOD, 1)], edges[-1])
    responses_per_part = _per_slice(successes.end, successes.weight, part_edges)
    responses = _moving_sums(_per_slice(successes.end, successes.weight, edges), width)
    period_work = _moving_sums(_per_slice(successes.end, successes.weight * work[successes.kind], edges), width)
    for kind, rows in rows_by_kind(successes.kind, np.flatnonzero(may_lack)):
        requests = successes.at(rows)
        if _varies(_per_slice(requests.end, requests.weight, part_edges), mix[kind] * responses_per_part):
            own = _served(requests, edges, width)
            lacking = (mix[kind] * served - own).clip(min=0)
            lacking *= (own >= 1) | (work[kind] * responses > MAX_LOAD_VARIATION * period_work)
            needed_seconds += lacking * min(quiet_latencies[kind], period / max(own.max(), 1))
    return served / responses.clip(1e-9) * period / needed_seconds


def _varies(counts: Floats, expected: Floats) -> bool:
    """Return whether some counts differ from the expected ones by more than chance, by Pearson's chi-squared."""
    counts = counts[expected > 0]
    expected = expected[expected > 0]
    excess = (np.square(counts - expected) / expected).sum() - len(counts)
    return bool(excess > MIN_DEVIATIONS * math.sqrt((2 + 1 / expected).sum()))  # the variance for Poisson counts


def rows_by_kind(kind_of_row: Ints, kinds: Ints) -> Iterator[tuple[int, Ints]]:
    """Yield each of some kinds with its rows."""
    if len(kinds):
        order = np.argsort(kind_of_row.astype(np.uint16), kind="stable")  # short integers are sorted in linear time
        bounds = np.append(0, np.cumsum(np.bincount(kind_of_row)))
        for kind in kinds.tolist():
            yield kind, order[bounds[kind] : bounds[kind + 1]]


def _served(successes: Successes, edges: Floats, width: int) -> Floats:
    """Return the requests that each period served: its responses, unless their work was done before it.

    Requests that share the cores progress evenly, and end together. Those in a queue are served just before they end.
    A log does not say which it was, so the lower count applies.
    """
    latency = successes.end - successes.start
    responses = _per_slice(successes.end, successes.weight, edges)
    slow = successes.at(np.flatnonzero(latency > edges[1]))
    speed = slow.weight / (slow.end - slow.start)
    progress = np.diff(total_time_since(slow.start, speed, edges) - total_time_since(slow.end, speed, edges))
    spread = responses - _per_slice(slow.end, slow.weight, edges) + progress
    return np.minimum(_moving_sums(responses, width), _moving_sums(spread, width)).clip(min=0)


def _per_slice(times: Floats, count: Floats, edges: Floats) -> Floats:
    index = np.minimum((times / edges[1]).astype(np.int64), len(edges) - 2)
    return np.bincount(index, count, len(edges) - 1).astype(np.float64)


def _moving_sums(counts: Floats, width: int) -> Floats:
    sums = np.cumsum(np.append(0, counts))
    return sums[width:] - sums[:-width]
