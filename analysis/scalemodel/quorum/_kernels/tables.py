"""Truth tables of many expressions at once. Bit s of a table is set if the node set s is a quorum.

Bit i of s stands for node i. A table is a row of 64-bit words.
"""

import numpy as np

from scalemodel._base.jit import compiled_late, kernel

ONE = np.uint64(1)
ZERO = np.uint64(0)


@compiled_late
def build(thresholds, starts, parts, tables, out, first):
    """Fill the rows `first`, … of `out`: gate i needs ``thresholds[i]`` of ``parts[starts[i]:starts[i + 1]]``.

    Parts are rows of `tables`, which may be `out` itself if a gate's parts come before it.
    """
    words = tables.shape[1]
    most = 0
    for i in range(len(thresholds)):
        most = max(most, thresholds[i])
    row = np.empty(most + 1, np.uint64)
    for i in range(len(thresholds)):
        k = thresholds[i]
        for word in range(words):
            row[0] = ~ZERO
            for j in range(1, k + 1):
                row[j] = ZERO
            for at in range(starts[i], starts[i + 1]):
                table = tables[parts[at], word]
                for j in range(k, 0, -1):
                    row[j] |= row[j - 1] & table
            out[first + i, word] = row[k]


@compiled_late
def first_of(tables, order):
    """Return for each table the first position in `order` whose set is a quorum; the full set must be one."""
    found = np.empty(len(tables), np.int64)
    for i in range(len(tables)):
        at = 0
        while not (tables[i, order[at] >> 6] >> np.uint64(order[at] & 63)) & ONE:
            at += 1
        found[i] = at
    return found


@kernel
def missing(tables, weights):
    """Return for each table the sum of the weights of the sets that are not quorums."""
    out = np.zeros(len(tables))
    for i in range(len(tables)):
        for s in range(len(weights)):
            if not (tables[i, s >> 6] >> np.uint64(s & 63)) & ONE:
                out[i] += weights[s]
    return out
