"""The maximum throughput with a majority, with the best quorums, and with older machines."""

from dataclasses import dataclass
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, axes, format_count
lazy from .... import charts


@dataclass(frozen=True, eq=False, repr=False)
class QuorumThroughput(Stated):
    """The advice on the quorums, with the requests per second that they serve."""

    _answer: Any

    @property
    def markdown(self) -> str:
        """The decision in bold, and the throughput of a majority."""
        answer = self._answer
        return f"**{answer.decision}.** A majority serves up to {format_count(answer.majority_per_s)} requests/s."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``quorums`` and ``requests_per_s``."""
        answer = self._answer
        rates = {"a majority": answer.majority_per_s}
        if answer.best_per_s > answer.majority_per_s:
            rates[answer.quorum] = answer.best_per_s
        rates["the same with older machines in one zone"] = answer.older_zone_per_s
        return pd.DataFrame({"quorums": rates.keys(), "requests_per_s": rates.values()})

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw a bar for each throughput, and a line at the peak load."""
        rows = self.to_frame()
        names = [name.replace(", ", ",\n").replace("older ", "older\n") for name in rows["quorums"]]
        ax = axes(ax, height=2.4)
        bars = ax.barh(names, rows["requests_per_s"], 0.6)
        ax.bar_label(bars, list(map(format_count, rows["requests_per_s"])), padding=4)
        peak_rate = self._answer.plan.workload.load.peak()
        charts.mark(ax, x=peak_rate, label="peak load")
        ax.margins(x=0.15)
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        ax.xaxis.set_major_formatter(lambda rate, _: format_count(rate))
        ax.set_title("Throughput by quorums")
        charts.label_axes(ax, "maximum requests per second")
        ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False, handlelength=1, borderaxespad=0)
        return ax
