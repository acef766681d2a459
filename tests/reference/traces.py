"""Traces whose hits can be counted by hand."""

import numpy as np

from scalemodel.workload import Trace


def loop_trace(objects, requests):
    """Cycle through all objects in order, which is the worst case for LRU."""
    return Trace(np.arange(requests) % objects)
