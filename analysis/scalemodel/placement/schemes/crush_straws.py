"""Straw lengths in CRUSH's straw2 buckets, and the probability that each item wins."""

from decimal import Decimal, localcontext
from functools import cache
from typing import Any

import numpy as np

from ..._base.arrays import Floats

FINE_LOG_EXCESS = 0x147700000
"""Amount by which the entries of Ceph's fine logarithm table exceed the formula documented with it."""

IRREGULAR_EXCESS = dict.fromkeys([0, 1, 203, 216, 222, 233, 237, 238, 239, 243, 244, 245, 246, *range(248, 256)], 0) | {
    56: 5349423543, 127: 978272887, 134: 3588789699, 181: 4007963601, 184: 5423282374, 188: 2201924439,
    193: 3829329163, 198: 2511158352, 199: 2670353282, 200: 3807665761, 207: 5045407005, 210: 4635559705,
    212: 3670382136, 225: 3209098715, 227: 1514328412, 228: 2662093661, 229: 561838798, 231: 3537203756,
    235: 4861920976, 236: 5281046869, 240: 2650193875, 241: 4203558263, 247: 362109481,
}  # fmt: skip
"""Entries with a different excess, measured to within 100 units by comparing draws in crushtool 16.2.15."""


@cache
def straw_lengths() -> Floats:
    """Return ``2^48 - crush_ln(u) + 1/2`` for the 65536 values of a 16-bit hash: the lengths that straw2 divides.

    ``crush_ln(u)`` is 2^44 log2(u + 1) by two tables: for ``1 + k / 128``, and for the rest ``1 + k / 2^15``.
    """
    coarse_steps = np.arange(129, dtype=np.uint64)
    fine_steps = np.arange(256, dtype=np.uint64)
    reciprocals = -(-(2**48 * 128) // (128 + coarse_steps.astype(object)))  # rounded up
    logs = np.array([_log2(128 + k, 128) for k in range(129)], np.uint64)
    logs[128] = 0xFFFF00000000
    fine_logs = np.array(
        [_log2(2**15 + k, 2**15) + IRREGULAR_EXCESS.get(k, FINE_LOG_EXCESS) for k in range(len(fine_steps))], np.uint64
    )

    x = np.arange(1, 65537, dtype=np.uint64)
    shift = np.maximum(15 - np.floor(np.log2(x.astype(np.float64))), 0).astype(np.uint64)
    x <<= shift
    k = (x >> np.uint64(8)) - np.uint64(128)
    fine_index = (x * reciprocals.astype(np.uint64)[k]) >> np.uint64(48)
    log = ((np.uint64(15) - shift) << np.uint64(44)) + (
        (logs[k] + fine_logs[fine_index & np.uint64(255)]) >> np.uint64(4)
    )
    return (2**48 - log.astype(np.int64)) + 0.5


def _log2(numerator: int, denominator: int) -> int:
    """Return ``2^48 log2(numerator / denominator)``, rounded down."""
    with localcontext(prec=40):
        return int(2**48 * (Decimal(numerator) / denominator).ln() / Decimal(2).ln())


@cache
def straw_chances(weights: tuple[int, ...]) -> Floats:
    """Return the probability of each item in a straw2 bucket, assuming independent, uniform 16-bit hashes.

    The probabilities are nearly proportional to the weights. Draws are coarse, so early items gain from ties: by 0.03%
    with 10 items, and by 0.3% with 200.
    """
    lengths = {weight: np.sort(np.floor(straw_lengths() / weight)) for weight in set(weights)}
    hash_count = len(straw_lengths())
    item_counts = {weight: weights.count(weight) for weight in lengths}

    def log_win_probability(rival: int, weight: int, side: Any) -> Floats:
        with np.errstate(divide="ignore"):
            return np.log1p(-np.searchsorted(lengths[rival], lengths[weight], side) / hash_count)

    # Ties go to the earlier item, so an item must beat earlier rivals strictly.
    log_strict_win = {(a, b): log_win_probability(a, b, "right") for a in lengths for b in lengths}
    log_weak_win = {(a, b): log_win_probability(a, b, "left") for a in lengths for b in lengths}
    earlier_counts = dict.fromkeys(lengths, 0)
    chances = []
    for weight in weights:
        log_chance = np.zeros(hash_count)
        for rival in lengths:
            later_count = item_counts[rival] - earlier_counts[rival] - (rival == weight)
            if earlier_counts[rival]:
                log_chance += earlier_counts[rival] * log_strict_win[rival, weight]
            if later_count:
                log_chance += later_count * log_weak_win[rival, weight]
        chances.append(np.exp(log_chance).mean())
        earlier_counts[weight] += 1
    return np.array(chances)
