"""Notes are selected and shortened by their fields, and reach users as strings."""

import pickle
from dataclasses import replace

import pytest
from inline_snapshot import snapshot
from verdicts import note_texts

from scalemodel.plan import Plan
from scalemodel.plan.report.first_page import summary
from scalemodel.plan.wording.note import Note, notes_behind, summary_texts


def small_plan(**tables):
    return Plan.of(
        system="cassandra",
        workload={"rate": 7_000, "peak": 1, "read_fraction": 1},
        cluster={"nodes": 6, "zones": 3, "capacity": 5_000, "price": 1_000},
        targets={"read_p99": 1.0},
        **tables,
    )


def test_a_summary_has_the_warnings_and_one_line_whatever_the_notes_say():
    notes = [
        Note("Text.", "assumed", "uniform keys", "workload.alpha"),
        Note("Text.", "unchecked", "network", "cluster.network"),
        Note("Text.", "other"),
        Note("Text.", "situation"),
        Note("A warning.", "doubt"),
        Note("", "assumed", "what does not apply"),
        Note("Text.", "assumed", "hit ratio"),
    ]
    last_line = "Not checked: network (set cluster.network). Assumed: uniform keys (set workload.alpha), hit ratio."
    assert summary_texts(notes) == ["A warning.", last_line]
    assert summary_texts(notes, with_keys=False)[-1] == snapshot(
        "Not checked: network. Assumed: uniform keys, hit ratio."
    )


def test_public_notes_are_strings():
    plan = small_plan()
    evaluation = plan.evaluate()
    assert evaluation.notes == tuple(plan.notes)
    assert {type(note) for note in (*plan.notes, *note_texts(evaluation))} == {str}
    assert notes_behind(pickle.loads(pickle.dumps(plan.notes))) == notes_behind(plan.notes)


def test_a_note_of_the_caller_is_shown_in_full():
    evaluation = replace(small_plan().evaluate(), notes=("Ask the vendor.",))
    assert "Ask the vendor." in note_texts(evaluation)
    assert "Ask the vendor." in str(evaluation).splitlines()


def test_page_1_leaves_situations_to_other_parts_of_the_report():
    evaluation = small_plan().evaluate()
    assert "situation" in {note.kind for note in evaluation._table_notes}
    page = summary(evaluation, "")
    assert "situation" not in {note.kind for note in page.assumptions}
    assert page.last_line.endswith("Assumed: node latency.")


@pytest.mark.parametrize(
    ("key", "message"),
    [("objects", r"observed\.objects is ambiguous: write"), ("x is ambiguous", "is not a known key")],
)
def test_an_ambiguous_key_of_an_observation_differs_from_an_unknown_one(key, message):
    with pytest.raises(ValueError, match=message):
        small_plan(observed={"rate": 5_000, "cpu": 0.5, key: 10})
