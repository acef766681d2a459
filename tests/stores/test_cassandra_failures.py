"""Cassandra and ScyllaDB with nodes down: the coordinators of writes, and the replay of hints."""

import pytest
from inline_snapshot import snapshot
from recorded_runs import measured
from wording import says

from scalemodel.plan import Model, Plan
from scalemodel.plan.questions.consistency.hints import replay_per_outage

MACHINE = {"machine": "i4i.2xlarge"}
SPEEDS = {
    "default": MACHINE,
    "capacity": {"capacity": 20_000},
    "cost": {"vcpu": 8, "cpu": {"read": "100 us", "write": "150 us"}},
    "observed": MACHINE,
}


def ring(system="cassandra", read_fraction=0.0, speed="capacity", **keys):
    observation = {"observed": {"rate": 10_000, "nodes": 6, "cpu": "40%"} | MACHINE} if speed == "observed" else {}
    workload = {"rate": 10_000, "read_fraction": read_fraction}
    plan = Plan.of(system=system, workload=workload, cluster={"nodes": 6, "zones": 3} | SPEEDS[speed], **observation)
    return plan.replace(**keys) if keys else plan


def cpu(plan, lost=None):
    return Model(plan.design, plan.workload).under(10_000, lost).cpu.utilisation.median


@pytest.mark.parametrize("speed", SPEEDS)
@pytest.mark.parametrize("system", ["cassandra", "scylladb"])
def test_the_survivors_coordinate_the_writes_of_a_lost_zone(system, speed):
    plan = ring(system, speed=speed)
    assert cpu(plan, "zone") / cpu(plan) == pytest.approx((1 - 0.6 / 2) / (1 - 2 * 0.6 / 3), rel=0.005)


@pytest.mark.parametrize("replicas", [1, 2, 3, 5])
def test_a_stated_speed_holds_for_the_healthy_cluster(replicas):
    keys = {"placement.replicas": replicas, "placement.scheme": "rendezvous", "cluster.zones": 1}
    assert cpu(ring(**keys)) == pytest.approx(10_000 * replicas / 6 / 20_000, rel=0.002)
    assert cpu(ring(speed="cost", **keys)) == pytest.approx(10_000 * replicas / 6 * 150e-6 / 8, rel=0.002)


def test_an_observed_mix_rises_as_in_the_trial_on_real_servers():
    plan = ring(read_fraction=0.7, speed="observed")
    real_ratio = measured("cassandra_failures").loc["70% reads, rack down: CPU", "measured"]
    assert cpu(plan) == pytest.approx(0.4)
    assert cpu(plan, "zone") / cpu(plan) == pytest.approx(real_ratio, rel=0.06)


def test_the_coordinators_are_in_the_region_of_their_clients():
    """Without a zone, two of a region's three replicas coordinate its half of the writes."""
    keys = {"cluster.nodes": 12, "cluster.regions": ["us-east-1", "eu-west-1"], "placement.replicas": 6}
    plan = ring(**keys)
    assert cpu(plan, "zone") / cpu(plan) == pytest.approx((0.4 + 0.6 / 4) / (0.4 + 0.6 / 6), rel=0.002)


def test_a_store_without_coordinators_does_not_rise():
    plan = ring("custom")
    assert cpu(plan, "zone") == pytest.approx(cpu(plan))


def test_a_quorum_write_waits_for_another_replica_also_in_the_tail():
    plan = Plan.of(
        system="scylladb",
        workload={"rate": 30_000, "peak": 1, "read_fraction": 0.3},
        cluster={"nodes": 9, "machine": "m6i.2xlarge"},
        observed={"rate": 30_000, "nodes": 9, "machine": "m6i.2xlarge", "cpu": 0.3, "write_p99": "4 ms"},
    )
    at_one = plan.replace(**{"consistency.writes": "ONE"})
    assert 0.004 / Model(at_one.design, at_one.workload).under(30_000).writes.quantile(0.99) > 1.15


def orders(system="cassandra", **targets):
    return Plan.of(
        system=system,
        workload={"rate": 60_000, "read_fraction": 0.7, "object_bytes": "1 kB"},
        cluster={"nodes": 12, "zones": 3, "capacity": 50_000},
        targets=targets,
    )


def consistency_text(plan):
    return " ".join(str(plan.consistency()).split())


def test_more_nodes_do_not_shorten_the_replay_of_a_zone():
    plan = orders()
    replays = [replay_per_outage(plan.replace(nodes=nodes).design, plan.workload, "zone") for nodes in (12, 48)]
    assert replays == pytest.approx([18_000 * 1070 * (nodes - 1) / (nodes * 2 / 3 * 2 * 2**20) for nodes in (12, 48)])


@pytest.mark.weekly
def test_the_question_on_consistency_says_how_long_reads_stay_stale_after_a_return():
    text = consistency_text(orders(tolerate="zone"))
    assert says(text, snapshot("After a zone returns, reads at ONE can be stale until the hints are replayed."))
    assert says(text, snapshot("that takes at least {} min for each minute of the outage"), 13)
    assert says(consistency_text(orders("scylladb", tolerate="node")), snapshot("until the hints are replayed."))
    assert "hints" not in consistency_text(orders())
