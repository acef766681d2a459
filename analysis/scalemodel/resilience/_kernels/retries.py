"""Retry backoff and retry budgets."""

from typing import NamedTuple

import numpy as np

from scalemodel._base.jit import bare

AT_ONCE, FIXED, EXPONENTIAL, FULL, EQUAL, DECORRELATED = range(6)

SLICES = 10
"""The number of slices in a budget's window. Each slice expires as a whole."""


class Budget(NamedTuple):
    """The income of a retry budget, in units of one retry."""

    size: float
    """The maximum balance, or infinity without a budget."""
    request: float
    success: float
    """Earned by a success at the first attempt."""
    late_success: float
    """Earned by a success after a retry."""
    reserve: float
    """The reserve that is always available."""
    window: float
    """The seconds until deposits and withdrawals expire, or infinity."""


@bare
def pause_before_retry(rules, retry, before, share):
    """Return the backoff in seconds before a retry, counted from 0. `before` is the previous backoff."""
    kind, base, cap = rules.pause, rules.base, rules.cap
    if kind == AT_ONCE:
        return 0.0
    if kind == DECORRELATED:
        return min(cap, base + share * (3 * before - base))
    ceiling = base if kind == FIXED else min(cap, base * 2.0**retry)
    if kind == FULL:
        return share * ceiling
    return 0.5 * (1 + share) * ceiling if kind == EQUAL else ceiling


@bare
def earn(budget, saved, now, amount):
    """Add to the balance, or withdraw from it if it stays non-negative. Return whether the balance was changed.

    The last item of ``saved`` is the number of the current slice, and the others are the totals of the recent slices.
    """
    if budget.size == np.inf:
        return True
    at = 0
    if budget.window < np.inf:
        current = np.int64(now * SLICES / budget.window)
        for old in range(max(np.int64(saved[SLICES]), current - SLICES) + 1, current + 1):
            saved[old % SLICES] = 0.0
        saved[SLICES] = current
        at = current % SLICES
    total = budget.reserve
    for i in range(SLICES):
        total += saved[i]
    if amount < 0 and total + amount < -1e-9:  # five times 0.2 is a retry
        return False
    saved[at] += min(amount, budget.size - total)
    return True
