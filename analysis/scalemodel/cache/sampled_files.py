"""The LRU curve of files, from samples of their keys. Each file is filtered by itself, and so on any worker.

The method ``shards`` hashes the numbers of objects, which a worker cannot know. Here the keys are hashed.
"""

import concurrent.futures  # loads its pools when they are first used
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Floats, Ints
from .._base.check import one_of, warn
from .._base.progress import Stage
from .._base.worker_warnings import collected_warnings
from ..errors import InputError
from ..workload.counted import Counted
from ..workload.file_order import ORDERS
from ..workload.file_runs import FileReader, SortedRun, TraceFile
from ..workload.file_set import FileSet, hashes_of
from ..workload.fills import is_cache_log
from ..workload.merged_files import MergedFiles
from ..workload.numbering import Numbering
from ..workload.operations import FOREIGN, GET, STORES
from ..workload.origin import Origin
from ..workload.streaming import until_settled
from .curve import GRID_POINTS, MissRatioCurve, with_limits
from .sampled_curves import MIN_SAMPLE_OBJECTS, Sampling, mean_with_band, resolvable_sizes
from .streamed_stack import StreamedStack


class _FileSample(NamedTuple):
    """What a worker returns. The keys of the runs are hashes. An empty file is None."""

    file: TraceFile | None
    runs: list[SortedRun]
    warnings: list[str]


class _CacheLog(Exception):
    """Only the reads of this log count. They have no estimate from samples."""


def sampled_lru_curve(
    files: FileSet, format: str, sampling: Sampling, executor: Any, *, order: str = "auto", **options: Any
) -> MissRatioCurve | None:
    """Return the curve with its band, or None for the log of a cache and for samples with too few objects."""
    one_of(order, "order", ORDERS)

    def read(options: dict[str, Any]) -> MissRatioCurve | None:
        reader = FileReader(format, options)
        merged = MergedFiles(files, reader, order)
        warnings: dict[str, None] = {}
        with (
            Stage("Sampling", len(files.paths), "files") as stage,
            closing(_results(partial(_sample_of_file, reader, sampling), files.paths, executor)) as samples,
        ):
            for path, sample in samples:
                merged.add(path, sample.file, sample.runs)
                warnings |= dict.fromkeys(sample.warnings)
                stage.advance()
        if (curve := _curve_of_samples(merged, sampling, files)) is not None:
            for text in warnings:
                warn(text)
        return curve

    try:  # as texts, the keys of all tables have one type, even if some file has only integers
        return until_settled(read, dict(keys_only=True, keys_as="str", **options))
    except _CacheLog:
        return None


def _results(
    sample: Callable[[Path], _FileSample], paths: Sequence[Path], executor: Any
) -> Generator[tuple[Path, _FileSample], None, None]:
    """Yield the sample of each file, in the order in which they finish."""
    if executor is None:
        yield from ((path, sample(path)) for path in paths)
        return
    futures: dict[concurrent.futures.Future[_FileSample], Path] = {}
    try:
        for path in paths:
            futures[executor.submit(sample, path.absolute())] = path
        for future in concurrent.futures.as_completed(futures):
            path = futures.pop(future)
            if isinstance(future.exception(), FileNotFoundError) and path.exists():
                raise InputError(f"a worker cannot find {path.absolute()}; keep the files where all workers see them")
            yield path, future.result()
    finally:
        for future in futures:
            future.cancel()


def _sample_of_file(reader: FileReader, sampling: Sampling, path: Path) -> _FileSample:
    file = None
    runs = []
    try:
        with collected_warnings() as warnings:
            for file, run in reader.read(path, hashes_of, lambda _: None):  # noqa: B007 - the last one is complete
                _refuse_cache_log(run.columns["keys"], run.columns.get("operations"))
                rows = np.flatnonzero(_sample_indices(run.columns["keys"], sampling) < sampling.sample_count)
                columns = {name: values[rows] for name, values in run.columns.items() if name != "writes"}
                runs.append(run._replace(columns=columns))
    except Counted as error:  # which has no pickle
        raise InputError(str(error)) from None
    return _FileSample(file, runs, warnings)


def _sample_indices(hashes: NDArray[np.uint64], sampling: Sampling) -> Floats:
    return np.floor(hashes / (2.0**64 * sampling.rate))


def _refuse_cache_log(hashes: NDArray[np.uint64], operations: NDArray[np.uint8] | None) -> None:
    if operations is None or (operations % FOREIGN | STORES == GET).all():
        return
    if is_cache_log(hashes.view(np.int64), operations):
        raise _CacheLog


class _Sample:
    """The stack distances of one sample."""

    def __init__(self) -> None:
        self._numbering = Numbering()
        self._stack = StreamedStack()
        self._held_ids: list[NDArray[np.int32]] = []

    def add(self, hashes: NDArray[np.uint64]) -> None:
        if len(hashes):
            self._held_ids.append(self._numbering.number(hashes))
        if sum(map(len, self._held_ids)) >= 4 * self._numbering.count:  # each batch also replays all objects
            self.distance_counts()

    def distance_counts(self) -> Ints:
        if self._held_ids:
            self._stack.add(np.concatenate(self._held_ids))
            self._held_ids.clear()
        return self._stack.distance_counts


def _curve_of_samples(merged: MergedFiles, sampling: Sampling, files: FileSet) -> MissRatioCurve | None:
    samples = [_Sample() for _ in range(sampling.sample_count)]
    ignored: frozenset[str] = frozenset()
    for number, block in enumerate(merged):
        if not number:  # a read and its fill can be in different files
            _refuse_cache_log(block.keys, block.operations)
        if block.operations is not None and not (block.operations & FOREIGN).any():
            ignored = block.ignored
        indices = _sample_indices(block.keys, sampling)
        for index, sample in enumerate(samples):
            sample.add(block.keys[indices == index])
    all_counts = [sample.distance_counts() for sample in samples]
    sampled_objects = np.array([counts[0] for counts in all_counts])
    if sampled_objects.mean() < MIN_SAMPLE_OBJECTS or not sampled_objects.all():
        return None
    requests = sum(file.requests for file in merged.files)
    objects = min(sampled_objects.mean() / sampling.rate, requests)
    grid = np.unique(np.rint(np.geomspace(1, objects, GRID_POINTS)).astype(np.int64))
    sizes = resolvable_sizes(grid, 1.0, sampling.rate)
    scaled_sizes = np.rint(sizes * sampling.rate).astype(np.int64)
    misses = [counts.sum() - np.cumsum(counts[1:])[np.minimum(scaled_sizes, counts[0]) - 1] for counts in all_counts]
    # The requests that a sample lacks, or has in excess, are those of hot keys, and so count as hits (SHARDS_adj).
    ratios, low, high = mean_with_band(np.array(misses) / (sampling.rate * requests))
    curve = MissRatioCurve(
        sizes=sizes,
        miss_ratios=ratios,
        policy="lru",
        method="shards",
        by="objects",
        requests=requests,
        compulsory=float(objects / requests),
        low=low,
        high=high,
    )
    note = merged.describe() if len(files.paths) > 1 else files.lone_note
    return with_files_note(with_limits(curve, ignored, 0), note, merged.origin)


def with_files_note(curve: MissRatioCurve, note: str, origin: Origin) -> MissRatioCurve:
    """Make the title of a new curve say how its files were joined."""
    vars(curve)["_limits"] = curve._limits._replace(files_note=note, origin=origin)
    return curve
