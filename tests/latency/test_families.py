"""Every kind of latency answers alike: families against scipy, tables against the law they were made of, bad input."""

import math
import pickle

import matplotlib
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import latency as reference
from scipy import special, stats

import scalemodel
from scalemodel.latency import (
    Constant,
    Empirical,
    Erlang,
    Exponential,
    Gamma,
    Histogram,
    Hyperexponential,
    Latency,
    LogNormal,
    Mixture,
    Pareto,
    PhaseType,
    Uniform,
    Weibull,
    common_shock,
    correlated,
    fan_out,
    fastest,
    fit,
    from_histogram,
    from_percentiles,
    hedge_curve,
    hedged,
    kth_of,
    optimal_hedge,
    p99,
    retry,
    shared,
    slowest,
    timeout,
    truncated,
)
from scalemodel.latency._kernels import families as kernels
from scalemodel.units import ms

matplotlib.use("Agg")
few = settings(max_examples=50, deadline=None)

SHARES = np.array([1e-9, 1e-4, 0.1, 0.5, 0.9, 0.99, 0.999, 0.9999, 0.999999])
TAILS = np.array([0.5, 0.1, 1e-3, 1e-6, 1e-12, 1e-18])

FAMILIES = [
    (Uniform(0.5, 2.5), stats.uniform(0.5, 2)),
    (Exponential(0.2), stats.expon(scale=0.2)),
    (Erlang(3, 3.0), stats.gamma(3)),
    (Erlang(200, 1.0), stats.gamma(200, scale=1 / 200)),
    (Gamma(0.2, 0.5), stats.gamma(0.2, scale=2.5)),
    (Gamma(7.5, 0.5), stats.gamma(7.5, scale=0.5 / 7.5)),
    (Weibull(2.0, 0.5), stats.weibull_min(0.5, scale=2)),
    (Weibull(2.0, 3.0), stats.weibull_min(3, scale=2)),
    (Pareto(0.1, 0.5), stats.pareto(0.5, scale=0.1)),
    (Pareto(0.1, 2.5), stats.pareto(2.5, scale=0.1)),
    (LogNormal(0.3, 0.5), stats.lognorm(0.5, scale=0.3)),
    (LogNormal(0.3, 3.0), stats.lognorm(3, scale=0.3)),
]
MIXED = [
    Constant(2.0),
    Mixture([Constant(1.0), Exponential(1.0)], weights=[3, 1]),
    Mixture([Uniform(0, 1), Uniform(4, 5)]),
    Hyperexponential([0.001, 1.0], weights=[0.9, 0.1]),
    PhaseType([0.7, 0.2], [[-3, 2], [1, -4]]),
    Empirical([1.0, 2.0, 2.0, 7.0]),
    Histogram([0, 1, 2, 4], [3, 0, 5]),
    from_percentiles({0.5: 1.0, 0.9: 2.0, 0.99: 10.0}),
    3 * Pareto(0.1, 1.5) + 2.0,
    kth_of(2, [Exponential(1.0), LogNormal(1.0, 0.5), Uniform(0, 3)]),
    fan_out(Mixture([Constant(1.0), Exponential(2.0)]), 50),
    Exponential(1.0) + Uniform(0, 1),
    Empirical([0.1, 0.4]) + Pareto(1.0, 1.2),
    hedged(LogNormal(1.0, 1.0), after=2.0),
    timeout(Exponential(1.0), 2.0),
    retry(Exponential(1.0), 1.0, 3, 0.5),
    truncated(LogNormal(1.0, 1.0), 0.5, 4.0),
    slowest(common_shock([Exponential(1.0)] * 3, 0.1, Constant(5.0))),
    fastest(correlated([Exponential(1.0), Uniform(0, 2)], 0.5)),
]
ALL = [law for law, _ in FAMILIES] + MIXED


# --- families -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("law", "peer"), FAMILIES, ids=lambda law: repr(law) if isinstance(law, Latency) else "")
def test_family_matches_scipy(law, peer):
    t = np.concatenate([peer.ppf(SHARES[SHARES < 0.6]), peer.isf(TAILS)])
    rounding = 4 * law.pdf(t) * np.spacing(t)  # of a time whose share falls between two floats
    cancels = np.spacing(2.0) * isinstance(law, Pareto)  # scipy takes its sf, close to 1, from 1
    assert (np.abs(law.cdf(t) - peer.cdf(t)) <= 2e-12 * law.cdf(t) + rounding + cancels).all()
    assert (np.abs(law.sf(t) - peer.sf(t)) <= 2e-12 * law.sf(t) + rounding).all()
    np.testing.assert_allclose(law.pdf(t), peer.pdf(t), rtol=2e-12)
    np.testing.assert_allclose(law.isf(TAILS), peer.isf(TAILS), rtol=1e-11)
    np.testing.assert_allclose(law.quantile(SHARES), peer.ppf(SHARES), rtol=1e-11)
    times = law.isf(TAILS)
    rounding = law.pdf(times) * np.spacing(times)  # a share that falls between two floats
    assert (np.abs(law.sf(times) - TAILS) <= 1e-11 * TAILS + rounding).all()  # scipy's isf is not exact for all
    assert law.mean() == pytest.approx(peer.mean(), rel=1e-13)
    assert law.var() == pytest.approx(peer.var(), rel=1e-9)
    below, above = law.cdf(t), law.sf(t)
    np.testing.assert_allclose(below + above, 1, rtol=1e-14)


@pytest.mark.parametrize("shape", [0.01, 0.3, 1.0, 2.0, 11.9, 12.1, 150.0, 3e4])
def test_the_incomplete_gamma_function_keeps_both_tails(shape):
    x = np.concatenate(
        [special.gammaincinv(shape, [1e-12, 1e-3, 0.4]), special.gammainccinv(shape, [0.4, 1e-3, 1e-25])]
    )
    p, q = np.transpose([kernels.gamma_tails(float(value), shape) for value in x])
    np.testing.assert_allclose(p, special.gammainc(shape, x), rtol=1e-12)
    np.testing.assert_allclose(q, special.gammaincc(shape, x), rtol=1e-12)


def test_a_phase_type_latency_is_a_matrix_exponential():
    start = np.array([0.5, 0.2, 0.1])
    generator = np.array([[-4.0, 3, 0.5], [0.1, -2, 1], [0, 5, -6]])
    law = PhaseType(start, generator)
    for t in (0.0, 0.1, 1.0, 10.0, 30.0):
        assert law.sf(t) == pytest.approx(reference.phase_slower(t, start, generator), rel=1e-12, abs=0)
    assert law.quantile(0.1) == 0.0  # 0.2 of it takes no time
    assert law.atoms[1].tolist() == pytest.approx([0.2])
    stages = PhaseType([1, 0, 0], [[-2, 2, 0], [0, -2, 2], [0, 0, -2]])
    np.testing.assert_allclose(stages.isf(TAILS), Erlang(3, 1.5).isf(TAILS), rtol=1e-13)
    assert stages.var() == pytest.approx(0.75)


def test_hyperexponentials_are_mixtures():
    law, t = Hyperexponential([0.1, 5.0], [0.8, 0.2]), np.array([0.01, 1, 100])
    np.testing.assert_allclose(law.sf(t), 0.8 * np.exp(-t / 0.1) + 0.2 * np.exp(-t / 5), rtol=1e-14)
    assert law.mean() == pytest.approx(1.08)
    assert law.var() == pytest.approx(2 * (0.8 * 0.01 + 0.2 * 25) - 1.08**2)


# --- what all of them promise ---------------------------------------------------------------------------------------


@pytest.mark.slow(after=len(ALL) - 2)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_cdf_sf_pdf_and_quantiles_are_consistent(law):
    t = np.unique(np.concatenate([law.quantile(SHARES), law.isf(TAILS[:-1]), law._knots]))
    below, above = law.cdf(t), law.sf(t)
    np.testing.assert_allclose(below + above, 1, rtol=1e-12)
    assert (np.diff(below) >= -1e-12).all()
    assert (np.diff(above) <= 1e-12).all()
    assert (below >= 0).all()
    assert (above >= 0).all()
    assert (law.pdf(t) >= 0).all()
    low, high = law.support
    assert law.cdf(np.nextafter(low * (1 - 2e-13), -1)) == 0  # a closer time is the same time
    assert law.sf(high) == 0
    assert law.quantile([0.0, 1.0]).tolist() == [low, high]
    # a quantile is the first time at which the share is reached
    for p in SHARES:
        time = law.quantile(p)
        assert law.cdf(time * (1 + 1e-12)) >= p - 1e-14
        assert law.cdf(np.nextafter(time * (1 - 1e-11), -1)) <= p + 1e-10


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_table_matches_the_distribution(law):
    table = law.on_grid()
    t = np.unique(
        np.concatenate([law.quantile(SHARES[1:]), law.isf(TAILS[:-2]), np.linspace(*law.quantile([0.01, 0.99]))])
    )
    np.testing.assert_allclose(table.sf(t), law.sf(t), rtol=1e-9, atol=1e-15)
    np.testing.assert_allclose(table.cdf(t), law.cdf(t), rtol=1e-9, atol=1e-14)
    ours, laws = table.quantile(SHARES[1:]), law.quantile(SHARES[1:])
    alike = np.abs(ours - laws) <= 1e-10 * laws
    assert (alike | (np.abs(law.cdf(ours) - law.cdf(laws)) <= 1e-14)).all()  # a share may be that of a gap
    inner = t[~np.isin(t, law._knots)]
    np.testing.assert_allclose(table.pdf(inner), law.pdf(inner), rtol=1e-7, atol=1e-9)
    assert table.error < 1e-9
    np.testing.assert_allclose(np.concatenate(table.atoms), np.concatenate(law.atoms), rtol=1e-12)
    times, weights = table.quadrature()
    assert weights.sum() == pytest.approx(1, rel=1e-12)
    if law.var() < math.inf:
        assert weights @ times == pytest.approx(law.mean(), rel=1e-9)
        mean, var = table._moments
        assert mean == pytest.approx(law.mean(), rel=1e-8)
        assert var == pytest.approx(law.var(), rel=1e-4)  # of a wide lognormal law, most comes from beyond the table


@pytest.mark.slow(after=9)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_samples_follow_the_distribution(law):
    draws = law.sample(4000, seed=3)
    np.testing.assert_allclose(law.sample(10, seed=3), draws[:10], rtol=1e-12)
    assert (law.sample(4000, seed=4) != draws).any() or law.var() == 0
    t = law.quantile([0.1, 0.5, 0.9, 0.99])
    expected = law.cdf(t)
    assert (
        np.abs((draws[:, None] <= t).mean(axis=0) - expected) <= 4 * np.sqrt(expected * (1 - expected) / 4000)
    ).all()


@pytest.mark.slow(after=24)
@pytest.mark.weekly(after=27)
@pytest.mark.parametrize(
    "law", [*ALL, kth_of(3, [Exponential(m) for m in (1.0, 2.0, 0.7, 0.2)])], ids=lambda law: law.description[:60]
)
def test_no_probability_is_above_one(law):
    times = np.linspace(0, 45, 5000) * law.quantile(0.5)
    for found in (law.cdf(times), law.sf(times)):
        assert 0 <= found.min() <= found.max() <= 1


@pytest.mark.slow(after=25)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_scalars_give_scalars_and_arrays_arrays(law):
    for answer in (law.cdf, law.sf, law.pdf, law.quantile, law.isf):
        assert type(answer(0.5)) is float
        assert answer(np.full((2, 3), 0.5)).shape == (2, 3)
        assert answer(np.full((2, 3), 0.5))[1, 2] == pytest.approx(answer(0.5), rel=1e-14, abs=0)
        assert answer([]).shape == (0,)
    assert type(law.mean()) is float
    assert type(law.var()) is float
    assert law.cdf(-1.0) == 0
    assert law.sf(math.inf) == 0
    assert law.cdf(1) == law.cdf(1.0)


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_a_latency_shows_itself(law):
    frame = law.to_frame()
    assert list(frame) == ["mean_ms", "p50_ms", "p90_ms", "p99_ms", "p99.9_ms", "p99.99_ms"]
    assert frame["p99_ms"].iloc[0] == pytest.approx(1e3 * law.quantile(0.99))
    assert "p99_ms" in law._repr_html_()
    assert law.description in str(law)
    ax = law.plot(label="one")
    assert law.plot(ax, label="two") is ax
    assert [text.get_text() for text in ax.get_legend().get_texts()] == ["one", "two"]
    assert "p99.9" in [tick.get_text() for tick in ax.get_yticklabels()]
    assert ax.get_xlabel()
    matplotlib.pyplot.close("all")


@pytest.mark.slow(after=21)
@pytest.mark.parametrize("law", ALL, ids=lambda law: law.description[:60])
def test_latencies_can_be_sent_to_other_processes(law):
    again = pickle.loads(pickle.dumps(law))
    np.testing.assert_array_equal(again.quantile(SHARES), law.quantile(SHARES))


def test_equal_distributions_compare_equal():
    assert Exponential(1) == Exponential(1.0)
    assert hash(LogNormal(1, 2)) == hash(LogNormal(1.0, 2.0))
    assert Erlang(2, 1.0) != Gamma(2, 1.0)
    assert Mixture([Exponential(1.0)]) == Mixture([Exponential(1.0)], [7])
    assert kth_of(1, [Exponential(1.0), Exponential(2.0)]) == kth_of(1, [Exponential(1.0), Exponential(2.0)])
    assert repr(Gamma(2, mean=0.5)) == "Gamma(shape=2.0, mean=0.5)"
    assert scalemodel.latency.Exponential is Exponential


def test_a_truncated_latency_begins_and_ends_where_it_was_cut():
    for low, high in zip(np.linspace(0.1, 0.9, 50), np.linspace(1.1, 6, 50), strict=True):
        assert truncated(LogNormal(1.0, 1.0), low, high).quantile([0, 1]).tolist() == [low, high]
    assert truncated(Empirical([1, 3, 5]), 0, 4).quantile([0, 1]).tolist() == [1, 3]  # or where its last part is


def test_no_probability_of_a_mixture_is_beyond_one():
    law = Mixture([Exponential(1.0)] * 5, weights=[1, 3, 3, 3, 3])  # shares that add up to 1 and a last bit
    assert law.sf(1e-300) == 1
    assert slowest([law] * 3).sf(1e-300) == 1


def test_a_share_that_is_not_quite_representable_counts_as_reached():
    two = Mixture([Constant(1.0), Constant(2.0)], weights=[0.9, 0.1])
    assert two.quantile([0.9, 0.9 + 1e-12]).tolist() == [1.0, 2.0]
    assert two.isf([0.1, 0.1 - 1e-12]).tolist() == [1.0, 2.0]
    ten = Empirical(np.arange(1.0, 11.0))
    assert ten.quantile(np.arange(1, 11) / 10).tolist() == list(range(1, 11))
    assert (ten + 1.0).quantile(0.3) == 4.0
    assert kth_of(1, [two, Constant(9.0)]).quantile(0.9) == 1.0


@pytest.mark.slow
@few
@given(
    st.lists(st.floats(0.01, 10), min_size=1, max_size=4),
    st.floats(0, 1),
    st.floats(0.001, 100),
    st.floats(0, 100),
)
def test_scaling_and_shifting_transform_quantiles_and_moments(means, p, factor, shift):
    law = Hyperexponential(means)
    moved = factor * law + shift
    assert moved.quantile(p) == pytest.approx(factor * law.quantile(p) + shift, rel=1e-12)
    assert moved.mean() == pytest.approx(factor * law.mean() + shift)
    assert moved.var() == pytest.approx(factor**2 * law.var())
    assert (moved / factor).quantile(0.5) == pytest.approx(law.quantile(0.5) + shift / factor)
    t = law.quantile(0.9)
    assert moved.sf(factor * t + shift) == pytest.approx(law.sf(t), rel=1e-8)


# --- bad input ------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("build", "message"),
    [
        (lambda: Constant(-1), r"a constant latency must be a non-negative number of seconds \(got -1\)"),
        (lambda: Constant(math.nan), r"constant latency must .*got nan"),
        (lambda: Exponential(0), r"the mean must be a positive number of seconds \(got 0\)"),
        (lambda: Exponential(math.inf), r"the mean must be a finite number of seconds \(got inf\)"),
        (lambda: Uniform(2, 1), r"`high` must be above `low` \(got a"),
        (lambda: Uniform(-1, 1), r"low must .*got -1"),
        (lambda: Erlang(1.5, 1), r"number of stages, must be an integer from 1 to 1000000000 \(got 1.5\)"),
        (lambda: Gamma(-1, 1), r"the shape must .*got -1"),
        (lambda: Weibull(1, 0), r"the shape must .*got 0"),
        (lambda: Pareto(0, 1), r"the scale must .*got 0"),
        (lambda: LogNormal(1, 0), r"sigma must .*got 0"),
        (lambda: LogNormal(1, 30), r"sigma must be at most 20, where the p99 is 1e20 times the median \(got"),
        (lambda: Mixture([]), "a mixture has no parts"),
        (lambda: Mixture([Constant(1)], [1, 2]), r"a mixture of 1 parts needs one weight per part \(got 2\)"),
        (lambda: Mixture([Constant(1)], [-1]), "non-negative numbers .got -1"),
        (lambda: Mixture([Constant(1)], [0]), "all weights of a mixture are 0"),
        (lambda: Hyperexponential([1, -1]), r"the mean must .*got -1"),
        (lambda: PhaseType([1, 0], [[-1]]), "the generator of a phase-type latency must have 2 rows and columns"),
        (lambda: PhaseType([2], [[-1]]), r"the start probabilities must add up to at most 1 \(got 2\)"),
        (lambda: PhaseType([1], [[1]]), "wrong sign"),
        (lambda: PhaseType([1, 0], [[-1, 2], [0, -1]]), "adds up to more than 0"),
        (
            lambda: PhaseType([1, 0], [[-1, 1], [1, -1]]),
            "absorption must be reachable from every phase of a phase-type latency",
        ),
        (
            lambda: Empirical([]),
            r"the sample of latencies must be a flat list or array of at least one number \(got shape \(0,\)\)",
        ),
        (lambda: Empirical([1.0]), "the sample has only one latency: give two or more, or use Constant"),
        (
            lambda: Empirical([1.0, -2.0]),
            r"the sample of latencies must contain finite, non-negative numbers \(got -2.0\)",
        ),
        (
            lambda: Empirical([1.0, math.nan]),
            r"the sample of latencies must contain finite, non-negative numbers \(got nan\)",
        ),
        (lambda: Empirical([1.0, 2.0], [1]), "needs 2 weights, one per latency"),
        (lambda: Histogram([0, 1], [1, 2]), r"a histogram of 2 counts must have 3 edges \(got 2\)"),
        (lambda: Histogram([0, 2, 1], [1, 2]), "the edges of the histogram must be strictly increasing"),
        (lambda: Histogram([0, 1, 2], [0, 0]), "all counts of the histogram are 0"),
        (lambda: Histogram([-1, 1], [1]), "non-negative numbers .got -1"),
        (lambda: Histogram([0, math.inf], [1]), "the histogram has only an overflow bucket: give a bucket with two"),
        (
            lambda: from_histogram([1, 2], [5, 4], cumulative=True),
            "the counts of a cumulative histogram must not decrease: each includes",
        ),
        (lambda: from_histogram([1, 2], [5], cumulative=True), "each cumulative count needs one upper edge"),
        (
            lambda: from_percentiles({0.5: 1}),
            r"at least two percentiles are needed, such as \{0\.5: 2 \* ms, 0\.99: 20 \*",
        ),
        (
            lambda: from_percentiles({0.5: 1, 99: 2}),
            r"a percentile must be between 0 and 1, such as 0\.99 \(got 99\); did you",
        ),
        (lambda: from_percentiles({0.0: 1, 0.9: 2}), r"a percentile must be between 0 and 1, such as 0\.99 \(got 0\)"),
        (lambda: from_percentiles({0.5: 0.002, 0.9: 0.001}), "p50 is 2 ms and p90 is 1 ms: a higher percentile"),
        (lambda: from_percentiles({0.5: 0.0, 0.9: 0.001}), r"the time of a percentile must be above 0 \(got 0 s\)"),
        (lambda: kth_of(0, [Constant(1)]), r"k \(for 1 parts\) must be an integer from 1 to 1 \(got 0\)"),
        (lambda: kth_of(3, [Constant(1)] * 2), r"k \(for 2 parts\) must be an integer from 1 to 2 \(got 3\)"),
        (lambda: fastest([]), "kth_of has no parts"),
        (lambda: fan_out(Constant(1), 0), r"the fan-out n must be an integer from 1 to 4503599627370496 \(got 0\)"),
        (lambda: Constant(1) + -1, "a constant added to a latency must be a non-negative number of seconds"),
        (lambda: Constant(1) + math.nan, r"a constant added to a latency must be a finite number of seconds \(got"),
        (lambda: -2 * Constant(1), r"the factor of a latency must .*got -2"),
        (lambda: Constant(1) / 0, r"the divisor of a latency must .*got 0"),
        (lambda: hedged(Constant(1), after=-1), r"the delay of a hedge must .*got -1"),
        (lambda: hedged(Constant(1), after=math.nan), r"the delay of a hedge must .*got nan"),
        (
            lambda: hedged(Constant(1), after="soon"),
            r"the delay must look like '99p', '50ms', 'MIN\(99p,50ms\)', 'ALWAYS' or",
        ),
        (lambda: optimal_hedge(Constant(1), -0.1), r"the budget of a hedge must .*got -0.1"),
        (lambda: hedge_curve(Constant(1), percentiles=[99]), r"a percentile must .*got 99"),
        (lambda: timeout(Constant(1), 0), r"the timeout must .*got 0"),
        (lambda: retry(Constant(1), 1, 3, [0.1]), r"backoff must be one number, or 2 numbers for 3 attempts \(got 1\)"),
        (lambda: retry(Constant(1), 1, 0), r"the number of attempts must .*got 0"),
        (lambda: retry(Constant(1), 1, 2, -1), r"the backoff must .*got -1"),
        (
            lambda: truncated(Uniform(0, 1), 2, 3),
            r"Uniform\(low=0\.0, high=1\.0\) has no probability between 2 s and 3 s",
        ),
        (lambda: truncated(Uniform(0, 1), 1, 0.5), r"`high` must be above `low` \(got a"),
        (lambda: correlated([Constant(1)], 1.0), r"the correlation must be at least 0 and below 1 \(got 1\.0\)"),
        (
            lambda: correlated([Constant(1)], [0.1, 0.2]),
            r"give one correlation for all 1 parts, or one per part \(got 2\)",
        ),
        (lambda: correlated([shared(Constant(1))], 0.1), "must not contain a shared latency"),
        (lambda: shared(shared(Constant(1)) + Exponential(1)), "shared latencies cannot be nested"),
        (lambda: retry(shared(Exponential(1)), 1), "that contains a shared latency"),
        (lambda: truncated(shared(Exponential(1)), 1), "that contains a shared latency"),
        (lambda: common_shock([Constant(1)], 1.5, Constant(1)), r"the probability of the shock must .*got 1.5"),
        (lambda: fit([1.0] * 5), r"a fit needs at least 10 samples \(got 5\); use Empirical for fewer"),
        (lambda: fit([1.0] * 50), "all samples are the same"),
        (lambda: fit(np.arange(50.0), "normal"), r"unknown distribution family 'normal'; did you mean 'lognormal'\?"),
        (lambda: fit(np.arange(50.0), "pareto"), "cannot fit pareto to a latency of 0: remove it, or add an offset to"),
        (lambda: Constant(1).cdf(math.nan), r"a time t must be a number of seconds \(got NaN\)"),
        (lambda: Constant(1).quantile(99), r"p must .*got 99"),
        (lambda: Constant(1).quantile([0.5, -0.1]), r"p must .*got -0.1"),
        (lambda: Constant(1).isf(math.nan), r"q must .*got nan"),
        (lambda: Constant(1).sample(-1), r"size must .*got -1"),
        (lambda: Constant(1).sample(1, seed=-1), r"seed must .*got -1"),
    ],
)
def test_a_wrong_value_is_named(build, message):
    with pytest.raises(ValueError, match=message):
        build()


@pytest.mark.parametrize(
    ("build", "message"),
    [
        (lambda: Constant(1) + "x", r"only a latency or a number of seconds, such as 3 \* ms, can be added to"),
        (lambda: "x" + Constant(1), r"only a latency or a number of seconds, such as 3 \* ms, can be added to"),
        (lambda: Constant(1) + None, r"only a latency or a number of seconds, such as 3 \* ms, can be added to"),
        (lambda: Constant(1) + True, r"a constant added to a latency must be a number of seconds \(got True\)"),
        (lambda: Constant(1) * Constant(1), "a latency can be multiplied only by a number, not by another latency"),
        (lambda: Constant(1) / Constant(1), "a latency can be divided only by a number, not by another latency"),
        (lambda: Constant(1) * "x", r"the factor of a latency must .*got 'x'"),
        (lambda: Constant("1"), r"a constant latency must be a number of seconds, or a text .* \(got '1'\)"),
        (lambda: Mixture(Constant(1)), r"the parts of a mixture must be a list of latencies \(got Constant\)"),
        (lambda: Mixture([1.0]), r"each part of a mixture must be a latency, such as Exponential\(5 \* ms\)"),
        (lambda: kth_of(1, 5), r"the parts of kth_of must be a list of latencies \(got int\)"),
        (lambda: hedged(5, after=1), r"each part of hedged must be a latency, such as Exponential\(5 \* ms\)"),
        (lambda: hedged(Constant(1), after=None), r"the delay of a hedge must .*got None"),
        (
            lambda: from_percentiles([1, 2]),
            r"the percentiles must be a mapping such as \{0\.99: 20 \* ms\} \(got list\)",
        ),
        (lambda: shared(3), r"each part of shared must be a latency, such as Exponential\(5 \* ms\)"),
        (lambda: timeout(Constant(1), p99), r"the timeout must .*got Percentile"),
    ],
)
def test_a_wrong_type_is_named(build, message):
    with pytest.raises(TypeError, match=message):
        build()


def test_expressions_cannot_contain_themselves():
    """Latencies are made from finished ones and never change: there is no way to write a cycle."""
    parts = [Exponential(1 * ms)]
    law = Mixture(parts)
    parts.append(law)
    assert law.parts == (Exponential(1 * ms),)
    with pytest.raises(AttributeError):
        law.parts = (law,)
