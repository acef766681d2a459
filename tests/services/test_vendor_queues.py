"""Queues and logs with the limits of their vendors, by examples that are worked by hand."""

import math

import pytest
from paths import ROOT
from verdicts import advised_change, failure, missed_targets, note_texts, overloaded

from scalemodel.plan import Plan, read_plan
from scalemodel.services import simulate
from scalemodel.services.saturation import full_at
from scalemodel.services.situations import situations
from scalemodel.stores.kafka import Kafka
from scalemodel.stores.kinesis import Kinesis
from scalemodel.units import GiB, days

WORKER = {"nodes": 60, "workers": 10, "latency": "1 ms"}


def plan(rate, consumer=WORKER, targets=None, peak=1.0, **queue):
    """A service that puts every message into one queue."""
    return Plan.of(
        workload={"peak": peak},
        targets=targets or {},
        requests={"POST /": {"rate": rate, "service": "api", "calls": ["events"]}},
        services={"api": {"nodes": 100, "capacity": 10_000, "latency": "1 ms"}, "worker": consumer},
        queues={"events": {"consumer": "worker"} | queue},
    )


def row(found, situation="today"):
    return found.components.set_index(["component", "situation"]).loc[("events", situation)]


def test_a_shard_of_kinesis_takes_1_mb_and_1000_records():
    """5,000 records/s of 2 kB are 10 MB/s: 10 shards, though 5 would take as many records."""
    found = plan(5_000, system="kinesis", shards=5, message=2000).evaluate()
    assert row(found).utilisation == pytest.approx(2.0)
    assert found._decision.failure.measured.resource == "write limit in MB/s"
    assert advised_change(found) == {"queues.events.shards": 11}  # 10 would be full to the last byte
    assert Kinesis(shards=10, message=2000).through(5_000)["write limit in MB/s"] == pytest.approx(1.0)
    assert plan(5_000, system="kinesis", shards=11, message=2000).evaluate().holds


def test_kafka_bandwidth_counts_replicas_and_consumer_groups():
    """100 MB/s with 3 replicas for 2 consumer groups: 300 MB/s come in and 400 go out."""
    used = Kafka(nodes=10, partitions=100, groups=2, bandwidth=100e6).through(100_000)
    assert used == pytest.approx({"inbound bandwidth": 0.3, "outbound bandwidth": 0.4})


def test_surviving_brokers_lead_more_partitions():
    """Of 6 brokers in 3 zones, 4 are left. Each still stores what it did, and sends 100 x (2 + 2) / 4 MB/s."""
    used = Kafka(nodes=6, partitions=12, groups=2, bandwidth=100e6).through(100_000, ["zone"])
    assert used == pytest.approx({"inbound bandwidth": 0.5, "outbound bandwidth": 1.0})
    assert Kafka(nodes=6, partitions=12).through(1, ["node", "zone"]) == {"replicas in sync": math.inf}


def disk_space(answer, situation="today"):
    rows = answer.resources.to_frame().set_index(["component", "situation", "resource"])
    return rows["utilisation"]["events", situation, "disk space"]


def test_long_retention_fills_disks_at_the_mean_load():
    """50 MB/s for 7 days with 3 replicas are 90.7 TB. Each of 6 brokers has a sixth, and 24 further segments."""
    disks = {"nodes": 6, "partitions": 48, "disk": 17.8e12, "message": 1000}
    found = plan(50_000, peak=2.0, system="kafka", **disks).evaluate()
    for situation in ("today", "the peak"):
        assert disk_space(found, situation) == pytest.approx((50e6 * 7 * days / 2 + 24 * GiB) / 17.8e12)
        assert row(found, situation).utilisation < 0.1
    assert "events disk" in missed_targets(found)
    hours = Kafka(retention=0.5 * days, **disks)
    assert hours.through(100_000)["disk"] == pytest.approx((100e6 * 0.5 * days / 2 + 24 * GiB) / 17.8e12)
    assert "disk" not in hours.kept(50_000)


def test_a_default_bandwidth_is_noted():
    told = "Assumed: 605 MB/s per broker"
    log = {"system": "kafka", "nodes": 3, "partitions": 60, "message": 1000}
    assert told in " ".join(note_texts(plan(10, **log).evaluate()))
    for bandwidth in (125e6, 605e6):
        assert note_texts(plan(10, **log, bandwidth=bandwidth).evaluate()) == []


def test_partitions_are_a_limit():
    found = plan(10, system="kafka", nodes=3, partitions=6_000).evaluate()
    assert found._decision.failure.measured[:2] == (1.5, "partition limit")
    assert advised_change(found) == {"queues.events.nodes": 5}


def test_retained_data_do_not_limit_throughput():
    full = plan(1_000, system="kafka", nodes=3, partitions=60, disk=1e12)
    assert disk_space(full.evaluate()) == pytest.approx((1_000 * 1000 * 7 * days + 60 * GiB) / 1e12)
    assert full_at(full.system).component == "worker"


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("queue", "peak", "change", "said"),
    [
        ({"system": "sqs_fifo"}, 1.0, {"batch": 4}, "batches of 4 messages for events (now 1)"),
        (
            {"system": "sqs_fifo", "batch": 10},
            5.0,
            {"capacity": 556},
            "high throughput mode with a quota of 556 calls/s for events (now 300)",
        ),
        (
            {"system": "rabbitmq", "nodes": 3, "capacity": 400},
            2.0,
            {"queues": 6},
            "6 quorum queues for events (now 1)",
        ),
        (
            {"system": "nats", "nodes": 3, "capacity": 400, "streams": 2},
            1.0,
            {"streams": 3},
            "3 streams for events (now 2)",
        ),
    ],
)
def test_the_fix_changes_other_keys_if_nodes_do_not_raise_a_limit(queue, peak, change, said):
    """1,000 messages/s are more than 300 calls, or than one leader does: at 90%, 1,111 must be possible."""
    targets = {"utilisation": 0.9}
    found = plan(1_000, peak=peak, targets=targets, **queue).evaluate()
    assert advised_change(found) == {f"queues.events.{key}": number for key, number in change.items()}
    assert said in found._advice_sentences
    assert plan(1_000, peak=peak, targets=targets, **queue | change).evaluate().holds
    fewer = {key: number - 1 for key, number in change.items()}
    assert not plan(1_000, peak=peak, targets=targets, **queue | fewer).evaluate().holds


@pytest.mark.parametrize(
    ("queue", "key"), [({"system": "kinesis"}, "shards"), ({"system": "kafka", "nodes": 3}, "partitions")]
)
def test_a_consumer_needs_partitions_and_not_nodes(queue, key):
    """600 messages/s of 5 ms keep 3 workers busy; at most 80% busy, that takes 4, and each reads one partition."""
    consumer, targets = {"nodes": 10, "workers": 1, "latency": "5 ms"}, {"utilisation": 0.8}
    few = plan(600, consumer, targets, **queue, **{key: 2}).evaluate()
    assert failure(few) == overloaded("worker", "today", 1.5)
    assert advised_change(few) == {f"queues.events.{key}": 4}
    assert f"Each {key[:-1]} is read by only one" in few._advice_sentences
    assert plan(600, consumer, targets, **queue, **{key: 4}).evaluate().holds
    assert not plan(600, consumer, targets, **queue, **{key: 3}).evaluate().holds


def test_a_provider_hides_the_loss_of_a_zone():
    for queue in ({"system": "sqs"}, {"system": "kinesis", "shards": 3}):
        assert plan(1_000, targets={"tolerate": "zone"}, **queue).evaluate().holds
    led = {"system": "rabbitmq", "capacity": 2_000, "nodes": 3}
    assert plan(1_000, targets={"tolerate": "zone"}, **led).evaluate().holds
    both = plan(1_000, targets={"tolerate": ["node", "zone"]}, **led).evaluate()
    assert failure(both) == overloaded("events", "a node and a zone lost", math.inf)
    assert "quorum" in both._finding


@pytest.mark.parametrize(("partitions", "p50", "p99"), [(None, 0.065, 0.417), (24, 0.250, 1.658)])
def test_lag_from_one_queue_or_from_partitions(partitions, p50, p99):
    """200 messages/s of 90 ms for 24 workers; from SQS they take the next message of all, from Kafka their own."""
    log = {"system": "sqs"} if partitions is None else {"system": "kafka", "nodes": 3, "partitions": partitions}
    consumer = {"nodes": 24, "workers": 1, "latency": "90 ms"}
    found = row(plan(200, consumer, latency={"constant": "0 ms"}, **log).evaluate())
    assert (found.lag_p50, found.lag_p99) == pytest.approx((p50, p99), rel=0.01)


def test_few_replicas_cost_availability():
    """With nodes down 1% of the time, 2 of 3 replicas are needed: 3 x 0.01^2 x 0.99 + 0.01^3 = 0.0298%."""
    queue = {"system": "rabbitmq", "nodes": 9, "capacity": 5_000, "consumer": "worker"}
    many = {"nodes": 90, "capacity": 10_000, "latency": "1 ms"}
    found = Plan.of(
        requests={"POST /": {"rate": 10, "service": "events"}},
        services={"worker": many},
        queues={"events": queue},
        risks={"down": {"node": 0.01, "zone": 0.0}, "failovers_per_year": 0},
    ).evaluate()
    assert 1 - found.requests.availability[0] == pytest.approx(2.98e-4, rel=1e-3)


@pytest.mark.parametrize(
    ("queue", "said"),
    [
        ({"system": "kafak"}, "did you mean 'kafka'"),
        ({"system": "sqs", "shards": 3}, r"queues.events.shards is not a key of Amazon SQS: choose from max_in_flight"),
        (
            {"system": "kinesis", "shards": 3, "disk": 1e9},
            r"queues.events.disk is not a key of Amazon Kinesis: choose from sh",
        ),
        ({"system": "kafka", "nodes": 3}, "queues.events.partitions is missing: add it"),
        ({"system": "kafka", "nodes": 2, "partitions": 9}, r"queues.events.replicas \(3\) must not exceed nodes \(2\)"),
        ({"system": "kinesis", "shard": 3}, "queues.events.shard is not a known key; did you mean 'shards'"),
        ({"system": "sqs_fifo", "batch": 11}, "queues.events.batch must be at most 10 messages for Amazon SQS"),
        ({"nodes": 3, "capacity": 9}, "queues.events.latency is missing"),
    ],
)
def test_settings_that_a_vendor_lacks_are_rejected(queue, said):
    with pytest.raises(ValueError, match=said):
        plan(10, **queue)


def test_the_example_with_kafka():
    """2,300 messages/s of 2 kB for 7 days with 3 replicas are 8.35 TB of 12, and 144 segments await deletion."""
    found = read_plan(ROOT / "data/systems/clickstream.toml").evaluate()
    assert disk_space(found, "a zone lost") == pytest.approx((8.346e12 + 144 * GiB) / 12e12, rel=1e-3)
    # At peak, each of the 48 partitions gets 144 messages/s of 7 ms, which one thread cannot handle.
    assert advised_change(found) == {"stores.index.nodes": 11, "queues.events.partitions": 71}


@pytest.mark.weekly
def test_a_message_that_is_handled_in_several_calls():
    """Five partitions for four workers: some of the three calls wait for each other."""
    asked = plan(0.01, {"nodes": 2, "workers": 2, "latency": "2 ms"}, system="kafka", nodes=3, partitions=5)
    system = asked.replace(**{"queues.events.consumer": {"to": "worker", "times": 3}}).system
    simulated = simulate(system, duration=2e7, progress=False)
    lag = situations(system)[0].of(system).lag("events")
    for share in (0.5, 0.99):
        assert lag.quantile(share) == pytest.approx(simulated.percentile("events", share)[1], rel=0.04)


@pytest.mark.parametrize("down", ["0.5%", "99.5%"])
def test_a_queues_downtime_can_be_written_as_an_availability(down):
    requests = {"POST /": {"rate": 10, "service": "events"}}
    queue = {"system": "sqs", "consumer": "worker", "down": down}
    risks = {"down": {"node": 0.0, "zone": 0.0}}
    verdict = Plan.of(requests=requests, services={"worker": WORKER}, queues={"events": queue}, risks=risks).evaluate()
    assert verdict.requests.availability[0] == pytest.approx(0.995)
