"""Special functions and root finding that avoid the slow import of scipy for small inputs."""

import math
from collections import deque
from collections.abc import Callable
from functools import partial
from statistics import NormalDist
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import ArrayLike
lazy import scipy

from .arrays import Floats

MIN_VALUES_FOR_SCIPY = 20_000
"""Number of values from which scipy's speed outweighs its import time."""

MAX_HALVINGS = 2100
"""Enough to narrow any interval of floats to two neighbours."""

MAX_STEPS_TO_HALVE = 4
"""Interpolation often nears a root from one side, so that the interval shrinks only in the last of several steps."""

_NORMAL = NormalDist()


def _map_scalar(function: Callable[[float], float], values: Floats) -> Floats:
    return np.fromiter(map(function, values.ravel().tolist()), float, values.size)


def _with_scipy_for_large_inputs(
    small_input_function: Callable[[Floats], Floats], name: str
) -> Callable[[ArrayLike], Any]:
    def function(values: ArrayLike) -> Any:
        array = np.asarray(values, float)
        if array.size >= MIN_VALUES_FOR_SCIPY:
            return getattr(scipy.special, name)(array)
        return small_input_function(array).reshape(array.shape)[()]

    return function


def _normal_quantile(p: float) -> float:
    if 0 < p < 1:
        return _NORMAL.inv_cdf(p)
    if p == 0:
        return -math.inf
    if p == 1:
        return math.inf
    return math.nan


ndtr = _with_scipy_for_large_inputs(lambda x: _map_scalar(math.erfc, -x / math.sqrt(2)) / 2, "ndtr")
"""The cumulative distribution function of the standard normal distribution."""

ndtri = _with_scipy_for_large_inputs(partial(_map_scalar, _normal_quantile), "ndtri")
"""The quantile function of the standard normal distribution."""

gammaln = _with_scipy_for_large_inputs(partial(_map_scalar, lambda x: math.lgamma(x) if x > 0 else math.inf), "gammaln")
"""The logarithm of the gamma function, for non-negative values."""


def binomial(counts: ArrayLike, trials: int, chance: float) -> Any:
    """Return the probability of each count of successes in a number of trials.

    Examples
    --------
    >>> binomial([0, 1, 2], 2, 0.5).round(12).tolist()
    [0.25, 0.5, 0.25]
    """
    hits = np.asarray(counts, float)
    misses = trials - hits
    if chance in (0, 1):
        return np.where((misses if chance else hits) == 0, 1.0, 0.0)
    log_combinations = gammaln(trials + 1.0) - gammaln(hits + 1) - gammaln(misses + 1)
    return np.exp(log_combinations + hits * math.log(chance) + misses * math.log1p(-chance))


def root(function: Callable[[float], float], low: float, high: float, xtol: float, rtol: float) -> float:
    """Return where a function crosses zero between two points, within ``xtol + rtol * abs(result)``.

    Each step interpolates through the last three values, and keeps the part of the interval in which the sign changes.
    It bisects instead if the estimate is outside the interval, or if the last steps have not halved the interval.

    Raises
    ------
    ValueError
        If it has the same sign at both.
    """
    samples = [_Sample(float(x), float(function(x))) for x in (low, high)]
    left, right = sorted(samples)
    if min(left.y, right.y) > 0 or max(left.y, right.y) < 0:
        raise ValueError(f"the function has the same sign at {low} and at {high}")
    widths = deque([math.inf] * MAX_STEPS_TO_HALVE, MAX_STEPS_TO_HALVE)
    while True:
        best = left if abs(left.y) < abs(right.y) else right
        margin = max((xtol + rtol * abs(best.x)) / 2, math.ulp(best.x))
        width = right.x - left.x
        if best.y == 0 or not width > 2 * margin:
            return best.x
        x = _interpolated_zero(samples[-3:])
        if not left.x <= x <= right.x or width > widths[0] / 2:
            x = left.x + width / 2
        widths.append(width)
        x = min(max(x, left.x + margin), right.x - margin)  # next to the root, this steps across it
        samples.append(_Sample(x, float(function(x))))
        if (samples[-1].y < 0) == (left.y < 0):
            left = samples[-1]
        else:
            right = samples[-1]


class _Sample(NamedTuple):
    x: float
    y: float


def _interpolated_zero(samples: list[_Sample]) -> float:
    """Return x at y = 0 on the polynomial x(y) through the samples, by Neville's rule, or NaN if there is none."""
    if len(samples) == 1:
        return samples[0].x
    rise = samples[-1].y - samples[0].y
    if rise == 0 or math.isinf(rise):
        return math.nan
    later = _interpolated_zero(samples[1:])
    return later + (_interpolated_zero(samples[:-1]) - later) * (samples[-1].y / rise)


def gauss_points(edges: Floats, unit_points: Floats, unit_weights: Floats) -> tuple[Floats, Floats]:
    """Return the points and weights of a quadrature rule for [-1, 1], repeated in each interval between the edges.

    Examples
    --------
    >>> points, weights = gauss_points(np.array([0.0, 1.0, 3.0]), *np.polynomial.legendre.leggauss(2))
    >>> print(f"{weights @ points**2:.6f}")
    9.000000
    """
    half_widths = np.diff(edges)[:, None] / 2
    return (edges[:-1, None] + half_widths * (1 + unit_points)).ravel(), (half_widths * unit_weights).ravel()


def bisected(
    passes: Callable[[float], object],
    low: float,
    high: float,
    steps: int = MAX_HALVINGS,
    xtol: float = 0,
    rtol: float = 0,
) -> tuple[float, float]:
    """Return the ends of an interval after halving it `steps` times, or until it is within ``xtol + rtol * high``.

    Values pass below some point of the interval, and fail above it. The ends are not tried.

    Examples
    --------
    >>> bisected(lambda load: load <= 3, 0, 10, steps=3), bisected(lambda load: load <= 3, 0, 10, xtol=3)
    ((2.5, 3.75), (2.5, 5.0))
    """
    for _ in range(steps):
        if high - low <= xtol + rtol * high:
            break
        middle = (low + high) / 2
        low, high = (middle, high) if passes(middle) else (low, middle)
    return low, high


def highest_passing(excess: Callable[[float], float], low: float, high: float, rtol: float) -> float:
    """Return the highest value at which an increasing excess is not positive.

    `low` must pass and `high` must fail. Unlike a `root`, the result always passes.

    Examples
    --------
    >>> 1.999 < highest_passing(lambda load: load**2 - 4, 0, 10, rtol=1e-4) <= 2
    True
    """
    passing_values = [low]

    def recorded_excess(value: float) -> float:
        amount = excess(value)
        if amount <= 0:
            passing_values.append(value)
        return amount

    root(recorded_excess, low, high, xtol=1e-12 * high, rtol=rtol)
    return max(passing_values)
