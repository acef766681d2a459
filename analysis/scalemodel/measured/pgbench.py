"""PostgreSQL's pgbench: its report, its log of transactions, and its aggregated log::

    pgbench -c 8 -T 60 shop > run.txt
    pgbench -c 8 -T 60 -l shop                         # pgbench_log.PID, one file per thread
    pgbench -c 8 -T 60 -l --aggregate-interval=1 shop

Only the log of transactions has percentiles. The other two have means, from which percentiles are estimated.
"""

import math
import re
from collections.abc import Iterator
from typing import Any

import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.compute as pc

from .._base.arrays import Floats
from ..errors import InputError
from ..units import ms, us
from .files import File
from .rows import Rows
from .summaries import number_in, report_rows
from .tables import to_categorical

TRANSACTION_LINE = (
    r"(?P<client>\d{1,6}) (?P<number>\d+) (?P<latency>\d+|skipped|failed|serialization|deadlock) (?P<script>\d+) "
    r"(?P<seconds>\d{10}) (?P<microseconds>\d{1,6})(?: \d+){0,2}\s*$"
)
"""A line of the log. Its time is that of completion; the schedule lag and the retries may follow."""

INTERVAL_LINE = r"\d{10}(?: \d+){5,14}\s*$"
"""A line of the aggregated log: start, transactions, sum and sum of squares of the latencies, minimum, maximum."""

_NO_PERCENTILES_NOTE = (
    "percentiles are estimated from the mean: use pgbench -l without --aggregate-interval to measure them"
)


def read_pgbench(file: File) -> Iterator[Rows]:
    """Read a report or a log."""
    file.check_end()
    if re.match(TRANSACTION_LINE, file.head, re.M):
        return _read_transactions(file)
    return _read_intervals(file) if re.match(INTERVAL_LINE, file.head, re.M) else _read_report(file)


def _read_report(file: File) -> Iterator[Rows]:
    text = file.text()
    summary, *scripts = re.split(r"^SQL script \d+: ", text, flags=re.M)
    transaction_count = number_in(summary, r"actually processed: (\d+)")
    rates = re.findall(r"^tps = ([\d.]+) \(.*\)", summary, re.M)  # before version 14, the last excludes connecting
    if not rates or not float(rates[-1]):
        raise InputError("it has no transaction rate (tps): the report is cut off, or the run failed")
    if "Run was aborted" in text:
        file.note("pgbench aborted a run: its results are incomplete")
    file.note(_NO_PERCENTILES_NOTE)
    _note_skipped(file, number_in(summary, r"number of transactions skipped: (\d+)"))
    file.corrected = "rate limit schedule lag" in summary
    duration = transaction_count / float(rates[-1])
    users = number_in(summary, r"number of clients: (\d+)") or math.nan
    if len(scripts) < 2:
        scripts = [summary.partition("transaction type: ")[2]]
    for script in scripts:
        successes = number_in(script, r"(?:actually processed:|\n -) (\d+)(?:/| transactions|\s*\n)")
        failures = number_in(script, r"number of failed transactions: (\d+)")
        yield from report_rows(
            {},
            successes + failures,
            failures=failures,
            duration=duration,
            mean=number_in(script, r"latency average(?: =|:) ([\d.]+) ms") * ms,
            deviation=number_in(script, r"latency stddev(?: =|:) ([\d.]+) ms") * ms,
            label=re.sub(r"^<builtin: (.*)>$", r"\1", script.partition("\n")[0].strip()),
            concurrency=users,
        )


def _read_transactions(file: File) -> Iterator[Rows]:
    skipped_count = 0
    sampling_weight = 0.0
    with file.open() as stream:
        for lines in stream.blocks():
            fields = pc.extract_regex(lines.filter(pc.match_substring_regex(lines, r"\S")), f"^{TRANSACTION_LINE}")
            if fields.null_count:
                raise InputError("a line is not a transaction of pgbench's log: the file is damaged")
            client, transaction_number, latency, script, seconds, microseconds = fields.flatten()
            sampling_weight = sampling_weight or _sampling_weight(_floats(client), _floats(transaction_number))
            ok = pc.utf8_is_digit(latency)
            latencies = _floats(pc.if_else(ok, latency, "0")) * us
            was_sent = pc.not_equal(latency, "skipped").to_numpy(zero_copy_only=False)
            skipped_count += int((~was_sent).sum())
            start_times = _floats(seconds) + _floats(microseconds) * us - latencies
            succeeded = ok.to_numpy(zero_copy_only=False)
            label = to_categorical(pc.binary_join_element_wise("script", script, " "))
            yield Rows(
                low=latencies,
                high=np.where(succeeded, latencies, np.inf),
                time=start_times,
                ok=succeeded,
                label=label,
                count=was_sent * sampling_weight,
            )
    if sampling_weight > 1:
        file.note(
            f"the log is sampled: judging by the transaction numbers, each line counts {sampling_weight:.3g} times"
        )
    _note_skipped(file, skipped_count)


def _note_skipped(file: File, count: float) -> None:
    if count:
        file.note(f"left out: {count:,.0f} transactions that pgbench skipped because they were late")


def _sampling_weight(clients: Floats, numbers: Floats) -> float:
    """Return how many transactions a line stands for. With --sampling-rate, each client's numbers have gaps."""
    order = np.argsort(clients, kind="stable")
    gaps = np.diff(numbers[order])[np.diff(clients[order]) == 0]
    mean_gap = float(gaps[gaps > 0].mean()) if (gaps > 0).any() else 1.0
    return mean_gap if mean_gap > 1.05 else 1.0


def _read_intervals(file: File) -> Iterator[Rows]:
    lines = [line for line in file.text().splitlines() if line.strip()]
    if not all(re.match(INTERVAL_LINE, line) for line in lines):
        raise InputError("a line is not an interval of pgbench's aggregated log: the file is damaged")
    intervals = [[float(field) for field in line.split()] for line in lines]
    gaps = np.diff(np.unique([interval[0] for interval in intervals]))
    if not len(gaps):
        raise InputError("it has a single interval, whose length is unknown: use a shorter --aggregate-interval")
    file.note(_NO_PERCENTILES_NOTE)
    _note_skipped(file, sum(interval[10] for interval in intervals if len(interval) > 10))
    for start, count, latency_sum, latency_squares, fastest, slowest, *extra_fields in intervals:
        failures = sum(extra_fields[-2:]) if len(extra_fields) == 9 else 0.0  # since version 15
        if failures and not count:
            yield Rows(0.0, np.inf, start, ok=False, count=failures, step=float(gaps.min()))
        elif count:
            yield from report_rows(
                {},
                count + failures,
                failures=failures,
                extremes=(fastest * us, slowest * us),
                duration=float(gaps.min()),
                mean=latency_sum / count * us,
                deviation=math.sqrt(max(latency_squares / count - (latency_sum / count) ** 2, 0.0)) * us,
                time=start,
            )


def _floats(column: Any) -> Floats:
    return np.asarray(pc.cast(column, pa.float64()).to_numpy(zero_copy_only=False))
