"""A log is ordered by the arrival of its requests, whatever its columns are called, and is never a list of keys."""

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner

from scalemodel import Plan
from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.workload import Trace, time_columns

ROWS = 2000
RANDOM = np.random.default_rng(0)
KEYS = pd.Series(RANDOM.integers(0, 200, ROWS))
BURSTS = pd.Series(np.repeat(KEYS[:200].to_numpy(), 10))
SECONDS = pd.Series(np.arange(ROWS) * 301)
WEEK = pd.Timestamp("2026-03-02") + pd.to_timedelta(SECONDS, unit="s")
DAYS = WEEK.dt.strftime("%Y-%m-%d")
CLOCK = WEEK.dt.strftime("%H:%M:%S")
RESPONSE_TIMES = RANDOM.lognormal(1, 1, ROWS)
BIRTHS = pd.Timestamp("2020-01-01") + pd.to_timedelta(KEYS * 1001, unit="s")

TIMED_LOGS = {
    "a response time by key": {"timestamp": WEEK, "time": 1 + KEYS / 10},
    "a random response time": {"time_ms": RESPONSE_TIMES, "ts": SECONDS},
    "day and time of day": {"Date": DAYS, "Time": CLOCK},
    "day first": {"date": WEEK.dt.strftime("%d/%m/%Y"), "time": CLOCK},
    "month first": {"date": WEEK.dt.strftime("%m/%d/%Y"), "time": WEEK.dt.strftime("%I:%M:%S %p")},
    "day as a number": {"date": WEEK.dt.strftime("%Y%m%d").astype(int), "time": CLOCK},
    "objects for day and time": {"day": WEEK.dt.date, "time": WEEK.dt.time},
    "seconds of the day": {"date": DAYS, "time": SECONDS % 86_400},
    "a day beside full times": {"date": DAYS, "time": WEEK},
    "a day beside a counter": {"date": DAYS, "time": SECONDS},
    "full times called date": {"date": WEEK, "time": RESPONSE_TIMES},
    "another name": {"created_at": WEEK.dt.tz_localize("UTC"), "time": 1 + KEYS / 10},
    "Unix times of another name": {"event_time": 1000 * (SECONDS + 1_772_409_600)},
    "beside the dates of objects": {"created_at": BIRTHS, "seen": WEEK},
}


@pytest.fixture(params=["frame", "csv", "parquet"])
def source_of(request, tmp_path):
    def source(log):
        if request.param == "frame":
            return log
        path = tmp_path / f"log{len(list(tmp_path.iterdir()))}.{request.param}"
        getattr(log, f"to_{request.param}")(path, index=False)
        return str(path)

    return source


def replayed_keys(source):
    plan = Plan.of(workload={"rate": 100, "trace": source}, cluster={"nodes": 3, "capacity": 5000})
    trace = plan.workload.popularity.recording.trace
    return trace.names[trace.ids].tolist()


@pytest.mark.slow(after=3)
@pytest.mark.weekly(after=13)
@pytest.mark.parametrize("name", TIMED_LOGS)
def test_a_log_is_replayed_in_the_order_of_arrival(name, source_of):
    log = pd.DataFrame(TIMED_LOGS[name] | {"key": KEYS})
    for rows in (log, log[::-1], log.sort_values("key", kind="stable")):
        source = source_of(rows)
        assert replayed_keys(source) == KEYS.tolist()
    trace = Trace.read(source) if isinstance(source, str) else Trace(source)
    assert trace.duration == pytest.approx(SECONDS.max())


@pytest.mark.parametrize("name", ["day first", "month first", "seconds of the day"])
def test_the_first_rows_need_not_show_a_second_day(name, source_of, monkeypatch):
    monkeypatch.setattr(time_columns, "SAMPLED_LINES", 150)
    source = source_of(pd.DataFrame(TIMED_LOGS[name] | {"key": KEYS}))
    assert (Trace.read(source) if isinstance(source, str) else Trace(source)).duration == SECONDS.max()


@pytest.mark.parametrize(
    "columns",
    [
        {"created_at": BIRTHS},
        {"signed_up": RANDOM.permutation(BIRTHS)},
        {"date": DAYS, "time": RESPONSE_TIMES},
        {"request_time": RESPONSE_TIMES},
        {"created_at": WEEK.where(KEYS > 9)},
    ],
    ids=["dates of objects", "dates of users", "days", "durations", "gaps"],
)
def test_other_times_leave_a_log_in_its_order(columns, source_of):
    assert replayed_keys(source_of(pd.DataFrame(columns | {"key": KEYS}))) == KEYS.tolist()


@pytest.mark.parametrize(("keys", "times"), [(KEYS, 1 + KEYS / 10), (BURSTS, RESPONSE_TIMES)], ids=["by key", "random"])
def test_a_lone_response_time_is_no_clock(keys, times, source_of):
    with pytest.warns(UserWarning, match="'time' looks like a response time"):
        assert replayed_keys(source_of(pd.DataFrame({"key": keys, "time": times}))) == keys.tolist()


def test_sorting_by_what_may_be_a_response_time_is_reported_if_it_matters():
    log = pd.DataFrame({"key": BURSTS, "time": SECONDS}).sample(frac=1, random_state=0)
    with pytest.warns(UserWarning, match="sorted by the column 'time'"):
        assert replayed_keys(log) == BURSTS.tolist()
    assert replayed_keys(log.rename(columns={"time": "timestamp"})) == BURSTS.tolist()


def test_one_day_does_not_replace_a_counter(source_of):
    log = pd.DataFrame({"date": "2026-03-02", "time": SECONDS, "key": KEYS})
    for rows in (log, log.sample(frac=1, random_state=0)):
        assert replayed_keys(source_of(rows)) == KEYS.tolist()


def test_an_index_of_dates_outranks_a_response_time():
    assert replayed_keys(pd.DataFrame({"key": KEYS, "time": RESPONSE_TIMES}).set_axis(WEEK)[::-1]) == KEYS.tolist()


def test_arrays_and_streamed_curves_choose_alike_unless_the_column_is_named(tmp_path):
    path = tmp_path / "log.npz"
    np.savez(path, key=KEYS, time=KEYS, timestamp=SECONDS)
    np.testing.assert_array_equal(read_lru_curve(path).misses, miss_ratio_curve(Trace(KEYS)).misses)
    assert Trace.read(path, time="time").duration == 199


MOMENTS = pd.date_range("2026-03-14 09:00", periods=120, freq="s")
LATE_MOMENTS = MOMENTS + pd.to_timedelta(RANDOM.random(120) * 3, unit="s")


def lines_of(pattern, moments=MOMENTS):
    return [moment.strftime(pattern).format(key % 15) for moment, key in zip(moments, KEYS, strict=False)]


TABBED = "%Y-%m-%dT%H:%M:%S\t/item/{}\t200"
TEXT_LOGS = {
    "header": ["time\tpath\tstatus", *lines_of(TABBED)],
    "sorted by path": ["time\tpath\tstatus", *sorted(lines_of(TABBED), key=lambda line: line.split()[1])],
    "load balancer": lines_of('https %Y-%m-%dT%H:%M:%S.%fZ app/shop 200 "GET /item/{} HTTP/1.1"', LATE_MOMENTS),
    "proxy": lines_of('client [%d/%b/%Y:%H:%M:%S.000] web 200 "GET /item/{} HTTP/1.1"'),
    "equal lines within a second": lines_of("GET /item/{} %H:%M:%S", MOMENTS.repeat(8)),
    "newest first": [f"GET,/item/{row % 15},{1_773_478_800 - row}" for row in range(120)],
}


@pytest.mark.parametrize("name", TEXT_LOGS)
def test_a_log_is_not_read_as_a_list_of_keys(name, tmp_path):
    path = tmp_path / "requests.txt"
    path.write_text("\n".join(TEXT_LOGS[name]) + "\n", encoding="utf-8")
    with pytest.raises(InputError, match=r"requests\.txt is a log, .* key = NUMBER"):
        replayed_keys(str(path))
    assert replayed_keys({"file": str(path), "format": "txt"}) == TEXT_LOGS[name]


def test_a_log_is_not_read_as_a_table_of_one_column(tmp_path):
    path = tmp_path / "requests.csv"
    path.write_text("\n".join(lines_of("GET /item/{} %H:%M:%S")), encoding="utf-8")
    with pytest.raises(InputError, match="is a log"):
        Trace.read(path)
    assert Trace.read(path, key="2").objects == 15


@pytest.mark.parametrize(
    "moments", [MOMENTS[:3].repeat(200), MOMENTS[KEYS[:60] % 120], [*MOMENTS] * 5], ids=["rising", "random", "cyclic"]
)
def test_keys_may_contain_a_time(moments, tmp_path):
    path = tmp_path / "rooms.txt"
    lines = lines_of("room {} %Y-%m-%dT%H:%M:%S", moments)
    path.write_text("\n".join(lines) + "\n", encoding="utf-8")
    with pytest.warns(UserWarning, match="whole lines"):
        assert replayed_keys(str(path)) == lines


@pytest.mark.slow
@pytest.mark.parametrize(("column", "status"), [("", 2), (', column = "path"', 1), (", column = 2", 1)])
def test_check_does_not_pass_a_log_of_few_keys(column, status, tmp_path):
    (tmp_path / "requests.txt").write_text("\n".join(TEXT_LOGS["header"]) + "\n", encoding="utf-8")
    plan = f"""
        system = "cassandra"
        workload = {{ rate = 20_000, read_fraction = 0.9, trace = {{ file = "requests.txt"{column} }} }}
        cluster = {{ nodes = 6, zones = 3, capacity = 12_000 }}
        targets = {{ utilisation = "70%" }}
    """
    (tmp_path / "plan.toml").write_text(plan, encoding="utf-8")
    assert CliRunner().invoke(main, ["check", str(tmp_path / "plan.toml")]).exit_code == status
