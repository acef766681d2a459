"""Replacement policies against slow twins, libcachesim, and each other."""

import libcachesim_peer as peer
import numpy as np
import pytest
from churning_keys import churning_keys
from hypothesis import example, given, settings
from hypothesis import strategies as st
from outside_data import dataset
from reference import cache as reference
from reference.traces import loop_trace

from scalemodel.cache import (
    POLICIES,
    AdaptSize,
    Bloom,
    Probability,
    SizeLimit,
    SizeProbability,
    TinyLFU,
    Trace,
    catalogue,
    irm_trace,
    simulate,
    sweep,
)
from scalemodel.cache.policies import find_policy
from scalemodel.streams import stream
from scalemodel.workload import LogNormalSize, Zipf


def twin_of(name, options, capacity, ids, sizes, seed):
    entries = max(min(max(ids) + 1, capacity // (1 if sizes is None else max(sum(sizes) // len(sizes), 1))), 1)
    values = list(options.values())
    kinds = {
        "fifo": (reference.Fifo,),
        "random": (reference.Drawn, "random", 1),
        "lru": (reference.Lru,),
        "qlru": (reference.Lru,),
        "lfu": (reference.Lfu,),
        "clock": (reference.Clock, *values),
        "slru": (reference.Slru, *[1 / options.get("segments", 1)] * int(options.get("segments", 1))),
        "2q": (reference.TwoQ, *values),
        "arc": (reference.Arc,),
        "lirs": (reference.Lirs, *values),
        "sieve": (reference.Sieve,),
        "s3fifo": (reference.S3Fifo, *values),
        "wtinylfu": (reference.WTinyLfu, *values, entries),
        "gdsf": (reference.Gdsf, *values),
        "lruk": (reference.LruK, *values),
        "klru": (reference.KLru, *values),
        "lecar": (reference.LeCar, *values, entries),
        "hyperbolic": (reference.Drawn, "hyperbolic", *values),
        "belady": (reference.Belady, ids),
        "beladysize": (reference.Drawn, "beladysize", *values, ids),
    }
    kind, *arguments = kinds[name]
    return kind(capacity, *arguments, seed=seed)


VARIANTS = [
    *((name, {}) for name in POLICIES),
    ("clock", {"bits": 2}),
    ("slru", {"segments": 2}),
    ("2q", {"a1in": 0.5, "a1out": 1.0}),
    ("lirs", {"hir": 0.3, "ghosts": 2.0}),
    ("s3fifo", {"small": 0.3, "ghost": 0.5, "threshold": 1}),
    ("wtinylfu", {"window_share": 0.2, "protected": 0.5, "sample": 2}),
    ("wtinylfu", {"window_share": 0.0, "protected": 0.0}),
    ("lruk", {"k": 1}),
    ("lruk", {"k": 3}),
    ("klru", {"k": 3}),
    ("gdsf", {"cost": 1}),
    ("hyperbolic", {"samples": 3}),
    ("beladysize", {"samples": 2}),
]


CROWDED_KEYS = np.random.default_rng(0).geometric(0.06, 800) + np.arange(800) // 200 * 15
"""The popular keys move three times, so that every list of a policy fills, ages and is evicted from."""


@st.composite
def small_traces(draw):
    """Requests of a skewed and a looping part, with sizes that may change, some of which may not enter."""
    n = draw(st.integers(1, 160))
    objects = draw(st.integers(1, 24))
    rng = np.random.default_rng(draw(st.integers(0, 2**32)))
    keys = np.minimum(rng.geometric(draw(st.sampled_from([0.05, 0.2, 0.5])), n), objects)
    loop = rng.random(n) < draw(st.sampled_from([0.0, 0.3]))
    keys[loop] = 100 + np.arange(loop.sum()) % objects
    kind = draw(st.sampled_from(["none", "fixed", "changing"]))
    sizes = {"none": None, "fixed": (keys * 7) % 13 + 1, "changing": rng.integers(1, 14, n)}[kind]
    admit = (rng.random(n) < 0.7).astype(np.uint8) if draw(st.booleans()) else None
    capacity = draw(st.integers(1, 30)) if sizes is None else draw(st.integers(1, 150))
    return keys, sizes, admit, capacity, draw(st.integers(0, 5))


@pytest.mark.parametrize(("name", "options"), VARIANTS, ids=lambda value: str(value))
@settings(max_examples=15, deadline=None)
@given(small_traces())
@example((CROWDED_KEYS, None, None, 20, 1))
@example((CROWDED_KEYS, CROWDED_KEYS * 7 % 13 + 1, None, 130, 2))
def test_every_policy_matches_its_reference_implementation(name, options, drawn):
    keys, sizes, admit, capacity, seed = drawn
    rule, chosen = find_policy(name, **options)
    trace = Trace(keys, sizes)
    ids = trace.ids.tolist()
    twin = twin_of(name, chosen, capacity, ids, None if sizes is None else sizes.tolist(), seed)
    expected = reference.replay(twin, ids, sizes, admit)

    out = np.empty(len(ids), np.uint8)
    resident, occupied, evictions = rule.kernel(
        trace.ids,
        np.ones(1, np.int64) if sizes is None else trace.sizes,
        np.ones(1, np.uint8) if admit is None else admit,
        trace.objects,
        capacity,
        np.array(rule.values(chosen), float),
        np.uint64(seed),
        out,
    )
    assert out.tolist() == expected
    assert occupied <= capacity
    if name != "belady":  # where nothing is used again, any may go
        assert (resident, occupied) == (len(twin.inside()), twin.occupied())
    assert evictions <= out.size - out.sum() - resident


# --- libcachesim ------------------------------------------------------------------------------------------------------

PEERS = {
    "lru": "LRU",
    "fifo": "FIFO",
    "clock": "Clock",
    "sieve": "Sieve",
    "s3fifo": "S3FIFO",
    "lfu": "LFU",
    "belady": "Belady",
    "2q": "TwoQ",
    "lruk": "LRUK",
    "slru": "SLRU",
    "arc": "ARC",
    "lirs": "LIRS",
    "gdsf": "GDSF",
    "wtinylfu": "WTinyLFU",
}
EXACT = ("lru", "fifo", "clock", "sieve", "s3fifo", "lfu", "belady", "lruk", "2q", "arc", "slru")
EXACT_IN_BYTES = ("lru", "fifo", "clock", "sieve", "s3fifo", "lfu", "belady", "lruk")
LOOSE = {"2q": 0.0005, "lirs": 0.002, "slru": 0.01, "arc": 0.025, "gdsf": 0.035, "wtinylfu": 0.03}  # in bytes
SHARES = (0.002, 0.005, 0.01, 0.03, 0.1, 0.3)


def traces():
    size = LogNormalSize(2000, 1.2)
    ids = Trace(churning_keys(Zipf(15_000, 0.8), 60_000, churn=0.02, seed=2)).ids
    sizes = np.ceil(size.quantile(stream(2, 2**40).random(ids.max() + 1))).astype(np.int64)
    return {
        "zipf": irm_trace(Zipf(30_000, 0.9), 60_000, object_size=size, seed=1),
        "churn": Trace(ids, sizes=sizes[ids]),
    }


@pytest.fixture(scope="module", params=["zipf", "churn", "twitter"])
def trace(request):
    if request.param == "twitter":
        return Trace.read(dataset("twitter_cluster52")).take(slice(100_000))
    return traces()[request.param]


@pytest.mark.slow
@pytest.mark.weekly(unless=["zipf-objects"])
@pytest.mark.parametrize("by", ["objects", "bytes"])
def test_misses_match_libcachesim(trace, by):
    whole = trace.objects if by == "objects" else trace.footprint_bytes
    sizes = [max(200, round(share * whole / 4) * 4) for share in SHARES]  # four: of SLRU's segments
    names = list(PEERS) if by == "objects" else [*EXACT_IN_BYTES, *LOOSE]
    jobs = [(PEERS[name], size, {}) for name in names for size in sizes]
    theirs = peer.misses(trace.ids, jobs, trace.sizes if by == "bytes" else None)
    exact = EXACT if by == "objects" else EXACT_IN_BYTES
    for at, name in enumerate(names):
        results = [simulate(trace, name, size, by) for size in sizes]
        ours = [result.misses for result in results]
        expected = [missed for missed, _ in theirs[at * len(sizes) : (at + 1) * len(sizes)]]
        if name in exact:
            assert ours == expected, name
            if by == "bytes":
                assert [result.bytes_missed for result in results] == [
                    missed for _, missed in theirs[at * len(sizes) : (at + 1) * len(sizes)]
                ]
        else:  # where a cache has a few dozen objects of unlike sizes, the rules that no paper gives decide
            worse = np.subtract(ours, expected) / trace.requests
            assert worse.max() <= (0.01 if by == "objects" else LOOSE[name]), (name, ours, expected)
            assert worse.min() >= -0.03, (name, ours, expected)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("by", ["objects", "bytes"])
def test_belady_by_size_drops_what_never_returns_as_libcachesims(by):
    trace = traces()["zipf"]
    whole = trace.objects if by == "objects" else trace.footprint_bytes
    jobs = [("BeladySize", round(share * whole), {}) for share in (0.03, 0.3)]
    theirs = [missed for missed, _ in peer.misses(trace.ids, jobs, trace.sizes if by == "bytes" else None)]
    ours = [simulate(trace, "beladysize", size, by).misses for _, size, _ in jobs]
    assert ours[0] == pytest.approx(theirs[0], abs=0.002 * trace.requests)  # other objects are drawn
    assert ours[1] == pytest.approx(theirs[1], abs=10)


@pytest.mark.weekly
@pytest.mark.parametrize("by", ["objects", "bytes"])
def test_the_catalogue_reports_the_difference_from_libcachesim(by):
    trace = irm_trace(Zipf(20_000, 0.7), 60_000, object_size=LogNormalSize(5000, 2.0), seed=5)
    whole = trace.objects if by == "objects" else trace.footprint_bytes
    sizes = [round(share * whole / 4) * 4 for share in (0.01, 0.1, 0.2)]
    named = PEERS | {"lecar": "LeCaR", "hyperbolic": "Hyperbolic", "beladysize": "BeladySize"}
    stated = catalogue().set_index("policy")[f"apart_by_{by}"].dropna()
    assert set(stated.index) == set(named)
    jobs = [(named[name], size, {}) for name in stated.index for size in sizes]
    theirs = iter(peer.misses(trace.ids, jobs, trace.sizes if by == "bytes" else None))
    for name, most in stated.items():
        points = [100 * (simulate(trace, name, size, by).misses - next(theirs)[0]) / trace.requests for size in sizes]
        assert np.abs(points).max() <= most + 1e-9, (name, points)


def test_two_bit_clock_matches_libcachesim():
    trace = traces()["zipf"]
    theirs = peer.misses(trace.ids, [("Clock", size, {"n_bit_counter": 2}) for size in (100, 1000)])
    assert [simulate(trace, "clock", size, bits=2).misses for size in (100, 1000)] == [missed for missed, _ in theirs]


def test_the_published_hit_ratios_of_lru_on_oltp():
    trace = Trace.read(dataset("arc_oltp"))
    published = [16.47, 23.45, 28.28, 32.83, 36.21, 38.70, 40.79, 42.47]
    sizes = range(250, 2001, 250)
    assert [round(100 * simulate(trace, "lru", size).hit_ratio, 2) for size in sizes] == published


# --- what holds for all -----------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("name", POLICIES)
@pytest.mark.parametrize("by", ["objects", "bytes"])
def test_no_policy_beats_belady_nor_misses_when_all_fits(name, by):
    trace = traces()["zipf"].take(slice(20_000))
    if by == "objects":
        assert simulate(trace, name, 500).misses >= simulate(trace, "belady", 500).misses
    if name in ("qlru", "klru"):  # they store what comes again only
        return
    result = simulate(trace, name, trace.footprint_bytes * 20 if by == "bytes" else trace.objects * 20, by)
    assert result.misses == trace.objects == result.compulsory_misses
    assert result.resident == (0 if name == "beladysize" else trace.objects)  # which drops what has no next use
    assert result.evictions == 0


@settings(max_examples=30, deadline=None)
@given(small_traces())
def test_larger_lru_and_belady_caches_miss_no_more(drawn):
    trace = Trace(drawn[0])
    for name in ("lru", "belady"):
        misses = [simulate(trace, name, size).misses for size in range(1, trace.objects + 2)]
        assert misses == sorted(misses, reverse=True)
        assert misses[-1] == misses[-2] == trace.objects


@pytest.mark.slow
def test_names_sizes_of_one_byte_and_permuted_keys_change_nothing():
    trace = traces()["zipf"].take(slice(20_000))
    for name in POLICIES:
        plain = simulate(trace, name, 400)
        as_bytes = simulate(Trace(trace.ids, sizes=1), name, 400, "bytes")
        renamed = simulate(Trace([f"user:{7 * key}" for key in trace.names[trace.ids]]), name, 400)
        assert np.array_equal(plain.hit, as_bytes.hit), name
        assert np.array_equal(plain.hit, renamed.hit), name


def test_loops_and_scans():
    assert simulate(loop_trace(100, 1000), "lru", 99).hits == 0
    assert simulate(loop_trace(100, 1000), "belady", 99).misses == pytest.approx(100 + 900 / 99, abs=2)
    assert simulate(loop_trace(100, 1000), "lru", 100).misses == 100
    assert simulate(loop_trace(1000, 1000), "s3fifo", 100).hits == 0


# --- admission --------------------------------------------------------------------------------------------------------


def test_admission_masks_follow_their_rules():
    trace = traces()["zipf"].take(slice(50_000))
    sizes = trace.sizes
    assert np.array_equal(SizeLimit(2000).mask(trace, 1), sizes <= 2000)
    assert Probability(0.25).mask(trace, 1).mean() == pytest.approx(0.25, abs=4 * np.sqrt(0.25 * 0.75 / 50_000))
    expected = np.exp(-sizes / 3000)
    drawn = SizeProbability(3000).mask(trace, 1)
    assert drawn.mean() == pytest.approx(expected.mean(), abs=4 * np.sqrt((expected * (1 - expected)).mean() / 50_000))
    assert np.array_equal(Bloom().mask(trace, 1), ~trace.first)
    some = Bloom(0.1).mask(trace, 1)
    assert some[~trace.first].all()
    assert some[trace.first].mean() == pytest.approx(0.1, abs=4 * np.sqrt(0.09 / trace.objects))


def test_admission_policies_change_the_miss_ratio():
    trace = traces()["zipf"]
    room = trace.footprint_bytes // 50
    plain = simulate(trace, "lru", room, "bytes")
    for rule in ("bloom", "tinylfu", "adaptsize", SizeLimit(4000)):
        assert simulate(trace, "lru", room, "bytes", admission=rule).miss_ratio < plain.miss_ratio, rule
    once = simulate(trace, "fifo", trace.objects, admission="bloom")
    assert once.misses == trace.objects + (trace.counts >= 2).sum()
    guarded = simulate(trace, "lru", 300, admission=TinyLFU())
    assert guarded.misses == simulate(trace, "wtinylfu", 300, window_share=0.0, protected=0.0).misses


@pytest.mark.slow
def test_adaptsize_gains_where_large_objects_are_no_more_popular():
    trace = irm_trace(Zipf(20_000, 0.9), 300_000, object_size=LogNormalSize(5000, 1.5), seed=3)
    room = trace.footprint_bytes // 100

    plain = simulate(trace, "lru", room, "bytes", warmup=0.4)
    assert simulate(trace, "lru", room, "bytes", warmup=0.4, admission=AdaptSize(50_000)).misses < 0.9 * plain.misses


# --- answers ----------------------------------------------------------------------------------------------------------


def test_a_result_counts_after_the_warm_up():
    trace = traces()["zipf"]
    whole, late = simulate(trace, "lru", 500, "objects"), simulate(trace, "lru", 500, warmup=0.25, window=4_500)
    assert np.array_equal(whole.hit, late.hit)
    assert late.requests == 45_000
    assert late.hits == whole.hit[15_000:].sum()
    assert late.bytes_missed == trace.sizes[15_000:][whole.hit[15_000:] == 0].sum()
    rows = late.windows()
    assert rows["request"].tolist() == list(range(15_000, 60_000, 4_500))
    assert (rows["miss_ratio"] * rows["requests"]).sum() == pytest.approx(late.misses)
    assert (rows["byte_miss_ratio"] * 4_500).sum() > 0
    assert late.compulsory_misses == trace.first[15_000:].sum()
    assert late.title == "lru, 500 objects: miss ratio 65%"
    assert late.plot().get_xlabel() == "request number"


def test_the_miss_trace_is_what_the_origin_receives():
    trace = traces()["zipf"]
    front = simulate(trace, "lru", 500)
    behind = front.miss_trace()
    assert behind.requests == front.misses
    assert np.array_equal(behind.names[behind.ids], trace.names[trace.ids][front.hit == 0])
    assert behind.sizes.sum() == front.bytes_missed


def test_expiry_is_counted_request_by_request():
    trace = Trace([1, 1, 1, 1, 2, 1], times=[0, 4, 8, 12, 13, 21], ttls=[10, 10, 10, 10, 10, 0])
    assert simulate(trace, "lru", 5, ttl=10).hit.tolist() == [0, 1, 1, 0, 0, 1]
    assert simulate(trace, "lru", 5, ttl="trace").hit.tolist() == [0, 1, 1, 0, 0, 1]
    assert simulate(trace, "lru", 5, ttl=9.0).hit.tolist() == [0, 1, 1, 0, 0, 0]
    renewed = simulate(trace, "lru", 5, ttl=8.5, renew=True)
    assert renewed.hit.tolist() == [0, 1, 1, 1, 0, 0]
    assert renewed.expired == 1


def test_a_sweep_is_the_same_with_any_executor():
    from concurrent.futures import ThreadPoolExecutor

    trace = traces()["zipf"].take(slice(30_000))
    policies = {"lru": {}, "small": {"policy": "s3fifo", "small": 0.05}}
    alone = sweep(trace, policies, [100, 1000], progress=False, warmup=0.1)
    with ThreadPoolExecutor(2) as threads:
        assert sweep(trace, policies, [100, 1000], executor=threads, progress=False, warmup=0.1).equals(alone)
    assert alone["policy"].tolist() == ["lru", "lru", "small", "small"]
    assert alone["misses"][3] == simulate(trace, "s3fifo", 1000, small=0.05, warmup=0.1).misses


def test_the_catalogue_names_papers():
    table = catalogue()
    assert table["policy"].tolist() == list(POLICIES)
    assert table["paper"].str.len().min() >= 8


# --- bad input --------------------------------------------------------------------------------------------------------

TINY = Trace([1, 2, 3, 1], sizes=[100, 200, 100, 100])


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("lruu", 2), r"unknown cache policy 'lruu'.*lru"),
        (("lru", 0), r"the cache size in objects must be an integer from 1 to \d+ \(got 0\)"),
        (("lru", 2.5), r"the cache size in objects must .*got 2.5"),
        (("lru", 0.1), r"the cache size in objects must .*got 0.1"),
        (
            ("lru", 99, "bytes"),
            "a cache of 99 bytes cannot hold any object; the smallest object in the trace is 100 bytes",
        ),
        (("lru", 2, "items"), r"by must be 'objects' or 'bytes' \(got 'items'\)"),
        (("s3fifo", 9), "a cache of 9 objects leaves no room for the small queue of s3fifo"),
        (("s3fifo", 900, "bytes"), "a cache of 900 bytes leaves no room for the small queue of s3fifo"),
        (("2q", 3), "a cache of 3 objects leaves no room for the A1in queue of 2q"),
        (("slru", 3), "a cache of 3 objects leaves no room for the segment of slru"),
    ],
)
def test_sizes_are_checked(arguments, message):
    with pytest.raises(ValueError, match=message):
        simulate(TINY, *arguments)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"smal": 0.1}, r"the policy 's3fifo' has no option 'smal'.*small"),
        ({"small": 1.5}, r"small of s3fifo must be a number from 0.0001 to 0.9999 \(got 1.5\)"),
        ({"threshold": 1.5}, r"threshold of s3fifo must be an integer from 1 to 3 \(got 1.5\)"),
        ({"small": float("nan")}, r"small of s3fifo must .*got nan"),
        ({"warmup": 4}, r"warmup must be less than the 4 requests in the trace \(got 4\)"),
        ({"warmup": -1}, r"warmup must .*got -1"),
        ({"ttl": 3}, "ttl needs a trace with timestamps"),
        ({"seed": -1}, r"seed must .*got -1"),
        ({"admission": "blom"}, r"unknown admission policy 'blom'; did you mean 'bloom'\?"),
        (
            {"admission": "tinylfu"},
            r"TinyLFU admission works only with lru and slru \(got s3fifo\); try the policy 'wtinylfu'",
        ),
        ({"window": 0}, r"window must .*got 0"),
    ],
)
def test_options_are_checked(options, message):
    with pytest.raises(ValueError, match=message):
        simulate(TINY, "s3fifo", 20, **options)


def test_missing_sizes_or_timestamps_are_reported():
    bare = Trace([1, 2, 1], times=[0, 1, 2])
    with pytest.raises(ValueError, match="by='bytes' needs a trace with object sizes; add sizes, or use by='objects'"):
        simulate(bare, "lru", 2, "bytes")
    with pytest.raises(ValueError, match="SizeLimit needs a trace with object sizes"):
        simulate(bare, "lru", 2, admission=SizeLimit(3))
    for ttl, message in (
        (0, r"ttl must .*got 0"),
        (-1, r"ttl must .*got -1"),
        ("file", r"ttl must be a number of seconds, or 'trace' if the trace has TTLs \(got 'file'\)"),
    ):
        with pytest.raises(ValueError, match=message):
            simulate(bare, "lru", 2, ttl=ttl)
    with pytest.raises(ValueError, match=r"p must be above 0, or nothing is ever cached \(got 0\)"):
        Probability(0)
    with pytest.raises(
        ValueError, match="there are no misses to make a trace from; use a shorter warm-up or a smaller cache"
    ):
        simulate(Trace([1, 1]), "lru", 1, warmup=1).miss_trace()


def test_every_accepted_size_can_hold_an_object():
    """At every size that is accepted, a policy hits in a trace of one object."""
    for name in POLICIES:
        rule, chosen = find_policy(name)
        for size in range(rule.smallest(chosen), 40):
            assert simulate(Trace([1] * 40), name, size).hits > 0, (name, size)
