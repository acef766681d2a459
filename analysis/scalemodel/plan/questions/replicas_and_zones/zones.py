"""The downtime of a key by replication factor, in the zones of a plan and in more."""

from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import PALETTE, Stated, counted
from ....units import minutes, years
from .analysis import LayoutAnalysis
from .bars import draw_bars
from .layouts import Layout
from .wording import three_or_five_text, with_timeout_sentence, yearly_downtime_text


@dataclass(frozen=True, eq=False, repr=False)
class DowntimeByZones(Stated):
    """The downtime of the worst-placed key for each replication factor, and what more zones would gain."""

    _analysis: LayoutAnalysis

    @cached_property
    def _layouts(self) -> list[Layout]:
        """For each number of replicas, the layouts with the zones that are nearest to the plan's, and with the most."""
        layouts = self._analysis.layouts_by_size
        with_most_zones = {layout.held: layout for layout in layouts}
        shown = {*self._analysis.layouts_in_nearest_zones, *with_most_zones.values()}
        return [layout for layout in layouts if layout in shown]

    @property
    def markdown(self) -> str:
        """The downtimes with three and with five replicas, in bold."""
        return with_timeout_sentence(three_or_five_text(self._analysis), self._analysis)

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``replicas`` and ``zones`` per region, and ``downtime_minutes`` per year."""
        return pd.DataFrame(
            {"replicas": layout.held, "zones": layout.zones, "downtime_minutes": layout.down * years / minutes}
            for layout in self._layouts
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a bar for each layout. Those that need more zones than the plan has are green."""
        names = []
        labels = []
        colours = []
        for layout in self._layouts:
            needs_zones = layout.zones > self._analysis.current.zones
            downtime = yearly_downtime_text(layout.down)
            names.append(f"RF {layout.held} in {counted(layout.zones, 'zone')}")
            labels.append(f"{downtime} (needs more zones)" if needs_zones else downtime)
            colours.append(PALETTE[2 if needs_zones else 0])
        return draw_bars(ax, names, list(self.to_frame()["downtime_minutes"]), labels, colours)
