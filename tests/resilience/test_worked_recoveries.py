"""Figures of outages, policies and speculative reads that follow from their counts."""

import math

import numpy as np
import pytest

from scalemodel.latency import Exponential
from scalemodel.resilience import (
    AdaptiveLimit,
    Policy,
    Resilience4j,
    Retries,
    SpeculativeReads,
    TokenBudget,
    WindowBudget,
    critical_load,
    simulate_outage,
)
from scalemodel.resilience.metastability import MetastabilityMap
from scalemodel.resilience.recovery import Recovery


@pytest.mark.parametrize(
    ("keys", "per_client"),
    [
        ({}, 3 * 50),
        ({"hedge": 0.1}, 6 * 50),
        ({"hedge": 0.3}, 3 * 50),
        ({"budget": WindowBudget(0.3, 7.0)}, 50 + 15 + 7),
        ({"budget": WindowBudget(4.0, 7.0)}, 3 * 50),
        ({"breaker": Resilience4j(permitted=6, wait=4.0)}, 1.5),
    ],
)
def test_calls_of_four_clients_while_every_call_times_out(keys, per_client):
    assert Policy(0.2, Retries(3), **keys).calls_when_down(200, 4) == pytest.approx(4 * per_client)


def test_a_concurrency_limit_allows_its_calls_once_per_timeout():
    assert Policy(0.2, Retries(3), at_once=6).calls_when_down(200, 4) == pytest.approx(4 * 6 * 5)
    assert Policy(0.2, Retries(3), at_once=AdaptiveLimit()).calls_when_down(200, 4) == pytest.approx(4 * 5)


def test_the_reserve_of_each_client_lowers_the_critical_load():
    """By default, there is a client for every 100 calls/s of capacity."""
    assert critical_load(Policy(0.2, Retries(3), WindowBudget(0.3, 9.0)), 2000) == pytest.approx(0.91 / 1.3)


def test_merged_clients_add_up_their_budgets_and_limits():
    for policy in (
        lambda count: Policy(budget=TokenBudget(5.0 * count), at_once=AdaptiveLimit(4 * count)),
        lambda count: Policy(budget=WindowBudget(0.3, 7.0 * count), at_once=4 * count),
    ):
        assert policy(1)._pooled(3) == policy(3)


def recovery_with(failing_slices):
    """Return 20 slices of 4 s for each of 3 clients. The outage lasts from 20 s to 26 s."""
    counts = np.tile([100, 100, 98, 2, 0], (20, 1))
    counts[5 : 5 + failing_slices] = [100, 240, 90, 10, 0]
    return Recovery(300.0, 75.0, Policy(), 6.0, 54.0, 4.0, counts, 3.0)


def test_figures_of_a_recovery():
    assert list(recovery_with(4).to_frame()["value"]) == pytest.approx([0.25, 10, 3 * (40 + 22), 0])
    assert list(recovery_with(15).to_frame()["value"]) == pytest.approx([0.25, math.inf, 450, 180])
    assert list(recovery_with(4).over_time().iloc[6]) == pytest.approx([4, 75, 180, 67.5, 7.5, 0])


@pytest.mark.parametrize("clients", [2, 200])
def test_a_simulated_system_stays_down_with_the_calls_that_its_budget_allows(clients):
    policy = Policy(0.2, Retries(4), WindowBudget(0.5, 200 / clients))
    recovery = simulate_outage(1000, 700, 0.005, policy, stall=6, clients=clients, within=200)
    assert recovery.calls_when_down == pytest.approx(1.5 * 700 + 200, rel=0.06)
    assert recovery.failed == pytest.approx(206 * 700, rel=0.02)


def test_a_map_groups_loads_by_their_shortest_fatal_outage():
    seconds = np.array([[1, 2], [3, 4], [5, math.inf], [math.inf, math.inf]])
    outages = MetastabilityMap(Policy(), np.array([0.2, 0.4, 0.6, 0.8]), np.array([7.0, 9.0]), seconds, 300.0, 0.5)
    assert outages.stable_load == 0.4
    expected = [[20, 40, "stable", math.inf, 4], [60, 60, "vulnerable", 9, 5], [80, 80, "vulnerable", 7, 0]]
    assert outages.to_frame().to_numpy().tolist() == expected


def test_speculative_reads_of_independent_mm1_nodes():
    """A request makes 0.8 + 0.6 operations. A second read for a quarter of the reads adds a seventh."""
    reads = SpeculativeReads(lambda busy: Exponential(0.01 / (1 - busy)), 0.35, 0.8, 3, 1, correlation=0.0)
    mean_ms = 10 / 0.6
    expected = [mean_ms * math.log(4), 40, mean_ms * math.log(2), mean_ms * math.log(4 * 5)]
    assert list(reads.to_frame().iloc[list(reads.extra_load).index(0.75), 1:]) == pytest.approx(expected)
    assert reads.best == pytest.approx(1 - 0.05 * 1.4 / 0.8, abs=0.001)  # this spends the budget of 5%
