"""When a cluster with a growing load reaches its capacity, and how many nodes it needs each year."""

import math
from dataclasses import dataclass

lazy import pandas as pd

from .._base import check as _check
from ..display import Shown
from ..units import years
from ..workload import Load, Workload
from ..workload.model import load_of

MONTH = years / 12

IMPLAUSIBLE_GROWTH = 5.0
"""A growth rate of this size or more was probably meant as a percentage."""


@dataclass(frozen=True)
class Growth(Shown):
    """A cluster whose load grows.

    Attributes
    ----------
    load : float
        Operations per second of the whole cluster at the peak, today.
    nodes : int
        The current number of nodes.
    per_node : float
        The limit per node in operations per second, at the allowed utilisation.
    growth : float
        The annual growth rate.
    horizon : int
        Years that the table shows.
    """

    load: float
    nodes: int
    per_node: float
    growth: float
    horizon: int

    @property
    def full_in(self) -> float:
        """Seconds until capacity is reached; 0 if it already is, and ``inf`` if it never is."""
        log_headroom = math.log(self.nodes * self.per_node / self.load)
        if log_headroom <= 0:
            return 0.0
        return log_headroom / math.log1p(self.growth) * years if self.growth > 0 else math.inf

    def load_after(self, time: float) -> float:
        """Peak operations per second after the given number of years."""
        return self.load * (1 + self.growth) ** time

    def nodes_after(self, time: float) -> int:
        """Nodes needed after the given number of years."""
        return max(1, math.ceil(self.load_after(time) / self.per_node - 1e-9))

    @property
    def title(self) -> str:
        """The verdict in one line."""
        outlook_text = f"{self.nodes_after(self.horizon):,} are needed in {self.horizon} years"
        nodes_text = "1 node is" if self.nodes == 1 else f"{self.nodes:,} nodes are"
        if self.full_in == 0:
            return f"{nodes_text} at capacity today: the peak needs {self.nodes_after(0):,}; {outlook_text}"
        if self.full_in == math.inf:
            return f"{nodes_text} enough as long as the load does not grow"
        completed_months = math.floor(self.full_in / MONTH + 1e-9)
        return f"{nodes_text} at capacity in {completed_months:,} months; {outlook_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per year: the peak in operations per second, and the nodes needed."""
        rows = []
        for year in range(self.horizon + 1):
            needed = self.nodes_after(year)
            rows.append((year, self.load_after(year), needed, needed <= self.nodes))
        return pd.DataFrame(rows, columns=["years", "peak_load", "nodes", "enough"])


def full_at(
    load: Workload | Load | float,
    nodes: int,
    capacity: float,
    growth: float,
    utilisation: float = 0.7,
    *,
    horizon: int = 3,
) -> Growth:
    """Return when a cluster reaches its capacity, and the nodes needed in each of the next years.

    For dates and an uncertain growth, use the forecast of a plan.

    Parameters
    ----------
    load : Workload, Load or float
        Operations per second of the whole cluster; the peak is used. If the busiest node gets more than the mean,
        multiply the load by that factor.
    nodes : int
        The current number of nodes.
    capacity : float
        Operations per second of one node.
    growth : float
        The annual growth rate; 0.4 is 40%.
    utilisation : float
        The highest allowed utilisation of a node at peak load.
    horizon : int
        Years to look ahead.

    Examples
    --------
    >>> print(full_at(330_000, nodes=36, capacity=15_000, growth=0.2))
    36 nodes are at capacity in 8 months; 55 are needed in 3 years
     years  peak_load  nodes  enough
         0     330000     32    True
         1     396000     38   False
         2     475200     46   False
         3     570200     55   False
    """
    growth = _check.number(growth, "growth", -0.99, hint=", where 0.4 is 40% per year")
    if growth >= IMPLAUSIBLE_GROWTH:
        _check.warn(
            f"growth is {growth:g}, which is {100 * growth:g}% per year: for {growth:g}%, give {growth / 100:g}"
        )
    per_node = _check.positive(capacity, "capacity", " of operations per second")
    per_node *= _check.positive(_check.share(utilisation, "utilisation"), "utilisation")
    peak = _check.positive(load_of(load).peak(), "the peak load", " of operations per second")
    nodes = _check.whole(nodes, "nodes", 1)
    horizon = _check.whole(horizon, "horizon", 1, 100)
    return Growth(load=peak, nodes=nodes, per_node=per_node, growth=growth, horizon=horizon)
