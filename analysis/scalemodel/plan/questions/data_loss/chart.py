"""The chart of the expected data losses by cause."""

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....availability.loss_causes import DISKS, MISTAKES, SIMULTANEOUS_FAILURES
from ....display import PALETTE, axes, format_frequency
from ..answer.charts import label
from ..answer.tables import COLUMN_LABELS

MAX_NAME_WIDTH = 20

ROOM_FOR_LABELS = 1.5
"""The end of the axis, as a multiple of the longest bar."""


def draw_losses(losses_per_year: pd.DataFrame, ax: Axes | None) -> Axes:
    """Draw a bar for each measure, with a part for each cause."""
    ax = axes(ax, height=1.6 + 0.45 * len(losses_per_year))
    names = [label(name, MAX_NAME_WIDTH) for name in losses_per_year.index]
    ends = np.zeros(len(names))
    for cause, colour in zip((MISTAKES, SIMULTANEOUS_FAILURES, DISKS), PALETTE, strict=False):
        if cause in losses_per_year:
            lengths = 100 * losses_per_year[cause].to_numpy()
            ax.barh(
                names, lengths, left=ends, color=colour, label=label(COLUMN_LABELS.get(cause, cause), MAX_NAME_WIDTH)
            )
            ends = ends + lengths
    for row, total in enumerate(losses_per_year["anything"]):
        ax.annotate(format_frequency(total), (ends[row], row), (4, 0), textcoords="offset points", va="center")
    ax.set(xlabel="expected losses per 100 years", ylabel="", title="Data loss by cause")
    ax.set(xlim=(0, ROOM_FOR_LABELS * ends.max() or 1.0), ylim=(len(names) - 0.5, -1.5))  # a row for the legend
    ax.grid(visible=False, axis="y")
    ax.legend(loc="upper left", ncols=3, columnspacing=1, handlelength=1)
    return ax
