"""The chart of the nodes behind a warm and a cold cache."""

lazy from matplotlib.axes import Axes

from ....display import axes
from ..answer.charts import bars
from .analysis import WarmUpAnalysis


def draw_warm_and_cold(analysis: WarmUpAnalysis, ax: Axes | None) -> Axes:
    """Draw two bars for each load, with the utilisation of the busiest node."""
    states = analysis.warm_and_cold
    percents = {
        "warm cache": [100 * warm.utilisation.median for warm, _ in states.values()],
        "cold cache": [100 * cold.utilisation.median for _, cold in states.values()],
    }
    ax = axes(ax, height=1.8 + 0.5 * len(states))
    bars(ax, list(states), percents)
    ax.axvline(100, color="black", linewidth=1, linestyle="--")
    ax.set(
        xlabel="utilisation (%; dashed line: overload)", ylabel="", title="Busiest node with a warm and a cold cache"
    )
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1))
    return ax
