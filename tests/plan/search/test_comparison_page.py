"""The page that a comparison of plans hands over."""

import pytest
from pages import Page

from scalemodel import Plan, compare
from scalemodel.errors import InputError
from scalemodel.plan.search.comparison.option_table import table_text

PLAN = Plan.of(
    title="Shop",
    workload={"rate": 4500},
    cluster={"nodes": 6, "zones": 3, "capacity": 3000, "price": 1000},
    targets={"utilisation": "70%"},
)
GROWING = PLAN.replace(growth="100%")
GIVES_UP = "What this choice gives up"
LOSERS = "Why the other options lose"


def page_of(comparison, tmp_path):
    return Page(comparison.report(tmp_path / "page.html"))


@pytest.mark.slow
def test_the_page_explains_each_option(tmp_path):
    comparison = PLAN.compare(nodes=[3, 6, 12])
    page = page_of(comparison, tmp_path)
    assert comparison.best == "nodes 6"
    assert comparison.title in page.text
    assert [row[0] for row in page.rows] == ["nodes 3", "nodes 6", "nodes 12"]
    assert page.best_rows == [1]
    dearer, failing = page.lists[LOSERS]
    assert dearer.startswith('"nodes 12" costs 6,000/year more')
    assert failing.startswith('"nodes 3" fails')
    assert any(text.startswith('"nodes 12" offers') and "headroom" in text for text in page.lists[GIVES_UP])
    load, targets, *_ = page.lists["Assumptions"]
    assert "4.5k requests/s" in load
    assert "70%" in targets
    assert "tolerated" not in targets
    assert [source.partition(";")[0] for source in page.sources] == ["data:image/svg+xml"]
    assert "picture" in page.tags


@pytest.mark.slow
@pytest.mark.parametrize(
    ("vary", "heading"),
    [({"nodes": [3, 4]}, "Why each option fails"), ({"rate": [1000, 2000]}, "What each case needs")],
)
def test_without_a_choice_no_row_is_marked(tmp_path, vary, heading):
    page = page_of(PLAN.replace(rate=6000).compare(**vary), tmp_path)
    assert len(page.lists[heading]) == 2
    assert GIVES_UP not in page.lists
    assert page.best_rows == []


@pytest.mark.slow
def test_one_option_has_no_losers(tmp_path):
    page = page_of(PLAN.compare(), tmp_path)
    assert page.best_rows == [0]
    assert LOSERS not in page.lists


@pytest.mark.slow
def test_many_options_keep_the_first_and_the_nearest_to_the_best(tmp_path):
    comparison = PLAN.compare(nodes=range(45, 0, -3))
    page = page_of(comparison, tmp_path)
    assert [row[0] for row in page.rows] == [f"nodes {nodes}" for nodes in (45, *range(33, 0, -3))]
    assert page.rows[page.best_rows[0]][0] == comparison.best
    assert "Of 15 options" in page.text


@pytest.mark.slow
def test_names_stay_text(tmp_path):
    name = r"""<script>alert("x")</script> &amp; `old` '$\nofunction$'"""
    plan = PLAN.replace(title=name)
    page = page_of(compare({name: plan, f"{name}2": plan.replace(nodes=3)}), tmp_path)
    assert "script" not in page.tags
    assert page.rows[0][0] == name
    assert page.lists[LOSERS][0].startswith(f'"{name}2" fails')


@pytest.mark.slow
def test_the_choice_gives_up_the_saving_of_a_riskier_option(tmp_path):
    page = page_of(compare({"safe": PLAN, "risky": PLAN.replace(nodes=5, consistency="ONE")}), tmp_path)
    assert page.lists[GIVES_UP] == ['"risky" offers a saving of 1,000/year.']
    assert "can lose acknowledged writes" in page.lists[LOSERS][0]


@pytest.mark.slow
def test_without_prices_an_option_loses_by_its_nodes(tmp_path):
    web = {"nodes": 2, "workers": 4, "latency": "5 ms"}
    plan = Plan.of(requests={"get": {"rate": 900, "service": "web"}}, services={"web": web})
    (reason,) = page_of(plan.compare(**{"services.web.nodes": [2, 4]}), tmp_path).lists[LOSERS]
    assert reason.endswith("It has 4 nodes (instead of 2).")


@pytest.mark.slow
def test_the_page_explains_its_cells_of_lost_writes(tmp_path):
    """Kafka waits for three replicas, or for two while one lags. With two zones, one has two of the replicas."""
    cluster = {"nodes": 6, "zones": 2, "capacity": 9000}
    kafka = Plan.of(system="kafka", workload={"rate": 100}, cluster=cluster, placement={"min_in_sync": 2})
    aurora = Plan.of(system="aurora", workload={"rate": 100}, cluster=cluster | {"nodes": 2})
    page = page_of(compare({"Kafka": kafka, "Aurora": aurora}), tmp_path)
    assert "2–3 nodes or a zone" in page.rows[0]
    assert "Where a range of failures" in page.text
    assert '"Aurora": "Writes lost with" counts the nodes of the shared storage' in page.text


@pytest.mark.slow
def test_the_page_states_the_growth_that_ends_the_choice(tmp_path):
    page = page_of(GROWING.compare(nodes=[6, 12]), tmp_path)
    assert "The load is assumed to grow by 100% per year." in page.lists["Assumptions"]


def test_another_file_stays(tmp_path):
    path = tmp_path / "notes.html"
    path.write_text("mine", encoding="utf-8")
    with pytest.raises(InputError, match="is not a report"):
        PLAN.compare().report(path)
    assert path.read_text(encoding="utf-8") == "mine"


def test_the_headline_says_if_the_choice_lasts_less_than_the_horizon():
    # Six nodes are 50% busy. A load that doubles in a year reaches 70% after 12 log2(1.4) = 5.8 months, in month 6.
    assert GROWING.compare(nodes=[6, 12]).title.endswith(", but it lasts only 6 months")
    assert GROWING.replace(rate=6290).compare(nodes=[6, 12]).title.endswith(", but it lasts less than a month")
    assert "last" not in GROWING.compare(nodes=[12, 15]).title
    assert "last" not in PLAN.compare(nodes=[6, 12]).title


def test_varied_nodes_have_one_column():
    table, _ = table_text(PLAN.compare(nodes=[6, 12])._distinct)
    assert table.split().count("nodes") - table.count("2 nodes") == 1
