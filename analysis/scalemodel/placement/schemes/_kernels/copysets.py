"""Copysets: rows of nodes, grouped by their first node."""

import numpy as np

from scalemodel._base.jit import kernel
from scalemodel._kernels.hashing import high_product


@kernel
def rows_of(hashes, starts):
    """Return each hashed key's row. The scaled hash selects a node, and its remainder one of that node's rows."""
    nodes = np.uint64(len(starts) - 1)
    found = np.empty(len(hashes), np.int64)
    for i in range(len(hashes)):
        node = np.int64(high_product(hashes[i], nodes))
        rest = hashes[i] * nodes  # modulo 2^64: how far into the node's interval
        found[i] = starts[node] + np.int64(high_product(rest, np.uint64(starts[node + 1] - starts[node])))
    return found
