"""Format the table of an evaluation for a terminal and as HTML."""

import re
import sys
from collections.abc import Container, Iterable, Sequence
from itertools import zip_longest
from shutil import get_terminal_size
from typing import NamedTuple

from ...._base.terminal import COLUMN_GAP, WIDTH, escaped, wrap_cell
from ...._planner.checks import Check
from ....display import html_text

MISSED_MARK = "✗"
MET_MARK = "✓"
UNCONFIRMED_MARK = "?"
WARNING_MARK = "!"
UNCONFIRMED_COLOUR = "#8a6100"
COLOURS = {MISSED_MARK: "#b3470e", MET_MARK: "#0b6e4f", UNCONFIRMED_MARK: UNCONFIRMED_COLOUR, "": "#666"}
"""Text colours for missed, met, unconfirmed and unjudged values."""

FILL_COLOURS = {MISSED_MARK: "#f9dccb", MET_MARK: "#cfe6f5", "": "#ececec"}
"""Background colours. A cell is filled by the used share of its limit."""

MIN_LABEL_WIDTH = 20
NARROW_CELL_WIDTH = 11
"""Widths to which row labels and cells may be wrapped to keep a table in one piece."""

MAX_UNBROKEN_WIDTH = 24
"""A longer text in an HTML cell may take several lines, so that the other columns stay in view."""

PADDING = "padding:.25em .7em;"
"""Cell padding. A widget, unlike a notebook, has no style sheet for tables."""


class TableEntry(NamedTuple):
    """A table cell: its text, its mark, and the used share of the limit."""

    text: str
    mark: str = ""
    used: float = 0.0


def entry_of(check: Check, text: str) -> TableEntry:
    """Return a check as the table shows it. It has no mark where the target does not apply or cannot be checked."""
    if not check.binding or check.met is None:
        return TableEntry(text, "", check.used)
    return TableEntry(text, MET_MARK if check.met else MISSED_MARK, check.used)


def _columns() -> int:
    """Return the table width: that of the terminal, or `WIDTH` without one."""
    is_terminal = sys.__stdout__ is not None and sys.__stdout__.isatty()
    return max(WIDTH, get_terminal_size().columns) if is_terminal else WIDTH


def text_of(rows: Sequence[Sequence[TableEntry]], label_columns: int = 1) -> str:
    """Format rows for a terminal. Columns that do not fit continue in another table below.

    The first `label_columns` columns identify a row, and are repeated in each table.
    """
    blocks: list[list[int]] = []
    for column in range(label_columns, len(rows[0])):
        shares_rows = blocks and any(row[column].text and row[blocks[-1][-1]].text for row in rows[1:])
        if shares_rows and _fits(_lines(rows, label_columns, [*blocks[-1], column])):
            blocks[-1].append(column)
        else:
            blocks.append([column])
    return "\n\n".join("\n".join(_lines(rows, label_columns, block)) for block in blocks)


def _fits(lines: Sequence[str]) -> bool:
    return max(map(len, lines)) <= _columns()


def _lines(rows: Sequence[Sequence[TableEntry]], label_columns: int, block: Sequence[int]) -> list[str]:
    """Lay out some columns with the rows that have a value in them. Wrap cells, then labels, only if necessary."""
    head, *body = ([*row[:label_columns], *(row[column] for column in block)] for row in rows)
    table = [[TableEntry(re.sub(r" (?=[≤≥])|(?<=,) ", "\n", entry.text, count=1)) for entry in head]]
    for row in body:
        if any(entry.text for entry in row[label_columns:]):
            labels = [entry._replace(text=escaped(entry.text)) for entry in row[:label_columns]]
            table.append([*labels, *row[label_columns:]])
    lines = _aligned_lines(table, label_columns, _columns(), _columns())
    if not _fits(lines):
        lines = _aligned_lines(table, label_columns, _columns(), NARROW_CELL_WIDTH)
    if not _fits(lines):
        longest_label = max(len(entry.text) for row in table for entry in row[:label_columns])
        width = min(longest_label, _columns()) + _columns() - max(map(len, lines))
        lines = _aligned_lines(table, label_columns, max(width, MIN_LABEL_WIDTH), NARROW_CELL_WIDTH)
    return lines


def _aligned_lines(
    table: Sequence[Sequence[TableEntry]], label_columns: int, label_width: int, cell_width: int
) -> list[str]:
    lines: list[tuple[str, ...]] = []
    for row in table:
        cells = [_wrapped_lines(entry.text, label_width, break_words=True) for entry in row[:label_columns]]
        for text, mark, _ in row[label_columns:]:
            *upper_lines, last_line = _wrapped_lines(text, cell_width, break_words=False)
            cells.append([*(f"{piece}  " for piece in upper_lines), f"{last_line} {mark or ' '}"])
        lines += zip_longest(*cells, fillvalue="")
    return padded_lines(zip(*lines, strict=True), left_aligned=range(label_columns))


def padded_lines(columns: Iterable[Sequence[str]], *, left_aligned: Container[int] = ()) -> list[str]:
    """Join columns into lines. Each is as wide as its longest cell, and is right-aligned unless its index is named.

    Examples
    --------
    >>> padded_lines([["mean", "at peak"], ["9%", "70%"]], left_aligned=[0])
    ['mean      9%', 'at peak  70%']
    """
    padded_columns = []
    for index, column in enumerate(columns):
        cells = list(map(escaped, column))
        width = max(map(len, cells))
        padded_columns.append([cell.ljust(width) if index in left_aligned else cell.rjust(width) for cell in cells])
    return [COLUMN_GAP.join(row).rstrip() for row in zip(*padded_columns, strict=True)]


def _wrapped_lines(text: str, width: int, *, break_words: bool) -> list[str]:
    if "\n" in text:
        return [piece for line in text.split("\n") for piece in _wrapped_lines(line, width, break_words=break_words)]
    if len(text) <= width:
        return [text]
    return wrap_cell(text, width, break_words=break_words)


def html_of(rows: Sequence[Sequence[TableEntry]]) -> str:
    """Write rows of entries as HTML, the first as a head."""
    head, *body = rows
    lines = ["<tr>" + "".join(f'<th style="{PADDING}">{html_text(entry.text)}</th>' for entry in head) + "</tr>"]
    for row in body:
        entries = [f"<td>{html_text(row[0].text)}</td>"]
        for text, mark, share in row[1:]:
            filled_percent = f"{min(100 * share, 100):.0f}%"
            fill = (
                f"background:linear-gradient(90deg,{FILL_COLOURS[mark]} {filled_percent},transparent {filled_percent});"
                if share
                else ""
            )
            one_line = "white-space:nowrap;" if mark or len(text) <= MAX_UNBROKEN_WIDTH else ""
            entries.append(f'<td style="{PADDING}{one_line}{fill}color:{COLOURS[mark]}">{html_text(text)} {mark}</td>')
        lines.append(f"<tr>{''.join(entries)}</tr>")
    return f"<table>{''.join(lines)}</table>"
