"""The notes on bursts that are left out of the peak, and on a peak that followed a gap."""

from collections.abc import Callable, Iterator

import numpy as np

from .measurement import Measurement
from .peaks import MIN_BURST_SHARE, Peak, Period

MAX_LISTED_BACKLOGS = 3


def burst_notes(peak: Peak, mean_rate: float, start_of: Callable[[Period], float]) -> Iterator[str]:
    """Yield the notes of a peak. `start_of` returns the seconds from the start of the log to a period."""

    def described(period: Period) -> str:
        return f"{period.rate:,.{0 if period.rate >= 10 else 2}f}/s at second {start_of(period):,.0f}"

    for backlog in peak.backlogs[:MAX_LISTED_BACKLOGS]:
        yield (
            f"a burst of {described(backlog)} is left out as the backlog of the gap before it; "
            f"if it was real load, set peak = {backlog.rate / mean_rate:.3g}"
        )
    if others := peak.backlogs[MAX_LISTED_BACKLOGS:]:
        highest_peak = max(backlog.rate for backlog in others) / mean_rate
        yield f"further bursts are left out as backlogs: {len(others)}, with a peak of up to {highest_peak:.3g}"
    if burst := peak.rare_burst:
        yield (
            f"a burst of {described(burst)} is left out, as under {MIN_BURST_SHARE:.0%} of the requests arrive at "
            f"that rate; to plan for it, set peak = {burst.rate / mean_rate:.3g}"
        )
    if peak.follows_gap:
        yield f"the peak of {described(peak.period)} followed a gap; lower it if the sender was only catching up"


def start_with_pauses(period: Period, joined: Measurement, whole: Measurement) -> float:
    """Return the seconds from the start of a whole log to a period of that log without its pauses."""
    time = joined.time - joined.time.min()
    is_earlier = time < period.start + period.seconds / 2
    order = np.argsort(whole.time, kind="stable")
    last_earlier_row = order[np.searchsorted(np.cumsum(whole.count[order]), joined.count[is_earlier].sum() - 0.5)]
    return float(period.start + whole.time[last_earlier_row] - whole.time[order[0]] - time[is_earlier].max())
