"""The popularity of the reads that reach a store of a system through the caches in front of it."""

import math
from dataclasses import replace

import numpy as np

from ...._base.array_cache import array_cache
from ...._base.arrays import Floats
from ...._base.special import root
from ....cache import CheResult
from ....workload import Popularity, Uniform
from ....workload.model import EarlierCaches
from .hot_keys import KnownKeys

MAX_HIT_RATIO = 1 - 1e-9
"""The misses of a cache that has none are those of one that has almost none."""

DIRECT_ROUTE: EarlierCaches = ((1.0, ()),)
"""All reads reach the store without an earlier cache."""


def passed_share(hit_ratios: tuple[float, ...]) -> float:
    """Return the share of the reads that miss some caches in series."""
    return math.prod(1 - min(hit_ratio, MAX_HIT_RATIO) for hit_ratio in hit_ratios)


@array_cache(maxsize=256)
def route_weights(popularity: Popularity, earlier: EarlierCaches) -> Floats:
    """Return each key's share of the reads of each route, over its share of all reads that reach the store."""
    if not earlier:
        return np.ones((1, 1))
    counts, probabilities = popularity.groups()
    weights = np.array([_missed(counts.astype(float), probabilities, hit_ratios) for _, hit_ratios in earlier])
    mean_weights = np.average(weights, axis=0, weights=[share for share, _ in earlier])
    return weights / np.maximum(mean_weights, 1e-300)


@array_cache(maxsize=256)
def behind_caches(popularity: Popularity, earlier: EarlierCaches, own_hits: CheResult | None) -> CheResult | None:
    """Return the hits of a store's own cache, if it has one, for the reads that earlier caches let through.

    The store's rate counts only those reads. So one minus the `hits` of a key is the multiple of its usual reads that
    the nodes receive, which exceeds 1 for a rare key. Keys that the plan names were measured at the store, and keep
    their share.
    """
    others = popularity.others if isinstance(popularity, KnownKeys) else popularity
    if isinstance(others, Uniform):
        return own_hits
    counts, probabilities = popularity.groups()
    other_counts, other_probabilities = others.groups()
    weights = np.ones(len(counts))
    weights_by_route = [_missed(other_counts.astype(float), other_probabilities, ratios) for _, ratios in earlier]
    shares = [share for share, _ in earlier]
    weights[len(counts) - len(other_counts) :] = np.average(weights_by_route, axis=0, weights=shares)
    if own_hits is None:
        return CheResult("lru", 0.0, 0.0, 0.0, 0.0, counts, probabilities, 1 - weights)
    misses = weights * (1 - own_hits.hits)
    hit_ratio = max(1 - float(counts @ (probabilities * misses)), 0.0)
    return replace(own_hits, hit_ratio=hit_ratio, byte_hit_ratio=hit_ratio, hits=1 - misses)


def _missed(counts: Floats, probabilities: Floats, hit_ratios: tuple[float, ...]) -> Floats:
    """Return each key's share of the misses of some LRU caches in series, over its share of their requests."""
    weights = np.ones(len(counts))
    for hit_ratio in hit_ratios:
        arriving = weights * probabilities
        weights = weights * np.exp(-arriving * _characteristic_time(counts, arriving, min(hit_ratio, MAX_HIT_RATIO)))
        weights /= counts @ (weights * probabilities)
    return weights


def _characteristic_time(counts: Floats, probabilities: Floats, hit_ratio: float) -> float:
    """Return the requests for which an LRU cache with a hit ratio keeps an unused key (Che's approximation)."""

    def excess(log_time: float) -> float:
        return -float(counts @ (probabilities * np.expm1(-probabilities * math.exp(log_time)))) - hit_ratio

    # A key hits with a probability below p T, and all keys together miss with one below n / (e T).
    shortest = hit_ratio / 2
    longest = float(counts.sum()) / (1 - hit_ratio)
    return math.exp(root(excess, math.log(shortest), math.log(longest), 1e-10, 0.0))
