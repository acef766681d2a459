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


@oracle_columns.for_few(2**20)
def _few_oracle_columns(records, position, keys, sizes, times, start):
    rows = slice(start, start + len(records))
    keys[rows] = records["id"]
    sizes[rows] = records["size"]
    times[rows] = records["time"]
    is_invalid = (records["next"] >= 0) & (records["next"] <= position + np.arange(len(records)))
    is_invalid |= np.diff(times[rows], prepend=times[start - 1] if start else 0.0) < 0
    return int(np.argmax(is_invalid)) if is_invalid.any() else -1
