"""Point masses whose times are computed, against calculations by hand and in whole milliseconds."""

import math

import numpy as np
import pytest

from scalemodel.latency import Empirical, Exponential, LogNormal, Mixture, fan_out, hedged, kth_of, retry, truncated
from scalemodel.latency.sums import DiscretePlusTable

LOG = Empirical(np.arange(1, 11) / 1000)


def test_failed_calls_count_in_the_mean():
    call = retry(Exponential(0.1), timeout=0.1, attempts=2, backoff=0.1)
    assert call.mean() == pytest.approx(0.1 * (1 - math.exp(-2) + math.exp(-1)))
    assert fan_out(call, 20).mean() == pytest.approx(0.2987, abs=5e-5)
    assert retry(LOG, 0.005, 2, 0.010).mean() == pytest.approx((0.003 + 0.019) / 2)
    assert retry(Exponential(0.005), 0.01, 3).support == pytest.approx((0, 0.03))


def test_a_quorum_of_round_trips_keeps_all_its_probability():
    quorum = kth_of(2, [LOG + LOG] * 3)
    assert quorum.mean() == pytest.approx(0.011)  # by symmetry
    assert quorum.atoms[1].sum() == pytest.approx(1)
    assert (quorum + LogNormal(0.02, 1)).quantile(0.99) == pytest.approx(0.216, abs=5e-4)


@pytest.mark.parametrize("values", [10, 100, 1100])
def test_a_sum_of_logs_counts_pairs(values):
    log = Empirical(np.arange(1, values + 1) / 1000)
    times = np.arange(2, 2 * values + 1) / 1000
    shares = np.cumsum(np.convolve(np.ones(values), np.ones(values))) / values**2
    np.testing.assert_allclose((log + log).cdf(times), shares, rtol=1e-12)
    if values**2 < 2**20:  # beyond, the pairs are not listed, and their probabilities are rounded
        np.testing.assert_allclose((log + log).quantile(shares), times, rtol=1e-12)


def test_a_nanosecond_is_no_rounding_error():
    assert (LOG + LOG).cdf([0.009 - 1e-9, 0.009]) == pytest.approx([0.28, 0.36])


def test_differences_of_timestamps_keep_their_probability():
    starts = np.geomspace(0.01, 1000, 2000)
    log = Empirical(starts + np.resize(LOG.times, 2000) - starts)  # with errors on both sides of the same time
    assert fan_out(log, 3).mean() == pytest.approx(fan_out(LOG, 3).mean(), rel=1e-9)


def test_a_tall_array_of_parts_warns():
    with pytest.warns(UserWarning, match=r"1,000 rows.*x\.T"):
        kth_of(2, np.random.default_rng(0).lognormal(-6, 0.8, (1000, 3)))


def test_the_mean_over_a_long_log_does_not_visit_every_sample(monkeypatch):
    generator = np.random.default_rng(0)
    samples = generator.lognormal(-6, 0.8, 20_000)
    part = Empirical(samples) + Exponential(0.0003) + 0.001
    step_counts = []
    tails = DiscretePlusTable._tails

    def counted_tails(self, t, left=False):
        step_counts.append(len(self.steps.times))
        return tails(self, t, left)

    monkeypatch.setattr(DiscretePlusTable, "_tails", counted_tails)
    mean = kth_of(2, [hedged(Mixture([part]), "never")] * 3).mean()
    draws = generator.choice(samples, (3, 300_000)) + generator.exponential(0.0003, (3, 300_000)) + 0.001
    assert mean == pytest.approx(np.median(draws, axis=0).mean(), rel=0.003)
    assert max(step_counts) <= 2048


def test_truncation_keeps_a_point_mass_that_rounds_below_its_start():
    law = truncated(Empirical([0.1, 0.2]) + 0.7, low=0.8)  # 0.1 + 0.7 < 0.8
    np.testing.assert_allclose(law.atoms, [[0.8, 0.9], [0.5, 0.5]])
    assert law.mean() == pytest.approx(0.85)
