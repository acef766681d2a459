"""Miss ratio curves against replays, stack distances by hand, and each other."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from reference.traces import loop_trace

from scalemodel.cache import Trace, compare_curves, irm_trace, miss_ratio_curve, simulate, sweep
from scalemodel.workload import LogNormalSize, Uniform, Zipf


@pytest.fixture(scope="module")
def trace():
    return irm_trace(Zipf(20_000, 1.0), 150_000, object_size=LogNormalSize(1000, 1.0), rate=1000, seed=1)


@pytest.fixture(scope="module")
def exact(trace):
    return miss_ratio_curve(trace)


@settings(max_examples=25, deadline=None)
@given(st.lists(st.integers(0, 12), min_size=1, max_size=300), st.integers(1, 9))
def test_the_exact_curve_is_a_replay_at_every_size(keys, factor):
    trace = Trace(keys, sizes=[1 + key * factor % 7 for key in keys])
    curve = miss_ratio_curve(trace)
    for size in range(1, trace.objects + 2):
        assert round(curve.at(size) * len(keys)) == simulate(trace, "lru", size).misses
    by_bytes = miss_ratio_curve(trace, by="bytes")
    for size in range(max(trace.sizes), trace.footprint_bytes + 2):
        assert round(by_bytes.at(size) * len(keys)) == simulate(trace, "lru", size, "bytes").misses
    assert curve.at(0) == by_bytes.at(0) == 1.0


def test_the_exact_curve_survives_repeated_compaction_of_the_time_axis(trace, exact):
    """The time axis of a loop over few objects is gathered hundreds of times."""
    looped = miss_ratio_curve(loop_trace(30, 30_000))
    assert looped.misses.tolist() == [30_000] * 29 + [30]
    for size in (1, 77, 1500, trace.objects):
        assert exact.misses[size - 1] == simulate(trace, "lru", size).misses
    assert exact.misses[-1] == trace.objects
    assert (np.diff(exact.misses) <= 0).all()


def test_requested_sizes_are_points_of_the_full_curve(trace, exact):
    some = miss_ratio_curve(trace, sizes=[2000, 10, 10**7])
    assert some.sizes.tolist() == [10, 2000, 10**7]
    assert some.miss_ratios.tolist() == exact.at([10, 2000, 10**7]).tolist()
    assert some.at(10) == pytest.approx(exact.at(10))
    assert exact.at(141) > some.at(141) - 0.1


def test_other_policies_and_ttls_are_replayed(trace):
    curve = miss_ratio_curve(trace, policy="belady", sizes=[50, 500])
    assert curve.misses.tolist() == [simulate(trace, "belady", size).misses for size in (50, 500)]
    with_ttl = miss_ratio_curve(trace, sizes=[50, 5000], ttl=5.0)
    assert with_ttl.misses.tolist() == [simulate(trace, "lru", size, ttl=5.0).misses for size in (50, 5000)]
    assert with_ttl.misses[1] > simulate(trace, "lru", 5000).misses
    assert len(miss_ratio_curve(trace, policy="s3fifo", by="bytes", small=0.2).sizes) > 20


# --- samples and models -----------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("options", [{"rate": 0.02}, {"samples": 300}])
def test_the_band_of_shards_covers_the_exact_curve(options):
    covered, errors = [], []
    for seed in range(12):
        trace = irm_trace(Zipf(20_000, 0.9), 150_000, seed=seed)
        whole = miss_ratio_curve(trace)
        curve = miss_ratio_curve(trace, "shards", seed=seed, **options)
        expected = whole.at(curve.sizes)
        covered.append(((curve.low <= expected) & (expected <= curve.high)).mean())
        errors.append(np.abs(curve.miss_ratios - expected).mean())
    assert np.mean(covered) >= 0.95
    assert np.mean(errors) < 0.02


def test_sampling_all_objects_is_exact(trace, exact):
    for options in ({"rate": 1.0}, {"samples": 10**9}):
        curve = miss_ratio_curve(trace, "shards", salts=1, **options)
        assert curve.miss_ratios == pytest.approx(exact.at(curve.sizes), abs=1e-12)
        assert curve.low is None
    mini = miss_ratio_curve(trace, "minisim", "sieve", rate=1.0, sizes=[100, 1000])
    assert mini.miss_ratios == pytest.approx([simulate(trace, "sieve", size).miss_ratio for size in (100, 1000)])


def test_minisim_supports_any_policy_and_byte_sizes(trace):
    for policy in ("fifo", "s3fifo"):
        curve = miss_ratio_curve(trace, "minisim", policy, rate=0.1, sizes=[500, 2000])
        expected = [simulate(trace, policy, size).miss_ratio for size in (500, 2000)]
        assert curve.miss_ratios == pytest.approx(expected, abs=0.03)
    sizes = [trace.footprint_bytes // part for part in (20, 4)]
    curve = miss_ratio_curve(trace, "minisim", by="bytes", rate=0.1, sizes=sizes)
    assert curve.miss_ratios == pytest.approx(miss_ratio_curve(trace, by="bytes").at(sizes[::-1])[::-1], abs=0.04)


def test_aet_is_close_where_references_are_independent(trace, exact):
    curve = miss_ratio_curve(trace, "aet")
    assert np.abs(curve.miss_ratios - exact.at(curve.sizes)).max() < 0.01
    assert curve.miss_ratios[-1] == pytest.approx(exact.compulsory, abs=0.01)


# --- answers and bad input --------------------------------------------------------------------------------------------


def test_a_curve_can_be_displayed(trace, exact):
    assert exact.size_for(0.5) == int(np.argmax(exact.miss_ratios <= 0.5)) + 1
    with pytest.raises(ValueError, match=r"no cache size reaches a miss ratio of 0.01"):
        exact.size_for(0.01)
    rows = exact.to_frame()
    assert len(rows) <= 48
    assert rows["size_objects"].iloc[-1] == trace.objects
    sampled = miss_ratio_curve(trace, "shards", rate=0.05)
    assert list(sampled.to_frame()) == ["size_objects", "miss_ratio", "miss_ratio_low", "miss_ratio_high"]
    assert sampled.plot(exact.plot()).get_xlabel() == "cache size (objects)"
    assert exact.title.startswith("lru (exact, ")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"method": "shard"}, r"method must be one of exact, shards, aet, minisim \(got 'shard'\)"),
        (
            {"method": "shards", "policy": "fifo"},
            "method 'shards' supports only LRU, sized in objects and without options; use 'minisim' or 'exact'",
        ),
        (
            {"method": "aet", "by": "bytes"},
            "needs a trace with object sizes: name their field with --size",
        ),
        ({"by": "bytes"}, "needs a trace with object sizes: name their field with --size"),
        ({"sizes": []}, "sizes must contain at least one cache size"),
        ({"sizes": [0]}, r"the cache size must .*got 0"),
        ({"method": "shards", "rate": 0}, r"rate, the fraction of objects sampled, must be above 0 \(got 0\)"),
        ({"method": "shards", "rate": 5}, r"rate must be between 0 and 1 \(got 5\)"),
        ({"method": "shards", "samples": 0}, r"samples must .*got 0"),
        ({"method": "shards", "salts": 0}, r"salts must .*got 0"),
        (
            {"method": "shards", "sizes": [5], "rate": 0.1},
            r"a cache of 5 objects is too small for a sampling rate of 0.1",
        ),
        ({"policy": "lruu"}, "unknown cache policy"),
    ],
)
def test_invalid_curve_arguments_are_rejected(options, message):
    with pytest.raises(ValueError, match=message):
        miss_ratio_curve(irm_trace(Uniform(200), 1000), **options)


def test_at_refuses_negative_sizes(exact):
    with pytest.raises(ValueError, match=r"size must be 0 or more \(got \[1, -1\]\)"):
        exact.at([1, -1])


def test_the_title_has_each_size_once():
    few = Trace([1, 2, 1, 3, 1, 2])
    titles = [miss_ratio_curve(few, sizes=sizes).title for sizes in ([2], [1, 2])]
    assert titles == [
        "lru (exact, 6 requests): miss ratio 67% at 2 objects",
        "lru (exact, 6 requests): miss ratio 100% at 1 object, 67% at 2 objects",
    ]


@pytest.mark.parametrize(("method", "policy"), [("shards", "lru"), ("minisim", "fifo")])
def test_too_few_objects_to_sample_give_the_exact_curve(method, policy):
    curve = miss_ratio_curve(Trace([7] * 100), method, policy)
    assert curve.method == "exact"
    assert curve.low.tolist() == curve.miss_ratios.tolist() == curve.high.tolist() == [0.01]
    loop = miss_ratio_curve(Trace(list(range(300)) * 4), method, policy, sizes=[299, 300])
    assert loop.miss_ratios.tolist() == pytest.approx([1, 0.25])


@pytest.mark.parametrize(("policy", "option"), [("hyperbolic", {"samples": 2}), ("lecar", {"rate": 0.9})])
def test_an_option_of_a_policy_that_sampling_hides_draws_a_warning(policy, option):
    trace = irm_trace(Zipf(300, 0.9), 2000)
    with pytest.warns(UserWarning, match="only to sampled curves.*cache.sweep"):
        miss_ratio_curve(trace, policy=policy, sizes=[30], **option)
    swept = sweep(trace, [policy], [30], progress=False, **option)
    assert swept["miss_ratio"].item() == simulate(trace, policy, 30, **option).miss_ratio


def test_arguments_that_are_meant_for_sampling_draw_no_warning():
    trace = irm_trace(Zipf(300, 0.9), 2000)
    misses = simulate(trace, "lecar", 30).misses
    assert miss_ratio_curve(trace, policy="lecar", sizes=[30]).misses == [misses]
    assert compare_curves(trace, ["lecar"], sizes=[30], rate=0.5).curves[0].misses == [misses]
    assert miss_ratio_curve(trace, "minisim", "lecar", sizes=[30], rate=0.5).method == "minisim"
    assert miss_ratio_curve(trace, sizes=[30], rate=0.5).method == "exact"
