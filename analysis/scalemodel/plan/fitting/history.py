"""Derive a starter plan from exports of past traffic and data size."""

import datetime
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np

from ..._io.encoding import NotUtf8
from ..._io.toml import comment, toml
from ..._tables import plain
from ..._tables.column_units import CELL_MULTIPLES
from ...display import format_bytes
from ...errors import InputError, prefixed
from ...measured.files import File
from ...measured.formats import detect
from ...measured.tables import find
from ...units import MB
from ..file.tables.errors import validate
from ..file.tables.timeline import DataHistoryTable, HistoryTable, SeriesTable, Timeline, figures_of
from ..history.history import MIN_WEEKS, History, HistorySource, TooShort, read_history
from ..history.levels import Spike
from ..history.months import date_of, parse_times
from ..history.notes import MAX_NAMED, cautions, left_out_load, number, source
from ..history.readers import TIME_COLUMNS, series_in, time_column
from ..history.units import NeedsKey, names_size

MIN_STEP = 10.0
"""Seconds between the rows of a history. Closer rows are requests, or come from a load test."""

_DATA_OPTIONS = ("copies", "unit", "sum", "dates", "decimal")
"""The options that apply to a history of the data, if one of the load is read too."""

_CLUSTER_TEMPLATE_LINES = (
    "",
    "[cluster]",
    "# nodes = 9          # current node count",
    "# capacity = 14_000  # operations/s per node",
)


def are_histories(paths: Sequence[Path]) -> bool:
    """Return whether files are one history, or several of which one is of the data size."""
    return len(paths) <= 2 and all(map(is_history, paths)) and (len(paths) == 1 or any(map(is_data_history, paths)))


def is_history(path: Path) -> bool:
    """Return whether a file is a series of past load, and not a load test or a log.

    A file that can be both, such as counts of requests by time, is a history if it is long enough for a forecast.
    """
    try:
        file = File(path)
        if re.match(r"\s*\{", file.head):
            if re.search(r'"(MetricDataResults|Datapoints|pointlist|timeseries_response)"', file.head):
                return True
            return bool(re.search(r'"resultType"\s*:\s*"matrix"', file.head)) and _is_long(path)
        if detect(file) != "csv":
            return False
        table = file.table((*TIME_COLUMNS, "value"))
        time_column_name = time_column(table)
        column_by_role = find(table, {})
        if time_column_name is None or len(table.names) < 2:
            return False
        times = np.unique(parse_times(table.examples(time_column_name), "day first")[0])
    except NotUtf8:
        return True  # the reader of histories names the cause
    except InputError, OSError, IndexError:
        return False
    if len(times) < 2 or np.median(np.diff(times)) < MIN_STEP:
        return False
    has_request_counts = "count" in column_by_role and plain(column_by_role["count"]) in (
        "requests",
        "count",
        "requestcount",
    )
    if "latency" in column_by_role:
        return "count" in column_by_role and _is_long(path, column_by_role["count"])
    return _is_long(path) if has_request_counts and "time" in column_by_role else True


def _is_long(path: Path, column: str | None = None) -> bool:
    """Return whether the first series of a file can be a history, whatever its unit is."""
    try:
        column = column or series_in(path)[0].names[0]
        read_history(HistorySource(str(path), column, per=1.0))
    except InputError, IndexError:
        return False
    return True


def is_data_history(path: Path) -> bool:
    """Return whether a file is a series of sizes, such as "1.2 TB" or a column "disk_bytes", and not of load."""
    try:
        series = series_in(path, of_sizes=True)[0]
        if unit := series.read().unit:
            return unit not in CELL_MULTIPLES
    except InputError, OSError, IndexError:
        return False
    return names_size(series.unit_name)


def history_plan(paths: Sequence[Path], options: Mapping[str, Any]) -> str:
    """Return a plan in TOML with a history of the load, of the data, or both, and their figures as comments.

    Each option applies to the files that have it.
    """
    data_paths = [path for path in paths if is_data_history(path)]
    load_paths = [path for path in paths if path not in data_paths]
    if len(load_paths) > 1 or len(data_paths) > 1:
        subject = "traffic" if len(load_paths) > 1 else "data size"
        raise InputError(f"a {subject} history must be a single file: merge the files, or pass one of them")
    load_options = dict(options)
    data_options = dict(options)
    if load_paths and data_paths:
        data_options = {name: value for name, value in options.items() if name in _DATA_OPTIONS}
        load_options = {name: value for name, value in options.items() if name not in ("copies", "unit")}
    data_lines = _data_lines(data_paths[0], data_options) if data_paths else []
    if load_paths:
        lines = _load_lines(load_paths[0], load_options, data_lines)
    else:
        lines = ["[workload]", "# rate = 1_000       # mean requests per second", *data_lines]
    return "\n".join([*lines, *_CLUSTER_TEMPLATE_LINES]) + "\n"


def _timeline_of(key: str, model: type[SeriesTable], path: Path, options: Mapping[str, Any]) -> tuple[Timeline, str]:
    """Read a history, and return its line in a plan too."""
    keys = {"file": path.as_posix(), **options}
    with prefixed("the option "):
        table = validate(model, keys)
    if "sum" in keys:
        keys["sum"] = table.sum
    try:
        return Timeline.of({key: table}), f"{key} = {toml(keys if options else keys['file'])}"
    except InputError as error:
        if isinstance(error.__cause__, NeedsKey):
            alternative = " or -o sum=true" if error.__cause__.key == "column" else ""
            raise InputError(f"{error} (with fit: -o {error.__cause__.key}=...{alternative})") from None
        raise


def _load_lines(path: Path, options: Mapping[str, Any], data_lines: Sequence[str]) -> list[str]:
    """Return [workload] with a history of the load and some more lines, and the history's spikes as [events]."""
    try:
        timeline, line = _timeline_of("history", HistoryTable, path, options)
    except InputError as error:
        if isinstance(error.__cause__, TooShort) and not error.__cause__.history.of_peaks:
            return [*_lines_without_forecast(error.__cause__.history), *data_lines]
        raise
    trend = timeline.load
    assert trend is not None
    figures = figures_of(trend)
    history = trend.history
    rate_line = f"# rate = {number(history.recent).replace(',', '_'):<11} # requests/s, mean of the last 28 days"
    if history.in_bytes:
        rate_line = f'# ingest = "{format_bytes(history.recent)}/s"  # mean of the last 28 days'
    lines = [
        "[workload]",
        line,
        *_reading_lines(history),
        *comment(f"Estimated from {source(trend)}:"),
        rate_line,
        f"# peak = {figures['peak']:<11.2f} # next month's peak-to-mean ratio",
        f"# growth = {toml(format(figures['growth'], '.0%')):<9} # per year, over the next 12 months",
    ]
    if history.read_fraction is not None:
        lines.append(f"# read_fraction = {history.read_fraction:.2f} # of the last 28 days")
    lines += [line for note in filter(None, [*cautions(trend), left_out_load(trend)]) for line in comment(note)]
    lines += data_lines
    if spikes := list(filter(None, [trend.levels.brief_spike, *trend.levels.spikes])):
        lines += ["", "[events]", *(_event(spike, history.end) for spike in spikes[:MAX_NAMED])]
    return lines


def _data_lines(path: Path, options: Mapping[str, Any]) -> list[str]:
    """Return the lines of [workload] for a history of the data."""
    timeline, line = _timeline_of("data_history", DataHistoryTable, path, options)
    size = timeline.stored or 0.0
    growth_text = format_bytes((timeline.data_growth or 0.0) * size)
    text = f"The data is {format_bytes(size)} on {timeline.start}, and grows by {growth_text} in the next year."
    if timeline.copies is None:
        text += " It is read as the total of all replicas. For the size of one copy, pass -o copies=1."
    assert timeline.data is not None
    return [line, *_reading_lines(timeline.data.history), *comment(text)]


def _reading_lines(history: History) -> list[str]:
    """Return comments on how a file was read, and on what may be missing from it."""
    reading = history.reading
    assert reading is not None
    return [line for text in (reading.text_with("pass -o per="), *reading.warnings) for line in comment(text)]


def _lines_without_forecast(history: History) -> list[str]:
    """Return [workload] with the rate and the peak of an export that is too short for a trend."""
    rate_line = f"rate = {toml(float(f'{history.recent:.4g}'))}  # mean requests per second"
    lines = [
        *comment(f"A forecast needs {MIN_WEEKS} weeks of data. This export gives only today's load."),
        *_reading_lines(history),
        "[workload]",
        f'ingest = "{history.recent / MB:.4g} MB/s"' if history.in_bytes else rate_line,
        f"peak = {max(history.peaks.max() / history.recent, 1.0):.2f}  # peak-to-mean ratio",
    ]
    if history.read_fraction is not None:
        lines.append(f"read_fraction = {history.read_fraction:.3f}")
    return lines


def _event(spike: Spike, end: datetime.date) -> str:
    """Write a spike as an event in the same week of the next year in which it can recur."""
    day = date_of(spike.day)
    next_date = day + datetime.timedelta(weeks=52 * ((end - day).days // 364 + 1))
    return f'# "Like {day}" = {{ times = {spike.times:.1f}, in = {next_date} }}'
