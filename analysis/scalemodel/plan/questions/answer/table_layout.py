"""Lay out an answer for a terminal: its sentences, and its table in one piece with few lines."""

import re
from collections.abc import Iterable, Sequence
from textwrap import fill

from ...._base.terminal import MAX_UNBROKEN_CELL, WIDTH, table_rows, table_text, wrap

NARROW_CELL_WIDTH = 10
"""Width to which cells are wrapped if the table would otherwise be split."""

EMPTY_CELLS = ("", "none")
NO_BREAK_SPACE = "\u00a0"

Column = list[str]
"""A heading and its cells."""

MAX_SHORT_TEXT = 2 * NARROW_CELL_WIDTH
"""Texts that take two lines of a narrow column stay in the table."""


def compact_text(table: Iterable[tuple[object, Iterable[object]]]) -> str:
    """Format a table, given the heading and the cells of each column.

    A column of long texts becomes remarks below the table if that saves lines: one for each row, or a single one if
    all rows have the same text.
    """
    columns = [[str(heading).strip(), *map(str, cells)] for heading, cells in table]
    text_indices = [index for index in range(1, len(columns)) if _longest_cell(columns[index]) > MAX_SHORT_TEXT]
    text_indices.sort(key=lambda index: -_longest_cell(columns[index]))  # the widest become remarks first
    for max_unbroken in (MAX_UNBROKEN_CELL, NARROW_CELL_WIDTH):
        layouts = (_lines(columns, text_indices[:count], max_unbroken) for count in range(len(text_indices) + 1))
        if fitting_layouts := [layout for layout in layouts if layout]:
            shortest_layout = min(fitting_layouts, key=len)
            return "\n".join(shortest_layout)
    return table_text((heading, cells) for heading, *cells in columns)


def _longest_cell(column: Column) -> int:
    return max(map(len, column[1:]), default=0)


def _lines(columns: Sequence[Column], remark_indices: Sequence[int], max_unbroken: int) -> list[str]:
    """Return the lines of a table with some columns as remarks. Return no lines if the other columns do not fit."""
    rows = table_rows([column for index, column in enumerate(columns) if index not in remark_indices], max_unbroken)
    if not rows:
        return []
    _, *row_labels = columns[0]
    remarks = _remarks(row_labels, [columns[index] for index in sorted(remark_indices)])
    remark_lines = (wrap(remark, others="  ").splitlines() for remark in remarks)
    return [line for row in (*rows, *remark_lines) for line in row]


def _remarks(row_labels: Sequence[str], columns: Sequence[Column]) -> list[str]:
    """Return the cells of some columns as sentences: first the texts that all rows share, then a remark per row."""
    constant_columns = [column for column in columns if len(row_labels) > 1 and len(set(column[1:])) == 1]
    remarks = [f"{heading.capitalize()} in every row: {cell}" for heading, cell, *_ in constant_columns]
    for row, label in enumerate(row_labels):
        texts = [
            f"{heading.capitalize()}: {cells[row]}."
            for heading, *cells in (column for column in columns if column not in constant_columns)
            if cells[row] not in EMPTY_CELLS
        ]
        if texts:
            remarks.append(f"- Row '{label}'. {' '.join(texts)}")
    return remarks


def wrap_text(text: str, bullet: str = "", width: int = WIDTH) -> str:
    """Wrap a text for a terminal, without breaking before a unit or within a setting."""
    space_before_unit = r"(?<=\d) (?=(?:s|ms|µs|min|h)\b)"
    space_around_equals = r" (?== )|(?<= =) "
    protected_text = re.sub(f"{space_before_unit}|{space_around_equals}", NO_BREAK_SPACE, text)
    lines = fill(
        protected_text, width, initial_indent=bullet, subsequent_indent=" " * len(bullet), break_on_hyphens=False
    )
    return lines.replace(NO_BREAK_SPACE, " ")
