"""The steps of a forecast: any kind of change, with its date, its cost and its reason."""

import json
import math

import pytest
from answer_length import fits_one_screen
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT
from shared_plans import shared_plan
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Plan
from scalemodel.plan.report.page import summary

GROWING = ROOT / "notebooks" / "growing.toml"
TARGETS = {"utilisation": "70%", "tolerate": "zone"}
WITH_LEAD_TIME = TARGETS | {"lead_time": "1 month"}


def busy_primary(**tables):
    workload = {"rate": 30_000, "peak": 1.7, "growth": "36%", "as_of": "2026-12-01", "read_fraction": 0.8}
    return Plan.of(
        system="postgresql",
        workload=workload | {"objects": 1e8, "object_bytes": 500},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.4xlarge", "capacity": 85_000},
        placement={"io_per_read": 0.02, "io_per_write": 0.3},
        targets=WITH_LEAD_TIME,
        **tables,
    )


@pytest.mark.weekly
def test_a_busy_primary_gets_the_next_machine_of_its_family():
    """70% of 85,000 requests/s are reached after ln(59.5 / 51) / ln(1.36) years, which is 6.02 months."""
    plan = busy_primary()
    answer = plan.forecast()
    (step,) = answer.to_dict()["steps"]
    assert (step["month"], step["order_by"], step["reason"]) == ("2027-06", "2027-05-01", "CPU")
    assert step["change"] == plan.evaluate().recommended.change
    assert step["change"] == {"cluster.machine": "r6i.8xlarge", "cluster.capacity": pytest.approx(170_000)}
    assert step["cost"] > plan.evaluate().cost
    assert plan.evaluate().cost < answer._numbers["cost"] < step["cost"]
    assert answer.to_frame()["nodes"].tolist() == [3] * 12
    assert str(answer).startswith("Change to r6i.8xlarge by 2027-05-01")
    assert plan.evaluate()._advice_sentences.startswith("Change to r6i.8xlarge by 2027-05-01")


@pytest.mark.weekly
def test_a_step_takes_its_machine_from_explore():
    steps = busy_primary(explore={"machine": ["m6i.*"]}).forecast(months=36).to_dict()["steps"]
    machines = {step["change"]["cluster.machine"] for step in steps}
    assert len(machines) > 1
    assert {machine.partition(".")[0] for machine in machines} == {"m6i"}


@pytest.mark.weekly
def test_a_new_machine_comes_with_the_iops_of_its_volume():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 1800, "peak": 2, "read_fraction": 0.85, "objects": 450e6, "object_bytes": "2 kB"}
        | {"alpha": 0, "growth": "100%"},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.xlarge", "disk": "3 TB"},
        targets=TARGETS,
    )
    (step,) = plan.forecast().to_dict()["steps"]
    assert {"cluster.machine", "cluster.iops"} <= step["change"].keys()


@pytest.mark.weekly
def test_a_later_year_changes_neither_the_steps_nor_the_cost_of_the_first():
    one_year, four_years = (busy_primary().forecast(months) for months in (12, 48))
    first_step, *later_steps = four_years.to_dict()["steps"]
    assert first_step["reason"] == "CPU; disk operations", "the disk runs out only after the first year"
    assert [first_step | {"reason": "CPU"}] == one_year.to_dict()["steps"]
    assert later_steps[0]["change"]["cluster.machine"] not in ("r6i.4xlarge", "r6i.8xlarge")
    assert four_years.reasons[1].split(". ")[0] == one_year.reasons[1].split(". ")[0]


@pytest.mark.weekly
def test_full_volumes_grow_once():
    plan = Plan.of(
        system="postgresql",
        workload={"rate": 2000, "peak": 1.7, "growth": "40%", "as_of": "2026-12-01", "read_fraction": 0.8}
        | {"objects": 2.6e9, "object_bytes": 1000},
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.4xlarge", "disk": "4 TB", "iops": 20_000},
        targets=WITH_LEAD_TIME | {"disk": "80%"},
    )
    (step,) = plan.forecast().to_dict()["steps"]
    assert (step["month"], step["reason"], list(step["change"])) == ("2027-07", "data size", ["cluster.disk"])
    needed_bytes = 2.6e12 * 1.4 / 0.8
    assert needed_bytes <= plan.replace(**step["change"]).design.node.disk <= 1.1 * needed_bytes + 1e11


@pytest.mark.weekly
def test_mysql_gets_larger_volumes_in_month_8():
    plan = Plan.of(
        system="mysql",
        workload={"rate": 900, "peak": 1.8, "read_fraction": 0.9, "objects": 700e6, "object_bytes": "1.2 kB"}
        | {"alpha": 0.85, "growth": "45%"},
        cluster={"nodes": 3, "zones": 3, "machine": "r7g.2xlarge", "disk": "1.2 TB", "iops": 12_000},
        targets=TARGETS,
    )
    (step,) = plan.forecast().to_dict()["steps"]
    assert step["month"] == "+8"
    assert plan.replace(**step["change"]).design.node.disk == pytest.approx(1.5e12)


def keyspaces(**targets):
    workload = {"rate": 8000, "peak": 2, "read_fraction": 0.5, "objects": 2e9, "object_bytes": "1 kB", "alpha": 0.5}
    return Plan.of(system="keyspaces", workload=workload | {"growth": "30%"}, targets=targets)


@pytest.mark.weekly
def test_a_budget_runs_out_like_any_other_target():
    """A table is billed by use, so its cost grows by 30% per year."""
    plan = keyspaces(cost=80_000)
    months = 12 * math.log(80_000 / plan.evaluate().cost) / math.log(1.3)
    answer = plan.forecast(months=24)
    assert (answer._numbers["runs_out"], answer._numbers["first_missed"]) == (f"+{round(months)}", "cost")
    assert answer._numbers["limit"] == pytest.approx(16_000 * plan.evaluate()._decision.limit.factor)
    assert says(plan.evaluate().verdict.lower(), snapshot("the budget runs out in {} months"), 13)


@pytest.mark.weekly
def test_an_uncertain_growth_gives_the_budget_a_range_of_months():
    plan = keyspaces(cost=80_000).replace(growth={"p5": 0.2, "p50": 0.3, "p95": 0.5})
    numbers = plan.forecast(months=24)._numbers
    months = [12 * math.log(80_000 / plan.evaluate().cost) / math.log(factor) for factor in (1.5, 1.3, 1.2)]
    run_out_months = [numbers[name] for name in ("runs_out_early", "runs_out", "runs_out_late")]
    assert run_out_months == [f"+{round(month)}" for month in months]


@pytest.mark.slow
def test_a_table_has_no_nodes():
    answer = keyspaces().forecast()
    assert answer.to_frame()["nodes"].isna().all()
    assert "node" not in answer.full_text()


@pytest.mark.slow
def test_steps_that_exceed_the_budget_are_still_listed():
    plan = Plan.of(
        workload={"rate": 10_000, "peak": 1, "growth": 1.0, "objects": 10**9, "alpha": 0},
        cluster={"nodes": 10, "capacity": 2000, "price": 1000},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.6, "cost": 13_500},
    )
    answer = plan.forecast()
    assert answer.to_frame()["nodes"].iloc[-1] == 17
    # 13 nodes serve 15,600 requests/s, which are reached after 12 log2(1.56) = 7.7 months.
    assert says(answer.reasons[0].replace("$", ""), snapshot("exceeds its target of {}/year in {} months"), "13,500", 8)


def test_spare_nodes_are_given_up_when_the_budget_runs_out_and_are_not_reserved():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 8000, "read_fraction": 0.7, "objects": 2e8, "object_bytes": "1 kB", "growth": "50%"},
        cluster={"nodes": 18, "zones": 3, "capacity": 9000, "price": 1000},
        targets={"utilisation": 0.7},
    )
    plan = plan.replace(**{"targets.cost": 1.05 * plan.evaluate().cost})
    answer = plan.forecast()
    (step,) = answer.to_dict()["steps"]
    assert (step["month"], step["reason"]) == (answer._numbers["runs_out"], "budget")
    assert answer._numbers["reserved_nodes"] == step["nodes"] < 18
    assert plan.replace(**step["change"]).forecast()._numbers["runs_out"] is None


@pytest.mark.weekly
def test_a_full_log_limits_the_headroom_and_the_forecast():
    plan = Plan.of(
        system="kafka",
        workload={
            "rate": 300_000,
            "peak": 2,
            "read_fraction": 0.66,
            "objects": 7e9,
            "object_bytes": "1 kB",
            "alpha": 0,
        },
        cluster={"nodes": 6, "zones": 3, "machine": "i3en.2xlarge"},
        targets=TARGETS,
    )
    assert plan.evaluate()._decision.limit.factor == pytest.approx(80 / 70, rel=0.01)
    numbers = plan.replace(growth="30%").forecast()._numbers
    assert (numbers["runs_out"], numbers["first_missed"]) == ("+6", "disk")  # 12 ln(8 / 7) / ln(1.3) is 6.1
    assert numbers["limit"] == pytest.approx(600_000 * 80 / 70, rel=0.01)


@pytest.mark.weekly
def test_a_system_names_the_component_of_each_step():
    queue = {"system": "kafka", "nodes": 12, "partitions": 120, "machine": "m5.2xlarge", "disk": "6 TB"}
    answer = Plan.of(
        workload={"peak": 1.7, "growth": "36%", "as_of": "2026-12-01"},
        targets={"utilisation": "60%", "tolerate": "zone"},
        requests={"produce": {"rate": 60_000, "service": "gateway", "calls": ["clicks"]}},
        services={name: {"nodes": 3, "capacity": 1e6, "latency": "0.1 ms"} for name in ("gateway", "sink")},
        queues={"clicks": queue | {"retention": "3 days", "consumer": "sink"}},
    ).forecast()
    step = answer.to_dict()["steps"][0]
    assert (step["month"], step["reason"]) == ("2027-07", "data of clicks")
    assert "clicks" in str(answer).splitlines()[0]
    assert "total nodes" not in str(answer)


@pytest.mark.weekly
def test_a_system_gives_the_reason_of_a_new_machine_rather_than_of_added_nodes():
    plan = Plan.of(
        workload={"growth": 0.8},
        targets={"utilisation": 0.7},
        requests={"page": {"rate": 6000, "service": "web", "calls": ["db"]}},
        services={"web": {"nodes": 90, "capacity": 100, "latency": "1 ms"}},
        stores={"db": {"system": "postgresql", "nodes": 3, "machine": "r7g.xlarge", "capacity": 12_000}},
    )
    (step,) = (step for step in plan.forecast().to_dict()["steps"] if "r7g.2xlarge" in step["label"])
    assert "web" in step["label"]
    assert (step["month"], step["reason"].split("; ")[0][-5:]) == ("+7", "of db")  # 12 ln(8.4 / 6) / ln(1.8) is 6.9


@pytest.mark.weekly
def test_a_pool_that_runs_out_is_enlarged():
    """Five pools of 4 are 70% busy at 2,800 calls/s of 5 ms, which 2,000 calls/s reach after 5.8 months."""
    plan = Plan.of(
        workload={"growth": 1.0},
        targets={"utilisation": 0.7},
        requests={"page": {"rate": 2000, "service": "app", "calls": ["db"]}},
        services={"app": {"nodes": 5, "capacity": 100_000, "latency": "0.01 ms", "pool": 4}},
        stores={"db": {"system": "postgresql", "nodes": 2, "capacity": 500_000, "latency": "5 ms"}},
    )
    (step,) = plan.forecast().to_dict()["steps"]
    assert (step["month"], list(step["change"])) == ("+6", ["services.app.pool"])


def test_nodes_are_not_reserved_before_they_are_added():
    plan = Plan.of(
        workload={"rate": 9000, "peak": 1, "growth": 1.0, "objects": 10**9, "alpha": 0},
        cluster={"nodes": 6, "capacity": 2000, "price": 1200},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.8},
    )
    answer = plan.forecast(on_demand=3)
    nodes = answer.to_frame()["nodes"]
    reserved = sorted(nodes)[7]
    assert answer._numbers["reserved_nodes"] == plan.forecast(36, on_demand=3)._numbers["reserved_nodes"] == reserved
    assert answer._numbers["cost"] == pytest.approx(100 * (nodes + 2 * (nodes - reserved).clip(lower=0)).sum())
    assert f"Reserve 6 nodes now and {reserved - 6} more" in answer.reasons[1]


@pytest.mark.weekly
def test_a_history_above_the_limit_is_reported_and_its_spike_is_the_reason():
    plan = shared_plan(GROWING)
    answer = plan.forecast()
    evaluation = plan.evaluate()
    assert answer._outlook.timeline.load.past_peaks[-1] > answer._numbers["limit"]
    assert answer._numbers["exceeded_in"] == "2026-11"
    assert all("already exceeded in November 2026" in text for text in (answer.reasons[0], evaluation._finding))
    assert summary(evaluation, "").steps["reason"][-1] == snapshot("yearly spike in November")
    assert plan.replace(nodes=18).forecast()._numbers["exceeded_in"] is None


def run(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)))


@pytest.mark.weekly
@pytest.mark.parametrize("options", [(), ("--months", 24)])
def test_the_command_fits_one_screen(options):
    text = run("forecast", GROWING, *options).output
    lines = text.splitlines()
    assert fits_one_screen(text)
    assert lines[0].startswith("Order 3 nodes by 2027-08-01, and 6 more by 2027-09-01 (both provisional)")


@pytest.mark.weekly
def test_the_command_has_the_answer_of_the_question():
    answer = json.loads(run("forecast", GROWING, "--months", 6, "--on-demand", 2, "--json").output)
    assert answer == json.loads(run("ask", "forecast", GROWING, "-o", "months=6", "-o", "on_demand=2", "--json").output)
    assert all(row["month"] in run("forecast", GROWING, "--months", 6, "--all").output for row in answer["table"][-1:])
    assert run("forecast", GROWING, "--months", 0).exit_code == 2


def test_a_system_names_each_component_that_grows_with_its_nodes_today_added_and_in_total():
    """Each service gets 1,200 requests/s now and under 1,800 within a year. A node serves 700 at its limit."""
    service = {"nodes": 2, "capacity": 1_000, "latency": 0.005}
    forecast = Plan.of(
        workload={"growth": 0.5, "as_of": "2026-12-01", "peak": 1},
        requests={name: {"rate": 1_200 if name != "idle" else 10, "service": name} for name in [*"abcd", "idle"]},
        services=dict.fromkeys([*"abcd", "idle"], service),
        targets={"utilisation": "70%"},
    ).forecast()
    assert all(f"1 more node for {name}" in forecast.decision for name in "abcd")
    assert forecast.parts["steps"].to_frame()["change to"].tolist() == [
        ", ".join(f"{count} nodes for {name}" for name in "abcd") for count in (2, 3)
    ]
    later = forecast.plan.replace(growth=1.0).forecast()
    assert "4 nodes for a, 4 nodes for b, 4 nodes for c and 4 nodes for d in total" in later.decision
