"""The bars of downtimes with which the lessons on availability and on replicas open."""

from collections.abc import Sequence

import numpy as np
lazy from matplotlib.axes import Axes

from ....display import axes
from ....units import minutes
lazy from .... import charts


def draw_bars(
    ax: Axes | None,
    names: Sequence[str],
    downtime_minutes: Sequence[float],
    labels: Sequence[str],
    colours: Sequence[str] | None = None,
) -> Axes:
    """Draw a labelled bar for each layout, on a logarithmic axis."""
    widths = np.maximum(downtime_minutes, 1 / minutes)  # the axis has no zero
    ax = axes(ax, height=0.9 + 0.24 * len(names))
    ax.bar_label(ax.barh(names, widths, color=colours), labels, padding=3)
    left, right = widths.min() / 3, 3 * widths.max()
    ax.set_xlim(left, right * (right / left) ** 0.6)  # room for the labels
    ax.invert_yaxis()
    ax.grid(visible=False, axis="y")
    ax.set_title("Downtime of the least available key")
    charts.label_axes(ax, "minutes per year", log="x")
    return ax
