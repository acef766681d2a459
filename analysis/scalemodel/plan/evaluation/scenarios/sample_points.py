"""A few plans that span the scenarios of uncertain inputs, and the interpolation of their results to all scenarios.

With one input, results are interpolated piecewise between its quantiles. With more, they are interpolated by a
polynomial with one term per plan. Both work in logarithms, in which most results are close to linear.
"""

import math
from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass
from itertools import product
from typing import Self

import numpy as np
from numpy.typing import ArrayLike

from ...._base.arrays import Floats
from ....errors import BAD_INPUT
lazy from ...file.descriptions.cluster_description import ClusterDescription

type LazyClusterDescription = ClusterDescription  # in a field, the name itself would be imported at once

QUANTILES = (0.0, 0.02, 0.1, 0.28, 0.5, 0.72, 0.9, 0.98, 1.0)
"""Where a single input is sampled."""

MAX_EXTRA_POINTS = 8
"""Further samples of a single input, which locate the values at which a result jumps."""

ORDERS = {2: 5, 3: 4, 4: 4, 5: 4}
"""Order of the interpolating polynomial by the number of inputs; 3 for more inputs."""

POLYNOMIAL_POINTS = np.array([0, 1, -1, 0.5, -0.5, 0.8])
"""Sample points of the polynomial within the drawn range: its middle, its ends, and points in between."""

LOGIT_OFFSET = 0.05
"""Added to the shares of reads and of writes before their logarithms are taken, as either can be 0."""

type Regime = Callable[[ClusterDescription], Hashable]
"""Returns a value that differs between two plans if a result jumps between them."""


@dataclass(frozen=True, eq=False)
class SamplePoints:
    """Plans without the uncertainty of some inputs, and their weights in each scenario.

    Attributes
    ----------
    plans : tuple of Plan
    weights : float64[scenarios, plans]
    """

    plans: tuple[LazyClusterDescription, ...]
    weights: Floats

    @classmethod
    def of(cls, plan: ClusterDescription, drawn: Mapping[str, Floats], count: int, regime: Regime) -> Self:
        """Sample the inputs in `drawn`, each of which has a value in `count` scenarios."""
        if not drawn:
            return cls((plan,), np.ones((count, 1)))
        if len(drawn) == 1:
            return cls._piecewise(plan, *next(iter(drawn.items())), regime)
        return cls._polynomial(plan, drawn)

    @classmethod
    def _piecewise(cls, plan: ClusterDescription, key: str, values: Floats, regime: Regime) -> Self:
        distinct_values = np.unique(values)

        def plan_at(position: int) -> ClusterDescription:
            return with_inputs(plan, {key: float(distinct_values[position])})

        positions = np.searchsorted(distinct_values, np.quantile(values, QUANTILES, method="nearest"))
        plans = {position: plan_at(position) for position in sorted(set(positions.tolist()))}
        regimes = {position: regime(sampled_plan) for position, sampled_plan in plans.items()}
        for _ in range(MAX_EXTRA_POINTS):
            jumps = [
                (low, high)
                for low, high in zip(sorted(plans), sorted(plans)[1:], strict=False)
                if high > low + 1 and regimes[low] != regimes[high]
            ]
            if not jumps:
                break
            start, end = max(jumps, key=lambda jump: jump[1] - jump[0])
            middle = (start + end) // 2
            plans[middle] = plan_at(middle)
            regimes[middle] = regime(plans[middle])
        points = _coordinates(key, distinct_values[sorted(plans)])
        weights = [np.interp(_coordinates(key, values), points, unit) for unit in np.eye(len(points))]
        return cls(tuple(plans[position] for position in sorted(plans)), np.array(weights).T)

    @classmethod
    def _polynomial(cls, plan: ClusterDescription, drawn: Mapping[str, Floats]) -> Self:
        order = ORDERS.get(len(drawn), 3)
        axes = [_axis(key, values, order) for key, values in drawn.items()]
        powers = np.array(
            [exponents for exponents in product(*(range(len(axis)) for axis in axes)) if sum(exponents) <= order]
        )
        point_values = np.array([axis[powers[:, i]] for i, axis in enumerate(axes)])
        plans = tuple(with_inputs(plan, dict(zip(drawn, values, strict=True))) for values in point_values.T.tolist())
        scenarios, points = (
            np.array([_coordinates(key, row) for key, row in zip(drawn, rows, strict=True)]).T
            for rows in (drawn.values(), point_values)
        )
        middle = (scenarios.max(axis=0) + scenarios.min(axis=0)) / 2
        half_range = np.maximum(np.ptp(scenarios, axis=0) / 2, 1e-9)
        scenario_terms, point_terms = (
            np.prod(((x - middle) / half_range)[:, None] ** powers, axis=2) for x in (scenarios, points)
        )
        return cls(plans, scenario_terms @ np.linalg.inv(point_terms))

    def interpolate(self, values: ArrayLike) -> Floats:
        """Return a result in each scenario, given in each plan along the last axis. It may be 0 or infinite."""
        values = np.asarray(values, float)
        if np.isinf(values).any():
            is_infinite = np.isinf(values) @ self.weights.T > 0.5
            largest_finite = np.where(np.isinf(values), 0.0, values).max(axis=-1, keepdims=True)
            return np.where(is_infinite, math.inf, self.interpolate(np.minimum(values, largest_finite)))
        if values.all():
            return np.exp(np.log(values) @ self.weights.T)
        return np.maximum(values @ self.weights.T, 0.0)


def takes_whole_numbers(plan: ClusterDescription, key: str) -> bool:
    """Return whether an uncertain input is a count, such as the clients' processes."""
    median = plan.uncertain[key].p50
    return key.endswith(".objects") or (
        median == round(median) and not accepts(plan, key, median * (1 - 1e-4 * math.e))
    )


def accepts(plan: ClusterDescription, key: str, value: float) -> bool:
    """Return whether a plan is valid with a value for one of its uncertain inputs."""
    try:
        with_inputs(plan, {key: value})
    except BAD_INPUT:
        return False
    return True


def with_inputs(plan: ClusterDescription, values: Mapping[str, float]) -> ClusterDescription:
    """Return a plan with drawn values. Whole ones become integers, as counts must be."""
    return plan._varied({key: int(value) if value.is_integer() else value for key, value in values.items()})


def _coordinates(key: str, values: Floats) -> Floats:
    """Return values of an input on the scale on which results are interpolated."""
    if key.endswith("read_fraction"):
        return np.log((values + LOGIT_OFFSET) / (1 + LOGIT_OFFSET - values))
    return np.log1p(values) if key == "workload.growth" else np.log(values)


def _axis(key: str, values: Floats, order: int) -> Floats:
    """Return the drawn values of an input at which the polynomial is sampled."""
    coordinates = _coordinates(key, values)
    points = coordinates.min() + np.ptp(coordinates) * (1 + POLYNOMIAL_POINTS[: order + 1]) / 2
    nearest_values = values[np.abs(coordinates - points[:, None]).argmin(axis=1)]
    return np.array(list(dict.fromkeys(nearest_values.tolist())))
