"""Delayed hits: requests for an object that is still being fetched."""

from dataclasses import dataclass

import numpy as np
lazy import pandas as pd

from .._base import check as _check
from .._base.same_time import just_under
from ..display import Shown, format_share, format_time
from ..errors import InputError
from ._kernels import copies
from .replay import CacheResult


@dataclass(frozen=True)
class DelayedHits(Shown):
    """The requests that wait for a fetch in progress, and their waiting time.

    Attributes
    ----------
    requests, hits, delayed, fetches : int
        Total requests, requests served immediately, requests that wait for a fetch in progress, and requests that start
        a fetch.
    fetch_time : float
        Duration of a fetch in seconds.
    mean_wait : float
        Time spent waiting for the origin in seconds, averaged over all requests.
    """

    requests: int
    hits: int
    delayed: int
    fetches: int
    fetch_time: float
    mean_wait: float

    @property
    def true_hit_ratio(self) -> float:
        """Fraction of requests that are served immediately."""
        return self.hits / self.requests

    @property
    def origin_requests_without_collapsing(self) -> int:
        """Number of origin requests if concurrent requests for the same object were not coalesced."""
        return self.fetches + self.delayed

    @property
    def title(self) -> str:
        """One-line summary."""
        hits_text = format_share(self.true_hit_ratio)
        delayed_share = format_share(self.delayed / self.requests)
        waits_text = f"{delayed_share} delayed hits, mean wait {format_time(self.mean_wait)}"
        return f"Fetch time {format_time(self.fetch_time)}: {hits_text} immediate hits, {waits_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return the result as a one-row table.

        The columns ``requests``, ``hits``, ``delayed``, ``fetches`` and ``origin_requests_without_collapsing`` count
        requests. ``mean_wait`` is in seconds.
        """
        columns = ("requests", "hits", "delayed", "fetches", "origin_requests_without_collapsing", "mean_wait")
        return pd.DataFrame([{name: getattr(self, name) for name in columns}])


def delayed_hits(result: CacheResult, fetch_time: float) -> DelayedHits:
    """Count the hits of a replay that arrive while their object is still being fetched.

    Parameters
    ----------
    result : CacheResult
        The result of `simulate` for a trace with timestamps. Its warm-up is not counted.
    fetch_time : float or duration
        Seconds from a miss until the object is in the cache.

    Returns
    -------
    DelayedHits
        `delayed` counts the requests that wait for a fetch in progress. `true_hit_ratio` is the fraction of requests
        that do not wait, and `mean_wait` is in seconds.

    Notes
    -----
    The eviction policy is assumed to insert the object when it is requested, not when it arrives.

    Examples
    --------
    >>> from scalemodel.cache import Trace, simulate
    >>> delays = delayed_hits(simulate(Trace([1, 1, 1], times=[0, 0.004, 0.02]), "lru", 1), 0.01)
    >>> delays.fetches, delays.delayed, delays.hits, round(delays.mean_wait, 6)
    (1, 1, 1, 0.005333)

    References
    ----------
    - N. Atre et al., "Caching with delayed hits", SIGCOMM 2020.
    """
    trace = result.trace
    if trace.times is None:
        raise InputError("delayed_hits needs a trace with timestamps")
    fetch_time = _check.duration(fetch_time, "fetch_time", may_be_zero=False)
    rows = slice(None) if trace._counted is None else trace._counted
    hit = result.hit[rows]
    warmup = len(hit) - result.requests
    outcomes = np.empty(len(hit), np.uint8)
    rounding = fetch_time - just_under(fetch_time, trace.times)
    total_wait = copies.delayed(
        trace.ids[rows], trace.times[rows], fetch_time, rounding, trace.objects, warmup, hit, outcomes
    )
    fetches, hits, delayed = (int(count) for count in np.bincount(outcomes[warmup:], minlength=3))
    mean_wait = (total_wait + fetches * fetch_time) / result.requests
    return DelayedHits(
        requests=result.requests,
        hits=hits,
        delayed=delayed,
        fetches=fetches,
        fetch_time=fetch_time,
        mean_wait=float(mean_wait),
    )
