"""Outages that come at random against a budget of time: closed forms, and sums drawn one by one."""

import math

import numpy as np
import pytest
from reference import elections as reference
from scipy import stats

from scalemodel.latency import Constant, Discrete, Empirical, Exponential, Gamma, LogNormal, Pareto, Uniform
from scalemodel.latency.outage_budget import outages_within_budget, overrun_probability


@pytest.mark.slow
@pytest.mark.weekly(unless=["400.0"])
@pytest.mark.parametrize("expected", [0.5, 3.0, 40.0, 400.0])
def test_equal_outages_by_poisson(expected):
    # k outages of 10 s are longer than 10 (k - 1/2) s
    for k in (1, 4, 40, 420):
        exact = stats.poisson.sf(k - 1, expected)
        assert overrun_probability(Constant(10.0), expected, 10 * (k - 0.5)) == pytest.approx(exact, rel=1e-12)
        on_a_grid = overrun_probability(Empirical([10.0, 10.0]), expected, 10 * (k - 0.5))
        assert on_a_grid == pytest.approx(exact, abs=2e-3)


@pytest.mark.slow
def test_exponential_outages_by_gamma():
    exact = sum(stats.poisson.pmf(k, 5.0) * stats.gamma.sf(12.0, k, scale=2.0) for k in range(1, 60))
    assert overrun_probability(Exponential(2.0), 5.0, 12.0) == pytest.approx(exact, rel=1e-12)
    assert overrun_probability(Gamma(1.0, 2.0), 5.0, 12.0) == pytest.approx(exact, rel=1e-6)
    # outages far below a cell of the grid: a normal law
    many = stats.norm.sf(10 / (0.01 * (2e5) ** 0.5))
    for law in (Exponential(0.01), Gamma(1.0, 0.01)):
        assert overrun_probability(law, 1e5, 1010.0) == pytest.approx(many, abs=0.01)


def test_outages_longer_than_the_budget():
    random = np.random.default_rng(3)
    slow = reference.compound_poisson_exceeds(lambda: random.lognormal(0, 1.5), 2.0, 6.0, random, 20_000)
    found = overrun_probability(LogNormal(1.0, 1.5), 2.0, 6.0)
    assert found == pytest.approx(slow, abs=4 * (slow * (1 - slow) / 20_000) ** 0.5)


@pytest.mark.parametrize(("short", "long", "budget"), [(10, 20, 30), (10, 20, 60), (7, 13, 33), (1, 9, 30)])
def test_outages_that_add_up_to_just_the_budget(short, long, budget):
    """Outages of two lengths come as two Poisson processes: all their numbers that fit are counted."""
    counts = np.arange(61)
    fits = np.add.outer(short * counts, long * counts) <= budget
    law = Discrete(np.array([short, long], float), np.array([0.5, 0.5]))
    for expected in (0.1, 1.0, 3.0):
        chance = stats.poisson.pmf(counts, expected / 2)
        exact = np.outer(chance, chance)[~fits].sum()
        assert overrun_probability(law, expected, budget) == pytest.approx(exact, rel=1e-8)


def test_outages_without_a_mean():
    law = Pareto(1.0, 0.9)
    one = 1e-3 * float(law.sf(50.0))  # more than one is out of the question
    assert overrun_probability(law, 1e-3, 50.0) == pytest.approx(one, rel=5e-3)
    assert overrun_probability(law, outages_within_budget(law, 50.0, 0.1), 50.0) == pytest.approx(0.1, rel=1e-4)


def test_outages_within_budget_inverts_the_overrun_probability():
    assert outages_within_budget(Constant(10.0), 5.0, 0.05) == pytest.approx(
        -math.log(0.95), rel=1e-6
    )  # one is too many
    for law in (Empirical([1.0, 2.0, 9.0]), Exponential(4.0), Uniform(0.0, 8.0)):
        expected = outages_within_budget(law, 30.0, 0.01)
        assert overrun_probability(law, expected, 30.0) == pytest.approx(0.01, rel=1e-4)


def test_no_outages_overrun_nothing():
    for law in (Constant(10.0), Exponential(10.0), Uniform(0.0, 20.0)):
        assert overrun_probability(law, 0.0, 5.0) == 0
        assert overrun_probability(law, [0.0, 2.0], 5.0).tolist() == [0.0, overrun_probability(law, 2.0, 5.0)]


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda: outages_within_budget(LogNormal(1.0, 1.0), 1e-3, 2.0), r"the risk must .*got 2.0"),
        (lambda: outages_within_budget(Constant(10.0), 5.0, 0.0), r"the risk must .*got 0.0"),
        (
            lambda: outages_within_budget(Constant(0.0), 1.0, 0.05),
            r"the mean outage duration must be above 0 \(got 0 s\)",
        ),
        (lambda: overrun_probability(Constant(0.0), 1.0, 1.0), r"the mean outage duration must be above 0 \(got 0 s\)"),
        (lambda: overrun_probability(Constant(1.0), 1.0, 0.0), "the budget"),
        (lambda: overrun_probability(Constant(1.0), -1.0, 1.0), "number of outages"),
        (lambda: overrun_probability(Exponential(1.0), 1e30, 1.0), "number of outages"),
    ],
)
def test_bad_input_is_rejected(call, words):
    with pytest.raises(ValueError, match=words):
        call()
