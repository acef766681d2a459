"""Admission policies, which decide whether a missed object is stored.

These policies depend only on the trace, not on the cache contents, so each yields one yes or no per request. The
exception is TinyLFU, which needs the eviction victim and is implemented as ``wtinylfu`` without a window.
"""

from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .. import streams
from .._base import check as _check
from .._base.arrays import Floats, Ints
from .._base.special import bisected
from ..errors import InputError
from ..workload import Trace

_STREAM_INDEX = 2**41

Mask = NDArray[np.uint8]


class Admission(ABC):
    """A rule that decides whether a missed object is stored.

    Pass one to `simulate` or `miss_ratio_curve` as ``admission=``. For a rule of your own, write a subclass with a
    method `mask`.
    """

    @abstractmethod
    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return ``uint8[requests]``: whether each request may store its object on a miss in a cache of `size`.

        Parameters
        ----------
        trace : Trace
            The requests to decide on.
        size : int
            Cache size in objects or bytes, as passed to `simulate`.
        seed : int
            Seed for a rule that decides at random.
        """


def _request_sizes(trace: Trace, rule: Admission) -> Ints:
    if trace.sizes is None:
        raise InputError(f"{type(rule).__name__} needs a trace with object sizes")
    return trace.sizes


def _uniform_draws(trace: Trace, seed: int) -> Floats:
    return streams.stream(seed, _STREAM_INDEX).random(trace.requests)


@dataclass(frozen=True)
class SizeLimit(Admission):
    """Store only objects that are no larger than `bytes`.

    Parameters
    ----------
    bytes : float
        Size of the largest object that is stored, above 0. The trace must have object sizes.

    Examples
    --------
    >>> trace = Trace([1, 2, 1, 2], sizes=[10, 5000, 10, 5000])
    >>> simulate(trace, "lru", 2).hits, simulate(trace, "lru", 2, admission=SizeLimit(1000)).hits
    (2, 1)
    """

    bytes: float

    def __post_init__(self) -> None:
        _check.positive(self.bytes, "the size limit in bytes")

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return which requests may store their object.

        Parameters
        ----------
        trace : Trace
            The requests to decide on. It must have object sizes.
        size, seed : int
            The cache size and the random seed, which this rule ignores.

        Returns
        -------
        uint8[requests]
            1 if the request may store its object on a miss, and otherwise 0.
        """
        return (_request_sizes(trace, self) <= self.bytes).astype(np.uint8)


@dataclass(frozen=True)
class Probability(Admission):
    """Store a missed object with probability `p`, independently for each miss.

    Parameters
    ----------
    p : float
        Above 0, and at most 1. An object is stored after 1 / p misses on average.

    Examples
    --------
    >>> round(float(Probability(0.1).mask(Trace(list(range(10_000))), size=100).mean()), 1)
    0.1
    """

    p: float

    def __post_init__(self) -> None:
        if not _check.share(self.p, "p") > 0:
            raise InputError("p must be above 0, or nothing is ever cached (got 0)")

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return which requests may store their object.

        Parameters
        ----------
        trace : Trace
            The requests to decide on.
        size : int
            The cache size, which this rule ignores.
        seed : int
            Seed for the random decisions.

        Returns
        -------
        uint8[requests]
            1 if the request may store its object on a miss, and otherwise 0.
        """
        return (_uniform_draws(trace, seed) < self.p).astype(np.uint8)


@dataclass(frozen=True)
class SizeProbability(Admission):
    """Store an object of s bytes with probability exp(-s / `scale`).

    Parameters
    ----------
    scale : float
        The size in bytes at which an object is stored with a probability of 37%. The trace must have object sizes.

    Examples
    --------
    >>> trace = Trace(range(10_000), sizes=1000)
    >>> round(float(SizeProbability(1000).mask(trace, size=100).mean()), 1)
    0.4
    """

    scale: float

    def __post_init__(self) -> None:
        _check.positive(self.scale, "scale", " of bytes")

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return which requests may store their object.

        Parameters
        ----------
        trace : Trace
            The requests to decide on. It must have object sizes.
        size : int
            The cache size, which this rule ignores.
        seed : int
            Seed for the random decisions.

        Returns
        -------
        uint8[requests]
            1 if the request may store its object on a miss, and otherwise 0.
        """
        return (_uniform_draws(trace, seed) < np.exp(-_request_sizes(trace, self) / self.scale)).astype(np.uint8)


@dataclass(frozen=True)
class Bloom(Admission):
    """Store an object on its second request. A Bloom filter records the first.

    Parameters
    ----------
    false_positives : float
        Fraction of new objects that the filter wrongly reports as seen, from 0 to 1. They are stored on their first
        request.

    Examples
    --------
    >>> trace = Trace([1, 1, 1])
    >>> simulate(trace, "lru", 2).hits, simulate(trace, "lru", 2, admission=Bloom()).hits
    (2, 1)
    """

    false_positives: float = 0.0

    def __post_init__(self) -> None:
        _check.share(self.false_positives, "false_positives")

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return which requests may store their object.

        Parameters
        ----------
        trace : Trace
            The requests to decide on.
        size : int
            The cache size, which this rule ignores.
        seed : int
            Seed for choosing the false positives.

        Returns
        -------
        uint8[requests]
            1 if the request may store its object on a miss, and otherwise 0.
        """
        return (~trace.first | (_uniform_draws(trace, seed) < self.false_positives)).astype(np.uint8)


@dataclass(frozen=True)
class TinyLFU(Admission):
    """Store an object if it was recently requested more often than the eviction victim.

    Works only with ``lru`` and ``slru``. It turns them into ``wtinylfu`` without a window and, for ``lru``, without a
    protected segment.
    """

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Admit every request, because the eviction policy makes the decision.

        Parameters
        ----------
        trace : Trace
            The requests, which this rule ignores.
        size, seed : int
            The cache size and the random seed, which this rule ignores.

        Returns
        -------
        uint8[1]
            A single 1, which stands for all requests.
        """
        return np.ones(1, np.uint8)


@dataclass(frozen=True)
class AdaptSize(Admission):
    """Store an object of s bytes with probability exp(-s / c), where c adapts to the workload.

    After every `interval` requests, c is set to the value with the highest hit ratio in a model of LRU with this
    admission policy. The model uses the request rates so far, with the weight of older requests halved after each
    interval.

    The model describes the steady state, and ignores how long a popular object waits to be admitted. On a short trace,
    `SizeProbability` with a well-chosen scale can therefore have many more hits.

    The trace must have object sizes, and the cache must be sized with ``by="bytes"``.

    Parameters
    ----------
    interval : int
        Number of requests between updates of c. In the first interval, c is the cache size.

    Examples
    --------
    >>> trace = Trace([1, 2] * 10, sizes=[10, 990] * 10)
    >>> simulate(trace, "lru", 990, "bytes").hits
    0
    >>> simulate(trace, "lru", 990, "bytes", admission=AdaptSize(interval=4)).hits > 0
    True

    References
    ----------
    - D. Berger, R. Sitaraman, M. Harchol-Balter, "AdaptSize: orchestrating the hot object memory cache in a content
      delivery network", NSDI 2017, sections 3 and 4.
    """

    interval: int = 250_000

    def __post_init__(self) -> None:
        interval = _check.whole(self.interval, "interval", 1, 2**31)
        if isinstance(self.interval, float):  # such as 1e5
            object.__setattr__(self, "interval", interval)

    def mask(self, trace: Trace, size: int, seed: int = 0) -> Mask:
        """Return which requests may store their object.

        Parameters
        ----------
        trace : Trace
            The requests to decide on. It must have object sizes.
        size : int
            Cache size in bytes.
        seed : int
            Seed for the random decisions.

        Returns
        -------
        uint8[requests]
            1 if the request may store its object on a miss, and otherwise 0.
        """
        scale = np.repeat(self.scales(trace, size), self.interval)[: trace.requests]
        return (_uniform_draws(trace, seed) < np.exp(-_request_sizes(trace, self) / scale)).astype(np.uint8)

    def scales(self, trace: Trace, size: int) -> Floats:
        """Return the value of c in each interval, in bytes.

        Parameters
        ----------
        trace : Trace
            The requests to which c adapts. It must have object sizes.
        size : int
            Cache size in bytes, which is also the first value of c.
        """
        sizes = _request_sizes(trace, self)
        starts = range(0, trace.requests, self.interval)
        scales = np.empty(len(starts))
        request_rates = np.zeros(trace.objects)
        object_sizes = np.zeros(trace.objects)
        c = float(size)
        for index, start in enumerate(starts):
            scales[index] = c
            window = slice(start, start + self.interval)
            request_rates = request_rates / 2 + np.bincount(trace.ids[window], minlength=trace.objects)
            object_sizes[trace.ids[window]] = sizes[window]
            c = _best_scale(*_group_objects(request_rates, object_sizes), size)
        return scales


def _group_objects(rates: NDArray, sizes: NDArray) -> tuple[NDArray, NDArray, NDArray]:
    """Group objects of similar rate and size, and return the count, mean rate and mean size of each group."""
    is_requested = rates > 0
    rates = rates[is_requested]
    sizes = sizes[is_requested]
    cells = np.rint(8 * np.log2(rates)).astype(np.int64) * 4096 + np.rint(8 * np.log2(sizes)).astype(np.int64)
    _, cell = np.unique(cells, return_inverse=True)
    counts = np.bincount(cell)
    return counts.astype(float), np.bincount(cell, rates) / counts, np.bincount(cell, sizes) / counts


def _best_scale(counts: NDArray, rates: NDArray, sizes: NDArray, size: int) -> float:
    """Search for the c of the highest modelled hit ratio, on a grid of factors of two and then finer."""
    hit_ratio_by_scale = {}
    grid = 2.0 ** np.arange(np.floor(np.log2(sizes.min())), np.log2(max(size, sizes.max())) + 3)
    for c in grid:
        hit_ratio_by_scale[float(c)] = _modelled_hit_ratio(float(c), counts, rates, sizes, size)
    for step in (1.41, 1.19, 1.09):
        best_scale = max(hit_ratio_by_scale, key=hit_ratio_by_scale.__getitem__)
        for c in (best_scale / step, best_scale * step):
            hit_ratio_by_scale[c] = _modelled_hit_ratio(c, counts, rates, sizes, size)
    return max(hit_ratio_by_scale, key=hit_ratio_by_scale.__getitem__)


def _modelled_hit_ratio(c: float, counts: NDArray, rates: NDArray, sizes: NDArray, size: int) -> float:
    """Hits per request: an object is cached with probability a / (1 + a), a = (e^(rate T) - 1) e^(-size / c)."""
    admission_probability = np.exp(-np.minimum(sizes / c, 700.0))

    def cached(t: float) -> NDArray:
        a = np.expm1(np.minimum(rates * t, 500.0)) * admission_probability
        return a / (1 + a)

    # T is in intervals. It is capped at 2, because request rates change before slower objects are admitted.
    low, _ = bisected(lambda t: counts @ (cached(t) * sizes) < size, 0.0, 2.0, steps=40)
    return float(counts @ (rates * cached(low)) / (counts @ rates))


ADMISSIONS: dict[str, Any] = {"adaptsize": AdaptSize, "bloom": Bloom, "tinylfu": TinyLFU}
"""The admission policies that have no required parameters, by name."""


def as_admission(rule: Admission | str | None) -> Admission | None:
    """Return the admission policy for a name, or the argument itself if it is not a name."""
    if rule is None or isinstance(rule, Admission):
        return rule
    name = "".join(c for c in str(rule).lower() if c.isalnum())
    if name not in ADMISSIONS:
        hint = f"; use {', '.join(ADMISSIONS)}, or an object such as Probability(0.1)"
        raise InputError(f"unknown admission policy {rule!r}{_check.nearest(name, ADMISSIONS) or hint}")
    admission: Admission = ADMISSIONS[name]()
    return admission
