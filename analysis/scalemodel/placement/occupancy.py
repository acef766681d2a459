"""Balls into bins: the number of shards that a set of keys touches, and the size of the fullest shard.

The distributions are exact for keys that are placed independently, with probabilities equal to the shards' shares.

References
----------
Johnson and Kotz, "Urn Models and Their Application" (1977), chapter 3.
Levin, "A representation for multinomial cumulative distribution functions", Annals of Statistics 9 (1981).
"""

from bisect import bisect_left
from collections.abc import Callable

import numpy as np
from numpy.typing import ArrayLike
lazy import scipy

from .._base.arrays import Floats
from .._base.check import floats, whole
from ..errors import InputError
from ._kernels import occupancy as kernels

MAX_STEPS = 1e9
"""Work limit for one distribution, a few seconds. For shards touched, the work is shards x keys x keys."""

MAX_TABLE_ENTRIES = 1e8
"""Maximum number of entries in a table of distributions (800 MB)."""

_NEGLIGIBLE_PROBABILITY = 1e-14
_CDF_TOLERANCE = 1e-11


def touched_law(keys: int, shares: ArrayLike) -> Floats:
    """Return the distribution of the number of shards that a set of keys touches.

    Parameters
    ----------
    keys : int
        Number of keys. Each is placed independently of the others.
    shares : array or Series of float, shape (parts,), or int
        Probability of each shard, such as the `ownership` of a placement or the request shares of a `Balance`. The
        values must be non-negative and sum to 1. An integer means that number of equal shards.

    Returns
    -------
    float64[min(keys, parts) + 1]
        Entry d is the probability that exactly d shards are touched.

    Notes
    -----
    The shards are processed in turn, and each receives a binomial number of the remaining keys. All terms are
    probabilities, which avoids the cancellation errors of the inclusion-exclusion formula.

    Examples
    --------
    Three keys on two equal shards land on the same shard one time in four.

    >>> touched_law(3, 2)
    array([0.  , 0.25, 0.75])
    >>> touched_law(2, [0.9, 0.1]).round(3)
    array([0.  , 0.82, 0.18])
    """
    return touched_distributions(keys, shares)[-1]


def touched_distributions(keys: int, shares: ArrayLike) -> Floats:
    """Return `touched_law` for 0, 1, …, `keys` keys at once, ``float64[keys + 1, min(keys, parts) + 1]``."""
    k = whole(keys, "keys", 1)
    p = shares_of(shares)
    if k * float(min(k, len(p))) > MAX_TABLE_ENTRIES:
        raise InputError(f"{k} keys on {len(p)} shards are too many for the exact distribution; use expected_touched")
    distributions = kernels.touched_equal(k, len(p)) if (p == p[0]).all() else None
    if distributions is not None:
        return distributions
    if len(p) * float(k * k) > MAX_STEPS:
        raise InputError(
            f"{k} keys on {len(p)} unequal shards are too many for the exact distribution; use expected_touched, or "
            "pass the number of shards to assume equal shares"
        )
    return kernels.touched(k, p)


def expected_touched(keys: int, shares: ArrayLike) -> float:
    """Return the expected number of shards touched, ``sum(1 - (1 - p)^keys)``, for any number of keys.

    Parameters
    ----------
    keys : int
        Number of keys, at least 1. Each is placed independently of the others.
    shares : array or Series of float, or int
        Probability p of each shard. The values must sum to 1. An integer means that number of equal shards.

    Returns
    -------
    float
        Mean number of shards that hold at least one of the keys.

    Examples
    --------
    >>> round(expected_touched(10, 100), 2)
    9.56
    """
    k = whole(keys, "keys", 1)
    p = shares_of(shares)
    return float(-np.expm1(k * np.log1p(-p[p < 1])).sum() + np.sum(p >= 1))


def fullest_law(balls: int, bins: int) -> tuple[int, Floats]:
    """Return the distribution of the fullest bin's size when balls are thrown into equal bins at random.

    The bin counts are independent Poisson variables, conditioned on their sum. Truncated at t, their sum follows a
    convolution power, which is computed from its characteristic function (Levin 1981). The absolute error is about
    1e-11.

    Parameters
    ----------
    balls : int
        Number of items, such as keys or partitions, at least 1. Each is placed independently of the others.
    bins : int
        Number of equally likely places, such as nodes.

    Returns
    -------
    low, cdf : int, float64[:]
        ``cdf[i]`` is the probability that no bin holds more than ``low + i`` balls. It is 0 below this range and 1
        above it.

    Examples
    --------
    >>> low, cdf = fullest_law(2, 2)
    >>> low, cdf.round(12).tolist()
    (1, [0.5, 1.0])
    """
    m = whole(balls, "balls", 1)
    n = whole(bins, "bins", 1)
    mean = m / n
    min_fullest = -(-m // n)
    # A fuller bin has negligible probability. Bisect, because scipy's inverse fails where 1 - p rounds to 1.
    max_fullest = min_fullest + bisect_left(
        range(min_fullest, m), True, key=lambda k: scipy.special.bdtrc(k, m, 1 / n) < _NEGLIGIBLE_PROBABILITY / n
    )
    size = n * max_fullest + 1
    # Beyond this angle, the n-th power of the truncated distribution's characteristic function is negligible.
    angle = max(10 / np.sqrt(m), 0.4 / np.sqrt(mean) * 10 ** (20 / n))
    if min(size / 2, size * angle / (2 * np.pi)) * 2 * (max_fullest - min_fullest + 1) > MAX_STEPS:
        raise InputError(f"{m} balls in {n} bins are too many for the exact distribution; reduce balls or bins")
    densities = kernels.fullest(scipy.stats.poisson.pmf(np.arange(max_fullest + 1), mean), min_fullest, n, m, size)
    cdf = np.maximum.accumulate(np.clip(densities / scipy.stats.poisson.pmf(m, m), 0.0, 1.0))
    start = int(np.searchsorted(cdf, _CDF_TOLERANCE))
    stop = min(int(np.searchsorted(cdf, 1 - _CDF_TOLERANCE)), len(cdf) - 1)
    cdf[stop] = 1.0
    return min_fullest + start, cdf[start : stop + 1]


def expected_fullest(balls: int, bins: int) -> float:
    """Return the expected number of balls in the fullest of `bins` equal bins.

    Parameters
    ----------
    balls : int
        Number of items, such as keys or partitions, at least 1. Each is placed independently of the others.
    bins : int
        Number of equally likely places, such as nodes.

    Returns
    -------
    float
        A number of balls. Divide it by ``balls / bins`` for the peak-to-mean ratio.

    Examples
    --------
    >>> round(expected_fullest(1000, 100), 2)
    18.76
    """
    low, cdf = fullest_law(balls, bins)
    return low + float(np.sum(1 - cdf[:-1]))


def shares_of(shares: ArrayLike) -> Floats:
    """Return positive shares that sum to 1. An integer means that number of equal shares."""
    if isinstance(shares, (int, np.integer)):
        return np.full(whole(shares, "parts", 1, 10**8), 1 / int(shares))
    p = floats(shares, "shares")
    if p.ndim != 1 or not len(p):
        raise InputError(f"shares must be a flat list or a number of equal shards (got shape {list(p.shape)})")
    if not (np.isfinite(p).all() and (p >= 0).all() and abs(p.sum() - 1) < 1e-6):
        raise InputError(
            f"shares must be non-negative and sum to 1 (got values from {p.min():g} to {p.max():g} that sum to "
            f"{p.sum():g})"
        )
    return p[p > 0] / p.sum()


def first_satisfying(predicate: Callable[[int], bool], low: int, high: int) -> int | None:
    """Return the smallest number from `low` to `high` for which `predicate` is true, by bisection, or None."""
    last_failure = low - 1
    candidate = low
    while not predicate(candidate):
        if candidate == high:
            return None
        last_failure = candidate
        candidate = min(max(2 * candidate, 1), high)
    return last_failure + 1 + bisect_left(range(last_failure + 1, candidate), True, key=predicate)
