"""The seven rules for the code of notebooks, from analysis/tools/README.md."""

import ast
import json
from functools import cache
from typing import NamedTuple

import notebook_code
import pytest
from paths import ROOT

MAX_SIZE_OF_OPENING = 70
MAX_SIZE_OF_CELL = 180

NOTEBOOKS = sorted((ROOT / "notebooks").glob("*.ipynb"))
LESSONS = [path for path in NOTEBOOKS if path.name[0] not in "89"]
"""The notebooks that take a plan."""

each_notebook = pytest.mark.parametrize("path", NOTEBOOKS, ids=lambda path: path.stem)
each_lesson = pytest.mark.parametrize("path", LESSONS, ids=lambda path: path.stem)


class Cell(NamedTuple):
    id: str
    tree: ast.Module
    is_folded: bool
    has_chart: bool


@cache
def code_cells(path):
    return [
        Cell(
            id=cell["id"],
            tree=ast.parse("".join(cell["source"])),
            is_folded="hide-input" in cell["metadata"].get("tags", []),
            has_chart=any("image/png" in output.get("data", {}) for output in cell["outputs"]),
        )
        for cell in json.loads(path.read_bytes())["cells"]
        if cell["cell_type"] == "code"
    ]


def places(finder, cells):
    return [f"cell {cell.id}, line {node.lineno}: {ast.unparse(node)}" for cell in cells for node in finder(cell.tree)]


@each_lesson
def test_the_opening_is_short_and_draws_nothing_itself(path):
    _parameters, *cells = code_cells(path)
    first_chart = [cell.has_chart for cell in cells].index(True)
    opening = cells[: first_chart + 1]
    assert sum(notebook_code.size(cell.tree) for cell in opening) <= MAX_SIZE_OF_OPENING
    assert len(places(notebook_code.branches, opening)) <= 1
    assert places(notebook_code.uses_of_axes, opening) == []


@each_notebook
def test_only_the_setup_is_folded(path):
    folded = [cell for cell in code_cells(path) if cell.is_folded]
    assert [cell.id for cell in folded] == (["setup"] if path in LESSONS else [])
    assert places(notebook_code.more_than_setup, folded) == []


@each_notebook
def test_each_cell_is_small(path):
    sizes = {cell.id: notebook_code.size(cell.tree) for cell in code_cells(path)}
    assert {name: size for name, size in sizes.items() if size > MAX_SIZE_OF_CELL} == {}


@each_lesson
def test_a_lesson_reads_no_record_of_the_planner_and_keeps_its_numbers(path):
    assert places(notebook_code.planner_records, code_cells(path)) == []
    assert places(notebook_code.changes_of_given, code_cells(path)) == []


@each_notebook
def test_a_statement_assigns_one_value(path):
    assert places(notebook_code.multiple_assignments, code_cells(path)) == []


@each_notebook
def test_sentences_are_written_whole(path):
    assert places(notebook_code.patched_strings, code_cells(path)) == []
    assert places(notebook_code.crowded_fields, code_cells(path)) == []


@each_notebook
def test_each_function_has_a_docstring(path):
    assert places(notebook_code.undocumented_functions, code_cells(path)) == []


def test_a_size_does_not_depend_on_the_lines():
    assert notebook_code.size(ast.parse("a = f(b); c = 1")) == 8
    assert notebook_code.size(ast.parse("a = f(\n    b,\n)\nc = 1")) == 8


@pytest.mark.parametrize(
    ("finder", "offending", "allowed"),
    [
        (notebook_code.branches, "a if b else c", "max(a, c)"),
        (notebook_code.uses_of_axes, "ax.plot(x)", "lesson.plot()"),
        (notebook_code.more_than_setup, "answer = lesson.answer", "import x\nlesson = x.Lesson.read(plan)"),
        (notebook_code.more_than_setup, "lesson = replace(lesson)", "given = lesson.numbers"),
        (notebook_code.planner_records, "plan.design.nodes", "frame['design']"),
        (notebook_code.planner_records, "answer._analysis", "policy.__name__"),
        (notebook_code.changes_of_given, "given.nodes = 3", "nodes = given.nodes"),
        (notebook_code.changes_of_given, "given.load['rate'] += 1", "rates[given.nodes] = 1"),
        (notebook_code.changes_of_given, "given = other", "given = lesson.numbers"),
        (notebook_code.multiple_assignments, "a, b = 1, 2", "low, high = bounds"),
        (notebook_code.multiple_assignments, "a = b = 1", "a = 1"),
        (notebook_code.patched_strings, "'s' * many", "[0] * count"),
        (notebook_code.patched_strings, "text += ' More.' if more else ''", "total += 1"),
        (notebook_code.patched_strings, "text = f'{a}.'\ntext += note", "rows = []\nrows += more"),
        (notebook_code.crowded_fields, "f'{a if b else c}'", "f'{share:.{digits}%}'"),
        (notebook_code.crowded_fields, "f'{name or 0}'", "f'{names[0]}'"),
        (notebook_code.crowded_fields, "f'{bold(f'{a}')}'", "f'{bold(a)}'"),
        (notebook_code.undocumented_functions, "def f(): pass", "class A:\n 'Text.'\n def f(self): pass"),
    ],
    ids=lambda value: getattr(value, "__name__", ""),
)
def test_a_finder_tells_offending_code_from_allowed_code(finder, offending, allowed):
    assert len(list(finder(ast.parse(offending)))) == 1
    assert list(finder(ast.parse(allowed))) == []
