"""The hit ratio of a plan's cache, from a replay of the plan's trace, and warnings on the length of that trace."""

import math
from dataclasses import replace
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from .. import streams
from .._base.array_cache import array_cache
from .._base.arrays import Bools, Floats
from .._base.same_time import just_under
from .._base.server_memory import KEY_OVERHEAD, server_bytes
from ..display import format_count
from ..workload import ObjectSize, Trace, traced
from ..workload.responses import Uncacheable
from ..workload.traced import Recording, Traced
from ._kernels import copies, stack
from .che_model import CheResult, che
from .expiring import expiring_lru
from .policies import find_policy
from .replay import MAX_CACHE_SIZE, simulate, smallest_object
from .write_strategies import strategy_of

MAX_FILLING_MISSES = 0.02
"""Largest acceptable fraction of requests that miss only because the cache starts empty.

Above it, a trace is too short.
"""


def replayed_hits(
    popularity: Traced,
    size: float,
    policy: str = "lru",
    *,
    read_fraction: float = 1.0,
    rate: float = 1.0,
    ttl: float = math.inf,
    writes: str = "write-through",
    object_size: ObjectSize | None = None,
    overhead: float = KEY_OVERHEAD,
) -> CheResult:
    """Replay a trace through a cache that starts empty, and return the hits of its reads in the form of Che's model.

    The arguments are those of `expiring_lru`: `size` is a server's memory if `object_size` is given, and requests
    arrive evenly at `rate`. Only the characteristic time still comes from the formula.
    """
    recording = popularity.recording
    trace = popularity.recording.trace
    # Replay by bytes only if the plan uses the object size of the trace.
    by_bytes = object_size is not None and object_size.mean() == recording.object_bytes
    objects = size if object_size is None else size / server_bytes(object_size.mean(), overhead=overhead)
    if by_bytes:
        trace = as_stored(trace, overhead)
    capacity = min(max(round((size if by_bytes else objects) / popularity.growth), 1), MAX_CACHE_SIZE)

    model_size = min(objects, popularity.n)  # the model would reject a much larger size as being in bytes
    model: CheResult
    if policy == "lru":
        stores_on_write, drops_on_write, _ = strategy_of(writes)
        # One pass gives the hits of every size, unless copies expire, differ in size or go stale.
        if math.isinf(ttl) and not by_bytes and (stores_on_write or drops_on_write):
            lru_hits = _lru_hits(recording, read_fraction, drops_on_write)
            reads = lru_hits.reads
            hits = lru_hits.at(capacity)
            stale_share = 0.0
        else:
            is_write = _write_mask(trace, recording.read_fraction, read_fraction)
            hit, stale_share = _replay_lru(
                trace, _replayed_rows(recording), is_write, capacity, by_bytes, ttl * rate, writes
            )
            reads = _by_group(recording, ~is_write)
            hits = _by_group(recording, hit)
        expiring_model = expiring_lru(popularity, model_size, rate, read_fraction=read_fraction, ttl=ttl, writes=writes)
        model = replace(expiring_model, stale_share=stale_share)
    else:
        eviction, options = find_policy(policy)
        capacity = max(capacity, eviction.smallest(options, smallest_object(trace, "bytes" if by_bytes else "objects")))
        requests = trace._with_columns(operations=None, _responses=None)  # a plan has its own writes and warnings
        hit = np.zeros(trace.requests, bool)
        rows = _replayed_rows(recording)
        requests = requests if recording.uncacheable_reads is None else requests.take(rows)
        hit[rows] = simulate(requests, policy, capacity, "bytes" if by_bytes else "objects").hit
        is_read = ~_write_mask(trace, recording.read_fraction, read_fraction)
        reads = _by_group(recording, is_read)
        hits = _by_group(recording, hit & is_read)
        model = che(popularity, model_size)

    hit_ratio = float(hits.sum() / max(reads.sum(), 1))
    group_hit_ratios = _scaled_to_mean(hits / np.maximum(reads, 1), model.counts * model.probabilities, hit_ratio)
    return replace(
        model, policy=policy, size=size, hit_ratio=hit_ratio, byte_hit_ratio=hit_ratio, hits=group_hit_ratios
    )


def as_stored(trace: Trace, overhead: float = KEY_OVERHEAD) -> Trace:
    """Return a trace whose sizes are those in the memory of a server."""
    sizes = server_bytes(np.asarray(trace.sizes, float), overhead=overhead)
    return trace._with_columns(sizes=np.rint(sizes).astype(np.int64))


def short_trace_warning(popularity: Traced, objects: float) -> str:
    """Return a warning if the trace is too short for a cache of this many objects, or else an empty string.

    Filling the cache takes one miss per object. A cache that was full from the start could have had a hit instead.
    """
    trace = popularity.recording.trace
    fill_miss_share = min(objects, trace.objects) / trace.requests
    if fill_miss_share <= MAX_FILLING_MISSES:
        return ""
    if objects >= trace.objects:
        reason = f"its {format_count(trace.objects)} keys never fill the cache"
    else:
        reason = "the cache starts empty"
    recording = popularity.recording
    name = recording.subject if recording.complete else f"The first part of {recording.name}"
    needed_requests = min(objects, popularity.n) / MAX_FILLING_MISSES
    advice = f"Record {format_count(needed_requests)} requests or more."
    if needed_requests > traced.MAX_REQUESTS:
        advice = (
            f"It takes {format_count(needed_requests)} requests, but a plan reads only "
            f"{format_count(traced.MAX_REQUESTS)}. {traced.LONG_TRACE_ADVICE}"
        )
    return (
        f"{name} is too short for a cache of {format_count(objects)} objects: {reason}, "
        f"so the hit ratio may be up to {100 * fill_miss_share:.0f} points too low. {advice}"
    )


def _replayed_rows(recording: Recording) -> Bools | slice:
    """Return the requests that reach the cache: the writes, and the reads that can hit."""
    if (uncacheable_reads := recording.uncacheable_reads) is None:
        return slice(None)
    if uncacheable_reads.all():
        Uncacheable(recording.trace._responses).check_some_can_hit()
    return ~uncacheable_reads


def _write_mask(trace: Trace, recorded_fraction: float | None, read_fraction: float) -> Bools:
    """Return which requests are writes, converting random requests until reads make up `read_fraction`."""
    is_write = np.zeros(trace.requests, bool) if trace.writes is None else trace.writes
    recorded_fraction = 1.0 if recorded_fraction is None else recorded_fraction
    if math.isclose(read_fraction, recorded_fraction):
        return is_write
    draws = streams.stream(0, 0).random(trace.requests, np.float32)
    if read_fraction < recorded_fraction:
        return is_write | (draws >= read_fraction / recorded_fraction)
    return is_write & (draws < (1 - read_fraction) / (1 - recorded_fraction))


def _by_group(recording: Recording, mask: Bools) -> Floats:
    """Count some requests of a recording in each of its groups of keys."""
    trace = recording.trace
    counts = np.bincount(trace.ids[mask], minlength=trace.objects)
    return np.bincount(recording.groups[2], counts).astype(np.float64, copy=False)


class _LruHits(NamedTuple):
    """The reads of each group of keys, and their hits in LRU caches of all sizes. It takes two bytes per read."""

    reads: Floats
    hit_groups: NDArray[np.uint16]
    """The group of each read that can hit, in the order of the smallest cache in which it does."""
    hit_counts: NDArray[np.int32]
    """The number of hits for each size of the cache, up to that of all objects."""

    def at(self, capacity: int) -> Floats:
        """Return the hits of each group in a cache of `capacity` objects."""
        hits = np.zeros(len(self.reads), np.int64)
        stack.count_labels(self.hit_groups[: self.hit_counts[min(capacity, len(self.hit_counts) - 1)]], hits)
        return hits.astype(float)


@array_cache(maxsize=8)
def _lru_hits(recording: Recording, read_fraction: float, drops_on_write: bool) -> _LruHits:
    trace = recording.trace
    is_write = _write_mask(trace, recording.read_fraction, read_fraction)
    reads = _by_group(recording, ~is_write)
    rows = _replayed_rows(recording)
    ids = trace.ids[rows]
    distances = stack.read_distances(ids, is_write[rows], drops_on_write, trace.objects)
    group_of = recording.groups[2].astype(np.uint16)  # more groups would take over 2**31 requests
    return _LruHits(reads, *stack.sort_by_distance(distances, ids, group_of))


def _replay_lru(
    trace: Trace, rows: Bools | slice, is_write: Bools, capacity: int, by_bytes: bool, lifetime: float, strategy: str
) -> tuple[Bools, float]:
    """Return which requests are reads that hit, and the share of stale hits. `lifetime` is a TTL in requests."""
    stores_on_write, drops_on_write, _ = strategy_of(strategy)
    sizes = trace.sizes[rows] if by_bytes and trace.sizes is not None else np.ones(1, np.int64)
    times = np.arange(trace.requests, dtype=np.float64)[rows]
    event_counts = np.zeros(8, np.int64)
    replayed_hits = np.zeros(len(times), bool)
    copies.freshness(
        trace.ids[rows], sizes, is_write[rows], times, trace.objects, capacity, just_under(lifetime, times), math.inf,
        stores_on_write, drops_on_write, False, event_counts, np.zeros(2), replayed_hits,
    )  # fmt: skip
    hit = np.zeros(trace.requests, bool)
    hit[rows] = replayed_hits
    return hit, float(event_counts[2] / max(event_counts[1], 1))


def _scaled_to_mean(hits: Floats, shares: Floats, mean: float) -> Floats:
    """Scale the hit ratios of the groups so that their mean over all requests is the hit ratio of the reads."""
    current_mean = float(shares @ hits)
    if math.isclose(current_mean, mean):
        return hits
    return hits * mean / current_mean if current_mean > mean else 1 - (1 - hits) * (1 - mean) / (1 - current_mean)
