"""The shortcuts for placements without exact shares, against the plain computation."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scalemodel.placement import (
    AnchorHash,
    Crush,
    Custom,
    HashRing,
    JumpHash,
    MultiProbe,
    RedisSlots,
    Rendezvous,
    Topology,
    balance,
    balance_over_seeds,
    disk_use,
    evenness,
)
from scalemodel.placement import placement as placement_module
from scalemodel.workload import Empirical, Uniform, Zipf

SAMPLE = 2_000

SCHEMES = {
    "flat CRUSH": lambda zoned, weights, seed: Crush(zoned.nodes, weights, seed),
    "CRUSH with zones": lambda zoned, weights, seed: Crush(zoned, weights, seed),
    "CRUSH whose zones are no buckets": lambda zoned, weights, seed: Crush(zoned, weights, seed, levels=()),
    "CRUSH with a reweight": lambda zoned, weights, seed: Crush(len(zoned), weights, seed).reweight("n1", 0.5),
    "CRUSH with groups": lambda zoned, weights, seed: Crush(zoned.nodes, weights, seed, pg_num=64),
    "rendezvous": lambda zoned, weights, seed: Rendezvous(zoned, weights, seed),
    "multi-probe": lambda zoned, weights, seed: MultiProbe(zoned, seed=seed),
}


@pytest.fixture(scope="module", autouse=True)
def small_sample():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(placement_module, "SAMPLE_SIZE", SAMPLE)
        yield


@pytest.fixture
def placed_keys(monkeypatch):
    """The number of keys in each call of CRUSH's rule."""
    counts = []
    choose = Crush._choose
    monkeypatch.setattr(
        Crush, "_choose", lambda self, keys, *rest: counts.append(len(keys)) or choose(self, keys, *rest)
    )
    return counts


@pytest.mark.parametrize("scheme", SCHEMES)
@settings(max_examples=12)
@given(
    weights=st.lists(st.sampled_from([1, 1, 2]), min_size=6, max_size=9),
    replicas=st.integers(1, 2),
    is_spread=st.booleans(),
    seed=st.integers(0, 99),
)
def test_the_disks_are_those_of_the_placement_without_the_node(scheme, weights, replicas, is_spread, seed):
    placement = SCHEMES[scheme](Topology.grid(len(weights), zones=3), weights, seed)
    spread = "zone" if is_spread and "zone" in placement.topology.places else None
    after = disk_use(placement, 1.0, 1.0, replicas, spread=spread).after / replicas
    for index, node in enumerate(placement.nodes):
        expected = np.insert(placement.remove(node).ownership(replicas, spread), index, 0.0)
        assert after[index] == pytest.approx(expected, rel=1e-12)


def test_the_loss_of_the_only_heavy_node_leaves_exactly_equal_disks():
    after = disk_use(Rendezvous(5, [3, 1, 1, 1, 1]), 4.0, 1.0, 2).after
    assert after[0].tolist() == [0, 2, 2, 2, 2]


def test_a_failure_that_leaves_too_few_zones_is_refused():
    with pytest.raises(ValueError, match="3 replicas need 3 different zones, but there are only 2"):
        disk_use(Rendezvous(Topology.grid(4, zones=3)), 1.0, 1.0, 3, spread="zone")


@pytest.mark.parametrize("nodes", [5, 40])
def test_all_failures_cost_as_many_passes_as_a_key_has_replicas(placed_keys, nodes):
    disk_use(Crush(nodes), 1.0, 1.0, 2)
    assert sum(placed_keys) == (2 + 2) * SAMPLE  # the others are for the cluster without a failure


def test_a_key_space_that_no_seed_changes_is_sampled_once(placed_keys):
    balance_over_seeds(Crush(6), replicas=3)
    assert placed_keys == [SAMPLE]


@pytest.mark.parametrize("scheme", [Crush, lambda nodes: Crush(nodes, pg_num=64), JumpHash, AnchorHash, Rendezvous])
def test_each_seed_has_the_balance_of_its_own_placement(scheme):
    placement = scheme(Topology.grid(7, zones=3))
    over_seeds = balance_over_seeds(placement, replicas=2, spread="zone", seeds=3)
    assert over_seeds.cv.tolist() == [
        balance(placement.with_seed(seed), None, 2, spread="zone").cv for seed in range(3)
    ]


@settings(max_examples=15)
@given(alpha=st.floats(0.9, 1.6), nodes=st.integers(3, 30), seed=st.integers(0, 99))
def test_spreading_the_rare_keys_changes_a_load_by_a_small_part_of_its_noise(alpha, nodes, seed):
    ring = HashRing(nodes, seed=seed)
    popularity = Zipf(100_001, alpha)
    plain = balance(ring, popularity, 2)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(evenness, "MAX_HEAD_KEYS", 100_000)
        shortened = balance(ring, popularity, 2)
    assert shortened.share.sum() == pytest.approx(1)
    assert shortened.noise_floor == plain.noise_floor
    assert 0 < np.abs(shortened.relative - plain.relative).max() < 0.05 * plain.noise_floor


@pytest.mark.parametrize(
    ("popularity", "by", "placed"),
    [(Uniform(10**6), "requests", 10_000), (Zipf(10**6, 1.5), "keys", 10_000), (Zipf(10**6, 1.5), "requests", 64)],
)
def test_a_flat_load_needs_more_keys_than_a_skewed_one(monkeypatch, placed_keys, popularity, by, placed):
    """Beyond rank k, Zipf(1.5) has 1 / (2 (k + 1/2)^2 zeta(3)) of its squared shares, which is 0.01% at 64."""
    monkeypatch.setattr(evenness, "MAX_HEAD_KEYS", 10_000)
    balance(Crush(4), popularity, by=by)
    assert placed_keys == [placed]


@pytest.mark.parametrize(
    "placement", [RedisSlots(6), Custom(6, lambda nodes: lambda key: nodes[ord(key[0]) % 6])], ids=["tag", "prefix"]
)
def test_a_hot_key_does_not_hide_rare_keys_that_a_scheme_keeps_together(monkeypatch, placement):
    monkeypatch.setattr(evenness, "MAX_HEAD_KEYS", 50_000)
    keys = ["hot", *(f"{{tenant}}:{number}" for number in range(50_000))]
    popularity = Empirical([50_000, *[1] * 50_000], keys)
    shares = balance(placement, popularity).share
    assert shares[placement.lookup(keys[:2])] == pytest.approx([0.5, 0.5], abs=1e-4)
