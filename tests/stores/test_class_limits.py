"""Limits of machine classes, records and replica sets. The store files name the vendors' pages."""

import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.plan import Plan
from scalemodel.stores.class_limits import min_disk, unreserved_share
from scalemodel.units import TiB


def text_of(answer):
    return " ".join(str(answer).split())


def cluster(system, workload, placement=None, **keys):
    return Plan.of(
        system=system, workload=workload, cluster={"nodes": 3, "zones": 3, **keys}, placement=placement or {}
    )


def system_with(queue, rate=1):
    return Plan.of(
        requests={"POST /": {"rate": rate, "service": "web"}},
        services={
            "web": {"nodes": 30, "capacity": 100_000, "latency": "1 ms", "calls": ["log"]},
            "reader": {"nodes": 30, "capacity": 100_000, "latency": "0.1 ms"},
        },
        queues={"log": {"consumer": "reader", **queue}},
    )


def msk_queue(rate=1, **keys):
    return system_with({"system": "msk", "nodes": 3, "partitions": 60, **keys}, rate)


@pytest.mark.parametrize(("members", "holds"), [(49, True), (51, False)])
def test_a_replica_set_of_mongodb_has_at_most_50_members(members, holds):
    plan = cluster("mongodb", {"rate": 10}, {"replicas": members}, nodes=members, capacity=1000)
    assert plan.evaluate().holds is holds


@pytest.mark.parametrize(
    ("system", "size", "setting"),
    [("elasticsearch", "101 MiB", "http.max_content_length"), ("tidb", "7 MiB", "txn-entry-size-limit")],
)
def test_an_item_above_a_default_limit_fails(system, size, setting):
    answer = cluster(system, {"rate": 1, "objects": 1000, "object_bytes": size}, capacity=1000).evaluate()
    assert not answer.holds
    assert setting in text_of(answer)


@pytest.mark.parametrize(("system", "nodes", "limit"), [("msk", 63, 60), ("opensearch-service", 81, 80)])
def test_more_nodes_than_the_default_quota_fail(system, nodes, limit):
    answer = cluster(system, {"rate": 10}, nodes=nodes, capacity=1000).evaluate()
    assert not answer.holds
    assert f"(default limit: {limit})" in text_of(answer)


@pytest.mark.parametrize(
    ("machine", "size", "holds"),
    [("m6g.large.search", "11 MiB", False), ("r6g.large", "11 MiB", True), ("r6g.large", "101 MiB", False)],
)
def test_a_document_of_opensearch_service_fits_into_a_request(machine, size, holds):
    workload = {"rate": 0.01, "objects": 1000, "object_bytes": size}
    assert cluster("opensearch-service", workload, machine=machine).evaluate().holds is holds


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "placement", "holds"),
    [
        ("opensearch-service", {}, False),
        ("opensearch-service", {"max_data": "2 TB"}, True),
        ("elasticsearch", {}, True),
    ],
)
def test_a_class_of_opensearch_service_has_a_largest_volume(system, placement, holds):
    plan = cluster(system, {"rate": 10, "data": "1500 GiB"}, placement, machine="m6g.large", disk="2 TiB")
    answer = plan.evaluate()
    assert answer.holds is holds
    if not holds:
        assert says(text_of(answer), snapshot("a node has a volume of {} TiB (limit: {} TiB)"), 2, 1)
        assert plan.replace(**answer._decision.fix.change).evaluate().holds


@pytest.mark.parametrize(("disk_gib", "usable_gib"), [(50, 47.5 * 0.8), (1000, 950 - 20)])
def test_opensearch_reserves_a_fifth_of_a_disk_up_to_20_gib(disk_gib, usable_gib):
    assert min_disk("opensearch-service", usable_gib * 2**30) == pytest.approx(disk_gib * 2**30)
    assert unreserved_share("opensearch-service", disk_gib * 2**30) == pytest.approx(usable_gib / disk_gib)


def test_a_volume_that_the_class_takes_may_fill_up_to_the_disk_target():
    plan = cluster("opensearch-service", {"rate": 10, "data": "1230 GiB"}, machine="m6g.large", disk="1 TiB")
    assert plan.replace(**{"targets.disk": 0.85}).evaluate().holds


def test_without_a_disk_the_data_must_fit_into_the_largest_volume():
    answer = cluster("msk", {"rate": 30_000, "object_bytes": "1 kB", "retention": "7 days"}, capacity=1e6).evaluate()
    assert not answer.holds
    assert says(text_of(answer), snapshot("a node needs a volume of"))


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("rate", "disk"), [(10, "30 TB"), (22_500, "10 TB")])
def test_a_proposed_volume_of_msk_can_be_ordered_as_printed(rate, disk):
    workload = {"rate": rate, "object_bytes": "1 kB", "retention": "7 days"}
    plan = cluster("msk", workload, machine="m5.4xlarge", disk=disk)
    answer = plan.evaluate()
    assert not answer.holds
    assert 'cluster.disk = "17.592 TB"' in text_of(answer)
    assert plan.replace(**{"cluster.disk": "17.592 TB"}).evaluate().holds


@pytest.mark.slow
def test_a_queue_gets_the_largest_volume_of_msk():
    plan = msk_queue(22_500, machine="m5.4xlarge", disk="10 TB")
    assert 'queues.log.disk = "17.592 TB"' in text_of(plan.evaluate())
    assert plan.replace(**{"queues.log.disk": "17.592 TB"}).evaluate().holds


@pytest.mark.parametrize(("system", "holds"), [("msk", False), ("kafka", True)])
def test_a_volume_of_msk_holds_16_tib(system, holds):
    workload = {"rate": 30_000, "object_bytes": "1 kB", "retention": "7 days"}
    assert cluster(system, workload, machine="m5.4xlarge", disk="30 TB").evaluate().holds is holds
    assert msk_queue(system=system, disk=17 * TiB).evaluate().holds is holds
    assert msk_queue(system=system, disk=16 * TiB).evaluate().holds


@pytest.mark.parametrize(("rate", "groups", "share"), [(45_000, 1, 15 / 15.6), (33_000, 3, 33 / 31.2)])
def test_express_brokers_are_limited_to_their_sustained_rates(rate, groups, share):
    alone = cluster("msk", {"rate": rate, "groups": groups, "object_bytes": "1 kB"}, machine="express.m7g.large")
    queue = msk_queue(rate, groups=groups, machine="express.m7g.large").system.parts["log"].rules
    assert alone._model.model.quota_use == pytest.approx(share)
    assert queue.closest_quota(rate).share == pytest.approx(share)


def test_a_throttled_cluster_stays_on_express_brokers():
    answer = cluster("msk", {"rate": 72_000, "object_bytes": "1 kB"}, machine="express.m7g.large").evaluate()
    assert not answer.holds
    assert "express.m7g.xlarge" in text_of(answer)
    assert "kafka.m" not in text_of(answer)


@pytest.mark.parametrize(
    ("machine", "partitions", "holds"),
    [("express.m7g.8xlarge", 11_900, True), ("express.m7g.8xlarge", 12_100, False), ("kafka.m7g.8xlarge", 4100, False)],
)
def test_express_brokers_hold_more_partitions(machine, partitions, holds):
    assert msk_queue(machine=machine, partitions=partitions).evaluate().holds is holds


@pytest.mark.parametrize(("partitions", "holds"), [(39_900, True), (40_100, False)])
def test_redpanda_holds_5000_partitions_per_core(partitions, holds):
    assert msk_queue(system="redpanda", machine="i4i.4xlarge", partitions=partitions).evaluate().holds is holds


def test_a_throttled_queue_gets_more_brokers():
    plan = msk_queue(72_000, machine="express.m7g.large")
    answer = plan.evaluate()
    assert not answer.holds
    assert plan.replace(**answer._decision.fix.change).evaluate().holds


@pytest.mark.parametrize(("machine", "holds"), [("kafka.t3.small", False), ("kafka.m5.large", True)])
def test_the_smallest_broker_of_msk_holds_300_partitions(machine, holds):
    assert msk_queue(machine=machine, partitions=400).evaluate().holds is holds


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("keys", "holds", "text"),
    [
        ({"message": "2 MiB"}, False, "Raise the maximum record size"),
        ({"message": "2 MiB", "max_message": "1 MiB"}, False, "(limit: 1 MiB)"),
        ({"message": "11 MiB", "max_message": "20 MiB"}, False, "(limit: 10 MiB)"),
        ({"groups": 20, "polling_interval": 0}, True, ""),
        ({"groups": 21, "polling_interval": 0}, False, "21 consumer groups use enhanced fan-out (limit: 20)"),
    ],
)
def test_a_stream_of_kinesis_limits_records_and_consumers(keys, holds, text):
    answer = system_with({"system": "kinesis", "shards": 30, **keys}).evaluate()
    assert answer.holds is holds
    assert text in text_of(answer)
