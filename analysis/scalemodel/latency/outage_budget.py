"""The probability that the total duration of random outages exceeds a time budget.

Outages arrive as a Poisson process and do not overlap. Their durations are independent draws from a `Latency`.
"""

import math
from collections.abc import Callable, Iterable
from typing import Any

import numpy as np
from numpy.typing import ArrayLike
lazy import scipy

from .._base.check import duration, number, share
from ..errors import InputError
from .base import Latency
from .data import LatencyLike, latency_of
from .families import Constant, Exponential

MAX_OUTAGES = 1e9
"""Maximum expected number of outages per period."""

CELLS_PER_OUTAGE = 8
"""Grid cells per outage of mean duration."""

MIN_CELLS = 2**13
MAX_CELLS = 2**20

GRID_WIDTH = 2
"""Width of the grid, in multiples of the budget."""

MAX_DIRECT_ATOMS = 64
"""Maximum number of point masses for which outages are summed directly."""

MAX_DIRECT_OUTAGES = 200
"""Maximum number of outages that are summed directly."""

DAMPING = 30.0
"""Exponential damping at the far end of the grid, in powers of e."""


def overrun_probability(outage: LatencyLike, expected: ArrayLike, budget: float) -> Any:
    """Return the probability that the total outage time of a period exceeds its budget.

    The result is exact if the duration is `Constant`, `Exponential` or one of a few values. Otherwise the relative
    error is about 1e-4, for probabilities down to 1e-9.

    Parameters
    ----------
    outage : Latency, Series of durations or SciPy distribution
        The duration of one outage in seconds.
    expected : float or array
        The mean number of outages per period.
    budget : float or duration
        The downtime allowed per period in seconds, above 0.

    Returns
    -------
    float or array
        The probability from 0 to 1, with one value for each value of `expected`.

    Examples
    --------
    Two outages of 10 s are expected; four or more are too many:

    >>> from scalemodel.latency import Constant
    >>> round(overrun_probability(Constant(10.0), expected=2.0, budget=35.0), 4)
    0.1429
    """
    outage = latency_of(outage, "outage")
    budget = duration(budget, "the budget", may_be_zero=False)
    overrun = _overrun_function(outage, budget)
    expected_counts = expected if isinstance(expected, Iterable) else [expected]
    probabilities = [
        overrun(number(count, "the expected number of outages", high=MAX_OUTAGES)) for count in expected_counts
    ]
    return np.array(probabilities) if isinstance(expected, Iterable) else probabilities[0]


def outages_within_budget(outage: LatencyLike, budget: float, risk: float) -> float:
    """Return the mean number of outages per period at which the budget is exceeded with probability `risk`.

    Parameters
    ----------
    outage : Latency, Series of durations or SciPy distribution
        The duration of one outage in seconds.
    budget : float or duration
        The downtime allowed per period in seconds, above 0.
    risk : float
        The accepted probability of exceeding the budget in a period, strictly between 0 and 1.

    Returns
    -------
    float
        The mean number of outages per period, which need not be a whole number.

    Examples
    --------
    If a single outage exceeds the budget, this mean number of outages gives a 5% risk per period:

    >>> from scalemodel.latency import Constant
    >>> round(outages_within_budget(Constant(10.0), budget=5.0, risk=0.05), 4)
    0.0513
    """
    outage = latency_of(outage, "outage")
    share(risk, "the risk", ends=False)
    budget = duration(budget, "the budget", may_be_zero=False)
    overrun = _overrun_function(outage, budget)
    high = 2 * budget / outage.mean() + 10
    while overrun(high) < risk:
        high *= 2
    return float(scipy.optimize.brentq(lambda expected: overrun(expected) - risk, 0, high, rtol=1e-7))


def _overrun_function(outage: Latency, budget: float) -> Callable[[float], float]:
    """Return the probability of an overrun as a function of the expected number of outages."""
    mean = float(outage.mean())
    if not mean > 0:
        raise InputError(f"the mean outage duration must be above 0 (got {mean:g} s)")
    if isinstance(outage, Constant):
        max_outages = math.floor(budget / mean * (1 + 1e-12))
        return lambda expected: float(scipy.special.pdtrc(max_outages, expected)) if expected else 0.0
    if isinstance(outage, Exponential) and budget < 1e6 * mean:  # otherwise the sum has too many terms
        return lambda expected: _overrun_of_exponentials(budget / mean, expected)
    if 0 < len(outage.atoms[0]) <= MAX_DIRECT_ATOMS:
        return _overrun_of_sums(outage, mean, budget)
    return _overrun_on_grids(outage, mean, budget)


def _overrun_of_exponentials(budget: float, expected: float) -> float:
    """Sum over the number of outages: n of them together follow a gamma distribution. The budget is in mean outages."""
    half_range = 40 * math.sqrt(expected) + 60
    n = np.arange(max(1, int(expected - half_range)), int(expected + half_range) + 1)
    probabilities = np.exp(scipy.special.xlogy(n, expected) - expected - scipy.special.gammaln(n + 1))
    return float((probabilities * scipy.special.gammaincc(n, budget)).sum())


def _overrun_of_sums(outage: Latency, mean: float, budget: float) -> Callable[[float], float]:
    """Sum the outages directly: discrete durations can add up to exactly the budget, which a grid would blur."""
    overrun_by_count: list[float] = []  # the probability that 1, 2, ... outages exceed the budget
    total_duration = outage

    def overrun(expected: float) -> float:
        nonlocal total_duration
        if scipy.special.pdtrc(MAX_DIRECT_OUTAGES, expected) > 1e-9:
            return _overrun_on_grids(outage, mean, budget)(expected)
        probability = math.exp(-expected)
        total = 0.0
        for n in range(1, MAX_DIRECT_OUTAGES + 1):
            if n > len(overrun_by_count):
                overrun_by_count.append(float(total_duration.sf(budget)))
                total_duration = total_duration + outage
            probability *= expected / n
            total += probability * overrun_by_count[n - 1]
            p_more_outages = float(scipy.special.pdtrc(n, expected))
            if overrun_by_count[n - 1] > 1 - 1e-12 or p_more_outages <= 1e-9 * total:
                return total + p_more_outages * overrun_by_count[n - 1]
        return total

    return overrun


def _overrun_on_grids(outage: Latency, mean: float, budget: float) -> Callable[[float], float]:
    """Compute the overrun on two grids, and extrapolate to a cell size of zero."""
    ideal_cells = GRID_WIDTH * budget / mean * CELLS_PER_OUTAGE
    cells = min(max(2 ** math.ceil(math.log2(max(ideal_cells, 1.0))), MIN_CELLS), MAX_CELLS)
    coarse, fine = (_overrun_on_a_grid(outage, mean, budget, count) for count in (cells, 2 * cells))
    return lambda expected: min(max(2 * fine(expected) - coarse(expected), 0.0), 1.0)


def _overrun_on_a_grid(outage: Latency, mean: float, budget: float, cells: int) -> Callable[[float], float]:
    """Discretise the outage duration, and compute the compound Poisson sum by its Fourier transform.

    The sum has the transform exp(expected (f - 1)), where f is the transform of one outage. Damping keeps sums that
    exceed the grid from wrapping around.
    """
    cell_width = GRID_WIDTH * budget / cells
    times = cell_width * np.arange(cells)
    used_cells = min(cells, int(min(outage.isf(1e-14) / cell_width, 1e9)) + 2)
    below = outage.cdf(times[:used_cells] + cell_width / 2)
    masses = np.zeros(cells)
    masses[:used_cells] = np.diff(below, prepend=0.0)
    if below[-1] > 1 - 1e-12:  # the grid covers all outages: shift some mass by one cell to preserve the mean
        moved_share = (mean - float(masses @ times)) / cell_width
        masses = (1 - abs(moved_share)) * masses + abs(moved_share) * np.roll(masses, 1 if moved_share >= 0 else -1)
    damping = np.exp(-DAMPING * np.arange(cells) / cells)
    transform = np.fft.rfft(masses * damping)
    cells_in_budget = int(np.searchsorted(times, budget * (1 + 1e-12), side="right"))

    def overrun(expected: float) -> float:
        damped_masses = np.fft.irfft(np.exp(expected * (transform - 1)), cells)[:cells_in_budget]
        return float(1 - (damped_masses / damping[:cells_in_budget]).sum()) if expected else 0.0

    return overrun
