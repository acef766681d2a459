"""The latency of a read from idle replicas, by the number that it asks."""

from dataclasses import dataclass
from functools import cached_property

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ....display import Stated, counted, format_time, significant
from ....latency import Latency, slowest
from ....latency.coordinator import coordinator_hop
from ....units import ms
from ...cluster_model.design.design import Design
from ..answer.charts import upright_bars
lazy from .... import charts

PERCENTILES = (50, 99, 99.9)


@dataclass(frozen=True, eq=False, repr=False)
class IdleLevels(Stated):
    """Reads at ONE, QUORUM and ALL from the idle replicas of the region that has the most."""

    _design: Design

    @property
    def _asked(self) -> dict[str, int]:
        replicas = max(self._design.held.values())
        return {"ONE": 1, "QUORUM": replicas // 2 + 1, "ALL": replicas}

    @property
    def _has_coordinator(self) -> bool:
        """Whether the first replica asks the others, which then respond a hop later."""
        return self._design.tables.reads.coordinated

    @cached_property
    def _latencies(self) -> dict[str, Latency]:
        replica = self._design.latency.read
        assert replica is not None
        other = replica + coordinator_hop(replica) if self._has_coordinator else replica
        return {level: slowest([replica, *[other] * (count - 1)]) for level, count in self._asked.items()}

    @property
    def markdown(self) -> str:
        """The p99s at QUORUM and at ONE, in bold."""
        p99s = {level: format_time(latency.quantile(0.99)) for level, latency in self._latencies.items()}
        replicas = counted(self._asked["ALL"], "idle replica")
        scope = f"{replicas} in one region" if len(self._design.held) > 1 else replicas
        quorum = self._asked["QUORUM"]
        comparison = (
            f"Of {scope}, a read at QUORUM (ask {quorum}, wait for {quorum}) has a p99 of **{p99s['QUORUM']}**, "
            f"against **{p99s['ONE']}** at ONE."
        )
        if self._has_coordinator and quorum > 1:
            return f"{comparison} That includes the hop from the coordinator. Load and longer distances come on top."
        return f"{comparison} Load and longer distances come on top."

    def to_frame(self) -> pd.DataFrame:
        """Return the columns ``level``, ``p50_ms``, ``p99_ms`` and ``p99.9_ms``."""
        return pd.DataFrame(
            {"level": level} | {f"p{p:g}_ms": latency.quantile(p / 100) / ms for p in PERCENTILES}
            for level, latency in self._latencies.items()
        )

    def plot(self, ax: Axes | None = None) -> Axes:
        """Draw each percentile at each level."""
        latencies = self.to_frame().set_index("level").T.set_axis([f"p{p:g}" for p in PERCENTILES])
        ax = upright_bars(latencies, lambda value: significant(value, 2), ax)
        ax.set_title("A read waits for the slowest replica that it asks")
        charts.label_axes(ax, y="idle latency (ms)")
        return ax
