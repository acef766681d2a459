"""One log has one curve, in every format and with every spelling of its columns."""

import uuid

import numpy as np
import pandas as pd
import pytest
from reference.cache import server_misses

from scalemodel.cache import che_curve, compare_curves, freshness, miss_ratio_curve, read_lru_curve, simulate, sweep
from scalemodel.cache.streamed_stack import StreamedStack
from scalemodel.errors import InputError, InputTypeError
from scalemodel.placement import HashRing, balance_report
from scalemodel.workload import Empirical, Trace, count_keys, formats
from scalemodel.workload.operations import without_namespaces
from scalemodel.workload.popularity import as_popularity
from scalemodel.workload.trace import workload_and_sizes

ROWS = 150
RANDOM = np.random.default_rng(0)
SECONDS = pd.Series(np.cumsum(RANDOM.integers(1, 4, ROWS)) * 2)
OPERATIONS = pd.Series(RANDOM.choice(["get", "set", "del", "pttl"], ROWS, p=[0.6, 0.25, 0.1, 0.05]))
KEYS = pd.Series(RANDOM.integers(0, 8, ROWS))
TTLS = RANDOM.choice([15, 45], ROWS) * (OPERATIONS == "set")
LOG = pd.DataFrame({"time": SECONDS, "op": OPERATIONS, "key": KEYS, "size": 1, "ttl": TTLS})
UNIX_TIMES = SECONDS + 1_773_478_800
DATES = pd.to_datetime(UNIX_TIMES, unit="s")
SIZES = range(1, 9)

SPELLINGS = [
    ("time", "time", SECONDS),
    ("time", "clock_time", SECONDS + 46_000),
    ("time", "time (ms)", SECONDS * 1000),
    ("time", "Time [µs]", SECONDS * 10**6),
    ("time", "time_us", SECONDS * 10**6),
    ("time", "timeMs", SECONDS * 1000),
    ("time", "timestamp_ms", SECONDS * 1000),
    ("time", "time (days)", 46_000 + SECONDS / 86_400),
    ("time", "timestamp", UNIX_TIMES * 1000),
    ("time", "time_s", UNIX_TIMES * 1000),
    ("time", "ts", (UNIX_TIMES * 10**9).astype(str)),
    ("time", "event_time_ms", UNIX_TIMES * 1000),
    ("time", "op_time", SECONDS + 600_000_000),
    ("time", "Timestamp (ms)", DATES),
    ("time", "datetime", DATES.dt.strftime("%d.%m.%Y %H:%M:%S")),
    ("ttl", "ttl_seconds", TTLS),
    ("ttl", "ttl", TTLS.astype(str) + "s"),
    ("ttl", "ttl_ms", (TTLS / 60).astype(str) + " min"),
    ("ttl", "ttl_ms", TTLS * 1000),
    ("ttl", "TTL (ms)", (TTLS * 1000).where(TTLS > 0)),
    ("ttl", "ttlInMinutes", TTLS / 60),
    ("ttl", "TTL", TTLS.astype(str).replace("0", "-")),
    ("key", "cache_key", KEYS),
    ("op", "command", "redis." + OPERATIONS),
    ("op", "cmd", "query_cache:" + OPERATIONS.replace({"del": "remove"})),
    ("op", "Operation", "cache_" + OPERATIONS.replace({"del": "delete", "pttl": "ttl"})),
    ("op", "method", "Cache" + OPERATIONS.str.title()),
    ("op", "op", "search." + OPERATIONS),
    ("op", "verb", "post_cache_" + OPERATIONS),
]


def files_of(log, folder):
    log.to_csv(folder / "log.csv", index=False)
    log.to_csv(folder / "german.csv", index=False, sep=";", decimal=",")
    log.to_parquet(folder / "log.parquet")
    arrays = {name: column.to_numpy(str if column.dtype.kind == "O" else None) for name, column in log.items()}
    np.savez(folder / "log.npz", **arrays)
    return sorted(folder.iterdir())


def routes_of(log, folder):
    """Yield a function for each way from a table to its curve."""
    yield lambda: miss_ratio_curve(log)
    for path in files_of(log, folder):
        yield lambda path=path: miss_ratio_curve(Trace.read(path))
        yield lambda path=path: read_lru_curve(path)


def misses_in_a_server(log):
    return [server_misses(size, log.to_numpy().tolist()) for size in SIZES]


@pytest.mark.parametrize(("column", "name", "values"), SPELLINGS, ids=[spelling[1] for spelling in SPELLINGS])
def test_every_format_and_spelling_has_the_misses_of_a_server(column, name, values, tmp_path):
    misses = misses_in_a_server(LOG)
    assert misses[-1] > misses_in_a_server(LOG.assign(ttl=0))[-1]
    for route in routes_of(LOG.assign(**{column: values}).rename(columns={column: name}), tmp_path):
        curve = route()
        assert (curve.method, curve.misses.tolist()) == ("exact", misses)


UNUSABLE_TTLS = {
    "no times": LOG.drop(columns="time"),
    "only days": LOG.drop(columns="time").assign(date="2026-03-14"),
    "operation that sets one": LOG.assign(ttl=15 * (OPERATIONS == "pttl")),
}


@pytest.mark.parametrize("ttl", [-1, "-1", "never", "none", "Infinite", "no expiry", "PT-1S", "-PT1S", "public"])
def test_some_values_mean_no_expiry(ttl, tmp_path):
    for route in routes_of(LOG.assign(ttl=ttl), tmp_path):
        assert route().misses.tolist() == misses_in_a_server(LOG.assign(ttl=0))


@pytest.mark.parametrize("ttl", ["soon", "01:30"])
def test_a_ttl_in_an_unknown_form_expires_nothing(ttl):
    with pytest.warns(UserWarning, match="no key expires") as warnings:
        trace = Trace(LOG.assign(ttl=ttl))
    assert len(warnings) == 1
    assert miss_ratio_curve(trace, sizes=[8]).misses[0] == miss_ratio_curve(LOG.assign(ttl=0), sizes=[8]).misses[0]


@pytest.mark.parametrize("name", ["ttl", "ttl_ms"])
def test_durations_are_read_as_programs_print_them(name):
    seconds = {"PT30S": 30, "P30D": 2_592_000, "PT1H30M0.5S": 5400.5, "1h30m0s": 5400, "5m": 300, "0:00:30": 30}
    seconds |= {"1 day, 0:00:01": 86_401, "PT0S": np.inf, "": np.inf, "2 min": 120}
    seconds |= {"PT720H": 2_592_000, "PT1.5H": 5400, "PT90M": 5400, "P1M": 2_592_000, "P1Y": 31_536_000}
    seconds |= {"720h0m0s": 2_592_000, "1m30.5s": 90.5, "7.00:00:01": 604_801, "1 days 00:00:00": 86_400}
    seconds |= {"EX 3600": 3600, "ex 5": 5, "max-age=60": 60, "public, max-age=86400": 86_400}
    assert Trace(pd.DataFrame({"key": "a", "op": "set", name: list(seconds)})).ttls.tolist() == list(seconds.values())


def test_days_are_enough_for_ttls_of_days():
    log = pd.DataFrame({"date": ["2026-03-01", "2026-03-02", "2026-03-09"], "op": ["set", "get", "get"], "key": "a"})
    assert simulate(log.assign(ttl=["7 days", "", ""]), "lru", 1).hit.tolist() == [0, 1, 0]


def test_serial_dates_of_a_spreadsheet_let_keys_expire(tmp_path):
    for route in routes_of(LOG.assign(time=46_000 + SECONDS / 86_400), tmp_path):
        assert route().misses.tolist() == misses_in_a_server(LOG)


def test_unusable_ttls_are_accepted_where_nothing_needs_them(tmp_path):
    log = UNUSABLE_TTLS["only days"]
    log.to_csv(tmp_path / "log.csv", index=False)
    plain_log = log.drop(columns="ttl")
    trace = Trace.read(tmp_path / "log.csv")
    with pytest.warns(UserWarning, match="ignores the log's TTLs"):
        assert freshness(trace, 4).hits == freshness(plain_log, 4).hits
    curve, plain_curve = (miss_ratio_curve(requests, ttl=9) for requests in (trace, plain_log))
    assert curve.misses.tolist() == plain_curve.misses.tolist()
    curve = miss_ratio_curve(Trace(log.assign(op=np.where(OPERATIONS == "set", "UPDATE", "SELECT")), count="requests"))
    assert curve.misses.tolist() == miss_ratio_curve(KEYS.to_numpy()).misses.tolist()


@pytest.mark.parametrize("reason", UNUSABLE_TTLS)
def test_every_answer_names_the_ttls_that_it_cannot_apply(reason, tmp_path):
    log = UNUSABLE_TTLS[reason]
    misses = misses_in_a_server(LOG.assign(ttl=0))
    for route in routes_of(log, tmp_path):
        curve = route()
        assert (curve.method, curve.misses.tolist()) == ("estimated", misses)
        assert "ignores its TTLs" in curve.title
    assert "ignores its TTLs" in compare_curves(log, ["lru", "fifo"], sizes=[1, 8]).title
    result = simulate(log, "lru", 8)
    assert (result.misses, "ignores its TTLs" in result.title) == (misses[-1], True)
    with pytest.warns(UserWarning, match="ignores its TTLs"):
        assert sweep(log, "lru", SIZES)["misses"].tolist() == misses


def test_keys_expire_when_the_date_changes(tmp_path):
    dates = ["2026-03-01"] * 3 + ["2026-03-02"] * 2 + ["2026-03-09"]
    operations = ["set", "set", "get", "get", "get", "get"]
    log = pd.DataFrame({"date": dates, "op": operations, "key": list("abaabb"), "ttl": [30, 259_200, 0, 0, 0, 0]})
    assert simulate(log, "lru", 2).hit.tolist() == [0, 0, 1, 0, 1, 0]
    assert {route().misses[-1] for route in routes_of(log, tmp_path)} == {2}


def test_a_batch_that_starts_no_ttl_leaves_the_curve_exact():
    operations = ["set", "get", "pttl", "get"]
    trace = Trace(pd.DataFrame({"time": [0, 1, 2, 9], "op": operations, "key": "a", "ttl": [5, 0, 3, 0]}))
    stack = StreamedStack()
    stack.add(trace._rows.take(slice(2)))
    stack.add(trace._rows.take(slice(2, 4)))
    assert (stack.curve().method, stack.curve().misses.tolist()) == ("exact", [1])


def test_a_trace_without_operations_warns_of_its_dates_only_if_its_ttls_are_requested():
    log = UNUSABLE_TTLS["only days"].drop(columns="op")
    assert simulate(log, "lru", 8).misses == 8
    with pytest.warns(UserWarning, match="keys expire too late"):
        assert simulate(log, "lru", 8, ttl="trace").misses == 8


def test_ttls_need_the_unit_of_times_that_can_be_seconds_or_days(tmp_path):
    path = tmp_path / "log.csv"
    rows = "46095.37501,a,set,3600\n46097.51234,a,get,0\n"
    path.write_text(f"time,key,op,ttl\n{rows}", encoding="utf-8")
    with pytest.raises(InputError, match=r"as in 'time \(s\)' or 'time \(days\)'"):
        miss_ratio_curve(Trace.read(path))
    with pytest.raises(InputError, match="serial dates"):
        read_lru_curve(path)
    for name, misses in [("time (s)", 0), ("time (days)", 1)]:
        path.write_text(f"{name},key,op,ttl\n{rows}", encoding="utf-8")
        assert miss_ratio_curve(Trace.read(path, count="reads"), sizes=[1]).misses.tolist() == [misses]


def test_an_invalid_ttl_leaves_the_others_in_force(tmp_path):
    for route in routes_of(LOG.assign(ttl=TTLS.replace(0, -1)), tmp_path):
        assert route().misses.tolist() == misses_in_a_server(LOG)


def test_an_unknown_column_of_expiry_is_named(tmp_path):
    for route in routes_of(LOG.rename(columns={"ttl": "expires_in"}), tmp_path):
        assert "ignores the column 'expires_in'" in route().title
    for path in tmp_path.iterdir():
        curve = miss_ratio_curve(Trace.read(path, ttl="5"))
        assert (curve.method, curve.misses.tolist()) == ("exact", misses_in_a_server(LOG))


def test_stated_ttls_replace_those_of_a_frame():
    for log in (LOG.rename(columns={"ttl": "expires_in"}), LOG.assign(ttl=-1)):
        curve = miss_ratio_curve(Trace(log, ttls=TTLS))
        assert (curve.method, curve.misses.tolist()) == ("exact", misses_in_a_server(LOG))


def test_a_fraction_of_a_second_does_not_replace_the_clock():
    log = LOG.assign(ts_us=np.random.default_rng(1).integers(0, 10**6, ROWS))
    assert miss_ratio_curve(log).misses.tolist() == misses_in_a_server(LOG)


def test_a_namespace_holds_in_later_blocks(tmp_path, monkeypatch):
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 1)
    pd.DataFrame({"key": "a", "op": ["search.get", "search.del", "search.get"]}).to_parquet(tmp_path / "log.parquet")
    assert read_lru_curve(tmp_path / "log.parquet").misses.tolist() == [2]


@pytest.mark.parametrize("keys", [["a", "b"], [7, 3]])
def test_counts_by_key_are_no_trace_in_any_format(keys, tmp_path):
    for path in files_of(pd.DataFrame({"key": keys, "count": [30, 10]}), tmp_path):
        popularity = count_keys(path)
        assert (popularity.keys.tolist(), popularity.counts.tolist()) == (keys, [30, 10])
        for read in (Trace.read, read_lru_curve):
            with pytest.raises(InputError, match="counts per key"):
                read(path)


@pytest.mark.parametrize("columns", [{"key": [1, 2, 1]}, {"key": [1, 2, 3], "time": [1, 2, 3]}])
def test_a_file_of_requests_can_have_a_count(columns, tmp_path):
    for path in files_of(pd.DataFrame(columns).assign(count=5), tmp_path):
        assert Trace.read(path).requests == 3


def test_durations_keep_their_own_unit():
    log = LOG.drop(columns="ttl").assign(ttl_ms=pd.to_timedelta(TTLS, unit="s"))
    assert miss_ratio_curve(log).misses.tolist() == misses_in_a_server(LOG)


def test_sizes_and_writes_mean_the_same_in_every_format(tmp_path):
    log = pd.DataFrame({"key": [1, 2, 1], "Size (KiB)": [1.5, 2, 1.5], "write": ["yes", "no", "no"]})
    for trace in (Trace(log), *map(Trace.read, files_of(log, tmp_path))):
        assert (trace.sizes.tolist(), trace.writes.tolist()) == ([1536, 2048, 1536], [True, False, False])


@pytest.mark.parametrize("name", ["time_us", "op_time", "request_time_ms", "ts_hour"])
def test_a_unit_does_not_make_a_clock_of_other_numbers(name):
    assert Trace(pd.DataFrame({"key": KEYS, name: np.random.default_rng(1).integers(1, 24, ROWS)})).times is None


def test_the_object_of_a_verb_is_no_operation():
    labels = ["get_user", "get_deleted", "getOrSet", "delete.keys", "clear_keys", "wait_ms", "hDel", "CF.DEL"]
    labels += ["GET /cart/delete", "OPTIONS /cart/delete", "HGET to_delete", "updateAndGet", "POST /get", "hGet"]
    assert without_namespaces(labels) == labels
    assert without_namespaces(["USER_TYPE_UPDATE", "r.hGetAll", "redis.JSON.DEL"]) == ["UPDATE", "hGetAll", "JSON.DEL"]


UUIDS = KEYS.map(lambda key: uuid.UUID(int=key))


@pytest.mark.parametrize(
    "form", [list, np.array, pd.Series, lambda keys: keys.astype("category"), lambda keys: keys.to_frame("key")]
)
def test_uuids_are_told_apart_like_their_texts(form):
    def figures(keys):
        return [*miss_ratio_curve(keys).misses, simulate(keys, "lru", 3).hits, *che_curve(keys).miss_ratios]

    assert figures(form(UUIDS)) == figures(UUIDS.map(str))


@pytest.mark.weekly
def test_a_dask_column_is_refused_as_input():
    column = pytest.importorskip("dask.dataframe").from_pandas(pd.Series(list("aba"), dtype="category"), 1)
    with pytest.raises(InputTypeError):
        Trace(column)


def test_uuids_keep_their_sizes_and_stay_off_a_ring():
    sizes = pd.Series({key: 1 + key.int for key in sorted(set(UUIDS))})
    ranked_keys = KEYS.value_counts(sort=False).sort_values(ascending=False, kind="stable").index
    for keys in (UUIDS, UUIDS.value_counts(sort=False)):  # pandas 2 sorts equal counts in no fixed order
        assert workload_and_sizes(keys, sizes, needs_sizes=True)[1].tolist() == (1 + ranked_keys).tolist()
    for keys in (Trace(UUIDS).popularity(), Empirical.from_trace(UUIDS)):
        with pytest.raises(InputTypeError, match="UUID"):
            balance_report(HashRing(3), keys, seeds=2)


def test_a_guess_among_possible_key_columns_is_shown(tmp_path):
    log = pd.DataFrame({"timestamp": SECONDS, "api_key": KEYS % 2, "url": KEYS})
    for path in files_of(log, tmp_path):
        with pytest.warns(UserWarning, match="'api_key'"):
            assert Trace.read(path).objects == 2
        assert Trace.read(path, key="url").objects == 8


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("read", "columns"),
    [(lambda log: Trace(log).popularity(), {}), (as_popularity, {}), (as_popularity, {"count": 3})],
    ids=["trace", "popularity", "counts"],
)
def test_a_guess_in_a_frame_is_shown_too(read, columns):
    log = pd.DataFrame({"timestamp": SECONDS, "api_key": KEYS % 2, "url": KEYS} | columns)
    with pytest.warns(UserWarning, match="'api_key'.*rename"):
        assert len(read(log).counts) == 2
    assert len(read(log.rename(columns={"url": "key"})).counts) == 8
    assert len(read(log.drop(columns="url")).counts) == 2


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    "columns",
    [
        {"timestamp": SECONDS, "redis_key": KEYS, "op": "get", "size": 1},
        {"timestamp": SECONDS, "object_key": KEYS},
        {"id": range(ROWS), "cache_key": KEYS},
        {"id": KEYS, "api_key": KEYS % 2},
    ],
    ids=",".join,
)
def test_a_clear_key_column_draws_no_warning(columns, tmp_path):
    for route in routes_of(pd.DataFrame(columns), tmp_path):
        assert route().at(8) == pytest.approx(8 / ROWS)


@pytest.mark.parametrize(
    ("labels", "miss_ratio"),
    [
        ("hdel lrem set_remove SortedSetRemove hash_delete hashDelete list_remove listRemove HashDeleteAsync", 0),
        ("key_delete KeyDelete cache.remove redis_del wishlist.remove wishList.remove StringDelete", 0.5),
        ("product_list.remove user_list_delete password_hash.delete", 0.5),
    ],
)
def test_removing_a_field_or_an_element_keeps_the_key(labels, miss_ratio):
    for label in labels.split():
        log = pd.DataFrame({"op": ["set", "get", label, "get"], "key": "a"})
        assert miss_ratio_curve(log).at(1) == miss_ratio, label


def test_the_commands_of_a_hash_can_be_spelled_out():
    log = pd.DataFrame({"op": ["HashSet", "HashGet", "HashDelete", "HashGet"], "key": "a"})
    assert miss_ratio_curve(Trace(log, count="reads")).at(1) == 0
