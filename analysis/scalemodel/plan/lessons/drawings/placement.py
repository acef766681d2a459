"""The drawing of keys on a hash ring."""

import numpy as np
from numpy.typing import ArrayLike
lazy from matplotlib.axes import Axes
lazy from matplotlib.collections import LineCollection

from .... import charts
from ...._base.arrays import Floats
from ....display import PALETTE, Shown
lazy from ....hashing import hash_keys
lazy from ....placement import HashRing

KEY_COUNT = 60
NODE_COLOURS = (*PALETTE[:3], PALETTE[4], "#222222")
RIGHT_RING_CENTRE = 2.3


def _rings(vnodes: int = 16, node_joins: bool = False) -> Shown:
    """Draw the same keys on a ring with one vnode per node, and on one with more."""
    key_hashes = hash_keys([f"article:{number}" for number in range(KEY_COUNT)])
    rows = []
    with charts.chart("Drawing: a key (dot) goes to the next vnode clockwise", height=3.6) as ax:
        for centre, count in [(0, 1), (RIGHT_RING_CENTRE, vnodes)]:
            before = HashRing(list("ABCD"), vnodes=count)
            ring = before.add("E") if node_joins else before
            owners = ring.lookup(key_hashes, hashed=True)
            has_moved = owners != before.lookup(key_hashes, hashed=True)
            _draw_ring(ax, centre, ring)
            radii = 0.8 + 0.07 * np.cos(np.arange(KEY_COUNT))  # so that close keys do not cover each other
            colours = np.take(NODE_COLOURS, owners)
            ax.scatter(*_on_circle(key_hashes, centre, radii), c=colours, s=np.where(has_moved, 45, 14))
            row: dict[str, object] = {"vnodes": count}
            row |= {f"node {node}": f"{share:.0%}" for node, share in zip(ring.nodes, ring.ownership(), strict=True)}
            if node_joins:
                row["keys moved"] = has_moved.sum()
            rows.append(row)
        for node, colour in zip(ring.nodes, NODE_COLOURS, strict=False):
            ax.scatter([], [], marker="s", s=50, color=colour, label=f"node {node}")
        ax.set_aspect("equal")
        ax.set_axis_off()
    return charts.table(rows)


def _draw_ring(ax: Axes, centre: float, ring: HashRing) -> None:
    """Draw each vnode as a square, at the end of the arc that it owns."""
    ends = ring.points.astype(float)
    starts = np.append(ends[-1] - 2**64, ends[:-1])
    arcs = np.linspace(starts, ends, 4 + 60 // ring.vnodes, axis=1)
    colours = np.take(NODE_COLOURS, ring.owners)
    ax.add_collection(LineCollection(list(np.stack(_on_circle(arcs, centre), axis=2)), colors=colours, linewidths=5))
    ax.scatter(*_on_circle(ends, centre), c=colours, s=70, marker="s", edgecolors="white", zorder=3)
    shares = ring.ownership()
    caption = f"{ring.vnodes} per node\nshares: {shares.min():.0%} to {shares.max():.0%}"
    ax.text(centre, 0, caption, ha="center", va="center")


def _on_circle(hashes: ArrayLike, centre: float, radius: float | Floats = 1.0) -> tuple[Floats, Floats]:
    """Return the x and y of 64-bit hashes, clockwise from the top."""
    angles = 2 * np.pi * np.asarray(hashes, float) / 2**64
    return centre + radius * np.sin(angles), radius * np.cos(angles)


def ring() -> Shown | None:
    """Show keys on two rings, with sliders."""
    return charts.sliders(
        _rings,
        vnodes=charts.Slider("vnodes in the right ring", [2, 4, 16, 64], "{} per node"),
        node_joins=charts.Slider("node E joins", [False, True]),
    )
