"""The columns of a log of outages, from a frame or a file: their names, and their times in seconds."""

import os
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from io import BytesIO
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
lazy import pandas as pd
lazy import pyarrow as pa
lazy import pyarrow.csv as arrow_csv

from .._base.arrays import Floats, LazyFrame
from .._base.check import is_frame, must_be, quoted
from .._tables import dates as date_formats
from .._tables.column_units import split_time_unit, time_reader
from .._tables.layout import MISSING_VALUES, plain
from .._tables.rows import TOTAL
from .._tables.table import Table
from ..errors import InputError, InputTypeError, malformed_as
from ..topology import NODE_COLUMN_NAMES
from ..units import days

PLACES = ("region", "zone")

COLUMN_NAMES: dict[str, Sequence[str]] = {
    # In a log, a column "name" is usually that of the incident.
    "node": sorted(NODE_COLUMN_NAMES["node"], key=("name", "address").__contains__),
    "start": (
        *("start", "start_time", "started", "started_at", "starts_at", "begin", "from"),
        *("time_start", "start_date", "opened", "opened_at", "created", "created_at", "time"),
    ),
    "end": (
        *("end", "end_time", "ended", "ended_at", "ends_at", "resolved", "resolved_at", "until", "to"),
        *("time_end", "recovery_time", "end_date", "closed", "closed_at"),
    ),
    "start day": ("start_date", "date"),
    "end day": ("end_date",),
    **{level: NODE_COLUMN_NAMES[level] for level in PLACES},
}
"""The names that each column may have, in order of preference. The first three are required.

A ticket is opened and closed later than its outage starts and ends, so its own times come late.
"""

NO_END = MISSING_VALUES | {"unknown", "ongoing", "open", "unresolved"}
"""What trackers write for an outage that has not ended, in lower case."""

NO_PLACE = (MISSING_VALUES | {"unknown"}) - {"na"}
"""Placeholders for a zone or a region, in lower case. NA is North America."""

_TIME_OF_DAY = re.compile(r"\d\d?:\d\d")


class LogColumns(NamedTuple):
    """A log as it was written."""

    rows: LazyFrame
    """By row number: node, start, end, is_overnight, and any of the `PLACES`. An open end is infinite."""
    to_seconds: Callable[[Floats], Floats]
    """Converts numbers in the unit of the starts."""
    written_dates: list[str]
    """The first starts, which can show the order of day and month."""
    lacks_days: bool
    """Whether the starts are only times of day."""
    joined_days: Floats
    """The distinct dates that a column of their own added to the starts, in seconds."""


def read_columns(source: Any, dates: str | None, known_nodes: Collection[str]) -> LogColumns:
    """Return the columns of a frame or a file. Each row has a node and a start."""
    cells, separator = _cells(source)
    candidates = _candidates(cells.columns)
    names = {role: columns[0] for role, columns in candidates.items()}
    names["node"] = max(candidates["node"], key=lambda name: cells[name].isin(known_nodes).any())
    cells[names["end"]] = _without(cells[names["end"]], NO_END)
    node, start = (_without(cells[names[role]], MISSING_VALUES) for role in ("node", "start"))
    has_times = start.notna() | cells[names["end"]].notna()
    is_total = node.mask(has_times).dropna().str.fullmatch(TOTAL).reindex(cells.index, fill_value=False)
    is_outage = (has_times | (node.notna() & ~is_total)) & start.ne(names["start"])
    for role, values in {"node": node, "start": start}.items():
        _refuse_gaps(values[is_outage], role)
    cells = cells[is_outage]
    places = {level: _without(cells[names[level]], NO_PLACE) for level in PLACES if level in names}
    rows = pd.DataFrame({"node": node[is_outage], **places})

    table = _as_table(cells, separator, dates)
    start_name = names["start"]
    to_seconds = time_reader(table, start_name) if len(cells) else np.asarray
    start_and_end = list(table.blocks(times=[start_name, names["end"]]))

    def seconds(role: str) -> pd.Series:
        if role not in names:
            return pd.Series(np.nan, cells.index)
        blocks = start_and_end if role in ("start", "end") else table.blocks(times=[names[role]])
        values = np.concatenate([[], *(block[names[role]] for block in blocks)])
        convert = time_reader(table, names[role]) if table.examples(names[role]) else to_seconds
        return pd.Series(convert(values), cells.index)

    starts = seconds("start")
    ends = seconds("end")
    lacks_days = _has_times_of_day(table, start_name)
    joined_days = np.empty(0)
    if lacks_days and "start day" in names:
        start_days = seconds("start day")
        joined_days = np.unique(start_days)
        starts += start_days
        _refuse_gaps(starts, "date")
        lacks_days = False
    is_overnight = pd.Series(False, cells.index)
    if not lacks_days and _has_times_of_day(table, names["end"]):
        end_days = seconds("end day")
        is_overnight = end_days.isna() & ends.lt(starts % days)
        ends += end_days.fillna((starts // days + is_overnight) * days)
    rows = rows.assign(start=starts, end=ends.fillna(np.inf), is_overnight=is_overnight)
    written_dates = [*table.examples(start_name), *table.other_dates(start_name)]
    return LogColumns(rows, to_seconds, written_dates, lacks_days, joined_days)


def _cells(source: Any) -> tuple[pd.DataFrame, str]:
    """Return the cells as text, by the number of their row, and the separator that they had."""
    if isinstance(source, str | os.PathLike):
        path = Path(source).expanduser()
        if path.suffix.lower() != ".parquet":
            usual_names = [name for names in COLUMN_NAMES.values() for name in names]
            table = Table(path, usual_names, named=True, has_short_rows=True)
            return table.cells(), table.layout.separator
        with malformed_as(f"{path} is not a readable Parquet file"):
            source = pd.read_parquet(path)
    if not is_frame(source):
        raise InputTypeError(must_be("source", "a frame or a file with the columns node, start and end", source))
    frame = pd.DataFrame(columns=["node", "start", "end"]) if source.shape == (0, 0) else source
    frame = frame.reset_index([name for name in frame.index.names if name and name not in frame.columns])
    frame = frame.rename(columns=str).set_axis(range(1, len(frame) + 1))
    frame = frame.loc[:, ~frame.columns.duplicated()]
    candidates = _candidates(frame.columns)
    names = [*candidates.pop("node"), *(columns[0] for columns in candidates.values())]
    return pd.DataFrame({name: _as_text(frame[name]) for name in names}), ","


def _as_text(values: pd.Series) -> pd.Series:
    """Write a column as a file would have it, so that both are read alike."""
    if values.dtype.kind == "M":
        values = pd.to_datetime(values, utc=True).dt.tz_localize(None)
    elif values.dtype.kind == "m":
        values = values.dt.total_seconds()
    elif values.dtype.kind not in "iuf":
        if values.dtype == object:
            values = values.map(lambda cell: ", ".join(map(str, cell)) if pd.api.types.is_list_like(cell) else cell)
        values = values.astype("str")
    return pd.Series(pa.array(values, from_pandas=True).cast(pa.string()), values.index, "str").str.strip()


def _as_table(cells: pd.DataFrame, separator: str, dates: str | None) -> Table:
    """Return the cells as a table, which reads their times. Its rows are numbered, so that it skips none."""
    text = BytesIO()
    text.write(f"sep={separator}\n".encode())
    columns = pa.Table.from_pandas(cells, preserve_index=False).add_column(0, "", pa.array(cells.index, pa.int64()))
    arrow_csv.write_csv(columns, text, arrow_csv.WriteOptions(delimiter=separator))
    return Table(lambda: BytesIO(text.getvalue()), list(cells.columns), named=True, dates=dates)


def _candidates(columns: Iterable[str]) -> dict[str, list[str]]:
    """Return the columns that can have each role, from the best on, whatever their case and their unit."""
    spellings = {name: (plain(name), split_time_unit(name)[0]) for name in columns}
    names = {}
    for role, usual_names in COLUMN_NAMES.items():
        if matches := [name for usual in usual_names for name in spellings if plain(usual) in spellings[name]]:
            names[role] = matches
        elif role in ("node", "start", "end"):
            raise InputError(
                f"the log must have the columns node, start and end, but has no {role} (got {quoted(list(spellings))})"
            )
    return names


def _without(cells: pd.Series, placeholders: Iterable[str]) -> pd.Series:
    return cells.mask(cells.str.lower().isin(placeholders))


def _refuse_gaps(values: pd.Series, noun: str) -> None:
    if values.hasnans:
        raise InputError(f"row {values.isna().idxmax()} of the log has no {noun}: fill it in, or delete the row")


def _has_times_of_day(table: Table, name: str) -> bool:
    return any(_TIME_OF_DAY.match(text) and date_formats.is_date(text) for text in table.examples(name)[:1])
