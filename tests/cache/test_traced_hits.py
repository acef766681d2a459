"""The hits of a plan's cache from one pass over its trace, against a replay of each size."""

from collections import OrderedDict

import numpy as np
import pytest

from scalemodel.cache import STRATEGIES, traced_hits
from scalemodel.cache.traced_hits import _lru_hits, _write_mask, replayed_hits
from scalemodel.workload import ConstantSize, Trace
from scalemodel.workload.traced import Recording, Traced

FRESH_STRATEGIES = [name for name in STRATEGIES if name != "write-around"]


def traced(keys, writes, sizes=None):
    trace = Trace(keys, sizes, writes=writes, count="requests")
    return Traced(Recording("log", trace), trace.objects)


def random_log(seed, requests=1500):
    """More requests than the stack has slots, so that its holes are closed while it has gaps."""
    random = np.random.default_rng(seed)
    weights = np.arange(1, random.choice([2, 5, 30, 120])) ** -random.uniform(0, 1.2)
    keys = random.choice(len(weights), requests, p=weights / weights.sum())
    write_shares = np.repeat(random.choice([0, 0.1, 0.5, 0.95], 10), requests // 10)
    return traced(keys, random.random(requests) < write_shares, sizes=100)


def plain_replay(keys, writes, size, strategy):
    """Return the key of each read that hits."""
    cache = OrderedDict()
    hit_keys = []
    for key, is_write in zip(keys.tolist(), writes.tolist(), strict=True):
        if is_write and strategy in ("cache-aside", "read-through"):
            cache.pop(key, None)
        elif not (is_write and strategy == "write-around"):
            if key in cache and not is_write:
                hit_keys.append(key)
            cache[key] = None
            cache.move_to_end(key)
            if len(cache) > size:
                cache.popitem(last=False)
    return hit_keys


@pytest.mark.parametrize(("size", "hit_ratio"), [(2, 0), (3, 1 / 4)])
def test_a_dropped_entry_does_not_bring_back_an_evicted_one(size, hit_ratio):
    log = traced(list("abcca"), [False, False, False, True, False])
    assert replayed_hits(log, size, read_fraction=0.8, writes="cache-aside").hit_ratio == hit_ratio


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_hits_are_those_of_a_plain_replay(strategy):
    for seed in range(9):
        log = random_log(seed)
        recording, trace = log.recording, log.recording.trace
        read_fraction = (recording.read_fraction, 0.3, 0.9)[seed % 3]
        writes = _write_mask(trace.writes, recording.read_fraction, read_fraction)
        for size in {1, 2, 7, trace.objects // 2 + 1, max(trace.objects - 1, 1), trace.objects, 10**6}:
            hit_keys = plain_replay(trace.ids, writes, size, strategy)
            result = replayed_hits(log, size, read_fraction=read_fraction, writes=strategy)
            assert result.hit_ratio == pytest.approx(len(hit_keys) / np.count_nonzero(~writes), rel=1e-12, abs=0)
            if strategy in FRESH_STRATEGIES:
                hits = _lru_hits(recording, read_fraction, STRATEGIES[strategy].operation, True).at(size)
                assert hits.tolist() == np.bincount(recording.groups[2][hit_keys], minlength=len(hits)).tolist()


@pytest.mark.parametrize("strategy", FRESH_STRATEGIES)
@pytest.mark.parametrize(("growth", "read_fraction"), [(1, None), (2.5, None), (1.3, 0.4), (0.5, 1.0)])
def test_groups_have_the_bits_of_a_replay_with_an_unreached_ttl(strategy, growth, read_fraction):
    log = random_log(4).grown(growth)
    options = {"read_fraction": read_fraction or log.recording.read_fraction, "writes": strategy}
    in_one_pass, replayed = (replayed_hits(log, 20, ttl=ttl, **options) for ttl in (np.inf, 1e12))
    assert 0 < in_one_pass.hit_ratio == replayed.hit_ratio < 1
    assert in_one_pass.hits.tobytes() == replayed.hits.tobytes()
    assert in_one_pass.stale_share == replayed.stale_share == 0


def test_one_pass_serves_all_sizes_and_months_with_two_bytes_per_read(monkeypatch):
    log = random_log(4)
    table = _lru_hits(log.recording, 1.0, STRATEGIES["write-through"].operation, True)
    assert table.hit_groups.nbytes + table.hit_counts.nbytes == 2 * (1500 - log.n) + 4 * (log.n + 1)
    monkeypatch.delattr(traced_hits, "_write_mask")
    hit_ratios = [replayed_hits(log.grown(growth), 20).hit_ratio for growth in (1, 2, 4)]
    assert hit_ratios[0] > hit_ratios[1] > hit_ratios[2] > 0


def test_ttls_bytes_other_policies_and_stale_copies_are_replayed():
    reads = traced(list("abaca"), None, sizes=[1000, 9000, 1000, 1000, 1000])
    assert replayed_hits(reads, 2).hit_ratio == pytest.approx(2 / 5, rel=1e-12, abs=0)
    assert replayed_hits(reads, 2, ttl=3).hit_ratio == pytest.approx(1 / 5, rel=1e-12, abs=0)
    assert replayed_hits(reads, 2, "fifo").hit_ratio == pytest.approx(1 / 5, rel=1e-12, abs=0)
    mean_size = ConstantSize(reads.recording.object_bytes)
    assert replayed_hits(reads, 10_000, object_size=mean_size, overhead=0).hit_ratio == pytest.approx(
        1 / 5, rel=1e-12, abs=0
    )

    updated = traced(list("aaaba"), [False, True, False, False, False])
    results = [replayed_hits(updated, size, read_fraction=0.8, writes="write-around") for size in (1, 2)]
    shares = [(result.hit_ratio, result.stale_share) for result in results]
    np.testing.assert_allclose(shares, [(1 / 4, 1), (2 / 4, 1)], rtol=1e-12)
