"""The cells of each series in a table, in at most two passes over its rows."""

import json
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from itertools import chain

ROWS_PER_PACK = 256

Group = tuple[str, ...]
Row = tuple[str, ...]


class SeriesCells:
    """Reads the first series alone, because most plans choose one, and then all the others together.

    Parameters
    ----------
    rows : function
        Given the names of some columns, yields the date of each row and its cells in these columns.
    columns : sequence of str
        The columns with values.
    clock_column : str
        The column with the time of day or the year, or else that of the date.
    label_columns : sequence of str
        The columns whose cells name the group of a row.
    """

    def __init__(
        self,
        rows: Callable[..., Iterator[Row]],
        columns: Sequence[str],
        clock_column: str,
        label_columns: Sequence[str],
    ) -> None:
        self._rows = rows
        self._columns = list(columns)
        self._clock_column = clock_column
        self._label_columns = label_columns
        self._has_read = False

    def of(self, column: str, group: Group) -> Iterator[Row]:
        """Yield the date, the time of day and the cell of each row of a group."""
        if not self._has_read:
            self._has_read = True
            rows = self._rows(self._clock_column, column, *self._label_columns)
            return (row[:3] for row in rows if row[3:] == group) if group else rows
        packs = self._packs[group]
        indices = 0, 1, 2 + self._columns.index(column)
        return chain.from_iterable(zip(*(json.loads(pack[index]) for index in indices), strict=True) for pack in packs)

    @cached_property
    def _packs(self) -> dict[Group, list[list[str]]]:
        """The rows of each group, with each column as JSON. A string for each cell would take ten times the memory."""
        packs = defaultdict[Group, list[list[str]]](list)
        waiting_rows = defaultdict[Group, list[Row]](list)
        width = 2 + len(self._columns)

        def pack(group: Group) -> None:
            packs[group].append(list(map(json.dumps, zip(*waiting_rows.pop(group), strict=True))))

        for row in self._rows(self._clock_column, *self._columns, *self._label_columns):
            group = row[width:]
            waiting_rows[group].append(row[:width])
            if len(waiting_rows[group]) == ROWS_PER_PACK:
                pack(group)
        for group in list(waiting_rows):
            pack(group)
        return packs
