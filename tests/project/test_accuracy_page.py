"""Each error on the page on accuracy is that of its full table, and each command names a script that exists."""

import re

import pytest
from lab import page
from lab.sections import accuracy_rows
from paths import ROOT

TEXT = page.ACCURACY_PAGE.read_text(encoding="utf-8")
WRITTEN_SECTIONS = [section for section in TEXT.split("\n## ") if not section.startswith("Real servers")]
LINKED_ROW = re.compile(r"^\| \[([^]]+)\]\(([^)#]+)#([^)]+)\) \| ([^|]+) \|", re.MULTILINE)
LINKED_ROWS = [row for section in WRITTEN_SECTIONS for row in LINKED_ROW.findall(section)]


def numbers(text):
    return set(re.findall(r"\d+(?:[.,]\d+)*", text))


def anchor_of(section):
    return section.partition("\n")[0].lower().replace("'", "").replace(" ", "-")


@pytest.mark.parametrize(("prediction", "name", "anchor", "error"), LINKED_ROWS, ids=[row[0] for row in LINKED_ROWS])
def test_the_figures_of_a_row_are_in_its_full_table(prediction, name, anchor, error):
    sections = re.split(r"^#+ ", (ROOT / "docs" / name).read_text(encoding="utf-8"), flags=re.MULTILINE)
    (table,) = (section for section in sections if anchor_of(section) == anchor)
    assert numbers(error)
    assert numbers(error) - numbers(table) == set()


def test_the_rows_on_real_servers_have_the_recorded_results():
    assert accuracy_rows.section(page.RESULTS) in TEXT, "run `python -m lab.page`"


def test_each_script_exists():
    scripts = set(re.findall(r"[\w/]+\.py\b", TEXT))
    assert {"forecast.py", "tests/stores/test_published_throughput.py"} <= scripts
    folders = (ROOT, ROOT / "analysis" / "benchmarks")
    assert [script for script in scripts if not any((folder / script).exists() for folder in folders)] == []
