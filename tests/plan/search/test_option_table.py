"""The table and the chart of a comparison: a row for each option, with the price of each choice."""

import matplotlib.pyplot as plt
import pytest

from scalemodel import Plan, compare
from scalemodel.plan.search.comparison.comparison_rows import _guarantees
from scalemodel.plan.search.comparison.option_table import legend_of, rows_of_options

REGIONS = ["eu-west-1", "us-east-1", "us-west-2"]
WALLET = Plan.of(
    system="cassandra",
    workload={"rate": 30_000, "peak": 1.8, "read_fraction": 0.75, "data": "2.4 TB", "object_bytes": "1.2 kB"},
    cluster={"nodes": 27, "zones": 3, "machine": "i4i.2xlarge"},
    observed={"rate": 54_000, "nodes": 12, "machine": "i4i.2xlarge", "cpu": "38%", "read_p99": "8 ms"},
    risks={"down": {"node": "0.2%", "zone": "0.02%", "region": "0.01%"}},
    targets={"utilisation": "70%", "tolerate": "zone"},
)
GLOBAL = WALLET.replace(replicas=5, consistency="QUORUM", **{"cluster.regions": REGIONS})


@pytest.fixture(scope="module")
def three():
    return compare({"current": WALLET, "one": WALLET.replace(consistency="ONE"), "global": GLOBAL})


@pytest.fixture(scope="module")
def twelve():
    layouts = {"cluster.regions": [REGIONS[:1], REGIONS]}
    return WALLET.compare(**layouts, replicas=[3, 5], consistency=["ONE", "LOCAL_QUORUM", "QUORUM"])


def cells_of(comparison):
    head, *rows = ([entry.text for entry in row] for row in rows_of_options(comparison._distinct))
    return {name: dict(zip(head[1:], cells, strict=True)) for name, *cells in rows}


def panels_of(comparison):
    figure = comparison.plot().figure
    plt.close(figure)
    return {
        " ".join(ax.get_xlabel().split()): [text.get_text().replace("\\", "") for text in ax.texts]
        for ax in figure.axes
    }


def test_twelve_options_fit_forty_lines_with_a_row_each(twelve):
    lines = str(twelve).splitlines()
    assert len(lines) <= 40
    assert max(map(len, lines)) <= 80
    rows = [line.split() for line in lines if line.endswith(("✓", "✗"))]
    assert [row[0] for row in rows] == ["ONE", "LOCAL_QUORUM", "QUORUM"] * 4
    assert [row[-1] == "✓" for row in rows] == [option.holds for option in twelve.options]


def test_the_full_text_has_the_reasons_that_the_short_one_counts(twelve):
    full_text = " ".join(twelve.full_text().split())
    assert "more reasons" in str(twelve)
    assert all(f'"{option.name}"' in full_text for option in twelve.options)
    assert "price basis" in full_text
    assert "price basis" not in str(twelve)


def test_a_row_has_the_price_of_its_choice(three):
    cells = cells_of(three)
    assert [row["writes lost with"] for row in cells.values()] == ["2 nodes or a region", "1 node", "3 nodes"]
    assert [row["stale reads"] == "never" for row in cells.values()] == [True, False, True]
    assert cells["global"]["read p99"] == "80 ms"


def test_the_full_table_also_names_the_region_that_loses_writes(three):
    assert dict(_guarantees(three._distinct))["writes lost with"] == ["2 nodes or a region", "1 node", "3 nodes"]


def test_the_answer_explains_its_choice_and_its_cells(three):
    assert three.best == "current"
    assert "because cheaper" not in three.title
    smaller_one = compare({"current": WALLET, "one": WALLET.replace(consistency="ONE", nodes=12)})
    assert smaller_one.best == "current"
    assert smaller_one.title.endswith("because cheaper ones put more writes at risk")
    legend = legend_of(three._distinct)
    assert "The cost covers nodes and traffic." in legend


def test_the_chart_marks_each_option_that_loses_writes_with_a_node_or_a_zone(twelve):
    labels = [" ".join(label.get_text().split()) for label in twelve.plot().get_yticklabels()]
    plt.close("all")
    cells = [row["writes lost with"] for row in cells_of(twelve).values()]
    assert ["can lose writes" in label for label in labels] == [cell == "1 node" or "zone" in cell for cell in cells]
    assert any("fails, can lose writes" in label for label in labels)


def test_the_summary_names_the_latency_of_a_global_quorum(three):
    offer = next(reason for reason in three.reasons if reason.startswith('"global"'))
    assert "the read p99 is 80 ms" in offer.partition(", but ")[2]


def test_the_summary_names_clearly_more_stale_reads():
    one = WALLET.replace(consistency="ONE")
    (offer,) = one.compare(**{"cluster.regions": [REGIONS[:1], REGIONS]}).reasons[1:2]
    assert "67% of reads are stale" in offer.partition(", but ")[2]
    assert "stale" not in one.compare(nodes=[12, 27]).decision


def test_headroom_does_not_outweigh_a_far_higher_latency():
    def layout(round_trip, capacity):
        trips = [{"between": ["a", "b"], "seconds": round_trip}]
        return Plan.of(
            system="cassandra",
            workload={"rate": 5000},
            cluster={"nodes": 12, "capacity": capacity, "price": 100, "regions": ["a", "b"], "round_trips": trips},
        ).replace(consistency="QUORUM")

    comparison = compare({"near": layout("10 ms", 5000), "far": layout("200 ms", 5300)})
    near, far = comparison.options
    assert (far.cost, far.holds) == (near.cost, True)
    assert far.headroom > near.headroom + 0.01
    assert comparison.best == "near"


def test_a_small_difference_in_latency_adds_no_text():
    comparison = WALLET.compare(nodes=[27, 30])
    assert len(set(comparison.to_frame()["read p99"])) == 2
    assert "p99" not in comparison.decision


def test_the_stale_share_is_that_of_the_question_on_consistency(three):
    levels = WALLET.consistency().to_frame().set_index("consistency")["stale_reads_percent"]
    shares = three.to_frame()["stale_share"].tolist()
    assert shares == pytest.approx([0, levels["LOCAL_ONE"] / 100, 0])
    assert shares[1] > 0
    assert [option["stores"][0]["stale_share"] for option in three.to_dict()["options"]] == shares
    assert three.to_frame()["stale_reads"].tolist() == [False, True, False]


def test_two_of_three_regions_read_before_a_write_arrives():
    frame = GLOBAL.compare(consistency=["ONE", "QUORUM"]).to_frame()
    assert frame["stale_share"].tolist() == pytest.approx([2 / 3, 0], abs=0.001)


def test_the_details_have_one_row_for_a_key_with_the_value_in_use(three):
    rows = [[entry.text for entry in row] for row in three._detail_rows]
    assert [row[1:] for row in rows if row[0] == "consistency"] == [["LOCAL_QUORUM", "ONE", "QUORUM"]]
    assert [row[1:] for row in rows if row[0] == "placement.replicas"] == [["3", "3", "5"]]


def test_headroom_breaks_a_tie_between_equally_safe_options():
    assert WALLET.compare(num_tokens=[4, 16]).best == "num_tokens 16"


@pytest.mark.parametrize("levels", [["ONE", "QUORUM"], ["QUORUM", "ONE"]])
def test_headroom_does_not_favour_a_weaker_level(levels):
    comparison = WALLET.replace(consistency="ONE", data="1 TB").compare(consistency=levels)
    frame = comparison.to_frame().set_axis(levels)
    assert frame["cost"].nunique() == 1
    assert frame["headroom"]["ONE"] > frame["headroom"]["QUORUM"]
    assert comparison.best == "consistency QUORUM"


def test_headroom_is_shown_only_if_it_differs(three):
    assert "headroom" in cells_of(three)["current"]
    assert "headroom" not in cells_of(WALLET.compare(**{"risks.down.node": [0.001, 0.002]}))["node 0.001"]


def test_long_names_keep_the_table_within_the_terminal():
    comparison = compare({"a very long name " * 6: WALLET, "another long name " * 3: GLOBAL})
    lines = str(comparison).splitlines()
    assert max(map(len, lines)) <= 80
    assert sum(line.endswith("✓") for line in lines) == 2


def test_a_system_shows_the_p99_that_is_nearest_to_its_target():
    system = Plan.of(
        **{
            "requests": {
                "search": {"rate": 10, "service": "index", "p99": "5 s"},
                "home": {"rate": 100, "service": "web", "p99": "60 ms"},
            },
            "services": {
                "web": {"nodes": 3, "capacity": 400, "latency": "10 ms"},
                "index": {"nodes": 3, "capacity": 400, "latency": "100 ms"},
            },
        }
    )
    comparison = system.compare(**{"services.web.nodes": [3, 4]})
    assert '"home"' in legend_of(comparison._distinct)
    assert all(float(row["p99"].split()[0]) < 60 for row in cells_of(comparison).values())


def test_the_chart_has_the_figures_of_the_table(three):
    cost, downtime, latency, stale = panels_of(three).items()
    rows = cells_of(three).values()
    assert cost == ("cost per year", [row["cost/year"] for row in rows])
    assert downtime[1] == [row["downtime/year"] for row in rows]
    assert latency[1] == [row[f"{side} p99"] for row in rows for side in ("read", "write")]
    assert stale == ("stale reads at 10 ms after a write", [row["stale reads"] for row in rows])


def test_the_chart_of_sizes_has_the_headroom_and_no_stale_reads():
    labels = list(panels_of(WALLET.compare(nodes=[12, 24])))
    assert (labels[0], labels[-1]) == ("cost per year", "headroom")


def test_the_tokens_of_cassandra_are_suggested_for_vnodes():
    with pytest.raises(ValueError, match="did you mean 'num_tokens'"):
        WALLET.compare(vnodes=[4, 16])


def test_a_pass_that_a_guess_can_reverse_is_not_confirmed():
    plan = Plan.of(
        system="cassandra",
        workload={"rate": 60_000},
        cluster={"nodes": 3, "machine": "i4i.2xlarge"},
        targets={"utilisation": "70%"},
    )
    comparison = plan.compare(nodes=[3, 6, 30])
    assert [row["verdict"] for row in cells_of(comparison).values()] == ["fail", "not confirmed", "pass"]
    assert [option["confirmed"] for option in comparison.to_dict()["options"]] == [False, False, True]
    choice = " ".join(str(comparison).partition("\n\n")[0].split())
    assert "would pass, but is not confirmed" in choice
    assert "To confirm it, state cluster.cpu" in choice
    labels = [label.get_text() for label in comparison.plot().get_yticklabels()]
    plt.close("all")
    assert ["not confirmed" in label for label in labels] == [False, True, False]
