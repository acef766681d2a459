"""Page 1 of a growing system has the size and the cost of each component, today and a year ahead."""

from scalemodel import Plan
from scalemodel.plan.report.component_sizes import component_columns


def columns_of(**prices):
    services = {
        "web": {"nodes": 10, "capacity": 600, "latency": "1 ms", "calls": ["api"]},
        "api": {"nodes": 4, "capacity": 9000, "latency": "1 ms"},
    }
    plan = Plan.of(
        workload={"growth": "50%", "as_of": "2027-01-01"},
        requests={"page": {"rate": 4000, "service": "web"}},
        services={
            name: table | ({"price": prices[name]} if name in prices else {}) for name, table in services.items()
        },
        targets={"utilisation": "70%"},
    )
    return component_columns(plan.evaluate()._decision.outlook)


def test_each_component_has_its_nodes_and_cost():
    """6,000 requests/s need 15 nodes that serve 420 each."""
    assert columns_of(web=1000, api=500) == {
        "component": ["web", "api", "total"],
        "nodes today": ["10", "4", "14"],
        "nodes in December 2027": ["15", "4", "19"],
        "cost/year today": ["10,000", "2,000", "12,000"],
        "cost/year in December 2027": ["15,000", "2,000", "17,000"],
    }


def test_an_unknown_price_is_not_zero():
    assert columns_of(web=1000)["cost/year today"] == ["10,000", "unknown", "at least 10,000"]
    assert "cost/year today" not in columns_of()


def test_a_cluster_has_no_such_table():
    plan = Plan.of(workload={"rate": 100, "growth": "50%"}, cluster={"nodes": 3, "capacity": 600})
    assert component_columns(plan.evaluate()._decision.outlook) == {}
