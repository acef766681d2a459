"""How long quorums take to answer."""

import numpy as np
import pytest
from given_strategies import given_strategy
from quorum_examples import MAJORITY, MIX, SECONDS, A, B, C, D, E, close, printed
from reference import quorum as reference

from scalemodel.latency import Constant, LogNormal, kth_of, slowest
from scalemodel.quorum import Node, QuorumSystem, choose, majority

RANDOM = [
    Node(x, latency=LogNormal(median=m / 1000, sigma=0.6)) for x, m in zip("abcde", (1, 1.3, 3, 4, 5), strict=True)
]


def test_strategy_latency_is_a_mixture_of_slowest_responses():
    system = QuorumSystem(reads=majority(RANDOM))
    strategy = given_strategy(system, {"abc": 3, "cde": 1}, {"abc": 1})
    law = strategy.latency_law(0.5)
    laws = {node.name: node.latency for node in RANDOM}
    quick, slow = slowest([laws[x] for x in "abc"]), slowest([laws[x] for x in "cde"])
    t = np.geomspace(1e-4, 1, 50)
    assert np.allclose(law.sf(t), 0.875 * quick.sf(t) + 0.125 * slow.sf(t), rtol=1e-12, atol=0)
    assert np.allclose(law.cdf(t), 0.875 * quick.cdf(t) + 0.125 * slow.cdf(t), rtol=1e-12, atol=0)
    assert strategy.latency(0.5) == close(0.875 * quick.mean() + 0.125 * slow.mean(), 1e-9)
    assert law.mean() == close(strategy.latency(0.5), 1e-9)
    assert law.sf(strategy.latency(0.5, 0.999)) == close(1e-3, 1e-9)


def test_contacting_extra_nodes_gives_an_order_statistic():
    system = QuorumSystem(reads=choose(3, RANDOM), writes=choose(3, RANDOM))
    everybody = given_strategy(system, {"abcde": 1}, {"abcde": 1})
    expected = kth_of(3, [node.latency for node in RANDOM])
    t = np.geomspace(1e-4, 1, 50)
    assert np.allclose(everybody.latency_law(0.3).sf(t), expected.sf(t), rtol=1e-12, atol=0)
    assert everybody.latency(0.3) == close(expected.mean(), 1e-9)
    assert everybody.latency(0.3, 0.99) == close(expected.quantile(0.99), 1e-9)


def test_constant_latencies_are_exact():
    strategy = given_strategy(MAJORITY, {"abc": 1, "ade": 1}, {"abe": 1})
    assert strategy.latency(1) == close(4, 1e-12)
    assert strategy.latency(1, 0.5) == 3
    assert strategy.latency(1, 0.51) == 5
    as_laws = [
        Node(node.name, node.read_capacity, node.write_capacity, Constant(node.latency)) for node in (A, B, C, D, E)
    ]
    same = QuorumSystem(reads=majority(as_laws))
    assert same.latency(MIX, optimize="latency", load_limit=1 / 2000) == printed(3.238298, 6)


@pytest.mark.slow(after=3)
@pytest.mark.parametrize("promise", [(0.99, 0.030), (0.99, 0.017), (0.999, 0.031), (0.9, 0.011)])
@pytest.mark.parametrize(
    "reads", [majority(RANDOM), RANDOM[0] * RANDOM[1] + RANDOM[2] * RANDOM[3] * RANDOM[4]], ids=str
)
def test_a_percentile_target_is_met_at_minimum_load(reads, promise):
    system = QuorumSystem(reads=reads)
    listed = [list(side.minimal_quorums()) for side in (system.reads, system.writes)]
    laws = {node.name: node.latency for node in system.nodes}
    share, time = promise
    late = [[slowest([laws[x] for x in q]).sf(time) for q in side] for side in listed]
    rows = [(0.6 * np.array(late[0]) / (1 - share), 0.4 * np.array(late[1]) / (1 - share), 1.0)]
    expected = reference.best_load(list(laws), *listed, dict.fromkeys(laws, (1, 1)), {0.6: 1.0}, rows)
    if expected is None:
        with pytest.raises(ValueError, match="and the least that any strategy has is a share of"):
            system.strategy(0.6, percentile=promise)
        return
    strategy = system.strategy(0.6, percentile=promise)
    assert strategy.load(0.6) == close(expected)
    assert strategy.latency_law(0.6).sf(time) <= (1 - share) * (1 + 1e-6)


@pytest.mark.slow
def test_the_fastest_percentile():
    system = QuorumSystem(reads=majority(RANDOM))
    fastest = system.strategy(0.5, "percentile", percentile=0.99)
    assert fastest.latency(0.5, 0.99) == close(slowest([n.latency for n in RANDOM[:3]]).quantile(0.99))
    limited = system.strategy(0.5, "percentile", percentile=0.99, load_limit=0.7)
    time = limited.latency(0.5, 0.99)
    assert limited.load(0.5) <= 0.7 * (1 + 1e-9)
    assert system.strategy(0.5, percentile=(0.99, time * 1.0001)).load(0.5) <= 0.7 * (1 + 1e-4)
    with pytest.raises(
        ValueError,
        match=r"the load is limited to 0.7 and 99% of requests must complete within 0.0173509 s, but no strategy",
    ):
        system.strategy(0.5, "network", percentile=(0.99, time * 0.999), load_limit=0.7)
    hedged = system.strategy(0.5, "percentile", percentile=0.99, f=1)
    assert hedged.latency(0.5, 0.99) < fastest.latency(0.5, 0.99)
    with pytest.raises(
        ValueError, match=r"the p99 latency is limited to 0.00578943 s, but the best strategy has 0.0121456 s"
    ):
        system.strategy(0.5, "percentile", percentile=(0.99, time / 3))


def test_constant_latencies_have_percentiles_too():
    strategy = MAJORITY.strategy(0.5, "percentile", percentile=0.9, load_limit=1 / 2500)
    time = strategy.latency(0.5, 0.9)
    assert time in SECONDS.values()
    assert strategy.load(0.5) <= 1 / 2500 * (1 + 1e-9)
    earlier = max(t for t in SECONDS.values() if t < time)
    with pytest.raises(
        ValueError,
        match=r"the load is limited to 0.0004 and 90% of requests must complete within 3 s, but no strategy meets",
    ):
        MAJORITY.strategy(0.5, "network", percentile=(0.9, earlier), load_limit=1 / 2500)


def test_a_mean_of_random_latencies_is_minimised():
    system = QuorumSystem(reads=majority(RANDOM))
    listed = [list(side.minimal_quorums()) for side in (system.reads, system.writes)]
    laws = {node.name: node.latency for node in system.nodes}
    means = [[slowest([laws[x] for x in q]).mean() for q in side] for side in listed]
    assert system.latency(0.6, optimize="latency") == close(0.6 * min(means[0]) + 0.4 * min(means[1]))
    limit = 0.007
    rows = [(0.6 * np.array(means[0]), 0.4 * np.array(means[1]), limit)]
    expected = reference.best_load(list(laws), *listed, dict.fromkeys(laws, (1, 1)), {0.6: 1.0}, rows)
    assert system.load(0.6, latency_limit=limit) == close(expected)
    assert system.latency(0.6, optimize="latency", f=1) < system.latency(0.6, optimize="latency")
