"""The drawing of the majority of each replication factor."""

import numpy as np

from .... import charts
from ....display import PALETTE, Shown


def majorities() -> Shown:
    """Show which of one to five replicas are needed for a majority, and which may fail."""
    counts = range(1, 6)
    needed = np.array([(count, replica) for count in counts for replica in range(count // 2 + 1)])
    spare = np.array([(count, replica) for count in counts for replica in range(count // 2 + 1, count)])
    with charts.chart("Drawing: only every second replica is a spare", "replication factor", height=3) as ax:
        ax.scatter(needed[:, 0], needed[:, 1], s=260, color=PALETTE[0], label="needed for a majority")
        ax.scatter(spare[:, 0], spare[:, 1], s=260, color="white", edgecolor=PALETTE[0], lw=2, label="may fail")
        ax.set(xticks=counts, yticks=[], xlim=(0.5, 5.5), ylim=(-0.6, 4.6))
        ax.grid(visible=False)
    return charts.table({"replicas": n, "majority": n // 2 + 1, "may fail": (n - 1) // 2} for n in counts)
