"""The drawing of a read quorum and a write quorum."""

from .... import charts
from ....display import PALETTE, Shown

REPLICAS = "abcde"


def _quorums(read: int = 2, written: int = 4) -> Shown:
    """Draw a write to the first replicas, and a read from the last ones."""
    count = len(REPLICAS)
    shared = max(read + written - count, 0)
    title = "Drawing: the read sees the write" if shared else "Drawing: the read can miss the write"
    with charts.chart(title, "replica", height=2.4) as ax:
        ax.scatter([*range(count)] * 2, [0] * count + [1] * count, s=300, color="white", edgecolor="0.7")
        ax.scatter(range(written), [1] * written, s=300, color=PALETTE[0])
        ax.scatter(range(count - read, count), [0] * read, s=300, color=PALETTE[1])
        if shared:
            ax.axvspan(count - read - 0.4, written - 0.6, color="0.9", zorder=0)
        ax.set_xticks(range(count), list(REPLICAS))
        ax.set_yticks([0, 1], ["read", "write"])
        ax.set(xlim=(-0.5, count - 0.5), ylim=(-0.6, 1.6))
        ax.grid(visible=False)
    return charts.table([{"R": read, "W": written, "shared replicas": shared}])


def overlap() -> Shown | None:
    """Show whether a read shares a replica with a write, with sliders."""
    sizes = range(1, len(REPLICAS) + 1)
    return charts.sliders(
        _quorums,
        read=charts.Slider("replicas read (R)", sizes),
        written=charts.Slider("replicas written (W)", sizes),
    )
