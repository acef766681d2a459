"""Files of strangers."""

import tomllib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scalemodel._io.files import read_toml
from scalemodel._io.toml import toml_table
from scalemodel.plan.file.starters.template import title_line


@pytest.mark.slow(after=3)
@pytest.mark.parametrize(
    ("data", "says"),
    [
        (b"a." * 30_000 + b"b = 1", r"has a dotted key with more than 50 parts: use short keys, such as cluster.nodes"),
        (
            b"[" + b"a . " * 30_000 + b"b]",
            r"has a dotted key with more than 50 parts: use short keys, such as cluster.nodes",
        ),
        (b"a = " + b"[" * 100_000, "has too many levels of nested brackets"),
        (b"a = " + b"{a = " * 100_000, "has too many levels of nested brackets"),
        (b"a" * 1_000_000, "is not (valid TOML|a text file)"),
        (b"\0", "is not (valid TOML|a text file)"),
        (b"\xff", "is not (valid TOML|a text file)"),
        (b"\x81", "is not valid TOML in line 1"),
    ],
)
def test_invalid_or_oversized_toml_is_rejected(tmp_path, data, says):
    (tmp_path / "bad.toml").write_bytes(data)
    with pytest.raises(ValueError, match=says) as refused:
        read_toml(tmp_path / "bad.toml")
    assert "bad.toml" in str(refused.value)
    assert len(str(refused.value)) < 300


def test_long_lists_and_strings_are_not_mistaken_for_long_dotted_keys(tmp_path):
    (tmp_path / "good.toml").write_text(f"a = [{'0.25, ' * 1000}]\nb.c = '{'word. ' * 10}'\n", encoding="utf-8")
    assert read_toml(tmp_path / "good.toml")["a"] == [0.25] * 1000


@pytest.mark.slow
@given(st.text(), st.text())
def test_any_text_stays_text_in_toml(name, text):
    assert tomllib.loads(toml_table("table", {name: {name: (text, 1_500)}})) == {"table": {name: {name: [text, 1_500]}}}


def test_a_title_with_a_delete_character_is_valid_toml():
    assert tomllib.loads(title_line("a\x7fb")) == {"title": "A\x7fb"}
