"""Whoever orders what the headline says has every step that is due today."""

import random
import re
import tomllib

import pandas as pd
import pytest
from paths import ROOT

from scalemodel import Plan
from scalemodel import forecast as forecast_of
from scalemodel.plan.report.first_page import _date_figures

TODAY = "2027-01-04"


def cluster(growth=0.6, lead_months=6, rate=4000, **date):
    return Plan.of(
        workload={"rate": rate, "growth": growth, **date},
        cluster={"nodes": 10, "capacity": 600},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": "70%", "lead_time": f"{lead_months} months"},
    )


def system(growth, lead_months, capacities):
    names = ["web", "api", "search", "mail", "images"][: len(capacities)]
    services = {
        name: {"nodes": 10, "capacity": capacity, "latency": "0.1 ms"}
        for name, capacity in zip(names, capacities, strict=True)
    }
    return Plan.of(
        workload={"growth": growth, "as_of": TODAY},
        requests={name: {"rate": 4000, "service": name} for name in names},
        services=services,
        targets={"utilisation": "70%", "lead_time": f"{lead_months} months"},
    )


def ordered_now(text):
    """Return the nodes by component that the first order of a text has, if it is for now."""
    order = re.search(r"Order ([^.:]*) now", " ".join(text.split()))
    return {
        name: int(count)
        for count, name in re.findall(r"(\d+) (?:more )?nodes?(?: for (\w+))?", order[1] if order else "")
    }


def test_three_steps_that_are_due_are_one_order():
    plan = cluster(as_of=TODAY)
    forecast = plan.forecast()
    assert forecast.steps["nodes"].tolist() == [11, 12, 13, 14, 15, 16]
    assert forecast.steps["months"].tolist() == [1, 3, 6, 8, 9, 11]
    assert ordered_now(forecast.decision) == ordered_now(str(plan.evaluate())) == {"": 3}
    assert "reach 16 nodes" in forecast.decision
    assert "by 2027-03-02" in str(forecast)
    assert forecast.order_nodes == 3
    assert _date_figures(plan.evaluate()._decision.outlook)["First order"] == "3 nodes now"
    assert [line.split()[3] for line in str(forecast).splitlines() if re.search(r"2027 +now  ", line)] == ["13"]
    assert len(re.findall(r"2027 +now  ", forecast.full_text())) == 3


def test_a_single_due_step_is_ordered_alone():
    forecast = cluster(lead_months=1, as_of=TODAY).forecast()
    assert ordered_now(forecast.decision) == {"": 1}


@pytest.mark.slow(after=4)
@pytest.mark.parametrize("seed", range(16))
def test_the_headline_of_a_cluster_lasts_for_the_lead_time(seed):
    generator = random.Random(seed)
    lead_months = generator.randint(1, 9)
    date = generator.choice([{}, {"as_of": TODAY}])
    plan = cluster(generator.uniform(0.2, 1.5), lead_months, generator.randint(3300, 4150), **date)
    forecast = plan.forecast()
    nodes = 10 + ordered_now(forecast.decision).get("", 0)
    assert nodes == max([10, *forecast.steps.query("months <= @lead_months")["nodes"]])
    assert not ordered_now(plan.replace(nodes=nodes).forecast().decision)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_the_headline_of_a_system_names_each_component_that_is_due(seed):
    generator = random.Random(seed)
    capacities = [generator.randint(580, 700) for _ in range(3 + seed)]
    forecast = system(0.6, 6, capacities).forecast()
    due_change = forecast.steps[forecast.steps["order_by"] <= pd.Timestamp(TODAY)]["change"].iloc[-1]
    assert ordered_now(forecast.decision) == {key.split(".")[1]: nodes - 10 for key, nodes in due_change.items()}


def test_notes_displace_no_step(monkeypatch):
    forecast = cluster(as_of=TODAY).forecast()
    table = str(forecast).split("\n\n")[1]
    monkeypatch.setattr("scalemodel.plan.questions.forecast.MAX_LINES", 5)
    assert str(forecast).split("\n\n")[1] == table


@pytest.mark.parametrize(
    ("plan", "headline"),
    [
        (lambda: cluster(as_of=TODAY, lead_months=0), "Order 1 node by 2027-02-01: "),
        (lambda: cluster(1.5, as_of=TODAY, lead_months=0), "Order 1 node now: "),
        (lambda: cluster(1.5, lead_months=0), "Order 1 node within 1 month, and 1 more within 2 months: "),
        (lambda: cluster(0.3, rate=4500, as_of=TODAY, lead_months=0), "Order 1 node now, and 1 more by 2027-02-01: "),
    ],
)
def test_a_headline_names_a_second_order_only_within_a_month_of_the_first(plan, headline):
    """Eleven nodes serve 4,620 requests/s. By the end of February, 4,000 grow to 4,592 at 150%, and 4,500 to 4,681."""
    assert plan().forecast().decision.startswith(headline)


@pytest.mark.slow
def test_the_headlines_of_the_readmes_cluster():
    readme = (ROOT / "README.md").read_text("utf-8")
    plan = Plan.of(**tomllib.loads(re.search(r"# orders\.toml\n(.*?)```", readme, re.DOTALL)[1]))
    plan = plan.replace(as_of="2027-01-10")
    assert plan.forecast().decision.startswith("Order 3 nodes now, and 3 more by 2027-02-01: ")
    assert re.search(r"^current +12 ", str(plan.forecast()), re.MULTILINE)
    assert plan.replace(nodes=18).forecast().decision.startswith("Order 3 nodes by 2027-11-01: ")


def test_the_second_order_of_several_plans_can_be_another_plans():
    first = cluster(as_of=TODAY, lead_months=0).replace(title="A")
    assert forecast_of([first, first.replace(title="B")]).decision.startswith(
        "A: Order 1 node by 2027-02-01. B: Order 1 node by 2027-02-01. As of"
    )
    later = first.replace(title="B", rate=3000)
    assert forecast_of([first, later]).decision.startswith("A: Order 1 node by 2027-02-01. As of")
