"""The chart of the recovery with each client setting."""

import numpy as np
lazy from matplotlib.axes import Axes

from ...._base.arrays import Floats
from ....display import axes, format_time, plot_text
from ...cluster_model.design.clients import MAX_RECOVERY_TIME
from ...wording.text import joined
from .analysis import AS_PLANNED, RecoveryAnalysis

MIN_SECONDS_AFTER_OUTAGE = 60.0


def draw_recoveries(analysis: RecoveryAnalysis, ax: Axes | None) -> Axes:
    """Draw the share of the requests that is served over time, until shortly after the last recovery."""
    ax = axes(ax)
    outage = analysis.outage
    end_time = outage + MIN_SECONDS_AFTER_OUTAGE
    ax.axvspan(0, outage, color="0.9", zorder=0, label="outage")
    for name, recovery in analysis.comparison.recoveries.items():
        table = recovery.over_time()
        served_percent: Floats = 100 * table.answered.to_numpy() / np.maximum(table.requests.to_numpy(), 1e-300)
        (line,) = ax.plot(table.time_s, served_percent.clip(max=100), label=name)
        if name == AS_PLANNED:  # a wide band stays visible below the lines that coincide with it
            line.set(linewidth=7, alpha=0.5)
        if recovery.recovers:
            end_time = max(end_time, min(1.2 * (outage + recovery.seconds), MAX_RECOVERY_TIME))
    ax.set(xlim=(-10, end_time), xlabel="time since the start of the outage (s)")
    ax.set(ylim=(-10, 105), ylabel="requests served (%)")
    ax.set_title(plot_text(joined(f"Recovery from a {format_time(outage)} outage", analysis.situation.when)))
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
    return ax
