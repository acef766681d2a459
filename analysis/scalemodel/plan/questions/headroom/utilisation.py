"""The utilisation of the busiest node by load, and the load that is spare."""

from dataclasses import dataclass
from functools import cached_property

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import PALETTE, Stated, axes, format_count
from ..answer.base_result import Result
from .analysis import HeadroomAnalysis
lazy from .... import charts

AT_PEAK = "peak, "
"""How the name of a situation with a failure begins."""

MAX_LOWER_LIMIT = 0.99
"""The chart shades the load that a failure takes only if it lowers the limit to this share or less."""


@dataclass(frozen=True, eq=False, repr=False)
class UtilisationByLoad(Stated):
    """The headroom, and the utilisation of the busiest node with all nodes up and in each tolerated failure."""

    _answer: Result
    _analysis: HeadroomAnalysis

    @property
    def _peak_rate(self) -> float:
        return self._analysis.plan.workload.load.peak()

    @property
    def _limit(self) -> float:
        return self._analysis.plan.targets.utilisation or 1.0

    @cached_property
    def _at_peak(self) -> pd.Series:
        """The utilisation at peak by situation, first with all nodes up."""
        checks = self._analysis.evaluation.checks.to_frame().query("target == 'utilisation' and met.notna()")
        failures = checks[checks["situation"].str.startswith(AT_PEAK) & np.isfinite(checks["value"])]
        in_failures = dict(zip(failures["situation"].str.removeprefix(AT_PEAK), failures["value"], strict=True))
        return pd.Series({"all nodes up": self._peak_rate / self._analysis.capacity} | in_failures)

    @property
    def _highest_rates(self) -> pd.Series:
        return self._limit * self._peak_rate / self._at_peak.where(self._at_peak > 0)

    @property
    def spare_rate(self) -> float:
        """The requests per second that can be added to the peak before any target is missed. It is never negative."""
        lowest_limit = self._analysis.lowest_limit
        if lowest_limit is None or min(limit.room for limit in self._analysis.limits) <= 1:
            return 0.0
        return max(min(lowest_limit.rate, float(self._highest_rates.min())) - self._peak_rate, 0.0)

    @property
    def markdown(self) -> str:
        """The headroom and what limits it, in bold."""
        return f"**{self._answer.decision}.**"

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``situation``, its ``utilisation`` at peak, and ``requests_per_s_at_limit``."""
        columns = {"utilisation": self._at_peak, "requests_per_s_at_limit": self._highest_rates}
        return pd.DataFrame(columns).reset_index(names="situation")

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a line for each situation, and shade the spare load and the load that a failure takes."""
        peak = self._peak_rate
        highest = self._highest_rates
        end = 1.08 * max(highest.max(), peak)
        ax = axes(ax, height=2.4)
        for situation, utilisation in self._at_peak.items():
            ax.plot([0, end], [0, utilisation * end / peak], label=situation)
        charts.mark(ax, y=self._limit, label="limit")
        charts.mark(ax, peak, self._at_peak.iloc[0], "peak load")
        if self.spare_rate:
            ax.axvspan(peak, peak + self.spare_rate, color=PALETTE[2], alpha=0.2, zorder=0, label="spare")
        if highest.min() < MAX_LOWER_LIMIT * highest.iloc[0]:
            ax.axvspan(highest.min(), highest.iloc[0], color="0.9", zorder=0, label="needed in a failure")
        ax.set(xlim=(0, end), ylim=(0, None))
        ax.locator_params(nbins=5)
        ax.xaxis.set_major_formatter(lambda rate, _: format_count(rate))
        ax.set_title("The busiest node")
        charts.label_axes(ax, "requests/s", "utilisation", percent="y")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False, borderaxespad=0, labelspacing=0.3)
        return ax
