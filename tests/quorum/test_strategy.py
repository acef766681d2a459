"""Strategies: the best load, generated quorums, samples."""

import math

import numpy as np
import pytest
from given_strategies import given_strategy
from hypothesis import given
from hypothesis import strategies as st
from quorum_examples import close, expressions, named, quick
from reference import quorum as reference

from scalemodel.quorum import Node, QuorumSystem, grid, majority, optimise, tree, weighted


def quorums_of(strategy, side):
    sets, chances = strategy.picks[side == "writes"]
    return [
        (frozenset(n.name for n, m in zip(strategy.nodes, row, strict=True) if m), p)
        for row, p in zip(sets, chances, strict=True)
    ]


@quick
@given(expressions(capacities=True), st.sampled_from([0.0, 0.3, 1.0, {0.2: 0.25, 0.9: 0.75}]))
def test_the_best_load_is_that_of_a_program_with_all_quorums(expression, mix):
    system = QuorumSystem(reads=expression)
    strategy = system.strategy(mix)
    names = [node.name for node in system.nodes]
    fractions = mix if isinstance(mix, dict) else {mix: 1.0}
    capacities = {node.name: (node.read_capacity, node.write_capacity) for node in system.nodes}
    listed = [list(side.minimal_quorums()) for side in (system.reads, system.writes)]
    assert strategy.load(mix) == close(reference.best_load(names, *listed, capacities, fractions))
    for side in ("reads", "writes"):
        chosen = quorums_of(strategy, side)
        expression = getattr(system, side)
        assert all(expression.is_quorum(q) for q, _ in chosen)
        assert math.isclose(sum(p for _, p in chosen), 1)
        assert all(p > 0 for _, p in chosen)


@pytest.mark.slow
def test_a_majority_of_a_thousand_and_a_grid_of_nine_hundred():
    n = 1001
    wide = QuorumSystem(reads=majority(named(f"n{i}" for i in range(n))))
    assert wide.load(0.5) == close(501 / 1001, 1e-9)
    unequal = QuorumSystem(reads=majority([Node(f"n{i}", 1 + i % 3, 1 + i % 3) for i in range(n)]))
    capacity = sum(1 + i % 3 for i in range(n)) / 501  # no node limits it alone
    assert unequal.capacity(0.5) == close(capacity, 1e-8)
    square = QuorumSystem(reads=grid(900, rows=30))
    strategy = square.strategy(0.75)
    assert strategy.load(0.75) == close(1 / 30, 1e-9)
    assert len(strategy.read_chances) <= 900


def test_equal_nodes_get_equal_shares():
    shares = QuorumSystem(reads=grid(12, rows=3)).strategy(0.5)
    assert np.allclose(shares.read_shares, 1 / 3)
    assert np.allclose(shares.write_shares, 1 / 4)


@pytest.mark.slow
def test_votes_and_large_diagrams_generate_their_quorums():
    nodes = [Node(f"n{i}", 1 + i % 2, 1 + i % 2) for i in range(31)]
    plain = QuorumSystem(reads=majority(nodes)).load(0.4)
    votes = weighted(dict.fromkeys(nodes, 2))
    assert QuorumSystem(reads=votes).load(0.4) == close(plain)
    heavy = weighted({node: 1 + i % 7 for i, node in enumerate(nodes)})
    system = QuorumSystem(reads=heavy)
    exact = system.load(0.4)
    most, optimise.MAX_EDGES = optimise.MAX_EDGES, 10
    try:
        assert system.load(0.4) == close(exact, 3e-7)
        assert system.load(0.4, f=2) >= exact
    finally:
        optimise.MAX_EDGES = most


def test_cost_and_network_load_can_be_minimised_or_limited():
    system = QuorumSystem(reads=tree([Node(f"n{i}", cost=1 + i) for i in range(7)]))
    cheap = system.strategy(0.5, "cost")
    least = min(sum(1 + int(n[1:]) for n in q) for q in system.minimal_quorums())
    assert cheap.cost(0.5) == close(least)
    assert system.strategy(0.5, "network").network_load(0.5) == close(3)
    limited = system.strategy(0.5, network_limit=3.2, cost_limit=12)
    assert limited.network_load(0.5) <= 3.2 + 1e-9
    assert limited.cost(0.5) <= 12 + 1e-9


def test_given_strategies_and_samples():
    a, b, c, d, e, f = named("abcdef")
    system = QuorumSystem(reads=a * b * c + d * e * f)
    strategy = given_strategy(system, {"abc": 2, "def": 1}, {"ad": 1, "be": 1, "cf": 1})
    assert strategy.load(1) == close(2 / 3)
    assert strategy.load(0.25) == close(5 / 12)
    assert strategy.node_load(0.25).tolist() == [close(x) for x in (5 / 12,) * 3 + (1 / 3,) * 3]
    assert system.load(0.25, strategy) == strategy.load(0.25)
    drawn = strategy.sample("reads", 30_000, seed=3)
    share = sum(q == frozenset("abc") for q in drawn) / 30_000
    assert abs(share - 2 / 3) < 4 * math.sqrt(2 / 9 / 30_000)


def test_a_sample_can_be_empty_but_not_negative():
    strategy = QuorumSystem(reads=majority(map(Node, "abc"))).uniform_strategy()
    assert strategy.sample("reads", 0) == []
    with pytest.raises(ValueError, match="size must be an integer of at least 0"):
        strategy.sample("reads", -1)
