"""Gatling's `simulation.log`, which is text up to version 3.11, and the `stats.json` of its reports."""

from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from ..errors import InputError, malformed_as
from ..units import ms
from .files import File
from .rows import Rows
from .summaries import report_rows
from .tables import to_categorical

PERCENTILES = (0.5, 0.75, 0.95, 0.99)
"""The defaults of `percentiles1` to `percentiles4`."""

_REQUEST_LINE = r"^REQUEST\t(?:[^\t]*\t)*?(?P<name>[^\t]*)\t(?P<start>\d{13})\t(?P<end>\d{13})\t(?P<ok>OK|KO)(?:\t.*)?$"


def read_gatling(file: File) -> Iterator[Rows]:
    """Read a log, whose REQUEST lines have start and end in ms, or the statistics of a report."""
    return _read_stats(file) if file.head.lstrip().startswith("{") else _read_log(file)


def _read_log(file: File) -> Iterator[Rows]:
    file.check_end()
    with file.open() as stream:
        for lines in stream.blocks():
            request_lines = lines.filter(pc.starts_with(lines, "REQUEST\t"))
            fields = pc.extract_regex(request_lines, _REQUEST_LINE)
            if fields.null_count:
                raise InputError(
                    "a REQUEST line lacks its start, end or OK/KO status: the log is cut off or from an unsupported "
                    "version"
                )
            name, start, end, ok = fields.flatten()
            start_times, end_times = (pc.cast(column, pa.float64()).to_numpy() * ms for column in (start, end))
            if len(start_times):
                succeeded = pc.equal(ok, "OK").to_numpy(zero_copy_only=False)
                yield Rows(
                    low=(end_times - start_times).round(6),
                    high=(end_times - start_times).round(6),
                    time=start_times,
                    ok=succeeded,
                    label=to_categorical(name),
                )


def _read_stats(file: File) -> Iterator[Rows]:
    report = file.json()
    with malformed_as("it is not a complete Gatling statistics file: give the stats.json of a report"):
        request_stats = [entry["stats"] for entry in _request_entries(report)] or [report.get("stats", report)]
        for entry in request_stats:
            yield from _rows_of_request(entry, str(entry.get("name", "")) if len(request_stats) > 1 else "")


def _request_entries(group: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    for entry in group.get("contents", {}).values():
        if entry.get("type") == "REQUEST":
            yield entry
        else:
            yield from _request_entries(entry)


def _rows_of_request(stats: Mapping[str, Any], label: str) -> Iterator[Rows]:
    """Return requests that succeeded and those that failed; both have percentiles."""
    total = float(stats["numberOfRequests"]["total"])
    rate = float(stats["meanNumberOfRequestsPerSecond"]["total"])
    duration = total / rate if rate > 0 else np.nan
    for outcome in ("ok", "ko"):
        requests = float(stats["numberOfRequests"][outcome])
        if requests:
            percentiles = {p: float(stats[f"percentiles{i}"][outcome]) * ms for i, p in enumerate(PERCENTILES, 1)}
            extremes = float(stats["minResponseTime"][outcome]) * ms, float(stats["maxResponseTime"][outcome]) * ms
            failures = requests if outcome == "ko" else 0.0
            # The mean is reported in whole ms, so 1 ms is added to get an upper bound.
            mean = (float(stats["meanResponseTime"][outcome]) + 1) * ms if "meanResponseTime" in stats else 0.0
            yield from report_rows(
                percentiles, requests, failures=failures, extremes=extremes, duration=duration, mean=mean, label=label
            )
