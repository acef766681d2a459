"""The overview of an evaluation: the used share of each limit in each situation."""

from collections.abc import Sequence

lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, plot_text
from . import table
from .table import TableEntry

MAX_BAR_LENGTH = 1.6
"""Longest bar, as a share of the limit; longer ones are cut off there, and marked."""

VALUE_BACKGROUND = {"facecolor": "white", "edgecolor": "none", "pad": 0.4}
"""Background of a value, so that the line of the limit does not cross it."""

NEAR_LIMIT_LENGTH = 0.8
"""The value of a longer bar is written inside it, because the line of the limit would cross it."""

VALUE_COLOUR = "#333333"
"""Values would be hard to read in the colours of the bars."""

MET_COLOUR = PALETTE[0]
MISSED_COLOUR = PALETTE[3]
UNMARKED_COLOUR = PALETTE[6]

MAX_LABEL_LENGTH = 48
"""Characters beside a bar. The table shows longer names in full."""


def _short_label(name: str) -> str:
    return plot_text(name if len(name) <= MAX_LABEL_LENGTH else f"{name[: MAX_LABEL_LENGTH - 1]}…")


def overview(title: str, rows: Sequence[Sequence[TableEntry]], ax: Axes | None = None) -> Axes:
    """Draw a bar for each target and situation of a table that has a column for each target."""
    (_, _, *targets), *body = rows
    groups = [[(row[0].text, row[column]) for row in body if row[column].text] for column in range(2, 2 + len(targets))]
    ax = axes(ax, height=1.0 + 0.2 * sum(len(bars) + 1 for bars in groups))
    y = 0.0
    for target, bars in zip(targets, groups, strict=True):
        ax.text(0.0, y, target.text, fontweight="bold", va="center", fontsize=9)
        y += 1
        for situation, (text, mark, used_share) in bars:
            length = min(used_share, MAX_BAR_LENGTH)
            colour = {table.MET_MARK: MET_COLOUR, table.MISSED_MARK: MISSED_COLOUR}.get(mark, UNMARKED_COLOUR)
            ax.barh(y, length, height=0.72, color=colour, alpha=1.0 if mark else 0.4)
            label = f"{text} ▸" if used_share > MAX_BAR_LENGTH else text
            if NEAR_LIMIT_LENGTH < length <= 1:
                ax.text(
                    length - 0.015, y, label, va="center", ha="right", fontsize=9, color="white" if mark else "black"
                )
            else:
                ax.text(length + 0.015, y, label, va="center", fontsize=9, color=VALUE_COLOUR, bbox=VALUE_BACKGROUND)
            ax.text(-0.012, y, _short_label(situation), va="center", ha="right", fontsize=9)
            y += 1
        y += 0.35
    ax.axvline(1.0, color="black", linewidth=1.2)
    ax.set(xlim=(0, MAX_BAR_LENGTH * 1.08), ylim=(y, -1), yticks=[], title=plot_text(title))
    ax.set_xticks([0, 0.5, 1.0, 1.5], ["0", "0.5 × limit", "limit", "1.5 × limit"])
    ax.set_xlabel("value relative to its limit")
    ax.grid(visible=False, axis="y")
    ax.spines["left"].set_visible(False)
    return ax
