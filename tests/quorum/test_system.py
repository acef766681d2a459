"""Bad input to quorum systems, and how they show themselves."""

import math
import random

import matplotlib as mpl
import numpy as np
import pandas as pd
import pytest
from quorum_examples import MAJORITY, MIX, WALL, A, B, C, D, named, printed

from scalemodel.quorum import (
    Node,
    QuorumSystem,
    aurora_quorums,
    choose,
    grid,
    hierarchical,
    majority,
    pareto,
    parse,
    paths,
    primary_backup_quorums,
    search,
    thresholds,
    tree,
    weighted,
)
from scalemodel.quorum.diagram import TooLarge
from scalemodel.topology import Topology

mpl.use("Agg")


# --- bad input --------------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=19)
@pytest.mark.parametrize(
    ("attempt", "message"),
    [
        (
            lambda: QuorumSystem(reads=A + B, writes=C),
            r"the read quorum \{b\} and the write quorum \{c\} have no node in common",
        ),
        (
            lambda: QuorumSystem(reads=A * Node("a")),
            r"node 'a' has two definitions, Node\('a', read_capacity=4000.0, write_capacity=2000.0, latency=1.0\)",
        ),
        (lambda: QuorumSystem(), "a quorum system needs reads, writes or both"),
        (
            lambda: MAJORITY.strategy(0.5, load_limit=0.1, optimize="load"),
            "load_limit cannot be set when optimize is 'load'; omit one of them",
        ),
        (
            lambda: MAJORITY.strategy(0.5, "latency", load_limit=1e-5),
            r"the load is limited to 1e-05, but the best strategy has a load of 0.00028125",
        ),
        (
            lambda: MAJORITY.strategy(0.5, latency_limit=2),
            "the mean latency is limited to 2 s, but the best strategy has a mean latency of 3 s",
        ),
        (
            lambda: MAJORITY.strategy(0.5, network_limit=2),
            "the network load is limited to 2, but the best strategy has a network load of 3",
        ),
        (
            lambda: MAJORITY.strategy(0.5, "network", load_limit=3e-4, latency_limit=3.1),
            r"the load is limited to 0.0003 and the mean latency is limited to 3.1 s, but no strategy meets",
        ),
        (
            lambda: MAJORITY.load({0.1: 0.5, 0.9: 0.6}),
            r"the probabilities of the read fractions must sum to 1 \(got 1.1\)",
        ),
        (lambda: MAJORITY.load({}), "empty"),
        (lambda: MAJORITY.load(1.5), r"a read fraction must be between 0 and 1 \(got 1.5\)"),
        (lambda: MAJORITY.load(math.nan), r"a read fraction must be a finite number \(got nan\)"),
        (lambda: MAJORITY.load(0.5, f=3), r"f must be at most 2, the read resilience of the system \(got 3\)"),
        (
            lambda: MAJORITY.load(0.5, f=-1),
            r"f \(the number of failures to tolerate\) must be an integer of at least 0 \(got -1\)",
        ),
        (lambda: MAJORITY.load(0.5, optimize="speed"), r"optimize must .*got 'speed'"),
        (lambda: MAJORITY.load(0.5, "best"), r"strategy must be 'optimal', 'uniform' or a Strategy \(got 'best'\)"),
        (
            lambda: MAJORITY.load(0.5, MAJORITY.uniform_strategy(), f=1),
            "f cannot be combined with an explicit Strategy",
        ),
        (lambda: MAJORITY.strategy(0.5, percentile=0.99), r"such as \(0.99, 0.020\)"),
        (
            lambda: MAJORITY.strategy(0.5, "percentile"),
            r"optimize='percentile' needs a percentile, such as percentile=0.99",
        ),
        (lambda: MAJORITY.capacity(0.5, mean="median"), r"mean must .*got 'median'"),
        (lambda: MAJORITY.is_read_quorum(["a", "x"]), "unknown node 'x'"),
        (lambda: QuorumSystem(reads=majority(named("abc"))).latency(0.5), "node 'a' has no latency"),
        (
            lambda: QuorumSystem(reads=majority(named(f"n{i}" for i in range(31)))).uniform_strategy(),
            r"300540195 minimal quorums are too many to list \(the limit is 200000\)",
        ),
        (lambda: Node("a", read_capacity=0), r"read_capacity of node 'a' must be a positive number \(got 0\)"),
        (lambda: Node("a", latency=-1), r"latency of node 'a' must .*got -1"),
        (lambda: Node("a", cost=math.inf), r"cost of node 'a' must .*got inf"),
        (lambda: choose(4, named("abc")), r"k \(the number of parts needed\) must be an integer from 1 to 3 \(got 4\)"),
        (lambda: choose(1, []), "choose needs at least one node"),
        (
            lambda: choose(True, named("abc")),
            r"k \(the number of parts needed\) must be an integer from 1 to 3 \(got True\)",
        ),
        (lambda: weighted({A: 0, B: 0}), "all votes are zero"),
        (lambda: weighted({A: 1, B: 1}, 3), r"threshold \(out of 2 votes\) must be an integer from 1 to 2 \(got 3\)"),
        (lambda: weighted({A: -1, B: 1}), r"the number of votes of a must be an integer of at least 0 \(got -1\)"),
        (lambda: parse("a - b"), "cannot parse the quorum expression 'a - b' at 'a - b'"),
        (
            lambda: parse("a +"),
            r"cannot parse the quorum expression 'a \+'; a valid example is 'a \* b \+ choose\(2, c, d, e\)'",
        ),
        (lambda: parse("alpha * c", named(["alfa", "c"])), "did you mean 'alfa'"),
        (lambda: grid(10, rows=3), r"rows must divide the number of nodes, 10 \(got 3\)"),
        (lambda: tree(6), "6 nodes cannot form a tree in which each node has either 2 children or none"),
        (lambda: paths(41), r"paths needs 5, 13 or 25 nodes, the edges of a grid of order 1, 2 or 3 \(got 41\)"),
        (lambda: aurora_quorums(list("abc")), r"aurora_quorums needs six nodes, two in each of three zones \(got 3\)"),
        (
            lambda: primary_backup_quorums(3, acknowledged=3),
            r"acknowledged \(the number of backups that a write waits for\) must be an integer from 0 to 2 \(got 3\)",
        ),
        (lambda: grid(["a", "a"], rows=1), "node 'a' appears more than once"),
        (
            lambda: MAJORITY.unavailability(1.5),
            r"the probability that a node is down must be between 0 and 1 \(got 1.5\)",
        ),
        (lambda: MAJORITY.unavailability([0.1] * 4), r"p must have one probability for each of the 5 nodes \(got 4\)"),
        (lambda: MAJORITY.unavailability({"a": 0.1}), "no probability for 'b': set one for each"),
        (lambda: MAJORITY.unavailability({"zone": 0.1}), "'zone'"),
        (
            lambda: MAJORITY.unavailability(
                {"node": 0.1, "zome": 0.1}, Topology(list("abcde"), places={"zone": list("xyzxy")})
            ),
            "did you mean 'zone'",
        ),
        (lambda: search(11, 0.5), "a search supports at most 10 nodes"),
        (lambda: search(60, 0.5, "latency"), "a search supports at most 10 nodes"),
        (lambda: pareto(60, 0.5, p=0.1), "a search supports at most 10 nodes"),
        (
            lambda: search(3, 0.5, resilience=3, progress=False),
            "none of the 5 systems meets the limits: their resilience or availability is too low",
        ),
        (
            lambda: search([A, B, C], 0.5, "network", load_limit=1e-9, progress=False),
            "none of the 9 systems meets the limits: the load is limited to 1e-09, but the best strategy has",
        ),
        (
            lambda: search(3, 0.5, unavailability_limit=0.1),
            "unavailability_limit needs p, the probability that a node is down",
        ),
        (lambda: pareto(3, 0.5, ["load", "speed"]), "unknown objective 'speed'"),
        (
            lambda: pareto(3, 0.5, ["load", "unavailability"]),
            "the unavailability objective needs p, the probability that a node is down",
        ),
        (
            lambda: pareto(3, 0.5, ["load"]),
            r"objectives must list at least two different objectives, without duplicates \(got \['load'\]\)",
        ),
    ],
)
def test_bad_input_is_refused_with_advice(attempt, message):
    with pytest.raises(ValueError, match=message):
        attempt()


@pytest.mark.parametrize(
    "attempt",
    [
        lambda: A * "b",
        lambda: majority(A),
        lambda: Node("a", latency="fast"),
        lambda: QuorumSystem(reads="a"),
        lambda: MAJORITY.is_read_quorum("a"),
        lambda: grid("abc", rows=1),
        lambda: hierarchical([["a"], 3]),
        lambda: MAJORITY.load("half"),
        lambda: MAJORITY.strategy(0.5, "latency", load_limit="low"),
        lambda: MAJORITY.unavailability("often"),
    ],
)
def test_wrong_types_are_refused(attempt):
    with pytest.raises(TypeError, match=r"give|must be|needs a list"):
        attempt()


@pytest.mark.weekly
def test_too_complex_expressions_are_refused():
    rng = random.Random(0)
    nodes = named(f"n{i}" for i in range(60))
    parts = [choose(5, rng.sample(nodes, 12)) for _ in range(200)]
    with pytest.raises(
        TooLarge,
        match=r"the expression over 60 nodes is too complex \(its decision diagram takes more than a million steps\)",
    ):
        QuorumSystem(reads=majority(parts)).load(0.5)
    many = named(f"n{i}" for i in range(1001))
    with pytest.raises(TooLarge, match=r"an expression with repeated nodes can have at most 500 nodes \(got 1001\)"):
        QuorumSystem(reads=many[0] * choose(2, many) + many[1]).load(0.5)


# --- how it looks -----------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_result_titles_tables_and_plots():
    strategy = WALL.strategy(MIX)
    found = search([A, B, C, D], 0.5, ranked=3, progress=False)
    front = pareto([A, B, C, D], 0.5, ["load", "latency", "resilience"], progress=False)
    lost = WALL.unavailability(0.01)
    for answer in (WALL, strategy, found, front, lost, thresholds([A, B, C], 0.01)):
        assert len(answer.to_frame())
        assert answer.title in str(answer)
        assert "<table" in answer._repr_html_()
        answer.plot()
    front.plot(x="latency", y="load")
    summary = strategy.summary(MIX)
    assert summary.capacity_mean[0] == printed(4200.22, 2)
    assert summary.capacity_of_mean_load[0] < summary.capacity_mean[0]
    assert found.to_frame().resilience.tolist() == [f.system.resilience for f in found.ranking]
    assert len(found.ranking) == 3


@pytest.mark.parametrize("form", [dict, pd.Series, lambda up: pd.Series(up, dtype="boolean")])
@pytest.mark.parametrize(
    ("up", "expected"),
    [
        ({"a": False, "b": False, "c": False}, False),
        ({"c": np.False_, "b": np.True_}, False),
        ({"c": True, "a": True, "b": False}, True),
        ({"a": True, "b": True}, True),
    ],
)
def test_booleans_by_name_say_which_nodes_are_up(form, up, expected):
    system = QuorumSystem(reads=majority([A, B, C]))
    assert system.is_read_quorum(form(up)) is expected
    assert system.is_write_quorum(form(up)) is expected
    assert system.reads.is_quorum(form(up)) is expected


def test_a_side_need_not_use_every_node_that_is_up():
    system = QuorumSystem(reads=A * B, writes=A + B * C)
    assert [system.is_read_quorum(nodes) for nodes in ([A, B, C], [A, C])] == [True, False]


def test_a_frame_is_no_set_of_nodes():
    system = QuorumSystem(reads=A * B + C)
    up = pd.DataFrame({"c": [False, True, False], A: [True, False, False]})
    with pytest.raises(TypeError, match="must be a list of nodes"):
        system.is_read_quorum(up)


def test_responses_by_node_and_a_column_of_names_list_the_nodes_that_are_up():
    system = QuorumSystem(reads=A * B + C)
    assert system.is_read_quorum({"a": 0, "b": None}) is True
    assert system.is_read_quorum(pd.Series(["a", "b"], index=["x", "y"])) is True


@pytest.mark.parametrize("axes", [{"y": "load"}, {"x": "resilience"}, {"x": "resilience", "y": "load"}])
def test_either_axis_of_a_front_can_be_chosen_alone(axes):
    ax = pareto(3, 0.5, ["load", "resilience"]).plot(**axes)
    assert (ax.get_xlabel(), ax.get_ylabel()) == ("node failures tolerated", "capacity (requests/s)")
