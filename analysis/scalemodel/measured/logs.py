"""Logs of running servers as measurements: access logs of nginx and Apache, and the output of Redis MONITOR.

An access log has latencies only if so configured.
With nginx, put `$request_time` at the end of a line; with Apache, `%D`::

    log_format timed '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent $request_time';
"""

import re
from collections.abc import Iterator
from typing import Any

import numpy as np

from .._base.arrays import Floats
from .._base.check import NeedsOption, quoted
from .._base.lazy import pa, pc
from ..units import us
from ..workload import logs
from .files import File
from .rows import Rows
from .tables import success_mask, to_categorical, unit_of

_NAMED_LATENCY = (
    r'.*\b(?:rt|request_time|reqtime|duration|took|upstream_time)[=:]"?(?P<value>\d+(?:\.\d+)?)(?P<unit>ms|us|µs|s)?.*'
)
_TRAILING_LATENCY = r'(?:.*[" ])?(?P<value>\d+(?:\.\d+)?)(?P<unit>ms|us|µs|s)?\s*'


def read_access(file: File, unit: float | str | None = None) -> Iterator[Rows]:
    """Read an access log; `unit` is the unit of a whole number at the end of its lines."""
    file.check_end()
    pattern, unit_seconds = _detect_latency_format(file, unit)
    # A step counts responses, as nginx does. Apache, whose %D is a bare number of microseconds, logs the arrival.
    is_apache = unit is not None and unit_seconds == us
    skipped_lines = 0
    with file.open() as stream:
        for lines in stream.blocks():
            fields = logs.parse_access(lines)
            skipped_lines += len(lines) - len(fields.time)
            path = pc.replace_substring_regex(fields.key, r"\?.*", "")
            label = to_categorical(pc.binary_join_element_wise(fields.verb, path, " "))
            latency = (
                _extract_seconds(fields.trailer, pattern, unit_seconds, by_suffix=unit is None)
                if pattern
                else np.full(len(fields.time), np.nan)
            )
            low, high = (np.where(np.isfinite(latency), latency, unknown) for unknown in (0.0, np.inf))
            yield Rows(
                low=low,
                high=high,
                time=_response_seconds(fields.time, low) if is_apache else fields.time,
                ok=success_mask(fields.status, file, server=True),
                label=label,
                step=1.0,
            )
    if skipped_lines:
        file.note(f"left out: {skipped_lines:,} lines that are not HTTP requests")


def _response_seconds(start_seconds: Floats, latency: Floats) -> Floats:
    """Return the second of each response. The requests of a second are assumed to start evenly, in the log's order."""
    order = np.argsort(start_seconds, kind="stable")
    first, end = (np.searchsorted(start_seconds[order], start_seconds, side) for side in ("left", "right"))
    fraction = (np.argsort(order) - first + 0.5) / (end - first)
    return start_seconds + np.floor(fraction + latency)


def _detect_latency_format(file: File, unit: float | str | None) -> tuple[str, float]:
    """Return where the latencies of a log are, and their unit in seconds."""
    complete_lines = file.head.split("\n")[:-1]
    lines = [line for line in complete_lines[:1000] if logs.ACCESS_LINE_START.match(line)]
    trailers = logs.parse_access(pa.array(lines)).trailer.to_pylist()
    for pattern in (_NAMED_LATENCY, _TRAILING_LATENCY):
        matches = [match for text in trailers if (match := re.fullmatch(pattern, text))]
        if 2 * len(matches) <= len(trailers):  # where nginx answers itself, $upstream_response_time is "-"
            continue
        if unit is not None:
            return pattern, unit_of(unit)
        if matches[0]["unit"]:
            return pattern, unit_of(matches[0]["unit"])
        if any("." in match["value"] for match in matches):
            return pattern, 1.0  # nginx writes seconds, to the millisecond
        example = max(match["value"] for match in matches)
        advice = 'set --unit (unit= in Python) to "us" for %D in Apache, or to "ms" or "s"'
        raise NeedsOption(f"its lines end in whole numbers without a unit, such as {quoted(example)}: {advice}")
    file.note("the log has no latencies, so requests are only counted; log $request_time in nginx or %D in Apache")
    return "", 1.0


def _extract_seconds(texts: Any, pattern: str, unit_seconds: float, *, by_suffix: bool) -> Floats:
    """Return the latency in each text. With `by_suffix`, its own unit counts, because Go chooses one for each value."""
    if not len(texts):
        return np.empty(0)
    values, suffixes = pc.extract_regex(texts, f"^(?:{pattern})$").flatten()
    units = np.full(len(texts), unit_seconds)
    for suffix in filter(None, pc.unique(suffixes).to_pylist() if by_suffix else []):
        units[pc.equal(suffixes, suffix).fill_null(False).to_numpy(zero_copy_only=False)] = unit_of(suffix)
    return units * np.asarray(pc.cast(values, pa.float64()).to_numpy(zero_copy_only=False), np.float64)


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
