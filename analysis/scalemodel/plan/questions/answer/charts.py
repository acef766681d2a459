"""Bar charts and heat maps for the report, drawn without seaborn because it is slow to import."""

from collections.abc import Callable, Mapping, Sequence
from textwrap import fill
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes
lazy from matplotlib.container import BarContainer

from ....display import PALETTE, axes, plot_text

MAX_LABEL_WIDTH = 34
MAX_AXIS_WIDTH = 52
"""The width in characters of a bar's label, and of all column labels together."""

GROUP_HEIGHT = 0.8
"""The share of a row that its bars fill."""

MIN_LIGHTNESS_FOR_DARK_TEXT = 0.5
"""Text on a darker background is white."""


def label(name: str, width: int = MAX_LABEL_WIDTH) -> str:
    """Return a name as the label of a bar, wrapped if it is long."""
    return plot_text("\n".join(fill(line, width) for line in name.split("\n")))


def bars(ax: Axes, names: Sequence[str], series: Mapping[str, Sequence[float]]) -> list[BarContainer]:
    """Draw a group of horizontal bars for each name, from top to bottom."""
    positions = np.arange(len(names))
    height = GROUP_HEIGHT / len(series)
    containers = [
        ax.barh(positions + (i + 0.5) * height - GROUP_HEIGHT / 2, values, height, color=PALETTE[i], label=series_name)
        for i, (series_name, values) in enumerate(series.items())
    ]
    ax.set_yticks(positions, list(map(label, names)))
    ax.set_ylim(len(names) - 0.5, -0.5)
    return containers


def upright_bars(values: pd.DataFrame, label_of: Callable[[float], str], ax: Axes | None) -> Axes:
    """Draw a low chart with a group for each row, and a labelled bar for each column. An infinite value has no bar."""
    ax = axes(ax, height=2.4)
    width = GROUP_HEIGHT / len(values.columns)
    centres = np.arange(len(values))
    for position, (name, column) in enumerate(values.items()):
        offset = (position + 0.5) * width - GROUP_HEIGHT / 2
        drawn = ax.bar(centres + offset, column.replace(np.inf, 0), width, label=str(name))
        ax.bar_label(drawn, list(map(label_of, column)), fontsize="small")
    ax.set_xticks(centres, [label(str(name), MAX_AXIS_WIDTH // len(values)) for name in values.index])
    ax.margins(y=0.15)
    ax.grid(visible=False, axis="x")
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False, handlelength=1, borderaxespad=0)
    return ax


def coloured_table(ax: Axes, values: pd.DataFrame, texts: pd.DataFrame, **mesh_options: Any) -> Any:
    """Draw an annotated heat map, and return the mesh for a colour bar."""
    amounts = np.ma.masked_invalid(values.to_numpy(float))
    mesh = ax.pcolormesh(amounts, **mesh_options)
    red, green, blue = mesh.to_rgba(amounts)[..., :3].transpose(2, 0, 1)
    lightness = 0.2126 * red + 0.7152 * green + 0.0722 * blue  # the weights of relative luminance in WCAG
    for (row, column), text in np.ndenumerate(texts.to_numpy()):
        colour = "white" if lightness[row, column] < MIN_LIGHTNESS_FOR_DARK_TEXT else "0.15"
        ax.text(column + 0.5, row + 0.5, text, ha="center", va="center", color=colour)
    ax.set_xticks(
        np.arange(values.shape[1]) + 0.5,
        [label(str(name), MAX_AXIS_WIDTH // values.shape[1]) for name in values.columns],
    )
    ax.set_yticks(np.arange(values.shape[0]) + 0.5, [label(str(name)) for name in values.index])
    ax.invert_yaxis()
    ax.grid(visible=False)
    ax.tick_params(length=0)
    ax.spines[:].set_visible(False)
    return mesh
