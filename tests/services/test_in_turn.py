"""Calls in turn that come back to the same queue: exact formulas, and the simulation."""

import numpy as np
import pytest
from services.systems import page

from scalemodel.latency import Constant, Exponential, from_percentiles
from scalemodel.services import Part, simulate
from scalemodel.services.correlated_waits import correlation_time, over_random_nodes, total_waits
from scalemodel.services.grid import discretize, sums
from scalemodel.services.queueing import isolated_queue
from scalemodel.services.state import SystemState

LAWS = {
    "exponential": Exponential(0.004),
    "constant": Constant(0.004),
    "varied": from_percentiles({0.5: 0.002, 0.99: 0.02}),
}


@pytest.mark.parametrize("law", LAWS.values(), ids=LAWS)
def test_the_wait_of_a_single_visit_matches_pollaczek_khinchine(law):
    mean, variance, width = law.mean(), law.var(), 0.5
    waits = total_waits(isolated_queue(1, 0.6, {1: 1.0}), discretize(law, width), variance / mean**2, 1, 1.0)
    step = width / 8192
    assert step * sums(waits[1])[1] == pytest.approx(0.6 / 0.4 * (mean + variance / mean) / 2, rel=0.01)


def test_correlation_time_matches_mm1():
    """The deviation matrix of the birth-death process of M/M/1 gives the integral of its autocorrelation."""
    busy, length = 0.6, np.arange(200)
    chance = (1 - busy) * busy**length
    rates = np.diag(np.full(199, busy), 1) + np.diag(np.ones(199), -1)
    rates -= np.diag(rates.sum(axis=1))
    off = length - chance @ length
    followed = np.linalg.lstsq(rates, -off, rcond=None)[0]
    assert (chance * off) @ followed / (chance @ off**2) == pytest.approx(correlation_time(1, busy), rel=1e-6)


def test_total_wait_of_calls_to_random_nodes():
    """Of two calls for three nodes, a third goes to the same one."""
    none, one, two = np.ones(3), np.array([0.5, 0.4, 0.3]), np.array([0.3, 0.2, 0.1])
    assert over_random_nodes([none, one, two], 3)[:3] == pytest.approx(two / 3 + one**2 * 2 / 3)


@pytest.mark.slow
@pytest.mark.weekly(unless=["exponential-40"])
@pytest.mark.parametrize("times", [2, 5, 40])
@pytest.mark.parametrize("law", LAWS.values(), ids=LAWS)
def test_many_calls_of_a_store_with_one_worker(times, law):
    """As of Redis, whose commands run one after the other."""
    rate = 0.7 / law.mean() / times
    drawn = page(*["redis"] * times, rate=rate, parts=[Part("redis", "store", latency=law)])
    simulated = simulate(drawn, duration=2e6 / times / rate, progress=False)
    found = SystemState(drawn).response("GET /")
    for share in (0.5, 0.9, 0.99):
        assert found.quantile(share) == pytest.approx(simulated.percentile("GET /", share)[1], rel=0.08)


def test_a_long_chain_of_calls_has_the_sum_of_their_latencies():
    parts = [Part(f"store {i}", "store", nodes=9, latency=Constant(0.1)) for i in range(12)]
    drawn = page(*(part.name for part in parts), rate=1e-3, parts=parts)
    assert SystemState(drawn).response("GET /").quantile(0.5) == pytest.approx(1.2, rel=1e-3)
