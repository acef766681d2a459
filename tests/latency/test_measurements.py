"""Samples and fine histograms in sums and in the simulators, against numpy and closed forms."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import capacity, resilience, services
from scalemodel.latency import Empirical, Exponential, Histogram, LogNormal, Mixture, Pareto, kth_of
from scalemodel.latency._kernels.draws import draw
from scalemodel.latency.draws import quantile_tables

SAMPLES = np.random.default_rng(0).lognormal(-6, 0.7, 100_000)
FITTED = LogNormal(np.exp(-6), 0.7)
EDGES = np.append(0, np.geomspace(1e-4, 0.1, 300))
MEASURED = {
    "samples": Empirical(SAMPLES),
    "histogram": Histogram(EDGES, np.histogram(SAMPLES, EDGES)[0]),
}
ROUGH = MEASURED | {
    "rounded": Empirical(np.round(SAMPLES, 4)),
    "timeouts": Empirical(np.append(SAMPLES[:5000], np.full(50, 10.0))),
    "shifted": 2 * MEASURED["samples"] + 0.075,
    "mixed": Mixture([MEASURED["samples"], Pareto(0.01, 2.5)], [0.99, 0.01]),
    "summed": Empirical(SAMPLES[:5000]) + Exponential(0.001),
}


@pytest.mark.slow(after=1)
@pytest.mark.parametrize("latency", ROUGH.values(), ids=ROUGH)
def test_draws_follow_a_distribution_with_many_steps(latency):
    table = quantile_tables((latency,))
    assert table.nbytes < 16e6
    times = draw(table, np.uint64(1), 2_000_000)
    for t in latency.quantile([0.01, 0.3, 0.5, 0.9, 0.985, 0.995, 0.9999]):
        expected = latency.sf(1.004 * t), latency.sf(t / 1.004)
        margin = 0.003 * expected[1] + 4 * np.sqrt(expected[1] / len(times))
        assert expected[0] - margin <= np.mean(times > t) <= expected[1] + margin
    assert times.mean() == pytest.approx(latency.mean(), abs=4 * latency.std() / np.sqrt(len(times)))


def test_draws_avoid_the_gap_between_two_modes():
    times = draw(quantile_tables((ROUGH["timeouts"],)), np.uint64(1), 1_000_000)
    assert np.mean((times > 0.1) & (times < 9.99)) < 1e-5


@pytest.mark.slow
def test_the_sum_of_fine_histograms_is_triangular_if_they_are_flat():
    flat = Histogram(np.linspace(0, 1, 2001), np.ones(2000))
    t = np.array([0.1, 0.5, 0.9])
    assert (flat + flat).cdf(t) == pytest.approx(t**2 / 2, rel=2e-4)
    assert (flat + flat).sf(2 - t) == pytest.approx(t**2 / 2, rel=2e-4)


@pytest.mark.slow
def test_a_fine_histogram_plus_a_heavy_tail():
    fine = Histogram(np.linspace(0, 0.01, 2001), np.ones(2000))
    heavy = LogNormal(0.001, 2.0)
    for t in (0.002, 0.01, 0.1, 10):
        expected = heavy.sf(t - (np.arange(10_000) + 0.5) * 1e-6).mean()
        assert (fine + heavy).sf(t) == pytest.approx(expected, rel=2e-3)


@pytest.mark.weekly
@pytest.mark.parametrize("latency", MEASURED.values(), ids=MEASURED)
def test_a_sum_around_a_quorum_of_sums(latency):
    def commit(leg):
        return kth_of(2, [leg + leg + leg] * 3) + leg

    assert commit(latency).quantile([0.5, 0.99]) == pytest.approx(commit(FITTED).quantile([0.5, 0.99]), rel=0.01)


def test_probabilities_that_round_above_one_give_no_nan():
    trip = Empirical(SAMPLES[:50]) + Empirical(SAMPLES[:50])
    assert kth_of(2, [trip] * 3).cdf([0, 1]).tolist() == pytest.approx([0, 1])


def station_mean(latency):
    return capacity.simulate(200, capacity.Station(latency), progress=False).mean()[1]


def cluster_mean(latency):
    operations = {"read": capacity.Operation(1, ask=1)}
    run = capacity.simulate_cluster(200, capacity.Station(latency), [[0, 1]], operations, network=latency)
    return run.mean()[1]


def contention_seconds(latency):
    return resilience.contended_writes(30, resilience.Retries(pause="none"), latency, runs=200).seconds


def system_median(latency):
    system = services.System(
        "Shop", (services.Request("GET /", 200, "web"),), {"web": services.Part("web", latency=latency)}
    )
    return services.simulate(system, duration=1000).to_frame()["p50_ms"].iloc[0]


def recovers(latency):
    policy = resilience.Policy(timeout=1.0, retries=resilience.Retries(2, "none"))
    return [resilience.simulate_outage(300, rate, latency, policy, clients=1).recovers for rate in (100, 280)]


@pytest.mark.slow
@pytest.mark.parametrize("latency", MEASURED.values(), ids=MEASURED)
@pytest.mark.parametrize("figure", [station_mean, cluster_mean, contention_seconds, system_median, recovers])
def test_simulators_give_the_result_of_the_distribution_that_was_measured(figure, latency):
    assert figure(latency) == pytest.approx(figure(FITTED), rel=0.03)


@pytest.mark.parametrize("normalize", [False, True])
def test_value_counts_are_latencies_with_weights(normalize):
    samples = pd.Series([0.001, 0.001, 0.001, 0.005], index=[0.5, 1.5, 2.5, 3.5])
    for column in (samples, samples.to_frame(), pd.to_timedelta(samples, "s")):
        assert Empirical(column.value_counts(normalize=normalize)).mean() == pytest.approx(0.002)
    assert Empirical(samples).mean() == pytest.approx(0.002)
