"""SQL standbys are not capacity, and the failures survived respect what else a store needs."""

import pytest
from inline_snapshot import snapshot
from replicated_plans import LEDGER, PAYMENTS, plan_from
from wording import says

from scalemodel.plan import Plan
from scalemodel.plan.review.code_review import drift_problems

MANAGED = [
    f"{product} for {engine}" for product in ("Cloud SQL", "Azure Database") for engine in ("PostgreSQL", "MySQL")
]
SLOW_COMMITS = {"latency.write": {"p50": "3 ms", "p99": "8 ms"}, "write_p99": "10 ms"}


def servers(system, nodes, **values):
    return Plan.of(
        system=system,
        workload={"rate": 5_000, "read_fraction": 0.9},
        cluster={"nodes": nodes, "zones": nodes, "capacity": 5_000, "price": 4_000},
        targets={"utilisation": "70%", "tolerate": "zone"},
    ).replace(**values)


def guarantees(plan):
    return plan.compare().to_dict()["options"][0]["stores"][0]


@pytest.mark.slow
def test_no_standby_is_added_for_a_write_latency():
    evaluation = plan_from(LEDGER, **SLOW_COMMITS).evaluate()
    assert evaluation.recommended is None
    assert says(evaluation.verdict, snapshot("a commit waits for a standby"))
    assert "observed.write_p99" in evaluation.verdict


@pytest.mark.slow
def test_read_replicas_are_still_added_beside_a_write_latency_that_is_met():
    plan = servers("postgresql", 3, rate=7_000, reads_from="any", **{"consistency.writes": "sync"})
    assert plan.replace(write_p99="100 ms").evaluate().recommended.nodes == plan.evaluate().recommended.nodes == 5


def test_the_region_that_takes_over_gets_the_standby():
    regions = {"cluster.regions": {"eu-west-1": 3, "eu-central-1": 1}}
    option = plan_from(LEDGER, tolerate="region", **regions).evaluate().recommended
    assert option.change == {"cluster.regions": {"eu-west-1": 3, "eu-central-1": 2}}
    assert not option.tradeoffs


@pytest.mark.parametrize("system", MANAGED)
def test_a_managed_standby_is_synchronous_and_serves_no_reads(system):
    plan = servers(system, 3, reads_from="any")
    assert max(check.value for check in plan.evaluate()._decision.missed) == pytest.approx(1.0)
    store = guarantees(plan)
    assert (store["write_copies"], store["node_failures_survived"]) == (2, 1)
    assert servers(system, 2, rate=1_000, **{"consistency.writes": "sync"}).evaluate().holds


@pytest.mark.parametrize(("word", "holds", "min_copies"), [("semisync", True, 1), ("sync", False, 2)])
def test_only_a_semi_synchronous_pair_continues_without_its_standby(word, holds, min_copies):
    plan = servers("mysql", 2, rate=1_000, **{"consistency.writes": word})
    assert (plan.evaluate().holds, guarantees(plan)["min_write_copies"]) == (holds, min_copies)
    assert ("the primary commits alone" in plan.consistency().decision) == holds


@pytest.mark.parametrize(
    ("setting", "word", "holds"),
    [
        ("postgresql: { synchronous: { number: 1, dataDurability: preferred } }", "IN_SYNC", True),
        ("minSyncReplicas: 1", "semisync", True),
        ("postgresql: { synchronous: { number: 1, dataDurability: required } }", "sync", False),
        ("postgresql: { synchronous: { number: 1 } }", "sync", False),
    ],
)
def test_cloudnative_pg_waits_for_a_standby_only_if_durability_is_required(tmp_path, setting, word, holds):
    path = tmp_path / "orders.yaml"
    header = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: { name: orders }\n"
    path.write_text(f"{header}spec: {{ instances: 2, {setting} }}", encoding="utf-8")
    tables = {
        "workload": {"rate": 1_000, "read_fraction": 0.8},
        "cluster": {"from": {"file": str(path)}, "zones": 2, "capacity": 5_000},
        "targets": {"tolerate": "node"},
    }
    assert Plan.of(**tables).evaluate().holds == holds
    assert not list(drift_problems(Plan.of(**tables, consistency={"writes": word})))
    assert list(drift_problems(Plan.of(**tables, consistency={"writes": "async"})))


@pytest.mark.slow
@pytest.mark.weekly(unless=["mysql-3-1"])
@pytest.mark.parametrize(("zones", "survived"), [(3, 1), (5, 2)])
@pytest.mark.parametrize("system", ["kafka", "postgresql", "mysql"])
def test_the_zones_survived_are_those_of_a_coordinator_in_each_zone(system, zones, survived):
    plan = (
        plan_from(PAYMENTS, min_in_sync=1, zones=zones, replicas=zones) if system == "kafka" else servers(system, zones)
    )
    stated = plan.replace(**{"placement.coordinator": {"members": zones, "zones": zones}})
    assert guarantees(plan)["zone_failures_survived"] == guarantees(stated)["zone_failures_survived"] == survived


@pytest.mark.parametrize(
    ("zones", "tolerate", "holds"),
    [(3, "2 zones", False), (4, "2 zones", False), (5, "2 zones", True), (3, "2 nodes", True), (2, "zone", True)],
)
@pytest.mark.parametrize("system", ["postgresql", "mysql"])
def test_a_coordinator_is_assumed_in_the_zones_of_the_plan(system, zones, tolerate, holds):
    plan = servers(system, zones, rate=1_000, tolerate=tolerate)
    evaluation = plan.evaluate()
    assert evaluation.holds == holds
    assert plan.replace(**evaluation.recommended.change).evaluate().holds
    assert plan.replace(**{"placement.coordinator": {"members": 5, "zones": 5}}).evaluate().holds


@pytest.mark.parametrize("system", ["postgresql", "mysql"])
def test_a_read_replica_is_added_for_commits_that_wait_behind_reads(system):
    plan = Plan.of(
        system=system,
        workload={"rate": 21_000, "read_fraction": 0.95},
        cluster={"nodes": 3, "capacity": 10_000},
        placement={"reads_from": "any"},
        consistency={"writes": 2},
        latency={"read": {"p50": "1 ms", "p99": "5 ms"}, "write": {"p50": "2 ms", "p99": "10 ms"}},
        targets={"write_p99": "25 ms"},
    )
    assert plan.evaluate().recommended.change == {"cluster.nodes": 4}
