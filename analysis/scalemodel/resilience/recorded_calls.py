"""Replaying recorded calls through a circuit breaker."""

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import Bools, Floats
from ..errors import InputError, InputTypeError
from ._kernels import breakers as kernels
from .breakers import Breaker

STATE_NAMES = ("closed", "open", "half_open")
MAX_TIME = 9e9
"""The latest time in seconds at which a float still resolves microseconds (the year 2255)."""


def replay(calls: Any, breaker: Breaker, overlap: bool = False) -> pd.DataFrame:
    """Return the recorded calls with the breaker's decision for each.

    A rejected call is not made, so the breaker never sees its result. Without `overlap`, the breaker sees each result
    before the next call. This is correct for a single caller, but too early for concurrent callers.

    Parameters
    ----------
    calls : DataFrame or mapping
        One row per call, sorted by time, with the columns `time`, `duration` and `ok`. Times and durations are seconds,
        or dates and time deltas. A time-based window follows whole seconds of `time`. For a load test from
        `measured.read`, use ``test.to_frame().rename(columns={"latency": "duration"}).sort_values("time")``.
    breaker : Resilience4j, Hystrix or Consecutive
        The breaker, which starts with an empty window.
    overlap : bool
        If false, the breaker sees each result before the next call, as if calls took no time. If true, it sees the
        result `duration` later, and other calls are made in the meantime. A result at the same instant as a call is
        processed first.

    Returns
    -------
    DataFrame
        The calls with `permitted`, the `state` after each (``closed``, ``open`` or ``half_open``), `failure_rate` and
        `slow_rate`. As in resilience4j, the rates are single-precision percentages, or -1 if there are too few calls.

    Raises
    ------
    InputError
        If a column is missing, the times run backwards or a duration is negative.

    Examples
    --------
    Four calls per second, which start to fail after half a minute:

    >>> import numpy as np
    >>> from scalemodel.resilience import Resilience4j
    >>> time = np.arange(0, 60, 0.25)
    >>> log = replay({"time": time, "duration": 0.1, "ok": time < 30}, Resilience4j(size=20, wait=10.0))
    >>> log.loc[log.state != "closed", ["time", "permitted", "failure_rate"]].head(2)
          time  permitted  failure_rate
    129  32.25       True          50.0
    130  32.50      False          50.0
    """
    time, duration, ok = call_columns(calls)
    permitted, states, failure_rate, slow_rate = breaker_decisions(time, duration, ok, breaker, overlap)
    table = calls if isinstance(calls, pd.DataFrame) else pd.DataFrame(dict(calls))
    state = pd.Series(STATE_NAMES).array.take(states)
    return table.assign(permitted=permitted, state=state, failure_rate=failure_rate, slow_rate=slow_rate)


def call_columns(calls: Any) -> tuple[Floats, Floats, Bools]:
    """Return the times, durations and successes of recorded calls, in order."""
    if not isinstance(calls, Mapping | pd.DataFrame):
        raise InputTypeError(
            f"the recorded calls must be a table with time, duration and ok (got {_check.quoted(calls)})"
        )
    missing_columns = [name for name in ("time", "duration", "ok") if name not in calls]
    if missing_columns:
        raise InputError(f"the recorded calls have no column {missing_columns[0]!r}: give time, duration and ok")
    arrays = {
        "time": _check.seconds(calls["time"], "the column 'time'", dates=True),
        "duration": _check.seconds(calls["duration"], "the column 'duration'"),
        "ok": _check.floats(calls["ok"], "the column 'ok'"),
    }
    time, duration, ok = (np.array(column) for column in _check.broadcast(**arrays))
    for name, column in (("time", time), ("duration", duration)):
        if column.ndim != 1 or not np.isfinite(column).all():
            raise InputError(f"the column {name!r} must have one finite number for each call")
    if time.size and np.abs(time).max() > MAX_TIME:
        raise InputError(f"the time of a recorded call is {np.abs(time).max():.0f} s: give seconds, not milliseconds")
    if (out_of_order := np.flatnonzero(np.diff(time) < 0)).size:
        i = out_of_order[0]
        raise InputError(f"the recorded calls must be sorted by time (got {time[i]} s before {time[i + 1]} s)")
    if (duration < 0).any():
        raise InputError(f"durations must be 0 or more (got {duration.min()} s)")
    if not np.isin(ok, (0, 1)).all():
        raise InputError(f"the column 'ok' must be True or False for each call (got {ok[~np.isin(ok, (0, 1))][0]})")
    return time, duration, ok == 1


def breaker_decisions(
    time: Floats, duration: Floats, ok: Bools, breaker: Breaker, overlap: bool = False
) -> tuple[NDArray, NDArray, NDArray, NDArray]:
    """Return for each call whether it is permitted, the code of the state after it, and both rates."""
    call_count = time.size
    end_times_us = np.rint(1e6 * (time + duration)) if overlap else time[:0]
    outputs = (
        np.empty(call_count, bool),
        np.empty(call_count, np.int8),
        np.empty(call_count, "f4"),
        np.empty(call_count, "f4"),
    )
    kernels.replay(breaker.fresh_state(), time, duration, ok, np.argsort(end_times_us, kind="stable"), *outputs)
    return outputs
