"""The replay of a cache's log is right, or names what it ignored."""

import json
import pickle

import pandas as pd
import pyarrow as pa
import pytest
from click.testing import CliRunner

from scalemodel import measured
from scalemodel.cache import PolicyCurves, Trace, miss_ratio_curve, read_lru_curve
from scalemodel.cli.traces import mrc
from scalemodel.errors import InputError
from scalemodel.workload import text_formats


def entries(commands):
    """Yield the MONITOR lines of one client."""
    database = "0"
    for number, words in enumerate(map(str.split, commands.split(";"))):
        database = words[1] if words[0] == "SELECT" else database
        yield f"{1790000000 + number}.000000 [{database} 127.0.0.1:5000] " + " ".join(f'"{word}"' for word in words)


@pytest.fixture(params=["one block", "a block per line"])
def log_of(request, tmp_path, monkeypatch):
    def write(commands, before=("OK",), after=()):
        lines = [*before, *entries(commands), *after]
        (tmp_path / "log.txt").write_text("\n".join(lines) + "\n", encoding="utf-8")
        if request.param == "a block per line":
            monkeypatch.setattr(text_formats, "line_blocks", lambda _: (pa.array([line]) for line in lines))
        return tmp_path / "log.txt"

    return write


def curves_of(path):
    trace = pickle.loads(pickle.dumps(Trace.read(path).take(slice(None))))
    return pickle.loads(pickle.dumps(miss_ratio_curve(trace))), read_lru_curve(path, part=2)


def answer(path, *options):
    return " ".join(CliRunner().invoke(mrc, [str(path), *options], catch_exceptions=False).stdout.split())


def test_a_key_in_two_databases_is_two_keys(log_of):
    path = log_of("GET a; SET a x; SELECT 1; MGET a b; DEL a; SELECT 12; GET a; SELECT 0; GET a")
    assert Trace.read(path).names.tolist() == ["a", '[1] "a"', '[1] "b"', '[12] "a"']
    assert [(curve.method, curve.requests, curve.misses[-1]) for curve in curves_of(path)] == [("exact", 5, 4)] * 2


def test_a_log_of_one_database_keeps_its_names(log_of):
    assert Trace.read(log_of("PING; ACL WHOAMI; SELECT 3; GET a; MGET a b")).names.tolist() == ["a", "b"]


@pytest.mark.parametrize(
    ("commands", "ignored"),
    [
        ("GET a; SET a x; FLUSHDB; PING; GET a", "FLUSHDB"),
        ("GET a; flushall async; GET a", "FLUSHALL"),
        ("SET a x; SWAPDB 0 1; GET a", "SWAPDB"),
        ("EXISTS a; SET a x; EXISTS a; GET a", "EXISTS"),
        ("EXISTS a; SET a x; GET a; GET a; GET a", "EXISTS"),
    ],
)
def test_an_answer_names_the_commands_that_it_ignored(log_of, commands, ignored):
    path = log_of(commands)
    for curve in curves_of(path):
        assert (curve.method, f"ignores {ignored}," in curve.title) == ("estimated", True)
    for options in ([], ["--stream"], ["--policy=lru,fifo"]):
        text = answer(path, *options)
        assert (text.count(f"ignores {ignored},"), "exact" in text) == (1, False)
    assert json.loads(answer(path, "--json"))["estimated"] == ["lru"]
    assert "ignores" not in answer(path, "--count=requests")


@pytest.mark.parametrize("commands", ["FLUSHDB; GET a; PTTL a; SET a x; GET a; FLUSHALL", "EXISTS a; SET a x"])
def test_commands_that_change_no_hit_leave_a_curve_exact(log_of, commands):
    assert [(curve.method, curve.compulsory) for curve in curves_of(log_of(commands))] == [("exact", 0.5)] * 2


def test_a_table_names_its_ignored_commands_too():
    log = pd.DataFrame({"key": "a", "op": ["cache.exists", "cache.set", "cache.flush_all", "cache.get"]})
    assert "ignores EXISTS and FLUSH_ALL" in miss_ratio_curve(log).title


@pytest.mark.parametrize(
    ("commands", "target", "is_too_short"),
    [
        ("GET a; GET b", 0.2, True),
        ("GET a; PTTL b; GET b; GET c; SET c x", 0.2, True),
        ("GET a; DEL a; GET a", 0.5, True),
        ("GET a; DEL a; GET a", 0.4, False),
        ("DEL a; GET a; SET b x PX 1; GET b", 0.5, False),
        ("GET a; GET a", 0.5, False),
    ],
)
def test_a_longer_log_is_advised_where_first_reads_decide(log_of, commands, target, is_too_short):
    for curve in curves_of(log_of(commands)):
        assert ("starts empty" in PolicyCurves((curve,)).enough_for(target)) == is_too_short
        if curve.compulsory > target:
            with pytest.raises(InputError) as error:
                curve.size_for(target)
            assert ("starts empty" in str(error.value)) == is_too_short


def test_a_longer_log_is_not_advised_for_sizes_that_are_too_small():
    with pytest.raises(InputError, match=r"compulsory misses$"):
        miss_ratio_curve(list("ababab"), sizes=[1]).size_for(0.5)


def test_the_messages_of_the_client_do_not_hide_a_log(log_of):
    warning = "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe."
    path = log_of("GET a; SET a x; GET a; GET a; GET a", [warning, "OK"], ["Error: Server closed the connection"])
    assert [curve.compulsory for curve in curves_of(path)] == [0.25] * 2
    assert measured.read(path).requests == 5


@pytest.mark.parametrize("line", ["nohup: ignoring input", '0.1:5000] "GET" "a"', 'Error: 1.0 [0 lua] "GET" "a"'])
def test_any_other_line_is_quoted(log_of, line):
    with pytest.raises(InputError, match=f"not a Redis MONITOR entry: .{line[:6]}"):
        Trace.read(log_of("GET a; GET a", ["OK", line]))


@pytest.mark.parametrize(
    "options",
    [
        {"method": "shards"},
        {"method": "shards", "salts": 1},
        {"method": "minisim", "policy": "fifo"},
        {"method": "aet"},
        {"policy": "fifo"},
    ],
    ids=str,
)
def test_a_log_has_the_columns_and_attributes_of_a_list_of_keys(options):
    log = pd.DataFrame({"key": list("aabab"), "op": ["get", "set", "get", "get", "del"]})
    curve = miss_ratio_curve(log, **options)
    assert list(curve.to_frame()) == list(miss_ratio_curve(log.key, **options).to_frame())
    assert curve.misses.tolist() == [3, 2]
    if "miss_ratio_low" in curve.columns:
        assert curve.low.tolist() == curve.high.tolist() == curve.miss_ratios.tolist()


def test_a_longer_log_is_not_advised_for_logged_misses_or_after_a_warmup():
    absent_key = miss_ratio_curve(pd.DataFrame({"key": "a", "op": ["get_absent", "set", "get"]}))
    deleted_key = miss_ratio_curve(pd.DataFrame({"key": "a", "op": ["get", "get", "del", "get"]}), warmup=2)
    for curve in (absent_key, deleted_key):
        assert PolicyCurves((curve,)).enough_for(0.1).endswith("deleted or expired")
