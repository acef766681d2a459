"""The invariants on a seeded sample. `check_plans.py` runs them on the whole corpus and on fresh random plans."""

import random
from dataclasses import replace

import pytest
from check_plans import CORPUS, INVARIANTS, violations
from plan_answers import PlanAnswers
from typical_plans import write_typical_plan
from unusual_plans import KINDS, write_unusual_plan

from scalemodel.plan import read_plan
from scalemodel.plan.evaluation.options import Options
from scalemodel.stores import STORES

CORPUS_SAMPLE = random.Random(0).sample(CORPUS, 3)

SLOW_VOLUMES = CORPUS[0].with_name("cassandra_slow_volumes.toml")

UNUSUAL_SEEDS = (0, 2, 4, 6, 10, 14, 18, 20, 26, 28)

CHEAP_INVARIANTS = (3, 5, 7, 18, 21, 22, 23, 24, 25)


@pytest.mark.slow
def test_the_corpus_has_a_plan_for_every_store():
    plans = [read_plan(path) for path in CORPUS]
    assert len(plans) == 40
    assert {plan.value("system") or "custom" for plan in plans} >= set(STORES)


@pytest.mark.slow
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize("path", CORPUS_SAMPLE, ids=lambda path: path.stem)
def test_a_plan_of_the_corpus(path):
    assert list(violations(path)) == []


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("seed", [1, 7])
def test_a_typical_random_plan(seed, tmp_path):
    path = write_typical_plan(seed, tmp_path)
    assert list(violations(path)) == [], path.read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("seed", UNUSUAL_SEEDS, ids=lambda seed: f"{seed}-{KINDS[seed]}")
def test_an_unusual_random_plan(seed, tmp_path):
    path = write_unusual_plan(seed, tmp_path)
    assert list(violations(path, CHEAP_INVARIANTS)) == [], path.read_text(encoding="utf-8")


@pytest.mark.slow
def test_optimize_lists_a_table_that_lasts_only_once():
    plan = read_plan(CORPUS[0].with_name("keyspaces_budget.toml"))
    assert [option.change for option in plan.optimize().options] == [{}]


@pytest.fixture(scope="module")
def evaluation():
    return read_plan(SLOW_VOLUMES).evaluate()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "fault"),
    [
        (3, {"cost": 1.0}),
        (4, {"change": {"cluster.iops": 4_000}}),
        (5, {"change": {"cluster.nodes": 3}}),
        (6, {"change": {"cluster.machine": "c6g.large"}}),
        (7, {"disruption": "migrate"}),
        (8, {"change": {"cluster.nodes": 60}}),
    ],
)
def test_an_invariant_notices_a_wrong_option(number, fault, evaluation, monkeypatch):
    wrong_options = Options([replace(evaluation.recommended, **fault)])
    monkeypatch.setattr(type(evaluation), "options", wrong_options)
    monkeypatch.setattr(type(evaluation), "recommended", wrong_options[0])
    answers = PlanAnswers(SLOW_VOLUMES)
    answers.evaluation = evaluation
    assert list(INVARIANTS[number](answers))
