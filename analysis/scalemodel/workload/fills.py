"""Recognise a log that was recorded at a key-value cache: by its commands, or by the writes that fill its misses."""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Bools
from .operations import COUNTS, FOREIGN, SET, STORES

EXAMINED_REQUESTS = 50_000
"""The start of a trace is assumed to be typical of the rest."""

MIN_PAUSE_RATIO = 10
"""A fill follows its read this many times sooner than that read followed the key's previous request.

This is an assumption.
"""

MIN_FILLS = 5
MIN_FILLS_PER_WRITE = 0.5
"""Both limits are assumptions. They lie well above chance: of independent writes, at most a tenth look like fills."""


def is_cache_log(ids: NDArray[np.integer], operations: NDArray[np.uint8]) -> bool:
    """Return whether requests in arrival order have a form of ``set``, only the commands of a cache, or fills."""
    return has_cache_commands(operations) or has_fills(ids, operations)


def has_cache_commands(operations: NDArray[np.uint8]) -> bool:
    """Return whether some operation is a form of ``set``, or all are commands of a cache."""
    return bool((operations == SET).any() or not (operations & FOREIGN).any())


def has_fills(ids: NDArray[np.integer], operations: NDArray[np.uint8]) -> bool:
    """Return whether the writes among the first requests look like fills. A sample would hide their short pauses."""
    return _are_fills(ids[:EXAMINED_REQUESTS], operations[:EXAMINED_REQUESTS] & COUNTS == 0)


def fill_share(ids: NDArray[np.integer], operations: NDArray[np.uint8]) -> float:
    """Return the share of the first requests that store a key which is also read, if these look like fills; or 0."""
    ids = ids[:EXAMINED_REQUESTS]
    operations = operations[:EXAMINED_REQUESTS]
    is_read = operations & COUNTS > 0
    is_store = ~is_read & (operations & STORES > 0) & np.isin(ids, ids[is_read])
    is_use = is_read | is_store
    return float(is_store.mean()) if _are_fills(ids[is_use], is_store[is_use]) else 0.0


def fills_among(ids: NDArray[np.integer], writes: Bools, misses: Bools | None = None) -> Bools:
    """Return which writes follow a read of their key closely, or follow one that is known to be among the `misses`."""
    positions = np.argsort(ids, kind="stable")  # the requests of each key, in their order
    is_write = writes[positions]
    is_repeat = np.diff(ids[positions], prepend=-1) == 0
    pauses = np.where(is_repeat, np.diff(positions, prepend=0), len(positions))
    follows_miss = MIN_PAUSE_RATIO * pauses[1:] <= pauses[:-1]
    if misses is not None:
        follows_miss |= misses[positions[:-1]] & is_repeat[1:]
    is_fill = np.zeros(len(ids), bool)
    is_fill[positions[1:]] = is_write[1:] & ~is_write[:-1] & follows_miss
    return is_fill


def _are_fills(ids: NDArray[np.integer], writes: Bools) -> bool:
    return bool(fills_among(ids, writes).sum() >= max(MIN_FILLS, MIN_FILLS_PER_WRITE * writes.sum()))
