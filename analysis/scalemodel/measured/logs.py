"""Logs of running servers as measurements: access logs of nginx and Apache, and the output of Redis MONITOR.

An access log has latencies only if so configured.
With nginx, add `$request_time` after the size; with Apache, put `%D` at the end of a line::

    log_format timed '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent $request_time';
"""

import zlib
from collections.abc import Iterator
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Ints
from ..workload import logs
from .files import File
from .log_latencies import latency_reader
from .log_stamps import at_responses
from .rows import MAX_LABELS, OVERFLOW_KIND, Rows
from .tables import success_mask, to_categorical

EXAMPLE_LINES = 1000


def read_access(file: File, unit: float | str | None = None) -> Iterator[Rows]:
    """Read an access log; `unit` is the unit of its latencies, if they are bare numbers."""
    file.check_end()
    return at_responses(_stamped_rows(file, unit), file)


def _stamped_rows(file: File, unit: float | str | None) -> Iterator[Rows]:
    """Yield the requests with the timestamps of their lines."""
    examples = [line for line in file.head.split("\n")[:-1][:EXAMPLE_LINES] if logs.ACCESS_LINE_START.match(line)]
    read_latencies = latency_reader(logs.parse_access(pa.array(examples, pa.string())).trailer.to_pylist(), unit)
    if read_latencies is None:
        file.note("the log has no latencies, so requests are only counted; log $request_time in nginx or %D in Apache")
    kind_numbers: dict[str, int] = {}
    skipped_lines = 0
    with file.open() as stream:
        for lines in stream.blocks():
            fields = logs.parse_access(lines)
            skipped_lines += len(lines) - len(fields.time)
            if not len(fields.time):
                continue
            path = pc.replace_substring_regex(fields.key, r"\?.*", "")
            label = pc.dictionary_encode(pc.binary_join_element_wise(fields.verb, path, " "))
            latency = read_latencies(fields.trailer) if read_latencies else np.full(len(fields.time), np.nan)
            is_upgrade = np.asarray(pc.equal(fields.status, "101"))  # its time is the life of the connection
            low, high = (np.where(np.isfinite(latency) & ~is_upgrade, latency, unknown) for unknown in (0.0, np.inf))
            ok = success_mask(fields.status, file, server=True)
            is_refused = ok & np.asarray(pc.starts_with(fields.status, "4"))
            yield Rows(
                low=low,
                high=high,
                time=fields.time,
                ok=ok,
                label=to_categorical(label),
                step=1.0,
                kind=np.where(is_refused, -1, _kinds_of(label, kind_numbers)),
            )
    if skipped_lines:
        file.note(f"left out: {skipped_lines:,} lines that are not HTTP requests")


def _kinds_of(label: Any, numbers: dict[str, int]) -> Ints:
    """Return the kind of each request, and add new kinds to `numbers`. Path segments with digits are alike.

    A kind's number is a checksum, so that it is the same in each file.
    """
    patterns = pc.dictionary_encode(pc.replace_substring_regex(label.dictionary, r"/[^/]*\d[^/]*", "/0"))
    names = patterns.dictionary.to_pylist()
    for name in names:
        if len(numbers) < MAX_LABELS:
            numbers.setdefault(name, zlib.crc32(name.encode()) >> 1)
    kinds = np.array([numbers.get(name, OVERFLOW_KIND) for name in names], np.int32)
    return kinds[patterns.indices.to_numpy()][label.indices.to_numpy()]


def read_monitor(file: File) -> Iterator[Rows]:
    """Read the commands that Redis saw, without latencies."""
    file.check_end()
    file.note("MONITOR reports no latencies, so commands are only counted")
    with file.open() as stream:
        for lines in stream.blocks():
            fields = logs.parse_monitor(lines)
            if command_count := len(fields.time):
                yield Rows(
                    low=np.zeros(command_count),
                    high=np.full(command_count, np.inf),
                    time=fields.time,
                    ok=True,
                    label=to_categorical(fields.verb),
                )
