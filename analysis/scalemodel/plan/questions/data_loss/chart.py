"""The chart of the mean time to data loss."""

import math

from ...._base.lazy import Axes, pd
from ....display import axes, format_count
from ..charts import coloured_table, label
from ..tables import COLUMN_LABELS

MAX_HEADING_WIDTH = 13


def draw_times_to_loss(losses_per_year: "pd.DataFrame", ax: "Axes | None") -> "Axes":
    """Draw a table with a row for each measure and a column for each cause, from red at 1 year to blue at a million."""
    from matplotlib.colors import LinearSegmentedColormap

    ax = axes(ax, height=1.4 + 0.45 * len(losses_per_year))
    years_to_loss = 1 / losses_per_year.clip(lower=1e-12)
    texts = years_to_loss.map(lambda value: "> 1G" if value >= 1e9 else format_count(float(f"{value:.2g}")))
    colours = LinearSegmentedColormap.from_list("", ["#e8a07a", "#ffffff", "#8fc1de"])
    powers_of_ten = years_to_loss.map(math.log10)
    coloured_table(ax, powers_of_ten, texts, cmap=colours, vmin=0, vmax=6, linewidth=2, edgecolor="white")
    headings = COLUMN_LABELS | {"anything": "any cause"}
    ax.set_xticklabels([label(headings.get(str(name), str(name)), MAX_HEADING_WIDTH) for name in losses_per_year])
    ax.set(xlabel="", ylabel="", title="Mean time to data loss (years)")
    return ax
