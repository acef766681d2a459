"""Shuffle sharding: published chances, all shards by hand, and what hashed tenants get."""

import math

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference import shuffle_sharding as reference
from scipy.stats import hypergeom

from scalemodel.placement import ShuffleSharding, Topology

TENANTS = [f"tenant-{i}" for i in range(20_000)]


@st.composite
def lattices(draw):
    """Nodes in zones, and the size of a shard that each zone can give its part of."""
    sizes = draw(st.lists(st.integers(1, 4), min_size=1, max_size=3))
    most = min(len(sizes) * min(sizes), 5)
    zones = draw(st.permutations([str(zone) for zone, size in enumerate(sizes) for _ in range(size)]))
    return Topology([f"n{i}" for i in range(len(zones))], places={"zone": zones}), draw(st.integers(1, most))


@pytest.mark.slow
@settings(max_examples=50, deadline=None)
@given(lattices())
def test_overlaps_are_those_of_all_pairs_of_shards(lattice):
    topology, size = lattice
    for spread in (None, "zone"):
        sharding = ShuffleSharding(topology, size, spread)
        domains = topology.domains(spread).tolist() if spread else [0] * len(topology)
        assert sharding.overlap() == pytest.approx([float(x) for x in reference.overlap(domains, size)], abs=1e-15)
        assert sharding.combinations == len({shard for shard, _ in reference.shards(domains, size)})


def test_overlaps_in_three_zones_are_those_of_all_pairs_of_shards():
    topology = Topology.grid(10, zones=3)
    expected = reference.overlap(topology.domains("zone").tolist(), 3)
    assert ShuffleSharding(topology, 3, "zone").overlap() == pytest.approx(list(map(float, expected)))


def test_eight_workers():
    # Amazon Builders' Library: "28 unique combinations", "1/28th"
    sharding = ShuffleSharding(8, 2)
    assert sharding.combinations == 28
    assert sharding.overlap()[-1] == pytest.approx(1 / 28)


def test_route_53s_name_servers():
    # Amazon Builders' Library: 2048 virtual name servers, four for each domain: "730 billion possible shuffle shards"
    assert ShuffleSharding(2048, 4).combinations == pytest.approx(730e9, rel=0.005)


def test_a_hundred_workers():
    # AWS Well-Architected lab on fault isolation: 5 of 100 workers, one failed shard harms 0.0000013% of customers
    assert 100 * ShuffleSharding(100, 5).overlap()[-1] == pytest.approx(0.0000013, abs=5e-8)


def test_mimirs_ingesters():
    # Grafana Mimir, "Configure shuffle sharding": 4 of 50 ingesters, 230,000 combinations; percent by shared instances
    sharding = ShuffleSharding(50, 4)
    assert sharding.combinations == pytest.approx(230e3, rel=0.005)
    for chance, percent, half in zip(
        sharding.overlap(), (71, 26, 2.7, 0.08, 0.0004), (0.5, 0.5, 0.05, 0.005, 5e-5), strict=True
    ):
        assert 100 * chance == pytest.approx(percent, abs=half)


@pytest.mark.parametrize(("size", "spread"), [(1, None), (4, None), (12, None), (2, "zone"), (3, "zone"), (7, "zone")])
def test_tenants_get_random_shards(size, spread):
    topology = Topology.grid(12, zones=3)
    sharding = ShuffleSharding(topology, size, spread)
    shards = sharding.shards(TENANTS)
    assert shards.dtype == np.int32
    assert shards.shape == (len(TENANTS), size)
    assert (np.diff(np.sort(shards, axis=1), axis=1) > 0).all()
    in_zones = np.array([(topology.domains("zone")[shards] == zone).sum(axis=1) for zone in range(3)])
    if spread:
        assert set(in_zones.ravel().tolist()) <= {size // 3, -(-size // 3)}
    used = np.bincount(shards.ravel(), minlength=12) / len(TENANTS)
    assert used == pytest.approx(np.full(12, size / 12), abs=5 * 0.5 / math.sqrt(len(TENANTS)))
    held = np.zeros((len(TENANTS), 12), bool)
    np.put_along_axis(held, shards.astype(np.int64), True, axis=1)
    shared = (held[::2] & held[1::2]).sum(axis=1)
    seen = np.bincount(shared, minlength=size + 1) / len(shared)
    law = sharding.overlap()
    assert (np.abs(seen - law) <= 5 * np.sqrt(law * (1 - law) / len(shared)) + 1e-12).all()


def test_adding_a_node_changes_at_most_one_node_per_shard():
    before, after = ShuffleSharding(20, 5), ShuffleSharding(21, 5)
    pairs = zip(before.shards(TENANTS[:2000]).tolist(), after.shards(TENANTS[:2000]).tolist(), strict=True)
    changed = [len(set(new) - set(old)) for old, new in pairs]
    assert max(changed) == 1
    assert np.mean(changed) == pytest.approx(5 / 21, abs=0.04)
    assert np.array_equal(before.shards(TENANTS), ShuffleSharding(20, 5).shards(TENANTS))
    assert (before.shards(TENANTS) != ShuffleSharding(20, 5, seed=1).shards(TENANTS)).mean() > 0.8


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["None-0", "zone-0"])
@pytest.mark.parametrize("failed", [0, 1, 5, 12])
@pytest.mark.parametrize("spread", [None, "zone"])
def test_nodes_that_fail_at_random(failed, spread):
    sharding = ShuffleSharding(Topology.grid(12, zones=3), 4, spread)
    law = hypergeom.pmf(range(5), 12, 4, failed)
    shards = sharding.shards(TENANTS)
    generator = np.random.default_rng(5)
    lost = [np.isin(shards, generator.choice(12, failed, False)).sum(axis=1) for _ in range(100)]
    assert np.bincount(np.ravel(lost), minlength=5) / np.size(lost) == pytest.approx(law, abs=0.06)


@pytest.mark.parametrize(
    ("call", "says"),
    [
        (lambda: ShuffleSharding(8, 0), r"shard_size must be an integer of at least 1 \(got 0\)"),
        (lambda: ShuffleSharding(8, 2.5), r"shard_size must .*got 2\.5"),
        (lambda: ShuffleSharding(8, 9), "shard_size=9 needs 9 nodes, but there are only 8; reduce shard_size"),
        (
            lambda: ShuffleSharding(Topology.grid(4, zones=2), 5, "zone"),
            "shard_size=5 needs 3 nodes per zone, but the smallest zone has only 2; reduce shard_size",
        ),
        (lambda: ShuffleSharding(8, 2, "zone"), "no level 'zone'"),
        (
            lambda: ShuffleSharding(Topology(["a", "b"], [1, 2]), 1),
            "ShuffleSharding does not support different node weights; use nodes of equal weight",
        ),
        (lambda: ShuffleSharding(8, 2, seed=-1), r"seed must .*got -1"),
    ],
)
def test_bad_input(call, says):
    with pytest.raises(ValueError, match=says):
        call()


@pytest.mark.parametrize(
    ("hand", "queues", "published"),
    [
        (12, 32, 4.428838398950118e-09),
        (10, 32, 1.550093439632541e-08),
        (10, 64, 6.601827268370426e-12),
        (9, 64, 3.6310049976037345e-11),
        (8, 64, 2.25929199850899e-10),
        (8, 128, 6.994461389026097e-13),
        (7, 128, 1.0579122850901972e-11),
        (7, 256, 7.597695465552631e-14),
        (6, 256, 2.7134626662687968e-12),
        (6, 512, 4.116062922897309e-14),
        (6, 1024, 6.337324016514285e-16),
    ],
)
def test_the_table_of_kubernetes(hand, queues, published):
    """The page "API Priority and Fairness" lists how often one heavy flow covers the queues of a light one."""
    assert ShuffleSharding(queues, hand).overlap()[-1] == pytest.approx(published, rel=1e-9, abs=0)
