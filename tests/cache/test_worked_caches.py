"""Caches that are small or even enough to work out by hand."""

import math

import numpy as np
import pytest
from scipy import integrate, optimize, stats

from scalemodel.cache import (
    AdaptSize,
    Misses,
    Trace,
    cache_tree,
    che,
    expiring_lru,
    expiry_wave,
    miss_ratio_curve,
    simulate,
    stampede,
    tandem,
    ttl_cache,
    warm_up,
)
from scalemodel.cache.expiring import _lifetime
from scalemodel.cache.traced_hits import _scaled_to_mean, _write_mask
from scalemodel.workload import Empirical, Uniform, Zipf

TWO_OBJECTS = Empirical([2, 1])
GOLDEN = (math.sqrt(5) - 1) / 2
"""With room for one of the two objects, LRU lacks them with probabilities x² and x, whose sum is 1."""


def test_q_lru_admits_a_share_of_the_misses():
    """The odds of being cached are q (e^pT - 1). With e^pT = 9 and 3, they are 2 and 1/2, which fills one place."""
    result = che(TWO_OBJECTS, 1, "qlru", q=0.25)
    assert result.hit_ratio == pytest.approx(2 / 3 * 2 / 3 + 1 / 3 * 1 / 3)
    assert result.characteristic_time == pytest.approx(3 * math.log(3))


def test_k_lru_admits_what_the_previous_list_holds():
    """One place is filled if the product of the two odds is 1."""
    growth = optimize.brentq(lambda y: GOLDEN * (y**2 - 1) * GOLDEN**2 * (y - 1) - 1, 1, 9)
    odds = GOLDEN * (growth**2 - 1)
    assert che(TWO_OBJECTS, 1, "klru", k=2).hit_ratio == pytest.approx((2 * odds + 1) / 3 / (1 + odds))
    assert che(TWO_OBJECTS, 512, "klru", object_size=512).hits[0] == pytest.approx(odds / (1 + odds))


@pytest.mark.parametrize(("policy", "options"), [("lru", {}), ("qlru", {"q": 1}), ("klru", {"k": 1})])
def test_three_spellings_of_lru(policy, options):
    assert che(TWO_OBJECTS, 1, policy, **options).hits == pytest.approx([GOLDEN, GOLDEN**2])


def test_the_popularity_of_the_misses():
    misses = Misses(TWO_OBJECTS, che(TWO_OBJECTS, 1))
    first_share = 2 * GOLDEN**2 / (2 * GOLDEN**2 + GOLDEN)
    assert misses.quantile([first_share - 0.01, first_share + 0.01]).tolist() == [0, 1]


def test_an_invalidated_entry_is_served_only_while_it_survives():
    result = ttl_cache(Uniform(4), 6, 2.5, update_rate=0.3, invalidate=True)
    assert result.mean_age == pytest.approx(stats.truncexpon(0.3 * 2.5, scale=1 / 0.3).mean())
    assert ttl_cache(Uniform(4), 6, math.inf, update_rate=0.25, invalidate=True).mean_age == pytest.approx(4)


def test_a_ttl_that_each_hit_restarts():
    """The k-th hit of an entry follows k gaps below the TTL, and is fresh if none of them had an update."""
    hits = fresh_hits = ages = 0
    for rate in (3, 1.5):
        misses = rate * math.exp(-rate * 0.7)
        gap = stats.truncexpon(rate * 0.7, scale=1 / rate)
        counts = np.arange(1, 400)
        kth_hits = misses * (1 - misses / rate) ** counts
        hits += kth_hits.sum()
        ages += kth_hits @ counts * gap.mean()
        fresh_hits += kth_hits @ gap.expect(lambda t: math.exp(-0.3 * t)) ** counts
    result = ttl_cache(TWO_OBJECTS, 4.5, 0.7, reset=True, update_rate=0.3)
    assert result.hit_ratio == pytest.approx(hits / 4.5)
    assert result.mean_age == pytest.approx(ages / hits)
    assert result.stale_share == pytest.approx(1 - fresh_hits / hits)


def test_lfu_keeps_a_part_of_the_last_object():
    result = che(TWO_OBJECTS, 140, "lfu", object_size=100)
    assert result.hit_ratio == pytest.approx(TWO_OBJECTS.pmf(0) + 0.4 * TWO_OBJECTS.pmf(1))
    assert result.byte_miss_ratio == pytest.approx(result.miss_ratio)


def test_a_hot_entry_whose_ttl_restarts_is_never_refreshed():
    result = ttl_cache(Uniform(10), 1000, 60, reset=True, update_rate=0.01)
    assert (result.hit_ratio, result.stale_share, result.mean_age) == pytest.approx((1, 1, math.inf))


@pytest.mark.parametrize(("reads", "ttl"), [(0.3, 5.0), (1.5, 7.0), (1.5, 30.0), (20.0, 7.0)])
def test_an_entry_lives_until_a_long_gap_a_write_or_its_ttl(reads, ttl):
    """An entry is evicted 2 s after a read that no other follows. Step through its survival in milliseconds."""
    long_gap = math.exp(-2 * reads)
    periods = [np.ones(2001)]
    start = 1 - long_gap
    while 2 * len(periods) < ttl:
        periods.append(start - reads * long_gap * integrate.cumulative_trapezoid(periods[-1], dx=0.001, initial=0))
        start = periods[-1][-1]
    survival = np.concatenate([(period[1:] + period[:-1]) / 2 for period in periods])[: round(1000 * ttl)]
    expected = survival @ np.exp(-0.02 * (np.arange(len(survival)) + 0.5) / 1000) / 1000
    assert _lifetime(np.array([reads]), 2.0, ttl, np.array([0.02])) == pytest.approx([expected], rel=1e-6)


def test_reads_after_a_write():
    """Each object has 0.4 reads/s, so an entry serves 1.2 hits in its 3 s, which are 150 requests."""
    around, through, aside = (
        expiring_lru(Uniform(100), 5000, 50, read_fraction=0.8, ttl=3, writes=writes, object_size=50)
        for writes in ("write-around", "write-through", "cache-aside")
    )
    assert around.byte_hit_ratio == pytest.approx(6 / 11)
    assert around.after_write(50) == pytest.approx((6 / 11 * 2 / 3, 5 / 11))
    assert around.after_write(200) == pytest.approx((0, 5 / 11))
    assert through.after_write(149) == (0, 0)
    assert through.after_write(151) == pytest.approx((0, 1 - through.hit_ratio))
    assert aside.after_write(50) == (0, 1)


@pytest.mark.parametrize(("rate", "ttl", "beta"), [(2.0, 1.5, 1.4), (20.0, 10.0, 0.6)])
def test_xfetch_refreshes_are_a_poisson_process_that_speeds_up(rate, ttl, beta):
    times = np.linspace(0, ttl + 12, 100_001)
    eagerness = np.minimum(np.exp((times - ttl) / (beta * 0.5)), 1)
    refreshes = integrate.cumulative_trapezoid(rate * eagerness, times, initial=0)
    first = rate * eagerness * np.exp(-refreshes) * times[1]
    first[0] /= 2
    during_the_fetch = np.interp(times + 0.5, times, refreshes) - refreshes
    result = stampede(rate, ttl, 0.5, "xfetch", beta)
    assert result.regenerations == pytest.approx(1 + first @ during_the_fetch, rel=1e-4)
    assert result.lead == pytest.approx(first @ np.maximum(ttl - times, 0), rel=1e-4)
    assert result.expires == pytest.approx(math.exp(-np.interp(ttl, times, refreshes)), rel=1e-4)


def test_refreshes_peak_when_the_last_key_expires():
    """200 keys expire per second for 5 s, and each is refreshed by its next request."""
    assert expiry_wave(1000, 0.3, 50, 0.1) == pytest.approx(200 * stats.expon(scale=1 / 0.3).cdf(5))


def test_warming_up_with_equally_popular_objects():
    """Each object has 0.2 requests/s. Misses fall as 200 e^(-t/5), to the capacity of 80 and then to 40."""
    cold = warm_up(Uniform(1000), 200, 800, capacity=80)
    assert cold.fill_time == pytest.approx(5 * math.log(5))
    assert cold.longest_wait == pytest.approx(600 / 80 - 5 * math.log(2.5), rel=1e-4)
    assert cold.overloaded_for == pytest.approx((800 - 40 * 5 * math.log(5)) / (80 - 40), rel=1e-4)
    frame = cold.to_frame()
    assert list(frame["origin_rate"]) == pytest.approx(list(200 * np.exp(-frame["time_s"] / 5)))
    assert frame["time_s"].is_monotonic_increasing
    assert frame["time_s"].is_unique
    partial = warm_up(Uniform(1000), 200, 800, lost=0.25)
    assert partial.peak_origin_factor == pytest.approx(0.4 / 0.2)
    assert partial.hit_ratio(5 * math.log(2)) == pytest.approx(0.75 * 0.8 + 0.25 * 0.5)


def test_a_tree_of_equally_popular_objects():
    """The root gets 0.6 and 0.15 of the requests. A leaf sent none for an object during its own eviction time."""
    tree = cache_tree(Uniform(100), [20, 40], 50, shares=[3, 1])
    root_time = math.log(2) / 0.75
    first_time = -math.log(0.8) / 0.75  # that of the second leaf exceeds the root's
    expected = 0.6 * 0.5 * math.exp(0.6 * first_time) + 0.15 * math.exp(-0.6 * root_time)
    assert tree.reaching == pytest.approx((0.75, 0.25, 0.75))
    assert tree.miss_ratio == pytest.approx(expected)
    assert tree.naive_miss_ratio == pytest.approx(0.75 * 0.5)


def test_a_small_cache_behind_a_larger_one_changes_nothing():
    popularity = Zipf(1000, 0.8)
    assert tandem(popularity, [100, 5, 400]).miss_ratio == pytest.approx(tandem(popularity, [100, 400]).miss_ratio)


def test_bytes_and_curve_of_a_short_trace():
    trace = Trace([1, 2, 1, 3, 2, 3], sizes=[10, 20, 10, 70, 20, 70])
    result = simulate(trace, "lru", 2, window=3)
    assert result.byte_hit_ratio == pytest.approx(80 / 200)
    assert list(result.windows()["byte_miss_ratio"]) == pytest.approx([30 / 40, 90 / 160])
    curve = miss_ratio_curve(trace, sizes=[2, 8])
    assert curve.at([0.5, 2, 4, 8]) == pytest.approx(np.array([5.5, 4, 3.5, 3]) / 6)
    assert (curve.size_for(0.7), curve.size_for(0.6)) == (2, 8)


def test_adaptsize_chooses_the_best_scale_of_its_model():
    """Search all scales for the objects of the third interval, in which older requests count half."""
    sizes = np.repeat([100, 700, 5000], [40, 20, 10])
    first, second = np.repeat([4, 6, 12], [40, 20, 10]), np.repeat([1, 9, 18], [40, 20, 10])
    keys = np.concatenate([np.repeat(np.arange(70), counts) for counts in (first, second, first)])
    rates = first / 2 + second

    def hits(scale):
        def cached(time):
            return 1 / (1 + np.exp(sizes / scale) / np.expm1(rates * time))

        return rates @ cached(optimize.brentq(lambda time: cached(time) @ sizes - 20_000, 1e-9, 9))

    scales = AdaptSize(400).scales(Trace(keys, sizes[keys]), 20_000)
    assert scales[0] == 20_000
    assert hits(scales[2]) == pytest.approx(max(map(hits, np.geomspace(100, 20_000, 60))), rel=0.002)


@pytest.mark.parametrize("read_fraction", [0.3, 0.9])
def test_a_trace_is_converted_to_another_share_of_reads(read_fraction):
    trace = Trace(np.zeros(20_000, int), writes=np.arange(20_000) % 4 == 0)
    assert _write_mask(trace.writes, 0.75, read_fraction).mean() == pytest.approx(1 - read_fraction, abs=0.01)


@pytest.mark.parametrize(("mean", "expected"), [(0.35, [0.4, 0.2]), (0.85, [0.9, 0.7])])
def test_a_mean_hit_ratio_is_reached_by_halving_the_hits_or_the_misses(mean, expected):
    assert _scaled_to_mean(np.array([0.8, 0.4]), np.array([0.75, 0.25]), mean) == pytest.approx(expected)
