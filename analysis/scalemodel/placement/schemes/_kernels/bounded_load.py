"""Consistent hashing with bounded loads: a ring whose full nodes forward keys.

Balls (keys or partitions) arrive in order, and each goes to the first point at or after its hash. If that node is full,
the ball either steps on clockwise, or jumps to the first node with room in its rendezvous order. `ring` describes the
arrays.
"""

import math

import numpy as np

from scalemodel._base.jit import helper, kernel
from scalemodel._kernels.hashing import fmix64
from scalemodel._kernels.interruptible import interruptible, must_stop

from .rendezvous import as_uniform
from .ring import first_at_or_after


@kernel
def caps(balls, weights, factor):
    """Return the cap of every node for the given number of balls."""
    return np.ceil(balls * weights / weights.sum() * factor).astype(np.int64)


@helper
def clock(ball, node, node_hashes, weights):
    return -math.log(as_uniform(fmix64(ball ^ node_hashes[node]))) / weights[node]


@interruptible
def assign(hashes, points, owners, starts, bits, weights, factor, node_hashes, control):
    """Return each ball's node and the number of points or nodes that it tried.

    Balls jump if `node_hashes` is given, and step otherwise.
    """
    shift = np.uint64(64 - bits)
    last = len(points) - 1
    allowed = caps(len(hashes), weights, factor)
    loads = np.zeros(len(weights), np.int64)
    found = np.empty(len(hashes), np.int32)
    asked = np.ones(len(hashes), np.int64)
    for i in range(len(hashes)):
        if must_stop(control, i):
            break
        k = np.int64(first_at_or_after(hashes[i], points, starts, shift))
        node = owners[k]
        if len(node_hashes) == 0:
            while loads[node] >= allowed[node]:
                k = k + 1 if k < last else 1  # the last point is the first one again
                node = owners[k]
                asked[i] += 1
        elif loads[node] >= allowed[node]:
            home = node
            soonest = math.inf
            for other in range(len(weights)):
                rings = clock(hashes[i], other, node_hashes, weights)
                if rings < soonest and loads[other] < allowed[other]:
                    soonest = rings
                    node = np.int32(other)
            for other in range(len(weights)):  # the full ones that were asked before
                asked[i] += other != home and clock(hashes[i], other, node_hashes, weights) <= soonest
        loads[node] += 1
        found[i] = node
    return found, asked


@interruptible
def copies(hashes, first, points, owners, starts, bits, weights, factor, domains, n, control):
    """Return `n` nodes in distinct domains for each ball. The first node is given.

    All balls get their second replica, then their third, and so on. A replica goes clockwise to the first node in
    another domain that is below the cap for that many replicas. If all are full, it goes to the first node in another
    domain.
    """
    shift = np.uint64(64 - bits)
    last = len(points) - 1
    lists = np.empty((len(hashes), n), np.int32)
    loads = np.zeros(len(weights), np.int64)
    for i, node in enumerate(first):
        lists[i, 0] = node  # numba takes seconds to compile the assignment of a whole column
        loads[node] += 1
    seen_by = np.full(len(weights), -1, np.int64)  # the last walk that came past the node
    walk = 0
    for copy in range(1, n):
        allowed = caps((copy + 1) * len(hashes), weights, factor)
        for i in range(len(hashes)):
            if must_stop(control, ((copy - 1) * len(hashes) + i) // (n - 1)):
                return lists
            k = np.int64(first_at_or_after(hashes[i], points, starts, shift))
            chosen = -1
            seen = 0
            while seen < len(weights):
                node = owners[k]
                if seen_by[node] != walk:
                    seen_by[node] = walk
                    seen += 1
                    fresh = True
                    for held in lists[i, :copy]:
                        fresh &= domains[held] != domains[node]
                    if fresh and (chosen < 0 or loads[node] < allowed[node]):
                        chosen = node
                        if loads[node] < allowed[node]:
                            break
                k = k + 1 if k < last else 1
            walk += 1
            lists[i, copy] = chosen
            loads[chosen] += 1
    return lists
