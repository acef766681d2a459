"""The charts of the time to copy, and of the disks after a failure."""

import math

import numpy as np

from ...._base.lazy import Axes
from ....display import PALETTE, axes, plot_text
from ....placement import DiskUse
from ....units import minutes
from .analysis import CopyingAnalysis

ROOM_FOR_LEGEND = 1.3
"""The top of the disk usage chart, as a multiple of the highest usage."""


def draw_copying_times(copying: CopyingAnalysis, ax: "Axes | None") -> "Axes":
    """Draw a row for each event, with a dot at the time for which each node copies."""
    ax = axes(ax, height=2.6)
    longest_minutes = 0.0
    names = []
    for row, (event, transfer) in enumerate(copying.copying_by_event.items()):
        copy_minutes = transfer.seconds[(transfer.seconds > 0) & np.isfinite(transfer.seconds)] / minutes
        ax.plot(copy_minutes, [row] * len(copy_minutes), "o", color=PALETTE[0], markersize=7, alpha=0.5)
        longest_minutes = copy_minutes.max(initial=longest_minutes)
        names.append(f"{event}\n(never ends)" if math.isinf(transfer.longest) else event)
    ax.set_yticks(range(len(names)), names)
    ax.set_ylim(len(names) - 0.5, -0.5)
    unit = "minutes" if copying.has_data_size else "minutes per TB of data"
    ax.set(xlabel=f"time to copy ({unit}); each dot is a node", ylabel="", xlim=(0, 1.05 * longest_minutes or 1.0))
    ax.set_title("Streaming time per node")
    return ax


def draw_disk_use(use: DiskUse, ax: "Axes | None", *, is_share_of_disk: bool) -> "Axes":
    """Draw the data of each node before and after the worst failure, as a share of its disk or of the mean node."""
    ax = axes(ax)
    frame = use.to_frame()
    rank = np.arange(1, len(frame) + 1)
    before = 100 * frame["now"]
    after = 100 * frame["after_the_death"]
    top = ROOM_FOR_LEGEND * after.max()
    ax.fill_between(rank, before, after, step="mid", color=PALETTE[1], alpha=0.35, linewidth=0)
    ax.step(rank, after, where="mid", color=PALETTE[1], label=plot_text(f"after {use.worst_failure} fails"))
    ax.step(rank, before, where="mid", color=PALETTE[0], linestyle="-", label="now")
    if is_share_of_disk and top > 100:
        ax.axhline(100, color="black", linewidth=1, linestyle=":", label="full")
    unit = "disk usage (%)" if is_share_of_disk else "data per node (% of average)"
    ax.set(xlabel="nodes of the fullest region, ranked by data", ylabel=unit, title="Data after a node failure")
    ax.set_ylim(0, top)
    ax.legend(loc="upper right", ncols=3)
    return ax
