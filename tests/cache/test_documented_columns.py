"""The columns `ttl` and `status` of a log count in every call, or a warning names them."""

import math

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner

import scalemodel as sm
from scalemodel import cache
from scalemodel.cache.streamed_stack import StreamedStack
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.workload import Trace

SIZE = 150
TTL = 10.01  # no key expires at the very time of a request


@pytest.fixture
def log():
    keys = (1000 ** np.random.default_rng(0).random(4000)).astype(int)
    return pd.DataFrame({"key": [f"k{key}" for key in keys], "time": np.arange(len(keys)) / 20})


def statuses_of(log):
    return np.where(log["key"].str[1:].astype(int) % 5 == 0, 503, 200)


def plain_misses(log):
    """Replay an LRU cache, in which only a 200 is stored, and an expired key frees its space."""
    expiry_by_key = {}
    misses = 0
    for row in log.to_dict("records"):
        if row.get("status", 200) != 200:
            misses += 1
            continue
        expiry_by_key = {key: expiry for key, expiry in expiry_by_key.items() if expiry > row["time"]}
        if (expiry := expiry_by_key.pop(row["key"], None)) is None:
            misses += 1
            expiry = row["time"] + row.get("ttl", math.inf)
        expiry_by_key[row["key"]] = expiry
        if len(expiry_by_key) > SIZE:
            del expiry_by_key[next(iter(expiry_by_key))]
    return misses / len(log)


def misses_in_plan(trace):
    cluster = {"nodes": 3, "capacity": 100}
    plan = sm.Plan.of(workload={"rate": 20, "trace": trace}, cache={"objects": SIZE}, cluster=cluster)
    return 1 - plan.evaluate().model.under(20).hit_ratio


def misses_in_system(trace):
    part = {"nodes": 1, "capacity": 1000, "latency": "1 ms"}
    answer = sm.Plan.of(
        workload={"peak": 1},
        requests={"page": {"rate": 20, "service": "web", "calls": ["cache"]}},
        services={"web": part},
        caches={"cache": part | {"hits": {"trace": trace, "objects": SIZE}, "calls": ["db"]}},
        stores={"db": part},
    ).evaluate()
    use = answer.resources.to_frame().query("situation == 'today'").groupby("component")["utilisation"].max()
    return use["db"] / use["cache"]


def saved(log, path):
    if path.suffix == ".parquet":
        log.to_parquet(path)
    elif path.suffix == ".jsonl":
        log.to_json(path, orient="records", lines=True)
    else:
        log.to_csv(path, index=False)
    return path


def monitor_log(folder):
    path = folder / "monitor.log"
    lines = [f'170000000{second}.0 [0 127.0.0.1:5000] "GET" "a"\n' for second in range(5)]
    path.write_text("".join(lines), encoding="utf-8")
    return path


CALLS = {
    "curve": lambda log: cache.miss_ratio_curve(log, sizes=[SIZE]).at(SIZE),
    "simulate": lambda log: cache.simulate(log, "lru", SIZE).miss_ratio,
    "sweep": lambda log: cache.sweep(log, ["lru"], [SIZE])["miss_ratio"].iloc[0],
    "plan": misses_in_plan,
    "system": misses_in_system,
}


@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
@pytest.mark.parametrize("column", ["ttl", "status"])
def test_column_of_a_frame_counts(log, call, column):
    with_column = log.assign(**{column: TTL if column == "ttl" else statuses_of(log)})
    assert call(with_column) == pytest.approx(plain_misses(with_column))
    assert plain_misses(with_column) > plain_misses(log) + 0.03


@pytest.mark.parametrize("suffix", ["csv", "parquet", "jsonl"])
@pytest.mark.parametrize("column", ["ttl", "status"])
def test_column_of_a_file_counts(log, tmp_path, suffix, column):
    log[column] = TTL if column == "ttl" else statuses_of(log)
    path = saved(log, tmp_path / f"log.{suffix}")
    expected = plain_misses(log)
    assert cache.simulate(Trace.read(path), "lru", SIZE).miss_ratio == pytest.approx(expected)
    assert misses_in_plan(str(path)) == pytest.approx(expected)
    assert cache.read_lru_curve(path, part=500).at(SIZE) == pytest.approx(expected, abs=0.02 * (column == "ttl") + 1e-9)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:the curve can be several points off")
@pytest.mark.parametrize("column", ["ttl", "status"])
def test_samples_of_a_file_equal_those_of_a_log_of_gets(log, tmp_path, column):
    log[column] = TTL if column == "ttl" else statuses_of(log)
    paths = saved(log, tmp_path / "plain.csv"), saved(log.assign(op="GET"), tmp_path / "gets.csv")
    for curve_of in (
        lambda path: cache.miss_ratio_curve(path, "minisim", sizes=[SIZE], rate=0.1),
        lambda path: cache.read_lru_curve(path, rate=0.1),
    ):
        plain, gets = (curve_of(path).at(SIZE) for path in paths)
        assert plain == gets == pytest.approx(plain_misses(log), abs=0.05)


def test_no_size_outlasts_the_ttl(log):
    curve = cache.miss_ratio_curve(log.assign(ttl=TTL))
    assert curve.compulsory == pytest.approx(cache.simulate(log, "lru", len(log), ttl=TTL).miss_ratio)


def test_marked_writes_do_not_hide_the_ttls(log):
    log = log.assign(ttl=TTL, write=np.random.default_rng(1).random(len(log)) < 0.3)
    assert cache.simulate(log, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))
    hit = cache.simulate(log, "lru", SIZE).hit.view(bool)
    assert misses_in_system(log) == pytest.approx(1 - hit[~log["write"]].mean())


def test_streamed_ttls_can_end(log):
    log["ttl"] = np.where(log.index < 100, TTL, 0)
    stack = StreamedStack()
    rows = Trace(log)._rows._replace(operations=None)
    for part in (slice(2000), slice(2000, None)):
        stack.add(rows.take(part))
    assert stack.curve().at(len(log)) == pytest.approx(cache.miss_ratio_curve(log).compulsory)


@pytest.mark.parametrize(
    ("ttl", "count", "options"),
    [(TTL, "requests", {}), (0, "auto", {}), (TTL, "auto", {"ttl": 60}), (86_400, "auto", {})],
)
def test_ttls_that_do_not_apply_keep_the_curve(log, ttl, count, options):
    curve = cache.miss_ratio_curve(Trace(log.assign(ttl=ttl), count=count), **options)
    expected = cache.miss_ratio_curve(log, **options)
    pd.testing.assert_frame_equal(curve.to_frame(), expected.to_frame())
    assert (curve.title, curve.compulsory) == (expected.title, expected.compulsory)


def test_short_ttls_apply_beside_one_that_outlasts_the_log(log):
    log["ttl"] = np.where(log.index == 0, 86_400, TTL)
    assert cache.simulate(log, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


def test_logged_ttls_can_still_be_renewed(log):
    curve = cache.miss_ratio_curve(log.assign(ttl=TTL), sizes=[SIZE, len(log)], ttl="trace", renew=True)
    assert curve.at(SIZE) == cache.simulate(log, "lru", SIZE, ttl=TTL, renew=True).miss_ratio
    assert curve.compulsory <= curve.at(len(log))


def test_ttls_without_times_are_named(log):
    log = log.drop(columns="time").assign(ttl=TTL)
    assert "ignores its TTLs" in cache.miss_ratio_curve(log).title
    assert "ignores its TTLs" in cache.simulate(log, "lru", SIZE).title
    plan = sm.Plan.of(workload={"rate": 20, "trace": log}, cache={"objects": 10}, cluster={"nodes": 3, "capacity": 100})
    assert "ignores its TTLs" in " ".join(plan.evaluate().full_text().split())


@pytest.mark.parametrize(
    "spelled",
    [
        lambda codes: codes.astype(float),
        lambda codes: codes.astype(str),
        lambda codes: codes.astype("category"),
        lambda codes: codes.where(codes != 200),
    ],
)
def test_statuses_count_in_any_type(log, spelled):
    log["status"] = statuses_of(log)
    frame = log.assign(status=spelled(log["status"])).rename(columns={"status": "Status"})
    assert cache.simulate(frame, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


@pytest.mark.parametrize("odd_value", ["HIT", 0, 99, 600, 200.5])
@pytest.mark.parametrize("source", ["frame", "csv", "jsonl"])
def test_other_status_is_named_as_unused(log, tmp_path, odd_value, source):
    frame = log.assign(status=[*statuses_of(log)[:-1].tolist(), odd_value])
    with pytest.warns(UserWarning, match="column 'status' is not used.*100 to 599") as caught:
        trace = Trace(frame) if source == "frame" else Trace.read(saved(frame, tmp_path / f"log.{source}"))
    assert len(caught) == 1
    assert cache.simulate(trace, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


@pytest.mark.parametrize("source", ["frame", "parquet"])
def test_binary_status_is_named_as_unused(log, tmp_path, source):
    frame = log.assign(status=b"\xff\x01")
    frame.to_parquet(tmp_path / "log.parquet")
    with pytest.warns(UserWarning, match="'status' is not used.*binary data"):
        trace = Trace(frame) if source == "frame" else Trace.read(tmp_path / "log.parquet")
    assert cache.simulate(trace, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


def test_empty_status_does_not_make_an_http_log(log):
    assert not Trace(log.assign(status=np.nan)).origin.is_http


@pytest.mark.parametrize("operations", [("get", "set"), ("read", "write"), ("SELECT", "UPDATE")])
def test_status_leaves_the_commands_of_other_protocols_alone(log, operations):
    log["op"] = np.resize(operations, len(log))
    with pytest.warns(UserWarning, match="'status' is not used.*not a method of HTTP"):
        misses = cache.simulate(log.assign(status=200), "lru", SIZE).miss_ratio
    assert misses == cache.simulate(log, "lru", SIZE).miss_ratio


def with_fills(log):
    """Return the log of a cache without limit: a write follows the 404 of each new key."""
    is_new = ~log["key"].duplicated()
    reads = log.assign(write=False, status=np.where(is_new, 404, 200))
    return pd.concat([reads, log[is_new].assign(write=True, status=200)]).sort_index(kind="stable")


@pytest.mark.parametrize("source", ["frame", "csv"])
@pytest.mark.parametrize(("has_methods", "prefix"), [(False, ""), (True, ""), (True, "/objects/")])
def test_status_leaves_the_fills_of_a_cache_alone(log, tmp_path, source, has_methods, prefix):
    frame = with_fills(log.assign(key=prefix + log["key"])).reset_index(drop=True)
    if has_methods:
        frame["method"] = np.where(frame.pop("write"), "PUT", "GET")
    with pytest.warns(UserWarning, match="'status' is not used.*key-value cache"):
        trace = Trace(frame) if source == "frame" else Trace.read(saved(frame, tmp_path / "log.csv"))
    assert cache.simulate(trace, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


def test_status_leaves_the_puts_of_a_cache_alone_unless_it_is_named(log, tmp_path):
    log["op"] = np.resize(["get", "get", "put", "get", "delete"], len(log))
    path = saved(log.assign(status=200), tmp_path / "log.csv")
    with pytest.warns(UserWarning, match="key-value cache.*select it with --status"):
        assert cache.simulate(Trace.read(path), "lru", SIZE).miss_ratio == cache.simulate(log, "lru", SIZE).miss_ratio
    assert Trace.read(path, status="status").origin.is_http


def test_status_counts_beside_writes_that_fill_nothing(log):
    log["status"] = statuses_of(log)
    is_write = np.random.default_rng(1).random(len(log)) < 0.2
    assert cache.simulate(log.assign(write=is_write), "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))
    assert Trace(log.assign(key="/" + log["key"], method=np.where(is_write, "PUT", "GET"))).origin.is_http


def test_status_counts_beside_any_method_of_http():
    methods = ["GET", "get", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PURGE", "PROPFIND", "\x16\x03", None]
    assert Trace(pd.DataFrame({"key": "a", "method": methods, "status": 200})).origin.is_http


@pytest.mark.parametrize("later", [{}, {"status": "ok"}])
def test_status_of_only_some_files_is_named_as_unused(log, tmp_path, later):
    log["time"] += 1.8e9
    saved(log[:2000].assign(status=503), tmp_path / "a.csv")
    saved(log[2000:].assign(**later), tmp_path / "b.csv")
    with pytest.warns(UserWarning, match="'status' is not used"):
        trace = Trace.read(tmp_path)
    assert cache.simulate(trace, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


def test_every_request_can_hit_despite_its_status(log):
    trace = Trace(log.assign(status=statuses_of(log)), count="requests")
    assert cache.simulate(trace, "lru", SIZE).miss_ratio == pytest.approx(plain_misses(log))


@pytest.mark.parametrize(
    "formula",
    [
        lambda log: cache.che(log, SIZE).hit_ratio,
        lambda log: cache.che(Trace(log), SIZE).hit_ratio,
        lambda log: cache.che_curve(log).at(SIZE),
        lambda log: cache.expiring_lru(log, SIZE, 20).hit_ratio,
    ],
)
def test_formula_names_the_columns_that_it_ignores(log, formula):
    expected = formula(log)
    assert formula(log.assign(ttl=0, status=200, op="GET", comment="none")) == expected
    columns = {"TTLs": {"ttl": TTL}, "statuses": {"status": statuses_of(log)}, "writes": {"op": ["GET", "DEL"] * 2000}}
    for name, column in columns.items():
        with pytest.warns(UserWarning, match=f"ignores the log's {name},"):
            assert formula(log.assign(**column)) == expected


def test_formula_does_not_blame_the_statuses_for_posts(log):
    with pytest.warns(UserWarning, match="ignores the log's writes,"):
        cache.che(log.assign(method=["GET", "POST"] * 2000, status=200), SIZE)


def test_own_ttl_and_share_of_reads_replace_those_of_the_log(log):
    marked = log.assign(ttl=TTL, write=[False, True] * 2000)
    options = {"ttl": 60, "read_fraction": 0.5}
    assert cache.expiring_lru(marked, SIZE, 20, **options).title == cache.expiring_lru(log, SIZE, 20, **options).title
    cache.freshness(marked, SIZE, ttl=60)
    with pytest.warns(UserWarning, match="freshness ignores the log's TTLs,"):
        cache.freshness(marked, SIZE)


@pytest.mark.parametrize(
    "call",
    [
        lambda path: cache.miss_ratio_curve(Trace.read(path), by="bytes"),
        lambda path: cache.miss_ratio_curve(path, "minisim", by="bytes"),
        lambda path: cache.simulate(Trace.read(path), "lru", 1000, "bytes"),
        lambda path: Trace.read(path, size=3),
    ],
)
def test_monitor_log_says_how_to_get_from_objects_to_bytes(tmp_path, call):
    with pytest.raises(InputError, match=r"multiply the objects by \(1.1 × their mean size \+ 120 B\)"):
        call(monitor_log(tmp_path))


def test_table_with_sizes_still_gives_bytes(log, tmp_path):
    trace = Trace.read(saved(log.assign(size=50), tmp_path / "log.csv"))
    assert cache.miss_ratio_curve(trace, by="bytes").at(50 * SIZE) == pytest.approx(plain_misses(log))


@pytest.mark.slow
@pytest.mark.parametrize("column", ["ttl", "status"])
def test_saved_plan_keeps_the_column(log, tmp_path, column):
    log[column] = TTL if column == "ttl" else statuses_of(log)
    tables = {"cache": {"objects": SIZE}, "cluster": {"nodes": 3, "capacity": 100}}
    path = sm.Plan.of(workload={"rate": 20, "trace": log}, **tables).to_toml(tmp_path / "plan.toml")
    assert 1 - sm.read_plan(path).evaluate().model.under(20).hit_ratio == pytest.approx(plain_misses(log))


def test_size_for_a_monitor_log_comes_with_the_way_to_bytes(tmp_path):
    output = CliRunner().invoke(main, ["mrc", str(monitor_log(tmp_path)), "--miss", "50%"]).output
    assert "multiply the objects by" in output
