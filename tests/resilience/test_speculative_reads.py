"""One more replica, against closed forms of exponential answers and against draws."""

import math

import numpy as np
import pytest
from inline_snapshot import snapshot

from scalemodel.latency import Exponential
from scalemodel.resilience import SpeculativeReads

P = 0.99


def server(load):
    return Exponential(0.001 / (1 - load))


def test_immediate_speculation_waits_for_two_of_three_under_the_extra_load():
    reads = SpeculativeReads(server, 0.3, 0.7, correlation=0.0)
    mean = 0.001 / (1 - 0.3 * (1 + 0.7 / (0.7 * 2 + 0.3 * 3)))
    slow = 1 - math.exp(-reads.seconds(0.0) / mean)
    assert 3 * slow**2 - 2 * slow**3 == pytest.approx(P, rel=1e-6)


def test_speculative_read_latency_matches_sampling():
    reads = SpeculativeReads(server, 0.3, 0.7, correlation=0.0)
    delay = reads.choices[0.9][0]
    mean = 0.001 / (1 - 0.3 * (1 + reads.extra_load[0.9]))
    times = np.random.default_rng(1).exponential(mean, (400_000, 3))
    times[:, 2] += delay
    assert (np.sort(times[:, :2])[:, -1] > delay).mean() == pytest.approx(0.1, abs=0.003)
    assert np.quantile(np.sort(times)[:, 1], P) == pytest.approx(reads.seconds(0.9), rel=0.02)


def test_speculation_helps_less_with_correlated_replicas():
    gains = [
        reads.seconds(0.9) / reads.seconds(1.0)
        for reads in (SpeculativeReads(server, 0.3, 0.7, correlation=r) for r in (0.0, 0.3, 0.8))
    ]
    assert gains == sorted(gains)


def test_a_nearly_saturated_node_sends_no_speculative_reads():
    full = SpeculativeReads(server, 0.97, 0.7)
    assert full.best == 1
    assert full.seconds(0.0) == math.inf
    assert full.title == snapshot("Do not send speculative reads")


def test_extra_load_stays_within_the_budget():
    tight = SpeculativeReads(server, 0.3, 0.7, budget=0.01)
    assert tight.extra_load[tight.best] <= 0.01
    assert SpeculativeReads(server, 0.3, 0.7, budget=1.0).best == 0.0


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({"busy": 1.2}, "add nodes"),
        ({"waits_for": 3}, r"waits_for \(with one of 3 replicas spare\) must be an integer from 1 to"),
        ({"percentile": 1.0}, "percentile"),
    ],
)
def test_invalid_input_is_rejected(changed, said):
    with pytest.raises(ValueError, match=said):
        SpeculativeReads(**{"node": server, "busy": 0.5, "read_fraction": 0.7} | changed)
