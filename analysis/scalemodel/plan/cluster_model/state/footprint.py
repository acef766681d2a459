"""What a design needs for a workload whatever fails: its cache hits, its cost, its disk space and its quotas."""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from ....cache import CheResult
from ....stores.quotas import QuotaUse
from ....workload import ObjectSize, Popularity, Workload
from ..design.design import Design
from ..design.fullest_node import fullest_data_share
from ..design.kept_imbalance import kept_imbalance
from .busy_key import with_busy_key
from .cache_hits import CacheLoad, cache_hits, observed_hits
from .connection_load import missing_connection_keys
from .costs import costs_of
from .hot_keys import KnownKeys
from .missed_reads import behind_caches
from .resources import (
    DISK_SPACE,
    MEMORY,
    STATIC_QUOTAS,
    disk_bytes,
    missing_resource_keys,
    nodes_if_even,
    quota_amounts,
    quota_uses,
)


@dataclass(frozen=True, eq=False)
class Footprint:
    """The figures of a `Model` that need no state of its nodes."""

    design: Design
    workload: Workload

    @cached_property
    def popularity(self) -> Popularity | None:
        """The popularity of all keys, those that the plan knows by name included."""
        popularity = self.workload.popularity
        hot_shares = tuple(filter(None, self.design.hot_keys.values()))
        return popularity if popularity is None or not hot_shares else KnownKeys(hot_shares, popularity)

    @property
    def hottest(self) -> float:
        """Share of the requests for the hottest key; 0 where that is not known."""
        popularity = self.popularity
        hot_count = len(self.design.hot_keys)
        return 0.0 if popularity is None else float(np.max(popularity.pmf(np.arange(min(hot_count + 1, popularity.n)))))

    def hits(self, rate: float) -> CheResult | None:
        """Return the cache hits at a request rate; None without a cache or without reads.

        Parameters
        ----------
        rate : float
            Requests per second, reads and writes together. It matters only if cache entries expire.

        Returns
        -------
        CheResult or None
            `hit_ratio` is the fraction of the reads that the cache answers. The result is also None if the workload
            has no popularity.
        """
        load = self._cache_load(rate)
        observed = observed_hits(self.design)
        hits = None if load is None else cache_hits(load, observed)
        earlier_caches = self.workload._earlier_caches
        if not earlier_caches or self.popularity is None or (hits is not None and observed is not None):
            return hits
        return behind_caches(self.popularity, earlier_caches, hits)

    @property
    def _has_cache(self) -> bool:
        """Whether reads pass a cache: that of the design, or those before a store of a system."""
        return self.design.cache is not None or bool(self.workload._earlier_caches)

    def _cache_load(self, rate: float) -> CacheLoad | None:
        workload = self.workload
        cache = self.design.cache
        if cache is None or self.popularity is None or not workload.read_fraction:
            return None
        size = workload.object_size
        return CacheLoad(
            cache=cache,
            popularity=self.popularity,
            read_fraction=1 - (1 - workload.read_fraction) / self.seen,
            rate=rate * self.seen if self.expires else 1.0,
            object_size=size if cache.by == "bytes" and isinstance(size, ObjectSize) else None,
            overhead=self.design.cache_overhead,
            may_fill=not self.design.placing.in_memory,
        )

    @property
    def seen(self) -> float:
        """Share of all requests that the cache of one region sees. These are the reads there, and every write."""
        read_fraction = self.workload.read_fraction
        return 1 - read_fraction + read_fraction / max(len(self.design.regions), 1)

    @property
    def expires(self) -> bool:
        """Whether cache entries expire, in which case the hit ratio depends on the request rate."""
        return self.design.cache is not None and self.design.cache.ttl < math.inf

    @property
    def cost(self) -> float | None:
        """The total yearly cost; None if the node price is unknown."""
        return None if self.costs is None else math.fsum(self.costs.values())

    @cached_property
    def costs(self) -> dict[str, float] | None:
        """The yearly cost by part."""
        hits = self.hits(self.workload.load.mean())
        return costs_of(self.design, self.workload, hits)

    @property
    def disks(self) -> float | None:
        """The number of disks that all replicas fill; None if the data size or disk size is unknown."""
        total_bytes = disk_bytes(self.design, self.workload)
        disk = self.design.disk
        return None if total_bytes is None or disk is None else total_bytes / (disk * self.design.placing.usable_share)

    @property
    def disk_use(self) -> float | None:
        """Disk usage of the fullest node as a fraction, or None if it is unknown."""
        return None if self.disks is None else self.disks * self._fullest_share

    @cached_property
    def _fullest_share(self) -> float:
        even_share = fullest_data_share(self.design) * kept_imbalance(self.design, DISK_SPACE)
        return with_busy_key(even_share, self.hottest, self.design, self.workload)

    @property
    def fullest_disk(self) -> float | None:
        """The disk usage of the fullest node after data growth until the last one-off event."""
        return None if self.disk_use is None else self.disk_use * self.workload.data_growth

    @property
    def space(self) -> str:
        """The resource that holds the data, which is "memory" or "disk space"."""
        return MEMORY if self.design.placing.in_memory else DISK_SPACE

    @property
    def largest_node(self) -> float | None:
        """Bytes on the fullest node at the last one-off event; None if unknown."""
        total_bytes = disk_bytes(self.design, self.workload)
        return None if total_bytes is None else total_bytes * self._fullest_share * self.workload.data_growth

    @cached_property
    def amounts(self) -> Mapping[str, float]:
        """What counts against each size limit or quota, by the key of the limit."""
        hits = self.hits(self.workload.load.peak()) if self.design.placing.is_serverless else None
        return quota_amounts(self.design, self.workload, self.largest_node, 1.0 if hits is None else hits.miss_ratio)

    @cached_property
    def closest_quota(self) -> QuotaUse | None:
        """The limit of which the largest share is used; None if none applies."""
        uses = [use for use in quota_uses(self.design, self.amounts) if use.key not in STATIC_QUOTAS or use.share > 1]
        return max(uses, key=lambda use: use.share, default=None)

    @property
    def quota_use(self) -> float | None:
        """The used fraction of `closest_quota`."""
        return None if self.closest_quota is None else self.closest_quota.share

    @property
    def database_use(self) -> float | None:
        """Share of the store's size limit that the largest node uses; None without such a limit."""
        limit = min(filter(None, (self.design.placing.max_data, self.design.placing.advised_data)), default=None)
        return None if limit is None or self.largest_node is None else self.largest_node / limit

    @cached_property
    def unchecked(self) -> Mapping[str, tuple[str, ...]]:
        """The resources that cannot be checked, each with the keys that the plan lacks for it."""
        return missing_resource_keys(self.design, self.workload) | missing_connection_keys(self.design)

    def nodes_if_even(self, rate: float, limit: float) -> float:
        """Return the nodes needed at a rate with perfect balance, which is a lower bound.

        The number is not rounded up.

        Parameters
        ----------
        rate : float
            Requests per second to the whole cluster.
        limit : float
            The highest allowed utilisation of each resource, as a fraction such as 0.7.
        """
        return nodes_if_even(self.design, self.workload, self.hits(rate), rate, limit)
