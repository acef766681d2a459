"""The sampled curve of files against the exact one, and on workers against the client alone."""

import os
import signal
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import numpy as np
import pandas as pd
import pytest
from split_traces import START, drifting_requests, split, write_parts

from scalemodel import cache
from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.cache.file_sampler import SampleDesign
from scalemodel.errors import InputError, InputTypeError
from scalemodel.hashing import hash_keys
from scalemodel.workload import Trace, file_runs, formats, merged_files, run_merge

REQUESTS = drifting_requests(20_000).assign(time=lambda frame: frame["time"] // 1)
RATE = 0.05


def figures(curve):
    return [values.tolist() for values in (curve.sizes, curve.miss_ratios, curve.low, curve.high)], curve.title


@pytest.mark.parametrize("how", ["by time", "by key", "at random"])
def test_each_sample_has_the_order_of_the_merged_trace(tmp_path, monkeypatch, how):
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 1_000)
    monkeypatch.setattr(file_runs, "RUN_ROWS", 2_000)
    monkeypatch.setattr(merged_files, "MAX_WAITING_ROWS", 2_000)
    monkeypatch.setattr(run_merge, "MERGED_ROWS", 1_024)
    write_parts(tmp_path, split(REQUESTS, how, 3), "parquet")
    trace = Trace.read(tmp_path)
    curve = read_lru_curve(tmp_path, rate=RATE)
    sample_of_request = (hash_keys(trace.names) / 2**64 // RATE)[trace.ids]
    scaled_sizes = np.rint(curve.sizes * RATE).astype(int).tolist()
    samples = [trace.take(sample_of_request == index) for index in range(10)]
    misses = [[cache.simulate(sample, "lru", size).misses for size in scaled_sizes] for sample in samples]
    assert curve.miss_ratios == pytest.approx(np.mean(misses, axis=0) / (RATE * len(REQUESTS)))
    assert (curve.method, curve.requests) == ("shards", len(REQUESTS))
    exact = miss_ratio_curve(Trace(REQUESTS["key"].to_numpy()))
    assert ((curve.low <= exact.at(curve.sizes)) & (exact.at(curve.sizes) <= curve.high)).all()
    assert curve.compulsory == pytest.approx(exact.compulsory, rel=0.1)


def test_files_without_times_and_a_single_file_can_be_sampled(tmp_path):
    paths = write_parts(tmp_path, split(REQUESTS[["key"]], "by time", 3))
    (whole,) = write_parts(tmp_path / "whole", [REQUESTS[["key"]]])
    with ThreadPoolExecutor(2) as pool:
        curve = read_lru_curve(paths, rate=RATE, executor=pool)
        assert figures(curve)[0] == figures(read_lru_curve(whole, rate=RATE))[0]
        with pytest.raises(InputError, match="they have no times"):
            read_lru_curve(tmp_path, rate=RATE, executor=pool)


def test_a_key_is_in_the_same_sample_in_files_of_integers_and_of_texts(tmp_path):
    first, second = (part.astype({"key": str}) for part in split(REQUESTS, "by time", 2))
    second.iloc[-1, 1] = "text"
    write_parts(tmp_path, [first, second])
    (whole,) = write_parts(tmp_path / "whole", [pd.concat([first, second])])
    assert figures(read_lru_curve(tmp_path, rate=RATE))[0] == figures(read_lru_curve(whole, rate=RATE))[0]


def fills():
    """Return a log in which each key is read, written by another server at once, and read again later."""
    keys = np.repeat(np.arange(2_000), 3) - np.tile([0, 0, 300], 2_000)
    log = pd.DataFrame({"time": START + np.arange(6_000), "key": keys, "write": np.tile([False, True, False], 2_000)})
    return [log[log["write"]], log[~log["write"]]]


def commands():
    operations = np.resize(["get", "get", "set", "get", "del"], len(REQUESTS))
    return split(REQUESTS.assign(op=operations, ttl=20 * (operations == "set")), "by key", 2)


@pytest.mark.filterwarnings("ignore:the curve can be several points off")
@pytest.mark.parametrize("parts", [commands(), fills()], ids=["commands", "fills"])
def test_only_minisim_samples_the_log_of_a_cache(tmp_path, parts):
    write_parts(tmp_path, parts, "parquet")
    with ThreadPoolExecutor(2) as pool:
        curve = read_lru_curve(tmp_path, rate=RATE, executor=pool)
    exact = read_lru_curve(tmp_path)
    assert (curve.method, curve.count, curve.title) == ("exact", "reads", exact.title)
    assert curve.low.tolist() == curve.high.tolist() == exact.miss_ratios.tolist()
    sampled = miss_ratio_curve(tmp_path, "minisim", rate=RATE)
    assert ((sampled.low <= exact.at(sampled.sizes)) & (exact.at(sampled.sizes) <= sampled.high)).all()


@pytest.mark.filterwarnings("ignore:the curve can be several points off")
def test_the_writes_in_a_sample_without_reads_are_no_misses(tmp_path):
    is_first_sample = hash_keys(REQUESTS["key"].to_numpy()) / 2**64 < 0.5
    log = REQUESTS.assign(op=np.where(is_first_sample, "set", "get"))
    write_parts(tmp_path, [log], "parquet")
    expected = log["key"][~is_first_sample].nunique() / np.count_nonzero(~is_first_sample)
    curves = read_lru_curve(tmp_path, rate=0.5), miss_ratio_curve(tmp_path, "minisim", rate=0.5)
    assert [curve.compulsory for curve in curves] == pytest.approx([expected] * 2)


def test_a_small_trace_gets_the_exact_curve(tmp_path):
    write_parts(tmp_path, split(REQUESTS, "by key", 2), "parquet")
    with ThreadPoolExecutor(2) as pool:
        curve = read_lru_curve(tmp_path, rate=0.001, executor=pool)
    assert (curve.method, curve.count, curve.title) == ("exact", "requests", read_lru_curve(tmp_path).title)
    assert curve.low.tolist() == curve.high.tolist() == read_lru_curve(tmp_path).miss_ratios.tolist()


def test_a_log_of_reads_alone_is_sampled(tmp_path):
    write_parts(tmp_path, split(REQUESTS.assign(op="GET"), "by key", 2), "parquet")
    assert read_lru_curve(tmp_path, rate=RATE).method == "shards"


def test_a_sampled_curve_names_the_commands_that_it_ignores(tmp_path):
    paths = write_parts(tmp_path, split(REQUESTS[:4_000], "by time", 2), "redis-monitor")
    paths[0].write_text(f'{paths[0].read_text("utf-8")}{START}.0 [0 lua] "FLUSHALL"\n', encoding="utf-8")
    curve = read_lru_curve(paths, rate=RATE)
    assert curve.method == "shards"
    assert "ignores FLUSHALL" in curve.title


def test_a_single_file_is_sampled_even_if_its_times_cannot_be_read(tmp_path):
    (path,) = write_parts(tmp_path, [REQUESTS[:4_000].astype({"time": object})])
    path.write_bytes(path.read_bytes() + b"soon,1,1\n")
    with pytest.warns(UserWarning, match="in the order of its lines"):
        assert read_lru_curve(path, rate=RATE).method == "shards"


def test_the_client_gets_the_warnings_and_errors_of_the_workers(tmp_path):
    parts = [part.rename(columns={"key": "page_key", "size": "user"}) for part in split(REQUESTS, "by time", 3)]
    paths = write_parts(tmp_path, parts)
    with ThreadPoolExecutor(2) as pool:
        with pytest.warns(UserWarning, match="'page_key' is read as the keys") as warnings:
            read_lru_curve(paths, rate=RATE, executor=pool)
        assert [warning.filename for warning in warnings] == [__file__]
        paths[1].write_bytes(paths[1].read_bytes() + b"1,2\n")
        with pytest.raises(InputError, match=f"{paths[1].name}: a row has 2 fields"):
            read_lru_curve(paths, rate=RATE, executor=pool)


def test_wrong_arguments(tmp_path):
    (path,) = write_parts(tmp_path, [REQUESTS[:10]], "npz")
    with pytest.raises(InputError, match="rate"):
        read_lru_curve(path, rate=0)
    with pytest.raises(InputTypeError, match="executor must be"):
        read_lru_curve(path, rate=RATE, executor=2)
    with ThreadPoolExecutor(1) as pool, pytest.warns(UserWarning, match="the executor is not used"):
        assert read_lru_curve(path, executor=pool).method == "exact"


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::ResourceWarning", "ignore::pytest.PytestUnraisableExceptionWarning")
def test_a_cluster_gives_the_local_results_even_if_a_worker_is_killed(tmp_path, monkeypatch):
    distributed = pytest.importorskip("distributed")
    write_parts(tmp_path / "logs", split(REQUESTS, "at random", 12), "npz")
    trace = Trace(REQUESTS["key"].to_numpy())

    class Killer(distributed.WorkerPlugin):
        """Kills the process of the first worker that begins its third task, while it holds results and arguments."""

        def __init__(self, mark):
            self.mark = mark
            self.tasks = 0

        def transition(self, key, start, finish, **_):
            self.tasks += finish == "executing"
            if self.tasks == 3 and not self.mark.exists():
                self.mark.touch()
                os.kill(os.getpid(), signal.SIGKILL if hasattr(signal, "SIGKILL") else signal.SIGTERM)

    options = {"n_workers": 2, "threads_per_worker": 1, "host": "127.0.0.1", "dashboard_address": None}
    with distributed.LocalCluster(**options) as cluster, distributed.Client(cluster) as client:
        monkeypatch.chdir(tmp_path)  # the workers stay in another folder
        sampled = partial(read_lru_curve, "logs", rate=RATE)
        swept = partial(cache.sweep, trace, ["lru"], range(10, 90, 10))
        assert figures(sampled(executor=client)) == figures(sampled())
        client.register_plugin(Killer(tmp_path / "first"), name="killer")
        assert figures(sampled(executor=client)) == figures(sampled())
        assert (tmp_path / "first").exists()

        client.wait_for_workers(2, timeout=60)
        raced = partial(cache.compare_curves, "logs", ["lru", "fifo"], "minisim", "bytes", rate=0.5, warmup=0.2)
        with pytest.warns(UserWarning, match="several points off"):
            local, shared = ([*map(figures, raced(executor=executor).curves)] for executor in (None, client))
        client.register_plugin(Killer(tmp_path / "policies"), name="killer")
        with pytest.warns(UserWarning, match="several points off"):
            assert [*map(figures, raced(executor=client).curves)] == shared == local
        assert (tmp_path / "policies").exists()

        client.wait_for_workers(2, timeout=60)
        client.register_plugin(Killer(tmp_path / "second"), name="killer")
        pickles = []
        monkeypatch.setattr(Trace, "__getstate__", lambda self: pickles.append(1) or vars(self), False)
        assert swept(executor=client).equals(swept())
        assert (tmp_path / "second").exists()
        assert 0 < len(pickles) < 8


def test_the_keys_of_posts_take_no_place_in_a_sample(tmp_path):
    keys = np.arange(3000)
    is_post = keys % 3 == 0
    log = pd.DataFrame({"key": np.where(is_post, -1 - keys, keys % 300), "op": np.where(is_post, "POST", "GET")})
    write_parts(tmp_path, [log], "parquet")
    curve = read_lru_curve(tmp_path, rate=0.5)
    assert (curve.method, curve.sizes[-1]) == ("shards", 200)
    assert curve.compulsory == pytest.approx((1000 + 200) / 3000)


def test_sampling_ends_at_the_first_run_of_the_log_of_a_cache(tmp_path, monkeypatch):
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 1_000)
    monkeypatch.setattr(file_runs, "RUN_ROWS", 2_000)
    write_parts(tmp_path, commands(), "parquet")
    hashed_rows = []
    hashes = SampleDesign.hashes
    monkeypatch.setattr(SampleDesign, "hashes", lambda self, keys: hashed_rows.append(len(keys)) or hashes(self, keys))
    assert read_lru_curve(tmp_path, rate=RATE).method == "exact"
    assert sum(hashed_rows) == 2_000


def test_one_file_with_only_the_commands_of_a_cache_does_not_end_the_sampling(tmp_path):
    first, second = split(REQUESTS, "by key", 2)
    first = first.assign(op=np.resize(["get", "delete"], len(first)))
    write_parts(tmp_path, [first, second.assign(op=np.resize(["get", "update"], len(second)))], "parquet")
    assert read_lru_curve(tmp_path, rate=0.5).method == "shards"


def test_sets_without_reads_are_sampled(tmp_path):
    write_parts(tmp_path, [REQUESTS.assign(op="set")], "parquet")
    assert read_lru_curve(tmp_path, rate=0.5).method == "shards"


def test_one_set_in_a_log_of_http_does_not_end_the_sampling(tmp_path):
    log = REQUESTS.assign(op=["SET", *np.resize(["GET", "GET", "POST"], len(REQUESTS) - 1)])
    write_parts(tmp_path, [log], "parquet")
    assert read_lru_curve(tmp_path, rate=0.5).method == "shards"
