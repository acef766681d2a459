"""The popularity of objects behind a cache."""

from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike, NDArray

from .._base.arrays import Floats, Ints
from ..errors import InputError
from ..workload import Popularity
from .che_model import CheResult


@dataclass(frozen=True, eq=False)
class Misses(Popularity):
    """The popularity of objects among the requests that miss a cache.

    Ranks and keys are those of the requests in front of the cache, so the top ranks can have the fewest misses.

    Attributes
    ----------
    law : Popularity
        Popularity of the requests in front of the cache.
    hits : CheResult
        Hit ratios of the cache for those requests, such as ``che(law, size)``. The cache must have some misses.

    Examples
    --------
    >>> from scalemodel.cache import che
    >>> from scalemodel.workload import Zipf
    >>> law = Zipf(1000, 1.0)
    >>> behind = Misses(law, che(law, 100))
    >>> f"the tenth object has {law.pmf(9):.2%} of the requests, and {behind.pmf(9):.2%} of the misses"
    'the tenth object has 1.34% of the requests, and 0.28% of the misses'
    """

    law: Popularity
    hits: CheResult

    def __post_init__(self) -> None:
        if not self.hits.miss_ratio > 0:
            raise InputError("the cache has no misses, so no requests reach the origin; use a smaller cache")

    @property
    def n(self) -> int:  # type: ignore[override]
        """Number of objects."""
        return self.law.n

    @property
    def _miss_shares(self) -> Floats:
        """Each object's share of all misses, for each group of equally popular objects."""
        return self.hits.probabilities * (1 - self.hits.hits) / self.hits.miss_ratio

    @property
    def _group_ends(self) -> Ints:
        """The ranks at which the groups end, starting with 0."""
        return np.append(0, np.cumsum(self.hits.counts))

    def _pmf(self, rank: Ints) -> Floats:
        return np.append(self._miss_shares, 0.0)[np.searchsorted(self._group_ends[1:], rank, side="right")]

    def _head(self, k: Ints) -> Floats:
        return 1 - self._tail(k)

    def _tail(self, k: Ints) -> Floats:
        tail_shares = np.append(np.cumsum((self.hits.counts * self._miss_shares)[::-1])[::-1], 0.0)
        return np.interp(
            k, self._group_ends, tail_shares
        )  # objects in a group are equally popular, so the tail is linear

    def _quantile(self, u: Floats) -> Ints:
        head_shares = np.append(0.0, np.cumsum(self.hits.counts * self._miss_shares))
        return np.minimum(np.interp(u, head_shares, self._group_ends), self.n - 1).astype(np.int64)

    def keys_at(self, rank: ArrayLike) -> NDArray:
        """Keys of the objects of these ranks.

        Parameters
        ----------
        rank : int or array of int
            Rank among the requests in front of the cache, from 0 for the most popular object to n - 1.
        """
        return self.law.keys_at(rank)

    @property
    def _has_keys(self) -> bool:
        return self.law._has_keys

    def sum_of_squares(self) -> float:
        """Return the probability that two misses are for the same object."""
        return float(self.hits.counts @ self._miss_shares**2)
