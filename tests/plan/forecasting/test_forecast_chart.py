"""The staircase of a forecast's chart, and its labels."""

import pytest

from scalemodel.plan import Plan


@pytest.mark.weekly
@pytest.mark.parametrize(("rate", "label"), [(8_000, "capacity"), (12_000, "capacity today")])
def test_the_capacity_rises_from_the_default_quota_to_the_raised_one(rate, label):
    workload = {"rate": rate, "peak": 3, "read_fraction": 0.6, "objects": 3e7, "object_bytes": 3000, "alpha": 0.7}
    forecast = Plan.of(system="dynamodb", workload=workload | {"growth": "60%"}).forecast()
    lines = {line.get_label(): line.get_ydata() for line in forecast.plot().lines}
    raised_quota = forecast.steps["change"].iloc[-1]["placement.max_write_units"]
    units_per_request = 0.4 * 3
    assert lines[label][0] == pytest.approx(40_000 / units_per_request, rel=0.005)
    assert lines["capacity"][-1] == pytest.approx(raised_quota / units_per_request, rel=0.005)


def test_the_load_crosses_the_default_quota_in_the_stated_month_although_no_step_raises_it():
    workload = {"rate": 8000, "peak": 3, "read_fraction": 0.6, "objects": 3e7, "object_bytes": 3000, "growth": "20%"}
    forecast = Plan.of(system="dynamodb", workload=workload).forecast()
    lines = {line.get_label(): line.get_ydata() for line in forecast.plot().lines}
    assert lines["capacity"] == pytest.approx(40_000 / (0.4 * 3), rel=0.005)
    month = (lines["forecast"] > lines["capacity"][0]).argmax()
    assert f"capacity runs out in {month} months" in forecast.decision


def test_the_default_quota_is_also_the_capacity_for_an_event():
    workload = {"rate": 8000, "peak": 3, "read_fraction": 0.6, "objects": 3e7, "object_bytes": 3000, "growth": "20%"}
    plan = Plan.of(system="dynamodb", workload=workload, events={"Sale": {"times": 3.5, "in": "5 months"}})
    marks = {mark.get_label(): mark for mark in plan.forecast().plot().collections}
    (segment,) = marks["capacity for the event"].get_segments()
    assert segment[:, 1] == pytest.approx(40_000 / (0.4 * 3), rel=0.005)


def test_a_quota_on_data_does_not_end_the_chart_of_the_load():
    workload = {"rate": 500, "objects": 1e6, "object_bytes": 1000, "growth": "30%"}
    forecast = Plan.of(system="etcd", workload=workload, cluster={"nodes": 3, "capacity": 10_000}).forecast()
    lines = {line.get_label(): line.get_ydata() for line in forecast.plot().lines}
    assert f"capacity runs out in {len(lines['forecast']) - 2} months" in forecast.decision


def test_a_quota_that_is_never_reached_does_not_flatten_the_forecast():
    workload = {"rate": 100, "peak": 3, "read_fraction": 0.6, "objects": 3e7, "object_bytes": 3000, "growth": "20%"}
    assert 360 < Plan.of(system="dynamodb", workload=workload).forecast().plot().get_ylim()[1] < 720


def test_only_the_highest_label_has_a_unit():
    plan = Plan.of(
        workload={"rate": 2000, "peak": 1, "growth": "100%"},
        cluster={"nodes": 4, "zones": 1, "capacity": 1000},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": "75%"},
    )
    assert [text.get_text() for text in plan.forecast().plot().texts] == ["4", "5", "6 nodes"]
