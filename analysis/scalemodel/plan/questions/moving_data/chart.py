"""The charts of the time to copy, and of the disks after a failure."""

import math

import numpy as np
lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, format_time, plot_text
from ....placement import DiskUse
from ....units import minutes
from ..answer.charts import bars
from .analysis import CopyingAnalysis

ROOM_FOR_TEXT = 1.3
"""The end of an axis as a multiple of the largest value, which leaves room for a legend or a label."""


def draw_copying_times(copying: CopyingAnalysis, ax: Axes | None) -> Axes:
    """Draw a bar for each event, which ends when the last node has finished copying."""
    ax = axes(ax, height=2.2)
    transfers = copying.copying_by_event
    lengths = [
        transfer.longest / minutes if math.isfinite(transfer.longest) else 0.0 for transfer in transfers.values()
    ]
    (drawn_bars,) = bars(ax, list(transfers), {"duration": lengths})
    ax.bar_label(drawn_bars, [_duration_text(transfer.longest) for transfer in transfers.values()], padding=4)
    unit = "minutes" if copying.has_data_size else "minutes per TB of data"
    ax.set(xlabel=f"duration ({unit})", ylabel="", xlim=(0, ROOM_FOR_TEXT * max(lengths) or 1.0))
    ax.grid(visible=False, axis="y")
    ax.set_title("Time until all data is copied")
    return ax


def _duration_text(seconds: float) -> str:
    return format_time(seconds) if math.isfinite(seconds) else "never ends"


def draw_disk_use(use: DiskUse, ax: Axes | None, *, limit: float, is_share_of_disk: bool) -> Axes:
    """Draw the data of each node before and after the worst failure, as a share of its disk or of the mean node."""
    ax = axes(ax)
    frame = use.to_frame()
    before = 100 * frame["now"]
    after = 100 * frame["after_the_death"]
    top = ROOM_FOR_TEXT * max(after.max(), 100 * limit)
    rank = np.arange(1, len(frame) + 1)
    ax.bar(rank, after, color=PALETTE[1], linewidth=0, label=plot_text(f"after {use.worst_failure} is removed"))
    ax.bar(rank, before, color=PALETTE[0], linewidth=0, label="now")
    ax.locator_params(axis="x", integer=True)
    if is_share_of_disk:
        ax.axhline(100 * limit, color="black", linewidth=1, linestyle=":", label="limit")
    unit = "disk usage (%)" if is_share_of_disk else "data per node (% of average)"
    ax.set(xlabel="nodes of the fullest region, ranked by data", ylabel=unit, title="Data after a node failure")
    ax.set(xlim=(0.5, len(rank) + 0.5), ylim=(0, top))
    ax.legend(loc="upper right", ncols=3)
    return ax
