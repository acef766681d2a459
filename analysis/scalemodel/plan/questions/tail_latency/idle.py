"""What a hedge within the budget does to a read from idle replicas."""

from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, counted, format_share, format_time
from ....latency import Latency, kth_of, slowest
from ....units import ms
from ..answer.charts import upright_bars
lazy from .... import charts
lazy from ....resilience import SpeculativeReads

PERCENTILES = (50, 99, 99.9)


@dataclass(frozen=True, eq=False, repr=False)
class IdleHedge(Stated):
    """A read that asks idle replicas directly, without a hedge and with the earliest one that the budget allows."""

    replica: Latency
    reads: SpeculativeReads

    @cached_property
    def _after(self) -> float:
        """The quantile of the read latency at which the hedge is sent. It is 1 if the budget allows no hedge."""
        return min(after for after, load in self.reads.extra_load.items() if load <= self.reads.budget + 1e-12)

    @cached_property
    def _replicas(self) -> list[Latency]:
        """The replicas that a read waits for, and then the spare one."""
        return [self.replica] * (self.reads.waits_for + 1)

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
        """The p99 without and with the hedge, in bold."""
        p99s = {name: format_time(latency.quantile(0.99)) for name, latency in self._latencies.items()}
        replicas = counted(self.reads.waits_for, "idle replica")
        plain = f"A read that waits for {replicas} has a p99 of **{p99s['not hedged']}**"
        if self._after == 1:
            return f"{plain}. The budget allows no hedge. Load and shared stalls come on top."
        return (
            f"{plain}, or **{p99s['hedged']}** if it asks one more after {format_time(self._delay)}, which adds "
            f"{format_share(self.reads.extra_load[self._after])} of load. Load and shared stalls come on top."
        )

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``reads`` ("not hedged" or "hedged"), ``p50_ms``, ``p99_ms`` and ``p99.9_ms``."""
        return pd.DataFrame(
            {"reads": name} | {f"p{p:g}_ms": latency.quantile(p / 100) / ms for p in PERCENTILES}
            for name, latency in self._latencies.items()
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw each percentile without and with the hedge."""
        latencies = self.to_frame().set_index("reads").T.set_axis([f"p{p:g}" for p in PERCENTILES])
        ax = upright_bars(latencies, lambda value: format_time(value * ms), ax)
        ax.set_title("A hedge shortens only the tail")
        charts.label_axes(ax, y="idle latency (ms)")
        return ax
