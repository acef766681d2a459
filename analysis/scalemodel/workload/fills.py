"""Recognise a log that was recorded at a key-value cache: by its commands, or by the writes that fill its misses."""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Bools, Ints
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

MIN_FILL_EXCESS = 0.5
"""The share of the certain misses that a write follows, less that of the other reads. This is an assumption.

It is 0 for updates, and 1 for the fills of a cache that starts empty and evicts nothing.
"""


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


def fills_among(ids: NDArray[np.integer], writes: Bools, distances: Ints) -> Bools:
    """Return which writes are fills, given the smallest cache in which each request hits, or 0 if it always misses.

    An update also follows a read of its key, but whether or not that read missed. A log of such updates has no fills.
    In any other, a read that no write follows was a hit, and so was each read that needs no larger a cache.
    """
    misses = distances == 0
    reads, next_writes, _ = _reads_and_next_writes(ids, writes)
    is_followed = np.zeros(len(ids), bool)
    is_followed[reads] = True
    share_of_misses, share_of_others = (
        is_followed[group].sum() / max(group.sum(), 1) for group in (~writes & misses, ~writes & ~misses)
    )
    is_fill = np.zeros(len(ids), bool)
    has_missed = misses | (distances > distances[~writes & ~is_followed].max(initial=0))
    is_fill[next_writes[has_missed[reads]]] = share_of_misses - share_of_others > MIN_FILL_EXCESS
    return is_fill


def _are_fills(ids: NDArray[np.integer], writes: Bools) -> bool:
    *_, is_close = _reads_and_next_writes(ids, writes)
    return bool(is_close.sum() >= max(MIN_FILLS, MIN_FILLS_PER_WRITE * writes.sum()))


def _reads_and_next_writes(ids: NDArray[np.integer], writes: Bools) -> tuple[Ints, Ints, Bools]:
    """Return the positions of the reads whose key is next written, those of the writes, and which follow closely."""
    positions = np.argsort(ids, kind="stable")  # the requests of each key, in their order
    is_write = writes[positions]
    is_repeat = np.diff(ids[positions], prepend=-1) == 0
    pauses = np.where(is_repeat, np.diff(positions, prepend=0), len(positions))
    pairs = np.flatnonzero(is_write[1:] & ~is_write[:-1] & is_repeat[1:])
    return positions[pairs], positions[pairs + 1], MIN_PAUSE_RATIO * pauses[pairs + 1] <= pauses[pairs]
