"""Random samples of any latency from quantile tables, and histogram bins for simulation results.

Numbers are binned by their leading bits, with `FINE` bins per doubling. Bin 0 holds numbers that are too small, and the
last bin holds those that are too large or infinite.
"""

import numpy as np
lazy from numba import types

from scalemodel._base.jit import inlined, instructions, kernel

FINE = 64
"""Bins per doubling."""

LOWEST = -40
"""The base-2 exponent of the lowest bin, which is about a picosecond."""

BINS = 64 * FINE + 2

CELLS, FINER = 256, 32
"""The cells of a quantile table, and of a finer table that replaces one cell and is indexed by the next random bits."""

STEP = np.uint64(0x9E3779B97F4A7C15)

_BASE = (1023 + LOWEST) * FINE


@instructions
def bits_of(_, x):
    """Return the bits of a float as an integer."""

    def cast(context, builder, signature, values):
        return builder.bitcast(values[0], context.get_value_type(types.uint64))

    return types.uint64(types.float64), cast


@inlined
def bin_of(x):
    """Return the bin of a number."""
    bits = np.int64(bits_of(x if x > 0 else 0.0))
    return np.uint64(min(max((bits >> 46) - _BASE + 1, 0), BINS - 1))


@inlined
def mixed(counter):
    """Return 64 random bits: splitmix64 (Steele, Lea and Flood, 2014), of a counter that goes up by `STEP`."""
    z = (counter ^ (counter >> np.uint64(30))) * np.uint64(0xBF58476D1CE4E5B9)
    z = (z ^ (z >> np.uint64(27))) * np.uint64(0x94D049BB133111EB)
    return z ^ (z >> np.uint64(31))


@inlined
def quantile(cells, table, share):
    """Return a quantile from a table. A cell holds a parabola, or points to a finer table if that is too inexact."""
    row = np.uint64(table * CELLS) + (share >> np.uint64(56))
    share <<= np.uint64(8)
    while cells[row, 3] > 0:
        row = np.uint64(np.int64(cells[row, 3])) + (share >> np.uint64(59))
        share <<= np.uint64(5)
    x = np.float64(share >> np.uint64(11)) * 2.0**-53
    return cells[row, 0] + x * (cells[row, 1] + x * cells[row, 2])


@kernel
def draw(cells, counter, size):
    """Return `size` samples from the first table."""
    times = np.empty(size)
    for i in range(size):
        counter += STEP
        times[i] = quantile(cells, 0, mixed(counter))
    return times
