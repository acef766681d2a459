"""Latencies that are in doubt are simulated before anybody is warned of them."""

import json

import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from paths import ROOT
from wording import starts_with

from scalemodel.cli import main
from scalemodel.plan import read_plan
from scalemodel.services import cross_check, spot_check

SEARCH = """
title = "Search"

[requests]
"GET /search" = { rate = 72, p99 = "180 ms", service = "web", calls = [[{ to = "index", times = 8 }]] }

[services]
web = { nodes = 1, workers = 4, latency = "25 ms" }
ranking = { nodes = 1, workers = 4, latency = "5 ms" }

[stores]
index = { nodes = 1, workers = 4, latency = "3 ms", calls = ["documents", "ranking"] }
documents = { nodes = 8, workers = 1, latency = { constant = "7 ms" } }
"""


def warnings(path):
    told = CliRunner().invoke(main, ["evaluate", str(path), "--json"], catch_exceptions=False)
    return json.loads(told.stdout)[0]["warnings"]


@pytest.mark.slow
def test_a_latency_that_may_be_off_is_named_with_its_reason(tmp_path):
    """Eight answers are ranked by the same workers, some time after they were asked for at once."""
    (tmp_path / "search.toml").write_text(SEARCH, encoding="utf-8")
    (warning,) = warnings(tmp_path / "search.toml")
    assert starts_with(warning, snapshot("the p99 of GET /search is {}"), 18)
    assert "ranking" in warning
    told = CliRunner().invoke(main, ["evaluate", str(tmp_path / "search.toml")]).stdout
    assert "scalemodel simulate" in " ".join(told.split())


@pytest.mark.slow
@pytest.mark.weekly(unless=['p99 = "50 ms",', ""])
@pytest.mark.parametrize("target", ['p99 = "1 s",', 'p99 = "50 ms",', ""])
def test_far_from_its_target_a_latency_is_only_noted(tmp_path, monkeypatch, target):
    monkeypatch.setattr(spot_check, "simulate", None)  # a call would fail
    (tmp_path / "search.toml").write_text(SEARCH.replace('p99 = "180 ms",', target), encoding="utf-8")
    (warning,) = warnings(tmp_path / "search.toml")
    assert starts_with(warning, snapshot("the latency of GET /search may be more than {} off"), "5%")


@pytest.mark.weekly
def test_a_request_too_rare_to_simulate_gets_only_a_caveat(tmp_path):
    """One search in 30,000 requests: a second of simulation has a few of them, whose latencies say nothing."""
    rare = SEARCH.replace("rate = 72", "rate = 9").replace(
        "[services]",
        '"GET /" = { rate = 300_000, service = "pages" }\n\n'
        '[services]\npages = { nodes = 500, workers = 8, latency = "1 ms" }',
    )
    (tmp_path / "search.toml").write_text(
        rare.replace('workers = 4, latency = "5 ms"', 'workers = 1, latency = "9 ms"'), encoding="utf-8"
    )
    plan = read_plan(tmp_path / "search.toml")
    p99 = plan.evaluate().requests["p99"][0]
    (warning,) = plan.with_values({"requests.GET /search.p99": p99}).evaluate().warnings
    assert starts_with(warning, snapshot("the latency of GET /search may be more than {} off, because "), "5%")


@pytest.mark.weekly
@pytest.mark.parametrize("name", ["feed", "shop"])
def test_no_warning_where_the_model_is_right(name):
    """Ten posts are read at once, and a hundred followers' timelines are written to."""
    path = ROOT / f"data/systems/{name}.toml"
    assert warnings(path) == []
    found = cross_check(read_plan(path).system, duration=100, progress=False)
    assert [pair for pair in found.pairs if pair.differs and pair.measure != "p999"] == []


RETRIES = """
[requests]
"GET /" = { rate = 1240, service = "web" }

[services]
web = { nodes = 4, workers = 8, latency = "4 ms", calls = ["search"] }
search = { nodes = 4, workers = 4, latency = { p50 = "8 ms", p99 = "60 ms" }, timeout = "80 ms", attempts = 10 }
"""


@pytest.mark.slow
def test_a_retry_storm_without_an_outage_is_reported(tmp_path):
    """It is 91% busy and meets its targets, until a moment with many requests makes all calls time out."""
    (tmp_path / "retries.toml").write_text(RETRIES, encoding="utf-8")
    (warning,) = warnings(tmp_path / "retries.toml")
    assert "becomes overloaded" in warning
    assert "search" in warning
    shown = CliRunner().invoke(main, ["evaluate", str(tmp_path / "retries.toml")]).stdout
    assert warning[1:] in " ".join(shown.split())
    (tmp_path / "retries.toml").write_text(RETRIES.replace(", attempts = 10", ""), encoding="utf-8")
    assert warnings(tmp_path / "retries.toml") == []
