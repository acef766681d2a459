"""Targets for the p90 and the p95, in the verdict and in all that follows from it."""

import json
import math

import pytest
import yaml

from scalemodel._planner.checks import is_percentile
from scalemodel.errors import InputError
from scalemodel.latency import Exponential
from scalemodel.plan import Plan, export
from scalemodel.plan.questions.answer.used_defaults import concerns
from scalemodel.plan.review.targets import _limit_text

NAMES = [f"{side}_p{percent}" for side in ("read", "write") for percent in (90, 95)]
UP_TO_P90 = {"read": {"p50": "1 ms", "p90": "3 ms"}}


def plan_of(latency=None, **targets):
    """An idle cluster with one replica, so that a request takes as long as its node."""
    return Plan.of(
        workload={"rate": 1, "read_fraction": 0.5},
        cluster={"nodes": 3, "capacity": 100_000},
        placement={"replicas": 1},
        latency=latency or {},
        targets=targets,
    )


def deciding_tail(plan):
    estimates = plan.evaluate()._decision.estimates
    return {estimate.variation.label for estimate in estimates if estimate.variation.name == "tail"}


@pytest.mark.parametrize("name", NAMES)
def test_a_target_is_met_just_above_the_closed_form(name):
    means = {"read": 0.002, "write": 0.005}
    side, percent = name.split("_p")
    seconds = -means[side] * math.log(1 - int(percent) / 100)
    latency = {side: Exponential(mean) for side, mean in means.items()}
    assert plan_of(latency, **{name: 1.01 * seconds}).evaluate().holds
    assert not plan_of(latency, **{name: 0.99 * seconds}).evaluate().holds


@pytest.mark.parametrize(("lower", "higher"), [("p50", "p90"), ("p90", "p95"), ("p95", "p99")])
def test_a_higher_percentile_cannot_have_a_lower_limit(lower, higher):
    with pytest.raises(InputError, match=f"read_{higher}"):
        plan_of(**{f"read_{lower}": "50 ms", f"read_{higher}": "20 ms"})


def test_percentiles_are_told_from_other_metrics():
    assert all(map(is_percentile, [*NAMES, "p50", "lag_p999", "targets.read_p99", "requests.GET /.p99"]))
    assert not any(map(is_percentile, ["availability", "stale_after", "events.top10", "p99_share"]))


def test_a_review_shows_the_limit_as_a_time():
    targets = plan_of(read_p95="20 ms").evaluate()._decision.planned.targets
    assert [_limit_text(target) for target in targets if target.metric.name == "read_p95"] == ["20 ms"]


def test_a_p95_beyond_the_stated_p90_is_an_estimate_under_its_own_name():
    assert deciding_tail(plan_of(UP_TO_P90, read_p95="4 ms")) == {"estimated read p95"}
    assert deciding_tail(plan_of(UP_TO_P90, read_p90="2.9 ms")) == set()


def test_the_estimate_names_the_percentile_that_decides():
    assert deciding_tail(plan_of(UP_TO_P90, read_p95="4.5 ms", read_p99="1 s")) == {"estimated read p95"}
    assert deciding_tail(plan_of(UP_TO_P90, read_p95="8 ms", read_p99="9 ms")) == {"estimated read p99"}


def test_a_p95_below_a_stated_p99_is_no_estimate():
    assert deciding_tail(plan_of({"read": {"p50": "1 ms", "p99": "9 ms"}}, read_p95="4.7 ms")) == set()


def test_a_comparison_shows_a_p95_only_with_its_target():
    latency = {"read": Exponential(0.002)}
    comparison = plan_of(latency, read_p95="1 s").compare(nodes=[3, 4])
    frame = comparison.to_frame()
    assert [name for name in frame if " p9" in name] == ["read p95", "read p99", "write p99"]
    assert frame["read p95"].tolist() == pytest.approx([0.002 * math.log(20)] * 2, rel=0.01)
    assert all(option["p99"].keys() == {"read", "write"} for option in comparison.to_dict()["options"])
    assert "read p95" not in plan_of(latency, read_p99="1 s").compare(nodes=[3, 4]).to_frame()


def test_a_guessed_write_p90_is_marked_like_the_p99():
    lines = plan_of(write_p90="1 s").compare(nodes=[3, 4]).full_text().splitlines()
    assert [line.count("~") for line in lines if line.startswith(("write p90", "write p99"))] == [2, 2]
    assert any("Latencies are at peak load" in line for line in lines)


def test_the_dashboard_draws_a_percentile_beside_its_target():
    panels = json.loads(export(plan_of(read_p95="20 ms"), "dashboard"))["panels"]
    names = {panel["title"]: {target["legendFormat"] for target in panel["targets"]} for panel in panels}
    assert {"p95", "p95 target"} <= names["Latency of reads"]
    assert "p95" not in names.get("Latency of writes", ())


def test_a_p90_has_no_alert_for_a_burn_rate_above_all_requests():
    groups = yaml.safe_load(export(plan_of(read_p90="10 ms", read_p95="20 ms"), "rules"))["groups"]
    alerts = [rule for group in groups for rule in group["rules"] if rule.get("alert") == "PromiseBreaks"]
    targets = [rule["labels"]["promise"] for rule in alerts]
    assert (targets.count("read_p90"), targets.count("read_p95")) == (2, 3)


def test_a_p95_that_no_size_meets_leaves_the_figures_and_the_advice():
    """It is treated as a p99 is."""
    outcomes = []
    for name in ("read_p95", "read_p99"):
        plan = plan_of({"read": Exponential(0.002)}, **{name: "1 ms"})
        comparison = plan.compare(capacity=[100_000, 200_000], sized=True)
        outcomes.append(
            (
                [option.has_figures for option in comparison._records],
                concerns("tail-latency", plan.evaluate()._decision.missed),
            )
        )
    assert outcomes == [([True, True], True)] * 2


def test_a_write_target_brings_the_figures_of_writes():
    plan = plan_of({"read": Exponential(0.002), "write": Exponential(0.005)}, write_p95="1 s")
    assert plan.compare(nodes=[3, 4]).to_frame()["write p95"][0] == pytest.approx(0.005 * math.log(20), rel=0.01)
    assert plan.tail_latency()._analysis.side == "write"
