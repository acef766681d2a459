"""What k6, memtier_benchmark and sysbench print on the console::

k6 run shop.js > run.txt
memtier_benchmark > run.txt
sysbench oltp_read_write run > run.txt
"""

import math
import re
from collections.abc import Iterator, Mapping
from typing import Any

from .._tables.column_units import LATENCY_UNITS
from ..errors import InputError
from ..units import hours, minutes, ms
from .files import File
from .http_tools import rounding_range
from .rows import Rows
from .summaries import number_in, report_rows

_MEMTIER_TITLE = r"(?:ALL STATS|AGGREGATED AVERAGE RESULTS \(\d+ runs\))"

CONSOLE_PATTERNS = {
    "k6": r"\bhttp_req_duration\.{2,}:|\bscenarios: \(100\.00%\)",
    "memtier": rf"^[^\S\n]*(?:{_MEMTIER_TITLE}\s*$|\[RUN #1\] Preparing)",
    "sysbench": r"^[^\S\n]*(?:sysbench \d+\.\d+|(?:SQL|OLTP test) statistics:)",
}
"""Text that identifies each tool's output. A long run fills the start of a file with progress lines."""

CONSOLE_REPORT_ENDS = {
    "k6": r"\bhttp_reqs\.{2,}:.*\n?(?:(?:(?!.*http_req_duration).*\n){0,30}?.*\bvus\.{2,}:.*\n?)?",
    "memtier": rf"^[ \t]*{_MEMTIER_TITLE}.*\n(?:.*\n){{1,200}}?[ \t]*Totals.*\n?",
    "sysbench": r"^[ \t]*execution time \(avg/stddev\).*\n?",
}
"""The last lines that are read of each report."""

K6Trend = Mapping[str, tuple[float, float]]
"""The bounds in seconds of each statistic of a duration, by k6's names, such as "med" and "p(95)"."""

_K6_SCENARIOS_AND_GROUPS = re.compile(r"(\bhttp_reqs\.{2,}:.*?) (?:SCENARIO|GROUP): .*?(?=\brunning \(|\Z)", re.S)
_COLOUR = re.compile(r"\x1b\[[\d;?]*[A-Za-z]")
GO_UNITS = LATENCY_UNITS | {"m": minutes, "h": hours}
_MEMTIER_COLUMN = re.compile(r"(?:Avg\. |p[\d.]+ )?\S+")


def without_colours(text: str) -> str:
    """Return a text without the escape sequences of a terminal."""
    return _COLOUR.sub("", text)


def k6_totals(text: str) -> str:
    """Return k6's summaries without the parts that ``--summary-mode=full`` repeats for each scenario and group."""
    preamble, *summaries = text.split("TOTAL RESULTS")
    return preamble + "".join(_K6_SCENARIOS_AND_GROUPS.sub("\\1\n", summary, count=1) for summary in summaries)


def read_k6_console(file: File) -> Iterator[Rows]:
    """Read the summary at the end of a k6 run."""
    text = without_colours(file.text())
    metrics = dict(re.findall(r"\b(\w+)\.{2,}:[ \t]*(.*)", text))
    counted = re.match(r"(\d+)\s+([\d.]+)/s", metrics.get("http_reqs", ""))
    if not counted or not float(counted[2]) or "http_req_duration" not in metrics:
        raise InputError("it is not a complete k6 summary with http_reqs and http_req_duration")
    requests = float(counted[1])
    successes = re.search(
        r"\bhttp_req_duration\.{2,}:.*\n(?:[^{\n]*\{.*\n){0,50}?[^{\n]*\{ expected_response:true \}\.*:(.*)", text
    )
    trend, success_trend = (
        {name: _k6_range(value) for name, value in re.findall(r"(?<!\S)(\S+)=(\S+)", line)}
        for line in (metrics["http_req_duration"], successes[1] if successes else "")
    )
    failure_text = metrics.get("http_req_failed", "")
    failures = number_in(failure_text, r"%\D+(\d+)") or number_in(failure_text, r"([\d.]+)%") / 100 * requests
    if dropped_iterations := number_in(metrics.get("dropped_iterations", ""), r"(\d+)"):
        file.note(f"k6 dropped {dropped_iterations:,.0f} iterations, so the load was lower than planned")
    users = number_in(metrics.get("vus", ""), r"max=(\d+)") or math.nan
    yield from k6_rows(
        trend, success_trend, requests, failures, duration=requests / float(counted[2]), concurrency=users
    )


def k6_rows(trend: K6Trend, success_trend: K6Trend, requests: float, failures: float, **columns: Any) -> list[Rows]:
    """Return the requests of a summary. If the successes have their own trend, the failures get the remaining time."""

    def total_time(values: K6Trend, count: float) -> float:
        return count * sum(values.get("avg", ())) / 2

    def rows(values: K6Trend, count: float, failed: float, mean: float) -> list[Rows]:
        percentiles = {float(name[2:-1]) / 100: bounds for name, bounds in values.items() if name.startswith("p(")}
        percentiles |= {0.5: values["med"]} if "med" in values else {}
        extremes = values.get("min", (0.0, 0.0))[0], values.get("max", (0.0, math.inf))[1]
        return report_rows(percentiles, count, failures=failed, extremes=extremes, mean=mean, **columns)

    if not (success_trend and 0 < failures < requests):
        return rows(trend, requests, failures, total_time(trend, 1))
    successes = requests - failures
    failure_mean = max(total_time(trend, requests) - total_time(success_trend, successes), 0.0) / failures
    failure_trend = {name: trend[name] for name in ("min", "max") if name in trend}
    return rows(failure_trend, failures, failures, failure_mean) + rows(
        success_trend, successes, 0, total_time(success_trend, 1)
    )


def _k6_range(text: str) -> tuple[float, float]:
    """Return the range of a duration such as 1m2s. k6 cuts off what follows two decimals.

    Examples
    --------
    >>> [round(end, 6) for end in (*_k6_range("1.14s"), *_k6_range("1m2s"))]
    [1.14, 1.15, 62.0, 63.0]
    """
    parts = re.findall(r"(\d+(?:\.\d+)?)([^\d.]*)", text)
    if not parts or not all(unit in GO_UNITS for _, unit in parts if unit):
        return (math.nan, math.nan)
    seconds = sum(float(number) * GO_UNITS.get(unit, ms) for number, unit in parts)
    resolution = 1.0 if len(parts) > 1 else 0.01 * GO_UNITS.get(parts[0][1], ms)
    return seconds, seconds + (resolution if seconds else 0.0)


def read_memtier_console(file: File) -> Iterator[Rows]:
    """Read the table of all statistics, or that of the average of several runs; latencies are in ms."""
    text = file.text()
    table = re.search(rf"{_MEMTIER_TITLE}\s*=+\s*(Type .*)\s*-+\s*((?:.*\n){{0,200}}?)[ \t]*Totals(.*)", text)
    if table is None:
        raise InputError("it is not a complete memtier_benchmark report: it has no table ALL STATS with a row Totals")
    names = _MEMTIER_COLUMN.findall(table[1])
    rows = [line.split() for line in table[2].splitlines() if line.strip()]
    if "Ops/sec" not in names or any(len(row) != len(names) for row in rows):
        raise InputError("the rows of its table ALL STATS do not match the header: save the output without wrapping")
    commands = [dict(zip(names, row, strict=True)) for row in rows if row[0] != "Waits"]
    total_rate = sum(float(command["Ops/sec"]) for command in commands)
    users = number_in(text, r"(\d+)\s+Threads") * number_in(text, r"(\d+)\s+Connections per thread")
    total_requests = users * number_in(text, r"(\d+)\s+Requests per client")
    duration = number_in(text, r"(\d+)\s+Seconds") or total_requests / (total_rate or 1.0)
    if not duration:
        file.note("the file has rates but no duration, so the test counts as one second")
        duration = 1.0
    for command in commands:
        latencies = {name: cell for name, cell in command.items() if "Latency" in name and cell[:1].isdigit()}
        yield from report_rows(
            {float(name[1:].split()[0]) / 100: float(cell) * ms for name, cell in latencies.items() if name[0] == "p"},
            float(command["Ops/sec"]) * duration,
            duration=duration,
            mean=float(latencies.get("Avg. Latency") or latencies.get("Latency") or 0) * ms,
            label=command["Type"].upper().removesuffix("S"),
            concurrency=users or math.nan,
        )


def read_sysbench(file: File) -> Iterator[Rows]:
    """Read the report of a database test of sysbench. A request is a transaction, because only those are timed."""
    text = file.text()
    counted = re.search(r"^[^\S\n]*transactions:\s+(\d+)\s+\(([\d.]+) per sec", text, re.M)
    if not counted or not float(counted[1]) * float(counted[2]):
        raise InputError("it has no SQL transactions: give the report of a finished database test of sysbench")
    if len(re.findall(r"^[^\S\n]*transactions:", text, re.M)) > 1:
        raise InputError("one of its reports is cut off: keep each report up to the line 'execution time'")
    latencies = dict(re.findall(r"^[^\S\n]*(min|avg|max):\s+([\d.]+)", text, re.M))
    if len(latencies) < 3:
        raise InputError("it is not a complete sysbench report: it does not state its latencies")
    transactions = float(counted[1])
    queries = number_in(text, r"\n\s*total:\s+(\d+)") / transactions
    if queries > 1.5:
        file.note(f"each request is a transaction of {queries:.0f} queries, and counts as a write if any query writes")
    if retries := number_in(text, r"(?:ignored errors|deadlocks):\s+(\d+)"):
        file.note(f"sysbench retried after {retries:,.0f} errors, which do not count as failures")
    percentiles = {
        float(rank) / 100: rounding_range(value, ms)
        for rank, value in re.findall(r"(?<![\d.])(\d\d?(?:\.\d+)?)(?:th)? percentile:\s+([\d.]+)", text)
        if float(value)
    }
    file.note("sysbench reports one percentile; the others are estimated from the mean")
    total_ms = number_in(text, r"\n\s*sum:\s+([\d.]+)")  # more exact than the two decimals of the mean
    yield from report_rows(
        percentiles,
        transactions,
        extremes=(rounding_range(latencies["min"], ms)[0], rounding_range(latencies["max"], ms)[1]),
        duration=transactions / float(counted[2]),
        mean=(total_ms / transactions or float(latencies["avg"])) * ms,
        label="write" if number_in(text, r"\n\s*write:\s+(\d+)") else "read",
        concurrency=number_in(text, r"Number of threads: (\d+)") or math.nan,
    )
