"""Running systems with invented readings: commands agree, list the usual fix, and accept what is ordinary."""

import math
import tomllib

import pytest
from inline_snapshot import snapshot
from order_invariants import words
from paths import ROOT, TEST_PLANS
from wording import says

from scalemodel.plan import Plan, read_plan

pytestmark = pytest.mark.slow


def case(name):
    return read_plan(TEST_PLANS / "running_systems" / f"{name}.toml")


def test_a_year_on_demand_is_budgeted_on_demand():
    forecast = case("rds-on-demand").forecast()
    assert forecast.cost == pytest.approx(13_900, rel=0.005)
    assert forecast.cost_reserved < forecast.cost_on_demand
    assert "with the reservation" not in words(case("rds-on-demand").forecast(on_demand=2))


@pytest.mark.weekly
def test_a_machine_for_an_event_is_paid_for_one_month_on_demand():
    plan = case("postgresql-sale")
    extra_cost = 3 * plan.design.node.machine.on_demand / 12  # three machines are doubled
    forecast = plan.forecast()
    assert forecast.cost == pytest.approx(plan.evaluate().cost + extra_cost, rel=0.002)


def test_nodes_for_an_event_are_not_reserved():
    forecast = Plan.of(
        workload={"rate": 1000, "read_fraction": 0, "growth": "1%"},
        cluster={"nodes": 3, "zones": 3, "capacity": 2000, "price": 1200},
        events={"Sale": {"times": 3, "in": "2 months"}},
    ).forecast(on_demand=2)
    assert list(forecast.steps.nodes) == [6]
    assert list(forecast.parts["steps"].to_frame()["total nodes"]) == ["3", "6", "3"]
    assert sorted(forecast.to_frame()["nodes"]) == [3] * 11 + [6]
    capacity = next(line for line in forecast.plot().lines if line.get_label() == "capacity").get_ydata()
    assert capacity[-1] == pytest.approx(capacity[0])
    assert (forecast.reserved_nodes, forecast.cost) == (3, pytest.approx(3 * 1200 + 3 * 2 * 100))


@pytest.mark.weekly
def test_a_forecast_shows_each_component_and_warning():
    assert "9 nodes for db" in words(case("system-hidden-step").forecast())
    assert says(words(case("cassandra-filling").forecast()), snapshot("the vendor advises at most {}"), "55%")


def test_evaluate_lists_the_smaller_size_of_optimize():
    plan = case("elasticache-oversized")
    optimum = plan.optimize()
    unchanged, smaller, *_ = plan.evaluate().options
    assert (unchanged.change, smaller.change) == ({}, optimum.recommended.change)
    assert optimum.cost <= smaller.cost == pytest.approx(3440, rel=0.005)


def test_an_oversized_primary_lists_a_smaller_machine():
    """A CPU of 64% falls to 17% after a year at a fifth of the load, which a quarter of the vCPUs can serve."""
    options = case("postgresql-busy").replace(rate=1000).evaluate().options
    assert options[1].change["cluster.machine"] in ("m6i.large", "m6i.xlarge")


@pytest.mark.weekly
def test_a_small_saving_does_not_change_the_architecture():
    """Among the x86 classes of about the same price, the newest generation wins."""
    tables = tomllib.loads((TEST_PLANS / "running_systems" / "same-family.toml").read_text(encoding="utf-8"))
    evaluation = Plan.of(**tables | {"system": "rds postgresql"}).replace(peak=1).evaluate()
    assert evaluation.recommended.change == {"cluster.machine": "db.m7i.4xlarge"}
    assert [estimate["default"] for estimate in evaluation.to_dict()["estimates"]] == ["data"], "which the plan omits"


@pytest.mark.weekly
def test_a_larger_saving_changes_the_architecture():
    """MariaDB has the prices of MySQL, at which the cheapest x86 class costs over a tenth more."""
    plan = case("same-family")
    recommended = plan.evaluate().recommended
    assert recommended.change == {"cluster.machine": "db.m6g.4xlarge"}
    assert plan.replace(**{"cluster.machine": "db.m6i.4xlarge"}).evaluate().cost > 1.1 * recommended.cost


@pytest.mark.weekly(unless=["elasticache-cache.r7g.large"])
@pytest.mark.parametrize(("system", "machine"), [("mongodb", "m6i.2xlarge"), ("elasticache", "cache.r7g.large")])
def test_one_more_read_replica_is_listed(system, machine):
    """Two replicas at 80% become three at about 53%."""
    plan = Plan.of(
        system=system,
        workload={"rate": 30_000, "read_fraction": 0.98},
        cluster={"nodes": 3, "zones": 3, "machine": machine},
        placement={"replicas": 3, "reads_from": "replicas"},
        observed={
            "rate": 30_000,
            "nodes": 3,
            "machine": machine,
            "cpu": "80%",
            "replicas": 3,
            "reads_from": "replicas",
        },
        targets={"utilisation": "70%"},
    )
    assert {"placement.replicas": 4, "cluster.nodes": 4} in [option.change for option in plan.evaluate().options]


@pytest.mark.weekly
def test_default_shards_stay_within_50_gb():
    plan = case("opensearch-large-shards")
    assert plan.design.placing.default_shards == pytest.approx(6 * 400 / 2 / 50)
    # The nearest layout in golden/opensearch_allocator.csv has 30 shards. A lost node makes another 1.9 times as busy.
    evaluation = plan.evaluate()
    assert evaluation.months == pytest.approx(12 * math.log(0.7 / (0.3 * 1.9), 1.4), abs=1)
    assert evaluation.recommended.change == {"cluster.nodes": 7}


@pytest.mark.weekly
def test_more_nodes_help_a_full_index():
    evaluation = case("opensearch-large-shards").replace(**{"observed.disk": "800 GB"}).evaluate()
    assert not evaluation.holds
    assert ["cluster.nodes"] in [list(option.change) for option in evaluation.options]


@pytest.mark.weekly
def test_a_capped_disk_causes_no_order():
    plan = case("scylladb-capped-disk")
    evaluation = plan.evaluate()
    assert evaluation.months == pytest.approx(12 * math.log(0.7 / (0.42 * 1.37), 1.25), abs=1.5)  # CPU, a zone down
    assert evaluation.months == plan.replace(**{"observed.iops": 20_000}).evaluate().months
    assert says(words(evaluation), snapshot("limit: CPU of the busiest node"))
    assert says(words(evaluation), snapshot("With a nearly saturated disk, the plan fails"))


@pytest.mark.weekly
def test_an_order_for_unmeasured_disk_operations_may_be_needless():
    evaluation = case("postgresql-new").replace(**{"cluster.iops": 12_000}).evaluate()
    assert evaluation.to_dict()["estimates"][0] == {"default": "page_cache", "components": [], "decides": "advice"}
    assert says(
        words(evaluation), snapshot("With a page cache that is {} larger and skewed keys, no change is needed"), "50%"
    )
    assert "the plan fails" in words(evaluation)


def test_a_warm_cache_neither_fails_nor_grows():
    plan = case("memcached-warm").replace(growth="30%")
    assert plan.evaluate().holds
    assert plan.forecast().steps.empty
    assert not plan.replace(**{"targets.disk": "90%"}).evaluate().holds
    assert not plan.replace(**{"cluster.nodes": 3}).evaluate().holds


@pytest.mark.weekly
def test_a_database_above_the_default_quota_has_a_higher_one():
    plan = case("etcd-raised-quota")
    assert plan.forecast().steps.empty
    assert "the highest quota (set placement.advised_data)" in words(plan.evaluate())
    assert not plan.replace(**{"placement.advised_data": "3.6 GB"}).forecast().steps.empty


@pytest.mark.weekly(unless=["elasticache-oversized"])
@pytest.mark.parametrize("name", ["rds-on-demand", "elasticache-oversized", "postgresql-sale"])
def test_ordinary_readings_draw_no_warning(name):
    assert "Warning" not in words(case(name).evaluate())


@pytest.mark.weekly
def test_the_recovery_of_a_system_depends_on_its_retries():
    plan = case("system-hidden-step")
    assert says(words(plan._ask("recovery")), snapshot("With {} attempts, the system does not recover. Look up the"), 3)
    assert "web.attempts" not in words(plan.replace(**{"services.web.attempts": 1})._ask("recovery"))


@pytest.mark.weekly(unless=["rds-on-demand-failover-texts2"])
@pytest.mark.parametrize(
    ("name", "question", "texts"),
    [
        ("cassandra-filling", "hot-keys", ["With skewed keys"]),
        ("cassandra-filling", "moving-data", ["cluster.rebalance_bandwidth"]),
        ("rds-on-demand", "failover", ["risks.failovers_per_year"]),
        ("rds-on-demand", "data-loss", ["all copies to hardware failures", "no backups", "restore_fails"]),
    ],
)
def test_a_question_names_its_defaults_and_no_others(name, question, texts):
    answer = words(case(name)._ask(question))
    assert all(text in answer for text in texts), answer
    assert "uniform keys" not in answer


@pytest.mark.weekly
def test_a_move_to_local_disks_needs_all():
    evaluation = case("postgresql-new").evaluate()
    label = next(option.label for option in evaluation.options if "local disks" in "".join(option.tradeoffs))
    assert label not in str(evaluation)
    assert label in evaluation.full_text()


def test_an_oversized_system_lists_the_smaller_size_of_optimize():
    plan = Plan.of(
        requests={"get": {"rate": 1000, "service": "web"}},
        services={"web": {"nodes": 12, "capacity": 500, "latency": "2 ms", "price": 100}},
        targets={"utilisation": "70%", "tolerate": "node"},
    )
    changes = [option.change for option in plan.evaluate().options]
    assert changes == [{}, {"services.web.nodes": 4}]
    assert plan.optimize().recommended.change == changes[1]


@pytest.mark.weekly
def test_a_cold_cache_that_delays_reads_by_milliseconds_draws_no_warning():
    plan = read_plan(ROOT / "data/designs/product_catalogue.toml")
    assert 0.001 < plan.cold_cache()._numbers["longest_wait"] < 0.01
    assert "a cold cache overloads" not in words(plan.evaluate())


@pytest.mark.weekly
def test_other_machines_get_no_more_nodes_than_todays_for_a_hot_key():
    cluster = {"nodes": 24, "machine": "r7g.large"}
    plan = Plan.of(
        system="redis",
        workload={"rate": 400_000, "read_fraction": 0.95, "objects": 50e6, "object_bytes": 500, "alpha": 1.2},
        cluster=cluster | {"zones": 3},
        observed=cluster | {"rate": 400_000, "cpu": "92%"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )
    assert max(option.nodes for option in plan.evaluate().options) <= 240
