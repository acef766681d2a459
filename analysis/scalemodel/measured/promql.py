"""Quantiles of classic and native histograms, `rate` and `increase`, as computed by Prometheus 2 and 3.

`compat="2"` is version 2.42, `compat="3"` any 3.x. They differ in three ways:

- the range of `rate` begins with the sample at its start in 2, and after it in 3 (pull request 13904);
- the extrapolation of a counter stops at zero, which 2 checks first and 3 checks last (13725);
- within a bucket of a native histogram, 2 interpolates linearly and 3 on a logarithmic scale (14677).
"""

import math
from typing import Literal

import numpy as np
from numpy.typing import ArrayLike

from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError

Compat = Literal["2", "3"]

VERSIONS = ("2", "3")

COUNT_TOLERANCE = 1e-12
"""Counts whose ratio is closer to 1 than this are equal, because sums of rates have rounding errors."""


def histogram_quantile(q: float, le: ArrayLike, counts: ArrayLike) -> float:
    """Return the quantile of a classic histogram as Prometheus does: one number, however wide the bucket is.

    Parameters
    ----------
    q : float
        Between 0 and 1. Values below and above this range give ``-inf`` and ``inf``.
    le : array of float, shape (n,)
        Upper bounds of the buckets, in any order; one must be ``inf``.
    counts : array of float, shape (n,)
        The cumulative count at each bound.

    Returns
    -------
    float
        NaN if there are fewer than two buckets, no ``inf`` bucket, or no observations.

    Examples
    --------
    >>> histogram_quantile(0.95, [0.1, 0.5, float("inf")], [90, 100, 100])
    0.30000000000000004
    """
    bounds, bound_counts = _check.broadcast(
        le=_floats_without_nan(le, "le"), counts=_floats_without_nan(counts, "counts")
    )
    if math.isnan(q) or not bounds.size:
        return math.nan
    if not 0 <= q <= 1:
        return math.copysign(math.inf, q)
    upper_bounds, bucket = np.unique(bounds, return_inverse=True)
    if upper_bounds[-1] != math.inf or len(upper_bounds) < 2:
        return math.nan
    cumulative_counts = envelope(np.bincount(bucket.ravel(), bound_counts.ravel()).astype(np.float64))
    if not cumulative_counts[-1] > 0:
        return math.nan
    rank = q * cumulative_counts[-1]
    index = int(np.searchsorted(cumulative_counts[:-1], rank))
    if index == len(cumulative_counts) - 1:
        return float(upper_bounds[-2])
    if index == 0 and upper_bounds[0] <= 0:
        return float(upper_bounds[0])
    start, count_below = (upper_bounds[index - 1], cumulative_counts[index - 1]) if index else (0.0, 0.0)
    bucket_count = cumulative_counts[index] - count_below
    return (
        float(start + (upper_bounds[index] - start) * ((rank - count_below) / bucket_count))
        if bucket_count
        else math.nan
    )


def _floats_without_nan(values: ArrayLike, name: str) -> Floats:
    array = _check.floats(values, name)
    if np.isnan(array).any():
        raise InputError(f"{name} must be numbers other than NaN (got {_check.quoted(values)})")
    return array


def envelope(counts: Floats) -> Floats:
    """Return non-decreasing cumulative counts, ignoring rounding differences."""
    monotonic_counts = counts.copy()
    for i in range(1, len(monotonic_counts)):
        if monotonic_counts[i] < monotonic_counts[i - 1] or math.isclose(
            monotonic_counts[i], monotonic_counts[i - 1], rel_tol=COUNT_TOLERANCE
        ):
            monotonic_counts[i] = monotonic_counts[i - 1]
    return monotonic_counts


def native_quantile(q: float, lower: ArrayLike, upper: ArrayLike, counts: ArrayLike, compat: Compat = "3") -> float:
    """Return the quantile of a native histogram as Prometheus does.

    Parameters
    ----------
    q : float
        Between 0 and 1. Values below and above this range give ``-inf`` and ``inf``.
    lower, upper, counts : array of float, shape (n,)
        The bounds and count of each bucket, in increasing order. The zero bucket extends to the zero threshold on both
        sides.
    compat : str
        "2" or "3".

    Returns
    -------
    float
        NaN if there are no observations.

    Examples
    --------
    >>> [round(native_quantile(0.5, [1, 2], [2, 4], [1, 2], compat), 3) for compat in ("2", "3")]
    [2.5, 2.378]
    """
    _check.one_of(compat, "compat", VERSIONS)
    starts, ends, bucket_counts = (
        _floats_without_nan(values, name) for values, name in ((lower, "lower"), (upper, "upper"), (counts, "counts"))
    )
    if not starts.shape == ends.shape == bucket_counts.shape:
        raise InputError(
            "lower, upper and counts must have the same length "
            f"(got {len(starts)}, {len(ends)} and {len(bucket_counts)})"
        )
    starts = starts[bucket_counts > 0]
    ends = ends[bucket_counts > 0]
    bucket_counts = bucket_counts[bucket_counts > 0]
    if math.isnan(q) or not len(bucket_counts):
        return math.nan
    if not 0 <= q <= 1:
        return math.copysign(math.inf, q)
    if compat == "2" or q < 0.5:
        cumulative_counts = np.cumsum(bucket_counts)
        index = min(int(np.searchsorted(cumulative_counts, q * cumulative_counts[-1])), len(bucket_counts) - 1)
        share = 1 - (cumulative_counts[index] - q * cumulative_counts[-1]) / bucket_counts[index]
    else:  # count from the top, so that a rank on the border of two buckets belongs to the upper one
        cumulative_counts = np.cumsum(bucket_counts[::-1])
        index_from_top = min(
            int(np.searchsorted(cumulative_counts, (1 - q) * cumulative_counts[-1])), len(bucket_counts) - 1
        )
        index = len(bucket_counts) - 1 - index_from_top
        share = (cumulative_counts[index_from_top] - (1 - q) * cumulative_counts[-1]) / bucket_counts[
            len(bucket_counts) - 1 - index_from_top
        ]
    start, end = float(starts[index]), float(ends[index])
    if start < 0 < end:  # the zero bucket ends at 0 if all other buckets are on one side of it
        has_positive = bool((starts >= 0).any())
        has_negative = bool((ends <= 0).any())
        if has_positive and not has_negative:
            start = 0.0
        if has_negative and not has_positive:
            end = 0.0
    if compat == "2" or start <= 0 <= end:
        return float(start + (end - start) * share)
    return float(start * (end / start) ** share)


def increase(times: ArrayLike, values: ArrayLike, at: float, window: float, compat: Compat = "3") -> float:
    """Return the increase of a counter within a window, extrapolated to the window's ends as in Prometheus.

    Parameters
    ----------
    times, values : array of float, shape (n,)
        The samples of the counter in time order, with times in seconds. A decrease is a counter reset.
    at : float
        When the window ends.
    window : float
        The length of the window in seconds.
    compat : str
        "2" or "3".

    Returns
    -------
    float
        NaN for fewer than two samples in the window, where Prometheus returns no result.

    Examples
    --------
    In version 3 the window excludes the sample at its start, so it misses the increase right after that sample:

    >>> [increase([0, 15, 30, 45, 60], [0, 9, 9, 9, 9], 60, 60, compat) for compat in ("2", "3")]
    [9.0, 0.0]
    """
    _check.one_of(compat, "compat", VERSIONS)
    length = _check.positive(window, "the window", hint=" of seconds")
    at = _check.number(at, "at", -math.inf)
    timestamps = _check.floats(times, "times")
    samples = _check.floats(values, "values")
    if timestamps.shape != samples.shape:
        raise InputError(f"times and values must have the same length (got {timestamps.size} and {samples.size})")
    # Prometheus stores timestamps in whole ms.
    timestamps = np.rint(1000 * timestamps)
    end = round(1000 * at)
    length = round(1000 * length)
    begin = end - length
    in_window = (timestamps <= end) & ((timestamps >= begin) if compat == "2" else (timestamps > begin))
    timestamps = timestamps[in_window]
    samples = samples[in_window]
    if len(samples) < 2:
        return math.nan
    growth = float(samples[-1] - samples[0] + samples[:-1][np.diff(samples) < 0].sum())
    sampled_span = float(timestamps[-1] - timestamps[0])
    if not sampled_span > 0:
        raise InputError("all samples in the window have the same timestamp: give increasing timestamps")
    mean_gap = sampled_span / (len(samples) - 1)
    to_start = float(timestamps[0] - begin)
    to_end = float(end - timestamps[-1])
    to_zero = sampled_span * float(samples[0]) / growth if growth > 0 and samples[0] >= 0 else math.inf
    if compat == "2":
        to_start = min(to_start, to_zero)
    if to_start >= 1.1 * mean_gap:
        to_start = mean_gap / 2
    if to_end >= 1.1 * mean_gap:
        to_end = mean_gap / 2
    return growth * (sampled_span + min(to_start, to_zero if compat == "3" else math.inf) + to_end) / sampled_span


def rate(times: ArrayLike, values: ArrayLike, at: float, window: float, compat: Compat = "3") -> float:
    """Return the per-second rate of a counter. The parameters and the NaN cases are as for `increase`.

    Examples
    --------
    >>> rate([0, 15, 30, 45, 60], [0, 30, 60, 90, 120], at=60, window=60)
    2.0
    """
    return increase(times, values, at, window, compat) / window
