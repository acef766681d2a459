"""The LRU curve of files in objects, from the stack distances of their samples. No sample is held whole."""

from functools import partial
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Ints
from ..workload.columns import Columns
from ..workload.file_set import FileSet
from ..workload.fills import is_cache_log
from ..workload.numbering import Numbering
from ..workload.origin import Origin
from ..workload.responses import KIND_COUNT, MUST_MISS, REMOVES, count_kinds, is_http_log
from .curve import GRID_POINTS, MissRatioCurve, with_limits
from .file_sampler import SampleDesign, SampledFiles, are_plain_reads, read_samples
from .sampled_curves import MIN_SAMPLE_OBJECTS, Sampling, mean_with_band, resolvable_sizes, rows_by_sample
from .streamed_stack import StreamedStack
from .uncacheable import with_uncacheable


class _CacheLog(Exception):
    """Only the reads of this log count, so it gets the exact curve."""


def sampled_lru_curve(
    files: FileSet, format: str, sampling: Sampling, executor: Any, **options: Any
) -> MissRatioCurve | None:
    """Return the curve with its band, or None for a log with deletes or TTLs and for samples with too few objects."""
    design = SampleDesign(sampling, check=_refuse_cache_log)
    try:
        return read_samples(files, format, design, executor, partial(_curve_of, design), keys_only=True, **options)
    except _CacheLog:
        return None


def _refuse_cache_log(requests: Columns) -> None:
    """Spare the rest of the files, if a part of one is plainly from a cache."""
    if requests.operations is None or are_plain_reads(requests.operations):
        return
    if requests.responses is not None and is_http_log(count_kinds(requests.responses)):
        return
    if is_cache_log(requests.keys.view(np.int64), requests.operations):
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


def _curve_of(design: SampleDesign, files: SampledFiles) -> MissRatioCurve | None:
    is_from_cache = files.is_cache_log()
    if is_from_cache and not are_plain_reads(files.totals.operations):
        return None
    sampling = design.sampling
    samples = [_Sample() for _ in range(sampling.sample_count)]
    ignored: frozenset[str] = frozenset()
    uncacheable = files.uncacheable()
    is_http = files.is_http
    if is_http and files.totals.kind_counts[np.arange(KIND_COUNT) & REMOVES > 0].any():
        return None
    for block in files:
        if (is_http or is_from_cache) and (block.has_ttls or block.ttl_fault):
            return None
        ignored = block.ignored if is_from_cache else ignored
        keys = block.keys[block.responses & MUST_MISS == 0] if uncacheable.requests else block.keys
        for sample, rows in zip(samples, rows_by_sample(design.indices(keys), len(samples)), strict=True):
            sample.add(keys[rows])
    all_counts = [sample.distance_counts() for sample in samples]
    sampled_objects = np.array([counts[0] for counts in all_counts])
    if sampled_objects.mean() < MIN_SAMPLE_OBJECTS or not sampled_objects.all():
        return None
    requests = files.requests - uncacheable.requests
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
    return with_files_note(with_uncacheable(with_limits(curve, ignored), uncacheable), files.note(), files.origin)


def with_files_note(curve: MissRatioCurve, note: str, origin: Origin) -> MissRatioCurve:
    """Make the title of a new curve say how its files were joined."""
    vars(curve)["_limits"] = curve._limits._replace(files_note=note, origin=origin)
    return curve
