"""Quantiles of classic and native histograms, `rate` and `increase`, as computed by Prometheus 2 and 3.

`compat="2"` is version 2.42, `compat="3"` any 3.x. They differ in three ways:

- the range of `rate` begins with the sample at its start in 2, and after it in 3 (pull request 13904);
- the extrapolation of a counter stops at zero, which 2 checks first and 3 checks last (13725);
- within a bucket of a native histogram, 2 interpolates linearly and 3 on a logarithmic scale (14677).
"""

import math
from itertools import accumulate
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
    if bounds.size and not 0 <= q <= 1:
        return float(q * math.inf)
    edges, edge_of = np.unique(bounds.ravel(), return_inverse=True)
    totals = never_falling(np.bincount(edge_of, bound_counts.ravel()).astype(float))
    if not (len(edges) > 1 and edges[-1] == math.inf and totals[-1] > 0):
        return math.nan
    # The distribution function is a line through these corners. A bucket with an open side shrinks to its other side.
    values = np.concatenate([[min(edges[0], 0)], edges[:-1], edges[-2:-1]])
    ranks = np.concatenate([[0], totals])
    rank = q * totals[-1]
    corner = int(np.searchsorted(totals[:-1], rank))
    start, end = values[corner : corner + 2]
    with np.errstate(invalid="ignore", divide="ignore"):
        fraction = (rank - ranks[corner]) / (ranks[corner + 1] - ranks[corner])
        return float(start if start == end else start + (end - start) * fraction)


def _floats_without_nan(values: ArrayLike, name: str) -> Floats:
    array = _check.floats(values, name)
    if np.isnan(array).any():
        raise InputError(f"{name} must be numbers other than NaN (got {_check.quoted(values)})")
    return array


def never_falling(counts: Floats) -> Floats:
    """Return the running maximum of cumulative counts, which ignores a rise within `COUNT_TOLERANCE`."""

    def higher(level: float, count: float) -> float:
        return level if math.isclose(level, count, rel_tol=COUNT_TOLERANCE) else max(count, level)

    return np.array([*accumulate(counts.tolist(), higher)], np.float64)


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
            f"(got {starts.size}, {ends.size} and {bucket_counts.size})"
        )
    is_used = bucket_counts > 0
    if not is_used.any():
        return math.nan
    if not 0 <= q <= 1:
        return float(q * math.inf)
    starts, ends, bucket_counts = (values[is_used] for values in (starts, ends, bucket_counts))
    has_positive = (starts >= 0).any()
    has_negative = (ends <= 0).any()
    if has_positive and not has_negative:  # the zero bucket has only values of the sign that all others have
        starts = np.maximum(starts, 0)
    if has_negative and not has_positive:
        ends = np.minimum(ends, 0)
    if compat == "3" and q >= 0.5:  # a rank between two buckets belongs to the upper one
        from_top, fraction = _locate(bucket_counts[::-1], 1 - q)
        bucket = -1 - from_top
    else:
        bucket, rest = _locate(bucket_counts, q)
        fraction = 1 - rest
    start = starts[bucket]
    end = ends[bucket]
    is_linear = compat == "2" or start <= 0 <= end
    return float(start + (end - start) * fraction if is_linear else start * (end / start) ** fraction)


def _locate(counts: Floats, share: float) -> tuple[int, float]:
    """Return the bucket in which a share of all observations is reached, and the part of that bucket which remains."""
    totals = counts.cumsum()
    beyond = totals - share * totals[-1]
    bucket = int(np.searchsorted(beyond[:-1], 0))
    return bucket, beyond[bucket] / counts[bucket]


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
    covered = timestamps[-1] - timestamps[0]
    if not covered > 0:
        raise InputError("all samples in the window have the same timestamp: give increasing timestamps")
    counted = samples[-1] - samples[0] + samples[:-1][samples[1:] < samples[:-1]].sum()
    spacing = covered / (len(samples) - 1)

    def credited(gap: float) -> float:
        """Return the part of a gap in which the counter is assumed to run. A missing sample means that it did not."""
        return spacing / 2 if gap >= 1.1 * spacing else gap

    age = covered * samples[0] / counted if counted > 0 and samples[0] >= 0 else math.inf  # since the counter was 0
    first_gap = timestamps[0] - begin
    before = credited(min(first_gap, age)) if compat == "2" else min(credited(first_gap), age)
    return float(counted * (covered + before + credited(end - timestamps[-1])) / covered)


def rate(times: ArrayLike, values: ArrayLike, at: float, window: float, compat: Compat = "3") -> float:
    """Return the per-second rate of a counter. The parameters and the NaN cases are as for `increase`.

    Examples
    --------
    >>> rate([0, 15, 30, 45, 60], [0, 30, 60, 90, 120], at=60, window=60)
    2.0
    """
    return increase(times, values, at, window, compat) / window
