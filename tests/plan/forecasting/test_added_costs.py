"""Each order has the cost per year that it adds, and these costs explain the budget."""

import json

import numpy as np
import pandas as pd
import pytest
from even_plans import PER_NODE

import scalemodel as sm
from scalemodel import Plan
from scalemodel.plan.report.first_page import summary

TODAY = "2026-01-01"
DOUBLING = {"rate": 12_000, "peak": 1, "growth": "100%", "as_of": TODAY}
"""Ten nodes serve 16,000 requests/s. This load needs an 11th in June, and a 12th in July."""

RESERVED = 2421
ON_DEMAND = 6013


def cluster(workload=DOUBLING, price=1200, title="A", targets=(), events=(), **keys):
    return Plan.of(
        title=title,
        workload=workload,
        cluster={"nodes": 10, "zones": 1, "capacity": 2000, **keys} | ({"price": price} if price else {}),
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.8, **dict(targets)},
        events=dict(events),
        **({"explore": {"machine": [keys["machine"]]}} if "machine" in keys else {}),
    )


def system():
    return Plan.of(
        workload={"peak": 1, "growth": "80%", "as_of": TODAY},
        requests={"page": {"rate": 4000, "service": "web"}, "search": {"rate": 3500, "service": "api"}},
        services={
            "web": {"nodes": 10, "capacity": 600, "latency": "0.1 ms", "price": 1000},
            "api": {"nodes": 4, "capacity": 1500, "latency": "0.1 ms", "price": 7000},
        },
        targets={"utilisation": "70%"},
    )


def with_sales(*months, growth=0):
    """Six nodes serve today's load, and 27 serve a sale."""
    workload = {"rate": 5.9 * PER_NODE, "peak": 1, "growth": growth, "as_of": TODAY}
    events = {f"Sale {month}": {"times": 4.5, "in": f"2026-{month:02}-15"} for month in months}
    return cluster(workload, None, events=events, nodes=6, machine="i4i.2xlarge")


def cassandra():
    """Its network traffic costs more in every month."""
    return Plan.of(
        system="cassandra",
        workload={"rate": 40_000, "peak": 2, "object_bytes": "1 kB", "data": "1 TB", "growth": "60%", "as_of": TODAY},
        cluster={"nodes": 12, "zones": 3, "machine": "i4i.2xlarge"},
        observed={"rate": 80_000, "nodes": 12, "machine": "i4i.2xlarge", "cpu": "42%"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )


def managed():
    """Its orders are larger machines and volumes."""
    return Plan.of(
        system="rds-postgresql",
        workload={"rate": 4000, "peak": 2, "read_fraction": 0.8, "data": "300 GB", "growth": "100%", "as_of": TODAY},
        cluster={"nodes": 2, "machine": "db.r6i.2xlarge", "disk": "500 GB"},
        observed={"rate": 8000, "nodes": 2, "machine": "db.r6i.2xlarge", "cpu": "55%"},
        targets={"utilisation": "70%"},
    )


def added_until(portfolio, dates):
    """Return what the steps until each month add to its cost."""
    orders = portfolio.orders
    return np.array([orders.loc[orders["month"] <= date, "added_cost"].sum() / 12 for date in dates])


def test_an_order_adds_the_price_of_its_nodes_in_the_text_the_frame_and_the_json():
    forecast, portfolio = cluster().forecast(), sm.forecast([cluster()])
    for answer, frame, key in [(forecast, forecast.steps, "steps"), (portfolio, portfolio.orders, "orders")]:
        assert frame["added_cost"].tolist() == pytest.approx(6 * [1200])
        assert [row["added_cost"] for row in answer.to_dict()[key]] == pytest.approx(6 * [1200])
        assert str(answer).count("+1,200") == 6


@pytest.mark.parametrize(
    "build",
    [
        cluster,
        lambda: cluster(DOUBLING | {"rate": 20_000}),
        lambda: with_sales(5),
        *(
            pytest.param(build, marks=pytest.mark.slow)
            for build in (
                system,
                managed,
                lambda: cluster(DOUBLING | {"growth": {"p5": 0.1, "p50": 0.4, "p95": "100%"}}),
                lambda: with_sales(5, 6),
                lambda: with_sales(3, 5, 12, growth="200%"),
            )
        ),
    ],
)
@pytest.mark.parametrize("on_demand", [None, 2])
def test_each_month_of_the_budget_is_todays_cost_plus_the_added_costs(build, on_demand):
    plan = build()
    portfolio = sm.forecast([plan], on_demand=on_demand)
    (months,) = (forecast.to_frame() for forecast in portfolio.forecasts.values())
    expected = plan.evaluate().cost / 12 + added_until(portfolio, months["date"])
    assert expected.max() > plan.evaluate().cost / 12
    assert months["cost"].tolist() == pytest.approx(expected)
    assert portfolio.totals["cost"].item() == pytest.approx(expected.sum())


def test_an_order_beyond_the_reservation_is_priced_on_demand():
    """Only the 11th node is needed for more than half of the year, so the others cost twice as much."""
    forecast = cluster().forecast(on_demand=2)
    added_costs = [1200, *5 * [2400]]
    assert forecast.reserved_nodes == 11
    assert forecast.steps["added_cost"].tolist() == pytest.approx(added_costs)
    assert forecast.steps["cost"].tolist() == pytest.approx(12_000 + np.cumsum(added_costs))
    assert [row["added_cost"] for row in forecast.to_dict()["steps"]] == pytest.approx(added_costs)
    for text in (str(forecast), forecast.full_text(), forecast._repr_mimebundle_()["text/markdown"]):
        assert text.count("+2,400") == 5


def test_the_second_years_reservation_explains_the_rest_of_the_budget():
    portfolio = sm.forecast([cluster()], months=14, on_demand=2)
    (forecast,) = portfolio.forecasts.values()
    months = forecast.to_frame()
    saving = 1200 * (months["nodes"][11] - 11)
    expected = 1000 + added_until(portfolio, months["date"]) - saving / 12 * (months.index >= 12)
    assert months["cost"].tolist() == pytest.approx(expected)
    for answer in (forecast, portfolio):
        assert f"saves {saving:,} per year in January 2027" in " ".join(str(answer).split())


def test_the_nodes_of_an_event_are_added_and_given_back_on_demand():
    portfolio = sm.forecast([with_sales(5)])
    assert portfolio.orders["added_cost"].tolist() == pytest.approx([21 * ON_DEMAND, -21 * ON_DEMAND])
    assert "-$126,000" in str(portfolio)


@pytest.mark.slow
def test_an_order_is_not_charged_for_traffic_that_grows_without_it():
    portfolio = sm.forecast([cassandra()])
    (months,) = (forecast.to_frame() for forecast in portfolio.forecasts.values())
    assert months["cost_traffic"].diff().min() > 0
    assert len(portfolio.orders) > 1
    assert portfolio.orders["added_cost"].tolist() == pytest.approx(portfolio.orders["added"] * RESERVED)
    assert months["cost_nodes"].tolist() == pytest.approx(RESERVED + added_until(portfolio, months["date"]))


def test_an_order_without_a_price_has_no_added_cost():
    web = {"nodes": 10, "capacity": 2000, "latency": "0.1 ms"}
    plan = Plan.of(
        workload={"peak": 1, "growth": "100%", "as_of": TODAY},
        requests={"page": {"rate": 12_000, "service": "web"}},
        services={"web": web},
        targets={"utilisation": 0.8},
    )
    forecast, portfolio = plan.forecast(), sm.forecast([plan])
    assert set(forecast.steps["added_cost"].isna()) == set(portfolio.orders["added_cost"].isna()) == {True}
    assert json.loads(json.dumps(portfolio.to_dict()))["orders"][0]["added_cost"] is None
    assert "cost/year" not in str(forecast) + str(portfolio)


def test_each_order_has_the_currency_of_its_budget():
    portfolio = sm.forecast([cluster(price="1200 EUR"), cluster(price="$600", title="B")])
    prices = portfolio.orders[["plan", "added_cost", "currency"]].round().drop_duplicates()
    assert prices.to_numpy().tolist() == [["A", 1200, "EUR"], ["B", 600, "USD"]]
    assert str(portfolio).count("+$600") == str(portfolio).count("+1,200") == 6


def test_the_steps_that_are_due_add_their_costs_as_one_order():
    forecast = cluster(targets={"lead_time": "7 months"}).forecast()
    assert forecast.order_nodes == 2
    assert "+2,400" in str(forecast)


@pytest.mark.parametrize(
    ("growth", "text"),
    [
        ("12.5%", "12.5% per year"),
        (0, "not to grow"),
        ({"p5": 0.1, "p50": 0.2, "p95": 0.3}, "10% to 30% per year"),
        (pd.Series(range(40, 53), pd.period_range("2026-01", periods=13, freq="M")), "until January 2027"),
    ],
)
def test_several_plans_name_the_growth_of_each(growth, text):
    portfolio = sm.forecast([cluster(), cluster(DOUBLING | {"growth": growth}, title="B")])
    first, second = (note for note in portfolio.notes if ": The load " in note or "growth is known" in note)
    assert first == "A: The load is assumed to grow by 100% per year."
    assert second.startswith("B: ")
    assert text in second


@pytest.mark.slow
def test_page_1_names_planned_figures_that_come_from_a_series():
    growth = pd.Series(range(40, 53), pd.period_range("2026-01", periods=13, freq="M"))
    first_page = summary(cluster(DOUBLING | {"growth": growth}).evaluate(), "")
    assert any("planned figures until January 2027" in note.text for note in first_page.assumptions)
