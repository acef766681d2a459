"""A Series keeps its name when it is converted, so a latency that is named in milliseconds may be in seconds."""

import pandas as pd
import pytest

from scalemodel import Plan

TIMES = pd.date_range(end="2026-11-26 23:00", periods=7 * 24, freq="h")


def observation(sample, name, index=TIMES):
    rate = pd.Series(1000.0, index)
    return {"nodes": 1, "rate": rate, "cpu": rate / 4000, "read_p99": pd.Series(sample, index, name=name)}


def database(observed, targets):
    workload = {"rate": 1000, "read_fraction": 1}
    return Plan.of(system="postgresql", workload=workload, cluster={"nodes": 1}, observed=observed, targets=targets)


def unit_warnings(plan):
    return [warning for warning in plan.evaluate().file_warnings if "name of its Series" in warning]


@pytest.mark.parametrize("index", [TIMES, range(100)], ids=["times", "rows"])
def test_seconds_under_a_name_in_milliseconds_draw_a_warning(index):
    plan = database(observation(1.5, "p99_ms", index), {"read_p99": "500 ms"})
    (warning,) = unit_warnings(plan)
    assert "observed.read_p99 was read as 1.5 ms" in warning
    assert "1.5 s suits the target too" in warning
    assert "1.5 s suits" in " ".join(str(plan.evaluate()).split())
    assert unit_warnings(plan.replace(rate=900)) == [warning]
    assert not database(observation(1.5, "read_p99", index), {"read_p99": "500 ms"}).evaluate().holds


@pytest.mark.parametrize(
    ("sample", "name", "targets", "warns"),
    [
        (4.5, "p99_ms", {"read_p99": "500 ms"}, True),
        (6, "p99_ms", {"read_p99": "500 ms"}, False),
        (6, "p99_ms", {"read_p99": "200 ms"}, False),
        (1.5, "p99_ms", {"read_p99": "200 ms"}, True),
        (1.5, "p99_ms", {"read_p99": "20 ms"}, False),
        (1.5, "p99_ms", {"read_p99": "20 ms", "read_p999": "1 s"}, False),
        (1.5, "p99_ms", {"write_p99": "500 ms"}, False),
        (1.5, "p99_ms", {}, False),
        (0.006, "p99_ms", {"read_p99": "500 ms"}, False),
        (0.3, "p99_seconds", {"read_p99": "500 ms"}, False),
        ("1.5 ms", "p99_ms", {"read_p99": "500 ms"}, False),
    ],
)
def test_only_samples_that_are_near_the_target_as_seconds_draw_it(sample, name, targets, warns):
    assert bool(unit_warnings(database(observation(sample, name), targets))) == warns


@pytest.mark.parametrize(("target", "warns"), [("500 ms", True), ("20 ms", False)])
def test_the_target_of_a_request_counts_for_its_store(target, warns):
    plan = Plan.of(
        requests={"get": {"rate": 1000, "service": "db", "p99": target}},
        stores={"db": {"system": "postgresql", "nodes": 1, "observed": observation(1.5, "p99_ms")}},
    )
    assert bool(unit_warnings(plan)) == warns
