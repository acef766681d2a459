"""The search for the best systems."""

import itertools
from types import SimpleNamespace

import numpy as np
import pytest
from quorum_examples import close, named

from scalemodel.latency import LogNormal
from scalemodel.quorum import Node, QuorumSystem, all_systems, pareto, search
from scalemodel.quorum.all_systems import AllSystems, chance_of_sets


@pytest.mark.slow(after=3)
@pytest.mark.weekly(after=4)
@pytest.mark.parametrize(
    ("n", "different", "alike"), [(2, 2, 2), (3, 9, 5), (4, 74, 16), (5, 885, 53), (6, 13684, 196)]
)
def test_every_system_is_enumerated_once(n, different, alike):
    unequal = AllSystems([Node(f"n{i}", 1.0 + i) for i in range(n)])
    assert sum(len(chunk.gates) for chunk in unequal.chunks()) == different
    equal = list(AllSystems(named(f"n{i}" for i in range(n))).chunks())
    assert sum(len(chunk.gates) for chunk in equal) == alike
    if n == 5:
        found = [chunk.expression(i) for chunk in equal for i in range(len(chunk.gates))]
        assert not any(a.equivalent(b) for a, b in itertools.combinations(found, 2))


def test_truth_tables_agree_with_expressions():
    nodes = [Node(f"n{i}", 1.0 + i % 3) for i in range(7)]
    chunk = next(AllSystems(nodes).chunks())
    down = np.array([0.1, 0.2, 0.05, 0.3, 0.15, 0.25, 0.01])
    lost = chunk.unavailability(chance_of_sets(nodes, down, None))
    for i in range(0, len(chunk.gates), 997):
        system = QuorumSystem(reads=chunk.expression(i))
        assert system.read_resilience == chunk.read_resilience[i]
        assert system.write_resilience == chunk.write_resilience[i]
        chances = {node.name: p for node, p in zip(nodes, down, strict=True)}
        assert lost[i] == close(system.unavailability(chances).both, 1e-9)


@pytest.mark.weekly
def test_no_system_is_better_than_the_best_found():
    nodes = [Node(x, 1.0 + i, 2.0, latency=1.0 + i % 2) for i, x in enumerate("abcd")]
    chunk = next(AllSystems(nodes).chunks())
    systems = [QuorumSystem(reads=chunk.expression(i)) for i in range(len(chunk.gates))]

    def best(measure, keep=lambda system: True, **options):
        values = []
        for system in filter(keep, systems):
            try:
                values.append(measure(system.strategy(0.7, **options)))
            except ValueError:
                continue
        return sorted(values)

    loads = best(lambda s: s.load(0.7), lambda s: s.resilience >= 1)
    found = search(nodes, 0.7, resilience=1, ranked=5, progress=False)
    assert [f.value for f in found.ranking] == [close(v) for v in loads[:5]]
    options = {"optimize": "network", "load_limit": 0.4}
    assert search(nodes, 0.7, **options, progress=False).best.value == close(
        best(lambda s: s.network_load(0.7), **options)[0]
    )
    options = {"optimize": "percentile", "percentile": 0.9, "load_limit": 0.4}
    assert search(nodes, 0.7, **options, progress=False).best.value == close(
        best(lambda s: s.latency(0.7, 0.9), **options)[0]
    )
    options = {"percentile": (0.9, 1.0)}
    assert search(nodes, 0.7, **options, progress=False).best.value == close(best(lambda s: s.load(0.7), **options)[0])
    rarely = [s for s in systems if s.unavailability(0.01).both <= 1e-3]
    expected = min(s.load(0.7) for s in rarely)
    assert search(nodes, 0.7, p=0.01, unavailability_limit=1e-3, progress=False).best.value == close(expected)


@pytest.mark.weekly
def test_the_front_is_that_of_all_systems():
    nodes = [Node(x, 1.0 + i // 2, 2.0, latency=LogNormal((1 + i // 2) / 1000, 0.5)) for i, x in enumerate("abcd")]
    wanted = ["load", "percentile", "resilience", "unavailability"]
    front = pareto(nodes, 0.7, wanted, percentile=0.99, p=0.02, progress=False)
    chunk = next(AllSystems(nodes).chunks())
    rows = []
    for i in range(len(chunk.gates)):
        system = QuorumSystem(reads=chunk.expression(i))
        fixed = -system.resilience, system.unavailability(0.02).both
        for strategy in (system.strategy(0.7), system.strategy(0.7, "percentile", percentile=0.99)):
            rows.append((strategy.load(0.7), strategy.latency(0.7, 0.99), *fixed))
    rows = np.array(rows)
    found = np.array([[v["load"], v["percentile"], -v["resilience"], v["unavailability"]] for _, v in front.points])
    slack = 1e-5 * np.abs(rows)
    assert front.complete
    for row, more in zip(rows, slack, strict=True):  # every strategy is matched by a point of the front
        assert (found <= row + more).all(axis=1).any()
    for row in found:  # which nothing surpasses
        better = (rows <= row + slack).all(axis=1) & (rows < row - slack).any(axis=1)
        assert not better.any()


def test_a_time_limit_is_kept(monkeypatch):
    """By a clock that moves on by 10 ms whenever it is looked at, however busy the machine is."""
    looks = itertools.count()
    monkeypatch.setattr(all_systems, "clock", SimpleNamespace(perf_counter=lambda: 0.01 * next(looks)))
    found = search([Node(f"n{i}", 1.0 + i) for i in range(9)], 0.5, time_limit=1.0, progress=False)
    assert next(looks) < 110, "it ends as soon as the time is over"
    assert not found.complete
    assert "time limit reached" in found.title
    front = pareto(
        [Node(f"n{i}", 1.0 + i) for i in range(8)], 0.5, ["load", "resilience"], time_limit=1.0, progress=False
    )
    assert not front.complete
    with pytest.raises(ValueError, match="increase time_limit"):
        search(8, 0.5, time_limit=0, progress=False)


def test_a_search_that_is_cut_short_returns_what_it_has(monkeypatch):
    checks = itertools.count()
    monkeypatch.setattr(AllSystems, "time_up", property(lambda self: next(checks) >= 2))
    found = search([Node(x, 1.0 + i) for i, x in enumerate("abcdefghi")], 0.5, time_limit=1.0, progress=False)
    assert not found.complete
    assert found.examined == 9  # any k of the nodes: these come first
