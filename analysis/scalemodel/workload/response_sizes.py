"""The sizes of objects, from the bytes that an HTTP log shows as sent.

An HTTP cache stores a whole object, even if the client asks for two bytes of it. But a page can really shrink, and one
long response of a search says nothing about the others. So only a response that is known to be partial, or that looks
like an aborted download, takes the size of the whole object.
"""

import numpy as np
from numpy.typing import NDArray

from .._base.arrays import Bools, Ints
from .responses import HAS_CONTENT, HAS_OTHER_METHOD, IS_RANGE, LACKS_BODY, Kinds

MIN_DOWNLOAD_BYTES = 100_000
MAX_ABORTED_SIZE = 0.1
"""A download counts as aborted below this share of its size."""
MIN_LONG_RESPONSES = 0.1
"""A path without ranges is a download only if this share of its responses is longer. All three are assumptions."""


def whole_sizes(ids: NDArray[np.integer], sizes: Ints, responses: Kinds) -> Ints:
    """Return the size of the object of each request. It needs all requests for these objects, in any order."""
    largest_sizes = np.zeros(ids.max(initial=0) + 1, np.int64)
    np.maximum.at(largest_sizes, ids, np.where(responses & HAS_CONTENT > 0, sizes, 0))

    def count_of(mask: Bools) -> Ints:
        return np.bincount(ids[mask], minlength=len(largest_sizes))

    whole_size = largest_sizes[ids]
    is_read = responses & HAS_OTHER_METHOD == 0
    is_short = sizes < MAX_ABORTED_SIZE * whole_size
    has_ranges = count_of(is_read & (responses & IS_RANGE > 0)) > 0
    has_long_responses = count_of(is_read & ~is_short) >= MIN_LONG_RESPONSES * count_of(is_read)
    is_download = (largest_sizes > MIN_DOWNLOAD_BYTES) & (has_ranges | has_long_responses)
    is_partial = (responses & (IS_RANGE | LACKS_BODY) > 0) | (is_short & is_download[ids])
    return np.where(is_read & is_partial & (whole_size > 0), whole_size, sizes)
