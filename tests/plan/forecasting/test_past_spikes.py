"""An answer names the past spikes that decide its order, and no other answer changes."""

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from even_plans import PER_NODE, simple
from inline_snapshot import snapshot
from wording import says

from scalemodel import Plan
from scalemodel.cli import main

DAY = "2024-03-12"


def load(times=6.0, last_day=DAY):
    days = pd.date_range("2024-01-01", "2026-06-30", name="day")
    weekly_cycle = np.where(days.day_of_week < 5, 1, 0.8)
    peaks = pd.Series(20_000 * 1.2 ** (np.arange(len(days)) / 365) * weekly_cycle, days, name="peak rps")
    peaks[DAY:last_day] *= times
    return peaks


def cassandra(history):
    return Plan.of(
        system="cassandra",
        workload={"history": history, "read_fraction": 0.9},
        cluster={"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"},
        observed={"rate": history.iloc[-30:].max(), "cpu": "40%", "nodes": 12, "machine": "i4i.2xlarge"},
        targets={"utilisation": "70%"},
    )


def plain(answer):
    return " ".join(str(answer).split())


@pytest.mark.parametrize("nodes", [30, 10], ids=["passes today", "fails today"])
def test_each_form_of_an_answer_names_the_spike_once(nodes):
    plan = simple({"history": load()}, nodes)
    evaluation = plan.evaluate()
    forecast = plan.forecast()
    verdicts = evaluation, evaluation.full_text(), evaluation._repr_html_(), evaluation.to_dict()
    for text in map(plain, [*verdicts, forecast, forecast.full_text(), forecast.to_dict()]):
        assert text.count(DAY) == 1
        assert says(text, snapshot("If they will not recur, like an attack or a faulty export, delete their rows"))
        assert "[events]" in text


@pytest.fixture
def path(tmp_path):
    load().to_csv(tmp_path / "load.csv")
    path = tmp_path / "plan.toml"
    path.write_text('[workload]\nhistory = "load.csv"\n[cluster]\nnodes = 6\ncapacity = 30000\n', encoding="utf-8")
    return path


def test_check_names_the_spike(path):
    assert CliRunner().invoke(main, ["check", str(path)]).stdout.count(DAY) == 1


@pytest.mark.weekly
def test_the_report_names_the_spike(path, monkeypatch):
    monkeypatch.chdir(path.parent)
    CliRunner().invoke(main, ["report", str(path)], catch_exceptions=False)
    (page,) = path.parent.glob("*.html")
    assert DAY in page.read_text(encoding="utf-8")


@pytest.mark.parametrize("times", [1.6, 6])
def test_the_factor_is_what_deleting_the_day_saves(times):
    plans = [simple({"history": history}, 20) for history in (load(times), load(times).drop(DAY))]
    nodes, calm_nodes = (plan.forecast().to_frame()["nodes"] for plan in plans)
    assert plans[0].evaluate()._decision.outlook.spike_factor() == pytest.approx((nodes / calm_nodes).max(), rel=0.05)


@pytest.mark.weekly
@pytest.mark.parametrize("last_day", [DAY, "2024-03-14"])
def test_the_order_keeps_its_size_until_the_high_days_are_deleted(last_day):
    history = load(last_day=last_day)
    evaluation = cassandra(history).evaluate()
    assert evaluation.recommended.change == {"cluster.nodes": 45}
    assert says(evaluation.verdict, snapshot("the high days around {}"), last_day)
    assert cassandra(history.drop(history[DAY:last_day].index)).forecast().steps.empty


def with_full_disks():
    sizes = pd.Series(np.linspace(1e12, 9e12, 365), load().index[-365:], name="bytes")
    return simple({"history": load(), "data_history": sizes}, cluster={"capacity": 100_000, "disk": "1.5 TB"})


@pytest.mark.parametrize(
    ("build", "has_order"),
    [
        pytest.param(lambda: simple({"history": load()}, 320_000 // PER_NODE), False, id="enough nodes"),
        pytest.param(lambda: simple({"history": load()}, 30, events={"sale": 8}), True, id="a higher event"),
        pytest.param(lambda: simple({"history": load(1.4)}, 20, {"confidence": 0.6}), True, id="a low confidence"),
        pytest.param(with_full_disks, True, id="an order for data"),
    ],
)
def test_a_spike_that_decides_no_order_stays_a_note_of_the_forecast(build, has_order):
    plan = build()
    forecast = plan.forecast()
    assert forecast.steps.empty != has_order
    assert DAY not in plan.evaluate().verdict
    assert says(" ".join(forecast.notes), snapshot("Past spikes widen the forecast interval: {}"), DAY)


def test_a_later_event_does_not_hide_the_reason_for_the_first_order():
    plan = simple({"history": load()}, 30, events={"sale": {"times": 8, "in": "2027-05-01"}})
    assert DAY in plan.evaluate().verdict


def test_a_fix_for_today_does_not_rest_on_the_spike():
    assert DAY not in simple({"history": load()}, 10, explore={"horizon": 0}).evaluate().verdict


def test_an_order_beyond_the_first_year_names_the_spike():
    plan = simple({"history": load()}, 160, explore={"horizon": "3 years"})
    evaluation = plan.evaluate()
    assert evaluation.recommended.change["cluster.nodes"] > 160
    assert DAY in evaluation.verdict


def test_a_spike_for_which_no_order_is_enough_is_named():
    plan = Plan.of(
        system="postgresql",
        workload={"history": load(30), "read_fraction": 0.5},
        cluster={"nodes": 2, "capacity": 80_000},
        targets={"utilisation": 0.7, "lead_time": "3 months"},
    )
    evaluation = plan.evaluate()
    assert not evaluation.holds
    assert not evaluation._decision.outlook.steps
    for answer in (evaluation, plan.forecast()):
        assert says(plain(answer), snapshot("the high days around {}"), DAY)
