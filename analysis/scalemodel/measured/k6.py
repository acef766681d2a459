"""k6 results from `--out csv=` and `--out json=`, with one row per metric and request. The durations are read.

The summary from `--summary-export` or a script's `handleSummary` is also supported.

JSON timestamps have microsecond resolution, and CSV timestamps whole seconds. Both files may be compressed::

    k6 run --out csv=run.csv.gz shop.js
    scalemodel fit run.csv.gz
"""

import json
import re
from collections.abc import Iterator
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Bools, Floats
from .._tables import dates
from .._tables.column_units import time_reader
from ..errors import PARSER_ERRORS, InputError, malformed_as
from ..units import ms
from .consoles import CONSOLE_PATTERNS, k6_rows, read_k6_console, without_colours
from .files import File
from .rows import Rows, in_blocks
from .tables import is_success, success_mask, to_categorical
from .timeouts import UNLOGGED_TIME

DURATION_METRIC = "http_req_duration"
USERS_METRIC = "vus"

ITERATION_METRIC = "iteration_duration"
"""A timeout may log 0 ms, but it took no longer than its iteration, which k6 logs after it."""

TIMEOUT_CODES = ("1050", "1211")
"""The values of `error_code` for a request that timed out, and for a connection that did."""


class _UserCounts:
    """How many virtual users there were, reported once a second between the requests."""

    def __init__(self) -> None:
        self.time = np.empty(0)
        self.users = np.empty(0)

    def update_and_interpolate(self, times: Floats, report_times: Floats, users: Floats) -> Floats:
        """Take the counts reported in a block, and return the users at each of its requests."""
        order = np.argsort(report_times, kind="stable")
        self.time = np.concatenate([self.time[-1:], report_times[order]])
        self.users = np.concatenate([self.users[-1:], users[order]])
        return np.interp(times, self.time, self.users) if len(self.time) else np.full(len(times), np.nan)


def read_k6(file: File) -> Iterator[Rows]:
    """Read a table, JSON with an object in each line, or a summary."""
    if re.match(r'\s*\{\s*(?:"(?:root_group|metrics|options|state|setup_data)"|\})', file.head):
        return _read_summary(file)
    if not file.head.startswith("{") and re.search(CONSOLE_PATTERNS["k6"], without_colours(file.head)):
        return read_k6_console(file)
    file.check_end()
    return in_blocks(_read_json(file), _build_rows) if file.head.startswith("{") else _read_csv(file)


def _read_summary(file: File) -> Iterator[Rows]:
    """Read a summary; in `http_req_failed`, the `passes` are requests that failed."""
    record = file.json()
    with malformed_as("it is not a complete k6 summary with http_reqs and http_req_duration"):
        metrics = {name: metric.get("values", metric) for name, metric in record["metrics"].items()}
        request_metric = metrics["http_reqs"]
        duration_metric = metrics[DURATION_METRIC]
        requests = float(request_metric["count"])
        rate = float(request_metric["rate"])
        failure_metric = metrics.get("http_req_failed", {})
        failures = float(
            failure_metric.get("passes", failure_metric.get("rate", failure_metric.get("value", 0.0)) * requests)
        )
        trend, success_trend = (
            {name: (float(value) * ms,) * 2 for name, value in metric.items() if re.match(r"avg|min|med|max|p\(", name)}
            for metric in (duration_metric, metrics.get(f"{DURATION_METRIC}{{expected_response:true}}", {}))
        )
        users = float(metrics.get("vus", {}).get("max", np.nan))
    duration = requests / rate if rate > 0 else np.nan
    yield from k6_rows(trend, success_trend, requests, failures, duration=duration, concurrency=users)


def _read_csv(file: File) -> Iterator[Rows]:
    table = file.table(("metric_name", "timestamp", "metric_value"))
    # older versions do not say which responses were expected
    outcome_column = table.find("expected_response") or table.column("status")
    metric_column, time_column, method_column, name_column = (
        table.column(header) for header in ("metric_name", "timestamp", "method", "name")
    )
    value_column = table.column("metric_value")
    code_column = table.find("error_code")
    users = _UserCounts()
    has_timed_out = False
    to_seconds = time_reader(table, time_column)
    for block in table.blocks(
        numbers=[value_column],
        times=[time_column],
        categories=[metric_column, method_column, name_column, outcome_column, *filter(None, [code_column])],
    ):
        metric_names = block[metric_column].dictionary.to_pylist()
        codes = block[metric_column].indices.to_numpy(zero_copy_only=False)
        is_users, is_request, is_iteration = (
            codes == (metric_names.index(key) if key in metric_names else -1)
            for key in (USERS_METRIC, DURATION_METRIC, ITERATION_METRIC)
        )
        latency = block[value_column][is_request] * ms
        if len(latency):
            times = to_seconds(block[time_column])
            end_times = times[is_request]
            request_mask = pa.array(is_request)
            parts = [block[column].filter(request_mask).cast(pa.string()) for column in (method_column, name_column)]
            label = to_categorical(pc.binary_join_element_wise(*parts, " "))
            concurrency = users.update_and_interpolate(end_times, times[is_users], block[value_column][is_users])
            in_whole_seconds = bool((end_times == np.floor(end_times)).all())  # as k6 writes them by default
            start_times = end_times if in_whole_seconds else end_times - latency
            is_timeout = np.zeros(len(latency), np.bool_)
            if code_column:
                error_codes = block[code_column].filter(request_mask).cast(pa.string())
                is_timeout = np.asarray(pc.is_in(error_codes, pa.array(TIMEOUT_CODES)))
            if is_timeout.any() and not has_timed_out:
                has_timed_out = True
                is_iteration[: np.flatnonzero(is_request)[is_timeout][0]] = False
            yield Rows(
                *_latency_bounds(latency, is_timeout),
                time=start_times,
                ok=success_mask(block[outcome_column].filter(request_mask), file),
                label=label,
                concurrency=concurrency,
                step=float(in_whole_seconds),
            )
        if has_timed_out:
            file.max_timeout = np.fmax.reduce(block[value_column][is_iteration] * ms, initial=file.max_timeout)


def _read_json(file: File) -> Iterator[tuple[float, str, bool, str, float, bool]]:
    metric_pattern = re.compile(rf'"metric":\s*"(?:{DURATION_METRIC}|{USERS_METRIC})"')
    users = np.nan
    has_timed_out = False
    for line_number, line in enumerate(file.lines(), 1):
        if not (metric_pattern.search(line) or (has_timed_out and ITERATION_METRIC in line)) and line.endswith("}"):
            continue
        try:
            record = json.loads(line)
            data = record["data"]
            if record["type"] != "Point":
                continue
            if record["metric"] == USERS_METRIC:
                users = float(data["value"])
                continue
            if record["metric"] == ITERATION_METRIC:
                file.max_timeout = np.fmax(file.max_timeout, data["value"] * ms)
            if record["metric"] != DURATION_METRIC:
                continue
            tags = data["tags"]
            end_time = data["time"]
            if not isinstance(end_time, str):
                raise TypeError(end_time)
            ok = is_success(tags.get("expected_response") or tags.get("status", "0"))
            label = f"{tags.get('method', '')} {tags['name']}".strip()
            is_timeout = str(tags.get("error_code")) in TIMEOUT_CODES
            has_timed_out |= is_timeout
            yield data["value"] * ms, end_time, ok, label, users, is_timeout
        except PARSER_ERRORS:
            raise InputError(f"line {line_number} is not a k6 result, or is cut off") from None


def _build_rows(values: Any, end_times: Any, ok: Any, label: Any, users: Any, is_timeout: Any) -> Rows:
    latency = np.array(values, np.float64)
    start_times = dates.seconds(pa.array(end_times, pa.string()), "year") - latency
    bounds = _latency_bounds(latency, np.array(is_timeout))
    return Rows(*bounds, time=start_times, ok=ok, label=label, concurrency=users)


def _latency_bounds(latency: Floats, is_timeout: Bools) -> tuple[Floats, Floats]:
    """Return the bounds of each latency. k6 leaves out connecting, so a request that never connects has 0 ms.

    A timeout gets a lower bound above 0, because it would otherwise be a request without a measured latency.
    """
    return np.where(is_timeout, np.maximum(latency, UNLOGGED_TIME), latency), np.where(is_timeout, np.inf, latency)
