"""Converting the percentiles, buckets and failure counts of reports into latency bounds for individual requests."""

import re
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from .._base import check as _check
from ..errors import InputError
from .means import refined_by_mean
from .measurement import ranks
from .rows import Rows


def from_percentiles(
    p: ArrayLike, low: ArrayLike, high: ArrayLike, requests: float, fastest: float = 0.0, slowest: float = np.inf
) -> Rows:
    """Return the latency ranges of the requests, given their number and some published percentiles.

    Tools differ in which of two neighbouring requests they report as a percentile, so the ranges are accurate to one
    request.

    Parameters
    ----------
    p : array of float, shape (n,)
        Increasing probabilities.
    low, high : array of float, shape (n,)
        The bounds of each percentile, which was rounded or counted in a bucket.
    requests : float
        The number of requests.
    fastest, slowest : float
        The minimum and maximum latency, if known.

    Examples
    --------
    Of 100 requests, the median took 2 ms and the 99th percentile 9 ms:

    >>> rows = from_percentiles([0.5, 0.99], [0.002, 0.009], [0.002, 0.009], 100)
    >>> for low, high, count in zip(rows.low, rows.high, rows.count):
    ...     print(float(low), float(high), int(count))
    0.0 0.002 49
    0.002 0.002 2
    0.002 0.009 47
    0.009 0.009 2
    """
    arguments = {"p": p, "low": low, "high": high}
    p, low, high = _check.broadcast(**{name: np.atleast_1d(_check.floats(v, name)) for name, v in arguments.items()})
    if np.isnan(low).any() or np.isnan(high).any():
        raise InputError("a percentile is not a number: remove it")
    first_ranks, last_ranks = ranks(p, _check.number(requests, "requests"))
    rank_cuts = np.unique(np.clip(np.concatenate([[0, requests], first_ranks, last_ranks + 1]), 0, requests))
    lows = np.maximum.accumulate(np.concatenate([[fastest], low]))
    highs = np.minimum.accumulate(np.concatenate([high, [slowest]])[::-1])[::-1]
    start = lows[np.searchsorted(first_ranks, rank_cuts[:-1], "right")]
    end = highs[np.searchsorted(last_ranks, rank_cuts[:-1], "left")]
    return Rows(np.minimum(start, end), np.maximum(start, end), count=np.diff(rank_cuts))


def from_buckets(le: ArrayLike, cumulative: ArrayLike) -> Rows:
    """Return the ranges of a cumulative histogram.

    Examples
    --------
    >>> rows = from_buckets([0.1, 0.5, float("inf")], [90, 100, 101])
    >>> rows.low.tolist(), rows.high.tolist(), rows.count.tolist()
    ([0.0, 0.1, 0.5], [0.1, 0.5, inf], [90.0, 10.0, 1.0])
    """
    upper_bounds, cumulative_counts = _check.broadcast(
        le=np.atleast_1d(_check.floats(le, "le")), up_to=_check.floats(cumulative, "up_to")
    )
    if np.isnan(upper_bounds).any() or not np.isfinite(cumulative_counts).all():
        raise InputError("a bucket's bound or count is not a number")
    order = np.argsort(upper_bounds, kind="stable")
    upper_bounds = np.maximum(upper_bounds[order], 0)
    cumulative_counts = np.maximum.accumulate(cumulative_counts[order])
    return Rows(np.concatenate([[0.0], upper_bounds[:-1]]), upper_bounds, count=np.diff(cumulative_counts, prepend=0.0))


def report_rows(
    percentiles: Mapping[float, float | tuple[float, float]],
    requests: float,
    *,
    failures: float = 0.0,
    extremes: tuple[float, float] = (0.0, np.inf),
    duration: float = np.nan,
    mean: float = 0.0,
    deviation: float = 0.0,
    **columns: Any,
) -> list[Rows]:
    """Return the requests of a report, given its percentiles in seconds, its request count and its duration.

    A rounded percentile can be a range. `extremes` are the minimum and maximum latency.
    The `mean` and standard `deviation` are 0 if unknown.

    Examples
    --------
    >>> rows = report_rows({0.5: 0.01, 0.99: 0.05}, 200, failures=20, duration=10.0)
    >>> [(part.ok, float(part.count.sum().round(6)), part.step) for part in rows]
    [(False, 20.0, 10.0), (True, 180.0, 10.0)]
    """
    if not requests > 0:
        return []
    ranges = {p: (value if isinstance(value, tuple) else (value, value)) for p, value in sorted(percentiles.items())}
    ranges = {p: bounds for p, bounds in ranges.items() if np.isfinite(bounds).all()}
    if np.isfinite(duration):
        columns = {"time": 0.0, "step": _check.positive(duration, "the duration", " of seconds")} | columns
    if ranges:
        low, high = np.array(list(ranges.values())).clip(*extremes).T
        rows = from_percentiles(list(ranges), low, high, requests, *extremes)
    else:
        rows = Rows(np.array([extremes[0]]), np.array([extremes[1]]), count=np.array([float(requests)]))
    rows = refined_by_mean(rows, mean, deviation)
    return with_failures(rows, min(_check.number(failures, "failures") / requests, 1.0), **columns)


def number_in(text: str, pattern: str) -> float:
    """Return the number that a pattern finds in a report, or 0."""
    match = re.search(pattern, text)
    return float(match[1]) if match else 0.0


def with_failures(rows: Rows, share: float, **columns: Any) -> list[Rows]:
    """Return the rows twice: the share that failed, and the rest.

    Tools that publish percentiles do not report the latency of failures, so failures are assumed to have the same
    latency as other requests.
    """
    outcomes = ((False, share), (True, 1 - share))
    return [
        rows._replace(ok=ok, count=rows.count * outcome_share, **columns)
        for ok, outcome_share in outcomes
        if outcome_share > 0
    ]
