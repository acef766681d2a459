"""The figures of answers are typed attributes, dates are timestamps, and checks and steps are frames of numbers."""

import copy
import typing

import pandas as pd
import pytest
from answer_length import assert_short
from paths import ROOT, TEST_PLANS
from shared_plans import evaluation_of, shared_plan

from scalemodel.plan import Plan
from scalemodel.plan.questions import QUESTIONS
from scalemodel.plan.questions.answer.figure import Figure

SCANS = TEST_PLANS / "scans.toml"
NOTEBOOKS = ROOT / "notebooks"

PLAN_BY_QUESTION = {
    "leader_placement": "ledger",
    "failover": "ledger",
    "forecast": "growing",
    "cache_size": "catalogue",
    "cold_cache": "storefront",
}
OWN_MEANING = {"forecast": {"runs_out", "runs_out_early", "runs_out_late", "order_by"}}
"""Attributes that are timestamps, where `numbers` has text."""

LOAD_TEST_FIGURES = {"capacity", "capacity_low", "capacity_high", "planned_capacity", "nodes_with_lowest_capacity"}
ABSENT_FIGURES = {"LoadTests": LOAD_TEST_FIGURES, "SystemHeadroom": {"users", "first"}}
"""Figures that need a log or users."""

SYSTEM = {
    "requests": {"GET /": {"rate": 1000, "service": "web", "p99": "200 ms"}},
    "services": {"web": {"nodes": 4, "workers": 8, "latency": "10 ms"}},
}


def steady_plan(**workload):
    """The plan reaches 70% at 2.1 times its load: after 22 months at 50% per year."""
    return Plan.of(
        workload={"rate": 2000, "peak": 1, "read_fraction": 1} | workload,
        cluster={"nodes": 3, "capacity": 2000, "price": 1000},
        placement={"replicas": 1},
        targets={"utilisation": "70%", "lead_time": "30 days"},
    )


def assert_figures_are_attributes(answer, skipped=()):
    declared = {
        name: member
        for base in type(answer).__mro__
        for name, member in vars(base).items()
        if isinstance(member, Figure)
    }
    assert declared.keys() - answer._numbers.keys() == ABSENT_FIGURES.get(type(answer).__name__, set())
    for name in answer._numbers.keys() - set(skipped):
        value = getattr(answer, name)
        assert value == answer._numbers[name], name
        assert type(value).__module__ == "builtins", name
    for name, figure in declared.items():
        assert isinstance(getattr(answer, name), typing.get_args(figure.__orig_class__)[0]), name


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["load_balance", "moving_data", "load_tests"])
@pytest.mark.parametrize("method", [question.method for question in QUESTIONS.values()])
def test_every_number_of_an_answer_is_an_attribute_of_the_declared_type(method):
    path = NOTEBOOKS / f"{PLAN_BY_QUESTION.get(method, 'profiles')}.toml"
    answer = getattr(shared_plan(path), method)()
    assert_short(answer, evaluation_of(path))
    assert type(answer) is getattr(Plan, method).__annotations__["return"]
    assert_figures_are_attributes(answer, OWN_MEANING.get(method, ()))
    if method != "forecast":
        assert answer._numbers.keys() - {"change"} <= set(dir(answer))


@pytest.mark.slow
@pytest.mark.parametrize("method", ["tail_latency", "headroom", "recovery", "failures"])
def test_every_number_about_a_system_is_an_attribute(method):
    assert_figures_are_attributes(getattr(Plan.of(**SYSTEM), method)())


def test_a_question_that_does_not_apply_says_why_it_has_no_figure():
    answer = Plan.of(workload={"rate": 100}, cluster={"nodes": 3, "capacity": 2000}).forecast()
    with pytest.raises(AttributeError, match=r"no `runs_out`.*neither workload\.history nor workload\.growth"):
        _ = answer.runs_out
    assert copy.copy(answer).why == answer.why


def test_dates_beyond_the_table_are_those_of_a_longer_forecast():
    plan = steady_plan(growth=0.5, as_of="2027-01-01")
    short, long = plan.forecast(), plan.forecast(36)
    assert short._numbers["runs_out"] is None
    assert f"{short.runs_out:%B %Y}" in short.decision
    assert short.runs_out == long.runs_out == plan.evaluate().runs_out == pd.Timestamp(long._numbers["runs_out"])
    assert short.order_by == long.order_by == long.runs_out - pd.Timedelta(days=30)
    assert short.months == long.months == plan.evaluate().months == short.runs_out.month + 11
    assert long.to_frame()["date"][long.months] == long.runs_out


def test_steps_are_the_steps_of_the_json_with_dates():
    plan = steady_plan(growth=0.5, as_of="2027-01-01")
    forecast = plan.forecast(36)
    expected = pd.DataFrame(forecast.to_dict()["steps"]).astype({"month": "datetime64[s]", "order_by": "datetime64[s]"})
    pd.testing.assert_frame_equal(forecast.steps[expected.columns], expected, check_dtype=False)
    assert forecast.steps["cost"].tolist() == [1000 * nodes for nodes in forecast.steps["nodes"]]
    assert forecast._part("steps").to_frame()["cost"].tolist() == [3000, *forecast.steps["cost"]]
    assert forecast.cost == forecast._numbers["cost"] == forecast.to_dict()["cost"] > 3 * 3000
    no_steps = plan.forecast().steps
    assert no_steps.empty
    assert no_steps.dtypes[:6].to_dict() == forecast.steps.dtypes[:6].to_dict()
    assert list(no_steps) == list(forecast.steps)


def test_a_plan_without_a_date_has_months_and_no_timestamp():
    plan = steady_plan(growth=0.5)
    forecast = plan.forecast(36)
    assert forecast.runs_out is forecast.order_by is plan.evaluate().runs_out is pd.NaT
    assert f"in {forecast.months} months" in forecast.decision
    assert forecast.steps["months"][0] == forecast.months
    assert forecast.steps["month"].isna().all()


def test_none_means_that_the_plan_lasts():
    forecast = steady_plan(growth=0.001, as_of="2027-01-01").forecast()
    assert (forecast.runs_out, forecast.months, forecast.order_by) == (None, None, None)
    evaluation = steady_plan().evaluate()
    assert (evaluation.runs_out, evaluation.months) == (None, None)
    assert evaluation.headroom == pytest.approx(1.1, rel=0.02)


@pytest.mark.parametrize("workload", [{}, {"growth": 0.5}])
def test_a_plan_that_fails_today_has_run_out(workload):
    evaluation = steady_plan(rate=8400, **workload).evaluate()
    assert evaluation.months == 0
    assert evaluation.runs_out is pd.NaT
    assert evaluation.headroom == pytest.approx(-0.5, rel=0.02)


def test_checks_are_a_tuple_and_a_frame():
    checks = shared_plan(SCANS).replace(utilisation=0.3).evaluate().checks
    frame = checks.to_frame()
    assert isinstance(checks, tuple)
    assert list(frame) == ["component", "target", "situation", "value", "limit", "met"]
    assert len(frame) == len(checks)
    missed = frame[~frame["met"]]
    assert missed["situation"].tolist() == ["peak, 1 node down", "peak, 1 zone down"]
    assert set(missed["target"]) == {"utilisation"}
    assert (missed["value"] > missed["limit"]).all()
