"""The warning about a failure during an event says how to plan for that failure."""

import tomllib

import pytest
from inline_snapshot import snapshot
from wording import ends_with

from scalemodel.plan import Plan

TABLES = {
    "workload": {"rate": 10_000},
    "cluster": {"nodes": 3, "zones": 3, "capacity": 28_000},
    "consistency": {"reads": "QUORUM", "writes": "QUORUM"},
    "targets": {"tolerate": "zone"},
}


def test_the_suggested_line_makes_the_targets_apply():
    name = 'The "big" sale'
    before = Plan.of(**TABLES, events={name: 3.5}).evaluate()
    assert before.holds
    events = tomllib.loads(before._uncovered_text.partition("change the event to ")[2].removesuffix("."))
    assert events == {name: {"times": 3.5, "tolerate": "zone"}}
    after = Plan.of(**TABLES, events=events).evaluate()
    assert not after.holds
    assert not after._uncovered_text


@pytest.mark.parametrize("growth", [{}, {"growth": 0.1}])
def test_an_event_with_a_date_keeps_its_other_keys(growth):
    tables = TABLES | {"workload": TABLES["workload"] | growth, "events": {"Sale": {"times": 3.5, "in": "2 months"}}}
    assert ends_with(Plan.of(**tables).evaluate()._uncovered_text, snapshot('add tolerate = "zone" to the event.'))
