"""The bisection of cache sizes gives what a search for each size would."""

import pytest
from ring_plans import ring

DATA = {"workload.objects": 1e8, "workload.object_bytes": 1000, "workload.alpha": 0.9}
GROWING = DATA | {"rate": 60_000, "nodes": 15, "read_fraction": 0.97, "growth": "30%", "utilisation": "70%"}
PLANS = {
    "volumes": DATA | {"nodes": 18, "capacity": None, "machine": "m6i.2xlarge", "cluster.disk": "1 TB"},
    "few keys": {"workload.objects": 1e6, "object_bytes": 50_000, "alpha": 0.6, "rate": 70_000, "read_fraction": 0.97},
    "growth": GROWING,
    "budget": GROWING | {"targets.cost": 40_000},
}


@pytest.mark.slow(after=2)
@pytest.mark.weekly(after=2)
@pytest.mark.parametrize("name", PLANS)
def test_each_point_has_the_cost_that_the_planner_finds(name):
    answer = ring(PLANS[name]).cache_size()
    searches = [answer._analysis.sized(option) for option in answer._analysis.curve]
    assert answer._analysis.best == min(searches, key=lambda cache: cache.rank).option
    expected_costs = [answer._analysis._ranked_figures(cache).cost for cache in searches]
    assert [option.cost for option in answer._analysis.curve] == pytest.approx(expected_costs, rel=1e-3)


def test_a_cache_within_the_budget_beats_a_tiny_one_above_it():
    plan = ring(PLANS["budget"])
    answer = plan.cache_size()
    assert "cache.objects" in answer.change
    assert answer.cost < 35_900
    assert plan.replace(**answer.change).evaluate().holds


def test_a_cache_that_saves_nothing_is_not_called_the_best():
    """Equally popular keys hit as often as they are cached."""
    decision = ring(DATA | {"workload.alpha": 0}, rate=100, nodes=3, read_fraction=1).cache_size().decision
    assert decision.endswith("1% of the objects has a hit ratio of about 1%")
