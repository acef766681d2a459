"""What reaches a component is what the one before it let through. The right figures come from plain LRU replays."""

import pickle
import random
from collections import Counter, OrderedDict
from dataclasses import replace

import numpy as np
import pytest
from verdicts import advised_change

from scalemodel.errors import InputError
from scalemodel.plan import Plan
from scalemodel.services import simulate
from scalemodel.services.situations import cold, situations

REQUESTS = 30_000
WEB = {"nodes": 12, "capacity": 100_000, "latency": "1 ms"}
CACHE = {"nodes": 3, "capacity": 500_000, "latency": "0.5 ms"}
POSTGRES = {"system": "postgres", "nodes": 2, "machine": "m7a.2xlarge", "iops": 12_000, "disk": "2 TB"}
POSTGRES |= {"objects": 500e6, "object_bytes": "1 kB", "alpha": 1.0}
CASSANDRA = {"system": "cassandra", "nodes": 12, "capacity": 30_000, "objects": 500e6}
OBSERVED = {"rate": 10_000, "nodes": 2, "machine": "m7a.2xlarge"}


def lru_misses(keys, size, copies=1):
    """Return the keys that miss when each request picks one of some LRU caches, which share a size."""
    choose = random.Random(1).choice
    caches = [OrderedDict() for _ in range(copies)]
    misses = []
    for key in keys:
        cache = choose(caches)
        if cache.pop(key, None) is None:
            misses.append(key)
        cache[key] = True
        if len(cache) > size // copies:
            cache.popitem(last=False)
    return misses


def keys_with_locality(seed):
    """Return keys of which a tenth are the same, and a third repeat a recent one."""
    rng = random.Random(seed)
    keys = []
    for _ in range(REQUESTS):
        draw = rng.random()
        recent = keys[-rng.randint(1, min(len(keys), 50))] if keys else 0
        keys.append(0 if draw < 0.07 else recent if draw < 0.4 else int(5000 ** rng.random()) + 10)
    return keys


KEYS = keys_with_locality(0)


@pytest.fixture(scope="module")
def trace(tmp_path_factory):
    path = tmp_path_factory.mktemp("traces") / "keys.txt"
    path.write_text("\n".join(map(str, KEYS)), encoding="utf-8")
    return str(path)


def system(caches, store=None, rate=10_000, calls=None, services=(), **tables):
    return Plan.of(
        requests={"page": {"rate": rate, "service": "web", "calls": calls or [next(iter(caches))]}},
        services={"web": WEB, **dict(services)},
        caches={name: CACHE | {"calls": ["db"]} | keys for name, keys in caches.items()},
        stores={"db": store or {"nodes": 3, "capacity": 800, "latency": "3 ms"}},
        **tables,
    )


def state_of(plan):
    return situations(plan.system)[0].of(plan.system)


def traced(trace, objects, **keys):
    return {"hits": {"trace": trace, "objects": objects}, **keys}


def share_at_store(plan):
    return state_of(plan).rate("db") / 10_000


# ---- caches with a trace


def test_a_short_trace_of_equally_popular_keys_has_no_hot_node(tmp_path):
    (path := tmp_path / "short.txt").write_text("\n".join(map(str, range(2000))), encoding="utf-8")
    plan = system({"cache": traced(str(path), 100, nodes=12, capacity=1_000)})
    assert state_of(plan).utilisation("cache") == pytest.approx(10_000 / 12_000, rel=0.01)


@pytest.mark.parametrize("between", [None, "api"])
def test_a_cache_behind_a_cache_replays_its_misses(trace, between):
    caches = {"near": traced(trace, 50, calls=[between or "far"]), "far": traced(trace, 500)}
    plan = system(caches, services={"api": WEB | {"calls": ["far"]}} if between else {})
    assert share_at_store(plan) == pytest.approx(len(lru_misses(lru_misses(KEYS, 50), 500)) / REQUESTS)


def test_a_cache_that_also_has_direct_calls_replays_both(trace):
    caches = {"near": traced(trace, 50, calls=["far"]), "far": traced(trace, 500)}
    plan = system(caches, calls=[{"to": "near", "share": 0.5}, {"to": "far", "share": 0.5}])
    assert share_at_store(plan) == pytest.approx(len(lru_misses(KEYS, 500)) / REQUESTS, rel=0.08)


@pytest.mark.parametrize("place", ["alone", "side by side", "behind a ratio", "behind another file"])
def test_a_trace_that_no_earlier_cache_has_is_replayed_whole(trace, tmp_path, place):
    (other := tmp_path / "other.txt").write_text("\n".join(map(str, keys_with_locality(1)[:2000])), encoding="utf-8")
    near = {
        "side by side": traced(trace, 50),
        "behind a ratio": {"hits": "60%", "calls": ["far"]},
        "behind another file": traced(str(other), 20, calls=["far"]),
    }
    caches = ({"near": near[place]} if place in near else {}) | {"far": traced(trace, 500)}
    plan = system(caches, calls=["near", "far"] if place == "side by side" else None)
    assert plan.system.parts["far"].hits == pytest.approx(1 - len(lru_misses(KEYS, 500)) / REQUESTS)


def test_the_second_cache_has_all_its_hits_while_the_first_is_empty(trace):
    planned = system({"near": traced(trace, 50, calls=["far"]), "far": traced(trace, 500)}).system
    emptied = replace(planned, parts={**planned.parts, "near": replace(planned.parts["near"], hits=0.0)})
    state = situations(emptied)[0].of(emptied)
    assert state.rate("far") == 10_000
    assert state.rate("db") == pytest.approx(10_000 * len(lru_misses(KEYS, 500)) / REQUESTS)


@pytest.mark.parametrize(
    ("cache", "tables", "copies"),
    [({"nodes": 8, "routing": "random"}, {}, 8), ({}, {"regions": ["north", "south", "east"]}, 3)],
    ids=["process", "region"],
)
def test_a_cache_in_each_process_or_region_has_its_own_share(trace, cache, tables, copies):
    plan = system({"near": traced(trace, 480, **cache)}, **tables)
    assert share_at_store(plan) == pytest.approx(len(lru_misses(KEYS, 480, copies)) / REQUESTS, rel=0.02)


def test_a_stated_ratio_holds_in_every_region():
    assert share_at_store(system({"near": {"hits": "70%"}}, regions=["north", "south"])) == pytest.approx(0.3)


@pytest.mark.slow
def test_more_local_caches_bring_their_own_memory(trace):
    plan = system({"near": traced(trace, 400, nodes=4, capacity=1_300, routing="random")}, rate=10_000)
    plan = plan.replace(**{"db.capacity": 9_000})
    verdict = plan.evaluate()
    assert advised_change(verdict) == {"caches.near.nodes": 8, "caches.near.hits.objects": 800}
    advised = plan.replace(**advised_change(verdict))
    assert advised.evaluate().holds
    assert advised.system.parts["near"].hits == verdict._decision.fix.model.system.parts["near"].hits


@pytest.mark.slow
@pytest.mark.parametrize(("routing", "is_emptied"), [("key", True), ("random", False)])
def test_a_lost_local_cache_loses_no_key(trace, routing, is_emptied):
    store = {"nodes": 6, "capacity": 1_000, "latency": "3 ms"}
    size = 3000 if routing == "random" else 1000
    plan = system({"near": traced(trace, size, routing=routing)}, store, targets={"tolerate": "zone"})
    verdict = plan.evaluate()
    assert verdict.holds
    assert any("also empties" in risk for risk in verdict._decision.words.risks) == is_emptied


def test_a_pickled_plan_replays_the_same_misses(trace):
    plan = system({"near": traced(trace, 50, calls=["far"]), "far": traced(trace, 500)})
    assert share_at_store(pickle.loads(pickle.dumps(plan)).replace(**{"web.nodes": 9})) == share_at_store(plan)


# ---- the hot key of a trace


def busiest_node(keys, nodes):
    """Return the median, over random placements, of the busiest node's share of some keys."""
    counts = np.array(list(Counter(keys).values()))
    rng = np.random.default_rng(0)
    return np.median([np.bincount(rng.integers(nodes, size=len(counts)), counts).max() for _ in range(101)]) / len(keys)


@pytest.mark.parametrize("nodes", [2, 12, 60])
def test_the_busiest_node_has_the_hot_key(trace, nodes):
    state = state_of(system({"near": traced(trace, 500, nodes=nodes, capacity=10_000)}))
    assert state.utilisation("near") == pytest.approx(busiest_node(KEYS, nodes), rel=0.05)


def test_a_cache_behind_another_has_the_hottest_key_of_the_misses(trace):
    plan = system({"near": traced(trace, 50, calls=["far"]), "far": traced(trace, 500, nodes=12, capacity=10_000)})
    misses = lru_misses(KEYS, 50)
    expected = busiest_node(misses, 12) * len(misses) / REQUESTS
    assert state_of(plan).utilisation("far") == pytest.approx(expected, rel=0.05)


def test_equally_popular_keys_and_random_routing_have_no_hot_node(trace, tmp_path):
    (uniform := tmp_path / "uniform.txt").write_text("\n".join(map(str, range(REQUESTS))), encoding="utf-8")
    for cache in (traced(str(uniform), 500), traced(trace, 500, routing="random")):
        state = state_of(system({"near": cache | {"nodes": 12, "capacity": 1_250}}))
        assert 2 / 3 - 1e-9 < state.utilisation("near") < 0.7


@pytest.mark.parametrize(("capacity", "downtime"), [(5_100, 1 - 0.99**3), (7_000, 3 * 0.01**2 * 0.99 + 0.01**3)])
def test_a_cache_is_down_while_its_hot_node_is_overloaded(trace, capacity, downtime):
    assert 5_100 < 10_000 * busiest_node(KEYS, 2) < 7_000
    store = {"nodes": 1, "capacity": 50_000, "latency": "1 ms", "down": 0}
    plan = system({"near": traced(trace, 500, capacity=capacity)}, store, risks={"down": {"node": "1%", "zone": 0}})
    assert 1 - plan.evaluate().availability == pytest.approx(downtime, rel=0.01)


def test_an_observed_cpu_is_that_of_the_node_with_the_hot_key(trace):
    observed = {"rate": 10_000, "nodes": 12, "cpu": "60%"}
    plan = system({"near": traced(trace, 500, nodes=12, capacity=None, observed=observed)})
    assert state_of(plan).utilisation("near") == pytest.approx(0.6)
    expected = 0.6 * busiest_node(KEYS, 24) / busiest_node(KEYS, 12)
    assert state_of(plan.replace(**{"near.nodes": 24})).utilisation("near") == pytest.approx(expected, rel=0.05)


@pytest.mark.slow
def test_the_simulation_queues_at_the_hot_node(trace):
    store = {"nodes": 3, "capacity": 80_000, "latency": "0.1 ms"}
    plan = system({"near": traced(trace, 500, nodes=12, capacity=2_000, latency="0.5 ms")}, store, rate=9_000)
    simulated = simulate(plan.system, calls=1e6, progress=False).percentile("page", 0.99)[1]
    even = replace(plan.system, parts={**plan.system.parts, "near": plan.system.parts["near"].routed("random")})
    assert state_of(plan).response("page").quantile(0.99) == pytest.approx(simulated, rel=0.1)
    assert simulated > 1.3 * situations(even)[0].of(even).response("page").quantile(0.99)


# ---- stores


def store_use(store, hits="80%", rate=50_000, **keys):
    return state_of(system({"cache": {"hits": hits}}, store, rate, **keys)).utilisation("db")


def direct_use(store, rate, call="db"):
    return state_of(system({"cache": {"hits": "80%"}}, store, rate, calls=[call])).utilisation("db")


def test_a_store_behind_a_cache_is_the_same_cluster_with_that_cache():
    cluster = {key: POSTGRES[key] for key in ("nodes", "machine", "iops", "disk")}
    workload = {"rate": 50_000, "read_fraction": 1.0, "objects": 500e6, "object_bytes": "1 kB", "alpha": 1.0}
    alone = Plan.of(system="postgres", cluster=cluster, workload=workload, cache={"objects": 25e6})
    state = alone._model.model.under(50_000)
    assert store_use(POSTGRES, state.hit_ratio) == pytest.approx(state.utilisation.median, rel=1e-3)
    assert store_use(POSTGRES) == pytest.approx(10_000 * 2 / 12_000)  # the cache holds more keys than the page cache


@pytest.mark.slow
@pytest.mark.parametrize(("sizes", "error"), [((300,), 0.1), ((100, 1000), 0.15)])
def test_the_page_cache_misses_almost_as_often_as_in_a_replay(sizes, error):
    """As in a cluster, the page cache keeps keys as long as without a cache. That errs most at similar sizes."""
    objects = 20_000
    weights = 1 / np.arange(1, objects + 1)
    keys = np.random.default_rng(0).choice(objects, 200_000, p=weights / weights.sum()).tolist()
    caches = {}
    for level, size in enumerate(sizes):
        misses = lru_misses(keys, size)
        callee = "db" if level == len(sizes) - 1 else f"level{level + 1}"
        caches[f"level{level}"] = {"hits": 1 - len(misses) / len(keys), "calls": [callee]}
        keys = misses
    store = POSTGRES | {"objects": objects, "object_bytes": "10 MB", "network": "1e15 B/s"}

    def disk_reads(plan):
        return plan.system.parts["db"].rules.state(1.0, 0.0, ()).resources["disk operations"]

    uniform_reads = disk_reads(system(caches, store | {"alpha": 0.0, "memory": "1 kB"}))  # every read misses
    cached_share = 1 - disk_reads(system(caches, store | {"alpha": 0.0}, calls=["db"])) / uniform_reads
    replayed = len(lru_misses(keys, round(cached_share * objects))) / len(keys)
    assert disk_reads(system(caches, store)) / uniform_reads == pytest.approx(replayed, rel=error)


def test_a_cache_takes_the_hot_key_off_its_store():
    assert direct_use(CASSANDRA | {"alpha": 1.2}, 80_000) > 0.8
    assert store_use(CASSANDRA | {"alpha": 1.2}, rate=400_000) == pytest.approx(80_000 * 2 / 12 / 30_000, rel=0.03)


@pytest.mark.parametrize(
    "store",
    [
        POSTGRES | {"objects": 5e6},
        CASSANDRA | {"hot_keys": {"config": "40%"}},
        CASSANDRA | {"hottest": "10%"},
    ],
    ids=["in memory", "hot_keys", "hottest"],
)
def test_a_cache_changes_only_the_rate_of_these_stores(store):
    assert store_use(store) == pytest.approx(direct_use(store, 10_000))


def test_a_named_hot_key_keeps_its_share_among_skewed_keys():
    assert store_use(CASSANDRA | {"alpha": 0.9, "hot_keys": {"config": "40%"}}, rate=400_000) > 1.3


def test_a_named_hot_key_keeps_its_mix_of_reads_and_writes():
    def use(store):
        plan = system({"cache": {"hits": "80%"}}, store, 100_000, calls=["cache", {"to": "db.write", "share": 0.02}])
        return state_of(plan).utilisation("db")

    store = CASSANDRA | {"hot_keys": {"config": "40%"}}
    assert use(store | {"alpha": 0.9}) == pytest.approx(use(store), rel=0.02)


def test_a_cache_of_the_store_finds_no_hot_keys_behind_another_cache():
    store = CASSANDRA | {"alpha": 1.2, "cache": {"objects": 100}}
    assert direct_use(store, 80_000) < 0.5 * store_use(CASSANDRA, "95%", 1_600_000)
    assert store_use(store, "95%", 1_600_000) == pytest.approx(store_use(CASSANDRA, "95%", 1_600_000), rel=0.02)


def test_a_trace_is_recorded_at_the_store_unless_the_cache_has_it_too(trace):
    store = {"system": "cassandra", "nodes": 12, "capacity": 30_000, "trace": trace}
    assert store_use(store) == pytest.approx(direct_use(store, 10_000))
    state = state_of(system({"cache": traced(trace, 500)}, store))
    assert state.utilisation("db") < 0.8 * direct_use(store, state.rate("db"))


@pytest.mark.parametrize("call", ["db.write", "api", {"to": "db", "times": 2}], ids=["write", "service", "several"])
def test_other_keys_than_those_of_the_cache_keep_their_popularity(call):
    plan = system({"cache": {"hits": "80%", "calls": [call]}}, POSTGRES, services={"api": WEB | {"calls": ["db"]}})
    state = state_of(plan)
    same_calls = call if call == "db.write" else "db"
    assert state.utilisation("db") == pytest.approx(direct_use(POSTGRES, state.rate("db"), same_calls))


def test_a_cache_without_hits_or_a_cold_one_passes_on_the_popular_keys():
    assert store_use(POSTGRES, "0%", 10_000) == direct_use(POSTGRES, 10_000) == pytest.approx(0.37, abs=0.005)
    planned = system({"cache": {"hits": "80%"}}, POSTGRES).system
    assert cold(planned).of(planned).utilisation("db") == pytest.approx(direct_use(POSTGRES, 10_000))


def test_the_headroom_with_cold_caches_is_that_of_the_store_alone():
    limits = system({"cache": {"hits": "80%"}}, POSTGRES).headroom().to_frame()
    assert limits["requests_per_s"].iloc[-1] == pytest.approx(10_000 / direct_use(POSTGRES, 10_000), rel=0.01)


@pytest.mark.parametrize("size", [{"objects": 300}, {"bytes": "200 kB"}, {"objects": 1, "policy": "s3fifo"}], ids=str)
def test_one_cache_has_the_hits_that_it_has_in_a_cluster(tmp_path, size):
    rows = (f"{key},{100 + key % 900},{'set' if index % 7 == 0 else 'get'}" for index, key in enumerate(KEYS[:5000]))
    (path := tmp_path / "log.csv").write_text("\n".join(["key,size,operation", *rows]), encoding="utf-8")
    cache = size if "policy" in size else size | {"writes": "write-through"}
    cluster = Plan.of(workload={"rate": 1, "trace": str(path)}, cluster={"nodes": 3, "capacity": 9}, cache=cache)
    plan = system({"near": {"hits": {"trace": str(path), **size}}})
    assert plan.system.parts["near"].hits == pytest.approx(cluster._model.model.hits(1.0).hit_ratio, rel=1e-12)


def test_direct_calls_and_misses_add_up():
    plan = system({"cache": {"hits": "80%"}}, POSTGRES, 10_000, calls=["cache", "db"])
    expected = store_use(POSTGRES, rate=10_000) + direct_use(POSTGRES, 10_000)
    assert state_of(plan).utilisation("db") == pytest.approx(expected, rel=1e-4)


def test_writes_beside_a_cache_leave_its_misses_as_they_are():
    plan = system({"cache": {"hits": "80%"}}, POSTGRES, 10_000, calls=["cache", "db.write"])
    reads = plan.system.parts["db"].rules.under(2_000, 0.0, ())
    assert reads.utilisation == pytest.approx(store_use(POSTGRES, rate=10_000))


def test_two_stated_ratios_in_series_act_like_their_product():
    plan = system({"near": {"hits": "60%", "calls": ["far"]}, "far": {"hits": "50%"}}, POSTGRES, 50_000)
    assert state_of(plan).utilisation("db") == pytest.approx(store_use(POSTGRES, "80%"), rel=0.02)


def test_observed_disk_operations_win_over_the_model():
    plan = system({"cache": {"hits": "80%"}}, POSTGRES | {"observed": OBSERVED | {"iops": 6_000}}, 50_000)
    assert state_of(plan).utilisation("db") == pytest.approx(0.5)
    assert state_of(plan.replace(**{"db.observed.iops": 3_000})).utilisation("db") == pytest.approx(0.25)
    # Half the hits triple the reads, but the page cache answers many of the new ones.
    expected = 0.5 * store_use(POSTGRES, "40%") / store_use(POSTGRES)
    assert state_of(plan.replace(**{"cache.hits": "40%"})).utilisation("db") == pytest.approx(expected)
    assert 0.5 < expected < 0.75


@pytest.mark.slow
def test_an_observed_cpu_caps_the_disk_and_leaves_an_estimate():
    store = POSTGRES | {"observed": OBSERVED | {"cpu": "40%"}}
    plan = system({"cache": {"hits": "80%"}}, store, 50_000, targets={"utilisation": "80%"})
    verdict = plan.evaluate()
    assert state_of(plan).utilisation("db") == pytest.approx(0.4)
    assert verdict.holds
    assert [estimate["default"] for estimate in verdict.to_dict()["estimates"]] == ["page_cache"]


def test_a_cache_refuses_the_routing_of_a_service():
    with pytest.raises(InputError, match="routing"):
        system({"cache": {"hits": "80%", "routing": "round robin"}})
