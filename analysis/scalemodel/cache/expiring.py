"""Hit ratio and staleness of an LRU cache with a TTL, for data that is updated."""

import math
from dataclasses import dataclass

import numpy as np
lazy import pandas as pd
lazy import scipy

from .._base import check as _check
from .._base.arrays import Floats
from .._base.special import gauss_points
from ..display import format_count, format_share
from ..errors import InputError
from ..workload import ObjectSize
from ..workload.popularity import PopularityLike
from .che_model import CheResult, characteristic_time, population, refuse_bytes
from .unused_columns import popularity_for_formula
from .write_strategies import strategy_of

_EXACT_PERIODS = 12
"""Number of characteristic times after which an entry's survival probability decays exponentially."""

_MAX_LIFETIME = 1e300
"""Stands for infinity, in requests. It is finite so that multiplying it by zero gives zero."""


@dataclass(frozen=True, eq=False)
class ExpiringResult(CheResult):
    """Read hit ratio and fraction of stale hits of an LRU cache with a TTL and writes.

    Attributes
    ----------
    policy : str
        Always "lru".
    size : float
        Cache size in objects, or in bytes if an object size was given.
    hit_ratio, byte_hit_ratio : float
        Fraction of the reads, and of the bytes read, that the cache serves. Stale hits are included.
    characteristic_time : float
        Time from the last use of an entry until its eviction, measured in requests. It is ``inf`` if nothing is
        evicted.
    counts, probabilities, hits : float64[groups]
        For each group of about equally popular objects: their number, the fraction of the requests that one object
        receives, and its read hit ratio.
    ttl : float
        Time to live in seconds, or ``inf`` if entries do not expire.
    writes : str
        Name of the write strategy, such as "cache-aside".
    stale_share : float
        Fraction of hits that serve a copy older than the object's last write.
    rate, read_fraction : float
        Requests per second, and the fraction of them that are reads.
    """

    ttl: float
    writes: str
    stale_share: float
    rate: float
    read_fraction: float

    def after_write(self, requests: float) -> tuple[float, float]:
        """Return the fractions of reads that are stale and that miss, `requests` requests after a write.

        Parameters
        ----------
        requests : float
            Time since the write, measured in requests for all objects together, 0 or more. Multiply seconds by `rate`.

        Returns
        -------
        (float, float)
            The probability that a read of the written object is stale, and the probability that it misses. If writes
            invalidate, the result is always ``(0.0, 1.0)``, which is an upper bound of the misses.
        """
        if not requests >= 0:
            raise InputError(_check.must_be("requests", "0 or more", requests))
        stores_on_write, drops_on_write, _ = strategy_of(self.writes)
        ttl_requests = self.ttl * self.rate
        if drops_on_write:
            return 0.0, 1.0  # an upper bound, because another read may have fetched the object since
        if stores_on_write:
            return 0.0, 0.0 if requests < min(self.characteristic_time, ttl_requests) else self.miss_ratio
        read_rates = self.probabilities * self.read_fraction
        zero_rates = np.zeros(len(self.counts))
        lifetimes = (
            _lifetime(read_rates, self.characteristic_time, age, zero_rates)
            for age in (min(requests, ttl_requests), ttl_requests)
        )
        lifetime_since_write, full_lifetime = lifetimes
        return float(
            self.counts @ (self.probabilities * self.hits * (1 - lifetime_since_write / full_lifetime))
        ), self.miss_ratio

    @property
    def title(self) -> str:
        """One-line summary."""
        expiry = "" if self.ttl == math.inf else f", TTL {self.ttl:g} s"
        miss_text = f"read miss ratio {format_share(self.miss_ratio)}"
        stale_text = f"{format_share(self.stale_share)} of hits are stale"
        return f"LRU of size {format_count(self.size)}{expiry}, {self.writes}: {miss_text}, {stale_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return the result as a one-row table.

        The columns are ``size`` (objects or bytes), ``ttl_s``, ``writes`` (the strategy), ``hit_ratio`` (of the reads)
        and ``stale_share`` (of the hits).
        """
        row = {"size": self.size, "ttl_s": self.ttl, "writes": self.writes, "hit_ratio": self.hit_ratio}
        return pd.DataFrame([row | {"stale_share": self.stale_share}])


def expiring_lru(
    popularity: PopularityLike,
    size: float,
    rate: float,
    *,
    read_fraction: float = 1.0,
    ttl: float = math.inf,
    writes: str = "cache-aside",
    object_size: ObjectSize | float | None = None,
) -> ExpiringResult:
    """Compute the hit ratio of an LRU cache with a TTL and writes, by Che's characteristic time.

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
        It applies to both reads and writes.
    size : float
        Cache size in objects, or in bytes if `object_size` is given.
    rate : float
        Requests per second, reads and writes together, a Poisson process.
    read_fraction : float
        Fraction of requests that are reads: above 0, and at most 1.
    ttl : float or duration
        Seconds for which an entry can be served after it is fetched or written. An expired entry still occupies space.
    writes : str
        - ``"cache-aside"``, ``"read-through"``: a write invalidates the entry. The model ignores the race in which a
          slow reader stores the old value just afterwards. A TTL limits how long that value stays, and leases prevent
          it.
        - ``"write-through"``, ``"write-back"``: a write stores the new value in the cache.
        - ``"write-around"``: a write leaves the entry unchanged, so it becomes stale.
    object_size : ObjectSize or float, optional
        Size of an object in bytes, or a distribution of which only the mean matters.

    Returns
    -------
    ExpiringResult
        `hit_ratio` and `miss_ratio` are fractions of the reads. `stale_share` is the fraction of the hits that serve a
        copy older than the last write.

    Raises
    ------
    InputError
        If the size, rate or TTL is not positive, there are no reads, or the strategy is unknown.

    Notes
    -----
    An entry is evicted if it is not accessed for the characteristic time T, which is the same for all objects. After a
    fetch (or a write that stores), reads at rate L keep the entry cached until time t with probability S(t). S(t) =
    1 up to T, and after that S(t) = P(no gap above T) = Σ_k (-e^-LT)^k (u^k / k! + u^(k-1) / (k-1)!) with u = L (t -
    kT). For large t, this decays as e^-zt/T, where z is the other root of z e^-z = LT e^-LT. The hits until the next
    fetch are L ∫ e^-Wt S(t) dt, integrated up to the TTL. W is the write rate if writes end the entry's life, and 0
    otherwise. Without expiry, the integral is (1 - E) / (W + L E) with E = e^-(L + W)T.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> law = Zipf(10**6, 0.9)
    >>> for writes in ("cache-aside", "write-through", "write-around"):
    ...     print(expiring_lru(law, 10**5, 1000, read_fraction=0.9, ttl=600, writes=writes).title)
    LRU of size 100k, TTL 600 s, cache-aside: read miss ratio 42%, 0% of hits are stale
    LRU of size 100k, TTL 600 s, write-through: read miss ratio 37%, 0% of hits are stale
    LRU of size 100k, TTL 600 s, write-around: read miss ratio 38%, 66% of hits are stale

    References
    ----------
    - H. Che, Y. Tung, Z. Wang, "Hierarchical web caching systems: modeling, design and experimental results", 2002.
    - J. Jung, A. Berger, H. Balakrishnan, "Modeling TTL-based Internet caches", INFOCOM 2003: renewals.
    """
    stores_on_write, drops_on_write, _ = strategy_of(writes)
    size = _check.positive(size, "the cache size")
    rate = _check.positive(rate, "rate", " of requests per second")
    read_share = _check.share(read_fraction, "read_fraction")
    if not read_share > 0:
        raise InputError("read_fraction must be above 0, because a cache without reads has no hit ratio (got 0)")
    ttl = _check.duration(ttl, "ttl", " of seconds, or inf", may_be_zero=False, may_be_infinite=True)
    popularity = popularity_for_formula(popularity, has_ttl=math.isfinite(ttl), read_fraction=read_share)
    ttl_requests = rate * ttl
    counts, p, unit_sizes = population(popularity, object_size)
    if object_size is None:
        refuse_bytes(size, popularity)
    keeps_stale_copies = not (stores_on_write or drops_on_write)
    read_rates = p * read_share
    write_rates = p * (1 - read_share)
    access_rates = read_rates if keeps_stale_copies else p
    valid_share = read_rates / p if drops_on_write else np.ones(len(p))

    def occupancy(time: float) -> float:
        return float(counts @ (unit_sizes * valid_share * -np.expm1(-access_rates * time)))

    time = characteristic_time(occupancy, size, 1 / p.max())
    lifetime_without_writes = _lifetime(read_rates, time, ttl_requests, np.zeros(len(p)))
    lifetime_with_writes = _lifetime(read_rates, time, ttl_requests, write_rates)
    if keeps_stale_copies:
        hits_per_entry = read_rates * lifetime_without_writes
        fetches = np.ones(len(p))
    else:
        hits_per_entry = read_rates * lifetime_with_writes
        fetches = (
            read_rates / p * np.maximum(1 - np.minimum(write_rates * lifetime_with_writes, 1.0), 0)
            if stores_on_write
            else np.ones(len(p))
        )
    with np.errstate(divide="ignore"):
        hit = 1 / (1 + fetches / hits_per_entry)
    shares = counts * p
    stale_share = 0.0
    if keeps_stale_copies:
        stale_share = float(1 - shares @ (hit * lifetime_with_writes / lifetime_without_writes) / (shares @ hit))
    byte_shares = shares * unit_sizes
    return ExpiringResult(
        policy="lru",
        size=size,
        hit_ratio=float(shares @ hit),
        byte_hit_ratio=float(byte_shares @ hit / byte_shares.sum()),
        characteristic_time=time,
        counts=counts,
        probabilities=p,
        hits=hit,
        ttl=ttl,
        writes=writes,
        stale_share=max(stale_share, 0.0),
        rate=rate,
        read_fraction=read_share,
    )


def _lifetime(read_rates: Floats, eviction_time: float, ttl: float, end_rates: Floats) -> Floats:
    """Return the mean lifetime of an entry, which ends at `end_rates`, after `ttl` requests, or by eviction."""
    if ttl <= eviction_time:
        return _capped_mean(ttl, end_rates)
    p_no_event = np.exp(-(read_rates + end_rates) * eviction_time)
    lifetime_without_ttl = np.minimum(
        (1 - p_no_event) / np.maximum(end_rates + read_rates * p_no_event, 1 / _MAX_LIFETIME), _MAX_LIFETIME
    )
    if ttl == math.inf:
        return lifetime_without_ttl
    is_hot = read_rates * eviction_time > 30  # with this many reads, gaps above T are rare and far apart
    if ttl <= _EXACT_PERIODS * eviction_time:
        edges = np.minimum(eviction_time * np.arange(1, math.ceil(ttl / eviction_time) + 1), ttl)
        points, point_weights = gauss_points(edges, *np.polynomial.legendre.leggauss(8))
        lifetime = (
            _capped_mean(eviction_time, end_rates)
            + (np.exp(-end_rates[:, None] * points) * _survival(read_rates, eviction_time, points)) @ point_weights
        )
    else:
        x = read_rates * eviction_time
        decay_rate = -scipy.special.lambertw(-x * np.exp(-x), np.where(x > 1, 0, -1)).real / eviction_time
        end = _EXACT_PERIODS * eviction_time
        survival_at_ttl = _survival(read_rates, eviction_time, np.array([end]))[:, 0] * np.exp(
            -decay_rate * (ttl - end) - end_rates * ttl
        )
        lifetime = lifetime_without_ttl - survival_at_ttl / np.maximum(decay_rate + end_rates, 1 / _MAX_LIFETIME)
    return np.where(is_hot, _capped_mean(ttl, end_rates + read_rates * np.exp(-read_rates * eviction_time)), lifetime)


def _capped_mean(time: float, end_rates: Floats) -> Floats:
    """Return the mean of an exponential lifetime for each of `end_rates`, capped at `time`."""
    with np.errstate(all="ignore"):
        return np.minimum(
            np.where(end_rates * time > 1e-12, -np.expm1(-end_rates * time) / end_rates, time), _MAX_LIFETIME
        )


def _survival(read_rates: Floats, eviction_time: float, ages: Floats) -> Floats:
    """Return the probability that until each age there is no gap above `eviction_time`, ``float64[objects, ages]``."""
    survival = np.ones((len(read_rates), len(ages)))
    p_long_gap = np.exp(-read_rates * eviction_time)[:, None]
    term = np.ones_like(p_long_gap)
    for k in range(1, math.ceil(ages.max() / eviction_time) + 1):
        term = -term * p_long_gap / k
        u = read_rates[:, None] * np.maximum(ages - k * eviction_time, 0)
        power = u ** (k - 1)
        survival += np.where(ages >= k * eviction_time, term * power * (u + k), 0.0)
    return np.clip(survival, 0.0, 1.0)
