"""The form in which every reader of traces returns its requests."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd
lazy import pyarrow.compute as pc

from .._base.arrays import Floats
from .._base.check import array_of, one_of, seconds, truths
from .._base.mapping import without_none
from .._io.encoding import NotUtf8
from ..errors import InputError, InputTypeError
from .fills import EXAMINED_REQUESTS, has_fills
from .operations import (
    FOREIGN,
    GET,
    IGNORED_COMMANDS,
    PASSES,
    SET,
    SETS_TTL,
    SHARED,
    effect_of,
    ignored_among,
    side_of,
    without_namespaces,
)
from .origin import Origin
from .responses import (
    HAS_STATUS,
    IS_AMONG_PATHS,
    are_paths,
    count_kinds,
    counted_as,
    http_operations,
    is_http_log,
    kind_of_method,
)
from .time_order import OrderingTimes

UNUSED_COLUMN = "the column"
"""With a name after it, a column of expiry that was not read."""

UNREAD_TTLS = "TTLs in an unknown form"
IGNORED_TTLS = "its TTLs"
SHORT_TTLS = "its TTLs within each day (the log has only dates)"
UNAPPLIED_TTLS = frozenset({IGNORED_TTLS, SHORT_TTLS})
AMBIGUOUS_CLOCK = (
    "the log has TTLs, but its times can be seconds or the serial dates of a spreadsheet: add the unit to the name of "
    "their column, as in 'time (s)' or 'time (days)'"
)
"""A reader adds this to `Columns.ignored`, and a replay that needs the TTLs refuses it."""


class ReadAgain(Exception):
    """The files must be read from the start with other options, such as another type of keys."""

    def __init__(self, **options: Any) -> None:
        super().__init__()
        self.options = options


class UnreadableRole(InputError):
    """The field of a role that nobody has named cannot be read. Files are then read again without that role."""

    def __init__(self, message: str, role: str = "") -> None:
        super().__init__(message)
        self.role = role


class NoRequests(InputError):
    """A trace is empty. If `skip_empty` has left nothing, its files are read again without that option."""

    def __init__(self, message: str = "the trace contains no requests") -> None:
        super().__init__(message)


@contextmanager
def reading_role(role: str, origin: Origin) -> Iterator[None]:
    """Turn an error about the values of a guessed role into `UnreadableRole`."""
    try:
        yield
    except NotUtf8:
        raise
    except (InputError, InputTypeError) as error:
        if any(other.name == role and other.is_guessed for other in origin.roles):
            raise UnreadableRole(str(error), role) from None
        raise


class Columns(NamedTuple):
    """A block of requests, as returned by a reader."""

    keys: Any
    sizes: Any = None
    times: Any = None
    writes: Any = None
    ttls: Any = None
    operations: Any = None
    responses: Any = None
    """The `Kinds` of a log with methods or statuses. They apply only if the whole log `is_http_log`."""
    spans: Any = None
    """In a sample, how many requests of the whole trace each row stands for."""
    ignored: frozenset[str] = frozenset()
    """The commands and columns that affect the hits of a real cache, but not those of a replay."""
    origin: Origin = Origin()

    @classmethod
    def joined(cls, blocks: Sequence[Columns]) -> Columns:
        """Join blocks of numpy arrays. A column that some block lacks is left out."""
        if len(blocks) == 1:
            return blocks[0]
        parts = {name: [getattr(block, name) for block in blocks] for name in ROW_FIELDS}
        columns: dict[str, Any] = {
            name: np.concatenate(part) for name, part in parts.items() if all(values is not None for values in part)
        }
        ignored = frozenset(name for block in blocks for name in block.ignored)
        return cls(**columns, ignored=ignored, origin=blocks[0].origin)

    def by_name(self) -> dict[str, Any]:
        """Return the columns that the block has."""
        return without_none({name: getattr(self, name) for name in ROW_FIELDS})

    def take(self, rows: Any) -> Columns:
        """Return some of the requests."""
        return self._replace(**{name: column[rows] for name, column in self.by_name().items()})

    def without_gaps(self, ordering_times: OrderingTimes) -> Columns:
        """Return a block in which a negative size counts as unknown, and a missing time as that of the row before."""
        sizes = None if self.sizes is None else np.maximum(self.sizes, 0)
        return self._replace(sizes=sizes, times=None if self.times is None else ordering_times.of(self.times))

    def with_verbs(self, verbs: Any, known_prefixes: set[str] | None = None) -> Columns:
        """Add the operations, which are Arrow strings. A missing one reads."""
        labels = verbs.unique().drop_null()
        codes = np.asarray(pc.index_in(verbs, labels).fill_null(-1))
        commands = [*without_namespaces(labels.to_pylist(), known_prefixes), "get"]
        is_write = np.array([side_of(command) != "read" for command in commands])
        return self._replace(
            writes=is_write[codes] if self.writes is None else self.writes,
            operations=np.array([*map(effect_of, commands)], np.uint8)[codes],
            responses=np.array([*map(kind_of_method, [*labels.to_pylist(), ""])], np.uint16)[codes],
            ignored=self.ignored | ignored_among(commands),
        )

    def counting(self, count: str) -> Columns:
        """Prepare the operations for `is_cache_log`, which then follows a `count` other than "auto"."""
        one_of(count, "count", ("auto", "reads", "requests"))
        operations = self.operations
        if operations is None and (writes := array_of(self.writes, "writes")).dtype.kind in "biuf":
            operations = np.where(writes, SET, GET).astype(np.uint8) | FOREIGN
        if count != "auto" and operations is not None:
            operations = operations % FOREIGN if count == "reads" else None
        responses = self.responses
        if responses is not None:
            if not (responses[:1] & HAS_STATUS).any() and are_paths(self.keys) and not self._fills_with_puts():
                responses = responses | np.uint16(IS_AMONG_PATHS)
            responses = counted_as(responses, count, self.writes)
        return self._replace(
            operations=operations, responses=responses, origin=self.origin._replace(count_option=count)
        )

    def _fills_with_puts(self) -> bool:
        """Return whether PUTs fill the misses, as in the log of a cache whose keys are paths."""
        return self._has_puts() and self._has_fills()

    def has_storing_writes(self) -> bool:
        """Return whether a block without statuses has the writes of a key-value cache: its PUTs, or marked fills."""
        rows = self.counting("auto")
        if rows.responses is None:
            return rows.operations is not None and rows._has_fills()
        return rows._has_puts() and not is_http_log(count_kinds(rows.responses))

    def _has_puts(self) -> bool:
        return self.operations is not None and bool((self.operations == SET | SHARED).any())

    def _has_fills(self) -> bool:
        ids, _ = pd.factorize(np.asarray(getattr(self.keys, "iloc", self.keys)[:EXAMINED_REQUESTS]))
        return has_fills(ids, self.operations)

    def with_effects(self, *, is_http: bool, is_cache_log: bool) -> Columns:
        """Return a block with the operations of its kind of log. In an HTTP log, 0 does not reach the cache."""
        if is_http:
            return self._replace(operations=http_operations(self.responses) % PASSES)
        return self._replace(operations=self.operations % FOREIGN if is_cache_log else None)

    def as_applied(self) -> Columns:
        """Return checked rows for a replay. TTLs apply unless all requests count. Without operations, rows read."""
        if self.origin.count_option == "requests":
            return self._replace(ttls=None, ignored=frozenset())
        if self.operations is None:
            rows = self._replace(ignored=self.ignored - IGNORED_COMMANDS)
            if self.ttls is None:
                return rows
            return rows._replace(operations=np.full(len(self.keys), GET, np.uint8)).as_applied()
        if self.ttls is None or not (has_ttl := np.isfinite(self.ttls)).any():
            return self._replace(ttls=None, ignored=self.ignored - {AMBIGUOUS_CLOCK})
        starts_ttl = has_ttl & ((self.operations == GET) | (self.operations & SETS_TTL > 0))
        if self.times is None or not starts_ttl.any():
            return self._replace(ttls=None, ignored=self.ignored - {SHORT_TTLS} | {IGNORED_TTLS})
        return self

    @property
    def has_fill_ttls(self) -> bool:
        """Whether some read has a TTL of its own, which starts anew wherever a cache has evicted the key."""
        return self.ttls is not None and bool((np.isfinite(self.ttls) & (self.operations == GET)).any())


ROW_FIELDS = Columns._fields[:-2]
"""The fields that have a value for each request."""


def checked_columns(part: Columns, n: int, start: int) -> dict[str, Any]:
    """Return the columns beside the keys as valid arrays, for `n` requests from the position `start` on."""
    columns: dict[str, NDArray] = {}
    for name in ROW_FIELDS[1:]:
        values = getattr(part, name)
        if values is None or not n:
            continue
        array = array_of(values, name)
        if name == "sizes" and array.ndim == 0:
            array = np.full(n, array)
        if array.shape != (n,):
            raise InputError(f"{name} must have one value for each of the {n} requests (got shape {array.shape})")
        columns[name] = array
    if "sizes" in columns:
        with reading_role("size", part.origin):
            sizes = _checked_sizes(columns["sizes"], start)
        is_ours = bool(part.origin.format) and sizes.flags.writeable  # a user may change an array that they passed
        columns["sizes"] = sizes.astype(np.int64, copy=not is_ours)
    if "times" in columns:
        with reading_role("time", part.origin):
            columns["times"] = _checked_times(columns["times"], start)
    if "writes" in columns:
        with reading_role("write", part.origin):
            columns["writes"] = truths(columns["writes"], "writes")
    if "ttls" in columns:
        columns["ttls"] = checked_ttls(columns["ttls"], start)
    return columns


def _checked_sizes(sizes: NDArray, start: int) -> NDArray:
    sizes = np.where(np.isnan(sizes), 0, sizes) if sizes.dtype.kind == "f" else sizes
    if sizes.dtype.kind == "f" and (np.abs(sizes) < 2.0**63).all() and (sizes == np.rint(sizes)).all():
        sizes = sizes.astype(np.int64)
    if sizes.dtype.kind == "f" and not np.isfinite(sizes).all():
        raise InputError(
            f"request {start + np.isfinite(sizes).argmin()} has no size; set its size in bytes, or remove the request"
        )
    if sizes.dtype.kind == "f" and (has_fraction := sizes % 1 > 0).any():
        raise InputTypeError(f"sizes must be whole numbers of bytes (got {sizes[has_fraction][0]:g})")
    if sizes.dtype.kind not in "iu":
        raise InputTypeError(f"sizes must be whole numbers of bytes (got type {sizes.dtype})")
    if (sizes < 0).any():
        index = int(np.argmax(sizes < 0))
        raise InputError(
            f"request {start + index} has a size of {sizes[index]} bytes; "
            "set a size of at least 1, or remove the request"
        )
    return sizes


def _checked_times(column: NDArray, start: int) -> Floats:
    times = seconds(column, "times", dates=True)
    if not np.isfinite(times).all():
        raise InputError(
            f"request {start + int(np.argmin(np.isfinite(times)))} has a missing or infinite timestamp; times "
            "must be finite numbers of seconds"
        )
    return times


def checked_ttls(column: Any, start: int = 0) -> Floats:
    """Return TTLs in seconds, with ``inf`` for no expiry. `start` is the position of the first request."""
    ttls = seconds(column, "ttls")
    if (ttls < 0).any():
        index = int(np.argmax(ttls < 0))
        raise InputError(
            f"request {start + index} has a TTL of {ttls[index]} s; a TTL must be a positive number of seconds, or "
            "0 or inf for no expiry"
        )
    return np.where(ttls > 0, ttls, np.inf)
