"""The event queue: a heap of times, each with the number of its owner."""

from scalemodel._base.jit import bare


@bare
def push(times, whom, size, time, one):
    """Add an event to a heap of `size` events."""
    at = size
    while at > 0 and times[(at - 1) >> 1] > time:
        times[at], whom[at] = times[(at - 1) >> 1], whom[(at - 1) >> 1]
        at = (at - 1) >> 1
    times[at], whom[at] = time, one


@bare
def pop(times, whom, size):
    """Remove the earliest of `size` events."""
    last = size - 1
    time, one = times[last], whom[last]
    at, child = 0, 1
    while child < last:
        if child + 1 < last and times[child + 1] < times[child]:
            child += 1
        if times[child] >= time:
            break
        times[at], whom[at] = times[child], whom[child]
        at, child = child, 2 * child + 1
    times[at], whom[at] = time, one
