"""Fit the idle latency and the contention of a node to the p99 of each step of a load test."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from ...._base.arrays import Floats
from ....capacity.load_curve import LoadCurve, stretch
from ....latency import Latency
from ....measured.saturation import MAX_LOAD_VARIATION
from ...file.tables.latency import MAX_CONTENTION

MIN_STEPS = 3

MIN_LOAD_SPAN = 2.0
"""The unsaturated steps of a log must span this factor in load."""

MAX_STRETCH_OF_LOWEST_STEP = 2.0
"""A log's idle latency is at least half that of its lowest step. Large contentions all fit the steps about as well."""

MAX_STEP_UTILISATION = 0.92
"""Closer to saturation, latency depends on the clients and the length of the test more than on the node."""

CONTENTION_CANDIDATES = np.append(0.0, np.geomspace(0.01, MAX_CONTENTION, 400))
"""The contentions that are tried, about 2% apart."""


class MeasuredCurve(NamedTuple):
    """The node utilisation and the p99 in seconds at each step of a load test.

    The model is that `contention` stretches the p99 of an idle node by a factor that grows with the utilisation.
    """

    utilisations: Floats
    p99s: Floats

    def idle_p99(self, contention: float) -> float:
        """Return the idle p99 that fits best: the geometric mean of the p99s, each without its stretch."""
        return float(np.exp(np.log(self.p99s / stretch(contention, self.utilisations)).mean()))

    def squared_error(self, predicted: Floats) -> float:
        """Return the sum of the squared logarithmic errors, so that each step has the same weight."""
        return float(np.square(np.log(predicted / self.p99s)).sum())

    def error_of_node(self, capacity: float | None, idle_latency: Latency, contention: float) -> float:
        """Return `squared_error` for the model of a node, including its queue. A lower bound, None, has no queue."""
        if capacity is None:
            return self.squared_error(idle_latency.quantile(0.99) * stretch(contention, self.utilisations))
        node = LoadCurve(capacity * idle_latency.mean(), idle_latency, contention=contention)
        return self.squared_error(node.quantile(0.99, self.utilisations))


def are_distinct_steps(utilisations: Floats) -> bool:
    """Return whether the steps of a log are stages of its test. Noise alone splits one stage into close steps."""
    levels = [utilisations.min()]
    for utilisation in np.sort(utilisations):
        if utilisation > MAX_LOAD_VARIATION * levels[-1]:
            levels.append(utilisation)
    unsaturated = utilisations[utilisations <= MAX_STEP_UTILISATION]
    return bool(len(levels) >= MIN_STEPS and unsaturated.max(initial=0) >= MIN_LOAD_SPAN * levels[0])


def best_contention(curves: Sequence[MeasuredCurve], max_stretch: float = np.inf) -> float:
    """Return the contention that fits some curves best, each with its own idle latency.

    It stretches the lowest step of all curves by at most `max_stretch`.

    Examples
    --------
    >>> round(best_contention([MeasuredCurve(np.array([0.2, 0.5, 0.8]), np.array([0.005, 0.008, 0.020]))]), 1)
    1.0
    """

    def error(contention: float) -> float:
        return sum(
            curve.squared_error(curve.idle_p99(contention) * stretch(contention, curve.utilisations))
            for curve in curves
        )

    lowest = min(curve.utilisations.min() for curve in curves)
    candidates = CONTENTION_CANDIDATES[1 + CONTENTION_CANDIDATES * lowest / (1 - lowest) <= max_stretch]
    return float(f"{min(candidates, key=error):.3g}")
