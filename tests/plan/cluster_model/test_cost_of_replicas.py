"""What another replication factor or consistency level costs an observed cluster, in CPU and in latency."""

import datetime
import itertools
import math
import tomllib

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from shared_plans import one_of_each_kind

from scalemodel.errors import InputError
from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.state.resources import write_cpu_share
from scalemodel.plan.file.starters.starters import starter_plan
from scalemodel.stores import STORES


def observed_plan(system, rate, read_fraction, cluster, measurements, **tables):
    context = {key: value for key, value in cluster.items() if key in ("nodes", "machine", "vcpu")}
    workload = {"rate": rate, "peak": 1, "read_fraction": read_fraction}
    observed = {"rate": rate} | context | measurements
    return Plan.of(system=system, workload=workload, cluster=cluster, observed=observed, **tables)


def starter_tables(system):
    return tomllib.loads(starter_plan("db", system, datetime.date(2026, 12, 1)))


def peak(plan):
    return Model(plan.design, plan.workload).under(plan.workload.load.peak())


def guessed_keys(plan):
    return [estimate.variation.key for estimate in plan.evaluate()._decision.verdict_estimates]


def test_five_replicas_do_not_meet_a_write_target_that_three_miss():
    cluster = {"nodes": 15, "zones": 5, "machine": "i4i.2xlarge"}
    plan = observed_plan("cassandra", 20_000, 0.5, cluster, {"cpu": "15%", "write_p99": "10 ms"})
    p99s = [peak(plan.replace(replicas=replicas)).writes.quantile(0.99) for replicas in (1, 3, 5)]
    assert p99s == sorted(p99s)
    assert p99s == pytest.approx([0.0081, 0.010, 0.0104], rel=0.02)


@settings(max_examples=8)
@given(
    system=st.sampled_from(["cassandra", "scylladb"]),
    nodes=st.sampled_from([6, 9, 15]),
    rate=st.integers(10, 6_000),
    read_fraction=st.floats(0, 0.95),
    p99=st.sampled_from(["1.2 ms", "4 ms", "50 ms"]),
)
@pytest.mark.weekly
def test_quorum_writes_are_no_faster_with_more_replicas_than_with_one(system, nodes, rate, read_fraction, p99):
    values = {
        "nodes": nodes,
        "rate": rate,
        "read_fraction": read_fraction,
        "latency.write": {"p50": "1 ms", "p99": p99},
    }
    plan = Plan.of(**starter_tables(system)).replace(**values)
    one, *more = (peak(plan.replace(replicas=count)).writes.quantile([0.5, 0.99, 0.999]) for count in (1, 3, 5))
    assert (np.array(more) >= one).all()


@pytest.mark.parametrize("system", ["cassandra", "scylladb"])
def test_by_default_a_quorum_write_has_about_the_p99_of_a_read(system):
    state = peak(Plan.of(**starter_tables(system)))
    assert state.writes.quantile(0.99) == pytest.approx(state.reads.quantile(0.99), rel=0.03)


def test_coordinated_writes_reach_their_target_at_the_highest_load():
    state = peak(Plan.of(**starter_tables("cassandra")))
    highest_rate = state.rate * state.writes.room(0.005, 0.01)
    assert state.model.under(highest_rate).writes.quantile(0.99) == pytest.approx(0.005, rel=0.01)
    assert state.writes.room(0.001, 0.01) == 0


def test_a_lightly_used_cluster_with_a_busy_cpu_has_its_observed_latencies():
    measurements = {"cpu": "40%", "read_p99": "10 ms", "write_p99": "25 ms"}
    state = peak(observed_plan("etcd", 200, 0.6, {"nodes": 3, "machine": "m6i.xlarge"}, measurements))
    assert [state.reads.quantile(0.99), state.writes.quantile(0.99)] == pytest.approx([0.010, 0.025], rel=0.01)


@pytest.mark.slow
@pytest.mark.weekly(unless=["dynamodb"])
@pytest.mark.parametrize("system", one_of_each_kind(STORES))
def test_ordinary_readings_are_accepted_and_reproduced(system):
    tables = starter_tables(system)
    has_cpu = "cpu" in tables["observed"]
    for rate, cpu in itertools.product((200, 20_000), (0.1, 0.4, 0.75)):
        reading = {"rate": rate, "read_p99": "10 ms", "write_p99": "25 ms"} | ({"cpu": cpu} if has_cpu else {})
        plan = Plan.of(**tables | {"observed": tables["observed"] | reading})
        state = Model(plan.design, plan.workload).under(plan.design.node.calibration.design.rate)
        assert [state.reads.quantile(0.99), state.writes.quantile(0.99)] == pytest.approx([0.010, 0.025], rel=0.01)
        assert not has_cpu or state.resources["CPU"] == pytest.approx(cpu)


@pytest.mark.parametrize("key", ["read_p50", "write_p95", "read_p999"])
def test_another_percentile_is_refused_with_the_one_that_is_read(key):
    with pytest.raises(InputError, match="only the p99 is read"):
        observed_plan("etcd", 200, 0.6, {"nodes": 3}, {"cpu": "40%", key: "2 ms"})


@pytest.mark.parametrize("node", [{"machine": "m6i.xlarge"}, {}])
def test_a_leader_works_for_each_follower(node):
    plan = observed_plan("zookeeper", 6_000, 0, {"nodes": 3, "zones": 3} | node, {"cpu": "60%"})
    assert peak(plan.replace(nodes=7)).utilisation.median == pytest.approx(0.6 * (1 + 6 * 0.1) / (1 + 2 * 0.1))


def test_reading_one_replica_instead_of_two_saves_less_than_half():
    plan = observed_plan("cassandra", 60_000, 1, {"nodes": 15, "zones": 3, "machine": "i4i.2xlarge"}, {"cpu": "68%"})
    smaller = plan.replace(**{"consistency.reads": "ONE", "nodes": 9})
    assert peak(smaller).utilisation.median == pytest.approx(0.68 * 15 / 9 / 1.4, rel=0.02)


@pytest.mark.parametrize("speed", [{"capacity": 10_000}, {"cluster.cpu": {"read": "100 us", "write": "100 us"}}])
def test_a_stated_speed_counts_only_operations_on_replicas(speed):
    plan = observed_plan("zookeeper", 6_000, 0, {"nodes": 3, "vcpu": 4}, {"cpu": "60%"}).replace(**speed)
    assert peak(plan.replace(nodes=7)).utilisation.median == pytest.approx(peak(plan).utilisation.median)


@pytest.mark.weekly
def test_a_write_latency_that_follows_from_observed_reads_is_a_guess():
    measurements = {"cpu": "34%", "read_p99": "5 ms"}
    plan = observed_plan("cockroachdb", 5_400, 0.95, {"nodes": 5}, measurements, targets={"write_p99": "7 ms"})
    assert guessed_keys(plan) == ["observed.write_p99"]
    assert guessed_keys(plan.replace(**{"observed.write_p99": "5 ms"})) == []


@pytest.mark.slow
@pytest.mark.weekly(unless=["majority-keys2"])
@pytest.mark.parametrize(("level", "keys"), [(1, ["observed.write_p99"]), (2, []), ("majority", [])])
def test_a_write_latency_that_was_observed_at_another_level_is_a_guess(level, keys):
    measurements = {"rate": 900, "cpu": "20%", "write_p99": "2.3 ms", "consistency": {"writes": level}}
    tables = {"consistency": {"writes": "majority"}, "targets": {"write_p99": "4 ms"}}
    assert guessed_keys(observed_plan("mongodb", 400, 0.7, {"nodes": 3}, measurements, **tables)) == keys


def test_the_mean_latency_is_finite_until_a_node_is_overloaded():
    plan = Plan.of(system="cassandra", workload={"rate": 20_000, "peak": 1}, cluster={"nodes": 3, "capacity": 100_000})
    cached = plan.replace(**{"workload.objects": 1_000, "cache.objects": 500})
    assert peak(plan).reads.mean() == pytest.approx(0.99e-3, rel=0.01)
    for latency in (peak(plan).reads, peak(plan).writes, peak(cached).reads):
        assert latency.mean() == pytest.approx(latency.quantile((np.arange(5_000) + 0.5) / 5_000).mean(), rel=0.02)
    assert peak(plan.replace(rate=1e6)).reads.mean() == peak(cached.replace(rate=1e6)).reads.mean() == math.inf


def writing_ring(replicas, cpu, **tables):
    """Five nodes that only write. Their tokens suit any number of replicas."""
    placement = {"replicas": replicas, "scheme": "jump"}
    measurements = {"cpu": cpu, "replicas": replicas}
    return observed_plan("cassandra", 5_000, 0, {"nodes": 5}, measurements, placement=placement, **tables)


@pytest.mark.parametrize(("observed", "planned", "ratio"), [(1, 3, 1.8 / 0.7), (3, 1, 0.7 / 1.8), (3, 5, 2.6 / 1.8)])
def test_a_write_costs_a_step_from_one_replica_to_two_and_a_line_from_there(observed, planned, ratio):
    plan = writing_ring(observed, "33%").replace(replicas=planned)
    assert peak(plan).utilisation.median == pytest.approx(0.33 * ratio, rel=0.01)


@pytest.mark.parametrize(("limit", "holds", "end"), [("90%", True, "3 times"), ("70%", False, "1.7 times")])
def test_a_close_verdict_with_other_replicas_is_an_estimate_that_names_them(limit, holds, end):
    evaluation = writing_ring(1, "33%", targets={"utilisation": limit}).replace(replicas=3).evaluate()
    (estimate,) = evaluation._decision.verdict_estimates
    assert evaluation.holds == holds
    assert estimate.variation.subject == "the CPU with the new replicas"  # although the CPU more than doubles
    assert estimate.end.value == f"{end} the observed CPU time"


@pytest.mark.parametrize(("replicas", "limit"), [(3, "34%"), (5, "70%"), (5, "35%")])
def test_the_observed_replicas_and_a_clear_verdict_need_no_caveat(replicas, limit):
    assert guessed_keys(writing_ring(3, "33%", targets={"utilisation": limit}).replace(replicas=replicas)) == []


def test_the_range_follows_the_replicas_of_every_table():
    plan = writing_ring(3, "40%", targets={"utilisation": "52%"}, tables={"log": {"share": "50%", "replicas": 3}})
    (estimate,) = plan.replace(**{"tables.log.replicas": 5}).evaluate()._decision.verdict_estimates
    assert estimate.end.value == "1.3 times the observed CPU time"  # the mean write has 4 replicas instead of 3


def test_a_store_in_a_system_has_the_range_too():
    observed = {"rate": 5_000, "nodes": 6, "replicas": 1, "cpu": "33%"}
    system = Plan.of(
        requests={"save": {"rate": 5_000, "service": "api", "calls": ["db.write"]}},
        services={"api": {"nodes": 4, "capacity": 10_000, "latency": "1 ms"}},
        stores={"db": {"system": "cassandra", "nodes": 6, "replicas": 3, "observed": observed}},
        workload={"peak": 1},
        targets={"utilisation": "70%"},
    )
    (estimate,) = system.evaluate()._decision.verdict_estimates
    assert (estimate.variation.subject, estimate.components) == ("the CPU with the new replicas", ("db",))


def test_the_range_of_writes_weighs_more_if_a_cache_serves_reads():
    plan = observed_plan("cassandra", 5_000, 0.8, {"nodes": 6}, {"cpu": "30%", "replicas": 3})
    uncached, cached = (write_cpu_share(plan.design, plan.workload, hit_ratio) for hit_ratio in (0, 0.75))
    assert 1 / cached - 1 == pytest.approx((1 / uncached - 1) / 4)  # the CPU time of reads, per that of writes
