"""The first answers and the numbers of the lessons on load tests and on forecasts."""

import matplotlib.pyplot as plt
import pytest
from notebooks.test_other_clusters import run_for_text
from paths import ROOT

from scalemodel import Plan, read_plan
from scalemodel.plan import Lesson
from scalemodel.plan.lessons.openings.load_tests import CapacityForPlan

pytestmark = pytest.mark.slow

SAMPLE_TEST = str(ROOT / "data" / "step_test.csv.gz")

EVEN = {
    "workload": {"rate": 10_000, "peak": 2, "read_fraction": 0.5, "objects": 10**9, "alpha": 0},
    "cluster": {"nodes": 24, "zones": 3, "capacity": 5_000, "price": 1200},
    "targets": {"utilisation": "60%", "tolerate": "zone"},
}
"""With a zone down, a request causes 2 operations on 16 nodes, so the limit is 24,000 requests/s."""


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    yield
    plt.close("all")


def saved(name, **changes):
    return str(Plan.of(title=name, **EVEN).replace(**changes).to_toml(f"{name}.toml"))


def opening(lesson):
    return run_for_text("lesson.show(lesson.answer)", {"lesson": lesson})


def test_the_bar_of_the_busiest_node_names_its_failure():
    rows = CapacityForPlan(Plan.of(**EVEN).load_tests(), is_sample=False).to_frame()
    assert "1 zone down" in rows["quantity"][0]
    assert rows["operations_per_s"].tolist() == pytest.approx([2 * 20_000 / 16, 5_000], rel=0.01)


def test_the_sample_test_sizes_only_the_example():
    example = Lesson.read(None, "launch.toml", "load-tests")
    assert example.numbers.worked_answer.capacity == pytest.approx(15_000, rel=0.01)
    assert example.answer.found is None, "saved notebooks take this for the reader's test"
    assert Lesson.read(saved("mine"), "launch.toml", "load-tests").numbers.worked_answer.capacity is None


@pytest.mark.parametrize("tested", [3, 12])
def test_the_nodes_of_a_test_without_a_plan_share_its_throughput_evenly(tested):
    """Saved notebooks state the throughput of the test as this product."""
    node = Lesson.read(None, "launch.toml", "load-tests", log=SAMPLE_TEST, tested=tested).answer.found
    assert node.planned_capacity.estimate.value * node.nodes == pytest.approx(15_020, rel=0.001)


def test_an_overload_in_a_saturated_test_names_the_line_for_the_plan():
    text = opening(Lesson.read(saved("mine", rate=100_000), "launch.toml", "load-tests", log=SAMPLE_TEST))
    assert text.startswith("**Your plan is overloaded")
    assert "cluster.capacity = " in text
    assert "the cluster needs" in text


def test_the_limits_of_a_plan_without_a_date_have_their_months():
    given = Lesson.read(saved("mine", growth="40%"), "budget.toml", "forecast", others=[]).numbers
    first = given.resource_limits.iloc[0]
    assert first["resource"].startswith("CPU")
    assert any(months in first["runs out"] for months in "67")  # 12 ln 1.2 / ln 1.4 = 6.5


@pytest.mark.parametrize("others", [["search.toml"], "search.toml"], ids=["list", "name"])
def test_the_answer_the_limits_and_the_budget_cover_all_plans(others):
    paths = [saved("mine", growth="10%", as_of="2027-01-01"), saved("search", growth="80%", as_of="2027-01-01")]
    lesson = Lesson.read(paths[0], "budget.toml", "forecast", others=others)
    text = opening(lesson)
    assert text.startswith("**search: ")
    assert text.count("**") == 2
    assert lesson.numbers.resource_limits["plan"].head(2).tolist() == ["search", "mine"]
    costs = [read_plan(path).forecast().cost for path in paths]
    assert lesson.numbers.spending["orders"].sum() == pytest.approx(sum(costs))


def test_the_order_of_the_other_plans_is_theirs_if_the_first_plan_does_not_grow():
    others = [saved("search", growth="80%", as_of="2027-01-01")]
    order, notice, *_ = opening(Lesson.read(saved("mine"), "budget.toml", "forecast", others=others)).splitlines()
    assert order.startswith("**search: ")
    assert "example" not in order
    assert notice.startswith("- The question does not apply to your plan")


def test_the_planned_figures_of_the_notebook_work_in_a_plan_file(tmp_path):
    (tmp_path / "finance.csv").write_text("month,customers\n2027-01,50\n2027-02,51\n", encoding="utf-8")
    path = saved("mine", growth={"file": "finance.csv"}, as_of="2027-01-01")
    peaks = Lesson.read(path, "budget.toml", "forecast").numbers.monthly["peak_p50"]
    assert peaks["Feb 2027"] == pytest.approx(20_000 * 51 / 50, rel=0.01)
