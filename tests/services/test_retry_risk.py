"""Retries that keep a system overloaded after an outage: the verdict says how many attempts or nodes prevent it."""

import pytest

from scalemodel.plan import Plan
from scalemodel.services import after_outage
from scalemodel.services.retry_limits import max_open_calls

RISK = "Risk: after an outage, retries keep db overloaded. To recover, "


def shop(**db):
    """10 workers of 10 ms do 1,000 requests/s; 400 callers a second send 1,200 if three calls fail, 800 if two do."""
    db = {"nodes": 10, "workers": 1, "latency": "10 ms", "timeout": "100 ms", "attempts": 3, "routing": "least"} | db
    return Plan.of(
        requests={"GET /": {"rate": 400, "service": "web", "calls": ["db"]}},
        services={"web": {"nodes": 3, "workers": 8, "latency": "1 ms"}, "db": db},
    )


def recovered(plan):
    found = after_outage(plan.system, "db", seconds=5, within=40, progress=False)
    return found.seconds("GET /") < 40


@pytest.mark.weekly
def test_fewer_attempts_prevent_a_retry_storm():
    assert shop().evaluate()._decision.failure.target.metric.name == "retry_load"
    assert "Risk" not in shop(attempts=2).evaluate().verdict
    assert [recovered(shop()), recovered(shop(attempts=2))] == [False, True]
    assert any("limit the attempts for db to 2" in reason for reason in shop().recovery().reasons)


@pytest.mark.slow
def test_more_nodes_prevent_a_retry_storm_if_a_target_needs_the_attempts():
    """1% of the calls take more than 100 ms: two attempts fail for 0.01% of the requests, and three for 0.0001%."""
    values = {"requests.GET /.availability": "99.995 %", "risks.down": {"node": 0.0, "zone": 0.0}}
    plan = shop(latency={"p50": "4 ms", "p99": "100 ms"}).replace(**values)
    assert f"{RISK}use 13 nodes for db (now 10)." in plan.recovery().reasons
    assert [plan.replace(**{"services.db.nodes": nodes}).evaluate().holds for nodes in (12, 13)] == [False, True]
    assert "Risk" not in plan.replace(**{"services.db.nodes": 13}).evaluate().verdict


def test_a_storm_that_only_an_event_sustains_is_a_warning():
    verdict = shop().replace(**{"requests.GET /.rate": 100, "workload.peak": 1, "events.sale": 4}).evaluate()
    assert verdict.holds
    assert verdict.verdict.endswith("retries keep db overloaded. To recover, limit the attempts for db to 2.")


def test_a_system_that_misses_its_targets_is_warned_too():
    tight = shop().replace(**{"requests.GET /.p99": "20 ms"}).evaluate()
    assert not tight.holds
    assert RISK in tight.verdict


@pytest.mark.parametrize("db", [{"attempts": 1}, {"nodes": 3}])
def test_no_warning_without_retries_or_where_it_is_overloaded_anyway(db):
    assert "Risk" not in shop(**db).evaluate().verdict


def three_tiers(web, api):
    """At the peak, three attempts are 150% of what the store can serve."""
    tier = {"nodes": 6, "capacity": 800, "latency": "2 ms", "routing": "least"}
    return Plan.of(
        workload={"peak": 2},
        requests={"GET /": {"rate": 600, "service": "web", "calls": ["api"]}},
        services={"web": tier | web, "api": tier | {"calls": ["db"]} | api},
        stores={"db": {"nodes": 3, "capacity": 800, "latency": "3 ms", "timeout": "1 s", "attempts": 3}},
    )


@pytest.mark.slow
def test_threads_at_the_front_bound_a_storm_two_calls_below():
    plan = three_tiers({"threads": 16}, {})
    assert plan.evaluate().holds
    assert recovered(plan.replace(**{"requests.GET /.rate": 1200, "workload.peak": 1}))


@pytest.mark.slow
@pytest.mark.parametrize(("web", "api"), [({}, {}), ({"threads": 16}, {"timeout": "2 s"}), ({"threads": 500}, {})])
def test_a_storm_fails_without_few_threads_or_behind_a_timeout(web, api):
    assert three_tiers(web, api).evaluate()._decision.failure.target.metric.name == "retry_load"


def test_parallel_calls_multiply_what_the_threads_at_the_front_hold_open():
    system = three_tiers({"threads": 16}, {"calls": [{"to": "db", "times": 4}]}).system
    assert max_open_calls(system, {"web": 6, "api": 6, "db": 3}, "db") == 6 * 16 * 4
