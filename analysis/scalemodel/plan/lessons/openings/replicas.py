"""The choice of `compare_replicas`, shortened to the first answer of a notebook."""

from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import PALETTE, Stated, axes, format_time
from ....units import ms
lazy from .... import charts
lazy from ....replication.comparison import wording
lazy from ....replication.comparison.ranking import slower_p99
lazy from ....replication.comparison.result import ReplicaComparison
lazy from ....replication.comparison.targets import Row

MAX_BARS = 6
MISSED_COLOUR = "0.7"


@dataclass(frozen=True, eq=False, repr=False)
class ChosenDesign(Stated):
    """The cheapest placement and consistency level within the targets, or the one that comes closest."""

    comparison: ReplicaComparison

    @property
    def markdown(self) -> str:
        """The title of the comparison with the design in bold, and the regions that have its replicas."""
        row = self.comparison._shown_rows[0]
        name = f"{wording.placement_text(row, 'replica', with_zones=False)} at {wording.level_text(row)}"
        regions = self.comparison._assumptions.regions
        used = [region for region, count in zip(regions, row["placement"].split("+"), strict=False) if count != "0"]
        places = f" ({', '.join(used)})" if len(regions) > 1 else ""
        return f"{self.comparison.title.replace(name, f'**{name}**{places}')}."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns of the comparison."""
        return self.comparison.to_frame()

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the p99 of the chosen design, and of the cheapest others."""
        rows = self.comparison._shown_rows[:MAX_BARS]
        names = [f"{row['placement']} at {wording.level_text(row)}" for row in rows]
        p99s = list(map(slower_p99, rows))
        colours = [PALETTE[0] if row["holds"] else MISSED_COLOUR for row in rows]
        ax = axes(ax, height=0.9 + 0.24 * len(rows))
        ax.bar_label(ax.barh(names, p99s, color=colours), list(map(_label, rows)), padding=3)
        ax.set_xlim(0, 2.1 * max(p99s))  # room for the labels
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        ax.set_title("Designs in grey miss a target")
        charts.label_axes(ax, "p99 of reads or writes, whichever is slower (ms)")
        return ax


def _label(row: Row) -> str:
    return f"{format_time(slower_p99(row) * ms)}, down {wording.downtime_text(row)}"
