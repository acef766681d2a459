"""The chart of the latency by consistency level."""

import math

lazy from matplotlib.axes import Axes

from ....display import axes, format_time
from ...cluster_model.checks.targets import OVERLOADED, UNTESTED
from ..answer.charts import bars
from .analysis import LevelAnalysis

MAX_BARS = 8
"""The maximum number of choices in the chart."""


def draw_levels(analysis: LevelAnalysis, ax: Axes | None) -> Axes:
    """Draw a bar for the read p99 and one for the write p99 of each level that serves requests."""
    levels = [level for level in analysis.ranked if math.isfinite(level.wait)][:MAX_BARS] or [analysis.ranked[0]]
    names = [f"{level.name}{' (now)' if level is analysis.current else ''}".replace(", ", ",\n") for level in levels]
    p99s = {"reads": [level.p99[0] for level in levels], "writes": [level.p99[1] for level in levels]}
    lengths = {side: [1e3 * p99 if math.isfinite(p99) else 0.0 for p99 in p99s[side]] for side in p99s}
    no_latency = UNTESTED if analysis.exceeds_only_bound else OVERLOADED
    ax = axes(ax, height=1.4 + 0.55 * len(levels))
    for side, side_bars in zip(p99s, bars(ax, names, lengths), strict=True):
        labels = [format_time(p99) if math.isfinite(p99) else no_latency for p99 in p99s[side]]
        ax.bar_label(side_bars, labels, padding=3, fontsize="small")
    ax.set(xlabel="p99 at peak (ms)", ylabel="", title="Latency by consistency level")
    ax.set_xlim(0, 1.35 * max(map(max, lengths.values())) or 1)
    ax.grid(visible=False, axis="y")
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
    return ax
