"""Sentences and tables, wrapped to the width of a terminal."""

import codecs
import io
import re
import sys
import textwrap
from collections.abc import Callable, Iterable, Sequence
from functools import wraps
from itertools import count, zip_longest

WIDTH = 80
"""Terminal width at which sentences and tables are wrapped."""

COLUMN_GAP = "  "

MAX_UNBROKEN_CELL = 18
"""Cells up to this length never wrap."""

_NUMERIC_CELL = re.compile(r"[<>+$\s-]*\d[\d\s.,%-]*[kMG]?( ?(?:[KMGT]iB|[kMGT]?B|[nµm]?s|min|h|nines))?")
"""A cell that makes its column right-aligned, such as "< 0.001", "$42,200", "88k" or "2.3 ms"."""

_UNBREAKABLE_SPACE = re.compile(r"(?<=\d) (?=(?:[KMGT]iB|[kMGT]?B|[nµm]?s|min|h)\b)|(?<=[=≤≥]) | (?==)")
"""Spaces at which a line must not break: between a number and its unit, and within an assignment."""

_NO_BREAK_SPACE = "\N{NARROW NO-BREAK SPACE}"

_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\n-\x1f\x7f-\x9f]")

_WORKFLOW_COMMAND = re.compile(r"^\s*(?=::[A-Za-z].*::)")
"""The start of a line that GitHub Actions would obey."""

_ASCII_SYMBOLS = {"✓": "+", "✗": "x", "≤ ": "<=", "≥ ": ">=", "×": "x", "µ": "u"}
_ASCII_SYMBOLS |= {"█": "#", "▸": ">", "–": "-", "−": "-", "…": ".", "·": ".", "÷": "/"}
"""Substitutes of the same width, so that tables stay aligned."""

_SUBSTITUTE = "scalemodel.substitute"
"""The name of the error handler that writes them. It escapes other characters, which may be the caller's own."""


def _substitute(error: UnicodeError) -> tuple[str, int]:
    assert isinstance(error, UnicodeEncodeError)
    for symbol, substitute in _ASCII_SYMBOLS.items():
        if error.object.startswith(symbol, error.start):
            return substitute, error.start + len(symbol)
    return error.object[error.start].encode("ascii", "backslashreplace").decode(), error.start + 1


def escaped(line: str) -> str:
    r"""Escape what a terminal or a CI log would take for a command. Names in a plan can hold any character.

    Examples
    --------
    >>> print(escaped("Sale\a\n"), escaped("::error::Sale"))
    Sale\x07\n \::error::Sale
    """
    line = _CONTROL_CHARACTER.sub(lambda match: repr(match[0])[1:-1], line)
    return _WORKFLOW_COMMAND.sub(r"\g<0>\\", line)


def escaped_lines(text: str) -> str:
    """Escape each line of a text."""
    return "\n".join(map(escaped, text.split("\n")))


def printable(text_of: Callable[..., str]) -> Callable[..., str]:
    """Make the text of a function safe to print: a console that would reject a character writes a substitute."""

    @wraps(text_of)
    def text_for_console(*arguments: object) -> str:
        console = sys.stdout
        if (
            isinstance(console, io.TextIOWrapper)
            and not console.encoding.lower().startswith("utf")
            and console.errors in ("strict", "surrogateescape")
        ):
            codecs.register_error(_SUBSTITUTE, _substitute)
            console.reconfigure(errors=_SUBSTITUTE)
        return escaped_lines(text_of(*arguments))

    return text_for_console


def wrap(text: str, first: str = "", others: str = "", *, break_words: bool = True) -> str:
    """Wrap a text to the terminal width, with a prefix for the first line and for the others. Links stay whole."""
    lines = textwrap.fill(
        _UNBREAKABLE_SPACE.sub(_NO_BREAK_SPACE, escaped_lines(text)),
        WIDTH,
        initial_indent=first,
        subsequent_indent=others,
        break_long_words=break_words and "://" not in text,
        break_on_hyphens=False,
    )
    return escaped_lines(lines.replace(_NO_BREAK_SPACE, " "))


def bullet(text: str) -> str:
    """Wrap a text as an item of a list."""
    return wrap(text, "- ", "  ")


def wrap_cell(text: str, width: int, *, break_words: bool = True) -> list[str]:
    """Return the lines of a cell, with each number beside its unit. An empty cell has one line."""
    text = _UNBREAKABLE_SPACE.sub(_NO_BREAK_SPACE, escaped(text))
    lines = textwrap.wrap(text, width, break_long_words=break_words, break_on_hyphens=False)
    return [line.replace(_NO_BREAK_SPACE, " ") for line in lines] or [""]


def table_text(columns: Iterable[tuple[object, Iterable[object]]], max_unbroken: int = MAX_UNBROKEN_CELL) -> str:
    """Format a table, given the heading and the cells of each column.

    Long cells wrap. Columns that do not fit continue in another block below, which repeats the first column. If the
    first column has no heading, its blank cells are then numbered, so that the rows of the blocks can be matched.
    With a lower `max_unbroken`, shorter cells wrap too, if that keeps the table in one block.

    Examples
    --------
    >>> print(table_text({"situation": ["peak"], "read p99 (ms)": ["1.5"]}.items()))
    situation  read p99 (ms)
    peak                 1.5
    """
    labels, *other_columns = (
        [escaped(str(cell)) for cell in (str(heading).strip(), *cells)] for heading, cells in columns
    )
    single_block = [labels, *other_columns] if any(labels) else other_columns
    if _fits(single_block):
        return _block_text(single_block)
    if _fits(single_block, max_unbroken):
        return _block_text(single_block, max_unbroken)

    if not labels[0]:
        row_numbers = count(1)
        labels = ["", *(label or str(next(row_numbers)) for label in labels[1:])]
    blocks = [[labels]]
    for column in other_columns:
        if len(blocks[-1]) > 1 and not _fits([*blocks[-1], column]):
            blocks.append([labels])
        blocks[-1].append(column)
    return "\n\n".join(map(_block_text, blocks))


def table_rows(columns: Sequence[Sequence[str]], max_unbroken: int = MAX_UNBROKEN_CELL) -> list[list[str]]:
    """Return the lines of each row of a table, the headings first. Return no rows if the table must be split."""
    columns = [list(map(escaped, column)) for column in (columns if any(columns[0]) else columns[1:])]
    return _row_lines(columns, max_unbroken) if _fits(columns, max_unbroken) else []


def _fits(columns: Sequence[Sequence[str]], max_unbroken: int = MAX_UNBROKEN_CELL) -> bool:
    return _total_width([_min_width(column, max_unbroken) for column in columns]) <= WIDTH


def _total_width(widths: Sequence[int]) -> int:
    return sum(widths) + len(COLUMN_GAP) * (len(widths) - 1)


def _min_width(column: Sequence[str], max_unbroken: int) -> int:
    """Return the minimum width of a column. Short cells stay on one line, and the heading breaks between words."""
    cells = column[1:]
    longest_word = max(map(len, " ".join(column).split()), default=1)
    longest_cell = max(map(len, cells), default=0)
    return min(max(longest_word, min(longest_cell, max_unbroken)), MAX_UNBROKEN_CELL)


def _widths(columns: Sequence[Sequence[str]], max_unbroken: int) -> list[int]:
    """Return the width of each column, after narrowing the widest until the table fits."""
    min_widths = [_min_width(column, max_unbroken) for column in columns]
    cell_widths = [max(map(len, column[1:]), default=0) for column in columns]
    widths = [max(*map(len, column), 1) for column in columns]
    while _total_width(widths) > WIDTH:
        reducible_columns = [index for index, min_width in enumerate(min_widths) if widths[index] > min_width]
        # Headings wrap before cells do.
        widest_column = max(reducible_columns, key=lambda index: (widths[index] > cell_widths[index], widths[index]))
        widths[widest_column] -= 1
    return widths


def _block_text(columns: Sequence[Sequence[str]], max_unbroken: int = MAX_UNBROKEN_CELL) -> str:
    return "\n".join(line for row in _row_lines(columns, max_unbroken) for line in row)


def _cell_lines(cell: str, width: int) -> list[str]:
    """Wrap a cell. A key that is too long breaks after a dot.

    Examples
    --------
    >>> _cell_lines("stores.db.latency.read *", 19)
    ['stores.db.latency.', 'read *']
    """
    long_key = rf"(?<!\S)(?=\S{{{width + 1}}})(\S{{0,{width - 1}}}\.)(?=[a-z])"
    while (broken_cell := re.sub(long_key, r"\1 ", cell)) != cell:
        cell = broken_cell
    return textwrap.wrap(cell, width, break_on_hyphens=False)


def _row_lines(columns: Sequence[Sequence[str]], max_unbroken: int) -> list[list[str]]:
    widths = _widths(columns, max_unbroken)
    # A column without a heading holds labels, even if they are numbers.
    is_numeric = [bool(heading) and any(map(_NUMERIC_CELL.fullmatch, cells)) for heading, *cells in columns]
    rows = []
    for row in zip(*columns, strict=True):
        lines = []
        cells = [_cell_lines(cell, width) for cell, width in zip(row, widths, strict=True)]
        for pieces in zip_longest(*cells, fillvalue=""):
            aligned_pieces = [
                piece.rjust(width) if right_aligned else piece.ljust(width)
                for piece, width, right_aligned in zip(pieces, widths, is_numeric, strict=True)
            ]
            lines.append(COLUMN_GAP.join(aligned_pieces).rstrip())
        rows.append(lines)
    return rows
