"""Kafka with brokers down and after their return, in one topic and in many."""

import random

import pytest
from inline_snapshot import snapshot
from test_kafka_mechanisms import brokers, in_a_system, text_of
from wording import says

from scalemodel.plan import Model, Plan

FAILURES = (None, "node", "zone")


def six_brokers(partitions=36, **keys):
    """A broker can send the ingest, so its utilisation is a multiple of that."""
    return brokers(6, partitions=partitions, groups=2, tolerate="zone", **keys)


def uses(plan, resource="network out"):
    model = Model(plan.design, plan.workload)
    return [model.under(plan.workload.load.mean(), lost).resources[resource] for lost in FAILURES]


@pytest.mark.parametrize(("partitions", "topics", "real"), [(36, 1, [0.67, 1.00, 1.11]), (36, 12, [0.89, 1.33, 1.67])])
def test_a_failure_is_judged_after_the_return(partitions, topics, real):
    """The medians over the replica lists of a controller of Kafka 4.4."""
    assert uses(six_brokers(partitions, topics=topics)) == pytest.approx(real, rel=0.01)


def test_small_topics_fail_over_to_one_rack():
    """Real brokers sent 1.36 times the ingest for 10 topics of 6 partitions."""
    assert uses(six_brokers(60, topics=10))[2] == pytest.approx(1.36, rel=0.03)
    assert uses(six_brokers(200_000, topics=70_000))[2] == pytest.approx(4 / 3, rel=0.03)


@pytest.mark.parametrize("topics", [1, 3, 12])
def test_a_queue_fails_over_like_a_cluster(topics):
    keys = {"nodes": 6, "zones": 3, "partitions": 36, "topics": topics, "groups": 2, "bandwidth": "100 MB/s"}
    queue = in_a_system(100_000, **keys).system.parts["log"].rules.queue
    as_queue = [queue.through(100_000, [lost] if lost else [])["outbound bandwidth"] for lost in FAILURES]
    assert as_queue == pytest.approx(uses(six_brokers(topics=topics)), rel=0.001)


def test_redpanda_is_judged_while_its_brokers_are_down():
    assert uses(six_brokers(system="redpanda"))[2] == pytest.approx(3 * 9 / 36, rel=0.01)


def test_the_answer_names_the_state_the_topics_and_the_reassignment():
    text = text_of(six_brokers().evaluate())
    assert says(text, snapshot("is at {} with one zone down, and at {} when the lost brokers are back"), "83%", "111%")
    assert "one topic (set placement.topics)" in text
    assert "also reassign them" in text
    assert "one topic" not in text_of(six_brokers(topics=1).evaluate())


@pytest.mark.weekly
def test_the_answer_of_a_system_names_the_topics_and_the_reassignment():
    tables = {"targets": {"utilisation": "70%", "tolerate": "zone"}}
    text = text_of(in_a_system(100_000, tables, nodes=6, zones=3, partitions=36, bandwidth="100 MB/s").evaluate())
    assert "one topic (set queues.log.topics)" in text
    assert "also reassign them" in text


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0", "10"])
@pytest.mark.parametrize("seed", range(12))
def test_no_observation_softens_a_failure(seed):
    rng = random.Random(seed)
    nodes = rng.choice([3, 5, 6, 9, 12])
    placement = rng.choice([{}, {"partitions": 36}, {"partitions": 60, "topics": 10}])
    tables = {
        "system": "kafka",
        "workload": {"ingest": "50 MB/s", "object_bytes": "1 kB", "groups": rng.randint(1, 4)},
        "cluster": {"nodes": nodes, "zones": 3, "machine": "m6i.2xlarge"},
        "placement": placement,
    }
    reading = rng.choice([{"network": "60 MB/s"}, {"cpu": 0.3}, {"network": "60 MB/s", "cpu": 0.3}])
    observed = Plan.of(**tables, observed={"rate": 50_000, "nodes": nodes, "machine": "m6i.2xlarge"} | reading)
    for resource in ("network out", "CPU"):
        healthy, *failed = uses(Plan.of(**tables), resource)
        observed_healthy, *observed_failed = uses(observed, resource)
        for use, observed_use in zip(failed, observed_failed, strict=True):
            assert observed_use / observed_healthy >= 0.999 * use / healthy, resource


@pytest.mark.parametrize("nodes", [6, 9, 12, 18])
def test_an_observed_cluster_fails_over_at_least_like_one_with_even_leaders(nodes):
    """Even brokers lead 36 / nodes partitions, and a failure gives one of them at least one more."""
    plan = Plan.of(
        system="kafka",
        workload={"ingest": "100 MB/s", "object_bytes": "1 kB", "groups": 2},
        cluster={"nodes": nodes, "zones": 3, "network": "125 MB/s", "capacity": 10**7},
        placement={"partitions": 36},
        observed={"rate": 100_000, "nodes": nodes, "network": "60 MB/s"},
    )
    healthy, node_down, zone_down = uses(plan)
    assert healthy == pytest.approx(0.48)
    assert node_down >= 0.999 * healthy * (1 + nodes / 36)
    assert zone_down >= 0.999 * healthy * 1.5
    assert uses(plan, "network in")[0] >= 0.999 * 0.48 * 3 / 4


def test_writes_wait_for_the_followers_that_have_returned():
    """With the slowest of two followers instead of one, an idle cluster is no faster in a failure."""
    plan = brokers(3, partitions=3)
    model = Model(plan.design, plan.workload)
    healthy, returned = (model.under(1, lost).writes.quantile(0.99) for lost in (None, "zone"))
    assert returned == pytest.approx(healthy, rel=0.01)


@pytest.mark.slow
def test_a_system_says_that_its_brokers_fail_after_the_return():
    keys = {"nodes": 6, "zones": 3, "partitions": 36, "groups": 2, "bandwidth": "100 MB/s"}
    plan = in_a_system(80_000, {"targets": {"utilisation": "70%", "tolerate": "zone"}}, **keys)
    assert says(text_of(plan.evaluate()), snapshot("when the lost brokers are back, but lead no partitions yet"))


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"partitions": None, "topics": 3}, "needs placement.partitions"),
        ({"topics": 37}, "must not exceed the 36 partitions"),
        ({"system": "redpanda", "topics": 3}, "only to partitions that Kafka spreads"),
    ],
)
def test_topics_that_cannot_be_placed_are_refused(keys, message):
    with pytest.raises(ValueError, match=message):
        brokers(**keys)


def test_the_topics_of_a_queue_need_zones_and_enough_partitions():
    with pytest.raises(ValueError, match=r"queues\.log\.topics applies only"):
        in_a_system(100, nodes=6, partitions=36, topics=3)
    with pytest.raises(ValueError, match=r"queues\.log\.topics must not exceed"):
        in_a_system(100, nodes=6, zones=3, partitions=36, topics=37)


def test_another_store_drops_the_topics():
    assert six_brokers(topics=12).replace(system="redpanda").design.placing.topics is None


@pytest.mark.slow
def test_no_search_leaves_fewer_partitions_than_topics():
    tables = {"targets": {"utilisation": "70%", "tolerate": "zone"}}
    plan = in_a_system(1000, tables, nodes=6, zones=3, partitions=36, topics=36, machine="m6i.xlarge")
    assert plan.optimize().change.get("queues.log.partitions", 36) >= 36
