"""Latencies as a few polynomials, and the integral of a product of two such functions.

Staleness is a nested integral over four latencies. Its work grows with the product of their numbers of panels, so the
tables of `Latency.on_grid`, which have 12 digits, are far too fine for it. `fit` instead starts a panel at each step
and kink, and halves the panels until a polynomial has about four digits of the smaller tail. That takes 15 to 30 panels
for most latencies. The errors of a polynomial alternate in sign, so an integral over it has about six digits.

`moments` cuts each integral at the edges of both factors, so no quadrature rule spans a step or a kink. A round trip is
such an integral over its two legs, and is fitted in the same way as a leg.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.polynomial import chebyshev
lazy import scipy

from .._base.array_cache import ArrayHolder, array_cache
from .._base.arrays import Bools, Floats
from .._base.same_time import SAME_TIME
from ..latency import Latency
from ..latency.base import same_as, same_time_groups
from ._kernels import polynomials as kernels
from ._kernels.polynomials import CONSTANT, DEGREE, END, GAUSS_NODES, MIDDLE, SCALE, START, WIDTH

TAIL_FLOOR = 1e-18
"""The absolute error of P(X > t), and where the panels end, for a latency whose far tail can make a read stale."""

INTEGRAL_FLOOR = 1e-9
"""The same for the time of a commit, and for others whose far tail adds at most this share to an integral."""

UNIT_NODES, UNIT_WEIGHTS = np.polynomial.legendre.leggauss(GAUSS_NODES)
"""The quadrature rule on [-1, 1]."""

_TOLERANCE = 1e-4  # the largest size of a polynomial's last two Chebyshev terms, as a share of the smaller tail
_BELOW_FLOOR = 1e-13  # the absolute error of P(X <= t)
_JUMP_DISTANCE = 2 * SAME_TIME  # the share of its time by which a fit stays away from a point mass
_TIME_ERROR = 3 * _JUMP_DISTANCE  # the share by which a point may be misplaced
_MAX_UNRESOLVED_MASS = 1e-4  # only two events in the same panel can come out in the wrong order
_MAX_HALVINGS = 200  # only an infinite density needs more than about 40
_MAX_NEW_PANELS = 1000  # more at once can only come from noise in the tails
_MIN_SPREAD = 1e-9  # seconds; a latency that is mostly one point mass may report none, although it has a tail
_MIN_COMPLEMENT = 0.1  # a smaller P(X <= t) is integrated itself, because 1 - P(X > t) would lose its digits
_FIRST_EDGES = np.append(0.0, 3.0 ** np.arange(-1, 160))  # after the last knot, in units of the spread
_POINTS = chebyshev.chebpts2(DEGREE + 1)  # with both ends, so that no probability can hide between two panels
_TO_COEFFICIENTS = np.linalg.inv(np.vander(_POINTS, increasing=True)).T.copy()
_TO_LAST_TERMS = np.linalg.inv(chebyshev.chebvander(_POINTS, DEGREE))[-2:].copy()
_POWERS = np.arange(1.0, DEGREE + 1)
_ENDS_TO_POINTS = np.array([1 - _POINTS, 1 + _POINTS]) / 2
_ENDS_TO_HALVES = np.array([[1, 0.5, 0.5, 0], [0, 0.5, 0.5, 1]])
_RULE = np.array([(1 + UNIT_NODES) / 2, UNIT_WEIGHTS / 2, np.zeros(GAUSS_NODES), np.zeros(GAUSS_NODES)])


@dataclass(frozen=True, eq=False)
class PolynomialLatency(Latency, ArrayHolder):
    """A latency whose P(X <= t), P(X > t) and density are functions of `_kernels.polynomials`.

    After the last edge, P(X > t) keeps its value, so that an unbounded latency stays unbounded.
    """

    edges: Floats
    knots: Floats
    jumps: Floats
    spread: float
    below: Floats
    above: Floats
    density: Floats

    _knots = same_as("knots")
    _jumps = same_as("jumps")
    _spread = same_as("spread")

    @cached_property
    def atoms(self) -> tuple[Floats, Floats]:
        """The point masses: their times in seconds, and their probabilities."""
        return super().atoms

    @property
    def has_density(self) -> bool:
        """Whether some probability lies between the point masses."""
        return bool(self.density[:, CONSTANT:].any())

    def end_at(self, tail: float) -> float:
        """Return the first edge after which at most this probability is left, or else the last edge."""
        return float(self.edges[np.count_nonzero(self._tails_at_edges[:-1] > tail)])

    def values(self, function: Floats, t: Floats, left: bool = False) -> Floats:
        """Return one of the three functions at ``float64[m]`` times."""
        rows = function.take(self.edges.searchsorted(t, "left" if left else "right"), axis=0)
        variable = np.minimum(np.maximum((t - rows[:, MIDDLE]) * rows[:, SCALE], -1.0), 1.0)
        return np.einsum("ij,ij->i", rows[:, CONSTANT:], np.vander(variable, DEGREE + 1, increasing=True))

    def _tails(self, t: Floats, left: bool = False) -> tuple[Floats, Floats]:
        return self.values(self.below, t, left), self.values(self.above, t, left)

    def _upper_tail(self, t: Floats) -> Floats:
        return self.values(self.above, t)

    def _pdf(self, t: Floats) -> Floats:
        return self.values(self.density, t)

    @cached_property
    def _tails_at_edges(self) -> Floats:
        return self._upper_tail(self.edges)


def moments(edges: Floats, f: Floats, g: Floats, shifts: Floats, sign: int, count: int = 1) -> Floats:
    """Return ∫ f(x) g(shift + sign x) v^k dx, where v runs from -1 to 1 between two edges: ``[shift, panel, k]``."""
    sums = np.zeros((len(shifts), len(edges) - 1, count))
    if edges[0] < edges[-1]:  # a constant leg needs no numba
        kernels.add_moments(edges, f, g, shifts, sign, _RULE.copy(), sums)
    return sums


@array_cache(maxsize=256)
def polynomials_of(latency: Latency) -> PolynomialLatency:
    """Return the polynomials of any latency that lists its steps and kinks."""
    spread = max(latency._spread, _MIN_SPREAD)
    times = latency._knots[-1] + spread * _FIRST_EDGES
    end = times[np.count_nonzero(latency._upper_tail(times[:-1] * (1 + _JUMP_DISTANCE)) > TAIL_FLOOR)]
    return fit(latency._tails, latency._knots, latency.atoms[0], spread, end, TAIL_FLOOR)


@array_cache(maxsize=256)
def trip_polynomials(outward: Latency, back: Latency, floor: float, k: int = 1, n: int = 1) -> PolynomialLatency:
    """Return the polynomials of a round trip, or of the k-th fastest of n, with an absolute error of `floor`."""
    # The integral runs over x, which is cheapest for the leg with point masses, or else for the shorter leg.
    x, y = sorted(map(polynomials_of, (outward, back)), key=lambda leg: (-len(leg.jumps), leg.edges[-1]))
    x_range = np.array([x.edges[0], x.end_at(floor)])

    def convolved(y_tail: Floats, t: Floats) -> Floats:
        total = moments(x_range, x.density, y_tail, t, -1).ravel()
        for time, mass in zip(*x.atoms, strict=True):
            total += mass * y.values(y_tail, t - time)
        return np.minimum(np.maximum(total, 0.0), 1.0)

    def tails(t: Floats) -> tuple[Floats, Floats]:
        above = convolved(y.above, t)
        below = 1 - above
        if (is_early := below < _MIN_COMPLEMENT).any():
            below[is_early] = convolved(y.below, t[is_early])
        if n == 1:
            return below, above
        return scipy.special.betainc(k, n - k + 1, below), scipy.special.betainc(n - k + 1, k, above)

    # The k-th fastest is late only if n - k + 1 trips are, and a trip only if one of its two legs is.
    leg_tail = (floor / math.comb(n, k - 1)) ** (1 / (n - k + 1)) / 2
    knots = np.add.outer(x.knots, y.knots).ravel()
    jumps = np.add.outer(x.jumps, y.jumps).ravel()
    return fit(tails, knots, jumps, x.spread + y.spread, x.end_at(leg_tail) + y.end_at(leg_tail), floor)


def fit(
    tails: Callable[[Floats], tuple[Floats, Floats]],
    knots: Floats,
    jumps: Floats,
    spread: float,
    end: float,
    floor: float,
) -> PolynomialLatency:
    """Return polynomials from the first knot to the end. All panels that are too wide are halved at once.

    Parameters
    ----------
    tails : callable
        P(X <= t) and P(X > t).
    knots, jumps : float64[k], float64[j]
        The times at which the tails are not smooth, including their start, and those of them at which they may jump.
    spread : float
        A rough typical time above the start.
    end, floor : float
        The time after which P(X > t) is negligible, and its absolute error.
    """
    knots, _ = same_time_groups(np.sort(knots))
    if len(jumps):
        jumps = np.unique(knots[knots.searchsorted(jumps * (1 + SAME_TIME), "right") - 1])
    later_edges = np.minimum(knots[-1] + spread * _FIRST_EDGES, max(end, knots[-1]))
    edges, _ = same_time_groups(np.concatenate([knots, later_edges]))
    last_tail = tails(edges[-1:] * (1 + _JUMP_DISTANCE))[1][0]
    accepted = [np.empty((0, 5 + DEGREE))]
    panels = np.array([edges[:-1], edges[1:]]).T.copy()
    while count := len(panels):
        below, above = (tail.reshape(count, -1) for tail in tails(_points_of(panels, jumps)))
        # A polynomial is fitted to the probability since its panel's start, taken from the smaller tail.
        masses = np.where(above[:, :1] < 0.5, above[:, :1] - above, below - below[:, :1])
        allowed_errors = np.minimum(_TOLERANCE * below[:, 0] + _BELOW_FLOOR, _TOLERANCE * above[:, -1] + floor)
        is_wide = _is_wide(panels, masses, allowed_errors, spread)
        if count > len(edges) + _MAX_NEW_PANELS or len(accepted) > _MAX_HALVINGS:
            is_wide[:] = False
        accepted.append(np.concatenate([panels, below[:, :1], above[:, :1], masses], axis=1)[~is_wide])
        panels = (panels[is_wide] @ _ENDS_TO_HALVES).reshape(-1, 2)
    rows = np.concatenate(accepted)
    rows = rows.take(rows[:, 0].argsort(), axis=0)
    edges = np.append(rows[:, 0], edges[-1])
    return PolynomialLatency(edges, knots, jumps, spread, *_functions(edges, rows[:, 2:4].T, rows[:, 4:], last_tail))


def _is_wide(panels: Floats, masses: Floats, allowed_errors: Floats, spread: float) -> Bools:
    """Return whether each panel is too wide for one polynomial through its `masses`."""
    start, end = panels.T
    mass = np.abs(masses[:, -1])
    # No panel resolves a rounded time. An infinite density at 0 is resolved only until little probability is left.
    time_errors = 2 * _TIME_ERROR * (end + spread * (mass < _MAX_UNRESOLVED_MASS)) / (end - start)
    before_last, last = np.abs(_TO_LAST_TERMS @ masses.T)
    return before_last + last > allowed_errors + mass * time_errors


def _functions(edges: Floats, first_tails: Floats, masses: Floats, last_tail: float) -> Floats:
    """Return P(X <= t), P(X > t) and the density, from both tails at each panel's start and the masses since then."""
    functions = np.zeros((3, len(edges) + 1, WIDTH))
    functions[:, 0, START] = -np.inf
    functions[:, 1:, START] = functions[:, :-1, END] = edges
    functions[:, -1, END] = np.inf
    functions[:2, 0, CONSTANT] = 0.0, 1.0
    functions[:2, -1, CONSTANT] = 1.0, last_tail
    finite = functions[:, 1:-1]
    scales = 2 / (edges[1:] - edges[:-1])
    finite[:, :, MIDDLE] = (edges[:-1] + edges[1:]) / 2
    finite[:, :, SCALE] = scales
    below, above, density = finite[:, :, CONSTANT:]
    below[:] = masses @ _TO_COEFFICIENTS
    above[:] = -below
    density[:, :-1] = below[:, 1:] * _POWERS * scales[:, None]
    finite[:2, :, CONSTANT] += first_tails
    return functions


def _points_of(panels: Floats, jumps: Floats) -> Floats:
    """Return the times at which the panels are fitted. An end at a point mass moves inside, to leave that mass out."""
    times = panels @ _ENDS_TO_POINTS
    if len(jumps):
        times[:, [0, -1]] *= 1 + np.isin(panels, jumps) * [_JUMP_DISTANCE, -_JUMP_DISTANCE]
    return times.ravel()
