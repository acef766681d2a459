"""Waiting times by transform inversion, for one server, or for several with low service time variability.

One server is exact (Pollaczek-Khinchine). With several, the first becomes free after the shortest residual service
time, and they then act as one proportionally faster server (Tijms, Van Hoorn and Federgruen, "Approximations for the
steady-state probabilities in the M/G/c queue", Adv. Appl. Prob. 13, 1981).
"""

import math

import numpy as np
from numpy.typing import NDArray

from .._base.array_cache import ArrayHolder, array_cache
from .._base.arrays import Floats
from .._base.special import gauss_points
from ..latency import Latency

_EULER_ORDER = 12
_BINOMIAL_TAILS = [
    sum(math.comb(_EULER_ORDER, i) for i in range(k, _EULER_ORDER + 1)) / 2**_EULER_ORDER
    for k in range(1, _EULER_ORDER + 1)
]
_EULER_WEIGHTS = (-1.0) ** np.arange(2 * _EULER_ORDER + 1) * np.array([0.5, *[1.0] * _EULER_ORDER, *_BINOMIAL_TAILS])
_EULER_POINTS = _EULER_ORDER * math.log(10) / 3 + 1j * math.pi * np.arange(2 * _EULER_ORDER + 1)
"""Weights and points of Euler's summation: Abate and Whitt, "A unified framework for numerically inverting Laplace
transforms", INFORMS Journal on Computing 18 (2006). Errors are near 1e-8 where the distribution is smooth."""

_MAX_JUMPS = 64  # point masses of the service time at which the integrals are split
_GAUSS_NODES, _GAUSS_WEIGHTS = np.polynomial.legendre.leggauss(12)

_MAX_TIME_RATIO = 5  # residual times beyond this multiple of t add less than 1e-20 to a transform
_TIMES_PER_BLOCK = 32


def positive_wait_tail(c: int, utilisation: Floats, service: Latency, times: Floats) -> Floats:
    """Return P(wait > t) for requests that wait, ``float64[u, t]``, at times above 0."""
    first_residual = _residual_time(service, c).transform(times)
    later_residual = first_residual if c == 1 else _residual_time(service, 1).transform(c * times)
    tails = np.empty((len(utilisation), len(times)))
    for i, rho in enumerate(utilisation):
        wait_transform = (1 - rho) * first_residual / (1 - rho * later_residual)
        tail = ((1 - wait_transform) / _EULER_POINTS).real @ _EULER_WEIGHTS * 10 ** (_EULER_ORDER / 3)
        tails[i] = np.minimum.accumulate(np.clip(tail, 0, 1))
    return tails


class _ResidualTime(ArrayHolder):
    """The shortest residual time of `c` services in progress."""

    def __init__(self, service: Latency, c: int) -> None:
        mean = service.mean()
        jumps = service.atoms[0]
        edges = np.union1d(mean * np.append(0.0, np.geomspace(1e-4, 1e4, 60)), jumps[:_MAX_JUMPS])
        times, weights = gauss_points(edges, _GAUSS_NODES, _GAUSS_WEIGHTS)
        masses = weights * service.sf(times)  # the density of one residual service time
        masses /= masses.sum()
        if c > 1:
            survival = np.append(np.cumsum(masses[::-1])[::-1], 0.0)
            masses = survival[:-1] ** c - survival[1:] ** c
        self.times = times[masses > 1e-18]
        self.masses = masses[masses > 1e-18]

    def transform(self, times: Floats) -> NDArray[np.complex128]:
        """Return the Laplace transform at ``_EULER_POINTS / t``, a row for each time."""
        blocks = np.split(times, range(_TIMES_PER_BLOCK, len(times), _TIMES_PER_BLOCK))
        return np.concatenate([self._transform_block(block) for block in blocks])

    def _transform_block(self, times: Floats) -> NDArray[np.complex128]:
        contributes = self.times < _MAX_TIME_RATIO * times.max(initial=0.0)
        ratio = self.times[contributes] / times[:, None]
        term = (self.masses[contributes] * np.exp(-_EULER_POINTS[0].real * ratio)).astype(np.complex128)
        rotation = np.exp(-1j * math.pi * ratio)
        transforms = np.empty((len(times), len(_EULER_POINTS)), np.complex128)
        for k in range(len(_EULER_POINTS)):
            transforms[:, k] = term.sum(axis=1)
            term *= rotation
        return transforms


_residual_time = array_cache(maxsize=16)(_ResidualTime)
