"""The result that opens the lesson on moving data, and the numbers of its cells."""

import pytest
from paths import ROOT

from scalemodel import Plan, read_plan
from scalemodel.plan import Lesson

pytestmark = pytest.mark.slow


def test_each_throttle_has_the_times_of_its_own_answer():
    plan = read_plan(ROOT / "notebooks" / "messages.toml")
    throttles = plan.moving_data(50e6).parts["throttles"]
    hours = throttles.to_frame().set_index(["bytes_per_s", "change"])["done_after_hours"]
    assert hours[50e6, "a node fails"] == pytest.approx(1000e9 / (8 * 50e6) / 3600, rel=0.02)  # 8 nodes send 1,000 GB
    assert hours[25e6, "a node joins"] == pytest.approx(plan.moving_data(25e6).growth_seconds / 3600)
    assert throttles.markdown.startswith("Copying takes **42 min** if a node fails")


def test_a_plan_without_sizes_gets_times_per_terabyte_and_half_full_disks(tmp_path):
    plan = Plan.of(system="cassandra", workload={"rate": 1000}, cluster={"nodes": 6, "zones": 3, "capacity": 9000})
    lesson = Lesson.read(plan.to_toml(tmp_path / "plan.toml"), "messages.toml", "moving-data")
    assert lesson.answer.parts["throttles"].markdown.startswith("For each TB of data, copying takes")
    given = lesson.numbers
    assert (given.zone_sizes, given.node_bytes, given.disk_bytes) == ((2, 2, 2), 0.5e12, 1e12)
