"""The median latencies with the leader in each region."""

import math
from dataclasses import dataclass

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated
from ..answer.base_result import Result
from ..answer.charts import upright_bars
lazy from .... import charts

SIDES = {"read_p50_ms": "reads", "write_p50_ms": "writes", "request_p50_ms": "all requests"}


@dataclass(frozen=True, eq=False, repr=False)
class LeaderMedians(Stated):
    """The advice on the leader's region, with the medians on which it rests."""

    _answer: Result

    @property
    def markdown(self) -> str:
        """The decision, in bold."""
        return f"**{self._answer.decision}.**"

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``leader_in``, ``read_p50_ms``, ``write_p50_ms`` and ``request_p50_ms``."""
        return self._answer.to_frame()[["leader_in", *SIDES]]

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the medians of reads, writes and all requests for each region of the leader."""
        medians = self.to_frame().set_index("leader_in").rename(columns=SIDES)
        ax = upright_bars(medians, lambda value: f"{value:.0f}" if math.isfinite(value) else "", ax)
        ax.set_title("Latency by the region of the leader")
        charts.label_axes(ax, y="median, mean of\nall clients (ms)")
        return ax
