"""BinomialHash: the buckets are the nodes of a binary tree, of which only the last level can be incomplete.

A key draws from the complete tree until it hits a bucket that exists. It stays there only if that bucket is in the last
level, and otherwise goes where it would go without that level. The arithmetic gives the buckets of SUPSI's engine.
"""

import numpy as np

from scalemodel._base.jit import inlined, kernel

from .engines import hash1
from .hashes import highest_bit
from .jump import lcg

U64 = np.uint64
MAX_REDRAWS = 4


@inlined
def scrambled(bits, span):
    """Return further random bits, which differ for each power of two `span`."""
    state = lcg(bits)
    return state * state * (span - U64(1)) >> U64(32)


@inlined
def bucket_in_tree(bits, span):
    """Return a uniform bucket below a power of two. The position within a level does not depend on that power."""
    low_bits = bits & (span - U64(1))
    if not low_bits:
        return low_bits
    level = highest_bit(low_bits)
    return level | (scrambled(bits, level) & (level - U64(1)))


@kernel
def lookup(hashes, n):
    """Return the bucket of each hashed key, out of n."""
    buckets = np.zeros(len(hashes), np.int32)
    if n == 1:
        return buckets
    last_level = highest_bit(U64(n - 1))
    span = last_level + last_level
    for key in range(len(hashes)):
        first_bits = bits = hash1(hashes[key])
        bucket = bucket_in_tree(bits, span)
        redraws = 0
        while bucket >= U64(n) and redraws < MAX_REDRAWS:
            bits = scrambled(bits, span)
            bucket = bucket_in_tree(bits, span)
            redraws += 1
        if redraws and not last_level <= bucket < U64(n):  # a first draw in a lower level is that bucket already
            bucket = bucket_in_tree(first_bits, last_level)
        buckets[key] = bucket
    return buckets
