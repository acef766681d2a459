"""Files that repeat the requests of others are refused, and servers that only resemble each other are not."""

import gzip

import numpy as np
import pandas as pd
import pytest
from http_logs import saved
from split_traces import START, write_parts

from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.errors import InputError
from scalemodel.workload import Trace, copies
from scalemodel.workload.traced import Recording

READERS = [Trace.read, read_lru_curve, Recording.read, lambda path: read_lru_curve(path, rate=0.05)]


def log_of(requests=3_000, keys=1_000, per_second=50, seed=1):
    times = START + np.arange(requests) // per_second
    return pd.DataFrame({"time": times, "key": np.random.default_rng(seed).integers(0, keys, requests), "size": 500})


LOG = log_of()
SERVERS = [LOG[server::3] for server in range(3)]
HOT_LOG = log_of(keys=30, per_second=100)
POLLS = pd.DataFrame({"time": START + np.arange(300) // 5, "key": 5_000 + np.arange(300) % 25, "size": 2})
COPIES = {
    "joined": [*SERVERS, LOG],
    "concatenated": [*SERVERS, pd.concat(SERVERS)],
    "compacted": [LOG[:1_010], LOG[1_010:2_020], LOG[2_020:], LOG],
    "filtered": [LOG, LOG[LOG["key"] % 10 == 0]],
    "overlapping exports": [LOG[:2_010], LOG[1_520:].sort_values(["time", "key"])],
    "beside a larger server": [
        SERVERS[0],
        SERVERS[0].sort_values(["time", "key"]),
        log_of(9_000, per_second=150, seed=2),
    ],
    "twice, with only hot keys": [log_of(keys=30)] * 2,
    "joined, with only hot keys": [*(HOT_LOG[server::3] for server in range(3)), HOT_LOG],
    "three times": [LOG] * 3,
    "joined, with keys on timers": [POLLS[POLLS["key"] % 5 == 0], POLLS[POLLS["key"] % 5 > 0], POLLS],
}


@pytest.mark.parametrize("name", COPIES)
def test_a_copy_with_whole_seconds_is_refused(tmp_path, name):
    write_parts(tmp_path, COPIES[name], "npz")
    for read in READERS:
        with pytest.raises(InputError, match="the same requests at the same times"):
            read(tmp_path)


@pytest.mark.parametrize("parts", [1, 3])
def test_a_copy_is_found_in_a_long_log_of_few_keys(tmp_path, parts):
    log = log_of(60_000, keys=200, per_second=20)
    write_parts(tmp_path, [*(log[part::parts] for part in range(parts)), log], "npz")
    with pytest.raises(InputError, match="the same requests"):
        Trace.read(tmp_path)


def test_two_servers_do_not_share_a_timer_to_a_fraction_of_a_second(tmp_path):
    polls = POLLS.assign(time=POLLS["time"] + 0.25)
    write_parts(tmp_path, [polls, pd.concat([polls, LOG]).sort_values("time")], "npz")
    with pytest.raises(InputError, match="the same requests"):
        Trace.read(tmp_path)


def test_a_copy_is_found_among_some_of_the_rows(tmp_path, monkeypatch):
    monkeypatch.setattr(copies, "MIN_COMPARED_ROWS", 500)
    write_parts(tmp_path, COPIES["concatenated"], "access-log")
    with pytest.raises(InputError, match="the same requests"):
        Trace.read(tmp_path)
    assert Trace.read(tmp_path, order="time").requests == 6_000


def test_a_delta_table_is_named_as_the_cause(tmp_path):
    (tmp_path / "_delta_log").mkdir()
    write_parts(tmp_path, COPIES["compacted"][:3], "parquet")
    assert Trace.read(tmp_path).requests == 3_000
    LOG.to_parquet(tmp_path / "compacted.parquet")
    with pytest.raises(InputError, match="a Delta table keeps the parts that it has replaced"):
        Trace.read(tmp_path)


def edge_of_a_stream(seed):
    """Each segment is new, and has a few viewers within its second."""
    segments = np.repeat(np.arange(300), np.random.default_rng(seed).integers(1, 6, 300))
    return pd.DataFrame({"time": START + 2 * segments, "key": segments, "size": 500})


SITE = log_of(1_000, 10**6, per_second=10)
LOOKALIKES = {
    "hot keys": [log_of(keys=40, per_second=100, seed=seed) for seed in range(4)],
    "hot keys with a tiny share": [log_of(18_000, 40, per_second=300), log_of(60, 40, per_second=1, seed=2)],
    "health checks beside traffic": [
        checks := pd.DataFrame(
            {"time": START + np.arange(300) // 25 * 5, "key": np.arange(300) % 25 + 5_000, "size": 2}
        ),
        pd.concat([checks, LOG]).sort_values("time"),
    ],
    "staggered health checks beside traffic": [POLLS, pd.concat([POLLS, LOG]).sort_values("time")],
    "redirects": [SITE, SITE[::5].assign(size=162)],
    "edges of a live stream": [edge_of_a_stream(1), edge_of_a_stream(2)],
}


@pytest.mark.parametrize("name", LOOKALIKES)
def test_servers_that_share_requests_by_chance_are_read_whole(tmp_path, name):
    write_parts(tmp_path, LOOKALIKES[name], "npz")
    counts = {read(tmp_path).requests for read in (Trace.read, read_lru_curve, READERS[-1])}
    keys_alone = Trace.read(tmp_path, keys_only=True)
    assert counts == {keys_alone.requests} == {sum(map(len, LOOKALIKES[name]))}
    assert keys_alone.sizes is None


def test_hot_keys_are_not_rare_because_only_some_rows_are_compared(tmp_path, monkeypatch):
    monkeypatch.setattr(copies, "MIN_COMPARED_ROWS", 5_000)
    servers = [log_of(30_000, 40, per_second=300), log_of(300, 40, per_second=3, seed=2)]
    write_parts(tmp_path, [log.assign(time=log["time"] + 0.5) for log in servers], "npz")
    assert Trace.read(tmp_path).requests == 30_300


def dealt(tmp_path, name, values):
    """Deal the three requests for each key to three files."""
    rows = pd.DataFrame({name: values, "key": np.arange(300) // 3})
    return write_parts(tmp_path, [rows[part::3] for part in range(3)])


@pytest.mark.parametrize("name", ["epoch", "unix_time", "log_time", "msec"])
def test_times_under_an_unknown_name_are_named_by_the_refusal(tmp_path, name):
    paths = dealt(tmp_path, name, 1_800_000_000 + np.arange(300))
    with pytest.raises(InputError, match=f"no times; select their field, such as '{name}', with --time"):
        Trace.read(tmp_path)
    with pytest.warns(UserWarning, match=f"their field '{name}' looks like a time"):
        Trace.read(paths)
    for options in ({"time": name}, {"order": "time"}):
        assert miss_ratio_curve(Trace.read(tmp_path, **options)).at(1) == pytest.approx(1 / 3)
    assert Trace.read(paths[0]).times is None
    assert Trace.read(paths, order="given").times is None


def test_random_ids_of_ten_digits_order_nothing(tmp_path):
    paths = dealt(tmp_path, "account", np.random.default_rng(0).integers(10**9, 2 * 10**9, 300))
    assert Trace.read(paths).times is None
    with pytest.raises(InputError, match="they have no times"):
        Trace.read(paths, order="time")


def test_parts_without_a_header_are_merged_by_a_numbered_time(tmp_path):
    dates = pd.to_datetime(START + np.arange(300), unit="s").strftime("%Y-%m-%dT%H:%M:%S.000Z")
    for part in range(3):
        saved(tmp_path, [f"{dates[row]},k{row // 3}" for row in range(part, 300, 3)], f"part-{part}.csv")
    assert Trace.read(tmp_path, key=2, time=1).ids.tolist() == list(np.arange(300) // 3)


def test_each_file_does_not_choose_its_own_unit(tmp_path):
    paths = [
        saved(tmp_path, ["ts,key", *(f"{(start + step) * 10**9},{key}" for step in range(3))], f"{key}.csv")
        for start, key in ((95, "a"), (105, "b"))
    ]
    assert Trace.read(paths, order="given").names.tolist() == ["a", "b"]
    with pytest.raises(InputError, match="suggest different units"):
        Trace.read(paths)


def test_an_idle_monitor_log_is_empty(tmp_path):
    saved(tmp_path, ["OK", f'{START}.0 [0 lua] "GET" "a"'], "busy.log")
    saved(tmp_path, ["Warning: Using a password with '-a' or '-u' option may not be safe.", "OK"], "warned.log")
    (tmp_path / "idle.log.gz").write_bytes(gzip.compress(b"OK\n"))
    assert "Skipped 2 empty files" in Trace.read(tmp_path).title


def test_a_time_of_day_alone_orders_no_files(tmp_path):
    paths = dealt(tmp_path, "clock", pd.to_datetime(np.arange(300), unit="s").strftime("%H:%M:%S"))
    texts = [path.read_text("utf-8").replace(",", " ").splitlines()[1:] for path in paths]
    with pytest.raises(InputError, match="they have no times"):
        Trace.read([saved(tmp_path, lines, f"{part}.log") for part, lines in enumerate(texts)], key=2, order="time")
