"""The time to copy data after each change, at three throttles."""

import math
from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, format_bytes, format_time
from ....units import hours
from ..answer.base_result import Result
from ..answer.charts import upright_bars
from .analysis import CopyingAnalysis
lazy from .... import charts

THROTTLE_FACTORS = (0.5, 1, 2)


@dataclass(frozen=True, eq=False, repr=False)
class CopyingByThrottle(Stated):
    """How long a failure and a join take, and what half and twice the throttle would change."""

    _answer: Result
    _analysis: CopyingAnalysis

    @cached_property
    def _seconds(self) -> dict[float, dict[str, float]]:
        """The duration of each change, by the bytes per second of a node."""
        planned = self._analysis
        durations = {}
        for factor in THROTTLE_FACTORS:
            bandwidth = factor * planned.bandwidth
            analysis = planned if factor == 1 else CopyingAnalysis(planned.plan, self._answer._question, bandwidth)
            durations[bandwidth] = {change: copying.longest for change, copying in analysis.copying_by_event.items()}
        return durations

    @property
    def markdown(self) -> str:
        """The durations in bold, and the decision."""
        changes = self._analysis.copying_by_event
        times = " and ".join(f"**{_duration(copying.longest)}** if {change}" for change, copying in changes.items())
        subject = "Copying" if self._analysis.has_data_size else "For each TB of data, copying"
        return f"{subject} takes {times}. {self._answer.decision}."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``bytes_per_s`` (the throttle of a node), ``change`` and ``done_after_hours``."""
        return pd.DataFrame(
            {"bytes_per_s": bandwidth, "change": change, "done_after_hours": seconds / hours}
            for bandwidth, changes in self._seconds.items()
            for change, seconds in changes.items()
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw the duration of each change at each throttle."""
        durations = pd.DataFrame(self._seconds).T / hours
        durations = durations.rename(index=lambda bandwidth: f"{format_bytes(bandwidth, decimal=True)}/s")
        ax = upright_bars(durations, lambda value: _duration(value * hours), ax)
        ax.set_title("Time to copy, by the throttle of a node")
        charts.label_axes(ax, y="time (h)" if self._analysis.has_data_size else "time per TB (h)")
        return ax


def _duration(seconds: float) -> str:
    return format_time(seconds) if math.isfinite(seconds) else "forever"
