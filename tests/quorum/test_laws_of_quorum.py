"""The five laws, for quorum systems, their strategies and the searches."""

import itertools

import numpy as np
import pandas as pd
import pytest
from given_strategies import given_strategy
from support.laws import (
    UNITS,
    Refused,
    assert_arguments_count,
    assert_displays,
    assert_same,
    assert_units_agree,
    names_without_law,
    round_draws,
    seeds,
)

from scalemodel import quorum
from scalemodel.latency import Constant, Empirical, correlated, kth_of
from scalemodel.quorum import (
    Node,
    QuorumSystem,
    QuorumWays,
    aurora_quorums,
    choose,
    grid,
    hierarchical,
    majority,
    pareto,
    parse,
    paths,
    primary_backup_quorums,
    read_one_write_all,
    search,
    thresholds,
    tree,
    weighted,
)
from scalemodel.topology import Topology

LATENCIES = {
    "number": lambda n, time: time(n + 8),
    "constant": lambda n, time: Constant(time(n)) + time(8),
    "log": lambda n, time: Empirical([time(n), time(n + 1), time(3 * n + 2)]) + time(8),
}
SYSTEMS = {
    "majority": lambda nodes: QuorumSystem(majority(nodes)),
    "choose": lambda nodes: QuorumSystem(writes=choose(2, nodes)),
    "weighted": lambda nodes: QuorumSystem(weighted({node: 1 + (node.name == "a") for node in nodes})),
    "parse": lambda nodes: QuorumSystem(parse("a * b + c * (d + e) + a * f", nodes)),
    "grid": lambda nodes: QuorumSystem(grid(nodes, 2)),
    "hierarchical": lambda nodes: QuorumSystem(hierarchical([nodes[:3], nodes[3:]])),
    "aurora": aurora_quorums,
    "read one": read_one_write_all,
}
# The position of a node is its role in these.
ORDERED_SYSTEMS = {
    "tree": lambda nodes: QuorumSystem(tree(nodes[:5])),
    "paths": lambda nodes: QuorumSystem(paths(nodes[:5])),
    "primary": lambda nodes: primary_backup_quorums(nodes, 2),
}
THREE = [Node("a", 1, 1, 0.001, cost=5), Node("b", 2, 1, 0.002), Node("c", 5, 3, 0.005, cost=2)]
ZONES = Topology(list("abc"), places={"zone": ["x", "x", "y"]})


def drawn_nodes(draw, names="abcdef", kind="number", time=UNITS["1/1000 s"][0]):
    return [Node(name, draw(), draw(), LATENCIES[kind](draw(1, 10), time)) for name in names]


def figures(system):
    down = {node.name: 0.01 * node.read_capacity for node in system.nodes}
    return [
        system.load(0.5),
        system.latency(0.5, optimize="latency"),
        system.resilience,
        system.unavailability(down).both,
    ]


def test_every_public_name_has_a_law():
    """The laws read a result through the call that returns it."""
    results = ["Found", "ParetoFront", "SearchResult", "Strategy", "Thresholds", "Unavailability", "Way"]
    abstract = ["Expression"]
    assert names_without_law(quorum, __file__) == sorted(results + abstract)


@seeds(1, 5)
@pytest.mark.parametrize("kind", LATENCIES)
@pytest.mark.slow(unless=["constant-0"])
@pytest.mark.weekly(unless=["number-0", "constant-0"])
def test_units(kind, seed):
    def call(draw, time, unit):
        nodes = [*drawn_nodes(draw, "ab", kind, time), Node("c", latency=LATENCIES[kind](1, time))]
        system = read_one_write_all(nodes)
        law = system.uniform_strategy().latency_law(0.5)
        return [
            law.cdf([time(count) for count in range(30)]),
            law.mean() / unit,
            system.load(1, percentile=(0.3, time(9))),
            system.load(1, latency_limit=time(11)),
            system.strategy(1, "percentile", percentile=(0.3, time(9))).latency(1, 0.3) / unit,
            search(nodes, 0.5, "percentile", percentile=0.9, time_limit=time(10**6)).best.value / unit,
        ]

    assert_units_agree(call, seed, rel=1e-7, units=tuple(UNITS)[:4])


@seeds(1, 5)
@pytest.mark.parametrize("name", SYSTEMS)
def test_order_of_nodes(name, seed):
    nodes = drawn_nodes(round_draws(seed))
    assert_same(figures(SYSTEMS[name](nodes)), figures(SYSTEMS[name](nodes[::-1])), rel=1e-7)


@seeds(1, 5)
def test_order_and_form_of_searches(seed):
    def results(nodes, down):
        return [
            search(nodes, 0.5, "latency", resilience=1).best.value,
            sorted(pareto(nodes, 0.9, p=down).to_frame().select_dtypes("number").round(8).to_numpy().tolist()),
            thresholds(nodes, down).to_frame(),
            [way.capacity for way in QuorumWays([node.read_capacity for node in nodes], 0.5, 1).all],
        ]

    nodes = drawn_nodes(round_draws(seed), "abc")
    down = {"a": 0.01, "b": 0.02, "c": 0.05}
    assert_same(results(nodes, down), results(nodes[::-1], pd.Series(down)), rel=1e-7)


@seeds(1, 5)
@pytest.mark.parametrize("name", SYSTEMS | ORDERED_SYSTEMS)
def test_two_routes_of_systems(name, seed):
    system = (SYSTEMS | ORDERED_SYSTEMS)[name](drawn_nodes(round_draws(seed), kind="log"))
    states = np.array(list(itertools.product([False, True], repeat=len(system.nodes))))
    blocked = states[[not system.is_read_quorum(itertools.compress(system.nodes, state)) for state in states]]
    assert_same(system.unavailability(0.1).read, np.where(blocked, 0.9, 0.1).prod(axis=1).sum())
    assert system.read_resilience == (~blocked).sum(axis=1).min() - 1
    outcomes = np.array(list(itertools.product(*(node.latency.atoms[0] for node in system.nodes))))
    strategy = system.strategy(1)
    mean = strategy.read_chances @ [outcomes[:, members].max(axis=1).mean() for members in strategy.read_quorums]
    assert_same([strategy.latency(1), strategy.latency_law(1).mean()], [mean, mean])


@seeds(3)
@pytest.mark.parametrize("kind", LATENCIES)
@pytest.mark.parametrize("p", [0.5, 0.9])
def test_two_routes_of_percentiles(kind, p, seed):
    nodes = drawn_nodes(round_draws(seed), "abcd", kind)
    system = QuorumSystem(choose(2, nodes))
    pairs = itertools.combinations("abcd", 2)
    best = min(given_strategy(system, {pair: 1}, {tuple("abc"): 1}).latency(1, p) for pair in pairs)
    assert_same(system.strategy(1, "percentile", percentile=p).latency(1, p), best)
    assert_same(system.strategy(1, percentile=(p, best)).latency(1, p), best)


def test_results_can_be_displayed():
    system = read_one_write_all(THREE)
    searches = [search(THREE, 1, time_limit=pd.Timedelta("1h")), pareto(THREE, 1, p=0), QuorumWays([1, 1, 1], 0, 1)]
    for result in (system, system.strategy(0), system.unavailability(0), thresholds(THREE, 0), *searches):
        assert_displays(result)


def numbers(result):
    return result.to_frame().select_dtypes("number").fillna(0)


LIMITS = {
    "read_fraction": 0.5,
    "optimize": "cost",
    "load_limit": Refused(0.01, "optimize is 'load'"),
    "network_limit": Refused(0.5, "limited to 0.5"),
    "latency_limit": 0.002,
    "cost_limit": 1.5,
    "percentile": (0.9, 0.002),
    "f": 1,
}
# `progress` changes only the display, and `time_limit` only a search that reaches it.
ARGUMENTS = {
    "strategy": (read_one_write_all(THREE).strategy, {"read_fraction": 1}, LIMITS | {"f": Refused(1, "resilience")}),
    "search": (
        search,
        {"nodes": THREE, "read_fraction": 1},
        LIMITS | {"resilience": 1, "unavailability_limit": Refused(0.1, "needs p"), "topology": ZONES, "ranked": 2},
    ),
    # `p` and `percentile` belong to a limit or an objective, so that a loop over these can always pass them.
    "available search": (
        search,
        {"nodes": THREE, "read_fraction": 1, "p": 0.001, "unavailability_limit": 0.01},
        {"p": 0.01, "unavailability_limit": 1e-4},
    ),
    "pareto": (
        pareto,
        {"nodes": THREE, "read_fraction": 0.9, "objectives": ["load", "percentile", "unavailability"], "p": 0.01},
        {"read_fraction": 0.5, "objectives": ["load", "cost"], "percentile": 0.5, "p": 0.1, "resilience": 1},
    ),
    "thresholds": (
        thresholds,
        {"nodes": THREE, "p": {"zone": 0.01}, "topology": ZONES},
        {"p": 0.01, "topology": Refused(None, "the key 'zone'")},
    ),
    "ways": (
        QuorumWays,
        {"capacities": [1, 2, 3], "read_fraction": 0.9, "rate": 1},
        {"capacities": [1, 1, 1], "read_fraction": 0.5, "rate": 2, "sets": 2, "resilience": 0},
    ),
}


@pytest.mark.parametrize("name", ARGUMENTS)
@pytest.mark.slow(after=3)
@pytest.mark.weekly(after=5)
def test_arguments_count(name):
    model, values, others = ARGUMENTS[name]
    assert_arguments_count(lambda **arguments: numbers(model(**arguments)), values, others)


def test_dependent_nodes_warn_where_latency_counts():
    latencies = correlated([Empirical([0.001, 0.002])] * 3, 0.9)
    system = QuorumSystem(majority(Node(name, latency=law) for name, law in zip("abc", latencies, strict=True)))
    assert_same(system.load(1), 2 / 3)
    for call in (lambda: system.latency(1), lambda: system.strategy(1, "latency")):
        with pytest.warns(UserWarning, match="independent nodes"):
            call()


def test_ends():
    for expression in (tree(THREE), hierarchical(THREE), weighted(dict.fromkeys(THREE, 2))):
        assert expression.equivalent(majority(THREE))
    for expression in (grid(THREE, 1), primary_backup_quorums(THREE).writes):
        assert expression.equivalent(read_one_write_all(THREE).writes)
    nodes = drawn_nodes(round_draws(0), "abc", "log")
    to_all = QuorumSystem(majority(nodes)).strategy(1, f=1).latency_law(1)
    second = kth_of(2, [node.latency for node in nodes])
    assert_same(*([law.mean(), law.quantile([0, 0.5, 0.99, 1])] for law in (to_all, second)))
