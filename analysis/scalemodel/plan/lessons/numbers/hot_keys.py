"""The numbers of the lesson on hot keys."""

import math
from functools import cached_property

from ....workload import Popularity, Uniform
from .base import BaseNumbers

DEFAULT_KEYS = 1_000_000
GROWTH_FACTORS = (1.5, 2, 3, 4)
MIN_LARGER_NODES = 3


class HotKeyNumbers(BaseNumbers):
    """The keys of a plan, and the cluster sizes on which they are tried."""

    @cached_property
    def named_key_shares(self) -> list[float]:
        """The share of the requests for each key in ``workload.hot_keys``."""
        return list(self._plan.design.hot_keys.values())

    @cached_property
    def other_keys(self) -> Popularity:
        """The popularity of the keys that the plan does not name. By default, all are equally popular."""
        return self._plan.workload.popularity or Uniform(DEFAULT_KEYS)

    @cached_property
    def node_noun(self) -> str:
        """What serves a key: a "node", or a "partition" of a serverless store."""
        return "partition" if self._plan.design.placing.is_serverless else "node"

    @cached_property
    def cluster_size(self) -> int:
        """The nodes of all regions, or the partitions of a serverless store."""
        return self._plan.design.nodes

    @cached_property
    def larger_sizes(self) -> list[int]:
        """Sizes of up to four times `cluster_size`, in whole zones or shards."""
        step = self._plan.design.step
        sizes = (max(factor * self.cluster_size, MIN_LARGER_NODES) for factor in GROWTH_FACTORS)
        return sorted({step * math.ceil(size / step) for size in sizes})
