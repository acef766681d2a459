"""The sizes of objects, from the bytes that an access log shows as sent.

An HTTP cache stores a whole object, even if the client asks for two bytes of it. But a page can really shrink, and one
long response of a search says nothing about the others. So only a response that is known to be partial, or that looks
like an aborted download, takes the size of the whole object.
"""

from typing import Any

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Bools, Ints
from .._base.lazy import pa, pc

# The kind of a response, as the bits of a byte
HAS_CONTENT = 1
"""It answers a GET with the object, or with a part of it."""
IS_RANGE = 2
LACKS_BODY = 4

MIN_DOWNLOAD_BYTES = 100_000
MAX_ABORTED_SIZE = 0.1
"""A download counts as aborted below this share of its size."""
MIN_LONG_RESPONSES = 0.1
"""A path without ranges is a download only if this share of its responses is longer. All three are assumptions."""


def response_kinds(methods: Any, statuses: Any) -> NDArray[np.uint8]:
    """Return the kind of each response, given its method and its status as Arrow strings."""

    def is_among(column: Any, *values: str) -> Bools:
        return np.asarray(pc.is_in(column, pa.array(values)))

    has_content = is_among(methods, "GET") & is_among(statuses, "200", "206")
    lacks_body = is_among(methods, "HEAD") | is_among(statuses, "304")
    return (HAS_CONTENT * has_content + IS_RANGE * is_among(statuses, "206") + LACKS_BODY * lacks_body).astype(np.uint8)


def whole_sizes(ids: NDArray[np.integer], sizes: Ints, responses: NDArray[np.uint8]) -> Ints:
    """Return the size of the object of each request. It needs all requests for these objects, in any order."""
    largest_sizes = np.zeros(ids.max(initial=0) + 1, np.int64)
    np.maximum.at(largest_sizes, ids, np.where(responses & HAS_CONTENT > 0, sizes, 0))

    def count_of(mask: Bools) -> Ints:
        return np.bincount(ids[mask], minlength=len(largest_sizes))

    whole_size = largest_sizes[ids]
    is_short = sizes < MAX_ABORTED_SIZE * whole_size
    has_ranges = count_of(responses & IS_RANGE > 0) > 0
    has_long_responses = count_of(~is_short) >= MIN_LONG_RESPONSES * np.bincount(ids, minlength=len(largest_sizes))
    is_download = (largest_sizes > MIN_DOWNLOAD_BYTES) & (has_ranges | has_long_responses)
    is_partial = (responses & (IS_RANGE | LACKS_BODY) > 0) | (is_short & is_download[ids])
    return np.where(is_partial & (whole_size > 0), whole_size, sizes)
