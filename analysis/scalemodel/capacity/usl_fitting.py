"""Least squares for the universal scalability law: the best fit and its confidence region.

The model is fitted as ``load / throughput = p0 + p1 (load - 1) + p2 load (load - 1)``. This form is nearly linear,
which keeps the search and the region's boundary well behaved. Alpha is p1 / p0, beta is p2 / p0 and gamma is 1 / p0. No
parameter is negative, so p1 or p2 can be 0, both in the best fit and on the boundary.
"""

from dataclasses import dataclass
from functools import cached_property

import numpy as np
lazy import scipy

from .._base.arrays import Floats

_DIRECTION_COUNT = 1024
_MAX_DOUBLINGS = 40
_BISECTION_STEPS = 25


def usl_parameters(p: Floats) -> Floats:
    """Return alpha, beta and gamma, ``float64[..., 3]``, for the parameters p."""
    return np.stack([p[..., 1], p[..., 2], np.ones_like(p[..., 0])], axis=-1) / p[..., :1]


@dataclass(frozen=True, eq=False)
class LeastSquares:
    """The fit of the law to measurements."""

    loads: Floats
    measured: Floats

    @cached_property
    def _terms(self) -> Floats:
        n = self.loads
        return np.column_stack([np.ones(len(n)), n - 1, n * (n - 1)])

    @cached_property
    def _fits(self) -> dict[tuple[int, ...], Floats]:
        """The best parameters for each set of non-zero parameters."""
        free_index_sets = [(0,), (0, 1), (0, 2), (0, 1, 2)]
        return {free_indices: self._fit(list(free_indices)) for free_indices in free_index_sets}

    def sum_of_squares(self, p: Floats) -> Floats:
        """Return the sum of squares of the models ``p[..., 3]``; infinite for invalid ones."""
        is_valid = (p >= 0).all(axis=-1) & (p[..., 0] > 0)
        load_per_throughput = np.where(is_valid[..., None], p @ self._terms.T, 1.0)
        return np.where(is_valid, ((self.loads / load_per_throughput - self.measured) ** 2).sum(axis=-1), np.inf)

    def best(self, free_indices: tuple[int, ...] = (0, 1, 2)) -> Floats:
        """Return the best parameters, with those not in `free_indices` fixed at 0.

        Of models that are equally good up to rounding, the one with the fewest parameters is chosen.
        """
        fits = [
            (p, self.sum_of_squares(p))
            for fitted_indices, p in self._fits.items()
            if set(fitted_indices) <= set(free_indices)
        ]
        min_squares = min(squares for _, squares in fits)
        rounding_tolerance = 1e-9 * min_squares + 1e-18 * (self.measured**2).sum()
        return next(p for p, squares in fits if squares <= min_squares + rounding_tolerance)

    def _fit(self, free_indices: list[int]) -> Floats:
        """Return the best parameters if those in `free_indices` may have any sign and the others are 0."""
        n = self.loads
        measured = self.measured
        weights = measured**2 / n
        terms = self._terms[:, free_indices]
        scale = np.linalg.norm(weights[:, None] * terms, axis=0)
        terms = terms / scale
        start, _ = scipy.optimize.nnls(weights[:, None] * terms, measured)
        measured_norm = np.linalg.norm(measured)
        solution = scipy.optimize.least_squares(
            lambda p: (n / (terms @ p) - measured) / measured_norm,
            start,
            lambda p: -(n / (terms @ p) ** 2 / measured_norm)[:, None] * terms,
            method="lm",
            **dict.fromkeys(("xtol", "ftol", "gtol"), 1e-12),
        )
        p = np.zeros(3)
        p[free_indices] = solution.x / scale
        return p

    def boundary(self, max_squares: float) -> Floats:
        """Return ``float64[m, 3]`` models on the boundary of the region where the sum of squares is `max_squares`.

        The search starts from the best model of each kind, and moves in every direction until it leaves the region.
        """
        boundary_models = []
        for free_indices in self._fits:
            centre = self.best(free_indices)
            if self.sum_of_squares(centre) <= max_squares:
                slopes = (self.loads / (self._terms @ centre) ** 2)[:, None] * self._terms[:, free_indices]
                steps = np.zeros((_DIRECTION_COUNT, 3))
                steps[:, free_indices] = np.linalg.solve(np.linalg.qr(slopes)[1], _directions(len(free_indices)).T).T
                boundary_models.append(self._boundary_points(centre, steps * np.sqrt(max_squares), max_squares))
        return np.concatenate(boundary_models)

    def _boundary_points(self, centre: Floats, steps: Floats, max_squares: float) -> Floats:
        """Return the last model within the limit in each direction from the centre."""
        outer_distance = np.ones((len(steps), 1))
        for _ in range(_MAX_DOUBLINGS):
            is_inside = self.sum_of_squares(centre + outer_distance * steps) <= max_squares
            if not is_inside.any():
                break
            outer_distance[is_inside] *= 2
        inner_distance = np.zeros_like(outer_distance)
        for _ in range(_BISECTION_STEPS):
            middle = (inner_distance + outer_distance) / 2
            is_inside = (self.sum_of_squares(centre + middle * steps) <= max_squares)[:, None]
            inner_distance = np.where(is_inside, middle, inner_distance)
            outer_distance = np.where(is_inside, outer_distance, middle)
        return centre + inner_distance * steps


def _directions(dimensions: int) -> Floats:
    """Return unit vectors ``float64[_DIRECTION_COUNT, dimensions]``, evenly spread."""
    positions = np.arange(_DIRECTION_COUNT) + 0.5
    if dimensions == 1:
        return np.where(positions[:, None] < _DIRECTION_COUNT / 2, -1.0, 1.0)
    if dimensions == 2:
        angle = 2 * np.pi * positions / _DIRECTION_COUNT
        return np.column_stack([np.cos(angle), np.sin(angle)])
    # a Fibonacci lattice
    height = 1 - 2 * positions / _DIRECTION_COUNT
    angle = np.pi * (1 + np.sqrt(5)) * positions
    radius = np.sqrt(1 - height**2)
    return np.column_stack([radius * np.cos(angle), radius * np.sin(angle), height])
