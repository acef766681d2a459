"""Advice that an operator can follow: its limits are stated, and it rests on more than an assumption."""

import pytest
from inline_snapshot import snapshot
from verdicts import note_texts
from wording import says

from scalemodel.plan import Plan

FIVE_NINES = {
    "system": "cassandra",
    "workload": {"rate": 10_000, "read_fraction": 0.7},
    "cluster": {"nodes": 9, "zones": 3, "capacity": 20_000},
    "placement": {"max_replicas": 3},  # otherwise five replicas reach the target
    "targets": {"availability": "99.999%"},
}


def test_weak_consistency_is_not_advised_for_an_assumed_downtime():
    evaluation = Plan.of(**FIVE_NINES).evaluate()
    assert not evaluation.holds
    assert evaluation.recommended is None
    assert "risks.down" in str(evaluation)


def test_weak_consistency_is_an_option_for_a_stated_downtime():
    plan = Plan.of(**FIVE_NINES, risks={"down": {"node": "0.5%", "zone": "0.01%"}})
    assert plan.evaluate().recommended.change == {"consistency": {"reads": "ONE", "writes": "ONE"}}


@pytest.mark.slow
def test_a_dead_end_within_the_horizon_names_its_cause():
    """The hottest item gets 900 writes/s today and 1,170 in a year. A partition takes 1,000."""
    workload = {"rate": 9_000, "read_fraction": 0, "objects": 10**6, "object_bytes": 500, "hottest": "10%"}
    evaluation = Plan.of(system="dynamodb", workload=workload | {"growth": "30%"}).evaluate()
    assert evaluation.holds
    assert says(evaluation._advice_sentences, snapshot("the hottest key needs {} of a partition's limit"), "117%")
    assert says(evaluation._advice_sentences, snapshot("Split the hottest key into {} parts"), 2)


def test_a_hot_key_is_split_for_a_year_of_growth():
    """The hottest item gets 1,800 writes/s today and 2,340 in a year. A partition takes 1,000."""
    workload = {"rate": 18_000, "read_fraction": 0, "objects": 10**6, "object_bytes": 500, "hottest": "10%"}
    evaluation = Plan.of(system="dynamodb", workload=workload | {"growth": "30%"}).evaluate()
    assert says(
        evaluation._advice_sentences,
        snapshot("into {} parts for a year of growth, of which today's load needs {}"),
        3,
        2,
    )


def single_node(system, targets=None):
    return Plan.of(
        system=system,
        workload={"rate": 500},
        cluster={"nodes": 1, "zones": 1, "capacity": 5_000},
        targets=targets or {"availability": "99.95%"},
    )


def test_the_first_standby_of_rds_is_in_a_second_zone():
    plan = single_node("rds")
    evaluation = plan.evaluate()
    option = evaluation.recommended
    assert option.change == evaluation._decision.fix.change == {"cluster.zones": 2, "cluster.nodes": 2}
    assert (option.label, option.disruption) == ("a standby in a second zone, 2 nodes", "resize")
    assert "To spread them" not in " ".join(evaluation.options.notes)
    assert plan.replace(**option.change).evaluate().holds


def test_a_forecast_orders_the_standby_with_its_zone():
    plan = single_node("rds").replace(**{"workload.growth": "30%"})
    assert says(str(plan._ask("forecast")), snapshot("a standby in a second zone"))


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("targets", [{"availability": "99.95%"}, {"tolerate": "zone"}])
@pytest.mark.parametrize(
    ("system", "nodes", "zones"),
    [
        *((system, 2, 2) for system in ("postgresql", "mysql", "aurora", "elasticache")),
        *((system, 3, 3) for system in ("mongodb", "redis-sentinel")),
        ("redis", 6, 3),
    ],
)
def test_a_single_node_gets_replicas_in_other_zones(system, nodes, zones, targets):
    plan = single_node(system, targets)
    evaluation = plan.evaluate()
    fixed_plan = plan.replace(**evaluation.recommended.change)
    assert (fixed_plan.design.nodes, fixed_plan.design.zones) == (nodes, zones)
    assert fixed_plan.evaluate().holds
    assert "does not help" not in evaluation._finding
    assert "More shards" not in evaluation._finding


@pytest.mark.parametrize("system", ["postgresql", "elasticache"])
def test_a_pair_in_one_zone_gets_a_second_zone_and_no_more_nodes(system):
    plan = Plan.of(
        system=system,
        workload={"rate": 500},
        cluster={"nodes": 2, "zones": 1, "capacity": 5_000},
        targets={"tolerate": "zone"},
    )
    assert plan.evaluate().recommended.change == {"cluster.zones": 2}


@pytest.mark.slow
@pytest.mark.weekly(unless=["redis-sentinel-3-stated_zones1"])
@pytest.mark.parametrize("stated_zones", [{}, {"zones": 1}])
@pytest.mark.parametrize(("system", "nodes"), [("postgresql", 2), ("redis-sentinel", 3), ("mongodb", 3)])
def test_the_availability_of_a_request_gives_a_single_node_replicas_in_other_zones(system, nodes, stated_zones):
    plan = Plan.of(
        requests={"get": {"rate": 300, "service": "web", "calls": ["db", "db.write"], "availability": "99.9%"}},
        services={"web": {"nodes": 3, "capacity": 1_000, "latency": "10 ms"}},
        stores={"db": {"system": system, "nodes": 1, "capacity": 5_000} | stated_zones},
    )
    option = plan.evaluate().recommended
    store = plan.replace(**option.change).system.parts["db"]
    assert (store.nodes, store.zones) == (nodes, nodes)
    assert f"{nodes} nodes for db" in option.label


def test_the_sla_for_several_zones_is_not_promised_to_a_single_instance():
    notes = " ".join(note_texts(single_node("rds").evaluate()))
    assert says(notes, snapshot("SLA of {} applies only to nodes in several zones"), "99.95%")
    assert "promises" not in notes
    table = Plan.of(system="dynamodb", workload={"rate": 500}, targets={"availability": "99.9%"})
    assert "SLA promises 99.99%" in " ".join(note_texts(table.evaluate()))


def test_optimize_lists_no_standby_in_the_same_zone():
    plan = single_node("postgresql").replace(**{"cluster.price": 1_000})
    optimum = plan.optimize()
    assert optimum.change == {"cluster.zones": 2, "cluster.nodes": 2}
    assert [option.change for option in optimum.options] == [optimum.change]


def test_a_machine_with_smaller_disks_gets_the_nodes_for_the_advised_fill():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 30_000, "peak": 2, "read_fraction": 0.7, "data": "1.2 TB", "object_bytes": "1 kB"},
        cluster={"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"},
        observed={"rate": 60_000, "nodes": 12, "machine": "i4i.2xlarge", "cpu": "30%"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    optimum = plan.optimize()
    assert optimum.design.node.machine.disk < plan.design.node.machine.disk
    assert optimum.design.nodes > plan.design.nodes
    assert optimum.best.model.fullest_disk <= 0.55


def test_optimize_says_when_the_current_design_is_the_best():
    plan = Plan.of(workload={"rate": 1_000}, cluster={"nodes": 3, "capacity": 6_000, "price": 1_000})
    assert "This is the current design." in str(plan.optimize(nodes=[3, 6]))
    assert "This is the current design." not in str(plan.replace(nodes=6).optimize(nodes=[3, 6]))


def test_a_fix_for_full_disks_names_the_advised_fill():
    cluster = {"nodes": 6, "zones": 3, "capacity": 20_000, "disk": "1 TB"}
    plan = Plan.of(system="cassandra", workload={"rate": 1_000, "data": "1.7 TB"}, cluster=cluster)
    assert 'set targets.disk = "55%"' in " ".join(plan.evaluate().options.notes)


def test_a_plan_that_fails_only_at_a_dated_event_says_when_the_change_is_needed():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 5_000},
        cluster={"nodes": 3, "capacity": 20_000},
        events={"sale": {"times": 8, "in": "11 months"}},
    )
    assert says(
        plan.evaluate()._finding, snapshot("Today's load meets all targets, and a change is needed in {} months."), 11
    )


def test_smaller_pools_state_how_many_processes_fit():
    """Sixty pools of 6 stay within 80% of 500 connections, of which clients get 497: enough for 82 such pools."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1_000},
        cluster={"nodes": 2, "capacity": 20_000, "max_connections": 500},
        clients={"processes": 60, "pool": 10},
    )
    option = plan.evaluate().recommended
    assert option.change == {"clients.pool": 6}
    assert option.tradeoffs == ["more than 82 client processes exceed the limit again"]


def test_a_pooler_is_listed_beside_smaller_pools():
    """One connection is busy, so PgBouncer's default pool is ample."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1_000},
        cluster={"nodes": 2, "capacity": 20_000, "max_connections": 500},
        clients={"processes": 60, "pool": 10},
    )
    _, pooler = plan.evaluate().options
    assert (pooler.change, pooler.disruption) == ({"cluster.pooler": {"nodes": 2, "pool": 20}}, "migrate")
    assert plan.replace(**pooler.change).evaluate().holds


@pytest.mark.slow
@pytest.mark.weekly(unless=["120 GB-shard_counts1"])
@pytest.mark.parametrize(("data", "shard_counts"), [("12 GB", {1}), ("120 GB", set())])
def test_a_reindex_into_fewer_shards_keeps_them_within_50_gb(data, shard_counts):
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 1_800, "read_fraction": 0.95, "data": data, "growth": "30%"},
        cluster={"nodes": 6, "zones": 3, "machine": "m6i.2xlarge", "disk": "300 GB"},
        placement={"partitions": 3, "replicas": 2},
        observed={"rate": 1_800, "nodes": 6, "replicas": 2, "machine": "m6i.2xlarge", "cpu": "55%"},
        targets={"utilisation": "75%", "tolerate": "zone"},
    )
    assert {option.change.get("placement.partitions") for option in plan.evaluate().options} - {None} == shard_counts


def test_the_causes_of_downtime_include_refusals_for_other_shards():
    plan = Plan.of(system="redis", workload={"rate": 1_000}, cluster={"nodes": 18, "zones": 3, "capacity": 50_000})
    answer = plan._ask("replicas-and-zones")
    partial_coverage = plan.replace(**{"placement.full_coverage": False})._ask("replicas-and-zones")
    main_cause = answer._analysis.causes.iloc[0]
    remaining_share = partial_coverage.layouts[0].down / answer.layouts[0].down
    assert main_cause["cause"] == "other shards"
    assert main_cause["gone_percent"] == pytest.approx(100 * (1 - remaining_share))
    assert "other shards" not in set(partial_coverage._analysis.causes["cause"])


def test_express_brokers_have_no_volume_to_provision():
    plan = Plan.of(
        system="msk",
        workload={"ingest": "400 MB/s", "retention": "1 day"},
        cluster={"nodes": 3, "zones": 3, "machine": "express.m7g.16xlarge"},
        targets={"utilisation": "60%"},
    )
    evaluation = plan.evaluate()
    assert "provision" not in str(evaluation)
    assert not evaluation.model.costs.get("provisioned volumes")


def uncertain_plan(nodes, factor=1, growth=0):
    rate = {"p5": 30_000 * factor, "p50": 50_000 * factor, "p95": 80_000 * factor}
    return Plan.of(
        system="cassandra",
        workload={"rate": rate, "growth": growth},
        cluster={"nodes": nodes, "zones": 3, "capacity": 15_000},
        targets={"utilisation": "70%", "confidence": "95%"},
    )


@pytest.mark.parametrize(("nodes", "holds_today"), [(12, False), (21, True)])
def test_nodes_for_a_confidence_last_until_the_horizon(nodes, holds_today):
    evaluation = uncertain_plan(nodes, growth="50%").evaluate()
    option = evaluation.recommended
    assert evaluation.holds == holds_today
    assert option.nodes == uncertain_plan(nodes, factor=1.5).evaluate().recommended.nodes > nodes
    later_scenarios = uncertain_plan(option.nodes, factor=1.5).evaluate().scenarios
    assert option.chance == pytest.approx(later_scenarios.kept, abs=0.005)
    assert 0.95 <= option.chance < 1


@pytest.mark.parametrize(("disk", "tries_replicas"), [("500 GB", False), ("2 TB", True)])
def test_replicas_are_not_tried_for_a_shard_that_no_disk_holds(disk, tries_replicas):
    plan = Plan.of(
        system="elasticsearch",
        workload={"rate": 100, "data": "1.2 TB"},
        cluster={"nodes": 4, "capacity": 10_000, "disk": disk},
        placement={"partitions": 2, "replicas": 2},
    )
    evaluation = plan.evaluate()
    assert ("replicas" in evaluation._decision.moves) == tries_replicas
    assert plan.replace(**evaluation.recommended.change).evaluate().holds
    assert tries_replicas or evaluation.recommended.change["cluster.disk"] > 1.2e12 / 2


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(("latency", "pool"), [("1 ms", 32), ("20 ms", 90), ("55 ms", 198), ("75 ms", 225)])
def test_a_pooler_is_sized_for_the_busy_connections_at_the_horizon(latency, pool):
    """In a year, 3,000 calls/s keep 3, 60, 165 or 225 of 500 connections busy. The server has 16 vCPUs."""
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 2_000, "growth": "50%"},
        cluster={"nodes": 2, "machine": "m6i.4xlarge", "max_connections": 500},
        latency={"read": {"law": "exponential", "mean": latency}},
        clients={"processes": 600, "pool": 5},
    )
    assert plan.evaluate().recommended.change == {"cluster.pooler": {"nodes": 2, "pool": pytest.approx(pool, abs=1)}}


def test_a_system_lists_a_pooler_beside_smaller_pools():
    plan = Plan.of(
        requests={"get": {"rate": 200, "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 30, "capacity": 100, "latency": "20 ms", "pool": 40}},
        stores={"db": {"system": "postgresql", "nodes": 2, "capacity": 5_000, "max_connections": 500}},
    )
    changes = [option.change for option in plan.evaluate().options]
    assert changes == [{"services.app.pool": 10}, {"stores.db.pooler": {"nodes": 2, "pool": 20}}]


@pytest.mark.slow
def test_a_pooler_is_also_listed_where_the_store_needs_a_larger_volume():
    store = {"system": "postgresql", "nodes": 2, "machine": "r6i.2xlarge", "disk": "100 GB", "data": "95 GB"}
    plan = Plan.of(
        requests={"get": {"rate": 200, "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 30, "capacity": 100, "latency": "20 ms", "pool": 40, "price": 100}},
        stores={"db": store | {"max_connections": 500}},
    )
    keys = [set(option.change) for option in plan.evaluate().options]
    assert keys[0] == {"stores.db.disk", "services.app.pool"}
    assert {"stores.db.disk", "stores.db.pooler"} in keys


def test_observed_connections_in_a_system_get_one_pooler():
    observed = {"rate": 3_000, "nodes": 2, "connections": 450}
    plan = Plan.of(
        requests={"get": {"rate": 4_000, "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 9, "capacity": 1_000, "latency": "10 ms"}},
        stores={
            "db": {"system": "postgresql", "nodes": 2, "capacity": 20_000, "max_connections": 500, "observed": observed}
        },
    )
    assert plan.evaluate().recommended.label == snapshot("a pooler for db")
