"""The first records of a log: one to show in a refusal, and what the fields without a role seem to hold."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

import numpy as np

from .._tables.dates import is_date
from .._tables.layout import is_empty
from .operations import side_of
from .origin import listed, shown, shown_name
from .time_order import runs_like_a_clock

SAMPLED_RECORDS = 200

MAX_OPERATIONS = 50
"""A field with more distinct values among the first records is not one of operations."""

_UNIX_TIME = re.compile(r"1\d{9}(?:\d{3}){0,3}(?:\.\d+)?")


class Records(NamedTuple):
    """The names of the fields of a log, and its first rows as texts. A row can lack its last fields."""

    names: Sequence[Any]
    rows: Sequence[Sequence[str]] = ()
    has_header: bool = True

    @classmethod
    def numbered(cls, rows: Sequence[Sequence[str]]) -> "Records":
        """Return rows whose fields are known by their numbers."""
        width = max(map(len, rows), default=0)
        return cls([str(number) for number in range(1, width + 1)], rows, has_header=False)

    def values(self, name: Any) -> list[str]:
        """Return the values of a field in the rows that have one."""
        index = self.names.index(name)
        return [row[index] for row in self.rows if index < len(row) and not is_empty(row[index])]

    def example(self) -> str:
        """Return a typical record with the names of its fields. The first line can be a header or a greeting.

        Examples
        --------
        >>> print(Records.numbered([["OK"], ["get", "cart:9"], ["set", "cart:4"]]).example())
        1='get', 2='cart:9'
        """
        rows = self.rows[1:SAMPLED_RECORDS] or self.rows
        widths = [sum(map(bool, row)) for row in rows]
        if not rows:
            return ""
        row = rows[widths.index(Counter(widths).most_common(1)[0][0])]
        pairs = zip(self.names, row, strict=False)
        return listed(f"{shown_name(name)}={shown(value)}" for name, value in pairs if value)

    def listing(self) -> str:
        """Return what a user needs to choose a field."""
        if self.rows and not self.has_header:
            return f"a record has {self.example()}"
        return f"columns found: {listed(map(shown_name, self.names)) or 'none'}"

    def unread_write(self, names: Iterable[Any]) -> tuple[Any, str] | None:
        """Return the first of some fields that has both reads and writes, and one of these writes."""
        for name in names:
            counts = Counter(self.values(name))
            if len(counts) > MAX_OPERATIONS:
                continue
            sides = {label: "" if "/" in label else side_of(label) for label in counts}  # /cart/add is a path
            known_count = sum(counts[label] for label, side in sides.items() if side)
            writes = [label for label, side in sides.items() if side != "read"]
            if writes and len(writes) < len(sides) and 2 * known_count >= counts.total():
                return name, max(writes, key=lambda label: bool(sides[label]))
        return None

    def unread_clock(self, names: Iterable[Any]) -> str:
        """Return the first of some fields whose values advance like dates or Unix times, or an empty text."""
        for name in names:
            values = self.values(name)
            are_times = values and all(_UNIX_TIME.fullmatch(value) or is_date(value) for value in values[:10])
            if are_times and runs_like_a_clock(np.unique(values, return_inverse=True)[1].astype(float)):
                return str(name)
        return ""
