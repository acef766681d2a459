"""The first records of a log: one to show in a refusal, and what the fields without a role seem to hold."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import compress, zip_longest
from typing import Any

import numpy as np
lazy import pyarrow as pa

from .._tables.dates import form_of, is_date
from .._tables.layout import is_empty
from .operations import DELETES, effect_of, side_of
from .origin import MAX_SHOWN_FIELDS, listed, shown, shown_name
from .time_order import runs_like_a_clock

SAMPLED_RECORDS = 200
MAX_EXAMINED_RECORDS = 1000

MAX_EXAMINED_FIELDS = 200
"""Further fields without a role are not examined for guesses and warnings."""

MAX_EXAMPLE_LENGTH = 600

MAX_OPERATIONS = 50
"""A field with more distinct values among the first records is not one of operations."""

_UNIX_TIME = re.compile(r"1\d{9}(?:\d{3}){0,3}(?:\.\d+)?")


class Records:
    """The names of the fields of a log, and its first rows as texts. A row can lack its last fields."""

    def __init__(self, names: Sequence[Any], rows: Sequence[Sequence[str]] = (), *, has_header: bool = True) -> None:
        self.names = names
        self._rows = rows
        self.has_header = has_header

    @property
    def rows(self) -> Sequence[Sequence[str]]:
        """The first rows. A subclass can read them on demand."""
        return self._rows

    @classmethod
    def numbered(cls, rows: Sequence[Sequence[str]]) -> Records:
        """Return rows whose fields are known by their numbers."""
        width = max(map(len, rows), default=0)
        return cls([str(number) for number in range(1, width + 1)], rows, has_header=False)

    def values(self, name: Any) -> list[str]:
        """Return the values of a field in the rows that have one."""
        index = self.names.index(name)
        rows = self.rows[:MAX_EXAMINED_RECORDS]
        return [row[index] for row in rows if index < len(row) and not is_empty(row[index])]

    def example(self, limit: int = MAX_SHOWN_FIELDS) -> str:
        """Return a typical record with the names of its fields. The first line can be a header or a greeting."""
        rows = self.rows[1:SAMPLED_RECORDS] or self.rows
        widths = [sum(map(bool, row)) for row in rows]
        if not rows:
            return ""
        row = rows[widths.index(Counter(widths).most_common(1)[0][0])]
        pairs = [f"{shown_name(name)}={shown(value)}" for name, value in zip(self.names, row, strict=False) if value]
        if len(", ".join(pairs[:limit])) <= MAX_EXAMPLE_LENGTH:
            return listed(pairs, limit)
        # A command would cut the middle of a longer message. Headers are long, and the fields of roles are short.
        by_length = sorted(range(len(pairs[:limit])), key=lambda index: len(pairs[index]))
        fitting = np.cumsum([len(pairs[index]) + 2 for index in by_length]) <= MAX_EXAMPLE_LENGTH
        shown_pairs = [pairs[index] for index in sorted(compress(by_length, fitting))]
        return f"{', '.join(shown_pairs)}, and {len(pairs) - len(shown_pairs):,} more"

    def listing(self) -> str:
        """Return what a user needs to choose a field."""
        if not self.has_header and self.rows:
            return f"a record has {self.example()}"
        return f"columns found: {listed(map(shown_name, self.names)) or 'none'}"

    def unread_write(self, names: Iterable[Any]) -> tuple[Any, str] | None:
        """Return the first of some fields that has both reads and writes, and one of these writes.

        Some words are writes only after the prefix of a read, as ``item_store`` is beside ``item_get``.
        """
        for name in names:
            counts = Counter(self.values(name))
            if len(counts) > MAX_OPERATIONS:
                continue
            sides = {label: "" if "/" in label else side_of(label) for label in counts}  # /cart/add is a path
            known_count = sum(counts[label] for label, side in sides.items() if side)
            read_prefixes = {_prefix(label) for label, side in sides.items() if side == "read"}
            writes = [label for label, side in sides.items() if side == "write"]
            writes += [label for label, side in sides.items() if not side and _is_prefixed_write(label, read_prefixes)]
            if writes and read_prefixes and 2 * known_count >= counts.total():
                return name, writes[0]
        return None

    def unread_clock(self, names: Iterable[Any]) -> str:
        """Return the first of some fields whose values advance like dates or Unix times, or an empty text."""
        for name in names:
            values = self.values(name)
            are_times = values and all(map(_is_moment, values[:10]))
            if are_times and runs_like_a_clock(np.unique(values, return_inverse=True)[1].astype(float)):
                return str(name)
        return ""


def _prefix(label: str) -> str:
    return re.sub(r"[^_.:]*$", "", label)


def _is_prefixed_write(label: str, prefixes: set[str]) -> bool:
    prefix = _prefix(label)
    word = label.removeprefix(prefix).lower()
    is_write = word == "store" or side_of(word) == "write" or effect_of(word) & DELETES
    return bool(prefix and prefix in prefixes and is_write)


def _is_moment(text: str) -> bool:
    """Return whether a text has both the day and the time of day. One of them alone could not order several files."""
    return bool(_UNIX_TIME.fullmatch(text)) or (
        ":" in text and is_date(text) and form_of([text], is_log=True) != "clock"
    )


class ParquetRecords(Records):
    """The first rows of a Parquet file. A column is read on demand, because that decodes a whole page of it."""

    def __init__(self, file: Any) -> None:
        super().__init__(file.schema_arrow.names)
        self._file = file

    @property
    def rows(self) -> Sequence[Sequence[str]]:
        """The first rows. A column of other values than texts, numbers and dates is empty."""
        return list(zip_longest(*map(self._texts, self.names), fillvalue=""))

    def values(self, name: Any) -> list[str]:
        """Return the values of a field in the rows that have one."""
        return [text for text in self._texts(name) if not is_empty(text)]

    def unread_write(self, names: Iterable[Any]) -> tuple[Any, str] | None:
        """Look only at the columns of texts whose statistics do not rule out operations."""
        if not (names := list(names)):
            return None
        metadata = self._file.metadata
        chunks = map(metadata.row_group(0).column, range(metadata.num_columns)) if metadata.num_row_groups else ()
        candidates = {chunk.path_in_schema for chunk in chunks if _may_have_operations(chunk)}
        return super().unread_write(name for name in names if name in candidates)

    def _texts(self, name: str) -> list[str]:
        for batch in self._file.iter_batches(SAMPLED_RECORDS, columns=[name], use_threads=False):
            with suppress(pa.ArrowException, UnicodeDecodeError):
                return list(batch[0].cast(pa.string()).fill_null("").to_pylist())
            break
        return []


def _may_have_operations(chunk: Any) -> bool:
    if chunk.physical_type != "BYTE_ARRAY":
        return False
    if chunk.statistics is None or not chunk.statistics.has_min_max:
        return True
    return any(side_of(text.decode(errors="replace")) for text in (chunk.statistics.min_raw, chunk.statistics.max_raw))
