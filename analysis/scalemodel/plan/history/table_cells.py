"""The cells of each series in a table, in at most two passes over its rows."""

import json
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from itertools import chain, compress

ROWS_PER_PACK = 256

Group = tuple[str, ...]
Row = tuple[str, ...]
Columns = list[list[str]]


def rows_of(blocks: Iterator[Columns]) -> Iterator[Row]:
    """Yield the rows of some blocks."""
    return chain.from_iterable(zip(*columns, strict=True) for columns in blocks)


class SeriesCells:
    """Reads the first series alone, because most plans choose one, and then all the others together.

    Parameters
    ----------
    blocks : function
        Given the names of some columns, yields the dates and these columns in blocks.
    columns : sequence of str
        The columns with values.
    clock_column : str
        The column with the time of day, or else that of the date.
    label_columns : sequence of str
        The columns whose cells name the group of a row.
    """

    def __init__(
        self,
        blocks: Callable[..., Iterator[Columns]],
        columns: Sequence[str],
        clock_column: str,
        label_columns: Sequence[str],
    ) -> None:
        self._blocks = blocks
        self._columns = list(columns)
        self._clock_column = clock_column
        self._label_columns = label_columns
        self._has_read = False

    def of(self, column: str, group: Group) -> Iterator[Columns]:
        """Yield the dates, the times of day and the cells of a group, in blocks."""
        if not self._has_read:
            self._has_read = True
            blocks = self._blocks(self._clock_column, column, *self._label_columns)
            return (_of_group(block, group) for block in blocks) if group else blocks
        indices = 0, 1, 2 + self._columns.index(column)
        return ([json.loads(pack[index]) for index in indices] for pack in self._packs[group])

    @cached_property
    def _packs(self) -> dict[Group, list[list[str]]]:
        """The rows of each group, with each column as JSON. A string for each cell would take ten times the memory."""
        packs = defaultdict[Group, list[list[str]]](list)
        waiting_rows = defaultdict[Group, list[Row]](list)
        width = 2 + len(self._columns)

        def pack(group: Group) -> None:
            packs[group].append(list(map(json.dumps, zip(*waiting_rows.pop(group), strict=True))))

        for row in rows_of(self._blocks(self._clock_column, *self._columns, *self._label_columns)):
            group = row[width:]
            waiting_rows[group].append(row[:width])
            if len(waiting_rows[group]) == ROWS_PER_PACK:
                pack(group)
        for group in list(waiting_rows):
            pack(group)
        return packs


def _of_group(block: Columns, group: Group) -> Columns:
    """Return the first three columns, in the rows whose other cells name a group."""
    is_member = [labels == group for labels in zip(*block[3:], strict=True)]
    return [list(compress(cells, is_member)) for cells in block[:3]]
