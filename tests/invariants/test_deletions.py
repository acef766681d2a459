"""The plans of `deletions.py` have every key of the schema, and no deletion hides a harm."""

import random

import pytest
from deletions import ROOTS, Case, cases, omit_advice, outcome, schema_keys, write_files

from scalemodel.plan.review.deleted_keys import CURES, general_name

FORMS = ("cluster", "system", "inline", "file")
PARTS = 8


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    path = tmp_path_factory.mktemp("deletions")
    write_files(path)
    return path


@pytest.fixture(autouse=True)
def without_advice(monkeypatch):
    omit_advice(monkeypatch.setattr)


def assert_nothing_is_hidden(selected_cases: list[Case], folder):
    outcomes = {str(case): outcome(case, folder) for case in selected_cases}
    assert [case for case, result in outcomes.items() if result == "hidden"] == []
    assert "caught" in outcomes.values()


def test_every_key_of_the_schema_is_deleted_from_some_plan():
    """Add a new key to key_plans/deletions.toml. If its deletion is a real change, add it to `CURES` too."""
    assert schema_keys() - {name for form in ROOTS for name in cases(form).values()} == set()


def test_every_cure_is_a_key_of_some_plan():
    assert CURES.keys() <= {general_name(tuple(map(str, case.path))) for form in ROOTS for case in cases(form)}


@pytest.mark.slow
@pytest.mark.weekly(unless=["system"])
@pytest.mark.parametrize("form", FORMS)
def test_a_deletion_hides_no_harm(form, folder):
    assert_nothing_is_hidden(random.Random(form).sample(list(cases(form)), 8), folder)


@pytest.mark.weekly
@pytest.mark.parametrize("part", range(PARTS))
@pytest.mark.parametrize("form", FORMS)
def test_no_deletion_hides_a_harm(form, part, folder):
    assert_nothing_is_hidden([case for case in cases(form) if case.number % PARTS == part], folder)
