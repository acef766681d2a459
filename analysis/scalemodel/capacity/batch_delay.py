"""The batching delay of a request, as a latency with a closed form."""

from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
lazy import scipy

from .._base.arrays import Floats
from ..display import format_time
from ..latency import Latency


@dataclass(frozen=True)
class BatchDelay(Latency):
    """The time that a request waits until its batch is sent; see `scalemodel.capacity.Batching`.

    Requests arrive as a Poisson process. A batch is sent when it has `size` requests (two or more), or when its first
    request has waited `linger` seconds. The request that fills a batch does not wait, and the first request of an
    unfilled batch waits `linger`. For all others, the density at t is proportional to the probability of fewer than
    ``size - 1`` arrivals in t seconds.
    """

    rate: float
    size: int
    linger: float

    @property
    def description(self) -> str:
        """The distribution in a few words."""
        return f"delay in batches of up to {self.size}, linger {format_time(self.linger)}"

    @property
    def timed_out(self) -> float:
        """The share of batches that are sent because the linger time expired."""
        return float(self._p_unfilled(self._mean_arrivals))

    @cached_property
    def mean_size(self) -> float:
        """Mean number of requests in a batch."""
        return 1 + self._power_integral(0)

    @property
    def _mean_arrivals(self) -> float:
        """The mean number of arrivals within the linger time."""
        return self.rate * self.linger

    def _p_unfilled(self, arrivals: Floats | float) -> Floats:
        """Return the probability that the arrivals do not fill a batch, given their mean number."""
        return scipy.special.gammaincc(self.size - 1, arrivals)

    def _power_integral(self, k: int, arrivals: Any = None) -> Any:
        """Return the integral of ``x**k`` times `_p_unfilled` from 0 to `arrivals`, by parts."""
        x = self._mean_arrivals if arrivals is None else arrivals
        free_slots = self.size - 1
        full_batch_term = scipy.special.poch(free_slots, k + 1) * scipy.special.gammainc(free_slots + k + 1, x)
        return (x ** (k + 1) * self._p_unfilled(x) + full_batch_term) / (k + 1)

    def _tail_integral(self, x: Floats) -> Floats:
        """Return the integral of `_p_unfilled` from x to the end, without cancellation if most batches fill."""
        if self._mean_arrivals < self.size:
            return self._power_integral(0) - self._power_integral(0, x)
        free_slots = self.size - 1

        def integral_beyond(x: Floats) -> Floats:
            return free_slots * self._p_unfilled(x) - x * scipy.special.gammaincc(free_slots - 1, np.maximum(x, 1e-300))

        return integral_beyond(x) - integral_beyond(np.array(self._mean_arrivals))

    def _tails(self, t: Floats, left: bool = False) -> tuple[Floats, Floats]:
        x = self.rate * np.clip(t, 0, self.linger)
        p_above = (self._tail_integral(x) + self.timed_out) / self.mean_size
        p_below = (self._power_integral(0, x) + 1 - self.timed_out) / self.mean_size
        is_before, is_after = (t <= 0, t > self.linger) if left else (t < 0, t >= self.linger)
        return np.where(is_before, 0.0, np.where(is_after, 1.0, p_below)), np.where(
            is_before, 1.0, np.where(is_after, 0.0, p_above)
        )

    def _pdf(self, t: Floats) -> Floats:
        inside = (t >= 0) & (t <= self.linger)
        return np.where(inside, self.rate / self.mean_size * self._p_unfilled(self.rate * np.maximum(t, 0)), 0.0)

    @cached_property
    def _knots(self) -> Floats:
        return np.array([0.0, self.linger])

    @property
    def _jumps(self) -> Floats:
        return self._knots

    @property
    def _spread(self) -> float:
        return min(self.linger, self.size / self.rate)

    @cached_property
    def _moments(self) -> tuple[float, float]:
        mean, mean_square = (
            (self._power_integral(k) / self.rate**k + self.linger**k * self.timed_out) / self.mean_size for k in (1, 2)
        )
        return float(mean), float(mean_square - mean**2)
