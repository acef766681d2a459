"""Whether the timestamps of an access log are the ends of its requests, as in nginx, or the starts, as in Apache."""

import math
from collections.abc import Iterator

import numpy as np

from .._base.arrays import Floats
from .files import File
from .rows import MAX_ROWS, Rows
from .sustained import period_seconds

LINES_PER_DECISION = MAX_ROWS // 2
"""A longer log is judged in parts, to bound the memory. Where the choice matters, a part has the evidence for it."""

MAX_DISORDER_RATIO = 0.1
"""Lines are in order only as starts if that reading leaves under this share of the disorder. Buffers cause the rest."""

MIN_THROUGHPUT_DROP = 0.1
"""Read as ends, the starts of an overload give too high a throughput. Read as starts, it falls by this share."""

STARTS_NOTE = "the timestamps are read as the starts of the requests"


def at_responses(blocks: Iterator[Rows], file: File) -> Iterator[Rows]:
    """Yield the blocks of a log with the second of each response as its time."""
    are_starts = False
    for part in _in_parts(blocks):
        are_starts = are_starts or _are_starts(part)
        if are_starts:
            file.note(STARTS_NOTE)
        while part:
            rows = part.pop(0)
            yield rows._replace(time=_response_seconds(rows.time, rows.low)) if are_starts else rows


def _in_parts(blocks: Iterator[Rows]) -> Iterator[list[Rows]]:
    part: list[Rows] = []
    for rows in blocks:
        part.append(rows)
        if sum(len(block.time) for block in part) >= LINES_PER_DECISION:
            yield part
            part = []
    if part:
        yield part


def _are_starts(part: list[Rows]) -> bool:
    """Return whether the lines are in order only if their stamps are starts, or if that lowers the throughput.

    A line is written when its request ends. But the order alone is not enough, because a sorted log and that of a
    single queue are in order either way. Failures count too: where timeouts end an overload, its successes alone are
    always spread out if they are read as starts.
    """
    stamps, latency, ok = (np.concatenate([getattr(rows, name) for rows in part]) for name in ("time", "low", "ok"))
    if not latency[ok].any():
        return False
    disorder_as_starts = np.count_nonzero(np.diff(stamps + latency) < -1)  # a stamp is rounded down by up to 1 s
    if disorder_as_starts < MAX_DISORDER_RATIO * np.count_nonzero(np.diff(stamps) < 0):
        return True
    period = period_seconds(np.ptp(stamps) + 1, latency[ok], np.ones(ok.sum()))
    as_ends, as_starts = (_most_within(ends, period) for ends in (stamps, _response_seconds(stamps, latency)))
    is_lower = as_ends - as_starts > max(MIN_THROUGHPUT_DROP * as_ends, math.sqrt(as_ends))  # a small count varies more
    return is_lower and _growth_correlation(stamps[ok], latency[ok]) > 0


def _growth_correlation(stamps: Floats, latency: Floats) -> float:
    """Return how the lines of a second correlate with the growth of the latency, while that exceeds a second.

    More arrivals lengthen a queue, and more responses shorten it. Without this sign, a log of ends that stops during
    an overload would look like one of starts. A log without such seconds gives 1.
    """
    seconds, second_of_line, counts = np.unique(stamps, return_inverse=True, return_counts=True)
    means = np.bincount(second_of_line, latency) / counts
    is_queued = (np.minimum(means[:-2], means[2:]) > 1) & (seconds[2:] - seconds[:-2] == 2)
    lines = counts[1:-1][is_queued]
    growth = (means[2:] - means[:-2])[is_queued]
    return float(np.corrcoef(lines, growth)[0, 1]) if len(lines) > 2 and np.ptp(lines) * np.ptp(growth) else 1.0


def _most_within(seconds: Floats, period: float) -> int:
    """Return the most responses in any period, given the second of each."""
    distinct, counts = np.unique(seconds, return_counts=True)
    earlier = np.append(0, np.cumsum(counts))
    return int((earlier[np.searchsorted(distinct, distinct + period)] - earlier[:-1]).max())


def _response_seconds(start_seconds: Floats, latency: Floats) -> Floats:
    """Return the second of each response. The requests of a second are assumed to start evenly, in the log's order."""
    order = np.argsort(start_seconds, kind="stable")
    _, firsts, counts = np.unique(start_seconds[order], return_index=True, return_counts=True)
    fraction = np.empty(len(order))
    fraction[order] = (np.arange(len(order)) - np.repeat(firsts, counts) + 0.5) / np.repeat(counts, counts)
    return start_seconds + np.floor(fraction + latency)
