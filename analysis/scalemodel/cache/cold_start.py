"""Load on the origin while a cold cache warms up."""

import math
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import ArrayLike, NDArray
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from .._base.special import bisected
from ..display import PALETTE, Shown, axes, format_count, format_share, format_time
from ..errors import InputError
from ..workload.popularity import PopularityLike
from .che_model import che
from .unused_columns import popularity_for_formula

MAX_SECONDS = 1e15
"""The time at which the search for the end of a warm-up stops."""


@dataclass(frozen=True, eq=False, repr=False)
class WarmUp(Shown):
    """Hit ratio and origin load while a cache refills after losing some or all of its contents.

    Attributes
    ----------
    rate : float
        Requests per second.
    size : float
        Cache size in objects.
    lost : float
        Fraction of the contents lost: 1 after a restart, or the fraction of keys moved after resharding.
    steady_hit_ratio : float
        Hit ratio of the warm cache.
    fill_time : float
        Seconds until the cache is full again, or ``inf`` if all objects fit.
    capacity : float
        Misses per second that the origin can serve.
    counts, probabilities, hits : float64[groups]
        For each group of equally popular objects: their number, the popularity of one, and its warm hit ratio.
    fetch_time : float
        Seconds from the first miss of an object until it is cached. Its requests miss until then. `warm_up` sets it to
        0.
    """

    rate: float
    size: float
    lost: float
    steady_hit_ratio: float
    fill_time: float
    capacity: float
    counts: NDArray
    probabilities: Floats
    hits: Floats
    fetch_time: float = 0.0

    def hit_ratio(self, t: ArrayLike) -> Any:
        """Return the expected hit ratio t seconds after the loss.

        Parameters
        ----------
        t : float, duration, or array or Series of them
            Seconds since the loss, 0 or more. Several times give an array of hit ratios.
        """
        times = _check.seconds(t, "t")
        if not (times >= 0).all():
            raise InputError(f"t must be 0 or more seconds (got {_check.quoted(t)})")
        cold_hit_ratio = self._refilled_hit_ratio(np.clip(times - self.fetch_time, 0.0, self.fill_time))
        return ((1 - self.lost) * self.steady_hit_ratio + self.lost * cold_hit_ratio)[()]

    def _refilled_hit_ratio(self, filling_times: Floats) -> Any:
        """Return the hit ratio of the lost part after it has been filling for some seconds."""
        p_requested = -np.expm1(-np.multiply.outer(filling_times, self.rate * self.probabilities))
        return np.minimum(p_requested, self.hits) @ (self.counts * self.probabilities)

    def time_to(self, share: float = 0.9) -> float:
        """Return the seconds until the hit ratio reaches this fraction of its steady-state value.

        Parameters
        ----------
        share : float
            Fraction of `steady_hit_ratio`, from 0 to 1. It is not the hit ratio itself.
        """
        time = self._time_to_hit_ratio(_check.share(share, "share") * self.steady_hit_ratio)
        return min(time, self.fetch_time + self.fill_time)  # rounding can keep a full cache just below its steady hits

    @cached_property
    def overloaded_for(self) -> float:
        """Seconds until the origin has served the queue of misses, if no request times out.

        This is a lower bound, because an overloaded origin fills the cache more slowly. It is ``inf`` if the misses of
        the warm cache already overload the origin.
        """
        start = self._queue_grows_for
        if not 0 < start < math.inf:
            return start
        backlog = self.longest_wait
        while start < MAX_SECONDS:
            times = np.linspace(start, 2 * start, 200)
            spare_shares = 1 - self.rate * (1 - self.hit_ratio((times[:-1] + times[1:]) / 2)) / self.capacity
            served = np.append(0.0, np.cumsum(spare_shares * np.diff(times)))
            if served[-1] >= backlog:
                return float(np.interp(backlog, served, times))
            backlog -= served[-1]
            start *= 2
        return math.inf

    @cached_property
    def _queue_grows_for(self) -> float:
        """Seconds until the misses fall to the capacity of the origin."""
        needed_hit_ratio = 1 - self.capacity / self.rate
        return (
            math.inf
            if needed_hit_ratio >= self.steady_hit_ratio * (1 - 1e-9)
            else self._time_to_hit_ratio(needed_hit_ratio)
        )

    @property
    def longest_wait(self) -> float:
        """Longest queueing delay at the origin in seconds, if no request times out. 0 without overload."""
        peak_time = self._queue_grows_for
        if not 0 < peak_time < math.inf:
            return peak_time
        filling_time = max(peak_time - self.fetch_time, peak_time * 1e-12)
        times = np.append(0.0, self.fetch_time + np.geomspace(filling_time * 1e-6, filling_time, 2000))
        backlog_growth = self.rate * (1 - self.hit_ratio(times)) / self.capacity - 1
        return float(np.trapezoid(backlog_growth, times))

    @property
    def most_lost(self) -> float:
        """Largest fraction of the contents that can be lost without overloading the origin."""
        if self.capacity >= self.rate:
            return 1.0
        return max(0.0, 1 - (1 - self.capacity / self.rate) / self.steady_hit_ratio)

    def _time_to_hit_ratio(self, hit_ratio: float) -> float:
        """Return the seconds until the hit ratio reaches a value."""
        high = 1.0
        while self.hit_ratio(high) < hit_ratio and high < MAX_SECONDS:
            high *= 2
        _, high = bisected(lambda seconds: self.hit_ratio(seconds) < hit_ratio, 0.0, high, steps=100)
        return 0.0 if self.hit_ratio(0.0) >= hit_ratio else high

    @property
    def peak_origin_factor(self) -> float:
        """Origin load just after the loss, divided by the steady load. ``inf`` if all objects fit in the cache."""
        extra_misses = self.lost * self.steady_hit_ratio
        if not extra_misses:
            return 1.0
        return 1 + extra_misses / self._steady_miss_ratio if self._steady_miss_ratio else math.inf

    @property
    def _steady_miss_ratio(self) -> float:
        """Fraction of requests that miss when the cache is full again."""
        return 0.0 if self.fill_time == math.inf else max(1 - self.steady_hit_ratio, 0.0)

    @property
    def title(self) -> str:
        """One-line summary."""
        loss_text = f"{format_share(self.lost)} of the cache lost"
        if self.overloaded_for > 0:
            return f"{loss_text}: the origin is overloaded {self._overload_duration_text}"
        steady_load = self.rate * self._steady_miss_ratio
        peak_load = self.rate * (1 - self.hit_ratio(0.0))
        load_text = f"origin load jumps from {format_count(steady_load)} to {format_count(peak_load)} requests/s"
        recovery_time = self.time_to(0.9)
        recovery_text = (
            f"reaches 90% of normal after {format_time(recovery_time)}"
            if recovery_time
            else "stays above 90% of normal"
        )
        return f"{loss_text}: {load_text}; the hit ratio {recovery_text}"

    @property
    def _overload_duration_text(self) -> str:
        return "indefinitely" if self.overloaded_for == math.inf else f"for at least {format_time(self.overloaded_for)}"

    def to_frame(self) -> pd.DataFrame:
        """Return the hit ratio and the load on the origin over time.

        The columns are ``time_s`` (since the loss), ``hit_ratio`` and ``origin_rate`` (misses per second). The rows end
        when the hit ratio reaches 99% of its steady value.
        """
        end = self.time_to(0.99)
        times = np.append(0.0, np.geomspace(end / 1000, end, 11)) if end > 0 else np.zeros(1)
        ratio = self.hit_ratio(times)
        return pd.DataFrame({"time_s": times, "hit_ratio": ratio, "origin_rate": self.rate * (1 - ratio)})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the origin load over time, and shade the part that exceeds the origin's capacity.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        overload_time = self.overloaded_for if 0 < self.overloaded_for < math.inf else 1.0
        start, end = min(overload_time / 30, 1e-3), max(self.time_to(0.99), 4 * overload_time)
        times = np.geomspace(start, end, 400)  # the hottest objects return in milliseconds, the rest in minutes
        misses = self.rate * (1 - self.hit_ratio(times))
        ax.plot(times, misses, label="misses")
        ax.axhline(self.rate * (1 - self.steady_hit_ratio), color="0.4", linewidth=1, linestyle=":", label="warm cache")
        if self.capacity < math.inf:
            ax.axhline(self.capacity, color="black", linewidth=1.2, linestyle="-", label="origin capacity")
            is_overloaded = misses > self.capacity
            ax.fill_between(times, self.capacity, misses, where=is_overloaded, color=PALETTE[3], alpha=0.3, linewidth=0)
        ax.set(xlabel="time after the loss (s)", ylabel="origin load (requests/s)", ylim=(0, None), xlim=(start, end))
        ax.set_xscale("log")
        ax.xaxis.set_major_formatter("{x:g}")
        ax.set_title(f"Warm-up after losing {format_share(self.lost)} of the cache")
        ax.yaxis.set_major_formatter(lambda rate, _: format_count(rate))
        ax.legend()
        return ax


def warm_up(
    popularity: PopularityLike, rate: float, size: float, lost: float = 1.0, capacity: float = math.inf
) -> WarmUp:
    """Compute how an LRU cache warms up after a restart, a node failure or resharding.

    The model ignores the order of a trace's requests. To see a trace fill an empty cache, use `simulate` with `window`.

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
    rate : float
        Requests per second, a Poisson process.
    size : float
        Cache size in objects.
    lost : float
        Fraction of the contents lost, from 0 to 1: all after a restart, or 0.25 if one of four nodes is replaced.
    capacity : float
        Misses per second that the origin can serve. By default, the origin is never overloaded.

    Returns
    -------
    WarmUp
        ``time_to(0.9)`` is the seconds until the hit ratio reaches 90% of `steady_hit_ratio`. `peak_origin_factor` is
        the origin's load just after the loss, as a multiple of its steady load. With a `capacity`, `overloaded_for` is
        the length of the overload in seconds.

    Notes
    -----
    The cache is full after Che's characteristic time. Until then, it holds every object requested since the loss, so an
    object of popularity p is cached with probability 1 - e^-(rate p t).

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> cold = warm_up(Zipf(10**6, 1.0), rate=10_000, size=100_000)
    >>> round(cold.steady_hit_ratio, 3), round(cold.peak_origin_factor, 2), round(cold.time_to(0.9), 1)
    (0.779, 4.53, 11.1)

    If the origin can serve half of the requests, only about a third of the cache can be restarted at once:

    >>> cold = warm_up(Zipf(10**6, 1.0), rate=10_000, size=100_000, capacity=5000)
    >>> print(cold.title)
    100% of the cache lost: the origin is overloaded for at least 1.6 s
    >>> round(cold.most_lost, 2)
    0.36
    """
    popularity = popularity_for_formula(popularity)
    rate = _check.positive(rate, "rate", " of requests per second")
    lost = _check.share(lost, "lost")
    if capacity != math.inf:
        capacity = _check.positive(capacity, "capacity", " of misses per second, or inf")
    model = che(popularity, size)
    fill_time = model.characteristic_time / rate
    return WarmUp(
        rate=rate,
        size=size,
        lost=lost,
        steady_hit_ratio=model.hit_ratio,
        fill_time=fill_time,
        capacity=capacity,
        counts=model.counts,
        probabilities=model.probabilities,
        hits=model.hits,
    )
