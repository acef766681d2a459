"""Notebooks 10 and 18 answer for a log of outages and for the reader's regions, and agree with their later tables."""

import re
from pathlib import Path

import pytest
from notebooks.test_replica_lessons import run_notebook
from paths import ROOT

from scalemodel import read_plan
from scalemodel.replication import compare_replicas

pytestmark = pytest.mark.slow

TRIPS = {("us", "eu"): "80 ms", ("us", "asia"): "150 ms", ("eu", "asia"): "200 ms"}


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_the_first_answer_has_the_logged_share_beside_the_estimate():
    rows = [f"db{n},2026-0{n}-03 09:00,2026-0{n}-03 10:40" for n in (1, 2, 3)]
    Path("log.csv").write_text("\n".join(["node,start,end", *rows]), encoding="utf-8")
    names, (text,), _ = run_notebook("10", whole=False, outages="log.csv", fleet=3, period=("2026-01-01", "2027-01-01"))
    assert "an estimated 0.14% of the time" in text
    assert "the log shows 0.019%" in text  # 5 of 3 × 8,760 hours
    assert "Estimated from your log: node down 0.14%. By default: zone down 0.01%, overdispersion 1" in text
    assert all(note in text for note in names["given"].outage_log.notes)


@pytest.mark.parametrize("node_down", ["0.1%", "2%"])
def test_five_replicas_are_called_worse_only_if_they_are_down_longer(node_down):
    names, (text,), _ = run_notebook("18", whole=False, node_down=node_down)
    minutes = names["result"].to_frame().set_index("replicas")["downtime_minutes"]
    assert ("Five can be worse" in text) == (minutes[5] > minutes[3]) == (node_down == "0.1%")


@pytest.mark.parametrize("nodes", [6, 9])
def test_the_first_table_has_the_downtimes_of_the_first_answer(nodes):
    names, _, _ = run_notebook("18", whole=False, nodes=nodes)
    given = names["given"]
    table = compare_replicas(given.latency, replicas=[3, 5], levels="QUORUM", **given.failure_domains).to_frame()
    opening = names["result"].to_frame().set_index("replicas")["downtime_minutes"]
    assert list(table["downtime_min"]) == pytest.approx([opening[3], opening[5]], rel=0.005)


@pytest.mark.parametrize(
    ("targets", "placement", "levels"),
    [
        (None, "1+1+1", {"ONE", "QUORUM", "ALL"}),
        ({"tolerate": "region", "stale_reads": "60%", "write_p99": "20 ms"}, "3+3", {"LOCAL_QUORUM", "QUORUM", "ALL"}),
    ],
)
def test_an_architect_gets_the_choice_for_their_regions_and_its_levels(targets, placement, levels):
    names, texts, _ = run_notebook("18", round_trips=TRIPS, targets=targets, p50="1 ms", p99="8 ms", nodes=12)
    expected = compare_replicas(
        {"p50": "1 ms", "p99": "8 ms"},
        replicas=[3, 5],
        round_trips=TRIPS,
        failures={"region": "0.01%"},
        targets=targets or {"tolerate": "region", "availability": "99.99%"},
    )
    assert re.sub(r"\*\*| \(us, eu.*?\)", "", texts[0]).startswith(expected.title)
    assert names["designs"].title == expected.title
    assert set(names["by_level"]["placement"]) == {placement}
    assert levels <= set(names["by_level"]["reads"])
    assert not names["by_level"].duplicated(["reads", "writes"]).any()


def test_targets_alone_choose_within_one_region():
    names, (text, *_), _ = run_notebook("18", zones=5, nodes=10, targets={"availability": "99.999%"})
    assert text.startswith("Cheapest within the targets: **5 replicas at QUORUM**;")
    assert "Without `round_trips`, all replicas are in one region." in text
    assert names["designs"].title == names["result"].title
    assert set(names["by_level"]["placement"]) == {"5"}


def test_targets_alone_choose_among_the_regions_of_a_plan():
    plan = ROOT / "notebooks" / "ledger.toml"
    _, (text,), _ = run_notebook("18", whole=False, plan=plan, targets={"tolerate": "region"})
    assert f"**1+1+1 replicas at QUORUM** ({', '.join(read_plan(plan).design.regions)})" in text


def test_two_regions_get_the_closest_design_and_what_it_misses():
    _, texts, _ = run_notebook("18", round_trips={("us", "eu"): "80 ms"}, nodes=12)
    assert texts[0].startswith("No design meets the targets. Closest: **")
    assert "The targets are to survive a region, and 99.99% availability." in texts[0]
