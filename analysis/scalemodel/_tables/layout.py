"""Detects the layout of a text table: its separator, title and header."""

import csv
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from .._base.check import NeedsOption, quoted
from .._base.keys import KEY_COLUMN_NAMES
from .._io.encoding import ESCAPE
from .dates import is_date
from .rows import is_remark, with_closed_quotes

SEPARATORS = ("\t", ";", "|", ",")

UNIT_WORDS = frozenset(
    {"ns", "us", "µs", "ms", "s", "sec", "min", "h", "b", "kb", "mb", "gb", "kib", "mib", "gib", "bytes", "%"}
    | {"$", "€", "£", "usd", "eur", "gbp", "chf", "ops/s", "req/s", "rps", "/s"}
)
"""Words in a row of units below the names."""

SAMPLE_LINES = 200
"""Number of lines used to detect the separator and the numeric columns."""

MISSING_VALUES = frozenset(("", "-", "--", "n/a", "na", "nan", "null", "none", "#n/a"))
"""Placeholders for a missing value, in lower case."""

_CLOUDWATCH_ROWS = ["Id", "StatusCode", "Messages", "Full label", "Label"]
"""The rows above the values in a download from CloudWatch's console."""

_NUMBER = re.compile(r"[-+]?(?:\d[\d.,' \u00a0\u202f]*|\.\d+)(?:[eE][-+]?\d+)?\s?%?")


class AmbiguousHeader(NeedsOption):
    """The first line of a single column may be its name or a value."""


class TableLayout(NamedTuple):
    """The layout that the first lines of a table show."""

    separator: str
    """Empty for a single column."""
    skipped: int
    """Characters before the first row of values."""
    names: tuple[str, ...]
    """The column names, or numbers starting at 1 if there is no header."""
    named: bool
    """Whether the table has a header."""
    title: str
    """The text above the table."""
    sample: tuple[tuple[str, ...], ...]
    """The first rows of values."""

    @property
    def has_row_numbers(self) -> bool:
        """Whether the first column has no name and only small integers, as the default index of pandas does."""
        is_unnamed = self.named and len(self.names) > 1 and self.names[0] == "1"
        return is_unnamed and all(re.fullmatch(r"\d{1,9}", row[0]) for row in self.sample)


def plain(name: str) -> str:
    """Normalise a name for comparison: lower case, without spaces, punctuation or a trailing unit.

    Examples
    --------
    >>> plain(" Time Stamp"), plain("timeStamp"), plain("Price (USD)")
    ('timestamp', 'timestamp', 'price')
    """
    return _plain_text(str(name).strip())


@lru_cache(maxsize=2**10)  # each file of a trace compares its columns with the same usual names
def _plain_text(name: str) -> str:
    text = ESCAPE.sub("", name)  # such a column is refused when it is read
    bracket = re.compile(r"[(\[]").search(text, text.rfind("\n") + 1)  # the first one of the last line
    if bracket and text.endswith((")", "]")):
        text = text[: bracket.start()]
    return re.sub(r"[\W_]+", "", text.lower()) or name.lower()


def is_empty(field: str) -> bool:
    """Return whether a field is empty or a placeholder for a missing value."""
    return field.strip().lower() in MISSING_VALUES


def is_value(field: str) -> bool:
    """Return whether a field is a number or a date, and therefore not a column name."""
    text = (ESCAPE.sub("", field) if "\\" in field else field).strip()  # such a value is refused when it is read
    return bool(_NUMBER.fullmatch(text)) or (text[:1].isalnum() and len(text) < 50 and is_date(text))


def detect_layout(
    head: str, expected_names: Collection[str] = (), named: bool | None = None, has_short_rows: bool = False
) -> TableLayout:
    r"""Return the layout of a table that begins with `head`.

    Parameters
    ----------
    head : str
        Whole lines.
    expected_names : collection of str
        Names that its columns may have, as `plain` returns them.
    named : bool, optional
        Whether the table has a header. By default, this is detected.
    has_short_rows : bool
        Whether rows may omit their last fields. The line with the most `expected_names` then sets the width.

    Raises
    ------
    InputError
        If the first line of a single column may be its name or a value.

    Examples
    --------
    >>> layout = detect_layout("Prices of May\n\nMachine;Price\na;1,5\nb;2,25\n")
    >>> layout.separator, layout.names, layout.title, layout.sample
    (';', ('Machine', 'Price'), 'Prices of May', (('a', '1,5'), ('b', '2,25')))
    """
    lines = _lines_of(head)
    declared_separator = re.match(r"\ufeff?\"?sep=(.)\"?\s*$", lines[0]) if lines else None
    header_names = expected_names if has_short_rows else ()
    candidates = [
        _SplitLines(lines[:SAMPLE_LINES], separator, header_names)
        for separator in ((declared_separator[1],) if declared_separator else SEPARATORS)
    ]
    best_split = max(candidates, key=lambda split: split.score)
    table = _SplitLines(
        lines,
        best_split.separator if best_split.width > 1 and (declared_separator or best_split.regular_share > 0.5) else "",
        header_names,
    )
    title_lines, names, skipped_lines = _find_header(table, expected_names, named)
    if not names:  # above a table without a header, a row of another width is data too
        early_rows = (line for line, fields in table.rows if line < title_lines and _may_be_data(fields))
        title_lines = skipped_lines = next(early_rows, title_lines)
    title = " ".join("".join(lines[:title_lines]).split())
    value_rows = tuple(fields for line, fields in table.rows if line >= skipped_lines and any(fields))
    numbered_names = tuple(str(i + 1) for i in range(table.width))
    return TableLayout(
        separator=table.separator,
        skipped=sum(map(len, lines[:skipped_lines])),
        names=_make_unique(names) if names else numbered_names,
        named=bool(names),
        title="" if declared_separator else title,
        sample=value_rows,
    )


def _lines_of(text: str) -> list[str]:
    return re.findall(r"[^\n]*\n|[^\n]+", text)


class _SplitLines:
    """The lines of a table, split at one candidate separator. Those below a line of `header_names` get its width."""

    def __init__(self, lines: Sequence[str], separator: str, header_names: Collection[str]) -> None:
        self.separator = separator
        self.rows = [(line_number, fields) for line_number, fields in _split_rows(lines, separator) if any(fields)]
        if header_names:
            self.rows = _padded(self.rows, header_names)
        widths = Counter(len(fields) for _, fields in self.rows)
        self.width = max(widths, key=lambda width: (widths[width] * (width > 1), width), default=1)
        self.first_row = next((i for i, (_, fields) in enumerate(self.rows) if len(fields) == self.width), 0)
        body = self.rows[self.first_row :]
        self.regular_share = sum(len(fields) == self.width for _, fields in body) / max(len(body), 1)

    @property
    def score(self) -> tuple[bool, int, float, int]:
        """Sort key that prefers rows of equal width, an early first row, and fields without other separators."""
        other_separators = "".join(separator for separator in SEPARATORS if separator != self.separator)
        fields = [field for _, row in self.rows[self.first_row :] for field in row if field]
        clean_fields = sum(
            bool(_NUMBER.fullmatch(field)) or not any(map(field.count, other_separators)) for field in fields
        )
        return (
            self.width > 1 and self.regular_share > 0.8,
            -self.first_row,
            round(clean_fields / max(len(fields), 1), 1),
            self.width,
        )


def _padded(rows: list[tuple[int, tuple[str, ...]]], names: Collection[str]) -> list[tuple[int, tuple[str, ...]]]:
    """Add or drop empty last fields, to fit the rows to the header, which is the first row with the most `names`."""
    counts = [sum(plain(field) in names for field in fields) for _, fields in rows[:SAMPLE_LINES]]
    if max(counts, default=0) < 2:
        return rows
    header = counts.index(max(counts))
    width = len(rows[header][1])
    return rows[:header] + [
        (line, fields if any(fields[width:]) else (fields + ("",) * width)[:width]) for line, fields in rows[header:]
    ]


def _split_rows(lines: Sequence[str], separator: str) -> Iterator[tuple[int, tuple[str, ...]]]:
    """Yield the number of the line at which a row begins, and its fields."""
    if not separator:
        yield from ((line_number, (line.strip().strip('"'),)) for line_number, line in enumerate(lines))
        return
    if separator == "\t":
        lines = _lines_of(with_closed_quotes("".join(lines).encode(), separator)[0].decode())
    reader = csv.reader(lines, delimiter=separator, skipinitialspace=True)
    line_number = 0
    while True:
        try:
            fields = next(reader)
        except StopIteration:
            return
        except csv.Error:
            fields = []
        if not (fields and is_remark(fields[0]) and (len(fields) == 1 or not fields[0].startswith("#Fields:"))):
            yield line_number, tuple(field.strip() for field in fields)
        line_number = reader.line_num


def _find_header(
    table: _SplitLines, expected_names: Collection[str], named: bool | None
) -> tuple[int, tuple[str, ...], int]:
    """Return the first line of the table, its column names if it has any, and the first line of values."""
    rows = table.rows[table.first_row :]
    if not rows:
        return 0, (), 0
    first_line = rows[0][0]
    numeric_columns = _numeric_columns(rows, table.width)
    if named is False:
        return first_line, (), first_line
    if [fields[0] for _, fields in rows[:5]] == _CLOUDWATCH_ROWS and len(rows) > 5:
        return rows[4][0], rows[4][1], rows[5][0]
    if len(rows) > 1 and _is_header_of_unnamed_series(rows[0][1], rows[1][1]):
        index_names = rows[0][1][:-1]
        series_name = "count" if index_names[-1] in KEY_COLUMN_NAMES else "value"  # from groupby(key).size()
        return first_line, (*index_names, series_name), rows[1][0]
    title_rows = 0  # rows of a title, or of names that several columns share
    while title_rows < min(len(rows) - 1, 10) and _is_title_row(rows[title_rows][1], numeric_columns):
        title_rows += 1
    if title_rows and _is_header_of_series(rows[title_rows - 1][1], rows[title_rows][1], numeric_columns):
        return *rows[title_rows - 1], rows[title_rows][0]
    text_rows_end = title_rows
    while text_rows_end < min(len(rows), title_rows + 3) and _has_names(rows[text_rows_end][1], numeric_columns):
        text_rows_end += 1
    if text_rows_end == title_rows and not named:
        return first_line, (), first_line
    expected_counts = [
        sum(plain(field) in expected_names for field in fields)
        for _, fields in rows[title_rows : max(text_rows_end, title_rows + 1)]
    ]
    if named is None and not any(expected_counts) and not numeric_columns and _is_data(rows[title_rows:], table.width):
        return first_line, (), first_line
    header_row = title_rows + expected_counts.index(max(expected_counts))
    names = rows[header_row][1]
    first_value_row = header_row + 1
    if first_value_row < len(rows) and _are_units(units := rows[first_value_row][1]):
        names = tuple(
            f"{name} ({unit})" if unit.lower() in UNIT_WORDS else name for name, unit in zip(names, units, strict=False)
        )
        first_value_row += 1
    return rows[header_row][0], names, rows[first_value_row][0] if first_value_row < len(rows) else rows[-1][0] + 1


def _may_be_data(fields: tuple[str, ...]) -> bool:
    """Return whether a line is no title or comment: it has several fields, and one of them is a number or a date."""
    return len(fields) > 1 and not fields[0].startswith("#") and any(map(is_value, fields))


def _is_header_of_series(fields: tuple[str, ...], next_fields: tuple[str, ...], numeric_columns: Sequence[int]) -> bool:
    """Return whether a row names only the values below it, as pandas does if their index has no name."""
    return len(fields) == 2 and not fields[0] and bool(numeric_columns) and not _has_names(next_fields, numeric_columns)


def _is_header_of_unnamed_series(fields: tuple[str, ...], next_fields: tuple[str, ...]) -> bool:
    """Return whether a row is the header that pandas gives a Series without a name: its column is called 0."""
    *index_names, name = fields
    if name != "0" or not index_names or any(map(is_value, index_names)):
        return False
    return index_names[0] in ("", *KEY_COLUMN_NAMES) or is_value(next_fields[0])


def _are_units(fields: tuple[str, ...]) -> bool:
    return any(field.lower() in UNIT_WORDS for field in fields) and all(
        field.lower() in UNIT_WORDS or is_empty(field) for field in fields
    )


def _is_title_row(fields: tuple[str, ...], numeric_columns: Sequence[int]) -> bool:
    """Return whether a row is a title or the like: most of its fields are empty, and none is a number among others."""
    return 2 * sum(map(bool, fields)) <= len(fields) and not any(is_value(fields[column]) for column in numeric_columns)


def _numeric_columns(rows: Sequence[tuple[int, tuple[str, ...]]], width: int) -> list[int]:
    """Return the columns of numbers and dates; the first three rows may be names and units."""
    numeric_columns = []
    body = [fields for _, fields in rows[min(3, len(rows) // 2) : SAMPLE_LINES] if len(fields) == width]
    for column in range(width):
        values = [fields[column] for fields in body if not is_empty(fields[column])]
        if values and sum(map(is_value, values)) > 0.8 * len(values):
            numeric_columns.append(column)
    return numeric_columns


def _has_names(fields: tuple[str, ...], numeric_columns: Sequence[int]) -> bool:
    """Return whether a row has words where others have numbers; or words only, where no column has numbers."""
    if not numeric_columns or (list(numeric_columns) == [0] and not fields[0]):  # pandas does not name row numbers
        return not any(map(is_value, fields))
    values = [fields[column] for column in numeric_columns if column < len(fields) and not is_empty(fields[column])]
    return 3 * sum(not is_value(field) for field in values) > len(numeric_columns)


def _is_data(rows: Sequence[tuple[int, tuple[str, ...]]], width: int) -> bool:
    """Return whether a first row without any expected name resembles the rows of values below it."""
    first_row = rows[0][1]
    later_rows = [fields for _, fields in rows[1:] if len(fields) == width]
    if any(field and field in {row[i] for row in later_rows} for i, field in enumerate(first_row)):
        return True
    if width > 1 or not later_rows:
        return False
    shapes = Counter(_character_pattern(row[0]) for row in later_rows)
    if _character_pattern(first_row[0]) != shapes.most_common(1)[0][0]:
        return not re.fullmatch(r"[^\W\d][\w .()/-]*", ESCAPE.sub("", first_row[0]))
    if re.search(r"[\d:/]", first_row[0]):
        return True
    raise AmbiguousHeader(
        f"its first line, {quoted(first_row[0])}, could be a header or a value: "
        f"select the column {quoted(first_row[0])} if it is a header, or 1 if not (--key)"
    )


def _character_pattern(text: str) -> str:
    """Return the pattern of a text, with "a" for each run of letters and "9" for each run of digits."""
    return re.sub(r"[^\W\d_]+", "a", re.sub(r"\d+", "9", text))


def _make_unique(names: Sequence[str]) -> tuple[str, ...]:
    occurrences: Counter[str] = Counter()
    distinct_names = []
    for position, name in enumerate(names, 1):
        base_name = name or str(position)
        occurrences[base_name] += 1
        distinct_names.append(base_name if occurrences[base_name] == 1 else f"{base_name} {occurrences[base_name]}")
    return tuple(distinct_names)
