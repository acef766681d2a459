"""Read series from exports of Grafana, Prometheus, CloudWatch, Datadog and spreadsheets."""

import io
import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import takewhile
from operator import itemgetter
from pathlib import Path
from typing import Any

from ..._base.check import quoted
from ..._base.progress import Stage
from ..._tables import Table, plain
from ..._tables.column_units import parse_cells
from ..._tables.layout import is_empty
from ..._tables.rows import TOTAL, is_remark
from ..._tables.text import read_whole
from ..._values.quantity import readings, split
from ...errors import InputError, malformed_as
from .months import is_time, parse_times
from .replies import UNKNOWN_JSON_MESSAGE, series_of_reply
from .series import NO_SAMPLES, Samples, Series
from .table_cells import SeriesCells

MAX_BYTES = 128 * 2**20
"""The maximum size of a history after decompression: about 4 million rows."""

JSON_START = re.compile(rb"\s*(?:\{|\[\s*[{\]])")
"""An object, or an array of objects. The header of a table can begin with a bracket too."""

TIME_COLUMNS = ("time", "timestamp", "date", "datetime", "day", "week", "month", "ts", "ds", "period")

BARE_MONTH = re.compile(r"\s*(?:\d\d?(?:\.0)?|\D+)\s*")


def series_in(
    path: Path | bytes, dates: str | None = None, decimal: str | None = None, *, of_sizes: bool = False
) -> list[Series]:
    """Return the series of a file or its bytes; the format is detected from the content."""
    content = path if isinstance(path, bytes) else read_whole(path, MAX_BYTES, "export the hourly maxima instead")
    if not JSON_START.match(content):
        table = Table(lambda: io.BytesIO(content), (*TIME_COLUMNS, "value"), decimal=decimal)
        return list(_series_of_table(table, len(content), dates, of_sizes=of_sizes))
    try:
        reply = json.loads(content)
    except (ValueError, RecursionError) as error:
        raise InputError(f"the file is not valid JSON ({error}): export it again") from None
    with malformed_as(UNKNOWN_JSON_MESSAGE):
        return list(series_of_reply(reply))


def time_column(table: Table) -> str | None:
    """Return the first column of dates, or else the one whose name says that its numbers are times."""
    for name in table.names:
        last_example = "".join(table.examples(name)[-1:])
        if is_time(last_example) and not _is_number(last_example) and not _is_time_of_day_column([last_example]):
            return name
    is_first_unnamed = table.names[0] == "1" and not table.layout.has_row_numbers
    return table.find(*TIME_COLUMNS) or (table.names[0] if is_first_unnamed else None)


def _series_of_table(table: Table, size: int, date_order: str | None, *, of_sizes: bool) -> Iterator[Series]:
    """Yield a series for each column of numbers, and for each group where a column of names has several."""
    examples = {name: table.examples(name) for name in table.names}
    time_name = time_column(table)
    if time_name is None or len(table.names) < 2:
        raise InputError(f"the file must have a time column and a value column (got {', '.join(table.names[:10])})")
    non_time_columns = [
        name
        for name in table.names[table.layout.has_row_numbers :]
        if name != time_name and not (examples[name] and _repeats_time_part(name, examples))
    ]
    numeric_columns = [name for name in non_time_columns if _are_mostly_numbers(examples[name][:9])]
    numeric_columns = [
        name for name in numeric_columns if examples[name] or not name.isdigit()
    ]  # not the empty one after a last comma
    clock_column = next(
        (name for name in table.names if name != time_name and _is_time_of_day_column(examples[name])), None
    )

    year_column = _year_column(table, time_name)
    second_time_column = year_column or clock_column or time_name

    def rows(*names: str) -> Iterator[Any]:
        return _rows(table, size, time_name, names)

    numeric_columns = [
        name
        for name in non_time_columns
        if name in numeric_columns or _has_later_numbers(list(rows(second_time_column, name)))
    ]
    label_columns = [name for name in non_time_columns if name not in numeric_columns]
    value_column = table.find("value")
    if label_columns and value_column not in numeric_columns:
        label_columns = _distinguishing_columns(label_columns, rows(second_time_column, *label_columns))

    groups = list(dict.fromkeys(row[1:] for row in rows(*label_columns))) if label_columns else []
    series_cells = SeriesCells(rows, numeric_columns, second_time_column, label_columns if groups[1:] else ())

    def read(name: str, group: tuple[str, ...]) -> Samples:
        times = []
        texts = []
        for date, rest, text in series_cells.of(name, group):
            if year_column:
                times.append(f"{date.strip()}/{rest.strip()}".replace(".0", ""))  # a frame can hold both as floats
            else:
                times.append(f"{date} {rest}" if clock_column else date.strip())
            texts.append(text)
        if not times:
            return NO_SAMPLES
        cells = parse_cells(table, name, _without_placeholders(texts), of_sizes=of_sizes)
        return Samples(*parse_times(times, date_order, table.other_dates(time_name)), *cells)

    # The output of df states the unit of "Used" only in the name of the total, such as "1K-blocks".
    blocks_column = next((name for name in table.names if re.fullmatch(r"\d\w*-blocks", name)), "")
    for name in numeric_columns:
        unit_name = f"{name} ({blocks_column})" if blocks_column and name.lower() == "used" else name
        may_be_sums = any("as_count()" in label for group in groups for label in group)
        if len(groups) < 2:
            yield Series((name,), partial(read, name, ()), unit_name, may_be_sums)
            continue
        for group in groups:
            label = " ".join(group)
            if name == value_column:  # the labels then name the metric
                yield Series((label, *group), partial(read, name, group), label, may_be_sums)
            else:
                yield Series(
                    (f"{name} {label}", name, label, *group), partial(read, name, group), unit_name, may_be_sums
                )


def _year_column(table: Table, time_name: str) -> str | None:
    """Return the column of years, if the time column has only a month's number or name."""
    has_bare_months = plain(time_name) == "month" and all(map(BARE_MONTH.fullmatch, table.examples(time_name)[:1]))
    return table.find("year") if has_bare_months else None


def _distinguishing_columns(label_columns: Sequence[str], rows: Iterator[tuple[str, ...]]) -> list[str]:
    """Return the columns that differ between rows of the same time, such as a region. A remark is not one of them.

    Each row has a date, a time of day, and the labels.
    """
    first_labels: dict[tuple[str, ...], tuple[str, ...]] = {}
    label_pairs = {(first_labels.setdefault(row[:2], row[2:]), row[2:]) for row in rows}
    return [
        name
        for index, name in enumerate(label_columns)
        if plain(name) not in ("tz", "timezone") and any(first[index] != other[index] for first, other in label_pairs)
    ]


def _rows(table: Table, size: int, time_name: str, names: Sequence[str]) -> Iterator[Any]:
    """Yield the time and some fields of each row, without subtotals. Rows without a time may only end the table."""
    width = len(table.names)
    time_index = table.names.index(time_name)
    pick_cells = itemgetter(time_index, *map(table.names.index, names))
    untimed_row: list[str] = []
    with Stage("Reading the history", size / 1e6, "MB") as stage:
        for row in table.records(lambda length: stage.advance(length / 1e6)):
            if len(row) != width:
                if any(row[width:]):
                    raise InputError(f"a row has {len(row)} fields instead of {width}: {quoted(','.join(row))}")
                row += [""] * (width - len(row))
            stamp = row[time_index]
            if not stamp[:1].isdigit():
                label = next(filter(None, map(str.strip, row)), "")
                if stamp == time_name or is_remark(label) or TOTAL.fullmatch(stamp.strip()):
                    continue
                if is_empty(stamp):
                    is_data = not TOTAL.fullmatch(label) and any(map(_is_number, pick_cells(row)))
                    untimed_row = untimed_row or (row if is_data else [])
                    continue
            if untimed_row:
                raise InputError(f"the row {quoted(','.join(untimed_row))} has no time: add it, or remove the row")
            yield pick_cells(row)


def _are_mostly_numbers(texts: Sequence[str]) -> bool:
    """Return whether a column has numbers. A cell such as #DIV/0! is named later, when the column is read."""
    return not texts or 2 * sum(map(_is_number, texts)) > len(texts)


def _has_later_numbers(rows: Sequence[tuple[str, ...]]) -> bool:
    """Return whether a column that starts with text is a series. Each row has a date, a time of day, and the cell."""
    if len({row[:2] for row in rows}) < 0.9 * len(rows):  # the column may name the series of each row
        return False
    counts = Counter(row[2] for row in rows if not is_empty(row[2]))
    number_counts = [count for text, count in counts.items() if _is_number(text)]
    return sum(number_counts) > len(counts) - len(number_counts)


def _without_placeholders(texts: Sequence[str]) -> Sequence[str]:
    """Blank the words, such as "no data", with which a series starts or ends."""
    cells = list(texts)
    for indices in (range(len(cells)), reversed(range(len(cells)))):
        for index in takewhile(lambda index: not re.search(r"\d", cells[index]), indices):
            cells[index] = ""
    return cells


def _is_number(text: str) -> bool:
    """Return whether a text is a number, with or without a unit."""
    number, unit = split(text)
    return bool(readings(number)) and not re.search(r"\d", unit)


def _is_time_of_day_column(examples: Sequence[str]) -> bool:
    """Return whether a column has times of day without a date."""
    return bool(examples) and ":" in examples[0][:3] and is_time(examples[0])


def _repeats_time_part(name: str, examples: Mapping[str, Sequence[str]]) -> bool:
    """Return whether a column repeats a part of the time, such as the week number."""
    text = examples[name][-1]
    bare_name = re.sub("^(?:unix|epoch)", "", plain(name)) or "time"
    return bare_name in (*TIME_COLUMNS, "year", "hour") or (is_time(text) and not _is_number(text))
