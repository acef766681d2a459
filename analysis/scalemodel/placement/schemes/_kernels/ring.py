"""The ring: sorted points on a circle of 2^64, each owned by a node.

A key belongs to the first point at or after it. The key's top bits select a bucket, and ``starts`` holds the bucket's
first point. A look-up is therefore one load and a short scan instead of a binary search. With two to four buckets per
point, the scan's branch is nearly always predicted. A sentinel point at 2^64 - 1, with the first point's owner, handles
the wrap-around.
"""

from functools import partial
from itertools import pairwise

import numpy as np
from xxhash import xxh64_intdigest

from scalemodel._base.jit import compiled_late, helper, inlined, kernel
from scalemodel._kernels.hashing import xxh64_bytes
from scalemodel._kernels.interruptible import interruptible, must_stop

from .hashes import murmur2_bytes

CACHED_BITS = 19
"""A counting sort with more bits than this misses the CPU cache."""

FEW_POINTS = 2**15
"""Python builds and searches a ring of this size sooner than numba compiles the kernels."""

FEW_BUCKETS = 2 * FEW_POINTS + 1

ONE = np.uint64(1)
UNDERSCORE = np.uint8(95)
ZERO = np.uint8(48)
NINE = np.uint8(57)
UNIT = np.uint8(1)


@inlined
def count_up(text, start, end):
    """Add one to the decimal number in ``text[start:end]``; return its new end."""
    place = end - 1
    while place >= start and text[place] == NINE:
        text[place] = ZERO
        place -= 1
    if place >= start:
        text[place] += UNIT
        return end
    text[start] = ZERO + UNIT  # all nines: a one, and a zero more
    text[end] = ZERO
    return end + 1


@partial(kernel, compile_time=4)
def name_points(names, offsets, counts, seed, murmur2):
    """Hash "name_i" for every i below each node's count, node by node. These are Envoy's points."""
    longest = 0  # by loops here and below: numba takes seconds to compile np.diff, and slices that are assigned
    for node in range(len(counts)):
        longest = max(longest, offsets[node + 1] - offsets[node])
    text = np.empty(longest + 20, np.uint8)
    points = np.empty(counts.sum(), np.uint64)
    k = 0
    for node in range(len(counts)):
        length = offsets[node + 1] - offsets[node]
        for i in range(length):
            text[i] = names[offsets[node] + i]
        text[length] = UNDERSCORE
        text[length + 1] = ZERO
        end = length + 2
        for _ in range(counts[node]):
            points[k] = murmur2_bytes(text, 0, end, seed) if murmur2 else xxh64_bytes(text, 0, end, seed)
            end = count_up(text, length + 1, end)
            k += 1
    return points


@name_points.for_few(FEW_POINTS)
def _name_points_by_xxhash(names, offsets, counts, seed, murmur2):
    """Call the library, because Python cannot run the instructions of the hash kernels."""
    if murmur2 or counts.sum() > FEW_POINTS:
        return NotImplemented
    texts = [names[start:end].tobytes() for start, end in pairwise(offsets)]
    labels = (b"%b_%d" % (text, i) for text, count in zip(texts, counts, strict=True) for i in range(count))
    return np.array([xxh64_intdigest(label, int(seed)) for label in labels], np.uint64)


@partial(compiled_late, max_size=FEW_POINTS)
def sort_points(points, owners, bits):
    """Sort points and owners stably, and return the start of each bucket of the top bits.

    There are more buckets than points, so the final insertion sort has little to do.
    """
    n = len(points)
    if bits > CACHED_BITS:  # a coarse pass first, so that the fine pass stays in the CPU cache
        coarse_points, coarse_owners, _ = by_top_bits(points, owners, np.int64(6))
        ordered, ordered_owners, starts = by_top_bits(coarse_points[:n], coarse_owners[:n], bits)
    else:
        ordered, ordered_owners, starts = by_top_bits(points, owners, bits)
    for i in range(1, n):
        point = ordered[i]
        if ordered[i - 1] > point:
            owner, k = ordered_owners[i], i
            while k > 0 and ordered[k - 1] > point:
                ordered[k] = ordered[k - 1]
                ordered_owners[k] = ordered_owners[k - 1]
                k -= 1
            ordered[k] = point
            ordered_owners[k] = owner
    ordered[n] = np.uint64(0xFFFFFFFFFFFFFFFF)
    ordered_owners[n] = ordered_owners[0]
    return ordered, ordered_owners, starts


@helper
def by_top_bits(points, owners, bits):
    """Sort stably by the top bits, into arrays with one spare entry, and return the start of each bucket.

    A counting sort fills the buckets backwards, which turns each bucket's end into its start.
    """
    n = len(points)
    shift = np.uint64(64 - bits)
    starts = np.zeros((1 << bits) + 1, np.int32)
    for point in points:
        starts[point >> shift] += 1
    end = np.int32(0)
    for bucket in range((1 << bits) + 1):
        end += starts[bucket]
        starts[bucket] = end
    ordered = np.empty(n + 1, np.uint64)
    ordered_owners = np.empty(n + 1, np.int32)
    for i in range(n - 1, -1, -1):
        bucket = points[i] >> shift
        at = np.uint64(starts[bucket] - 1)
        starts[bucket] = at
        ordered[at] = points[i]
        ordered_owners[at] = owners[i]
    return ordered, ordered_owners, starts


@inlined
def first_at_or_after(key, points, starts, shift):
    """Return the position of the key's point. Positions are unsigned, which avoids the check for negative ones."""
    k = np.uint64(starts[key >> shift])
    k += np.uint64(points[k] < key)  # often the one step needed, and no branch
    while points[k] < key:
        k += ONE
    return k


@partial(compiled_late, max_size=FEW_BUCKETS)
def lookup(hashes, points, owners, starts, bits):
    """Return the owner of the first point at or after each hashed key."""
    shift = np.uint64(64 - bits)
    found = np.empty(len(hashes), np.int32)
    for i in range(len(hashes)):
        found[i] = owners[first_at_or_after(hashes[i], points, starts, shift)]
    return found


@partial(interruptible, late=True, max_size=FEW_BUCKETS)
def replicas(hashes, points, owners, starts, bits, domains, n, control):
    """Walk clockwise from each key and take the first `n` owners of distinct domains."""
    shift = np.uint64(64 - bits)
    last = len(points) - 1
    found = np.empty((len(hashes), n), np.int32)
    taken_by = np.empty(len(domains), np.int64)  # the last key that used the domain; there are no more than nodes
    for domain in range(len(domains)):
        taken_by[domain] = -1
    for i in range(len(hashes)):
        if must_stop(control, i):
            break
        k = np.int64(first_at_or_after(hashes[i], points, starts, shift))
        chosen = 0
        while chosen < n:
            node = owners[k]
            if taken_by[domains[node]] != i:
                taken_by[domains[node]] = i
                found[i, chosen] = node
                chosen += 1
            k = k + 1 if k < last else 1  # the last point is the first one again
    return found
