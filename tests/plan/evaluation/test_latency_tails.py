"""A target beyond the last stated or observed percentile is called an estimate."""

import numpy as np
import pandas as pd
import pytest

from scalemodel.plan import Plan

CLUSTER = {"workload": {"rate": 5000}, "cluster": {"nodes": 6, "capacity": 100_000}}
STEEP = {"p50": "1 ms", "p95": "2 ms", "p99": "10 ms"}
SHARES = {"p50": 0.5, "p90": 0.9, "p95": 0.95, "p99": 0.99, "p999": 0.999}


def decides(plan):
    estimates = plan.evaluate().to_dict()["estimates"]
    return any(estimate["default"] == "tail" and estimate["decides"] == "verdict" for estimate in estimates)


def redis(limit, latency=STEEP):
    return Plan.of(system="redis", **CLUSTER, latency={"read": latency}, targets={"read_p999": limit})


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("limit", "holds"), [("25 ms", True), ("15 ms", False)])
def test_the_verdict_on_an_extrapolated_percentile_is_an_estimate(limit, holds):
    """The p99.9 is extrapolated to 21 ms."""
    assert (redis(limit).evaluate().holds, decides(redis(limit))) == (holds, True)


def test_a_stated_percentile_settles_the_guess():
    plan = redis("25 ms", STEEP | {"p999": "21 ms"})
    assert plan.evaluate().holds
    assert not decides(plan)


def test_a_miss_of_the_last_stated_percentile_is_no_estimate():
    assert not decides(redis("9 ms"))


def test_the_longer_tail_is_as_steep_as_the_step_to_a_pause():
    """The p99.9 is extrapolated to 0.45 s, and the last segment leads to 8 s."""
    assert decides(redis("5 s", STEEP | {"p99": "100 ms"}))


def test_a_distant_target_still_names_the_estimate():
    assert not decides(redis("1 s"))
    assert "estimated read p99.9 (set latency.read)" in " ".join(str(redis("1 s").evaluate()).split())


@pytest.mark.slow
@pytest.mark.weekly(unless=["20000-False"])
@pytest.mark.parametrize(("requests", "is_estimate"), [(2000, True), (20_000, False)])
def test_a_sample_needs_ten_requests_beyond_the_target(requests, is_estimate):
    latencies = pd.Series(pd.to_timedelta(np.linspace(1, 10, requests), unit="ms"))
    assert decides(redis("15 ms", latencies)) == is_estimate


def generated_plan(rng, place):
    """Return a function from a limit to a plan with one latency target, and whether that target is extrapolated."""
    names = ["p50", *(name for name in ("p90", "p95", "p99", "p999") if rng.random() < 0.5)]
    names = names if len(names) > 1 else ["p50", "p99"]
    latency = dict(zip(names, (1e-3 * np.cumprod(rng.uniform(1.3, 3, len(names)))).tolist(), strict=True))
    side = str(rng.choice(["read", "write"]))
    target = str(rng.choice(["p99", "p999"]))
    system = str(rng.choice(["redis", "cassandra", "postgresql", "mongodb"]))
    cluster = {"nodes": 6 if system in ("redis", "cassandra") else 3, "capacity": 100_000}
    observed = {"rate": 5000, "nodes": cluster["nodes"], f"{side}_p99": "9 ms"}
    workload = {"rate": 5000, "read_fraction": 0.5}
    store = {"system": system, **cluster}
    fast_service = {"nodes": 3, "workers": 64, "latency": {"constant": "0.1 ms"}}
    request = {"rate": 5000, "service": "web", "calls": ["db.write" if "store" in place and side == "write" else "db"]}

    def plan_with(limit):
        if place in ("stated", "observed"):
            source = {"observed": observed} if place == "observed" else {"latency": {side: latency}}
            return Plan.of(
                system=system, workload=workload, cluster=cluster, targets={f"{side}_{target}": limit}, **source
            )
        tables = {
            "service": {"services": {"web": fast_service, "db": fast_service | {"latency": latency}}},
            "cache": {"caches": {"db": fast_service | {"latency": latency, "hits": 1.0}}},
            "store": {"stores": {"db": store | {"latency": {side: latency}}}},
            "observed store": {"stores": {"db": store | {"observed": observed | {"read_fraction": 0.5}}}},
        }[place]
        return Plan.of(requests={"GET /": request | {target: limit}}, **{"services": {"web": fast_service}} | tables)

    return plan_with, SHARES[target] > (0.99 if "observed" in place else SHARES[names[-1]])


@pytest.mark.slow
@pytest.mark.weekly(unless=["0-store", "1-service"])
@pytest.mark.parametrize("place", ["stated", "observed", "service", "cache", "store", "observed store"])
@pytest.mark.parametrize("seed", range(20))
def test_a_narrow_pass_is_an_estimate_exactly_if_its_percentile_is_extrapolated(seed, place):
    plan_with, is_extrapolated = generated_plan(np.random.default_rng([seed, len(place)]), place)
    checks = plan_with(1.0).evaluate().checks
    used = max(check.used for check in checks if check.binding and "p99" in check.target.metric.name)
    plan = plan_with(1.1 * used)
    assert plan.evaluate().holds
    assert decides(plan) == is_extrapolated
