"""Staleness with unequal replicas, summed over all cases in which the first r responses are all stale or all fresh."""

from functools import partial

import numpy as np

from scalemodel._base.jit import SHORT, compiled_late
from scalemodel._base.jit import short_kernel as kernel

AT, BY, BEFORE, AFTER, NOT_BEFORE = range(5)
"""The rows for an event and a time: at that time (a weight), at or before, before, after, and at or after."""


@partial(compiled_late, compile_time=2)
def agreeing(acks, answers, stale, handed_over, fresh, timed, w, r):
    """Return the probability that a write is committed and the first r responses to a read are all stale, or all fresh.

    `acks` is ``float64[n, 5, s]`` and describes when replica i acknowledges the write, for each commit time. `answers`
    is ``float64[n, 5, v]`` and describes when it responds to the read, for each read time. ``stale[n, 3, s, v]`` is the
    probability that it responds with the old version at that time (a weight), by that time, or before it.
    ``handed_over[i]`` is true if another node acknowledges in its place. Without `timed`, there is one read time and no
    response is the last.

    The recursion adds one replica at a time. For each read time, ``state[e, a, f, z]`` is the probability that a
    replicas have acknowledged and z have responded. e marks that the w-th acknowledgement, which is the commit, is
    among them, and f marks that the last response is. Simultaneous events are ordered by replica number.
    """
    n, times, reads = len(acks), acks.shape[2], answers.shape[2]
    state = np.zeros((2, w + 1, 2, r + 1, reads))
    acked, unacked = np.empty((3, reads)), np.empty((2, 3, reads))
    new, ones = np.empty(reads), np.ones(reads)
    total = 0.0
    for s in range(times):
        state[:] = 0.0
        state[0, 0, 0 if timed else 1, 0] = 1.0
        for i in range(n):
            left = n - 1 - i
            _answers_of_kind(acked, unacked, acks[i, :, s], answers[i], stale[i, :, s], handed_over[i], fresh)
            either = fresh or handed_over[i]  # an answer of this kind may come from a replica that has acknowledged
            for a in range(min(i + 1, w), max(w - left, 0) - 1, -1):
                for z in range(min(i + 1, r), max(r - left, 0) - 1, -1):
                    for e in range(1, -1, -1):
                        yes, no, now = acks[i, BY + e, s], acks[i, AFTER + e, s], acks[i, AT, s]
                        for f in range(1, -1, -1):
                            later = answers[i, AFTER + f]
                            _write(new, state[e, a, f, z], no, later)
                            if z:
                                _add(new, state[e, a, f, z - 1], 1.0, unacked[e, BY + f])
                                if f and timed:
                                    _add(new, state[e, a, 0, z - 1], 1.0, unacked[e, AT])
                            if a:
                                _add(new, state[e, a - 1, f, z], yes, later)
                                if e:
                                    _add(new, state[0, a - 1, f, z], now, later)
                            if a and z and either:
                                _add(new, state[e, a - 1, f, z - 1], yes, acked[BY + f])
                                if e:
                                    _add(new, state[0, a - 1, f, z - 1], now, acked[BY + f])
                                if f and timed:
                                    _add(new, state[e, a - 1, 0, z - 1], yes, acked[AT])
                                    if e:
                                        _add(new, state[0, a - 1, 0, z - 1], now, acked[AT])
                            _write(state[e, a, f, z], new, 1.0, ones)
        row = 0.0
        for v in range(reads):
            row += state[1, w, 1, r, v]
        total += row
    return total


@kernel
def _answers_of_kind(acked, unacked, acks, answers, stale, handed_over, fresh):
    """Fill in the probability that a replica gives a stale response, or a fresh one, at each read time.

    ``acked[3, v]`` is for a replica that has acknowledged the write. ``unacked[e, 3, v]`` is the probability of such a
    response without an acknowledgement, before and after the commit is seen.
    """
    for row in range(AT, BEFORE + 1):
        every, old = answers[row], stale[row]
        if handed_over:  # what the replica holds has nothing to do with who has acknowledged
            for v in range(len(old)):
                acked[row, v] = every[v] - old[v] if fresh else old[v]
            for e in range(2):
                for v in range(len(old)):
                    unacked[e, row, v] = acks[AFTER + e] * acked[row, v]
        else:  # a replica that has acknowledged is never stale
            for v in range(len(old)):
                acked[row, v] = every[v] if fresh else 0.0
            for e in range(2):
                for v in range(len(old)):
                    unacked[e, row, v] = acks[AFTER + e] * every[v] - old[v] if fresh else old[v]


@kernel
def _add(new, state, factor, factors):
    for v in range(len(new)):
        new[v] += state[v] * factor * factors[v]


@kernel
def _write(out, state, factor, factors):
    for v in range(len(out)):
        out[v] = state[v] * factor * factors[v]


@_add.for_few(SHORT)
def _add_by_numpy(new, state, factor, factors):
    new += state * factor * factors


@_write.for_few(SHORT)
def _write_by_numpy(out, state, factor, factors):
    out[:] = state * factor * factors


@_answers_of_kind.for_few(SHORT)
def _answers_by_numpy(acked, unacked, acks, answers, stale, handed_over, fresh):
    every, old = answers[AT : BEFORE + 1], stale[AT : BEFORE + 1]
    not_yet = acks[AFTER : NOT_BEFORE + 1, None, None]
    if handed_over:
        acked[:] = every - old if fresh else old
        unacked[:] = not_yet * acked
    else:
        acked[:] = every if fresh else 0.0
        unacked[:] = not_yet * every - old if fresh else old
