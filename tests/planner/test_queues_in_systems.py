"""Fixes of a log that is the queue of a system: its brokers' hardware, and its partitions."""

import pytest
from log_variants import as_only_queue

from scalemodel.plan import Plan


def log(system, machine, rate, retention="6 hours", growth=0.0, **cluster):
    workload = {"rate": rate, "object_bytes": 1_000, "peak": 2, "retention": retention, "groups": 1, "growth": growth}
    return Plan.of(
        system=system,
        workload=workload,
        cluster={"nodes": 3, "zones": 3, "machine": machine, **cluster},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )


def queue_keys(change):
    return {key.replace("cluster.", "queues.log."): value for key, value in change.items()}


@pytest.mark.parametrize(
    ("plan", "key"),
    [
        (log("kafka", "m6i.2xlarge", 60_000, disk="4 TB", disk_bandwidth="125 MB/s"), "disk_bandwidth"),
        (log("kafka", "m6i.large", 40_000, disk="4 TB"), "machine"),
        (log("msk", "kafka.m7g.xlarge", 8_000, retention="2 days", growth=0.9, disk="2 TB"), "disk"),
    ],
)
def test_brokers_get_the_hardware_that_they_get_alone(plan, key):
    alone = plan.evaluate()
    system = as_only_queue(plan)
    evaluation = system.evaluate()
    assert f"queues.log.{key}" in evaluation.recommended.change
    assert evaluation.recommended.change == queue_keys(alone.recommended.change)
    assert evaluation.recommended.cost == pytest.approx(alone.recommended.cost)
    assert system.replace(**evaluation.recommended.change).evaluate().holds


def test_a_short_retention_holds_the_peak_in_both_forms():
    """20 MB/s at peak for 6 hours are 432 GB on each of three brokers."""
    plan = log("kafka", "m6i.2xlarge", 10_000, disk="1 TB")
    system = as_only_queue(plan).evaluate().planned
    assert plan.evaluate().planned.judged_disk == pytest.approx(0.432)
    assert system.queue_disk("log", system.demand.at_peak) == pytest.approx(0.432)


def test_a_measured_capacity_grows_with_the_cores_of_another_machine():
    system = as_only_queue(log("kafka", "m6i.xlarge", 10_000, disk="1 TB"), capacity=8_000)
    change = system.evaluate().recommended.change
    assert change == {"queues.log.machine": "m6i.2xlarge", "queues.log.capacity": 16_000}


def test_a_third_replica_on_two_brokers_fills_the_zones_evenly():
    system = as_only_queue(log("kafka", "m6i.2xlarge", 10_000, disk="1 TB"), nodes=2, replicas=2)
    change = system.evaluate().recommended.change
    assert (change["queues.log.replicas"], change["queues.log.nodes"] % 3) == (3, 0)


def test_rabbitmq_gets_larger_volumes_and_keeps_its_machine():
    """1 MB/s for a day are 86.4 GB on each node, which is more than its 50 GB."""
    queue = {"system": "rabbitmq", "nodes": 3, "capacity": 20_000, "machine": "m6i.large", "disk": "50 GB"}
    plan = Plan.of(
        requests={"publish": {"rate": 1_000, "service": "jobs"}},
        services={"worker": {"nodes": 3, "capacity": 5_000, "latency": "1 ms", "price": 500}},
        queues={"jobs": queue | {"retention": "1 day", "consumer": "worker"}},
    )
    assert plan.evaluate().recommended.change == {"queues.jobs.disk": 200e9}


def test_new_partitions_divide_among_the_consumers_and_have_a_margin():
    """35 busy workers need 50 at 70%. 8 of 12 nodes have 56, which read 2 of 108 partitions at most: 1 in 54."""
    plan = Plan.of(
        targets={"utilisation": "70%", "tolerate": "zone"},
        requests={"track": {"rate": 12_000, "service": "the collector of events", "calls": ["events"]}},
        services={
            "the collector of events": {"nodes": 9, "capacity": 2_500, "latency": "4 ms"},
            "writer": {"nodes": 6, "capacity": 2_400, "latency": "3 ms"},
        },
        queues={"events": {"system": "kafka", "nodes": 3, "partitions": 24, "consumer": "writer"}},
    )
    evaluation = plan.evaluate()
    assert (evaluation.change["services.writer.nodes"], evaluation.change["queues.events.partitions"]) == (12, 108)
    assert plan.replace(**evaluation.change).evaluate().holds
    assert "breaks their order once" in evaluation.recommended.tradeoffs[0]
    head, first_line, last_line, *_ = str(evaluation.options).splitlines()
    assert first_line.endswith(",")
    assert "108 partitions for events" in last_line
    assert len(first_line) < len(last_line) == len(head) <= 80
