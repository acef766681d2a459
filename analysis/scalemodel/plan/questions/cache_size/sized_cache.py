"""A cache size with the nodes that it needs, and their total cost."""

import math
from dataclasses import replace
from typing import NamedTuple

from ...._planner.fix import Fix, Search
from ...cluster_model.design.design import Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.state.cache_hits import (
    cached_objects,
)


class CacheOption(NamedTuple):
    """A cache size, the minimum node count behind it, their total cost per year, and the hit ratio at peak."""

    objects: float
    nodes: float
    cost: float
    hit_ratio: float

    def infeasible(self) -> CacheOption:
        """Return the same cache for the case that no number of nodes is enough."""
        return self._replace(nodes=math.inf, cost=math.inf)


def cache_option(cluster: ClusterModel) -> CacheOption:
    """Return the figures of a cluster with its cache."""
    cache_hits = cluster.model.hits(cluster.workload.load.peak())
    cost = cluster.cost
    assert cost is not None  # `cache_size` does not apply to a plan without prices
    return CacheOption(
        objects=float(cached_objects(cluster.design.cache, cluster.workload, cluster.design.cache_overhead)),
        nodes=cluster.design.nodes,
        cost=cost,
        hit_ratio=0.0 if cache_hits is None else cache_hits.hit_ratio,
    )


class Shortcomings(NamedTuple):
    """What is wrong with a cache and its nodes. As a sort key, a miss today is worse than one later."""

    misses_target_today: bool
    runs_out_before_horizon: bool


class SizedCache(NamedTuple):
    """A cache size with its exact node count and cost, and the planner's search for them."""

    option: CacheOption
    search: Search[ClusterModel]

    @property
    def fix(self) -> Fix[ClusterModel] | None:
        """The cache with its nodes, which may miss the cost target."""
        return self.search.recommended or self.search.over_budget

    @property
    def backend(self) -> Design | None:
        """The cluster behind the cache. None if no cluster is enough."""
        return None if self.fix is None else replace(self.fix.model.design, cache=None)

    @property
    def shortcomings(self) -> Shortcomings:
        """Whether the cache misses a target today, such as the cost, and whether it runs out before the horizon."""
        return Shortcomings(
            misses_target_today=self.search.recommended is None, runs_out_before_horizon=not self.lasts_horizon
        )

    @property
    def rank(self) -> tuple[Shortcomings, float]:
        """The sort key: caches without shortcomings first, then the cheaper ones."""
        return self.shortcomings, self.option.cost

    @property
    def lasts_horizon(self) -> bool:
        """Whether some number of nodes meets the targets until the planning horizon, as the load grows."""
        return math.isfinite(self.option.cost) and self.search.lasts_horizon
