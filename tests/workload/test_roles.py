"""Any field of a log can be named, and the trace says how it was read."""

import io
import json

import numpy as np
import pandas as pd
import pytest
from click.testing import CliRunner
from http_logs import ROLES, START, access_line, flags, log_lines, saved, whole_gets

from scalemodel import Plan
from scalemodel.cache import miss_ratio_curve, read_lru_curve
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.workload import Trace, count_keys

REQUESTS = whole_gets()
EXPECTED = Trace(REQUESTS["path"], REQUESTS["bytes"], REQUESTS["date"])

# Each cart is missed, filled and then hit.
CARTS = [
    f"{cart + 40 * (step == 2)},cart:{cart},7,{90 * bool(step)},1,{operation},{600 * (step == 1)}"
    for cart, step, operation in [
        *((cart, step, operation) for cart in range(40) for step, operation in enumerate(["get", "set"])),
        *((cart, 2, "get") for cart in range(40)),
    ]
]


def mrc(*arguments):
    return CliRunner().invoke(main, ["mrc", *map(str, arguments)], catch_exceptions=False)


def written(tmp_path, server, parts):
    for part in range(parts):
        saved(tmp_path / "logs", log_lines(server, REQUESTS[part::parts]), f"{part}.log")
    return tmp_path / "logs" if parts > 1 else tmp_path / "logs" / "0.log"


@pytest.mark.parametrize("parts", [1, 3])
@pytest.mark.parametrize("server", ROLES)
def test_each_servers_log_gives_the_same_trace(tmp_path, server, parts):
    path = written(tmp_path, server, parts)
    trace = Trace.read(path, **ROLES[server])
    for name in ("ids", "sizes", "times"):
        assert getattr(trace, name).tolist() == getattr(EXPECTED, name).tolist()
    assert not trace.writes.any()
    assert read_lru_curve(path, **ROLES[server]).misses.tolist() == miss_ratio_curve(EXPECTED).misses.tolist()


@pytest.mark.slow(after=2)
@pytest.mark.parametrize("option", ["--bytes", "--stream"])
@pytest.mark.parametrize("parts", [1, 3])
@pytest.mark.parametrize("server", [*reversed(ROLES)])
def test_mrc_gives_the_same_curve_for_each_servers_log(tmp_path, server, parts, option):
    answer = json.loads(mrc(written(tmp_path, server, parts), *flags(ROLES[server]), option, "--json").stdout)
    by = "bytes" if option == "--bytes" else "objects"
    curve = miss_ratio_curve(EXPECTED, by=by, sizes=[row[f"size_{by}"] for row in answer["curve"]])
    assert answer["curve"] == curve.to_frame().to_dict("records")
    assert answer["origin"]["example_key"].endswith(REQUESTS["path"][0])


def test_the_origin_says_how_a_file_was_read(tmp_path):
    path = written(tmp_path, "caddy", 1)
    origin = Trace.read(path, key="request.host,request.uri").take(slice(5)).origin
    assert (
        origin.to_dict()
        == json.loads(mrc(path, "--key=ts", "--key=request.host,request.uri", "--json").stdout)["origin"]
    )
    assert origin.to_dict()["roles"] == {
        "key": {"fields": ["request.host", "request.uri"], "guessed": False},
        "size": {"fields": ["size"], "guessed": True},
        "time": {"fields": ["ts"], "guessed": True},
        "status": {"fields": ["status"], "guessed": True},
    }
    assert (origin.format, origin.example_key) == ("json", f"shop.example {REQUESTS['path'][0]}")
    assert "request.method" in origin.left_out
    assert not Trace(REQUESTS.rename(columns={"path": "key"})).origin.format


@pytest.mark.parametrize(
    ("server", "field"),
    [("squid", "7='http://shop.example/p/"), ("cloudfront", "8='/p/"), ("caddy", "request.uri='/p/")],
)
def test_a_refusal_shows_a_real_record(tmp_path, server, field):
    with pytest.raises(InputError, match=field) as error:
        Trace.read(written(tmp_path, server, 1))
    assert "--key 2" not in str(error.value)
    assert "#Version" not in str(error.value)


@pytest.mark.parametrize("name", ["requests.log", "requests.csv"])
def test_a_shown_record_is_short_and_has_no_control_characters(tmp_path, name):
    lines = [",".join([str(START + row), "\x1b[2J\x07" + "x" * 500, *map(str, range(99))]) for row in range(30)]
    with pytest.raises(InputError, match=r"2='\\x1b\[2J\\x07x+\.\.\.'.* and 61 more") as error:
        Trace.read(saved(tmp_path, lines, name))
    assert str(error.value).isprintable()
    assert len(str(error.value)) < 1000


def test_a_semicolon_in_a_user_agent_separates_no_columns(tmp_path):
    lines = [f'https {START + row} app 200 "GET /p/{row % 5} HTTP/1.1" "Mozilla/5.0 (X11; Linux)"' for row in range(30)]
    with pytest.raises(InputError, match=r"6='/p/1'.* --key NUMBER, or"):
        Trace.read(saved(tmp_path, lines))
    trace = Trace.read(saved(tmp_path, lines), key=6, operation=5)
    assert (trace.objects, trace.writes.any()) == (5, False)
    assert Trace.read(saved(tmp_path, lines), key=1).names.tolist() == ["https"]
    assert Trace.read(saved(tmp_path, ["7,a text of more words than columns"] * 3), "csv", key=1).names.tolist() == [7]


def test_spaces_and_quotes_within_a_column_leave_a_table_a_table(tmp_path):
    with pytest.raises(InputError, match="has no column '4'"):
        Trace.read(saved(tmp_path, [f"{row},red shoes size {row % 7},{row % 3}" for row in range(30)]), "csv", key=4)
    assert Trace.read(saved(tmp_path, [f'tv {row}" wide,k{row % 5}' for row in range(30)]), "csv", key=2).objects == 5


def test_an_integer_counts_the_columns_even_if_their_names_are_numbers(tmp_path):
    pd.DataFrame({"0": ["a", "b"], "1": ["c", "d"]}).to_parquet(path := tmp_path / "log.parquet")
    assert [Trace.read(path, key=key).names[0] for key in (1, 2, "1")] == ["a", "c", "c"]
    plan = Plan.of(
        workload={"rate": 9, "trace": {"file": str(path), "column": 1}}, cluster={"nodes": 3, "capacity": 99}
    )
    assert plan.workload.popularity.recording.trace.names[0] == "c"


def test_an_empty_log_is_not_blamed_on_its_named_fields(tmp_path):
    with pytest.raises(InputError, match="contains no requests"):
        Trace.read(saved(tmp_path, []), **ROLES["caddy"])


@pytest.mark.parametrize(("clock", "message"), [("soon", "'soon' does not match"), ("", "request 9 has a missing")])
def test_both_fields_of_a_time_are_needed_in_every_row(tmp_path, clock, message):
    path = saved(tmp_path, ["day,clock,key", *["2026-03-02,10:00:01,a"] * 9, f"2026-03-02,{clock},a"], "log.csv")
    with pytest.raises(InputError, match=message):
        Trace.read(path, time="day,clock")


def test_fields_between_spaces_stay_text_and_can_be_optional(tmp_path):
    lines = ['5 "a b" 7 4096 60', '6 "a b" 007 -', '7 "a b" 1.5 512', '8 "a b" 7 4096']
    trace = Trace.read(saved(tmp_path, lines), key=4, size=5, ttl=6, time=1)
    assert trace.names.tolist() == ["7", "007", "1.5"]
    assert (trace.sizes.tolist(), trace.ttls.tolist()) == ([4096, 2304, 512, 4096], [60, np.inf, np.inf, np.inf])


def test_joined_logs_repeat_their_directives(tmp_path):
    lines = log_lines("cloudfront", REQUESTS[:300]) + log_lines("cloudfront", REQUESTS[300:])
    for format in ("auto", "fields"):
        assert Trace.read(saved(tmp_path, lines), format, **ROLES["cloudfront"]).ids.tolist() == EXPECTED.ids.tolist()


@pytest.mark.parametrize("suffix", [".csv", ".parquet", ".npz", ".jsonl"])
def test_every_table_takes_every_role(tmp_path, suffix):
    table = pd.DataFrame(
        {
            "site": ["a b", "a", "a b", "a"],
            "page": ["c", "b c", "c", "7"],
            "day": ["2026-03-03", "2026-03-02", "2026-03-02", "2026-03-02"],
            "clock": ["00:00:01", "23:59:58", "23:59:59", "00:00:01"],
            "sent": [10, 20, 10, 30],
            "what": ["get", "set", "set", "get"],
            "life": [0, 60, 30, 0],
        }
    )
    path = tmp_path / f"log{suffix}"
    writers = {
        ".csv": lambda: table.to_csv(path, index=False),
        ".parquet": lambda: table.to_parquet(path),
        ".npz": lambda: np.savez(path, **{name: np.array(column.tolist()) for name, column in table.items()}),
        ".jsonl": lambda: table.to_json(path, orient="records", lines=True),
    }
    writers[suffix]()
    trace = Trace.read(path, key=["site", "page"], time=["clock", "day"], size="sent", operation="what", ttl="life")
    assert trace.ids.tolist() == [0, 1, 2, 2]
    assert (trace.times - trace.times[0]).tolist() == [0, 86_397, 86_398, 86_400]
    assert (trace.sizes.tolist(), trace.writes.tolist()) == ([30, 20, 10, 10], [False, True, True, False])
    assert trace.ttls.tolist() == [np.inf, 60, 30, np.inf]


def test_a_name_can_have_a_comma_or_a_dot(tmp_path):
    path = saved(tmp_path, ['site,path,"site,path",url.path', "a,x,1,p", "b,x,1,q", "a,y,1,q"], "log.csv")
    assert [Trace.read(path, key=key).objects for key in ("site,path", "path,site", "url.path")] == [1, 3, 2]


def test_a_time_of_day_alone_mixes_the_days(tmp_path):
    with pytest.warns(UserWarning, match=r"several days are mixed, .* select '1,2'"):
        Trace.read(written(tmp_path, "cloudfront", 1), key=8, time="2")
    assert Trace.read(saved(tmp_path, log_lines("cloudfront", REQUESTS[:90])), key=8, time="2").duration == 89


def test_an_access_log_takes_other_fields(tmp_path):
    lines = [f"{access_line('/a', size, 206)} {site}" for site in ("x.example", "y.example") for size in (2, 900)]
    lines.insert(1, '192.0.2.7 - - [02/Mar/2026:10:00:00 +0000] "\\x16" 400 0 -')
    trace = Trace.read(saved(tmp_path, lines), key=[11, 7])
    assert (trace.names.tolist(), trace.sizes.tolist()) == (["x.example /a", "y.example /a"], [900] * 4)
    assert trace.origin.assumption.endswith("equal keys are one object")


def test_the_second_field_of_a_time_can_be_its_zone(tmp_path):
    lines = ["[02/Mar/2026:11:00:05 +0100] b", "[02/Mar/2026:10:00:00 +0000] a", "[02/Mar/2026:05:00:09 -0500] c"]
    trace = Trace.read(saved(tmp_path, lines), key=3, time=[1, 2])
    assert (trace.names.tolist(), trace.duration) == (["a", "b", "c"], 9)


@pytest.mark.parametrize("read", [Trace.read, read_lru_curve])
@pytest.mark.parametrize(
    ("roles", "message"),
    [
        ({"size": 6}, "'GET' in the field '6' is not a size"),
        ({"time": 3}, "'192.0.2.7' in the field '3' is not a valid time"),
        ({"time": [2, 5]}, "must be a date and a time of day"),
        ({"operation": 3}, "the field '3' has no known operation"),
        ({"ttl": 19}, "has no field 19 for the ttl"),
        ({"key": 0}, "has no column '0'"),
        ({"size": "bytes"}, "has no column 'bytes', because its fields have only numbers"),
        ({"size": [4, 5]}, "size takes one field"),
    ],
)
def test_a_named_role_is_used_or_refused(tmp_path, read, roles, message):
    with pytest.raises(InputError, match=message):
        read(saved(tmp_path, log_lines("squid", REQUESTS[:30])), **{"key": 7} | roles)


@pytest.mark.parametrize("key", [[], True, 1.5, [["a"]]])
def test_a_role_is_a_name_or_a_number(tmp_path, key):
    with pytest.raises(InputError, match="key must be the name or the number of a field"):
        Trace.read(saved(tmp_path, ["a"]), key=key)


def test_fills_are_no_hits_once_the_operation_is_named(tmp_path):
    path = saved(tmp_path, CARTS, "carts.csv")
    for count in ("auto", "reads"):
        with pytest.warns(UserWarning, match="the field '6' has 'set': select it with --operation"):
            Trace.read(path, key=2, count=count)
    assert miss_ratio_curve(Trace.read(path, key=2, operation=6)).compulsory == pytest.approx(0.5)
    assert miss_ratio_curve(Trace.read(path, key=2, count="requests")).compulsory == pytest.approx(1 / 3)
    assert count_keys(path, key=2).n == 40


def test_the_operations_of_memcacheds_watch(tmp_path):
    rows = [line.split(",") for line in CARTS]
    kinds = {"get": "item_get", "set": "item_store"}
    lines = [f"ts={START + int(row[0])}.1 gid=1 type={kinds[row[5]]} key={row[1]} status=found" for row in rows]
    with pytest.warns(UserWarning, match="the field '3' has 'type=item_store'"):
        Trace.read(saved(tmp_path, lines), key=4)
    assert miss_ratio_curve(Trace.read(saved(tmp_path, lines), key=4, operation=3, time=1)).compulsory == pytest.approx(
        0.5
    )
    with pytest.raises(InputError, match=r"the line 'OK' has no field 4; remove .* 4='key=cart:0'"):
        Trace.read(saved(tmp_path, ["OK", *lines]), key=4, operation=3)


@pytest.mark.parametrize("write", ["cache.del", "cache.evict", "cache.incr"])
def test_a_write_after_the_prefix_of_a_read_draws_a_warning(tmp_path, write):
    lines = [f"{row} k{row % 7} {'cache.get' if row % 3 else write}" for row in range(40)]
    with pytest.warns(UserWarning, match=f"the field '3' has '{write}'"):
        Trace.read(saved(tmp_path, lines), key=2)


@pytest.mark.parametrize(
    "values",
    [
        ["GET", "HEAD", "-"],
        ["/search", "/cart/add"],
        ["ms"],
        ["MD", "TX", "NY", "CA"],
        ["search", "view"],
        ["read", "unread"],
        ["user.search", "user.view"],
        ["cache_get", "cache_miss"],
        ["search", "store"],
    ],
)
def test_a_log_of_reads_draws_no_warning(tmp_path, values):
    lines = [f"{row} k{row % 7} {values[row % len(values)]}" for row in range(40)]
    assert Trace.read(saved(tmp_path, lines), key=2).objects == 7


@pytest.mark.parametrize("server", ["squid", "caddy"])
def test_named_fields_can_be_piped_in(monkeypatch, server):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO("\n".join(log_lines(server, REQUESTS)).encode())))
    assert Trace.read("-", **ROLES[server]).ids.tolist() == EXPECTED.ids.tolist()


@pytest.mark.parametrize("options", [[], ["--stream"]])
def test_mrc_says_what_an_access_log_cannot_show(tmp_path, options):
    answer = mrc(written(tmp_path, "nginx", 1), *options)
    assert answer.stdout.splitlines()[1] == "Assumed: every response can be stored, and equal paths are one object."
    assert not answer.stderr
    assert "Assumed" not in mrc(saved(tmp_path, REQUESTS["path"]), *options).stdout


def test_mrc_answers_a_target_without_the_rows_of_the_curve(tmp_path):
    path = saved(tmp_path, REQUESTS["path"])
    assert len(mrc(path, "--miss", "35%").stdout.splitlines()) < 6 < len(mrc(path).stdout.splitlines())


CLOCKED_LINES = {
    "milliseconds and optional fields": [
        f"{500 + 37 * row} GET p{row % 9} 4096{' 0 9' * (row % 2)}" for row in range(99)
    ],
    "header with unknown names": ["elapsed\tpage_hash\tsent", *(f"{row // 2}\tp{row % 12}\t900" for row in range(99))],
    "seconds from zero": CARTS,
    "Windows file times": [f"{128_166_372_003_061_629 + 9 * row},web,0,Read,{row % 9},4096,5" for row in range(99)],
    "clock in the last field": [f"0,{row % 9},8192,R,{row / 50}" for row in range(99)],
    "Unix seconds in mixed order": [
        f"{START + row // 9 + row % 2},{row % 7},8,1,{1063 + row % 3}" for row in range(99)
    ],
    "header without a clock": ["page,sent", *(f"p{row % 12},900" for row in range(99))],
}


@pytest.mark.filterwarnings("error:whole lines")
@pytest.mark.parametrize("read", [Trace.read, count_keys])
@pytest.mark.parametrize("name", CLOCKED_LINES)
def test_records_are_not_silently_keys(tmp_path, name, read):
    path = saved(tmp_path, CLOCKED_LINES[name], "requests")
    with pytest.raises((UserWarning, InputError), match="--key NUMBER"):
        read(path)
    assert Trace.read(path, "txt").requests == len(CLOCKED_LINES[name])


@pytest.mark.parametrize("key", ["tenant{},item{}", "{},{}", "red shoes size {}{}", "scan{2}"])
def test_keys_with_separators_and_scans_draw_no_warning(tmp_path, key):
    keys = [key.format(row % 3, row % 7, row) for row in range(99)]
    assert Trace.read(saved(tmp_path, keys)).objects == len(set(keys))


def test_parquet_needs_no_suffix(tmp_path):
    REQUESTS.to_parquet(tmp_path / "000000_0")
    assert Trace.read(tmp_path / "000000_0", key="path").sizes.tolist() == EXPECTED.sizes.tolist()
    assert Trace.read(saved(tmp_path, ["PAR1", "PAR2", "PAR1"])).objects == 2


def test_a_negative_size_blocks_only_if_its_field_is_named(tmp_path):
    path = saved(tmp_path, ["key,size", "a,-1", "a,5"], "log.csv")
    with pytest.warns(UserWarning, match="has no sizes"):
        assert Trace.read(path).sizes is None
    assert "a size of -1 bytes" in mrc(path, "--size", "size").stderr
    assert mrc(path, "--stream").exit_code == 0


def test_unread_writes_are_found_in_parquet_too(tmp_path):
    table = pd.DataFrame({"key": ["a", "a", "b"], "kind": ["Read", "Write", "Read"], "parts": [[1], [], [2]]})
    table.to_parquet(tmp_path / "log.parquet")
    with pytest.warns(UserWarning, match="the field 'kind' has 'Write'"):
        Trace.read(tmp_path / "log.parquet")
    table.rename(columns={"key": "page"}).to_parquet(tmp_path / "log.parquet")
    with pytest.raises(InputError, match="A record has page='a', kind='Write'"):
        Trace.read(tmp_path / "log.parquet")


def test_a_sampled_curve_warns_of_a_target_below_its_first_size():
    curve = miss_ratio_curve(Trace(np.random.default_rng(0).zipf(1.1, 20_000)), method="shards", rate=0.02)
    with pytest.warns(UserWarning, match="a smaller cache can be enough"):
        assert curve.size_for(0.99) == curve.sizes[0]
    assert curve.size_for(curve.miss_ratios[-1]) > curve.sizes[0]
