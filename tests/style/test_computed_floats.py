"""Nothing compares computed floats by ``==``: their last bits differ between processors.

They are known by how they are written: a division, other arithmetic with a float, or a call whose answer is compared to
a fraction. Whole numbers, infinity, what was rounded and a value that is only read back are exact, and may be compared.
"""

import ast
import json

import pytest
from paths import ROOT

SEQUENCES = ast.Tuple | ast.List | ast.Set | ast.Dict
ROUNDED = ("round", "approx")


def is_fraction(node):
    return isinstance(node, ast.Constant) and isinstance(node.value, float) and not node.value.is_integer()


def is_float_arithmetic(node):
    if isinstance(node, ast.UnaryOp):
        return is_float_arithmetic(node.operand)
    if isinstance(node, ast.BinOp):
        parts = (node.left, node.right)
        floats = any(isinstance(part, ast.Constant) and isinstance(part.value, float) for part in parts)
        return (
            floats
            or isinstance(node.op, ast.Div)
            or any(is_float_arithmetic(value) for part in parts for value in values(part))
        )
    return False


def values(node):
    """The single values that are compared: those of a list, too, and of one that is made in a loop."""
    if isinstance(node, SEQUENCES):
        return [value for part in ast.iter_child_nodes(node) for value in values(part)]
    return values(node.elt) if isinstance(node, ast.ListComp | ast.GeneratorExp) else [node]


def called(nodes):
    """The names of all functions and methods that are called in some code."""
    calls = [part.func for node in nodes for part in ast.walk(node) if isinstance(part, ast.Call)]
    return {getattr(call, "attr", getattr(call, "id", "")) for call in calls}


def comparisons_of_computed_floats(code):
    for node in ast.walk(ast.parse(code)):
        if isinstance(node, ast.Compare) and isinstance(node.ops[0], ast.Eq | ast.NotEq):
            sides = values(node.left) + values(node.comparators[0])
            computed = any(map(is_float_arithmetic, sides)) or (any(map(is_fraction, sides)) and called(sides))
            if computed and called(sides).isdisjoint(ROUNDED):
                yield f"{node.lineno}: {ast.unparse(node)}"


def sources():
    for folder in ("analysis", "notebooks", "tests"):
        for path in (ROOT / folder).rglob("*.py"):
            yield path, path.read_text(encoding="utf-8")
    for path in ROOT.glob("notebooks/*.ipynb"):
        cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
        yield path, "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")


def test_no_computed_floats_are_compared_by_equality():
    found = [
        f"{path.relative_to(ROOT)}:{line}"
        for path, code in sources()
        if "==" in code or "!=" in code
        for line in comparisons_of_computed_floats(code)
    ]
    assert not found, "give a tolerance, such as pytest.approx(..., rel=1e-12, abs=0):\n" + "\n".join(found)


@pytest.mark.parametrize(
    ("code", "wrong"),
    [
        ("x.something() == 0.3 * y", True),
        ("x.mean_ms == 1000 * x.mean / 1000", True),
        ("frame.p50_ms[0] == 1e3 * law.quantile(0.5)", True),
        ("law.cdf(2) == 0.3", True),
        ("shares.tolist() == [1 / n] * n", True),
        ("law.cdf(2) == pytest.approx(0.3 * y)", False),
        ("round(law.cdf(2), 1) == 0.3", False),
        ("law.cdf(0) == 0.0", False),
        ("law.var() == math.inf", False),
        ("design.rate == 0.3", False),
        ("sum(counts) == 2 * n + 1", False),
    ],
)
def test_a_computed_float_is_known_by_how_it_is_written(code, wrong):
    assert bool(list(comparisons_of_computed_floats(code))) == wrong
