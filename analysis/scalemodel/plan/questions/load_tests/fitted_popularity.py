"""Fit the popularity of the keys to a trace, with its uncertainty."""

import numpy as np

from ....errors import InputError
from ....measured.load import Estimate
from ....workload import Trace

Z_90_INTERVAL = 1.645
"""The half-width of a two-sided 90% confidence interval, in standard deviations."""

ZIPF_NOISE = 1e-9
"""A smaller Zipf exponent is the rounding error of a fit to uniform keys."""

JACKKNIFE_BLOCKS = 10


def zipf_exponent(trace: Trace) -> Estimate:
    """Return the Zipf exponent of key popularity, fitted to the most popular keys of a trace.

    The 90% interval is a jackknife estimate over ten blocks of the trace.
    """
    value = trace.describe().zipf_alpha
    if not np.isfinite(value):
        raise InputError(f"the trace must have at least 20 distinct objects (got {trace.objects})")
    block = np.arange(len(trace)) * JACKKNIFE_BLOCKS // len(trace)
    leave_one_out = np.array([trace.take(block != i).describe().zipf_alpha for i in range(JACKKNIFE_BLOCKS)])
    margin = Z_90_INTERVAL * float(np.sqrt((JACKKNIFE_BLOCKS - 1) * leave_one_out.var()))
    low, middle, high = (x if x > ZIPF_NOISE else 0.0 for x in (value - margin, value, value + margin))
    return Estimate(low, middle, high)
