"""Where replicas go: within their zone, and not at all if only their leader changes."""

import numpy as np
import pytest

from scalemodel.placement import (
    HashRing,
    PartitionTable,
    TabletPlacement,
    Tablets,
    Topology,
    compare,
    moved_ranges,
    movement,
)
from scalemodel.placement.rebalancing import moved_copies
from scalemodel.placement.schemes import leaders

TABLETS = Tablets(range(96), reads=[1.0] * 96, bytes=[1.0] * 96, order="key").even(24)


def matrix_by_position(before, after):
    """Pair the replicas that leave and join in the order of their lists."""
    cuts = np.union1d(before._boundaries(), after._boundaries())
    shares = np.diff(cuts, prepend=cuts[-1]) / 2.0**64 / 3
    lists = (np.array(p.nodes)[p.replicas(cuts, 3, "zone", hashed=True)].tolist() for p in (before, after))
    matrix = np.zeros((len(before.nodes), len(after.nodes)))
    for share, old, new in zip(shares, *lists, strict=True):
        joining = (node for node in new if node not in old)
        for node in old:
            matrix[before.nodes.index(node), after.nodes.index(node if node in new else next(joining))] += share
    return matrix


@pytest.mark.parametrize("zones", [3, 4])
def test_spread_replicas_move_within_their_zone_where_they_can(zones):
    before, after = (HashRing(Topology.grid(count * zones, zones=zones), vnodes=8) for count in (2, 4))
    change = movement(before, after, 3, spread="zone")
    by_position = matrix_by_position(before, after)
    is_across = np.not_equal.outer(before.topology.places["zone"], after.topology.places["zone"])
    assert change.matrix[is_across].sum() < (1e-12 if zones == 3 else 0.8 * by_position[is_across].sum())
    for axis in (0, 1):
        assert change.matrix.sum(axis) == pytest.approx(by_position.sum(axis))
    assert 1 - change.moved == pytest.approx(by_position[np.equal.outer(before.nodes, after.nodes)].sum())


def test_a_change_of_one_node_has_only_one_pairing():
    before = HashRing(Topology.grid(8, zones=4), vnodes=8)
    for after in (before.add("new", zone="a"), before.remove(before.nodes[0])):
        assert movement(before, after, 3, spread="zone").matrix == pytest.approx(matrix_by_position(before, after))


def test_a_table_transfers_within_zones():
    before, after = (PartitionTable(Topology.grid(n, zones=3), 64, replicas=3, spread="zone") for n in (6, 12))
    rows, endpoints = moved_copies(before, after, before.table, after.table, "zone")
    assert len(rows) > 64
    assert [name[0] for name in endpoints["source"]] == [name[0] for name in endpoints["destination"]]


def test_compare_measures_a_table_with_its_replicas():
    (row,) = compare(["table"], nodes=Topology.grid(12, zones=3), replicas=3, spread="zone").rows
    assert (row["moved"], row["needless"]) == pytest.approx((1 / 15, 0), abs=1e-3)
    (plain,) = compare(["table"], nodes=Topology.grid(12, zones=3)).rows
    assert row["monotone"] == plain["monotone"]


@pytest.mark.parametrize("replicas", [1, 3])
def test_the_migration_plan_of_tablets_has_their_copies(replicas):
    before = TabletPlacement(6, TABLETS, replicas, by="bytes")
    for after in (before.add("new"), before.remove("n2"), before.add("x").add("y").rebalanced()):
        ranges = moved_ranges(before, after)
        copies = before.moves(after)
        pair = ["source", "destination"]
        shares = copies.groupby(pair)["keys"].sum() / 96
        assert ranges.groupby(pair)["share"].sum().to_dict() == pytest.approx(shares.to_dict())
        assert ranges["first"].is_monotonic_increasing
        assert movement(before, after).needless == 0


def test_another_leader_moves_nothing():
    before = TabletPlacement(3, TABLETS, table=[[0, 1, 2]] * 24)
    assert before.rebalanced() != before
    assert moved_ranges(before, before.rebalanced()).empty
    assert moved_ranges(before, before).dtypes.equals(moved_ranges(before, before.add("new")).dtypes)
    assert movement(before, before.rebalanced()).moved == movement(before, before.rebalanced(), 2).moved == 0


def leaders_by_scanning(table, loads, order, capacities):
    table = table.copy()
    leads = np.bincount(table[:, 0], loads, len(capacities))
    rounding = 1e-14 * sum(leads)
    while True:
        widest_gap, swap = 0.0, None
        for tablet in order:
            leader, *followers = table[tablet]
            for column, follower in enumerate(followers, 1):
                gap = (leads[leader] - rounding) / capacities[leader] - leads[follower] / capacities[follower]
                if gap > widest_gap and rounding < loads[tablet] < gap * capacities[follower]:
                    widest_gap, swap = gap, (tablet, column)
        if swap is None:
            return table
        tablet, column = swap
        leads[table[tablet, [0, column]]] += -loads[tablet], loads[tablet]
        table[tablet, [0, column]] = table[tablet, [column, 0]]


@pytest.mark.parametrize("seed", range(12))
def test_the_leaders_are_those_of_a_scan_of_all_tablets(seed, monkeypatch):
    monkeypatch.setattr(leaders, "SWAPS_PER_CALL", 7)
    generator = np.random.default_rng(seed)
    nodes = generator.integers(4, 9)
    table = np.sort([generator.permutation(nodes)[: 2 + seed % 3] for _ in range(70)], axis=1).astype(np.int32)
    loads = [np.ones(70), generator.integers(0, 4, 70) / 10, generator.pareto(1.5, 70)][seed // 4]
    capacities = generator.integers(1, 2 + seed % 2 * 2, nodes).astype(float)
    order = np.argsort(-loads, kind="stable")[generator.random(70) < 0.9]
    expected = leaders_by_scanning(table, loads, order, capacities)
    assert not np.array_equal(expected, table)
    assert np.array_equal(leaders.with_even_leaders(table, loads, order, capacities), expected)
