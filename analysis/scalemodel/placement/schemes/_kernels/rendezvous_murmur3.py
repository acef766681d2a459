"""Rendezvous hashing as in clandestined: the node with the largest 32-bit murmur3 of "node-key" wins.

Each node's prefix is hashed once. A key splits into the same words for all prefixes of equal length modulo 4. Such
nodes are stored together, so the loop over them is vectorised. Ties go to the node with the higher rank.
"""

import math
from functools import partial

import numpy as np

from scalemodel._base.jit import inlined, kernel
from scalemodel._kernels.hashing import last_bytes, murmur32_finish, murmur32_mix, murmur32_scramble, word32
from scalemodel._kernels.interruptible import interruptible, must_stop

U32 = np.uint32

_over_texts = partial(interruptible, count=lambda data, offsets, *_: len(offsets) - 1)


@kernel
def prefixes(data, offsets, seed):
    """Return murmur3's state after the whole words of each text, the bytes that remain, and the length in bytes."""
    n = len(offsets) - 1
    states = np.empty(n, np.uint32)
    tails = np.empty(n, np.uint32)
    lengths = np.empty(n, np.uint32)
    for k in range(n):
        h = U32(seed)
        i = offsets[k]
        while i + 4 <= offsets[k + 1]:
            h = murmur32_mix(h, murmur32_scramble(word32(data, i)))
            i += 4
        states[k] = h
        tails[k] = U32(last_bytes(data, i, offsets[k + 1], False))
        lengths[k] = U32(offsets[k + 1] - offsets[k])
    return states, tails, lengths


@inlined
def score(scores, data, start, stop, states, tails, lengths, groups):
    """Score all nodes for the key ``data[start:stop]``. A group holds the nodes with one prefix length modulo 4.

    Indices are unsigned, which avoids the check for negative ones and lets all loops over nodes be vectorised.
    """
    size = stop - start
    for ahead in range(4):
        low, high = np.uint64(groups[ahead]), np.uint64(groups[ahead + 1])
        if low == high:
            continue
        # the first word fills up the node's tail, then come whole words, and the last is a part of one, or empty
        head = min(4 - ahead, size)
        first = U32(last_bytes(data, start, start + head, False) << np.uint64(8 * ahead))
        rest = start + head
        if ahead + size < 4:
            for i in range(low, high):
                h = U32(states[i] ^ murmur32_scramble(U32(tails[i] | first)))
                scores[i] = murmur32_finish(U32(h ^ U32(lengths[i] + U32(size))))
            continue
        for i in range(low, high):
            scores[i] = murmur32_mix(states[i], murmur32_scramble(U32(tails[i] | first)))
        while rest + 4 <= stop:
            middle = murmur32_scramble(word32(data, rest))
            rest += 4
            for i in range(low, high):
                scores[i] = murmur32_mix(scores[i], middle)
        last = murmur32_scramble(U32(last_bytes(data, rest, stop, False)))
        for i in range(low, high):
            scores[i] = murmur32_finish(U32(U32(scores[i] ^ last) ^ U32(lengths[i] + U32(size))))


@kernel
def highest_rank(scores, ranks, best):
    """Return the highest rank of those with the best score."""
    highest = np.int32(-1)
    for i in range(len(scores)):
        rank = ranks[i] if scores[i] == best else np.int32(-1)
        highest = rank if rank > highest else highest
    return highest


@_over_texts
def lookup_equal(data, offsets, states, tails, lengths, groups, ranks, control):
    """Return the rank of the node with the largest score for each key."""
    scores = np.empty(len(states), np.uint32)
    found = np.empty(len(offsets) - 1, np.int32)
    for k in range(len(found)):
        if must_stop(control, k):
            break
        score(scores, data, offsets[k], offsets[k + 1], states, tails, lengths, groups)
        found[k] = highest_rank(scores, ranks, scores.max())
    return found


@_over_texts
def replicas(data, offsets, states, tails, lengths, groups, ranks, weights, domains, n, control):
    """Return the ranks of the first `n` nodes of distinct domains, by exponential clocks ``-ln(u) / weight``.

    Weights and domains are in the order of the states.
    """
    scores = np.empty(len(states), np.uint32)
    clocks = np.empty(len(states), np.float64)
    found = np.empty((len(offsets) - 1, n), np.int32)
    for k in range(len(found)):
        if must_stop(control, k):
            break
        score(scores, data, offsets[k], offsets[k + 1], states, tails, lengths, groups)
        for i in range(len(scores)):
            clocks[i] = -math.log((np.float64(scores[i]) + 0.5) * 2.0**-32) / weights[i]
        for chosen in range(n):
            first = -1
            for i in range(len(scores)):
                sooner = first < 0 or clocks[i] < clocks[first]
                if clocks[i] < math.inf and (sooner or (clocks[i] == clocks[first] and ranks[i] > ranks[first])):
                    first = i
            found[k, chosen] = ranks[first]
            for i in range(len(scores)):
                if domains[i] == domains[first]:
                    clocks[i] = math.inf
    return found
