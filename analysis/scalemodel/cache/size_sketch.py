"""The sizes of all objects of a long trace, from a few thousand of them.

A sample of the keys usually lacks the rare objects that hold most bytes. Priority sampling keeps the objects whose size
is highest in relation to their hash, so it keeps large ones. The result does not depend on the order of the requests.

References
----------
- N. Duffield, C. Lund, M. Thorup, "Priority sampling for estimation of arbitrary subset sums", JACM 2007.
"""

import numpy as np

from .._base.arrays import Floats, Ints, Words
from .sample_limits import ObjectSizes

SKETCH_OBJECTS = 2**12
"""The bytes of all objects then have a standard error of at most 1.6%."""

CHUNK_REQUESTS = 2**16
"""Number of requests in the first chunk. Each raises the priority that the next must reach, so they can grow."""


class SizeSketch:
    """The objects of the highest priority, in ascending order of it. Each has its largest size."""

    def __init__(self) -> None:
        self.hashes: Words = np.empty(0, np.uint64)
        self.sizes: Ints = np.empty(0, np.int64)
        self._min_priority = 0.0
        self._requests = 0

    def add(self, hashes: Words, sizes: Ints) -> None:
        """Take some requests, or the objects of another sketch."""
        start = 0
        while start < len(hashes):
            stop = start + max(CHUNK_REQUESTS, self._requests)
            self._add_chunk(hashes[start:stop], sizes[start:stop])
            start = stop

    def _add_chunk(self, hashes: Words, sizes: Ints) -> None:
        self._requests += len(hashes)
        max_size = max(int(sizes.max()), 1)
        if 2 * max_size < self._min_priority:  # a quick test of the hash rules out most requests
            rows = np.flatnonzero(hashes <= np.uint64(2 * max_size / self._min_priority * 2.0**64))
            hashes = hashes[rows]
            sizes = sizes[rows]
        rows = np.flatnonzero(_priorities(hashes, sizes) >= self._min_priority)
        self._keep(np.append(self.hashes, hashes[rows]), np.append(self.sizes, sizes[rows]))

    def _keep(self, hashes: Words, sizes: Ints) -> None:
        hashes, object_of_row = np.unique(hashes, return_inverse=True)
        largest_sizes = np.ones(len(hashes), np.int64)
        np.maximum.at(largest_sizes, object_of_row, sizes)
        priorities = _priorities(hashes, largest_sizes)
        rows = np.argsort(priorities, kind="stable")[-SKETCH_OBJECTS:]
        self.hashes = hashes[rows]
        self.sizes = largest_sizes[rows]
        if len(rows) == SKETCH_OBJECTS:
            self._min_priority = float(priorities[rows[0]])

    def object_sizes(self) -> ObjectSizes:
        """Estimate the bytes of the objects by size. The first object of a full sketch only sets the weights."""
        sizes = self.sizes[1:] if self._min_priority else self.sizes
        return ObjectSizes.of(sizes, np.maximum(sizes, self._min_priority))


def _priorities(hashes: Words, sizes: Ints) -> Floats:
    """Divide each size by a number from 0 to 1 that its hash gives."""
    fractions = ((hashes >> np.uint64(11)).view(np.int64) + 1) * 2.0**-53
    return np.maximum(sizes, 1) / fractions
