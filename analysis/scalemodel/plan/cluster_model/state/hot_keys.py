"""A popularity distribution whose hottest keys are known."""

import math
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from ...._base.arrays import Floats, Ints
from ....workload import Popularity
from ....workload.popularity import Groups


@dataclass(frozen=True)
class KnownKeys(Popularity):
    """Known keys with their request shares, and a distribution of the remaining requests over all other keys.

    The known keys have the first ranks, also where another is as popular.

    Examples
    --------
    >>> from scalemodel.workload import Uniform
    >>> popularity = KnownKeys((0.3, 0.1), Uniform(1000))
    >>> popularity.pmf([0, 1, 2]), popularity.head(502)
    (array([0.3   , 0.1   , 0.0006]), np.float64(0.7))
    """

    shares: tuple[float, ...]
    others: Popularity

    @property
    def n(self) -> int:  # type: ignore[override]
        """Number of keys."""
        return len(self.shares) + self.others.n

    @property
    def left(self) -> float:
        """Share of the requests for all other keys."""
        return 1 - math.fsum(self.shares)

    @cached_property
    def _tails(self) -> Floats:
        return np.cumsum([self.left, *self.shares[::-1]])[::-1]

    def groups(self, exact: int = 1024, per_decade: int = 128) -> Groups:
        """Return a group for each known key, and then those of the others."""
        counts, probabilities = self.others.groups(exact, per_decade)
        known_counts = np.ones(len(self.shares), counts.dtype)
        return Groups(np.append(known_counts, counts), np.append(self.shares, self.left * probabilities))

    def sum_of_squares(self) -> float:
        """Probability that two requests are for the same key, Σp²."""
        return math.fsum(share**2 for share in self.shares) + self.left**2 * self.others.sum_of_squares()

    def _pmf(self, rank: Ints) -> Floats:
        known_count = len(self.shares)
        other_pmf = self.left * self.others._pmf(np.maximum(rank - known_count, 0))
        return np.where(rank < known_count, np.array(self.shares)[np.minimum(rank, known_count - 1)], other_pmf)

    def _tail(self, k: Ints) -> Floats:
        known_count = len(self.shares)
        other_tail = self.left * self.others._tail(np.maximum(k - known_count, 0))
        return np.where(k < known_count, self._tails[np.minimum(k, known_count)], other_tail)

    def _head(self, k: Ints) -> Floats:
        return 1 - self._tail(k)

    def _quantile(self, u: Floats) -> Ints:
        cumulative_shares = np.cumsum(self.shares)
        other_ranks = self.others._quantile(np.clip((u - cumulative_shares[-1]) / self.left, 0.0, 1 - 2**-53))
        return np.where(
            u < cumulative_shares[-1],
            np.searchsorted(cumulative_shares, u, "right"),
            len(cumulative_shares) + other_ranks,
        )
