"""Count the LRU stack distances of requests that arrive in batches."""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Ints
from ._kernels import stack


class StreamedStack:
    """The number of requests at each stack distance. Distance 0 stands for an object's first request.

    A distance depends on the past only through the order in which objects were last used. Each batch is therefore
    prefixed with one request per known object, in that order.
    """

    def __init__(self) -> None:
        self.distance_counts: Ints = np.zeros(1, np.int64)
        self.lru_order = np.empty(0, np.int32)

    def add(self, ids: NDArray[np.int32]) -> None:
        """Count a batch of requests, whose objects are numbered without gaps."""
        prefixed_ids = np.concatenate([self.lru_order, ids])
        objects = int(prefixed_ids.max()) + 1
        new_counts = stack.object_distances(prefixed_ids, objects)
        new_counts[0] -= len(self.lru_order)
        new_counts[: len(self.distance_counts)] += self.distance_counts
        last_use = np.full(objects, -1)
        last_use[prefixed_ids] = np.arange(len(prefixed_ids))  # for a repeated index, the last assignment wins
        self.distance_counts = new_counts
        self.lru_order = np.argsort(last_use).astype(np.int32)
