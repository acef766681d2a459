"""The miss ratio curve of a trace in one pass, using memory per object instead of per request."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Floats, Ints
from ..errors import InputError
from ..workload.fills import FillFilter, warn_of_fills
from ..workload.numbering import Numbering
from ..workload.streaming import numbered, read_blocks
from ..workload.text_formats import Columns
from ..workload.time_order import (
    OrderingTimes,
    TooLargeToSort,
    arrival_order,
    check_partial_order,
    is_in_order,
    warn_of_unread_times,
)
from ._kernels import stack
from .curve import MissRatioCurve

BATCH_REQUESTS = 2**23
"""Number of requests processed per batch."""

SAMPLED_TIMES_PER_BATCH = 4096


def read_lru_curve(
    path: str | Path, format: str = "auto", *, progress: bool = True, part: int = BATCH_REQUESTS, **options: Any
) -> MissRatioCurve:
    """Compute the exact LRU miss ratio curve, sized in objects, of a trace that may not fit in memory.

    A request's stack distance depends on the past only through the order in which objects were last used. Each batch of
    the trace is therefore prefixed with one request per known object, in that order.

    Each batch is sorted by its times. A longer log is refused if more than a few lines belong to another batch.

    Parameters
    ----------
    path, format, **options
        As for `Trace.read`.
    progress : bool
        Show progress during long computations.
    part : int
        Number of requests per batch. Batches grow if there are many objects.
    """
    fills = FillFilter(drops_writes=False)
    curve = filtered_lru_curve(path, format, fills, progress=progress, part=part, **options)
    warn_of_fills(fills.share)
    return curve


def filtered_lru_curve(
    path: str | Path,
    format: str,
    fills: FillFilter,
    *,
    progress: bool = True,
    part: int = BATCH_REQUESTS,
    **options: Any,
) -> MissRatioCurve:
    """Return the curve of `read_lru_curve` for the requests that pass a filter."""

    def build_curve(blocks: Iterable[Columns]) -> MissRatioCurve:
        distance_counts = np.zeros(1, np.int64)
        lru_order = np.empty(0, np.int32)
        requests = 0
        previous_times = np.empty(0)
        for ids, times in _sorted_batches(numbered(fills(blocks), Numbering(), progress), part):
            if times is not None:
                sampled_times = times[:: max(part // SAMPLED_TIMES_PER_BATCH, 1)].copy()
                check_partial_order(np.append(previous_times, sampled_times), part)
                previous_times = sampled_times
            requests += len(ids)
            distance_counts, lru_order = _add_batch(ids, distance_counts, lru_order)
        sizes = np.arange(1, len(distance_counts))
        misses = requests - np.cumsum(distance_counts[1:])
        return MissRatioCurve(
            sizes=sizes,
            miss_ratios=misses / requests,
            policy="lru",
            method="exact",
            by="objects",
            requests=requests,
            compulsory=len(lru_order) / requests,
            misses=misses,
            steps=True,
        )

    try:
        return read_blocks(path, format, build_curve, keys_only=True, with_times=True, **options)
    except InputError as error:
        if isinstance(error, TooLargeToSort) or not Path(path).is_file():  # a pipe cannot be read again
            raise
        curve = read_blocks(path, format, build_curve, keys_only=True, **options)
        warn_of_unread_times(error)
        return curve


def _sorted_batches(blocks: Iterable[Columns], min_requests: int) -> Iterator[tuple[NDArray[np.int32], Floats | None]]:
    """Join numbered blocks, and yield the keys and times of each batch in arrival order."""
    ordering_times = OrderingTimes()
    id_blocks: list[NDArray[np.int32]] = []
    time_blocks: list[Floats] = []

    def take_batch() -> tuple[NDArray[np.int32], Floats | None]:
        ids = np.concatenate(id_blocks)
        times = np.concatenate(time_blocks) if time_blocks else None
        id_blocks.clear()
        time_blocks.clear()
        if times is None or is_in_order(times):
            return ids, times
        order = arrival_order(times)
        return ids[order], times[order]

    for block in blocks:
        if not len(block.keys):
            continue
        id_blocks.append(block.keys)
        if block.times is not None:
            time_blocks.append(ordering_times.of(block.times))
        if sum(map(len, id_blocks)) >= min_requests:
            batch = take_batch()
            min_requests = max(min_requests, 2 * int(batch[0].max()))
            yield batch
    if id_blocks:
        yield take_batch()


def _add_batch(
    ids: NDArray[np.int32], distance_counts: Ints, lru_order: NDArray[np.int32]
) -> tuple[Ints, NDArray[np.int32]]:
    """Add a batch to the counts by stack distance. Also return the objects in order of last use."""
    prefixed_ids = np.concatenate([lru_order, ids])
    objects = int(prefixed_ids.max()) + 1
    new_counts = stack.object_distances(prefixed_ids, objects)
    new_counts[0] -= len(lru_order)
    new_counts[: len(distance_counts)] += distance_counts
    last_use = np.full(objects, -1)
    last_use[prefixed_ids] = np.arange(len(prefixed_ids))  # for a repeated index, the last assignment wins
    return new_counts, np.argsort(last_use).astype(np.int32)
