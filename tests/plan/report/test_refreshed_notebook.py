"""A user's own notebook passes nbval directly after `notebook --refresh`."""

import shutil
import subprocess
import sys

import nbformat
import pytest
from paths import TEST_PLANS

CELLS = [
    'import scalemodel as sm\nplan = sm.read_plan("../scans.toml")',
    "plan.evaluate().plot();",
    "plan.evaluate().checks.to_frame()",
    "import matplotlib.pyplot as plt\n_ = plt.plot([1, 2])",
]


@pytest.mark.slow
def test_a_cell_may_end_in_a_semicolon(tmp_path):
    shutil.copy(TEST_PLANS / "scans.toml", tmp_path)
    path = tmp_path / "scans_notebooks" / "mine.ipynb"
    path.parent.mkdir()
    nbformat.write(nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, CELLS))), path)
    for command in (["scalemodel", "notebook", "scans.toml", "--refresh"], ["pytest", "--nbval", path]):
        result = subprocess.run([sys.executable, "-m", *command], cwd=tmp_path, capture_output=True, text=True)
        assert result.returncode == 0, result.stdout + result.stderr
    assert nbformat.read(path, 4).cells[2].outputs[0].execution_count == 3
