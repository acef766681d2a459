"""The table and the chart of the utilisation of a cluster: the mean node, the busiest node and the hottest key."""

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..display import axes
from .cluster_latency import Band


def utilisation_frame(mean: float, busiest: float, hottest: float, capacity: float) -> pd.DataFrame:
    """Return the three utilisations, each with the operations per second on a node of some capacity."""
    rows = {"mean node": mean, "busiest node": busiest, "hottest key alone": hottest}
    operations = [share * capacity for share in rows.values()]
    return pd.DataFrame({"load": rows.keys(), "operations": operations, "utilisation": rows.values()})


def draw_utilisations(ax: Axes | None, frame: pd.DataFrame, busiest: Band, limit: float, label: str) -> Axes:
    """Draw a `utilisation_frame` with the range of the busiest node and the limit."""
    ax = axes(ax, height=2.4)
    ax.barh(frame["load"], 100 * frame["utilisation"])
    ax.plot([100 * busiest.low, 100 * busiest.high], [1, 1], color="0.3", linestyle="-", marker="|")
    ax.axvline(100 * limit, color="black", linewidth=1, linestyle="--")
    ax.invert_yaxis()
    ax.set(xlabel=f"{label} (%; dashed: limit)", title="Node utilisation")
    return ax
