"""Edits that keep every value: another order of a table, and a limit that moves to another percentile."""

import json
import tomllib
from functools import reduce
from operator import getitem
from pathlib import Path

import pytest
from paths import ROOT
from repositories import check
from verdicts import check_rows

from scalemodel import read_plan
from scalemodel._io.toml import toml

REGIONS = """
system = "cockroachdb"
cluster = { regions = { us-east-1 = 6, us-east-2 = 6, ca-central-1 = 6 }, zones = 3, machine = "m6i.2xlarge" }
targets = { utilisation = "65%" }
[workload]
rate = 9_000
object_bytes = "1 kB"
regions = { us-east-1 = 0.5, us-east-2 = 0.3, ca-central-1 = 0.2 }
"""
LATENCY = """
workload = { rate = 1000, read_fraction = 0.5 }
cluster = { nodes = 6, zones = 3, capacity = 5000 }
latency = { read = "1 ms", write = "1 ms" }
[targets]
"""
SYSTEM = """
services.api = { nodes = 3, capacity = 2000, latency = "2 ms" }
requests.other = { rate = 10, service = "api", p99 = "20 ms" }
[requests.page]
rate = 100
service = "api"
"""
CORPUS = sorted((ROOT / "tests/data/corpus").glob("*.toml"))


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def review(base, text, *arguments):
    Path("base.toml").write_text(base, "utf-8")
    Path("plan.toml").write_text(text, "utf-8")
    (plan,) = json.loads(check("--base", "base.toml", "--output-format", "json", *arguments, path="plan.toml").stdout)
    return plan


def reversed_at(text, path):
    """Return a plan with the keys of one table in reverse order."""
    tables = tomllib.loads(text)
    parent = reduce(getitem, path[:-1], tables)
    parent[path[-1]] = dict(reversed(parent[path[-1]].items()))
    return "\n".join(f"{name} = {toml(value)}" for name, value in tables.items())


def table_paths(tables, path=()):
    for name, value in tables.items():
        if isinstance(value, dict):
            yield from [(*path, name)] * (len(value) > 1)
            yield from table_paths(value, (*path, name))


def is_unchanged(plan):
    return "No input has changed" in json.dumps(plan)


@pytest.mark.slow
def test_another_first_region_is_a_change_whose_cost_is_limited():
    text = reversed_at(REGIONS, ("cluster", "regions"))
    plan = review(REGIONS, text, "--max-cost-increase", "0%")
    assert [change["key"] for change in plan["base"]["inputs"]] == ["cluster.regions"]
    assert read_plan("plan.toml").evaluate().cost > read_plan("base.toml").evaluate().cost
    assert not plan["passed"]


def test_another_order_of_the_clients_is_no_change():
    assert is_unchanged(review(REGIONS, reversed_at(REGIONS, ("workload", "regions"))))


def with_nodes_by_region(text):
    """Return a cluster whose list of regions is a table of nodes, with a target that depends on its order."""
    tables = tomllib.loads(text)
    cluster = tables.get("cluster", {})
    if isinstance(regions := cluster.get("regions"), list) and "nodes" in cluster:
        cluster["regions"] = dict.fromkeys(regions, cluster.pop("nodes") // len(regions))
        tables["targets"].setdefault("write_p99", "1 s")
    return "\n".join(f"{name} = {toml(value)}" for name, value in tables.items())


@pytest.mark.slow
@pytest.mark.weekly(unless=["cockroachdb_three_regions"])
@pytest.mark.parametrize("file", CORPUS, ids=lambda file: file.stem)
def test_an_order_that_changes_a_figure_is_a_changed_input(file, tmp_path):
    for data in file.parent.glob("*.csv"):
        (tmp_path / data.name).write_bytes(data.read_bytes())
    base = with_nodes_by_region(file.read_text("utf-8"))
    Path("base.toml").write_text(base, "utf-8")
    old = read_plan("base.toml")
    for path in table_paths(tomllib.loads(base)):
        Path("plan.toml").write_text(text := reversed_at(base, path), "utf-8")
        if (new := read_plan("plan.toml")) != old and figures(new) != pytest.approx(figures(old), nan_ok=True):
            assert not is_unchanged(review(base, text)), path


def figures(plan):
    evaluation = plan.evaluate()
    values = {(row["target"], row["situation"]): row["value"] for row in check_rows(evaluation)}
    return values | {"cost": evaluation.cost, "headroom": evaluation.headroom}


@pytest.mark.parametrize(
    ("tables", "old", "new", "passes"),
    [
        (LATENCY, 'read_p95 = "20 ms"', 'read_p99 = "20 ms"', True),
        (LATENCY, 'read_p99 = "20 ms"', 'read_p999 = "19 ms"', True),
        (LATENCY, 'read_p95 = "20 ms"\nread_p99 = "20 ms"', 'read_p99 = "20 ms"', False),
        (LATENCY, 'read_p95 = "20 ms"', 'read_p90 = "20 ms"', False),
        (LATENCY, 'read_p999 = "20 ms"', 'read_p99 = "10 ms"', False),
        (LATENCY, 'read_p95 = "20 ms"', 'read_p99 = "21 ms"', False),
        (LATENCY, 'read_p95 = "20 ms"', 'write_p99 = "20 ms"', False),
        (SYSTEM, 'p50 = "20 ms"', 'p99 = "20 ms"', True),
        (SYSTEM, 'p50 = "20 ms"', "", False),
    ],
    ids=["p99", "p999", "only deleted", "lower", "lower and tighter", "looser", "writes", "request", "other request"],
)
def test_a_limit_may_move_only_to_a_higher_percentile_of_the_same_time(tables, old, new, passes):
    plan = review(tables + old, tables + new)
    assert plan["passed"] == passes
    assert any(target["weaker"] for target in plan["base"]["targets"]) != passes
