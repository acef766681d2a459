"""The ranges of a sensitivity analysis, and the sizes and costs of searches, on nodes that share the load evenly."""

import math

import numpy as np
import pandas as pd
import pytest
from inline_snapshot import snapshot
from scipy import stats
from wording import says

from scalemodel.plan import Plan, optimize_robust, sensitivity
from scalemodel.plan.evaluation.scenarios.scenarios import Scenarios
from scalemodel.plan.search.designs.optimum import optimize_machines
from scalemodel.plan.search.designs.pareto_front import non_dominated
from scalemodel.plan.search.sensitivity.sensitivity_inputs import SystemVariations, cluster_inputs, display_value

UNCERTAIN_RATE = {"p5": 2500, "p50": 5000, "p95": 10_000}


def even(**tables):
    """Return a peak of 10,000 requests/s on nodes that may serve 1,200 each."""
    defaults = {
        "workload": {"rate": 5000, "peak": 2},
        "cluster": {"nodes": 12, "capacity": 2000, "price": 700},
        "placement": {"replicas": 1},
        "targets": {"utilisation": 0.6},
    }
    return Plan.of(**defaults | tables)


def assert_ranges(inputs, expected):
    ranges = {varied.key: (display_value(varied.low), display_value(varied.high)) for varied in inputs}
    assert {key: ranges.get(key) for key in expected} == {key: pytest.approx(ends) for key, ends in expected.items()}


def test_inputs_are_ranked_by_the_nodes_that_they_need_in_a_year():
    """The peak is then 8,250 requests/s, for 6.9 nodes."""
    answer = sensitivity(even(workload={"rate": 5000, "peak": 1.1, "growth": 0.5}), swing=0.4)
    assert answer.nodes == 7
    assert answer.table.drop(columns="default").to_numpy().tolist() == [
        pytest.approx(["cluster.capacity", 1200, 2800, 12, 5]),
        pytest.approx(["workload.rate", 3000, 7000, 5, 10]),
        pytest.approx(["workload.peak", 1, 1.54, 7, 10]),
        pytest.approx(["workload.growth", 0.3, 0.7, 6, 8]),
    ]


def test_a_stated_input_varies_by_the_swing_and_a_default_by_its_uncertainty():
    plan = even(
        workload={"rate": UNCERTAIN_RATE, "read_fraction": 0.9, "objects": 1001},
        cluster={"nodes": 3, "vcpu": 4, "operations_per_vcpu": 500},
        latency={"read": {"p50": "2 ms", "p90": "5 ms"}, "write": "10 ms", "contention": 2},
        targets={"read_p99": 0.1, "availability": 0.9},
    )
    expected = {
        "workload.rate": (2500, 10_000),
        "workload.read_fraction": (0.72, 1),
        "workload.objects": (801, 1202),
        "cluster.operations_per_vcpu": (400, 600),
        "latency.read": (0.004, 0.006),
        "latency.write": (0.008, 0.012),
        "latency.contention": (1.6, 2.4),
    }
    assert_ranges(cluster_inputs(plan, 0.2), expected)
    assert_ranges(cluster_inputs(even(targets={"read_p99": 0.1}), 0.2), {"latency.read": (0.002 / 3, 0.006)})


@pytest.mark.parametrize(("hits", "ends"), [(0.9, (0.88, 0.92)), (0.2, (0.1, 0.36))])
def test_an_observed_cache_varies_by_its_misses_and_keeps_half_of_its_hits(hits, ends):
    plan = even(
        workload={"rate": 5000, "objects": 1e6},
        cluster={"nodes": 3},
        cache={"objects": 1e5},
        observed={"rate": 5000, "nodes": 3, "replicas": 1, "cpu": 0.9, "hits": hits, "cache": {"objects": 1e5}},
    )
    assert_ranges(cluster_inputs(plan, 0.2), {"observed.hits": ends, "observed.cpu": (0.72, 0.99)})


def test_each_component_of_a_system_has_its_own_ranges():
    plan = Plan.of(
        requests={"page": {"rate": 50, "service": "web", "calls": ["cache"], "p99": "9 s"}},
        services={"web": {"nodes": 1, "capacity": 1000, "latency": "10 ms"}},
        caches={"cache": {"nodes": 1, "capacity": 9000, "latency": "1 ms", "hits": 0.75, "calls": ["db"]}},
        stores={"db": {"system": "postgresql", "nodes": 1, "capacity": 4000, "latency": "5 ms"}},
    )
    expected = {
        "requests.page.rate": (40, 60),
        "services.web.capacity": (800, 1200),
        "services.web.latency": (0.008, 0.012),
        "caches.cache.hits": (0.7, 0.8),
        "stores.db.capacity": (3200, 4800),
        "stores.db.latency": (0.004, 0.006),
    }
    assert_ranges(SystemVariations(plan, 0.2).inputs(), expected)


def test_the_optimum_is_the_smallest_allowed_size_that_carries_the_load():
    best = even(explore={"nodes": [6, 9, 12], "replicas": [1, 2]}).replace(zones=3).optimize(objective="nodes")
    assert (best.design.nodes, best.design.replicas) == (9, 1)
    assert says(best.title, snapshot("Smallest listed design that meets all targets: {} nodes"), 9)


@pytest.mark.parametrize(("explore", "nodes"), [({}, 9), ({"nodes": [9, 12, 18]}, 9), ({"nodes": [60, 90]}, 60)])
def test_the_closest_design_has_the_nodes_for_its_load(explore, nodes):
    """The p99 is at least 46 ms. The load needs nine nodes."""
    plan = even(
        latency={"read": 0.01, "contention": 1},
        targets={"utilisation": 0.6, "read_p99": 0.02},
        explore={"replicas": [1], **explore},
    )
    best = plan.replace(zones=3).optimize()
    assert (best.found, best.design.nodes) == (False, nodes)
    assert says(best.title, snapshot(", but read p99 exceeds {}"), "20 ms")


def test_a_front_has_whole_zones_up_to_three_times_the_minimum():
    plan = even(latency={"read": 0.05, "contention": 1}, explore={"replicas": [1]}).replace(zones=3)
    table = plan.pareto(objectives=("nodes", "read_p99")).table
    nodes = np.array([9, 12, 15, 18, 27])
    assert table["nodes"].tolist() == nodes.tolist()
    assert table["read_p99"].tolist() == pytest.approx(0.05 * math.log(100) / (1 - 5 / nodes), rel=0.01)


def test_a_front_ignores_gains_below_5_percent_but_keeps_the_cheapest_design():
    points = [(100, 50), (102, 40), (120, 39), (130, 30), (133, 20)]
    front = non_dominated([(point, point) for point in points], lambda point: (point, point))
    assert [cost for cost, _ in front] == [100, 102, 133]


def test_a_front_has_the_judged_figures_and_judges_no_design_that_it_already_beats():
    judged = {"grows": ((103, 50), "grows"), "stays": ((100, 50), "stays"), "fails": None}
    drafts = [((80, 50), "fails"), ((90, 50), "grows"), ((95, 40), "stays"), ((120, 60), "beaten")]
    assert non_dominated(drafts, judged.__getitem__) == ["grows"]
    assert non_dominated([drafts[0], *drafts[2:]], judged.__getitem__) == ["stays"]


def on_machines(folder, prices, **tables):
    """Return the plan with a list of prices by vCPUs. Each vCPU may serve 600 requests/s."""
    rows = "".join(f"m{vcpu},{vcpu},64 GB,500 GB,{price}\n" for vcpu, price in prices.items())
    (folder / "prices.csv").write_text(f"machine,vcpu,memory,disk,price per year\n{rows}", "utf-8")
    cluster = {"nodes": 12, "machine": "m2", "machines": str(folder / "prices.csv"), "operations_per_vcpu": 1000}
    return even(cluster=cluster, **tables)


@pytest.mark.parametrize(("objective", "design"), [("cost", ["m2", 9, 9000]), ("nodes", ["m18", 1, 12_000])])
def test_the_search_of_all_machines_has_the_objective(tmp_path, objective, design):
    """The load needs 16.7 vCPUs. They cost 9,000, 9,600, 9,060, 9,680 and 12,000."""
    plan = on_machines(tmp_path, {2: 1000, 3: 1600, 6: 3020, 9: 4840, 18: 12_000})
    best = optimize_machines(plan, objective)
    assert [best.design.machine, best.design.nodes, best.cost] == design


@pytest.fixture
def uncertain(tmp_path):
    workload = {"rate": UNCERTAIN_RATE, "peak": 2}
    return on_machines(tmp_path, {2: 1000, 5: 2310}, workload=workload, explore={"machine": ["m2", "m5"]})


def test_the_robust_design_is_a_quantile_of_the_scenarios(uncertain):
    hedge = optimize_robust(uncertain, confidence=0.75)
    nodes = np.ceil(2 * Scenarios.of(uncertain, 512).drawn["workload.rate"] / [[1200], [3000]])
    costs = nodes * [[1000], [2310]]
    robust_costs = np.sort(costs)[:, 383]
    best = robust_costs.argmin()
    assert (hedge.design.machine, hedge.cost, hedge.found) == (["m2", "m5"][best], robust_costs[best], True)
    assert hedge.probability == (costs[best] <= hedge.cost).mean()
    assert hedge.hedge.current_kept == (nodes[0] <= 12).mean()
    assert hedge.table["cost"].tolist() == sorted(robust_costs)


@pytest.mark.slow
@pytest.mark.parametrize(
    "measured", [pd.Series(pd.to_timedelta(np.geomspace(0.5, 5, 2000), "ms")), stats.lognorm(0.5, scale=0.001)]
)
def test_a_measured_latency_is_held_and_percentiles_are_varied(measured, tmp_path):
    plan = even(
        workload={"rate": 5000, "read_fraction": 0.5},
        latency={"read": measured, "write": {"p50": "1 ms", "p99": "4 ms"}},
        targets={"read_p99": "40 ms", "write_p99": "40 ms"},
    )
    assert {"latency.read", "latency.write"} & set(plan.sensitivity().to_frame()["key"]) == {"latency.write"}
    plan.report(tmp_path / "report.html")
    assert "<html" in (tmp_path / "report.html").read_text(encoding="utf-8")
