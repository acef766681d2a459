"""The search for a cluster's percentile, and its convolutions at one load, agree with the plain computation."""

import math

import numpy as np
import pytest
from scipy.optimize import brentq

from scalemodel.capacity import LoadCurve
from scalemodel.cluster.responses import ClusterLatency, MemberGroup, _CoordinatedLatency, _StandbyLatency
from scalemodel.latency import LogNormal

NODE = LoadCurve(1, LogNormal(0.002, 0.7))


def latency_of(kind, served_share=1.0):
    random = np.random.default_rng(0)
    parts = tuple(
        MemberGroup(random.uniform(0.01, 0.02, (1, len(delays))), np.array([delays]), np.array([1]), NODE)
        for delays in ([0.001], [0.002, 0.004])
    )
    return kind(np.array([served_share]), parts, 30.0)


@pytest.mark.parametrize("kind", [ClusterLatency, _StandbyLatency, _CoordinatedLatency])
@pytest.mark.parametrize("p", [0.001, 0.5, 0.99, 0.99999])
def test_a_percentile_is_the_root_of_the_distribution(kind, p):
    latency = latency_of(kind)
    assert latency.quantile(p) == pytest.approx(brentq(lambda t: latency.cdf(t) - p, 0, 10, xtol=1e-14), rel=1e-8)


def test_a_percentile_beyond_the_served_requests_is_infinite():
    latency = latency_of(ClusterLatency, 0.9)
    assert latency.cdf(latency.quantile(0.899)) == pytest.approx(0.899)
    assert latency.quantile(0.901) == math.inf


@pytest.mark.parametrize("kind", [_StandbyLatency, _CoordinatedLatency])
@pytest.mark.parametrize("factors", [[0.5, 0.5], [0.5, 1.2]])
def test_several_loads_at_once_agree_with_each_alone(kind, factors):
    latency = latency_of(kind)
    times = np.array([0.01, 0.02])
    shares = [latency._late(times[[i]], factor).item() for i, factor in enumerate(factors)]
    assert latency._late(times, np.array(factors)) == pytest.approx(shares, rel=1e-10)
