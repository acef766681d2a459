"""The leaders of tablets stay even when nodes change, and no data moves for that."""

import numpy as np
import pytest

from scalemodel.placement import TabletPlacement, Tablets, Topology, restore

EVEN = Tablets(range(3600), reads=1, order="key").even(360)


def test_new_nodes_get_their_share_of_the_leaders():
    grown = TabletPlacement(3, EVEN, 3).add(["x", "y", "z"])
    assert grown.balance().peak_to_mean == pytest.approx(4 / 3)
    assert grown.rebalanced().balance().peak_to_mean == pytest.approx(1)


def test_the_leaders_of_a_removed_node_are_spread():
    shrunk = TabletPlacement(Topology.grid(12, zones=3), EVEN, 3, spread="zone").remove("a-1")
    assert shrunk.balance().peak_to_mean == pytest.approx(40 / (360 / 11))


def test_leaders_follow_the_weights_of_the_nodes():
    placement = TabletPlacement(3, EVEN, weights=[1, 2, 3], table=[[0, 1, 2]] * 360)
    assert placement.rebalanced().loads()["leads"].tolist() == [60, 120, 180]


@pytest.mark.parametrize(("by", "leads"), [("reads", [120] * 3), ("requests", [120] * 3), ("tablets", [360, 0, 0])])
def test_a_rebalance_elects_leaders_only_if_it_balances_reads(by, leads):
    assert TabletPlacement(3, EVEN, by=by, table=[[0, 1, 2]] * 360).rebalanced().loads()["leads"].tolist() == leads


def test_leaders_stay_if_the_busiest_node_gains_nothing():
    tablets = Tablets(range(5), reads=[100, 1, 1, 1, 1], order="key").even(5)
    placement = TabletPlacement(3, tablets, table=[[0, 1, 2]] + [[1, 2, 0]] * 4)
    assert placement.rebalanced() == placement


@pytest.mark.parametrize("weight", [0.01, 100])
@pytest.mark.parametrize(("reads", "leader_loads"), [([10, 1, 9], [11, 9]), ([10, 5, 5], [10, 10])])
def test_leaders_change_only_for_half_a_mean_tablet(weight, reads, leader_loads):
    tablets = Tablets(range(3), reads=reads, order="key").even(3)
    placement = TabletPlacement(2, tablets, weights=[weight] * 2, table=[[0, 1], [0, 1], [1, 0]])
    assert placement.rebalanced().load().tolist() == leader_loads


@pytest.mark.parametrize(("by", "reads", "leads"), [("reads", 10, [1, 1, 1, 1]), ("requests", 0, [2, 0, 1, 1])])
def test_the_busiest_node_is_judged_by_what_is_balanced(by, reads, leads):
    tablets = Tablets(range(4), reads=[10, 10, reads, reads], writes=[0, 0, 10, 10], order="key").even(4)
    placement = TabletPlacement(4, tablets, by=by, table=[[0, 1], [0, 1], [2, 3], [3, 2]])
    assert placement.rebalanced().loads()["leads"].tolist() == leads


def test_a_stored_placement_keeps_its_uneven_leaders():
    placement = TabletPlacement(3, EVEN, table=[[1, 0, 2]] * 360)
    assert set(restore(placement.state()).lookup(range(3600))) == {1}


def test_copies_stay_in_their_zone_when_leaders_change():
    before = TabletPlacement(Topology.grid(3, zones=3), EVEN, 3, spread="zone")
    after = before.add("a-new", zone="a").add("b-new", zone="b").add("c-new", zone="c").rebalanced()
    moves = before.moves(after)
    assert len(moves) == 3 * 180
    assert moves["source"].str[0].equals(moves["destination"].str[0])


def test_a_copy_crosses_zones_only_if_its_zone_loses_the_tablet():
    topology = Topology(["a1", "a2", "b1", "b2", "c1"], places={"zone": list("aabbc")})
    before, after = (TabletPlacement(topology, EVEN.even(1), spread="zone", table=[row]) for row in ([0, 2], [3, 4]))
    assert before.moves(after)[["source", "destination"]].to_numpy().tolist() == [["a1", "c1"], ["b1", "b2"]]


def copies(moves, end):
    return sorted(zip(moves["first"], moves[end], strict=True))


@pytest.mark.parametrize("by", ["requests", "reads", "writes"])
@pytest.mark.parametrize("seed", range(3))
def test_an_election_moves_no_replica_and_relieves_the_busiest_node(by, seed, monkeypatch):
    reads, writes = np.random.default_rng(seed).exponential([[1], [0.1]], (2, 120))
    before = TabletPlacement(3, Tablets(range(120), reads=reads, writes=writes).even(60), 3, by)

    def changes():
        return [before.add("x"), before.add(["x", "y"]).rebalanced()]

    elected = changes()
    monkeypatch.setattr(TabletPlacement, "_with_even_leaders", lambda self, _: self)
    inherited = changes()
    assert elected != inherited
    for after, plain in zip(elected, inherited, strict=True):
        assert np.array_equal(np.sort(after.table), np.sort(plain.table))
        for end in ("source", "destination"):
            assert copies(before.moves(after), end) == copies(before.moves(plain), end)
    assert elected[0].load("reads").max() <= inherited[0].load("reads").max()
    assert by == "reads" or elected[0].load().max() <= inherited[0].load().max()
