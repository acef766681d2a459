"""Files with a request count per key instead of individual requests: a table, or the output of `uniq -c`."""

import re
from collections.abc import Callable, Iterable
from typing import Any

import numpy as np
lazy import pandas as pd
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.keys import COUNT_COLUMN_NAMES
from .._io.encoding import check_decoded
from .._tables import Table, plain
from ..errors import InputError
from .popularity import Empirical
from .time_columns import TIME_NAMES

UNIQ_LINE = re.compile(r"\s*(?P<count>\d+) (?P<key>\S.*?)\s*")
"""A line of `uniq -c` output, whose counts are right-aligned."""


class Counted(InputError):
    """The file holds request counts, which are enough to compute load balance but not to simulate a cache.

    Attributes
    ----------
    popularity : callable
        Reads the key popularity from the file.
    """

    def __init__(self, popularity: Callable[[], Empirical]) -> None:
        super().__init__("contains request counts per key, but a trace of individual requests in order is needed")
        self.popularity = popularity


def _count_name(names: Iterable[str], key_column: str) -> str | None:
    """Return the column that is named like counts, unless the table has times."""
    column_by_plain_name = {plain(name): name for name in names if name != key_column}
    if any(plain(name) in column_by_plain_name for name in TIME_NAMES):
        return None
    return next(filter(None, map(column_by_plain_name.get, map(plain, COUNT_COLUMN_NAMES))), None)


def refuse_counts(names: Iterable[str], key_column: str, read: Callable[[list[str]], Iterable[Any]]) -> None:
    """Raise `Counted` if a Parquet or npz table has a count for each key. `read` yields the blocks of some columns."""
    if (count_name := _count_name(names, key_column)) is None:
        return
    parts = []
    for block in read([key_column, count_name]):
        keys = np.asarray(block[key_column])
        counts = np.asarray(block[count_name])
        if keys.ndim != 1 or counts.shape != keys.shape or counts.dtype.kind not in "iuf":
            return
        parts.append(pd.Series(counts, keys))
        if parts[-1].index.has_duplicates or parts[-1].index.hasnans:
            return
    if parts and (count_by_key := pd.concat(parts).fillna(0)).index.is_unique:
        raise Counted(lambda: Empirical(count_by_key.to_numpy(), count_by_key.index.to_numpy()))


def count_column(table: Table, key_column: str) -> str | None:
    """Return the column with the request count of each key, or None if every row is one request."""
    name = _count_name(table.names, key_column)
    keys = table.examples(key_column)
    if name is None or len(set(keys)) < len(keys):
        return None
    check_decoded(table.examples(name))
    return name if all(re.fullmatch(r"\d[\d.,]*", example) for example in table.examples(str(name))) else None


def popularity_from_table(table: Table, key_column: str, count_name: str) -> Empirical:
    """Return the key popularity from a table of counts."""
    blocks = list(table.blocks(texts=[key_column], numbers=[count_name]))
    return _popularity(
        pa.chunked_array([block[key_column] for block in blocks]),
        np.concatenate([block[count_name] for block in blocks]),
    )


def popularity_from_lines(lines: Iterable[str]) -> Empirical:
    """Return the key popularity from the output of `uniq -c`.

    Examples
    --------
    >>> popularity_from_lines(["   1936 u0", "      7 a b"]).keys.tolist()
    ['u0', 'a b']
    """
    matches = [UNIQ_LINE.fullmatch(line) for line in map(str, lines) if line.strip()]
    pairs = [(match["key"], float(match["count"])) for match in matches if match]
    return _popularity(pa.array([key for key, _ in pairs], pa.string()), np.array([count for _, count in pairs]))


def _popularity(keys: object, counts: np.ndarray) -> Empirical:
    sums = pd.Series(counts).groupby(pd.Series(keys, dtype="str"), sort=False).sum()
    all_integers = pc.all(pc.match_substring_regex(pa.array(sums.index, pa.string()), r"^(0|-?[1-9]\d{0,17})$")).as_py()
    return Empirical(sums.to_numpy(), sums.index.to_numpy().astype(np.int64 if all_integers else object))
