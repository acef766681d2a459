"""The hits, the latency and the refill of a cluster's cache, and its stale reads, against closed forms."""

import math

import numpy as np
import pytest
from round_plans import CACHE, TWO_REGIONS, round_model

from scalemodel.cache import che
from scalemodel.latency import Exponential
from scalemodel.plan.cluster_model.state.cache_hits import _with_hit_ratio, cached_objects
from scalemodel.plan.cluster_model.state.cache_refill import (
    expiry_arguments,
    fails_while_cold,
    overloading_stampede,
    refill,
)
from scalemodel.plan.cluster_model.state.consistency import _Contacted, _miss_probability
from scalemodel.workload import HotSet

CONSTANT = {"read": {"constant": "4 ms"}, "contention": 0}
LOCAL_ONE = {"reads": "LOCAL_ONE", "writes": "LOCAL_ONE"}


def exponential(milliseconds):
    return {"law": "exponential", "mean": f"{milliseconds} ms"}


@pytest.mark.parametrize(
    ("writes", "stores", "valid_share"), [("write-through", 9000, 1), ("cache-aside", 0, 10.5 / 19.5)]
)
def test_the_cache_of_a_region_sees_its_own_reads_and_all_writes(writes, stores, valid_share):
    model = round_model(cluster=TWO_REGIONS, cache={"bytes": "100 GB", "ttl": "1000 s", "writes": writes})
    assert cached_objects(model.design.cache, model.workload, 120) == pytest.approx(100e9 / 2320)
    assert model._cache_load(30_000).use == pytest.approx((100 / 2320, 10_500 / 1e6, stores / 1e6, valid_share))


@pytest.mark.parametrize(("hit_ratio", "hot", "cold"), [(0.9, 1, 0.75), (0.64, 1, 0.1), (0.3, 0.5, 0)])
def test_an_observed_hit_ratio_keeps_the_hot_keys_longest(hit_ratio, hot, cold):
    modelled = che(HotSet(1000, hot_share=0.2, hot_requests=0.6), 400, "lfu")
    observed = _with_hit_ratio(modelled, hit_ratio)
    hits_by_key = np.repeat(observed.hits, observed.counts.astype(int))
    assert (hits_by_key[:200].mean(), hits_by_key[200:].mean()) == pytest.approx((hot, cold))


def test_a_miss_waits_for_the_lookup_and_then_for_a_node():
    latency = {"read": exponential(4), "hit": exponential(3), "contention": 0.5}
    model = round_model(cache=CACHE, consistency=LOCAL_ONE, latency=latency)
    assert model.under(1).reads.sf(0.009) == pytest.approx(0.2 * math.exp(-3) + 0.8 * math.exp(-1.5), rel=0.005)
    late_share = float(model.under(30_000).reads.sf(0.009))
    assert model.under(10_000).reads.room(0.009, late_share) == pytest.approx(3, rel=0.01)


def test_a_refill_gets_the_capacity_that_the_writes_leave():
    """The nodes have 120,000 operations/s. Writes take 27,000, and a read takes two."""
    model = round_model(cache=CACHE, latency=CONSTANT)
    warm_up = refill(model.under(30_000), model.under(30_000, cold=True))
    figures = warm_up.rate, warm_up.capacity, warm_up.size, warm_up.fetch_time
    assert figures == pytest.approx((21_000, 46_500, 2e8, 0.004), rel=0.01)


@pytest.mark.parametrize(
    ("objects", "rate", "fails"), [(10**9, 50_000, False), (10**9, 56_000, True), (10**5, 56_000, False)]
)
def test_a_cold_cache_fails_requests_only_if_the_overload_outlasts_the_timeout(objects, rate, fails):
    """The nodes serve 52,000 requests/s without the cache, and 59,000 with it."""
    model = round_model(workload={"objects": objects}, cache=CACHE | {"objects": objects // 5})
    assert fails_while_cold(model.under(rate, cold=True)) == fails


def test_an_observed_cache_refills_by_one_object_per_miss():
    """From a quarter of its size on, a share r of the cache misses with 0.4^(r^0.2)."""
    model = round_model(cache=CACHE, observed={"rate": 10_000, "nodes": 6, "hits": 0.6, "cache": CACHE})
    warm_up = refill(model.under(30_000), model.under(30_000, cold=True), lost=0.25)
    assert warm_up.lost * warm_up.size == pytest.approx(5e7)
    shares = (np.arange(10_000) + 0.5) / 20_000
    powers = np.where(shares < 0.25, 0.25**0.2 * np.sqrt(4 * shares), shares**0.2)
    seconds_until_half_full = 1e8 * np.mean(1 / (21_000 * 0.4**powers))
    hit_ratio = warm_up._refilled_hit_ratio(np.array([seconds_until_half_full]))
    assert hit_ratio == pytest.approx(1 - 0.4 ** (0.5**0.2), rel=0.001)


def test_a_stampede_is_the_reads_of_the_hottest_key_in_one_region_during_a_fetch():
    model = round_model(
        workload={"read_fraction": 1, "hot_keys": {"a": 0.9}},
        cluster=TWO_REGIONS,
        placement={"replicas": 6},
        consistency=LOCAL_ONE,
        cache={"objects": 1000, "ttl": "30 s"},
        latency=CONSTANT,
    )
    assert expiry_arguments(model.under(200_000)) == pytest.approx((90_000, 30, 0.004), rel=0.01)
    assert overloading_stampede(model.under(200_000, cold=True)) == pytest.approx(361, rel=0.01)
    assert overloading_stampede(model.under(100_000, cold=True)) is None


@pytest.mark.parametrize(("changes", "misses"), [({"cache": CACHE}, 0), ({"cache": CACHE | {"policy": "fifo"}}, 0.8)])
def test_a_read_is_stale_if_it_asks_a_replica_that_is_still_writing(changes, misses):
    """Two of three replicas lack an acknowledged write, and an exponential time has no memory."""
    model = round_model(consistency=LOCAL_ONE, latency={"read": exponential(10)}, **changes)
    assert model.under(1).stale_reads(0.02) == pytest.approx(misses * 2 / 3 * math.exp(-2), rel=0.05)


def test_a_write_reaches_another_region_after_half_a_round_trip():
    """32% of the reads follow a write in the other region. That write had a head start of its median latency."""
    model = round_model(
        workload={"regions": {"eu": 0.8, "us": 0.2}},
        cluster=TWO_REGIONS,
        placement={"replicas": 6},
        consistency=LOCAL_ONE,
        latency={"read": exponential(10)},
    )
    local = 2 / 3 * math.exp(-5)
    remote = math.exp(-1) / 2
    assert model.under(1).stale_reads(0.05) == pytest.approx(0.68 * local + 0.32 * remote, rel=0.05)


@pytest.mark.parametrize(
    ("writes", "reader", "contacted", "stale"),
    [
        ("LOCAL_ONE", 1, (0, 2), 1),  # the write is still on its way
        ("LOCAL_ONE", 1, (1, 0), 2 / 3 * math.exp(-2.1)),  # the read travels for 40 ms
        ("LOCAL_ONE", 0, (0, 2), (math.exp(-0.1) / 2) ** 2),  # both travel
        ("QUORUM", 1, (1, 0), 0),  # the three replicas of the first region have acknowledged
        ("EACH_QUORUM", 0, (1, 0), math.exp(-4.1) / 3),  # the write has waited for a round trip
    ],
)
def test_a_read_2_ms_after_a_write_in_the_first_region(writes, reader, contacted, stale):
    tables = round_model(cluster=TWO_REGIONS, consistency=LOCAL_ONE | {"writes": writes}).design.tables
    share = _miss_probability(
        tables,
        (3, 3),
        0,
        reader,
        _Contacted(contacted, leader=0.0),
        Exponential(0.02),
        0.002,
        followers_serve_late=False,
    )
    assert share == pytest.approx(stale, rel=0.005)
