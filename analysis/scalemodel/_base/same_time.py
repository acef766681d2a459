"""When two times are the same, although rounding has made their floats differ: 0.1 + 0.2 and 0.3."""

from typing import Any

import numpy as np
from numpy.typing import ArrayLike

SAME_TIME = 1e-13
"""Durations within this share of each other are the same."""


def clock_rounding(timestamps: ArrayLike) -> float:
    """Return the seconds within which two readings of a clock are the same: two steps of its largest float.

    `SAME_TIME` is too coarse for them. Of the seconds since 1970, that share is about 0.2 ms.

    Examples
    --------
    >>> f"{clock_rounding([1.7e9, 1.8e9]):.1e}"
    '4.8e-07'
    """
    readings = np.asarray(timestamps, dtype=np.float64)
    return 2 * float(np.spacing(max(readings.max(initial=0.0), -readings.min(initial=0.0))))


def just_under(durations: Any, timestamps: ArrayLike) -> Any:
    """Shorten durations by their rounding, so that one that ends at a reading of this clock has passed by then.

    Examples
    --------
    >>> 0.1 + 0.2 <= 0.3, 0.1 + just_under(0.2, [0.1, 0.3]) <= 0.3
    (False, True)
    """
    return durations * (1 - SAME_TIME) - clock_rounding(timestamps)
