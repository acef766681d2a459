"""Traces in text as people have them: tables that spreadsheets saved, lists of keys, and logs of servers."""

import io

import pytest

from scalemodel.workload import Trace, count_keys

KEYS = ["cart:9", "cart:4", "cart:9", "cart:1", "cart:9"]
TIMES = ["09:00:01.500", "09:00:03.000", "09:00:03.500", "09:00:04.000", "09:00:04.500"]
CLEAN = "time,key,size\n" + "".join(
    f"2026-12-22T{time}Z,{key},{10 * size + 50}\n" for size, (time, key) in enumerate(zip(TIMES, KEYS, strict=True))
)

ACCESS = """\
127.0.0.1 - - [22/Dec/2026:09:00:01 +0000] "GET /cart HTTP/1.1" 200 512 "-" "curl/8.5"
127.0.0.1 - ann [22/Dec/2026:09:00:02 +0000] "POST /pay HTTP/1.1" 302 - "http://a/" "curl/8.5"
127.0.0.1 - - [22/Dec/2026:09:00:02 +0000] "\\x16\\x03\\x01" 400 150 "-" "-"
::1 - - [22/Dec/2026:09:00:01 +0000] "GET /cart HTTP/1.1" 304 0 "-" "curl/8.5"
"""

MONITOR = """\
OK
1797930001.000001 [0 127.0.0.1:5000] "SET" "user:7" "Ann \\"A.\\""
1797930002.000001 [0 127.0.0.1:5000] "get" "user:7"
1797930002.500001 [0 lua] "PING"
1797930003.000001 [0 127.0.0.1:5000] "GET" "user:8"
"""


def saved(tmp_path, text, name="requests.csv"):
    (tmp_path / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    return tmp_path / name


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    "again",
    [
        CLEAN.replace(",", ";"),
        f"Requests of 22 December\n\n{CLEAN}",
        CLEAN.replace("time,key,size", "Time, KEY ,Size"),
        CLEAN.encode("utf-16"),
        f"\ufeff{CLEAN}".replace("\n", "\r\n"),
        CLEAN.replace("cart:1", "cart:1 "),
        CLEAN.replace("2026-12-22T", "22.12.2026 ").replace("Z", ""),
        f"{CLEAN},,\n",
        f"{CLEAN}Total,,350\n",
    ],
)
def test_a_table_that_was_saved_again_is_the_same_trace(tmp_path, again):
    for name in ("requests.csv", "requests.txt"):
        trace = Trace.read(saved(tmp_path, again, name))
        assert trace.names[trace.ids].tolist() == KEYS
        assert trace.sizes.tolist() == [50, 60, 70, 80, 90]
        assert trace.times[[0, -1]].tolist() == pytest.approx([1797930001.5, 1797930004.5], rel=0, abs=1e-6)


def test_keys_without_a_header(tmp_path):
    for name in ("keys.csv", "keys.txt"):
        assert Trace.read(saved(tmp_path, "\n".join([*KEYS, "cart:1 "]), name)).names.tolist() == KEYS[:2] + KEYS[3:4]


def test_columns_without_names_are_numbered(tmp_path):
    path = saved(tmp_path, "0,100,4096\n1,101,4608\n2,100,4096\n")
    with pytest.raises(ValueError, match=r"has no header \(a record has 1='1', 2='101', 3='4608'\)"):
        Trace.read(path)
    assert Trace.read(path, key="2").names.tolist() == [100, 101]


def test_numbers_of_columns_in_text_with_separators(tmp_path):
    path = saved(tmp_path, "0;100;4096\n1;101;4608\n2;100;4096\n", "requests.txt")
    assert Trace.read(path, key="2").names.tolist() == [100, 101]


def test_the_order_of_a_single_day_changes_no_trace(tmp_path):
    path = saved(tmp_path, "time,key\n03/05/2026 09:00,a\n03/05/2026 09:01,a\n")
    assert Trace.read(path).duration == Trace.read(path, dates="month first").duration == 60
    assert Trace.read(path, keys_only=True).requests == 2


def test_a_single_column_with_an_ambiguous_header(tmp_path):
    path = saved(tmp_path, "user\nalice\nbob\n")
    with pytest.raises(ValueError, match="'user', could be a header or a value"):
        Trace.read(path)
    assert Trace.read(path, key="user").requests == 2
    assert Trace.read(path, key="1").requests == 3


@pytest.mark.parametrize("separator", [" ", "\t", "  "])
def test_webcachesim(tmp_path, separator):
    text = "".join(f"{i}{separator}{100 + i % 10}{separator}4096\n" for i in range(20))
    trace = Trace.read(saved(tmp_path, text, "cdn.tr"))
    assert (trace.requests, trace.objects, trace.sizes[0], trace.duration) == (20, 10, 4096, 19)
    assert Trace.read(saved(tmp_path, text, "cdn.txt")).objects == 10


def test_an_access_log(tmp_path):
    """What is no request of HTTP is left out; a line is written when its request ends, so it can be late."""
    trace = Trace.read(saved(tmp_path, ACCESS, "access.log"))
    assert trace.names[trace.ids].tolist() == ["/cart", "/cart", "/pay"]
    assert trace.writes.tolist() == [False, False, True]
    assert trace.times.tolist() == [1797930001, 1797930001, 1797930002]


def test_redis_monitor_output(tmp_path):
    trace = Trace.read(saved(tmp_path, MONITOR, "commands.txt"))
    assert trace.names[trace.ids].tolist() == ["user:7", "user:7", "user:8"]
    assert trace.writes.tolist() == [True, False, False]
    assert trace.duration == 2


def test_a_log_with_an_ambiguous_key_field_is_rejected(tmp_path, monkeypatch):
    path = saved(tmp_path, "".join(f"2026-12-22T09:00:0{i}Z get user:{i % 2}\n" for i in range(6)), "app.log")
    with pytest.raises(
        ValueError,
        match=r"2='get', 3='user:1'\); select the key field with --key NUMBER, or use --format txt",
    ):
        Trace.read(path)
    assert Trace.read(path, key="3").objects == 2
    assert Trace.read(path, "txt").objects == 6
    with pytest.raises(ValueError, match=r"has no field 4 for the key \(a record has 1="):
        Trace.read(path, key="4")


def test_a_log_may_be_piped_in(monkeypatch):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(MONITOR.encode())))
    assert Trace.read("-").objects == 2
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(CLEAN.encode())))
    with pytest.raises(
        ValueError, match="csv cannot be read from standard input; save the data to a file and pass its name"
    ):
        Trace.read("-")


@pytest.mark.parametrize(
    "text",
    [
        "key,count\ncart:9,1936\ncart:4,64\n",
        "Requests;Key\n1936;cart:9\n64;cart:4\n",
        "   1936 cart:9\n     64 cart:4\n",
    ],
)
def test_request_counts_per_key_give_the_popularity(tmp_path, text):
    """2,000 requests for two keys, and not two; a cache would have to know their order."""
    path = saved(tmp_path, text, "counts.txt")
    law = count_keys(path)
    assert law.keys.tolist() == ["cart:9", "cart:4"]
    assert law.counts.tolist() == [1936, 64]
    with pytest.raises(
        ValueError, match="contains request counts per key, but a trace of individual requests in order is needed"
    ):
        Trace.read(path)


def test_rows_that_have_a_number_of_requests_beside_a_time_are_requests(tmp_path):
    path = saved(tmp_path, "time,key,count\n1,cart:9,3\n2,cart:9,5\n")
    assert Trace.read(path).requests == 2


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("x,a\ny,b\nz,a\n", "keys.csv"),
        ("host,key\nx,a\ny,b\nz,a\n", "keys.csv"),
        ("x,a\ny,b\nz,a\n", "keys.log"),
        ("x a\ny b\n", "keys.log"),
    ],
)
def test_the_key_column_can_be_a_number(text, name, tmp_path):
    (tmp_path / name).write_text(text, encoding="utf-8")
    assert list(Trace.read(tmp_path / name, key=2).ids) == list(Trace.read(tmp_path / name, key="2").ids)
    assert list(Trace.read(tmp_path / name, key=2).names[-2:]) == ["a", "b"]
