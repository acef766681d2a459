"""Pauses between runs or exports, which would otherwise count as time with a very low load."""

import numpy as np

from .._base.arrays import Bools, Floats
from .saturation import MAX_BACKLOG_SECONDS, is_same_load

MAX_PAUSES = 1000

MAX_SHORT_PAUSES = 20
"""A larger number of short pauses is treated as part of the load pattern, not as gaps between runs."""

MIN_PAUSE_IN_GAPS = 50
"""A pause lasts at least this many mean gaps between requests."""


def without_pauses(
    starts: Floats, durations: Floats, step: float = 0.0, counts: Floats | None = None
) -> tuple[Floats, Floats]:
    """Return the start times as if there had been no pauses, and the length of each pause.

    A pause is a time with no request in flight that is far longer than all other such times. `step` is the resolution
    of times that were counted in steps. With the `counts` of requests, a time whose requests were only sent late is no
    pause.
    """
    order = np.argsort(starts, kind="stable")
    sorted_starts = starts[order]
    idle_times = sorted_starts[1:] - np.maximum.accumulate(sorted_starts + durations[order])[:-1]
    longest_gaps = np.sort(idle_times[idle_times > 0])[::-1][: MAX_PAUSES + 1]

    def mean_gap(pause_count: int) -> float:
        return float(sorted_starts[-1] - sorted_starts[0] - longest_gaps[:pause_count].sum()) / max(
            len(sorted_starts) - pause_count - 1, 1
        )

    pause_count = 0
    for count, gap in enumerate(longest_gaps[:MAX_PAUSES].tolist(), 1):
        next_gap = longest_gaps[count] if count < len(longest_gaps) else 0.0
        min_steps = 2 if count <= MAX_SHORT_PAUSES else 10
        if gap > max(MIN_PAUSE_IN_GAPS * mean_gap(count), 10 * next_gap, min_steps * step, 1.0):
            pause_count = count
    if not pause_count:
        return starts, np.empty(0)
    is_pause = idle_times >= longest_gaps[pause_count - 1]
    if counts is not None:
        is_pause[is_pause] = ~_have_backlogs(sorted_starts, counts[order], is_pause, step)
    remaining_gap = 0.0 if step else mean_gap(pause_count)
    shifted_starts = starts.copy()
    shifted_starts[order[1:]] -= np.cumsum(np.where(is_pause, idle_times - remaining_gap, 0.0))
    return shifted_starts, np.sort(idle_times[is_pause])[::-1]


def _have_backlogs(starts: Floats, counts: Floats, precedes_gap: Bools, step: float) -> Bools:
    """Return whether each gap is followed by a burst of its own requests, and then by the earlier load."""
    run_starts = starts[np.append(True, precedes_gap)]
    run_ends = starts[np.append(precedes_gap, True)] + step
    half_runs = (run_ends - run_starts) / 2
    totals = np.append(0.0, np.cumsum(counts))

    def requests(start: float, seconds: float) -> float:
        return float(np.diff(totals[np.searchsorted(starts, np.array([start, start + seconds]) - step / 2)])[0])

    def has_backlog(run: int) -> bool:
        gap = run_starts[run] - run_ends[run - 1]
        # The second half of a run has its usual load, and the first half may have a burst.
        earlier_seconds, seconds = (
            max(length // step, 1) * step if step else length for length in half_runs[run - 1 : run + 1].clip(max=gap)
        )
        if gap > MAX_BACKLOG_SECONDS or not earlier_seconds * seconds > 0:
            return False
        earlier = requests(run_ends[run - 1] - earlier_seconds, earlier_seconds)
        first, later = (requests(run_starts[run] + delay, seconds) for delay in (0, seconds))
        missing = later / seconds * gap
        backlog = first - later
        is_material = backlog > 0 and not is_same_load(missing, missing + backlog)
        is_explained = backlog < missing or is_same_load(missing, backlog)
        return is_material and is_explained and is_same_load(earlier, later / seconds * earlier_seconds)

    return np.array([has_backlog(run) for run in range(1, len(run_starts))])
