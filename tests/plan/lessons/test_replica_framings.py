"""The first answers on availability and on replicas, without their notebooks."""

import matplotlib.pyplot as plt
import pytest
from paths import ROOT

from scalemodel.plan import Lesson
from scalemodel.plan.lessons import lesson as lesson_module

USES = ["nodes", "zones", "node_down", "zone_down", "overdispersion"]


def replica_lesson(plan=None, **parameters):
    return Lesson.read(plan, "baskets.toml", "replicas-and-zones", uses=USES, **parameters)


def test_the_first_answer_on_availability_lists_only_the_numbers_that_it_uses(monkeypatch):
    shown = []
    monkeypatch.setattr(lesson_module, "display", shown.append)
    monkeypatch.setattr(lesson_module, "_show_now", plt.close)
    lesson = replica_lesson(node_down="0.1%", page_reads=50)
    lesson.show(lesson.answer.parts["zones"])
    assert "From the first cell: node down 0.1%." in shown[0].text


@pytest.mark.parametrize(("nodes", "spread"), [(6, "even"), (7, "ring")])
def test_five_replicas_are_spread_evenly_until_a_zone_has_three_nodes(nodes, spread):
    assert replica_lesson(nodes=nodes, zones=3).numbers.spread == spread


def test_regions_fail_only_with_round_trips():
    assert "region" not in replica_lesson().numbers.failure_domains["failures"]
    assert "region" in replica_lesson(round_trips={("us", "eu"): "80 ms"}).numbers.failure_domains["failures"]


def test_typed_round_trips_win_over_those_of_the_plan():
    plan = ROOT / "notebooks" / "ledger.toml"
    targets = {"tolerate": "region"}
    typed = {("us", "eu"): "80 ms"}
    assert replica_lesson(plan, round_trips=typed, targets=targets).numbers.round_trips == typed
    assert len(replica_lesson(plan, round_trips=None, targets=targets).numbers.round_trips.places) == 3
