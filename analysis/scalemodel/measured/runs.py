"""Several runs as one measurement: steps of one test, unless timestamps or the user say that they overlapped."""

import math
import zlib
from collections.abc import Iterable, Iterator, Sequence
from types import SimpleNamespace

import numpy as np

from ..errors import InputError
from .measurement import Measurement, Run
from .pauses import without_pauses
from .rows import Rows, time_resolution

MIN_OVERLAP = 0.5
"""Share of the shorter of two runs that must lie within the other for them to be simultaneous."""

_Step = tuple[Run, Measurement]


def together(parts: Iterable[Measurement], concurrent: bool = False) -> Measurement:
    """Combine measurements from several places or times.

    Requests with timestamps keep them. Reports and logs without timestamps follow each other as steps of one test.

    Parameters
    ----------
    parts : iterable of Measurement
    concurrent : bool
        Whether parts without timestamps ran at the same time, on several load generators. Their rates are then added,
        run by run.

    Examples
    --------
    >>> together([Measurement([0.010, 0.012]), Measurement([0.250])]).requests
    3
    """
    parts = list(parts)
    notes = list(dict.fromkeys(note for part in parts for note in part.notes))
    metadata = SimpleNamespace(notes=notes, corrected=any(part.corrected for part in parts))
    metadata._max_timeout = float(np.fmax.reduce([part._max_timeout for part in parts], initial=np.nan))
    timed_parts = [part for part in parts if part.duration >= 0]
    untimed_blocks = [part.rows() for part in parts if not part.duration >= 0]
    if any(part._runs for part in timed_parts):
        steps = _simultaneous_steps(timed_parts) if concurrent else _successive_steps(timed_parts)
        if any(len(group) > 1 for group in steps):
            reason = "as specified" if concurrent else "based on their timestamps"
            notes.append(f"the rates of simultaneous runs are added, {reason}")
        metadata._runs, blocks = _join_on_time_axis(steps)
    elif _need_aligning(timed_parts):
        metadata._has_relative_times = True
        if concurrent:
            notes.append("the rates of simultaneous runs are added, as specified")
            blocks = [part.rows()._replace(time=part.time - _start_time(part)) for part in timed_parts]
        else:
            notes.append(
                "runs without timestamps are treated as steps of one test; use --concurrent if they were simultaneous"
            )
            blocks = list(_concatenate_in_time(timed_parts))
    else:
        metadata._has_relative_times = any(part._has_relative_times for part in timed_parts)
        blocks = [part.rows() for part in timed_parts]
    return Measurement.of([*blocks, *untimed_blocks], metadata)


def without_repeats(parts: list[Measurement]) -> list[Measurement]:
    """Leave out exact copies of measurements with timestamps, whose rates would otherwise be added."""
    distinct_parts: dict[object, Measurement] = {}
    for part_index, part in enumerate(parts):
        clocks = tuple(run.clock for run in part._runs)
        has_clock = np.isfinite(clocks).all() if clocks else not part._has_relative_times and part.duration > 0
        key = (clocks, *(zlib.crc32(column.tobytes()) for column in (part.time, part.low, part.count)))
        original = distinct_parts.setdefault(key if has_clock else part_index, part)
        if original is not part:
            add_note(original, "left out: an exact copy of a run, with the same timestamps")
    return list(distinct_parts.values())


def add_note(measured: Measurement, note: str) -> None:
    """Add a note to a measurement that has just been read."""
    vars(measured)["notes"] = tuple(dict.fromkeys([*measured.notes, note]))


def runs_of(measured: Measurement) -> list[_Step]:
    """Return each run with its requests. A log has one run, or several if it has pauses."""
    if measured._runs:
        return [(run, measured._where(measured.time == run.start)) for run in measured._runs]
    timed_requests = measured._where(np.isfinite(measured.time))
    shifted_times, _ = without_pauses(
        timed_requests.time, np.maximum(timed_requests.low, timed_requests.step), timed_requests.step
    )
    shifts = np.round(timed_requests.time - shifted_times, 3)
    runs = [timed_requests._where(shifts == shift) for shift in np.unique(shifts)]
    if not all(run.duration > 0 for run in runs):
        raise InputError(
            "a log whose requests all have the same timestamp cannot be combined with reports: leave it out"
        )
    return [(Run(0.0, run.duration, math.nan if run._has_relative_times else _start_time(run)), run) for run in runs]


def _start_time(measured: Measurement) -> float:
    return float(np.nanmin(measured.time))


def _are_simultaneous(start: float, seconds: float, other_start: float, other_seconds: float) -> bool:
    overlap_seconds = min(start + seconds, other_start + other_seconds) - max(start, other_start)
    return overlap_seconds > MIN_OVERLAP * min(seconds, other_seconds)


def _need_aligning(logs: Sequence[Measurement]) -> bool:
    """Return whether logs count time from different origins. Consecutive pieces of one log share their origin."""
    has_relative_times = [log._has_relative_times for log in logs]
    if not all(has_relative_times):
        return any(has_relative_times)
    spans = sorted((_start_time(log), log.duration) for log in logs)
    return any(_are_simultaneous(*spans[i - 1], *spans[i]) for i in range(1, len(spans)))


def _concatenate_in_time(logs: Sequence[Measurement]) -> Iterator[Rows]:
    start = 0.0
    for log in logs:
        yield log.rows()._replace(time=log.time - _start_time(log) + start)
        last_gap = 0.0 if log.step else time_resolution(log.time) or log.duration / max(log.requests - 1, 1)
        start += log.duration + last_gap


def _simultaneous_steps(parts: Sequence[Measurement]) -> list[list[_Step]]:
    """Group the first run of every part, then the second, and so on."""
    runs = [runs_of(part) for part in parts]
    run_counts = sorted({len(steps) for steps in runs})
    if len(run_counts) > 1:
        raise InputError(
            f"simultaneous files must have the same number of runs (got {run_counts[0]} and {run_counts[-1]}): give "
            "the same steps for each load generator"
        )
    return [list(group) for group in zip(*runs, strict=True)]


def _successive_steps(parts: Sequence[Measurement]) -> list[list[_Step]]:
    """Give each run a step of its own, except for runs whose timestamps overlap."""
    logs = [part for part in parts if not part._runs and not part._has_relative_times]
    other_parts = [part for part in parts if part._runs or part._has_relative_times]
    steps = [step for part in other_parts for step in runs_of(part)]
    if logs:
        steps += runs_of(together(logs))
    if any(math.isnan(run.clock) for run, _ in steps):
        return [[step] for step in steps]
    groups: list[list[_Step]] = []
    for run, requests in sorted(steps, key=lambda step: step[0].clock):
        group_leader = groups[-1][0][0] if groups else None
        if group_leader is None or not _are_simultaneous(
            group_leader.clock, group_leader.seconds, run.clock, run.seconds
        ):
            groups.append([])
        groups[-1].append((run, requests))
    return groups


def _join_on_time_axis(steps: Sequence[Sequence[_Step]]) -> tuple[tuple[Run, ...], list[Rows]]:
    """Put groups of simultaneous runs on one time axis, without gaps."""
    runs = []
    blocks = []
    start = 0.0
    for group in steps:
        seconds = max(run.seconds for run, _ in group)
        users = sum(float(requests.concurrency.max()) for _, requests in group)
        blocks += [requests.rows()._replace(time=start, step=seconds, concurrency=users) for _, requests in group]
        runs.append(Run(start, seconds, group[0][0].clock))
        start += seconds
    return tuple(runs), blocks
