"""Multi-probe consistent hashing: one point per node and several probes per key, of which the nearest wins.

A probe finds the first point strictly after it, clockwise. Ties go to the earlier probe. Points are sorted, and
`starts` holds the first position for each value of their top bits.
"""

import numpy as np

from scalemodel._base.jit import helper, inlined
from scalemodel._kernels.hashing import splitmix64
from scalemodel._kernels.interruptible import interruptible, must_stop

U64 = np.uint64
GAMMA = U64(0x9E3779B97F4A7C15)
FARTHEST = U64(0xFFFFFFFFFFFFFFFF)
ONE = U64(1)


@inlined
def first_after(probe, points, starts, shift):
    """Return the position of the first point after the probe, wrapping around."""
    k = U64(starts[probe >> shift])
    last = U64(len(points))
    while k < last and points[k] <= probe:
        k += ONE
    return k if k < last else U64(0)


@helper
def nearest(first, step, mixed, probes, points, starts, shift):
    """Return the position of the point nearest to any probe ``first + i step``. The probes are optionally mixed."""
    best = FARTHEST
    found = U64(0)
    for _ in range(probes):
        probe = splitmix64(first) if mixed else first
        k = first_after(probe, points, starts, shift)
        distance = points[k] - probe - ONE  # 2^64 - 1 is the whole way around, to a point on the probe
        if distance < best:
            best = distance
            found = k
        first += step
    return found


@interruptible
def lookup(firsts, steps, mixed, probes, points, owners, starts, bits, control):
    """Return the owner of the point nearest to any probe of each key."""
    found = np.empty(len(firsts), np.int32)
    for i in range(len(firsts)):
        if must_stop(control, i):
            break
        found[i] = owners[nearest(firsts[i], steps[i], mixed, probes, points, starts, U64(64 - bits))]
    return found


@interruptible
def replicas(firsts, steps, mixed, probes, points, owners, starts, bits, domains, n, control):
    """Return the first `n` owners of distinct domains, by the distance of their points from the nearest probe."""
    shift = U64(64 - bits)
    last = len(points) - 1
    found = np.empty((len(firsts), n), np.int32)
    places = np.empty(probes, np.uint64)
    at = np.empty(probes, np.int64)
    distances = np.empty(probes, np.uint64)
    taken_by = np.full(domains.max() + 1, -1, np.int64)  # the last key that used the domain
    for i in range(len(firsts)):
        if must_stop(control, i):
            break
        for p in range(probes):
            place = firsts[i] + U64(p) * steps[i]
            places[p] = splitmix64(place) if mixed else place
            at[p] = first_after(places[p], points, starts, shift)
            distances[p] = points[at[p]] - places[p]
        chosen = 0
        while chosen < n:
            p = 0
            for other in range(1, probes):
                if distances[other] < distances[p]:
                    p = other
            node = owners[at[p]]
            if taken_by[domains[node]] != i:
                taken_by[domains[node]] = i
                found[i, chosen] = node
                chosen += 1
            at[p] = at[p] + 1 if at[p] < last else 0
            onward = points[at[p]] - places[p]
            distances[p] = onward if onward > distances[p] else FARTHEST  # once around, this probe has seen all
    return found
