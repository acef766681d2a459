"""The shortcuts for long files give the results of the plain computation."""

import pickle
import re
from io import BytesIO

import numpy as np
import pyarrow as pa
import pytest

from scalemodel._sweeps.value_digest import library_digest
from scalemodel._tables import Table
from scalemodel._tables.text import _split_lines
from scalemodel.cache import simulate
from scalemodel.errors import InputError
from scalemodel.hashing import key_bytes
from scalemodel.placement import CassandraRing, HashRing, Ketama, RedisSlots, Rendezvous, balance
from scalemodel.workload import Empirical, Trace, formats
from scalemodel.workload._kernels.monitor import FIELDS, find_fields
from scalemodel.workload._kernels.numbering import by_slot
from scalemodel.workload.file_runs import SortedRun
from scalemodel.workload.logs import _substrings, monitor_requests
from scalemodel.workload.trace import _with_ttls_of_writes

QUOTED = r'"((?:[^"\\]|\\.)*)"'
ENTRY = re.compile(rf'\+?(\d+\.\d+) \[(\d+) [^"]*\] {QUOTED}(?: {QUOTED}(.*))?')
KEYS = [f"käse:{key}" for key in np.random.default_rng(0).zipf(1.3, 500)]


@pytest.mark.parametrize("find", [find_fields._run, find_fields.few], ids=["kernel", "few"])
@pytest.mark.parametrize("seed", range(5))
def test_monitor_entries_are_cut_as_a_pattern_would(seed, find):
    random = np.random.default_rng(seed)
    pieces = ["a", "ä", " ", r"\"", r"\\", r"\x00", "]"]

    def entry():
        arguments = [f'"{"".join(random.choice(pieces, random.integers(5)))}"' for _ in range(random.integers(1, 5))]
        client = random.choice(["0 lua", "15 [::1]:6379", "3 unix:/a b"])
        ending = random.choice(["", "", " ", ' "cut', "\\", 'x"y"'])
        return f"{random.choice(['', '+'])}{random.uniform(0, 1e9):.6f} [{client}] {' '.join(arguments)}{ending}"

    def damaged(line):
        position = random.integers(len(line))
        rest = line[position + 1 :] if random.random() < 0.8 else ""
        return line[:position] + random.choice(["", *'+. []"\\1']) + rest

    lines = [entry() for _ in range(300)] + [damaged(entry()) for _ in range(600)]
    data, offsets = key_bytes(pa.array(lines)[seed:])
    bounds = np.full((len(FIELDS), len(lines) - seed, 2), -1)
    find(data, offsets, bounds)
    fields = [_substrings(data, cuts).to_pylist() for cuts in bounds]
    matches = map(ENTRY.match, lines[seed:])
    assert list(zip(*fields, strict=True)) == [match.groups("") if match else ("",) * 5 for match in matches]


def test_a_lone_argument_is_a_key_only_of_some_commands(tmp_path):
    commands = ['"del" "a"', '"DEL" "b" "c"', '"object" "help"', '"blpop" "0"', '"zunion" "0"', r'"mget" "d" "e\" "']
    (tmp_path / "log").write_text("".join(f"1.5 [0 lua] {command}\n" for command in commands), encoding="utf-8")
    assert Trace.read(tmp_path / "log").to_frame()["key"].tolist() == ["a", "b", "c", "d", r"e\" "]


@pytest.mark.parametrize("text", ["", "\n", "a", "ä\n\nb\r\n c\rd\n", "\r\na\r"])
def test_lines_are_split_as_python_splits_them(text):
    assert _split_lines(text.encode()).to_pylist() == text.replace("\r\n", "\n").removesuffix("\r").split("\n")


@pytest.mark.parametrize("endings", [["\n"], ["\r\n"], ["\n", "\r\n"]])
def test_line_endings_are_no_part_of_a_key(tmp_path, endings):
    path = tmp_path / "keys.txt"
    path.write_bytes("".join(key + endings[i % len(endings)] for i, key in enumerate(KEYS)).encode())
    assert Trace.read(path).to_frame()["key"].tolist() == KEYS


def test_a_read_gets_the_ttl_of_the_next_write_or_else_of_the_last():
    random = np.random.default_rng(0)
    keys = random.integers(0, 60, 400)
    writes = random.random(400) < 0.3
    ttls = np.where(writes, random.choice([10, 20, 30, np.inf], 400), np.inf)
    expected = ttls.copy()
    for row in np.flatnonzero(~writes):
        rows = np.flatnonzero((keys == keys[row]) & np.isfinite(ttls))
        expected[row] = ttls[[*rows[rows > row], *rows[::-1], row][0]]
    trace = Trace(keys, writes=writes, count="requests")._with_columns(ttls=ttls)
    assert np.array_equal(_with_ttls_of_writes(trace).ttls, expected)


def popularities():
    """Return the same popularity with its keys in Arrow and in numpy."""
    plain_trace = Trace(KEYS)
    return Trace(pa.array(KEYS)).popularity(), Empirical(plain_trace.counts, plain_trace.names)


def test_keys_that_stay_in_arrow_look_like_any_others():
    lazy, plain = popularities()
    assert isinstance(vars(lazy)["keys"], pa.Array)
    assert pickle.loads(pickle.dumps(lazy)).keys.tolist() == plain.keys.tolist()
    assert library_digest(lazy) == library_digest(plain)
    assert lazy.keys.dtype == plain.keys.dtype
    assert not lazy.keys.flags.writeable


@pytest.mark.slow(after=1)
@pytest.mark.parametrize(
    "placement", [HashRing(5), CassandraRing(5), Ketama(5), RedisSlots(5), Rendezvous(5, variant="murmur3")]
)
def test_keys_that_stay_in_arrow_reach_the_same_nodes(placement):
    lazy, plain = (balance(placement, popularity).to_frame() for popularity in popularities())
    assert lazy.equals(plain)


def test_binary_records_keep_their_values_and_offsets_across_pieces(tmp_path, monkeypatch):
    monkeypatch.setattr(formats, "CACHED_RECORDS", 4)
    monkeypatch.setattr(formats, "BLOCK_RECORDS", 12)
    records = np.zeros(30, [("time", "<u4"), ("id", "<u8"), ("size", "<u4"), ("next", "<i8")])
    records["time"] = 2**32 - 30 + np.arange(30)
    records["id"] = np.arange(30) % 7 - 3
    records["size"] = 2**32 - 1 - np.arange(30)
    records["next"] = 1 + np.arange(30)
    path = tmp_path / "t.oracleGeneral"
    records.tofile(path)
    assert Trace.read(path).to_frame().to_records(index=False).tolist() == records[["id", "size", "time"]].tolist()
    for row, field, value in [(16, "time", 0), (17, "time", 0), (21, "next", 21), (0, "next", 0)]:
        damaged = records.copy()
        damaged[field][row] = value
        damaged.tofile(path)
        with pytest.raises(InputError, match=f"the record at byte {24 * row} has .* after position {row}$"):
            Trace.read(path)


@pytest.mark.parametrize("ticks", [1, 2, 40])
def test_sampled_rows_have_their_moments_in_the_whole_run(ticks):
    random = np.random.default_rng(0)
    run = SortedRun({"times": np.sort(random.integers(0, ticks, 300)).astype(float)}, 300)
    rows = np.flatnonzero(random.random(300) < 0.3)
    assert run.take(rows).columns["moments"].tolist() == run.take(None).columns["moments"][rows].tolist()


@pytest.mark.parametrize("warmup", [0, 1, 250, 499])
def test_compulsory_misses_and_missed_bytes_are_the_plain_sums(warmup):
    sizes = np.random.default_rng(0).integers(1, 2**50, len(KEYS))
    result = simulate(Trace(KEYS, sizes), "lru", 20, warmup=warmup)
    assert result.compulsory_misses == len(set(KEYS[warmup:]) - set(KEYS[:warmup]))
    assert result.bytes_missed == sum(sizes[warmup:][result.hit[warmup:] == 0].tolist())


def test_few_integers_are_numbered_as_the_kernel_does():
    keys = np.random.default_rng(0).integers(-40, 40, 300).view(np.uint64)
    results = []
    for number in (by_slot._run, by_slot.few):
        table, known, ids = np.full(80, -1, np.int32), np.zeros(80, np.uint64), np.zeros(300, np.int32)
        count = number(keys[:50], np.uint64(-40 % 2**64), table, known, ids[:50], 0)
        count = number(keys[50:], np.uint64(-40 % 2**64), table, known, ids[50:], count)
        results.append((count, table.tolist(), known.tolist(), ids.tolist()))
    assert results[0] == results[1]


@pytest.mark.parametrize("row", ["{},a\n", '{},"a\nb"\n', "{},a\n\n\n"], ids=["plain", "quoted", "blank"])
@pytest.mark.parametrize("rows", [5, 4_000, 30_000])
def test_the_start_of_a_table_is_that_of_its_first_block(rows, row):
    table = Table(lambda: BytesIO(("time,key\n" + "".join(map(row.format, range(20_000)))).encode()))
    start = table.first_block(["key", "time"], rows)
    for name, column in next(table.blocks(["key", "time"])).items():
        assert start[name][:rows].equals(column[:rows])


@pytest.mark.parametrize("direction", [1, -1], ids=["oldest first", "newest first"])
def test_the_keys_of_commands_with_several_are_found_in_one_block(direction):
    keys_by_command = {
        r'"MGET" "a" "" "b\"" "c\\"': ["a", r"b\"", r"c\\"],
        '"mget" "d" "e" "cut': ["d", "e"],
        '"GET" "f"': ["f"],
        '"MSET" "g" "1" "h" "2"': ["g", "h"],
        '"OBJECT" "freq" "x"': [],
        '"BLPOP" "i" "j" "0"': ["i", "j"],
        '"ZUNIONSTORE" "k" "2" "l" "m" "WEIGHTS" "1" "2"': ["k", "l", "m"],
        '"XREADGROUP" "GROUP" "streams" "me" "STREAMS" "n" "o" ">" ">"': ["n", "o"],
    }
    lines = [f"{1000 + i}.5 [0 lua] {command}" for i, command in enumerate(keys_by_command)]
    ((entries, _, _),) = monitor_requests([pa.array(lines[::direction])])
    assert entries.key.to_pylist()[::direction] == [key for keys in keys_by_command.values() for key in keys]
