"""Fixes of a store that are the same inside a system as alone."""

import pytest
from plan_variants import as_only_store

from scalemodel.plan import Plan


def behind_a_service(store, request, **targets):
    return Plan.of(
        targets=targets,
        requests={"read": {"service": "api", "calls": ["db"], **request}},
        services={"api": {"nodes": 6, "capacity": 8_000, "latency": "1 ms", "machine": "c7g.xlarge"}},
        stores={"db": store},
    )


@pytest.mark.weekly
def test_a_primary_whose_queue_misses_a_latency_gets_a_larger_machine():
    """The primary is within its limit at 89%, and replicas take none of its reads."""
    store = {"system": "postgresql", "nodes": 3, "machine": "m6i.large", "disk": "100 GB", "data": "2 GB"}
    store |= {"capacity": 4_500, "latency": {"read": "2 ms", "contention": 0}}
    plan = behind_a_service(store, {"rate": 4_000, "p99": "12 ms"}, utilisation="90%")
    evaluation = plan.evaluate()
    assert {check.target.metric.name for check in evaluation._decision.missed} == {"p99"}
    assert evaluation.recommended.label == "m6i.xlarge for db"
    assert plan.replace(**evaluation.recommended.change).evaluate().holds


def test_a_store_gains_a_voter_for_its_majority_instead_of_losing_one():
    store = {"system": "etcd", "zones": {"a": 1, "b": 1, "c": 2}, "capacity": 8_000}
    plan = behind_a_service(store, {"rate": 1_000}, tolerate="zone")
    assert plan.evaluate().recommended.change == {"stores.db.zones": {"a": 2, "b": 1, "c": 2}}


@pytest.mark.parametrize("hottest", [0.0005, 0.002])
def test_only_its_hottest_key_limits_a_table_that_is_split_beyond_the_modelled_partitions(hottest):
    """A partition takes 3,000 reads/s, of which other keys use a quarter. 70% leaves 1,350 reads/s for one key."""
    keys = {"objects": 10**9, "object_bytes": 1_000, "hottest": hottest}
    reads = {"reads": "QUORUM", "writes": "QUORUM"}
    targets = {"utilisation": "70%"}
    quota = {"max_read_units": 10**9}
    alone = Plan.of(
        system="dynamodb", workload={"rate": 10_000, "read_fraction": 1, **keys}, consistency=reads, targets=targets
    ).replace(**quota)
    system = Plan.of(
        requests={"read": {"rate": 10_000, "service": "api", "calls": ["db"]}},
        services={"api": {"nodes": 3, "capacity": 1e9, "latency": 1e-6}},
        stores={"db": {"system": "dynamodb", "consistency": reads, **keys, **quota}},
        targets=targets,
    )
    linear_rate = 0.7 * 3_000 / (hottest + 1 / 1_000)
    max_rate = max(1_350 / hottest, linear_rate)
    assert 10_000 * alone.evaluate()._decision.limit.factor == pytest.approx(max_rate, rel=0.02)
    assert 10_000 * system.evaluate()._decision.limit.factor == pytest.approx(max_rate, rel=0.02)


@pytest.mark.weekly
def test_a_store_gets_its_best_fix_within_the_budget_of_the_system():
    """Four nodes of r7g.4xlarge tie with twelve of today's machine, but only the twelve are within the budget."""
    data = {"objects": 17_000_000, "object_bytes": 4_000, "alpha": 0.5}
    plan = Plan.of(
        system="memorydb",
        workload={"rate": 70_000, "peak": 2.5, "read_fraction": 0.95, **data},
        cluster={"nodes": 4, "zones": 3, "machine": "db.r7g.xlarge"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    best, larger = plan.evaluate().options
    assert (best.label, larger.label) == ("12 nodes", "db.r7g.4xlarge")
    plan = plan.replace(**{"targets.cost": larger.cost - 100})
    assert plan.evaluate().recommended.label == "12 nodes"
    assert as_only_store(plan).evaluate().recommended.change == {"stores.db.nodes": 12}


@pytest.mark.slow
def test_a_store_loses_a_tie_that_exceeds_the_budget_of_the_system():
    """Twice the nodes also need twice the volumes, so they cost a little more than double machines."""
    hardware = {"nodes": 3, "machine": "m6i.4xlarge"}
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 12_000, "read_fraction": 0.8},
        cluster=hardware | {"zones": 3, "disk": "300 GB"},
        observed=hardware | {"rate": 6_000, "cpu": "55%"},
        targets={"utilisation": "70%"},
    )
    best = plan.evaluate().recommended
    assert best.label == "6 nodes"
    plan = plan.replace(**{"targets.cost": best.cost - 100})
    assert plan.evaluate().recommended.label == "m6i.8xlarge"
    assert as_only_store(plan).evaluate().recommended.change == {"stores.db.machine": "m6i.8xlarge"}


@pytest.mark.weekly
def test_a_budget_takes_the_margin_of_a_volume_in_a_system_too():
    """Each of three brokers holds 586 GB, which needs 732 GB at a fill of 80%. With a margin, that would be 900 GB."""
    plan = Plan.of(
        system="msk",
        workload={"rate": 11_300, "peak": 2.5, "object_bytes": 300, "retention": "2 days", "groups": 3},
        cluster={"nodes": 6, "zones": 3, "machine": "kafka.m5.large", "disk": "300 GB"},
        targets={"utilisation": "70%", "tolerate": "zone", "cost": 14_000},
    )
    assert plan.evaluate().recommended.change["cluster.disk"] == 800e9
    assert as_only_store(plan).evaluate().recommended.change["stores.db.disk"] == 800e9
