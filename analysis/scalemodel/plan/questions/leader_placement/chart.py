"""The chart of the write latency by the region of the leader."""

import math

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import axes, format_share, format_time
from ..answer.charts import coloured_table
from .analysis import LeaderAnalysis, request_shares, write_p50_by_client_region


def draw_write_latencies(leader: LeaderAnalysis, ax: Axes | None) -> Axes:
    """Draw a table with a row for each region of the leader, and a column for each region of clients."""
    design = leader.plan.design
    rows = [f"{candidate.region}{' (now)' if candidate is leader.current else ''}" for candidate in leader.ranked]
    shares = zip(design.regions, request_shares(design), strict=True)
    columns = [f"{region}\n{format_share(share)}" for region, share in shares]
    write_ms = 1e3 * np.array([list(write_p50_by_client_region(candidate).values()) for candidate in leader.ranked])
    frame = pd.DataFrame(np.where(np.isfinite(write_ms), write_ms, np.nan), rows, columns)
    texts = frame.map(lambda ms: format_time(ms / 1e3) if math.isfinite(ms) else "fails")
    ax = axes(ax, height=1.8 + 0.45 * len(rows))
    ax.figure.colorbar(coloured_table(ax, frame, texts, cmap="Blues"), ax=ax, label="median write latency (ms)")
    ax.set(
        xlabel="client region (share of requests)",
        ylabel="leader region",
        title="Median write latency by leader and client region",
    )
    return ax
