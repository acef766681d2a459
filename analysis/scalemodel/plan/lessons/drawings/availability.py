"""The drawing of the keys that survive the loss of a zone."""

import numpy as np
lazy from matplotlib.axes import Axes

from .... import charts
from ....display import PALETTE, Answer

ZONES = "ABC"
MAJORITIES = {"1+1+1": (1, 1, 1), "2+1": (2, 1, 0), "2+2+1": (2, 2, 1), "3+1+1": (3, 1, 1)}
PLACEMENTS = {f"majority, {name}": counts for name, counts in MAJORITIES.items()} | {"primary + standby": (1, 1, 0)}
"""The replicas of a key in each zone. The primary is in the first zone."""


def lost_zone() -> None:
    """Show which placements keep their quorum without a zone, which a slider chooses."""
    charts.sliders(_without_zone, failed_zone=charts.Slider("zone that is down", ZONES, "zone {}"))


def _without_zone(failed_zone: str = "A") -> Answer:
    failed = ZONES.index(failed_zone)
    stopped = [name for name, counts in MAJORITIES.items() if 2 * counts[failed] >= sum(counts)]
    outcomes = ["no quorum" if name in stopped else "available" for name in MAJORITIES]
    outcomes.append("fails over" if failed == 0 else "available")
    with charts.chart(f"Drawing: which keys survive the loss of zone {failed_zone}?", height=3.6) as ax:
        _draw_replicas(ax, failed)
        for row, (counts, outcome) in enumerate(zip(PLACEMENTS.values(), outcomes, strict=True)):
            label = f"{sum(counts) - counts[failed]} of {sum(counts)}: {outcome}"
            ax.text(2.55, row, label, va="center", color=PALETTE[3] if outcome == "no quorum" else "black")
        ax.set_xticks(range(len(ZONES)), [f"zone {zone}" for zone in ZONES])
        ax.set_yticks(range(len(PLACEMENTS)), PLACEMENTS)
        ax.set(xlim=(-0.5, 4.0), ylim=(len(PLACEMENTS) - 0.4, -0.6))
        ax.grid(visible=False)
        ax.spines[:].set_visible(False)
        ax.tick_params(length=0)
    return Answer(f"Examples that have no quorum without zone {failed_zone}: {', '.join(stopped) or 'none'}.")


def _draw_replicas(ax: Axes, failed: int) -> None:
    """Draw a band for each zone, and in it the replicas of each placement."""
    for zone in range(len(ZONES)):
        ax.axvspan(zone - 0.46, zone + 0.46, color="#fbe3d6" if zone == failed else "0.95", linewidth=0, zorder=0)
    x, y, zones = np.transpose(
        [
            (zone + 0.27 * (replica - (count - 1) / 2), row, zone)
            for row, counts in enumerate(PLACEMENTS.values())
            for zone, count in enumerate(counts)
            for replica in range(count)
        ]
    )
    is_down = zones == failed
    ax.scatter(x[~is_down], y[~is_down], s=170, color=PALETTE[0], label="replica that is up")
    ax.scatter(x[is_down], y[is_down], s=170, marker="X", color=PALETTE[3], label="replica that is down")
