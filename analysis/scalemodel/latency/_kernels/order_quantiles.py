"""Quantiles of the k-th fastest of unequal parts with closed forms, without Python between the steps of the search."""

import sys
from functools import partial

import numpy as np

from scalemodel._base.arrays import Bools, Floats, Ints
from scalemodel._base.jit import kernel

from .families import tails_of
from .order import kth_tails
from .roots import choose_trials, gaps, shrink_brackets, widen_brackets


@partial(kernel, compile_time=16)  # only thousands of calls repay this kernel and all that it calls
def kth_quantiles(
    rows: Floats,
    starts: Ints,
    index: Ints,
    k: int,
    in_upper_tail: Bools,
    targets: Floats,
    brackets: Floats,
    guess: float,
) -> Floats:
    """Return the times at which the tails reach their targets, given `unbounded_brackets`.

    The distribution must have no point mass, gap or end.
    """
    trials = np.full(len(targets), guess)
    is_widening = True
    while is_widening or choose_trials(brackets, trials):
        parts_below, parts_above = tails_of(trials, rows, starts, np.bool_(False))
        below, above = kth_tails(parts_below, parts_above, index, k)
        shrink_brackets(brackets, trials, gaps(below, above, in_upper_tail, targets))
        is_widening = is_widening and widen_brackets(brackets, trials)
    return trials  # that of a finished bracket is its late time


# Until then, Python runs the loop. The kernels that it calls do all the rounding, so the bits are the same.
kth_quantiles.for_few(sys.maxsize)(kth_quantiles.py_func)
