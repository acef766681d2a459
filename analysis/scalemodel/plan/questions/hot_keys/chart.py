"""The charts of the load per hot key, and of the effect of each remedy."""

lazy import pandas as pd
lazy import seaborn as sns
lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, plot_text
from ..answer.charts import bars, label
from ..answer.tables import row_label
from .analysis import HotKeyAnalysis

MIN_SHARE_FOR_LIMIT = 0.3
"""The limit is drawn if the hottest key needs this share of it. Otherwise the bars would be too short to read."""


def draw_key_loads(hot: HotKeyAnalysis, ax: Axes | None) -> Axes:
    """Draw a bar for each hot key, with the share of a node's capacity that it uses."""
    label_lines = max(label(name).count("\n") + 1 for name in hot.key_names)
    ax = axes(ax, height=1.8 + 1.6 * label_lines)
    bars(ax, list(map(row_label, hot.key_names)), {"": (100 * hot.key_utilisations).tolist()})
    if hot.key_utilisations[0] > MIN_SHARE_FOR_LIMIT * hot.limit:
        ax.axvline(100 * hot.limit, color="black", linewidth=1, linestyle="--", label="limit")
        ax.legend(ax.lines, ["limit"], loc="lower right")
    ax.grid(visible=False, axis="y")
    ax.set(ylabel="hottest keys", xlabel=f"share of a {hot.unit}'s capacity (%)")
    ax.set_title("Load per hot key at peak")
    return ax


def draw_remedies(hot: HotKeyAnalysis, title: str, ax: Axes | None) -> Axes:
    """Draw the busiest node with each remedy: the median and the 90% interval over the placements of hot keys."""
    ax = axes(ax, height=1.0 + 0.36 * len(hot.states_by_remedy))
    rows = [
        (row_label(name), 100 * operations_per_request * state.rate / hot.plan.design.speed)
        for name, state in hot.states_by_remedy.items()
        for operations_per_request in state.loaded.profile.most  # of the busiest node, in each placement
    ]
    sns.pointplot(
        pd.DataFrame(rows, columns=["remedy", "utilisation"]),
        x="utilisation",
        y="remedy",
        ax=ax,
        color=PALETTE[0],
        estimator="median",
        errorbar=("pi", 90),
        capsize=0.2,
        linestyle="none",
        err_kws={"linestyle": "-"},
    )
    ax.axvline(100 * hot.limit, color="black", linewidth=1, linestyle="--")
    ax.set(xlabel="utilisation (%; dashed line: limit)", ylabel="", title=plot_text(title))
    ax.set_xlim(0, None)
    return ax
