"""The chart of the yearly downtime from failovers."""

lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, format_time
from ....units import years
from .analysis import FailoverAnalysis

COMMON_AVAILABILITY_TARGETS = (0.999, 0.9999, 0.99999)
"""Availability targets that the chart shows beside the plan's own."""


def draw_downtime(failover: FailoverAnalysis, ax: Axes | None) -> Axes:
    """Draw a bar for the failovers, and one for the downtime that each availability target allows."""
    targets = sorted({*COMMON_AVAILABILITY_TARGETS, failover.plan.targets.availability or 1} - {1})
    names = ["failovers", *(f"allowed by {100 * target:.10g}%" for target in targets)]
    seconds = [failover.stalled_seconds, *((1 - target) * years for target in targets)]
    ax = axes(ax, height=1.4 + 0.4 * len(names))
    bars = ax.barh(names, seconds, color=[PALETTE[0], *[PALETTE[6]] * len(targets)])
    ax.bar_label(bars, [format_time(time) for time in seconds], padding=4)
    ax.set_xscale("log")
    ax.set(xlabel="seconds per year", xlim=(min(time for time in seconds if time) / 10, 5 * max(seconds)))
    outage = "with stalled writes" if failover.followers_stall_writes else f"without a {failover.leader_term}"
    ax.set_title(f"Time {outage}, with {failover.restarts:g} failovers per year")
    ax.xaxis.set_major_formatter("{x:,g}")
    ax.invert_yaxis()
    ax.grid(visible=False, axis="y")
    return ax
