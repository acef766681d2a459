"""The moves to a new cache, and to other sizes of an existing one."""

import math
import sys
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from ...._planner import moves
from ...._planner.interface import Remedy
from ...._planner.rule import MIN_SHARE_SAVED
from ....workload import Workload
from ..design.design import Cache, Design
from ..design.reads import replicas_read
from ..state.cache_hits import MAX_OBJECTS_IN_CLIENT, cached_objects, has_measured_hits
from ..state.state import Model
from .changes import CACHE_TRADEOFF, HOT_KEY_CACHE_TRADEOFF, cache_move, cache_size_text, design_remedy, with_fields

HOT_KEY_CACHE_SIZES = (10, 100, MAX_OBJECTS_IN_CLIENT)

MIN_HOT_KEY_LOAD = 1e-4
"""Share of an average node's requests below which the hottest key is not worth a cache."""

LARGE_CACHE_SHARE = 0.01
"""Share of all objects in the cache that is tried where nothing else is enough."""

CACHE_FACTORS = (0.5, 2.0, 4.0)
"""The multiples of its size that are tried for an existing cache."""


def hot_key_caches(design: Design, workload: Workload) -> Iterator[Remedy[Design]]:
    """Yield small caches for a design that has none."""
    return map(hot_key_cache, HOT_KEY_CACHE_SIZES if _can_add_cache(design, workload) else ())


def large_caches(design: Design, workload: Workload) -> Iterator[Remedy[Design]]:
    """Yield a new cache of many objects, or larger sizes of the existing one if its price is known."""
    if _can_add_cache(design, workload) and workload.popularity is not None and not design.placing.in_memory:
        yield _large_cache(max(round(LARGE_CACHE_SHARE * workload.popularity.n), 1))
    if (cache := design.cache) is not None and (cache.price is not None or workload.object_size is not None):
        yield from (
            _resized_cache(design, workload, factor) for factor in _size_factors(design, workload, may_shrink=False)
        )


def smallest_hot_key_cache(design: Design, workload: Workload) -> Iterator[Remedy[Design]]:
    """Yield a cache of a few keys, if these load a node noticeably."""
    if _can_add_cache(design, workload) and _has_hot_keys(design, workload):
        yield hot_key_cache(HOT_KEY_CACHE_SIZES[0])


def cheaper_caches(resized: Model) -> Iterator[Remedy[Design]]:
    """Yield the sizes of an existing cache that promise to cost clearly less than a design with enough nodes.

    The nodes are assumed to cost in proportion to their operations. A cache shrinks only if its hits are measured.
    """
    design = resized.design
    costs = resized.costs or {}
    if design.cache is None or "cache" not in costs:
        return
    node_cost = math.fsum(cost for part, cost in costs.items() if part not in ("cache", "traffic"))
    may_shrink = has_measured_hits(design, resized.workload.popularity)
    for factor in _size_factors(design, resized.workload, may_shrink=may_shrink):
        remedy = _resized_cache(design, resized.workload, factor)
        load_ratio = _node_operations(Model(remedy.apply(design), resized.workload)) / _node_operations(resized)
        spared_nodes = max(1 - load_ratio, 0.0)  # a smaller cache may fit the nodes that there are
        if spared_nodes * node_cost + (1 - factor) * costs["cache"] >= MIN_SHARE_SAVED * (node_cost + costs["cache"]):
            yield remedy


def _node_operations(model: Model) -> float:
    """Return the operations that a mean request causes on the nodes behind a cache."""
    read_fraction = model.workload.read_fraction
    hits = model.hits(model.workload.load.peak())
    misses = read_fraction * (1.0 if hits is None else hits.miss_ratio)
    operations = misses * replicas_read(model.design) + (1 - read_fraction) * model.design.replicas
    return max(operations, sys.float_info.min)


def _can_add_cache(design: Design, workload: Workload) -> bool:
    return design.cache is None and workload.popularity is not None and design.placing.cacheable


def _has_hot_keys(design: Design, workload: Workload) -> bool:
    hottest_share = 0.0 if workload.popularity is None else float(workload.popularity.pmf(0))
    return bool(design.hot_keys) or hottest_share * design.nodes >= MIN_HOT_KEY_LOAD


def hot_key_cache(key_count: int) -> Remedy[Design]:
    """Return the change to a small cache that keeps the most popular keys."""
    return design_remedy(
        moves.HOT_KEY_CACHE,
        f"a cache for the {key_count:,} hottest keys",
        {"cache.objects": key_count, "cache.policy": "lfu"},
        partial(with_fields, cache=Cache(key_count, policy="lfu")),
        HOT_KEY_CACHE_TRADEOFF,
        detail=f'cache.objects = {key_count}, cache.policy = "lfu"',
    )


def _large_cache(objects: int) -> Remedy[Design]:
    return design_remedy(
        moves.CACHE,
        f"a cache of {objects:,} objects",
        {"cache.objects": objects},
        partial(with_fields, cache=Cache(objects, writes="cache-aside")),  # the default of a plan file
        CACHE_TRADEOFF,
        detail=f"cache.objects = {objects}",
    )


def _size_factors(design: Design, workload: Workload, *, may_shrink: bool) -> list[float]:
    """Return the multiples that suit the size of a cache, up to the first that holds all objects."""
    cache = design.cache
    if cache is None or workload.popularity is None or cache.size == cache.default_size:
        return []
    cached_share = cached_objects(cache, workload, design.cache_overhead) / workload.popularity.n
    return [factor for factor in CACHE_FACTORS if (may_shrink if factor < 1 else cached_share * factor / 2 < 1)]


def _resized_cache(design: Design, workload: Workload, factor: float) -> Remedy[Design]:
    cache = design.cache
    assert cache is not None
    size = max(round(factor * cache.size), 1)
    price = cache.price and factor * cache.price
    change: dict[str, Any] = {f"cache.{cache.by}": size} | ({"cache.price": price} if price else {})
    resized = replace(cache, size=size, price=price)
    apply = partial(with_fields, cache=resized)
    move, tradeoff = cache_move(design, resized, workload)
    return design_remedy(move, f"a cache of {cache_size_text(resized)}", change, apply, tradeoff)
