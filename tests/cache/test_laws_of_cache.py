"""The five laws of tests/README.md, for the cache models."""

import math
import pickle

import numpy as np
import pandas as pd
import pytest
from laws import (
    Refused,
    assert_arguments_count,
    assert_displays,
    assert_same,
    assert_units_agree,
    names_without_law,
    round_draws,
    seeds,
)

from scalemodel import cache
from scalemodel.cache import Trace, Zipf
from scalemodel.workload import Empirical, Uniform

KEYS = Zipf(200, 1.0)
ROWS = 300
IDS = np.random.default_rng(0).zipf(1.3, ROWS) % 50
WRITES = np.random.default_rng(1).random(ROWS) < 0.2
TRACE = Trace(IDS, sizes=IDS % 3 + 1, times=np.arange(ROWS), writes=WRITES, count="requests")


def figures(result):
    """Return the numbers of a result's table, without the columns that repeat an argument."""
    if isinstance(result, float | np.ndarray):
        return result
    assert_displays(result)
    frame = result if isinstance(result, pd.DataFrame) else result.to_frame()
    return frame.select_dtypes("number").drop(columns=["size", "ttl_s"], errors="ignore").to_numpy()


def test_every_model_has_a_law():
    """The laws read a result through the call that returns it."""
    results = ["CacheCost", "CacheNetwork", "CacheResult", "CheResult", "DelayedHits", "ExpiringResult"]
    results += ["FreshnessResult", "MissRatioCurve", "ModelError", "PolicyCurves", "Stampede", "TTLResult", "WarmUp"]
    catalogues = ["Admission", "Policy"]
    assert names_without_law(cache, __file__) == sorted(results + catalogues)


# Units


def ticking(time, start=0):
    """A request at each tick, so that every limit in whole ticks ends just at a request."""
    return Trace(IDS, times=[time(start + tick) for tick in range(ROWS)], writes=WRITES, count="requests")


def cache_log(draw, time, start=0):
    times = [time(start + tick) for tick in range(ROWS)]
    return Trace(IDS, times=times, writes=WRITES, ttls=[time(draw())] * ROWS, count="reads")


REPLAYS = {
    "simulate": lambda draw, time, start: [
        cache.simulate(ticking(time, start), "lru", 20, ttl=time(draw()), renew=renew).hits for renew in (False, True)
    ],
    "sweep": lambda draw, time, start: cache.sweep(ticking(time, start), "lru", [20], ttl=time(draw())).hits,
    "miss_ratio_curve": lambda draw, time, start: cache.miss_ratio_curve(cache_log(draw, time, start)).at([5, 50]),
    "flush_after": lambda draw, time, start: (
        cache.freshness(ticking(time, start), 20, "write-back", flush_after=time(draw())).lost_mean
    ),
    "compare_freshness": lambda draw, time, start: (
        cache.compare_freshness(ticking(time, start), 20, ttl=time(draw())).hits
    ),
    "delayed_hits": lambda draw, time, start: (
        cache.delayed_hits(cache.simulate(ticking(time, start), "lru", 1), time(draw())).delayed
    ),
}
FORMULAS = {
    "expiring_lru": lambda draw, time, unit: figures(
        cache.expiring_lru(KEYS, draw(), draw() / unit, read_fraction=0.9, ttl=time(draw()), writes="write-around")
    ),
    "ttl_cache": lambda draw, time, unit: (
        cache.ttl_cache(KEYS, draw() / unit, time(draw()), update_rate=0.1 / unit).stale_share
    ),
    "observed_curve": lambda draw, time, unit: cache.observed_curve(
        100, 0.5, sizes=[50], ttl=time(draw()), rate=draw() / unit
    ).at([10, 50]),
    "stampede": lambda draw, time, unit: (
        cache.stampede(draw() / unit, time(draw()), time(draw()), "xfetch").regenerations
    ),
    "expiry_wave": lambda draw, time, unit: cache.expiry_wave(1000, draw() / unit, time(draw()), 0.1) * unit,
    "warm_up": lambda draw, time, unit: cache.warm_up(KEYS, draw() / unit, 100).hit_ratio(time(draw())),
}


@seeds()
@pytest.mark.parametrize("start", [0, 1_700_000_000_000], ids=["from_0", "from_1970"])
@pytest.mark.parametrize("name", REPLAYS)
def test_a_replay_is_the_same_in_any_unit(name, start, seed):
    assert_units_agree(lambda draw, time, unit: REPLAYS[name](draw, time, start), seed)


@seeds()
@pytest.mark.parametrize("name", FORMULAS)
def test_a_formula_is_the_same_in_any_unit(name, seed):
    assert_units_agree(FORMULAS[name], seed)


# Order and form

OF_A_LIST = {  # `tandem` is an exception, because its list is the order in which requests reach the caches
    "che": lambda counts: cache.che(Empirical(counts), 2),
    "exact_lru": lambda counts: cache.exact_lru(np.divide(counts, sum(counts)), 2),
    "cache_tree": lambda sizes: cache.cache_tree(KEYS, sizes, 50, shares=sizes).miss_ratio,
    "che_curve": lambda sizes: cache.che_curve(KEYS, sizes=sizes),
    "observed_curve": lambda sizes: cache.observed_curve(10, 0.5, sizes=sizes),
    "miss_ratio_curve": lambda sizes: cache.miss_ratio_curve(TRACE, sizes=sizes),
    "compare_curves": lambda sizes: cache.compare_curves(TRACE, ["lru", "fifo"], sizes=sizes),
    "model_error": lambda sizes: cache.model_error(TRACE, sizes),
    "cache_cost": lambda sizes: cache.cache_cost(cache.miss_ratio_curve(TRACE), 1000, 5, 0.1, 1000, sizes),
}


@seeds(default=1)
@pytest.mark.parametrize("name", OF_A_LIST)
def test_the_order_and_form_of_a_list_change_nothing(name, seed):
    draw = round_draws(seed)
    values = [draw(1, 3), draw(5, 10), draw(20, 30), draw(50, 100)]
    expected = figures(OF_A_LIST[name](values))
    for form in (values[::-1], np.array(values, float), pd.Series(values)):
        assert_same(figures(OF_A_LIST[name](form)), expected)


@pytest.mark.parametrize("policy", cache.POLICIES)
def test_the_names_of_keys_change_nothing(policy):
    names = pd.Series([f"user:{100 - key}" for key in IDS])
    assert cache.simulate(names, policy, 20).hits == cache.simulate(Trace(IDS), policy, 20).hits


# Two routes

CURVES = {
    "che_curve": lambda **options: cache.che_curve(KEYS, object_size=10, **options),
    "observed_curve": lambda **options: cache.observed_curve(500, 0.9, **options),
    "miss_ratio_curve": lambda **options: cache.miss_ratio_curve(TRACE, **options),
}


@seeds()
@pytest.mark.parametrize("name", CURVES)
def test_a_curve_is_the_same_on_any_grid(name, seed):
    size = round_draws(seed)(1, 30)
    curve = pickle.loads(pickle.dumps(CURVES[name]()))
    ratio = CURVES[name](sizes=[size]).miss_ratios[0]
    assert_same(curve.at(size), ratio)
    assert curve.size_for(ratio) == size
    assert len(CURVES[name](sizes=range(1, 61)).to_frame()) == 60


@seeds()
def test_all_replays_of_lru_agree(seed, tmp_path):
    size = round_draws(seed)()
    np.savetxt(tmp_path / "keys.txt", IDS, "%d")
    reads = Trace(IDS, writes=np.zeros(ROWS, bool))
    routes = [
        cache.miss_ratio_curve(reads).at(size),
        cache.read_lru_curve(tmp_path / "keys.txt", part=100).at(size),
        cache.sweep(reads, "lru", [size]).miss_ratio[0],
        cache.model_error(reads, [size]).simulated[0],
        1 - cache.freshness(reads, size).hit_ratio,
    ]
    assert_same(routes, [cache.simulate(reads, "lru", size).miss_ratio] * len(routes))


@seeds()
def test_formulas_agree_with_a_replay(seed):
    draw = round_draws(seed)
    size = draw(10, 50)
    ttl = draw()
    trace = cache.irm_trace(KEYS, 100_000, rate=10, seed=seed)
    lru = cache.simulate(trace, "lru", size)
    pairs = [
        (cache.che(KEYS, size), lru),
        (cache.che(KEYS, size, "fifo"), cache.simulate(trace, "fifo", size)),
        (cache.expiring_lru(KEYS, size, 10, ttl=ttl), cache.simulate(trace, "lru", size, ttl=ttl)),
        (cache.ttl_cache(KEYS, 10, ttl), cache.simulate(trace, "lru", 200, ttl=ttl)),
        (cache.ttl_cache(KEYS, 10, ttl, reset=True), cache.simulate(trace, "lru", 200, ttl=ttl, renew=True)),
    ]  # `tandem` is an exception: its docstring states how far it overrates large caches
    assert_same([model.hit_ratio for model, _ in pairs], [replay.hit_ratio for _, replay in pairs], margin=0.01)
    misses = cache.Misses(KEYS, cache.che(KEYS, size))
    assert_same(misses.sum_of_squares(), lru.miss_trace().popularity().sum_of_squares(), rel=0.05)
    writing = Trace(trace.ids, times=trace.times, writes=np.arange(100_000) % 10 == 0, count="requests")
    for strategy in cache.STRATEGIES:
        model = cache.expiring_lru(KEYS, size, 10, read_fraction=0.9, ttl=ttl, writes=strategy)
        flush = {"flush_after": 0.001} if strategy == "write-back" else {}  # an unflushed entry does not expire
        replay = cache.freshness(writing, size, strategy, ttl=ttl, **flush)
        assert_same([model.hit_ratio, model.stale_share], [replay.hit_ratio, replay.stale_share], margin=0.03)


# Arguments count
#
# A parameter of one mode is an exception in the others, so that a loop over the modes can always pass it: `q` and `k`
# of a policy, `beta` and `ttl` of XFetch, `rate` and `salts` of sampling, `seed` where nothing is random, `renew` and
# the `rate` of `observed_curve` without a TTL, and `bytes_per_object` for a curve in bytes.

OTHER_KEYS = Zipf(200, 0.5)
CACHE = {"popularity": (KEYS, OTHER_KEYS), "size": (20, 30)}
REPLAY = {"trace": (TRACE, TRACE.take(np.arange(200))), "by": ("objects", "bytes"), "ttl": (20, 5)}
ADMISSIONS = [
    cache.SizeLimit(2),
    cache.Probability(0.5),
    cache.SizeProbability(2),
    cache.Bloom(),
    cache.TinyLFU(),
    cache.AdaptSize(100),
]
ARGUMENTS = [  # a value and another one, or a value that only selects the mode
    (cache.che, CACHE | {"policy": ("lru", "fifo"), "object_size": (None, 2)}),
    (cache.che, CACHE | {"policy": "qlru", "q": (0.1, 0.5)}),
    (cache.che, CACHE | {"policy": "klru", "k": (2, 3)}),
    (cache.che_curve, {"popularity": KEYS, "policy": ("lru", "lfu"), "object_size": (1, 2), "sizes": ([5], [10])}),
    (cache.observed_curve, {"size": (100, 200), "hit_ratio": (0.5, 0.9), "ttl": (10, 20), "rate": (10, 20)}),
    *(
        (cache.expiring_lru, CACHE | {"rate": (10, 20), "read_fraction": (0.9, 0.5), "ttl": (5, 2), "writes": writes})
        for writes in cache.STRATEGIES
    ),
    *(
        (cache.ttl_cache, {"popularity": KEYS, "rate": (10, 20), "ttl": (2, 5), "update_rate": (1, 2)} | mode)
        for mode in (
            {"reset": (True, False), "invalidate": (False, Refused(True, "combined"))},
            {"invalidate": (True, False)},
        )
    ),
    (cache.cache_tree, {"popularity": KEYS, "leaf_sizes": [5, 10], "root_size": (20, 30), "shares": (None, [1, 2])}),
    (cache.tandem, {"popularity": (KEYS, OTHER_KEYS), "sizes": ([5, 20], [5, 30])}),
    (cache.simulate, REPLAY | {"policy": "random", "size": (5, 10), "renew": (False, True), "seed": (0, 1)}),
    *(
        (cache.simulate, {"trace": TRACE, "policy": "lru", "size": 10, "by": "bytes", "admission": (None, rule)})
        for rule in ADMISSIONS
    ),
    (cache.sweep, REPLAY | {"policies": ("lru", "fifo"), "sizes": ([5], [10]), "warmup": (0, 100)}),
    (cache.miss_ratio_curve, REPLAY | {"policy": ("lru", "fifo"), "sizes": [10], "warmup": (0, 100)}),
    (cache.miss_ratio_curve, {"trace": TRACE, "method": "shards", "rate": (0.5, 0.3), "salts": (2, 1), "seed": (0, 1)}),
    (cache.compare_curves, REPLAY | {"policies": ["lru", "fifo"], "sizes": [10]}),
    (cache.model_error, {"trace": TRACE, "sizes": [10], "policy": ("lru", "fifo"), "seed": (0, 1)}),
    (cache.freshness, REPLAY | {"size": (5, 10), "strategy": "write-back", "flush_after": (5, 10)}),
    (cache.compare_freshness, REPLAY | {"size": (5, 10)}),
    (cache.stampede, {"rate": (1, 2), "ttl": (5, 2), "fetch_time": (1, 2), "strategy": "xfetch", "beta": (1, 2)}),
    (cache.expiry_wave, {"keys": (10, 20), "rate": (1, 2), "ttl": (10, 20), "jitter": (0.1, 0.2)}),
    (
        lambda **options: np.array([(cold := cache.warm_up(**options)).longest_wait, cold.fill_time]),
        CACHE | {"rate": (100, 110), "lost": (1, 0.5), "capacity": (80, 90)},
    ),
    (
        lambda warmup, fetch_time: cache.delayed_hits(cache.simulate(TRACE, "lru", 5, warmup=warmup), fetch_time),
        {"warmup": (0, 100), "fetch_time": (2, 5)},
    ),
    (
        lambda **options: cache.cache_cost(cache.miss_ratio_curve(TRACE), **options),
        {"rate": (1, 2), "memory_price": (1, 2), "origin_price": (1, 2), "bytes_per_object": (1, 2)},
    ),
]


@pytest.mark.parametrize(("model", "values"), ARGUMENTS)
def test_arguments_count(model, values):
    pairs = {name: pair for name, pair in values.items() if isinstance(pair, tuple)}
    arguments = values | {name: first for name, (first, _) in pairs.items()}
    other_values = {name: other for name, (_, other) in pairs.items()}
    assert_arguments_count(lambda **options: figures(model(**options)), arguments, other_values)


# Ends

ENDS_OF_CHE = {
    "q of 1": lambda size: cache.che(KEYS, size, "qlru", q=1).hit_ratio,
    "k of 1": lambda size: cache.che(KEYS, size, "klru", k=1).hit_ratio,
    "equal sizes": lambda size: cache.che(KEYS, 10 * size, object_size=10).hit_ratio,
    "no expiry": lambda size: cache.expiring_lru(KEYS, size, 100).hit_ratio,
    "one cache": lambda size: 1 - cache.tandem(KEYS, [size]).miss_ratio,
    "a tiny root": lambda size: 1 - cache.cache_tree(KEYS, [size], 0.001).miss_ratio,
    "nothing lost": lambda size: cache.warm_up(KEYS, 100, size, lost=0).hit_ratio(0),
    "warm again": lambda size: cache.warm_up(KEYS, 100, size).hit_ratio(1e6),
}


@seeds()
@pytest.mark.parametrize("name", ENDS_OF_CHE)
def test_an_end_of_a_formula_is_plain_lru(name, seed):
    size = round_draws(seed)(1, 200)
    assert_same(ENDS_OF_CHE[name](size), cache.che(KEYS, size).hit_ratio)


@seeds()
def test_an_end_of_a_replay_is_plain_lru(seed):
    draw = round_draws(seed)
    arguments = {"trace": TRACE, "policy": "lru", "size": draw(), "warmup": draw(10, 100)}
    plain = cache.simulate(**arguments)
    assert cache.delayed_hits(plain, 1e-6).true_hit_ratio == plain.hit_ratio
    assert cache.simulate(**arguments, ttl=math.inf).hits == plain.hits
    for rule in (cache.SizeLimit(3), cache.Probability(1), cache.SizeProbability(1e12), cache.Bloom(1)):
        assert cache.simulate(**arguments, admission=rule).hits == plain.hits


@seeds()
def test_other_ends(seed):
    draw = round_draws(seed)
    size = draw(1, 5)
    ttl = draw()
    assert_same([cache.exact_lru([0.1] * 10, size), cache.che(Uniform(10), size).hit_ratio], [size / 10] * 2)
    assert_same(cache.expiring_lru(KEYS, 200, 10, ttl=ttl).hit_ratio, cache.ttl_cache(KEYS, 10, ttl).hit_ratio)
    assert_same(cache.stampede(10, ttl, 1, "xfetch", 1e-9).regenerations, cache.stampede(10, ttl, 1).regenerations)
    assert_same(cache.expiry_wave(10, 1, ttl, 1e-12), cache.expiry_wave(10, 1, ttl))
    assert len(cache.catalogue()) == len(cache.POLICIES)


@pytest.mark.parametrize(("keys", "size"), [(10_000, 10), (10**6, 100)])
def test_a_warm_up_ends_when_the_cache_is_full(keys, size):
    cold = cache.warm_up(Zipf(keys, 0.8), 1000, size, lost=0.3)
    assert_same(cold.time_to(1), cold.fill_time)
