"""Users who wait for answers: exact formulas, an example by hand, a simulation of every request, and what files say."""

import math

import numpy as np
import pytest
from inline_snapshot import snapshot
from scipy import stats
from services.systems import calls
from verdicts import advised_change, failure, overloaded
from wording import says

from scalemodel._planner.sizing import resize
from scalemodel.latency import Constant, Exponential
from scalemodel.plan import Plan
from scalemodel.services import Call, Part, Request, System, simulate
from scalemodel.services.seeded_run import run_of
from scalemodel.services.state import SystemState

RATE_ERROR, MEAN_ERROR = 0.005, 0.015
"""About two standard errors of a run, in the rate of users and in their mean response time."""


def mean(read):
    return float(np.sum(1 - read.ended)) * read.step


def asked(*requests, parts):
    return System("Test", requests, {part.name: part for part in parts})


def users(number, think_time, *steps, service="web", name="GET"):
    return Request(name, 0.0, service, calls(*steps), users=number, think_time=think_time)


def test_two_users_and_one_worker_match_the_exact_solution():
    """Two users who think for 1 s, one worker who needs 1 s, both exponential.

    With 0, 1, 2 of them there, calls come at 2, 1, 0 and go at 0, 1, 1 a second: probabilities 1/5, 2/5, 2/5. The
    worker is busy 4/5 of the time, so there are 0.8 requests/s, and each takes 2 / 0.8 - 1 = 1.5 s.
    """
    found = SystemState(asked(users(2, 1.0), parts=[Part("web", latency=Exponential(1.0))]))
    assert found.requests["GET"] == pytest.approx(0.8, rel=RATE_ERROR)
    assert found.utilisation("web") == pytest.approx(0.8, rel=RATE_ERROR)
    assert mean(found.response("GET")) == pytest.approx(1.5, rel=MEAN_ERROR)


def machine_repair(workers, number, think_time, work):
    """Return requests per second and their mean response in M/M/c//N."""
    weights = np.ones(number + 1)
    for there in range(1, number + 1):
        weights[there] = weights[there - 1] * (number - there + 1) / think_time * work / min(there, workers)
    there = weights @ np.arange(number + 1) / weights.sum()
    return (number - there) / think_time, there * think_time / (number - there)


@pytest.mark.parametrize(
    ("workers", "number", "think_time", "work"),
    [
        (1, 10, 3.0, 0.062),
        (1, 60, 3.0, 0.062),
        (1, 100, 3.0, 0.062),
        (4, 40, 1.0, 0.1),
        (4, 80, 1.0, 0.1),
        (1, 21, 2.0, 0.1),
    ],
)
def test_one_component_has_its_closed_form_also_when_it_is_full(workers, number, think_time, work):
    rate, seconds = machine_repair(workers, number, think_time, work)
    part = Part("web", "store", workers=workers, latency=Exponential(work))
    found = SystemState(asked(users(number, think_time), parts=[part]))
    assert found.requests["GET"] == pytest.approx(rate, rel=RATE_ERROR)
    assert mean(found.response("GET")) == pytest.approx(seconds, rel=MEAN_ERROR)


@pytest.mark.parametrize("limit", [{"threads": 3}, {"pools": {"db": 3}}], ids=str)
def test_threads_or_connections_before_an_idle_store_act_as_its_workers(limit):
    parts = [Part("web", calls=calls("db"), **limit), Part("db", "store", workers=5000, latency=Exponential(0.1))]
    state = SystemState(asked(users(20, 0.6), parts=parts))
    assert (state.requests["GET"], mean(state.response("GET"))) == pytest.approx(
        machine_repair(3, 20, 0.6, 0.1), rel=MEAN_ERROR
    )


def test_two_types_of_equal_users_are_one_group():
    parts = [Part("web", "store", workers=2, latency=Exponential(0.1))]
    state = SystemState(asked(users(4, 0.6), users(10, 0.6, name="POST"), parts=parts))
    rate, seconds = machine_repair(2, 14, 0.6, 0.1)
    assert state.requests == pytest.approx({"GET": rate * 4 / 14, "POST": rate * 10 / 14}, rel=0.005)
    assert mean(state.response("GET")) == pytest.approx(seconds, rel=MEAN_ERROR)


def test_users_of_an_overloaded_store_do_not_affect_other_requests():
    """Nobody answers those who call an overloaded store; other requests find theirs as if these did not exist."""
    parts = [Part("web", latency=Exponential(0.002)), Part("full", "store", latency=Exponential(0.01))]
    parts.append(Part("other", "store", latency=Exponential(0.01)))
    others = Request("others", 150.0, "full", calls("web"))
    fine = users(20, 1.0, name="fine", service="other")
    found = SystemState(asked(others, users(3, 1.0, "full", name="stuck"), fine, parts=parts))
    rate, seconds = machine_repair(1, 20, 1.0, 0.01)
    assert found.requests["stuck"] == pytest.approx(0.0, abs=1e-6)
    assert found.response("stuck").quantile(0.5) == math.inf
    assert found.requests["fine"] == pytest.approx(rate, rel=RATE_ERROR)
    assert mean(found.response("fine")) == pytest.approx(seconds, rel=MEAN_ERROR)


def mean_value_analysis(number, think_time, works):
    """Return the mean response of single queues in turn: exact for a product form (Reiser and Lavenberg 1980)."""
    there = np.zeros(len(works))
    for customers in range(1, number + 1):
        stays = np.array(works) * (1 + there)
        there = customers / (think_time + stays.sum()) * stays
    return stays.sum()


@pytest.mark.parametrize(
    ("number", "think_time", "works"),
    [
        (10, 3.0, (0.1, 0.1)),
        (40, 3.0, (0.06, 0.05, 0.02)),
        (20, 0.5, (0.1, 0.08, 0.02)),
        (100, 3.0, (0.062, 0.05)),
        (5, 0.1, (0.1, 0.1, 0.1)),
        (30, 1.0, (0.1, 0.099, 0.098)),
    ],
)
def test_several_components_match_mean_value_analysis(number, think_time, works):
    parts = [Part(f"db{i}", "store", latency=Exponential(work)) for i, work in enumerate(works)]
    found = SystemState(asked(users(number, think_time, *(part.name for part in parts)), parts=[Part("web"), *parts]))
    assert mean(found.response("GET")) == pytest.approx(mean_value_analysis(number, think_time, works), rel=0.015)


WEB = Part("web", nodes=2, workers=4, latency=Exponential(0.01), calls=calls("db"))
DB = Part("db", "store", nodes=3, latency=Exponential(0.02))


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["one type", "one thread"])
@pytest.mark.parametrize(
    ("system", "within"),
    [
        (asked(users(60, 0.5), parts=[WEB, DB]), 0.05),
        (asked(users(60, 0.5), Request("POST", 30, "web"), parts=[WEB, DB]), 0.05),
        (asked(users(40, 0.5), users(20, 0.3, name="POST"), parts=[WEB, DB]), 0.05),
        (
            asked(
                users(700, 1.0, "slow"),
                parts=[
                    Part("web", nodes=2, workers=4, threads=12, latency=Constant(0.002)),
                    Part("slow", "store", workers=1000, latency=Constant(0.04)),
                ],
            ),
            0.04,
        ),
        (
            asked(
                users(40, 1.0, "db"),
                parts=[Part("web", workers=4, threads=1, latency=Exponential(0.002)), DB.with_nodes(1)],
            ),
            0.05,
        ),
    ],
    ids=["one type", "beside others", "two types", "threads are full", "one thread"],
)
def test_closed_workloads_match_the_simulation(system, within):
    state = SystemState(system)
    found = simulate(system, duration=4e6 / sum(map(state.rate, system.parts)), progress=False)
    for request in system.requests:
        read = state.response(request.name)
        for share in (0.5, 0.99):
            assert read.quantile(share) == pytest.approx(found.percentile(request.name, share)[1], rel=within)


def test_users_who_get_no_response_send_no_more_requests():
    web = Part("web", latency=Exponential(0.1))
    found = SystemState(asked(users(5, 1.0), Request("POST", 20, "web"), parts=[web]))
    assert found.requests == {"GET": 0.0, "POST": 20}
    assert math.isinf(found.response("GET").quantile(0.5))


@pytest.mark.parametrize(("number", "p99"), [(1, math.log(100) / 100), (40, stats.gamma.ppf(0.99, 40, scale=0.01))])
def test_users_without_a_pause_wait_for_all_the_others(number, p99):
    state = SystemState(asked(users(number, 0.0), parts=[Part("web", latency=Exponential(0.01))]))
    assert state.response("GET").quantile(0.99) == pytest.approx(p99, rel=0.02)


def test_many_users_arrive_at_random_although_the_run_is_shorter_than_their_pause():
    """240,000 users send 800 requests/s, so the worker is an M/M/1 queue at 80%."""
    state = SystemState(asked(users(240_000, 300.0), parts=[Part("web", latency=Exponential(0.001))]))
    assert state.requests["GET"] == pytest.approx(800, rel=1e-3)
    assert state.response("GET").quantile(0.99) == pytest.approx(math.log(100) / 200, rel=0.1)


@pytest.mark.parametrize("rate", [85, pytest.param(90, marks=pytest.mark.slow)])
def test_a_few_users_do_not_make_the_p99_of_a_busy_queue_noisy(rate):
    """The store is an M/M/1 queue. The shortest run is a fifth too low."""
    parts = [Part("web", workers=8, latency=Exponential(1e-5)), Part("db", "store", latency=Exponential(0.01))]
    state = SystemState(asked(Request("open", rate, "web", calls("db")), users(2, 600.0), parts=parts))
    assert state.response("open").quantile(0.99) == pytest.approx(math.log(100) / (100 - rate), rel=0.1)


@pytest.mark.parametrize("limit", [{"workers": 10}, {"workers": 500, "threads": 10}], ids=["workers", "threads"])
def test_a_backlog_that_is_longer_than_any_run_follows_littles_law(limit):
    web = Part("web", latency=Exponential(0.01), **limit)
    state = SystemState(asked(users(1_000_000, 60.0), parts=[web]))
    assert state.requests["GET"] == pytest.approx(1_000, rel=RATE_ERROR)
    assert state.response("GET").quantile(0.5) == pytest.approx(1_000 - 60, rel=MEAN_ERROR)


@pytest.mark.parametrize(("nodes", "routing"), [(2, "key"), (3, "round robin"), (8, "key"), (3, "least")])
def test_the_queues_of_saturated_nodes_drift_apart(nodes, routing):
    """4,000 users wait. Each division among the nodes is equally likely, unless a balancer evens them out."""
    web = Part("web", nodes=nodes, routing=routing, latency=Exponential(0.01))
    state = SystemState(asked(users(4_000 + 100 * nodes, 1.0), parts=[web]))
    ahead = 4_000 / nodes if routing == "least" else stats.betabinom.ppf(0.99, 4_000, 1, nodes - 1)
    assert state.response("GET").quantile(0.99) == pytest.approx(0.01 * ahead, rel=0.08)


def behind_a_timeout(seconds, nodes):
    """3,000 users who think for 1 s call a store that serves 2,400 requests/s. By Little's law, they wait 250 ms."""
    web = Part("web", workers=3_000, timeout=seconds, calls=calls("db"))
    db = Part("db", "store", nodes=nodes, workers=12 // nodes, latency=Exponential(0.005))
    return SystemState(asked(users(3_000, 1.0), parts=[web, db]))


@pytest.mark.parametrize(("seconds", "nodes", "error"), [(0.5, 3, 0.25), (0.28, 1, 0.05)])
def test_users_who_sometimes_time_out_fill_a_store_but_do_not_overload_it(seconds, nodes, error):
    """If all timed out, they would send less than its capacity. Three queues drift, so their median varies more."""
    state = behind_a_timeout(seconds, nodes)
    assert state.is_asked_by_users("db")
    assert state.response("GET").quantile(0.5) == pytest.approx(0.25, rel=error)
    assert state.response("GET").quantile(0.99) == math.inf


@pytest.mark.parametrize("seconds", [0.2, 0.24])
def test_users_overload_a_store_if_it_cannot_serve_them_when_all_time_out(seconds):
    state = behind_a_timeout(seconds, 1)
    assert not state.is_asked_by_users("db")
    assert state.utilisation("db") == pytest.approx(3_000 / (1 + seconds) / 2_400, rel=RATE_ERROR)


def test_the_retries_of_users_overload_a_store():
    """Both attempts time out, so each user sends two calls in 1.2 s."""
    web = Part("web", workers=3_000, calls=calls("db"))
    db = Part("db", "store", workers=12, latency=Exponential(0.005), timeout=0.1, attempts=2)
    state = SystemState(asked(users(3_000, 1.0), parts=[web, db]))
    assert not state.is_asked_by_users("db")
    assert state.utilisation("db") == pytest.approx(2 * 3_000 / 1.2 / 2_400, rel=RATE_ERROR)


@pytest.mark.slow
def test_a_forecast_orders_for_the_month_in_which_the_users_reach_the_limit():
    """Six workers reach 70% at 420 requests/s, which 4,200 users send. That is 1.4 times as many, after 8.6 months."""
    plan = Plan.of(
        requests={"page": {"users": 3_000, "think_time": "10 s", "service": "web"}},
        services={"web": {"nodes": 3, "workers": 2, "latency": "10 ms"}},
        workload={"growth": "60%"},
        targets={"utilisation": "70%"},
    )
    [step] = plan.forecast()._outlook.steps
    assert step.month == math.ceil(12 * math.log(1.4) / math.log(1.6))
    assert plan.evaluate().recommended.change == {"services.web.nodes": 4}


@pytest.mark.parametrize(("number", "is_served"), [(500, True), (2_000, False)])
def test_a_serverless_store_rejects_users_instead_of_slowing_them_down(number, is_served):
    """They all write one key, and its partition takes 1,000 writes/s."""
    db = {"system": "dynamodb", "objects": 1, "object_bytes": "500 B", "latency": {"constant": "10 ms"}}
    request = {"users": number, "think_time": "1 s", "service": "web", "calls": ["db.write"]}
    web = {"nodes": 1, "workers": 100, "latency": {"constant": "1 ms"}}
    state = SystemState(Plan.of(requests={"page": request}, services={"web": web}, stores={"db": db}).system)
    assert state.is_asked_by_users("db") == is_served
    assert state.requests["page"] == pytest.approx(number / 1.011, rel=RATE_ERROR)
    assert state.utilisation("db") == pytest.approx(number / 1.011 / 1_000, rel=RATE_ERROR)


def test_a_saturated_pool_does_not_delay_another_caller_of_its_store():
    """The other request has no wait, and an exponential time of 5 ms."""
    service = {"nodes": 3, "workers": 64, "latency": "0.01 ms", "calls": ["db"]}
    system = Plan.of(
        requests={
            "page": {"users": 2_000, "think_time": "1 s", "service": "web"},
            "other": {"rate": 200, "service": "api"},
        },
        services={"web": service | {"pool": 2}, "api": service},
        stores={"db": {"nodes": 1, "workers": 64, "latency": "5 ms"}},
    ).system
    assert SystemState(system).response("other").quantile(0.99) == pytest.approx(0.005 * math.log(100), rel=0.1)


def test_a_stated_rate_keeps_the_median_of_its_busy_queues():
    """Each node is an M/M/1 queue that is 95.5% busy."""
    web = Part("web", nodes=2, routing="key", latency=Exponential(0.01))
    state = SystemState(asked(Request("open", 191, "web"), users(2, 600.0), parts=[web]))
    assert state.response("open").quantile(0.5) == pytest.approx(math.log(2) / 4.5, rel=0.15)


def test_a_p99_of_no_time_needs_no_longer_run():
    parts = [Part("web", workers=8, latency=Constant(0.0)), Part("db", "store", latency=Exponential(0.005))]
    assert SystemState(asked(users(50, 1.0, Call("db", share=0.0095)), parts=parts)).response("GET").quantile(0.5) == 0


def test_equal_jobs_in_turn_keep_the_queues_equal():
    web = Part("web", nodes=3, latency=Constant(0.01))
    assert SystemState(asked(users(900, 1.0), parts=[web])).response("GET").quantile(0.99) < 1.1 * (900 / 300)


def test_users_of_batches_wait_at_most_for_all_their_calls():
    """Each of the 8 nodes gets 50 calls of 1 ms from each of the 20 users."""
    parts = [
        Part("web", workers=100, calls=calls(Call("db", times=400))),
        Part("db", "store", nodes=8, latency=Exponential(0.001)),
    ]
    assert SystemState(asked(users(20, 0.0), parts=parts)).response("GET").quantile(0.99) == pytest.approx(1, rel=0.2)


def test_jobs_of_two_minutes_beside_fast_users_keep_their_closed_form():
    parts = [
        Part("web", workers=40, latency=Exponential(0.001)),
        Part("batch", workers=2, latency=Exponential(120.0), calls=calls("web")),
    ]
    state = SystemState(asked(users(200, 0.01), users(5, 300.0, service="batch", name="job"), parts=parts))
    rate, seconds = machine_repair(2, 5, 300.0, 120.0)
    assert state.requests == pytest.approx({"GET": 200 / 0.011, "job": rate}, rel=RATE_ERROR)
    assert mean(state.response("job")) == pytest.approx(seconds, rel=MEAN_ERROR)


def test_a_request_that_is_too_rare_for_a_run_waits_behind_the_users():
    """It finds all 40 users at the worker. Random arrivals at their rate would overload it."""
    state = SystemState(
        asked(users(40, 0.0), Request("rare", 1e-6, "web"), parts=[Part("web", latency=Exponential(0.01))])
    )
    assert state.response("rare").quantile(0.99) == pytest.approx(stats.gamma.ppf(0.99, 41, scale=0.01), rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("rate", "unconfirmed"), [(0.001, ("admin",)), (50, ())])
def test_a_pass_names_the_requests_that_are_too_rare_for_a_run(rate, unconfirmed):
    requests = {
        "page": {"users": 100, "think_time": "1 s", "service": "web"},
        "admin": {"rate": rate, "service": "web", "p99": "1 s"},
    }
    answer = Plan.of(requests=requests, services={"web": {"nodes": 1, "workers": 8, "latency": "10 ms"}}).evaluate()
    assert answer._confirmation.unconfirmed == unconfirmed


def test_few_users_of_a_store_with_contention_get_the_latency_at_their_own_rate():
    """With 20 users and 40 workers, u = 0.5 / (1 + 0.5 u / (1 - u)), which is u² - 3u + 1 = 0."""
    request = {"users": 20, "service": "db"}
    db = {"system": "postgresql", "nodes": 1, "capacity": 4_000, "latency": {"read": "10 ms", "contention": 0.5}}
    state = SystemState(Plan.of(requests={"page": request}, stores={"db": db}).system)
    assert state.utilisation("db") == pytest.approx((3 - math.sqrt(5)) / 2, rel=0.02)


def test_a_percentile_has_the_digits_of_its_run_and_is_the_same_in_every_run():
    system = asked(users(2_000, 22.0), parts=[Part("web", latency=Exponential(0.01))])
    p99 = SystemState(system).response("GET").quantile(0.99)
    assert p99 == float(f"{p99:.2g}")
    run_of.cache_clear()
    assert SystemState(system).response("GET").quantile(0.99) == p99


def test_batches_of_users_starve_the_threads_of_an_open_rate():
    """An independent simulation serves 263 of the 500 requests/s."""
    batches = {"users": 16, "think_time": "500 ms", "service": "etl", "calls": [{"to": "db", "times": 60}]}
    answer = Plan.of(
        requests={"shop": {"rate": 500, "service": "web", "calls": ["db"]}, "export": batches},
        services={
            "web": {"nodes": 4, "workers": 4, "threads": 10, "latency": "7 ms"},
            "etl": {"nodes": 1, "workers": 4, "latency": "20 ms"},
        },
        stores={"db": {"nodes": 1, "workers": 8, "latency": "5 ms"}},
    ).evaluate()
    state = SystemState(answer.system)
    assert not answer.holds
    assert (state.busiest, state.response("shop").quantile(0.5)) == ("web", math.inf)
    assert 500 / state.threads("web") == pytest.approx(263, rel=0.08)  # the standard error over six seeds


def test_threads_that_are_nearly_full_do_not_collapse():
    """The figures are those of an independent simulation."""
    state = SystemState(
        Plan.of(
            requests={"page": {"users": 252, "think_time": "180 ms", "service": "web", "calls": ["db"] * 3}},
            services={"web": {"nodes": 3, "workers": 3, "threads": 20, "latency": "3 ms", "routing": "least"}},
            stores={"db": {"nodes": 5, "workers": 8, "latency": "8.5 ms"}},
        ).system
    )
    assert (state.response("page").quantile(0.99), state.use("db")) == pytest.approx((0.082, 0.76), rel=0.03)


def agents(number, nodes=8):
    return Plan.of(
        requests={"agent": {"users": number, "think_time": "4 s", "service": "crm", "p99": "1 s"}},
        services={"crm": {"nodes": nodes, "workers": 1, "threads": 4, "latency": "120 ms"}},
    )


@pytest.mark.slow
@pytest.mark.parametrize(("number", "p99"), [(230, 1.5), (400, 8.7)])
def test_users_who_fill_the_threads_wait_longer_with_a_node_less(number, p99):
    """The figures are those of an independent simulation."""
    whole, smaller = (SystemState(agents(number, nodes).system).response("agent").quantile(0.99) for nodes in (8, 7))
    assert whole == pytest.approx(p99, rel=0.05)
    assert smaller > whole


@pytest.mark.slow
def test_the_advice_is_judged_like_the_plan():
    """An independent simulation has a p99 of 1.5 s, and passes with 10 nodes."""
    crm = agents(230)
    answer = crm.evaluate()
    assert answer.requests["p99"][0] == pytest.approx(1.5, rel=0.05)
    assert advised_change(answer) == {"services.crm.nodes": 10}
    assert crm.replace(**advised_change(answer)).evaluate().headroom == pytest.approx(answer.recommended.headroom)


def test_nodes_help_a_batch_although_its_store_is_almost_idle():
    """One worker needs 500 ms for the 50 calls."""
    request = {"rate": 0.01, "service": "web", "calls": [{"to": "db", "times": 50}], "p99": "300 ms"}
    part = {"nodes": 1, "workers": 1, "latency": "10 ms"}
    model = Plan.of(requests={"page": request}, services={"web": part}, stores={"db": part})._model
    sizing = resize(model)
    assert not sizing.blocked
    assert sizing.model.system.parts["db"].nodes > 2


@pytest.mark.slow
def test_the_headroom_of_many_users_is_that_of_random_arrivals():
    """An M/M/1 queue with 10 ms has a p99 of 460 ms at 90 requests/s, which is three times the load."""
    request = {"users": 3_000, "think_time": "100 s", "service": "web", "p99": "460 ms"}
    answer = Plan.of(requests={"page": request}, services={"web": {"nodes": 1, "workers": 1, "latency": "10 ms"}})
    assert 1 + answer.evaluate().headroom == pytest.approx(3, rel=0.03)


def plan(**keys):
    web = {"nodes": 3, "workers": 1, "latency": "60 ms"}
    return Plan.of(requests={"GET /": {"service": "web"} | keys}, services={"web": web}, workload={"peak": 2.0})


@pytest.mark.slow
def test_a_peak_has_more_users_and_headroom_counts_them():
    found = plan(users=40, think_time="3 s", p99="500 ms").evaluate()
    assert list(found.requests["users"]) == [40, 80]
    assert "users 40 80" in " ".join(str(found).split())
    headroom = plan(users=40, think_time="3 s", p99="500 ms").headroom()
    most = headroom._numbers["users"]
    assert headroom._numbers["first"] == "p99 of GET / exceeds 500 ms"
    for number, meets in ((most, True), (most + 1, False)):
        again = Plan.of(
            requests={"GET /": {"service": "web", "users": number, "think_time": "3 s", "p99": "500 ms"}},
            services={"web": {"nodes": 3, "workers": 1, "latency": "60 ms"}},
        )
        assert again.evaluate().holds == meets


def test_a_target_that_one_user_misses():
    found = plan(users=40, think_time="3 s", p99="200 ms").headroom()
    assert (found._numbers["users"], found._numbers["first"]) == (0, "p99 of GET / exceeds 200 ms")


def test_saturation_by_users_misses_no_target():
    found = plan(users=400, think_time="3 s").replace(**{"services.web.routing": "least"}).evaluate()
    assert found.holds
    assert says(found.verdict, snapshot("more users would only wait longer"))
    assert found.to_dict()["requests"][0]["p99"] < 10


def test_the_order_of_the_components_does_not_matter():
    """Only the calls of a type of request say that web comes before c."""
    web, c = ({"nodes": 2, "workers": each, "threads": 20 * each, "latency": "20 ms"} for each in (8, 16))
    found = [
        Plan.of(
            requests={"GET /": {"users": 100, "think_time": "1 s", "service": "web", "calls": ["c"]}},
            services=services,
            stores={"db": {"nodes": 1, "workers": 4, "latency": "50 ms"}},
        ).evaluate()
        for services in ({"web": web, "c": c | {"calls": ["db"]}}, {"c": c | {"calls": ["db"]}, "web": web})
    ]
    assert found[0].requests["p99"][0] == pytest.approx(found[1].requests["p99"][0], rel=1e-6)


def behind_threads(**db):
    """30 users of a service with threads, whose store has a single node."""
    return Plan.of(
        targets={"tolerate": "zone"},
        requests={"GET /": {"users": 30, "think_time": "3 s", "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 2, "workers": 4, "threads": 30, "latency": "20 ms"}},
        stores={"db": {"nodes": 1, "workers": 4, "latency": "50 ms"} | db},
    )


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("callers", [{}, {"timeout": "1 s", "attempts": 2}])
def test_users_of_a_store_that_is_down(callers):
    found = behind_threads(**callers)
    answer = found.evaluate()
    assert failure(answer) == overloaded("db", "a node lost", math.inf)
    assert list(advised_change(answer).values()) == [2]
    assert found.optimize().best.system.parts["db"].nodes == 2
    zone = found.headroom().to_frame().set_index("down").loc["zone"]
    assert (zone["first"], zone.users) == ("db has no node left", 0)


@pytest.mark.parametrize(
    ("keys", "said"),
    [
        ({}, "requests.GET / has neither rate nor users"),
        ({"rate": 10, "users": 5}, r"requests.GET / has both rate and users: remove rate"),
        ({"rate": 10, "think_time": "3 s"}, r"requests.GET / has a think_time but no users: set users instead of rate"),
        ({"users": 0}, r"requests.GET /.users must be an integer of at least 1 \(got 0\)"),
        ({"users": -3}, r"requests.GET /.users must be an integer of at least 1 \(got -3\)"),
        ({"users": 2.5}, r"requests.GET /.users must be an integer of at least 1 \(got 2.5\)"),
        ({"users": 5, "think_time": "-1 s"}, r"requests.GET /.think_time must be 0 or more \(got '-1 s'\)"),
        ({"users": 5, "think": "1 s"}, "did you mean 'think_time'"),
        ({"users": 5, "wait_time": "1 s"}, "did you mean 'think_time'"),
    ],
)
def test_invalid_user_settings_are_rejected(keys, said):
    with pytest.raises(ValueError, match=said):
        plan(**keys)
