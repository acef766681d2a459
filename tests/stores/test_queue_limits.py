"""Size limits and quotas of queues in a whole system."""

import pytest

from scalemodel.plan import Plan

KAFKA = {"system": "kafka", "nodes": 3, "partitions": 30}
NATS = {"system": "nats", "nodes": 3, "capacity": 50_000}
QUICK = {"nodes": 6, "capacity": 1000, "latency": "1 ms"}


def ask(queue, rate=10, worker=QUICK, **tables):
    return Plan.of(
        requests={"POST /job": {"rate": rate, "service": "api", "calls": ["jobs"]}},
        services={"api": QUICK, "worker": worker},
        queues={"jobs": {**queue, "consumer": "worker"}},
        **tables,
    ).evaluate()


def slow(seconds):
    return {"nodes": 30, "workers": 10_000, "latency": f"{seconds} s"}


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("queue", "load", "key", "amount"),
    [
        (KAFKA | {"message": "5 MB"}, {}, "max_message", 5e6),
        (NATS | {"message": "5 MB"}, {}, "max_message", 5e6),
        (NATS | {"system": "rabbitmq", "message": "20 MB"}, {}, "max_message", 2e7),
        (NATS | {"streams": 2}, {"rate": 1000, "worker": slow(4)}, "max_in_flight", 2000),
        ({"system": "sqs"}, {"rate": 1000, "worker": slow(180)}, "max_in_flight", 180_000),
        ({"system": "kinesis", "shards": 4, "groups": 8}, {}, "max_groups", 8),
    ],
)
def test_a_default_limit_decides_like_a_stated_one(queue, load, key, amount):
    default = ask(queue, **load)
    raised, too_low = (ask(queue | {key: int(factor * amount)}, **load) for factor in (1.25, 0.5))
    assert not default.holds
    assert f"queues.jobs.{key}" in default.verdict
    assert raised.holds
    assert key not in raised.verdict
    assert too_low._decision.failure.value == pytest.approx(2)
    assert "in jobs" in too_low.verdict


def test_a_job_of_sqs_takes_12_hours_at_most():
    assert [ask({"system": "sqs"}, 0.001, slow(hours * 3600)).holds for hours in (11, 13)] == [True, False]


@pytest.mark.parametrize(("machine", "limit"), [("m7a.large", 1000), ("m7a.xlarge", 1000), ("m7a.2xlarge", 2000)])
def test_a_small_broker_has_fewer_partitions(machine, limit):
    answer = ask(KAFKA | {"partitions": 3000, "machine": machine})
    assert answer._decision.failure.measured[:2] == (pytest.approx(3000 / limit), "partition limit")


@pytest.mark.parametrize(("system", "holds"), [("Amazon MSK", True), ("Apache Kafka", True), ("Redpanda", False)])
def test_the_names_of_stores_work_for_queues(system, holds):
    queue = KAFKA | {"system": system, "nodes": 6, "zones": 2, "replicas": 5}
    assert ask(queue, targets={"tolerate": "zone"}).holds == holds
