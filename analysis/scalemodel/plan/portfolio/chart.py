"""The chart of a budget: a stacked bar of the expected cost for each quarter, and a mark for the high cost."""

import math

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ...display import PALETTE, axes, format_count, plot_text, style
from .analysis import PortfolioAnalysis
from .wording import quarter_labels

MAX_QUARTER_LABELS = 6
"""Keeps the labels of a long budget apart in a chart that is 390 px wide."""


def draw(analysis: PortfolioAnalysis, ax: Axes | None = None) -> Axes:
    """Draw a panel for each currency. Given axes get only the first."""
    currencies = analysis.totals["currency"].tolist()[: None if ax is None else 1]
    ax = axes(ax, height=0.6 + 3.0 * max(len(currencies), 1))
    labels = [label.replace("-", "\n") for label in quarter_labels(analysis)]
    interval = math.ceil(len(labels) / MAX_QUARTER_LABELS)
    with style():
        if len(currencies) > 1:
            ax.set_subplotspec(ax.figure.add_gridspec(len(currencies), 1)[0])
        for row, currency in enumerate(currencies):
            panel = ax.figure.add_subplot(len(currencies), 1, row + 1) if row else ax
            _draw_bars(analysis.budget.query("currency == @currency"), panel)
            panel.set_xticks(range(0, len(labels), interval), labels[::interval])
            panel.set(xlabel="quarter (* partial)" if "*" in "".join(labels) else "quarter")
            panel.set(ylabel=f"cost per quarter ({currency or 'no currency'})")
        ax.set_title("Expected cost by quarter and plan")
    return ax


def _draw_bars(budget: pd.DataFrame, ax: Axes) -> None:
    """Draw the costliest plan first. Those for which no colour is left share the last."""
    names = budget.groupby("plan")["cost_p50"].sum(min_count=1).dropna().sort_values(ascending=False, kind="stable")
    costs = budget.pivot_table("cost_p50", "quarter", "plan", aggfunc="sum")[names.index]
    if len(names) > len(PALETTE):
        costs = costs.iloc[:, : len(PALETTE) - 1].assign(others=costs.iloc[:, len(PALETTE) - 1 :].sum(axis=1))
    positions = np.arange(len(costs))
    bottoms = costs.cumsum(axis=1) - costs
    layers = zip(costs, PALETTE, strict=False)
    bars = [ax.bar(positions, costs[name], 0.7, bottom=bottoms[name], color=colour, ec="w") for name, colour in layers]
    marks = ax.hlines(budget.groupby("quarter")["cost"].sum(), positions - 0.4, positions + 0.4, "black", linewidth=2)
    labels = ["high cost", *map(plot_text, costs.columns[::-1])]
    ax.legend([marks, *bars[::-1]], labels, loc="upper left", bbox_to_anchor=(1, 1))
    ax.yaxis.set_major_formatter(lambda value, _: format_count(value))
    ax.grid(axis="x", visible=False)
