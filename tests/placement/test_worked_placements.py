"""Figures of balance, disks and hot keys for clusters that are small enough to work out by hand."""

import math

import numpy as np
import pytest
from scipy import stats

from scalemodel.placement import (
    JumpHash,
    PartitionTable,
    balance,
    cache_entries_for_peak,
    disk_use,
    evenness,
    hot_key_relief,
    hot_keys,
    peak_to_mean_cdf,
    peak_to_mean_quantile,
)
from scalemodel.placement.disks import DiskUse
from scalemodel.placement.schemes.apportion import apportion, water_fill
from scalemodel.workload import ConstantSize, Empirical, Workload, Zipf


@pytest.mark.parametrize(("nodes", "peak"), [(3, 1.2), (4, 2.4), (9, 2.5)])
def test_the_longest_arc_of_a_ring_by_inclusion_and_exclusion(nodes, peak):
    """Any j arcs all exceed x with probability (1 - j x)^(n - 1)."""
    terms = [(-1) ** j * math.comb(nodes, j) * max(1 - j * peak / nodes, 0) ** (nodes - 1) for j in range(nodes)]
    assert peak_to_mean_cdf(peak, nodes, 1) == pytest.approx(sum(terms), abs=1e-6)


@pytest.mark.parametrize("nodes", [3, 12])
def test_the_peak_of_a_ring_with_vnodes_matches_random_shares(nodes):
    peaks = nodes * np.random.default_rng(0).dirichlet([6] * nodes, 40_000).max(axis=1)
    assert peak_to_mean_quantile(0.8, nodes, 6) == pytest.approx(np.quantile(peaks, 0.8), rel=0.005)


@pytest.mark.parametrize("heavy_count", [0, 400])
def test_random_placement_of_400_keys_with_three_replicas(heavy_count):
    """A node holds a binomial number of the 1,200 copies, whether keys are placed one by one or in bulk."""
    loads = evenness.HeavyKeys.of(np.full(heavy_count, 1 / 400), 1 / 400, 3).random_loads(np.full(8, 1 / 8))
    assert loads.sum(axis=1) == pytest.approx(1)
    assert 1200 * loads.std() == pytest.approx(stats.binom(400, 3 / 8).std(), rel=0.05)


@pytest.mark.parametrize(("by", "same_as"), [("bytes", "keys"), ("traffic", "requests")])
def test_equal_sizes_weigh_like_no_sizes_beyond_the_head_too(monkeypatch, by, same_as):
    monkeypatch.setattr(evenness, "MAX_HEAD_KEYS", 20)
    table = PartitionTable(5, partitions=10, replicas=2)
    workload = Workload(1.0, 0.7, Zipf(50, 0.8), ConstantSize(300))
    expected = balance(table, workload, 2, by=same_as)
    assert expected.share.sum() == pytest.approx(1)
    for sizes in (None, [300] * 50):
        result = balance(table, workload, 2, by=by, sizes=sizes)
        assert result.share == pytest.approx(expected.share)
        assert result.noise_floor == pytest.approx(expected.noise_floor)


def test_a_front_cache_removes_only_reads(monkeypatch):
    """The hottest key has half of the requests, and the others are spread evenly over four nodes."""
    monkeypatch.setattr(hot_keys, "MAX_HEAD_KEYS", 1)
    workload = Workload(1.0, 0.7, Empirical([50, 20, 20, 10]))
    relief = hot_key_relief(JumpHash(4), workload, keys=[1], copies=[2]).to_frame()
    assert list(relief["peak_to_mean"]) == pytest.approx(0.5 + 2 * np.array([1, 0.3, 0.65]))
    assert [cache_entries_for_peak(JumpHash(4), workload, peak) for peak in (2.51, 2.49, 1.11)] == [0, 1, 1]
    with pytest.raises(ValueError, match="peak"):
        cache_entries_for_peak(JumpHash(4), workload, 1.09)


def test_uneven_disks():
    use = DiskUse(("a", "b", "c"), np.array([20, 30, 70]), np.array([[0, 45, 75], [24, 0, 96], [60, 60, 0]]), 200)
    assert (use.fullest, use.fullest_after, use.gain, use.may_fill) == pytest.approx((0.35, 0.48, 2, 40 / 96))
    assert disk_use(PartitionTable(5, partitions=20, replicas=3), 100, 200, 3).held == pytest.approx([60] * 5)


def test_a_heavy_zone_holds_one_copy_of_each_row():
    parts = water_fill(np.array([30.0, 10, 3, 2, 3]), np.array([0, 0, 1, 2, 3]), rows=12, copies=3)
    assert parts == pytest.approx([9, 3, 9, 6, 9])


@pytest.mark.parametrize(
    ("targets", "domains", "current", "expected"),
    [
        pytest.param([1.55, 20.65, 30.8], [0, 1, 2], [0, 0, 0], [2, 20, 31], id="a small node rounds to the nearest"),
        pytest.param([1.45, 20.2, 30.35], [0, 1, 2], [0, 0, 0], [1, 20, 31], id="even if its fraction is the largest"),
        pytest.param([1.45, 20.2, 30.35], [0, 1, 2], [1, 21, 30], [1, 21, 30], id="ties move nothing"),
        pytest.param([5.6, 9.4, 5.6, 9.4], [0, 0, 1, 1], [6, 10, 5, 9], [6, 9, 6, 9], id="domains keep their totals"),
    ],
)
def test_rounding_of_shares(targets, domains, current, expected):
    assert apportion(np.array(targets), np.array(domains), np.array(current)).tolist() == expected
