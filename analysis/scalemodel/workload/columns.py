"""The form in which every reader of traces returns its requests."""

from typing import Any, NamedTuple

import numpy as np

from .._base.check import array_of, one_of
from .._base.lazy import pc
from .operations import FOREIGN, GET, SET, effect_of, ignored_among, side_of, without_namespaces


class Columns(NamedTuple):
    """A block of requests, as returned by a reader."""

    keys: Any
    sizes: Any = None
    times: Any = None
    writes: Any = None
    ttls: Any = None
    operations: Any = None
    ignored: frozenset[str] = frozenset()
    """The commands and columns that affect the hits of a real cache, but not those of a replay."""

    def take(self, rows: Any) -> "Columns":
        """Return some of the requests."""
        columns = {name: getattr(self, name) for name in ROW_FIELDS}
        return self._replace(**{name: column[rows] for name, column in columns.items() if column is not None})

    def with_verbs(self, verbs: Any, known_prefixes: set[str] | None = None) -> "Columns":
        """Add the operations, which are Arrow strings. A missing one reads."""
        labels = verbs.unique().drop_null()
        codes = np.asarray(pc.index_in(verbs, labels).fill_null(-1))
        commands = [*without_namespaces(labels.to_pylist(), known_prefixes), "get"]
        is_write = np.array([side_of(command) != "read" for command in commands])
        return self._replace(
            writes=is_write[codes] if self.writes is None else self.writes,
            operations=np.array([*map(effect_of, commands)], np.uint8)[codes],
            ignored=self.ignored | ignored_among(commands),
        )

    def counting(self, count: str) -> "Columns":
        """Prepare the operations for `is_cache_log`, which then follows a `count` other than "auto"."""
        one_of(count, "count", ("auto", "reads", "requests"))
        operations = self.operations
        if operations is None and (writes := array_of(self.writes, "writes")).dtype.kind in "biuf":
            operations = np.where(writes, SET, GET).astype(np.uint8) | FOREIGN
        if operations is None or count == "requests":
            return self._replace(operations=None)
        return self._replace(operations=operations % FOREIGN if count == "reads" else operations)


ROW_FIELDS = Columns._fields[:-1]
"""The fields that have a value for each request."""
