"""Rendezvous (highest random weight) hashing: every node draws a score for the key, and the best score wins.

A node's score is ``fmix64(key ^ node)``. Read as a uniform u, it gives an exponential clock ``-ln(u) / weight``, and
the earliest clock wins. With equal weights that is the largest score, so no logarithm is needed. Ties are broken by
score, and then by node order.
"""

import math

import numpy as np

from scalemodel._base.jit import inlined
from scalemodel._kernels.hashing import fmix64
from scalemodel._kernels.interruptible import interruptible, must_stop

BLOCK = 256  # keys per tile: their best scores stay in the first-level cache while all nodes pass by
SLACK = 1.0 + 1e-12  # wider than the rounding of the bound below
MAX_DOMAIN_BITS = 64
HALF = np.uint64(11)


@inlined
def as_uniform(score):
    """Map a score to the open interval (0, 1)."""
    return (np.float64(score >> HALF) + 0.5) * 2.0**-53


@interruptible
def lookup_equal(hashes, node_hashes, control):
    """Return the node with the largest score for each hashed key."""
    found = np.empty(len(hashes), np.int32)
    best = np.empty(BLOCK, np.uint64)
    for start in range(0, len(hashes), BLOCK):
        if must_stop(control, start):
            break
        size = min(BLOCK, len(hashes) - start)
        keys = hashes[start : start + size]
        winner = found[start : start + size]
        for j in range(size):
            best[j] = fmix64(keys[j] ^ node_hashes[0])
            winner[j] = 0
        for node in range(1, len(node_hashes)):
            salt = node_hashes[node]
            for j in range(size):  # keys innermost: this loop is vectorised
                score = fmix64(keys[j] ^ salt)
                better = score > best[j]
                best[j] = score if better else best[j]
                winner[j] = np.int32(node) if better else winner[j]
    return found


@interruptible
def lookup_weighted(hashes, node_hashes, weights, control):
    """Return the node whose clock rings first for each hashed key."""
    found = np.empty(len(hashes), np.int32)
    for i in range(len(hashes)):
        if must_stop(control, i):
            break
        first = math.inf
        first_score = np.uint64(0)
        winner = 0
        for node in range(len(node_hashes)):
            score = fmix64(hashes[i] ^ node_hashes[node])
            u = as_uniform(score)
            # 1 - u <= -ln(u): most nodes are out without a logarithm
            if (1.0 - u) > first * weights[node] * SLACK:
                continue
            clock = -math.log(u) / weights[node]
            if clock < first or (clock == first and score > first_score):
                first = clock
                first_score = score
                winner = node
        found[i] = winner
    return found


@interruptible
def replicas(hashes, node_hashes, weights, domains, n, control):
    """Return the first `n` nodes of distinct domains, in the order in which their clocks ring."""
    found = np.empty((len(hashes), n), np.int32)
    clocks = np.empty(n + 1, np.float64)  # the earliest so far, in order; one place more to insert into
    scores = np.empty(n + 1, np.uint64)
    nodes = np.empty(n + 1, np.int32)
    for i in range(len(hashes)):
        if must_stop(control, i):
            break
        held = 0
        for node in range(len(node_hashes)):
            score = fmix64(hashes[i] ^ node_hashes[node])
            u = as_uniform(score)
            if held == n and (1.0 - u) > clocks[n - 1] * weights[node] * SLACK:
                continue
            clock = -math.log(u) / weights[node]
            at = held
            while at > 0 and (clock < clocks[at - 1] or (clock == clocks[at - 1] and score > scores[at - 1])):
                at -= 1
            stop = held  # one domain, one place: the later of two of a domain leaves, or else the last
            for k in range(held):
                if domains[nodes[k]] == domains[node]:
                    stop = k
            if stop < at:
                continue
            for k in range(stop, at, -1):
                clocks[k] = clocks[k - 1]
                scores[k] = scores[k - 1]
                nodes[k] = nodes[k - 1]
            clocks[at] = clock
            scores[at] = score
            nodes[at] = node
            if stop == held:
                held = min(held + 1, n)
        found[i] = nodes[:n]
    return found


@interruptible
def replicas_equal(hashes, node_hashes, domains, n, control):
    """Return the same as `replicas` for equal weights and at most 64 domains, in one vectorised pass per replica."""
    found = np.empty((len(hashes), n), np.int32)
    best, taken = np.empty(BLOCK, np.uint64), np.empty(BLOCK, np.uint64)  # `taken` has a bit for each domain
    winner = np.empty(BLOCK, np.int64)
    for start in range(0, len(hashes), BLOCK):
        if must_stop(control, start):
            break
        size = min(BLOCK, len(hashes) - start)
        keys = hashes[start : start + size]
        taken[:] = 0
        for replica in range(n):
            best[:] = 0
            for node in range(len(node_hashes) - 1, -1, -1):  # backwards, so that the first node wins a tie
                salt, domain = node_hashes[node], np.uint64(1) << np.uint64(domains[node])
                for j in range(size):
                    score = fmix64(keys[j] ^ salt)
                    better = (score >= best[j]) & ((taken[j] & domain) == 0)
                    best[j] = score if better else best[j]
                    winner[j] = node if better else winner[j]
            for j in range(size):
                found[start + j, replica] = winner[j]
                taken[j] |= np.uint64(1) << np.uint64(domains[winner[j]])
    return found
