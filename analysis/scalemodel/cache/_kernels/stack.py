"""LRU stack distances: the number or size of the distinct objects since an object's last use, including itself.

Every request takes the next slot on a time axis, where the last use of each object is marked. A distance is the number
or size of the marks from the last use onwards. The axis has four slots per object. When it is full, the marks are
compacted, so memory does not grow with the trace.
"""

import numpy as np

from scalemodel._base.jit import helper, kernel
from scalemodel._kernels.hashing import bit_count
from scalemodel._kernels.interruptible import interruptible, must_stop

from .parts import U64


@interruptible
def object_distances(ids, objects, control):
    """Count the requests by distance, as ``int64[objects + 1]``, with first requests at 0.

    Marks are bits, and a Fenwick tree holds the number of marks in each 64-bit word.
    """
    words_count = 1
    while words_count * 64 < 4 * objects + 64:
        words_count *= 2
    slots = words_count * 64
    words = np.zeros(words_count, np.uint64)
    tree = np.zeros(words_count + 1, np.int32)
    owner = np.empty(slots, np.int32)
    slot_of = np.full(objects, -1, np.int32)
    counts = np.zeros(objects + 1, np.int64)
    live, now = 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        if now == slots:
            now = _gather_bits(words, tree, owner, slot_of)
        o = ids[i]
        before = slot_of[o]
        word = now >> 6
        if before < 0:
            counts[0] += 1
            live += 1
            _add(tree, word, 1)
        else:
            old = before >> 6
            bit = U64(before & 63)
            below = _up_to(tree, old) + np.int64(bit_count(words[old] & ((U64(1) << bit) - U64(1))))
            counts[live - below] += 1
            words[old] ^= U64(1) << bit
            if old != word:
                _add(tree, old, -1)
                _add(tree, word, 1)
        words[word] |= U64(1) << U64(now & 63)
        owner[now] = o
        slot_of[o] = now
        now += 1
    return counts


@helper
def _add(tree, word, change):
    at = word + 1
    while at < len(tree):
        tree[at] += change
        at += at & -at


@helper
def _up_to(tree, word):
    """Return the prefix sum before a word."""
    total = 0
    while word > 0:
        total += tree[word]
        word &= word - 1
    return total


@helper
def _sum_up(tree):
    """Build a Fenwick tree from individual values."""
    for at in range(1, len(tree)):
        above = at + (at & -at)
        if above < len(tree):
            tree[above] += tree[at]


@helper
def _gather(owner, slot_of):
    """Move the marks to the beginning of the axis; return how many there are."""
    kept = 0
    for slot in range(len(owner)):
        o = owner[slot]
        if slot_of[o] == slot:
            owner[kept] = o
            slot_of[o] = kept
            kept += 1
    return kept


@helper
def _gather_bits(words, tree, owner, slot_of):
    """Compact the marks and recount their bits."""
    kept = _gather(owner, slot_of)
    words[:] = U64(0)
    tree[:] = 0
    for slot in range(kept):
        words[slot >> 6] |= U64(1) << U64(slot & 63)
        tree[1 + (slot >> 6)] += 1
    _sum_up(tree)
    return kept


@interruptible
def byte_distances(ids, sizes, objects, control):
    """Distance of each request in bytes, ``int64[n]``; 0 for first requests. A Fenwick tree holds sizes by slot."""
    slots = 4 * objects + 64
    tree = np.zeros(slots + 1, np.int64)
    owner = np.empty(slots, np.int32)
    slot_of = np.full(objects, -1, np.int32)
    weight = np.zeros(objects, np.int64)
    out = np.zeros(len(ids), np.int64)
    total, now = 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        if now == slots:
            now = _gather_sizes(tree, owner, slot_of, weight)
        o = ids[i]
        before = slot_of[o]
        if before >= 0:
            out[i] = total - _up_to(tree, before)
            _add(tree, before, -weight[o])
            total -= weight[o]
        weight[o] = sizes[i]
        total += weight[o]
        _add(tree, now, weight[o])
        owner[now] = o
        slot_of[o] = now
        now += 1
    return out


@helper
def _gather_sizes(tree, owner, slot_of, weight):
    """Compact the marks and recompute the sums of their sizes."""
    kept = _gather(owner, slot_of)
    tree[:] = 0
    for slot in range(kept):
        tree[slot + 1] = weight[owner[slot]]
    _sum_up(tree)
    return kept


@kernel
def of_class(ids, classes, wanted, numbers):
    """Select the requests for one class of objects. Return their positions and renumbered objects.

    ``numbers`` int32[objects] is scratch space.
    """
    numbers[:] = -1
    found = 0
    for i in range(len(ids)):
        found += classes[ids[i]] == wanted
    positions = np.empty(found, np.int64)
    fresh = np.empty(found, np.int32)
    found, count = 0, 0
    for i in range(len(ids)):
        o = ids[i]
        if classes[o] == wanted:
            if numbers[o] < 0:
                numbers[o] = count
                count += 1
            positions[found] = i
            fresh[found] = numbers[o]
            found += 1
    return positions, fresh, count


@kernel
def reuse_times(ids, objects):
    """Count the requests by reuse time, measured in requests, as ``int64[n + 1]`` with first requests at 0."""
    counts = np.zeros(len(ids) + 1, np.int64)
    seen = np.full(objects, -1, np.int32)
    for i in range(len(ids)):
        o = ids[i]
        counts[i - seen[o] if seen[o] >= 0 else 0] += 1
        seen[o] = i
    return counts
