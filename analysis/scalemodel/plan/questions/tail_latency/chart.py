"""The chart of the tail latency."""

import math

from ...._base.lazy import Axes
from ...._base.mapping import without_none
from ....display import axes
from ....latency import Latency, fan_out
from ....latency.table import piecewise_linear_table
from .analysis import TailAnalysis

DEEPEST_SHARE = 1e-3
"""The chart ends at the p99.9."""


def draw_latencies(tail: TailAnalysis, ax: "Axes | None") -> "Axes | None":
    """Draw the latency of a read and of a page at peak. Return None if reads go unanswered."""
    if tail.peak.reads is None or math.isinf(tail.read_p99):
        return None
    plain_read, hedged_read = _plain_and_hedged(tail, tail.peak.reads)
    latencies = {
        "single read": plain_read,
        "with speculative reads": hedged_read,
        f"page with {tail.page_reads} reads": fan_out(plain_read, tail.page_reads),
        "page with speculative reads": None if hedged_read is None else fan_out(hedged_read, tail.page_reads),
    }
    ax = axes(ax)
    for label, latency in without_none(latencies).items():
        latency.plot(ax, label=label, deepest=DEEPEST_SHARE)
    ax.set_title("Latency at peak")
    return ax


def _plain_and_hedged(tail: TailAnalysis, planned_read: Latency) -> tuple[Latency, Latency | None]:
    """Return the latency of a read without a hedge, and with one if that is recommended."""
    choices = tail.speculative
    if choices is None or not tail.recommends_hedge:
        return planned_read, None
    _, hedged_read = choices.choice(choices.best)
    if hedged_read is None:
        return planned_read, None
    _, plain_read = choices.choice(1.0)  # a hedge after the p100 is never sent
    # Tabulated distributions are quick to draw, and make the reads of a page independent of each other.
    return piecewise_linear_table(plain_read or planned_read), piecewise_linear_table(hedged_read)
