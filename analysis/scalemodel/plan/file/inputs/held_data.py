"""Copy the frames, columns and models that a plan is given, in the form that their keys read.

A history and a table of nodes are held as the text of ``to_csv()``, so that one reader serves memory and files.
"""

import hashlib
import io
import json
import math
from collections.abc import Mapping
from copy import deepcopy
from dataclasses import is_dataclass
from operator import is_
from typing import Any

import numpy as np
lazy import pandas as pd

from ...._base import check as _check
from ...._base.progress import Stage
from ...._io.files import HeldData
from ....display import Shown, format_time
from ....errors import InputError, InputTypeError, prefixed
from ....latency import Latency
from ....latency.data import is_from_scipy, latency_of
from ....topology import Topology
from ....workload import traced
from ....workload.operations import DELETES
from ....workload.traced import Recording, first_rows
from ...history.months import DIGITS_OF_MONTH, is_time
from ...history.reading import IN_MEMORY
from ..tables.observed import SAMPLED_KINDS
from .normalise import QUANTILES
from .origin import SortedLog, flat_keys
lazy from ....measured import CpuCost
lazy from ....replication.comparison.regions import pairs_of_frame
lazy from ....workload.columns import Columns
lazy from ....workload.roles import named_fields
lazy from ....workload.table_columns import frame_columns
lazy from ....workload.trace import Trace, requests_in
lazy from ..tables.observed_series import frame_as_table, one_reading

MAX_LISTED_FILES = 100
"""A longer list in `workload.trace` is one of keys."""

DATA_ADVICE = {
    "rate": "pass its mean(), or the whole Series as workload.history",
    "popularity": "pass the column of keys as workload.trace",
    "latency": 'name its side, as in latency={"read": x, "write": x}',
}
"""Where data belongs that was given to the wrong key."""


def with_held_data(value: Any, path: tuple[str, ...] = ()) -> Any:
    """Return some tables, or the value of a key, with copies of the frames, columns and models in them."""
    if _check.is_na(value):
        return math.nan
    if is_from_scipy(value):
        value = latency_of(value, ".".join(path))
    if path[-1:] == ("cpu",) and is_dataclass(value):
        return _cpu_table(value)
    if path[-1:] == ("observed",) and _check.is_frame(value):
        value = frame_as_table(value, ".".join(path))
    is_trace = path[-1:] == ("trace",) and (path[0] in ("workload", "trace") or len(path) > 2)
    if isinstance(value, Mapping) and not (is_trace and _is_data(value.get("file"))):
        value = _with_readings(value, path)
        items = {name: with_held_data(item, (*path, *str(name).split("."))) for name, item in value.items()}
        return value if all(items[name] is item for name, item in value.items()) else items
    if isinstance(value, list | tuple) and not is_trace:
        elements = [with_held_data(item, path) for item in value]
        return value if all(map(is_, elements, value, strict=False)) else elements
    # A short list is rather one of files by mistake, which validation reports.
    is_key_list = isinstance(value, list | tuple) and len(value) > MAX_LISTED_FILES
    if not (_is_data(value) or is_key_list or isinstance(value, Mapping)):
        return value
    return _held_value(value, path)


def _with_readings(values: Mapping[str, Any], path: tuple[str, ...]) -> Mapping[str, Any]:
    """Return a table or a change with one reading in place of the Series of each observation."""
    keys_by_table: dict[str, dict[str, str]] = {}
    for key, value in values.items():
        *table, name = (*path, *str(key).split("."))
        is_sampled = table[-1:] == ["observed"] and table[0] != "explore" and name in SAMPLED_KINDS and _is_data(value)
        if is_sampled and not (_check.is_series(value) and set(value.index[:4]) == QUANTILES):
            keys_by_table.setdefault(".".join(table), {})[name] = key
    for table_key, keys in keys_by_table.items():
        reading = one_reading({name: values[key] for name, key in keys.items()}, table_key)
        values = {**values, **{key: reading[name] for name, key in keys.items()}}
    return values


def _cpu_table(value: Any) -> Any:
    """Return a measured CPU cost, or a result that has one, as the table of a file."""
    cost = getattr(value, "cpu", value)
    return cost.table if isinstance(cost, CpuCost) else value


def _is_data(value: Any) -> bool:
    return isinstance(value, Shown) or (hasattr(type(value), "__array__") and getattr(value, "ndim", 1) > 0)


def _held_value(value: Any, path: tuple[str, ...]) -> Any:
    """Return an object as the value of a key: as held data, or as the table or list that a file would have."""
    key = ".".join(path)
    name = path[-2] if path[-1] == "file" and len(path) > 1 else path[-1]
    if name in DATA_ADVICE and key in (name, f"workload.{name}"):
        raise InputTypeError(f"{key} takes no data: {DATA_ADVICE[name]}")
    if name in ("history", "data_history") or (name == "growth" and (path[-1] == "file" or _has_dates(value))):
        return _history(value, key)
    if name == "trace":
        return _trace(value, key)
    if name == "from":
        return _nodes(value, key)
    if name == "round_trips" and _check.is_frame(value):
        return _round_trips(value)
    if isinstance(value, Latency) or {"latency", "election"} & set(path[-2:]):
        return _latency(latency_of(value, key), key)
    if _check.is_frame(value):
        advice = "save it with to_csv(), and name the file" if name == "machines" else "pass one of its columns"
        raise InputTypeError(f"{key} cannot be a DataFrame: {advice}")
    is_place_key = name in ("zones", "regions") and path[0] != "workload"
    has_labels = _check.is_series(value) and (value.name == "count" or not _check.has_row_numbers(value))
    if has_labels and not (is_place_key and value.dtype.kind == "O"):
        if not value.index.is_unique:
            raise InputError(f"{key} has several values for one name: pass x.groupby(level=0).sum()")
        return {str(label): item for label, item in value.items()}
    if not _check.is_column(value):
        return value
    array = np.asarray(value)
    items = list(array) if array.dtype.kind in "mM" else array.tolist()
    if is_place_key and len(set(items)) < len(items):
        raise InputError(f"{key} repeats a name: pass x.value_counts() for the nodes of each, or x.unique()")
    return items


def _round_trips(frame: pd.DataFrame) -> list[dict[str, Any]]:
    """Return a frame of round trips as a file lists them. A 0 from a region to itself is an empty cell."""
    pairs = pairs_of_frame(frame)
    return [{"between": [a, b], "seconds": float(time)} for (a, b), time in pairs.items() if time or a != b]


class _CountedRows(io.StringIO):
    """Shows the progress of ``to_csv()``, which writes a row at a time."""

    def __init__(self, stage: Stage) -> None:
        super().__init__()
        self._stage = stage

    def write(self, row: str) -> int:
        self._stage.advance()
        return super().write(row)


def _as_csv(table: pd.Series | pd.DataFrame) -> HeldData:
    with Stage("Copying the data", len(table), "rows") as stage:
        buffer = _CountedRows(stage)
        table.to_csv(buffer, index=not _check.has_row_numbers(table), lineterminator="\n")
    content = buffer.getvalue().encode()
    return HeldData(IN_MEMORY, hashlib.sha256(content).hexdigest(), content)


def _has_dates(value: Any) -> bool:
    """Return whether a growth is figures by month. Another Series holds its quantiles, or choices to compare."""
    if not _check.is_series(value):
        return _check.is_frame(value)
    if isinstance(value.index, pd.PeriodIndex) or "month" in (str(name).lower() for name in value.index.names):
        return True
    return any(is_time(label) or DIGITS_OF_MONTH.fullmatch(label) for label in map(str, value.index[:1]))


def _history(value: Any, key: str) -> HeldData:
    if _check.is_series(value) and any(DIGITS_OF_MONTH.fullmatch(str(label)) for label in value.index[:1]):
        name = value.index.name or "month"  # or 202701 would pass for the number of a row
        value = value.set_axis(value.index.rename(name))
    if not (_check.is_frame(value) or (_check.is_series(value) and not _check.has_row_numbers(value))):
        raise InputTypeError(
            f"{key} has no times: pass a frame with a column of times, or a Series such as frame.set_index(TIME)[VALUE]"
        )
    column = value.get(0) if _check.is_frame(value) else value  # reset_index() calls an unnamed Series 0
    has_unnamed_integers = _check.is_series(column) and column.name in (None, 0) and column.dtype.kind in "iu"
    if key.rpartition(".")[2] == "history" and has_unnamed_integers:
        raise InputError(
            f'{key} has no name, so it could hold rates or the counts of size(): pass x.rename("rps") for requests per '
            'second, or x.rename("requests") for requests per row'
        )
    return _as_csv(value.to_timestamp() if isinstance(value.index, pd.PeriodIndex) else value)


def _nodes(value: Any, key: str) -> HeldData:
    table = value.to_frame() if isinstance(value, Topology) or _check.is_series(value) else value
    if not _check.is_frame(table):
        raise InputTypeError(_check.must_be(key, "a file, or a frame with the columns node and zone", value))
    if "weight" in table and table["weight"].nunique() > 1:  # noqa: PD101
        _check.warn(f"the weights in {key} are not used, because the nodes of a plan are identical")
    return _as_csv(table)


def _trace(value: Any, key: str) -> HeldData:
    count = value.get("count", "auto") if isinstance(value, Mapping) else "auto"
    if isinstance(value, Mapping):
        value = _with_named_columns(value, key)
    if isinstance(value, Trace) and count != "auto":
        raise InputError(f"{key}.count does not apply to a Trace: pass count= where you create or read it")
    if not isinstance(value, Columns | Trace):
        value = requests_in(value, key)
    with prefixed(f"{key}: "):
        if isinstance(value, Trace):
            complete = value.requests <= traced.MAX_REQUESTS
            rows = value if complete else value.take(slice(traced.MAX_REQUESTS))
        else:
            rows, complete = first_rows([value.counting(count)])
        recording = Recording._of_rows("'trace in memory'", rows, complete)
    digest = _trace_digest(rows, recording.trace)
    if recording.trace.ids is rows.ids:
        return HeldData("trace in memory", digest, recording)
    return SortedLog("trace in memory", digest, recording, _trace_digest(recording.trace, recording.trace))


def _trace_digest(trace: Trace, replayed: Trace) -> str:
    """Return the digest of some requests, and of those effects in their replay that these do not show."""
    digest = hashlib.sha256(ascii(trace.names.tolist()).encode())
    for column in (trace.ids, None if trace.sizes is None else np.maximum(trace.sizes, 1), trace.writes):
        digest.update(b"none" if column is None else column.data)
    has_effects = replayed._reads is not None and (
        replayed._responses is None or (replayed._rows.operations & DELETES).any()
    )
    effects = replayed.operations if has_effects else None
    for column in (trace._responses, trace._sent_sizes, effects, replayed.times, replayed.ttls):
        digest.update(b"" if column is None else column.data)
    return digest.hexdigest()


def _with_named_columns(table: Mapping[str, Any], key: str) -> Any:
    """Return the data of a table with `file`, or the requests in its named columns. Other keys describe only files."""
    role_names = ("key", "time", "size", "operation", "status", "ttl")
    for name in table:
        _check.known(name, ("file", "column", "count", *role_names), f"key {_check.quoted(name)} for data in {key}")
    frame = table["file"]
    if "column" in table and _check.is_frame(frame):
        if "key" in table:
            raise InputError(f"{key}.key and {key}.column both name the field of the key: remove one")
        _check.known(
            table["column"], list(map(str, frame.columns)), f"column {_check.quoted(table['column'])} in {key}"
        )
        frame = frame.assign(key=frame[table["column"]])
    if not (roles := {name: table[name] for name in role_names if name in table}):
        return frame
    if not _check.is_frame(frame):
        raise InputError(f"{key}.{next(iter(roles))} names a column, but {key}.file is no DataFrame: remove it")
    with prefixed(f"{key}: "):
        return frame_columns(frame, named_fields(roles))


def _latency(latency: Latency, key: str) -> HeldData:
    parameters = flat_keys({"latency": latency})
    if parameters is None:
        raise InputTypeError(f"{key} cannot be pickled: define its class at the top level of a module")
    digest = hashlib.sha256(json.dumps(parameters, default=float).encode()).hexdigest()
    return HeldData(f"latency in memory, p99 {format_time(latency.quantile(0.99))}", digest, deepcopy(latency))
