"""Converts the rows of a table to columns with Arrow, one block at a time."""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Protocol

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc
lazy from pyarrow import csv as arrow

from .._base.arrays import Floats
from .._base.check import quoted
from .._io.encoding import check_decoded
from ..errors import InputError
from .layout import TableLayout
from .rows import MAX_ROW_BYTES, NO_SEPARATOR, TOTAL, is_remark

_NULLS = ["", "-", "--", "n/a", "N/A", "NA", "NaN", "nan", "null", "NULL", "None", "#N/A"]


class TextTable(Protocol):
    """What the reader asks of a `Table`."""

    layout: TableLayout
    directives: dict[str, None]

    def has_dates(self, name: str) -> bool:
        """Return whether a column has dates."""

    def sign_in_sample(self, name: str) -> str:
        """Return the decimal sign that the first rows show."""

    def decimal(self, name: str) -> str:
        """Return the decimal sign that the whole table shows."""

    def seconds(self, name: str, column: Any) -> Floats:
        """Convert dates."""

    def amounts(self, name: str, column: Any, quantity: str) -> Floats:
        """Convert numbers."""


class BlockReader:
    """Reads columns with Arrow's fast number parsers, and reads a column again as text after an irregular number.

    A column that begins with whole numbers is read as integers, so that no later sign is taken for a decimal point.
    """

    def __init__(
        self, table: TextTable, kinds: Mapping[str, str], open_body: Callable[[], Any], block_bytes: int
    ) -> None:
        check_decoded(name for name, kind in kinds.items() if kind != "text")  # texts are also read to probe them
        self.table = table
        self.open_body = open_body
        self.block_bytes = block_bytes
        self.kinds = dict(kinds)
        self.first_column = table.layout.names[0]
        self.rows_read = 0
        self.date_columns = {name for name, kind in kinds.items() if kind == "time" and table.has_dates(name)}
        self.signs = {
            name: table.sign_in_sample(name)
            for name, kind in kinds.items()
            if kind not in ("text", "word") and name not in self.date_columns
        }
        """The columns that Arrow converts, each with its decimal sign if that is known."""

    def blocks(self) -> Iterator[dict[str, Any]]:
        while True:
            try:
                for batch in self._batches():
                    self.rows_read += len(batch)
                    if columns := self._convert_batch(batch):
                        yield columns
                return
            except pa.ArrowInvalid as error:
                reason = str(error).splitlines()[0]
                if "Empty CSV" in reason:
                    return
                column = re.match(r"In CSV column #(\d+): .*onversion error", reason)
                if column is None or (name := self.table.layout.names[int(column[1])]) not in self.signs:
                    raise InputError(_explain_arrow_error(reason)) from None
                if not self.signs.pop(name):
                    self.signs[name] = self.table.decimal(name)

    def _batches(self) -> Iterator[Any]:
        """Yield batches of the rows that have not been read yet."""
        layout = self.table.layout
        column_names = list(dict.fromkeys([*self.kinds, self.first_column]))
        decimal_point = next(filter(None, self.signs.values()), ".")
        types = {name: pa.int64() for name, sign in self.signs.items() if not sign}
        types |= {name: pa.float64() for name, sign in self.signs.items() if sign == decimal_point}
        types |= {name: pa.dictionary(pa.int32(), pa.string()) for name, kind in self.kinds.items() if kind == "word"}
        options = {
            "read_options": arrow.ReadOptions(block_size=self.block_bytes, column_names=layout.names),
            "parse_options": arrow.ParseOptions(
                delimiter=layout.separator or NO_SEPARATOR,
                newlines_in_values=True,
                invalid_row_handler=self._handle_invalid_row,
            ),
            "convert_options": arrow.ConvertOptions(
                column_types={name: types.get(name, pa.string()) for name in column_names},
                include_columns=column_names,
                decimal_point=decimal_point,
                null_values=_NULLS,
                strings_can_be_null=True,
                quoted_strings_can_be_null=True,
            ),
        }
        rows_to_skip = self.rows_read
        with self.open_body() as stream, arrow.open_csv(pa.PythonFile(stream, "r"), **options) as reader:
            for batch in reader:
                skipped_rows = min(rows_to_skip, len(batch))
                rows_to_skip -= skipped_rows
                if skipped_rows < len(batch):
                    yield batch.slice(skipped_rows)

    def _handle_invalid_row(self, row: Any) -> str:
        """Make Arrow skip remarks, blank lines and footers, and reject other malformed rows."""
        text = row.text.strip()
        if text.startswith("#Fields:"):
            self.table.directives.setdefault(text)
        return "skip" if not text or is_remark(text) or TOTAL.fullmatch(text) else "error"

    def _convert_batch(self, batch: Any) -> dict[str, Any]:
        """Convert each column to its requested kind, and drop empty rows."""
        columns = {name: batch[name] for name in self.kinds}
        read_columns = [batch[name] for name in {*self.kinds, self.first_column}]
        # in a single column, keep missing values
        if len(read_columns) > 1 and all(column.null_count for column in read_columns):
            has_value = np.zeros(len(batch), np.bool_)
            for column in read_columns:
                has_value |= column.is_valid().to_numpy(zero_copy_only=False)
            columns = {name: column.filter(pa.array(has_value)) for name, column in columns.items()}
        return {name: self._convert_column(name, column) for name, column in columns.items()}

    def _convert_column(self, name: str, column: Any) -> Any:
        if self.kinds[name] == "word":
            return pa.DictionaryArray.from_arrays(column.indices, pc.utf8_trim_whitespace(column.dictionary))
        if self.kinds[name] == "text":
            return pc.utf8_trim_whitespace(column)
        if column.type != pa.string():
            return _floats(column)
        if name in self.date_columns:
            return self.table.seconds(name, column)
        self.table.decimal(name)  # which refuses ambiguous numbers, even where other text is allowed
        try:
            return self.table.amounts(name, column, "time" if self.kinds[name] == "time" else "number")
        except InputError:
            if self.kinds[name] == "number or text":
                return column
            raise


def _floats(column: Any) -> Floats:
    """Return a column as floats, with NaN for nulls."""
    return column.to_numpy(zero_copy_only=False).astype(np.float64, copy=False)


def _explain_arrow_error(reason: str) -> str:
    """Rewrite Arrow's parse error as a message for users."""
    if match := re.search(r"Expected (\d+) columns?, got (\d+): ?(.*)", reason):
        return f"a row has {match[2]} fields instead of {match[1]}: {quoted(match[3])}"
    if "straddl" in reason:
        return f"a row is longer than {MAX_ROW_BYTES >> 20} MiB: remove it, or close its quotes"
    return f"it is not a regular table ({reason})"
