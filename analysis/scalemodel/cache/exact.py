"""The exact hit ratio of a small LRU cache."""

from numpy.typing import ArrayLike

from .._base import check as _check
from .._base.arrays import Floats
from ..errors import InputError

MAX_EXACT_OBJECTS = 20
"""Maximum number of objects for `exact_lru`, whose running time doubles with each object."""


def exact_lru(probabilities: ArrayLike, size: int) -> float:
    """Return the hit ratio of LRU under independent references, exactly, for up to `MAX_EXACT_OBJECTS` objects.

    The probability that a set holds the most recently used objects is built up from its subsets, by adding the least
    recently used object.

    Parameters
    ----------
    probabilities : array or Series of float
        Fraction of the requests for each object, such as ``keys.value_counts(normalize=True)``. They must all be above
        0 and sum to 1. There can be at most 20 objects.
    size : int
        Cache size in objects, from 1 to the number of objects.

    Returns
    -------
    float
        Fraction of the requests that hit in the steady state.

    Examples
    --------
    >>> from scalemodel.workload import Zipf
    >>> round(exact_lru(Zipf(5, 1.0).pmf([0, 1, 2, 3, 4]), 2), 12)
    0.518884563817

    References
    ----------
    - W. King, "Analysis of demand paging algorithms", IFIP Congress 1971.
    """
    p, size = _checked_arguments(probabilities, size)
    n = len(p)
    set_probabilities = {0: 1.0}
    popularity_by_set = {0: 0.0}
    for _ in range(size):
        next_probabilities: dict[int, float] = {}
        next_popularity_by_set: dict[int, float] = {}
        for set_mask, probability in set_probabilities.items():
            remaining_popularity = 1 - popularity_by_set[set_mask]
            for i in range(n):
                if not set_mask >> i & 1:
                    superset = set_mask | 1 << i
                    next_probabilities[superset] = (
                        next_probabilities.get(superset, 0.0) + probability * p[i] / remaining_popularity
                    )
                    next_popularity_by_set[superset] = popularity_by_set[set_mask] + p[i]
        set_probabilities = next_probabilities
        popularity_by_set = next_popularity_by_set
    return float(sum(probability * popularity_by_set[members] for members, probability in set_probabilities.items()))


def _checked_arguments(probabilities: ArrayLike, size: int) -> tuple[Floats, int]:
    p = _check.amounts(probabilities, "probabilities")
    if not p.all() or abs(p.sum() - 1) > 1e-9:
        raise InputError(f"probabilities must all be above 0 and sum to 1 (got a sum of {p.sum():.6g})")
    if len(p) > MAX_EXACT_OBJECTS:
        raise InputError(f"the exact model supports at most {MAX_EXACT_OBJECTS} objects (got {len(p)}); use che()")
    return p / p.sum(), _check.whole(size, "the cache size", 1, len(p))
