"""The tail beyond the last stated percentile, against closed forms and real logs."""

import numpy as np
import pandas as pd
import pytest
from outside_data import unpublished_file
from scipy import stats

from scalemodel.latency import Empirical, from_percentiles, kth_of


def test_two_percentiles_give_the_log_normal_distribution():
    exact = stats.lognorm(s=1.7, scale=0.001)
    latency = from_percentiles({p: exact.ppf(p) for p in (0.5, 0.99)})
    assert (latency.mean(), latency.quantile(0.9999)) == pytest.approx((exact.mean(), exact.ppf(0.9999)))


def test_the_step_to_a_pause_does_not_repeat():
    latency = from_percentiles({0.5: 0.001, 0.95: 0.002, 0.99: 0.2})
    outer = from_percentiles({0.5: 0.001, 0.99: 0.2})
    assert latency.quantile([0.5, 0.95, 0.99]) == pytest.approx([0.001, 0.002, 0.2])
    assert latency.quantile([0.999, 0.9999]) == pytest.approx(outer.quantile([0.999, 0.9999]))
    times = np.geomspace(1e-7, 1e5, 5_000)
    assert latency.mean() == pytest.approx(np.trapezoid(latency.sf(times), times), rel=1e-3)
    assert latency.mean() < 0.01


def test_a_tail_that_flattens_stays_flat():
    latency = from_percentiles({0.5: 0.001, 0.95: 0.18, 0.99: 0.2})
    assert latency.quantile(0.999) == pytest.approx(from_percentiles({0.95: 0.18, 0.99: 0.2}).quantile(0.999))


@pytest.mark.parametrize(("log", "ratio"), [("ycsb", 0.74), ("jhiccup_2_0_6", 8.4), ("jhiccup_2_0_7", 2.1)])
def test_the_p999_of_a_real_log_from_three_percentiles(log, ratio):
    rows = pd.read_csv(unpublished_file("distributions/hdr_histograms.csv")).query(f"log == '{log}'")
    measured = Empirical(rows["value_raw_upper"].to_numpy(), rows["count"].to_numpy())
    predicted = from_percentiles({p: measured.quantile(p) for p in (0.5, 0.95, 0.99)})
    assert predicted.quantile(0.999) / measured.quantile(0.999) == pytest.approx(ratio, rel=0.03)


@pytest.mark.parametrize(("replicas", "measured_p99"), [(2, 0.183), (3, 0.199)])
def test_reads_of_several_pausing_replicas(replicas, measured_p99):
    """Cassandra 5.0.9 on loopback, whose processes stopped for 200 ms, 3% of the time: ONE, QUORUM and ALL."""
    one = from_percentiles({0.5: 0.0024, 0.9: 0.0036, 0.99: 0.139})
    assert 1 < kth_of(replicas, [one] * replicas).quantile(0.99) / measured_p99 < 1.4
