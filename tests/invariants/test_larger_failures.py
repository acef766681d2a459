"""What survives a failure survives every smaller one, at peak and in an event."""

import random

import numpy as np
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Model, Plan

TOLERATED = [None, "node", "zone", ["zone", "node"]]
STORES = {"cassandra": 3, "scylladb": 2, "redis": 2, "mongodb": 3, "kafka": 3, "cockroachdb": 3}


def text_of(plan):
    return " ".join(str(plan.evaluate()).split())


def hot_key_plan(system, replicas, zones, *, at_peak=None, in_event=None, rate=10_000):
    workload = {"rate": rate}
    placement = {"replicas": replicas}
    if system != "kafka":
        workload |= {"read_fraction": 0.9, "objects": 10**6, "hot_keys": {"a": 0.3}}
        placement |= {"reads_from": "any"}
    return Plan.of(
        system=system,
        workload=workload,
        cluster={"nodes": 12, "zones": zones, "capacity": 20_000},
        placement=placement,
        targets={"utilisation": "50%"} | ({"tolerate": at_peak} if at_peak else {}),
        events={"sale": {"times": 2} | ({"tolerate": in_event} if in_event else {})},
    )


def test_an_event_that_tolerates_a_zone_also_tolerates_a_node():
    evaluation = hot_key_plan("redis", 2, 4, in_event="zone", rate=16_000).evaluate()
    assert says({check.situation.name for check in evaluation._decision.missed}, snapshot("sale, a node lost"))


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("when", ["at_peak", "in_event"])
@pytest.mark.parametrize("seed", range(18))
def test_a_larger_or_an_added_failure_never_leaves_more_headroom(seed, when):
    rng = random.Random(seed)
    system = list(STORES)[seed % len(STORES)]
    zones = rng.choice([3, 4, 6])
    rate = rng.choice([3_000, 10_000])
    plans = [hot_key_plan(system, STORES[system], zones, rate=rate, **{when: lost}) for lost in TOLERATED]
    factors = [plan.evaluate()._decision.limit.factor for plan in plans]
    assert factors == sorted(factors, reverse=True)


def redis(nodes, zones, system="redis", tolerate="zone"):
    cluster = {"nodes": nodes, "zones": zones, "capacity": 50_000}
    return Plan.of(system=system, workload={"rate": 5000}, cluster=cluster, targets={"tolerate": tolerate})


def test_redis_cluster_says_that_a_former_primary_must_be_failed_back():
    """With three primaries, a real cluster stopped when a second zone failed after the first had returned."""
    assert says(text_of(redis(6, 3)), snapshot("run CLUSTER FAILOVER on each former primary"))


@pytest.mark.parametrize("plan", [redis(6, 3, tolerate="node"), redis(6, 3, "elasticache"), redis(12, 6)])
def test_no_failback_is_needed_where_one_zone_cannot_get_half_of_the_votes(plan):
    assert "CLUSTER FAILOVER" not in text_of(plan)


@pytest.mark.parametrize(
    ("system", "replicas", "zones", "hottest"),
    [("scylladb", 2, 4, 0.1), ("redis", 2, 4, 0.3), ("cassandra", 3, 6, 0.2)],
)
def test_the_worst_zone_is_chosen_for_each_placement(system, replicas, zones, hottest):
    """The median placement has the hot key outside any one zone, so the worst zone on average hid it."""
    plan = Plan.of(
        system=system,
        workload={"rate": 10_000, "read_fraction": 0.9, "objects": 10**6, "hot_keys": {"a": hottest}},
        cluster={"nodes": 12, "zones": zones, "capacity": 10_000},
        placement={"replicas": replicas, "reads_from": "any"},
        consistency={"reads": "ONE", "writes": "ONE"},
        latency={"read": {"p50": "1 ms", "p99": "5 ms"}},
    )
    model = Model(plan.design, plan.workload)
    named_zones = [model.under(10_000, zone) for zone in sorted(set(plan.design.topology.places["zone"]))]
    worst_by_placement = np.max([state.loaded.profile.most for state in named_zones], axis=0)
    node_down, zone_down = (model.under(10_000, lost) for lost in ("node", "zone"))
    assert zone_down.utilisation.median == pytest.approx(np.median(worst_by_placement), rel=0.01)
    assert zone_down.utilisation.median >= 0.99 * node_down.utilisation.median
    assert zone_down.reads.quantile(0.99) >= 0.97 * node_down.reads.quantile(0.99)


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("zones", [3, 6])
def test_equal_regions_have_about_the_same_latency_with_a_zone_down(zones):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 135_000, "read_fraction": 0.9, "objects": 10**8, "alpha": 1.1},
        cluster={"nodes": 48, "zones": zones, "capacity": 20_000, "regions": ["us-east-1", "us-west-2"]},
        placement={"replicas": 6},
        latency={"read": "2 ms"},
    )
    state = Model(plan.design, plan.workload).under(135_000, "zone")
    east, west = (max(case.quantile(0.99) for case in state.latencies_from("reads", region)) for region in (0, 1))
    assert east == pytest.approx(west, rel=0.25)
