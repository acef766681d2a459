"""The lessons on moving data, hot keys, latency, leaders and replicas show the reader's numbers, and only those."""

import re
from itertools import combinations

import matplotlib as mpl
import matplotlib.pyplot as plt
import numpy as np
import pytest
from notebooks.test_other_clusters import code, run, run_for_text, slider_moves  # noqa: F401
from notebooks.test_own_numbers import YEAR, path_of
from paths import TEST_PLANS

from scalemodel import Plan

pytestmark = pytest.mark.slow

WORKLOAD = {"rate": 5000, "objects": 10**9, "object_bytes": 1000, "read_fraction": 0.8}


def run_notebook(number, *, whole=True, **parameters):
    """Run a notebook or its opening. Return its names, the text of each cell, and its axes by their titles."""
    first, *cells = code(path_of(number))
    names = {}
    run(first.source, names)
    assert parameters.keys() <= names.keys()
    names |= parameters
    texts, charts = [], {}
    for cell in cells if whole else cells[:1]:
        with mpl.rc_context({"backend": "agg"}):
            texts.append(run_for_text(cell.source, names))
        for figure in map(plt.figure, plt.get_fignums()):
            charts |= {ax.get_title("left") or ax.get_title(): ax for ax in figure.axes}
        plt.close("all")
    return names, texts, charts


def saved(folder, **tables):
    return str(Plan.of(**tables).to_toml(folder / "plan.toml"))


def test_the_hedge_delay_moves_the_curves_after_the_last_cell(slider_moves):  # noqa: F811
    run_notebook("04")
    with mpl.rc_context({"backend": "agg"}):
        early, late = (draw(**values).to_frame() for draw, values in slider_moves if "percentile" in values)
    plt.close("all")
    assert early["p99 (ms)"][1] < late["p99 (ms)"][1] / 5


def test_the_first_answer_on_hedging_agrees_with_the_charts_below_it():
    names, texts, _ = run_notebook("04", p50="2 ms", p99="45 ms", correlation=0.9, page_reads=35)
    idle = names["given"].idle_hedge.to_frame().set_index("reads").loc["not hedged"]
    assert idle["p99_ms"] == pytest.approx(1000 * names["plain_read"].quantile(0.99))
    assert idle["page_p50_ms"] == pytest.approx(names["median_page_ms"](35))

    plain_ms, hedged_ms = map(float, re.search(r"goes from (\d+) ms to (\d+) ms", texts[0]).groups())
    p99s = names["by_delay"].set_index("delay")["p99 (ms)"]
    assert [plain_ms, hedged_ms] == pytest.approx([p99s["never"], p99s["p95"]], abs=1)
    assert texts[0].startswith("**This hedge gains little.**")


def test_a_budget_in_percent_is_marked_as_a_share():
    _, texts, charts = run_notebook("04", budget="12%")
    assert "budget 12%" in texts[0]
    (line,) = (line for line in charts["What extra load buys at the tail"].lines if line.get_label() == "budget")
    assert line.get_xdata()[0] == pytest.approx(0.12)


def test_the_quoted_quorum_read_has_a_bar_among_the_levels():
    _, texts, charts = run_notebook("05", p50="23 ms", p99="28 ms")
    quoted_ms = float(re.search(r"has a p99 of \*\*([\d.]+) ms", texts[0])[1])
    ax = charts["What fresh reads cost in latency"]
    reads = {
        label.get_text(): bar.get_width() for label, bar in zip(ax.get_yticklabels(), ax.containers[0], strict=True)
    }
    assert reads["R=2, W=2, 0% stale"] == pytest.approx(quoted_ms, rel=0.03)


def test_availability_and_replication_factor_open_with_the_same_downtimes():
    first, second = (run_notebook(number, whole=False)[1][0].splitlines()[0] for number in ("10", "18"))
    assert re.findall(r"\*\*(.+?)\*\*", first) == re.findall(r"\*\*(.+?)\*\*", second) == ["40.9 min", "54 min"]
    assert "**54 min** per year with 5 replicas in 3 zones" in first


@pytest.mark.parametrize(
    ("nodes", "zones", "reason"),
    [(12, 3, "Five can be worse"), (6, 3, "No zone holds"), (12, 4, "No zone holds"), (12, 2, "majority of both")],
)
def test_the_replica_lesson_opens_with_the_plans_downtimes_and_their_reason(nodes, zones, reason):
    names, (text,), _ = run_notebook("18", whole=False, nodes=nodes, zones=zones, p50="2 ms", p99="20 ms")
    bold = r"\*\*(.+?)\*\*"
    assert re.findall(bold, text) == re.findall(bold, names["lesson"].answer.three_or_five)
    assert reason in text
    replica = names["given"].latency  # a quorum of three waits for its coordinator, and for one replica a hop later
    p99 = float(re.search(r"read in ([\d.]+) ms", text)[1]) / 1000
    assert replica.cdf(p99) * replica.cdf(p99 - replica.quantile(0.05)) == pytest.approx(0.99, abs=1e-4)


def test_the_availability_lesson_answers_for_a_log_of_outages(tmp_path):
    """Twelve nodes for a quarter of a year, with an outage of six hours."""
    (path := tmp_path / "outages.csv").write_text(
        "node,start,end\ndb-3,2026-02-03 09:00,2026-02-03 15:00\n", encoding="utf-8"
    )
    _, texts, _ = run_notebook("10", nodes=12, outages=path, period=("2026-01-01", "2026-04-02 07:30"))
    down = 1 - (1 - 0.001421) * (1 - 0.0001)
    assert f"**{YEAR / 60 * (3 * down**2 - 2 * down**3):.3g} min** per year with 3 replicas" in texts[0]
    assert "from 1 outage of 12 nodes" in texts[0]
    assert "Estimated from your log: node down 0.14%. By default: zone down 0.01%, overdispersion 1 (" in texts[0]
    assert 'p50 = "0.1421%"' in "".join(texts)


def test_the_downtime_of_some_key_is_for_the_typed_nodes_in_unequal_zones():
    _, texts, charts = run_notebook("10", nodes=10)
    assert 10 in charts["Some key is down far more often than one key"].lines[0].get_xdata()
    assert re.search(r"^ *10 +some key, 16 tokens", "\n".join(texts), re.MULTILINE)


def test_the_ring_has_the_hottest_named_key_wherever_the_plan_lists_it(tmp_path):
    workload = WORKLOAD | {"hot_keys": {"warm": "1%", "hot": "20%"}}
    plan = saved(tmp_path, system="cassandra", workload=workload, cluster={"nodes": 12, "zones": 3, "capacity": 9000})
    names, texts, _ = run_notebook("01", plan=plan)
    assert "hottest key at 20.0%" in "".join(texts)
    assert names["imbalance_of"](names["keys"]) == pytest.approx(12 * (0.2 / 3 + 0.8 / 12), rel=0.03)


def test_only_the_verdict_on_replicas_has_prices():
    _, texts, charts = run_notebook("18")
    ax = charts["Cost and downtime by replication factor"]
    assert ax.collections[0].get_offsets()[0, 0] == 1
    assert ["$" in text for text in texts] == [False] * (len(texts) - 1) + [True]


def test_four_replicas_in_three_zones_have_one_downtime_and_a_label_of_their_own():
    _, texts, charts = run_notebook("18", nodes=9, zones=3, node_down="0.2%")
    node, zone = 0.002, 0.0001
    # The zone with two replicas, or any two failures. The two nodes of that zone count twice, for its bad periods.
    by_hand = YEAR / 60 * (zone + 7 * node**2 + 6 * node * zone)
    one_key = charts["Three downtimes by replication factor"].lines[0].get_ydata()
    assert one_key[3] == pytest.approx(by_hand, rel=0.005)
    assert sum(bool(re.search(r"^ *4 .* 67\.9 ", text, re.MULTILINE)) for text in texts) == 2
    assert "option" not in "".join(texts), "a verdict on the load of the example"

    figure = charts["Cost and downtime by replication factor"].figure
    figure.draw_without_rendering()
    labels = [text for text in figure.findobj(mpl.text.Text) if re.fullmatch(r"RF \d", text.get_text())]
    assert len(labels) == 5
    assert not any(a.get_window_extent().overlaps(b.get_window_extent()) for a, b in combinations(labels, 2))


def test_a_bandwidth_with_its_unit_halves_the_copying():
    _, texts, charts = run_notebook("02", bandwidth="50 MB/s")
    assert "**42 min** if a node fails" in texts[0]  # 8 nodes send 1,000 GB
    assert "From the first cell: bandwidth 50 MB/s." in texts[0]
    assert "Smaller nodes join sooner, at 50 MB/s" in charts


@pytest.mark.parametrize("number", ["02", "03"])
def test_a_question_that_does_not_apply_gets_no_verdict_on_the_example(number):
    _, texts, _ = run_notebook(number, plan=str(TEST_PLANS / "notebooks" / "postgresql.toml"))
    assert "**The question does not apply to your plan, because every node holds all" in texts[0]
    assert "Every node holds all" in texts[-1]
    assert not re.search("Replace a failed node|cache for the|Messages|Trending", texts[-1])


@pytest.mark.parametrize(("nodes", "zones", "exchanging"), [(30, 3, 10), (20, 4, 20), (7, 1, 7), (8, 2, 8)])
def test_a_removal_spreads_the_data_of_the_readers_node(tmp_path, nodes, zones, exchanging):
    cluster = {"nodes": nodes, "zones": zones, "capacity": 9000}
    names, *_ = run_notebook("02", plan=saved(tmp_path, system="cassandra", workload=WORKLOAD, cluster=cluster))
    removal = names["changes"].iloc[:, 0].dropna()
    assert (len(removal), names["exchanging"]) == (nodes, exchanging)
    assert -removal.min() == pytest.approx(3000 / nodes, rel=0.15)
    assert 0 < (removal > 1e-6).sum() < exchanging


@pytest.mark.parametrize("nodes", [1, 40])
def test_the_hot_key_lesson_has_the_readers_nodes_and_named_key(tmp_path, nodes):
    workload = WORKLOAD | {"hot_keys": {"home": 0.2}}
    cluster = {"nodes": nodes, "zones": min(nodes, 3), "capacity": 9000}
    names, *_ = run_notebook("03", plan=saved(tmp_path, system="cassandra", workload=workload, cluster=cluster))
    assert names["by_nodes"]["nodes"][0] == nodes
    assert names["remedies"].loc["none", 1.0] == pytest.approx(0.2 * max(nodes, 4) + 0.8, rel=0.02)


@pytest.mark.parametrize(
    ("positions", "to_majority"), [((0, 40), 40), ((0, 10, 90), 10), ((0, 10, 30, 70, 150), 30)], ids=str
)
def test_a_write_waits_for_the_nearest_majority_of_the_readers_regions(tmp_path, positions, to_majority):
    regions = {f"region{position}": position for position in positions}
    trips = [{"between": [a, b], "seconds": f"{regions[b] - regions[a]} ms"} for a, b in combinations(regions, 2)]
    cluster = {"nodes": 3 * len(regions), "regions": list(regions), "round_trips": trips, "capacity": 9000}
    placement = {"replicas": max(len(regions), 3)}
    plan = saved(tmp_path, system="cockroachdb", workload=WORKLOAD, cluster=cluster, placement=placement)
    names, *_ = run_notebook("06", plan=plan)
    writes_ms = [1000 * names["raft"].commit_latency(region).mean() for region in regions]
    assert writes_ms == pytest.approx(np.add(positions, to_majority))
    assert names["rows"][0]["write (ms)"] == pytest.approx(to_majority)


def test_a_limit_in_percent_chooses_the_same_hashing_scheme_as_its_multiple():
    first, *cells = code(path_of("81"))
    names = {}
    run(first.source, names)
    names["nodes"] = 6
    schemes, requirements, *_ = cells
    run(schemes.source, names)

    def qualified(uneven):
        names["uneven"] = uneven
        run(requirements.source, names)
        return names["qualified"]

    assert qualified("5%") == qualified(1.05) != qualified("50%")


@pytest.mark.parametrize("number", ["02", "06", "07"])
def test_the_advice_for_the_example_is_set_apart_once_if_the_question_does_not_apply(number):
    _, (text,), _ = run_notebook(number, whole=False, plan=str(TEST_PLANS / "notebooks" / "postgresql.toml"))
    _, advice, _ = text.splitlines()
    assert advice.startswith("- For the example, the answer would be: ")
    assert advice.count("For the example") == 1
