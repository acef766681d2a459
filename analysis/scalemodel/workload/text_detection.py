"""Which format a text has, and whether its whole lines can be keys."""

import os
import re
from itertools import groupby
from pathlib import Path

import numpy as np

from .._base.check import NoKeyField, quoted, warn
from .._tables import Table, Text, is_value, plain
from .._tables.layout import SEPARATORS, TableLayout
from .._tables.rows import W3C_DIRECTIVE
from ..errors import InputError
from . import logs
from .counted import UNIQ_LINE
from .field_lines import records_of_lines
from .records import SAMPLED_RECORDS, Records
from .roles import Fields, are_numbers
from .table_columns import COLUMN_NAMES_BY_ROLE
from .text_source import Source
from .time_columns import TIME_NAMES
from .time_order import runs_like_a_clock

MIN_LINES_TO_DOUBT = 20
MAX_COMPARED_FIELDS = 12
MAX_LAST_LINES = 2**13

MIN_LASTING_SHARE = 0.01
"""Of the last quarter of a list of keys, at least this share has a key from the first half. It is an assumption."""

_JSON_START = re.compile(r'\s*(?:\[\n\s*)?\{\s*"')
"""An object, or an array of them. If it spans several lines, the reader refuses it and names the cure."""

_JSON_ARRAY_START = re.compile(r'\s*\[\s*(?:[{\["]|-?\d+\s*,)')

_QUOTED_TEXT = re.compile(r'"[^"]*"')
_FIELD_SEPARATOR = re.compile(r"[\s,;|]+")
_TIME_FIELD = re.compile(
    r'(?:\w+=)?["\[]?(?:1\d{9}(?:\d{3}){0,3}(?:\.\d+)?'
    r'|(?:[\d-]{10}T|\d\d/\w{3}/\d{4}:)?\d\d:\d\d:\d\d[-+:.\dZ]*)["\]]?'
)
"""A Unix time or a time of day, which may have a name or brackets."""


def detect_text_format(source: Source, key: Fields = ()) -> str:
    """Detect the format of a text file, given the fields that are named for its key.

    It is a table or a log format, or "txt" for one key per line. It is "lines" if these keys have several fields, so
    that `warn_if_no_key_lasts` must see more of them.

    Raises
    ------
    InputError
        If the lines have several fields, and the key field cannot be identified.
    """
    if isinstance(source, Path) and _is_parquet(source):
        return "parquet"
    with Text(source) as text:
        lines = [line.rstrip("\r") for line in text.read(2**16).decode("utf-8", "ignore").split("\n")]
    complete_lines = [line for line in (lines[:-1] if len(lines) > 1 else lines) if line.strip()]
    if not complete_lines:
        return "fields" if key else "txt"
    if len(complete_lines) == 1 and _JSON_ARRAY_START.match(complete_lines[0]):
        raise InputError("it is a JSON array on one line; write one request per line, as jq -c '.[]' does")
    if _JSON_START.match("\n".join(complete_lines[:3])):
        return "json"
    if logs.ACCESS_LINE_START.match(complete_lines[0]):
        return "access-log"
    if any(map(logs.MONITOR_LINE_START.match, complete_lines)):  # the client prints its own lines first
        return "redis-monitor"
    count_matches = [UNIQ_LINE.fullmatch(line) for line in complete_lines]
    if (
        complete_lines[-1][0] == " "
        and all(count_matches)
        and len({match["key"] for match in count_matches if match}) == len(complete_lines)
    ):
        return "uniq"
    if are_numbers(key):
        return _format_for_numbers(source, complete_lines, max(map(int, key)))
    complete_lines = [line for line in complete_lines if not W3C_DIRECTIVE.match(line)] or complete_lines
    fields = [line.split() for line in complete_lines]
    widths = {len(line_fields) for line_fields in fields}
    if len(widths) == 1 and widths != {1}:
        if min(widths) > 2 and all(
            re.fullmatch(r"\d+(\.\d+)?", field) for line_fields in fields for field in line_fields
        ):
            return "webcachesim"
        if is_value(fields[0][0]) and is_value(fields[-1][0]):
            raise _no_key_field("each line has several fields", source, complete_lines)
    has_no_separator = not any(separator in line for line in complete_lines for separator in SEPARATORS)
    if not has_no_separator and (_is_table(source) or (key and _names_a_column(source, key[0]))):
        return "csv"
    return _format_of_lines(source, complete_lines, key)


def _format_for_numbers(source: Source, lines: list[str], number: int) -> str:
    """Return whether numbers count the columns of a table, or the fields between spaces. Neither is guessed."""
    layout = Table(source, named=False).layout
    if layout.separator == "\t":
        return "csv"
    if directive := next((line for line in lines if line.startswith("#Fields:")), ""):
        return "csv" if layout.separator and layout.separator in directive else "fields"
    if not _has_columns(layout, lines):
        return "fields"
    if not _most_have(lines, r"\S\s+\S") or _has_header_row(source):
        return "csv"
    if all(len(row) < number for row in layout.sample):  # such as the comma before the milliseconds of Python's logs
        return "fields"
    raise InputError(
        f"it can be split in two ways, so the number of a field is ambiguous: {_both_records(layout, lines)}"
    )


def _most_have(lines: list[str], pattern: str) -> bool:
    """Return whether most lines have a pattern outside quotes. What a quoted user agent has belongs to its field."""
    records = [line for line in lines if not W3C_DIRECTIVE.match(line)]
    return 2 * sum(bool(re.search(pattern, _QUOTED_TEXT.sub("_", line))) for line in records) > len(records)


def _has_columns(layout: TableLayout, lines: list[str]) -> bool:
    return bool(layout.separator) and _most_have(lines, re.escape(layout.separator))


def _has_header_row(source: Source) -> bool:
    """Return whether a table begins with names. A line of a log has a number or a date among its words."""
    layout = Table(source, [name for names in COLUMN_NAMES_BY_ROLE.values() for name in names]).layout
    return layout.named and not any(is_value(word) for name in layout.names if " " in name for word in name.split())


def _both_records(layout: TableLayout, lines: list[str]) -> str:
    columns = Records.numbered(layout.sample).example(MAX_COMPARED_FIELDS)
    fields = records_of_lines(lines[:SAMPLED_RECORDS]).example(MAX_COMPARED_FIELDS)
    return (
        f"with --format fields a record has {fields}, and with --format csv {columns}; state one of these formats, "
        'which a plan writes as trace = { file = "...", format = "fields", key = NUMBER }'
    )


def _is_parquet(path: Path) -> bool:
    """Return whether a file begins and ends like Parquet. Hive gives its files no suffix."""
    with path.open("rb") as file:
        if file.read(4) != b"PAR1":
            return False
        file.seek(-4, os.SEEK_END)
        return file.read() == b"PAR1" and file.tell() > 12


def _format_of_lines(source: Source, lines: list[str], key: Fields) -> str:
    """Refuse the lines of a log, and warn of others that may be records."""
    times = _times_of_records(lines[1:] or lines)  # the first line may be a header
    if not times and not have_several_fields(lines):
        return "txt"
    if key:
        raise _no_key_field(f"it has no column {quoted(key[0])}, and each line has several fields", source, lines)
    _refuse_log(source, lines, times)
    if not times and not _has_header(lines):
        return "lines"
    doubt = "they have a time among their fields" if times else f"the first looks like a header, {quoted(lines[0])}"
    warn(str(_no_key_field(f"whole lines of the trace are read as keys, although {doubt}", source, lines)))
    return "txt"


def have_several_fields(lines: list[str]) -> bool:
    """Return whether most of the first lines have several fields."""
    first_lines = lines[:SAMPLED_RECORDS]
    return 2 * sum(bool(_FIELD_SEPARATOR.search(line.strip())) for line in first_lines) > len(first_lines)


def _has_header(lines: list[str]) -> bool:
    """Return whether the first line has as many fields as the next, and is the only one without a digit."""
    if len(lines) < MIN_LINES_TO_DOUBT or any(map(str.isdigit, lines[0])):
        return False
    width, next_width = (len(_FIELD_SEPARATOR.split(line.strip())) for line in lines[:2])
    return 1 < width <= next_width and all(re.search(r"\d", line) for line in lines[1:])


def warn_if_no_key_lasts(source: Source, keys: list[str]) -> None:
    """Warn if the last of some lines that were guessed to be keys are nearly all new.

    Such lines have a clock or a counter, whatever its start and its unit.
    """
    if len(keys) < MIN_LINES_TO_DOUBT:
        return
    last_lines = keys[-min(len(keys) // 4, MAX_LAST_LINES) :]
    half = len(keys) // 2
    for end in (min(half, MAX_LAST_LINES), half):  # the first lines usually suffice
        lasting_lines = set(last_lines).intersection(keys[:end])
        if sum(line in lasting_lines for line in last_lines) >= MIN_LASTING_SHARE * len(last_lines):
            return
    doubt = "whole lines of the trace are read as keys, although hardly any of them recurs later"
    warn(str(_no_key_field(doubt, source, keys)))


def _no_key_field(fault: str, source: Source, lines: list[str]) -> NoKeyField:
    """Add a record with the numbers of its fields to a fault, and how to select one."""
    records = records_of_lines(lines[:SAMPLED_RECORDS])
    layout = Table(source, named=False).layout
    listing = records.listing()
    is_declared = "#Fields:" in layout.title
    if layout.separator == "\t" or (_has_columns(layout, lines) and not is_declared):
        listing = Records.numbered(layout.sample).listing()
        if layout.separator != "\t" and _most_have(lines, r"\S\s+\S") and not _has_header_row(source):
            columns = Records.numbered(layout.sample).example(MAX_COMPARED_FIELDS)
            listing = f"with --format fields, {records.listing()}; with --format csv, it has {columns}"
    return NoKeyField(
        f"{fault} ({listing})",
        "select the key field with --key NUMBER, or use --format txt if the whole line is the key. In a plan, write "
        'trace = { file = "...", key = NUMBER }, or format = "txt" in place of the key',
    )


def _names_a_column(source: Source, name: str) -> bool:
    table = Table(source)
    return bool(table.find(name, *name.split(",")))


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


def refuse_column_of_records(source: Source, values: list[str]) -> None:
    """Refuse a table of one column whose values are the lines of a log."""
    _refuse_log(source, values, _times_of_records(values))


def _refuse_log(source: Source, lines: list[str], times: list[str]) -> None:
    if times and _is_log(lines, times):
        raise _no_key_field("it is a log, in which each line has a time among its fields", source, lines)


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
