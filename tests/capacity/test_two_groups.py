"""Queues whose requests are mostly fast, with a narrow group of slow ones, against their simulation."""

import pytest

from scalemodel import Plan
from scalemodel.capacity import GGc, Station, simulate
from scalemodel.latency import Empirical, Gamma, Hyperexponential, LogNormal, Mixture, from_percentiles


def two_groups(slow_share, slow):
    return Mixture([LogNormal(0.001, 0.1), LogNormal(slow, 0.1)], [1 - slow_share, slow_share])


SERVICES = {
    "two values": Empirical([0.001] * 9 + [0.1]),
    "reads and writes": two_groups(0.1, 0.02),
    "many writes": two_groups(0.3, 0.1),
    "hits and misses": two_groups(0.02, 0.1),
    "log-normal": LogNormal(0.001, 1.0),
    "gamma": Gamma(0.3, 0.001),
    "two exponentials": Hyperexponential([0.0005, 0.005], [0.9, 0.1]),
}


def assert_p99_is_simulated(service, servers, utilisation):
    rate = utilisation * servers / service.mean()
    simulated = simulate(rate, Station(service, servers), 4e6 / rate)
    assert GGc(rate, service, servers).response.quantile(0.99) == pytest.approx(simulated.percentile(0.99)[1], rel=0.1)


@pytest.mark.slow(after=2)
@pytest.mark.weekly(unless=["two values-2", "two values-8", "gamma-4"])
@pytest.mark.parametrize("servers", [2, 8, 4, 16])
@pytest.mark.parametrize("name", SERVICES)
def test_the_p99_is_within_a_tenth_of_a_simulation(name, servers):
    assert_p99_is_simulated(SERVICES[name], servers, 0.8)


@pytest.mark.parametrize(("slow_share", "slow", "utilisation"), [(0.005, 0.1, 0.8), (0.002, 1.0, 0.5)])
def test_the_whole_variance_of_a_rare_group_causes_waits(slow_share, slow, utilisation):
    assert_p99_is_simulated(two_groups(slow_share, slow), 2, utilisation)


def test_many_servers_wait_behind_slow_requests():
    assert_p99_is_simulated(SERVICES["two values"], 16, 0.9)


def test_a_long_tail_causes_its_waits():
    """A simulation of 12 million requests gives 33.9 ms."""
    service = from_percentiles({0.5: 0.001, 0.99: 0.003, 0.999: 0.03})
    assert GGc(1.6 / service.mean(), service, 2).response.quantile(0.99) == pytest.approx(0.0339, rel=0.06)


@pytest.mark.parametrize(("target", "holds"), [("55 ms", False), ("67 ms", True)])
def test_fast_reads_wait_behind_slow_writes(target, holds):
    """A simulation of the node's two servers gives 61 ms."""
    plan = Plan.of(
        workload={"rate": 510, "peak": 1, "read_fraction": 0.9},
        cluster={"nodes": 1, "zones": 1, "capacity": 678},
        placement={"replicas": 1},
        latency={"read": {"p50": "1 ms", "p99": "2 ms"}, "write": {"p50": "20 ms", "p99": "25 ms"}},
        targets={"read_p99": target, "utilisation": "90%"},
    )
    assert plan.evaluate().holds is holds
