"""The nodes behind each cache size, from as few of the planner's searches as possible.

A larger cache never needs more nodes. So if two sizes need the same cluster, all sizes between them need it too, and
only their prices differ. For example:

    size      1 GB   2 GB   4 GB   8 GB   16 GB   32 GB   64 GB
    nodes       12      9      9      6       6       6       6
    searched   yes    yes    yes    yes      no      no     yes

The ends differ, so the middle is searched. 8 GB and 64 GB both need 6 nodes, which settles the two sizes between them.
1 GB and 8 GB differ, so that half is split again. A half is skipped if even its fewest nodes cost more than the best.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from ...cluster_model.model import ClusterModel
from .sized_cache import CacheOption, SizedCache

MAX_SKIPPED_FAILURES = 6
"""Up to this many sizes between two that miss the targets with any nodes are taken to miss them too."""


@dataclass(frozen=True, eq=False)
class SizeBisection:
    """The results for some cache sizes, each found on first use.

    Attributes
    ----------
    sizes : sequence of int
        In objects, smallest first.
    current : ClusterModel
        The plan's cluster, which gives the hit ratio of a size that no cluster is enough for.
    search : callable
        Finds the nodes for a size. It is slow.
    price : callable
        Returns the figures of a size in front of a given cluster. It is quick.
    """

    sizes: Sequence[int]
    current: ClusterModel
    search: Callable[[int], SizedCache]
    price: Callable[[int, ClusterModel], CacheOption]
    _searched: dict[int, SizedCache] = field(default_factory=dict)

    def searched(self, size: int) -> SizedCache:
        """Return the result of a search for this very size."""
        if size not in self._searched:
            self._searched[size] = self.search(size)
        return self._searched[size]

    def result(self, size: int) -> SizedCache:
        """Return the result for a size. If a smaller and a larger one settle it, it has the search of the larger."""
        span = self.sizes
        while span[0] < size < span[-1]:
            if self._is_settled(span):
                return self._with_nodes_of(self.searched(span[-1]), size)
            lower_half, upper_half = _halves(span)
            span = lower_half if size < upper_half[0] else upper_half
        return self.searched(size)

    @cached_property
    def best_size(self) -> int:
        """The size with the fewest shortcomings, and then with the lowest total cost."""
        return self._best_in(self.sizes, best_so_far=self.sizes[-1])

    def _best_in(self, span: Sequence[int], best_so_far: int) -> int:
        """Return the best size of a span, or `best_so_far`. The largest size of the span has been compared already."""
        *candidates, largest_size = span
        largest = self.searched(largest_size)
        if largest.fix is not None and not any(largest.shortcomings):
            # A smaller cache needs at least the nodes of the largest, so these are lower bounds of the costs.
            min_costs = (self.price(size, largest.fix.model).cost for size in candidates)
            cost_to_beat = self.result(best_so_far).option.cost
            if all(cost > cost_to_beat for cost in min_costs):
                return best_so_far
        if self._is_settled(span):
            return min([*candidates, best_so_far], key=lambda size: self.result(size).rank)
        lower_half, upper_half = _halves(span)
        return self._best_in(lower_half, self._best_in(upper_half, best_so_far))

    def _is_settled(self, span: Sequence[int]) -> bool:
        """Return whether the sizes between the ends of a span need no search of their own."""
        smallest = self.searched(span[0])
        largest = self.searched(span[-1])
        sizes_between = len(span) - 2
        if sizes_between <= 0:
            return True
        if smallest.backend != largest.backend or smallest.shortcomings != largest.shortcomings:
            return False
        # The two ends can fail for different reasons, so a long span between two failures may contain a pass.
        return largest.fix is not None or sizes_between <= MAX_SKIPPED_FAILURES

    def _with_nodes_of(self, larger: SizedCache, size: int) -> SizedCache:
        """Return the result for a size that needs the same cluster as a larger one."""
        if larger.fix is None:
            return larger._replace(option=self.price(size, self.current).infeasible())
        return larger._replace(option=self.price(size, larger.fix.model))


def _halves(span: Sequence[int]) -> tuple[Sequence[int], Sequence[int]]:
    """Split sizes at the middle one, which ends the lower half and starts the upper half.

    Examples
    --------
    >>> _halves([1, 2, 4, 8, 16, 32, 64])
    ([1, 2, 4, 8], [8, 16, 32, 64])
    """
    middle = (len(span) - 1) // 2
    return span[: middle + 1], span[middle:]
