"""Text traces: tables, key lists and logs. By default, the format is detected from the content."""

import re
from collections.abc import Callable, Iterable, Iterator
from itertools import groupby
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np

from .._base.check import array_of, floats, nearest, one_of, quoted, warn
from .._base.keys import COUNT_COLUMN_NAMES, KEY_COLUMN_NAMES
from .._base.lazy import pa, pc, pd
from .._base.mapping import without_none
from .._tables import Table, Text, is_value, plain
from .._tables.column_units import epoch_unit
from .._tables.layout import SEPARATORS
from ..errors import InputError, malformed_as
from . import logs
from .counted import UNIQ_LINE, Counted, count_column, popularity_from_lines, popularity_from_table
from .operations import FOREIGN, GET, SET, side_of
from .time_columns import TIME_NAMES, TimeColumns, to_seconds
from .time_order import runs_like_a_clock

COLUMN_NAMES_BY_ROLE = {
    "key": KEY_COLUMN_NAMES,
    "size": ("size", "size_bytes", "obj_size", "object_size", "bytes"),
    "time": TIME_NAMES,
    "write": ("write", "is_write"),
    "ttl": ("ttl", "ttl_s"),
}
"""Column names that are recognised when no column is specified."""

OPERATION_COLUMNS = ("op", "operation", "command", "cmd", "method", "verb")
"""Columns that name the operation of each request. It also marks the writes, if no other column does."""

_TRUE_WORDS = ("true", "1", "1.0", "yes", "t", "w", "write")
_FALSE_WORDS = ("false", "0", "0.0", "no", "f", "r", "read")

_FIELD_SEPARATOR = re.compile(r"[\s,;|]+")
_TIME_FIELD = re.compile(
    r'(?:\w+=)?["\[]?(?:1\d{9}(?:\d{3}){0,3}(?:\.\d+)?'
    r'|(?:[\d-]{10}T|\d\d/\w{3}/\d{4}:)?\d\d:\d\d:\d\d[-+:.\dZ]*)["\]]?'
)
"""A Unix time or a time of day, which may have a name or brackets."""

Source = Path | Callable[[], Any]
RequestedColumns = dict[str, str | None]


class Columns(NamedTuple):
    """A block of requests, as returned by a reader."""

    keys: Any
    sizes: Any = None
    times: Any = None
    writes: Any = None
    ttls: Any = None
    operations: Any = None

    def take(self, rows: Any) -> "Columns":
        """Return some of the requests."""
        return Columns(*(None if column is None else column[rows] for column in self))

    def with_verbs(self, verbs: Any) -> "Columns":
        """Add the operations, which are Arrow strings."""
        writes = logs.is_write(verbs) if self.writes is None else self.writes
        return self._replace(writes=writes, operations=logs.operations_of(verbs))

    def counting(self, count: str) -> "Columns":
        """Prepare the operations for `is_cache_log`, which then follows a `count` other than "auto"."""
        one_of(count, "count", ("auto", "reads", "requests"))
        operations = self.operations
        if operations is None and (writes := array_of(self.writes, "writes")).dtype.kind in "biuf":
            operations = np.where(writes, SET, GET).astype(np.uint8) | FOREIGN
        if operations is None or count == "requests":
            return self._replace(operations=None)
        return self._replace(operations=operations % FOREIGN if count == "reads" else operations)


class KeyTypeMismatch(Exception):
    """The keys of a table do not have the type that they were read as."""


def detect_text_format(source: Source, column: str | None = None) -> str:
    """Detect the format of a text file: "txt" for one key per line, or a table or log format.

    Raises
    ------
    InputError
        If the lines have several fields, and the key field cannot be identified.
    """
    with Text(source if isinstance(source, Path) else source()) as text:
        lines = [line.rstrip("\r") for line in text.read(2**16).decode("utf-8", "ignore").split("\n")]
    complete_lines = [line for line in (lines[:-1] if len(lines) > 1 else lines) if line.strip()]
    if not complete_lines:
        return "txt"
    if logs.ACCESS_LINE_START.match(complete_lines[0]):
        return "access-log"
    if any(map(logs.MONITOR_LINE_START.match, complete_lines[:2])):  # the first may be "OK"
        return "redis-monitor"
    if re.match(r'\{\s*"', complete_lines[0]):
        raise InputError("it contains JSON lines; extract the keys first, for example with jq -r .key FILE > keys.txt")
    count_matches = [UNIQ_LINE.fullmatch(line) for line in complete_lines]
    if (
        complete_lines[-1][0] == " "
        and all(count_matches)
        and len({match["key"] for match in count_matches if match}) == len(complete_lines)
    ):
        return "uniq"
    if column is not None and str(column).isdecimal():
        return "csv" if Table(source, named=False).layout.separator else "fields"
    fields = [line.split() for line in complete_lines]
    widths = {len(line_fields) for line_fields in fields}
    if len(widths) == 1 and widths != {1}:
        if min(widths) > 2 and all(
            re.fullmatch(r"\d+(\.\d+)?", field) for line_fields in fields for field in line_fields
        ):
            return "webcachesim"
        if is_value(fields[0][0]) and is_value(fields[-1][0]):
            raise InputError(f"each line has {_key_field_advice(complete_lines[0])}")
    has_no_separator = not any(separator in line for line in complete_lines for separator in SEPARATORS)
    if not has_no_separator and (_is_table(source) or (column is not None and Table(source).find(column))):
        return "csv"
    if times := _times_of_records(complete_lines[1:] or complete_lines):  # the first line may be a header
        advice = _key_field_advice(complete_lines[0])
        if column is not None:
            raise InputError(f"it has no column {column!r}, and each line has {advice}")
        _refuse_log(complete_lines, times)
        warn(f"whole lines of the trace are read as keys, although they have a time among their {advice}")
    return "txt"


def _key_field_advice(line: str) -> str:
    return (
        f"{len(_FIELD_SEPARATOR.split(line.strip()))} fields, as in {quoted(line)}; select the key field "
        "(for example --column 2), or use --format txt if the whole line is the key. In a plan, write "
        'trace = { file = "...", column = 2 }, or format = "txt" in place of the column'
    )


def _times_of_records(lines: list[str]) -> list[str]:
    """Return the times of the lines, if nearly all have several fields, one of which is a time."""
    records = [_FIELD_SEPARATOR.split(line.strip()) for line in lines]
    times = [
        time for fields in records if len(fields) > 1 and (time := next(filter(_TIME_FIELD.fullmatch, fields), ""))
    ]
    if len(times) < 0.9 * len(lines):
        return []
    # An id can look like a Unix time, but ids do not arrive in order.
    return times if ":" in times[0] or len(set(times)) == 1 or _advance(times) else []


def _advance(times: list[str]) -> bool:
    return runs_like_a_clock(np.unique(times, return_inverse=True)[1].astype(float))


def _refuse_log(lines: list[str], times: list[str]) -> None:
    if times and _is_log(lines, times):
        raise InputError(f"it is a log, in which each line has a time among its {_key_field_advice(lines[0])}")


def _is_log(lines: list[str], times: list[str]) -> bool:
    """Return whether timed lines are requests. Keys that contain a time have no header, and recur or lack an order."""
    first_fields = _FIELD_SEPARATOR.split(lines[0].strip())
    names_a_time = not set(map(plain, first_fields)).isdisjoint(map(plain, TIME_NAMES))
    if names_a_time and not any(map(_TIME_FIELD.fullmatch, first_fields)):
        return True
    # A line of a log repeats only within one tick of its clock.
    run_count = sum(1 for _ in groupby(times))
    recurs_later = run_count > len(set(times)) and len(set(lines)) < 0.9 * len(lines)
    return _advance(times) and not recurs_later and 2 * len(set(lines)) > len(lines)


def _is_table(source: Source) -> bool:
    try:
        table = Table(source, [name for names in COLUMN_NAMES_BY_ROLE.values() for name in names])
    except InputError:
        return False
    key_names = {plain(name) for name in COLUMN_NAMES_BY_ROLE["key"]}
    return table.layout.named and len(table.names) > 1 and any(plain(name) in key_names for name in table.names)


def find_columns(column_names: list[str], requested: RequestedColumns, path: Path) -> dict[str, str]:
    """Return the column for each role: the one that was specified, or one with a recognised name."""
    column_by_role: dict[str, str] = {}
    column_by_plain_name = {plain(name): name for name in reversed(column_names)}
    for role, requested_name in requested.items():
        if (
            requested_name is not None
            and requested_name not in column_names
            and plain(requested_name) not in column_by_plain_name
        ):
            hint = nearest(requested_name, column_names)
            raise InputError(
                f"{path} has no column {requested_name!r} (columns found: {', '.join(map(str, column_names))}){hint}"
            )
        if requested_name is not None:
            column_by_role[role] = (
                requested_name if requested_name in column_names else column_by_plain_name[plain(requested_name)]
            )
            continue
        name = next(
            (
                column_by_plain_name[plain(common_name)]
                for common_name in COLUMN_NAMES_BY_ROLE[role]
                if plain(common_name) in column_by_plain_name
            ),
            None,
        )
        if name is None and role == "key" and len(column_names) == 1:
            name = column_names[0]
        if name is not None:
            column_by_role[role] = name
    if "key" not in column_by_role:
        columns = ", ".join(map(str, column_names)) or "none"
        raise InputError(
            f"{path} has no recognised key column (columns found: {columns}); select one with --column or key="
        )
    return column_by_role


def choose_times(
    column_by_role: dict[str, str],
    requested: RequestedColumns,
    names: Iterable[str],
    read: Callable[[list[str]], Iterable[Any]],
    dates: str | None = None,
) -> tuple[dict[str, str], TimeColumns]:
    """Return the columns by role with the time that the values support, unless the caller names it or needs none."""
    is_open = "time" in requested and requested["time"] is None
    time_columns = TimeColumns(names if is_open else [], column_by_role["key"], read, dates)
    return without_none(column_by_role | {"time": time_columns.named}) if is_open else column_by_role, time_columns


def read_csv(
    path: Path, requested: RequestedColumns, keys_as: str, dates: str | None = None, decimal: str | None = None
) -> Iterator[Columns]:
    """Read a table. Its keys are strings unless all of them are integers."""
    requested_key = requested["key"]
    expected_names = [name for names in COLUMN_NAMES_BY_ROLE.values() for name in names]
    try:
        has_header = None if requested_key is None or requested_key.isdecimal() else True
        table = Table(path, expected_names, named=has_header, dates=dates, decimal=decimal)
    except InputError as error:
        if str(error) == "it is empty":
            return
        if requested_key != "1":
            raise
        table = Table(path, expected_names, named=False, dates=dates, decimal=decimal)
    if (
        requested_key is not None
        and requested_key.isdecimal()
        and requested_key not in table.names
        and 0 < int(requested_key) <= len(table.names)
    ):
        requested = requested | {"key": table.names[int(requested_key) - 1]}
    elif requested_key is not None and requested_key.isdecimal() and int(requested_key) > len(table.names) == 1:
        yield from read_fields(path, requested_key)
        return
    if not table.layout.named and requested_key is None and len(table.names) > 1:
        first_row = quoted(", ".join(table.layout.sample[0]))
        raise InputError(
            f"{path} has no header (its first row is {first_row}); select the key column, for example with --column 2"
        )
    is_series = len(table.names) == 2 and table.layout.has_row_numbers and not table.find(*COUNT_COLUMN_NAMES)
    if requested_key is None and is_series:
        requested = requested | {"key": table.names[1]}
    column_by_role = find_columns(list(table.names), requested, path)
    if count_name := count_column(table, column_by_role["key"], COLUMN_NAMES_BY_ROLE["time"]):
        raise Counted(lambda: popularity_from_table(table, column_by_role["key"], count_name))
    examples = table.examples(column_by_role["key"])
    if examples and requested_key is None and len(table.names) == 1:
        _refuse_log(examples, _times_of_records(examples))
    if examples and all(re.fullmatch(r"-?\d+\.\d+", example) for example in examples):
        raise InputError(
            f"column {column_by_role['key']!r} of {path} contains decimal numbers; keys must be integers or strings"
        )
    operation_names = operation_columns(table.names, column_by_role, table.examples) if "write" in requested else []
    column_by_role, time_columns = choose_times(column_by_role, requested, table.names, table.blocks, dates)
    text_columns = [column_by_role[role] for role in ("key", "write") if role in column_by_role]
    text_columns += time_columns.inferred + operation_names
    numeric_columns = [column_by_role[role] for role in ("size", "ttl") if role in column_by_role]
    parse_booleans = _parse_booleans if "size" in requested else _booleans_if_valid
    time_unit = None  # one for all blocks, or a clock that gains a digit would seem to jump back
    for block in table.blocks(
        text_columns, numeric_columns, [column_by_role["time"]] if "time" in column_by_role else []
    ):
        columns = {role: block[name] for role, name in column_by_role.items()}
        if "write" in column_by_role:
            columns["write"] = parse_booleans(columns["write"])
        if "time" in column_by_role:
            time_unit = time_unit or epoch_unit(columns["time"])
            columns["time"] = to_seconds(columns["time"], column_by_role["time"], time_unit)
        elif time_columns.inferred:
            columns["time"] = time_columns.seconds(block)
        part = Columns(*map(columns.get, COLUMN_NAMES_BY_ROLE))._replace(keys=_cast_keys(columns["key"], keys_as))
        yield part.with_verbs(block[operation_names[0]]) if operation_names else part


def frame_columns(frame: "pd.DataFrame", key_column: Any) -> Columns:
    """Return the requests of a frame, whose columns mean what they do in a file. Its index can hold the times."""
    columns = {plain(name): frame[name] for name in reversed(frame.columns) if name != key_column}

    def first_of(names: Iterable[str]) -> Any:
        return next((columns[name] for name in map(plain, names) if name in columns), None)

    sizes, writes, ttls = (first_of(COLUMN_NAMES_BY_ROLE[role]) for role in ("size", "write", "ttl"))
    block: dict[Any, Any] = ({"datetime": frame.index} if frame.index.dtype.kind == "M" else {}) | dict(frame.items())
    time_columns = TimeColumns(block, key_column, lambda names: [block])
    times = block.get(time_columns.named)
    if time_columns.inferred:
        times = time_columns.seconds(block)
    elif times is not None and times.dtype.kind in "iuf":
        times = to_seconds(floats(times, "times"), str(times.name))
    elif times is not None and times.dtype.kind == "O":
        with malformed_as(f"the column {times.name!r} has text instead of times: convert it with pd.to_datetime"):
            times = pd.to_datetime(times, format="ISO8601", utc=True)
    if writes is not None and writes.dtype.kind != "b":
        writes = _parse_booleans(pa.array(writes.to_numpy(str)))
    part = Columns(keys=frame[key_column], sizes=sizes, times=times, writes=writes, ttls=ttls)
    for name in operation_columns(frame.columns, {"key": key_column}, lambda name: as_verbs(frame[name]).unique()):
        part = part.with_verbs(as_verbs(frame[name]))
    return part


def _cast_keys(column: Any, keys_as: str) -> Any:
    if keys_as != "str":
        if not column.null_count and _are_integers(column):
            try:
                return pc.cast(column, keys_as).to_numpy(zero_copy_only=False)
            except pa.ArrowInvalid:
                pass
        raise KeyTypeMismatch
    return pd.Series(column, dtype="str")


def _are_integers(column: Any) -> bool:
    return not len(column) or bool(pc.all(pc.match_substring_regex(column, r"^(0|-?[1-9]\d*)$")).as_py())


def operation_columns(
    names: Iterable[Any], column_by_role: dict[str, Any], examples: Callable[[Any], Iterable[Any]]
) -> list[Any]:
    """Return the first column of operations whose examples have a known one. The list is empty if there is none."""
    unused_names = {plain(name): name for name in names if name not in column_by_role.values()}
    candidates = filter(None, map(unused_names.get, OPERATION_COLUMNS))
    return [name for name in candidates if any(map(side_of, set(map(str, examples(name)))))][:1]


def as_verbs(column: Any) -> Any:
    """Return a column of pandas or numpy as Arrow strings."""
    return pa.array(pd.Series(column).astype("string"))


def _parse_booleans(column: Any) -> Any:
    encoded = column.dictionary_encode()
    words = [str(word).strip().lower() for word in encoded.dictionary.to_pylist()]
    if invalid_words := [word for word in words if word not in _TRUE_WORDS and word not in _FALSE_WORDS]:
        raise InputError(f"the write column must contain true/false or 1/0 (got {quoted(invalid_words[0])})")
    return np.array([word in _TRUE_WORDS for word in words] + [False])[encoded.indices.fill_null(-1).to_numpy()]


def _booleans_if_valid(column: Any) -> Any:
    """Return None for other values. A curve of the keys needs the writes only to recognise fills."""
    try:
        return _parse_booleans(column)
    except InputError:
        return None


def _line_blocks(source: Source) -> Iterator[Any]:
    with Text(source if isinstance(source, Path) else source()) as text:
        yield from text.blocks()


def _matched_groups(source: Source, pattern: str, message_template: str) -> Iterator[list[Any]]:
    """Yield the groups of a regular expression that every non-blank line must match."""
    for lines in _line_blocks(source):
        lines = lines.filter(pc.match_substring_regex(lines, r"\S"))
        matches = pc.extract_regex(lines, pattern)
        if matches.null_count:
            raise InputError(message_template.format(quoted(lines.filter(pc.is_null(matches))[0].as_py())))
        yield matches.flatten()


def read_txt(source: Source) -> Iterator[Columns]:
    """Read one key per line, ignoring surrounding whitespace."""
    with Text(source if isinstance(source, Path) else source()) as text:
        if (all_lines := text.lines_if_small()) is not None:
            yield Columns([key for line in all_lines if (key := line.strip(" \t\r"))])
            return
        for lines in text.blocks():
            keys = pc.utf8_trim(lines, " \t\r")
            yield Columns(pd.Series(keys.filter(pc.not_equal(keys, "")), dtype="str"))


def read_uniq(source: Source) -> Iterator[Columns]:
    """Reject the output of `uniq -c` as a trace. Callers that need only counts can get them from the exception."""
    raise Counted(lambda: popularity_from_lines(line for lines in _line_blocks(source) for line in lines.to_pylist()))


def read_fields(source: Source, column: str) -> Iterator[Columns]:
    """Read the keys from one field of whitespace-separated lines. Fields are numbered from 1."""
    pattern = rf"^\s*(?:\S+\s+){{{int(column) - 1}}}(?P<key>\S+)"
    for (key,) in _matched_groups(source, pattern, f"the line {{}} has no field {column}; use a lower column number"):
        yield Columns(pd.Series(key, dtype="str"))


def read_webcachesim(source: Source) -> Iterator[Columns]:
    """Read lines of time, id and size, separated by whitespace or commas. Further fields are ignored."""
    pattern = r"^\s*(?P<time>\d+(?:\.\d+)?)[\s,]+(?P<key>\d+)[\s,]+(?P<size>\d{1,18})(?:[\s,].*)?$"
    for time, key, size in _matched_groups(
        source, pattern, "it is not in webcachesim format: expected time, id and size (got {})"
    ):
        try:
            keys = pc.cast(key, pa.uint64()).to_numpy()
        except pa.ArrowInvalid:
            raise InputError("an id exceeds 2**64; read the ids as text with --format csv --column 2") from None
        yield Columns(keys, pc.cast(size, pa.int64()).to_numpy(), pc.cast(time, pa.float64()).to_numpy())


def read_log(source: Source, kind: str) -> Iterator[Columns]:
    """Read an access log, whose keys are paths, or the output of Redis MONITOR."""
    for lines in _line_blocks(source):
        entries = logs.parse_access(lines) if kind == "access-log" else logs.by_key(logs.parse_monitor(lines))
        keys = pd.Series(entries.key, dtype="str")
        yield Columns(keys, entries.size, entries.time, logs.is_write(entries.verb), entries.ttl, entries.operation)
