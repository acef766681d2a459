"""Whether the files of a trace follow or overlap each other. Times decide that, and names never do."""

from collections.abc import Sequence
from itertools import pairwise

import numpy as np

from .._base.arrays import Floats, Ints
from .._base.check import quoted, warn
from ..display import format_time
from ..errors import InputError
from ..units import years
from .columns import ReadAgain
from .file_runs import DATES, LOCAL_DATES, NO_TIMES, NUMBERS, FileHead, TraceFile
from .time_order import MAX_LATE_SHARE

ORDERS = ("auto", "given", "time")

MIN_GAP_IN_PAUSES = 2
"""A gap between files is reported if it is this many times the longest pause within a file. Chance gives about 1."""

MAX_RAGGED_SHARE = 0.05
"""The logs of several servers are assumed to start and end together, within this share of their period."""

_GIVEN_ADVICE = 'if they follow each other as given, set order="given" (--order given)'


class UnknownOrder(InputError):
    """Nothing shows in which order the requests of several files arrived."""


def is_ordered_by_time(heads: Sequence[FileHead], order: str, is_listed: bool) -> bool:
    """Return whether files are merged by their times. Otherwise they follow each other as given."""
    path_by_clock = {head.clock: head.path for head in reversed(heads)}
    if len(heads) == 1:
        return NO_TIMES not in path_by_clock
    clashing_heads = _with_clashing_units(heads)
    if order == "given":
        return len(path_by_clock) == 1 and _have_full_dates(heads) and not clashing_heads
    if len(path_by_clock) > 1:
        (clock, path), (other_clock, other_path) = sorted(path_by_clock.items(), key=lambda item: item[1])[:2]
        raise UnknownOrder(
            f"the order of the files is unknown, because {path} has {clock}, but {other_path} has {other_clock}; "
            f"export them in the same way, or, {_GIVEN_ADVICE}"
        )
    if clashing_heads:
        raise UnknownOrder(
            f"the order of {clashing_heads[0].path} and {clashing_heads[1].path} is unknown, because the digits of "
            f"their times suggest different units; state the unit in the name of the column, as in ts_ns, or, "
            f"{_GIVEN_ADVICE}"
        )
    if NO_TIMES in path_by_clock and (order == "time" or not is_listed):
        clock_name = _unread_clock(heads)
        if clock_name and order == "time":
            raise ReadAgain(time=clock_name)
        example = f", such as {quoted(clock_name)}," if clock_name else ""
        raise UnknownOrder(
            f"the order of the files is unknown, because they have no times; select their field{example} with --time "
            "or time= (trace.time in a plan), or name the files from the oldest to the newest, in a list or with "
            "--order given"
        )
    return NO_TIMES not in path_by_clock


def _with_clashing_units(heads: Sequence[FileHead]) -> list[FileHead]:
    """Return two files whose times are far apart only because each has guessed its own unit, if there are such."""
    head_by_unit = {head.origin.time_unit: head for head in heads if head.origin.time_unit}
    pairs = pairwise(head_by_unit.values())
    return next(([head, other] for head, other in pairs if abs(head.typical_time - other.typical_time) > 1 * years), [])


def _unread_clock(heads: Sequence[FileHead]) -> str:
    return next(filter(None, (head.origin.unread_clock for head in heads)), "")


def warn_of_unread_clock(heads: Sequence[FileHead], order: str) -> None:
    """Warn if a list decides the order of files in which a field looks like their times."""
    if len(heads) > 1 and order == "auto" and (clock_name := _unread_clock(heads)):
        warn(
            f"the files are read one after the other, although their field {quoted(clock_name)} looks like a time: "
            f"select it with time= (trace.time in a plan), or, {_GIVEN_ADVICE}"
        )


def _have_full_dates(heads: Sequence[FileHead]) -> bool:
    return heads[0].clock in (DATES, LOCAL_DATES) and not all(head.has_only_days for head in heads)


def check_overlap(files: Sequence[TraceFile], heads: Sequence[FileHead]) -> None:
    """Refuse files whose times overlap, unless these show that the requests were concurrent."""
    if _have_full_dates(heads) or not (pair := _overlapping_pair(files)):
        return
    cause = "may count from the start of each file" if heads[0].clock == NUMBERS else "are too coarse"
    raise UnknownOrder(
        f"the order of {pair[0].head.path} and {pair[1].head.path} is unknown, because their times overlap and "
        f'{cause}; {_GIVEN_ADVICE}, and if they were written at the same time, order="time"'
    )


def _neighbours(files: Sequence[TraceFile]) -> list[tuple[TraceFile, TraceFile]]:
    """Return each later file after the one that ends last among those that began before it."""
    pairs: list[tuple[TraceFile, TraceFile]] = []
    for previous, file in pairwise(sorted(files, key=lambda file: (file.start, file.end))):
        pairs.append((pairs[-1][0] if pairs and pairs[-1][0].end > previous.end else previous, file))
    return pairs


def _overlapping_pair(files: Sequence[TraceFile]) -> tuple[TraceFile, TraceFile] | None:
    """Return two files that share more than the late lines around a rotation."""
    for earlier, later in _neighbours(files):
        tolerance = MAX_LATE_SHARE * min(earlier.end - earlier.start, later.end - later.start)
        if earlier.end - later.start > tolerance or (earlier.start, earlier.end) == (later.start, later.end):
            return earlier, later
    return None


def describe_given(heads: Sequence[FileHead]) -> str:
    """Return a sentence on files that were read one after the other."""
    return f"{len(heads):,} files were read in the order given, from {heads[0].path.name} to {heads[-1].path.name}."


def describe_merged(files: Sequence[TraceFile], horizon: float) -> str:
    """Return sentences on files that were merged up to a time. Warn if a part of their period seems to be missing."""
    start = min(file.start for file in files)
    end = min(max(file.end for file in files), horizon)
    period = _period_text(start, end, files[0].head.clock)
    if len(files) == 1:
        return f"1 file has the requests {period}."
    tolerance = MIN_GAP_IN_PAUSES * max(file.longest_pause for file in files)
    if tolerance and not _warn_of_gap(files, tolerance):
        _warn_of_partial_server(files, start, end, tolerance)
    if _overlapping_pair(files) is None:
        return f"{len(files):,} files follow each other {period}."
    return (
        f"{len(files):,} files overlap {period}. They are merged by time, as the load of one shared cache. A cache on "
        "each server needs a curve for each server's files."
    )


def _warn_of_gap(files: Sequence[TraceFile], tolerance: float) -> bool:
    earlier, later = max(_neighbours(files), key=lambda pair: pair[1].start - pair[0].end)
    if has_gap := later.start - earlier.end > tolerance:
        restart_advice = (
            f"; their clock may also start again, so {_GIVEN_ADVICE}" if later.head.clock == NUMBERS else ""
        )
        warn(
            f"a file may be missing: there is no request for {format_time(later.start - earlier.end)} between "
            f"{earlier.head.path} and {later.head.path}{restart_advice}"
        )
    return has_gap


def _warn_of_partial_server(files: Sequence[TraceFile], start: float, end: float, tolerance: float) -> None:
    """Warn if fewer files have requests in one part of the period than in another."""
    starts = np.sort([file.start for file in files])
    ends = np.sort([file.end for file in files])

    def covering(times: Floats, margin: float = 0.0) -> Ints:
        return np.searchsorted(starts - margin, times, "right") - np.searchsorted(ends + margin, times, "right")

    usual_count = np.quantile(covering(np.linspace(start, end, 1000)), 1 - MAX_RAGGED_SHARE, method="lower")
    ragged_time = MAX_RAGGED_SHARE * (end - start)
    changes = np.concatenate([[start, end], starts - tolerance, ends + tolerance])
    changes = np.unique(np.clip(changes, start + ragged_time, end - ragged_time))
    is_thin = covering(changes[:-1], tolerance) < usual_count
    if is_thin.any():
        first = int(is_thin.argmax())
        last = first + int(np.append(is_thin[first:], False).argmin())
        period = _period_text(changes[first], changes[last], files[0].head.clock)
        warn(f"a server's log may be incomplete: fewer than {usual_count} files have requests {period}")


def _period_text(start: float, end: float, clock: str) -> str:
    if clock == NUMBERS or max(abs(start), abs(end)) >= 2**62:
        return f"from {start:,.0f} s to {end:,.0f} s of their clock"
    first, last = (str(np.datetime64(int(time), "s")).replace("T", " ") for time in (start, end))
    return f"from {first} to {last}{' UTC' if clock == DATES else ''} ({format_time(end - start)})"
