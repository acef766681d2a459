"""The hash functions for the engines of the SUPSI benchmark: of a key alone, with one salt, and with two.

Results are Java longs with the sign removed. Salts are Java's 32-bit integers, zero-extended.
"""

import numpy as np

from scalemodel._base.jit import inlined
from scalemodel._kernels.hashing import fmix64

POSITIVE = np.uint64(0x7FFFFFFFFFFFFFFF)
SALT = np.uint64(0x9E3779B97F4A7C15)
SECOND_SALT = np.uint64(0xC2B2AE3D27D4EB4F)


@inlined
def hash1(key):
    """Hash a key."""
    return fmix64(key) & POSITIVE


@inlined
def hash2(key, salt):
    """Hash a key with a salt."""
    return fmix64(key ^ (np.uint64(salt) * SALT)) & POSITIVE


@inlined
def hash3(key, salt, second):
    """Hash a key with two salts."""
    return fmix64(key ^ (np.uint64(salt) * SALT) ^ (np.uint64(second) * SECOND_SALT)) & POSITIVE
