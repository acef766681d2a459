"""The benchmark that compares a checkout with the current code."""

import subprocess
import sys

import pytest
from paths import ROOT

pytestmark = pytest.mark.slow


def compare(*arguments):
    script = ROOT / "analysis" / "benchmarks" / "compare_checkout.py"
    return subprocess.run([sys.executable, script, *arguments], capture_output=True, text=True)


@pytest.mark.weekly
def test_a_selected_row_needs_the_same_memory_in_the_same_code():
    _, _, row = compare(ROOT, "holds-regions").stdout.splitlines()
    name, *_, memory_ratio = row.strip("| ").split(" | ")
    assert name == "holds-regions"
    assert float(memory_ratio.split()[0]) == pytest.approx(1, abs=0.2)


def test_an_unknown_row_or_folder_is_refused(tmp_path):
    assert "there is no row reprot" in compare(ROOT, "reprot").stderr
    assert "is not a checkout of scalemodel" in compare(tmp_path).stderr
