"""A file that is read whole can be in Windows-1252. In a stream, such bytes are refused only where they matter."""

import gzip
import io

import pyarrow as pa
import pytest
from click.testing import CliRunner

import scalemodel as sm
from scalemodel._tables import Text
from scalemodel._tables.text import CHUNK_BYTES
from scalemodel.cli import main
from scalemodel.errors import InputError
from scalemodel.plan import read_plan
from scalemodel.plan.history.readers import series_in
from scalemodel.plan.infrastructure.documents import read_documents
from scalemodel.plan.machines.price_list import machines
from scalemodel.workload import Trace

ADVICE = 'is not UTF-8: save the file as UTF-8 .in Excel, as "CSV UTF-8"'
PLAN = 'title = "Größe"\n[workload]\nrate = 1000\n[cluster]\nnodes = 3\ncapacity = 1000\n'


@pytest.fixture
def saved(tmp_path):
    def save(text, name="table.csv"):
        (tmp_path / name).write_bytes(text if isinstance(text, bytes) else text.encode("cp1252"))
        return tmp_path / name

    return save


def history(path):
    return [series.read() for series in series_in(path)]


def price(path):
    return machines(str(path))["a"].price


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("keys.txt", "café\ncafè\ncafé\n"),
        ("keys.csv", "key,Prüfer\ncafé,Jörg\ncafè,Jörg\ncafé,Jörg\n"),
        ("keys.log", "".join(f'{{"key": "{key}", "agent": "Müller"}}\n' for key in ("café", "cafè", "café"))),
    ],
)
def test_different_keys_stay_different(saved, name, text):
    trace = Trace.read(saved(text, name))
    assert trace.names[trace.ids].tolist() == [r"caf\xe9", r"caf\xe8", r"caf\xe9"]


def test_a_remark_blocks_nothing(saved):
    assert sm.measured.read(saved("Läufe\n\nlatency (ms),Prüfer\n2,Jörg\n4,Jörg\n")).requests == 2
    assert price(saved("machine,vcpu,memory,price,Prüfer\na,2,8,500,Jörg\n")) == 500
    [samples] = history(saved("month,rps,Prüfer\n2026-01,5,Jörg\n2026-02,6,\n2026-03,7,für März\n"))
    assert samples.values.tolist() == [5, 6, 7]


@pytest.mark.parametrize(
    ("read", "text"),
    [
        (sm.measured.read, "latency (µs)\n150\n250\n"),
        (sm.measured.read, "time,count,latency_µs\n1,1,150\n2,1,250\n"),
        (sm.measured.read, "latency_ms;name\n1\xa0500;a\n2\xa0500;b\n"),
        (Trace.read, "key;count\na;1\xa0500\nb;7\n"),
        (Trace.read, "key,ttl\na,1\xa0500\nb,5\n"),
        (Trace.read, "key,time_µs\na,1\nb,2\n"),
        (Trace.read, "Schlüssel\nuser:1\nuser:2\nuser:1\n"),
        (Trace.read, "key,time\na,1 Mar 2026\nb,2 März 2026\n"),
    ],
)
def test_a_number_a_date_or_a_used_header_of_a_stream_is_refused(saved, read, text):
    with pytest.raises(InputError, match=ADVICE):
        read(saved(text))


@pytest.mark.parametrize("encoding", ["cp1252", "utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("text", "yearly_price"),
    [
        ("price,disk\xa0(GB)\na,2,8,500,900", 500),
        ("price\na,2,8,1\xa0500", 1500),
        ("price\na,2,8,€500", 500),
        ("price (€/h)\na,2,8,0.5", 4383),
        ("€/hour\na,2,8,0.5", 4383),
    ],
)
def test_a_price_list_is_read_in_each_encoding(saved, text, yearly_price, encoding):
    assert price(saved(f"machine,vcpu,memory,{text}\n".encode(encoding))) == pytest.approx(yearly_price)


@pytest.mark.parametrize("encoding", ["cp1252", "utf-8", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        "month,rps\nJan 2026,1500\nFeb 2026,1600\nMärz 2026,1700\n",
        "Monat;rps\nJan 26;1500\nFeb 26;1600\nMär 26;1700\n",
        "month;rps\n2026-01;1\xa0500\n2026-02;1\xa0600\n2026-03;1\xa0700\n",
        "Día,rps\n01.01.2026\xa000:00,1500\n01.02.2026\xa000:00,1600\n01.03.2026\xa000:00,1700\n",
    ],
    ids=range(4),
)
def test_a_history_is_read_in_each_encoding(saved, text, encoding):
    path = saved(text.encode(encoding))
    [samples] = history(path)
    assert samples.values.tolist() == [1500, 1600, 1700]
    assert (samples.times / 86_400).tolist() == [20_454, 20_485, 20_513]
    assert "history = " in CliRunner().invoke(main, ["fit", str(path)]).stdout


def test_a_remark_in_windows_1252_leaves_the_rest_in_utf_8(saved):
    content = "machine,vcpu,memory,€/hour,remark\na,2,8,0.5,".encode() + "März\n".encode("cp1252")
    assert price(saved(content)) == pytest.approx(4383)


def test_bytes_that_windows_1252_lacks_block_nothing_in_a_remark(saved):
    assert price(saved(b"machine,vcpu,memory,price,remark\na,2,8,500,\x81\x8d\n")) == 500


@pytest.mark.parametrize("field", ['"time_µs": 1', '"time": "1 März 2026"', '"size": "1\xa0500"'], ids=range(3))
def test_a_used_json_field_is_refused(saved, field):
    with pytest.raises(InputError, match=ADVICE):
        Trace.read(saved(f'{{"key": "a", {field}}}\n{{"key": "b", {field}}}\n', "keys.jsonl"))


LOG_LINE = '::1 - - [22/Dec/2026:09:00:0{} +0000] "GET / HTTP/1.1" 200 5 "-" "Müller/1.0" {}\n'
REPORTS = {
    "k6": "  http_req_duration...: avg=2ms min={} med=2ms max=4ms p(90)=3ms p(95)=3ms\n  http_reqs...: 100 10/s\n",
    "vegeta": (
        "Requests [total, rate, throughput] 100, 10, 10\nDuration [total, attack, wait] 10s, 10s, 2ms\n"
        "Latencies [min, mean, 50, 99, max] {}, 2ms, 2ms, 3ms, 4ms\nSuccess [ratio] 100%\nStatus [code:count] 200:100\n"
    ),
    "log": LOG_LINE.format(1, "2ms") + LOG_LINE.format(2, "3ms") + LOG_LINE.format(3, "{}"),
    "named in a log": LOG_LINE.format(1, "took=2ms") + LOG_LINE.format(2, "took={}"),
}


@pytest.mark.parametrize("report", ["k6", "vegeta"])
def test_the_microseconds_of_a_report_are_read(saved, report):
    plain, accented = (sm.measured.read(saved(REPORTS[report].format(time), "run.txt")) for time in ("150us", "150µs"))
    assert accented.low.tolist() == plain.low.tolist()
    assert accented.low.min() == pytest.approx(150e-6, rel=0.01)


@pytest.mark.parametrize("report", ["log", "named in a log"])
def test_the_microseconds_of_a_log_are_refused(saved, report):
    assert sm.measured.read(saved(REPORTS[report].format("150us"), "run.txt")).low.min() < 0.001
    with pytest.raises(InputError, match=ADVICE):
        sm.measured.read(saved(REPORTS[report].format("150µs"), "run.txt"))


@pytest.mark.parametrize(
    "text",
    [
        PLAN,
        PLAN.replace('"Größe"', "'Größe'"),
        PLAN.replace('"Größe"', "“Größe”"),
        PLAN.replace("rate = ", "rate\xa0= "),
        PLAN.replace("rate = 1000", 'history = "Übersicht.csv"'),
        PLAN + 'price = "500 €/month"\n',
        PLAN + '[targets]\nread_p99 = "900 µs"\n',
    ],
    ids=range(7),
)
def test_a_plan_in_windows_1252_opens_whole(saved, text):
    saved("month,rps\n" + "".join(f"2026-{month:02},900\n" for month in range(1, 13)), "Übersicht.csv")
    plan = read_plan(saved(text, "plan.toml"))
    assert plan.title == "Größe"
    assert plan == read_plan(saved(text.encode(), "twin.toml"))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_character_may_span_two_chunks(encoding):
    text = "a" + "€😀" * (CHUNK_BYTES // 4)
    assert Text(io.BytesIO(text.encode(encoding))).read() == text.encode()


def test_a_chunk_of_ascii_is_decoded_where_it_must_be():
    filler = b"a" * (CHUNK_BYTES - 1)
    assert Text(io.BytesIO(filler + b"\xe9" + b"b")).read() == filler + rb"\xe9b"
    assert Text(io.BytesIO(filler.decode().encode("utf-16") + b"b\0")).read() == filler + b"b"


def test_an_accent_leaves_a_json_manifest_valid(saved):
    assert read_documents(saved('{"owner": "Jörg"}', "state.json")) == [{"owner": "Jörg"}]


def test_a_log_may_begin_with_the_nuls_of_logrotate(saved):
    with Text(saved(b"\0" * 100 + b"a\nb\n", "keys.log")) as text:
        assert text.read().endswith(b"a\nb\n")


@pytest.mark.parametrize("hole", [40, CHUNK_BYTES - 2, 2 * CHUNK_BYTES + 1])
@pytest.mark.parametrize("lines_before", [0, 2, 3000])
@pytest.mark.parametrize("line", ["user:{}\n", '{{"key": "user:{}"}}\n'], ids=["keys", "json"])
def test_the_hole_of_a_crash_or_of_logrotate_changes_no_key(saved, hole, lines_before, line):
    lines = [line.format(number % 7).encode() for number in range(3000)]
    lines.insert(lines_before, bytes(hole))
    trace = Trace.read(saved(b"".join(lines), "keys.log"))
    assert (len(trace), trace.objects) == (3000, 7)


@pytest.mark.parametrize("lines_before", [1, CHUNK_BYTES // 2 - 1], ids=["within a chunk", "at the start of a chunk"])
def test_a_hole_inside_a_line_does_not_join_two_numbers(lines_before):
    damaged = b"1\n" * lines_before + b"20" + bytes(40) + b"30\n"
    assert Text(io.BytesIO(damaged)).read() == damaged


@pytest.mark.parametrize(
    "content", [b"".join(n.to_bytes(8, "little") for n in range(99)), "a\nb\n".encode("utf-32-le")]
)
def test_the_padding_of_numbers_and_characters_is_no_hole(content):
    with pytest.raises(InputError, match="is not a text file"):
        Text(io.BytesIO(content))


def test_a_binary_file_is_no_list_of_keys(saved):
    with pytest.raises(InputError, match="is not a text file"):
        Trace.read(saved(bytes(range(1, 256)) + bytes(range(256)), "keys"))


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("unpacked by a browser.gz", b"a\nb\n"),
        ("no suffix", gzip.compress(b"a\n", mtime=0) + gzip.compress(b"b\n", mtime=0)),
        ("pzstd.zst", b"\x50\x2a\x4d\x18\x04\0\0\0size" + pa.compress(b"a\nb\n", "zstd", asbytes=True)),
    ],
    ids=range(3),
)
def test_the_content_shows_the_compression(saved, name, content):
    with Text(saved(content, name)) as text:
        assert text.read() == b"a\nb\n"
