"""Batching: the effect of batch size and linger time on load and latency.

Work that a client need not wait for can be done later and in batches. A shop that calls three services per order can
call them in sequence, call them in parallel, or defer the email:

>>> from scalemodel.latency import LogNormal, slowest
>>> from scalemodel.units import ms
>>> stock, payment, mail = LogNormal(5 * ms, 0.5), LogNormal(20 * ms, 0.5), LogNormal(50 * ms, 0.8)
>>> ways = [stock + payment + mail, slowest([stock, payment, mail]), slowest([stock, payment])]
>>> [f"{1e3 * way.quantile(0.99):.0f} ms" for way in ways]
['351 ms', '322 ms', '64 ms']

Deferring has a cost: emails now wait in a queue, and are lost if the queue's node fails. Little's law gives their
number, and batching keeps the sender's load low:

>>> mails = Batching(rate=1000, size=100, linger=50 * ms, per_batch=20 * ms, per_request=0.2 * ms)
>>> print(mails.title)
Batches of 51 requests: p99 80 ms, utilisation 59%
>>> f"{mails.rate * mails.response.mean():.0f} mails are on their way"
'56 mails are on their way'
"""

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property

import numpy as np
lazy import pandas as pd
lazy import scipy
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from .._base.special import bisected
from ..display import Shown, format_count, format_share, format_time
from ..errors import InputError
from ..latency import Constant, Exponential, Latency, Mixture
from .batch_delay import BatchDelay

MAX_BATCH_SIZE = 100_000
_LINGER_GRID_SIZE = 16  # linger times that are tried before bisecting between two of them


@dataclass(frozen=True)
class Batching(Shown):
    """Requests that are served in batches, one batch at a time.

    Parameters
    ----------
    rate : float
        Requests per second, with Poisson arrivals.
    size : int
        The maximum batch size. A full batch is sent immediately.
    linger : float
        Seconds after its first request at which a batch is sent even if it is not full.
    per_batch, per_request : float
        Seconds of work for each batch, and for each request in it.

    Examples
    --------
    >>> batches = Batching(rate=1000, size=16, linger=0.005, per_batch=0.003, per_request=0.0001)
    >>> print(batches.title)
    Batches of 6 requests: p99 9 ms, utilisation 60%
    >>> f"{1e3 * batches.delay.mean():.3f} ms until the batch leaves, up to {batches.capacity:.0f} requests/s"
    '2.916 ms until the batch leaves, up to 3353 requests/s'
    """

    rate: float
    size: int
    linger: float
    per_batch: float = 0.0
    per_request: float = 0.0

    def __post_init__(self) -> None:
        _check.positive(self.rate, "rate", " of requests per second")
        object.__setattr__(self, "size", _check.whole(self.size, "size", 1, MAX_BATCH_SIZE))
        for name in ("linger", "per_batch", "per_request"):
            _check.duration_field(self, name, name)

    @cached_property
    def sizes(self) -> Floats:
        """The share of the batches that have 1, 2, … requests, ``float64[size]``."""
        shares = scipy.stats.poisson.pmf(np.arange(self.size), self.rate * self.linger)
        shares[-1] = scipy.stats.poisson.sf(self.size - 2, self.rate * self.linger)
        return shares

    @property
    def mean_size(self) -> float:
        """The mean number of requests in a batch."""
        return float(self.sizes @ np.arange(1, self.size + 1))

    @property
    def utilisation(self) -> float:
        """The fraction of time spent serving batches. At 1 or more, the queue grows without bound."""
        return self.rate * (self.per_batch / self.mean_size + self.per_request)

    @property
    def capacity(self) -> float:
        """Requests per second at which the utilisation is 1."""
        min_work_per_request = self.per_batch / self.size + self.per_request
        max_work_per_request = self.per_batch + self.per_request
        if not min_work_per_request < max_work_per_request:
            return 1 / max_work_per_request if max_work_per_request else math.inf
        return scipy.optimize.brentq(
            lambda rate: replace(self, rate=rate).utilisation - 1,
            0.99 / max_work_per_request,
            1.01 / min_work_per_request,
        )

    @property
    def delay(self) -> Latency:
        """The time that a request waits until its batch is sent."""
        return BatchDelay(self.rate, self.size, self.linger) if self.size > 1 and self.linger else Constant(0.0)

    @property
    def waiting(self) -> Latency:
        """The time that a batch then waits for earlier batches.

        The probability of waiting equals the utilisation, and the tail decays at the same rate as the exact
        distribution (Cramér).

        Raises
        ------
        InputError
            If the utilisation is 1 or more.
        """
        if self.utilisation >= 1:
            load_text = f"the load is {self.rate:g} requests/s and the batch capacity is {self.capacity:g}"
            raise InputError(f"{load_text}, so the queue grows without bound: allow larger batches or a longer linger")
        if not self.utilisation:
            return Constant(0.0)
        work = self._work
        free_slots = self.size - 1
        with np.errstate(divide="ignore"):
            log_shares = np.log(self.sizes[:-1])

        def log_mgf(decay: float) -> float:
            """Return the logarithm of the mean of ``exp(decay * (work - time between two batches))``."""
            log_gap_transform = math.log(self.rate / (self.rate + decay))
            with np.errstate(divide="ignore"):
                log_full_batch = (
                    np.log(scipy.stats.poisson.sf(free_slots - 1, (self.rate + decay) * self.linger))
                    + free_slots * log_gap_transform
                )
            log_partial_batches = log_shares - decay * self.linger
            return log_gap_transform + float(
                scipy.special.logsumexp(np.append(log_partial_batches, log_full_batch) + decay * work)
            )

        high = 1 / work[-1]
        while log_mgf(high) <= 0:
            high *= 2
        tail = Exponential(1 / scipy.optimize.brentq(log_mgf, 1e-9 * high, high))
        return Mixture([Constant(0.0), tail], weights=[1 - self.utilisation, self.utilisation])

    @property
    def _work(self) -> Floats:
        """Seconds of work for a batch of 1, 2, … requests."""
        return self.per_batch + self.per_request * np.arange(1, self.size + 1, dtype=np.float64)

    @property
    def service(self) -> float:
        """The mean service time in seconds of a request's batch, weighted by batch size."""
        request_weights = self.sizes * np.arange(1, self.size + 1)
        return float(self._work @ request_weights / request_weights.sum())

    @cached_property
    def response(self) -> Latency:
        """The total response time of a request.

        This is an approximation that treats the parts as independent. Its p99 is within 10% of the simulated one for
        batches of ten requests or more. For smaller batches, it is up to 25% above, and at a low utilisation up to 30%
        below. For batches of one request, `MG1` is exact.
        """
        return self.delay + self.waiting + self.service

    def time_within(self, p: float) -> float:
        """Return the time within which a share `p` of requests completes; ``inf`` if the server is overloaded."""
        return self.response.quantile(p) if self.utilisation < 1 else math.inf

    @property
    def title(self) -> str:
        """The verdict in one line."""
        size_text = f"Batches of {self.mean_size:.3g} requests"
        if self.utilisation >= 1:
            return f"{size_text}: overloaded, the capacity is {format_count(self.capacity)} requests/s"
        p99 = format_time(self.response.quantile(0.99))
        return f"{size_text}: p99 {p99}, utilisation {format_share(self.utilisation)}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row; times are infinite if the server is overloaded."""
        row = {"linger_ms": 1e3 * self.linger, "mean_size": self.mean_size, "utilisation": self.utilisation}
        return pd.DataFrame([row | {"mean_delay_ms": 1e3 * self.delay.mean(), "p99_ms": 1e3 * self.time_within(0.99)}])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the tails of the batching delay and of the total response time."""
        return self.response.plot(self.delay.plot(ax, "batching delay"), "total")


@dataclass(frozen=True)
class LingerChoice(Shown):
    """Several linger times and the best one for a latency target, as returned by `best_linger`.

    Attributes
    ----------
    best : Batching
        The batching with the longest linger that meets the target, or the fastest one if none does.
    promise, p : float
        The target: a share `p` of requests must complete within `promise` seconds.
    tried : tuple of Batching
        The candidates, in order of increasing linger.
    """

    best: Batching
    promise: float
    p: float
    tried: tuple[Batching, ...]

    @property
    def kept(self) -> bool:
        """Whether the target is met."""
        return self.best.time_within(self.p) <= self.promise

    @property
    def title(self) -> str:
        """The decision in one line."""
        linger = format_time(self.best.linger)
        target = f"p{100 * self.p:g} {format_time(self.promise)}"
        if self.best.utilisation >= 1:
            return f"Overloaded with any linger: the capacity is {format_count(self.best.capacity)} requests/s"
        if not self.kept:
            return f"No linger meets {target}: {linger} gives {format_time(self.best.time_within(self.p))}"
        return f"Linger {linger}: {target} is met at a utilisation of {format_share(self.best.utilisation)}"

    def to_frame(self) -> pd.DataFrame:
        """Return a row per linger."""
        frame = pd.concat([batching.to_frame() for batching in self.tried], ignore_index=True)
        times = np.array([batching.time_within(self.p) for batching in self.tried])
        columns = {f"p{100 * self.p:g}_ms": 1e3 * times, "kept": times <= self.promise}
        return frame.drop(columns="p99_ms").assign(**columns)


def best_linger(batching: Batching, promise: float, p: float = 0.99) -> LingerChoice:
    """Return the longest linger that meets a latency target, which gives the largest batches and the least work.

    Parameters
    ----------
    batching : Batching
        The rate, batch size and work per batch. Its own linger is ignored.
    promise : float
        The target: a share `p` of requests must complete within this many seconds.

    Examples
    --------
    >>> batches = Batching(rate=1000, size=100, linger=0, per_batch=0.005, per_request=0.0001)
    >>> print(best_linger(batches, promise=0.025).title)
    Linger 18 ms: p99 25 ms is met at a utilisation of 36%
    """
    target = _check.duration(promise, "promise", may_be_zero=False)
    _check.share(p, "p", ends=False)
    if not batching.per_batch:
        raise InputError("per_batch is 0, so larger batches save nothing: do not linger, or set per_batch")

    def latency_at(linger: float) -> float:
        return replace(batching, linger=float(linger)).time_within(p)

    lingers = target * np.linspace(0, 1, _LINGER_GRID_SIZE)
    feasible_lingers = [linger for linger in lingers if latency_at(linger) <= target]
    chosen_linger = feasible_lingers[-1] if feasible_lingers else _fastest_linger(latency_at, target)
    if chosen_linger < target and latency_at(chosen_linger) <= target:
        too_long_linger = lingers[lingers > chosen_linger].min()
        chosen_linger, _ = bisected(
            lambda linger: latency_at(linger) <= target, chosen_linger, too_long_linger, rtol=1e-3
        )
    candidates = tuple(replace(batching, linger=float(linger)) for linger in np.union1d(lingers, chosen_linger))
    return LingerChoice(best=replace(batching, linger=float(chosen_linger)), promise=target, p=p, tried=candidates)


def _fastest_linger(latency_at: Callable[[float], float], target: float) -> float:
    """Return the linger with the lowest latency. A shorter one causes queueing, and a longer one adds delay."""
    lingers = target * np.geomspace(0.1, 100, 2 * _LINGER_GRID_SIZE)
    times = [latency_at(linger) for linger in lingers]
    best_index = int(np.argmin(times))
    if times[best_index] == math.inf:
        return lingers[-1]
    bracket = lingers[max(best_index - 1, 0)], lingers[min(best_index + 1, len(lingers) - 1)]
    return scipy.optimize.minimize_scalar(latency_at, bounds=bracket, options={"xatol": 1e-3 * lingers[best_index]}).x
