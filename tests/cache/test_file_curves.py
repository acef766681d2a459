"""Curves from samples that are drawn while reading, against the same samples of the loaded trace and exact curves."""

import gzip
import io
import json
import sys
import threading
import tracemalloc
from collections import OrderedDict
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from click.testing import CliRunner
from inline_snapshot import snapshot
from outside_data import dataset
from split_traces import START, drifting_requests, split, write_parts
from wording import says

from scalemodel._base import progress
from scalemodel.cache import (
    POLICIES,
    AdaptSize,
    compare_curves,
    file_curves,
    file_sampler,
    miss_ratio_curve,
    read_lru_curve,
    simulate,
    size_sketch,
)
from scalemodel.cli import main
from scalemodel.display import format_bytes, format_count
from scalemodel.errors import InputError, InputTypeError
from scalemodel.hashing import hash_keys
from scalemodel.workload import Trace, file_runs, formats, merged_files, run_merge

REQUESTS = drifting_requests(20_000).assign(time=lambda frame: frame["time"] // 1)
RATE = 0.05
SIZES = [400, 800]
RECORD = np.dtype([("time", "<u4"), ("id", "<u8"), ("size", "<u4"), ("next", "<i8")])


@pytest.fixture(autouse=True)
def small_limits(monkeypatch):
    """Let short files have several blocks and runs, wait on disk, and give samples without a warning."""
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 3_000)
    monkeypatch.setattr(file_runs, "RUN_ROWS", 3_000)
    monkeypatch.setattr(merged_files, "MAX_WAITING_ROWS", 5_000)
    monkeypatch.setattr(run_merge, "MERGED_ROWS", 4_096)
    monkeypatch.setattr(file_curves, "MIN_RELIABLE_KEYS", 0)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("logs")
    write_parts(folder, split(REQUESTS, "at random", 3), "npz")
    return folder


def sampled(path, policy="lru", by="objects", **options):
    return miss_ratio_curve(path, "minisim", policy, by, **{"sizes": SIZES, "rate": RATE} | options)


def masks(trace, count=10, rate=RATE):
    sample_of_request = (hash_keys(trace.names) / 2**64 // rate)[trace.ids]
    return [sample_of_request == index for index in range(count)]


def plain_ratios(trace, policy="lru", by="objects", sizes=SIZES, count=10, warmup=0, **options):
    """Replay the samples of a loaded trace, and divide their misses by their share of all requests."""
    misses = np.zeros(len(sizes))
    for mask in masks(trace, count):
        for index, size in enumerate(sizes):
            hit = simulate(trace.take(mask), policy, round(size * RATE), by, **options).hit
            misses[index] += np.count_nonzero(hit[mask[:warmup].sum() :] == 0)
    return misses / (count * RATE * (trace.requests - warmup))


def write_records(path, keys, sizes=100, times=0):
    records = np.zeros(len(keys), RECORD)
    records["id"] = keys
    records["size"] = sizes
    records["time"] = times
    records["next"] = -1
    records.tofile(path)
    return path


@pytest.mark.slow
@pytest.mark.weekly(unless=["lru", "belady"])
@pytest.mark.parametrize("policy", POLICIES)
def test_every_policy_replays_the_samples_of_the_merged_trace(folder, policy):
    for by, sizes in (("objects", [2_400]), ("bytes", [240_000])):
        curve = sampled(folder, policy, by, sizes=sizes, salts=3, rate=RATE)
        assert curve.miss_ratios == pytest.approx(plain_ratios(Trace.read(folder), policy, by, sizes, count=3))


def test_belady_uses_the_next_requests_within_a_sample(tmp_path):
    path = write_records(tmp_path / "t.oracleGeneral", REQUESTS["key"], times=REQUESTS["time"])  # with no next uses
    assert sampled(path, "belady", sizes=[60]).miss_ratios == pytest.approx(
        plain_ratios(Trace.read(path), "belady", sizes=[60])
    )


def test_lru_has_the_samples_of_read_lru_curve(folder):
    curve = miss_ratio_curve(folder, "minisim", rate=RATE)
    stack_curve = read_lru_curve(folder, rate=RATE)
    assert curve.sizes.tolist() == stack_curve.sizes.tolist()
    for name in ("miss_ratios", "low", "high", "compulsory", "requests"):
        assert getattr(curve, name) == pytest.approx(getattr(stack_curve, name))


def test_a_hot_key_outside_the_samples_still_counts_as_hits(tmp_path):
    keys = np.zeros(40_000, np.int64)
    keys[::4] = np.arange(1, 10_001)
    curve = sampled(write_records(tmp_path / "t.oracleGeneral", keys), rate=0.01)
    assert curve.requests == 40_000
    assert curve.miss_ratios == pytest.approx(0.25, abs=0.02)


def test_files_are_read_once_for_all_policies_and_a_search(folder, monkeypatch):
    reads = Mock(side_effect=file_sampler._sample_of_file)
    monkeypatch.setattr(file_sampler, "_sample_of_file", reads)
    curves = compare_curves(folder, ["lru", "fifo"], "minisim", rate=RATE, sizes=[200, 2_000], salts=3)
    target = curves.curves[0].miss_ratios.mean()
    size = curves.sizes_for(target)["lru"]
    assert reads.call_count == 3
    smaller, larger = sampled(folder, sizes=[size - 2, size], salts=3).miss_ratios
    assert smaller > target >= larger


@pytest.mark.parametrize(("how", "misplaced"), [("by time", 0), ("at random", 2)])
@pytest.mark.parametrize("warmup", [0.4, 8_000])
def test_a_warm_up_counts_requests_of_the_whole_trace(tmp_path, how, misplaced, warmup):
    hot_key = np.flatnonzero(hash_keys(np.arange(100)) / 2**64 < RATE)[0]
    is_hot = (np.arange(len(REQUESTS)) < 7_000) & (np.arange(len(REQUESTS)) % 10 > 0)  # so samples are dense early
    write_parts(tmp_path, split(REQUESTS.assign(key=np.where(is_hot, hot_key, REQUESTS["key"])), how, 3), "npz")
    trace = Trace.read(tmp_path)
    curve = sampled(tmp_path, warmup=warmup, salts=2)
    tolerance = (misplaced + 0.01) / (2 * RATE * 12_000)  # the other files' rows are known only up to their samples
    assert curve.requests == 12_000
    assert curve.miss_ratios == pytest.approx(plain_ratios(trace, count=2, warmup=8_000), abs=tolerance)
    first_requests = sum(np.count_nonzero((trace.first & mask)[8_000:]) for mask in masks(trace, 2))
    assert curve.compulsory == pytest.approx(first_requests / (2 * RATE * 12_000), abs=tolerance)


def test_a_warm_up_counts_the_files_without_a_sampled_key(tmp_path):
    idle_key = np.flatnonzero(hash_keys(np.arange(100)) / 2**64 > 0.5)[0]
    log = REQUESTS.assign(key=np.where(np.arange(len(REQUESTS)) < 5_000, idle_key, REQUESTS["key"]))
    write_parts(tmp_path, [log[:5_000], log[5_000:]], "npz")
    curve = sampled(tmp_path, warmup=8_000, salts=2)
    assert curve.miss_ratios == pytest.approx(plain_ratios(Trace.read(tmp_path), count=2, warmup=8_000))


@pytest.mark.parametrize("idle_requests", [16_000, 20_000], ids=["until a failover", "throughout"])
def test_a_warm_up_counts_the_requests_of_an_idle_server_as_they_arrive(tmp_path, idle_requests):
    idle_key = np.flatnonzero(hash_keys(np.arange(100)) / 2**64 > 0.5)[0]
    standby_keys = np.where(np.arange(len(REQUESTS)) < idle_requests, idle_key, REQUESTS["key"] + 10_000)
    write_parts(tmp_path, [REQUESTS, REQUESTS.assign(key=standby_keys)], "npz")
    expected = plain_ratios(Trace.read(tmp_path), count=2, warmup=16_000)
    assert sampled(tmp_path, warmup=16_000, salts=2).miss_ratios == pytest.approx(expected, abs=0.002)


def cache_log():
    random = np.random.default_rng(0)
    operations = random.choice(["get", "set", "delete", "pttl"], len(REQUESTS), p=[0.6, 0.25, 0.05, 0.1])
    return REQUESTS.assign(op=operations, ttl=np.where(operations == "set", 20, 0))


@pytest.mark.parametrize(("policy", "by", "size"), [("lru", "objects", 400), ("fifo", "bytes", 40_000)])
def test_a_caches_log_keeps_its_deletes_and_ttls_and_counts_only_reads(tmp_path, policy, by, size):
    log = cache_log()
    write_parts(tmp_path, split(log, "by time", 2), "parquet")
    trace = Trace.read(tmp_path)
    reads = np.count_nonzero(log["op"] == "get")
    curve = sampled(tmp_path, policy, by, sizes=[size], salts=3)
    parts = [miss_ratio_curve(trace.take(mask), "exact", policy, by, sizes=[size * RATE]) for mask in masks(trace, 3)]
    assert (curve.count, curve.requests) == ("reads", reads)
    assert curve.miss_ratios == pytest.approx(sum(part.misses for part in parts) / (3 * RATE * reads))
    assert curve.compulsory == pytest.approx(
        sum(part.compulsory * part.requests for part in parts) / (3 * RATE * reads)
    )


def test_the_default_sizes_hold_the_values_of_a_log_that_deletes_its_keys(tmp_path):
    rows = [("set", 1000), ("get", 1000), ("delete", 20)]
    log = pd.concat(pd.DataFrame({"key": np.arange(2_000), "op": op, "size": size}) for op, size in rows)
    (path,) = write_parts(tmp_path, [log.reset_index(drop=True)], "parquet")
    curve = sampled(path, by="bytes", sizes=None, rate=0.5)
    assert curve.sizes[-1] == miss_ratio_curve(Trace.read(path), by="bytes").sizes[-1] == 2_000_000
    assert curve.miss_ratios[-1] <= 0.55  # a sample with more than its share of the keys still misses


def test_a_caches_log_counts_the_reads_after_its_warm_up(tmp_path):
    (path,) = write_parts(tmp_path, [cache_log()], "parquet")
    exact = miss_ratio_curve(Trace.read(path), sizes=SIZES, warmup=0.5)
    curve = sampled(path, rate=1, warmup=0.5)
    assert (curve.requests, curve.compulsory) == (exact.requests, pytest.approx(exact.compulsory))
    assert curve.miss_ratios == pytest.approx(exact.miss_ratios)
    assert curve._limits.first_reads == exact._limits.first_reads > 0
    assert sampled(path, read_options={"count": "requests"}).requests == len(REQUESTS)


@pytest.mark.parametrize(("delay", "count"), [(0, "reads"), (150, "requests")], ids=["fills", "later writes"])
def test_fills_are_recognised_before_sampling_and_across_files(tmp_path, monkeypatch, delay, count):
    monkeypatch.setattr(file_runs, "RUN_ROWS", file_sampler.EXAMINED_REQUESTS)  # a run has at least these
    keys = np.repeat(np.arange(3_000), 4) - np.tile([0, 300, 600, 600 + delay], 3_000)
    is_write = np.tile([False, False, False, True], 3_000)
    log = pd.DataFrame({"time": START + np.arange(12_000), "key": keys + 1000, "write": is_write})
    write_parts(tmp_path, [log[is_write], log[~is_write]], "parquet")
    assert sampled(tmp_path).count == miss_ratio_curve(Trace.read(tmp_path), sizes=SIZES).count == count


def test_only_the_files_that_can_begin_the_trace_keep_their_first_requests(monkeypatch):
    monkeypatch.setattr(file_sampler, "EXAMINED_REQUESTS", 15)
    starts = {f"{name}": 10 * (name // 3) for name in reversed(range(90))}  # three servers, with the newest files first
    openings = file_sampler._Openings(list(starts))
    for name in np.random.default_rng(0).permutation(list(starts)):
        times = starts[name] + np.arange(10.0)
        openings.add(name, file_runs.SortedRun({"keys": times, "times": times}, 10, times[0], times[-1]))
    assert {"0", "1", "2", "88", "89"} <= set(openings.runs)
    assert len(openings.runs) < 20


def test_a_quiet_file_that_begins_early_keeps_its_first_requests(monkeypatch):
    monkeypatch.setattr(file_sampler, "EXAMINED_REQUESTS", 10)
    openings = file_sampler._Openings(["busy", "quiet", "later"])
    for name, start, end in [("later", 10, 20), ("quiet", 9, 100), ("busy", 0, 9)]:
        times = np.linspace(start, end, 10)
        openings.add(name, file_runs.SortedRun({"keys": times, "times": times}, 10, start, end))
        openings._kept_files = 0  # so that the next file drops those that are not needed
    assert set(openings.runs) == {"busy", "quiet"}


def test_an_access_logs_sizes_are_corrected_over_all_files(tmp_path):
    line = '10.0.0.1 - - [02/Mar/2026:10:00:0{} +0000] "GET /episode/{} HTTP/1.1" {} {}\n'
    for second, (status, size) in enumerate([(206, 1_000), (206, 1_000), (200, 1_000_000)]):
        keys = np.random.default_rng(second).permutation(1000)
        (tmp_path / f"{second}.log").write_text(
            "".join(line.format(second, key, status, size) for key in keys), encoding="utf-8"
        )
    curve = sampled(tmp_path, by="bytes", sizes=[2 * 10**7, 2 * 10**9], rate=0.1)
    assert curve.miss_ratios == pytest.approx([1, 1 / 3], abs=0.02)


def test_ttl_is_seconds_in_a_curve_and_a_column_in_its_read_options(tmp_path):
    log = REQUESTS.rename(columns={"key": "url"}).assign(max_age=30, client=1)
    (path,) = write_parts(tmp_path, [log], "parquet")
    path = path.rename(tmp_path / "export")
    read_options = {"format": "parquet", "key": "url", "ttl": "max_age"}
    trace = Trace.read(path, **read_options)
    for ttl, seconds in ((5, 5), ("trace", 30)):
        curve = sampled(path, ttl=ttl, read_options=read_options, salts=2)
        assert curve.miss_ratios == pytest.approx(plain_ratios(trace, count=2, ttl=seconds))


class Own:
    """LRU with options that are named like those of a reader. It notes what it was given."""

    given = None

    def __init__(self, capacity, order=0, count=0, key=0, format=0, executor=0, read_options=0):
        Own.given = order, count, key, format, executor, read_options
        self.keys = OrderedDict()

    def hit(self, key):
        self.keys.move_to_end(key)

    def insert(self, key, size):
        self.keys[key] = None

    def evict(self):
        return self.keys.popitem(last=False)[0]


def test_a_users_policy_keeps_its_options(folder):
    options = {"order": 1, "count": 2, "key": 3, "format": 4}
    assert sampled(folder, Own, salts=2, **options).at(400) == sampled(folder, salts=2).at(400)
    assert Own.given == (1, 2, 3, 4, 0, 0)
    miss_ratio_curve([1, 2, 1], policy=Own, sizes=[1], executor=5, read_options=6, **options)
    assert Own.given == (1, 2, 3, 4, 5, 6)
    compare_curves([1, 2, 1], [Own], sizes=[1], executor=None)
    assert Own.given == (0, 0, 0, 0, None, 0)


def test_paths_name_files_and_strings_stay_keys(folder):
    paths = sorted(folder.iterdir())
    for files in (paths, folder.glob("*"), str(folder), f"{folder}/*.npz"):
        assert sampled(files, salts=1).requests == len(REQUESTS)
    assert miss_ratio_curve([*map(str, paths)], "minisim").requests == 3


def test_keys_only_keeps_the_order_of_one_file(tmp_path):
    (path,) = write_parts(tmp_path, [REQUESTS.sample(frac=1, random_state=0)], "npz")
    curve = sampled(path, salts=2, read_options={"keys_only": True})
    assert curve.miss_ratios == pytest.approx(plain_ratios(Trace.read(path, keys_only=True), count=2))


def test_keys_only_still_merges_files_by_their_times(tmp_path):
    write_parts(tmp_path, split(REQUESTS, "at random", 2), "parquet")
    curve = sampled(tmp_path, salts=2, read_options={"keys_only": True})
    assert curve.miss_ratios == pytest.approx(plain_ratios(Trace.read(tmp_path), count=2))


def test_the_default_sizes_end_at_the_last_sizes_of_objects_that_shrink(tmp_path):
    path = write_records(tmp_path / "t.oracleGeneral", np.tile(np.arange(2_000), 2), np.repeat([1000, 300], 2_000))
    assert sampled(path, by="bytes", sizes=None, rate=0.5).sizes[-1] == Trace.read(path).footprint_bytes == 600_000


def test_a_warm_up_does_not_hide_a_joined_copy(tmp_path):
    write_parts(tmp_path, [*split(REQUESTS, "at random", 2), REQUESTS], "npz")
    with pytest.raises(InputError, match="would count twice"):
        sampled(tmp_path, warmup=0.5, salts=2)


def test_a_joined_copy_beside_its_parts_is_refused(tmp_path):
    write_parts(tmp_path, [*split(REQUESTS, "by time", 2), REQUESTS], "npz")
    with pytest.raises(InputError, match="would count twice"):
        sampled(tmp_path, rate=0.02)


def test_a_seed_draws_other_samples(folder):
    assert sampled(folder, seed=1, salts=1).at(400) != sampled(folder, salts=1).at(400)


@pytest.mark.parametrize(
    ("options", "reason"),
    [({"admission": AdaptSize(5_000)}, "AdaptSize adapts"), ({"rate": 0.001}, "a sample has about . keys")],
)
def test_a_fallback_says_that_it_loads_the_trace(folder, options, reason):
    with pytest.warns(UserWarning, match=f"the whole trace is loaded into memory .* because {reason}"):
        curve = sampled(folder, by="bytes", sizes=[40_000], **options)
    exact = simulate(Trace.read(folder), "lru", 40_000, "bytes", admission=options.get("admission"))
    assert (curve.method, curve.low, curve.miss_ratios) == ("exact", exact.miss_ratio, exact.miss_ratio)


def test_standard_input_says_that_it_is_loaded(monkeypatch):
    keys = "".join(f"user:{key}\n" for key in REQUESTS["key"])
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(keys.encode()), "utf-8"))
    with pytest.warns(UserWarning, match="loaded into memory, because standard input is no file"):
        assert sampled("-").requests == len(REQUESTS)


def test_samples_of_few_keys_name_a_rate_that_gives_enough(tmp_path, monkeypatch):
    monkeypatch.setattr(file_curves, "MIN_RELIABLE_KEYS", 1000)
    path = write_records(tmp_path / "t.oracleGeneral", np.arange(30_000))
    with pytest.warns(UserWarning, match=r"several points off.* about [23]\d\d keys.* rate=0.05 "):
        sampled(path, rate=0.01)
    sampled(path, rate=0.05)


def test_large_objects_draw_a_warning_even_if_no_sample_has_one(tmp_path):
    keys = np.tile(np.arange(20_000), 2)
    is_large = (hash_keys(keys) / 2**64 > 0.5) & (keys < 400)
    path = write_records(tmp_path / "t.oracleGeneral", keys, np.where(is_large, 100_000, 100))
    with pytest.warns(UserWarning, match=r"objects with up to 9\d% of the bytes.* rate=0.02 "):
        sampled(path, by="bytes", sizes=[5_000_000], rate=0.01)


def test_the_sketch_of_sizes_depends_on_no_order_and_estimates_the_bytes(monkeypatch):
    monkeypatch.setattr(size_sketch, "CHUNK_REQUESTS", 5_000)
    random = np.random.default_rng(0)
    sizes = 1 + random.lognormal(10, 2.2, 30_000).astype(np.int64)
    hashes = hash_keys(np.arange(30_000))
    whole, joined = size_sketch.SizeSketch(), size_sketch.SizeSketch()
    whole.add(hashes, sizes)
    for rows in np.split(random.permutation(np.tile(np.arange(30_000), 2)), 3):
        part = size_sketch.SizeSketch()
        part.add(np.tile(hashes[rows], 2), np.append(sizes[rows], sizes[rows] // 2))
        joined.add(part.hashes, part.sizes)
    assert (joined.hashes.tolist(), joined.sizes.tolist()) == (whole.hashes.tolist(), whole.sizes.tolist())
    assert whole.object_sizes().cumulative_bytes[-1] == pytest.approx(sizes.sum(), rel=0.02)


def test_a_clock_that_stands_still_keeps_the_order_and_the_memory_of_a_block(tmp_path):
    path = write_records(tmp_path / "t.oracleGeneral", np.arange(300_000) // 2 % 50_000, times=7)
    sampled(path, rate=0.001, sizes=[1000])
    tracemalloc.start()
    curve = sampled(path, rate=0.001, sizes=[1000])
    peak_bytes = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak_bytes < path.stat().st_size / 2
    assert curve.miss_ratios == pytest.approx(3 * curve.compulsory)  # each second request repeats the one before


@pytest.mark.parametrize("tick_rows", [(2_500, 7_000), (6_000, 9_000), (20_000, 3_000)])
def test_ticks_that_are_longer_than_a_run_are_merged_as_in_the_loaded_trace(tmp_path, monkeypatch, tick_rows):
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 1_000)
    for server, rows in enumerate(tick_rows):
        keys = REQUESTS["key"][server::2]
        write_records(tmp_path / f"{server}.oracleGeneral", keys, times=START + 1 + np.arange(len(keys)) // rows)
    curve = sampled(tmp_path, salts=3)
    assert curve.miss_ratios == pytest.approx(plain_ratios(Trace.read(tmp_path), count=3))


@pytest.mark.parametrize("suffix", ["", ".gz", ".zst"])
def test_a_file_that_is_truncated_near_its_end_is_named(tmp_path, suffix):
    paths = write_parts(tmp_path, split(REQUESTS, "by time", 2), "oracleGeneral")
    data = paths[1].read_bytes()
    data = {"": data, ".gz": gzip.compress(data, 1), ".zst": pa.compress(data, "zstd", asbytes=True)}[suffix]
    paths[1].unlink()
    (tmp_path / f"last.oracleGeneral{suffix}").write_bytes(data[:-10])
    with pytest.raises(InputError, match=f"last.oracleGeneral{suffix} is (damaged or )?truncated"):
        sampled(tmp_path)


def test_threads_give_the_same_curve(folder):
    with ThreadPoolExecutor(2) as pool:
        curves = [sampled(folder, by="bytes", sizes=None, salts=2, executor=executor) for executor in (pool, None)]
    assert curves[0].to_frame().equals(curves[1].to_frame())


def test_the_progress_within_one_file_counts_its_requests(tmp_path, monkeypatch):
    lines = []
    add_run = file_sampler._add_run

    def note_progress(*arguments):
        lines.append([stage.text() for stage in progress._stages if stage.shown and stage.label])
        add_run(*arguments)

    monkeypatch.setattr(file_sampler, "_add_run", note_progress)
    sampled(write_records(tmp_path / "t.oracleGeneral", np.arange(7_000)), salts=1)
    assert lines[-1] == ["Sampling 0/1 files", "Reading 6,000 requests"]


def test_ctrl_c_stops_a_thread_within_its_file(tmp_path, monkeypatch):
    path = write_records(tmp_path / "t.oracleGeneral", np.arange(30_000), times=np.arange(30_000))
    has_begun, is_interrupted = threading.Event(), threading.Event()
    add_run = Mock(side_effect=lambda *_: (has_begun.set(), is_interrupted.wait(10)))
    monkeypatch.setattr(file_sampler, "_add_run", add_run)

    def interrupt(futures):
        has_begun.wait(10)
        raise KeyboardInterrupt

    monkeypatch.setattr("concurrent.futures.as_completed", interrupt)
    with ThreadPoolExecutor(1) as pool:
        with pytest.raises(KeyboardInterrupt):
            sampled(path, executor=pool)
        is_interrupted.set()
    assert add_run.call_count == 1


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"policy": "lur"}, "lru"),
        ({"key": "url"}, "read_options"),
        ({"ttl": "max_age"}, "read_options"),
        ({"samples": 100}, "set rate="),
        ({"sizes": [0]}, "cache size"),
        ({"by": "kB"}, "by must be"),
        ({"executor": 2}, "executor must be"),
        ({"read_options": "csv"}, "read_options must be"),
    ],
)
def test_wrong_arguments_are_refused_before_reading(folder, monkeypatch, options, message):
    monkeypatch.setattr(file_sampler, "_sample_of_file", None)
    with pytest.raises((InputError, InputTypeError), match=message):
        sampled(folder, **options)


def test_files_need_minisim_and_their_arguments_need_files(folder, tmp_path):
    with pytest.raises(InputTypeError, match='only with the method "minisim"'):
        miss_ratio_curve(folder)
    with pytest.raises(InputError, match="read_options applies only to files"):
        miss_ratio_curve([1, 2], read_options={"key": "url"})
    with pytest.raises(InputError, match="needs a trace with object sizes"):
        sampled(write_parts(tmp_path, [REQUESTS[["key"]]], "npz"), by="bytes")


def test_mrc_streams_several_policies_in_bytes(folder):
    arguments = ["mrc", str(folder), "--stream", "--method", "minisim", "--rate", "0.5", "--bytes", "--miss", "20%"]
    arguments += ["--policy", "lru,fifo"]
    answer = json.loads(CliRunner().invoke(main, [*arguments, "--json"]).stdout)
    curves = compare_curves(folder, ["lru", "fifo"], "minisim", "bytes", rate=0.5)
    assert (answer["requests"], answer["enough"]) == (len(REQUESTS), curves.sizes_for(0.2))
    assert answer["server_bytes"] > answer["enough"]["lru"]
    title = " ".join(CliRunner().invoke(main, arguments).stdout.split())
    trace = Trace.read(folder)  # two samples of 50% have all of it
    figures = format_count(trace.objects), format_bytes(trace.footprint_bytes)
    assert says(title, snapshot("Trace: 20k requests for an estimated {} objects and {}"), *figures)


@pytest.mark.parametrize(
    "step", ["scalemodel.workload.trace.checked_columns", "scalemodel.cache.exact_curves.simulate"]
)
def test_a_lack_of_memory_advises_sampling_while_reading(folder, monkeypatch, step):
    monkeypatch.setattr(step, Mock(side_effect=MemoryError))
    for trace in (folder, next(folder.iterdir())):
        result = CliRunner().invoke(main, ["mrc", str(trace), "--policy", "fifo"])
        assert result.exit_code == 2
        assert "--stream --method minisim" in " ".join(result.output.split())


@pytest.mark.weekly
def test_samples_of_a_twitter_trace_are_within_a_point_and_their_band_holds(tmp_path, monkeypatch):
    monkeypatch.undo()
    trace = Trace.read(dataset("twitter_cluster52"), keys_only=True)
    policies = ["lru", "s3fifo", "sieve"]
    sizes = np.geomspace(2_000, trace.objects, 8)
    exact = np.array([curve.miss_ratios for curve in compare_curves(trace, policies, sizes=sizes).curves])
    errors, is_inside = [], []
    for seed in range(20):
        names = np.random.default_rng(seed).integers(2**62, size=trace.objects)
        path = write_records(tmp_path / "t.oracleGeneral", names[trace.ids])
        curves = compare_curves(path, policies, "minisim", sizes=sizes, rate=0.01).curves
        errors.append([abs(curve.miss_ratios - ratios).mean() for curve, ratios in zip(curves, exact, strict=True)])
        is_inside.append([(c.low <= ratios) & (ratios <= c.high) for c, ratios in zip(curves, exact, strict=True)])
    assert (np.mean(errors, axis=0) <= 0.01).all()
    assert (np.mean(is_inside, axis=(0, 2)) >= 0.9).all()
