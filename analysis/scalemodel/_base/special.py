"""Special functions and root finding that avoid the slow import of scipy for small inputs."""

import math
from collections.abc import Callable
from functools import partial
from statistics import NormalDist
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from .arrays import Floats
from .lazy import scipy

MIN_VALUES_FOR_SCIPY = 20_000
"""Number of values from which scipy's speed outweighs its import time."""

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
    """Return where a function crosses zero between two points, by Brent's method: `scipy.optimize.brentq`, bit for bit.

    Raises
    ------
    ValueError
        If it has the same sign at both.
    """
    previous = low
    current = high
    f_previous = function(previous)
    f_current = function(current)
    if f_previous == 0:
        return previous
    if f_current == 0:
        return current
    if (f_previous < 0) == (f_current < 0):
        raise ValueError("the function has the same sign at both ends")
    opposite = 0.0  # the root lies between `current` and this point
    f_opposite = 0.0
    last_step = 0.0
    step = 0.0
    for _ in range(100):
        if f_previous != 0 and (f_previous < 0) != (f_current < 0):
            opposite = previous
            f_opposite = f_previous
            last_step = step = current - previous
        if abs(f_opposite) < abs(f_current):
            current, opposite = opposite, current
            f_current, f_opposite = f_opposite, f_current
            previous = opposite
            f_previous = f_opposite
        tolerance = (xtol + rtol * abs(current)) / 2
        bisection_step = (opposite - current) / 2
        if f_current == 0 or abs(bisection_step) < tolerance:
            return current
        trial_step = math.inf
        if abs(last_step) > tolerance and abs(f_current) < abs(f_previous):
            if previous == opposite:  # secant method
                trial_step = -f_current * (current - previous) / (f_current - f_previous)
            else:  # inverse quadratic interpolation
                slope = (f_previous - f_current) / (previous - current)
                opposite_slope = (f_opposite - f_current) / (opposite - current)
                trial_step = -f_current * (f_opposite * opposite_slope - f_previous * slope)
                trial_step /= opposite_slope * slope * (f_opposite - f_previous)
        if 2 * abs(trial_step) < min(abs(last_step), 3 * abs(bisection_step) - tolerance):
            last_step = step
            step = trial_step
        else:
            last_step = step = bisection_step
        previous = current
        f_previous = f_current
        current += step if abs(step) > tolerance else math.copysign(tolerance, bisection_step)
        f_current = function(current)
    return current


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
