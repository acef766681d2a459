"""Cached copies over time: expiry, fetches in progress, and staleness after writes."""

import numpy as np

from scalemodel._base.jit import kernel
from scalemodel._kernels.interruptible import interruptible, must_stop

from .parts import column


@kernel
def expire(ids, times, ttls, objects, renew, out):
    """Turn hits on expired copies into misses that fetch the object again, and return their number.

    ``ttls`` is float64[n] or float64[1]. Age is measured from the fetch or, with `renew`, from the last use.
    """
    each = column(ttls)
    until = np.full(objects, -np.inf)
    expired = 0
    for i in range(len(ids)):
        o = ids[i]
        if out[i] and times[i] >= until[o]:
            out[i] = 0
            expired += 1
        if not out[i] or renew:
            until[o] = times[i] + ttls[i & each]
    return expired


@kernel
def delayed(ids, times, fetch, rounding, objects, warmup, hit, state):
    """Set ``state`` for each request: 0 for a miss, 1 for a hit, and 2 for a delayed hit on a fetch in progress.

    Return the total seconds that delayed hits wait after the `warmup`. A wait within `rounding` is none.
    """
    ready = np.full(objects, -np.inf)
    waited = 0.0
    for i in range(len(ids)):
        o = ids[i]
        wait = ready[o] - times[i]
        if wait > rounding:
            state[i] = 2
            if i >= warmup:
                waited += wait
        elif hit[i]:
            state[i] = 1
        else:
            state[i] = 0
            ready[o] = times[i] + fetch
    return waited


@interruptible
def freshness(
    ids, sizes, writes, times, objects, capacity, ttl, flush_after, stores, drops, holds, counts, sums, hit, control
):
    """Replay LRU with reads and writes. The cache `stores` a write, `drops` its copy, or `holds` the write back.

    ``counts`` int64[8] receives reads, read hits, stale hits, origin reads, origin writes, the maximum number of held
    updates, the updates held at the end, and expired copies. ``sums`` float64[2] receives the total age of the copies
    at hits, and the sum of held updates over all requests. ``hit`` bool[n] is set for reads that hit.
    """
    each = column(sizes)
    held = np.ones(objects if each else 1, np.int64)
    last = np.full(objects, -1, np.int32)
    fetched = np.zeros(objects)
    written = np.full(objects, -1, np.int64)  # position of the last write, and of the last that the copy has
    seen = np.full(objects, -1, np.int64)
    dirty_since = np.full(objects, -1, np.int32)  # position of the first update held back
    tail, flushed, occupied, dirty = 0, 0, 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        o, now = ids[i], times[i]
        sums[1] += dirty  # after the request before
        while flushed < i and times[flushed] + flush_after <= now:
            late = ids[flushed]
            if dirty_since[late] == flushed:
                dirty_since[late] = -1
                dirty -= 1
                counts[4] += 1
            flushed += 1
        present = last[o] >= 0
        if present and now - fetched[o] >= ttl and dirty_since[o] < 0:
            counts[7] += 1
            last[o] = -1
            occupied -= held[o & each]
            present = False
        if writes[i]:
            written[o] = i
            if not holds:
                counts[4] += 1
            if drops:
                if present:
                    last[o] = -1
                    occupied -= held[o & each]
                continue
            if not stores:
                continue
        else:
            counts[0] += 1
            if present:
                hit[i] = True
                counts[1] += 1
                counts[2] += written[o] > seen[o]
                sums[0] += now - fetched[o]
                last[o] = i
                continue
            counts[3] += 1
        size = held[o & each] if present else sizes[i & each]
        if size > capacity:
            counts[4] += holds and writes[i]
            continue
        while not present and occupied + size > capacity:
            victim = ids[tail]
            if last[victim] == tail:
                last[victim] = -1
                occupied -= held[victim & each]
                if dirty_since[victim] >= 0:
                    dirty_since[victim] = -1
                    dirty -= 1
                    counts[4] += 1
            tail += 1
        if not present:
            held[o & each] = size
            occupied += size
        last[o] = i
        fetched[o] = now
        seen[o] = written[o]
        if holds and writes[i] and dirty_since[o] < 0:
            dirty_since[o] = i
            dirty += 1
            counts[5] = max(counts[5], dirty)
    sums[1] += dirty
    counts[6] = dirty
