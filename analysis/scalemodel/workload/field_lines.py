"""Lines of fields between spaces, as a table without a header. Quotes join no fields, and lines differ in length."""

import re
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from pathlib import Path
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.check import NoKeyField, quoted, warn
from .._tables.rows import W3C_DIRECTIVE
from ..errors import InputError
from .columns import Columns
from .field_positions import FieldPositions, declared_names, depends_on_request, well_formed
from .records import SAMPLED_RECORDS, Records
from .roles import RequestedFields, are_numbers
from .table_columns import TableColumns
from .text_source import Source, line_blocks

_FIELD_NAME = r"^\w+="
_WORD = re.compile(r"\S+", re.ASCII)
_BRACKETS = '"[]'


def read_fields(source: Source, requested: RequestedFields, dates: str | None = None) -> Iterator[Columns]:
    """Read the named fields of lines. No role is guessed."""
    directives: dict[str, None] = {}

    def read_records() -> Iterator[Any]:
        return filter(len, (_record_lines(lines, directives) for lines in line_blocks(source)))

    def usable(lines: Any) -> Any:
        return well_formed(lines) if needs_requests else lines

    def read_lines() -> Iterator[Any]:
        return filter(len, map(usable, read_records()))

    blocks = read_records()
    if (first_lines := next(blocks, None)) is None:
        return
    needs_requests = depends_on_request(first_lines, requested)
    table = FieldTable(usable(first_lines), requested, read_lines, dates)
    if not requested["key"]:
        raise NoKeyField(f"it has no key field ({table.records.listing()})", "select one with --key or key=")
    malformed_count = 0
    for records in chain([first_lines], blocks):
        lines = usable(records)
        malformed_count += len(records) - len(lines)
        if len(lines):
            declared = declared_names(list(directives), table.numbers)
            part = table.requests(lines)
            yield part._replace(origin=part.origin._replace(declared_names=declared))
    if malformed_count:
        place = f" in {source.name}" if isinstance(source, Path) else ""
        warn(f"lines with a malformed HTTP request are left out: {malformed_count:,}{place}")


def _record_lines(lines: Any, directives: dict[str, None]) -> Any:
    """Return the lines of requests, and add those that begin with "#Fields:" to `directives`."""
    lines = pc.ascii_trim_whitespace(lines)
    is_record = np.asarray(pc.binary_length(lines)) > 0
    rows = np.flatnonzero(np.asarray(pc.starts_with(lines, "#")))
    if len(rows):
        remarks = lines.take(rows)
        is_record[rows] = ~np.asarray(pc.match_substring_regex(remarks, f"^{W3C_DIRECTIVE.pattern}"))
        directives |= dict.fromkeys(remarks.filter(pc.starts_with(remarks, "#Fields:")).unique().to_pylist())
    return lines if is_record.all() else lines.filter(is_record)


def records_of_lines(lines: Iterable[str]) -> Records:
    """Return the fields between the spaces of some lines."""
    return Records.numbered([_WORD.findall(line) for line in lines if not W3C_DIRECTIVE.match(line)])


class FieldTable:
    """Converts blocks of lines to requests. `read_lines` yields these blocks again, from the start."""

    def __init__(
        self,
        first_lines: Any,
        requested: RequestedFields,
        read_lines: Callable[[], Iterable[Any]],
        dates: str | None = None,
    ) -> None:
        self.records = records_of_lines(first_lines[:SAMPLED_RECORDS].to_pylist())
        self._fields_by_role = {role: fields for role, fields in requested.items() if fields}
        for role, fields in self._fields_by_role.items():
            self._check_numbers(role, fields, first_lines)
        self._key_fields = self._fields_by_role.get("key", ())

        def read(names: list[str]) -> Iterator[dict[str, Any]]:
            return (self._split(lines, names) for lines in read_lines())

        self._columns = TableColumns(
            self.records,
            self._fields_by_role,
            {role: fields for role, fields in requested.items() if fields or role in ("write", "operation")},
            read,
            lambda name: self._split(first_lines, [name])[name].unique().drop_null().to_pylist(),
            dates,
            lambda names: self._split(first_lines[:SAMPLED_RECORDS], names),
        )
        self.numbers = sorted(map(int, self._columns.names))
        self._positions = FieldPositions(self.numbers)

    def _check_numbers(self, role: str, fields: tuple[str, ...], lines: Any) -> None:
        if not are_numbers(fields) or min(map(int, fields)) < 1:
            raise InputError(
                f"it has no column {quoted(','.join(fields))}, because its fields have only numbers "
                f"({self.records.listing()})"
            )
        last = max(map(int, fields))
        if last > len(self.records.names) and last > _widest(lines):
            raise InputError(f"it has no field {last} for the {role} ({self.records.listing()})")

    def requests(self, lines: Any) -> Columns:
        """Return the requests of lines that begin and end with a field."""
        self._positions.check(lines)
        block = self._split(lines, self._columns.names)
        for name in self._key_fields:
            if block[name].null_count:
                line = lines.filter(pc.is_null(block[name]))[0].as_py()
                raise InputError(
                    f"the line {quoted(line)} has no field {name}; remove such lines, or select another field "
                    f"({self.records.listing()})"
                )
        part = self._columns.requests(block)
        return part._replace(origin=part.origin._replace(positions=self._positions.describe()))

    def texts(self, lines: Any, role: str) -> Any:
        """Return the field of a role in some lines."""
        (name,) = self._fields_by_role[role]
        return self._split(lines, [name])[name]

    def _split(self, lines: Any, names: list[str]) -> dict[str, Any]:
        """Return some fields of each line. Only a key keeps its brackets, and a name before an equals sign."""
        rows = pc.ascii_split_whitespace(lines, max_splits=max(map(int, names)))
        offsets = np.asarray(rows.offsets)
        block = {}
        for name in names:
            positions = offsets[:-1] + (int(name) - 1)
            column = rows.values.take(pa.array(positions, mask=positions >= offsets[1:]))
            if name not in self._key_fields:
                characters = bytes(column.buffers()[2] or b"")  # one search of these is faster than one per field
                if b"=" in characters:
                    column = pc.replace_substring_regex(column, _FIELD_NAME, "")
                if any(bracket in characters for bracket in _BRACKETS.encode()):
                    column = pc.ascii_trim(column, _BRACKETS)
            block[name] = column
        return block


def _widest(lines: Any) -> int:
    return int(pc.max(pc.list_value_length(pc.ascii_split_whitespace(lines))).as_py())
