"""The forecast of a plan: its months and sizes agree with a closed form, and with the plan evaluated at that time."""

import datetime
import json
import math
import re
import subprocess
import sys
import tomllib

import numpy as np
import pytest
from click.testing import CliRunner
from even_plans import DOUBLING, ENDS, PER_NODE, column, simple
from inline_snapshot import snapshot
from made_series import between, series, write_csv
from paths import ROOT
from wording import says

from scalemodel.cli import main
from scalemodel.plan import Plan, read_plan

STORY = """
system = "cassandra"
cluster = { nodes = 9, zones = 3, machine = "i4i.2xlarge", capacity = 14_000 }
targets = { read_p99 = "20 ms", utilisation = "70 %", disk = "60 %", tolerate = "zone" }
events."Black Friday" = { times = 3.2, in = 2027-11-26 }
events."Black Friday 2028" = { times = 3.2, in = 2028-11-24 }
[workload]
rate = 12_800
peak = 1.8
growth = "45 %"
as_of = 2026-12-25
read_fraction = 0.7
objects = 900e6
object_bytes = "1 kB"
alpha = 0.8
"""


def test_a_steady_growth_gives_the_months_nodes_and_costs_of_the_closed_form():
    answer = simple(DOUBLING, targets={"lead_time": "2 months"}).forecast(on_demand=3)
    peaks = 10_000 * 2**ENDS
    nodes = np.maximum(np.ceil(peaks / PER_NODE), 10)
    assert column(answer, "peak_p50") == pytest.approx(peaks)
    assert column(answer, "nodes") == column(answer, "nodes_p50") == nodes.tolist()
    assert column(answer, "probability") == [0] * 8 + [1] * 4  # 12 log2(1.6) is 8.1 months
    reserved = np.sort(nodes)[7]
    assert {name: value for name, value in answer._numbers.items() if value is not None} == {
        "growth": 1,
        "limit": pytest.approx(16_000, rel=1e-4),
        "first_missed": "utilisation",
        "situation": "the peak",
        **dict.fromkeys(("runs_out_early", "runs_out", "runs_out_late"), "2026-09"),
        "order_by": "2026-07-02",
        "order_nodes": 1,
        **dict.fromkeys(
            ("cost", "cost_p50"), pytest.approx(100 * (reserved + 3 * np.maximum(nodes - reserved, 0)).sum())
        ),
        "reserved_nodes": reserved,
        "cost_reserved": pytest.approx(1200 * (reserved + 3 * np.maximum(nodes - reserved, 0).mean())),
        "cost_on_demand": pytest.approx(1200 * 3 * nodes.mean()),
    }


def test_an_uncertain_growth_gives_its_own_quantiles():
    answer = simple(DOUBLING | {"growth": {"p5": 0.3, "p50": 0.6, "p95": 1.2}}).forecast()
    last = answer.to_dict()["table"][-1]
    assert [last[f"peak_p{percent}"] for percent in (5, 50, 95)] == pytest.approx([13_000, 16_000, 22_000], rel=0.005)
    assert (last["probability"], last["nodes"], last["nodes_p50"]) == (pytest.approx(0.5, abs=0.01), 14, 10)


@pytest.mark.weekly
def test_each_dated_event_gets_a_step():
    plan = Plan.of(**tomllib.loads(STORY))
    answer = plan.forecast().to_dict()
    steps = {step["month"]: (step["nodes"], step["event"]) for step in answer["steps"]}
    assert answer["numbers"]["runs_out"] == "2027-06"
    assert (steps["2027-11"], steps["2028-11"]) == ((15, "Black Friday"), (21, "Black Friday 2028"))
    assert answer["numbers"]["limit"] == pytest.approx(plan.headroom()._numbers["alert_rate"], rel=0.006)
    evaluation = plan.evaluate()
    assert evaluation.to_dict()["forecast"]["steps"] == answer["steps"]
    assert re.search(r"November 2027 +15 +\+\$18,000 +Black Friday\n", str(evaluation))


@pytest.fixture(scope="module")
def traffic(tmp_path_factory):
    """Two years that grow 40% per year, with a level shift, a gap and an outage."""
    times, load = series(step=6 * 3600)
    load = np.where(between(times, "2024-01-01", "2024-09-01"), load / 1.6, load)
    load = np.where(between(times, "2025-11-03", "2025-11-06"), 0, load)
    kept = ~between(times, "2025-03-01", "2025-04-10")
    return str(write_csv(tmp_path_factory.mktemp("history") / "rps.csv", times[kept], load[kept]))


def test_a_history_gives_the_month_of_the_true_crossing(traffic):
    times, future = series("2026-01-01", "2027-01-01", step=6 * 3600, seed=1)
    crossing = str(times[np.argmax(1.4 * future > 12 * PER_NODE)].astype("datetime64[s]").astype("datetime64[M]"))
    answer = simple({"history": traffic}, nodes=12).forecast()
    numbers = answer._numbers
    assert 0 <= (np.datetime64(numbers["runs_out"]) - np.datetime64(crossing)).astype(int) <= 1
    assert numbers["runs_out_early"] < crossing
    highest = np.maximum.accumulate(answer.paths, axis=1)
    assert column(answer, "probability") == pytest.approx((highest > 12 * PER_NODE).mean(axis=0), abs=0.002)
    needed = np.maximum(np.ceil(highest / PER_NODE), 12)
    firm, provisional = np.quantile(needed, [0.95, 0.8], axis=0, method="inverted_cdf")
    assert column(answer, "nodes") == [*firm[:3], *provisional[3:].clip(min=firm[2])]
    assert numbers["cost_on_demand"] == pytest.approx(1200 * 2.1 * needed.mean(), rel=0.01)
    assert any("September 2024" in note for note in answer.notes)
    assert 0 < numbers["backtest_error"] < 0.15


@pytest.mark.weekly
def test_an_event_raises_its_month_of_a_history(traffic):
    calm, raised = (
        column(simple({"history": traffic}, events=events).forecast(), "peak_p50")
        for events in ({}, {"Sale": {"times": 3, "in": "4 months"}})
    )
    assert np.array(raised) / calm == pytest.approx([1, 1, 1, 3 / 1.55] + [1] * 8, rel=0.03)


@pytest.mark.weekly
def test_the_data_history_decides_when_disks_run_out(tmp_path, traffic):
    times, _ = series(step=86_400)
    used = np.round(6000 * 2 ** ((times - times[-1]) / (365.25 * 86_400)))
    workload = {"history": traffic, "data_history": str(write_csv(tmp_path / "disk.csv", times, used, "used (GB)"))}
    answer = simple(workload, nodes=20, targets={"disk": 0.8}, cluster={"disk": "500 GB"}).forecast()
    assert answer._numbers["first_missed"] == "disk"
    assert answer._numbers["runs_out"] in ("2026-05", "2026-06")  # 12 log2(8 / 6) is 5.0 months
    assert column(answer, "data_p50")[0] == pytest.approx(6.35e12, rel=0.02)
    firm_nodes = int(answer.table.to_frame()["nodes needed (p95)"].iloc[-1])
    assert firm_nodes == pytest.approx(column(answer, "data_p95")[-1] / 400e9, abs=1)
    assert column(answer, "data_p50")[-1] / 400e9 < column(answer, "nodes")[-1] < firm_nodes
    assert len(answer.plot().figure.axes) == 2


@pytest.mark.weekly
def test_the_forecast_proposes_a_fix_once_more_nodes_do_not_help():
    workload = DOUBLING | {"rate": 2000, "objects": 1e6, "hottest": 0.2}
    answer = simple(workload, nodes=20).forecast(months=24)
    (step,) = answer.to_dict()["steps"]
    assert (
        answer._analysis.evaluation._decision.outlook.blocked <= 12
    )  # the hottest key alone has 1,600 requests/s after a year
    assert step["month"] == answer._numbers["runs_out"]
    assert "cache" in step["label"]
    assert "stale" in step["tradeoffs"][0]
    assert column(answer, "nodes") == [20] * 24
    assert answer._numbers["cost"] == pytest.approx(2 * 20 * 1200)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(("lead_time", "passes"), [("7 months", True), ("9 months", False), ("20 months", False)])
def test_an_overdue_order_misses_the_lead_time_target(lead_time, passes):
    evaluation = simple(DOUBLING, targets={"lead_time": lead_time}).evaluate()
    assert evaluation.holds == passes
    assert ["lead time" in line for line in evaluation._missed_lines] == ([] if passes else [True])


@pytest.mark.weekly
def test_without_a_date_only_the_command_reads_the_clock(tmp_path):
    path = tmp_path / "plan.toml"
    path.write_text(re.sub(r"(?m)^(as_of|events).*", "", STORY), encoding="utf-8")
    assert says(read_plan(path).evaluate().verdict, snapshot("runs out of capacity in {} months"), 6)
    assert read_plan(path).forecast()._numbers["runs_out"] == "+6"
    months = {f"{datetime.date.today():%Y-%m}"}
    table = json.loads(CliRunner().invoke(main, ["ask", "forecast", str(path), "--json"]).output)["table"]
    assert table[0]["month"] in months | {f"{datetime.date.today():%Y-%m}"}


@pytest.mark.parametrize(("horizon", "nodes"), [(None, 13), (0, 7), ("18 months", 18)])
def test_a_search_sizes_for_the_horizon(horizon, nodes):
    plan = simple(DOUBLING, explore={} if horizon is None else {"horizon": horizon})
    best = plan.optimize(replicas=[1])
    assert (best.design.nodes, plan.explore(replicas=[1]).table["nodes"].tolist()) == (nodes, [nodes])
    assert ("months" in str(best).splitlines()[0]) == (horizon != 0)
    assert plan.evaluate().holds


def test_values_derived_from_a_history_can_be_overridden(traffic):
    plan = simple({"history": traffic})
    changed = plan.replace(rate=500).workload
    assert (changed.load.mean(), changed.growth) == (pytest.approx(500), pytest.approx(plan.workload.growth))


def system(workload, **tables):
    return Plan.of(
        workload=workload,
        requests={"page": {"rate": 300, "service": "web", "calls": ["db"]}, "ping": {"rate": 100, "service": "web"}},
        services={"web": {"nodes": 10, "capacity": 2000, "latency": 0.0005, "price": 1200}},
        stores={"db": {"nodes": 4, "capacity": 4000, "latency": 0.00025, "price": 2400}},
        **{"targets": {"utilisation": 0.8}} | tables,
    )


def test_a_system_grows_each_component(traffic):
    plan = system({"history": traffic}, targets={"utilisation": 0.8, "lead_time": "3 months"})
    rates = [request.rate for request in plan.system.requests]
    assert rates == pytest.approx([0.75 * 9870, 0.25 * 9870], rel=0.01)
    answer = plan.forecast()
    highest = np.quantile(answer.paths.max(axis=1), 0.8)
    last = answer.to_dict()["table"][-1]
    assert (last["nodes of web"], last["nodes of db"]) == (math.ceil(highest / 1600), math.ceil(0.75 * highest / 3200))
    assert (answer._numbers["component"], answer._numbers["limit"]) == ("web", pytest.approx(16_000, rel=0.006))
    assert not plan.evaluate().holds


def test_a_system_has_dated_events():
    plan = system({"growth": 1.0, "as_of": "2026-01-01"}, events={"Launch": {"times": 40, "in": "2026-07-02"}})
    steps = plan.forecast().to_dict()["steps"]
    assert [(step["month"], step["change"]) for step in steps] == [
        ("2026-07", {"services.web.nodes": 15, "stores.db.nodes": 6})
    ]


@pytest.mark.weekly
def test_check_reads_a_history_without_pandas_and_pyarrow():
    code = (
        "import sys; sys.modules |= dict.fromkeys(['pandas', 'pyarrow', 'numba', 'matplotlib'])\n"
        "from scalemodel.cli import main; main()"
    )
    command = [sys.executable, "-c", code, "check", ROOT / "notebooks" / "growing.toml"]
    run = subprocess.run(command, capture_output=True, text=True)
    assert (run.returncode, run.stderr) == (0, "")
    assert says(" ".join(run.stdout.split()), snapshot("runs out of capacity in"))


@pytest.mark.slow
def test_the_command_warns_of_an_outdated_plan(tmp_path):
    (tmp_path / "plan.toml").write_text(
        re.sub(r"(?m)^events.*", "", STORY).replace("2026-12-25", "2020-01-01"), encoding="utf-8"
    )
    assert "days ago" in CliRunner().invoke(main, ["ask", "forecast", str(tmp_path / "plan.toml")]).output


@pytest.mark.slow
def test_an_uncertain_plan_is_sized_for_the_horizon_in_each_scenario():
    growth = {"p5": 0.3, "p50": 0.6, "p95": 1.2}
    plans = [simple(DOUBLING | {"growth": growth}, explore=keys) for keys in ({}, {"horizon": 0})]
    assert [plan.optimize().design.nodes for plan in plans] == [14, 7]  # for 22,000 and for 10,000 requests/s


@pytest.mark.weekly
def test_a_plan_with_a_date_has_the_same_answer_on_any_day(monkeypatch):
    answers = []
    for now in (1.6e9, 2.2e9):
        monkeypatch.setattr("time.time", lambda now=now: now)  # where date.today reads the clock
        plans = read_plan(ROOT / "notebooks" / "growing.toml"), Plan.of(**tomllib.loads(STORY))
        answers.append([(plan.workload.events, plan.forecast().decision) for plan in plans])
    assert answers[0] == answers[1]


def test_the_chart_goes_on_until_the_capacity_runs_out():
    answer = Plan.of(workload={"rate": 1000, "growth": 0.3}, cluster={"nodes": 3, "capacity": 2000}).forecast()
    assert 12 < answer.months < 60
    lines = {line.get_label(): line.get_ydata() for line in answer.plot().get_lines()}
    assert len(lines["forecast"]) > answer.months
    assert lines["forecast"][0] < lines["capacity"][-1] < lines["forecast"][-1]
