"""The notebooks that users took from an earlier release still answer, for their own cluster."""

import ast
import json

import matplotlib as mpl
import matplotlib.pyplot as plt
import pytest
from compatibility.stored import RELEASES
from paths import ROOT

NOTEBOOKS = [path for release in RELEASES for path in sorted((release / "notebooks").glob("*.ipynb"))]
MINE = {"nodes": 12, "rate": 9_000, "peak": 1.8, "read_fraction": 0.8, "objects": 60_000_000, "alpha": 0.9}

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: f"{path.parts[-3]}-{path.stem}")
def test_a_notebook_answers(path, monkeypatch):
    has_plans = any(path.parent.glob("*.toml"))
    monkeypatch.chdir(path.parent if has_plans else ROOT / "notebooks")  # beside the data that came with it
    first, *cells = ["".join(cell["source"]) for cell in json.loads(path.read_text(encoding="utf-8"))["cells"]]
    names = {"__name__": "__main__", "display": repr}
    exec(first, names)
    names |= {name: value for name, value in MINE.items() if name in names}
    if has_plans and "log" in names:
        names["log"] = str(ROOT / "notebooks" / names["log"])  # too large to keep twice
    with mpl.rc_context({"backend": "agg"}):
        shown = [run_cell(cell, names) for cell in cells]
    assert [text for text in shown if text is not None][-1].strip("*- \n")


def run_cell(source, names):
    """Run a cell; return the text of the expression that it ends with, if any."""
    tree = ast.parse(source)
    last = tree.body.pop() if isinstance(tree.body[-1], ast.Expr) else None
    exec(compile(tree, "cell", "exec"), names)
    value = eval(ast.unparse(last), names) if last else None
    plt.close("all")
    return None if value is None else str(value)
