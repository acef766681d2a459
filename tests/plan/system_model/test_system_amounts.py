"""The sizes, quotas and proposals of the components of a system, by hand. The load is 1,000/s, and 3,000/s at peak."""

from dataclasses import replace

import pytest
from round_plans import SECONDS_PER_YEAR

from scalemodel._planner.checks import Check
from scalemodel._planner.interface import Remedy
from scalemodel._planner.moves import NODES
from scalemodel.plan import SystemPlan
from scalemodel.plan.evaluation.estimates.system_variations import smaller_systems
from scalemodel.plan.system_model.brokers import machine_limits
from scalemodel.plan.system_model.failures import culprits
from scalemodel.plan.system_model.model import SystemModel
from scalemodel.plan.system_model.notes import _own_resources
from scalemodel.plan.system_model.partition_counts import _even_counts
from scalemodel.plan.system_model.remedies import _redundancy_remedies, _retries_and_timeouts
from scalemodel.plan.system_model.sizes import larger_sizes, minimum_sizes

APP = {"nodes": 3, "capacity": 10_000, "latency": "1 ms", "price": 100}
WRITER = {"nodes": 3, "workers": 4, "latency": "10 ms", "price": 100}
"""A worker handles 100 messages per second."""

LOG = {"system": "kafka", "nodes": 6, "partitions": 12, "message": "5 kB", "groups": 2, "retention": "100000 s"}
STORE = {"system": "custom", "nodes": 6, "zones": 3, "capacity": 4000, "price": 500}
READS_AND_WRITES = ["db", {"to": "db.write", "share": 0.25}]


def model_of(calls=(), services=None, request=None, **tables):
    common = {
        "workload": {"peak": 3},
        "targets": {"utilisation": 0.8},
        "requests": {"GET": {"rate": 1000, "service": "app", "calls": list(calls)} | (request or {})},
        "services": {"app": APP} | (services or {}),
    }
    return SystemModel(SystemPlan.of(common | tables).system)


def with_log(log=None, writer=None, **tables):
    queues = {"log": LOG | {"consumer": "writer"} | (log or {})}
    return model_of(["log"], {"writer": WRITER | (writer or {})}, queues=queues, **tables)


def check_of(model, subject, metric, load=3, lost=()):
    (target,) = (target for target in model.targets if (target.subject, target.metric.name) == (subject, metric))
    return Check(model, target, replace(model.demand.at_peak, load=load, lost=lost))


def changes_of(remedies):
    return [dict(remedy.change) for remedy in remedies]


@pytest.mark.parametrize(("tolerate", "nodes"), [({}, 10), ({"tolerate": "node"}, 11), ({"tolerate": "zone"}, 15)])
def test_a_service_keeps_enough_nodes_after_a_failure(tolerate, nodes):
    model = model_of(services={"app": APP | {"capacity": 375}}, targets={"utilisation": 0.8} | tolerate)
    assert minimum_sizes(model.system) == {"app": nodes}


def test_calls_to_every_node_leave_less_capacity_for_the_others():
    """Of 800 calls/s, each node spends 600 on the calls that go to all."""
    calls = ["index", {"to": "index", "every_node": True, "share": 0.2}]
    assert minimum_sizes(model_of(calls, {"index": APP | {"capacity": 1000}}).system) == {"index": 15}


def test_a_log_needs_a_partition_for_each_worker_and_brokers_for_its_bytes():
    """A message is sent to two followers and two groups, which makes 60 MB/s."""
    assert minimum_sizes(with_log().system) == {"log.partitions": 38, "writer": 10}
    assert minimum_sizes(with_log({"bandwidth": "6.5 MB/s", "partitions": 48}).system)["log"] == 12
    scaled = with_log(writer={"scale": {"max_replicas": 5}})
    assert minimum_sizes(scaled.system) == {"log.partitions": 38, "writer.scale.max_replicas": 10}
    assert list(larger_sizes(7, 3, 15)) == [9, 12, 15]


def test_partition_counts_with_a_margin_come_first():
    """They are multiples of the 9 nodes, or of the 24 workers that are left without a zone."""
    system = with_log({"partitions": 20}, {"nodes": 9}, targets={"tolerate": "zone"}).system
    assert list(_even_counts(system, system.parts["log"])) == [36, 45, 54, 63, 48, 27, 36, 45, 54, 63, 24]


@pytest.mark.parametrize(("retention", "fill"), [("100000 s", 0.25), ("10000 s", 0.1)])
def test_a_log_retains_its_mean_load_or_within_a_day_its_highest(retention, fill):
    model = with_log({"retention": retention, "disk": "1 TB", "machine": "m6i.xlarge"}, events={"Sale": 4})
    check = check_of(model, "log", "disk", load=6)
    segments = 6 * 2**30 / 1e12
    assert check.value == pytest.approx(2 * fill + segments)
    assert model.max_load(check.target, check.situation) == pytest.approx(3 * (0.8 - segments) / fill)
    assert model.highest_rate("log", check.situation) == pytest.approx(8000)
    assert model.members["log"].model.fullest_disk == pytest.approx(fill + segments)


@pytest.mark.parametrize(
    ("machine", "vcpu", "gigabits"), [("m6i.xlarge", 4, 1.562), ("r6g.xlarge", 6, 1.25), ("t3.large", 0.6, 0.512)]
)
def test_a_broker_has_the_sustained_limits_of_its_machine(machine, vcpu, gigabits):
    limits = machine_limits(with_log({"machine": machine}).system.parts["log"].rules.node, "kafka")
    assert (limits["vcpu"], limits["bandwidth"]) == pytest.approx((vcpu, 0.8 * gigabits * 1e9 / 8))


def test_brokers_as_a_cluster_count_each_read_and_each_copy():
    model = with_log({"machine": "m6i.xlarge", "capacity": 1000})
    brokers = model.members["log"]
    workload = brokers.workload
    assert (workload.read_rate, workload.write_rate, workload.load.peak()) == pytest.approx((2000, 1000, 9000))
    assert brokers.model.nodes_if_even(9000, 0.8) == pytest.approx(3000 / 800)
    assert brokers.measure(brokers.target("utilisation"), brokers.demand.at_peak).value == pytest.approx(0.5)
    change = {"cluster.capacity": 10_000, "cluster.network": 1e8}
    remedy = model.adopted("log", Remedy("", change, lambda cluster: cluster.with_nodes(10), move=NODES))
    assert remedy.change == {"queues.log.capacity": 2000, "queues.log.bandwidth": 8e7}
    changed = remedy.apply(model).system.parts["log"]
    assert changed.nodes == 12
    even_remedy = model.adopted("log", Remedy("", change, lambda cluster: cluster.with_nodes(12), move=NODES))
    assert even_remedy.apply(model).system.parts["log"].workers == model.system.parts["log"].workers


def test_brokers_have_the_same_default_cpu_as_a_cluster_and_as_a_queue():
    model = with_log({"machine": "m6i.xlarge"})
    uses = _own_resources(model, model.state(model.demand.at_peak), "log")
    brokers = model.members["log"].model
    assert 9000 * brokers.under(9000).cpu.profile.mean == pytest.approx(uses["CPU"] * brokers.design.capacity)


@pytest.mark.parametrize("span", ["per_region", "stretched"])
def test_brokers_in_two_regions_grow_in_all_six_zones(span):
    model = with_log(
        {"machine": "m6i.xlarge", "nodes": 8, "span": span, "disk": "1 TB"}, regions=["us-east-1", "us-east-2"]
    )
    brokers = model.members["log"]
    assert (model.system.parts["log"].step, brokers.design.zones) == (6, 6)
    assert brokers.model.fullest_disk == pytest.approx(check_of(model, "log", "disk").value)
    assert brokers.having(replace(brokers.design, zones=8))._changed_rules.queue.zones == 4


@pytest.mark.parametrize(
    ("keys", "quota", "amount"),
    [
        ({"groups": 1}, "max_ingress", 2.5e6),
        ({"groups": 5}, "max_egress", 12.5e6),
        ({"partitions": 2}, "max_partition_rate", 7.5e6),
    ],
)
def test_the_quotas_of_express_brokers_at_15_mb_per_second(keys, quota, amount):
    model = with_log({"system": "msk", "machine": "express.m7g.large"} | keys)
    use = model.closest_quota("log", model.demand.at_peak)
    assert (use.key, use.share * use.limit) == (quota, pytest.approx(amount))


def test_the_bill_of_unequal_clusters_in_five_regions():
    model = with_log({"machine": "m6i.xlarge", "nodes": 17, "regions": 5})
    traffic = 0.005 * SECONDS_PER_YEAR * (2 / 3 + 2 + 2 * 2 / 3) * 0.02
    storage = (1500 + 36 * 2**30 / 1e9) * 0.96
    assert model.bills["log"].parts == pytest.approx({"nodes": 17 * 664, "storage": storage, "traffic": traffic})
    assert model.hardware_cost == pytest.approx(600 + 17 * 664 + storage)


def test_a_store_follows_the_reads_and_the_writes_of_its_callers():
    keys = {"retention": "100000 s", "object_bytes": 2000, "disk": "100 GB", "max_shard_writes": "2 MB/s"}
    model = model_of(READS_AND_WRITES, stores={"db": STORE | keys})
    part = model.system.parts["db"]
    use = (3000 * 2 + 750 * 3) / 24_000
    assert _own_resources(model, model.state(model.demand.at_peak), "db") == pytest.approx({"CPU": use}, rel=0.002)
    assert part.rules.faster(4).busiest(3000, 750, ())[0] == pytest.approx(use / 4, rel=0.002)
    assert part.rules.on_busiest_node(750, 750, ()) == pytest.approx(250, rel=0.002)
    assert check_of(model, "db", "disk", load=6).value == pytest.approx(0.5)
    assert check_of(model, "db", "quota", load=6).value == pytest.approx(0.75)


def test_a_store_has_the_latency_of_its_quorums():
    """The slower of two exponential times has 1 + 1/2 times their mean, and the second of three 1/3 + 1/2."""
    store = STORE | {"latency": {"read": {"law": "exponential", "mean": "6 ms"}}}
    part = model_of(READS_AND_WRITES, stores={"db": store}).system.parts["db"]
    response = part.rules.under(2, 1, ())
    for latencies in (part.rules.idle_latencies(()), (response.reads, response.writes)):
        assert [latency.mean() for latency in latencies] == pytest.approx([0.009, 0.005], rel=0.02)
    assert part.price == 500


def test_a_request_is_available_if_its_provider_is_up_and_in_time():
    provider = {"latency": {"p50": "10 ms", "p90": "50 ms"}, "timeout": "50 ms", "down": "2%"}
    risks = {"down": {"node": 0, "zone": 0}}
    model = model_of(["bank"], {"bank": APP | provider}, {"availability": 0.9}, risks=risks)
    check = check_of(model, "GET", "availability")
    assert (check.value, check.used) == pytest.approx((0.98 * 0.9, 1.18), rel=0.01)
    assert model.at_mean(replace(check.situation, load=6)).load == 2
    (culprit,) = culprits(model, check)
    assert (culprit.part.name, culprit.late, culprit.share) == ("bank", True, pytest.approx(0.1, rel=0.01))


@pytest.mark.parametrize(("nodes", "lost", "more_nodes"), [(6, (), 7), (6, ("zone",), 8), (30, (), 33)])
def test_a_busy_service_grows_by_a_tenth_for_a_latency(nodes, lost, more_nodes):
    services = {"app": APP | {"nodes": nodes, "capacity": 800}, "idle": APP | {"nodes": 9}}
    model = model_of(["idle"], services, {"p99": "20 ms"})
    (knob,) = model.knobs(check_of(model, "GET", "p99", lost=lost))
    assert (knob.values, knob.price) == ([more_nodes], 100 * (more_nodes - nodes))


def test_a_lag_can_get_a_tenth_more_partitions_and_their_workers():
    model = with_log({"partitions": 60}, {"nodes": 15, "p99": "1 s"})
    *_, knob = model.knobs(check_of(model, "log", "lag_p99"))
    assert knob.turn(model, knob.values[0]).resized(model) == {"queues.log.partitions": 66, "services.writer.nodes": 17}


def test_an_overloaded_service_is_searched_around_its_proportional_size():
    model = model_of(services={"app": APP | {"capacity": 125}})
    (knob,) = model.knobs(check_of(model, "app", "utilisation"))
    assert (knob.likely, knob.values[0], knob.values[-1]) == pytest.approx((30, 4, 300), rel=0.01)
    (spare,) = model.with_size(33, "app").spare(model)
    assert list(spare.values) == [30, 31, 32]
    advised = model.with_size(4, "app")
    assert [smaller.node_count for smaller in smaller_systems(model.system, ["app"], advised)] == [3]
    assert not list(smaller_systems(advised.system, ["app"], advised))


def test_a_slow_request_lowers_the_utilisation_target_of_its_store():
    model = model_of(["db"], request={"p99": "1 ms"}, stores={"db": STORE})
    limits = [members["db"].stated_targets.utilisation for members in model.relieved_members()]
    assert limits == pytest.approx([0.15, 0.075, 0.0375], rel=0.002)


def test_the_settings_that_a_queue_and_a_service_propose():
    model = with_log({"zones": 2, "min_in_sync": 3}, {"zones": 2})
    settings = [("zones", 3), *(("replicas", count) for count in (4, 5, 6, 7)), ("min_in_sync", 2)]
    parts = model.system.parts
    assert changes_of(_redundancy_remedies(model, parts["log"])) == [{f"queues.log.{key}": n} for key, n in settings]
    assert changes_of(_redundancy_remedies(model, parts["writer"])) == [{"services.writer.zones": 3}]
    settings = [("attempts", 4), ("attempts", 5), ("timeout", 0.5), ("timeout", 0.75), ("timeout", 1)]
    remedies = _retries_and_timeouts(replace(parts["app"], attempts=3, timeout=0.25))
    assert changes_of(remedies) == [{f"services.app.{key}": value} for key, value in settings]


def test_callers_share_a_connection_limit_as_today_or_by_their_load():
    """Three nodes of each have 15 and 6 calls in flight, and a caller without a pool has 7.5 on 8 connections.

    That leaves 182 of the safe 190 connections: half for each, or 5/7 and 2/7.
    """
    services = {
        "app": APP | {"pool": 70},
        "report": APP | {"pool": 70, "calls": [{"to": "db", "share": 0.4}]},
        "cron": APP | {"calls": [{"to": "db", "share": 0.5}]},
    }
    store = {"nodes": 1, "workers": 500, "latency": "5 ms", "max_connections": 200}
    model = model_of(["db", "report", "cron"], services, stores={"db": store})
    check = check_of(model, "db", "connections")
    assert check.value == pytest.approx(428 / 200)
    changes = [list(change.values()) for change in changes_of(model.remedies(check))]
    assert changes[:6] == [[15, 10], [30, 30], [15, 10], [43, 17], [460], [{"nodes": 2, "pool": 43}]]
