"""`check --base` agrees with its definition on generated edits. `gate_definition.py --show` explains a seed."""

import pytest
from gate_definition import WRONG_STATUSES, disagreements
from hypothesis import assume, given, settings
from hypothesis import strategies as st

SEEDS = {
    "added p99": 1,
    "smaller cache in both tables": 60,
    "retired cache": 64,
    "rate in both tables": 176,
    "respelled nodes": 128,
    "respelled log": 131,
    "store in a system": 29,
    "regions": 197,
    "listing": 201,
    "history": 44,
    "Terraform": 46,
    "store in its own file": 219,
    "fewer nodes and a low reading": 2,
    "renamed store": 25,
    "new reading beside a deleted key": 200224,
    "too high a cost beside a deleted key": 605376,
    "new history beside a deleted reading": 511981,
    "deleted limit that has a default": 1441,
    "reading deleted from the file of a store": 1867,
    "lower rate in both tables beside a stricter target": 166374,
    "corrected disk of an index beside another mix": 166394,
    "new reading of an index on fewer nodes": 200602,
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("gate")


@pytest.mark.parametrize("seed", SEEDS.values(), ids=SEEDS)
def test_the_status_the_figures_and_the_instructions_are_those_of_the_true_plan(folder, seed):
    _, faults, text = disagreements(seed, folder)
    assert faults == [], text


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [0, 6, 13, 33, 49, 73, 97, 117, 156, 166, 177, 198, 200, 3339, 60060, 70199, 70739, 70788]
)
def test_the_fix_is_that_of_the_true_plan_too(folder, seed):
    _, faults, text = disagreements(seed, folder, compares_fix=True)
    assert faults == [], text


@pytest.mark.weekly
@settings(max_examples=300)
@given(seed=st.integers(0, 10**6))
def test_no_edit_has_a_false_pass_or_a_false_alarm(folder, seed):
    result = disagreements(seed, folder)
    assume(result)
    _, faults, text = result
    assert not set(faults) & set(WRONG_STATUSES), text
