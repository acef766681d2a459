"""Files with a request count per key instead of individual requests: a table, or the output of `uniq -c`."""

import re
from collections.abc import Callable, Iterable

import numpy as np

from .._base.keys import COUNT_COLUMN_NAMES
from .._base.lazy import pa, pc, pd
from .._tables import Table
from ..errors import InputError
from .popularity import Empirical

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


def count_column(table: Table, key_column: str, time_names: Iterable[str]) -> str | None:
    """Return the column with the request count of each key, or None if every row is one request."""
    name = table.find(*COUNT_COLUMN_NAMES)
    keys = table.examples(key_column)
    if name in (None, key_column) or table.find(*time_names) or len(set(keys)) < len(keys):
        return None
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
