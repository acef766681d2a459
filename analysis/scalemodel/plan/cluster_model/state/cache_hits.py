"""The hits of a cluster's cache: from a replay of its trace, from an observation, or else from Che's approximation."""

import math
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np

from ...._base.array_cache import array_cache
from ...._base.server_memory import KEY_OVERHEAD, server_bytes
from ....cache import STRATEGIES, CheResult, che, expiring_lru
from ....cache.observed_hits import CacheUse, ObservedHits
from ....workload import ObjectSize, Popularity, Workload
from ....workload.traced import Traced
from ..design.design import Cache, Design
lazy from ....cache.traced_hits import replayed_hits

MAX_OBJECTS_IN_CLIENT = 1000
"""The most keys that each client can cache."""


class CacheLoad(NamedTuple):
    """The cache of one region and its requests. Only a cache that is sized in bytes has an `object_size`.

    A ``SET`` in a trace may fill the cache, unless it is a command of the store itself, as in Redis.
    """

    cache: Cache
    popularity: Popularity
    read_fraction: float
    rate: float
    object_size: ObjectSize | None
    overhead: float = KEY_OVERHEAD
    may_fill: bool = True

    @property
    def objects(self) -> float:
        """The objects that fit."""
        size = self.object_size
        return self.cache.size / (1.0 if size is None else server_bytes(size.mean(), overhead=self.overhead))

    @property
    def use(self) -> CacheUse:
        """The size and the insertions as shares of all objects, so that more data acts like less memory."""
        cache = self.cache
        write = STRATEGIES[cache.writes]
        requests_per_ttl = self.rate * cache.ttl / self.popularity.n
        stores_expire = write.stores_value and math.isfinite(cache.ttl)
        return CacheUse(
            size=min(self.objects / self.popularity.n, 1.0),
            reads_per_ttl=requests_per_ttl * self.read_fraction,
            stores_per_ttl=requests_per_ttl * (1 - self.read_fraction) if stores_expire else 0.0,
            valid_share=self.read_fraction if write.drops_entry else 1.0,
        )


def is_in_clients(cache: Cache | None) -> bool:
    """Return whether a cache holds only the hottest keys, which every client can keep. Any other is a service."""
    return cache is not None and (cache.policy, cache.by) == ("lfu", "objects") and cache.size <= MAX_OBJECTS_IN_CLIENT


def cached_objects(cache: Cache | None, workload: Workload, overhead: float) -> float:
    """Return the size of a cache in objects; 0 without a cache."""
    if cache is None:
        return 0.0
    return cache.size / (server_bytes(workload.mean_object_size, overhead=overhead) if cache.by == "bytes" else 1)


def observed_hits(design: Design) -> ObservedHits | None:
    """Return the observation that the hit ratio of a design follows, if there is one."""
    calibration = design.node.calibration
    return None if calibration is None else calibration._hits_in_force


def rests_on_assumed_hits(design: Design, popularity: Popularity | None) -> bool:
    """Return whether the nodes were observed behind a cache of unknown hit ratio, so that their load is unknown too."""
    calibration = design.node.calibration
    return calibration is not None and calibration.design.has_cache and not has_measured_hits(design, popularity)


def has_measured_hits(design: Design, popularity: Popularity | None) -> bool:
    """Return whether hit ratios come from an observation or from a trace."""
    return observed_hits(design) is not None or isinstance(popularity, Traced)


@array_cache(maxsize=256)
def cache_hits(load: CacheLoad, observed: ObservedHits | None) -> CheResult:
    """Return the hit ratio of a cache, and that of each group of keys."""
    if observed is not None:
        return _with_hit_ratio(cache_hits(load, None), observed.at(load.use))
    cache, popularity, read_fraction, rate, size, overhead, may_fill = load
    behaviour: dict[str, Any] = {
        "read_fraction": read_fraction,
        "ttl": cache.ttl,
        "writes": cache.writes,
        "object_size": size,
    }
    if isinstance(popularity, Traced):
        return replayed_hits(
            popularity, cache.size, cache.policy, rate=rate, overhead=overhead, may_fill=may_fill, **behaviour
        )
    objects = min(load.objects, popularity.n)
    per_object = 1.0 if size is None else size.mean()  # the formulas count only the bytes of the values
    if cache.policy not in ("lru", "lfu") or (cache.policy == "lfu" and objects <= MAX_OBJECTS_IN_CLIENT):
        return che(popularity, objects * per_object, cache.policy, object_size=size)
    lru_hits = expiring_lru(popularity, objects * per_object, rate, **behaviour)
    if cache.policy == "lru":
        return lru_hits
    # The counters of Redis decay, so its LFU is sure to keep only the hottest keys.
    hottest_hits = che(popularity, MAX_OBJECTS_IN_CLIENT * per_object, "lfu", object_size=size)
    return max(lru_hits, hottest_hits, key=lambda hits: hits.hit_ratio)


def _with_hit_ratio(modelled: CheResult, hit_ratio: float) -> CheResult:
    """Return the same keys with another hit ratio.

    More hits reduce the misses of all keys alike. Fewer hits are taken from the least popular keys first, because a
    real cache keeps its hot keys, whose misses would all fall on a few nodes.
    """
    if 1 - hit_ratio < modelled.miss_ratio:
        hits = 1 - (1 - modelled.hits) * (1 - hit_ratio) / modelled.miss_ratio
    else:
        order = np.argsort(-modelled.probabilities, kind="stable")
        hit_shares = (modelled.counts * modelled.probabilities * modelled.hits)[order]
        remaining_hits = hit_ratio - (np.cumsum(hit_shares) - hit_shares)
        hits = modelled.hits.copy()
        hits[order] *= np.clip(remaining_hits / np.maximum(hit_shares, 1e-300), 0.0, 1.0)
    return replace(modelled, hit_ratio=hit_ratio, byte_hit_ratio=hit_ratio, hits=hits)
