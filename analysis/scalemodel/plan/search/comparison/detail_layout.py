"""Lay out the details of a comparison for a terminal, with a column for each option."""

import re
import textwrap
from collections.abc import Sequence
from itertools import product, zip_longest

from ...._base.terminal import COLUMN_GAP, WIDTH
from ...evaluation.display.table import TableEntry, padded_lines, text_of
from ...wording.text import joined

MAX_LABEL_WIDTH = 24
MIN_LABEL_WIDTH = 12
MIN_COLUMN_WIDTH = 10

NAME_PARTS = re.compile(r"^([A-Za-z].*[._])(?=\w{4})")
"""A key or the name of a machine, up to its last long part."""

Rows = Sequence[Sequence[TableEntry]]


def details_text(rows: Rows) -> str:
    """Format the rows. Options that do not fit even with narrow labels continue below."""
    widest_label = min(max(len(row[0].text) for row in rows), MAX_LABEL_WIDTH)
    label_widths = range(widest_label, min(widest_label, MIN_LABEL_WIDTH) - 1, -1)
    for splits_names, label_width in product((False, True), label_widths):
        wrapped_rows = _wrapped_rows(rows, label_width, splits_names=splits_names)
        texts = [[joined(entry.text, entry.mark) for entry in row] for row in wrapped_rows]
        lines = padded_lines(zip(*texts, strict=True), left_aligned=[0])
        if max(map(len, lines)) <= WIDTH:
            return "\n".join(lines)
    width = _cell_width(rows, widest_label)
    return text_of([[label, *(_in_lines(cell, width) for cell in cells)] for label, *cells in rows])


def _cell_width(rows: Rows, label_width: int) -> int:
    return max((WIDTH - label_width) // (len(rows[0]) - 1) - len(COLUMN_GAP), MIN_COLUMN_WIDTH)


def _wrapped_rows(rows: Rows, label_width: int, *, splits_names: bool) -> list[tuple[TableEntry, ...]]:
    width = _cell_width(rows, label_width)
    lines: list[tuple[TableEntry, ...]] = []
    for label, *entries in rows:
        cells = [_wrapped(label, label_width, splits_names=splits_names)]
        cells += [_wrapped(entry, width, splits_names=splits_names) for entry in entries]
        lines += zip_longest(*cells, fillvalue=TableEntry(""))
    return lines


def _wrapped(entry: TableEntry, width: int, *, splits_names: bool) -> list[TableEntry]:
    """Break an entry into lines. A word is split if it would not fit a terminal, or on request between its parts."""
    words = entry.text.split()
    if splits_names:
        words = [NAME_PARTS.sub(r"\1 ", word) if len(word) > width else word for word in words]
    text = " ".join(words)
    longest_word = max(map(len, text.split()), default=0)
    lines = textwrap.wrap(text, max(width, min(longest_word, WIDTH // 2 - 4)), break_on_hyphens=False)
    return [entry._replace(text=line) for line in lines]


def _in_lines(entry: TableEntry, width: int) -> TableEntry:
    return entry._replace(text="\n".join(line.text for line in _wrapped(entry, width, splits_names=False)))
