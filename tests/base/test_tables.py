"""A table is the same whatever program saved it; what has two readings is refused in a sentence that names both."""

import bz2
import csv
import gzip
import io
import lzma
import zipfile
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scalemodel._tables import Table
from scalemodel._tables.layout import detect_layout

DATES = {
    "%Y-%m-%dT%H:%M:%SZ": "",
    "%Y/%m/%d %H:%M:%S": "",
    "%d.%m.%Y %H:%M:%S": "",
    "%d/%m/%Y %H:%M:%S": "day first",
    "%m/%d/%y %I:%M:%S %p": "month first",
    "%d/%b/%Y:%H:%M:%S +0000": "",
    "%a %b %d %H:%M:%S %Y": "",
}
START = datetime(2026, 12, 1, tzinfo=UTC).timestamp()

WORDS = st.text("abcXYZ 0189:/-_'\";,|é€ü", min_size=1, max_size=12).map(lambda word: f"k{word.strip()}")
ROWS = st.lists(
    st.tuples(st.integers(0, 2_500_000), WORDS, st.integers(0, 10**7).map(lambda n: n / 100), st.integers(1, 10**6)),
    min_size=3,
    max_size=30,
)
DIALECTS = st.fixed_dictionaries(
    {
        "encoding": st.sampled_from(["utf-8", "utf-8-sig", "utf-16"]),
        "separator": st.sampled_from([",", ";", "\t", "|"]),
        "comma": st.booleans(),
        "thousands": st.booleans(),
        "date": st.sampled_from([None, *DATES]),
        "title": st.sampled_from(["", "Export of May\n\n", "Export;;;\n;;;\n", "sep"]),
        "end": st.sampled_from(["\n", "\r\n", "\r"]),
        "quoting": st.sampled_from([csv.QUOTE_MINIMAL, csv.QUOTE_ALL]),
        "case": st.sampled_from([str, str.upper, str.title, " {} ".format]),
        "below": st.sampled_from(["", ";;;\n", "Total;;{};\n", "\n\n"]),
        "packed": st.sampled_from([None, None, gzip.compress, bz2.compress, lzma.compress, "zip"]),
    }
)


def number(value, dialect):
    text = f"{value:,}" if dialect["thousands"] else str(value)
    return text.translate({44: ".", 46: ","}) if dialect["comma"] else text


def written(rows, dialect):
    """Return the bytes of a table as a program of this dialect saves it."""
    separator, form, text = dialect["separator"], dialect["date"], io.StringIO()
    title = f"sep={separator}\n" if dialect["title"] == "sep" else dialect["title"].replace(";", separator)
    table = csv.writer(text, delimiter=separator, quoting=dialect["quoting"], lineterminator="\n")
    table.writerow([dialect["case"](name) for name in ("time", "key", "latency_ms", "size")])
    for second, key, latency, size in rows:
        time = datetime.fromtimestamp(START + second, UTC).strftime(form) if form else str(int(START) + second)
        table.writerow([time, key, number(latency, dialect), number(size, dialect)])
    below = dialect["below"].replace(";", separator).format(7)
    data = (title + text.getvalue() + below).replace("\n", dialect["end"]).encode(dialect["encoding"])
    if dialect["packed"] == "zip":
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as file:
            file.writestr("table.csv", data)
        return archive.getvalue()
    return dialect["packed"](data) if dialect["packed"] else data


@pytest.mark.slow
@settings(max_examples=150, deadline=None, derandomize=True)
@given(ROWS, DIALECTS)
def test_a_table_is_read_back_whatever_program_saved_it(rows, dialect):
    with TemporaryDirectory() as folder:
        path = Path(folder, "table")
        path.write_bytes(written(rows, dialect))
        table = Table(
            path, ["key", "time"], decimal="," if dialect["comma"] else ".", dates=DATES.get(dialect["date"]) or None
        )
        names = [table.column(name) for name in ("time", "key", "latency ms", "SIZE")]
        blocks = list(table.blocks(texts=names[1:2], numbers=names[2:], times=names[:1]))
        each = [[value for block in blocks for value in block[name].tolist()] for name in names]
        keys = [fields[names[1]] for _, fields in table.rows()]
    times, latencies, sizes = each[0], each[2], each[3]
    assert times == [START + second for second, *_ in rows]
    assert each[1] == keys == [key for _, key, *_ in rows]
    assert latencies == [latency for *_, latency, _ in rows]
    assert sizes == [size for *_, size in rows]


def read(text, tmp_path, **options):
    (tmp_path / "table.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
    return Table(tmp_path / "table.csv", **options)


def test_the_decimal_sign_is_found(tmp_path):
    for text in ("a;b\n1,5;1.000\n", "a;b\n1.000,5;2\n", "a\tb\n1,5\t1 000,25\n"):
        table = read(text, tmp_path)
        assert next(table.blocks(numbers=["a"]))["a"].tolist() in ([1.5], [1000.5])
    assert next(read('a,b\n"1,234.5",2\n', tmp_path).blocks(numbers=["a"]))["a"].tolist() == pytest.approx(
        [1234.5], rel=1e-12
    )


def test_a_late_number_determines_the_decimal_separator(tmp_path):
    """4,056 may be a thousand, and 0,778 may not; it is beyond what tells the layout."""
    path = tmp_path / "table.csv"
    path.write_text("name;took_ms\n" + "a;4,056\n" * 20_000 + "b;0,778\n", encoding="utf-8")
    [*_, last] = Table(path).blocks(numbers=["took_ms"])
    assert last["took_ms"][-2:] == pytest.approx([4.056, 0.778], rel=1e-12, abs=0)


@pytest.mark.weekly
def test_a_late_row_in_another_number_format_is_read(tmp_path):
    """Rows that were read fast are not read twice, and none is left out."""
    body = "".join(f"{i},{i}.5\n" for i in range(700_000))
    table = read(f'id,size\n{body}5,"1,234.5"\nTotal,7\n', tmp_path)
    blocks = list(table.blocks(numbers=["id", "size"]))
    assert len(blocks) > 1
    assert sum(len(block["id"]) for block in blocks) == 700_001
    assert sum(block["id"].sum() for block in blocks) == 700_000 * 699_999 // 2 + 5
    assert blocks[-1]["size"][-1] == 1234.5
    assert table.left_out == ["the last row, 'Total'"]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (
            "a;b\n1.234;x\n2.345;y\n",
            r"""'1.234' in column 'a' is ambiguous \(1234 or 1.234\): set decimal="." or "," \(--decimal\)""",
        ),
        ("a,b\n1,5\nabout 3,4\n", "'about 3' in column 'a' is not a valid number"),
        ("a,b\n1,2\n3,4,5\n6,7\n", "a row has 3 fields instead of 2: '3,4,5'"),
        ("", "it is empty"),
        (b"PK\x03\x04" + b"\0" * 40, "it is an archive that cannot be read"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "it is a workbook, not a text file: save the sheet as CSV"),
        (gzip.compress(b"a,b\n1,2\n", mtime=0)[:-12], "it is damaged or truncated after"),
        ("a,b\n1,2\n".encode("utf-16-le"), "or is UTF-16 without a byte-order mark"),
    ],
)
def test_invalid_files_get_a_one_sentence_error(tmp_path, text, message):
    with pytest.raises(ValueError, match=message):
        list(read(text, tmp_path).blocks(numbers=["a"]))


def test_an_ambiguous_date_is_rejected(tmp_path):
    text = "date,a\n03/05/2026 09:00,1\n03/05/2026 09:01,2\n"
    with pytest.raises(ValueError, match=r"day 3 of month 5, or day 5 of month 3\): set dates="):
        list(read(text, tmp_path).blocks(times=["date"]))
    for order, day in (("day first", "2026-05-03"), ("month first", "2026-03-05")):
        (block,) = read(text, tmp_path, dates=order).blocks(times=["date"])
        assert block["date"][0] == datetime.fromisoformat(f"{day}T09:00Z").timestamp()


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("key\ncart:1\ncart:2\n", ("key",)),
        ("cart:9\ncart:1\ncart:2\n", ("1",)),  # a value like the others
        ("alice\nbob\nalice\n", ("1",)),  # which comes again
        ("visitor\n10\n20\n", ("visitor",)),
        ("0,100,4096\n1,101,4608\n", ("1", "2", "3")),
        ("Details,,Values\ntime,key,size\n1,a,2\n", ("time", "key", "size")),
        ("time,key,size\ns,,bytes\n1,a,2\n", ("time (s)", "key", "size (bytes)")),
        ("Time,Count,50%,99%\n1,2,3,4\n2,3,4,5\n", ("Time", "Count", "50%", "99%")),
    ],
)
def test_headers_are_distinguished_from_values(text, names):
    assert detect_layout(text, {"key", "time", "size"}).names == names


def test_an_ambiguous_header_is_rejected():
    text = "user\nalice\nbob\n"
    with pytest.raises(ValueError, match="'user', could be a header or a value"):
        detect_layout(text)
    assert detect_layout(text, named=True).names == ("user",)
    assert detect_layout(text, named=False).sample == (("user",), ("alice",), ("bob",))
