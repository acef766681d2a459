"""Warnings about samples that cannot stand for their trace. Each names a sampling rate that can."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import numpy as np

from .._base.arrays import Floats, Ints
from .._base.check import warn
from ..display import format_bytes, format_count, format_share
from .admission import SizeLimit

MAX_LOST_BYTES = 0.1
"""Share of the bytes that a sample's cache may refuse. The size for a miss ratio is off by about as much."""

MIN_RELIABLE_KEYS = 1000
"""With 140 keys in a sample, curves of a Twitter trace were 3 to 4 points off on average, and up to 27."""

ADVISED_RATES = tuple(float(f"{digit}e{exponent}") for exponent in range(-9, 0) for digit in (1, 2, 5))


class ObjectSizes(NamedTuple):
    """The sizes of objects in ascending order, and the bytes of all objects before each, with their total last."""

    sizes: Ints
    cumulative_bytes: Floats

    @classmethod
    def of(cls, sizes: Ints, weights: Floats | None = None) -> ObjectSizes:
        """Sort some objects. In a sample, their `weights` are the bytes that each stands for."""
        if weights is None:
            sizes = np.sort(sizes)
            return cls(sizes, np.append(0.0, np.cumsum(sizes, dtype=float)))
        order = np.argsort(sizes, kind="stable")
        return cls(sizes[order], np.append(0.0, np.cumsum(weights[order])))

    def lost_shares(self, cache_sizes: Ints, rate: float, size_limit: float) -> Floats:
        """Return the share of the bytes that fit each cache, but not its scaled copy, which fits some object."""
        scaled_sizes = np.maximum(np.rint(cache_sizes * rate), self.sizes[0])
        real_bytes, scaled_bytes = (
            self.cumulative_bytes[np.searchsorted(self.sizes, np.minimum(limits, size_limit), "right")]
            for limits in (cache_sizes, scaled_sizes)
        )
        return np.maximum(real_bytes - scaled_bytes, 0) / np.maximum(real_bytes, 1)


def warn_of_large_objects(
    objects: ObjectSizes, rate: float, sizes_at: Callable[[float], Ints], options: Mapping[str, Any]
) -> None:
    """Warn if scaled caches refuse objects that fill the real ones. Default sizes depend on the rate."""
    admission = options.get("admission")
    size_limit = admission.bytes if isinstance(admission, SizeLimit) else np.inf

    def lost_shares(rate: float) -> Floats:
        return objects.lost_shares(sizes_at(rate), rate, size_limit)

    shares = lost_shares(rate)
    if shares.max() <= MAX_LOST_BYTES:
        return
    largest_size = int(sizes_at(rate)[shares > MAX_LOST_BYTES][-1])
    warn(
        f"the miss ratios of caches up to {format_bytes(largest_size)} can be far off, because objects with up to "
        f"{format_share(shares.max())} of the bytes fit such a cache, but not the smaller cache of a sample: "
        + rate_advice(rate, lambda other: float(lost_shares(other).max()) <= MAX_LOST_BYTES)
    )


def few_keys_text(sample_keys: float, rate: float) -> str:
    """Return how many keys a sample has, and which rate gives enough."""
    advice = rate_advice(rate, lambda other: sample_keys * other / rate >= MIN_RELIABLE_KEYS)
    return f"a sample has about {format_count(round(sample_keys))} keys, and needs {MIN_RELIABLE_KEYS:,}: {advice}"


def rate_advice(rate: float, is_enough: Callable[[float], bool]) -> str:
    """Name the lowest round rate above `rate` that is enough, or else the exact method."""
    for other in ADVISED_RATES:
        if other > rate and is_enough(other):
            return f"set rate={other:g} (--rate {other:g}) or more"
    return 'use the method "exact", which needs the whole trace in memory'
