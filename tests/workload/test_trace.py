"""Traces: numbering, reading, describing, making."""

import bz2
import gzip
import io
import lzma
import pickle

import libcachesim_peer as peer
import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from churning_keys import churning_keys
from hypothesis import given, settings
from hypothesis import strategies as st

from scalemodel.cache import Trace, irm_trace, simulate
from scalemodel.workload import LogNormalSize, Zipf, synthetic_trace
from scalemodel.workload.numbering import Numbering

IDS = [5, 2**40, 5, 7, 7, 5]
SIZES = [10, 20, 10, 30, 30, 10]
TIMES = [0, 1, 1, 2, 5, 9]


@settings(max_examples=40, deadline=None)
@given(st.lists(st.integers(-(2**63), 2**63 - 1), min_size=1, max_size=60), st.booleans())
def test_numbers_follow_first_appearance(keys, as_names):
    keys = [key % 17 if key % 2 else key for key in keys]
    given_keys = [f"k{key}" for key in keys] if as_names else keys
    trace = Trace(given_keys)
    order = list(dict.fromkeys(given_keys))
    assert trace.names.tolist() == order
    assert trace.ids.tolist() == [order.index(key) for key in given_keys]
    assert trace.first.tolist() == [key not in given_keys[:i] for i, key in enumerate(given_keys)]
    following = [next((j for j in range(i + 1, len(keys)) if keys[j] == key), 2**31 - 1) for i, key in enumerate(keys)]
    assert trace.next_use.tolist() == following


def test_many_keys_of_any_kind():
    keys = np.random.default_rng(0).integers(0, 2**64 - 1, 50_000, np.uint64)
    trace = Trace(np.concatenate([keys, keys[::-1]]))
    assert np.array_equal(trace.names[trace.ids[50_000:]], keys[::-1])
    assert trace.objects == len(np.unique(keys))
    for kind in (np.int32, np.uint8, np.int64):
        assert Trace(np.array([3, 1, 3], kind)).ids.tolist() == [0, 1, 0]
    for names in (["a", "b", "a"], [b"a", b"b", b"a"], np.array(["a", "b", "a"]), pd.Series(["a", "b", "a"])):
        assert Trace(names).ids.tolist() == [0, 1, 0]


@settings(max_examples=60, deadline=None)
@given(st.lists(st.tuples(st.sampled_from([0, -70_000, 300_000, 2**40, -(2**63)]), st.integers(1, 4000)), max_size=5))
def test_blocks_of_dense_and_sparse_keys_share_one_numbering(blocks):
    rng = np.random.default_rng(len(blocks))
    parts = [start + rng.integers(0, 3 * count, count) for start, count in blocks]
    numbering = Numbering()
    ids = np.concatenate([np.empty(0, int), *(numbering.number(part) for part in parts)])
    order = list(dict.fromkeys(np.concatenate([np.empty(0, int), *parts]).tolist()))
    assert numbering.names().tolist() == order
    assert np.array_equal(np.array(order, np.int64)[ids], np.concatenate([np.empty(0, int), *parts]))


@pytest.mark.parametrize("kind", [np.uint8, np.int16, np.uint16, np.int32, np.uint32, np.int64, np.uint64])
def test_small_integers_need_no_hash_table(kind):
    keys = np.random.default_rng(1).integers(0, 100, 300_000).astype(kind)[::2]
    numbering = Numbering()
    ids = numbering.number(keys)
    assert not numbering.uses_hash_table
    assert len(numbering.table) == 100
    assert np.array_equal(numbering.names()[ids], keys)


# --- files ------------------------------------------------------------------------------------------------------------


@pytest.fixture
def columns():
    return pd.DataFrame({"when": 1, "time": TIMES, "id": IDS, "size": SIZES})


def check(trace):
    assert trace.names[trace.ids].tolist() == IDS
    assert trace.sizes.tolist() == SIZES
    assert trace.times.tolist() == TIMES


@pytest.mark.parametrize("ending", ["", ".gz", ".xz", ".bz2", ".zst"])
def test_tables_and_text_however_compressed(tmp_path, columns, ending):
    def write(name, data):
        path = tmp_path / (name + ending)
        if ending == ".zst":
            with pa.CompressedOutputStream(pa.OSFile(str(path), "wb"), "zstd") as file:
                file.write(data)
        else:
            opener = {"": open, ".gz": gzip.open, ".xz": lzma.open, ".bz2": bz2.open}[ending]
            with opener(path, "wb") as file:
                file.write(data)
        return path

    check(Trace.read(write("t.csv", columns.to_csv(index=False).encode())))
    text = Trace.read(write("t.txt", "".join(f"{key}\r\n\n" for key in IDS).encode("utf-8-sig")))
    assert text.names[text.ids].tolist() == [str(key) for key in IDS]
    assert text.sizes is text.times is None
    other = columns.rename(columns={"id": "what", "size": "how much"}).to_csv(index=False).encode()
    check(Trace.read(write("u.csv", other), key="what", size="how much"))
    peer.write_oracle_general(tmp_path / "plain", np.array(IDS) - 1, SIZES)
    oracle = Trace.read(write("t.oracleGeneral", (tmp_path / "plain").read_bytes()))
    assert oracle.names[oracle.ids].tolist() == IDS
    assert oracle.sizes.tolist() == SIZES


def test_parquet_and_npz(tmp_path, columns):
    columns.to_parquet(tmp_path / "t.parquet")
    check(Trace.read(tmp_path / "t.parquet"))
    np.savez(tmp_path / "t.npz", id=IDS, size=SIZES, ts=TIMES)
    check(Trace.read(str(tmp_path / "t.npz")))


@pytest.mark.parametrize(
    "keys", [["007", "b", "007"], ["1", "2", "x"], [str(2**63 + 5), "1", "1"], [str(2**70), "1", "-1"]]
)
def test_keys_of_text_are_told_apart(tmp_path, keys):
    (tmp_path / "t.txt").write_text("\n".join(keys), encoding="utf-8")
    (tmp_path / "t.csv").write_text("key,size\n" + "".join(f"{key},1\n" for key in keys), encoding="utf-8")
    for name in ("t.txt", "t.csv"):
        trace = Trace.read(tmp_path / name)
        assert [str(key) for key in trace.names[trace.ids]] == keys, name


@pytest.mark.slow
def test_text_keys_are_not_converted(tmp_path):
    """What a table would take for a number, a missing value, a comment or two columns."""
    keys = ["1", "01", "1.0", "NA", "null", "#a", "a\x01b", 'a"b', "a,b", "ä", "a\u2028b"]
    (tmp_path / "t.txt").write_text(" \n ".join(keys), encoding="utf-8")
    assert Trace.read(tmp_path / "t.txt").names.tolist() == keys
    (tmp_path / "t.txt").write_bytes(b"1\n" * 2**23 + b"2\n\xff\x81\n")
    assert Trace.read(tmp_path / "t.txt").names.tolist() == ["1", "2", r"\xff\x81"]


def test_standard_input(monkeypatch, tmp_path):
    def pipe(data):
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(data)))

    pipe(b"a\nb\na\n")
    assert Trace.read("-").names.tolist() == ["a", "b"]
    peer.write_oracle_general(tmp_path / "t", np.array(IDS) - 1)
    pipe((tmp_path / "t").read_bytes())
    assert Trace.read("-", "oracleGeneral").names[0] == IDS[0]
    pipe(b"key\n1\n")
    with pytest.raises(
        ValueError, match="csv cannot be read from standard input; save the data to a file and pass its name"
    ):
        Trace.read("-", "csv")
    pipe(b"")
    with pytest.raises(ValueError, match="standard input: the trace contains no requests"):
        Trace.read("-")


def test_the_popularity_of_a_trace_keeps_its_keys():
    law = Trace(["c", "a", "b", "a"]).popularity()
    assert law.keys.tolist() == ["a", "c", "b"]
    assert law.counts.tolist() == [2, 1, 1]


def lcs(version, records):
    header = (0x123456789ABCDEF0).to_bytes(8, "little") + version.to_bytes(8, "little")
    width = {1: 24, 2: 28, 3: 36, 4: 40, 5: 44, 6: 52, 7: 68, 8: 100}[version]
    body = b""
    for time, key, size in records:
        record = (
            time.to_bytes(4, "little") + key.to_bytes(8, "little") + size.to_bytes(4 if version < 3 else 8, "little")
        )
        body += record.ljust(width, b"\0")
    return header.ljust(8192, b"\0") + body


@pytest.mark.parametrize("version", range(1, 9))
def test_lcs(tmp_path, version):
    (tmp_path / "t.lcs").write_bytes(lcs(version, zip(TIMES, IDS, SIZES, strict=True)))
    check(Trace.read(tmp_path / "t.lcs"))


@pytest.mark.parametrize("version", [1, 2])
def test_vscsi(tmp_path, version):
    first = [("sn", "<u4"), ("len", "<u4"), ("n", "<u4"), ("cmd", "<u2"), ("ver", "<u2"), ("lbn", "<u8"), ("ts", "<u8")]
    second = [first[3], first[4], *first[:3], *first[5:], ("rt", "<u8")]
    records = np.zeros(len(IDS), [first, second][version - 1])
    records["lbn"], records["len"], records["ts"] = IDS, SIZES, np.array(TIMES) * 10**6
    records["ver"], records["cmd"] = version << 8, [0x28, 0x2A, 0x28, 0x28, 0x2A, 0x28]
    records.tofile(tmp_path / "t.vscsi")
    trace = Trace.read(tmp_path / "t.vscsi")
    check(trace)
    assert trace.writes.tolist() == [False, True, False, False, True, False]


def test_twitter_arc_and_lirs(tmp_path):
    (tmp_path / "cluster.csv").write_text(
        "0,aa,10,90,1,get,0\n0,bb,10,0,1,set,3600\n2,aa,10,90,1,get,0\n", encoding="utf-8"
    )
    trace = Trace.read(tmp_path / "cluster.csv", "twitter")
    assert trace.names.tolist() == ["aa", "bb"]
    assert trace.sizes.tolist() == [100, 10, 100]
    assert trace.writes.tolist() == [False, True, False]
    assert trace.ttls.tolist() == [np.inf, 3600, np.inf]
    (tmp_path / "t.arc").write_text("10 3 0 0\n11 1 0 3\n", encoding="utf-8")
    assert Trace.read(tmp_path / "t.arc").ids.tolist() == [0, 1, 2, 1]
    (tmp_path / "t.lirs").write_text("4\n5\n*\n4\n", encoding="utf-8")
    assert Trace.read(tmp_path / "t.lirs").ids.tolist() == [0, 1, 0]


def test_a_file_of_many_blocks_is_read_in_pieces(tmp_path, monkeypatch):
    from scalemodel.workload import formats

    monkeypatch.setattr(formats, "BLOCK_RECORDS", 7)
    keys = np.arange(100) % 13
    pd.DataFrame({"key": keys, "time": np.arange(100)}).to_csv(tmp_path / "t.csv", index=False)
    peer.write_oracle_general(tmp_path / "t.oracleGeneral.bin", keys)
    for name in ("t.csv", "t.oracleGeneral.bin"):
        assert Trace.read(tmp_path / name).ids.tolist() == keys.tolist()


def damaged(path, change):
    path.write_bytes(change(path.read_bytes()))
    return path


def test_corruption_is_reported_with_its_position(tmp_path):
    path = tmp_path / "t.oracleGeneral.bin"
    peer.write_oracle_general(path, np.arange(10) % 3)
    with pytest.raises(
        ValueError,
        match="is truncated or is not in oracleGeneral format: it ends at byte 235, 19 bytes into a record of 24",
    ):
        Trace.read(damaged(path, lambda data: data[:-5]))
    with pytest.raises(
        ValueError,
        match="is not in oracleGeneral format: the record at byte 48 has time 0 and next use 6, but times must not",
    ):
        Trace.read(damaged(path, lambda data: data[:24] + bytes(range(1, 25)) + data[48:240].ljust(192, b"\0")))
    other = tmp_path / "t.lcs"
    other.write_bytes(b"no such thing")
    with pytest.raises(
        ValueError, match="is not in lcs format: expected a header of 8192 bytes starting with the magic number"
    ):
        Trace.read(other)
    other.write_bytes(lcs(1, [(0, 1, 1)]).replace(b"\1\0\0\0\0\0\0\0", b"\x0b\0\0\0\0\0\0\0", 1))
    with pytest.raises(ValueError, match=r"has lcs version 11 \(at byte 8\); only versions 1 to 8 are supported"):
        Trace.read(other)
    disk = tmp_path / "t.vscsi"
    disk.write_bytes(bytes(80))
    with pytest.raises(
        ValueError,
        match=r"is not in vscsi format: expected version 1 at byte 15 or version 2 at byte 3 of each record \(got",
    ):
        Trace.read(disk)
    with gzip.open(tmp_path / "t.txt.gz", "wb") as file:
        file.write(b"1234\n" * 100_000)
    cut = damaged(tmp_path / "t.txt.gz", lambda data: data[: len(data) // 2])
    with pytest.raises(ValueError, match=r"is damaged or truncated after \d+ bytes"):
        Trace.read(cut)


@pytest.mark.parametrize(
    ("name", "text", "format", "message"),
    [
        (
            "t.csv",
            "a,b\n1,2\n",
            "auto",
            r"has no recognised key column \(columns found: a, b\); select one with --key or key=",
        ),
        ("t.csv", "", "auto", "the trace contains no requests"),
        ("t.txt", "", "auto", "the trace contains no requests"),
        ("t.csv", "key,size\n,3\n1,1\n", "auto", "1 of 2 keys are missing"),
        (
            "t.csv",
            "1,2\n",
            "twitter",
            "is not in Twitter's trace format: column 'key_size' has a non-numeric value at or after row 0",
        ),
        (
            "t.arc",
            "1 x\n",
            "auto",
            "is not in ARC format: each line must start with a block number and a block count from 1 to 65536",
        ),
        ("t.lirs", "a\nb\n", "auto", "is not in LIRS format: expected one block number per line"),
        ("t.csv", "key\n1.5\n2.5\n", "auto", "contains decimal numbers; keys must be integers or strings"),
        ("t.csv", "key\n1\n", "oracle", "unknown trace format 'oracle'"),
        ("t.npz", "nonsense", "auto", r"is not a readable .npz file"),
        ("t.parquet", "nonsense", "auto", r"is not a readable parquet file"),
    ],
)
def test_files_in_another_format_are_rejected(tmp_path, name, text, format, message):
    (tmp_path / name).write_text(text, encoding="utf-8")
    with pytest.raises(ValueError, match=message):
        Trace.read(tmp_path / name, format)


def test_missing_files_and_invalid_options_are_rejected(tmp_path):
    for name in ("no.csv", "no.lcs", "no.npz", "no.parquet"):
        with pytest.raises(FileNotFoundError):
            Trace.read(tmp_path / name)
    (tmp_path / "t.csv").write_text("key,size\n1,0\n2,3\n", encoding="utf-8")
    assert Trace.read(tmp_path / "t.csv", skip_empty=True).names.tolist() == [2]
    with pytest.raises(ValueError, match="has no column 'kez'"):
        Trace.read(tmp_path / "t.csv", key="kez")
    with pytest.raises(ValueError, match=r"unknown column option 'keys'; did you mean 'key'\?"):
        Trace.read(tmp_path / "t.csv", keys="key")
    with pytest.raises(ValueError, match="is read as txt, which has no named columns"):
        Trace.read(tmp_path / "t.csv", "txt", key="key")


@pytest.mark.parametrize(
    ("arguments", "error", "message"),
    [
        (([],), ValueError, "the trace contains no requests"),
        (([1.5, 2.0],), TypeError, r"all of one type \(got float\)"),
        ((["a", 1],), TypeError, r"all of one type \(got int and str\)"),
        ((pd.Series([1, None]),), TypeError, r"1 of 2 keys are missing"),
        (([[1, 2]],), ValueError, r"all of one type \(got list\)"),
        (([1, 2], [1]), ValueError, r"sizes must have one value for each of the 2 requests \(got shape \(1,\)\)"),
        (([1, 2], [1, -4]), ValueError, "request 1 has a size of -4 bytes"),
        (([1, 2], [1.5, 2]), TypeError, r"sizes must be whole numbers of bytes \(got 1\.5\)"),
        (([1, 2], [1, np.inf]), ValueError, "request 1 has no size; set its size in bytes, or remove the request"),
        (
            ([1, 2], None, [3, np.nan]),
            ValueError,
            "request 1 has a missing or infinite timestamp; times must be finite numbers of seconds",
        ),
        (([1, 2], None, None, None, [1, -1]), ValueError, "request 1 has a TTL of -1"),
        (
            ([1, 2], None, None, [True, pd.NA]),
            TypeError,
            r"writes must contain only True and False \(got array\(\[True, <NA>\], dtype=object\)\)",
        ),
    ],
)
def test_columns_are_checked(arguments, error, message):
    with pytest.raises(error, match=message):
        Trace(*arguments)


def test_pandas_columns_are_accepted():
    times = pd.Series(pd.date_range("2024-01-01", periods=2, freq="min", tz="UTC"))
    trace = Trace([1, 2], times=times, writes=pd.array([True, False]), ttls=pd.Series(pd.to_timedelta([0, 90], "s")))
    assert (trace.times[0], trace.duration, trace.ttls.tolist()) == (1704067200, 60, [np.inf, 90])


# --- describing and making --------------------------------------------------------------------------------------------


def test_the_ids_of_a_trace_are_read_only():
    trace = Trace([5, 6, 5])
    for copy in (trace, trace.take([0, 2]), pickle.loads(pickle.dumps(trace, protocol=4))):
        with pytest.raises(ValueError, match="read-only"):
            copy.ids[0] = 99


def test_the_title_counts_the_requests_and_objects():
    assert Trace(["a", "a", "a"]).title == "Trace: 3 requests for 1 object"
    assert Trace(["a", "b", "a"]).title == "Trace: 3 requests for 2 objects"


def test_describe_reports_trace_statistics():
    trace = Trace([1, 2, 1, 3, 1, 2], sizes=[5, 7, 5, 1, 5, 7], times=[0, 1, 2, 3, 4, 5], ttls=[9, 9, 9, 0, 9, 9])
    told = trace.describe()
    assert (told.one_hit_share, told.compulsory_miss_ratio) == (pytest.approx(1 / 3), 0.5)
    bounds, counts = told.reuse_times
    assert dict(zip(bounds.tolist(), counts.tolist(), strict=True)) == {1: 0, 2: 2, 4: 1}
    assert told.ttl_mix.to_dict() == {9.0: pytest.approx(5 / 6), np.inf: pytest.approx(1 / 6)}
    rows = told.to_frame().set_index("quantity")["value"]
    assert rows["footprint"] == 13
    assert rows["rate"] == pytest.approx(6 / 5)
    assert irm_trace(Zipf(5000, 1.1), 400_000).describe().zipf_alpha == pytest.approx(1.1, abs=0.03)
    assert told.plot().get_xlabel() == "popularity rank"


def test_irm_traces_have_the_popularity_that_was_asked_for():
    trace = irm_trace(Zipf(100, 1.0), 100_000, object_size=LogNormalSize(500, 0.5), rate=50.0, seed=4)
    share = trace.counts[list(trace.names).index(0)] / 100_000
    expected = float(Zipf(100, 1.0).pmf(0))
    assert abs(share - expected) < 4 * np.sqrt(expected / 100_000)
    assert trace.duration == pytest.approx(2000, rel=0.02)
    assert (trace.sizes == trace.object_sizes[trace.ids]).all()
    assert np.median(trace.object_sizes) == pytest.approx(500, rel=0.3)


def test_a_synthetic_trace_keeps_the_counts_and_nearly_the_miss_ratio_curve():
    keys = Trace(churning_keys(Zipf(3000, 1.0), 60_000, churn=0.02)).ids.copy()
    keys[::10] = keys.max() + 1 + np.arange(6000) % 500  # a tenth of the requests loop over other keys
    trace = Trace(keys)
    made = synthetic_trace(trace, seed=3)
    assert np.array_equal(np.sort(made.counts), np.sort(trace.counts))
    for size in (30, 300, 1000):
        assert simulate(made, "lru", size).miss_ratio == pytest.approx(
            simulate(trace, "lru", size).miss_ratio, abs=0.05
        )
    assert not np.array_equal(made.ids, trace.ids)


def test_take_renumbers_the_objects():
    trace = Trace([4, 5, 6, 5, 4], sizes=[1, 2, 3, 2, 1], times=range(5))
    part = trace.take([2, 3, 4])
    assert (part.names.tolist(), part.ids.tolist(), part.sizes.tolist()) == ([6, 5, 4], [0, 1, 2], [3, 2, 1])
    assert trace.take(trace.first).requests == 3
    for nothing in (slice(0, 0), [], [False] * 5):
        with pytest.raises(ValueError, match="which must select at least one request"):
            trace.take(nothing)
    for wrong in ([True], [5]):
        with pytest.raises(ValueError, match="which must be a mask of 5 values, or positions below 5"):
            trace.take(wrong)
    assert trace.to_frame()["key"].tolist() == [4, 5, 6, 5, 4]
    assert trace.title == "Trace: 5 requests for 3 objects, 6 B"


@pytest.mark.parametrize(
    ("name", "value"), [("size_kb", None), ("size_kb", np.nan), ("value_len", np.nan), ("value_len", 0), ("size", 0)]
)
def test_a_column_without_any_size_gives_no_objects_of_one_byte(name, value, tmp_path):
    def traces_of(sizes):
        log = pd.DataFrame({"key": ["a", "a"], name: sizes})
        log.to_csv(tmp_path / "log.csv", index=False)
        log.to_parquet(tmp_path / "log.parquet")
        log.to_json(tmp_path / "log.jsonl", orient="records", lines=True)
        return [Trace(log), *map(Trace.read, tmp_path.iterdir())]

    assert [trace.sizes for trace in traces_of([value, value])] == [None] * 4
    assert [trace.footprint_bytes for trace in traces_of([value, 4])] == [4000 if name == "size_kb" else 4] * 4


def test_skip_empty_ignores_a_column_without_any_size(tmp_path):
    for name in ("1.csv", "2.csv"):
        (tmp_path / name).write_text("key,value_len\na,\nb,\n", encoding="utf-8")
    assert Trace.read(tmp_path / "1.csv", skip_empty=True).requests == 2
    assert Trace.read(tmp_path, skip_empty=True, order="given").requests == 4
    (tmp_path / "2.csv").write_text("key,value_len\na,\nb,5\n", encoding="utf-8")
    assert Trace.read(tmp_path, skip_empty=True, order="given").names.tolist() == ["b"]


def test_keys_that_are_never_written_have_the_mean_size_if_only_writes_log_one():
    log = pd.DataFrame({"key": list("abac"), "op": ["set", "set", "get", "get"]})
    assert Trace(log.assign(value_len=[100, 300, 0, 0])).object_sizes.tolist() == [100, 300, 200]
    assert Trace(log.assign(value_len=[100, 300, 100, 0])).object_sizes.tolist() == [100, 300, 1]  # c is absent


@pytest.mark.parametrize("count", ["auto", "requests"])
@pytest.mark.parametrize(("prefix", "write"), [("", "set"), ("/", "PUT")])
def test_every_kind_of_log_gives_the_mean_size_to_keys_that_are_never_written(prefix, write, count, tmp_path):
    path = tmp_path / "log.csv"
    path.write_text(f"key,op,value_len\n{prefix}a,GET,\n{prefix}b,{write},800\n{prefix}c,GET,\n", encoding="utf-8")
    assert Trace.read(path, count=count).object_sizes.tolist() == [800] * 3


def test_the_empty_responses_of_an_access_log_keep_their_size(tmp_path):
    path = tmp_path / "access.log"
    path.write_text('10.0.0.1 - - [02/Mar/2026:10:00:00 +0000] "GET /beacon HTTP/1.1" 204 0\n' * 2, encoding="utf-8")
    assert Trace.read(path).footprint_bytes == 1
    with path.open("a", encoding="utf-8") as log:
        log.write('10.0.0.1 - - [02/Mar/2026:10:00:01 +0000] "POST /form HTTP/1.1" 200 800\n')
    assert Trace.read(path).object_sizes.tolist() == [1, 800]


@pytest.mark.parametrize("value", [-1, 1.5, "(nil)", None])
def test_a_frame_is_read_without_a_doubtful_column_that_has_no_sizes(value):
    log = pd.DataFrame({"key": ["a", "a"], "value_len": [value, value]})
    with pytest.warns(UserWarning, match="'value_len' is not read as the sizes"):
        assert Trace(log).sizes is None
    with pytest.raises((ValueError, TypeError), match="size"):
        Trace(log.rename(columns={"value_len": "size"}))
    assert Trace(log.assign(value_len=7)).sizes.tolist() == [7, 7]
