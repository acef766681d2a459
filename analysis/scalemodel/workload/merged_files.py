"""The requests of several files as one trace. Only one file is open at a time."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.progress import Stage
from .columns import Columns, NoRequests, ReadAgain
from .copies import CopiedRequests
from .file_order import (
    UnknownOrder,
    check_overlap,
    describe_given,
    describe_merged,
    is_ordered_by_time,
    warn_of_unread_clock,
)
from .file_runs import NO_TIMES, FileHead, FileReader, SortedRun, TraceFile
from .file_set import FileSet, SharedForm
from .numbering import Numbering
from .origin import Origin
from .run_merge import MERGED_ROWS, WaitingRuns
from .time_order import MAX_LATE_SHARE

MAX_WAITING_ROWS = 2**24
"""Number of requests that wait in memory for the other files, where a trace need not fit there."""


class MergedFiles:
    """Yields the requests of several files in arrival order, with numbers in place of their keys.

    Files are read as they come, until `max_waiting_rows` requests wait. Of the others, the first block is read, which
    shows when each begins. They are then read in that order, and all earlier requests are yielded before each.
    Files that were read elsewhere can be passed to `add` beforehand.
    """

    def __init__(self, files: FileSet, reader: FileReader, order: str, *, fits_in_memory: bool = False) -> None:
        self._file_set = files
        self._reader = reader
        self._order = order
        self._max_waiting_rows = np.inf if fits_in_memory else MAX_WAITING_ROWS
        self._waiting = WaitingRuns(self._max_waiting_rows)
        self._form = SharedForm()
        self._numbering = Numbering()
        self._numbered_requests = 0
        self._files: dict[Path, TraceFile | None] = {}  # None for an empty one
        self._first_head: FileHead | None = None
        self._heads: list[FileHead] = []
        self._is_by_time = False
        self._horizon = -np.inf
        self._last_time = np.inf
        self._ignored: frozenset[str] = frozenset()
        self._stage = Stage("Reading", len(files.paths), "files")

    def add(self, path: Path, file: TraceFile | None, runs: list[SortedRun]) -> None:
        """Take the runs of a file, whose keys are integers already."""
        self._files[path] = file
        self._stage.advance()
        if file is not None:
            file.head = file.head._replace(path=path)
            self._check_head(file.head)
            self._ignored |= file.ignored
            for run in runs:
                self._waiting.add(file.head, run)

    @property
    def files(self) -> list[TraceFile]:
        """The files with requests that have been read."""
        return list(filter(None, self._files.values()))

    @property
    def origin(self) -> Origin:
        """How the first file was read, once the requests are being yielded."""
        return self._heads[0].origin

    def __iter__(self) -> Iterator[Columns]:
        with self._stage:
            self._heads = list(filter(None, map(self._begin, self._file_set.paths)))
            if not self._heads:
                raise NoRequests(f"none of the {len(self._file_set.paths):,} files contains a request")
            self._is_by_time = is_ordered_by_time(self._heads, self._order, self._file_set.is_listed)
            if not self._is_by_time:
                warn_of_unread_clock(self._heads, self._order)
            for block in self._by_time() if self._is_by_time else self._as_given():
                yield block._replace(ignored=self._ignored, origin=self.origin)

    def _begin(self, path: Path) -> FileHead | None:
        if path not in self._files and self._waiting.rows < self._max_waiting_rows:
            self._read(path)
        if path in self._files:
            file = self._files[path]
            return None if file is None else file.head
        if (head := self._reader.head(path)) is not None:
            self._check_head(head)
        return head

    def _check_head(self, head: FileHead) -> None:
        """Refuse a file as early as possible, if it does not fit the first."""
        self._form.check(head.path, head.form)
        self._first_head = self._first_head or head
        if head.path != self._first_head.path:
            is_ordered_by_time([self._first_head, head], self._order, self._file_set.is_listed)

    def _read(self, path: Path) -> None:
        file = None
        late_rows = 0
        for file, run in self._reader.read(path, self._number, self._check_head):
            self._waiting.add(file.head, run)
            self._ignored |= file.ignored
            if run.start < self._horizon:
                late_rows += int(np.searchsorted(run.columns["times"], self._horizon))
        if file is not None and late_rows > MAX_LATE_SHARE * file.requests:
            raise UnknownOrder(
                f"{path} is not in the order of its times, and the files are too large to sort together; sort it by "
                "time first"
            )
        self._files[path] = file
        self._stage.advance()

    def _number(self, keys: Any) -> NDArray[np.int32]:
        ids = self._numbering.number(keys, self._numbered_requests)
        self._numbered_requests += len(ids)
        return ids

    def _by_time(self) -> Iterator[Columns]:
        for head in sorted((head for head in self._heads if head.path not in self._files), key=lambda head: head.start):
            if self._waiting.rows >= MERGED_ROWS:
                yield from self._before(head.start)
            self._read(head.path)
        yield from self._before(np.inf)

    def _before(self, horizon: float) -> Iterator[Columns]:
        if self._order != "time":
            check_overlap(self.files, self._heads)
        self._horizon = horizon
        try:
            for block in self._waiting.before(horizon, refuses_copies=self._order != "time"):
                self._last_time = block.times[-1]
                yield block
        except CopiedRequests:
            roles = self._reader.options.get("with_roles", ())
            if self._reader.options.get("keys_only") and "size" not in roles:  # other sizes would show other requests
                raise ReadAgain(with_roles=(*roles, "size")) from None
            raise
        if horizon == np.inf:
            self._last_time = np.inf  # a sample can end before its files

    def _as_given(self) -> Iterator[Columns]:
        """Yield one file after the other. A clock that starts again is moved on, so that TTLs still apply."""
        have_times = all(head.clock != NO_TIMES for head in self._heads)
        end = -np.inf
        for head in self._heads:
            if head.path not in self._files:
                self._read(head.path)
            if (file := self._files[head.path]) is None:
                continue
            shift = max(end - file.start, 0.0)
            for block in self._waiting.of_file(head.path):
                yield block._replace(times=np.maximum(block.times + shift, end) if have_times else None)
            end = file.end + shift

    def keys_of(self, ids: NDArray) -> Any:
        """Return the keys of some of the numbers that were yielded, as a numpy or Arrow array."""
        return self._numbering.names().take(ids)

    def describe(self) -> str:
        """Return sentences on the files, once they have been read. Warn if some seem to be missing."""
        if self._is_by_time:
            text = describe_merged([file for file in self.files if file.start <= self._last_time], self._last_time)
        else:
            text = describe_given(self._heads)
        paths_with_requests = {head.path for head in self._heads}
        empty_paths = [path for path in self._file_set.paths if path not in paths_with_requests]
        if len(empty_paths) > 1:
            return f"{text} Skipped {len(empty_paths):,} empty files, such as {empty_paths[0].name}."
        return f"{text} Skipped {empty_paths[0].name}, which is empty." if empty_paths else text
