"""The figures of the questions about a whole system, for components whose limits can be worked out by hand."""

import math

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan


def shop(**changes):
    """Return 500 requests/s, and 800 at peak. The database gets 20% of them, or 80% with a cold cache."""
    tables = {
        "workload": {"peak": 1.6},
        "requests": {
            "page": {"rate": 400, "service": "web", "calls": ["cache"]},
            "ping": {"rate": 100, "service": "web"},
        },
        "services": {"web": {"nodes": 6, "capacity": 1000, "latency": "10 ms"}},
        "caches": {"cache": {"nodes": 3, "capacity": 9000, "latency": "1 ms", "hits": 0.75, "calls": ["db"]}},
        "stores": {"db": {"nodes": 3, "capacity": 440, "latency": "25 ms"}},
        "targets": {"utilisation": 0.8, "tolerate": "zone"},
    }
    return Plan.of(**tables | changes)


def test_each_failure_has_its_own_bottleneck():
    answer = shop().headroom()
    frame = answer.to_frame().set_index("down")
    rates = {"nothing": 6000, "node": 880 / 0.2, "zone": 4000, "caches (cold)": 1320 / 0.8}
    assert frame["requests_per_s"].to_dict() == pytest.approx(rates, rel=0.005)
    assert (800 * frame["times_the_peak"]).to_dict() == pytest.approx(rates, rel=0.005)
    assert (answer.component, answer.first_missed, answer.users) == ("web", "utilisation", None)
    assert (answer.requests_per_s, answer.times_the_peak, answer.headroom) == pytest.approx((6000, 7.5, 3), rel=0.01)
    assert says(
        " ".join(answer.reasons),
        snapshot("{} times the peak load. With one zone down, web saturates at {}"),
        "7.5",
        "4k",
    )


def test_each_failure_has_the_utilisation_of_its_busiest_component():
    frame = shop().failures().to_frame().head(3)
    assert frame["busiest"].tolist() == ["db", "web", "db"]
    assert frame["utilisation_percent"].tolist() == pytest.approx([100 * 160 / 880, 100 * 800 / 4000, 100 * 640 / 1320])
    assert shop().failures().worst == "web"


def with_a_log(rate=500, **queue):
    return Plan.of(
        workload={"peak": 1.6},
        requests={"post": {"rate": rate, "service": "web", "calls": ["log"]}},
        services={
            "web": {"nodes": 6, "capacity": 1000, "latency": "10 ms"},
            "worker": {"nodes": 3, "capacity": 1000, "latency": "2 ms"},
        },
        queues={"log": {"system": "kafka", "nodes": 3, "partitions": 6, "consumer": "worker", **queue}},
    )


@pytest.mark.parametrize(("disk", "component", "rate"), [("100 GB", "log (disk)", 1497), ("200 GB", "worker", 3000)])
def test_a_log_fills_with_the_mean_load(disk, component, rate):
    """Each broker keeps every message of 1 kB for 100,000 s, and 6 GiB more: 100 GB hold a mean of 936 messages/s."""
    answer = with_a_log(disk=disk, retention=100_000).headroom()
    assert (answer.component, answer.requests_per_s) == (component, pytest.approx(rate, rel=0.005))


def test_users_are_limited_by_the_response_time_law():
    """At 80%, three nodes serve 2,400 requests/s, and each user sends one per 2.01 s."""
    answer = Plan.of(
        workload={"peak": 1.6},
        requests={"page": {"users": 500, "think_time": "2 s", "service": "web"}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "10 ms"}},
        targets={"utilisation": 0.8},
    ).headroom()
    figures = answer.users, answer.requests_per_s, answer.times_the_peak
    assert figures == pytest.approx((4824, 2400, 4824 / 800), rel=0.01)


def test_the_tail_of_two_exponential_steps_is_attributed_to_the_slower():
    """For means of 10 and 20 ms, the sum is below t with the probability (1 - exp(-t / 20 ms))²."""
    answer = Plan.of(
        requests={"ping": {"rate": 1, "service": "web"}, "page": {"rate": 1, "service": "web", "calls": ["db"]}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "10 ms"}},
        stores={"db": {"nodes": 3, "capacity": 1000, "latency": "20 ms"}},
    ).tail_latency()
    both, web = -20 * math.log(1 - math.sqrt(0.99)), 10 * math.log(100)
    assert (1e3 * answer.p99, answer.share) == pytest.approx((both, 1 - web / both), rel=0.01)
    row = answer.to_frame().set_index(["request", "component"]).loc["page", "db"]
    assert row.tolist() == pytest.approx([both, web, 100 * (1 - web / both)], rel=0.01)
    assert (answer.component, "Most of that time" in answer.decision) == ("db", True)


@pytest.mark.parametrize(("peak", "decision"), [(1.6, "recovers by itself"), (2.4, "Retries keep"), (7, "overloaded")])
def test_a_system_recovers_while_all_attempts_fit_into_its_capacity(peak, decision):
    answer = Plan.of(
        workload={"peak": peak},
        requests={"page": {"rate": 500, "service": "web"}},
        services={"web": {"nodes": 3, "capacity": 1000, "latency": "10 ms", "timeout": "2 s", "attempts": 3}},
    ).recovery()
    assert (answer.runs_up_to, answer.recovers_up_to) == pytest.approx((3000, 1000), rel=0.02)
    assert (answer.recovers, decision in answer.decision) == (peak == 1.6, True)


def test_a_backlog_drains_with_the_spare_capacity_of_its_consumers():
    answer = with_a_log().recovery(outage=110)
    row = answer.to_frame().iloc[0]
    assert (row["largest_backlog"], row["drain_seconds"]) == pytest.approx((800 * 110, 800 * 110 / 2200), rel=0.03)
    assert "up to 3k requests/s" in answer.reasons[0]


def test_the_p99_is_that_of_the_largest_event_in_any_order():
    events = {"sale": 2.4, "newsletter": 1.7}
    for names in (events, reversed(events)):
        plan = shop(targets={"utilisation": 0.8}, events={name: events[name] for name in names})
        assert "sale" in plan.tail_latency().decision


def test_the_chart_of_the_headroom_is_named_after_its_bars():
    assert shop().headroom().plot().get_title() == snapshot("Load at which a component saturates")
