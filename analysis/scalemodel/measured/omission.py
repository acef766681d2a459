"""Coordinated omission: while a user waits for a slow response, the requests it would have sent are not measured."""

import math
from dataclasses import dataclass
from functools import cached_property

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import places_in_groups
from ..display import Shown, axes, format_share, format_time
from ..errors import InputError
from .measurement import DEFAULT_PERCENTILES, Measurement
from .rows import MAX_ROWS, midpoints

MAX_GROUPS = 1000
"""Maximum number of groups for the requests omitted behind a slow one; lower if there are millions of slow ones."""


@dataclass(frozen=True, eq=False)
class CoordinatedOmission(Shown):
    """A measurement with and without the correction, as returned by `coordinated_omission`.

    Attributes
    ----------
    raw, corrected : Measurement
        The original measurement, and the measurement with the omitted requests added.
    interval : float
        Seconds between two requests of a user that is not delayed by slow responses.
    """

    raw: Measurement
    corrected: Measurement
    interval: float

    @cached_property
    def omitted(self) -> float:
        """The share of requests that were omitted."""
        return 1 - self.raw.requests / max(self.corrected.requests, self.raw.requests)

    @property
    def title(self) -> str:
        """The share of omitted requests in one line."""
        if self.raw.corrected:
            return "No correction needed: the load test has already corrected for coordinated omission"
        share = format_share(self.omitted)
        return f"{share} of requests were omitted while users waited (one request every {format_time(self.interval)})"

    def to_frame(self) -> pd.DataFrame:
        """Return for each percentile the range as measured, and as corrected, in seconds."""
        bounds = [[*self.raw.percentile(p), *self.corrected.percentile(p)] for p in DEFAULT_PERCENTILES]
        table = pd.DataFrame(bounds, columns=["low", "high", "corrected low", "corrected high"])
        table.insert(0, "percentile", [f"p{100 * p:g}" for p in DEFAULT_PERCENTILES])
        return table

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the measured and the corrected tail of the latency."""
        ax = axes(ax)
        for measured in (self.raw, self.corrected):
            measured.plot(ax)
        ax.set_title(self.title)
        ax.legend(ax.lines[-2:], ["measured", "corrected"])
        return ax


def coordinated_omission(measured: Measurement, interval: float | None = None) -> CoordinatedOmission:
    """Correct a load test for coordinated omission.

    Each request that took longer than `interval` is followed by the requests that should have been sent in the
    meantime. As in HdrHistogram, their latencies decrease by one interval each, down to one interval.

    Parameters
    ----------
    measured : Measurement
        A closed-loop test, such as one from Locust, JMeter, ab, hey, or k6 without a constant arrival rate. Results
        from wrk and wrk2 are already corrected and stay unchanged.
    interval : float, optional
        Seconds between two requests of a user. By default, the median latency plus the think time, which is derived
        from the number of users.

    Raises
    ------
    InputError
        If no `interval` is given, and the number of users or the duration is unknown.

    References
    ----------
    G. Tene, "How NOT to Measure Latency", 2013.

    Examples
    --------
    A user sends a request every 10 ms, and the server pauses once for a second:

    >>> test = Measurement([0.001] * 99 + [1.0])
    >>> result = coordinated_omission(test, interval=0.010)
    >>> result.corrected.requests, result.raw.percentile(0.9), result.corrected.percentile(0.9)[0]
    (199, (0.001, 0.001), 0.8)
    """
    request_interval = (
        _default_interval(measured)
        if interval is None
        else _check.positive(interval, "the interval", hint=" of seconds")
    )
    if measured.corrected:
        return CoordinatedOmission(measured, measured, request_interval)
    omitted_counts = np.maximum(np.floor(midpoints(measured.low, measured.high) / request_interval + 1e-9) - 1, 0)
    slow_rows = np.flatnonzero(omitted_counts)
    max_groups = min(max(MAX_ROWS // max(len(slow_rows), 1), 1), MAX_GROUPS)
    group_counts = np.minimum(omitted_counts[slow_rows], max_groups).astype(np.int64)
    row = np.repeat(slow_rows, group_counts)
    group_index = places_in_groups(group_counts)
    group_sizes = np.repeat(omitted_counts[slow_rows] / group_counts, group_counts)  # requests per group
    first_delay = (np.floor(group_index * group_sizes) + 1) * request_interval
    last_delay = np.ceil((group_index + 1) * group_sizes - 1e-9) * request_interval
    slow_requests = measured._where(row).rows()
    omitted = slow_requests._replace(
        low=np.maximum(slow_requests.low - last_delay, 0),
        high=np.maximum(slow_requests.high - first_delay, 0),
        time=slow_requests.time + (0 if measured.step else first_delay),  # all complete with the slow request
        count=slow_requests.count * group_sizes,
        estimate=math.nan,
    )
    blocks = [measured.rows(), omitted] if len(row) else [measured.rows()]
    return CoordinatedOmission(measured, Measurement.of(blocks), request_interval)


def _default_interval(measured: Measurement) -> float:
    """Return the seconds between two requests of a user who gets a typical response time."""
    users = float(np.average(measured.concurrency, weights=measured.count))
    if not (math.isfinite(users) and measured.duration > 0):
        raise InputError("the file does not record the number of users and the duration: give the interval")
    cycle_seconds = users * measured.duration / measured.requests
    return float(measured.law.quantile(0.5)) + max(cycle_seconds - float(measured.law.mean()), 0.0)
