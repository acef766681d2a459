"""Faster FIFO, LRU, SIEVE and S3-FIFO for the common case: every object has size 1, and every miss is admitted.

Whether a request hits is unpredictable, and a mispredicted branch costs more than the rest of the request. These
kernels therefore run the same instructions for a hit and for an ordinary miss, with ``miss`` as the number 0 or 1, and
branch only for rare events. Indices are unsigned, which saves numba's check for negative ones.

They return the number of misses. The results equal those of the general kernels in `queues`.
"""

import numpy as np

from scalemodel._base.jit import bare, kernel
from scalemodel._kernels.interruptible import interruptible, must_stop

from .parts import U64, ring_mask

U32 = np.uint32

BLOCK = 128
"""Requests that `lru` handles between two moves of its horizon."""


@kernel
def fifo(ids, objects, capacity, out):
    """Replay FIFO. The queue starts full of a placeholder object, so every miss evicts."""
    mask = ring_mask(capacity)
    queue = np.full(mask + 1, objects, U32)
    cached = np.zeros(objects + 1, np.uint8)
    misses = 0
    for i in range(len(ids)):
        o = U32(ids[i])
        hit = cached[o]
        cached[queue[U64((misses - capacity) & mask)]] = hit
        cached[o] = 1
        queue[U64(misses & mask)] = o
        misses += 1 - np.int64(hit)
        out[i] = hit
    return misses


@interruptible
def lru(ids, objects, capacity, out, control):
    """Replay LRU with the trace as its queue, and evict lazily.

    A position in the trace is live until its object is requested again. A request hits if its object's previous
    position is at or after the tail. Each request uses up at most one live position, so the tail cannot pass a horizon
    that is `BLOCK` live positions ahead. The tail is updated only for a previous position between the two.
    """
    last = np.zeros(objects, U32)  # positions start at 1
    superseded = np.zeros(len(ids) + 2 * BLOCK + 1, np.uint8)
    previous = np.empty(BLOCK, U32)
    tail = horizon = 1
    misses = evicted = 0
    reserve = 0  # live positions that the horizon has passed, less those that were hit afterwards
    for start in range(0, len(ids), BLOCK):
        if must_stop(control, start):
            break
        length = min(BLOCK, len(ids) - start)
        for i in range(length):  # a separate loop lets the processor overlap these random accesses
            o = U32(ids[U64(start + i)])
            previous[i] = last[o]
            last[o] = start + i + 1
        while reserve - max(misses - capacity, 0) < BLOCK:
            for i in range(BLOCK):
                reserve += 1 - np.int64(superseded[U64(horizon + i)])
            horizon += BLOCK
        for i in range(length):
            position = np.int64(previous[i])
            if U64(position - tail) < U64(horizon - tail):
                while evicted < misses - capacity:
                    evicted += 1 - np.int64(superseded[U64(tail)])
                    tail += 1
                reserve -= position >= tail
            misses += position < tail
            out[U64(start + i)] = position >= tail
            superseded[U64(position)] = 1
    return misses


@interruptible
def sieve(ids, objects, capacity, out, control):
    """Replay SIEVE with two arrays instead of a list: the objects ahead of the hand, and those that it has passed."""
    mask = ring_mask(capacity)
    ahead, passed = np.empty(mask + 1, U32), np.empty(mask + 1, U32)
    state = np.zeros(objects, np.uint8)  # 0: absent, 1: present, 2: visited
    i = hand = head = kept = misses = 0
    while i < len(ids):
        if must_stop(control, i):
            break
        if misses >= capacity and head - hand > 1:
            i, replaced = _sieve_until_visited(ids, i, state, ahead, hand, head - hand, out)
            hand, head, misses = hand + replaced, head + replaced, misses + replaced
            if i == len(ids):
                break
        o = U32(ids[U64(i)])
        out[U64(i)] = state[o] != 0
        i += 1
        if state[o]:
            state[o] = 2
            continue
        full = misses >= capacity
        while full:
            victim = ahead[U64(hand & mask)]
            hand += 1
            state[victim] -= np.uint8(1)
            full = state[victim] != 0
            passed[U64(kept)] = victim
            kept += full
            if hand == head:  # the hand returns to the oldest object
                for k in range(kept):
                    ahead[k] = passed[k]
                hand, head, kept = 0, kept, 0
        ahead[U64(head & mask)] = o
        state[o] = 1
        head += 1
        misses += 1
    return misses


@bare
def _sieve_until_visited(ids, i, state, ahead, start, length, out):
    """Replay from request `i` until a miss finds a visited object at the hand. Return that request and the misses."""
    mask, hand = len(ahead) - 1, start
    while i < len(ids):
        o, victim = U32(ids[U64(i)]), ahead[U64(hand & mask)]
        miss = (np.int64(state[o]) - 1) >> 63 & 1
        victim_state = np.int64(state[victim])
        if victim_state + miss == 3:
            break
        out[U64(i)] = 1 - miss
        state[victim] = victim_state - miss
        state[o] = 2 - miss
        ahead[U64((hand + length) & mask)] = o
        hand += miss
        i += 1
    return i, hand - start


@interruptible
def s3fifo(ids, objects, capacity, small_capacity, ghost_capacity, threshold, out, control):
    """Replay S3-FIFO.

    ``state`` is -1 - uses for a cached object, and otherwise its position in the ghost queue, which starts at 1. Ghosts
    expire lazily, when a request finds a position at or after the tail.
    """
    mask = ring_mask(capacity)
    small, main = np.empty(mask + 1, U32), np.empty(mask + 1, U32)
    state = np.zeros(objects, np.int32)
    revived = np.zeros(len(ids) + 1, np.uint8)
    small_head = small_tail = main_head = main_tail = 0
    ghost_head = ghost_tail = 1
    i = misses = ghosts = 0
    while i < len(ids):
        if must_stop(control, i):
            break
        full = misses >= capacity
        from_small = small_head - small_tail >= small_capacity
        if full and small_head > small_tail:
            promoted = -1 - threshold if from_small else 0  # with 0, every miss ends the run
            i, replaced = _s3fifo_small_queue(
                ids, i, state, small, small_tail, small_head, ghost_tail, ghost_head, promoted, out
            )
            small_tail, small_head, misses = small_tail + replaced, small_head + replaced, misses + replaced
            ghost_head, ghosts = ghost_head + replaced, ghosts + replaced
            if i == len(ids):
                break
        o = U32(ids[U64(i)])
        position = np.int64(state[o])
        out[U64(i)] = position < 0
        i += 1
        if position < 0:
            state[o] = max(position - 1, -4)
            continue
        misses += 1
        if position >= ghost_tail:
            while ghosts > ghost_capacity:
                ghosts -= 1 - np.int64(revived[U64(ghost_tail)])
                ghost_tail += 1
        to_main = position >= ghost_tail
        if to_main:
            revived[U64(position)] = 1
            ghosts -= 1
        to_main |= from_small and not full
        while full:
            if from_small and small_head > small_tail:
                victim = small[U64(small_tail & mask)]
                small_tail += 1
                if state[victim] > -1 - threshold:
                    state[victim] = ghost_head
                    ghost_head += 1
                    ghosts += 1
                    break
                state[victim] = -1
            else:
                victim = main[U64(main_tail & mask)]
                main_tail += 1
                state[victim] += 1
                if state[victim] == 0:
                    break
            main[U64(main_head & mask)] = victim
            main_head += 1
        state[o] = -1
        main[U64(main_head & mask)] = small[U64(small_head & mask)] = o
        main_head += to_main
        small_head += not to_main
    return misses


@bare
def _s3fifo_small_queue(ids, i, state, small, tail, head, ghost_tail, ghost_head, promoted, out):
    """Replay from request `i` while misses only replace the small queue's oldest object, which becomes a ghost.

    Stop at a possible ghost, or at a victim whose state is at most `promoted`. Return that request and the misses.
    """
    mask, misses = len(small) - 1, 0
    while i < len(ids):
        o, victim = U32(ids[U64(i)]), small[U64((tail + misses) & mask)]
        old, victim_state = np.int64(state[o]), np.int64(state[victim])
        if old >= (ghost_tail if victim_state > promoted else 0):
            break
        miss = 1 + (old >> 63)
        out[U64(i)] = 1 - miss
        state[victim] = victim_state + miss * (ghost_head + misses - victim_state)
        state[o] = min(max(old - 1, -4), -1)
        small[U64((head + misses) & mask)] = o
        misses += miss
        i += 1
    return i, misses
