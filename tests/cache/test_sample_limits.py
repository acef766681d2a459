"""Samples of a loaded trace: they are drawn once, and say when their caches refuse the large objects."""

import re
from unittest.mock import Mock

import numpy as np
import pytest

from scalemodel.cache import SizeLimit, Trace, compare_curves, loaded_curves, miss_ratio_curve, sampled_curves, simulate
from scalemodel.hashing import hash_keys

KEYS = np.tile(np.random.default_rng(0).permutation(20_200), 5)
MIXED = Trace(KEYS, np.where(KEYS < 200, 100_000, 100))
"""A loop over 20 MB of large objects and 2 MB of small ones, so every request misses a cache of 5 MB."""


def advised_rate(warning):
    return float(re.search(r"set rate=([\d.]+)", str(warning.message))[1])


def test_a_sample_that_refuses_the_large_objects_names_a_rate_that_does_not():
    with pytest.warns(UserWarning, match="objects with up to 91% of the bytes") as warnings:
        assert miss_ratio_curve(MIXED, "minisim", by="bytes", sizes=[5_000_000]).miss_ratios < 0.3
    assert advised_rate(warnings[0]) == pytest.approx(100_000 / 5_000_000)
    curve = miss_ratio_curve(MIXED, "minisim", by="bytes", sizes=[5_000_000], rate=advised_rate(warnings[0]))
    assert curve.low <= simulate(MIXED, "lru", 5_000_000, "bytes").miss_ratio <= curve.high


def test_the_advised_rate_is_enough_for_its_own_default_sizes():
    random = np.random.default_rng(0)
    keys = random.permutation(np.tile(np.arange(20_000), 2))
    trace = Trace(keys, 1 + random.lognormal(10, 1.5, 20_000).astype(int)[keys])
    with pytest.warns(UserWarning, match="can be far off") as warnings:
        compare_curves(trace, ["lru", "fifo"], "minisim", "bytes", salts=2).sizes_for(0.7)
    assert len(warnings) == 1
    miss_ratio_curve(trace, "minisim", by="bytes", rate=advised_rate(warnings[0]), salts=1)


@pytest.mark.parametrize(
    ("trace", "options"),
    [
        (Trace(KEYS, 1000), {"sizes": [5_000, 5_000_000]}),
        (Trace(KEYS, 500 + KEYS % 1000), {}),
        (MIXED, {"sizes": [50_000, 10_000_000]}),
        (MIXED, {"sizes": [1_000_000], "admission": SizeLimit(1000)}),
    ],
    ids=["equal sizes", "even sizes", "fit neither cache or both", "never admitted"],
)
def test_objects_that_both_caches_treat_alike_draw_no_warning(trace, options):
    assert miss_ratio_curve(trace, "minisim", by="bytes", salts=2, **options).method == "minisim"


def test_all_policies_and_a_search_share_one_draw(monkeypatch):
    draws = Mock(side_effect=loaded_curves.draw_samples)
    monkeypatch.setattr(loaded_curves, "draw_samples", draws)
    compare_curves(MIXED, ["lru", "fifo"], "minisim", sizes=[1_000, 30_000], salts=2).sizes_for(0.5)
    assert draws.call_count == 1


def test_a_sample_has_every_request_of_its_objects(monkeypatch):
    monkeypatch.setattr(sampled_curves, "SCANNED_REQUESTS", 999)
    samples = sampled_curves.draw_samples(MIXED, sampled_curves.Sampling(3, 0.01), 7, warmup=30_000)
    sample_of_request = (hash_keys(np.arange(MIXED.objects), seed=7) / 2**64 // 0.01)[MIXED.ids]
    for index, (trace, warmup) in enumerate(zip(samples.traces, samples.warmups, strict=True)):
        assert trace.names[trace.ids].tolist() == KEYS[sample_of_request == index].tolist()
        assert warmup == np.count_nonzero(sample_of_request[:30_000] == index)
