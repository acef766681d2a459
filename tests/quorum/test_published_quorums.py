"""The figures of quoracle's paper and README, and of Aurora."""

import pytest
from quorum_examples import MAJORITY, MIX, PATHS, WALL, A, B, C, D, E, close, named, printed

from scalemodel.quorum import Node, QuorumSystem, aurora_quorums, choose, majority, search


def test_case_study_capacities():
    assert MAJORITY.capacity(MIX, "uniform") == printed(2291.60, 2)
    assert MAJORITY.latency(MIX, "uniform") == close(4.5)
    assert MAJORITY.capacity(MIX) == printed(3666.56, 2)
    assert WALL.capacity(MIX) == printed(4200.22, 2)
    assert PATHS.capacity(MIX) == printed(4124.88, 2)
    searched = QuorumSystem(reads=(C + B * D) * (A + E))
    assert searched.capacity(MIX) == printed(5005.19, 2)
    assert searched.capacity(MIX, mean="harmonic") < searched.capacity(MIX)


def test_case_study_with_one_failure():
    assert [s.capacity(MIX, f=1) for s in (MAJORITY, WALL, PATHS)] == [
        printed(2749.92, 2),
        printed(1374.96, 2),
        printed(1374.96, 2),
    ]
    assert QuorumSystem(reads=choose(3, [A, C, B + D, E])).capacity(MIX, f=1) == printed(3012.03, 2)


def test_case_study_latencies():
    fastest = {"optimize": "latency", "load_limit": 1 / 2000}
    assert MAJORITY.latency(MIX, **fastest) == printed(3.238298, 6)
    assert WALL.latency(MIX, **fastest) == printed(1.953191, 6)
    assert PATHS.latency(MIX, **fastest) == printed(2.433570, 6)
    assert QuorumSystem(reads=choose(2, [A, B, C * D * E])).latency(MIX, **fastest) == printed(1.476595, 6)


@pytest.mark.weekly
def test_case_study_searches():
    nodes = [A, B, C, D, E]
    best = search(nodes, MIX, resilience=1, progress=False)
    assert best.strategy.capacity(MIX) == printed(5005.19, 2)
    assert search(nodes, MIX, resilience=1, f=1, progress=False).strategy.capacity(MIX) == printed(3012.03, 2)
    fast = search(nodes, MIX, "latency", resilience=1, load_limit=1 / 2000, progress=False)
    assert fast.best.value == printed(1.476595, 6)
    assert fast.complete
    assert fast.examined == 885


def test_examples_of_the_paper():
    a, b, c = named("abc")
    three = QuorumSystem(reads=a * b + b * c + a * c)
    assert (three.resilience, three.capacity(1)) == (1, close(1.5))
    a, b, c, d = (Node(x, r, w) for x, r, w in zip("abcd", (200, 200, 100, 100), (100, 100, 50, 50), strict=True))
    four = QuorumSystem(reads=a * b + c * d)
    assert [four.capacity(fr) for fr in (1, 0.5, 0)] == [close(300), close(200), close(100)]
    mix = {0.0: 10 / 18, 0.25: 4 / 18, 0.5: 2 / 18, 0.75: 1 / 18, 1.0: 1 / 18}
    other = QuorumSystem(reads=a * c + b * d)
    assert other.capacity(mix) == printed(159.304, 3)
    assert other.capacity(mix, mean="harmonic") == printed(158.242, 3)
    two = QuorumSystem(reads=choose(2, [a, b, c, d]))
    assert [s.capacity(1, f=f) for s in (four, two) for f in (0, 1)] == [close(300), close(100), close(300), close(200)]


def test_latencies_of_the_paper():
    nodes = a, b, c, d = [
        Node(x, r, r / 2, t) for x, r, t in zip("abcd", (200, 200, 100, 100), (4, 4, 1, 1), strict=True)
    ]
    system = QuorumSystem(reads=a * b + c * d)
    best = system.strategy(1)
    assert (best.capacity(1), best.network_load(1), best.latency(1)) == (close(300), close(2), close(3))
    fast = system.strategy(1, "latency", load_limit=1 / 150, network_limit=2)
    shares = dict(zip("abcd", fast.read_shares, strict=True))
    assert shares == {x: close(p) for x, p in zip("abcd", (1 / 3, 1 / 3, 2 / 3, 2 / 3), strict=True)}
    found = search(nodes, 1, "latency", load_limit=1 / 150, network_limit=2, progress=False)
    assert (found.best.value, found.strategy.network_load(1)) == (close(1), close(1))
    assert found.strategy.capacity(1) >= 150 * (1 - 1e-9)


def test_examples_of_the_readme():
    a, b, c, d, e, f = named("abcdef")
    system = QuorumSystem(reads=a * b * c + d * e * f)
    assert system.load(0.25) == close(3 / 8)
    assert system.load({0.1: 0.5, 0.75: 0.5}) == close(0.4041666666666)
    caps = dict(zip("abcdef", (1000, 500) * 3, strict=True))
    a, b, c, d, e, f = (Node(x, cap, cap) for x, cap in caps.items())
    assert QuorumSystem(reads=a * b * c + d * e * f).capacity(0.75) == close(4000 / 3)
    nodes = [Node(x, 10 * cap, cap) for x, cap in caps.items()]
    a, b, c, d, e, f = nodes
    system = QuorumSystem(reads=a * b * c + d * e * f)
    assert [system.capacity(fr) for fr in (1, 0.5, 0)] == [close(10_000), printed(3913.0434, 3), close(2000)]


@pytest.mark.weekly
def test_latencies_of_the_readme():
    spec = zip("abcdef", (1000, 500) * 3, range(1, 7), strict=True)
    nodes = a, b, c, d, e, f = [Node(x, 10 * cap, cap, t) for x, cap, t in spec]
    grid = QuorumSystem(reads=a * b * c + d * e * f)
    assert [grid.capacity(0, f=f) for f in (0, 1)] == [close(2000), close(1000)]
    write2 = QuorumSystem(writes=choose(2, [a, b, c, d, e]))
    assert [write2.capacity(0, f=f) for f in (0, 1)] == [close(2000), close(4000 / 3)]
    fast = grid.strategy(0.5, "latency")
    assert [fast.latency(fr) for fr in (1, 0, 0.5)] == [close(3), close(4), close(3.5)]
    assert grid.latency(0.5, optimize="latency", load_limit=1 / 1500) == close(11 / 3)
    assert grid.capacity(0.5, latency_limit=4) == pytest.approx(3856.2090893331633, rel=1e-6)
    assert grid.network_load(0.5, optimize="network") == close(2.5)
    with pytest.raises(ValueError, match="latency"):
        grid.strategy(0.5, latency_limit=1)
    shown = QuorumSystem(reads=choose(3, [a, c, e, b + d + f]), writes=choose(2, [a, c, e, b * d * f]))
    limits = {"latency_limit": 4, "network_limit": 4}
    assert shown.resilience == 1
    assert shown.capacity(0.75, f=1, **limits) == close(3500)
    found = search(nodes, 0.75, resilience=1, f=1, **limits, time_limit=20, progress=False)
    assert found.strategy.capacity(0.75) >= 3500 * (1 - 1e-6)
    assert found.strategy.latency(0.75) <= 4 * (1 + 1e-9)


def test_aurora():
    system = aurora_quorums()
    assert [system.capacity(fr) for fr in (1, 0.5, 0)] == [close(2.0), close(12 / 7), close(1.5)]
    assert (system.read_resilience, system.write_resilience) == (3, 2)
    found = system.unavailability({"node": 1e-3, "zone": 1e-4})
    assert found.write == pytest.approx(1.2479e-6, rel=5e-5)
    assert found.read == pytest.approx(3.181e-8, rel=2e-4)
    assert found.both == found.write


def test_small_capacities_have_strategies_too():
    # quoracle bounds the load by 1, and finds none
    assert QuorumSystem(reads=majority([Node(x, 0.3, 0.3) for x in "abcde"])).capacity(1) == close(0.5)
