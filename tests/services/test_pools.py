"""Pools, poolers and connection limits in a whole system."""

import math
import tomllib
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from paths import DATA
from verdicts import advised_change, note_texts
from wording import says

from scalemodel.latency import Exponential
from scalemodel.measured import Measurement
from scalemodel.plan import Plan, SystemPlan, fit_plan
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.call_mix import with_mixed_latencies
from scalemodel.services.components import FULL, ServerConnections
from scalemodel.services.state import SystemState
from scalemodel.stores.connection_limits import Pools

APP = {"nodes": 5, "capacity": 100, "latency": "20 ms"}
DB = {"nodes": 1, "capacity": 5_000, "latency": "5 ms"}
POSTGRESQL = DB | {"system": "postgresql"}
UNRESERVED = 97
"""Of 100 connections, PostgreSQL reserves three for superusers."""


def plan_of(app=APP, db=POSTGRESQL, rate=200, **tables):
    request = {"rate": rate, "service": "app", "calls": ["db"], "p99": "1 s"}
    return SystemPlan.of({"requests": {"GET /": request}, "services": {"app": app}, "stores": {"db": db}} | tables)


def shares(answer):
    return {(use.component, use.resource): use.utilisation for use in answer.resources.highest}


@pytest.mark.parametrize("key", ["threads", "max_connections"])
def test_busy_connections_count_against_the_limit_of_a_store(key):
    plan = plan_of(APP | {"capacity": 5_000}, POSTGRESQL | {"latency": "100 ms", key: 100}, rate=2_000)
    answer = plan.evaluate()
    assert shares(answer)["db", "connections"] == pytest.approx(200 / UNRESERVED)
    assert advised_change(answer) == {f"stores.db.{key}": 220}


def test_a_store_without_rules_gets_more_threads_and_not_more_nodes():
    plan = plan_of(APP | {"capacity": 5_000}, DB | {"latency": "100 ms", "threads": 100}, rate=2_000)
    assert list(advised_change(plan.evaluate())) == ["stores.db.threads"]


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("db", [DB | {"threads": 100}, DB | {"max_connections": 100}, POSTGRESQL])
def test_pools_keep_their_connections_open(db):
    assert plan_of(APP | {"threads": 40}, db).evaluate().holds
    answer = plan_of(APP | {"pool": 40}, db).evaluate()
    limit = UNRESERVED if "system" in db else 100
    assert shares(answer)["db", "connections"] == pytest.approx(200 / limit)
    assert advised_change(answer) == {"services.app.pool": 10}
    at_the_limit = plan_of(APP | {"pool": 20}, db).evaluate()
    assert at_the_limit.holds == (limit == 100)


@pytest.mark.parametrize("db", [DB | {"capacity": 50_000}, POSTGRESQL])
def test_slow_calls_starve_the_fast_ones_in_their_pool(db):
    requests = {
        "search": {"rate": 80, "service": "app", "calls": [{"to": "db", "latency": "270 ms"}]},
        "query": {"rate": 400, "service": "app", "calls": ["db"]},
    }
    answer = plan_of({"nodes": 1, "capacity": 5_000, "latency": "1 ms", "pool": 20}, db, requests=requests).evaluate()
    assert shares(answer)["app", "pool"] == pytest.approx((80 * 0.27 + 400 * 0.005) / 20)
    assert advised_change(answer) == {"services.app.pool": 30}
    assert math.isinf(SystemState(answer.system).response("query").quantile(0.5))
    fixed = SystemState(answer._decision.fix.model.system)
    assert fixed.response("query").quantile(0.5) < 0.01 < 0.15 < fixed.response("search").quantile(0.5)


def test_the_hint_for_a_latency_target_speeds_up_a_call_with_its_own_latency():
    request = {"rate": 10, "service": "app", "calls": [{"to": "db", "latency": "400 ms"}], "p99": "1 s"}
    answer = plan_of(APP | {"latency": "1 ms"}, DB, requests={"GET /": request}).evaluate()
    assert says(answer.verdict, snapshot("make db {} times as fast"), 2)  # the p99 is 4.6 times the mean


@pytest.mark.slow
def test_a_latency_that_a_pool_causes_gets_a_larger_pool_and_not_more_nodes():
    request = {"rate": 950, "service": "app", "calls": ["db"], "p99": "120 ms"}
    db = POSTGRESQL | {"latency": {"read": "20 ms", "contention": 0}}
    app = {"nodes": 1, "capacity": 5_000, "latency": "5 ms", "pool": 20}
    answer = plan_of(app, db, requests={"GET /": request}).evaluate()
    assert "need 19 connections" in answer._finding
    assert advised_change(answer) == {"services.app.pool": 24}
    changed = plan_of(app | {"pool": 24}, db, requests={"GET /": request})
    assert answer.recommended.headroom == pytest.approx(changed.evaluate().headroom, abs=0.01)


def erlang_wait(workers, utilisation):
    """Return the mean wait of an M/M/c queue, as a multiple of the service time."""
    load = workers * utilisation
    queued = load**workers / math.factorial(workers) / (1 - utilisation)
    return queued / (queued + sum(load**n / math.factorial(n) for n in range(workers))) / (workers - load)


def eight_cores(**callers):
    """Return a PostgreSQL that serves 8,000 calls/s of 1 ms, given the load and the pool of each caller."""
    node = {"nodes": 1, "capacity": 50_000, "latency": "1 ms"}
    requests = {name: load | {"service": name, "calls": ["db"]} for name, (load, _) in callers.items()}
    services = {name: node | ({"pool": pool} if pool else {}) for name, (_, pool) in callers.items()}
    return plan_of(db=POSTGRESQL | {"capacity": 8_000, "latency": "1 ms"}, requests=requests, services=services)


@pytest.mark.parametrize("pool", [6, 7, 8])
@pytest.mark.parametrize("target", [{}, pytest.param({"p99": "100 ms"}, marks=pytest.mark.slow)])
def test_calls_do_not_wait_in_a_store_with_a_core_for_each_connection(pool, target):
    answer = eight_cores(app=({"rate": 6_400} | target, pool)).evaluate()
    assert shares(answer)["app", "pool"] == pytest.approx(6.4 / pool)
    assert answer.holds == (pool > 6.4)


@pytest.mark.parametrize(("rate", "pool"), [(6_400, 9), (6_400, 16), (7_200, 16), (7_200, 90)])
@pytest.mark.parametrize("target", [{}, pytest.param({"p99": "100 ms"}, marks=pytest.mark.slow)])
def test_a_pool_holds_the_start_of_the_queue_for_the_cores(rate, pool, target):
    """An M/M/8 queue has a geometric length, which the connections beyond the cores cut off."""
    answer = eight_cores(app=({"rate": rate} | target, pool)).evaluate()
    wait = erlang_wait(8, rate / 8_000) * (1 - (rate / 8_000) ** (pool - 8))
    assert shares(answer)["app", "pool"] == pytest.approx(rate * 0.001 * (1 + wait) / pool, rel=0.01)
    assert answer.holds


@pytest.mark.parametrize("system", ["postgresql", "redis"])
def test_a_single_pool_moves_the_queue_of_a_store_and_does_not_lengthen_it(system):
    """No worker is idle while a call waits, and the calls keep their order."""
    db = {"system": system, "nodes": 1, "capacity": 8_000, "latency": {"read": "1 ms", "contention": 0}}

    def p99(pool):
        plan = eight_cores(app=({"rate": 7_600}, pool)).replace(**{"stores.db": db})
        return SystemState(plan.system).response("app").quantile(0.99)

    assert p99(10) == pytest.approx(p99(None), rel=0.02)


@pytest.mark.parametrize("pool", [8, 9, 16])
@pytest.mark.parametrize("rare_pool", [None, 20])
@pytest.mark.parametrize("target", [{}, pytest.param({"p99": "100 ms"}, marks=pytest.mark.slow)])
def test_a_rare_caller_does_not_fill_the_pool_of_another(pool, rare_pool, target):
    app = {"rate": 6_400} | target, pool
    answer = eight_cores(app=app, cron=({"rate": 1}, rare_pool)).evaluate()
    assert answer.holds
    assert shares(answer)["app", "pool"] == pytest.approx(
        SystemState(eight_cores(app=app).system).pool("app"), rel=0.01
    )


def test_each_shard_has_its_own_pool_and_its_own_queue():
    shards = {"nodes": 3, "workers": 8, "latency": "1 ms"}
    state = SystemState(plan_of(APP | {"nodes": 1, "capacity": 50_000, "pool": 16}, shards, rate=3 * 6_400).system)
    assert state.pool("app") == pytest.approx(6.4 * (1 + erlang_wait(8, 0.8) * (1 - 0.8**8)) / 16, rel=0.01)


def test_a_caller_without_a_pool_adds_to_the_wait():
    answer = eight_cores(app=({"rate": 3_200}, 30), batch=({"rate": 3_200}, None)).evaluate()
    assert shares(answer)["app", "pool"] == pytest.approx(3.2 * (1 + erlang_wait(8, 0.8)) / 30, rel=0.01)


def test_a_pool_that_the_calls_of_others_slow_down_gets_more_connections():
    plan = eight_cores(app=({"rate": 1_900}, 2), batch=({"rate": 5_300}, None))
    answer = plan.evaluate()
    assert shares(answer)["app", "pool"] > 1
    assert plan.replace(**{"services.app.pool": advised_change(answer)["services.app.pool"]}).evaluate().holds


@pytest.mark.parametrize("rare_caller", [{}, {"cron": ({"rate": 1}, None)}, {"cron": ({"rate": 1}, 10)}])
@pytest.mark.parametrize(("callers", "pool"), [(4, 4), (8, 2)])
def test_several_pools_with_two_connections_per_core_serve_a_busy_store(callers, pool, rare_caller):
    apps = {f"app{number}": ({"rate": 7_200 / callers}, pool) for number in range(callers)}
    answer = eight_cores(**apps, **rare_caller).evaluate()
    assert answer.holds
    assert 7.2 / 16 < shares(answer)["app0", "pool"] < 0.9  # between the idle latency, and that of 16 busy connections


@pytest.mark.slow
@pytest.mark.parametrize("load", [{"rate": 6_400}, {"users": 6_400, "think_time": "1 s"}], ids=["rate", "users"])
@pytest.mark.parametrize(("pool", "pooler"), [(8, None), (16, None), (16, {"nodes": 1, "pool": 8})])
def test_the_simulation_holds_a_connection_for_the_work_and_the_wait(load, pool, pooler):
    plan = eight_cores(app=(load, pool))
    system = (plan.replace(**{"stores.db.pooler": pooler}) if pooler else plan).system
    held = simulate(system, calls=4e5, progress=False).components["pool"]
    wait = erlang_wait(8, 0.8) * (1 - 0.8 ** (pool - 8))
    assert held.min() == pytest.approx(6.4 * (1 + wait) / pool, rel=0.05)
    assert held.max() == pytest.approx(0.8 if pooler else held.min(), rel=0.02)


@pytest.mark.slow
def test_a_pool_does_not_hide_the_contention_from_a_response():
    def p99(pool):
        return SystemState(eight_cores(app=({"users": 6_400, "think_time": "1 s"}, pool)).system).response("app")

    assert p99(80).quantile(0.99) == pytest.approx(p99(None).quantile(0.99), rel=0.06)


def contended(load, pool, contention):
    db = {"read": "1 ms", "contention": contention}
    return eight_cores(app=(load, pool)).replace(**{"stores.db.latency": db})


@pytest.mark.parametrize(("contention", "pool", "busy"), [(3, 8, 12), (3, 11, 12), (3, 20, 12), (1, 8, 4)])
def test_a_contention_that_no_queue_explains_holds_connections(contention, pool, busy):
    """At 50%, a contention of 3 makes 4 ms of 1 ms. Even a single worker would cause a wait of only 1 ms."""
    answer = contended({"rate": 4_000}, pool, contention).evaluate()
    assert shares(answer)["app", "pool"] == pytest.approx(busy / pool, rel=0.02)
    assert answer.holds == (pool > busy)


def test_a_write_slows_down_in_proportion_to_its_own_latency():
    plan = contended({"rate": 2_000}, 40, 4).replace(**{"stores.db.latency.write": "3 ms"})
    state = SystemState(plan.replace(**{"requests.app.calls": ["db.write"]}).system)
    assert state.pool("app") == pytest.approx(2_000 * 0.003 * (1 + 3 * 0.25 / 0.75) / 40, rel=0.01)


def test_a_store_at_half_of_a_lower_bound_slows_down_as_if_a_quarter_were_busy():
    plan = contended({"rate": 4_000}, 40, 4).replace(**{"stores.db.capacity_is_lower_bound": True})
    assert SystemState(plan.system).pool("app") == pytest.approx(4 * (1 + 3 * 0.25 / 0.75) / 40, rel=0.01)


@pytest.mark.parametrize(
    "load", [{"rate": 7_000}, pytest.param({"users": 70_000, "think_time": "10 s"}, marks=pytest.mark.slow)]
)
def test_no_queue_builds_up_near_a_lower_bound(load):
    plan = eight_cores(app=(load, 40)).replace(**{"stores.db.capacity_is_lower_bound": True})
    assert SystemState(plan.system).pool("app") == pytest.approx(7 / 40, rel=0.03)


def test_an_observed_latency_does_not_slow_down_again(tmp_path):
    def share(contention):
        path = tmp_path / f"{contention}.toml"
        observed = 'observed = { nodes = 1, rate = 4_000, cpu = "50%", read_p99 = "18 ms" }'
        plan = f'system = "postgresql"\nworkload = {{ rate = 4_000, read_fraction = 1 }}\n{observed}'
        path.write_text(f"{plan}\ncluster.nodes = 1\nlatency.contention = {contention}", "utf-8")
        return SystemState(eight_cores(app=({"rate": 4_000}, 50)).replace(**{"stores.db": str(path)}).system).pool(
            "app"
        )

    assert share(3) == pytest.approx(share(1), rel=0.02)


OBSERVED_STORE = """
system = "postgresql"
workload = { rate = 800, read_fraction = 1 }
cluster.nodes = 1
observed = { nodes = 1, rate = 800, cpu = "80%", read_p99 = "39 ms" }
"""
"""The default p99 is 3.25 times the mean, which is thus 12 ms. Contention triples it at 80%: four workers of 4 ms."""


def observed_store(tmp_path, store=OBSERVED_STORE, **callers):
    path = tmp_path / "db.toml"
    path.write_text(store, "utf-8")
    return eight_cores(**callers).replace(**{"stores.db": str(path)})


def wait_at(rate):
    """Return the mean wait of that store. The default latency has a squared coefficient of variation of 0.4."""
    return 0.004 * (1 + 0.4) / 2 * erlang_wait(4, rate / 1_000)


@pytest.mark.parametrize("pool", [10, 12, 16, 80])
def test_at_the_observed_load_a_pool_is_as_full_as_for_the_store_alone(tmp_path, pool):
    share = SystemState(observed_store(tmp_path, app=({"rate": 800}, pool)).system).pool("app")
    alone = Plan.of(**tomllib.loads(OBSERVED_STORE), clients={"processes": 1, "pool": pool}).evaluate()
    assert share == pytest.approx(800 * 0.012 / pool, rel=0.01)
    assert share == pytest.approx(shares(alone)["cluster", "pool"], rel=1e-3)


def test_each_pool_before_an_observed_store_follows_the_observed_latency(tmp_path):
    state = SystemState(observed_store(tmp_path, app=({"rate": 600}, 40), cron=({"rate": 200}, 3)).system)
    assert (state.pool("app"), state.pool("cron")) == pytest.approx((600 * 0.012 / 40, 200 * 0.012 / 3), rel=0.01)


@pytest.mark.parametrize("rate", [400, 700, 900])
def test_another_load_adds_the_change_of_the_wait_to_an_observed_latency(tmp_path, rate):
    state = SystemState(observed_store(tmp_path, app=({"rate": rate}, 80)).system)
    assert state.pool("app") == pytest.approx(rate * (0.012 + wait_at(rate) - wait_at(800)) / 80, rel=0.01)


def busy_store(p99):
    """Return a store with one worker at most, whose queue would take 13 ms or more at the observed load."""
    return OBSERVED_STORE.replace("80%", "95%").replace("39 ms", f"{p99} ms")


@pytest.mark.parametrize("p99", [10, 39])
@pytest.mark.parametrize("pool", [16, 80])
def test_an_observed_latency_outranks_a_queue_that_would_take_longer(tmp_path, p99, pool):
    state = SystemState(observed_store(tmp_path, busy_store(p99), app=({"rate": 800}, pool)).system)
    assert state.pool("app") == pytest.approx(800 * p99 / 3_250 / pool, rel=0.02)


def test_the_wait_of_such_a_queue_still_grows_with_the_load(tmp_path):
    """With a contention of 0.5, the observed latency is 10.5 times the idle one, and 25.5 times at 98%."""
    rate = 800 * 98 / 95
    state = SystemState(observed_store(tmp_path, busy_store(10), app=({"rate": rate}, 80)).system)
    assert state.pool("app") == pytest.approx(rate * 0.010 / 3.25 * 25.5 / 10.5 / 80, rel=0.15)


def many_users(rate):
    return {"users": 200 * rate, "think_time": "200 s"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("p99", "rate", "pool"), [(39, 400, 6), (39, 400, 80), (39, 800, 12), (39, 800, 80), (39, 900, 80), (5, 800, 4)]
)
def test_many_users_hold_the_connections_of_an_observed_store_as_long_as_a_rate(tmp_path, p99, rate, pool):
    store = OBSERVED_STORE.replace("39 ms", f"{p99} ms")
    users, open_load = (
        SystemState(observed_store(tmp_path, store, app=(load, pool)).system)
        for load in (many_users(rate), {"rate": rate})
    )
    assert users.pool("app") == pytest.approx(open_load.pool("app"), rel=0.05)
    if pool == 80:  # no call waits for a connection, so the time for which it is held does not delay a response
        assert users.response("app").quantile(0.99) == pytest.approx(open_load.response("app").quantile(0.99), rel=0.06)


@pytest.mark.slow
@pytest.mark.parametrize("pooler", ["", "cluster.pooler = { nodes = 1, pool = 60 }"], ids=["direct", "pooler"])
def test_users_get_no_more_calls_through_a_pool_than_the_observed_latency_allows(tmp_path, pooler):
    state = SystemState(observed_store(tmp_path, OBSERVED_STORE + pooler, app=(many_users(450), 4)).system)
    assert state.pool("app") == pytest.approx(1, abs=0.01)
    assert state.requests["app"] == pytest.approx(4 / 0.012, rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "p99", "pool", "target"), [(95, 10, 8, 15), (80, 5, 2, 12), (95, 55, 24, 62)])
def test_a_pool_with_room_keeps_the_observed_latency(tmp_path, cpu, p99, pool, target):
    """The queue of the store's workers would take longer than was observed. Each pool is at most 62% full."""
    store = OBSERVED_STORE.replace("80%", f"{cpu}%").replace("39 ms", f"{p99} ms")
    load = {"rate": 800, "p99": f"{target} ms"}
    assert observed_store(tmp_path, store, app=(load, pool)).evaluate().holds


@pytest.mark.slow
@pytest.mark.parametrize(("cpu", "load", "most"), [(95, {"rate": 200}, 0.016), (85, many_users(200), 0.017)])
def test_callers_that_split_the_load_and_the_pool_stay_near_the_observed_latency(tmp_path, cpu, load, most):
    """A plain queue with the observed p99 gives 12 ms. The unscaled busy periods gave 29 ms at 95%."""
    store = OBSERVED_STORE.replace("80%", f"{cpu}%").replace("39 ms", "10 ms")
    system = observed_store(tmp_path, store, **dict.fromkeys("abcd", (load, 2))).system
    assert 0.0115 < simulate(system, calls=1e6, progress=False).percentile("a", 0.99)[1] < most


@pytest.mark.slow
def test_the_busy_periods_of_others_count_also_where_the_wait_is_scaled_down(tmp_path):
    """Plain queues with the observed p99 give 17 ms, or 30 ms if they are also as busy. The model has 11.5 ms."""
    system = observed_store(tmp_path, busy_store(10), app=({"rate": 100}, 1), feed=({"rate": 700}, None)).system
    assert 0.022 < simulate(system, calls=1e6, progress=False).percentile("app", 0.99)[1] < 0.03


@pytest.mark.slow
@pytest.mark.parametrize(
    ("app", "feed", "pooler"),
    [
        (({"rate": 100}, 4), ({"rate": 850}, 60), ""),
        (({"rate": 20}, 1), ({"rate": 930}, 46), ""),
        (({"rate": 100}, 2), ({"rate": 850}, None), "cluster.pooler = { nodes = 1, pool = 20 }"),
    ],
)
def test_the_busy_periods_behind_a_large_pool_or_a_pooler_fill_a_small_pool(tmp_path, app, feed, pooler):
    """A plain simulation of four workers of 4 ms has a p99 of 260, 240 and 420 ms."""
    store = OBSERVED_STORE.replace("800", "300").replace("80%", "30%").replace("39 ms", "16 ms")
    system = observed_store(tmp_path, store + pooler, app=app, feed=feed).system
    assert 0.2 < simulate(system, calls=2e6, progress=False).percentile("app", 0.99)[1] < 0.5


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "pool", "feed_pool"), [(100, 4, 60), (20, 1, 46)])
def test_a_noisy_simulation_that_refutes_the_model_is_judged_by_its_estimate(tmp_path, rate, pool, feed_pool):
    """A plain simulation has a p99 of 260 and 240 ms. The lower end of our interval is below the target."""
    store = OBSERVED_STORE.replace("800", "300").replace("80%", "30%").replace("39 ms", "16 ms")
    plan = observed_store(tmp_path, store, app=({"rate": rate}, pool), feed=({"rate": 950 - rate}, feed_pool))
    assert not plan.replace(**{"requests.app.p99": "200 ms"}).evaluate().holds
    assert plan.replace(**{"requests.app.p99": "350 ms"}).evaluate().holds


def test_a_pool_whose_calls_take_no_time_can_be_simulated(tmp_path):
    plan = observed_store(tmp_path, app=({"rate": 100}, 2), feed=({"rate": 700}, 17))
    system = plan.replace(**{"requests.app.calls": [{"to": "db", "latency": 0}]}).system
    assert math.isfinite(simulate(system, calls=2e4, progress=False).percentile("app", 0.99)[1])


@pytest.mark.slow
def test_users_wait_for_two_connections_as_in_a_queue_with_the_observed_latency(tmp_path):
    """A plain simulation of an M/G/2 queue with that log-normal latency gives 9.2 ms, including the service."""
    state = SystemState(observed_store(tmp_path, OBSERVED_STORE.replace("39", "5"), app=(many_users(800), 2)).system)
    assert state.response("app").quantile(0.99) == pytest.approx(0.0092, rel=0.1)


@pytest.mark.slow
def test_users_who_saturate_an_observed_store_hold_connections_while_they_wait(tmp_path):
    """By Little's law, the users who neither think for 18 ms nor spend 1 ms in the service are in the store."""
    state = SystemState(observed_store(tmp_path, busy_store(10), app=({"users": 20, "think_time": "18 ms"}, 80)).system)
    in_store = 20 - state.requests["app"] * 0.019
    assert in_store < 80 * state.pool("app") < 1.35 * in_store


@pytest.mark.slow
def test_the_busy_periods_of_others_fill_a_small_pool_before_an_observed_store(tmp_path):
    """A plain simulation of four workers of 4 ms has a p99 of 400 to 600 ms. Without the pool, the model has 140 ms."""
    store = OBSERVED_STORE.replace("800", "300").replace("80%", "30%").replace("39 ms", "16 ms")
    plan = observed_store(tmp_path, store, app=({"rate": 100, "p99": "200 ms"}, 2), feed=({"rate": 850}, None))
    assert not plan.evaluate().holds
    assert plan.replace(**{"services.app.pool": 20}).evaluate().holds


@pytest.mark.slow
@pytest.mark.parametrize("every_node", [False, True])
def test_the_parallel_calls_of_others_fill_a_pool_before_an_observed_store(tmp_path, every_node):
    """Each of these calls waits for the whole batches ahead, and holds its connection meanwhile."""
    plan = observed_store(tmp_path, app=({"rate": 200}, 80), export=({"rate": 30}, None))
    system = plan.replace(**{"requests.export.calls": [{"to": "db", "times": 20, "every_node": every_node}]}).system
    simulation = simulate(system, calls=3e5, progress=False)
    mean_wait = (0.6 * 20 + 0.2 * 1 + 0.8 * 0.4) * 0.001 / 2 / (1 - 0.8)  # Pollaczek-Khinchine, for one fast worker
    assert simulation.components["pool"].max() * 80 / 200 == pytest.approx(0.012 - wait_at(800) + mean_wait, rel=0.15)


def test_a_connection_to_an_observed_store_is_held_at_least_for_the_work(tmp_path):
    """Without contention, the observed p99 gives the latency of an idle store, which includes no wait."""
    store = OBSERVED_STORE + "latency.contention = 0"
    system = observed_store(tmp_path, store, app=({"rate": 100}, 80)).system
    assert SystemState(system).pool("app") == pytest.approx(100 * system.parts["db"].latency.mean() / 80, rel=0.01)


def test_the_latency_that_a_call_states_includes_no_observed_wait(tmp_path):
    plan = observed_store(tmp_path, app=({"rate": 400}, 80))
    state = SystemState(plan.replace(**{"requests.app.calls": [{"to": "db", "latency": "20 ms"}]}).system)
    assert state.pool("app") == pytest.approx(400 * (0.02 + wait_at(400)) / 80, rel=0.01)


@pytest.mark.slow
def test_users_wait_for_the_connections_of_a_store_that_slows_down():
    """Eight connections serve ρ × 8,000 calls/s, where ρ × (1 + 2ρ / (1 − ρ)) = 1."""
    state = SystemState(contended({"users": 5_000, "think_time": "1 s"}, 8, 3).system)
    assert state.requests["app"] == pytest.approx((math.sqrt(2) - 1) * 8_000, rel=0.04)


# ---- a real server

RECORDED_RATES = [
    {1: 910, 2: 1_505, 4: 1_234, 16: 1_316},
    {1: 602, 2: 1_027, 4: 1_499, 16: 1_289},
    {1: 401, 2: 755, 4: 1_152, 16: 1_107},
]
"""The queries per second of PostgreSQL 15.18 by the number of connections, in three rounds of 4 s each.

The server was pinned to one core and ``pgbench -M prepared`` to the other, on the loopback interface. The query was
``SELECT count(*) FROM generate_series(1, 4000)``. Other programs took more of the machine from round to round, so a
query of a single connection took 1.1, 1.7 and 2.5 ms, and equal rates differ by up to 20%.
"""

RECORDED_HOLDING_MS = {1: None, 2: None, 4: 3.1, 16: 4.5}
"""The latency without the schedule lag at ``--rate 1031``, right after the last round; None if it fell behind.

That is 80% of 1,289/s, the best median of the rounds. Each figure is the median of three runs of 7 s.
"""


def recorded_server(rate, pool, capacity, single_rate):
    app = {"nodes": 1, "capacity": 50_000, "latency": "1 ms", "pool": pool}
    return SystemState(plan_of(app, POSTGRESQL | {"capacity": capacity, "latency": 1 / single_rate}, rate).system)


@pytest.mark.parametrize("rates", RECORDED_RATES)
@pytest.mark.parametrize("pool", [2, 4, 16])
def test_a_pool_serves_the_rate_that_a_real_postgresql_served(rates, pool):
    for factor in (0.9, 1.25):
        state = recorded_server(factor * rates[pool], pool, max(rates.values()), rates[1])
        assert (max(state.pool("app"), state.use("db")) < FULL) == (factor < 1)


@pytest.mark.parametrize(("pool", "milliseconds"), RECORDED_HOLDING_MS.items())
def test_a_connection_is_held_as_long_as_by_a_real_postgresql(pool, milliseconds):
    """With the default contention, it would be held for 7.5 ms."""
    share = recorded_server(1_031, pool, 1_289, RECORDED_RATES[-1][1]).pool("app")
    assert (share > 1) if milliseconds is None else share * pool / 1.031 == pytest.approx(milliseconds, rel=0.1)


@pytest.mark.parametrize("store", ["postgresql", "redis"])
def test_a_fitted_contention_above_one_fills_a_pool_as_a_real_server_did(store):
    """The steps reach 70% of the saturation. Their means are those of log-normal latencies with their percentiles."""
    runs = pd.read_csv(DATA / "measured" / "latency" / f"latency_{store}.csv")
    rates, p50s, p99s = runs.groupby("load")[["achieved_rate", "p50_ms", "p99_ms"]].median().to_numpy()[:4].T
    sigmas = np.log(p99s / p50s) / 2.326
    rng = np.random.default_rng(0)
    steps = np.repeat(np.arange(4), (4 * rates).astype(int))
    times = np.sort(4 * (steps + rng.random(len(steps))))
    fitted = fit_plan(Measurement(rng.lognormal(np.log(p50s / 1e3)[steps], sigmas[steps]), times)).tables
    assert fitted["latency"]["contention"] > 2
    capacity = {key: fitted["cluster"][key] for key in ("capacity", "capacity_is_lower_bound")}
    db = {"system": store, "nodes": 1, "latency": fitted["latency"]} | capacity
    app = {"nodes": 1, "capacity": 50_000, "latency": "1 ms", "pool": 64}
    busy = [64 * SystemState(plan_of(app, db, rate).system).pool("app") for rate in rates]
    assert busy == pytest.approx(rates * p50s / 1e3 * np.exp(sigmas**2 / 2), rel=0.25)


# ---- overloads


@pytest.mark.slow
def test_the_tiny_pool_of_a_rare_caller_does_not_relieve_the_others():
    def p99_of_app(**others):
        system = eight_cores(app=({"rate": 7_000}, None), **others).system
        return simulate(system, calls=3e5, progress=False).percentile("app", 0.99)[1]

    assert p99_of_app(cron=({"rate": 300}, 1)) > 0.95 * p99_of_app()


@pytest.mark.slow
@pytest.mark.parametrize("pool", [65, 80])
def test_a_rare_slow_call_does_not_decide_whether_a_pool_keeps_up(pool):
    """The p99 of 16 s is that of the slow call. The calls need 66 connections, and the store has 100 workers."""
    services = {
        "app": {"nodes": 1, "capacity": 5_000, "latency": "5 ms", "pool": {"db": pool}},
        "export": {"nodes": 1, "workers": 50_000, "latency": "10 s"},
    }
    request = {"rate": 3_300, "service": "app", "calls": ["db", {"to": "export", "share": 0.05}], "p99": "60 s"}
    db = POSTGRESQL | {"latency": "20 ms", "max_connections": 500}
    assert plan_of(db=db, requests={"GET /": request}, services=services).evaluate().holds == (pool > 66)


def behind_a_slow_call(rate, seconds, app, **db):
    """Return a plan whose p99 is that of a call which 5% of the requests make."""
    services = {
        "app": {"nodes": 1, "capacity": 5_000, "latency": "5 ms"} | app,
        "export": {"nodes": 1, "workers": 50_000, "latency": f"{seconds} s"},
    }
    request = {"service": "app", "calls": ["db", {"to": "export", "share": 0.05}], "p99": f"{4 * seconds} s"} | rate
    db = POSTGRESQL | {"latency": "20 ms", "max_connections": 500} | db
    return plan_of(db=db, requests={"GET /": request}, services=services)


@pytest.mark.parametrize("seconds", [pytest.param(30, marks=pytest.mark.slow), 300])
def test_a_backlog_that_stays_below_the_p99_for_long_is_an_overload(seconds):
    """With 20 calls for its 100 workers, the store takes 20 ms, so the pool serves 1,000 calls/s."""
    answer = behind_a_slow_call({"rate": 1_050}, seconds, {"pool": {"db": 20}}).evaluate()
    assert shares(answer)["app", "pool"] == pytest.approx(1.05)
    assert 900 < 1_050 * (1 + answer.headroom) <= 1_000
    assert advised_change(answer)["services.app.pool"] >= 22


def overloaded_names(plan):
    state = SystemState(plan.system)
    return " ".join(name for name in plan.system.parts if state.use(name) >= FULL and not state.is_asked_by_users(name))


@pytest.mark.parametrize(
    ("rate", "app", "db", "overloaded"),
    [
        ({"rate": 1_050}, {}, {"pooler": {"nodes": 1, "pool": 20}}, "db"),
        ({"rate": 1_050}, {"pool": {"db": 22}}, {}, ""),
        ({"rate": 950}, {"pool": {"db": 20}}, {}, ""),
        ({"rate": 199.7}, {"pool": {"db": 4}}, {"capacity": 200, "latency": {"read": "20 ms", "contention": 0}}, ""),
        ({"users": 2_000, "think_time": "1 s"}, {"pool": {"db": 20}}, {}, ""),
    ],
    ids=["a pooler", "enough connections", "a lower rate", "a pool that prevents the store's waits", "users wait"],
)
def test_a_pool_is_overloaded_only_if_its_calls_need_more_connections(rate, app, db, overloaded):
    assert overloaded_names(behind_a_slow_call(rate, 3, app, **db)) == overloaded


def test_users_who_fill_one_pool_do_not_overload_another():
    """The 195 calls/s need 3.9 of their 4 connections, and the users wait for the other pool."""
    db = {"capacity": 200, "latency": {"read": "20 ms", "contention": 0}}
    plan = behind_a_slow_call({"rate": 195}, 3, {"pool": 4}, **db)
    users = {"users": 3_000, "think_time": "1 s", "service": "app", "calls": ["other"]}
    plan = plan.replace(**{"stores.other": POSTGRESQL | {"latency": "20 ms"}, "requests.browse": users})
    assert not overloaded_names(plan)


@pytest.mark.parametrize("target", [{}, {"p99": "30 s"}], ids=["no target", "a distant target"])
@pytest.mark.parametrize(
    ("rate", "other_rate", "pools", "workers", "served"), [(460, 440, (1, 2), 4, 430), (900, 900, (2, 3), 8, 1_080)]
)
def test_a_pool_is_overloaded_if_all_its_connections_serve_less_than_its_rate(
    rate, other_rate, pools, workers, served, target
):
    """An independent simulation found the rates that are served."""

    def plan(rate):
        app = {"workers": 8, "latency": "1 ms"}
        return Plan.of(
            requests={
                "login": {"rate": rate, "service": "auth", "calls": ["db"]} | target,
                "feed": {"rate": other_rate, "service": "feed", "calls": ["db"]},
            },
            services={"auth": app | {"nodes": pools[0], "pool": pools[1]}, "feed": app | {"nodes": 2}},
            stores={"db": {"nodes": 1, "workers": workers, "latency": "4 ms"}},
        )

    assert plan(rate).evaluate().holds == (rate < served)
    assert (
        SystemState(plan(0.99 * served).system).pool("auth") < 1 < SystemState(plan(1.01 * served).system).pool("auth")
    )


def test_pools_that_cover_the_workers_of_a_store_never_wait_for_each_other():
    app = {"nodes": 1, "workers": 8, "latency": "1 ms", "pool": 2}
    requests = {name: {"rate": 450, "service": name, "calls": ["db"]} for name in "ab"}
    plan = Plan.of(
        requests=requests, services={"a": app, "b": app}, stores={"db": DB | {"capacity": 1_000, "latency": "4 ms"}}
    )
    assert SystemState(plan.system).pool("a") == pytest.approx(0.9)


@pytest.mark.parametrize("target", [{}, pytest.param({"p99": "30 s"}, marks=pytest.mark.slow)])
def test_twelve_connections_for_nine_workers_pass_whatever_the_target(target):
    request = {"rate": 2_400, "service": "app", "calls": ["db"]} | target
    app = {"nodes": 4, "capacity": 5_000, "latency": "1 ms", "pool": 3}
    assert plan_of(app, POSTGRESQL | {"capacity": 3_000, "latency": "3 ms"}, requests={"a": request}).evaluate().holds


@pytest.mark.parametrize("app", [APP, APP | {"pool": 4}])
def test_a_request_with_two_calls_to_a_store_that_is_down(app):
    system = plan_of(app | {"regions": 2, "nodes": 8, "calls": ["db.write"]}).system
    assert math.isinf(SystemState(system, lost=("region",)).response("GET /").quantile(0.5))


@pytest.mark.slow
def test_more_application_nodes_need_smaller_pools_or_a_pooler():
    app = APP | {"pool": 18}
    assert plan_of(app).evaluate().holds
    assert not plan_of(app | {"nodes": 6}).evaluate().holds
    assert advised_change(plan_of(app, rate=900).evaluate()) == {"services.app.pool": 7, "services.app.nodes": 10}
    many = plan_of(app | {"capacity": 10}, rate=2_000).evaluate()
    assert advised_change(many)["stores.db.pooler"] == {"nodes": 2, "pool": 20}


def test_the_smallest_system_keeps_the_nodes_whose_pools_it_needs():
    plan = plan_of(APP | {"capacity": 5_000, "pool": 4}, POSTGRESQL | {"latency": "50 ms"})
    assert plan.evaluate()._decision.planned.minimal().system.parts["app"].nodes == 3  # 10 busy connections


def test_a_pooler_hides_the_pools_and_limits_the_busy_connections():
    answer = plan_of(
        APP | {"pool": 40}, POSTGRESQL | {"latency": "100 ms", "pooler": {"nodes": 2, "pool": 5}}
    ).evaluate()
    assert shares(answer)["db", "connections"] == pytest.approx(10 / UNRESERVED)
    assert shares(answer)["db", "pool"] == pytest.approx(2.0)
    assert advised_change(answer) == {"stores.db.pooler": {"nodes": 2, "pool": 13}}


def test_an_autoscaled_consumer_counts_its_largest_size_and_other_callers_their_busy_connections():
    worker = APP | {"nodes": 2, "calls": ["db"], "pool": 10, "scale": {"max_replicas": 12}}
    answer = plan_of(
        requests={"POST /": {"rate": 100, "service": "app", "calls": ["db", "jobs"]}},
        services={"app": APP, "worker": worker},
        stores={"db": POSTGRESQL | {"latency": "50 ms"}},
        queues={"jobs": DB | {"consumer": "worker"}},
    ).evaluate()
    assert shares(answer)["db", "connections"] == pytest.approx((12 * 10 + 100 * 0.05) / UNRESERVED)
    assert advised_change(answer) == {"services.worker.pool": 6}


def test_pools_by_name_and_to_a_cache():
    cache = {"system": "redis", "nodes": 1, "capacity": 50_000, "latency": "10 ms", "hits": 0.9}
    app = APP | {"nodes": 1, "capacity": 1_000, "calls": ["sessions"], "pool": {"db": 10, "sessions": 1}}
    answer = plan_of(app, caches={"sessions": cache}).evaluate()
    assert shares(answer)["sessions", "connections"] == pytest.approx(1 / 10_000)
    assert advised_change(answer) == {"services.app.pool": {"db": 10, "sessions": 3}}


@pytest.mark.parametrize("store", [{"system": "postgresql", "nodes": 3}, {"system": "cassandra", "nodes": 6}])
def test_a_store_has_the_same_pool_and_connections_in_a_system_as_alone(store):
    keys = {"nodes": store["nodes"], "zones": 3, "capacity": 5_000, "max_connections": 80}
    alone = Plan.of(
        system=store["system"],
        workload={"rate": 200, "read_fraction": 1.0},
        cluster=keys,
        latency={"read": {"law": "exponential", "mean": "50 ms"}},
        clients={"processes": 5, "pool": 4},
    ).evaluate()
    in_system = shares(plan_of(APP | {"pool": 4}, store | keys | {"latency": "50 ms"}).evaluate())
    assert in_system["app", "pool"] == pytest.approx(shares(alone)["cluster", "pool"])
    assert in_system["db", "connections"] == shares(alone)["cluster", "connections"]


def test_an_unknown_limit_is_named_in_the_notes():
    answer = plan_of(APP | {"pool": 400}, DB).evaluate()
    assert answer.holds
    assert says(note_texts(answer), snapshot("Not checked: connections of db. Set stores.db.max_connections."))


@pytest.mark.parametrize(
    ("app", "db", "message"),
    [
        ({"pool": {"bd": 5}}, {}, "in services.app.pool"),
        ({"pool": 0}, {}, "services.app.pool"),
        ({"max_connections": 5}, {}, "services.app.max_connections is a key of stores"),
        ({}, {"pool": 5}, "move it to the caller"),
        ({}, {"system": "mysql", "pool": 5}, "move it to the service"),
        ({}, {"threads": 5, "max_connections": 5}, "set the same limit"),
        ({}, {"system": "mysql", "threads": 5, "max_connections": 5}, "set the same limit"),
        ({}, {"system": "mysql", "threads": 0}, "stores.db: threads must"),
    ],
)
def test_mistakes_name_their_key(app, db, message):
    with pytest.raises(ValueError, match=message):
        plan_of(APP | app, DB | db)


# ---- the waits, against a closed form and the simulation

ONE_CALL = Call("db")


def system_of(rate, nodes=1, pool=10, call=ONE_CALL, users=None, **db):
    app = Part("app", nodes=nodes, latency=Exponential(1e-4), workers=1_000, pools={"db": pool} if pool else {})
    store = replace(Part("db", "store", latency=Exponential(0.1), workers=1_000), **db)
    request = Request("GET /", rate, "app", ((call,),), users=users, think_time=1.0 if users else 0.0)
    return System("Shop", (request,), {"app": app, "db": store})


def test_one_pool_is_an_erlang_queue():
    """M/M/4 with 3 busy on average: the wait and the service both have a mean of 0.1 s."""
    late = math.exp(-5) * (1 + 5 * 27 / 53)
    assert SystemState(system_of(30, pool=4)).response("GET /").quantile(1 - late) == pytest.approx(0.5, rel=0.01)


def test_users_wait_for_a_full_pool():
    state = SystemState(system_of(0, users=300))
    assert state.requests["GET /"] == pytest.approx(10 / 0.1, rel=0.01)
    assert state.response("GET /").quantile(0.5) == pytest.approx(300 / 100 - 1, rel=0.02)


def with_slow_requests(system):
    slow = Request("search", 20, "app", ((Call("db", latency=Exponential(0.5)),),))
    both = replace(system, requests=(*system.requests, slow))
    return with_mixed_latencies(both, SystemState(both).arrivals)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    "system",
    [
        system_of(160, nodes=5, pool=4),
        system_of(80, workers=10),
        system_of(80, nodes=3, pool=None, server=ServerConnections(pooler=Pools(2, 5))),
        system_of(15, call=Call("db", times=4)),
        system_of(0, users=80),
        with_slow_requests(system_of(40, pool=20)),
    ],
    ids=["balanced callers", "as many workers", "pooler", "parallel calls", "users", "two latencies"],
)
def test_the_model_agrees_with_the_simulation(system):
    state = SystemState(system)
    simulated = simulate(system, calls=400_000, progress=False)
    for share in (0.5, 0.99):
        assert state.response("GET /").quantile(share) == pytest.approx(
            simulated.percentile("GET /", share)[1], rel=0.08
        )
    (load,) = state.pools.values()
    assert simulated.components["pool"].max() == pytest.approx(load.share, rel=0.03)
