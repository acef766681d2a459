"""Nodes that only an event needs are paid on demand. Nodes that stay keep the plan's price."""

import pytest
from even_plans import PER_NODE

from scalemodel import Plan

MACHINE = "i4i.2xlarge"
RESERVED = 2421
ON_DEMAND = 6013
RATE = 5.9 * PER_NODE
"""Six nodes serve it, and 27 serve a sale."""


def sales(*months):
    return {f"Sale {month}": {"times": 4.5, "in": f"{month} months"} for month in months}


def cluster(events, growth=0, **keys):
    return Plan.of(
        workload={"rate": RATE, "peak": 1, "growth": growth},
        cluster={"nodes": 6, "zones": 1, "capacity": 2000, "machine": MACHINE, **keys},
        placement={"replicas": 1, "scheme": "jump"},
        targets={"utilisation": 0.8},
        explore={"machine": [MACHINE]},
        events=events,
    )


def system(events, **keys):
    web = {"nodes": 6, "zones": 1, "capacity": 2000, "latency": "0.5 ms", "machine": MACHINE, **keys}
    return Plan.of(
        requests={"page": {"rate": RATE, "service": "web"}},
        services={"web": web},
        targets={"utilisation": 0.8},
        events=events,
    )


@pytest.mark.parametrize("build", [cluster, system])
@pytest.mark.parametrize("months", [(4,), (11,), (4, 5), (4, 11), (11, 12)], ids=str)
def test_the_nodes_of_an_event_are_on_demand_in_any_month(build, months):
    forecast = build(sales(*months)).forecast(12)
    yearly_costs = [6 * RESERVED + 21 * ON_DEMAND * (month in months) for month in range(12)]
    rows = forecast.to_frame()
    assert (12 * rows["cost"]).tolist() == pytest.approx(yearly_costs, rel=1e-3)
    assert forecast.cost == forecast.cost_p50 == pytest.approx(rows["cost"].sum())
    assert forecast.steps["cost"].tolist() == pytest.approx([max(yearly_costs)], rel=1e-3)
    assert forecast.to_dict()["price_basis"] == ["3-year reserved", "on demand"]


def test_an_event_in_the_furthest_month_is_on_demand():
    costs = cluster(sales(119)).forecast().to_frame()["cost"]
    assert 12 * costs.iloc[-1] == pytest.approx(6 * RESERVED + 21 * ON_DEMAND, rel=1e-3)


@pytest.mark.parametrize(
    ("build", "keys", "price"),
    [(cluster, {"price": 1200}, 1200), (system, {"price": 1200}, 1200), (cluster, {"pricing": "on-demand"}, ON_DEMAND)],
)
def test_a_stated_price_applies_to_an_event_too(build, keys, price):
    assert build(sales(4), **keys).forecast().cost == pytest.approx((6 + 21 / 12) * price, rel=1e-3)


def test_nodes_that_stay_keep_their_price_at_any_horizon():
    plan = cluster(sales(4), growth=3)
    rows = plan.forecast(12).to_frame()
    nodes = rows["nodes"].tolist()
    assert nodes[3] < nodes[5] < nodes[4]
    yearly_costs = [count * RESERVED for count in nodes]
    yearly_costs[4] = nodes[5] * RESERVED + (nodes[4] - nodes[5]) * ON_DEMAND
    assert (12 * rows["cost"]).tolist() == pytest.approx(yearly_costs, rel=1e-3)
    assert plan.forecast(5).cost == pytest.approx(rows["cost"][:5].sum())


def test_a_lasting_event_has_the_reserved_price():
    forecast = cluster({"Launch": {"times": 4.5, "in": "11 months", "lasting": True}}).forecast(12)
    assert forecast.cost == pytest.approx((6 + 21 / 12) * RESERVED, rel=1e-3)


def test_a_short_forecast_reserves_no_nodes_for_an_event_in_its_last_month():
    forecast = cluster(sales(1)).forecast(2, on_demand=3)
    assert forecast.reserved_nodes == 6
    assert forecast.cost == pytest.approx((2 * 6 + 3 * 21) * RESERVED / 12, rel=1e-3)


def test_the_store_of_a_system_is_on_demand_for_an_event_too():
    plan = Plan.of(
        requests={"page": {"rate": RATE, "service": "web"}},
        services={"web": {"nodes": 3, "capacity": 50_000, "latency": "0.5 ms", "price": 1200, "calls": ["db.read"]}},
        stores={"db": {"system": "cassandra", "nodes": 6, "capacity": 8000, "machine": MACHINE}},
        targets={"utilisation": 0.8},
        events=sales(4),
    )
    increase = plan.forecast().to_frame()[["nodes", "cost"]].diff().loc[4]
    assert increase["nodes"] > 0
    assert 12 * increase["cost"] == pytest.approx(increase["nodes"] * ON_DEMAND, rel=1e-3)
