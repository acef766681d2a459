"""Uses the mean in a report to bound and estimate percentiles that the report omits or rounds coarsely."""

import math
from statistics import NormalDist

import numpy as np
lazy import scipy

from .._base.arrays import Floats
from ..display import format_time
from ..errors import InputError
from .measurement import DEFAULT_PERCENTILES, ranks
from .rows import Rows

MAX_RANGE_RATIO = 3.01  # a printed 1 stands for 0.5 to 1.5
"""A range whose upper end exceeds its lower end by more than this factor says too little about a percentile."""

DEFAULT_SIGMA = math.sqrt(math.log(2))
"""Shape of the log-normal distribution whose standard deviation equals its mean."""

_ROUNDING_TOLERANCE = 1.1  # tolerance for figures that were rounded separately
_SPLIT_QUANTILES = np.append(np.linspace(0.05, 0.95, 19), [0.97, 0.995, 0.9999])


def refined_by_mean(rows: Rows, mean: float, deviation: float = 0.0) -> Rows:
    """Check rows, sorted by latency, against their mean, and use the mean if they do not determine the median.

    Such rows are narrowed by Markov's inequality, and get an estimate from a log-normal distribution with that mean.

    Raises
    ------
    InputError
        If the median exceeds twice the mean, which no set of latencies can do.
    """
    cumulative_counts = np.cumsum(rows.count)
    requests = float(cumulative_counts[-1])
    if not (0 < mean < math.inf and 0 < requests < math.inf):
        return rows
    median_row = int(np.searchsorted(cumulative_counts, requests / 2))
    if rows.low[median_row] > 2 * _ROUNDING_TOLERANCE * mean:
        raise InputError(
            f"its median latency, {format_time(rows.low[median_row])}, exceeds twice its mean, {format_time(mean)}, "
            "which is impossible: check whether the report was edited or mixed with another"
        )
    fastest = float(rows.low[np.argmax(rows.count > 0)])
    if rows.high[median_row] <= MAX_RANGE_RATIO * rows.low[median_row] or mean <= fastest:
        return rows
    first_ranks, last_ranks = ranks(np.array(DEFAULT_PERCENTILES), requests)
    rank_cuts = np.unique(
        np.clip(
            np.concatenate(
                [[0], cumulative_counts, np.round(_SPLIT_QUANTILES * requests), first_ranks, last_ranks + 1]
            ),
            0,
            requests,
        )
    )
    source_rows = np.searchsorted(cumulative_counts, rank_cuts[:-1], "right")
    low = rows.low[source_rows]
    markov_bound = fastest + (mean - fastest) * requests / (requests - rank_cuts[1:] + 1)
    high = np.minimum(rows.high[source_rows], np.maximum(markov_bound, low))
    quantile_levels = (rank_cuts[:-1] + rank_cuts[1:]) / (2 * requests)
    known_percentile = _first_known_percentile(rows, cumulative_counts / requests)
    if known_percentile is not None:
        known_percentile = known_percentile[0], known_percentile[1] - fastest
    estimate = np.clip(
        fastest + _log_normal_quantiles(quantile_levels, mean - fastest, deviation, known_percentile), low, high
    )
    return Rows(
        low, high, count=np.diff(rank_cuts), estimate=np.where(high > _ROUNDING_TOLERANCE * low, estimate, np.nan)
    )


def _first_known_percentile(rows: Rows, quantile_levels: Floats) -> tuple[float, float] | None:
    """Return the lowest percentile above the median that is known closely: its share and its latency."""
    is_known = (rows.high <= MAX_RANGE_RATIO * rows.low) & (rows.count > 0) & (quantile_levels > 0.5)
    starts = quantile_levels - rows.count / rows.count.sum()
    is_known &= (starts > 0.5) & (starts < 0.9995) & (rows.low > 0)
    return (float(starts[is_known][0]), float(rows.low[is_known][0])) if is_known.any() else None


def _log_normal_quantiles(
    quantile_levels: Floats, mean: float, deviation: float, known_percentile: tuple[float, float] | None
) -> Floats:
    """Return quantiles of a log-normal distribution with a mean, and a known percentile or a standard deviation."""
    sigma = math.sqrt(math.log1p(min(deviation / mean, 1e3) ** 2)) if deviation > 0 else DEFAULT_SIGMA
    median = mean * math.exp(-(sigma**2) / 2)
    if known_percentile is not None and known_percentile[1] > 0:
        z = NormalDist().inv_cdf(known_percentile[0])
        twice_log_ratio = 2 * math.log(known_percentile[1] / mean)
        if 0 < twice_log_ratio < z**2:
            sigma = z - math.sqrt(z**2 - twice_log_ratio)
        median = min(mean * math.exp(-(sigma**2) / 2), known_percentile[1] * math.exp(-sigma * z))
    return np.asarray(median * np.exp(sigma * scipy.special.ndtri(quantile_levels)))
