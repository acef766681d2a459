"""Maglev against Envoy's tables, its slow twin and the figures of the paper; slots that move."""

import json

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from outside_data import unpublished_file
from reference import maglev as reference
from reference import placement as walks

from scalemodel.placement import (
    BoundedLoad,
    HashRing,
    Maglev,
    MultiProbe,
    Topology,
    balance,
    build,
    moved_slots,
    movement,
    neighbours,
)
from scalemodel.placement.schemes._kernels import hashes as byte_hashes
from scalemodel.placement.schemes._kernels import slots as kernels
from scalemodel.placement.schemes._kernels.partition_table import following
from scalemodel.streams import random_keys

ENVOY = "../golden/envoy_ring_maglev.json"
BACKENDS = [f"backend-{i}" for i in range(100)]
PRIMES = [11, 13, 17, 31, 101, 251]


def test_tables_are_envoys():
    cases = json.loads(unpublished_file(ENVOY).read_text(encoding="utf-8"))["maglev"]["cases"]
    assert len(cases) == 5
    for case in cases:
        table = Maglev(case["hosts"], case["M"], case["weights"]).table
        assert table.tolist() == case["table"], case["name"]


def test_tables_are_those_of_the_paper():
    """Table 1 of Eisenbud et al.: the orders of three backends over seven entries, with their offsets and skips."""
    from scalemodel.placement.schemes._kernels.maglev import fill

    offsets, skips = np.array([3, 0, 3], np.uint64), np.array([4, 2, 1], np.uint64)
    assert fill(offsets, skips, np.full(3, 1 / 3), np.uint64(7)).tolist() == [1, 0, 1, 0, 2, 2, 0]
    assert fill(offsets[[0, 2]], skips[[0, 2]], np.full(2, 1 / 2), np.uint64(7)).tolist() == [0, 0, 0, 0, 1, 1, 1]


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.data())
def test_tables_are_the_twins(data):
    names = data.draw(st.lists(st.text(min_size=1, max_size=8), min_size=1, max_size=11, unique=True))
    size = data.draw(st.sampled_from(PRIMES))
    weights = data.draw(st.lists(st.sampled_from([0.01, 0.5, 1, 2, 3, 7.3]), min_size=len(names), max_size=len(names)))
    scheme, seed = data.draw(st.sampled_from(["envoy", "siphash"])), data.draw(st.sampled_from([0, 1, 2**64 - 1]))
    maglev = Maglev(names, size, weights, scheme, seed)
    shares = maglev.topology.shares.tolist()
    assert maglev.table.tolist() == reference.maglev_table(names, size, shares, scheme, seed)


@pytest.mark.parametrize("scheme", ["envoy", "siphash"])
def test_a_weighted_table_is_the_twins(scheme):
    maglev = Maglev(list("abcd"), 101, [1, 3, 4, 8], scheme, 5)
    assert maglev.table.tolist() == reference.maglev_table(list("abcd"), 101, [1 / 16, 3 / 16, 1 / 4, 1 / 2], scheme, 5)


@pytest.mark.parametrize("length", [0, 1, 7, 8, 9, 15, 16, 40])
def test_siphash_is_the_papers(length):
    data = bytes(range(length))
    got = byte_hashes.siphash_bytes(np.frombuffer(data, np.uint8), 0, length, np.uint64(5), np.uint64(2**63))
    assert got == reference.siphash(5, 2**63, data)


def test_siphash_is_that_of_its_appendix():
    """Aumasson and Bernstein, appendix A: key 00 01 ... 0f, message 00 01 ... 0e."""
    key = [int.from_bytes(bytes(range(i, i + 8)), "little") for i in (0, 8)]
    assert reference.siphash(*key, bytes(range(15))) == 0xA129CA6149BE45E5


# --- the table --------------------------------------------------------------------------------------------------------


@settings(max_examples=50, deadline=None)
@given(st.integers(2, 2**63 - 1), st.lists(st.integers(0, 2**64 - 1), min_size=1, max_size=20))
def test_the_quotient_is_one_too_small_at_most(size, keys):
    """The same formula in whole numbers: the remainder falls into one of the two copies of the table."""
    for key in [*keys, size, size - 1, 2**64 - 1, 2**64 - size]:
        rest = key - (key * ((2**64 - 1) // size) >> 64) * size
        assert rest in (key % size, key % size + size)


@pytest.mark.parametrize("size", [2, 3, 7, 1009, 65521, 65537, 655373])
def test_lookup_is_the_remainder(size):
    table = np.tile(np.arange(size, dtype=np.uint32), 2)
    edges = [k * size + d for k in (1, 2, 2**64 // size // 2, 2**64 // size - 1) for d in (-1, 0, 1)]
    keys = np.append(random_keys(5000), np.array([0, 2**64 - 1, *edges], np.uint64))
    assert np.array_equal(kernels.lookup(keys, table, np.uint64(size)), (keys % np.uint64(size)).astype(np.int32))


def test_many_nodes_take_a_wider_table():
    maglev = Maglev(70_000, 700_001)
    keys = random_keys(1000)
    assert maglev._table.dtype == np.uint32
    assert np.array_equal(maglev.lookup(keys, hashed=True), maglev.table[keys % np.uint64(700_001)])
    assert maglev.counts.min() == 10


@settings(max_examples=25, deadline=None)
@given(st.data())
def test_preference_lists_match_a_walk_over_the_table(data):
    domains = data.draw(st.lists(st.integers(0, 3), min_size=4, max_size=8))
    table = data.draw(st.permutations([*range(len(domains)), *data.draw(st.lists(st.integers(0, 3), max_size=12))]))
    n = data.draw(st.integers(1, len(set(domains))))
    expected = [walks.first_of_each([*table[s:], *table[:s]], domains, n) for s in range(len(table))]
    found = following(np.array(table, np.int32)[:, None], np.array(domains), n)
    assert found.tolist() == expected


def test_equal_weights_differ_by_one_slot():
    for n in (1, 3, 100, 1009):
        counts = Maglev(n, 1009).counts
        assert counts.sum() == 1009
        assert counts.max() - counts.min() <= 1


@settings(max_examples=25, deadline=None)
@given(st.lists(st.floats(0.01, 100), min_size=1, max_size=20))
def test_weights_are_kept_to_a_slot_and_a_share_of_the_others_slots(weights):
    """A node is at most a turn ahead or behind, and all pay for that by their shares."""
    maglev = Maglev(len(weights), 1009, weights)
    shares = maglev.topology.shares
    assert (maglev.counts >= 1).all()
    assert (np.abs(maglev.counts - 1009 * shares) <= 1 + len(weights) * shares + 1e-9).all()


def test_ownership_counts_slots_and_replicas_are_even():
    maglev = Maglev(Topology.grid(20, zones=4), 10007)
    assert maglev.ownership() == pytest.approx(maglev.counts / 10007, rel=1e-15, abs=0)
    assert maglev.owns_exactly(3, "zone")
    for replicas, spread in ((2, None), (3, "zone")):
        shares = maglev.ownership(replicas, spread)
        assert shares.sum() == pytest.approx(1)
        assert shares.max() * 20 < 1.06
    assert maglev.ownership(3).max() * 20 < 1.03
    assert neighbours(maglev, 2).exact


def test_all_orders_reach_every_slot():
    for name in BACKENDS[:5]:
        for scheme in ("envoy", "siphash"):
            assert sorted(reference.maglev_order(name, 101, scheme)) == list(range(101))


def test_the_order_of_nodes_matters():
    assert not np.array_equal(Maglev(["a", "b", "c"]).table, Maglev(["c", "b", "a"]).table)


# --- what moves -------------------------------------------------------------------------------------------------------


def test_moved_slots_are_the_movement():
    before = Maglev(Topology.grid(9, zones=3), 1009)
    after = before.remove("b-2")
    plan = moved_slots(before, after)
    change = movement(before, after)
    assert change.standard_error == 0
    assert len(plan) / 1009 == pytest.approx(change.moved, abs=1e-12)
    assert (plan["source"] != "b-2").sum() / 1009 == pytest.approx(change.needless, abs=1e-12)
    for row in plan.itertuples():
        assert before.nodes[before.table[row.slot]] == row.source
        assert after.nodes[after.table[row.slot]] == row.destination
    assert len(moved_slots(before, before)) == 0


def test_replica_movement_is_exact_too():
    before = Maglev(Topology.grid(9, zones=3), 1009)
    after = before.add("new", zone="a")
    change = movement(before, after, 2, spread="zone")
    assert change.standard_error == 0
    np.testing.assert_allclose(change.matrix.sum(axis=1), before.ownership(2, "zone"), atol=1e-12)
    np.testing.assert_allclose(change.matrix.sum(axis=0), after.ownership(2, "zone"), atol=1e-12)


@pytest.mark.parametrize(
    "other", [HashRing(3), Maglev(3, 1013), Maglev(3, 1009, seed=1), MultiProbe(3), BoundedLoad(3, partitions=1009)]
)
def test_moved_slots_needs_the_same_table_size_and_seed(other):
    with pytest.raises(ValueError, match=r"do not have the same slots; compare tables with the same size and seed"):
        moved_slots(Maglev(3, 1009), other)


def test_other_tables_are_compared_by_sampling():
    change = movement(Maglev(3, 1009), Maglev(3, 1013))
    assert change.moved == pytest.approx(2 / 3, abs=0.05)
    assert change.standard_error > 0


# --- figures ----------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_removing_one_of_a_hundred_backends():
    """go-maglev with its own names: 1.547% of the slots move where 0.999% must, 0.553% of the survivors' move."""
    maglev = Maglev(BACKENDS, scheme="siphash")
    assert balance(maglev).peak_to_mean == pytest.approx(1.00096, abs=5e-6)
    change = movement(maglev, maglev.remove("backend-42"))
    held = maglev.ownership()[42]
    assert (round(change.moved, 5), round(held, 5)) == (0.01547, 0.00999)
    assert round(change.needless / (1 - held), 5) == 0.00553
    others = [movement(maglev, maglev.remove(name)).moved for name in BACKENDS[::5]]
    assert np.mean(others) == pytest.approx(0.0155, abs=0.0001)


def test_removing_two_of_ten_backends():
    maglev = Maglev(BACKENDS[:10], 1009, scheme="siphash")
    change = movement(maglev, maglev.remove("backend-3").remove("backend-7"))
    assert (round(change.moved, 3), round(change.minimum, 3)) == (0.222, 0.2)


@pytest.mark.slow
def test_larger_tables_move_less():
    moved = [movement(Maglev(50, size), Maglev(50, size).remove("n7")).needless for size in (1009, 65537, 655373)]
    assert moved[0] > 2 * moved[1] > 4 * moved[2]


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize(
    ("size", "karger", "rendezvous", "runs"), [(65537, 0.297, 0.495, 16), (655373, 0.103, 0.123, 8)]
)
def test_overprovisioning_of_the_maglev_paper(size, karger, rendezvous, runs):
    """Section 5.3, 1000 backends: what the busiest has above the mean, by ring, by rendezvous and by Maglev.

    The published figures are one run each, and lie among ours: rendezvous draws every entry, so that a backend's
    entries are binomial; the ring's 1000 views take entries one by one and drop those that are taken, which halves that
    variance. Neither is what a ring or rendezvous over the whole key space would have: 10% for 1000 points, and 0.
    """

    def over(fill):
        return np.array([fill(np.random.default_rng(seed)).max() for seed in range(runs)]) * 1000 / size - 1

    by_ring = over(lambda generator: reference.karger_table(1000, size, 1000, generator))
    by_score = over(lambda generator: reference.rendezvous_table(1000, size, generator))
    for published, found in ((karger, by_ring), (rendezvous, by_score)):
        assert abs(published - found.mean()) < 3 * found.std(ddof=1)
    assert by_score.mean() > by_ring.mean() + 3 * by_ring.std(ddof=1) / np.sqrt(runs)
    assert balance(Maglev(1000, size)).peak_to_mean - 1 < 0.0075
    assert HashRing(1000, 1000).ownership().max() * 1000 - 1 == pytest.approx(0.102, abs=0.02)


@pytest.mark.parametrize(("nodes", "size"), [(10, 1009), (100, 10007), (655, 65537)])
def test_a_hundred_slots_a_node_keep_shares_within_a_hundredth(nodes, size):
    shares = Maglev(nodes, size).ownership() * nodes
    assert shares.max() - shares.min() < 0.01


# --- bad input --------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("size", [0, 1, -7, True, 7.5, "7", None])
def test_the_table_size_is_a_number_of_slots(size):
    with pytest.raises(ValueError, match=r"table_size \(a prime\) must be an integer from 2 to 134217728"):
        Maglev(1, table_size=size)


@pytest.mark.parametrize(("size", "prime"), [(65536, 65537), (1000, 1009), (9, 11), (25, 29)])
def test_the_table_size_is_prime(size, prime):
    with pytest.raises(ValueError, match=rf"table_size must be a prime, such as {prime}, .*\(got {size}\)"):
        Maglev(3, table_size=size)


def test_the_table_has_a_slot_for_every_node():
    assert set(Maglev(7, 7).table.tolist()) == set(range(7))
    with pytest.raises(
        ValueError,
        match=r"table_size must be at least the number of nodes, 8 \(got 7\); the prime 809 gives 100 slots per node",
    ):
        Maglev(7, 7).add("new")
    with pytest.raises(
        ValueError, match=r"table_size \(a prime\) must be an integer from 2 to 134217728 \(got 134217757\)"
    ):
        Maglev(7, 134217757)


def test_the_scheme_is_known():
    with pytest.raises(ValueError, match=r"scheme must be 'envoy' or 'siphash' \(got 'xxh64'\)"):
        Maglev(3, scheme="xxh64")


def test_an_option_may_be_called_scheme():
    assert build("maglev", 3, scheme="siphash") == Maglev(3, scheme="siphash")
    assert build("maglev", 3, variant="siphash") == Maglev(3, scheme="siphash")
