"""The failures that timed out. They belong to the latencies, although other failures do not."""

import numpy as np
lazy import scipy

from .._base.arrays import Bools, Floats
from ..units import us
from .measurement import Measurement
from .saturation import MIN_SLOWDOWN

TAIL_PERCENTILES = (0.95, 0.99)
"""A timeout exceeds the second of these percentiles of the successes. Between them, failures are ordinary errors."""

MAX_CHANCE = 0.001
"""Slow failures are timeouts if ordinary errors would be slow that often with at most this probability."""

UNLOGGED_TIME = us
"""The lower bound that a reader gives a timeout whose log has no time."""

DEFAULT_TIMEOUT = 60.0
"""Seconds. It is the default of k6, the only tool that logs timeouts without a time."""


def with_timeouts(requests: Measurement) -> Measurement:
    """Return the successes, and the failures that timed out. The latency of a timeout has no upper bound.

    Few logs name the cause of a failure. But ordinary errors are as quick as the successes, or quicker, so timeouts
    show as an excess of slow failures. A report's failures have no latencies of their own.

    A reader marks a known timeout by a latency without an upper bound. Its logged time may be only a part of the wait,
    so it gets that of the longest timeout or success. If no such timeout has a time, the tool's default applies,
    unless the log shows that they waited less.
    """
    if requests.ok.all():
        return requests
    if requests._runs:
        return requests._where(requests.ok)
    low = requests.low
    is_marked = ~requests.ok & (low > 0) & np.isinf(requests.high)
    is_timeout = is_marked | _timeouts(low, requests.count * ~is_marked, requests.ok)
    if not is_timeout.any():
        return requests._where(requests.ok)
    longest = low[is_marked | requests.ok].max()
    if low[is_marked].max(initial=0.0) <= UNLOGGED_TIME:
        longest = max(longest, np.fmin(DEFAULT_TIMEOUT, requests._max_timeout))
    low = np.where(is_marked, longest, low)
    sample = requests._where(requests.ok | is_timeout)
    rows = sample.rows()._replace(low=low[requests.ok | is_timeout], high=np.where(sample.ok, sample.high, np.inf))
    return Measurement.of([rows], sample)


def _timeouts(latency: Floats, count: Floats, ok: Bools) -> Bools:
    """Return the slowest failures, as many as exceed the share of failures among slightly quicker requests."""
    order = np.flatnonzero(ok)[np.argsort(latency[ok], kind="stable")]
    ranks = np.cumsum(count[order])
    median, p95, p99 = latency[order[np.searchsorted(ranks, ranks[-1] * np.array([0.5, *TAIL_PERCENTILES]))]]
    is_slow = latency > max(p99, MIN_SLOWDOWN * median)
    is_usual = (latency >= p95) & ~is_slow
    slow_failures, usual_failures, slow_successes, usual_successes = (
        float(count[speed & outcome].sum()) for outcome in (~ok, ok) for speed in (is_slow, is_usual)
    )
    slow_share = (slow_successes + 1) / (slow_successes + usual_successes + 1)
    if not slow_failures or scipy.special.betainc(slow_failures, usual_failures + 1, slow_share) > MAX_CHANCE:
        return np.zeros_like(ok)
    excess = slow_failures - usual_failures * slow_successes / usual_successes
    slowest_first = np.flatnonzero(is_slow & ~ok)[np.argsort(-latency[is_slow & ~ok], kind="stable")]
    is_timeout = np.zeros_like(ok)
    is_timeout[slowest_first] = np.cumsum(count[slowest_first]) - count[slowest_first] / 2 < excess
    return is_timeout
