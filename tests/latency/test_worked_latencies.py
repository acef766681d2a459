"""Fits, truncations, hedges and sums, against scipy and closed forms."""

import math

import numpy as np
import pytest
from scipy import integrate, stats

from scalemodel.latency import (
    Constant,
    Discrete,
    Empirical,
    Exponential,
    Gamma,
    Histogram,
    Hyperexponential,
    LogNormal,
    Mixture,
    Pareto,
    Uniform,
    correlated,
    fastest,
    fit,
    hedge_curve,
    hedged,
    retry,
    shared,
    slowest,
    truncated,
)
from scalemodel.latency.outage_budget import overrun_probability

SAMPLE = np.random.default_rng(0).gamma(3, 0.2, 200)


def even_sample(latency, size):
    return latency.quantile((np.arange(size) + 0.5) / size)


@pytest.mark.parametrize(
    ("family", "peer", "fixed", "parameters"),
    [
        ("exponential", stats.expon, {"floc": 0}, 1),
        ("shifted exponential", stats.expon, {}, 2),
        ("gamma", stats.gamma, {"floc": 0}, 2),
        ("weibull", stats.weibull_min, {"floc": 0}, 2),
        ("lognormal", stats.lognorm, {"floc": 0}, 2),
        ("pareto", stats.pareto, {"floc": 0}, 2),
    ],
)
def test_fits_have_the_maximum_likelihood(family, peer, fixed, parameters):
    expected = peer(*peer.fit(SAMPLE, **fixed))
    fitted = fit(SAMPLE, family)
    assert fitted.quantile([0.2, 0.9]) == pytest.approx(expected.ppf([0.2, 0.9]), rel=1e-3)
    assert fitted.distance == pytest.approx(stats.kstest(SAMPLE, fitted.cdf).statistic)
    assert fitted.ranking[0].bic == pytest.approx(parameters * math.log(200) - 2 * expected.logpdf(SAMPLE).sum())


@pytest.mark.parametrize(
    ("family", "latency", "size"),
    [
        ("shifted lognormal", LogNormal(0.02, 0.8) + 0.03, 5000),
        ("hyperexponential", Hyperexponential([0.01, 0.2], [0.7, 0.3]), 400),
        ("pareto and exponential", Mixture([Pareto(0.02, 4), Exponential(0.2)], [0.7, 0.3]), 300),
    ],
)
def test_a_fit_recovers_a_distribution_from_its_quantiles(family, latency, size):
    shares = [0.1, 0.5, 0.9, 0.99]
    assert fit(even_sample(latency, size), family).quantile(shares) == pytest.approx(latency.quantile(shares), rel=0.02)


def test_the_tables_of_a_fit():
    fitted = fit(SAMPLE, ["exponential", "gamma"])
    exponential = stats.expon(scale=SAMPLE.mean())
    gain = np.log(fitted.pdf(SAMPLE) / exponential.pdf(SAMPLE)).sum()
    assert fitted.candidates["bic_above_best"][1] == pytest.approx(2 * gain - math.log(200))
    assert fitted.candidates["p99.9_over_sample"][1] == pytest.approx(exponential.ppf(0.999) / SAMPLE.max())
    low, high = stats.quantile_test(1e3 * SAMPLE, p=0.75).confidence_interval()
    expected = ["p75", 1e3 * np.sort(SAMPLE)[149], low, high, 1e3 * fitted.quantile(0.75), True]
    assert list(fitted.to_frame([0.75]).iloc[0]) == pytest.approx(expected)


@pytest.mark.parametrize(("low", "high"), [(0.2, 1.0), (0.5, 4.0), (90.0, 95.0)])
def test_a_truncated_exponential(low, high):
    latency = truncated(Exponential(2.0), low, high)
    expected = stats.truncexpon((high - low) / 2, low, 2)
    times = low + (high - low) * np.array([-0.1, 0.1, 0.8, 1.1])
    for name in ("cdf", "sf", "pdf"):
        assert getattr(latency, name)(times) == pytest.approx(getattr(expected, name)(times))
    assert latency.quantile([0.1, 0.9]) == pytest.approx(expected.ppf([0.1, 0.9]))
    assert latency.mean() == pytest.approx(expected.mean())


def test_point_masses_of_truncated_and_retried_calls():
    steps = Empirical([1.0, 2.0, 2.0, 3.0, 7.0])
    assert np.array(truncated(steps, 2, 3).atoms) == pytest.approx(np.array([[2, 3], [2 / 3, 1 / 3]]))
    retried = retry(steps, 2.5, 2, backoff=0.5)
    assert np.array(retried.atoms) == pytest.approx(np.array([[1, 2, 4, 5, 5.5], [0.2, 0.4, 0.08, 0.16, 0.16]]))
    assert retry(Uniform(0, 5), 2, 2, backoff=1.0).pdf([1, 2.5, 4]) == pytest.approx([0.2, 0, 0.6 * 0.2])


def test_the_faster_and_the_slower_of_two_constants():
    constants = [Constant(4.0), Constant(7.0)]
    assert (fastest(constants).mean(), slowest(constants).mean()) == pytest.approx((4, 7))


def test_the_table_of_hedges():
    """After the delay, two exponential requests race."""
    assert hedged(Exponential(2.0), "MAX(50p,3000ms)").delay == 3
    row = hedge_curve(Exponential(2.0), [3.0], percentiles=[0.9]).to_frame().iloc[-1]
    assert list(row) == pytest.approx([3000, 100 * math.exp(-1.5), 1e3 * (1.5 + math.log(10))])


@pytest.mark.parametrize(("outage", "shape"), [(Exponential(3.0), 1), (Gamma(2.5, 3.0), 2.5)])
@pytest.mark.parametrize(("expected", "budget"), [(4, 20), (300, 950)])
def test_outages_add_up_to_a_gamma_distribution(outage, shape, expected, budget):
    counts = np.arange(1, 600)
    exact = stats.poisson.pmf(counts, expected) @ stats.gamma.sf(budget, counts * shape, scale=3 / shape)
    assert overrun_probability(outage, expected, budget) == pytest.approx(exact, rel=1e-3)


def test_outages_of_one_length():
    for outage in (Constant(3.0), Discrete(np.array([3.0]), np.array([1.0]))):
        assert overrun_probability(outage, 4, 18) == pytest.approx(stats.poisson.sf(6, 4))


def test_nested_multiples_and_shifts():
    latency = 3 * (2 * Uniform(1, 2) + 0.5) + 4
    assert (latency.mean(), latency.var(), latency.pdf(12), *latency.support) == pytest.approx(
        (14.5, 3, 1 / 6, 11.5, 17.5)
    )
    assert (3 * Exponential(2.0) + 4 * Gamma(2, 3.0)).sf(20) == pytest.approx(stats.gamma.sf(20, 3, scale=6))


def test_many_steps_plus_a_uniform_time_fill_their_gaps():
    latency = Empirical(3 + 2 * np.arange(100.0)) + Uniform(1, 3)
    assert latency.support == (4, 204)
    assert (latency.cdf(54.5), latency.pdf(201.5), latency.quantile(0.903)) == pytest.approx((0.2525, 0.005, 184.6))


def test_two_flat_histograms_with_many_buckets_add_up_to_a_triangle():
    flat = Histogram(np.linspace(2, 5, 41), np.ones(40))
    triangle = stats.triang(0.5, 4, 6)
    times = np.array([5.1, 6.3, 8.8])
    assert (flat + flat).sf(times) == pytest.approx(triangle.sf(times), rel=1e-4)
    assert (flat + flat).pdf(times) == pytest.approx(triangle.pdf(times), rel=0.005)


def test_a_quantile_among_many_point_masses():
    """The slower of two draws is at most k with probability (k / 100)²."""
    steps = np.arange(1.0, 101)
    assert slowest([Empirical(steps), Empirical(steps), Uniform(0, 1)]).quantile([0.1, 0.9]).tolist() == [32, 95]


def test_multiples_of_a_shared_delay():
    """Given the shared x, the two parts end by 5 s with probabilities (5 - 2x) / 6 and (4 - 3x) / 8."""
    common = shared(Uniform(0, 2))
    latency = slowest([2 * common + Uniform(0, 6), 3 * common + Uniform(0, 8) + 1])
    assert latency.cdf(5) == pytest.approx(integrate.quad(lambda x: (5 - 2 * x) * (4 - 3 * x) / 96, 0, 4 / 3)[0])


def test_correlated_parts_with_an_independent_delay():
    """Both are below their medians with probability 1/4 + arcsin(r) / 2π. A quarter of the delays is too long."""
    first, second = correlated([Uniform(0, 4), Uniform(0, 6)], 0.6)
    latency = slowest([first + Empirical([1.0, 1.0, 1.0, 9.0]), second])
    assert latency.cdf(3) == pytest.approx(0.75 * (1 / 4 + math.asin(0.6) / (2 * math.pi)))
