"""When a cluster with a growing load reaches its capacity, and how many nodes it needs each year."""

import datetime
import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base import check as _check
from ..display import PALETTE, Shown, axes, format_count
from ..errors import InputError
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
    growth : tuple of float
        The annual growth rate: its 5th percentile, median and 95th percentile, which are equal if it is certain.
    horizon : int
        Years that the table and the chart show.
    start : date or None
        The start date.
    """

    load: float
    nodes: int
    per_node: float
    growth: tuple[float, float, float]
    horizon: int
    start: datetime.date | None

    @property
    def certain(self) -> bool:
        """Whether the growth is known as one number."""
        return self.growth[0] == self.growth[2]

    @property
    def full_in(self) -> tuple[float, float, float]:
        """Seconds until capacity is reached: 5th, 50th and 95th percentile; 0 if already reached, ``inf`` if never."""
        log_headroom = math.log(self.nodes * self.per_node / self.load)
        if log_headroom <= 0:
            return 0.0, 0.0, 0.0
        soonest, median, latest = (
            log_headroom / math.log1p(growth_rate) * years if growth_rate > 0 else math.inf
            for growth_rate in reversed(self.growth)
        )
        return soonest, median, latest

    @property
    def full_on(self) -> datetime.date | None:
        """The date on which capacity is reached with median growth; None without a start date or if it never is."""
        seconds = self.full_in[1]
        if self.start is None or seconds > 1000 * years:  # dates end with the year 9999
            return None
        return self.start + datetime.timedelta(seconds=seconds)

    def load_after(self, time: float) -> tuple[float, float, float]:
        """Peak operations per second after the given number of years: 5th, 50th and 95th percentile."""
        low, median, high = (self.load * (1 + growth_rate) ** time for growth_rate in self.growth)
        return low, median, high

    def nodes_after(self, time: float) -> tuple[int, int, int]:
        """Nodes needed after the given number of years: 5th, 50th and 95th percentile."""
        low, median, high = (max(1, math.ceil(load / self.per_node - 1e-9)) for load in self.load_after(time))
        return low, median, high

    @property
    def title(self) -> str:
        """The verdict in one line."""
        soonest, median, latest = self.full_in
        low, needed, high = self.nodes_after(self.horizon)
        outlook_text = f"{needed:,} are needed in {self.horizon} years" + (
            "" if self.certain else f" ({low:,} to {high:,})"
        )
        nodes_text = "1 node is" if self.nodes == 1 else f"{self.nodes:,} nodes are"
        if median == 0:
            return f"{nodes_text} at capacity today: the peak needs {self.nodes_after(0)[1]:,}; {outlook_text}"
        if median == math.inf:
            caveat = (
                f"; with high growth, capacity is reached in {_format_months(soonest)} months"
                if soonest < math.inf
                else ""
            )
            return f"{nodes_text} enough as long as the load does not grow{caveat}"
        day = self.full_on
        timing = f"in {_format_months(median)} months" + (f", in {day:%B %Y}" if day else "")
        range_text = "" if self.certain else f" ({_format_months(soonest)} to {_format_months(latest)})"
        return f"{nodes_text} at capacity {timing}{range_text}; {outlook_text}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per year: the peak in operations per second, and the nodes needed."""
        rows = []
        for year in range(self.horizon + 1):
            low, median, high = self.nodes_after(year)
            date = self.start and (pd.Timestamp(self.start) + pd.DateOffset(years=year)).date()
            row = {"years": year, "date": date, "peak_load": self.load_after(year)[1]}
            rows.append(row | {"nodes": median, "nodes_p5": low, "nodes_p95": high, "enough": median <= self.nodes})
        omitted_columns = []
        if self.start is None:
            omitted_columns.append("date")
        if self.certain:
            omitted_columns += ["nodes_p5", "nodes_p95"]
        return pd.DataFrame(rows).drop(columns=omitted_columns)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the peak load over the years, with the limit of the current nodes."""
        ax = axes(ax)
        time = np.linspace(0, self.horizon, 101)
        low, median, high = np.array([self.load_after(t) for t in time]).T
        ax.plot(time, median, label="peak load")
        if not self.certain:
            ax.fill_between(time, low, high, alpha=0.2, label="5th to 95th percentile")
        limit = self.nodes * self.per_node
        ax.axhline(limit, color=PALETTE[3], linestyle="--", label=f"limit for {self.nodes:,} nodes")
        ax.set(xlabel="years from now", ylabel="operations/s", ylim=(0, None), title=self.title.partition(";")[0])
        ax.yaxis.set_major_formatter(lambda value, _: format_count(value))
        ax.legend()
        return ax


def _format_months(time: float) -> str:
    """Format a duration as completed months."""
    return f"{math.floor(time / MONTH + 1e-9):,}" if math.isfinite(time) else "never"


def full_at(
    load: Workload | Load | float,
    nodes: int,
    capacity: float,
    growth: float | Sequence[float],
    utilisation: float = 0.7,
    *,
    start: datetime.date | str | None = None,
    horizon: int = 3,
) -> Growth:
    """Return when a cluster reaches its capacity, and the nodes needed in each of the next years.

    Parameters
    ----------
    load : Workload, Load or float
        Operations per second of the whole cluster; the peak is used. If the busiest node gets more than the mean,
        multiply the load by that factor.
    nodes : int
        The current number of nodes.
    capacity : float
        Operations per second of one node.
    growth : float or three floats
        The annual growth rate; 0.4 is 40%. If it is uncertain, give its 5th percentile, median and 95th percentile.
        Higher growth always reaches capacity sooner, so the percentiles of the result are exact.
    utilisation : float
        The highest allowed utilisation of a node at peak load.
    start : date or str, optional
        The start date, such as "2027-01-31". With it, the result includes dates.
    horizon : int
        Years to look ahead.

    Examples
    --------
    >>> print(full_at(330_000, nodes=36, capacity=15_000, growth=(0.1, 0.2, 0.4), start="2027-01-01"))
    36 nodes are at capacity in 8 months, in September 2027 (4 to 17); 55 are needed in 3 years (42 to 87)
     years       date  peak_load  nodes  nodes_p5  nodes_p95  enough
         0 2027-01-01     330000     32        32         32    True
         1 2028-01-01     396000     38        35         44   False
         2 2029-01-01     475200     46        39         62   False
         3 2030-01-01     570200     55        42         87   False
    """
    growth_rates = tuple(growth) if isinstance(growth, Sequence) else (growth,) * 3
    growth_rates = tuple(
        _check.number(growth_rate, "growth", -0.99, hint=", where 0.4 is 40% per year") for growth_rate in growth_rates
    )
    if len(growth_rates) != 3 or list(growth_rates) != sorted(growth_rates):
        raise InputError(
            f"growth must be the 5th percentile, median and 95th percentile, in this order (got {growth_rates})"
        )
    if growth_rates[1] >= IMPLAUSIBLE_GROWTH:
        percent = f"{100 * growth_rates[1]:g}% per year"
        _check.warn(
            f"growth is {growth_rates[1]:g}, which is {percent}: "
            f"for {growth_rates[1]:g}%, give {growth_rates[1] / 100:g}"
        )
    per_node = _check.positive(capacity, "capacity", " of operations per second")
    per_node *= _check.positive(_check.share(utilisation, "utilisation"), "utilisation")
    peak = _check.positive(load_of(load).peak(), "the peak load", " of operations per second")
    nodes = _check.whole(nodes, "nodes", 1)
    horizon = _check.whole(horizon, "horizon", 1, 100)
    start_date = _parse_start_date(start) if isinstance(start, str) else start
    return Growth(
        load=peak,
        nodes=nodes,
        per_node=per_node,
        growth=(growth_rates[0], growth_rates[1], growth_rates[2]),
        horizon=horizon,
        start=start_date,
    )


def _parse_start_date(text: str) -> datetime.date:
    try:
        return datetime.date.fromisoformat(text)
    except ValueError:
        raise InputError(f"start must be a date, such as 2027-01-31 (got {_check.quoted(text)})") from None
