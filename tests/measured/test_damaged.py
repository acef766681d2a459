"""Damaged files end in a sentence or in a whole answer, never in an error of a parser."""

import re

import pytest
import samples
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from scalemodel.measured import read

WORDS = [
    b"",
    b"nan",
    b"inf",
    b"-1",
    b"1e999",
    b"-0.0",
    b'"',
    b",",
    b"\n",
    b"{",
    b"}",
    b"[]",
    b"null",
    b"9" * 30,
    b"\0",
    b"\xff",
]

UNCHECKED = [HealthCheck.function_scoped_fixture, HealthCheck.too_slow]

CUT = st.tuples(st.just("cut"), st.floats(0, 1), st.just(b""))
PUT = st.tuples(st.just("put"), st.floats(0, 1), st.sampled_from(WORDS) | st.binary(max_size=3))
DROP = st.tuples(st.just("drop"), st.floats(0, 1), st.binary(max_size=200))


def damaged(data, damages):
    for kind, share, word in damages:
        at = int(share * len(data))
        data = data[:at] if kind == "cut" else data[:at] + (word if kind == "put" else b"") + data[at + len(word) :]
    return data


@pytest.fixture(scope="module")
def whole(tmp_path_factory):
    """The bytes of a file of each kind."""
    return [path.read_bytes() for path in samples.files(tmp_path_factory.mktemp("whole"))]


@pytest.mark.slow
@settings(max_examples=400, deadline=None, suppress_health_check=UNCHECKED)
@given(which=st.integers(0, 100), damages=st.lists(CUT | PUT | DROP, min_size=1, max_size=4))
def test_a_damaged_file_is_read_or_refused_in_a_sentence(whole, tmp_path, which, damages):
    path = tmp_path / "file"
    path.write_bytes(damaged(whole[which % len(whole)], damages))
    said, measured = "", None
    try:
        measured = read(path)
    except ValueError as error:
        said = str(error)
    if measured is None:
        assert said.startswith((f"cannot read {path}: ", f"{path} is not"))
        assert "\n" not in said
        assert len(said) < 600
    else:
        low, high = measured.percentile(0.99)
        assert measured.requests >= measured.failures >= 0
        assert 0 <= low <= high


@pytest.mark.parametrize(
    ("text", "place", "instead"),
    [
        (samples.scrape()[0], r"(_bucket\{[^}]*\}) \S+", r"\1 1e999"),  # a count without end
        (samples.K6_JSON, r'"time":\s*"[^"]*"', f'"time": {"9" * 30}'),  # a time that is no text
        ('<?xml version="1.0" encoding="UTF-8"?>\n<testResults version="1.2"/>', "UTF-8", "U-0.0"),
    ],
    ids=["prometheus", "k6", "jmeter"],  # the scrape has the time of its creation, which differs between workers
)
def test_input_that_breaks_a_parser_is_rejected(tmp_path, text, place, instead):
    changed, times = re.subn(place, instead, text)
    assert times
    (tmp_path / "file").write_text(changed, encoding="utf-8")
    with pytest.raises(ValueError, match=r"cannot read .*file: "):
        read(tmp_path / "file")


@pytest.mark.slow
def test_a_file_that_is_cut_off_is_not_half_read(tmp_path):
    """All formats have an end, but for any table, and for what follows the numbers of a report."""
    for whole in samples.files(tmp_path):
        if whole.name in ("table.csv", "german.csv", "vegeta.txt"):
            continue
        (tmp_path / "cut").write_bytes(whole.read_bytes().rstrip()[:-50])
        if whole.name in ("k6_console.txt", "sysbench.txt"):
            assert read(tmp_path / "cut").requests == read(whole).requests
            continue
        with pytest.raises(ValueError, match=r"cannot read .*cut: "):
            read(tmp_path / "cut")
