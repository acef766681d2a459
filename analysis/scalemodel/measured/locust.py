"""Locust's files: `--csv NAME` writes `NAME_stats.csv`, `NAME_stats_history.csv` and `NAME_failures.csv`.

Locust rounds latencies to a millisecond below 100 ms, and to two digits above. The full history has percentiles of the
last ten seconds, with counts for the whole test. The other files have percentiles since the start.

The history is the most informative file, because it has timestamps and user counts. To get it per request name::

    locust --headless -u 50 -r 1 -t 10m --host http://shop --csv run --csv-full-history
    scalemodel fit run_stats_history.csv
"""

import csv
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from unicodedata import normalize

import numpy as np

from .._base import check as _check
from .._tables import plain
from .._tables.time_numbers import to_epoch_seconds
from ..errors import InputError
from ..units import ms
from .files import File
from .means import refined_by_mean
from .rows import Rows
from .summaries import from_percentiles, with_failures

WINDOW_SECONDS = 10
"""The window in seconds that a percentile in the history covers."""

MAX_FIRST_SECONDS = 2.5
"""Seconds of requests that the first row of a history can count. With more, the file continues an earlier one."""

COLUMN_NAMES = (
    *("Timestamp", "User Count", "Type", "Method", "Name", "Requests/s", "Failures/s", "Occurrences", "Error"),
    *("Request Count", "Failure Count", "Median Response Time", "Average Response Time", "Min Response Time"),
    *("Max Response Time", "Total Request Count", "Total Failure Count", "Total Median Response Time"),
    *("Total Average Response Time", "Total Min Response Time", "Total Max Response Time"),
)
"""Columns of the three files."""

Line = Mapping[str, str]


def read_locust(file: File) -> Iterator[Rows]:
    """Read any of the three files."""
    file.check_end(is_table=True)
    try:
        yield from _read_rows(file)
    except csv.Error as error:
        raise InputError(f"it is not a Locust table ({error})") from None
    except KeyError as error:
        raise InputError(f"it has no column {error}, which Locust writes") from None


def _read_rows(file: File) -> Iterator[Rows]:
    first_line = next(_read_lines(file), {})
    if is_error_list(file) and "Occurrences" not in first_line:
        raise InputError("it lists Locust's errors, not its requests: give NAME_stats_history.csv or NAME_stats.csv")
    if "Occurrences" in first_line:
        return _failure_rows(_read_lines(file))
    has_named_rows = any(
        not _is_total(line) for line in _read_lines(file)
    )  # then the totals would count each request twice
    lines = (line for line in _read_lines(file) if not (has_named_rows and _is_total(line)))
    if "User Count" not in first_line:
        return _stats_rows(lines)
    if not has_named_rows:
        file.note("latencies cover the whole test; use --csv-full-history to get them for every ten seconds")
    return _history_rows(file, lines, has_named_rows)


def is_error_list(file: File) -> bool:
    """Return whether a file is Locust's list of failures or of exceptions, whose requests the statistics count."""
    header = file.head.lstrip().partition("\n")[0]
    return bool(re.match(r"\W*(?:Method\W+Name\W+Error\W+Occurrences|Count\W+Message\W+Traceback)", header))


def _read_lines(file: File) -> Iterator[Line]:
    table = file.table(COLUMN_NAMES)
    standard_names = {
        name: next((standard_name for standard_name in COLUMN_NAMES if plain(standard_name) == plain(name)), name)
        for name in table.names
    }
    standard_names |= {
        name: match[0] for name in table.names if (match := re.match(r"[\d.]+%", name))
    }  # without a unit

    def normalised(name: str, value: str) -> str:
        if standard_names[name] in ("Type", "Method", "Name", "Error"):
            return normalize("NFC", value)
        return value if value.isdigit() else table.number(name, value)

    for _, line in table.rows(strict=True):
        yield {standard_names[name]: normalised(name, value) for name, value in line.items()}


def _is_total(line: Line) -> bool:
    return line["Name"].casefold() == "aggregated" and not line["Type"]


def _label(line: Line) -> str:
    return f"{line.get('Type', line.get('Method'))} {line['Name']}".strip()


def _number_in_column(line: Line, column: str) -> float:
    try:
        return _check.number(float(line[column]), f"{column!r}")
    except ValueError:
        raise InputError(f"{column!r} must be a number (got {_check.quoted(line[column])})") from None


def _timestamp(line: Line) -> float:
    return float(to_epoch_seconds(np.array([_number_in_column(line, "Timestamp")]))[0])


def _failure_rows(lines: Iterator[Line]) -> Iterator[Rows]:
    for line in lines:
        yield Rows(0.0, np.inf, ok=False, label=_label(line), count=_number_in_column(line, "Occurrences"))


def _stats_rows(lines: Iterator[Line]) -> Iterator[Rows]:
    for line in lines:
        if requests := _number_in_column(line, "Request Count"):
            rows = _latency_rows(line, requests, "")
            rate = _number_in_column(line, "Requests/s") if "Requests/s" in line else 0.0
            if "Average Response Time" in line:
                rows = refined_by_mean(rows, _number_in_column(line, "Average Response Time") * ms)
            timing = {"time": 0.0, "step": requests / rate} if rate > 0 else {}
            yield from with_failures(
                rows, _number_in_column(line, "Failure Count") / requests, label=_label(line), **timing
            )


def _latency_rows(line: Line, requests: float, column_prefix: str) -> Rows:
    """Return the latencies of a line; before there are percentiles, only the fastest and the slowest are known."""
    fastest, slowest = (_number_in_column(line, f"{column_prefix}{end} Response Time") * ms for end in ("Min", "Max"))
    percentile_columns = sorted(
        (name for name in line if re.fullmatch(r"[\d.]+%", name)), key=lambda name: float(name[:-1])
    )
    if any(line[name] == "N/A" for name in percentile_columns) or not any(
        _number_in_column(line, name) for name in percentile_columns
    ):
        return Rows(np.array([fastest]), np.array([slowest]), count=np.array([requests]))
    values = np.array([_number_in_column(line, name) for name in percentile_columns])
    low, high = (np.clip(ends * ms, fastest, slowest) for ends in rounding_bounds(values))
    return from_percentiles(
        [float(name[:-1]) / 100 for name in percentile_columns], low, high, requests, fastest, slowest
    )


def rounding_bounds(values: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the range of latencies in ms that Locust rounds to a value.

    Examples
    --------
    >>> low, high = rounding_bounds(np.array([42.0, 100.0, 350.0]))
    >>> low.tolist(), high.tolist()
    ([41.5, 99.5, 345.0], [42.5, 105.0, 355.0])
    """
    values = _check.floats(values, "values")
    if np.isnan(values).any():
        raise InputError("a percentile is not a number")
    margin_below, margin_above = (
        np.select([v < 100, v < 1000, v < 10_000], [0.5, 5, 50], 500) for v in (values - 0.5, values)
    )
    return values - margin_below, values + margin_above


@dataclass
class _Window:
    """Seconds of one label whose latencies are not known yet."""

    start: float
    requests: float = 0.0
    failures: float = 0.0
    per_second: list[tuple[float, float, float, float]] = field(default_factory=list)

    def add(self, line: Line) -> None:
        requests = _number_in_column(line, "Total Request Count")
        failures = _number_in_column(line, "Total Failure Count")
        now = _timestamp(line)
        self.per_second.append(
            (now - 1, _number_in_column(line, "User Count"), requests - self.requests, failures - self.failures)
        )
        self.requests = requests
        self.failures = failures

    def rows(self, line: Line) -> Iterator[Rows]:
        """Give all seconds the latencies of the last line."""
        time, users, requests, failures = np.array(self.per_second).T
        self.start = _timestamp(line)
        self.per_second = []
        if not requests.sum() > 0:
            return
        ranges = _latency_rows(line, float(requests.sum()), "Total ")
        share = ranges.count / requests.sum()
        for ok, counts in ((True, requests - failures), (False, failures)):
            yield Rows(
                low=np.tile(ranges.low, len(time)),
                high=np.tile(ranges.high, len(time)),
                time=np.repeat(time, len(share)),
                ok=ok,
                label=_label(line),
                concurrency=np.repeat(users, len(share)),
                count=np.outer(counts, share).ravel(),
                step=1.0,
            )


def _history_rows(file: File, lines: Iterator[Line], is_full_history: bool) -> Iterator[Rows]:
    windows: dict[str, _Window] = {}
    last_lines: dict[str, Line] = {}
    for line in lines:
        label = _label(line)
        total = _number_in_column(line, "Total Request Count")
        if label in windows and total < windows[label].requests:  # another run, or --reset-stats
            yield from _flush_windows(windows, last_lines)
            windows = {}
        if label not in windows:
            windows[label] = _Window(_timestamp(line))
            rate = _number_in_column(line, "Requests/s") if "Requests/s" in line else 0.0
            if 0 < rate < total / MAX_FIRST_SECONDS:
                file.note("the history starts mid-run, so requests before its first row are left out")
                windows[label].requests = total - rate
                windows[label].failures = _number_in_column(line, "Total Failure Count")
        windows[label].add(line)
        last_lines[label] = line
        if is_full_history and _timestamp(line) >= windows[label].start + WINDOW_SECONDS:
            yield from windows[label].rows(line)
    yield from _flush_windows(windows, last_lines)


def _flush_windows(windows: Mapping[str, _Window], last_lines: Mapping[str, Line]) -> Iterator[Rows]:
    for label, window in windows.items():
        if window.per_second:
            yield from window.rows(last_lines[label])
