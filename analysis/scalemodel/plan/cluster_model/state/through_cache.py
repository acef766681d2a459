"""The latency of reads that go through a cache."""

import math
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from ...._base.arrays import Floats
from ....capacity.cluster_latency import Smooth
from ....cluster import ClusterLatency
from ....latency import Latency


@dataclass(frozen=True, eq=False)
class ThroughCache(Smooth):
    """Reads of which the cache answers a share; the others go on to the nodes.

    A miss takes the mean lookup time of the cache, which avoids a convolution.
    """

    hit: Latency
    hit_ratio: float
    nodes: ClusterLatency

    description = "reads through a cache"

    def room(self, within: float, late: float) -> float:
        """Return the load factor at which a share `late` of the reads takes longer than `within` seconds."""
        late_hits = self.hit_ratio * float(self.hit.sf(within))
        return self.nodes.room(within - self.hit.mean(), (late - late_hits) / max(1 - self.hit_ratio, 1e-300))

    def _late(self, t: Floats) -> Floats:
        return self.hit_ratio * self.hit.sf(t) + (1 - self.hit_ratio) * self.nodes.sf(t - self.hit.mean())

    def _solved_quantile(self, late_share: float) -> float:
        """Until the first miss completes, use the quantile of the hits, which is exact at a point mass or an end."""
        late_hits = late_share - (1 - self.hit_ratio)
        if 0 <= late_hits < self.hit_ratio:
            time = self.hit.isf(late_hits / self.hit_ratio)
            if math.isfinite(time) and math.isclose(self.nodes.sf(time - self.hit.mean()), 1, rel_tol=1e-12):
                return time
        return super()._solved_quantile(late_share)

    @cached_property
    def _moments(self) -> tuple[float, float]:
        lookup_time, lookup_variance = self.hit._moments
        miss_ratio = 1 - self.hit_ratio
        node_mean, node_variance = self.nodes._moments if miss_ratio else (0.0, 0.0)
        if math.isinf(node_mean):
            return math.inf, math.inf
        variance = self.hit_ratio * lookup_variance + miss_ratio * (node_variance + self.hit_ratio * node_mean**2)
        return lookup_time + miss_ratio * node_mean, variance

    @cached_property
    def _grid(self) -> Floats:
        grid = self.nodes._grid
        lookup_time = self.hit.mean()
        return np.unique(np.concatenate([self.hit.quantile([0.01, 0.1, 0.5, 0.9, 0.99]), grid, grid + lookup_time]))
