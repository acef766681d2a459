"""A verdict that changes within the plausible range of a default says that it is an estimate."""

import re

import pytest
from inline_snapshot import snapshot
from verdicts import note_texts
from wording import ends_with, says

from scalemodel.plan import Plan
from scalemodel.plan.cluster_model.state import uncertain_defaults

TARGETS = {"utilisation": "70%"}
LARGE_DATA = {"rate": 12_000, "peak": 1, "read_fraction": 0.8, "data": "900 GB"}
PRIMARY = {"nodes": 3, "zones": 3, "machine": "r6i.2xlarge"}
CONTEXT = {"rate": 12_000, "nodes": 3, "machine": "r6i.2xlarge"}


def estimates(plan):
    """Return the first thing that each guess decides."""
    return {row["default"]: row["decides"] for row in reversed(plan.evaluate().to_dict()["estimates"])}


def notes_with(plan, text):
    return [note for note in note_texts(plan.evaluate()) if text in note]


def primary(rate, **tables):
    workload = {"rate": rate, "peak": 1, "read_fraction": 1, "data": "1 GB"}
    return Plan.of(system="postgresql", workload=workload, cluster=PRIMARY, targets=TARGETS, **tables)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("utilisation", "expected"),
    [(0.068, {}), (0.072, {"cpu": "verdict"}), (2.0, {"cpu": "verdict"}), (2.2, {"cpu": "advice"})],
)
def test_the_cpu_cost_of_sql_decides_from_a_tenth_of_the_limit_to_three_times_the_limit(utilisation, expected):
    highest_rate = primary(1).evaluate()._decision.limit.factor
    assert estimates(primary(highest_rate * utilisation / 0.7).replace(max_connections=5_000)) == expected


@pytest.mark.slow
def test_advice_to_shrink_is_an_estimate_although_the_verdict_is_not():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1_000_000, "peak": 1, "read_fraction": 0.99, "data": "1 GB"},
        cluster={"nodes": 50, "zones": 3, "machine": "r6i.24xlarge", "max_connections": 5_000},
        placement={"reads_from": "replicas"},
        targets={"read_p99": "20 ms", "utilisation": "60%"},
    )
    evaluation = plan.evaluate()
    assert evaluation.title == snapshot("This plan: meets its targets (the advice is an estimate)")
    assert ends_with(
        evaluation._estimate_text,
        snapshot(
            "With 10 times the default CPU time, the cheaper option (3 nodes) is not enough. "
            "Measure the CPU time per request (cluster.cpu or observed.cpu)."
        ),
    )
    (note,) = notes_with(plan, "µs per read")
    assert re.search(r"µs per read.*their observed\.cpu at the peak", note)
    slow = plan.replace(cpu={name: 3 * seconds for name, seconds in plan.design.node.default_cpu(False).value.items()})
    assert not slow.replace(nodes=evaluation._decision.advised_design.nodes).evaluate().holds


@pytest.mark.slow
def test_a_stated_or_observed_speed_is_no_estimate():
    plan = primary(40_000)
    assert estimates(plan) == {"cpu": "verdict"}
    assert plan.evaluate().title.endswith("not confirmed (state cluster.cpu)")
    assert estimates(plan.replace(capacity=60_000)) == {}
    assert estimates(primary(12_000, observed=CONTEXT | {"cpu": "45%"})) == {}


def test_an_observed_speed_is_an_estimate_on_another_family_of_machines():
    plan = primary(12_000, observed=CONTEXT | {"cpu": "45%"})
    assert estimates(plan.replace(machine="r6i.4xlarge", rate=24_000)) == {}
    assert estimates(plan.replace(machine="r7g.2xlarge")) == {"cpu": "verdict"}


@pytest.mark.weekly
def test_a_healthy_primary_is_not_reported_as_overloaded_without_doubt():
    tables = {"system": "postgresql", "workload": LARGE_DATA, "cluster": PRIMARY | {"iops": 12_000}, "targets": TARGETS}
    plan = Plan.of(**tables)
    assert not plan.evaluate().holds
    assert plan.replace(alpha=0.99).evaluate().holds
    assert estimates(plan)["page_cache"] == "verdict"
    (note,) = notes_with(plan, "disk operations")
    assert re.search(r"50% of the memory.*observed\.iops", note)
    observed = Plan.of(**tables, observed=CONTEXT | {"cpu": "45%", "iops": 2400})
    assert (observed.evaluate().holds, estimates(observed)) == (True, {})


def test_a_volume_without_stated_iops_has_only_the_included_ones():
    plan = Plan.of(
        system="postgresql",
        workload=LARGE_DATA,
        cluster=PRIMARY,
        targets=TARGETS,
        observed=CONTEXT | {"cpu": "45%", "iops": 2400},
    )
    assert not plan.evaluate().holds
    assert estimates(plan)["volume"] == "verdict"  # 2,400 of the 3,000 IOPS of gp3
    assert "cluster.iops" in notes_with(plan, "volume")[0]
    assert not plan.replace(**{"cluster.iops": 3000}).evaluate().holds
    assert estimates(plan.replace(rate=9000)) == {}


@pytest.mark.slow
def test_uniform_keys_hide_hot_keys():
    workload = {"rate": 180_000, "peak": 1, "read_fraction": 1, "objects": 1e6}
    plan = Plan.of(system="redis", workload=workload, cluster={"nodes": 24, "capacity": 25_000}, targets=TARGETS)
    assert estimates(plan) == {"popularity": "verdict"}
    assert not plan.replace(alpha=0.99).evaluate().holds
    assert estimates(plan.replace(alpha=0)) == {}


def test_a_managed_table_is_not_asked_for_its_cpu():
    plan = Plan.of(system="dynamodb", workload={"rate": 60_000, "objects": 1e7})
    assert "workload.alpha" in str(plan.evaluate())
    assert "observed.cpu" not in plan.evaluate().full_text()


@pytest.mark.slow
def test_downtime_decides_near_the_availability_target():
    plan = Plan.of(
        workload={"rate": 100}, cluster={"nodes": 3, "zones": 3, "capacity": 1000}, targets={"availability": "99.99%"}
    )  # two of three nodes are down 3 × 0.005² of the time, which gives 99.992%
    assert estimates(plan) == {"downtime": "verdict"}
    assert says(notes_with(plan, "risks.down")[0], snapshot("{} for a node and {} for a zone"), "0.5%", "0.01%")
    assert estimates(plan.replace(availability="99.9%")) == {}
    assert estimates(plan.replace(down={"node": 0.005})) == {}


def test_the_default_latency_decides_near_a_latency_target():
    plan = Plan.of(workload={"rate": 100}, cluster={"nodes": 3, "capacity": 1000}, targets={"read_p99": "4 ms"})
    assert estimates(plan) == {"latency": "verdict"}
    assert len(notes_with(plan, "latency")) == 1


def test_a_plan_without_deciding_defaults_is_not_evaluated_again(monkeypatch):
    monkeypatch.setattr(uncertain_defaults, "Model", None)  # any variation would raise an error
    plan = Plan.of(
        workload={"rate": 40_000, "peak": 1, "read_fraction": 1, "objects": 1e6, "alpha": 0.5},
        cluster={"nodes": 12, "capacity": 15_000},
        targets={"read_p99": "20 ms"},
    )
    assert plan.evaluate().title == snapshot("This plan: meets its targets")


def system(rate, calls, **tables):
    services = {"web": {"nodes": 3, "capacity": 1e6, "latency": "1 ms"}}
    requests = {"GET /": {"rate": rate, "service": "web", "calls": calls}}
    return Plan.of(**{"workload": {"peak": 1}, "requests": requests, "services": services, "targets": TARGETS} | tables)


def test_a_system_names_the_store_that_rests_on_a_default():
    stores = {"db": {"system": "postgresql", "data": "1 GB"} | PRIMARY, "log": {"system": "postgresql"} | PRIMARY}
    plan = system(40_000, ["db", {"to": "log", "share": 0.01}], stores=stores)
    assert plan.evaluate().to_dict()["estimates"] == [{"default": "cpu", "components": ["db"], "decides": "verdict"}]
    assert says(plan.evaluate().verdict, snapshot("Not confirmed: state stores.db.cpu."))
    assert estimates(plan.replace(**{"db.capacity": 60_000})) == {}


def test_the_default_speed_of_a_cache_is_an_estimate():
    plan = system(100_000, ["cache"], caches={"cache": {"system": "redis", "nodes": 3, "hits": 1.0}})
    assert estimates(plan) == {"cpu": "verdict"}
    assert estimates(plan.replace(**{"cache.capacity": 80_000})) == {}


def test_the_default_downtime_of_a_system_is_an_estimate():
    plan = system(100, ["db"], stores={"db": {"system": "cassandra", "nodes": 3, "capacity": 1000}})
    assert estimates(plan.replace(**{"targets.availability": "99.99%"})) == {"downtime": "verdict"}
    assert estimates(plan.replace(**{"targets.availability": "99%"})) == {}


def test_searches_comparisons_and_forecasts_report_the_estimate():
    plan = primary(40_000)
    comparison = plan.compare(rate=[1000, 40_000])
    assert says(comparison.reasons[-1], snapshot('With 10 times the default CPU time, "rate {}" fails.'), "40,000")
    assert comparison.to_dict()["estimates"] == [{"default": "cpu", "components": [], "decides": "verdict"}]
    assert plan.optimize().best.title.endswith("not confirmed (state cluster.cpu)")
    forecast = plan.replace(growth="10%").forecast()
    assert ends_with(
        forecast.reasons[0],
        snapshot(
            "With 10 times the default CPU time, capacity is already exceeded. "
            "Measure the CPU time per request (cluster.cpu or observed.cpu)."
        ),
    )
    assert forecast.notes[-1].startswith("Not checked: network")


@pytest.mark.slow
def test_two_variations_of_one_assumption_state_it_once():
    cluster = {"nodes": 12, "machine": "i4i.2xlarge"}
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 40_000, "peak": 2, "read_fraction": 0.8, "data": "2 TB", "object_bytes": 1000, "alpha": 0.4},
        cluster=cluster | {"zones": 3},
        observed=cluster | {"rate": 24_000, "cpu": "30%", "iops": 3000},
        targets=TARGETS,
    )
    text = " ".join(str(plan.evaluate()).split())
    assert (text.count("as much CPU time"), text.count("observed.cpu")) == (1, 1)
    assert says(text, snapshot("the plan passes"))
    assert says(text, snapshot("the recommended option is not enough"))
