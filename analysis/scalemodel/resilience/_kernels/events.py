"""The event queue: a heap of times, each with the number of its owner.

Positions are unsigned, which spares numba's handling of negative indices.
"""

import numpy as np

from scalemodel._base.jit import in_loop

ONE = np.uint64(1)


@in_loop
def push(times, whom, size, time, one):
    """Add an event to a heap of `size` events."""
    at = np.uint64(size)
    while at:
        parent = (at - ONE) >> ONE
        if times[parent] <= time:
            break
        times[at], whom[at] = times[parent], whom[parent]
        at = parent
    times[at], whom[at] = time, one


@in_loop
def pop(times, whom, size):
    """Remove the earliest of `size` events."""
    last = np.uint64(size - 1)
    time, one = times[last], whom[last]
    at, child = np.uint64(0), ONE
    while child < last:
        child += np.uint64(times[child + ONE] < times[child])  # a branch would be mispredicted half of the time
        if times[child] >= time:
            break
        times[at], whom[at] = times[child], whom[child]
        at, child = child, child + child + ONE
    times[at], whom[at] = time, one
