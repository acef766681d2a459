"""Between options of nearly the same cost, today's machine stays."""

import random
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest

from scalemodel import Plan
from scalemodel._planner.moves import ARCHITECTURE, MACHINE_FAMILY, MACHINE_SIZE, NODES, VOLUME
from scalemodel._planner.rule import best_of, tie_with_fewer_nodes


def change(cost, nodes, *moves):
    return SimpleNamespace(hardware_cost=cost, nodes=nodes, moves=moves, generations=0)


def growing(system="cassandra", nodes=24, growth="100%"):
    hardware = {"nodes": nodes, "machine": "m6i.2xlarge"}
    return Plan.of(
        system=system,
        workload={"rate": 500 * nodes, "peak": 2, "read_fraction": 0.8, "growth": growth, "as_of": "2027-01-01"},
        cluster=hardware | {"zones": 3},
        observed=hardware | {"rate": 1000 * nodes, "cpu": "46%"},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )


@pytest.mark.parametrize("move", [MACHINE_SIZE, MACHINE_FAMILY])
def test_another_machine_must_save_more_than_a_tie(move):
    other = change(200, 6, move)
    assert [best_of([other, change(cost, 12, NODES, VOLUME)]).nodes for cost in (219, 221)] == [12, 6]


def test_another_family_has_no_advantage_over_another_size():
    assert best_of([change(200, 9, MACHINE_FAMILY), change(200, 6, MACHINE_SIZE)]).nodes == 6


@pytest.mark.parametrize(("cost", "nodes", "is_listed"), [(219, 6, True), (221, 6, False), (200, 12, False)])
def test_the_loser_of_a_tie_is_listed_if_it_spares_nodes(cost, nodes, is_listed):
    best = change(200, 12, NODES)
    assert bool(tie_with_fewer_nodes([best, change(cost, nodes, MACHINE_SIZE)], best)) == is_listed


def test_a_cluster_that_doubles_pays_for_its_nodes_as_they_arrive():
    """A load that doubles has a mean of 1 / ln 2 = 1.44 times today's. Double machines would cost nearly twice."""
    plan = growing()
    evaluation = plan.evaluate()
    assert [option.label for option in evaluation.options[:2]] == ["45 nodes", "m6i.4xlarge"]
    assert plan.forecast().cost / evaluation.cost == pytest.approx(1.44, abs=0.05)


def test_a_larger_machine_wins_where_nodes_do_not_help():
    assert growing("postgresql", 3).evaluate().recommended.change == {"cluster.machine": "m6i.4xlarge"}


@pytest.mark.weekly
def test_sized_cases_keep_their_machine():
    options = growing().compare(growth=["5%", "30%"], sized=True).options
    assert [(option.plan.design.nodes, option.plan.design.machine) for option in options] == [
        (24, "m6i.2xlarge"),
        (30, "m6i.2xlarge"),
    ]


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(("system", "nodes", "growth"), [("cassandra", 6, "150%"), ("cockroachdb", 12, "100%")])
def test_no_listed_resize_is_clearly_cheaper_and_lasts_as_long(system, nodes, growth):
    best, *others = growing(system, nodes, growth).evaluate().options
    assert best.change.keys() == {"cluster.nodes"}
    rivals = [option for option in others if option.disruption == "resize" and option.months >= best.months]
    assert all(best.cost <= 1.1 * rival.cost for rival in rivals)


def drawn_plan(seed):
    """Return a cluster that outgrows its nodes. Odd seeds have a history, and a volume makes fewer nodes cheaper."""
    choose = random.Random(seed).choice
    nodes = choose([6, 12, 24])
    growth = choose([0.7, 1.0, 1.5])
    days = pd.date_range(end="2026-12-31", periods=365)
    noise = np.random.default_rng(seed).lognormal(0, 0.05, len(days))
    history = pd.Series(1000 * nodes * noise * (1 + growth) ** np.linspace(-1, 0, len(days)), days, name="qps")
    hardware = {"nodes": nodes, "machine": choose(["m6i.xlarge", "r6i.2xlarge"])}
    return Plan.of(
        system=choose(["cassandra", "cockroachdb", "mongodb"]),
        workload={"history": history} if seed % 2 else {"rate": 1000 * nodes, "growth": growth},
        cluster=hardware | {"zones": 3, "disk": choose(["50 GB", "200 GB", "800 GB"])},
        observed=hardware | {"rate": 1000 * nodes, "cpu": choose([0.46, 0.6])},
        targets={"utilisation": "70%", "tolerate": "zone"},
    )


@pytest.mark.slow
@pytest.mark.weekly(unless=["8"])
@pytest.mark.parametrize("seed", range(12))
def test_no_option_of_the_same_level_beats_the_recommended_one(seed):
    """Unequal zones are exempt: they are listed because they are cheaper, and never recommended."""
    best, *others = drawn_plan(seed).evaluate().options
    assert best.disruption == "resize"
    rivals = [option for option in others if option.disruption == "resize" and option.nodes % 3 == 0]
    assert [rival.label for rival in rivals if rival.months >= best.months and rival.cost < 0.9 * best.cost] == []


def test_another_architecture_is_not_listed_for_a_tie():
    best = change(200, 12, NODES)
    assert tie_with_fewer_nodes([best, change(200, 6, ARCHITECTURE)], best) is None


@pytest.mark.weekly
def test_no_option_beats_an_order_for_two_histories():
    """The order serves load and data together, so it is larger than the size at which its machine was chosen."""
    days = pd.date_range("2026-01-01", periods=365)
    rates = np.linspace(21_000, 42_000, 365) * np.random.default_rng(0).lognormal(0, 0.05, 365)
    hardware = {"nodes": 12, "machine": "m6i.2xlarge"}
    plan = Plan.of(
        system="cockroachdb",
        workload={
            "history": pd.Series(rates, days, name="qps"),
            "data_history": pd.Series(np.linspace(2_100, 5_400, 365), days, name="used (GB)"),
            "read_fraction": 0.85,
            "object_bytes": 600,
        },
        cluster=hardware | {"zones": 3, "disk": "800 GB"},
        observed=hardware | {"rate": 40_000, "cpu": "53.3%"},
        targets={"utilisation": "70%", "tolerate": "zone", "lead_time": "3 weeks"},
    )
    best, *others = plan.evaluate().options
    assert min(option.cost for option in others if option.disruption == "resize") >= 0.9 * best.cost
