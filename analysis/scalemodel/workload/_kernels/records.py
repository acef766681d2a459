"""Check and convert binary records in one pass."""

import numpy as np

from scalemodel._base.jit import kernel


@kernel
def oracle_columns(records, position, keys, sizes, times, start):
    """Fill three columns from row `start` on. The first of the oracleGeneral `records` has a `position` in its file.

    Return the index of the first record whose time falls or whose next use is not ahead, or -1 if there is none.
    """
    last_time = times[start - 1] if start else 0.0
    for i in range(len(records)):
        record = records[i]
        time = np.float64(record["time"])
        if time < last_time or 0 <= record["next"] <= position + i:
            return i
        keys[start + i] = record["id"]
        sizes[start + i] = record["size"]
        times[start + i] = time
        last_time = time
    return -1
