"""A cache that is lost or restarted: what lies below it gets all requests."""

import pytest
from inline_snapshot import snapshot
from wording import ends_with

from scalemodel.plan import Plan
from scalemodel.services import cross_check, situation_of

RISK = 'Risk on Black Friday with cold caches: store "products" is overloaded at 417% of its capacity.'


@pytest.fixture(scope="module")
def pages():
    """15,000 requests/s on Black Friday, of which 92% are cached, and a store for 3,600."""
    return Plan.of(
        title="Pages",
        workload={"peak": 2},
        requests={"GET /product": {"rate": 3_000, "service": "web", "calls": ["pages"], "p99": "100 ms"}},
        services={"web": {"nodes": 12, "workers": 8, "latency": "4 ms"}},
        caches={"pages": {"nodes": 3, "capacity": 50_000, "latency": "0.5 ms", "hits": 0.92, "calls": ["products"]}},
        stores={"products": {"nodes": 6, "capacity": 600, "latency": "5 ms"}},
        events={"Black Friday": 5},
    )


def test_the_verdict_warns_of_cold_caches(pages):
    answer = pages.evaluate()
    assert answer.holds
    assert RISK in answer.verdict
    assert "Risk" not in pages.replace(**{"stores.products.nodes": 26}).evaluate().verdict
    assert "Risk" not in pages.replace(**{"services.web.nodes": 6}).evaluate().verdict  # it is overloaded anyway


def test_the_warning_says_how_many_cache_nodes_may_restart_at_once(pages):
    """3,600 of 15,000 requests/s may miss it: 1 - 92% x 25/30 are 3,500, and without a third of it they are 5,800."""
    assert (
        pages.replace(**{"caches.pages.nodes": 30})
        .evaluate()
        .verdict.endswith(f"{RISK} Restart at most 5 of the 30 nodes of pages at once.")
    )
    assert pages.evaluate().verdict.endswith(f"{RISK} Warm up each node of pages before it takes traffic.")


def test_two_caches_must_restart_one_at_a_time():
    """50 requests/s miss each cache; one that is empty sends 500, and the store does 600 and not 1,000."""
    cache = {"nodes": 3, "capacity": 9_000, "latency": "0.5 ms", "hits": 0.9, "calls": ["db"]}
    plan = Plan.of(
        requests={"GET /": {"rate": 500, "service": "web", "calls": ["pages", "users"]}},
        services={"web": {"nodes": 3, "workers": 8, "latency": "1 ms"}},
        caches={"pages": cache, "users": cache},
        stores={"db": {"nodes": 1, "workers": 6, "latency": "10 ms"}},
    )
    assert ends_with(plan.evaluate().verdict, snapshot("Restart pages and users one at a time."))


def test_a_zone_failure_empties_part_of_a_cache(pages):
    """Of 7,200 requests/s, 1 - 92% x 2/3 miss what is left of it: 2,784 for 4 nodes that can do 2,400."""
    answer = pages.replace(**{"workload.peak": 2.4, "targets.tolerate": "zone"}).evaluate()
    assert ends_with(
        answer.verdict,
        snapshot(
            'Risk: a failure of one zone also empties {} of the cache "pages". Until the cache is warm again, '
            'store "products" is overloaded ({} of its capacity).'
        ),
        "33%",
        "116%",
    )
    assert "empties" not in pages.replace(**{"workload.peak": 2.0, "targets.tolerate": "zone"}).evaluate().verdict


def test_partial_cache_loss_is_reported_even_if_a_cold_cache_is_safe():
    """Half of 95% hits are left: 52.5% of 2,000/s miss, 87.5% of what 2 nodes of 600/s can do. All are 83% of 4."""
    plan = Plan.of(
        workload={"peak": 2},
        targets={"utilisation": "80 %", "tolerate": "zone"},
        requests={"GET /product": {"rate": 1_000, "service": "web", "calls": ["cache"]}},
        services={"web": {"nodes": 6, "workers": 8, "latency": "5 ms"}},
        caches={
            "cache": {"nodes": 2, "zones": 2, "capacity": 3_333, "latency": "0.3 ms", "hits": 0.95, "calls": ["db"]}
        },
        stores={"db": {"nodes": 4, "zones": 2, "workers": 3, "latency": "5 ms"}},
    )
    assert ends_with(
        plan.evaluate().verdict,
        snapshot(
            'Risk: a failure of one zone also empties {} of the cache "cache". Until the cache is warm again, '
            'store "db" uses {} of its capacity (limit: {}).'
        ),
        "50%",
        "88%",
        "80%",
    )


def test_minimum_sizing_does_not_shrink_a_cache(pages):
    """It has 92% hits with 3 nodes; one node could answer as many requests, but keeps a third of the items."""
    best = pages.optimize().best.system
    assert best.parts["pages"].nodes == 3
    assert best.parts["products"].nodes < 6


def test_questions_warn_of_cold_caches(pages):
    assert any(reason.startswith(RISK) for reason in pages.recovery().reasons)
    found = pages.headroom()
    assert any(reason.startswith(RISK) for reason in found.reasons)
    cold = found.to_frame().set_index("down").loc["caches (cold)"]
    assert (cold.full_first, cold.requests_per_s) == ("products", pytest.approx(3_600))


@pytest.mark.slow
def test_the_cross_check_title_names_the_overloaded_component(pages):
    black_friday = situation_of(pages.system, "Black Friday", cold=True)
    found = cross_check(pages.system, black_friday, duration=10, progress=False)
    assert found.title == (
        'Pages on Black Friday with a cold cache: store "products" is overloaded at 417% of its capacity. Model and '
        "simulation agree within 5%."
    )
    assert ["served", "0%", "0%"] in [line.split() for line in str(found).splitlines()]


@pytest.mark.parametrize("caller", ["request", "cache"])
def test_a_cache_that_users_call_first_answers_most_requests_itself(caller):
    calls = {"calls": ["web"]}
    plan = Plan.of(
        requests={"GET /": {"rate": 1_000, "service": "cdn"} | (calls if caller == "request" else {})},
        caches={
            "cdn": {"nodes": 3, "capacity": 9_000, "latency": "1 ms", "hits": 0.9}
            | (calls if caller == "cache" else {})
        },
        services={"web": {"nodes": 3, "workers": 1, "latency": "10 ms"}},
    )
    today = plan.evaluate().components.set_index(["component", "situation"])
    assert today.rate["web", "today"] == pytest.approx(100.0)
