"""Each row of a table of settings or designs is applied to its plan, and must give the figures that it shows."""

import math
import random

import pytest
from paths import ROOT
from plan_answers import PlanAnswers
from ring_plans import SLOW, at_peak, reported
from table_rows import OTHER_TABLES, QUESTION_TABLES, SEARCH_TABLES, SYSTEM_TABLES, all_violations, rows_of, violations
from typical_plans import KINDS, write_typical_plan

from scalemodel._io.toml import key, toml
from scalemodel.availability.loss_causes import DISKS
from scalemodel.plan import Plan
from scalemodel.plan.questions import QUESTIONS

RING = {
    "system": "cassandra",
    "workload": {"rate": 40_000, "peak": 1.5, "read_fraction": 0.8},
    "cluster": {"nodes": 18, "zones": 3, "capacity": 15_000},
    "latency": {"read": {"p50": "1 ms", "p99": "25 ms"}},
    "targets": {"utilisation": "90%", "tolerate": "zone"},
}
FIVE_REPLICAS = {
    "system": "cassandra",
    "workload": {"rate": 90_000, "read_fraction": 0.95},
    "cluster": {"nodes": 10, "zones": 5, "capacity": 35_000},
    "placement": {"replicas": 5},
    "targets": {"utilisation": "70%", "tolerate": "node"},
}
HOT_RING = RING | {"workload": {"rate": 40_000, "read_fraction": 0.95, "objects": 20_000, "alpha": 1.1}}
RETRIED_RING = RING | {"targets": {"recovery": "20 s"}}
TABLE = {
    "system": "dynamodb",
    "workload": {"rate": 100_000, "object_bytes": 1_000, "read_fraction": 0.95, "objects": 2_000_000, "alpha": 0},
    "targets": {"utilisation": "60%", "tolerate": "zone"},
}
RESIZED_SYSTEM = {
    "workload": {"peak": 1.8},
    "requests": {"item": {"rate": 5_000, "service": "api", "calls": ["db.write"]}},
    "services": {"api": {"nodes": 9, "capacity": 3_100, "latency": "4 ms", "machine": "c7g.xlarge"}},
    "stores": {"db": {"system": "mysql", "nodes": 2, "zones": 2, "machine": "m7g.xlarge"}},
    "targets": {"utilisation": "60%"},
}
SYSTEM_WITH_CHOICES = RESIZED_SYSTEM | {
    "explore": {"api.capacity": [3_100, 6_000], "db.machine": ["m7g.xlarge", "m7g.4xlarge"]}
}
PRICED_RING = RING | {
    "workload": {"rate": 20_000, "peak": 1.5, "read_fraction": 0.8},
    "cluster": {"nodes": 6, "zones": 3, "capacity": 15_000, "price": 3_000},
    "risks": {"down": {"node": 0.001}},
}
SLOW_VOLUMES = RING | {
    "workload": {"rate": 30_000, "read_fraction": 0.7},
    "cluster": {"nodes": 9, "zones": 3, "machine": "r6i.2xlarge", "disk": "1.5 TB", "iops": 4_000},
    "observed": {"rate": 19_000, "nodes": 9, "machine": "r6i.2xlarge", "cpu": "20%", "iops": 2_100},
}

PLAIN_RING = {
    "system": "custom",
    "workload": {"rate": 10_000, "read_fraction": 0.8},
    "cluster": {"nodes": 12, "zones": 4, "capacity": 15_000},
    "placement": {"replicas": 4, "partitions": 48},
    "risks": {"failures_per_year": 0.05, "repair": "6 h"},
    "targets": {"availability": "99.9%", "utilisation": "70%"},
}
HARD_PLANS = {
    "timeout": PLAIN_RING | {"latency": SLOW, "clients": {"timeout": "100 ms", "attempts": 1}},
    "hedge": PLAIN_RING | {"latency": SLOW, "clients": {"hedge": "15 ms"}},
    "tables": PLAIN_RING
    | {"tables": {"sessions": {"share": "50%", "replicas": 2, "consistency": {"reads": 1, "writes": 1}}}},
    "disks": PLAIN_RING
    | {
        "system": "cassandra",
        "workload": PLAIN_RING["workload"] | {"objects": 2_000_000_000, "object_bytes": 1_000},
        "cluster": {"nodes": 12, "zones": 4, "machine": "m6i.2xlarge", "disk": "2 TB", "iops": 8_000},
        "placement": {"replicas": 4},
    },
    "ttl": PLAIN_RING
    | {
        "workload": {"rate": 10_000, "read_fraction": 0.95, "objects": 1_000_000, "alpha": 0.8},
        "cache": {"objects": 100_000, "ttl": "20 s"},
    },
    "regions": PLAIN_RING
    | {
        "system": "cassandra",
        "workload": {"rate": 20_000, "read_fraction": 0.5},
        "cluster": {"nodes": 18, "zones": 3, "capacity": 7_500, "regions": ["us-east-1", "us-west-2"]},
        "placement": {"replicas": 6},
        "risks": PLAIN_RING["risks"] | {"down": {"node": 0.001, "region": 0.0005}},
        "targets": {"availability": "99.99%"},
    },
}
"""Plans whose figures are not proportional to the load, or to the replicas that a request asks."""

QUESTION_CASES = [
    ("tail-latency", RING),
    ("load-balance", RING),
    ("hot-keys", HOT_RING),
    ("consistency", RING),
    ("consistency", TABLE),
    ("quorum-systems", FIVE_REPLICAS),
    ("recovery", RETRIED_RING),
    ("data-loss", RING),
    ("replicas-and-zones", "baskets"),
    ("leader-placement", "ledger"),
    ("failover", "configuration"),
    ("forecast", PRICED_RING | {"workload": PRICED_RING["workload"] | {"growth": "60%"}}),
]
CASES = [
    *QUESTION_CASES,
    *((command, PRICED_RING) for command in SEARCH_TABLES),
    ("explore", SLOW_VOLUMES),
    *((command, RESIZED_SYSTEM) for command in SYSTEM_TABLES),
    ("explore", SYSTEM_WITH_CHOICES),
]


def answers_of(plan, folder, seed):
    """Return the answers to an example plan, or to some tables with a seeded change of their load."""
    if isinstance(plan, str):
        return PlanAnswers(ROOT / "notebooks" / f"{plan}.toml")
    workload = plan["workload"]
    tables = plan | {"workload": workload | {"peak": workload.get("peak", 1) * random.Random(seed).uniform(1, 1.1)}}
    path = folder / "plan.toml"
    path.write_text("".join(f"{key(name)} = {toml(value)}\n" for name, value in tables.items()), encoding="utf-8")
    return PlanAnswers(path)


@pytest.mark.slow
@pytest.mark.weekly(unless=["optimize options0", "pareto"])
@pytest.mark.parametrize(("command", "plan"), CASES, ids=[command for command, _ in CASES])
def test_each_row_has_the_figures_of_the_changed_plan(command, plan, tmp_path):
    answers = answers_of(plan, tmp_path, seed=command)
    rows = rows_of(answers, command)
    assert any(row.change for row in rows)
    assert list(violations(answers, command, rows)) == []
    if command in QUESTIONS:
        listed_parts = {part for question, part in QUESTION_TABLES if question == command}
        assert listed_parts | set(OTHER_TABLES.get(command, ())) == {"", *answers.plan._ask(command).parts}


@pytest.mark.slow
@pytest.mark.parametrize("command", ["quorum-systems", "replicas-and-zones", "consistency", "data-loss"])
@pytest.mark.parametrize("name", HARD_PLANS)
def test_the_rows_of_a_hard_plan(name, command, tmp_path):
    answers = answers_of(HARD_PLANS[name], tmp_path, seed=name)
    rows = rows_of(answers, command)
    assert rows
    assert list(violations(answers, command, rows)) == []


@pytest.mark.weekly
@pytest.mark.parametrize("name", HARD_PLANS)
def test_all_rows_of_a_hard_plan(name, tmp_path):
    assert list(all_violations(answers_of(HARD_PLANS[name], tmp_path, seed=name))) == []


@pytest.mark.slow
@pytest.mark.weekly(unless=["regions"])
@pytest.mark.parametrize("name", HARD_PLANS)
def test_two_answers_agree_on_a_figure_that_both_show(name):
    plan = Plan.of(**HARD_PLANS[name])
    utilisation = pytest.approx(at_peak(plan).utilisation.median)
    quorums = plan.quorum_systems()
    assert quorums.majority_per_s == pytest.approx(plan.headroom()._analysis.capacity)
    assert quorums.to_frame()["node_utilisation_percent"][0] == pytest.approx(100 * utilisation.expected)
    assert plan.load_balance().busiest_utilisation == utilisation
    assert plan.tail_latency().busiest_utilisation == utilisation
    losses = plan.data_loss()._analysis.planned_loss.per_year[DISKS]
    assert reported(plan, "nines of all data") == pytest.approx(-math.log10(losses), abs=0.01)
    availability = plan.replace(**{"clients": None}).evaluate().availability
    assert plan.replicas_and_zones().unavailability_now == pytest.approx(1 - availability)
    if plan.design.cache:
        assert plan.cold_cache().busiest_utilisation == utilisation


@pytest.mark.slow
def test_the_cheapest_system_lists_its_choices_among_its_other_changes():
    plan = Plan.of(**SYSTEM_WITH_CHOICES)
    changes = plan.explore(progress=False).to_frame().set_index("design")["other_changes"]
    assert changes[changes != ""].to_dict() == {"cheapest": "services.api.capacity = 6000"}
    assert plan.optimize().to_frame()["other_changes"].to_list() == ["services.api.capacity = 6000"]


def test_every_question_is_listed_and_every_listed_table_has_a_case():
    checked_questions = {question for question, _ in QUESTION_TABLES}
    assert checked_questions | set(OTHER_TABLES) | {"cache-size"} == set(QUESTIONS)
    assert checked_questions == {command for command, _ in QUESTION_CASES}


def test_a_hedge_that_needs_a_retry_budget_says_so_and_a_failing_one_is_marked():
    plan = Plan.of(**RING).replace(utilisation="75%")
    table = plan.tail_latency().parts["one more replica"]
    assert "adds retry budget" in table._repr_html_()
    rows = table.to_frame().set_index("one more replica")
    assert rows["adds_retry_budget"].to_list() == [False] + [True] * (len(rows) - 1)
    assert rows.loc["never", "missed target"] == "none"
    assert "zone down" in rows.loc["at once", "missed target"]


def test_a_level_that_misses_a_target_is_marked_beside_its_other_drawback():
    cluster = {"nodes": 18, "regions": ["us-east-1", "eu-west-1"], "zones": 3, "capacity": 15_000}
    plan = Plan.of(system="cassandra", workload={"rate": 5_000}, cluster=cluster, targets={"write_p99": "20 ms"})
    rows = plan.consistency().table.to_frame()
    assert set(rows.loc[rows["write_p99_ms"] > 20, "targets"]) == {"missed"}


@pytest.mark.slow
def test_the_best_timers_keep_their_labels_and_the_chart_shows_only_timers_that_etcd_accepts(tmp_path):
    answer = answers_of("configuration", tmp_path, seed=0).plan.failover()
    table = answer.parts["timers"]
    best, plotted = table.to_frame(), table.source.rows
    assert answer.timers.rows.loc[best.index, "timeout_low_ms"].to_list() == best["timeout_ms"].to_list()
    assert (plotted["timeout_low_ms"] / plotted["heartbeat_ms"]).min() == pytest.approx(5)


@pytest.mark.weekly
@pytest.mark.parametrize("seed", range(0, len(KINDS), 3))
def test_all_rows_of_a_typical_random_plan(seed, tmp_path):
    path = write_typical_plan(seed, tmp_path)
    assert list(all_violations(PlanAnswers(path))) == [], path.read_text(encoding="utf-8")
