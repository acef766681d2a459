"""Several calls at once: their availability, their queue at a store with rules, and a search that loses shards."""

import heapq
import math
import random

import numpy as np
import pytest

from scalemodel.plan import Plan
from scalemodel.services import simulate
from scalemodel.services.situations import loss
from scalemodel.services.state import SystemState

WEB = {"nodes": 9, "capacity": 100_000, "latency": "0.01 ms", "down": 0}
PROVIDER = {"nodes": 3, "capacity": 50_000, "latency": "1 ms", "down": "0.2%"}
POSTGRES = {"system": "postgres", "nodes": 2, "capacity": 5_000, "latency": "1 ms"}


def plan_of(store, calls, rate=10, web=WEB, services=(), **tables):
    return Plan.of(
        requests={"page": {"rate": rate, "service": "web", "calls": calls}},
        services={"web": web, **dict(services)},
        stores={"db": store},
        **tables,
    )


def downtime(plan):
    return 1 - plan.evaluate().availability


def p99_of(plan):
    return SystemState(plan.system).response("page").quantile(0.99)


# ---- availability


@pytest.mark.parametrize("limit", [{"threads": 12}, {"pool": 12}], ids=["threads", "pool"])
@pytest.mark.parametrize(("rate", "expected"), [(500, 1 - 0.99**2), (200, 0.01**2)], ids=["both nodes", "one node"])
def test_a_service_needs_the_nodes_that_its_threads_and_pools_need(limit, rate, expected):
    web = {"nodes": 2, "capacity": 4_000, "latency": "2 ms"} | limit
    store = {"nodes": 1, "capacity": 50_000, "latency": "40 ms", "down": 0}
    plan = plan_of(store, ["db"], rate, web, risks={"down": {"node": "1%", "zone": 0}})
    assert downtime(plan) == pytest.approx(expected, rel=0.01)


@pytest.mark.parametrize(
    ("calls", "need"),
    [
        (["cache"], 0.1),
        ([{"to": "cache", "times": 20}], 1 - 0.9**20),
        ([{"to": "cache", "times": 20, "share": 0.5}], 0.5 * (1 - 0.9**20)),
        (["cache", "cache"], 1 - 0.9**2),
        ([{"to": "db", "times": 20, "share": 0.1}], 0.1),
        ([{"to": "db", "times": 20}, "db", "cache"], 1.0),
    ],
    ids=str,
)
def test_any_miss_needs_the_store_but_a_provider_counts_once(calls, need):
    cache = PROVIDER | {"down": 0, "hits": "90%", "calls": ["db"]}
    assert downtime(plan_of(PROVIDER, calls, caches={"cache": cache})) == pytest.approx(0.002 * need, rel=0.01)


def cassandra_downtime(nodes, times, **down):
    store = {"system": "cassandra", "nodes": nodes, "capacity": 90_000, "replicas": 3}
    return downtime(plan_of(store, [{"to": "db", "times": times}], risks={"down": {"node": "1%", "zone": 0} | down}))


def test_any_of_many_keys_can_lack_a_quorum():
    # A key has one of the 10 nodes of each zone. Sum over the numbers of nodes that are down in the three zones.
    chances = [math.comb(10, down) * 0.01**down * 0.99 ** (10 - down) for down in range(11)]
    expected = 0.0
    for downs in np.ndindex(4, 4, 4):
        first, second, third = np.array(downs) / 10
        without_quorum = first * second + first * third + second * third - 2 * first * second * third
        expected += math.prod(chances[down] for down in downs) * (1 - (1 - without_quorum) ** 50)
    assert cassandra_downtime(30, 50) == pytest.approx(expected, rel=0.25)


def test_only_the_misses_of_a_batch_count_as_keys_of_the_store():
    store = {"system": "cassandra", "nodes": 30, "capacity": 90_000, "replicas": 3}
    cache = PROVIDER | {"down": 0, "hits": "90%", "calls": ["db"]}
    risks = {"down": {"node": "1%", "zone": 0}}
    plan = plan_of(store, [{"to": "cache", "times": 50}], caches={"cache": cache}, risks=risks)
    assert downtime(plan) == pytest.approx(cassandra_downtime(30, 5), rel=0.05)


def test_keys_with_the_same_replicas_and_a_zone_count_once():
    assert cassandra_downtime(3, 50) == pytest.approx(3 * 0.01**2 * 0.99 + 0.01**3, rel=0.01)
    assert cassandra_downtime(30, 50, node=0, zone="1%") == pytest.approx(3 * 0.01**2 * 0.99 + 0.01**3, rel=0.01)


@pytest.mark.parametrize("side", ["db", "db.write"])
def test_a_single_shard_counts_once(side):
    assert downtime(plan_of(POSTGRES, [{"to": side, "times": 50}])) == pytest.approx(
        downtime(plan_of(POSTGRES, [side]))
    )


# ---- the queue of a store with rules


def batch_p99(rate, times, workers, seconds):
    """Simulate batches of calls with exponential service times at one queue."""
    rng = random.Random(0)
    free_at = [0.0] * workers
    now = 0.0
    responses = []
    for _ in range(10_000):
        now += rng.expovariate(rate)
        for _ in range(times):
            heapq.heapreplace(free_at, max(free_at[0], now) + rng.expovariate(1 / seconds))
        responses.append(max(free_at) - now)
    return np.quantile(responses, 0.99)


@pytest.mark.weekly
def test_parallel_calls_queue_at_a_primary():
    plan = plan_of(POSTGRES, [{"to": "db", "times": 200}])
    expected = batch_p99(10, 200, 5, 0.001)
    assert p99_of(plan) == pytest.approx(expected, rel=0.1)
    assert simulate(plan.system, calls=2e6, progress=False).percentile("page", 0.99)[1] == pytest.approx(
        expected, rel=0.1
    )


@pytest.mark.parametrize("web", [{}, {"pool": 20}], ids=["direct", "pooled"])
def test_a_batch_takes_as_long_as_at_a_plain_store(web):
    calls = [{"to": "db", "times": 200}]
    plain = plan_of({"nodes": 1, "capacity": 5_000, "latency": "1 ms"}, calls)
    assert p99_of(plan_of(POSTGRES, calls, web=WEB | web)) == pytest.approx(p99_of(plain), rel=0.02)


def test_a_batch_that_outlasts_its_timeout_fails():
    calls = [{"to": "db", "times": 200}]
    assert downtime(plan_of(POSTGRES | {"timeout": "30 ms"}, calls)) > 0.99  # it takes 200 / 5,000 = 40 ms
    assert downtime(plan_of(POSTGRES | {"timeout": "1 s"}, calls)) < 1e-4


@pytest.mark.parametrize(
    ("store", "times", "rate"),
    [
        (POSTGRES, 1, 2_000),
        (POSTGRES, 3, 700),
        (POSTGRES, 2, 2_000),
        ({"system": "cassandra", "nodes": 30, "capacity": 9_000}, 100, 10),
        ({"system": "dynamodb"}, 100, 10),
    ],
    ids=["single", "few", "few at a busy store", "spread", "serverless"],
)
def test_few_or_widely_spread_calls_are_as_slow_as_the_slowest_of_them(store, times, rate):
    plan = plan_of(store, [{"to": "db", "times": times}], rate)
    single_call = plan.system.parts["db"].rules.under(times * rate, 0.0, ()).reads
    assert p99_of(plan) == pytest.approx(single_call.quantile(0.99 ** (1 / times)), rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("store", [{}, {"system": "redis", "replicas": 1}], ids=["plain", "with rules"])
def test_a_large_batch_takes_as_long_as_its_busiest_node(store):
    store = store | {"nodes": 6, "capacity": 1_000, "latency": "1 ms"}
    rng = np.random.default_rng(0)
    seconds = rng.gamma(rng.multinomial(1000, [1 / 6] * 6, 10_000), 0.001).max(axis=1)
    plan = plan_of(store, [{"to": "db", "times": 1000}], rate=0.001)
    assert p99_of(plan) == pytest.approx(np.quantile(seconds, 0.99), rel=0.05)


def test_a_burstable_machine_serves_a_batch_at_its_full_speed():
    calls = [{"to": "db", "times": 200}]
    steady, burstable = (plan_of(POSTGRES | {"machine": name}, calls, rate=1) for name in ("m5.large", "t3.large"))
    assert p99_of(burstable) == pytest.approx(p99_of(steady), rel=0.02)


# ---- calls to every node


def search(table, rate=750, callee="index"):
    tables = {"services": {"web": WEB}, "stores": {}, "caches": {}}
    tables[table]["index"] = {"nodes": 12, "capacity": 1_000, "latency": "3 ms"} | (
        {"hits": 0} if table == "caches" else {}
    )
    calls = [{"to": callee, "every_node": True}]
    return Plan.of(requests={"page": {"rate": rate, "service": "web", "calls": calls}}, **tables).system


@pytest.mark.parametrize(("table", "expected"), [("stores", 0.75 * 12 / 8), ("services", 0.75), ("caches", 0.75)])
def test_the_remaining_nodes_of_a_store_search_the_lost_shards(table, expected):
    system = search(table)
    assert SystemState(system).utilisation("index") == pytest.approx(0.75)
    assert SystemState(system, lost=("zone",)).utilisation("index") == pytest.approx(expected)


def test_a_write_to_every_node_leaves_out_the_lost_ones():
    system = search("stores", callee="index.write")
    assert SystemState(system, lost=("zone",)).utilisation("index") == pytest.approx(0.75)


def test_a_search_engine_with_replicas_keeps_its_own_rules():
    store = {"system": "elasticsearch", "nodes": 12, "capacity": 100_000, "replicas": 2, "partitions": 12}
    plan = plan_of(store, [{"to": "db", "every_node": True}])
    assert SystemState(plan.system, lost=("zone",)).rate("db") == 10 * 8


@pytest.mark.slow
def test_the_simulation_searches_the_lost_shards_too():
    system = search("stores", rate=450)
    situation = loss(system, ("zone",))
    simulated = simulate(system, situation, calls=1e6, progress=False)
    assert simulated.components.set_index("component")["utilisation"]["index"] == pytest.approx(0.45 * 12 / 8, rel=0.02)
    modelled = situation.of(system).response("page").quantile(0.99)
    assert modelled == pytest.approx(simulated.percentile("page", 0.99)[1], rel=0.1)
    assert modelled > SystemState(system).response("page").quantile(0.99)
