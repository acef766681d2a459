"""A map centred on the leader, on which distance represents round-trip time."""

import math
from collections.abc import Mapping
from typing import Any

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Circle

from .._base.arrays import Floats, Ints
from ..display import PALETTE, axes, format_time
from .deployment import Deployment

RING_ROUND_TRIPS = (0.001, 0.003, 0.010, 0.050, 0.200, 1.0)
"""Round trips in seconds that may be drawn as rings."""

MARKER_STYLES = {
    "leader": ("*", PALETTE[3], 18),
    "other replicas": ("s", PALETTE[0], 10),
    "clients only": ("o", PALETTE[1], 10),
}
"""The marker, colour and size for each kind of location."""


def leader_map(
    deployment: Deployment, leader: str, write_latencies: Mapping[str, float], ax: Axes | None = None
) -> Axes:
    """Plot the replicas and clients around the leader, with each client's write latency in seconds."""
    ax = axes(ax, height=5.8)
    leader_place = deployment.place(leader)
    other_places = [place for place in dict.fromkeys((*deployment.places, *write_latencies)) if place != leader_place]
    trips = np.array(
        [
            [deployment.between_places(a, b).trip for b in (leader_place, *other_places)]
            for a in (leader_place, *other_places)
        ]
    )
    longest_trip = trips[0].max() or 1.0

    def radius_of(trip: Any) -> Any:
        """Return the radius for a round trip, which separates nearby locations and leaves room for the leader."""
        return 0.25 + 0.75 * np.sqrt(trip / longest_trip)

    angles = 2 * math.pi * (angular_order(trips) + 0.5) / max(len(other_places), 1)
    radii = radius_of(trips[0, 1:])
    for ring in [trip for trip in RING_ROUND_TRIPS if 0.1 * longest_trip < trip < 1.1 * longest_trip]:
        ax.add_patch(Circle((0, 0), radius_of(ring), fill=False, color="0.85", zorder=0))
        ax.text(radius_of(ring), 0, format_time(ring), ha="center", va="center", color="0.5", fontsize="small")
    positions = [
        (leader_place, 0.0, 0.0),
        *zip(other_places, radii * np.cos(angles), radii * np.sin(angles), strict=True),
    ]
    for place, x, y in positions:
        has_replica = place in deployment.places
        if place == leader_place:
            kind = "leader"
        elif has_replica:
            kind = "other replicas"
        else:
            kind = "clients only"
        marker, colour, size = MARKER_STYLES[kind]
        if has_replica:
            ax.plot([0, x], [0, y], color=PALETTE[0], linewidth=1.5, linestyle="-", zorder=1)
        ax.plot(x, y, marker, color=colour, markersize=size, linestyle="none")
        latency_text = f"\n{format_time(write_latencies[place])}" if place in write_latencies else ""
        is_above = y >= 0
        ax.annotate(
            place + latency_text,
            (x, y),
            (0, 9 if is_above else -11),
            textcoords="offset points",
            ha="center",
            va="bottom" if is_above else "top",
            fontweight="bold" if has_replica else None,
        )
    for label, (marker, colour, _) in MARKER_STYLES.items():
        ax.plot([], [], marker, color=colour, label=label, markersize=9, linestyle="none")
    ax.set(xlim=(-1.5, 1.35), ylim=(-1.15, 1.05), aspect="equal")
    ax.set_title(f"Write latency by client, with the leader in {leader_place}")
    ax.set_axis_off()
    ax.legend(
        loc="lower left",
        fontsize="small",
        title="rings: round trip to the leader",
        title_fontsize="small",
        alignment="left",
    )
    return ax


def angular_order(trips: Floats) -> Ints:
    """Return the order of the locations around the first one, so that nearby locations are adjacent.

    Parameters
    ----------
    trips : float64[1 + n, 1 + n]
        Round trips; the first location is at the centre.

    Returns
    -------
    int64[n]

    References
    ----------
    Torgerson, "Multidimensional scaling: I", Psychometrika 17 (1952): places on a plane from their distances.
    """
    squared_trips = ((trips + trips.T) / 2) ** 2
    inner_products = (squared_trips[0, 1:, None] + squared_trips[0, None, 1:] - squared_trips[1:, 1:]) / 2
    if len(inner_products) < 3:
        return np.arange(len(inner_products))
    _, vectors = np.linalg.eigh(inner_products)
    return np.arctan2(vectors[:, -2], vectors[:, -1]).argsort(kind="stable").argsort(kind="stable")
