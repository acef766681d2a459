"""Miss ratio curves from a popularity distribution, without a trace."""

from collections.abc import Callable, Iterable
from functools import cached_property, partial

import numpy as np

from .._base import check as _check
from .._base.arrays import Ints
from ..errors import InputTypeError
from ..workload import ConstantSize, ObjectSize, Popularity
from ..workload.popularity import Empirical, PopularityLike
from .che_model import che
from .curve import MissRatioCurve
from .replay import By, cache_sizes
from .unused_columns import popularity_for_formula

SIZES_PER_DOUBLING = 4

BIN_WIDTH = 1 / 512
"""The relative width of a bin of request rates, and its largest share of the requests.

The error of a miss ratio is below an eighth of their product. LFU needs both limits, because it keeps part of a bin.
"""


class _BinnedRates(Empirical):
    """Measured rates whose groups are logarithmic bins, so that each size of a curve costs no pass over all objects."""

    @cached_property
    def _bin_edges(self) -> Ints:
        with np.errstate(divide="ignore"):  # objects without requests get a bin of their own
            rate_bins = np.floor(np.log(self.counts) / BIN_WIDTH)
        share_bins = np.floor(self._head_shares[1:] / BIN_WIDTH)
        starts_bin = (rate_bins[1:] != rate_bins[:-1]) | (share_bins[1:] != share_bins[:-1])
        return np.concatenate([[0], np.flatnonzero(starts_bin) + 1, [self.n]])

    def _edges(self, exact: int, per_decade: int) -> Ints:
        return self._bin_edges


def che_curve(
    popularity: PopularityLike,
    policy: str = "lru",
    *,
    object_size: ObjectSize | float | None = None,
    sizes: Iterable[int] | None = None,
) -> MissRatioCurve:
    """Compute the miss ratio as a function of cache size, by applying `che` at each size.

    The curve describes a cache in steady state. Unlike the curve of a trace, it has no compulsory misses.

    Parameters
    ----------
    popularity : Popularity, Trace, Series of keys, Series of counts or DataFrame
        A distribution such as ``Zipf(10**6, 0.9)``, the key of each request, or the ``value_counts()`` of those keys.
        Counts within 0.2% of each other are averaged, which changes a miss ratio by less than 0.000001. For a log,
        `miss_ratio_curve` is more accurate.
    policy : str
        Eviction policy: "lru", "fifo", "random", "lfu", "qlru" or "klru", as for `che`.
    object_size : ObjectSize or float, optional
        Size of an object in bytes, or a distribution of which only the mean matters. If set, `sizes` and the curve are
        in bytes. Otherwise they are in objects.
    sizes : sequence of int, optional
        Cache sizes to evaluate. By default, from 1/100,000 of the objects up to all of them.

    Returns
    -------
    MissRatioCurve
        ``at(size)`` is the miss ratio at any size, and ``size_for(hit_ratio=0.9)`` the size for a target.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> curve = che_curve(Zipf(400_000_000, 0.99), object_size=2048)
    >>> print(curve.title)
    lru (che): miss ratio 38% at 2.41 GiB, 0% at 763 GiB
    """
    if _check.is_column(policy):
        raise InputTypeError("policy must be a name: for several sizes, call che_curve(popularity, sizes=sizes)")
    popularity = popularity_for_formula(popularity)
    if isinstance(popularity, Empirical):
        popularity = _BinnedRates(popularity.counts)
    size_per_object = 1.0
    if object_size is not None:
        size_per_object = (object_size if isinstance(object_size, ObjectSize) else ConstantSize(object_size)).mean()
    by: By = "objects" if object_size is None else "bytes"
    if sizes is None:
        doublings = np.log2(min(popularity.n, 100_000))
        shares = 2.0 ** -np.linspace(doublings, 0, int(SIZES_PER_DOUBLING * doublings) + 1)
        curve_sizes = np.unique(np.rint(shares * popularity.n * size_per_object).astype(np.int64))
    else:
        curve_sizes = cache_sizes(sizes)
    model = partial(_che_miss_ratio, popularity, policy, object_size)
    return MissRatioCurve(
        sizes=curve_sizes,
        miss_ratios=np.array([model(size) for size in curve_sizes.tolist()]),
        policy=policy,
        method="che",
        by=by,
        requests=0,
        compulsory=0.0,
        _formula=partial(_up_to_footprint, model, popularity.n * size_per_object),
        _is_continuous=sizes is None,
    )


def _che_miss_ratio(popularity: Popularity, policy: str, object_size: ObjectSize | float | None, size: float) -> float:
    return che(popularity, size, policy, object_size=object_size).miss_ratio


def _up_to_footprint(model: Callable[[float], float], footprint: float, size: float) -> float:
    """Answer for any size, although `che` takes one far above the number of objects for a mistake."""
    return model(size) if size < footprint else 0.0
