"""A table with a node for each remainder of the hash."""

import numpy as np

from scalemodel._base.jit import kernel

from ...._kernels.hashing import high_product


@kernel
def lookup(hashes, table, size):
    """Return the node of slot ``hash % size``; `table` is the table twice.

    The quotient by a rounded reciprocal is right or one too small, so the remainder may be one `size` too large: it
    falls into the second half.
    """
    reciprocal = np.uint64(0xFFFFFFFFFFFFFFFF) // size
    found = np.empty(len(hashes), np.int32)
    for i in range(len(hashes)):
        found[i] = table[hashes[i] - high_product(hashes[i], reciprocal) * size]
    return found
