"""The notebooks on a whole plan, its load test, its retries and its forecast use only what the reader has named."""

import math
import re

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import UNKNOWN, code, drawn_in_full, run, run_for_text
from paths import ROOT, TEST_PLANS
from step_tests import saved, step_test

from scalemodel import Plan, read_plan
from scalemodel.errors import InputError
from scalemodel.plan.report.sliders import controls

pytestmark = pytest.mark.slow

SAMPLE_TEST = str(ROOT / "data" / "step_test.csv.gz")
SHOP = ROOT / "data" / "systems" / "shop.toml"


@pytest.fixture
def notebook(tmp_path):
    """A function that runs a notebook until a cell has bound a name. It returns the names and the text of each cell."""

    def run_until(number, last_name, plan=None, **parameters):
        first, *cells = code(next((ROOT / "notebooks").glob(f"{number}_*.ipynb")))
        names = {}
        run(first.source, names)
        assert parameters.keys() <= names.keys()
        names |= parameters
        if plan is not None:
            names["plan"] = str(tmp_path / "plan.toml")
            plan.to_toml(names["plan"])
        texts = []
        try:
            for cell in cells:
                with mpl.rc_context({"backend": "agg"}):
                    texts.append(run_for_text(cell.source, names))
                assert not UNKNOWN.search(texts[-1]), texts[-1]
                for figure in plt.get_fignums():
                    drawn_in_full(plt.figure(figure))
                plt.close("all")
                if last_name in names:
                    break
        finally:
            plt.close("all")
        return names, texts

    return run_until


def even_cluster(**tables):
    """Return a plan whose nodes share the load equally. A request causes 2.5 operations, or 2 with a zone down."""
    return Plan.of(
        workload={"rate": 10_000, "peak": 2, "read_fraction": 0.5, "objects": 10**9, "alpha": 0},
        cluster={"nodes": 24, "zones": 3, "capacity": 5_000},
        targets={"utilisation": "60%", "tolerate": "zone"},
        **tables,
    )


def busy_postgresql(**cluster):
    workload = {"rate": 45_000, "peak": 2, "read_fraction": 0.8, "objects": 5e7, "object_bytes": "1 kB", "alpha": 0.9}
    return Plan.of(
        system="postgresql",
        workload=workload,
        cluster={"nodes": 3, "zones": 3, "machine": "r6i.2xlarge", "iops": 12_000, **cluster},
        cache={"objects": 5e6},
        targets={"utilisation": "70%"},
    )


def test_a_plan_without_a_log_is_asked_for_a_load_test_and_not_sized_from_the_sample(notebook):
    names, texts = notebook("15", "the end", even_cluster())
    assert texts[0].startswith("**Test one node with up to 2.5k requests/s")  # 2 × 20,000 / 16
    assert names["measured"] is None
    assert not re.search("measured node|simulated|example", " ".join(texts))
    loads = names["loads"].set_index(["capacity", "nodes"])
    assert loads.loc["half as fast", 24].tolist() == pytest.approx([1.0, 1.0], rel=0.01)


def test_a_plan_is_sized_from_its_own_log(notebook):
    plan = even_cluster().replace(rate=60_000)
    names, texts = notebook("15", "lesson", plan, log=SAMPLE_TEST)
    nodes = 3 * math.ceil(2 * 120_000 / (0.6 * names["lesson"].answer.capacity) / 2)
    assert f"the cluster needs {nodes} nodes" in texts[0]


def test_the_sizes_for_a_test_that_never_saturates_are_those_of_a_lower_bound(notebook, tmp_path):
    log = saved(step_test(2_000, users=(2, 4, 6)), tmp_path)
    names, texts = notebook("15", "outcome", even_cluster(), log=log)
    assert "**Not confirmed: test with more load.**" in texts[0]
    assert set(names["loads"]["capacity"]) == {"assumed", "lower bound"}
    assert texts[-1].startswith("With a node that is no faster than the test has shown")


def test_a_log_without_a_plan_gives_a_capacity_and_no_verdict(notebook):
    _, texts = notebook("15", "the end", log=SAMPLE_TEST, tested=3)
    assert "**5.01k operations/s**" in texts[0]
    assert "cluster needs" not in " ".join(texts)
    assert "A verdict needs a load and targets" in texts[-1]


@pytest.mark.parametrize("cluster", [{}, {"memory": "61 GiB"}], ids=["unstated", "stated"])
def test_the_memory_of_the_machine_does_not_change_the_advice(notebook, cluster):
    _, texts = notebook("00", "lesson", busy_postgresql(**cluster))
    assert texts[0].startswith("**Your plan fails the capacity check.** Recommended: r6i.4xlarge.")


@pytest.mark.parametrize("rate", [45_000, 90_000])
def test_the_list_of_machines_has_each_one_that_the_verdict_offers(rate):
    plan = busy_postgresql().replace(rate=rate)
    (machines,) = (control.values for control in controls(plan) if control.key == "cluster.machine")
    offered = {option.change.get("cluster.machine") for option in plan.evaluate().options} - {None}
    assert offered
    assert offered <= {name for _, name in machines}


def test_the_margins_of_an_even_cluster_are_those_of_the_formula(notebook):
    names, _ = notebook("00", "margins", even_cluster())
    expected = [25_000 / 120_000, 50_000 / 120_000, 40_000 / 80_000]
    assert names["loads"]["by hand"].tolist() == pytest.approx(expected)
    assert names["loads"]["model"].tolist() == pytest.approx(expected, rel=0.01)
    nodes = names["margins"].query("limit == 0.6").set_index("situation")["nodes"]
    assert nodes.to_dict() == {"all nodes up": 18, "1 zone down": 21}  # 16.7 and 20, in three equal zones


def test_a_margin_is_counted_in_nodes_if_only_these_change(notebook):
    _, texts = notebook("00", "the end", even_cluster())
    assert "takes your plan from 18 to **21 nodes**" in texts[-1]


def test_a_system_is_pointed_to_its_notebook(notebook):
    with pytest.raises(InputError, match="open notebook 16"):
        notebook("00", "cluster", read_plan(SHOP))


def test_one_cluster_gets_its_verdict_and_the_lesson_on_the_example_system(notebook):
    plan = even_cluster()
    names, texts = notebook("16", "the end", plan)
    assert "open notebook 00" in texts[0]
    assert "Your plan passes the capacity check." in texts[0]
    assert "The diagram shows the example." in texts[0]
    assert names["busiest"].name == "reviews"


def test_a_system_whose_requests_fail_has_no_empty_table_of_latencies(notebook):
    plan = Plan.of(
        requests={"GET /item": {"rate": 2000, "service": "api"}},
        services={"api": {"nodes": 3, "capacity": 500, "latency": "4 ms"}},
    )
    _, texts = notebook("16", "the end", plan)
    assert texts[-1].startswith("There is no chart, because the requests fail")


def test_the_retry_curves_have_the_clients_the_load_and_the_outage_of_the_plan(notebook):
    plan = even_cluster(clients={"timeout": "200 ms", "attempts": 5})
    names, _ = notebook("14", "recovery_times", plan, outage="30 s")
    policies = names["policies"](names["most_attempts"])
    assert [policy.timeout for policy in policies.values()] == pytest.approx([0.2] * 4)
    assert names["planned_load"] == pytest.approx(50 / 120, rel=0.01)
    assert math.isinf(names["recovery_times"](policies["5 attempts"], 30)[0.3])
    seconds = names["recovery_times"](policies["no retries"], names["planned"].stall)
    assert seconds[names["planned_load"]] == pytest.approx(30 * 50 / 70, abs=2)


def test_the_bottleneck_of_the_readers_system_is_resized(notebook):
    plan = Plan.of(
        workload={"peak": 2},
        requests={"GET /item": {"rate": 300, "service": "api", "calls": ["search"]}},
        services={
            "api": {"nodes": 3, "capacity": 500, "latency": "4 ms"},
            "search": {"nodes": 3, "capacity": 300, "latency": "10 ms"},
        },
    )
    names, _ = notebook("16", "saturation", plan)
    ends = names["latency_curves"](99).groupby("system")["multiple of the peak"].max() / 0.96
    expected = {"as it is": 900 / 600, "twice the nodes of search": 1500 / 600, "twice the nodes of api": 900 / 600}
    assert ends.to_dict() == pytest.approx(expected)
    multiples = names["saturation"](6).set_index(["component", "state"])["multiple"]
    assert multiples["search", "one zone down"] == pytest.approx(4 * 300 / 600)


@pytest.mark.parametrize(
    ("keys", "heading", "last_month"),
    [({}, "total (USD)", "+11"), ({"cluster.price": 1200, "workload.as_of": "2026-01-01"}, "total", "Dec 2026")],
)
def test_the_budget_has_the_total_the_currency_and_the_months_of_its_plan(notebook, keys, heading, last_month):
    plan = read_plan(TEST_PLANS / "questions" / "etcd.toml", {"workload.growth": "60%", **keys})
    names, _ = notebook("17", "totals", plan)
    assert names["totals"][heading][0] == pytest.approx(plan.forecast().cost)
    assert names["budget"].index[-1] == last_month


def test_the_forecast_of_a_system_has_the_orders_the_nodes_of_each_component_and_the_currency(notebook):
    plan = read_plan(SHOP, {"workload.growth": "100%", "workload.as_of": "2027-01-01"})
    names, texts = notebook("17", "the end", plan)
    assert texts[0].startswith(f"**{plan.forecast().decision}.**")
    assert names["components"].columns.tolist() == [f"nodes of {name}" for name in plan.system.parts]
    assert "total (USD)" in names["totals"]


@pytest.mark.parametrize("growth", ["20%", {"p5": "10%", "p50": "20%", "p95": "60%"}], ids=["steady", "range"])
def test_the_median_of_the_lesson_runs_out_with_the_plan(notebook, growth):
    names, _ = notebook("17", "months_until", even_cluster().replace(growth=growth), months=24)
    assert names["limit"] == pytest.approx(24_000, rel=0.01)
    assert names["months_until"](0.5) == pytest.approx(12, abs=1)


def test_a_distant_limit_is_still_that_of_the_plan(notebook):
    names, texts = notebook("17", "the end", even_cluster().replace(rate=500, growth="50%"))
    assert names["limit"] == pytest.approx(24_000, rel=0.01)
    assert "Made up for this chart: range of growth, lead time." in texts[-1]


def test_a_plan_above_its_limit_is_told_which_numbers_are_made_up(notebook):
    plan = even_cluster().replace(rate=15_000, growth="50%", **{"targets.lead_time": "3 months"})
    _, texts = notebook("17", "the end", plan)
    assert "That is above its limit of 24k, so the charts use a made-up" in " ".join(" ".join(texts).split())
    assert "Made up for this chart: limit, range of growth." in texts[-1]


def test_the_example_is_not_added_to_the_readers_other_plans(notebook, tmp_path):
    plan = even_cluster().replace(growth="50%", as_of="2027-01-01", **{"cluster.price": 1200})
    plan.to_toml(tmp_path / "search.toml")
    names, texts = notebook("17", "lesson", others=[str(tmp_path / "search.toml")])
    assert [forecast.cost for forecast in names["given"].portfolio.forecasts.values()] == pytest.approx(
        [plan.forecast().cost]
    )
    assert "The sections on a single plan use the example" in texts[0]
