"""Quorum expressions against brute force."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from quorum_examples import A, B, C, D, E, expressions, named, quick
from reference import quorum as reference

from scalemodel.quorum import Node, QuorumSystem, choose, majority, parse, weighted
from scalemodel.quorum.diagram import Diagram


@quick
@given(expressions())
def test_minimal_quorums_resilience_and_dual_are_those_of_brute_force(expression):
    names = [node.name for node in expression.nodes]
    expected = reference.minimal(names, expression.is_quorum)
    found = list(expression.minimal_quorums())
    assert len(found) == len(set(found)) == expression.quorum_count()
    assert set(found) == set(expected)
    assert expression.resilience == reference.resilience(names, expression.is_quorum)
    dual = expression.dual()
    assert all(dual.is_quorum(s) == (not expression.is_quorum(set(names) - s)) for s in reference.subsets(names))
    assert dual.dual().equivalent(expression)


@quick
@given(expressions(), st.integers(1, 3))
def test_sets_that_survive_failures_are_those_of_brute_force(expression, f):
    names = [node.name for node in expression.nodes]
    masks = Diagram.of(expression, f).minimal_masks()
    found = {frozenset(n for i, n in enumerate(names) if mask >> i & 1) for mask in masks}
    assert found == set(reference.resilient(names, expression.is_quorum, f))


@quick
@given(expressions(), expressions())
def test_equivalence_is_that_of_brute_force(one, other):
    names = sorted({node.name for node in (*one.nodes, *other.nodes)})

    def holds(expression, s):
        return expression.is_quorum(s & {node.name for node in expression.nodes})

    same = all(holds(one, s) == holds(other, s) for s in reference.subsets(names))
    assert one.equivalent(other) == same


@quick
@given(expressions(), expressions())
def test_disjoint_quorums_are_found(reads, writes):
    names = sorted({node.name for node in (*reads.nodes, *writes.nodes)})
    meet = all(r & w for r in reads.minimal_quorums() for w in writes.minimal_quorums())
    if meet:
        assert len(QuorumSystem(reads, writes).nodes) == len(names)
    else:
        with pytest.raises(ValueError, match="have no node in common"):
            QuorumSystem(reads, writes)


@given(st.integers(1, 6), st.integers(1, 6))
def test_thresholds_that_overlap_are_accepted_and_no_others(r, w):
    nodes = named("abcdef")
    if r + w > 6:
        assert QuorumSystem(choose(r, nodes), choose(w, nodes)).read_resilience == 6 - r
    else:
        with pytest.raises(
            ValueError, match=r"the read quorum \{.*\} and the write quorum \{.*\} have no node in common"
        ):
            QuorumSystem(choose(r, nodes), choose(w, nodes))


@pytest.mark.slow
@quick
@given(expressions())
def test_expressions_are_read_back_from_their_text(expression):
    assert parse(str(expression)).equivalent(expression)


def test_expressions_are_written_in_the_simplest_way():
    a, b, c = named("abc")
    assert str(a * (b * c)) == "a * b * c"
    assert str((a + b) + (c + a)) == "a + b + c"
    assert a * a == a
    assert choose(2, [a, a, b]) == weighted({a: 2, b: 1}, 2)
    assert majority([a, b, c]).equivalent(a * b + a * c + b * c)
    assert parse("choose(2, [a, 'us-east-1', c])").nodes[1].name == "us-east-1"
    assert parse("majority(a, b, c)", [Node("a", 5.0), b, c]).nodes[0].read_capacity == 5


def test_is_quorum_takes_nodes_and_names():
    system = QuorumSystem(reads=A * B + C * D * E)
    assert [system.is_write_quorum(nodes) for nodes in ({"a", "c"}, {A, B})] == [True, False]
    assert system.is_read_quorum({"a", "b"}) is True
    assert system.is_read_quorum([]) is False


def test_oversized_expressions_are_refused_with_a_short_error():
    names = [f"n{i}" for i in range(3000)]
    endless = {
        " + ".join(names): "it has too many parts",
        "-" * 100_000 + "a": "it has too many parts",
        "(" * 1000 + "a" + ")" * 1000: "cannot parse the quorum expression",
        "(a + b * " * 150 + "c" + ")" * 150: "more than 100 levels",
        "x" * 200_000 + " y": "cannot parse the quorum expression",
    }
    for text, says in endless.items():
        with pytest.raises(ValueError, match=says) as refused:
            parse(text)
        assert len(str(refused.value)) < 250
    assert len(parse(f"choose(1, {', '.join(names)})").nodes) == 3000
