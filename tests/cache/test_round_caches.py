"""Sizes outside a curve's grid, times that equal their limit, and a published table."""

from dataclasses import replace

import numpy as np
import pytest

from scalemodel import cache
from scalemodel.cache import Trace, Zipf
from scalemodel.errors import InputError, InputTypeError

KEYS = Zipf(10**9, 1.2)


def test_a_curve_asks_its_formula_outside_its_sizes():
    curve = cache.che_curve(KEYS)
    assert curve.at([0, 1000, 1e12]) == pytest.approx([1, cache.che(KEYS, 1000).miss_ratio, 0])
    assert curve.size_for(0.3) == 736
    assert len(curve.to_frame()) <= 48
    assert cache.observed_curve(1e6, 0.9).at(1e5) == pytest.approx(0.1 ** (0.25**0.2 * 0.4**0.5))


def test_chosen_sizes_are_the_only_answers():
    assert cache.che_curve(KEYS, sizes=[100, 1000]).size_for(0.3) == 1000


def test_a_sampled_curve_warns_below_its_first_size():
    curve = cache.miss_ratio_curve(cache.irm_trace(Zipf(20_000, 1.0), 40_000), "shards")
    assert curve.at([0, curve.sizes[0]]) == pytest.approx([1, curve.miss_ratios[0]])
    with pytest.warns(UserWarning, match="begins at"):
        curve.at(500)
    with pytest.warns(UserWarning, match="can cost less"):
        cache.cache_cost(curve, 1, 5, 0.1, 1e6)


def test_sizes_are_rounded_from_one_up():
    sizes = np.logspace(0, 2, 5)
    assert cache.che_curve(KEYS, sizes=sizes).sizes.tolist() == [1, 3, 10, 32, 100]
    assert cache.sweep(Trace([1, 2]), "lru", sizes)["size"].tolist() == [1, 3, 10, 32, 100]
    assert cache.sweep(Trace([1, 2]), "lru", [1, 1.2, 2])["size"].tolist() == [1, 2]
    with pytest.raises(InputError, match="cache size"):
        cache.che_curve(KEYS, sizes=[0.9])
    with pytest.raises(InputTypeError, match="sizes="):
        cache.che_curve(KEYS, sizes)


def test_the_cheapest_size_can_lie_below_the_default_sizes():
    cost = cache.cache_cost(cache.observed_curve(64e9, 0.9, "bytes"), 300, 5, 0.1)
    assert cost.least == pytest.approx(51.03, abs=0.01)
    assert cost.best == pytest.approx(2.8 * 2**30, rel=0.05)


def test_each_chosen_size_has_a_row_of_costs():
    sizes = [10**7, 1002, 1001, 1000]
    cost = cache.cache_cost(cache.observed_curve(1e6, 0.9), 1000, 5, 0.1, 1000, sizes)
    assert cost.to_frame()["size_objects"].tolist() == sizes[::-1]


@pytest.mark.parametrize("start", [0, 1.7e9])
@pytest.mark.parametrize(("ttl", "hits"), [(0.1, 0), (0.100002, 500)])
def test_a_copy_expires_at_its_ttl_and_no_sooner(start, ttl, hits):
    trace = Trace([1] * 1000, times=start + np.arange(1000) / 10, writes=[False] * 1000)
    assert cache.simulate(trace, "lru", 1, ttl=ttl).hits == hits
    assert cache.freshness(trace, 1, ttl=ttl).hits == hits


def test_a_fetch_of_the_warm_up_delays_only_the_counted_requests():
    replay = cache.simulate(Trace([1] * 4, times=[0, 1, 2, 3]), "lru", 1, warmup=2)
    delays = cache.delayed_hits(replay, 3)
    assert (delays.requests, delays.fetches, delays.delayed, delays.hits) == (2, 0, 1, 1)
    assert delays.mean_wait == pytest.approx(0.5)


def test_adaptsize_warns_of_a_size_in_objects():
    with pytest.warns(UserWarning, match="by='bytes'"):
        cache.simulate(Trace([1, 1], sizes=[1000, 1000]), "lru", 10, admission="adaptsize")


def test_lru_has_the_hits_of_go_cache_benchmark():
    """The rows of lru-groupcache in the README of github.com/scalalang2/go-cache-benchmark, at 0b972afa.

    YCSB's generator is exact for the first two ranks, and follows a continuous power law from there on.
    """
    keys = 500_000
    weights = np.arange(1, keys + 1) ** -0.99
    first, second = np.cumsum(weights[:2]) / weights.sum()
    draws = np.random.default_rng(0).random(2_500_000)
    later_ranks = np.interp(draws, [second, 1], [2**0.01, keys**0.01]) ** 100
    ranks = np.where(draws < second, draws >= first, later_ranks.astype(int))
    trace = Trace(ranks)
    hit_ratios = [cache.simulate(trace, "lru", size).hit_ratio for size in (500, 5000, 50_000)]
    assert hit_ratios == pytest.approx([0.3657, 0.5536, 0.7552], abs=0.001)


def test_a_slow_fetch_delays_the_end_of_a_warm_up():
    cold = cache.warm_up(Zipf(10_000, 0.8), 1000, 10, lost=0.3)
    assert replace(cold, fetch_time=2).time_to(1) == pytest.approx(2 + cold.fill_time)


def test_a_cache_that_never_pays_keeps_the_default_sizes():
    curve = cache.che_curve(Zipf(10**6, 0.9), object_size=1e6)
    cost = cache.cache_cost(curve, 1, 5, 0.1)
    assert not cost.pays
    assert np.array_equal(cost.sizes, curve.sizes)
