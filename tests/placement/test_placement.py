"""What all placement schemes share; a new scheme is one row in `schemes.py`."""

import json
import pickle
import re

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import placement as reference
from schemes import PROGRAMS, SCHEMES

import scalemodel.placement
from scalemodel.placement import CassandraRing, HashRing, Topology, balance, movement, restore
from scalemodel.placement.placement import SAMPLE_SIZE
from scalemodel.streams import random_keys

USERS = [f"user:{i}" for i in range(300)]
HASHES = random_keys(2**16, seed=9)

SLOW_VARIANTS = {"maglev of siphash", "rendezvous of murmur3", "cassandra, chosen tokens"}
"""Variants of other rows whose own kernels take seconds to compile."""


def those(promise):
    cases = [
        pytest.param(row, id=name, marks=[pytest.mark.slow] if name in SLOW_VARIANTS else [])
        for name, row in SCHEMES.items()
        if promise(row)
    ]
    return pytest.mark.parametrize("scheme", cases)


each_scheme = those(lambda row: True)
weighted_schemes = those(lambda row: row.weighted)
quick = settings(max_examples=15, deadline=None)

names = st.text(min_size=1, max_size=8)
hashed_keys = st.lists(st.integers(0, 2**64 - 1), min_size=1, max_size=20)


@st.composite
def clusters(draw, weighted=False, least=1, lightest=0.01):
    """Nodes of any names and weights in up to four zones, each of which is used."""
    nodes = draw(st.lists(names, min_size=least, max_size=8, unique=True))
    weights = draw(st.lists(st.floats(lightest, 5), min_size=len(nodes), max_size=len(nodes))) if weighted else None
    zones = draw(st.lists(st.sampled_from("abcd"), min_size=len(nodes), max_size=len(nodes)))
    return Topology(nodes, weights, places={"zone": zones})


def twin_lists(scheme, placement, keys, n, spread=None, hashed=False):
    domains = list(placement.topology.domains(spread or "node"))
    hashes = scheme.hashes(placement, keys, hashed)
    if scheme.lists is not None:
        return scheme.lists(placement, hashes, domains, n)
    walk = scheme.twin(placement)
    return [reference.first_of_each(walk(key), domains, n) for key in hashes]


def named(placement, positions):
    return np.array(placement.nodes, dtype=object)[positions]


def test_every_public_scheme_has_a_row():
    classes = {kind for name, kind in scalemodel.placement.SCHEMES.items() if name not in PROGRAMS}
    assert {type(row.make(2)) for row in SCHEMES.values()} == classes


# --- the twin ---------------------------------------------------------------------------------------------------------


@each_scheme
@pytest.mark.parametrize(
    "seed", [0, pytest.param(7, marks=pytest.mark.weekly), pytest.param(2**64 - 1, marks=pytest.mark.slow)]
)
@pytest.mark.parametrize("nodes", [1, 2, 11, Topology.grid(9, zones=3)], ids=str)
def test_keys_go_where_the_twin_puts_them(scheme, nodes, seed):
    placement = scheme.make(nodes, seed=min(seed, scheme.largest_seed))
    n = min(len(placement.nodes), 4)
    expected = twin_lists(scheme, placement, USERS, n)
    assert placement.replicas(USERS, n).tolist() == expected
    assert placement.lookup(USERS).tolist() == [nodes[0] for nodes in expected]


@pytest.mark.slow
@each_scheme
@quick
@given(st.data())
@pytest.mark.filterwarnings("ignore:a node of weight")
def test_replicas_of_any_cluster_are_the_twins(scheme, data):
    topology = data.draw(clusters(weighted=scheme.weighted, lightest=scheme.lightest))
    spread = data.draw(st.sampled_from([None, "zone"]))
    n = data.draw(st.integers(1, topology.count(spread or "node")))
    hashes = np.array(data.draw(hashed_keys), dtype=np.uint64)
    placement = scheme.make(topology)
    assert placement.replicas(hashes, n, spread, hashed=True).tolist() == twin_lists(
        scheme, placement, hashes, n, spread, hashed=True
    )


# --- look-ups ---------------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=3)
@each_scheme
def test_one_node_has_all_keys(scheme):
    placement = scheme.make(["only"])
    assert not placement.lookup(HASHES).any()
    assert placement.ownership().tolist() == [1.0]


@pytest.mark.slow(after=3)
@each_scheme
def test_results_are_int32_positions_in_nodes(scheme):
    placement = scheme.make(10)
    found = placement.lookup(HASHES)
    lists = placement.replicas(HASHES[:100], 3)
    assert found.dtype == lists.dtype == np.int32
    assert found.shape == HASHES.shape
    assert lists.shape == (100, 3)
    assert set(found.tolist()) == set(range(10))


@pytest.mark.slow(after=2)
@each_scheme
def test_a_key_is_looked_up_alike_in_every_batch_and_every_form(scheme):
    placement = scheme.make(10, seed=3)
    expected = placement.lookup(USERS)
    assert np.array_equal(placement.lookup([key.encode() for key in USERS]), expected)
    assert np.array_equal(placement.lookup(np.array(USERS)), expected)
    assert np.array_equal(placement.lookup(pd.Series(USERS)), expected)
    assert np.array_equal(np.concatenate([placement.lookup([key]) for key in USERS]), expected)
    assert np.array_equal(placement.lookup(range(50)), placement.lookup(np.arange(50)))


@each_scheme
def test_a_single_key_goes_where_it_goes_in_a_list(scheme):
    placement = scheme.make(10, seed=3)
    for key in [*USERS[:20], "", "größe", "x" * 200, b"\xff\0", np.str_("a"), 7, -1, 2**64 - 1, np.int32(-5)]:
        (index,) = placement.lookup([key])
        assert (placement.lookup(key), placement.get_node(key)) == (index, placement.nodes[index])


@pytest.mark.slow(after=24)
@those(lambda row: row.one_hash)
@pytest.mark.parametrize("keys", [USERS, range(50)], ids=["text", "numbers"])
def test_hashed_and_raw_keys_give_the_same_nodes(scheme, keys):
    placement = scheme.make(10, seed=3)
    assert np.array_equal(placement.lookup(placement._hashes(keys, False), hashed=True), placement.lookup(keys))


@each_scheme
def test_no_keys_give_no_nodes(scheme):
    placement = scheme.make(3)
    assert placement.lookup([]).shape == (0,)
    assert placement.lookup(np.empty(0, np.uint64), hashed=True).shape == (0,)
    assert placement.replicas([], 2).shape == (0, 2)


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@each_scheme
def test_hashed_keys_may_be_strided_or_read_only(scheme):
    placement = scheme.make(10)
    every_other = HASHES[:1000:2]
    locked = every_other.copy()
    locked.flags.writeable = False
    expected = placement.lookup(every_other.copy(), hashed=True)
    assert np.array_equal(placement.lookup(every_other, hashed=True), expected)
    assert np.array_equal(placement.lookup(locked, hashed=True), expected)


@pytest.mark.slow(after=24)
@each_scheme
@pytest.mark.parametrize(
    "keys", [np.arange(3), np.arange(3.0), [1, 2], HASHES.reshape(2, -1), HASHES.view(np.int64), "user:1"]
)
def test_hashed_keys_are_uint64_of_one_dimension(scheme, keys):
    for ask in (scheme.make(3).lookup, lambda keys, hashed: scheme.make(3).replicas(keys, 2, hashed=hashed)):
        with pytest.raises(TypeError, match="with hashed=True, keys must be a one-dimensional uint64 array"):
            ask(keys, hashed=True)


@pytest.mark.slow(after=29)
@each_scheme
@pytest.mark.parametrize("keys", [1.5, True, [1, "a"], [1.5], None])
def test_keys_are_checked_as_everywhere(scheme, keys):
    with pytest.raises(TypeError, match="keys"):
        scheme.make(3).lookup(keys)


# --- replicas ---------------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=8)
@each_scheme
def test_replicas_are_distinct_and_begin_with_the_owner(scheme):
    placement = scheme.make(7)
    lists = placement.replicas(HASHES[:2000], 7)
    assert (np.sort(lists, axis=1) == np.arange(7)).all()
    assert np.array_equal(lists[:, 0], placement.lookup(HASHES[:2000]))


@pytest.mark.slow(after=7)
@each_scheme
@pytest.mark.parametrize("spread", [None, "zone"])
def test_fewer_replicas_are_the_first_of_more(scheme, spread):
    placement = scheme.make(Topology.grid(8, zones=4))
    most = placement.replicas(HASHES[:2000], 4, spread)
    for n in (1, 2, 3):
        assert np.array_equal(placement.replicas(HASHES[:2000], n, spread), most[:, :n])


@pytest.mark.slow(after=6)
@each_scheme
def test_spread_replicas_share_no_domain(scheme):
    topology = Topology([f"n{i}" for i in range(9)], places={"zone": "aaaaaabbc", "power": "xyxyxyxyx"})
    placement = scheme.make(topology)
    for level in ("zone", "power"):
        count = topology.count(level)
        lists = placement.replicas(HASHES[:2000], count, level)
        assert (np.sort(topology.domains(level)[lists], axis=1) == np.arange(count)).all()
        assert np.array_equal(lists[:, 0], placement.lookup(HASHES[:2000]))


# --- changes ----------------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=3)
@each_scheme
def test_a_change_makes_a_new_placement(scheme):
    placement = scheme.make(5, seed=2)
    before = placement.lookup(HASHES)
    grown = placement.add("new")
    assert grown.nodes == ("n0", "n1", "n2", "n3", "n4", "new")
    assert type(grown) is type(placement)
    assert (grown.seed, grown.description) == (2, placement.description.replace("5 nodes", "6 nodes"))
    leaver = scheme.leaver(placement)
    assert placement.remove(leaver).nodes == tuple(node for node in placement.nodes if node != leaver)
    assert placement.nodes == ("n0", "n1", "n2", "n3", "n4")
    assert np.array_equal(placement.lookup(HASHES), before)
    with pytest.raises(AttributeError):
        placement.seed = 1


@pytest.mark.slow(after=10)
@pytest.mark.weekly(after=16)
@those(lambda row: row.restores)
def test_adding_and_removing_a_node_restores_the_placement(scheme):
    placement = scheme.make(Topology.grid(6, zones=3))
    again = placement.add("new", zone="b").remove("new")
    assert again == placement
    assert hash(again) == hash(placement)
    assert np.array_equal(again.replicas(HASHES[:1000], 3, "zone"), placement.replicas(HASHES[:1000], 3, "zone"))
    assert movement(placement, again).moved == pytest.approx(0, abs=1e-12)


@each_scheme
def test_equal_placements_are_those_that_place_alike(scheme):
    placement = scheme.make(["a", "b", "c"])
    assert placement == scheme.make(Topology(["a", "b", "c"]))
    assert placement != scheme.make(["a", "c", "b"])
    assert placement != scheme.make(["a", "b", "c"], seed=1)
    assert placement != placement.add("d")
    assert len({placement, scheme.make(["a", "b", "c"]), placement.with_seed(1)}) == 2


@pytest.mark.slow(after=11)
@each_scheme
def test_a_placement_survives_pickling_and_saving(scheme):
    placement = scheme.make(Topology.grid(6, zones=3), seed=5)
    placement.lookup(HASHES[:1])  # builds what is cached
    for copy in (pickle.loads(pickle.dumps(placement)), restore(json.loads(json.dumps(placement.state())))):
        assert copy == placement
        assert np.array_equal(copy.replicas(USERS, 3, "zone"), placement.replicas(USERS, 3, "zone"))


@pytest.mark.slow
@pytest.mark.weekly(unless=["jump back by xorshift"])
@those(lambda row: row.monotone)
@quick
@given(st.data())
@pytest.mark.filterwarnings("ignore:a node of weight")
def test_keys_move_only_to_a_new_node_and_from_a_lost_one(scheme, data):
    topology = data.draw(clusters(weighted=scheme.weighted, least=2))
    weight = data.draw(st.floats(0.01, 5)) if scheme.weighted else 1.0
    new = data.draw(names.filter(lambda name: name not in topology.nodes))
    small = scheme.make(topology)
    big = small.add(new, weight, zone=data.draw(st.sampled_from("abcde")))
    hashes = HASHES[:5000]
    before, after = small.lookup(hashes, hashed=True), big.lookup(hashes, hashed=True)
    assert set(named(big, after[after != before])) <= {new}

    leaver = data.draw(st.sampled_from(topology.nodes)) if scheme.any_may_leave else topology.nodes[-1]
    smaller = small.remove(leaver)
    stays = before != topology.index(leaver)
    after = smaller.lookup(hashes, hashed=True)
    assert np.array_equal(named(small, before)[stays], named(smaller, after)[stays])


@pytest.mark.slow(after=8)
@those(lambda row: row.steady_lists)
@pytest.mark.parametrize("spread", [None, "zone"])
def test_a_lost_node_leaves_the_other_replicas_in_order(scheme, spread):
    # of zone b one node is left to take over, so that every zone stays
    placement = scheme.make(Topology.grid(8, zones=4))
    smaller = placement.remove("b-1")
    before = named(placement, placement.replicas(HASHES[:3000], 4, spread))
    after = named(smaller, smaller.replicas(HASHES[:3000], 4, spread))
    lost = (before == "b-1").any(axis=1)
    assert lost.any()
    assert np.array_equal(before[~lost], after[~lost])
    others = [[node for node in nodes if node != "b-1"] for nodes in before[lost]]
    if spread is None:
        assert np.array_equal(np.array(others, dtype=object), after[lost][:, :3])
    else:  # b-2 takes over, in its own place in the list
        assert others == [[node for node in nodes if node != "b-2"] for nodes in after[lost]]


@pytest.mark.slow(after=4)
@each_scheme
def test_another_seed_is_another_placement(scheme):
    placement = scheme.make(50)
    same = np.mean(placement.lookup(HASHES) == placement.with_seed(1).lookup(HASHES))
    assert same < 0.1  # by chance 2%; more with one point a node, whose shares are uneven
    assert placement.with_seed(1).nodes == placement.nodes
    assert placement.with_seed(0) == placement


# --- ownership --------------------------------------------------------------------------------------------------------


def is_what_keys_show(placement, replicas, spread):
    with pytest.MonkeyPatch.context() as patch:
        if replicas == len(placement.nodes):  # every key is on every node, so a sample of any size has no error
            patch.setattr("scalemodel.placement.placement.SAMPLE_SIZE", 1000)
        shares = placement.ownership(replicas, spread)
    assert shares.sum() == pytest.approx(1, rel=1e-12)
    lists = placement.replicas(HASHES, replicas, placement._measured_spread(spread), hashed=True)  # Cassandra's racks
    held = np.bincount(lists.ravel(), minlength=len(shares)) / len(HASHES)
    chance = np.minimum(replicas * shares, 1)  # that a key is on the node
    samples = 1 / len(HASHES) + (0 if placement.owns_exactly(replicas, spread) else 1 / SAMPLE_SIZE)
    return (np.abs(held - chance) <= 5 * np.sqrt(chance * (1 - chance) * samples) + 1e-12).all()


HOW_MANY = pytest.mark.parametrize(("replicas", "spread"), [(1, None), (2, None), (3, "zone"), (9, None)])


@pytest.mark.slow(after=24)
@pytest.mark.weekly(after=31)
@each_scheme
@HOW_MANY
def test_ownership_matches_sampled_keys(scheme, replicas, spread):
    assert is_what_keys_show(scheme.make(Topology.grid(9, zones=3)), replicas, spread)


@pytest.mark.slow(after=15)
@pytest.mark.weekly(after=14)
@weighted_schemes
@HOW_MANY
def test_weighted_ownership_matches_sampled_keys(scheme, replicas, spread):
    topology = Topology.grid(9, zones=3).with_weights([1, 2, 3, 4, 1, 2, 3, 4, 5])
    assert is_what_keys_show(scheme.make(topology), replicas, spread)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["ring", "rendezvous"])
@weighted_schemes
def test_weights_are_relative_shares(scheme):
    weights = [1, 2, 3, 4]
    seeds = [scheme.make(Topology(list("abcd"), weights), seed=seed).ownership() for seed in range(200)]
    error = np.std(seeds, axis=0) / np.sqrt(200)
    assert (np.abs(np.mean(seeds, axis=0) - np.array(weights) / 10) <= 4 * error + scheme.grain + 1e-12).all()


@pytest.mark.slow(after=5)
@those(lambda row: row.weighted and row.monotone)
@pytest.mark.parametrize("change", [0.25, 4])
@pytest.mark.filterwarnings("ignore:a node of weight")
def test_another_weight_moves_keys_only_to_or_from_that_node(scheme, change):
    before = scheme.make(Topology(list("abcdef")))
    after = scheme.make(Topology(list("abcdef"), [1, 1, change, 1, 1, 1]))
    old, new = before.lookup(HASHES), after.lookup(HASHES)
    moved = old != new
    assert set((new if change > 1 else old)[moved].tolist()) <= {2}


# --- bad input --------------------------------------------------------------------------------------------------------


@pytest.mark.slow(after=41)
@each_scheme
@pytest.mark.parametrize(
    ("nodes", "message"),
    [
        (0, r"number of nodes must be an integer from 1 to 1000000 \(got 0\)"),
        (-3, r"number of nodes must be an integer from 1 to 1000000 \(got -3\)"),
        (2.5, r"nodes must be a count, a list of names or a Topology \(got 2.5\)"),
        (None, r"nodes must be a count, a list of names or a Topology \(got None\)"),
        (True, r"nodes must be a count, a list of names or a Topology \(got True\)"),
        ([], "a topology needs at least one node"),
        ("abc", r"nodes must be a list of node names \(got 'abc'\)"),
        (["a", "b", "a"], r"node 'a' appears more than once"),
        (["a", ""], r"node names must be non-empty strings \(got ''\)"),
        (["a", 3], r"node names must be non-empty strings \(got 3\)"),
    ],
)
def test_nodes_are_checked(scheme, nodes, message):
    with pytest.raises((ValueError, TypeError), match=message):
        scheme.make(nodes)


@pytest.mark.slow(after=67)
@each_scheme
@pytest.mark.parametrize("seed", [-1, 2**64, 1.5, "0", True, None])
def test_seeds_are_checked(scheme, seed):
    with pytest.raises(ValueError, match="seed must be an integer from 0 to 18446744073709551615"):
        scheme.make(3, seed=seed)


@pytest.mark.slow(after=23)
@weighted_schemes
@pytest.mark.parametrize("weight", [0, -1, float("nan"), float("inf")])
def test_weights_are_checked(scheme, weight):
    message = re.escape(f"weights must be finite and positive (got {weight:g}): omit a node")
    with pytest.raises(ValueError, match=message):
        scheme.make(["a", "b"], weights=[1, weight])
    with pytest.raises(ValueError, match=message):
        scheme.make(["a", "b"]).add("c", weight=weight)


@pytest.mark.parametrize("kind", [dict, pd.Series])
def test_weights_by_name_are_not_taken_in_their_order(kind):
    ring = HashRing(["a", "b"], weights=kind({"b": 3.0, "a": 1.0}))
    assert ring.topology.weights == (1.0, 3.0)
    with pytest.raises(ValueError, match="the weights name an unknown node 'c'"):
        HashRing(["a", "b"], weights=kind({"b": 3.0, "c": 1.0}))


@weighted_schemes
@pytest.mark.parametrize("weights", [[1], [1, 2, 3], []])
def test_there_is_a_weight_per_node(scheme, weights):
    with pytest.raises(ValueError, match=f"needs one weight .got {len(weights)} weights for 2 nodes"):
        scheme.make(["a", "b"], weights=weights)


@those(lambda row: not row.weighted)
def test_a_scheme_without_weights_refuses_them(scheme):
    with pytest.raises(ValueError, match="different node weights"):
        scheme.make(Topology(["a", "b"], [1, 2]))
    with pytest.raises(ValueError, match="different node weights"):
        scheme.make(["a", "b"]).add("c", weight=2)
    alike = scheme.make(Topology(["a", "b"], [2, 2]))
    assert np.array_equal(alike.lookup(USERS), scheme.make(["a", "b"]).lookup(USERS))


@each_scheme
def test_adding_is_checked(scheme):
    with pytest.raises(ValueError, match="node 'n1' already exists: use another name"):
        scheme.make(3).add("n1")
    with pytest.raises(TypeError, match=r"node names must be non-empty strings \(got ''\)"):
        scheme.make(3).add("")
    with pytest.raises(ValueError, match=r"node 'x' has no zone: pass zone=\.\.\."):
        scheme.make(Topology.grid(zones=3)).add("x")
    with pytest.raises(ValueError, match="no level 'zones'; did you mean 'zone'"):
        scheme.make(Topology.grid(zones=3)).add("x", zone="a", zones="a")


@each_scheme
def test_removing_is_checked(scheme):
    with pytest.raises(ValueError, match="unknown node 'node-22'; did you mean 'node-2'"):
        scheme.make(["node-1", "node-2"]).remove("node-22")
    with pytest.raises(ValueError, match="'a' is the last node, and a topology needs at least one"):
        scheme.make(["a"]).remove("a")


@those(lambda row: not row.any_may_leave)
def test_numbered_buckets_can_remove_only_the_last_node(scheme):
    with pytest.raises(ValueError, match=r"can remove only its last node, 'n2' \(got 'n1'\); use HashRing or"):
        scheme.make(3).remove("n1")
    assert scheme.make(3).remove("n2") == scheme.make(2)


@each_scheme
def test_replicas_are_checked(scheme):
    placement = scheme.make(Topology.grid(4, zones=2))
    for ask in (
        lambda n, spread=None: placement.replicas(["k"], n, spread),
        placement.ownership,
        lambda n, spread=None: balance(placement, replicas=n, spread=spread),
    ):
        for n in (0, -1, 1.5, True, "2", None):
            with pytest.raises(ValueError, match="the number of replicas must be an integer of 1 or more"):
                ask(n)
        with pytest.raises(
            ValueError,
            match="5 replicas need 5 different nodes, but there are only 4; reduce the number of replicas to 4",
        ):
            ask(5)
        if isinstance(placement, CassandraRing):  # it repeats a zone
            ask(3, "zone")
        else:
            with pytest.raises(ValueError, match="3 replicas need 3 different zones, but there are only 2"):
                ask(3, "zone")
        with pytest.raises(
            ValueError, match=r"the topology has no level 'zones' \(its levels: node, zone\); did you mean 'zone'\?"
        ):
            ask(2, "zones")


@pytest.mark.parametrize("scheme", [HashRing, CassandraRing])
def test_weights_that_leave_few_points_warn(scheme):
    with pytest.warns(UserWarning, match=r"weight 0\.01 gets only 1 of .* multiply the weights by 100$"):
        scheme(100, weights=[0.01] * 100)
    with pytest.warns(UserWarning, match=r"weight 0\.001 gets only 1 of"):
        scheme(2, weights=[1, 0.001])
    with pytest.warns(UserWarning, match=r"weight 0\.004 gets only 1 of .* by 250$"):
        scheme(100, 256, weights=[0.6] + [0.004] * 99)
    assert scheme(2, 1).counts.tolist() == [1, 1]
    assert scheme(2, 16, weights=[1, 0.25]).counts.tolist() == [16, 4]
