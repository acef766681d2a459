"""Find a file of a trace that repeats the requests of another, such as a joined log beside its parts.

A file is a copy if the other has all of its rows for most of their common period, without a break. Equal rows have the
same time, key and size, and each counts as often as it occurs. Two servers share their hot keys by chance, and their
health checks by design. So the rows must also have rare keys on no timer, unless the other file has no further rows, or
is the sum of the others.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints, places_in_groups
from ..errors import InputError
from .columns import Columns

MIN_KEYS_OF_COPY = 20
"""Equal rows with fewer keys can be the health checks of two idle servers.

A key is rare if the other file has it at under half of the times, so this many hardly ever recur by chance.
"""

MIN_COMPARED_ROWS = 2**13
COMPARED_ROWS_PER_FILE = 2**8
"""Beyond both numbers, only some pairs of a time and a key are compared. A copy of all rows is also a copy of those."""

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
    rows = _compared_rows(requests, max(MIN_COMPARED_ROWS, COMPARED_ROWS_PER_FILE * len(periods)))
    if len(rows) < 2 * MIN_KEYS_OF_COPY:
        return
    files = _ComparedFiles(requests, sources, periods, rows)
    for copy in range(len(periods)):
        for original in files.suspects(copy):
            if files.is_copy(copy, original):
                raise CopiedRequests(_refusal(periods[original].path, periods[copy].path))


def _compared_rows(requests: Columns, count: int) -> Ints:
    """Return about so many rows, with all that equal one of them. Whole keys would be too few in a small site's log."""
    if (share := count / len(requests.keys)) >= 1:
        return np.arange(len(requests.keys))
    hashes = np.add(requests.times.view(np.uint64), requests.keys, dtype=np.uint64, casting="unsafe")
    hashes *= _SCRAMBLER
    return np.flatnonzero(hashes < np.uint64(share * 2.0**63) * np.uint64(2))


def _refusal(original: Path, copy: Path) -> str:
    advice = 'leave one out, or set order="time" (--order time) if they come from different servers'
    if any((folder / "_delta_log").is_dir() for folder in copy.absolute().parents):
        advice = "a Delta table keeps the parts that it has replaced, so vacuum it, or list only its current files"
    return f"{original} and {copy} have the same requests at the same times, which would count twice; {advice}"


class _ComparedFiles:
    """Some rows, in the order of their times. An *item* is the first or a later one of equal rows in a file."""

    def __init__(self, all_requests: Columns, all_sources: Ints, periods: Sequence[Period], rows: Ints) -> None:
        self._all_requests = all_requests
        self._all_sources = all_sources
        requests = all_requests.take(rows)
        sources = all_sources[rows]
        self._times: Floats = requests.times
        self._keys = requests.keys
        self._sources = sources
        self._periods = periods
        values = [self._times, self._keys, *([] if requests.sizes is None else [requests.sizes])]
        self._equal_rows = equal_rows = _group_numbers(*values)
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
        return self._is_sum_of_others(other_rows) or self._has_rare_keys(other, keys, ticks)

    def _is_sum_of_others(self, rows: Ints) -> bool:
        """Return whether the other files together have each of a file's rows exactly as often as it does."""
        groups, counts = np.unique(self._equal_rows[rows], return_counts=True)
        return np.array_equal(np.bincount(self._equal_rows)[groups], 2 * counts)

    def _has_rare_keys(self, file: int, keys: Ints, ticks: Floats) -> bool:
        """Return whether a file has enough of some keys at under half of some times. All of its rows count."""
        rows = np.flatnonzero(self._all_sources == file)
        rows = rows[np.isin(self._all_requests.keys[rows], keys)]
        rows = rows[np.argsort(self._all_requests.keys[rows], kind="stable")]
        key_starts = np.searchsorted(self._all_requests.keys[rows], keys[1:])
        may_share_timers = not (ticks % 1).any()  # two servers agree only to the second
        count = 0
        for times in map(np.unique, np.split(self._all_requests.times[rows], key_starts)):
            is_rare = 2 * len(np.intersect1d(times, ticks, assume_unique=True)) < len(ticks)
            count += is_rare and not (may_share_timers and _is_on_a_timer(times))
            if count == MIN_KEYS_OF_COPY:
                return True
        return False

    def _within(self, rows: Ints, start: float, end: float) -> Ints:
        return rows[(start <= self._times[rows]) & (self._times[rows] <= end)]


def _is_on_a_timer(times: Floats) -> bool:
    """Return whether a key recurs so regularly that no pause is twice as long as another."""
    pauses = np.diff(times)
    return len(pauses) > 1 and bool(pauses.max() < 2 * pauses.min())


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
    ranks[np.argsort(groups, kind="stable")] = places_in_groups(counts)
    return ranks


def _longest_streak(mask: Bools) -> slice:
    gaps = np.flatnonzero(np.concatenate([[True], ~mask, [True]]))
    longest = int(np.argmax(np.diff(gaps)))
    return slice(gaps[longest], gaps[longest + 1] - 1)
