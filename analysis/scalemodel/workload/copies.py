"""Find a file of a trace that repeats the requests of another, such as a joined log beside its parts.

A file is a copy if the other has all of its rows for most of their common period, without a break. Equal rows have the
same time, key and size, and each counts as often as it occurs. Two servers share their hot keys by chance, so the rows
must also have rare keys, unless the other file has no further rows.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from ..errors import InputError
from .columns import Columns

MIN_KEYS_OF_COPY = 20
"""Equal rows with fewer keys can be the health checks of two idle servers.

A key is rare if the other file has it at under half of the times, so this many hardly ever recur by chance.
"""

MIN_COMPARED_ROWS = 2**13
COMPARED_ROWS_PER_FILE = 2**8
"""Beyond both numbers, only the rows of some keys are compared. A copy of all rows is also a copy of those."""

MAX_SUSPECTS = 8
"""Number of files with which each file is compared."""

_SCRAMBLER = np.uint64(0x9E3779B97F4A7C15)


class CopiedRequests(InputError):
    """Two files of a trace have the same requests."""


class Period(NamedTuple):
    """A file, and the times from which and up to which it has requests."""

    path: Path
    start: float
    end: float


def refuse_copies(requests: Columns, sources: Ints, periods: Sequence[Period]) -> None:
    """Refuse a copy among merged requests, whose keys are integers. `sources` has the position of each one's file."""
    share = max(MIN_COMPARED_ROWS, COMPARED_ROWS_PER_FILE * len(periods)) / len(sources)
    if share < 1:
        rows = np.flatnonzero(requests.keys.astype(np.uint64) * _SCRAMBLER < np.uint64(share * 2.0**63) * np.uint64(2))
        requests = requests.take(rows)
        sources = sources[rows]
    if len(sources) < 2 * MIN_KEYS_OF_COPY:
        return
    files = _ComparedFiles(requests, sources, periods)
    for copy in range(len(periods)):
        for original in files.suspects(copy):
            if files.is_copy(copy, original):
                raise CopiedRequests(_refusal(periods[original].path, periods[copy].path))


def _refusal(original: Path, copy: Path) -> str:
    advice = 'leave one out, or set order="time" (--order time) if they come from different servers'
    if any((folder / "_delta_log").is_dir() for folder in copy.absolute().parents):
        advice = "a Delta table keeps the parts that it has replaced, so vacuum it, or list only its current files"
    return f"{original} and {copy} have the same requests at the same times, which would count twice; {advice}"


class _ComparedFiles:
    """Rows in the order of their times. An *item* is the first, the second or a later one of equal rows in a file."""

    def __init__(self, requests: Columns, sources: Ints, periods: Sequence[Period]) -> None:
        self._times: Floats = requests.times
        self._keys = requests.keys
        self._sources = sources
        self._periods = periods
        values = [self._times, self._keys, *([] if requests.sizes is None else [requests.sizes])]
        equal_rows = _group_numbers(*values)
        self._items = _group_numbers(equal_rows, _ranks(_group_numbers(equal_rows, sources)))
        self._file_counts = np.bincount(self._items)
        self._rows_by_item = np.argsort(self._items, kind="stable")
        self._first_of_item = np.cumsum(self._file_counts) - self._file_counts
        file_ends = np.cumsum(np.bincount(sources, minlength=len(periods)))
        self._rows_by_file = np.split(np.argsort(sources, kind="stable"), file_ends[:-1])

    def suspects(self, file: int) -> list[int]:
        """Return the other files that have those rows of a file which are shared by the fewest."""
        items = self._items[self._rows_by_file[file]]
        is_shared = self._file_counts[items] > 1
        if len(items[_longest_streak(is_shared)]) < MIN_KEYS_OF_COPY:
            return []
        items = items[is_shared]
        file_count = self._file_counts[items].min()
        starts = self._first_of_item[items[self._file_counts[items] == file_count]]
        sources = self._sources[self._rows_by_item[starts[:, None] + np.arange(file_count)]]
        others, counts = np.unique(sources[sources != file], return_counts=True)
        return list(others[np.argsort(-counts, kind="stable")[:MAX_SUSPECTS]])

    def is_copy(self, file: int, other: int) -> bool:
        """Return whether the other file has the rows of a file for most of their common period."""
        rows = self._within(self._rows_by_file[file], self._periods[other].start, self._periods[other].end)
        other_rows = self._rows_by_file[other]
        streak = rows[_longest_streak(np.isin(self._items[rows], self._items[other_rows]))]
        keys = np.unique(self._keys[streak])
        if 2 * len(streak) <= len(rows) or len(keys) < MIN_KEYS_OF_COPY:
            return False
        ticks = np.unique(self._times[streak])
        other_rows = self._within(other_rows, ticks[0], ticks[-1])
        further_times = self._times[other_rows[~np.isin(self._items[other_rows], self._items[rows])]]
        if np.isin(further_times, ticks[[0, -1]] if len(ticks) > 2 else []).all():  # a copy can begin within a tick
            return True
        other_rows = other_rows[np.isin(self._times[other_rows], ticks) & np.isin(self._keys[other_rows], keys)]
        is_first_in_tick = _ranks(_group_numbers(self._times[other_rows], self._keys[other_rows])) == 0
        tick_counts = np.unique(self._keys[other_rows[is_first_in_tick]], return_counts=True)[1]
        return int(np.count_nonzero(2 * tick_counts < len(ticks))) >= MIN_KEYS_OF_COPY

    def _within(self, rows: Ints, start: float, end: float) -> Ints:
        return rows[(start <= self._times[rows]) & (self._times[rows] <= end)]


def _group_numbers(*columns: np.ndarray) -> Ints:
    """Return a number from 0 for each row, which is the same for rows that are equal in all columns."""
    order = np.lexsort(columns[::-1])
    is_new = np.logical_or.reduce([column[order[1:]] != column[order[:-1]] for column in columns])
    numbers = np.zeros(len(order), np.int64)
    numbers[order[1:]] = np.cumsum(is_new)
    return numbers


def _ranks(groups: Ints) -> Ints:
    """Return how many earlier rows are in the group of each row."""
    counts = np.bincount(groups)
    ranks = np.empty(len(groups), np.int64)
    ranks[np.argsort(groups, kind="stable")] = np.arange(len(groups)) - np.repeat(np.cumsum(counts) - counts, counts)
    return ranks


def _longest_streak(mask: Bools) -> slice:
    gaps = np.flatnonzero(np.concatenate([[True], ~mask, [True]]))
    longest = int(np.argmax(np.diff(gaps)))
    return slice(gaps[longest], gaps[longest + 1] - 1)
