"""A plan has one recommendation, one horizon and one price, and the sentences about it follow from its checks."""

import pandas as pd
import pytest
from inline_snapshot import snapshot
from wording import says, starts_with

from scalemodel.plan import Plan

pytestmark = pytest.mark.slow

ZONE = {"utilisation": "70%", "tolerate": "zone"}

RDS = Plan.of(
    system="rds",
    workload={"rate": 4_000, "peak": 2, "read_fraction": 0.9, "growth": "30%"},
    cluster={"nodes": 2, "zones": 2, "machine": "db.r5.2xlarge", "disk": "1 TB", "iops": 12_000},
    observed={"rate": 8_000, "nodes": 2, "machine": "db.r5.2xlarge", "cpu": "75%", "iops": 2_000, "disk": "700 GB"},
    targets=ZONE,
)

SENTINEL = Plan.of(
    system="redis-sentinel",
    workload={"rate": 5_000, "peak": 2, "read_fraction": 0.8, "growth": "40%"},
    cluster={"nodes": 3, "zones": 3, "machine": "r6g.xlarge"},
    observed={"rate": 10_000, "nodes": 3, "machine": "r6g.xlarge", "cpu": "12%", "disk": "21.3 GB"},
    targets=ZONE,
)

READERS = Plan.of(
    system="mysql",
    workload={"rate": 5_900, "peak": 1.9, "read_fraction": 0.85, "growth": "32%"},
    cluster={"nodes": 3, "zones": 3, "machine": "r6i.4xlarge", "disk": "2 TB", "iops": 6_000, "max_connections": 1_500},
    placement={"reads_from": "replicas"},
    observed={
        "rate": 10_800,
        "nodes": 3,
        "machine": "r6i.4xlarge",
        "cpu": "48%",
        "iops": 2_900,
        "disk": "1.4 TB",
        "connections": 610,
    },
    targets=ZONE | {"disk": "85%"},
)

MSK = Plan.of(
    system="msk",
    workload={
        "ingest": "24 MB/s",
        "peak": 1.9,
        "retention": "3 days",
        "groups": 3,
        "object_bytes": "1.2 kB",
        "growth": "50%",
        "as_of": "2026-12-20",
    },
    cluster={"nodes": 6, "zones": 3, "machine": "kafka.m5.2xlarge", "disk": "5 TB"},
    observed={"rate": 38_000, "nodes": 6, "machine": "kafka.m5.2xlarge", "cpu": "28%"},
    targets={"utilisation": "60%", "tolerate": "zone", "lead_time": "1 month"},
)

POSTGRESQL = Plan.of(
    system="postgresql",
    workload={"rate": 6_000, "peak": 2, "read_fraction": 0.8, "growth": "40%"},
    cluster={"nodes": 3, "zones": 3, "machine": "r6g.2xlarge", "disk": "2 TB", "iops": 9_000},
    observed={"rate": 12_000, "nodes": 3, "machine": "r6g.2xlarge", "cpu": "45%", "iops": 3_000, "disk": "900 GB"},
    targets=ZONE,
)


def one_line(answer):
    return " ".join(str(answer).split())


# ---- the rule


@pytest.mark.weekly
def test_a_cheaper_migration_is_listed_but_not_recommended():
    workload = {"ingest": "18 MB/s", "peak": 2, "retention": "5 days", "object_bytes": "1 kB", "groups": 2}
    cluster = {"nodes": 6, "zones": 3, "machine": "m5.2xlarge", "disk": "5.3 TB"}
    evaluation = Plan.of(
        system="kafka", workload=workload | {"growth": "50%"}, cluster=cluster, targets=ZONE
    ).evaluate()
    assert evaluation.recommended.change == {"cluster.disk": 8.1e12}
    assert min(evaluation.options, key=lambda option: option.cost).disruption == "migrate"
    assert "under half" not in one_line(evaluation)


@pytest.mark.weekly
def test_price_alone_adds_no_other_architecture_to_a_redesign():
    plan = Plan.of(
        system="redis-sentinel",
        workload={"rate": 40_000, "peak": 1.5, "read_fraction": 0.8, "growth": "45%"},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.xlarge"},
        observed={"rate": 60_000, "nodes": 3, "machine": "r6i.xlarge", "cpu": "60%", "disk": "9 GB"},
        targets=ZONE,
    )
    assert plan.evaluate().recommended.label == snapshot("reads from all replicas")
    assert plan.optimize().change["cluster.machine"] == "r6g.xlarge"


def test_price_alone_adds_no_other_family_to_more_nodes():
    plan = Plan.of(
        system="rds postgresql",
        workload={"rate": 36_000, "read_fraction": 0.9},
        cluster={"nodes": 2, "machine": "db.m5.2xlarge"},
        placement={"reads_from": "any"},
        observed={"rate": 36_000, "nodes": 2, "machine": "db.m5.2xlarge", "cpu": "80%"},
        targets={"utilisation": "70%"},
    )
    assert plan.evaluate().recommended.label == "3 nodes"
    assert plan.optimize().cost < plan.evaluate().recommended.cost


def test_a_newer_class_of_a_managed_product_is_a_resize():
    option = RDS.evaluate().recommended
    assert (option.change["cluster.machine"], option.disruption) == ("db.r7i.4xlarge", "resize")


def test_a_machine_is_not_replaced_only_because_a_newer_one_exists():
    assert RDS.replace(rate=2_000).evaluate().recommended.change["cluster.disk"] == 1.2e12
    assert "cluster.machine" not in RDS.replace(rate=2_000).evaluate().recommended.change


def test_a_sized_comparison_keeps_the_classes_that_it_compares():
    machines = ["db.r5.4xlarge", "db.r5.8xlarge"]
    assert [option.plan.design.machine for option in RDS.compare(machine=machines, sized=True).options] == machines


@pytest.mark.weekly
def test_more_shards_of_sql_servers_are_a_migration():
    plan = Plan.of(
        system="sharded-sql",
        workload={"rate": 30_000, "peak": 2, "read_fraction": 0.8, "growth": "30%"},
        cluster={"nodes": 12, "zones": 3, "machine": "m6i.4xlarge", "disk": "1 TB", "iops": 8_000},
        observed={"rate": 60_000, "nodes": 12, "machine": "m6i.4xlarge", "cpu": "60%", "iops": 2_500, "disk": "400 GB"},
        targets=ZONE,
    )
    options = {option.label: option for option in plan.evaluate().options}
    assert options["m6i.8xlarge"].recommended
    assert options["15 nodes"].disruption == "migrate"
    assert options["15 nodes"].tradeoffs == ["rows must be moved between the shards"]
    assert [option.holds for option in plan.compare(machine=["m6i.2xlarge"], sized=True).options] == [True]


# ---- one horizon and one price


@pytest.mark.weekly(unless=["2026-12-27"])
@pytest.mark.parametrize("as_of", [None, "2026-12-27"])
def test_a_change_in_the_last_days_of_the_horizon_has_a_step(as_of):
    plan = SENTINEL.replace(**{"workload.as_of": as_of})
    forecast = plan.forecast()
    assert list(forecast.steps["label"]) == [plan.evaluate().recommended.label] == ["r6g.2xlarge"]
    assert list(forecast.steps["months"]) == [12]
    assert len(forecast.to_frame()) == 12
    assert forecast.plot() is not None


@pytest.mark.weekly
def test_a_search_prices_every_design_for_the_load_that_it_names():
    optimum = MSK.optimize()
    text = one_line(optimum)
    assert says(text, snapshot("Costs are for the load in {} months."), 12)
    assert text.count("$150,000") == 2
    assert "$130,000" not in text
    assert optimum.recommended.cost == MSK.evaluate().recommended.cost


@pytest.mark.weekly
def test_an_evaluation_has_the_prices_of_today():
    """Its dated step has the cost at that time, which includes the traffic of the grown load."""
    evaluation = MSK.evaluate()
    assert evaluation.recommended.cost == pytest.approx(131_000, abs=500)
    text = one_line(evaluation)
    assert "current $121,000 August 2027 by 2027-07-01 6.5 TB volumes +$10,800 $145,000" in text


# ---- one search for resizes


@pytest.mark.weekly
def test_readers_and_a_larger_volume_are_found_together():
    option = READERS.evaluate().recommended
    assert (option.change["cluster.nodes"], option.change["cluster.disk"], option.disruption) == (5, 2.4e12, "resize")
    assert READERS.compare(zones=[3], sized=True).options[0].lasts_horizon


@pytest.mark.parametrize(
    ("cluster", "observed", "change"),
    [
        ({"disk": "1 TB"}, {"cpu": "20%", "disk": "700 GB"}, {"cluster.disk": 1.2e12}),
        ({"vcpu": 2}, {"cpu": "55%", "vcpu": 2}, {"cluster.vcpu": 4}),
        (
            {"vcpu": 2, "disk": "1 TB"},
            {"cpu": "55%", "vcpu": 2, "disk": "700 GB"},
            {"cluster.vcpu": 4, "cluster.disk": 1.2e12},
        ),
    ],
)
def test_a_node_without_a_machine_can_be_enlarged(cluster, observed, change):
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 3_000, "peak": 1.33, "growth": "40%"},
        cluster={"nodes": 1} | cluster,
        observed={"rate": 4_000, "nodes": 1} | observed,
        targets={"utilisation": "70%"},
    )
    assert plan.evaluate().recommended.change == change
    assert plan.forecast().steps["change"].iloc[-1] == change


@pytest.mark.weekly
def test_sensitivity_names_the_resize_where_nodes_are_not_enough():
    text = one_line(POSTGRESQL.sensitivity())
    assert f"If it is 7.5k, the plan needs {POSTGRESQL.replace(rate=7_500).evaluate().recommended.label}." in text
    assert "infeasible" not in text


def test_optimize_lists_a_smaller_size_of_an_oversized_machine():
    optimum = Plan.of(
        system="rds postgresql",
        workload={"rate": 5_000, "read_fraction": 0.8, "data": "200 GB"},
        cluster={"nodes": 2, "zones": 2, "machine": "db.r5.4xlarge"},
        observed={"rate": 5_000, "nodes": 2, "machine": "db.r5.4xlarge", "cpu": "8%", "iops": 1_500},
        targets={"utilisation": "60%"},
    ).optimize()
    assert optimum.cost <= optimum.recommended.cost < optimum.current.cost / 2
    assert optimum.recommended.disruption == "resize"
    assert "already the best" not in one_line(optimum)
    assert "the best of those compared" not in one_line(optimum)
    assert "Change: cluster.machine" in one_line(optimum)


def test_the_cache_size_of_a_replica_set_in_two_regions_has_an_answer():
    round_trips = [{"between": ["north", "south"], "seconds": "30 ms"}]
    plan = Plan.of(
        system="mongodb",
        workload={"rate": 3_400, "read_fraction": 0.55, "objects": 80_000_000, "object_bytes": "1 kB", "alpha": 0.85},
        cluster={"regions": {"north": 3, "south": 3}, "capacity": 2_500, "round_trips": round_trips},
    )
    assert plan.cache_size()._analysis.best.nodes == 12


# ---- sentences


def test_nodes_that_meet_the_failed_check_are_not_said_to_be_useless():
    evaluation = READERS.replace(**{"targets.tolerate": "node"}).evaluate()
    assert evaluation.recommended.nodes == 4
    assert "nodes" not in evaluation._finding


def test_nodes_that_meet_only_a_smaller_miss_do_not_help():
    workload = {"rate": 20_000, "read_fraction": 0, "objects": 10**7, "hottest": "10%"}
    cluster = {"nodes": 6, "capacity": 10_000}
    plan = Plan.of(
        system="cassandra", workload=workload, cluster=cluster, targets={"utilisation": "70%"}, events={"Sale": 5}
    )
    assert says(plan.evaluate()._finding, snapshot("Adding nodes does not help: on Sale, the hottest key"))


def test_a_busy_primary_points_to_its_replicas():
    assert says(
        RDS.evaluate()._finding, snapshot("the primary handles every read and write (see placement.reads_from)")
    )


def test_the_headroom_names_the_data_in_the_measure_of_the_plan():
    evaluation = SENTINEL.evaluate()
    assert evaluation.headroom == pytest.approx(0.7 / 0.12 - 1)
    assert says(evaluation._finding, snapshot("but the data can grow by only {}"), "38%")
    assert says(evaluation._finding, snapshot("At {} GB on the fullest node"), "29.5")
    assert "the data can grow" not in POSTGRESQL.evaluate()._finding


def test_stated_data_runs_out_as_one_copy():
    workload = {"rate": 100, "data": "600 GB", "growth": "40%"}
    plan = Plan.of(
        system="postgresql", workload=workload, cluster={"nodes": 3, "machine": "r6g.xlarge", "disk": "1 TB"}
    )
    evaluation = plan.evaluate()
    assert f"At {600 * 0.9 / evaluation.model.fullest_disk:.0f} GB of data" in evaluation._finding


@pytest.mark.parametrize(
    ("limit", "tradeoff"), [("70%", "requests fail with one zone down"), ("50%", "targets are missed with one")]
)
def test_advice_to_shrink_names_the_failure_that_it_gives_up(limit, tradeoff):
    cluster = {"nodes": 18, "zones": 3, "capacity": 10_000}
    plan = Plan.of(system="cassandra", workload={"rate": 20_000}, cluster=cluster, targets={"utilisation": limit})
    _, smaller_size = plan.evaluate().options
    assert any(clause.startswith(tradeoff) for clause in smaller_size.tradeoffs)


def test_an_imbalance_of_few_equal_keys_is_chance():
    answer = Plan.of(
        system="sharded-sql",
        workload={"rate": 10_000, "objects": 1_024, "alpha": 0},
        cluster={"nodes": 32, "capacity": 10_000},
        placement={"scheme": "maglev", "replicas": 1},
    ).load_balance()
    assert starts_with(answer.decision, snapshot("The imbalance comes from chance"))
    assert answer.busiest_utilisation_if_keys_were_alike == answer.busiest_utilisation


def test_an_option_without_a_size_shows_the_figures_for_its_load():
    plan = Plan.of(
        system="cassandra", workload={"rate": 9_000}, cluster={"nodes": 6, "zones": 3, "capacity": 9_000}, targets=ZONE
    )
    comparison = plan.compare(replicas=[2, 3], sized=True)
    cells = comparison.in_words.set_index("option")["replicas 2"]
    assert list(cells[["verdict", "headroom", "availability"]]) == ["fail", "–", "98.98%"]  # 0.9949²
    record = comparison.options[0]._record
    assert [*record.sizing_notes, *record.evaluation._caveats.doubts, *record.model_notes] == []


@pytest.mark.parametrize("p99", [0.0401, 0.041, 0.048, 0.08])
def test_a_narrow_latency_is_as_stated(p99):
    evaluation = Plan.of(
        system="postgresql",
        workload={"rate": 1_500, "read_fraction": 1},
        cluster={"nodes": 1, "capacity": 20_000},
        latency={"read": {"p50": 0.04, "p99": p99}, "contention": 0},
    ).evaluate()
    assert pd.DataFrame(evaluation._situations())["read_p99"].iloc[0] == pytest.approx(p99, rel=0.005)


def test_writes_on_the_primary_alone_are_not_called_safe():
    assert says(POSTGRESQL.consistency().decision, snapshot("acknowledged by the primary alone"))


def test_crowded_primaries_with_even_slots_need_a_failover(tmp_path):
    slots = ["0-5460", "5461-10922", "10923-16383"]
    lines = [f"{i:040x} 10.0.0.{i}:6379@16379 master - 0 1 {i} connected {span}" for i, span in enumerate(slots, 1)]
    lines += [f"{i + 3:040x} 10.0.0.{i + 3}:6379@16379 slave {i:040x} 0 1 {i} connected" for i in (1, 2, 3)]
    (tmp_path / "nodes.txt").write_text("\n".join(lines), encoding="utf-8")
    rows = "".join(f"10.0.0.{i},{zone}\n" for i, zone in enumerate("aacbcb", 1))
    (tmp_path / "zones.csv").write_text(f"node,zone\n{rows}", encoding="utf-8")
    cluster = {"from": [str(tmp_path / "nodes.txt"), str(tmp_path / "zones.csv")], "capacity": 75_000}
    evaluation = Plan.of(system="redis", workload={"rate": 1_000}, cluster=cluster, targets=ZONE).evaluate()
    assert evaluation._advice_sentences.startswith(
        "Fix: fail over the primary 10.0.0.1:6379 to its replica 10.0.0.4:6379 in b"
    )
    assert "failover" in evaluation.recommended.label
