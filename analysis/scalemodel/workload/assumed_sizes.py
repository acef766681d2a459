"""Which objects a log gives no size, although a cache stores them.

A miss has no size in many logs, so a key that is requested once never has one. Such keys are what fills an LRU cache.
They get the mean size, as does a page that has only 304s or HEADs. There are two exceptions:

- With a status such as 204 or 301, a response of 0 bytes is an empty object. So is a 200 of 0 bytes, unless the log
  omits the sizes of misses. A log omits them if most of its pages with a size lack that size in their first 200.
- In a log with writes and with the sizes of reads, a key that is never written is absent, and takes no space.
"""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Bools, Ints
from .._base.server_memory import KEY_OVERHEAD, ROUNDING_SHARE
from ..display import format_count
from .responses import HAS_CONTENT, LACKS_BODY, MUST_MISS, SHOWS_HTTP, Kinds

MONITOR_SIZES = "a MONITOR log is read without sizes"
OBJECTS_TO_BYTES = f"multiply the objects by ({1 + ROUNDING_SHARE:g} × their mean size + {KEY_OVERHEAD} B)"
"""How to find the memory of Redis from a number of objects."""


def sized_and_unsized_keys(ids: NDArray[np.integer], sizes: Ints, stores: Bools, reads: Bools) -> tuple[Bools, Bools]:
    """Return for each object of a log of keys whether it has a size, and whether it lacks one.

    `stores` marks the requests that can store their object. An object that is empty or never stored is neither.
    """
    has_size = _any_by_object(ids, sizes > 0)
    writes = stores & ~reads
    if not writes.any() or (reads.any() and not sizes[reads].any()):
        return has_size, ~has_size & _any_by_object(ids, stores)
    # Reads show their sizes, so a key that is never written is absent. If writes show theirs too, 0 is an empty value.
    return has_size, ~has_size & _any_by_object(ids, writes) & ~sizes[writes].any()


def sized_and_unsized_pages(ids: NDArray[np.integer], sent_sizes: Ints, responses: Kinds) -> tuple[Bools, Bools]:
    """Return the same for an HTTP log.

    A status with a body, such as 200 or 301, shows that 0 bytes are no omission, unless the log omits sizes of misses.
    """
    is_stored = responses & MUST_MISS == 0
    lacks_body = responses & LACKS_BODY > 0
    shows_size = is_stored & (sent_sizes > 0)
    if _counts_headers(ids, sent_sizes, shows_size & ~lacks_body, shows_size & lacks_body):
        shows_size &= ~lacks_body
    has_size = _any_by_object(ids, shows_size)
    is_complete = is_stored & ~lacks_body & (responses & SHOWS_HTTP > 0)
    has_content = is_complete & (responses & HAS_CONTENT > 0)
    if _omits_misses(ids, sent_sizes, has_content & has_size[ids]):
        is_complete &= ~has_content
    return has_size, ~has_size & ~_any_by_object(ids, is_complete) & _any_by_object(ids, is_stored)


def _omits_misses(ids: NDArray[np.integer], sent_sizes: Ints, is_chosen: Bools) -> bool:
    """Return whether most objects lack a size in the first of some responses, which is the one that must miss."""
    (rows,) = np.nonzero(is_chosen)
    if sent_sizes[rows].all():
        return False
    first_rows = rows[np.unique(ids[rows], return_index=True)[1]]
    return bool((sent_sizes[first_rows] == 0).mean() > 0.5)


def _counts_headers(ids: NDArray[np.integer], sent_sizes: Ints, with_body: Bools, without_body: Bools) -> bool:
    """Return whether a 304 or a HEAD is logged with the bytes of its headers, and not with the size of its object."""
    if not without_body.any():
        return False
    body_sizes = np.zeros(ids.max() + 1, np.int64)
    np.maximum.at(body_sizes, ids[with_body], sent_sizes[with_body])
    whole_sizes = body_sizes[ids[without_body]]
    return bool((sent_sizes[without_body] < whole_sizes).sum() > (sent_sizes[without_body] == whole_sizes).sum())


def _any_by_object(ids: NDArray[np.integer], is_chosen: Bools) -> Bools:
    has_chosen = np.zeros(ids.max() + 1, np.bool_)
    has_chosen[ids[is_chosen]] = True
    return has_chosen


def unsized_text(objects: int, *, is_estimate: bool = False) -> str:
    """Say how many objects have the mean size. The text is empty if there are none."""
    if not objects:
        return ""
    count = f"{'about ' if is_estimate else ''}{format_count(objects)} {'object' if objects == 1 else 'objects'}"
    return f"The mean size is assumed for {count} without a size in the log"
