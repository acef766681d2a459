"""An asynchronous follower starts a write after its primary, and needs as long as one write."""

import pytest

from scalemodel.plan import Plan

STORES = ["postgresql", "mysql", "mongodb", "redis", "rds", "aurora"]


def replicated(system, reads_from="replicas", writes=1, **cluster):
    return Plan.of(
        system=system,
        workload={"rate": 1, "read_fraction": 0.8},
        cluster={"nodes": 3, "capacity": 100_000, **cluster},
        placement={"reads_from": reads_from} | ({"replicas": 3} if system == "redis" else {}),
        consistency={"writes": writes},
        latency={"read": {"p50": "1 ms", "p99": "2 ms"}, "write": {"p50": "40 ms", "p99": "48 ms"}},
        targets={"stale_reads": "0.1%"},
    )


def stale(plan, *seconds, lost=None):
    return [plan._model.model.under(1, lost).stale_reads(after) for after in seconds]


@pytest.mark.parametrize("system", STORES)
def test_a_follower_is_stale_for_the_time_of_one_write(system):
    assert stale(replicated(system), 0, 0.010, 0.040, 0.048) == pytest.approx([1, 1, 0.5, 0.01], rel=0.05)


@pytest.mark.parametrize("system", ["postgresql", "mongodb", "redis"])
def test_the_reads_of_the_primary_are_fresh(system):
    plan = replicated(system, "any")
    assert stale(plan, 0, 0.010, 0.040) == pytest.approx([2 / 3, 2 / 3, 1 / 3], rel=0.02)


def test_a_majority_leaves_one_of_two_followers_behind():
    assert stale(replicated("mongodb", writes="majority"), 0) == pytest.approx([0.5], rel=0.01)


def test_a_follower_in_another_region_also_waits_for_the_way_there():
    trips = [{"between": ["a", "b"], "seconds": "100 ms"}]
    plan = replicated("postgresql", regions={"a": 2, "b": 1}, round_trips=trips)
    assert stale(plan, 0.010, 0.070, 0.090, 0.2) == pytest.approx([1, 0.5, 0.25, 0], abs=0.01)


@pytest.mark.parametrize(("reads_from", "is_named"), [("replicas", True), ("any", True), ("first", False)])
def test_a_target_that_depends_on_followers_assumes_no_lag(reads_from, is_named):
    plan = replicated("postgresql", reads_from).replace(stale_after="1 s")
    assert ("no replica lag" in " ".join(str(plan.evaluate()).split())) == is_named
