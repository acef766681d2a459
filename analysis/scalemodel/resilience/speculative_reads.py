"""Speculative reads: when to send a read to one more replica than it waits for."""

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import cached_property

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from .._base.arrays import Floats
from ..display import Shown, axes, format_share, format_time
from ..errors import InputError
from ..latency import Latency, Mixture, correlated, kth_of, slowest
from ..latency.hedging import load_if_all_hedged, share_delayed_twice

DELAY_PERCENTILES = (1.0, 0.99, 0.95, 0.9, 0.75, 0.0)
"""The candidate delays as percentiles of the read latency, from never (1) to immediately (0)."""

COORDINATED_DELAY_PERCENTILES = (1.0, 0.99, 0.97, 0.95, 0.9, 0.75, 0.0)
"""Those for reads through a coordinator, which cost more."""

CHART_UTILISATIONS = (0.05, 0.3, 0.5, 0.6, 0.65, 0.7, 0.73, 0.76, 0.79, 0.82, 0.85, 0.88, 0.9, 0.92, 0.94, 0.96)
"""The utilisations shown in the chart."""

LATENCY_TOLERANCE = 0.01
"""Latencies that differ by less than 1% are treated as equal."""


@dataclass(frozen=True, eq=False, repr=False)
class SpeculativeReads(Shown):
    """The latency and extra load of sending a read to one more replica, immediately or when the read is late.

    Parameters
    ----------
    node : callable
        Maps a utilisation between 0 and 1 to the `Latency` of one replica.
    busy : float
        The utilisation of a node without speculative reads, above 0 and below 1.
    read_fraction : float
        The share of requests that are reads. A read is one operation on each replica that it is sent to, and a write is
        one on every replica.
    replicas, waits_for : int
        The number of replicas per key, and the number that a read waits for.
    percentile : float
        The percentile of the read latency to minimise.
    correlation : float
        The correlation between replica latencies, from 0 (independent) to below 1; see `scalemodel.latency.correlated`.
    budget : float
        The highest allowed extra load, as a fraction.

    Examples
    --------
    >>> from scalemodel.latency import Exponential
    >>> reads = SpeculativeReads(lambda load: Exponential(0.001 / (1 - load)), busy=0.3, read_fraction=0.7)
    >>> print(reads.title)
    Send a speculative read after 3.5 ms

    References
    ----------
    Dean and Barroso, "The Tail at Scale", CACM 56 (2013): hedged requests. Cassandra's drivers call them
    speculative executions. Its table option ``speculative_retry`` alone does not hide a pause of the coordinator.
    """

    node: Callable[[float], Latency]
    busy: float
    read_fraction: float
    replicas: int = 3
    waits_for: int = 2
    percentile: float = field(default=0.99, kw_only=True)
    correlation: float = field(default=0.3, kw_only=True)
    budget: float = field(default=0.05, kw_only=True)
    _hop: float | None = field(default=None, kw_only=True, repr=False)  # if one replica coordinates several: to it

    def __post_init__(self) -> None:
        n = _check.whole(self.replicas, "replicas", 2)
        _check.whole(self.waits_for, f"waits_for (with one of {n} replicas spare)", 1, n - 1)
        for name in ("read_fraction", "budget"):
            _check.share(getattr(self, name), name)
        _check.share(self.percentile, "percentile", ends=False)
        if _check.positive(self.busy, "busy") >= 1:
            raise InputError(
                f"the node utilisation is {format_share(self.busy)}: add nodes before using speculative reads"
            )

    @cached_property
    def extra_load(self) -> Mapping[float, float]:
        """The extra load of each choice, as a fraction: `DELAY_PERCENTILES`, and the one that spends the budget."""
        percentiles = set(DELAY_PERCENTILES if self._hop is None else COORDINATED_DELAY_PERCENTILES)
        if self._full_load > self.budget:
            percentiles.add(math.ceil(1000 * (1 - self.budget / self._full_load) - 1e-9) / 1000)
        return {after: (1 - after) * self._full_load for after in sorted(percentiles, reverse=True)}

    @property
    def _full_load(self) -> float:
        is_forwarded = self._hop is not None
        return load_if_all_hedged(self.read_fraction, self.replicas, self.waits_for, is_forwarded=is_forwarded)

    def at(self, after: float, busy: float) -> tuple[float, Latency | None]:
        """Return the delay in seconds and the read latency for any percentile; None if that overloads the nodes."""
        load = busy * (1 + (1 - _check.share(after, "after")) * self._full_load)
        if load >= 1:
            return math.nan if after else 0.0, None
        first_replica, *other_replicas = correlated([self.node(load)] * (self.waits_for + 1), self.correlation)
        if self._hop:
            other_replicas = [replica + self._hop for replica in other_replicas]
        *regular_replicas, spare_replica = first_replica, *other_replicas
        plain_latency = slowest(regular_replicas)
        if after == 1:
            return math.inf, plain_latency
        delay = float(plain_latency.quantile(after)) if after else 0.0
        latency = kth_of(self.waits_for, [*regular_replicas, spare_replica + delay])
        if self._hop is None or not delay:
            return delay, latency
        share = share_delayed_twice(self.waits_for, self.replicas)
        after_two_delays = kth_of(self.waits_for, [*regular_replicas, spare_replica + 2 * delay])
        return delay, Mixture([latency, after_two_delays], weights=[1 - share, share])

    @cached_property
    def choices(self) -> Mapping[float, tuple[float, Latency | None]]:
        """The delay and the latency of each choice, at the utilisation `busy`."""
        return {after: self.choice(after) for after in self.extra_load}

    def choice(self, after: float) -> tuple[float, Latency | None]:
        """Return the delay and latency of one choice, without evaluating the others."""
        if after not in self._choice_cache:
            self._choice_cache[after] = self.at(after, self.busy)
        return self._choice_cache[after]

    @cached_property
    def _choice_cache(self) -> dict[float, tuple[float, Latency | None]]:
        return {}

    def seconds(self, after: float, busy: float | None = None) -> float:
        """Return the percentile of a choice in seconds; infinite if the choice overloads the nodes."""
        latency = (self.choice(after) if busy is None else self.at(after, busy))[1]
        return math.inf if latency is None else float(latency.quantile(self.percentile))

    @cached_property
    def best(self) -> float:
        """The choice with the lowest percentile within the budget. Ties go to the choice with the least load."""
        affordable_choices = [after for after, load in self.extra_load.items() if load <= self.budget + 1e-12]
        lowest_latency = min(map(self.seconds, affordable_choices))
        return next(
            after for after in affordable_choices if self.seconds(after) <= (1 + LATENCY_TOLERANCE) * lowest_latency
        )

    @property
    def title(self) -> str:
        """The recommendation in one line."""
        if self.best == 1:
            return "Do not send speculative reads"
        delay = self.choice(self.best)[0]
        return f"Send a speculative read {f'after {format_time(delay)}' if delay else 'with every read'}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per choice: the delay, the resulting load and the read latency."""
        rows = []
        for after, (delay, latency) in self.choices.items():
            row = {"one more replica": delay_label(after), "delay_ms": 1e3 * delay}
            row["busy_percent"] = 100 * self.busy * (1 + self.extra_load[after])
            for p in (0.5, self.percentile):
                row[f"p{100 * p:g}_ms"] = math.inf if latency is None else 1e3 * latency.quantile(p)
            rows.append(row)
        return pd.DataFrame(rows)

    @cached_property
    def curves(self) -> Mapping[float, Floats]:
        """The percentile in seconds at `CHART_UTILISATIONS`: with no speculative read, the best delay and no delay."""
        plotted_choices = sorted({1.0, self.best, 0.0}, reverse=True)
        return {
            after: np.array([self.seconds(after, load) for load in CHART_UTILISATIONS]) for after in plotted_choices
        }

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the percentile against utilisation, with a line at `busy`."""
        ax = axes(ax)
        for after, seconds in self.curves.items():
            ax.plot(100 * np.array(CHART_UTILISATIONS), 1e3 * seconds, label=delay_label(after))
        ax.axvline(100 * self.busy, color="0.3", linewidth=1, linestyle="-")
        ax.annotate("your node", (100 * self.busy, 0), (4, 6), textcoords="offset points", color="0.3")
        ax.set(xlabel="node utilisation without speculative reads (%)", xlim=(0, 100), title="Speculative reads")
        ax.set(ylabel=f"read p{100 * self.percentile:g} (ms)", ylim=(0, 2e3 * self.curves[1.0][0]))
        ax.legend(loc="upper left")
        return ax


def delay_label(after: float) -> str:
    """Return the label of a delay."""
    return {1.0: "never", 0.0: "at once"}.get(after, f"after the p{100 * after:g}")
