"""Policies that evict by rank (GDSF, LRU-K and Belady), and policies that compare a random sample."""

import numpy as np

from scalemodel._base.jit import helper
from scalemodel._kernels.interruptible import interruptible, must_stop
from scalemodel.workload._kernels.numbering import NEVER, next_uses

from .parts import (
    PREVIOUS,
    add_position,
    below,
    column,
    draw,
    drop_position,
    first_position,
    heap_down,
    heap_remove,
    heap_up,
    last_position,
    new_lists,
    new_positions,
    push,
    unlink,
)


@interruptible
def gdsf(ids, sizes, admit, objects, capacity, p, seed, out, control):
    """``p``: the exponent of the size in an object's cost. 0 minimises misses, and 1 minimises missed bytes."""
    each, some = column(sizes), column(admit)
    held = np.ones(objects if each else 1, np.int64)
    worth = np.ones(objects if each else 1)  # of a use: size^(cost - 1)
    heap = np.empty(min(objects, capacity), np.int32)
    place = np.full(objects, -1, np.int32)
    key = np.zeros(objects)
    stamp = np.zeros(objects, np.int64)
    uses = np.zeros(objects, np.int64)
    age = 0.0
    occupied, resident, evictions = 0, 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        o = np.int64(ids[i])
        if place[o] >= 0:
            out[i] = 1
            uses[o] += 1
            key[o] = age + uses[o] * worth[o & each]
            stamp[o] = i
            heap_down(heap, place, key, stamp, np.int64(place[o]), resident)
            continue
        out[i] = 0
        size = sizes[i & each]
        if size > capacity or not admit[i & some]:
            continue
        while occupied + size > capacity:
            victim = np.int64(heap[0])
            age = key[victim]
            heap_remove(heap, place, key, stamp, 0, resident)
            occupied -= held[victim & each]
            resident -= 1
            evictions += 1
        held[o & each] = size
        uses[o] = 1
        worth[o & each] = np.float64(size) ** (p[0] - 1.0)
        key[o] = age + worth[o & each]
        stamp[o] = i
        heap[resident] = o
        resident += 1
        heap_up(heap, place, key, stamp, resident - 1)
        occupied += size
    return resident, occupied, evictions


@interruptible
def lru_k(ids, sizes, admit, objects, capacity, p, seed, out, control):
    """``p``: K. The backward K-distance is the position of the K-th last use, an element of an ordered set."""
    depth = np.int64(p[0])
    each, some = column(sizes), column(admit)
    held = np.ones(objects if each else 1, np.int64)
    recent = np.full((objects, depth), -1, np.int32)  # a ring of the last K uses
    uses = np.zeros(objects, np.int64)  # since it was stored; 0: absent
    links = new_lists(objects, 1)  # those with fewer than K uses
    words, begins = new_positions(len(ids))
    occupied, stored, evictions = 0, 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        o = np.int64(ids[i])
        count = uses[o]
        if count:
            out[i] = 1
            if count >= depth:
                drop_position(words, begins, np.int64(recent[o, count % depth]))
            else:
                unlink(links, o)
            recent[o, count % depth] = i
            count += 1
            uses[o] = count
            if count >= depth:
                add_position(words, begins, np.int64(recent[o, count % depth]))
            else:
                push(links, objects, o)
            continue
        out[i] = 0
        size = sizes[i & each]
        if size > capacity or not admit[i & some]:
            continue
        while occupied + size > capacity:
            victim = np.int64(links[objects, PREVIOUS])
            if victim < objects:
                unlink(links, victim)
            else:
                position = first_position(words, begins)
                victim = np.int64(ids[position])
                drop_position(words, begins, position)
            uses[victim] = 0
            occupied -= held[victim & each]
            evictions += 1
        recent[o, 0] = i
        uses[o] = 1
        if depth == 1:
            add_position(words, begins, i)
        else:
            push(links, objects, o)
        held[o & each] = size
        occupied += size
        stored += 1
    return stored - evictions, occupied, evictions


@interruptible
def belady(ids, sizes, admit, objects, capacity, p, seed, out, control):
    """Keep the next uses of cached objects in an ordered set, and objects without a next use in a separate list."""
    each, some = column(sizes), column(admit)
    held = np.ones(objects if each else 1, np.int64)
    following = next_uses(ids, objects)
    words, begins = new_positions(len(ids))
    present = np.zeros(objects, np.uint8)
    links = new_lists(objects, 1)
    occupied, stored, evictions = 0, 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        o = np.int64(ids[i])
        if present[o]:
            out[i] = 1
            drop_position(words, begins, i)
        else:
            out[i] = 0
            size = sizes[i & each]
            if size > capacity or not admit[i & some]:
                continue
            while occupied + size > capacity:
                victim = np.int64(links[objects, PREVIOUS])
                if victim < objects:
                    unlink(links, victim)
                else:
                    position = last_position(words, begins)
                    drop_position(words, begins, position)
                    victim = np.int64(ids[position])
                present[victim] = 0
                occupied -= held[victim & each]
                evictions += 1
            present[o] = 1
            held[o & each] = size
            occupied += size
            stored += 1
        if following[i] < NEVER:
            add_position(words, begins, np.int64(following[i]))
        else:
            push(links, objects, o)
    return stored - evictions, occupied, evictions


LEAST_USED, FARTHEST_BYTES, ANY = 0, 1, 2


@helper
def take_out(cached, place, at, resident):
    """Remove an entry, and move the last entry into its place."""
    gone, last = cached[at], cached[resident - 1]
    cached[at] = last
    place[last] = at
    place[gone] = -1
    return np.int64(gone)


@interruptible
def sampled(ids, sizes, admit, objects, capacity, p, seed, out, control):
    """``p``: the score (hyperbolic, size-aware Belady or none), the sample size, and the weight of the object size."""
    kind, draws, by_size = np.int64(p[0]), np.int64(p[1]), p[2]
    each, some = column(sizes), column(admit)
    held = np.ones(objects if each else 1, np.int64)
    following = next_uses(ids, objects) if kind == FARTHEST_BYTES else np.empty(0, np.int32)
    cached = np.empty(min(objects, capacity), np.int32)
    place = np.full(objects, -1, np.int32)
    since = np.zeros(objects if kind != ANY else 0, np.int32)  # of its storing, or its next use
    uses = np.zeros(objects if kind == LEAST_USED else 0, np.int32)
    occupied, resident, evictions, counter = 0, 0, 0, 0
    for i in range(len(ids)):
        if must_stop(control, i):
            break
        o = np.int64(ids[i])
        if place[o] >= 0:
            out[i] = 1
            if kind == LEAST_USED:
                uses[o] += 1
            elif kind == FARTHEST_BYTES:
                since[o] = following[i]
                if since[o] == NEVER:
                    take_out(cached, place, place[o], resident)
                    resident -= 1
                    occupied -= held[o & each]
            continue
        out[i] = 0
        size = sizes[i & each]
        if size > capacity or not admit[i & some]:
            continue
        while occupied + size > capacity:
            every = resident <= draws and kind != ANY
            worst, victim = -np.inf, 0
            for k in range(resident if every else draws):
                at = k
                if not every:
                    at = below(draw(seed, counter), resident)
                    counter += 1
                other = cached[at]
                score = 0.0
                if kind == LEAST_USED:
                    score = (i - since[other]) / np.float64(uses[other])
                elif kind == FARTHEST_BYTES:
                    score = np.float64(since[other] - i)
                if by_size != 0.0:
                    score *= np.float64(held[other & each]) ** by_size
                if score > worst:
                    worst, victim = score, at
            gone = take_out(cached, place, victim, resident)
            resident -= 1
            evictions += 1
            occupied -= held[gone & each]
        if kind == FARTHEST_BYTES and following[i] == NEVER:
            continue  # room was made all the same, as libcachesim does
        cached[resident] = o
        place[o] = resident
        resident += 1
        if kind == LEAST_USED:
            since[o] = i
            uses[o] = 1
        elif kind == FARTHEST_BYTES:
            since[o] = following[i]
        held[o & each] = size
        occupied += size
    return resident, occupied, evictions
