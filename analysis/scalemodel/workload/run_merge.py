"""Merge runs of requests by time. Those that must wait are kept in memory up to a limit, and then on disk."""

import tempfile
import weakref
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Ints
from ..errors import InputError
from .columns import Columns
from .copies import Period, refuse_copies
from .file_runs import FileHead, SortedRun

MERGED_ROWS = 2**20
"""Approximate number of requests that are merged at a time."""

ROWS_PER_MARK = 2**10
"""A waiting run keeps the time of every so many rows in memory."""

SPILL_FILE_BYTES = 2**30
"""Size from which a new temporary file is begun. Each is deleted when its runs have been merged."""


class _SpillFile:
    """A temporary file without a name, which lasts as long as its columns."""

    def __init__(self) -> None:
        self.file = tempfile.TemporaryFile()  # noqa: SIM115 - closed with this object
        self.size = 0
        weakref.finalize(self, self.file.close)


class _SpilledColumn:
    """A column on disk, which can be read in slices."""

    def __init__(self, spill: _SpillFile, values: NDArray) -> None:
        self._spill = spill
        self._offset = spill.size
        self._dtype = values.dtype
        spill.file.seek(spill.size)
        spill.size += spill.file.write(np.ascontiguousarray(values).data)
        spill.file.flush()

    def __getitem__(self, rows: slice) -> NDArray:
        self._spill.file.seek(self._offset + rows.start * self._dtype.itemsize)
        return np.frombuffer(self._spill.file.read((rows.stop - rows.start) * self._dtype.itemsize), self._dtype)


class _WaitingRun:
    """A run whose first `position` rows have been merged."""

    def __init__(self, head: FileHead, run: SortedRun, spill: _SpillFile | None) -> None:
        self.head = head
        self.rank = run.start, run.end, head.fingerprint, run.requests
        self.start = run.start
        self.end = run.end
        self.position = 0
        self.length = len(run.columns["keys"])
        self.marks = run.columns["times"][::ROWS_PER_MARK].copy() if "times" in run.columns else None
        self.is_in_memory = spill is None
        self._columns = {
            name: values if spill is None else _SpilledColumn(spill, values) for name, values in run.columns.items()
        }

    def take_before(self, time: float) -> dict[str, Any]:
        """Return the remaining rows that are earlier than a time, or all rows if they have no times."""
        stop = self.length
        if self.marks is not None:
            stop = max(min(int(np.searchsorted(self.marks, time)) * ROWS_PER_MARK, stop), self.position)
            stop = self.position + int(np.searchsorted(self._columns["times"][self.position : stop], time))
        columns = {name: values[self.position : stop] for name, values in self._columns.items()}
        self.position = stop
        if stop == self.length:
            self._columns = {}
        return columns


class WaitingRuns:
    """The runs that have been read, and not yet merged."""

    def __init__(self, max_rows_in_memory: float) -> None:
        self._max_rows_in_memory = max_rows_in_memory
        self._runs_by_path: dict[Path, list[_WaitingRun]] = {}
        self._spill: weakref.ref[_SpillFile] | None = None
        self._rows_in_memory = 0
        self.rows = 0

    def add(self, head: FileHead, run: SortedRun) -> None:
        """Keep a run of a file."""
        if not (length := len(run.columns["keys"])):
            return
        runs = self._runs_by_path.setdefault(head.path, [])
        self.rows += length
        if self._rows_in_memory < self._max_rows_in_memory:
            self._rows_in_memory += length
            runs.append(_WaitingRun(head, run, None))
            return
        try:
            runs.append(_WaitingRun(head, run, self._spill_file()))
        except OSError as error:
            raise InputError(
                f"the requests that wait for other files cannot be kept in {tempfile.gettempdir()} ({error.strerror}); "
                "name a folder with more room in the environment variable TMPDIR"
            ) from None

    def _spill_file(self) -> _SpillFile:
        spill = None if self._spill is None else self._spill()
        if spill is None or spill.size >= SPILL_FILE_BYTES:
            spill = _SpillFile()
            self._spill = weakref.ref(spill)
        return spill

    def before(self, horizon: float, *, refuses_copies: bool) -> Iterator[Columns]:
        """Yield the requests of all files that are earlier than a time, in arrival order."""
        runs = [run for runs in self._runs_by_path.values() for run in runs if run.start < horizon]
        yield from self._counted(runs, _merged(runs, horizon, refuses_copies=refuses_copies))

    def of_file(self, path: Path) -> Iterator[Columns]:
        """Yield the requests of one file in arrival order."""
        runs = list(self._runs_by_path.get(path, ()))
        if all(run.marks is None for run in runs):
            yield from self._counted(runs, (Columns(**run.take_before(np.inf)) for run in runs))
        else:
            yield from self._counted(runs, _merged(runs, np.inf))

    def _counted(self, runs: list[_WaitingRun], blocks: Iterable[Columns]) -> Iterator[Columns]:
        """Yield blocks from some runs, and then forget the runs that have ended."""
        for block in blocks:
            self.rows -= len(block.keys)
            yield block
        for run in runs:
            if run.position == run.length:
                self._runs_by_path[run.head.path].remove(run)
                self._rows_in_memory -= run.length if run.is_in_memory else 0


def _merged(runs: list[_WaitingRun], horizon: float, *, refuses_copies: bool = False) -> Iterator[Columns]:
    """Yield the rows before a time in blocks, which end between two ticks of the clock."""
    if not runs:
        return
    runs = sorted(runs, key=lambda run: run.rank)
    marks: Any = np.sort(np.concatenate([run.marks[run.position // ROWS_PER_MARK :] for run in runs]))  # type: ignore[index]
    step = max(MERGED_ROWS // ROWS_PER_MARK, 1)
    for cut in [*np.unique(marks[marks < horizon][step::step]), horizon]:
        active_runs = [run for run in runs if run.start < cut and run.position < run.length]
        pieces = [run.take_before(cut) for run in active_runs]
        if not any(lengths := [len(piece["keys"]) for piece in pieces]):
            continue
        columns: dict[str, Any] = {name: np.concatenate([piece[name] for piece in pieces]) for name in pieces[0]}
        stamps = np.empty(len(columns["keys"]), np.complex128)  # these sort by their real parts first
        stamps.real = columns["times"]
        stamps.imag = columns.pop("moments")
        if not (stamps[1:] > stamps[:-1]).all():
            order = np.argsort(stamps, kind="stable")  # which merges the sorted pieces
            columns = {name: values[order] for name, values in columns.items()}
            if refuses_copies:
                _refuse_copies(Columns(**columns), active_runs, lengths, order)
        yield Columns(**columns)


def _refuse_copies(requests: Columns, runs: list[_WaitingRun], lengths: list[int], order: Ints) -> None:
    """Compare the files of merged requests. `order` has the position of each among the pieces of the runs."""
    periods: dict[Path, Period] = {}
    for run in runs:
        period = periods.get(run.head.path, run)
        periods[run.head.path] = Period(run.head.path, min(period.start, run.start), max(period.end, run.end))
    if len(periods) > 1:
        number_by_path = {path: number for number, path in enumerate(periods)}
        sources = np.repeat(np.array([number_by_path[run.head.path] for run in runs], np.int64), lengths)
        if requests.spans is not None:  # a copy has the same sampled rows, but other rows that only carry spans
            rows = np.flatnonzero(requests.spans["is_sampled"])
            requests = requests.take(rows)
            order = order[rows]
        if len(order):
            refuse_copies(requests, sources[order], list(periods.values()))
