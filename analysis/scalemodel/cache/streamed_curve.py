"""The miss ratio curve of a trace in one pass, using memory per object instead of per request."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Ints
from .._base.check import warn
from ..errors import InputError
from ..workload.columns import ROW_FIELDS, Columns
from ..workload.fills import is_cache_log
from ..workload.numbering import Numbering
from ..workload.operations import COUNTS
from ..workload.streaming import numbered, read_blocks
from ..workload.time_order import (
    OrderingTimes,
    TooLargeToSort,
    arrival_order,
    check_partial_order,
    is_in_order,
    warn_of_unread_times,
)
from ..workload.trace import checked_ttls
from ._kernels import stack
from .curve import MissRatioCurve, with_limits
from .replay_limits import check_ttls, first_reads
from .served import ServedStack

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
    The first batch decides whether the trace is the log of a cache, in which only reads count.

    Parameters
    ----------
    path, format, **options
        As for `Trace.read`.
    progress : bool
        Show progress during long computations.
    part : int
        Number of requests per batch. Batches grow if there are many objects.
    """

    def read_with(*roles: str) -> MissRatioCurve:
        return read_blocks(path, format, build_curve, keys_only=True, with_roles=roles, **options)

    def build_curve(blocks: Iterable[Columns]) -> MissRatioCurve:
        return _curve_of(_sorted_batches(numbered(blocks, Numbering(), progress), part), part)

    ttl_role = () if options.get("count") == "requests" else ("ttl",)
    try:
        return read_with("write", "time", *ttl_role)
    except InputError as error:
        if isinstance(error, TooLargeToSort) or not Path(path).is_file():  # a pipe cannot be read again
            raise
        reason = error
    try:
        curve = read_with("write", "time")
    except TooLargeToSort:
        raise
    except InputError as error:
        curve = read_with("write")
        warn_of_unread_times(error)
        return curve
    if curve.count == "reads":
        warn(f"no key expires, because the TTLs cannot be read: {reason}")
    return curve


def _curve_of(batches: Iterable[Columns], part: int) -> MissRatioCurve:
    distance_counts = np.zeros(1, np.int64)
    read_counts = np.zeros(1, np.int64)
    lru_order = np.empty(0, np.int32)
    previous_times = np.empty(0)
    served = None
    rows = 0
    objects = 0
    ignored: frozenset[str] = frozenset()
    is_known = np.zeros(0, np.bool_)
    first_read_count = 0
    has_checked_ttls = False
    for batch in batches:
        if batch.times is not None:
            sampled_times = batch.times[:: max(part // SAMPLED_TIMES_PER_BATCH, 1)].copy()
            check_partial_order(np.append(previous_times, sampled_times), part)
            previous_times = sampled_times
        if not rows and batch.operations is not None and is_cache_log(batch.keys, batch.operations):
            served = ServedStack()
        rows += len(batch.keys)
        objects = max(objects, int(batch.keys.max()) + 1)
        if served and batch.operations is not None:
            has_checked_ttls = has_checked_ttls or check_ttls(batch)
            ignored |= batch.ignored
            distances = served.distances(batch)
            is_known = np.pad(is_known, (0, objects - len(is_known)))
            first_read_count += len(first_reads(batch, distances, is_known))
            new_counts = np.bincount(distances[batch.operations & COUNTS > 0], minlength=objects + 1)
            new_counts[: len(read_counts)] += read_counts
            read_counts = new_counts
        if not read_counts.any():  # in a log without reads, every request counts
            distance_counts, lru_order = _add_batch(batch.keys, distance_counts, lru_order)
    counts = read_counts if read_counts.any() else distance_counts
    requests = int(counts.sum())
    misses = requests - np.cumsum(counts[1:])
    curve = MissRatioCurve(
        sizes=np.arange(1, len(counts)),
        miss_ratios=misses / requests,
        policy="lru",
        method="exact",
        by="objects",
        requests=requests,
        compulsory=int(counts[0]) / requests,
        misses=misses,
        steps=True,
        count="reads" if requests < rows else "requests",
    )
    return with_limits(curve, ignored, first_read_count)


def _sorted_batches(blocks: Iterable[Columns], min_requests: int) -> Iterator[Columns]:
    """Join numbered blocks, and yield each batch in arrival order."""
    ordering_times = OrderingTimes()
    held_blocks: list[Columns] = []
    start = 0

    def take_batch() -> Columns:
        columns = {name: _joined([getattr(block, name) for block in held_blocks]) for name in ROW_FIELDS}
        batch = Columns(**columns, ignored=frozenset(name for block in held_blocks for name in block.ignored))
        held_blocks.clear()
        return batch if batch.times is None or is_in_order(batch.times) else batch.take(arrival_order(batch.times))

    for block in blocks:
        if not len(block.keys):
            continue
        times = None if block.times is None else ordering_times.of(block.times)
        ttls = None if block.ttls is None or block.operations is None else checked_ttls(block.ttls, start)
        held_blocks.append(block._replace(times=times, ttls=ttls, writes=None))
        start += len(block.keys)
        if sum(len(part.keys) for part in held_blocks) >= min_requests:
            batch = take_batch()
            min_requests = max(min_requests, 2 * int(batch.keys.max()))
            yield batch
    if held_blocks:
        yield take_batch()


def _joined(parts: list[Any]) -> Any:
    return None if any(part is None for part in parts) else np.concatenate(parts)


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
