"""What a hedge within the budget does to a read from idle replicas."""

import math
from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, counted, format_share, format_time, significant
from ....latency import Latency, correlated, kth_of, slowest
from ....units import ms
from ..answer.charts import upright_bars
from .analysis import MIN_GAIN_FOR_ADVICE
lazy from .... import charts
lazy from ....resilience import SpeculativeReads

PERCENTILES = (50, 99, 99.9)


@dataclass(frozen=True, eq=False, repr=False)
class IdleHedge(Stated):
    """A read that asks idle replicas directly, without a hedge and with the earliest one that the budget allows.

    Whether that hedge pays is judged under the load of `reads`, which also has the budget and the correlation.
    """

    replica: Latency
    reads: SpeculativeReads
    page_reads: int

    @cached_property
    def _after(self) -> float:
        """The quantile of the read latency at which the hedge is sent. It is 1 if the budget allows no hedge."""
        return min(after for after, load in self.reads.extra_load.items() if load <= self.reads.budget + 1e-12)

    @cached_property
    def _replicas(self) -> list[Latency]:
        """The replicas that a read waits for, and then the spare one."""
        return correlated([self.replica] * (self.reads.waits_for + 1), self.reads.correlation)

    @cached_property
    def _plain(self) -> Latency:
        return slowest(self._replicas[:-1])

    @cached_property
    def _delay(self) -> float:
        return float(self._plain.quantile(self._after)) if self._after else 0.0

    @cached_property
    def _latencies(self) -> dict[str, Latency]:
        if self._after == 1:
            return {"not hedged": self._plain}
        *regular, spare = self._replicas
        return {"not hedged": self._plain, "hedged": kth_of(len(regular), [*regular, spare + self._delay])}

    @property
    def markdown(self) -> str:
        """Whether the hedge pays, and the p99 without and with it, in bold."""
        p99s = {name: format_time(latency.quantile(0.99)) for name, latency in self._latencies.items()}
        replicas = counted(self.reads.waits_for, "idle replica")
        plain = f"A read that waits for {replicas} has a p99 of **{p99s['not hedged']}**"
        if self._after == 1:
            return f"**The budget allows no hedge.** {plain}."
        moment = f"after {format_time(self._delay)}" if self._delay else "at once"
        extra_load = format_share(self.reads.extra_load[self._after])
        return (
            f"**{self._verdict}.** {plain}, or **{p99s['hedged']}** if it asks one more {moment}, which adds "
            f"{extra_load} of load. {self._loaded_text}"
        )

    @property
    def _verdict(self) -> str:
        """A hedge pays if it lowers the p99 under load by a larger share than it raises the load."""
        gain = 1 - self.reads.seconds(self._after) / self.reads.seconds(1.0)
        if gain < MIN_GAIN_FOR_ADVICE:
            return "This hedge does not pay"
        return "This hedge pays" if gain > self.reads.extra_load[self._after] else "This hedge gains little"

    @property
    def _loaded_text(self) -> str:
        utilisation = format_share(self.reads.busy)
        hedged = self.reads.seconds(self._after)
        if math.isinf(hedged):
            return f"At {utilisation} utilisation, that overloads the nodes."
        plain = self.reads.seconds(1.0)
        return f"At {utilisation} utilisation, the p99 goes from {format_time(plain)} to {format_time(hedged)}."

    def to_frame(self) -> pd.DataFrame:
        """Return a row for the reads without the hedge, and one for those with it.

        The columns are ``reads``, ``p50_ms``, ``p99_ms``, ``p99.9_ms``, and ``page_p50_ms`` for the parallel reads of
        a page.
        """
        rows = []
        for name, latency in self._latencies.items():
            percentiles = {f"p{p:g}_ms": latency.quantile(p / 100) / ms for p in PERCENTILES}
            page_p50 = latency.quantile(0.5 ** (1 / self.page_reads))  # the reads of a page are independent
            rows.append({"reads": name, **percentiles, "page_p50_ms": page_p50 / ms})
        return pd.DataFrame(rows)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw each percentile of a read, and the median of a page, without and with the hedge."""
        groups = [*(f"p{p:g}" for p in PERCENTILES), f"median page of {counted(self.page_reads, 'read')}"]
        latencies = self.to_frame().set_index("reads").T.set_axis(groups)
        ax = upright_bars(latencies, lambda value: significant(value, 2), ax)
        ax.set_title("A hedge shortens only the tail")
        charts.label_axes(ax, y="idle latency (ms)")
        return ax
