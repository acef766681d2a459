"""Sums of a piecewise smooth function over a long sample, from a few of its values."""

import math

import numpy as np
from numpy.polynomial.legendre import legvander

from .._base.arrays import Floats
from ._kernels.panels import GAUSS, NODES

MAX_SHARE_OF_PIECE = 1 / 8
"""Over this share of a table's segment, a polynomial through `NODES` points has all the digits of the table."""


class SampleBlocks:
    """A sorted sample in blocks of √n values, and for each block a few nodes with the same moments.

    The slowest values are in no block, because they decide the far tail of a sum.
    """

    def __init__(self, times: Floats, masses: Floats) -> None:
        size = math.isqrt(len(times))
        end = (len(times) // size - 1) * size
        self._times = times[:end].reshape(-1, size)
        self._masses = masses[:end].reshape(-1, size)
        self._slowest_times = times[end:]
        self._slowest_masses = masses[end:]
        self._starts = self._times[:, 0].copy()
        self._ends = self._times[:, -1].copy()
        self._nodes = self._starts[:, None] + np.outer(self._ends - self._starts, (1 + GAUSS) / 2)
        moments = np.array(list(map(_legendre_moments, self._times, self._masses, strict=False)))
        self._weights = moments @ np.linalg.inv(legvander(GAUSS, NODES - 1))

    def nodes(self, time: float, edges: Floats) -> tuple[Floats, Floats]:
        """Return times and weights for summing ``f(time - times)``, where f is smooth between increasing edges.

        A block keeps all its values if it meets an edge, or is wide.
        """
        bounds = np.concatenate([[-math.inf], edges, [math.inf]])
        piece = edges.searchsorted(time - self._ends)
        is_narrow = self._ends - self._starts < MAX_SHARE_OF_PIECE * np.diff(bounds)[piece]
        is_smooth = is_narrow & (time - self._starts < bounds[piece + 1])
        return (
            np.concatenate([self._nodes[is_smooth], self._times[~is_smooth], self._slowest_times], axis=None),
            np.concatenate([self._weights[is_smooth], self._masses[~is_smooth], self._slowest_masses], axis=None),
        )


def _legendre_moments(times: Floats, masses: Floats) -> Floats:
    return masses @ legvander(np.interp(times, times[[0, -1]], [-1.0, 1.0]), NODES - 1)
