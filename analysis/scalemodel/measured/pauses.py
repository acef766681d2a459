"""Pauses between runs or exports, which would otherwise count as time with a very low load."""

import numpy as np

from .._base.arrays import Floats

MAX_PAUSES = 1000

MAX_SHORT_PAUSES = 20
"""A larger number of short pauses is treated as part of the load pattern, not as gaps between runs."""

MIN_PAUSE_IN_GAPS = 50
"""A pause lasts at least this many mean gaps between requests."""


def without_pauses(starts: Floats, durations: Floats, step: float = 0.0) -> tuple[Floats, Floats]:
    """Return the start times as if there had been no pauses, and the length of each pause.

    A pause is a time with no request in flight that is far longer than all other such times. `step` is the resolution
    of times that were counted in steps.
    """
    order = np.argsort(starts, kind="stable")
    sorted_starts = starts[order]
    idle_times = sorted_starts[1:] - np.maximum.accumulate(sorted_starts + durations[order])[:-1]
    longest_gaps = np.sort(idle_times[idle_times > 0])[::-1][:MAX_PAUSES]

    def mean_gap(pause_count: int) -> float:
        return float(sorted_starts[-1] - sorted_starts[0] - longest_gaps[:pause_count].sum()) / max(
            len(sorted_starts) - pause_count - 1, 1
        )

    pause_count = 0
    for count, gap in enumerate(longest_gaps.tolist(), 1):
        next_gap = longest_gaps[count] if count < len(longest_gaps) else 0.0
        min_steps = 2 if count <= MAX_SHORT_PAUSES else 10
        if gap > max(MIN_PAUSE_IN_GAPS * mean_gap(count), 10 * next_gap, min_steps * step, 1.0):
            pause_count = count
    if not pause_count:
        return starts, np.empty(0)
    remaining_gap = 0.0 if step else mean_gap(pause_count)
    shifted_starts = starts.copy()
    shifted_starts[order[1:]] -= np.cumsum(
        np.where(idle_times >= longest_gaps[pause_count - 1], idle_times - remaining_gap, 0.0)
    )
    return shifted_starts, longest_gaps[:pause_count]
