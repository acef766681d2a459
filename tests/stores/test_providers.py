"""What a provider reserves, sustains and does in a failover, against its own documentation."""

import math

import pytest
from click.testing import CliRunner
from verdicts import note_texts

from scalemodel.cli import main
from scalemodel.plan import Plan
from scalemodel.plan.search.comparison.guarantees import region_failure
from scalemodel.units import GiB


def elasticache(data: str, **tables) -> Plan:
    return Plan.of(
        system="elasticache valkey",
        workload={"rate": 2_000, "read_fraction": 0.7, "data": data},
        cluster={"nodes": 2, "zones": 2, "machine": "cache.r7g.xlarge"},
        **tables,
    )


@pytest.mark.parametrize("targets", [{}, {"disk": "90%"}, {"disk": "100%"}])
def test_no_target_lifts_the_reserve_of_elasticache(targets):
    evaluation = elasticache("22.5 GB", targets=targets).evaluate()
    assert not evaluation.holds
    assert evaluation.model.fullest_disk == pytest.approx(22.5e9 / (0.75 * 26.32 * GiB), rel=0.01)


def test_the_reserve_counts_once():
    evaluation = elasticache("21 GB").evaluate()
    assert evaluation.holds
    assert evaluation.model.fullest_disk == pytest.approx(0.99, abs=0.01)
    assert not any("vendor advises" in note for note in note_texts(evaluation))


def test_max_fill_states_another_reserve():
    evaluation = elasticache("22.5 GB", placement={"max_fill": "90%"}).evaluate()
    assert evaluation.holds
    assert evaluation.model.fullest_disk == pytest.approx(22.5e9 / (0.9 * 26.32 * GiB), rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(("data", "holds"), [("21 GB", True), ("22.5 GB", False)])
def test_a_store_of_a_system_has_the_same_reserve(data, holds):
    plan = Plan.of(
        requests={"get": {"rate": 300, "service": "web", "calls": ["db"]}},
        services={"web": {"nodes": 3, "capacity": 1_000, "latency": "10 ms"}},
        stores={"db": {"system": "elasticache", "nodes": 2, "machine": "cache.r7g.xlarge", "data": data}},
    )
    assert plan.evaluate().holds == holds


@pytest.mark.slow
def test_the_options_for_a_full_node_leave_the_reserve():
    plan = elasticache("45 GB")
    changes = [option.change for option in (*plan.evaluate().options, *plan.optimize().options)]
    assert changes
    for change in changes:
        assert plan.replace(**change).evaluate().model.fullest_disk <= 1


@pytest.mark.parametrize(("system", "seconds"), [("Memorystore for Redis", 30), ("Azure Cache for Redis", 15)])
def test_a_managed_pair_fails_over_without_a_vote(system, seconds):
    plan = Plan.of(
        system=system,
        workload={"rate": 5_000, "read_fraction": 0.9, "data": "1 GB"},
        cluster={"nodes": 2, "zones": 2, "vcpu": 2, "memory": "5 GB"},
        targets={"tolerate": "node"},
    )
    assert plan.evaluate().holds
    assert plan.design.takeover == seconds
    assert not plan.replace(system="redis").evaluate().holds
    in_two_regions = plan.replace(nodes=4, **{"cluster.regions": ["us-east-1", "us-west-2"]})
    assert region_failure(in_two_regions.design).recovery == math.inf


@pytest.mark.parametrize(("nodes", "holds"), [(3, False), (6, True)])
def test_express_brokers_have_their_sustained_rates(nodes, holds):
    """The example of AWS's sizing guide needs 6 brokers."""
    evaluation = Plan.of(
        system="msk",
        workload={"ingest": "100 MiB/s", "groups": 5, "retention": "1 day"},
        cluster={"nodes": nodes, "zones": 3, "machine": "express.m7g.2xlarge"},
    ).evaluate()
    assert evaluation.holds == holds
    assert evaluation.model.quota_use == pytest.approx(500 * 2**20 / nodes / 125e6)


@pytest.mark.slow
@pytest.mark.parametrize("table", ["stores", "queues"])
def test_express_brokers_in_a_system_have_their_sustained_rates(table):
    brokers = {"system": "msk", "nodes": 3, "zones": 3, "machine": "express.m7g.2xlarge", "retention": "1 day"}
    service = {"nodes": 9, "capacity": 1e9, "latency": "1 us", "price": 1}
    if table == "stores":
        brokers["ingest"] = "100 MB/s"
        calls = {"publish": (100_000, "log.write"), "consume": (500_000, "log")}
    else:
        brokers |= {"message": "1 kB", "groups": 5, "partitions": 60, "consumer": "worker"}
        calls = {"publish": (100_000, "log")}
    evaluation = Plan.of(
        requests={name: {"rate": rate, "service": "app", "calls": [call]} for name, (rate, call) in calls.items()},
        services={"app": service} | ({"worker": service} if table == "queues" else {}),
        **{table: {"log": brokers}},
    ).evaluate()
    assert not evaluation.holds
    assert evaluation.recommended.change == {f"{table}.log.nodes": 6}  # a tie keeps today's machine
    (larger,) = (row for row in evaluation.options if row.change == {f"{table}.log.machine": "express.m7g.4xlarge"})
    assert [evaluation.recommended.headroom, larger.headroom] == pytest.approx([3 * 249.8 / 500 - 1] * 2, abs=0.01)


@pytest.mark.slow
def test_a_stated_quota_of_a_table_in_a_system_is_judged_under_its_load():
    def holds(write_rate):
        return (
            Plan.of(
                requests={"save": {"rate": write_rate, "service": "app", "calls": ["db.write"]}},
                services={"app": {"nodes": 9, "capacity": 1e9, "latency": "1 us"}},
                stores={"db": {"system": "dynamodb", "objects": 1e8, "object_bytes": 1_000, "max_write_units": 5_000}},
            )
            .evaluate()
            .holds
        )

    assert holds(4_500)
    assert not holds(5_500)


@pytest.mark.slow
def test_a_target_above_the_sla_still_has_options():
    plan = Plan.of(
        system="msk",
        workload={"ingest": "1 MB/s", "retention": "1 day"},
        cluster={"nodes": 3, "zones": 1, "machine": "kafka.m7g.large"},
        targets={"availability": "99.99%"},
    )
    evaluation = plan.evaluate()
    assert not evaluation.holds
    fixed = plan.replace(**evaluation.recommended.change).evaluate()
    assert fixed.holds
    assert any("SLA promises 99.9%, which is below the target" in note for note in note_texts(fixed))


@pytest.mark.parametrize("system", ["Memorystore for Redis", "Azure Cache for Redis"])
def test_a_manual_recovery_from_a_lost_region_is_downtime(system):
    plan = Plan.of(
        system=system,
        workload={"rate": 5_000, "read_fraction": 0.9, "data": "1 GB"},
        cluster={"nodes": 4, "zones": 2, "vcpu": 2, "memory": "5 GB", "regions": ["us-east-1", "us-west-2"]},
        placement={"replicas": 4},
        risks={"down": {"node": "0.01%", "region": "0.5%"}},
        targets={"tolerate": "node"},
    )
    evaluation = plan.evaluate()
    assert evaluation.holds
    assert evaluation.availability == pytest.approx(0.995, abs=1e-4)
    assert not any("no specific rules" in note for note in note_texts(evaluation))
    assert not plan.replace(tolerate="region").evaluate().holds


def test_the_hint_for_an_observed_percentage_leaves_out_the_reserve():
    observed = {"nodes": 2, "machine": "cache.r7g.xlarge", "rate": 2_000, "cpu": "20%", "disk": "90%"}
    with pytest.raises(ValueError, match=r'disk = "17\.\d GiB" for 90%'):
        elasticache("1 GB", observed=observed)


ONE_STORE = 'system = "elasticache"\nworkload = { rate = 300, read_fraction = 0.7, data = "9 GB" }\n[cluster]\n'
IN_A_SYSTEM = """requests.get = { rate = 300, service = "web", calls = ["db"] }
services.web = { nodes = 3, capacity = 1_000, latency = "10 ms" }
[stores.db]
system = "elasticache"
data = "9 GB"
"""


@pytest.mark.slow
@pytest.mark.parametrize(("head", "table"), [(ONE_STORE, "placement"), (IN_A_SYSTEM, "stores.db.placement")])
def test_a_smaller_reserve_is_a_weakened_target(tmp_path, head, table):
    old, new = tmp_path / "old.toml", tmp_path / "new.toml"
    old.write_text(f'{head}nodes = 2\nmachine = "cache.r7g.xlarge"\n', encoding="utf-8")
    new.write_text(f'{old.read_text(encoding="utf-8")}[{table}]\nmax_fill = "100%"\n', encoding="utf-8")
    result = CliRunner().invoke(main, ["check", str(new), "--base", str(old)])
    assert result.exit_code == 1
    assert "from 75% to 100%" in result.output
    assert CliRunner().invoke(main, ["check", str(old), "--base", str(new)]).exit_code == 0


@pytest.mark.slow
@pytest.mark.parametrize(("system", "machine"), [("elasticache", "cache.r6g.large"), ("rds", "db.r6g.large")])
def test_a_region_that_an_operator_must_replace_is_downtime(system, machine):
    plan = Plan.of(
        system=system,
        workload={"rate": 1_000, "read_fraction": 0.9, "data": "1 GB"},
        cluster={"nodes": 4, "zones": 2, "machine": machine, "regions": ["us-east-1", "us-west-2"]},
        placement={"replicas": 4},
        risks={"down": {"node": "0.01%", "region": "0.5%"}},
    )
    assert region_failure(plan.design).recovery == math.inf
    assert plan.evaluate().availability == pytest.approx(0.995, abs=2e-4)


@pytest.mark.parametrize(("system", "after_failover"), [("aurora", 0.5), ("documentdb", 0.5), ("memorydb", 0.3)])
def test_the_survivor_of_an_observed_pair_on_one_volume_takes_the_reads_and_the_writes(system, after_failover):
    """The writer's 600 writes/s are the observed 30%. A replica of MemoryDB executes these and the reads already."""
    plan = Plan.of(
        system=system,
        workload={"rate": 1_000, "read_fraction": 0.4},
        cluster={"nodes": 2, "zones": 2},
        placement={"reads_from": "replicas"},
        observed={"rate": 1_000, "nodes": 2, "cpu": "30%"},
    )
    model = plan.evaluate().model
    assert model.under(1_000).utilisation.median == pytest.approx(0.3)
    assert model.under(1_000, "node").utilisation.median == pytest.approx(after_failover)
