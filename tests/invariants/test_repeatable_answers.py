"""An answer depends only on the plan: not on earlier evaluations, nor on the steps that led to the plan."""

import datetime
import json
import os
import random
import subprocess
import sys
import tomllib
from functools import reduce

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from shared_plans import one_of_each_kind

from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import Plan, read_plan
from scalemodel.plan.file.starters.starters import starter_plan
from scalemodel.stores import all_stores

SYSTEMS = list(all_stores())

CHANGES = {
    "workload.rate": 777,
    "workload.peak": 3,
    "workload.read_fraction": 0.5,
    "workload.alpha": 0.9,
    "workload.object_bytes": 3000,
    "workload.data": 5e9,
    "cluster.nodes": 12,
    "cluster.zones": 2,
    "cluster.machine": "r6g.4xlarge",
    "cluster.capacity": 30_000,
    "cluster.disk": 5e12,
    "placement.replicas": 2,
    "consistency.writes": "ALL",
    "latency.contention": 1.0,
    "observed.cpu": 0.2,
    "targets.tolerate": "node",
}
DISPLACED_KEYS = {"workload.data": ["workload.retention"]}
"""The keys that a change removes, because they cannot be combined with it. Changing back sets them again."""


def starter(system):
    return Plan.of(**tomllib.loads(starter_plan("db", system, datetime.date(2026, 12, 1))))


def figures(plan):
    evaluation = plan.evaluate()
    return json.dumps([evaluation.holds, evaluation.cost, evaluation.headroom, evaluation.to_frame().to_json()])


def in_three_regions(system):
    cluster = {"nodes": 6, "zones": 2, "capacity": 5000, "regions": ["us-east-1", "us-west-2", "us-east-2"]}
    tables = {"workload": {"rate": 1000}, "placement": {"takeover": "60 s"}, "targets": {"tolerate": "region"}}
    return Plan.of(system=system, cluster=cluster, **tables)


def test_stores_with_the_same_rules_do_not_share_a_verdict():
    assert in_three_regions("postgresql").evaluate().holds
    assert not in_three_regions("Cloud SQL for PostgreSQL").evaluate().holds


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("seed", "count"), [(0, 4), (1, len(SYSTEMS))])
def test_the_order_of_evaluation_changes_no_figure(seed, count):
    order = random.Random(seed).sample(SYSTEMS, count)
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    forwards, backwards = (
        json.loads(subprocess.check_output([sys.executable, __file__, *systems], env=environment))
        for systems in (order, order[::-1])
    )
    assert forwards.keys() == set(order)
    assert forwards == backwards


@pytest.mark.weekly
@pytest.mark.parametrize("system", one_of_each_kind(SYSTEMS))
def test_changing_a_key_and_changing_it_back_restores_every_figure(system):
    plan = starter(system)
    expected = figures(plan)
    restored_keys = []
    for key in random.Random(system).sample(list(CHANGES), len(CHANGES)):
        try:
            changed = plan.replace(**{key: CHANGES[key]})
        except InputError:  # the store does not have the key, or not this value
            continue
        plan = changed.replace(**{name: plan.value(name) for name in (key, *DISPLACED_KEYS.get(key, ()))})
        restored_keys.append(key)
        assert figures(plan) == expected, restored_keys
    assert len(restored_keys) >= 5


# ---------------------------------------------------------------- rf

TWO_REGIONS = """system = "cassandra"
workload = { rate = 1000 }
cluster = { nodes = 12, zones = 3, capacity = 5000, regions = ["us-east-1", "us-west-2"] }
alternatives = { five = { placement = { rf = 5 } } }
"""


@pytest.mark.parametrize(
    "change",
    [
        lambda path: read_plan(path).replace(rf=5),
        lambda path: read_plan(path).replace(rf=5.0),
        lambda path: read_plan(path).replace(**{"placement.rf": 5}),
        lambda path: read_plan(path, {"rf": 5}),
        lambda path: read_plan(path).compare(rf=[3, 5]).options[1].plan,
        lambda path: read_plan(path).compare().options[1].plan,
    ],
    ids=["short", "float", "full", "override", "varied", "alternative"],
)
def test_rf_in_a_change_counts_per_region(tmp_path, change):
    path = tmp_path / "db.toml"
    path.write_text(TWO_REGIONS, encoding="utf-8")
    plan = change(path)
    assert (plan.design.replicas, plan.value("replicas"), plan.value("rf")) == (10, 10, 5)


def test_rf_counts_the_regions_after_the_change():
    plan = Plan.of(**tomllib.loads(TWO_REGIONS))
    assert plan.replace(rf=3, **{"cluster.regions": ["us-east-1"]}).design.replicas == 3
    assert plan.replace(replicas=3).design.replicas == 3
    assert plan.replace(rf=3, **{"cluster.regions": "us-east-1, us-east-2, us-west-2"}).design.replicas == 9


# ---------------------------------------------------------------- the hits of a cache


@pytest.mark.parametrize(
    "steps",
    [
        [{"pages.nodes": 12}, {"pages.nodes": 6}],
        [{"pages.nodes": 3}, {"pages.nodes": 6}],
        [{"pages.nodes": 3}, {"pages.machine": "r6g.2xlarge"}],
        [{"pages.nodes": 12}, {"get.rate": 90}, {"pages.nodes": 3}, {"pages.nodes": 4}],
    ],
    ids=str,
)
def test_hits_follow_the_memory_for_which_they_were_stated(steps):
    plan = Plan.of(
        requests={"get": {"rate": 100, "service": "web", "calls": ["pages"]}},
        services={"web": {"nodes": 3, "workers": 8, "latency": "5 ms"}},
        caches={"pages": {"system": "memcached", "nodes": 6, "machine": "r6g.xlarge", "hits": 0.9}},
    )
    step_by_step = reduce(lambda earlier, step: earlier.replace(**step), steps, plan)
    assert step_by_step == plan.replace(**reduce(dict.__or__, steps))
    assert (step_by_step.value("pages.hits") == pytest.approx(0.9)) is (step_by_step.value("pages.nodes") != 4)
    restated = step_by_step.replace(**{"pages.hits": 0.5})
    assert restated.replace(**{"pages.nodes": 24}).value("pages.hits") == pytest.approx(0.5)


# ---------------------------------------------------------------- a first trace

KEYS = pd.Series([f"sku:{n}" for n in (30_000 ** np.random.default_rng(0).random(20_000)).astype(int)])
CATALOGUE = """system = "cassandra"
cluster = { nodes = 9, zones = 3, machine = "i4i.2xlarge" }
observed = { rate = 28_000, nodes = 9, machine = "i4i.2xlarge", cpu = "38%" }
targets = { utilisation = "70%", tolerate = "zone" }
[workload]
rate = 28_000
peak = 1
read_fraction = 0.85
data = "1.5 TB"
object_bytes = "2 kB"
"""


@pytest.fixture
def catalogue(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    files = {"keys.txt": "\n".join(KEYS), "old.toml": CATALOGUE, "new.toml": f'{CATALOGUE}trace = "keys.txt"'}
    for name, text in files.items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    return read_plan("old.toml")


def observed_cpu(plan):
    return plan.evaluate().model.under(28_000).utilisation.median


@pytest.mark.slow
def test_a_first_trace_describes_the_observed_cluster(catalogue):
    traced = catalogue.replace(trace=KEYS)
    assert observed_cpu(traced) == pytest.approx(0.38, abs=0.005)
    assert figures(traced) == figures(read_plan("new.toml")) == figures(read_plan("old.toml", {"trace": "keys.txt"}))
    assert figures(traced.replace(trace=None)) == figures(catalogue)
    assert observed_cpu(traced.replace(**{"observed.cpu": 0.3})) == pytest.approx(0.3, abs=0.005)


def test_a_change_of_a_stated_popularity_is_a_what_if(catalogue):
    assert observed_cpu(Plan.of(**tomllib.loads(f"{CATALOGUE}alpha = 0")).replace(trace=KEYS)) > 0.42
    hotter_keys = KEYS.where(KEYS.index % 4 > 0, "sku:1")
    assert observed_cpu(catalogue.replace(trace=KEYS).replace(trace=hotter_keys)) > 0.42


def test_a_pull_request_may_add_a_first_trace(catalogue):
    result = CliRunner().invoke(main, ["check", "new.toml", "--base", "old.toml"], catch_exceptions=False)
    assert result.exit_code == 0, result.output
    assert "[observed]" not in result.output


def test_a_first_trace_describes_the_observed_store_of_a_system(catalogue):
    def system(store):
        return Plan.of(
            requests={"get": {"rate": 20_000, "service": "web", "calls": ["db"]}},
            services={"web": {"nodes": 30, "workers": 64, "latency": "1 ms"}},
            stores={"db": store},
        )

    assert figures(system("old.toml").replace(**{"db.trace": "keys.txt"})) == figures(system("new.toml"))


if __name__ == "__main__":  # a process that has evaluated nothing
    print(json.dumps({system: figures(starter(system)) for system in sys.argv[1:]}))
