"""Hierarchies of LRU caches: trees with a shared parent, and caches in series."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd

from .._base import check as _check
from .._base.arrays import Floats
from .._base.labels import in_order_of
from ..display import Shown, format_share
from ..errors import InputError
from ..workload.popularity import PopularityLike
from .che_model import characteristic_time, che, population
from .unused_columns import popularity_for_formula


@dataclass(frozen=True, eq=False)
class CacheNetwork(Shown):
    """A hierarchy of LRU caches.

    Attributes
    ----------
    names : tuple of str
        Names of the caches, starting with those closest to the clients.
    sizes : tuple of float
        Size of each cache, in objects.
    hit_ratios : tuple of float
        Hit ratio of each cache, among the requests that reach it.
    reaching : tuple of float
        Fraction of all requests that reach each cache.
    miss_ratio : float
        Fraction of all requests that reach the origin.
    naive_miss_ratio : float
        Product of the miss ratios that the caches would have on their own, each under the full workload.
    """

    names: tuple[str, ...]
    sizes: tuple[float, ...]
    hit_ratios: tuple[float, ...]
    reaching: tuple[float, ...]
    miss_ratio: float
    naive_miss_ratio: float

    @property
    def title(self) -> str:
        """One-line summary."""
        naive_text = f"{format_share(self.naive_miss_ratio)} if the caches were independent"
        return f"{len(self.names)} caches: {format_share(self.miss_ratio)} of requests reach the origin ({naive_text})"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per cache.

        The columns are ``cache`` (its name), ``size`` (objects), ``reaching_share`` (the fraction of all requests that
        reach the cache) and ``hit_ratio`` (among those requests).
        """
        columns = {"reaching_share": self.reaching, "hit_ratio": self.hit_ratios}
        return pd.DataFrame({"cache": self.names, "size": self.sizes} | columns)


def cache_tree(
    popularity: PopularityLike, leaf_sizes: Sequence[float], root_size: float, shares: Sequence[float] | None = None
) -> CacheNetwork:
    """Approximate a set of LRU caches with a shared LRU parent. Every cache on the path stores a missed object.

    The model ignores the order of a trace's requests. To keep it, `simulate` each leaf on its own requests, and the
    parent on their misses.

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
        It is the same at every leaf.
    leaf_sizes : sequence of float
        Size of each leaf cache, in objects.
    root_size : float
        Size of the parent cache, in objects.
    shares : sequence of float, optional
        Fraction of requests that arrives at each leaf, above 0. The values are scaled to sum to 1. By default, equal
        fractions.

    Returns
    -------
    CacheNetwork
        `miss_ratio` is the fraction of all requests that reach the origin. `hit_ratios` has the hit ratio of each cache
        among the requests that reach it, with the parent last.

    Notes
    -----
    An object that misses in leaf j was not requested there during that leaf's characteristic time T_j, so the root saw
    no request for it from j for that long. It hits in the root with probability 1 - exp(-m_j (T - T_j)+ - Σ m_k T),
    where m are the miss rates of the leaves.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> print(cache_tree(Zipf(10**5, 0.9), [1000, 1000], 2000).title)
    3 caches: 60% of requests reach the origin (39% if the caches were independent)

    References
    ----------
    - M. Garetto, E. Leonardi, V. Martina, "A unified approach to the performance analysis of caching systems", ACM
      TOMPECS 2016, section 6.
    """
    popularity = popularity_for_formula(popularity)
    counts, p, _ = population(popularity)
    sizes = [_check.positive(size, "the size of a leaf") for size in leaf_sizes]
    root_size = _check.positive(root_size, "the size of the root")
    if not sizes:
        raise InputError("leaf_sizes must contain at least one size")
    leaf_shares = (
        np.ones(len(sizes)) if shares is None else _check.amounts(in_order_of(leaf_sizes, shares, "shares"), "shares")
    )
    if len(leaf_shares) != len(sizes) or not leaf_shares.all():
        raise InputError(
            f"shares must have one value above 0 for each of the {len(sizes)} leaves (got {len(leaf_shares)} values)"
        )
    leaf_shares = leaf_shares / leaf_shares.sum()
    leaves = [che(popularity, size) for size in sizes]
    times = np.array([leaf.characteristic_time for leaf in leaves]) / leaf_shares  # in requests to all leaves
    miss_probabilities = np.array([1 - leaf.hits for leaf in leaves])
    rates = p * leaf_shares[:, None] * miss_probabilities
    root_rates = rates.sum(axis=0)
    hit_ratio, miss_ratio = _parent_ratios(counts, rates, root_rates, times, root_size)
    root_only_miss_ratio = che(popularity, root_size).miss_ratio
    naive_miss_ratio = float(leaf_shares @ [leaf.miss_ratio for leaf in leaves]) * root_only_miss_ratio
    names = (*(f"leaf {index + 1}" for index in range(len(sizes))), "root")
    root_share = float(counts @ root_rates)
    ratios = (*(leaf.hit_ratio for leaf in leaves), hit_ratio)
    return CacheNetwork(
        names=names,
        sizes=(*sizes, root_size),
        hit_ratios=ratios,
        reaching=(*map(float, leaf_shares), root_share),
        miss_ratio=miss_ratio,
        naive_miss_ratio=naive_miss_ratio,
    )


def _lru_characteristic_time(counts: NDArray, rates: Floats, size: float) -> float:
    return characteristic_time(lambda t: float(counts @ -np.expm1(-rates * t)), size, 1 / rates.max())


def _parent_ratios(
    counts: NDArray, rates: Floats, total_rates: Floats, leaf_times: Floats, size: float
) -> tuple[float, float]:
    """Return the hit ratio of the parent cache, and the fraction of all requests that also miss there."""
    is_requested = total_rates > 0
    if counts[is_requested].sum() <= size:
        return (1.0, 0.0) if is_requested.any() else (0.0, 0.0)
    time = _lru_characteristic_time(counts, total_rates, size)
    miss_share = 0.0
    for rate, leaf_time in zip(rates, leaf_times, strict=True):
        exponent = (total_rates - rate) * time + rate * max(time - leaf_time, 0.0)
        miss_share += float(counts @ (rate * np.exp(-exponent)))
    return 1 - miss_share / float(counts @ total_rates), miss_share


def tandem(popularity: PopularityLike, sizes: Sequence[float]) -> CacheNetwork:
    """Approximate LRU caches in series, where each receives the misses of the previous one.

    The model is that of `cache_tree`. For caches that hold a small share of the objects, hit ratios are within two
    percentage points of a replay. Larger ones are overrated: with two caches for half of ``Zipf(10_000, 0.8)`` each,
    the second has 37% hits, and 26% in a replay. The model ignores the order of a trace's requests. To keep it,
    `simulate` each cache on the `miss_trace()` of the previous one.

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
    sizes : sequence of float
        Size of each cache in objects, starting with the one closest to the clients.

    Returns
    -------
    CacheNetwork
        `miss_ratio` is the fraction of all requests that reach the origin. `hit_ratios` has the hit ratio of each cache
        among the requests that reach it, in the order of `sizes`.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> print(tandem(Zipf(10**5, 0.9), [1000, 1000]).title)
    2 caches: 65% of requests reach the origin (43% if the caches were independent)
    """
    popularity = popularity_for_formula(popularity)
    counts, p, _ = population(popularity)
    cache_sizes = [_check.positive(size, "the size of a cache") for size in sizes]
    if not cache_sizes:
        raise InputError("sizes must contain at least one cache size")
    request_rates = p
    upstream_time = 0.0
    hit_ratios = []
    reaching_shares = []
    for size in cache_sizes:
        reaching_shares.append(float(counts @ request_rates))
        if counts[request_rates > 0].sum() <= size or not reaching_shares[-1] > 0:
            hit_ratios.append(1.0 if reaching_shares[-1] > 0 else 0.0)
            request_rates = np.zeros(len(p))
            continue
        time = _lru_characteristic_time(counts, request_rates, size)
        request_rates = request_rates * np.exp(-request_rates * max(time - upstream_time, 0.0))
        hit_ratios.append(1 - float(counts @ request_rates) / reaching_shares[-1])
        upstream_time = max(upstream_time, time)
    naive_miss_ratio = math.prod(che(popularity, size).miss_ratio for size in cache_sizes)
    names = tuple(f"cache {index + 1}" for index in range(len(cache_sizes)))
    return CacheNetwork(
        names=names,
        sizes=tuple(cache_sizes),
        hit_ratios=tuple(hit_ratios),
        reaching=tuple(reaching_shares),
        miss_ratio=float(counts @ request_rates),
        naive_miss_ratio=naive_miss_ratio,
    )
