"""A search skips layouts that risk writes, and still answers as if it had checked every design."""

import math
from dataclasses import replace

import pytest

from scalemodel.plan import Plan, optimize
from scalemodel.plan.cluster_model.moves import screen
from scalemodel.plan.search.designs.cluster_search import ClusterSearch, safe_options

MACHINES = ["m6g.large", "c6g.xlarge", "i4i.xlarge"]
LEVELS = {"consistency": ["ONE", "QUORUM"]}


def arguments(rate, choices):
    plan = Plan.of(
        system="cassandra",
        workload={"rate": rate, "read_fraction": 0.9},
        cluster={"nodes": 3, "zones": 3, "machine": "i4i.xlarge"},
        targets={"utilisation": 0.7},
        explore={"machine": MACHINES} | choices,
    )
    return plan.space, plan.workload, plan.targets


def assert_equals_brute_force(*inputs):
    search = ClusterSearch.of(*inputs, {}, safe_options)
    for design in filter(None, map(search.smallest, search.designs())):
        search.propose_safely(design)
    losses_and_costs = [(proposal._write_safety_lost, proposal.sized_for.cost) for proposal in search.proposals]
    _, best_cost = min(losses_and_costs)
    optimum = optimize(*inputs)
    assert optimum.best.cost == pytest.approx(best_cost)
    is_cheapest = math.isclose(best_cost, min(cost for _, cost in losses_and_costs))
    assert optimum.title.startswith("Cheapest") == is_cheapest
    return is_cheapest


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    ("rate", "choices", "is_cheapest"),
    [
        pytest.param(20_000, LEVELS, False, id="risk saves"),
        pytest.param(100, LEVELS, True, id="tie"),
        pytest.param(20_000, {"consistency": ["ONE"]}, True, id="all risky"),
        pytest.param(20_000, LEVELS | {"zones": [1]}, False, id="degrees of risk"),
    ],
)
def test_the_design_and_its_title_are_those_of_brute_force(rate, choices, is_cheapest):
    assert assert_equals_brute_force(*arguments(rate, choices)) == is_cheapest


def test_a_cheaper_risky_design_counts_although_the_screen_returns_it_last(monkeypatch):
    """Latency can need far more nodes than the screen's bound, so the first design need not be the cheapest."""
    monkeypatch.setattr(screen._Layout, "_bounds_at", lambda _, nodes: 0.0 * nodes)
    monkeypatch.setattr(screen._Layout, "_priced_bound", lambda *_: 0.0)
    space, *load = arguments(20_000, {"consistency": ["QUORUM", "ONE"]})
    assert not assert_equals_brute_force(replace(space, machine=MACHINES[::-1]), *load)


def test_risky_layouts_leave_the_screen_after_the_cheapest_design(monkeypatch):
    levels = []
    take = screen._Layout.take

    def recorded_take(layout, *positions):
        levels.append(str(layout.design.consistency))
        return take(layout, *positions)

    monkeypatch.setattr(screen._Layout, "take", recorded_take)
    optimize(*arguments(20_000, LEVELS))
    assert levels.count("ONE") == 1
