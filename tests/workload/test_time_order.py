"""Plans and curves replay a log in the order of its times."""

import numpy as np
import pandas as pd
import pytest

from scalemodel import Plan
from scalemodel._sweeps.stated import stated_keys
from scalemodel._tables import table
from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.errors import InputError
from scalemodel.plan import Model
from scalemodel.plan.cluster_model.wording.notes import trace_note
from scalemodel.workload import Trace, formats, traced

REQUESTS = 50_000
CACHED_KEYS = 500
LOG = pd.DataFrame({"time": np.arange(REQUESTS) / 100, "key": np.random.default_rng(0).integers(0, 5000, REQUESTS)})
UNIFORM_HITS = pytest.approx(CACHED_KEYS / 5000, abs=0.01)

other_orders = pytest.mark.parametrize(
    "rank", [LOG.key, LOG.key % 4, -LOG.time], ids=["by key", "shard by shard", "newest first"]
)


def plan_of(trace):
    return Plan.of(
        workload={"rate": 20_000, "trace": trace},
        cache={"objects": CACHED_KEYS},
        cluster={"nodes": 3, "capacity": 5000},
    )


def plan_hits(trace):
    plan = plan_of(trace)
    return Model(plan.design, plan.workload).hits(20_000).hit_ratio


def curve_hits(curve):
    return 1 - curve.at(CACHED_KEYS)


def sorted_by(rank, log=LOG):
    return log.iloc[np.argsort(rank.to_numpy(), kind="stable")]


def saved(log, path):
    (log.to_csv if path.suffix == ".csv" else log.to_parquet)(path, index=False)
    return str(path)


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["distinct times-by key", "distinct times-newest first"])
@other_orders
@pytest.mark.parametrize("tick", [0.001, 100], ids=["distinct times", "coarse clock"])
def test_uniform_keys_hit_in_proportion_to_the_cache(rank, tick, tmp_path):
    log = sorted_by(rank, LOG.assign(time=LOG.time // tick))
    path = saved(log, tmp_path / "log.csv")
    series = log.key.set_axis(pd.to_datetime(log.time, unit="s"))
    hits = [*map(plan_hits, [log, path, series]), *map(curve_hits, [miss_ratio_curve(log), read_lru_curve(path)])]
    assert hits[0] == UNIFORM_HITS
    assert hits == pytest.approx([hits[0]] * 5)
    assert not plan_of(log).evaluate().holds


@pytest.mark.slow(after=1)
@pytest.mark.weekly(unless=["0", "2"])
@pytest.mark.parametrize("seed", range(4))
def test_shuffling_a_log_with_distinct_times_changes_no_figure(seed, tmp_path):
    rng = np.random.default_rng(seed)
    rows = 4000
    log = pd.DataFrame({"time": np.cumsum(rng.integers(1, 9, rows)), "key": (3000 ** rng.random(rows)).astype(int)})
    log = log.assign(size=100 * rng.integers(0, 9, rows), write=rng.random(rows) < 0.1, ttl=rng.integers(0, 99, rows))
    shuffled = log.iloc[rng.permutation(rows)]
    path = saved(shuffled, tmp_path / ("log.csv" if seed % 2 else "log.parquet"))
    for trace in (Trace(shuffled), Trace.read(path)):
        pd.testing.assert_frame_equal(trace.to_frame(), Trace(log).to_frame())
    for trace in (shuffled, path):
        assert plan_hits(trace) == plan_hits(log)
        pd.testing.assert_frame_equal(plan_of(trace).evaluate().to_frame(), plan_of(log).evaluate().to_frame())
    np.testing.assert_array_equal(read_lru_curve(path).misses, read_lru_curve(saved(log, tmp_path / "a.csv")).misses)
    without_ttls = miss_ratio_curve(log.drop(columns="ttl"))
    np.testing.assert_array_equal(read_lru_curve(path, count="requests").misses, without_ttls.misses)


def test_the_joined_logs_of_servers_are_interleaved(tmp_path):
    path = tmp_path / "monitor.txt"
    lines = [f'{time:.6f} [0 127.0.0.1:5000] "GET" "{key}"\n' for time, key in sorted_by(LOG.key % 4).to_numpy()]
    path.write_text("".join(lines), encoding="utf-8")
    assert plan_hits(str(path)) == UNIFORM_HITS


@pytest.fixture
def small_limits(monkeypatch):
    monkeypatch.setattr(traced, "MAX_REQUESTS", 30_000)
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 5_000)


@other_orders
def test_a_log_that_is_too_large_to_sort_is_refused(rank, tmp_path, small_limits):
    path = saved(sorted_by(rank), tmp_path / "log.parquet")
    for read in (lambda: plan_of(path), lambda: plan_of(sorted_by(rank)), lambda: read_lru_curve(path, part=10_000)):
        with pytest.raises(InputError, match="not in the order of its times, and is too large to sort"):
            read()


def test_late_lines_and_a_wrong_clock_are_read_at_any_size(tmp_path, small_limits):
    times = LOG.time - np.random.default_rng(0).exponential(0.2, REQUESTS)
    times[::499] -= 200
    times[0] = 1e6
    path = saved(LOG.assign(time=times), tmp_path / "log.parquet")
    assert plan_hits(path) == UNIFORM_HITS
    assert curve_hits(read_lru_curve(path, part=10_000)) == UNIFORM_HITS


def test_the_notes_say_whether_a_log_was_sorted():
    notes = [trace_note(plan_of(log).workload) for log in (LOG, sorted_by(LOG.key))]
    assert ["(sorted by time)" in text for text in notes] == [False, True]


def test_a_clock_that_gains_digits_keeps_its_order(tmp_path, monkeypatch):
    monkeypatch.setattr(table, "BLOCK_BYTES", 2**16)
    trace = Trace.read(saved(LOG.assign(time=LOG.index * 10**7), tmp_path / "nanoseconds.csv"))
    np.testing.assert_array_equal(trace.names[trace.ids], LOG.key)


def test_a_line_without_a_time_keeps_its_place_in_a_plan():
    assert plan_hits(LOG.assign(time=LOG.time.where(LOG.index % 7 > 0))) == plan_hits(LOG)


def test_times_as_text_are_sorted_or_reported(tmp_path):
    log = sorted_by(LOG.key, LOG.assign(time=pd.to_datetime(LOG.time, unit="s").astype(str)))
    assert plan_hits(saved(log, tmp_path / "dates.parquet")) == plan_hits(LOG)
    with pytest.warns(UserWarning, match="in the order of its lines"):
        assert plan_hits(saved(LOG.assign(time="soon"), tmp_path / "log.parquet")) == UNIFORM_HITS
    with pytest.warns(UserWarning, match="in the order of its lines"):
        assert curve_hits(read_lru_curve(saved(LOG.assign(time="soon"), tmp_path / "log.csv"))) == UNIFORM_HITS


def test_a_miss_that_is_logged_without_a_size_has_that_of_its_object():
    log = pd.DataFrame({"key": list("aabc"), "size": [0, 120, 80, 0]})
    for trace in (Trace(log), plan_of(log).workload.popularity.recording.trace):
        assert trace.sizes.tolist() == [120, 120, 80, 100], "c has the mean size"


def test_a_log_that_its_times_reorder_is_another_input():
    log = pd.DataFrame({"key": list("aabc"), "size": [0, 120, 80, -1], "write": [False, True, False, False]})
    in_order, reordered = (plan_of(log.assign(time=times)) for times in ([1, 2, 3, 4], [1, 4, 2, 3]))
    assert stated_keys(in_order) != stated_keys(reordered)
    assert in_order != reordered
    assert str(in_order.value("workload.trace")) != str(reordered.value("workload.trace"))
