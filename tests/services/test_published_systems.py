"""The published figures of whole systems in notebook 80 stay within their known errors."""

import pytest
from published import bookstore, consumers, full_systems, tail_at_scale

NEAR = {
    "saturated shop: throughput, latency": 0.01,
    "10 to 100 customers, simulated": 0.04,
    "10 to 100 customers, modelled": 0.4,
    "throughput of three Kafka clients": 0.17,
    "instances for 1,500 messages": 0,
    "pods for 64 partitions, from 63": 0,
    "slow requests at a fan-out of 100": 0.01,
    "p99.9 of 1,000 hedged reads": 0.3,
}


@pytest.mark.slow
@pytest.mark.weekly(unless=["consumers"])
@pytest.mark.parametrize("subject", [bookstore, consumers, full_systems, tail_at_scale])
def test_published_figures(subject):
    for figures in subject():
        assert abs(figures.differences).max() <= NEAR[figures.what], figures.what
        assert figures.reason or abs(figures.differences).max() < 0.001
