"""Near inputs give near results: no rounding or grid makes a queue's figures jump."""

import numpy as np
import pytest

from scalemodel import Plan
from scalemodel.capacity import MG1, Autoscaler, Cluster, KeyLoads, Layout, LoadCurve, autoscale, overloaded
from scalemodel.latency import Empirical, Mixture, from_percentiles
from scalemodel.workload import DiurnalLoad, SpikeLoad, Uniform

FAST = from_percentiles({50: 0.001, 99: 0.002})
SLOW = from_percentiles({50: 0.05, 99: 0.1})
WHOLE_MILLISECONDS = np.array([0] * 90 + [0.01] * 10)


def in_a_plan(rate, capacity, write_share, read, write):
    plan = Plan.of(
        workload={"rate": rate, "read_fraction": 1 - write_share},
        cluster={"nodes": 1, "zones": 1, "capacity": capacity},
        placement={"replicas": 1},
        latency={"read": read, "write": write},
    )
    return plan.evaluate().model.under(rate).loaded


def in_a_cluster(rate, capacity, write_share, read, write):
    cluster = Cluster(Layout((1,), 1), 1, 1, capacity, read, write)
    return cluster.under(KeyLoads.of(Uniform(10**9), 1 - write_share), rate)


both_models = pytest.mark.parametrize("loaded", [in_a_plan, in_a_cluster])


@both_models
@pytest.mark.parametrize("write_share", [0.001, 0.0095, 0.0485, 0.995])
def test_a_tenth_more_of_the_rare_requests_changes_little(loaded, write_share):
    def p99(slow_share):
        capacity = 1 / Mixture([FAST, SLOW], weights=[1 - slow_share, slow_share]).mean()
        if write_share < 0.5:
            return loaded(0.7 * capacity, capacity, slow_share, FAST, SLOW).reads.quantile(0.99)
        return loaded(0.7 * capacity, capacity, 1 - slow_share, SLOW, FAST).writes.quantile(0.99)

    slow_share = min(write_share, 1 - write_share)
    assert 1 < p99(1.1 * slow_share) / p99(slow_share) < 1.1


@both_models
def test_rare_slow_writes_delay_the_reads(loaded):
    """`simulate_cluster` gives these two servers a read p99 of 56 ms."""
    assert loaded(1070, 1537, 0.005, FAST, SLOW).reads.quantile(0.99) == pytest.approx(0.056, rel=0.12)


@both_models
def test_without_writes_their_latency_has_no_effect(loaded):
    with_slow, with_fast = (loaded(1070, 1537, 0, FAST, write).reads.quantile(0.99) for write in (SLOW, FAST))
    assert with_slow == pytest.approx(with_fast)


@pytest.mark.parametrize("added", [0, 1e-9])
def test_a_request_that_takes_no_time_still_waits(added):
    service = Empirical(WHOLE_MILLISECONDS + added)
    exact = MG1(690, Empirical(WHOLE_MILLISECONDS)).response
    assert LoadCurve(1, service).quantile(0.5, [0.69]) == pytest.approx(exact.quantile(0.5), rel=0.1)
    for loaded in (in_a_plan, in_a_cluster):
        p99 = loaded(690, 1000, 0, service, service).reads.quantile(0.99)
        assert p99 == pytest.approx(exact.quantile(0.99), rel=0.05)


def test_a_spike_at_the_start_of_a_run_draws_a_warning():
    def run(at, **period):
        return autoscale(SpikeLoad(500, at, 600, 4, 3600), 100, Autoscaler(0.5, 100), **period)

    with pytest.warns(UserWarning, match="start="):
        run(0)
    assert run(0, start=-60).title == run(60).title != run(0, stop=600).title


@pytest.mark.parametrize("peak_at", [0, 21 * 3600])
def test_a_period_that_starts_at_a_quiet_time_has_the_waits_of_a_peak_at_noon(peak_at):
    shifted = overloaded(DiurnalLoad(1000, 1.5, peak_at=peak_at), 1400, start=peak_at + 12 * 3600)
    assert shifted.longest_wait == pytest.approx(837, rel=0.01)
