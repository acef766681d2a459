"""The busiest period of a log, and the bursts that only catch up after a gap."""

import math
from typing import NamedTuple

import numpy as np
from numpy.lib.stride_tricks import sliding_window_view
lazy import scipy

from .._base.arrays import Bools, Floats
from .saturation import MAX_BACKLOG_SECONDS, MAX_LOAD_VARIATION, highest_equal_count

MIN_PERIOD_SECONDS = 2.0
"""The shortest period that can be the peak, unless the windows are shorter. New users often all start in one second."""

MIN_LASTING_SECONDS = 60.0
"""A period of this length can be the peak of any log, as the busiest minute is that of a history."""

MIN_BURST_SHARE = 0.01
"""The share of all requests that shorter bursts must have together. Fewer cannot move the p99, even if all are slow."""

STARTS_PER_PERIOD = 8
"""Periods overlap, so that one of them lies within a spike. This many start during each period."""

MAX_GROUP_SECONDS = 4.0
"""The requests of a page are assumed to arrive within this time. Shorter periods would share a page."""

MAX_CATCH_UP_SECONDS = 3.0
"""A longer burst counts as load. Counts cannot distinguish a backlog from a planned stage, so this is an assumption."""

MAX_BACKLOGS = 50
"""Further bursts after a gap are the pattern of the load."""

USUAL_LOAD_SLICES = 15
"""The median of this many slices before a gap is the load that the gap interrupts."""

MAX_GAP_REQUESTS = 2
"""A gap begins and ends within a slice, so it can have the requests of two slices. Anything more is a lower load."""

_MEDIAN_CHI_SQUARED = 0.455  # with one degree of freedom


class Period(NamedTuple):
    """A period of a log in seconds, and its requests per second with their 90% interval."""

    start: float
    seconds: float
    low: float
    rate: float
    high: float


class Peak(NamedTuple):
    """The busiest period, and the busier ones that are left out as backlogs."""

    period: Period
    backlogs: tuple[Period, ...] = ()
    follows_gap: bool = False
    """Whether a gap could also explain the busiest period."""
    rare_burst: Period | None = None
    """A busier period that is left out, because too few requests arrive at its rate."""


class _Burst(NamedTuple):
    """The first slice of a gap, the first of the burst that follows it, and the first after that burst."""

    gap_start: int
    start: int
    end: int


def find_peak(counts: Floats, slice_seconds: float, slices_per_window: int) -> Peak:
    """Return the peak of the requests that started in each time slice.

    It is the window, or the shorter period, whose rate has the highest lower bound. Backlogs and rare bursts are left
    out.
    """
    counts = counts.copy()
    backlogs: list[Period] = []
    while True:
        period = _busiest_period(counts, slice_seconds, slices_per_window)
        is_peak = period.low > counts.mean() / slice_seconds
        burst = _burst_after_gap(counts, slice_seconds, period) if is_peak else None
        if burst is None:
            break
        whole_slices = burst.end - burst.start - 2  # it may fill only a part of its first and last slice
        if whole_slices * slice_seconds >= MAX_CATCH_UP_SECONDS or len(backlogs) == MAX_BACKLOGS:
            break
        backlogs.append(period)
        counts[burst.gap_start : burst.end] = counts[burst.gap_start : burst.end].mean()
    common_period = _busiest_period(counts, slice_seconds, slices_per_window, MIN_BURST_SHARE)
    if is_peak and period.rate > MAX_LOAD_VARIATION * common_period.rate:
        peak = Peak(common_period, rare_burst=period)
    else:
        peak = Peak(period, follows_gap=burst is not None)
    return peak._replace(backlogs=tuple(backlog for backlog in backlogs if backlog.rate > peak.period.rate))


def without_stall_edges(counts: Floats, is_stalled: Bools) -> Floats:
    """Return the starts in each step of a log of responses, without the false spike that a stall can cause.

    The responses after a stall come together, and not evenly within their step. So their starts are misplaced by up to
    half a step, and the step at one end of the stall gets up to half of its requests again.
    """
    medians = np.median(sliding_window_view(np.pad(counts, 1, "edge"), 3), axis=1)
    is_near_stall = np.convolve(is_stalled, np.ones(3))[1:-1] > 0
    is_misplaced = is_near_stall & (counts <= highest_equal_count(medians) + medians / 2)
    return np.where(is_misplaced, np.minimum(counts, medians), counts)


def period_of(start: float, seconds: float, count: float, candidates: int, group_size: float = 1.0) -> Period:
    """Return the busiest of some candidate periods, whose requests arrive at random in groups of some size."""
    groups = count / group_size
    low = scipy.special.gammaincinv(groups, 0.05 / candidates) if groups > 0 else 0.0  # Bonferroni, for the maximum
    high = scipy.special.gammaincinv(groups + 1, 0.95)
    return Period(
        start, seconds, float(low) * group_size / seconds, count / seconds, float(high) * group_size / seconds
    )


def _busiest_period(counts: Floats, slice_seconds: float, slices_per_window: int, min_share: float = 0.0) -> Period:
    """Return the window or shorter period whose rate has the highest lower bound.

    A period of under a minute must have `min_share` of the requests, together with the busier ones of its length.
    """
    totals = np.append(0.0, np.cumsum(counts))
    windows = np.diff(totals[::slices_per_window])
    window_seconds = slices_per_window * slice_seconds
    periods = [period_of(int(windows.argmax()) * window_seconds, window_seconds, float(windows.max()), len(windows))]
    shortest = max(round(MIN_PERIOD_SECONDS / slice_seconds), 1)
    lengths = [shortest * 2**power for power in range(math.ceil(math.log2(slices_per_window / shortest)))]
    for length in lengths:
        seconds = length * slice_seconds
        stride = max(length // STARTS_PER_PERIOD, 1)
        sums = totals[length::stride] - totals[:-length:stride]
        start = int(sums.argmax()) * stride
        if min_share and round(seconds) < MIN_LASTING_SECONDS:
            disjoint_sums = np.diff(totals[start % length :: length])
            busiest_first = np.argsort(-disjoint_sums, kind="stable")
            has_share = np.cumsum(disjoint_sums[busiest_first]) >= min_share * totals[-1]
            start = start % length + length * int(busiest_first[has_share.argmax()])
        count = float(totals[start + length] - totals[start])
        group_size = _group_size(np.diff(totals[:: max(length, round(MAX_GROUP_SECONDS / slice_seconds))]))
        periods.append(period_of(start * slice_seconds, seconds, count, len(sums) * len(lengths), group_size))
    return max(periods, key=lambda period: period.low)


def _group_size(counts: Floats) -> float:
    """Return how many requests arrive together, which is the ratio of the variance of some counts to their mean.

    Real requests come in groups, such as those of a page. In a short period, a few groups look like a spike or a gap.
    The median over neighbouring counts ignores the steps of the load.
    """
    sums = counts[:-1] + counts[1:]
    ratios = np.diff(counts)[sums >= 1] ** 2 / sums[sums >= 1]
    return max(float(np.median(ratios)) / _MEDIAN_CHI_SQUARED, 1.0) if len(ratios) else 1.0


def _burst_after_gap(counts: Floats, slice_seconds: float, period: Period) -> _Burst | None:
    """Return the burst in a period if it follows a gap, and has no more requests than the gap lacks."""
    first = round(period.start / slice_seconds)
    top = first + int(counts[first : first + round(period.seconds / slice_seconds)].argmax())
    quiet_slices = np.flatnonzero(counts[:top] < counts[top] / 2)
    if not len(quiet_slices):
        return None
    start = int(quiet_slices[-1]) + 1
    gap = _gap_before(counts, start, MAX_BACKLOG_SECONDS / slice_seconds)
    if gap is None:
        return None
    gap_start, usual = gap
    end = top + 1 + int(np.append(counts[top + 1 :] > MAX_LOAD_VARIATION * usual, False).argmin())
    usual_in_gap, usual_in_burst = usual * np.diff([gap_start, start, end])
    is_burst = counts[start:end].sum() > highest_equal_count(usual_in_burst)
    max_held_back = highest_equal_count(MAX_LOAD_VARIATION * usual_in_gap)  # the usual count is an estimate too
    is_backlog = counts[gap_start:end].sum() <= max_held_back + usual_in_burst
    return _Burst(gap_start, start, end) if is_burst and is_backlog else None


def _gap_before(counts: Floats, end: int, max_slices: float) -> tuple[int, float] | None:
    """Return the first slice of the gap that ends before a slice, and the usual count that it interrupts."""
    starts = np.arange(max(end - math.ceil(max_slices) - MAX_GAP_REQUESTS, 1), end)
    if not len(starts):
        return None
    earlier_counts = sliding_window_view(np.pad(counts[:end], (USUAL_LOAD_SLICES, 0), "edge"), USUAL_LOAD_SLICES)
    usual = np.median(earlier_counts[starts], axis=1)
    sent = np.triu(np.minimum(counts[starts], usual[:, None])).sum(axis=1)  # a row for each possible start
    missing = usual * (end - starts) - sent
    is_gap = (sent <= MAX_GAP_REQUESTS * usual) & (missing <= max_slices * usual)
    is_gap &= counts[starts - 1] > usual / 2  # it does not begin in the middle of a lull
    is_gap &= missing > 3 * np.sqrt(_group_size(counts) * (sent + missing))
    if not is_gap.any():
        return None
    best = int(np.argmax(missing * is_gap))
    return int(starts[best]), float(usual[best])
