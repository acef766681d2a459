"""Quantile tables for fast sampling of any latency in simulations, and the bins for their results."""

import numpy as np

from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats
from ._kernels.draws import CELLS, FINE, FINER, LOWEST
from .base import MAX_SEARCHED_QUANTILES, Latency
from .data import Discrete
from .sums import Affine

EDGES = np.concatenate([[0.0], np.ldexp(1 + np.arange(64 * FINE) % FINE / FINE, np.arange(64 * FINE) // FINE + LOWEST)])
"""The lower edges of the bins in seconds; values beyond the last bin count as infinite."""

_MAX_RELATIVE_ERROR = 3e-5  # of a sampled time
_MIN_TIME = 1e-12  # seconds; for shorter times, the error bound is absolute
_MIN_REFINED_WIDTH = 2.0**-36  # cells of a smaller probability are not refined further
_MAX_EXACT_KNOTS = 64  # with more steps or kinks, a draw may be off by 0.3% in either its time or its tail probability
_MAX_CELL_AREA = 0.003**2  # the product of these two errors


@array_cache(maxsize=8)
def quantile_tables(distributions: tuple[Latency, ...]) -> Floats:
    """Return the concatenated quantile tables of the distributions, followed by their refinement tables.

    Each row holds a parabola over its cell, and the position of the cell's refinement table if it has one.
    """
    tables: list[Floats] = []
    refinement_tables: list[Floats] = []
    next_row = len(distributions) * CELLS
    for distribution in distributions:
        has_many_knots = distribution._has_unlisted_knots or len(distribution._knots) > _MAX_EXACT_KNOTS
        invertible = _quickly_invertible(distribution)
        starts = np.arange(CELLS) / CELLS
        width = 1 / CELLS
        table, inaccurate = _parabolas(invertible, starts, width, has_many_knots)
        tables.append(table)
        while inaccurate.any() and width * FINER > _MIN_REFINED_WIDTH:
            table[inaccurate, 3] = next_row + FINER * np.arange(inaccurate.sum())
            width /= FINER
            starts = (starts[inaccurate, None] + width * np.arange(FINER)).ravel()
            table, inaccurate = _parabolas(invertible, starts, width, has_many_knots)
            refinement_tables.append(table)
            next_row += len(table)
    return np.concatenate(tables + refinement_tables)


def _quickly_invertible(distribution: Latency) -> Latency:
    """Return the distribution, or its table if each quantile would need a search through many samples."""
    if isinstance(distribution, Affine):
        return Affine(_quickly_invertible(distribution.part), distribution.factor, distribution.shift)
    if distribution._has_unlisted_knots and not isinstance(distribution, Discrete):
        return distribution.on_grid()
    return distribution


def _parabolas(distribution: Latency, starts: Floats, width: float, has_many_knots: bool) -> tuple[Floats, Bools]:
    """Return parabolas through the quantiles at the ends and the middle of each cell, and the inaccurate cells."""
    positions = np.array([0.0, 0.2, 0.5, 0.8, 1.0])
    shares = np.clip(starts + width * positions[:, None], 2.0**-60, 1 - 2.0**-53).ravel()
    # A search takes as many steps for few quantiles as for many.
    batch_size = max(len(starts), MAX_SEARCHED_QUANTILES)
    batches = np.split(shares, range(batch_size, len(shares), batch_size))
    quantiles = np.concatenate([distribution._quantile(batch, 1 - batch) for batch in batches])
    left, early, middle, late, right = np.minimum(quantiles, 1e300).reshape(len(positions), -1)
    curvature = 2 * (left + right) - 4 * middle
    slope = right - left - curvature
    inaccurate = np.zeros(len(starts), np.bool_)
    for position, quantile in ((positions[1], early), (positions[3], late)):
        error = np.abs(left + position * (slope + position * curvature) - quantile)
        inaccurate |= error > _MAX_RELATIVE_ERROR * np.maximum(middle, _MIN_TIME)
    rows = np.column_stack(
        [left, np.where(inaccurate, right - left, slope), np.where(inaccurate, 0.0, curvature), np.zeros(len(starts))]
    )
    if has_many_knots:
        tail_probability = np.minimum(starts + width, 1 - starts)
        inaccurate &= width * (right - left) > _MAX_CELL_AREA * tail_probability * right
    return rows, inaccurate
