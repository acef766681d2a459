"""Sample the keys of files while reading them. Each file is filtered by itself, and so on any worker.

A loaded trace is sampled by the numbers of its objects, which a worker cannot know. Here the keys are hashed.
"""

import concurrent.futures  # loads its pools when they are first used
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from threading import Event
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Floats, Ints, Words
from .._base.check import one_of, warn
from .._base.progress import Stage
from .._base.worker_warnings import collected_warnings
from ..errors import InputError
from ..hashing import hash_keys
from ..workload.columns import Columns
from ..workload.counted import Counted
from ..workload.file_order import ORDERS
from ..workload.file_runs import FileReader, RunSamples, SortedRun, TraceFile
from ..workload.file_set import FileSet, hashes_of
from ..workload.fills import EXAMINED_REQUESTS, has_cache_commands, has_fills
from ..workload.merged_files import MergedFiles
from ..workload.operations import COUNTS, FOREIGN, GET, SET, STORES
from ..workload.origin import Origin
from ..workload.responses import HAS_STATUS, KIND_COUNT, Uncacheable, count_kinds, is_http_log
from ..workload.streaming import until_settled
from .loaded_curves import no_sizes
from .sampled_curves import Sampling, rows_by_sample
from .size_sketch import SizeSketch

SPAN = np.dtype([("requests", np.int64), ("reads", np.int64), ("is_sampled", np.bool_)])
"""The requests of a file that a kept one stands for: itself, and those since the kept one before it."""

SAMPLED_ROWS_PER_MARKER = 10
"""The rows that are kept only for their spans add about a tenth to the samples. This is an assumption."""


class CacheLog(Exception):
    """Only the reads of a log count, and the design has no use for its samples."""


class SampleDesign(NamedTuple):
    """Which requests are kept.

    Attributes
    ----------
    with_spans : bool
        Whether the sampled requests get `spans`, which locate them in the whole trace.
    needs_sizes : bool
        Whether a file without sizes is refused, before all of it is read.
    stops_at_cache_log : bool
        Whether a ``set`` beside reads raises `CacheLog`. Unlike other signs of a cache, it decides for all files.
    """

    sampling: Sampling
    seed: int = 0
    with_spans: bool = False
    needs_sizes: bool = False
    stops_at_cache_log: bool = False

    def hashes(self, keys: Any) -> Words:
        """Return the hashes that replace some keys."""
        return hash_keys(hashes_of(keys), seed=self.seed) if self.seed else hashes_of(keys)

    def indices(self, hashes: Words) -> Floats:
        """Return numbers whose whole parts are the samples of some hashes."""
        return hashes / (2.0**64 * self.sampling.rate)

    def sampled_rows(self, hashes: Words) -> Ints:
        """Return the positions of the hashes that are in some sample. Comparing integers first saves time."""
        sample_count, rate, _ = self.sampling
        rows = np.flatnonzero(hashes <= np.uint64(min(int(1.001 * sample_count * rate * 2**64), 2**64 - 1)))
        return rows[self.indices(hashes[rows]) < sample_count]


@dataclass
class TraceTotals:
    """What all requests of some files show, and their samples may not."""

    operation_counts: Ints = field(default_factory=lambda: np.zeros(256, np.int64))
    sizes: SizeSketch = field(default_factory=SizeSketch)
    kind_counts: Ints = field(default_factory=lambda: np.zeros(KIND_COUNT, np.int64))

    def count(self, requests: Columns) -> None:
        """Take the requests of a run."""
        if requests.operations is not None:
            self.operation_counts += np.bincount(requests.operations, minlength=len(self.operation_counts))
        if requests.responses is not None:
            self.kind_counts += count_kinds(requests.responses)
        if requests.sizes is not None:
            self.sizes.add(requests.keys, requests.sizes)

    def add(self, other: TraceTotals) -> None:
        """Take the totals of another file."""
        self.operation_counts += other.operation_counts
        self.kind_counts += other.kind_counts
        self.sizes.add(other.sizes.hashes, other.sizes.sizes)

    @property
    def operations(self) -> NDArray[np.uint8]:
        """The distinct operations."""
        return np.flatnonzero(self.operation_counts).astype(np.uint8)

    @property
    def reads(self) -> int:
        """The number of operations that count in a cache's log."""
        return int(self.operation_counts[self.operations[self.operations & COUNTS > 0]].sum())


@dataclass
class _FileSample:
    """What a worker returns. The `opening` has all of the first requests, if they have operations."""

    file: TraceFile | None = None  # None if it is empty
    samples: RunSamples = field(default_factory=RunSamples)
    opening: SortedRun | None = None
    totals: TraceTotals = field(default_factory=TraceTotals)
    warnings: list[str] = field(default_factory=list)


class _Openings:
    """The first requests of the files that can hold the first of the trace, whether by time or in the given order."""

    def __init__(self, paths: Sequence[Path]) -> None:
        self.runs: dict[Path, SortedRun] = {}
        self._positions = {path: position for position, path in enumerate(paths)}
        self._kept_files = 0

    def add(self, path: Path, opening: SortedRun) -> None:
        """Take the opening of a file. Later ones are dropped whenever their number has doubled."""
        self.runs[path] = opening
        if len(self.runs) <= 2 * self._kept_files:
            return
        needed = set(self._first(self._positions.__getitem__))
        if all("times" in run.columns for run in self.runs.values()):
            ends = {other: run.columns["times"][-1] for other, run in self.runs.items()}
            horizon = ends[self._first(ends.__getitem__)[-1]]
            needed |= {other for other, run in self.runs.items() if run.start <= horizon}
        self.runs = {other: self.runs[other] for other in needed}
        self._kept_files = len(needed)

    def _first(self, order: Callable[[Path], Any]) -> list[Path]:
        """Return the first files in some order that have enough requests together, or else all files."""
        paths = sorted(self.runs, key=order)
        totals = np.cumsum([len(self.runs[path].columns["keys"]) for path in paths])
        return paths[: np.searchsorted(totals, EXAMINED_REQUESTS) + 1]


class SampledFiles:
    """Yields the sampled requests of all files in arrival order, with hashes in place of their keys."""

    def __init__(self, files: FileSet, reader: FileReader, order: str, design: SampleDesign) -> None:
        self.file_set = files
        self.design = design
        self.merged = MergedFiles(files, reader, order)
        self.totals = TraceTotals()
        self.warnings: dict[Path, list[str]] = {}
        self._openings = _Openings(files.paths)
        self._merged_openings = MergedFiles(files, reader, order)  # a read and its fill can be in different files
        self._files: dict[Path, TraceFile | None] = {}

    def add(self, path: Path, sample: _FileSample) -> None:
        """Take the sample of a file."""
        self.merged.add(path, sample.file, sample.samples.runs())
        self._files[path] = sample.file
        if sample.opening is not None:
            self._openings.add(path, sample.opening)
        self.totals.add(sample.totals)
        self.warnings[path] = sample.warnings

    def __iter__(self) -> Iterator[tuple[Columns, list[Ints]]]:
        """Yield each block with the effects that the whole log gives it, and the rows of each sample."""
        sample_count = self.design.sampling.sample_count
        is_http = self.is_http
        for block in self.merged:
            block = block.with_effects(is_http=is_http, is_cache_log=self._is_cache_log)
            indices = np.minimum(self.design.indices(block.keys), sample_count)  # the last is for no sample
            if is_http:
                indices[block.operations == 0] = sample_count
            responses = block.responses | HAS_STATUS if is_http else None  # so that each sample is an HTTP log too
            yield block._replace(responses=responses), rows_by_sample(indices, sample_count + 1)[:-1]

    @property
    def requests(self) -> int:
        """The number of all requests, whether or not they were sampled."""
        return sum(file.requests for file in self.merged.files)

    @property
    def origin(self) -> Origin:
        """How the first file was read, once the requests are being yielded."""
        return self.merged.origin._replace(is_http=self.is_http)

    @property
    def is_http(self) -> bool:
        """Whether the whole trace is an HTTP log, which a sample may not show."""
        return is_http_log(self.totals.kind_counts)

    def uncacheable(self) -> Uncacheable:
        """Return the requests of the whole trace that cannot hit."""
        return Uncacheable.of_log(self.totals.kind_counts) if self.is_http else Uncacheable()

    @cached_property
    def _is_cache_log(self) -> bool:
        """What `fills.is_cache_log` returns for the whole trace."""
        operations = self.totals.operations
        if not len(operations) or self.is_http:
            return False
        if has_cache_commands(operations):
            return True
        for path, file in self._files.items():
            self._merged_openings.add(path, file, [self._openings.runs[path]] if path in self._openings.runs else [])
        blocks: list[Columns] = []
        with collected_warnings():  # the merge of the samples has the same ones
            for block in self._merged_openings:
                if sum(len(earlier.keys) for earlier in blocks) < EXAMINED_REQUESTS:
                    blocks.append(block)
        opening = Columns.joined(blocks)
        return has_fills(opening.keys.view(np.int64), opening.operations)

    def counts_reads(self) -> bool:
        """Return whether it is a cache's log with both reads and other effects, as `Trace._reads` asks."""
        has_only_reads = (self.totals.operations % FOREIGN | STORES == GET).all()
        return self._is_cache_log and bool(self.totals.reads) and not has_only_reads

    def note(self) -> str:
        """Return what an answer says about the files, once they have been merged."""
        return self.merged.describe() if len(self.file_set.paths) > 1 else self.file_set.lone_note


def read_samples[T](
    files: FileSet,
    format: str,
    design: SampleDesign,
    executor: Any,
    consume: Callable[[SampledFiles], T | None],
    /,
    *,
    order: str = "auto",
    **options: Any,
) -> T | None:
    """Sample each file, and return the result of `consume`. The options are those of `read_blocks`.

    If `consume` returns None, the caller reads the files in another way, so their warnings are left out.
    """
    one_of(order, "order", ORDERS)

    def read(options: dict[str, Any]) -> T | None:
        reader = FileReader(format, options)
        sampled = SampledFiles(files, reader, order, design)
        with (
            Stage("Sampling", len(files.paths), "files") as stage,
            closing(_file_samples(reader, design, files.paths, executor)) as samples,
        ):
            for path, sample in samples:
                sampled.add(path, sample)
                stage.advance()
        if (result := consume(sampled)) is not None:
            for text in dict.fromkeys(text for path in files.paths for text in sampled.warnings[path]):
                warn(text)
        return result

    # As texts, the keys of all tables have one type, even if some file has only integers.
    return until_settled(read, {"keys_as": "str"} | options, files, order)


def _file_samples(
    reader: FileReader, design: SampleDesign, paths: Sequence[Path], executor: Any
) -> Generator[tuple[Path, _FileSample]]:
    """Yield the sample of each file, in the order in which they finish."""
    if executor is None:
        yield from ((path, _sample_of_file(reader, design, path, is_local=True)) for path in paths)
        return
    has_threads = isinstance(executor, concurrent.futures.ThreadPoolExecutor)
    stop_signal = Event() if has_threads else None  # Ctrl-C reaches no other thread
    futures: dict[concurrent.futures.Future[_FileSample], Path] = {}
    try:
        for path in paths:
            futures[executor.submit(_sample_of_file, reader, design, path.absolute(), stop_signal)] = path
        for future in concurrent.futures.as_completed(futures):
            path = futures.pop(future)
            if isinstance(future.exception(), FileNotFoundError) and path.exists():
                raise InputError(f"a worker cannot find {path.absolute()}; keep the files where all workers see them")
            yield path, future.result()
    finally:
        for future in futures:
            future.cancel()
        if stop_signal is not None:
            stop_signal.set()


def _sample_of_file(
    reader: FileReader, design: SampleDesign, path: Path, stop_signal: Event | None = None, *, is_local: bool = False
) -> _FileSample:
    sample = _FileSample()
    try:
        with collected_warnings() as sample.warnings, Stage("Reading", unit="requests", shown=is_local) as stage:
            for sample.file, run in reader.read(path, design.hashes, lambda _: None, for_sampling=True):
                if stop_signal is not None and stop_signal.is_set():
                    raise concurrent.futures.CancelledError
                if design.needs_sizes and "sizes" not in run.columns:
                    raise no_sizes(sample.file.head.form["format"])
                _add_run(sample, run, design)
                stage.advance(run.requests)
    except Counted as error:  # which has no pickle
        raise InputError(str(error)) from None
    return sample


def _add_run(sample: _FileSample, run: SortedRun, design: SampleDesign) -> None:
    requests = Columns(**run.columns)
    totals = sample.totals
    totals.count(requests)
    if design.stops_at_cache_log and SET in totals.operations and totals.reads and not is_http_log(totals.kind_counts):
        raise CacheLog
    if requests.operations is not None and (sample.opening is None or run.start < sample.opening.start):
        opening = run.take(np.arange(min(run.requests, EXAMINED_REQUESTS)))
        names = {"keys", "sizes", "operations", "times", "moments"} & set(opening.columns)
        sample.opening = opening._replace(columns={name: opening.columns[name] for name in names})
    rows = design.sampled_rows(requests.keys)
    if design.with_spans:
        rows, spans = _spans(requests, rows, design.sampling)
        sample.samples.add(run, rows, spans=spans)
    else:
        sample.samples.add(run, rows)


def _spans(requests: Columns, sampled_rows: Ints, sampling: Sampling) -> tuple[Ints, NDArray]:
    """Return the rows to keep, and the `SPAN` of each. Evenly spaced rows count requests where no key is sampled."""
    step = round(SAMPLED_ROWS_PER_MARKER / (sampling.sample_count * sampling.rate))
    rows = np.union1d(sampled_rows, np.arange(len(requests.keys) - 1, -1, -step))
    spans = np.zeros(len(rows), SPAN)
    spans["requests"] = np.diff(rows, prepend=-1)
    spans["is_sampled"][np.searchsorted(rows, sampled_rows)] = True
    if requests.operations is not None:
        spans["reads"] = np.add.reduceat(requests.operations & COUNTS > 0, np.append(0, rows[:-1] + 1), dtype=np.int64)
    return rows, spans
