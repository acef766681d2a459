"""The charts of the load against its limits, and of the latency by load."""

import math
from collections.abc import Sequence

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import PALETTE, axes, format_count
from ...file.descriptions.cluster_description import ClusterDescription
from ..answer.charts import label
from .analysis import HeadroomRow

MAX_BAR_LENGTH = 1.5
"""Bars are cut off at this multiple of the highest load that meets all targets."""


def draw_limits(limits: Sequence[HeadroomRow], ax: Axes | None) -> Axes:
    """Draw a bar for each situation, with its load as a share of the highest that meets all targets."""
    ax = axes(ax, height=1.4 + 0.4 * len(limits))
    percents = [100 * min(1 / limit.room if limit.room else math.inf, MAX_BAR_LENGTH) for limit in limits]
    texts = [f"{format_count(limit.situation.rate)} of {_max_rate_text(limit.rate)}" for limit in limits]
    colours = [PALETTE[0] if limit.room >= 1 else PALETTE[3] for limit in limits]
    bars = ax.barh([label(limit.situation.label) for limit in limits], percents, color=colours)
    ax.bar_label(bars, texts, padding=4, bbox={"facecolor": "white", "edgecolor": "none", "pad": 1})
    ax.axvline(100, color="black", linewidth=1.2, zorder=0.5)
    ax.set(xlim=(0, 100 * (MAX_BAR_LENGTH + 0.4)), xlabel="load (% of the maximum that meets all targets)")
    ax.set(title="Planned and maximum load (requests/s)")
    ax.invert_yaxis()
    ax.grid(visible=False, axis="y")
    return ax


def _max_rate_text(rate: float) -> str:
    return "unlimited" if math.isinf(rate) else format_count(rate)


def draw_latency_by_load(table: pd.DataFrame, plan: ClusterDescription, title: str, ax: Axes | None) -> Axes:
    """Draw a line for each column of read p99s in milliseconds, with the plan's target and peak load."""
    ax = axes(ax)
    rates = table["requests_per_s"]
    p99_by_failure = table.drop(columns="requests_per_s")
    target = plan.targets.read_p99
    lowest_p99_ms = float(p99_by_failure.iloc[0].min())
    axis_limit = 3 * max(1e3 * (target or 0.0), lowest_p99_ms)
    for name in p99_by_failure:  # an infinite p99 is clipped, so that its line leaves the chart at the top
        ax.plot(rates, np.minimum(p99_by_failure[name], 2 * axis_limit), label=str(name).removesuffix("_ms"))
    if target is not None:
        ax.axhline(1e3 * target, color="black", linestyle="--", linewidth=1.2, label="target")
    ax.axvline(plan.workload.load.peak(), color="0.4", linestyle=":", label="peak load")
    ax.set(xlim=(0, None), ylim=(0, axis_limit), xlabel="requests/s", ylabel="read p99 (ms)", title=title)
    ax.xaxis.set_major_formatter(lambda value, _: format_count(value))
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
    return ax
