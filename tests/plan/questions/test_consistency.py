"""How many replicas to wait for: against order statistics worked by hand, and the plan's own evaluation."""

import math

import pytest
from inline_snapshot import snapshot
from scipy.optimize import brentq
from verdicts import advised_change
from wording import ends_with, says

from scalemodel.plan import Model, Plan
from scalemodel.plan.questions.consistency.levels import replicas_at_risk
from scalemodel.plan.questions.consistency.wording import _p99_clause

MEAN = 1e-3
QUIET = {
    "system": "cassandra",
    "workload": {"rate": 10, "peak": 1.0, "read_fraction": 0.7, "objects": 1_000_000},
    "cluster": {"nodes": 12, "zones": 3, "capacity": 15_000},
    "latency": {"read": {"law": "exponential", "mean": MEAN}, "write": {"law": "exponential", "mean": MEAN}},
}
"""A cluster without queues, whose nodes take an exponential time."""


def row(answer, name):
    (found,) = [each for each in answer.to_frame().to_dict("records") if each["consistency"].startswith(name)]
    return found


def test_latencies_are_order_statistics():
    answer = Plan.of(**QUIET).consistency()

    def slowest(n):  # a read asks as many as it waits for
        return -1e3 * MEAN * math.log(1 - 0.99 ** (1 / n))

    def late_writes(t):  # the coordinator takes X, and the faster of two others starts 0.2 medians before that
        p_other_is_late = math.exp(-2 * 0.2 * math.log(2))
        return math.exp(-t) + p_other_is_late * (math.exp(-t) - math.exp(-2 * t))

    quorum_write = brentq(lambda t: late_writes(t) - 0.01, 1, 10)
    assert row(answer, "LOCAL_ONE")["read_p99_ms"] == pytest.approx(slowest(1), rel=0.02)
    assert row(answer, "LOCAL_QUORUM")["read_p99_ms"] == pytest.approx(slowest(2), rel=0.02)
    assert row(answer, "reads ALL")["read_p99_ms"] == pytest.approx(slowest(3), rel=0.02)
    assert row(answer, "LOCAL_ONE")["write_p99_ms"] == pytest.approx(slowest(1), rel=0.02)
    assert row(answer, "LOCAL_QUORUM")["write_p99_ms"] == pytest.approx(1e3 * MEAN * quorum_write, rel=0.02)


def test_no_guarantee_is_weakened_by_default():
    answer = Plan.of(**QUIET).consistency()
    assert (answer._numbers["consistency"], answer.change) == ("LOCAL_QUORUM", {})
    assert says(row(answer, "LOCAL_ONE")["drawback"], snapshot("a node failure can lose acknowledged writes"))


@pytest.mark.slow
def test_a_stale_read_target_allows_a_faster_level():
    plan = Plan.of(**QUIET, targets={"stale_reads": "1 %", "stale_after": "10 ms"})
    answer = plan.consistency()
    assert answer.change == {"consistency": {"reads": "LOCAL_ONE", "writes": "LOCAL_QUORUM"}}
    assert len(answer.tradeoffs) == 1
    assert 0 < answer._numbers["stale_reads"] <= 0.01
    changed = plan.replace(**answer.change)
    assert changed.evaluate().holds
    assert changed.consistency().change == {}


@pytest.mark.slow
def test_a_level_that_fails_with_a_zone_down_is_not_recommended():
    plan = Plan.of(**QUIET, consistency={"reads": "ONE", "writes": "ALL"}, targets={"tolerate": "zone"})
    answer = plan.consistency()
    assert answer.change == {"consistency": {"reads": "QUORUM", "writes": "QUORUM"}}
    assert not plan.evaluate().holds
    assert plan.replace(**{"consistency": {"reads": "QUORUM", "writes": "QUORUM"}}).evaluate().holds


def test_strong_reads_of_dynamodb_cost_twice_the_read_units():
    sizes = {"rate": 1000, "read_fraction": 1.0, "objects": 1000, "object_bytes": 4096}
    answer = Plan.of(system="dynamodb", workload=sizes).consistency()
    strong = next(each for each in answer.choices if each.fresh == 2)
    units = [each.state.model.costs["read units"] for each in (answer._analysis.current, strong)]
    assert units == pytest.approx([1000 * 0.5 * 0.00013 * 8766, 1000 * 0.00013 * 8766])


def test_does_not_apply_to_a_single_replica():
    answer = Plan.of(**QUIET, placement={"replicas": 1}, consistency="ONE").consistency()
    assert not answer.applies
    assert "a single replica" in answer.decision


@pytest.mark.slow
def test_acks_1_is_not_recommended_for_kafka():
    """acks=1 is faster, and a message may be gone with the leader of its partition."""
    answer = Plan.of(**(QUIET | {"system": "kafka"})).consistency()
    assert (answer._analysis.best, answer.change) == (answer._analysis.current, {})
    assert says(
        row(answer, "reads from the leader, writes wait only for the leader")["drawback"],
        snapshot("a node failure can lose acknowledged writes"),
    )


@pytest.mark.slow
def test_the_recommended_level_keeps_region_fault_tolerance():
    """Writes of EACH_QUORUM stop with a region, those of QUORUM do not."""
    trips = [{"between": list(pair), "seconds": "70 ms"} for pair in ("ab", "ac", "bc")]
    cluster = {"nodes": 18, "regions": ["a", "b", "c"], "round_trips": trips, "capacity": 15_000}
    answer = Plan.of(**(QUIET | {"cluster": cluster}), consistency="QUORUM").consistency()
    assert (answer._numbers["consistency"], answer.change) == ("QUORUM", {})
    assert ends_with(row(answer, "reads LOCAL_QUORUM, writes EACH")["drawback"], snapshot("or one region down"))


@pytest.mark.slow
def test_a_target_missed_by_every_level_is_not_listed_as_a_drawback():
    """Clients without a retry budget keep the nodes down after an outage, wherever reads go."""
    plan = Plan.of(
        system="redis",
        workload={"rate": 250_000, "peak": 1.6, "read_fraction": 0.9, "objects": 10**7},
        cluster={"nodes": 18, "zones": 3, "capacity": 80_000},
        placement={"replicas": 3},
        clients={"timeout": 0.05, "attempts": 3},
        targets={"stale_reads": 0.01},
    )
    answer = plan.consistency()
    assert answer.change == advised_change(plan.evaluate()) != {}
    assert not answer.to_frame()["drawback"].str.contains("recovery").any()


@pytest.mark.slow
def test_a_fresher_level_that_overloads_the_nodes_has_no_latency():
    """Twelve nodes serve 180,000 reads/s of one replica, and half as many of two."""
    workload = {"rate": 120_000, "read_fraction": 1.0, "objects": 1_000_000}
    answer = Plan.of(**QUIET | {"workload": workload}, consistency="ONE", targets={"tolerate": "node"}).consistency()
    overloaded = next(choice for choice in answer.choices if choice.name == "QUORUM")
    assert math.isinf(overloaded.p99[0])
    assert "inf" not in " ".join([*answer.reasons, _p99_clause(overloaded)])


def test_a_level_has_its_weighted_latency_stale_reads_copies_and_served_keys():
    tables = QUIET | {"workload": QUIET["workload"] | {"rate": 15_000, "peak": 2}, "targets": {"stale_after": "1 ms"}}
    plan = Plan.of(**tables, consistency="LOCAL_ONE")
    answer = plan.consistency()
    peak = Model(plan.design, plan.workload).under(30_000)
    assert answer._analysis.current.wait == pytest.approx(
        0.7 * peak.reads.quantile(0.99) + 0.3 * peak.writes.quantile(0.99)
    )
    assert row(answer, "LOCAL_ONE")["stale_reads_percent"] == pytest.approx(100 * peak.stale_reads(0.001))
    assert [row(answer, name)["replicas_of_a_new_write"] for name in ("LOCAL_ONE", "LOCAL_QUORUM")] == [1, 2]
    all_replicas = next(choice for choice in answer.choices if choice.name.startswith("reads ALL"))
    assert all_replicas.served == pytest.approx({"node": 0.75, "zone": 0}, abs=0.01)


@pytest.mark.parametrize(("failure", "replicas"), [("node", 1), ("zone", 2)])
def test_a_zone_holds_two_of_five_replicas(failure, replicas):
    assert replicas_at_risk(Plan.of(**QUIET, placement={"replicas": 5}, targets={"tolerate": failure})) == replicas
