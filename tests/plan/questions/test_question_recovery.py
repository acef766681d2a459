"""The recovery agrees with the plan's own target, with closed forms, and with what a change of the file does."""

import math

import pytest
from verdicts import advised_change

from scalemodel.plan import Model, Plan


def cluster(rate=70_000, **clients):
    """A cluster that serves 120,000 reads/s: 12 nodes, one replica is asked, and all keys are alike."""
    return Plan.of(
        workload={"rate": rate, "objects": 10**9},
        cluster={"nodes": 12, "capacity": 10_000},
        consistency={"reads": "ONE", "writes": "ONE"},
        clients={"timeout": 1.0} | clients,
    )


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["30000-1", "70000-1"])
@pytest.mark.parametrize("attempts", [1, 3])
@pytest.mark.parametrize("rate", [30_000, 70_000, 130_000])
def test_agrees_with_the_target_of_the_plan(attempts, rate):
    plan = cluster(rate, attempts=attempts)
    found = plan.recovery()
    if rate > 120_000:
        assert found._analysis.is_overloaded
        assert found.change == advised_change(plan.evaluate())
        assert math.isinf(Model(plan.design, plan.workload).recovery)
    else:
        assert found._analysis.recovery_seconds == Model(plan.design, plan.workload).recovery
        assert found.decision.startswith(
            "The cluster recovers" if found._analysis.recovery_seconds < math.inf else "The cluster does not"
        )


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("rate", "outage"), [(70_000, 10), (70_000, 30), (100_000, 10)])
def test_without_retries_the_queue_drains(rate, outage):
    """It is `outage` x load long, shrinks by 1 - load a second, and is short enough when no call times out."""
    load = rate / 120_000
    found = cluster(rate).recovery(outage)
    assert found._analysis.recovery_seconds == pytest.approx((outage * load - 1) / (1 - load), rel=0.1, abs=2)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize("attempts", [2, 3, 4])
def test_recovers_while_load_times_attempts_is_below_the_capacity(attempts):
    """The queue of 60 s of calls shrinks by what is left of the capacity, and 600 s are watched."""
    answer = cluster(attempts=attempts, backoff="none").recovery(60)
    assert answer.highest_utilisation == pytest.approx(600 / 660 / attempts, abs=0.011)
    assert answer.to_frame()["recovers_up_to_percent"][0] == pytest.approx(100 * 600 / 660 / attempts, abs=1.1)
    assert answer.utilisation == pytest.approx(7 / 12, rel=0.005)
    assert (answer._gist.choice, answer.change) == (("down", True), {"clients.budget": "tokens"})


@pytest.mark.slow
@pytest.mark.weekly(unless=["more1"])
@pytest.mark.parametrize("more", [{}, {"budget": "tokens"}, {"processes": 200}])
def test_the_recommended_change_gives_the_reported_recovery_time(more):
    plan = cluster(95_000, attempts=4, **more)
    numbers = plan.recovery()._numbers
    assert bool(numbers["change"]) == (not more.get("budget"))
    changed = plan.replace(**numbers["change"]).recovery()
    assert changed._analysis.recovery_seconds == numbers["recovery_with_change"] < math.inf
    assert changed.decision.startswith("The cluster recovers")


def test_failed_requests_are_counted_from_the_outage_to_the_end_of_the_simulation():
    """Retries keep these nodes down for good, so that nearly every request of 630 s fails."""
    found = cluster(100_000, attempts=3).recovery(outage=30)
    assert found._heads["failed_requests"] == "failed requests from the outage to 10 min after it"
    assert found.to_frame()["failed_requests"][0] == pytest.approx(100_000 * 630, rel=0.02)


@pytest.mark.slow
def test_the_recovery_target_limits_the_acceptable_settings():
    plan = cluster(attempts=2, budget="tokens").replace(**{"targets.recovery": 11.0})
    assert list(plan.recovery().change) == ["clients.max_concurrent"]
    hasty = plan.replace(**{"targets.recovery": 2.0})
    assert (hasty.recovery()._analysis.best, hasty.recovery().change) == (
        None,
        advised_change(hasty.evaluate()),
    )
    assert plan.replace(**{"targets.recovery": 60.0}).recovery().decision.startswith("The cluster recovers")


def test_a_provider_that_throttles_has_no_queue():
    plan = Plan.of(system="dynamodb", workload={"rate": 8_000}, clients={"attempts": 3}, targets={"recovery": 1.0})
    assert "does not apply" in plan.recovery().decision
    assert plan.evaluate().holds


def test_the_outage_duration_must_be_positive():
    with pytest.raises(ValueError, match="outage must "):
        cluster().recovery(0)


@pytest.mark.parametrize(("clients", "limit"), [({}, 10), ({"processes": 400}, 30), ({"processes": 100_000}, 1)])
def test_the_concurrency_limit_is_half_of_what_a_process_gets_served_within_a_timeout(clients, limit):
    """The nodes serve 24,000 calls in 200 ms. By default, there is a process for every 100 calls/s."""
    answer = cluster(20_000, timeout=0.2, **clients).replace(**{"peak": 2, "events": {"Sale": 3}}).recovery()
    assert answer._analysis.loads[:2] == pytest.approx((120_000, 60_000), rel=0.005)
    assert {change.key: change.value for change in answer._analysis.policies_by_setting}[
        "clients.max_concurrent"
    ] == limit
