"""Search results: a ranking of the best systems, or a Pareto front."""

import itertools
from collections.abc import Mapping
from dataclasses import dataclass, field

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base.check import nearest
from ..display import DASHES, PALETTE, Shown, axes
from ..errors import InputError
from .read_fraction import ReadFraction
from .strategy import Strategy
from .system import QuorumSystem

AXIS_LABELS = {
    "load": "capacity (requests/s)",
    "network": "nodes contacted per request",
    "cost": "cost per request",
    "latency": "mean latency (s)",
    "percentile": "latency percentile (s)",
    "resilience": "node failures tolerated",
    "unavailability": "unavailability of reads or writes",
}
"""Axis labels for the objectives of a Pareto front."""


@dataclass(frozen=True, eq=False)
class Found:
    """A system solved by a search, with its best strategy and the value of the objective.

    Attributes
    ----------
    system : QuorumSystem
        The read and write quorums.
    strategy : Strategy
        How often each quorum is used to reach `value`.
    value : float
        The value of the objective, or of the first objective of a `ParetoFront`. A load is in seconds of work per
        request, a network load in nodes per request, a latency in seconds, and a cost in the unit of `Node.cost`.
    """

    system: QuorumSystem
    strategy: Strategy
    value: float


@dataclass(frozen=True, eq=False)
class SearchResult(Shown):
    """The best quorum systems for a set of nodes.

    Attributes
    ----------
    ranking : tuple of Found
        The systems, best first.
    goal : str
        The objective that was minimised: the `optimize` of `search`.
    complete : bool
        True if all systems were considered, so the result is optimal. False if the time limit was reached.
    examined, solved : int
        Number of systems examined, and the number for which a strategy had to be computed.
    read_fraction : float or mapping of float to float
        The fraction of reads for which the strategies were optimised.
    """

    ranking: tuple[Found, ...]
    goal: str
    complete: bool
    examined: int
    solved: int
    read_fraction: ReadFraction = field(repr=False)

    @property
    def best(self) -> Found:
        """The best system, with its strategy and value."""
        return self.ranking[0]

    @property
    def system(self) -> QuorumSystem:
        """The best system."""
        return self.best.system

    @property
    def strategy(self) -> Strategy:
        """The best strategy of the best system."""
        return self.best.strategy

    @property
    def title(self) -> str:
        """One-line summary."""
        status = "exhaustive search" if self.complete else "time limit reached"
        return f"Best of {self.examined} quorum systems by {self.goal} ({status}): reads {self.system.reads}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per system of the ranking.

        The columns are ``reads`` and ``writes`` (the expressions), ``load`` (seconds of work per request), ``capacity``
        (requests per second), ``network_load`` (nodes per request) and ``resilience`` (node failures tolerated). A
        `goal` other than the load adds a column with its name: ``network``, ``cost``, or ``latency`` or ``percentile``
        in seconds.
        """
        rows = [
            {
                "reads": str(entry.system.reads),
                "writes": str(entry.system.writes),
                self.goal: entry.value,
                "load": entry.strategy.load(self.read_fraction),
                "capacity": entry.strategy.capacity(self.read_fraction),
                "network_load": entry.strategy.network_load(self.read_fraction),
                "resilience": entry.system.resilience,
            }
            for entry in self.ranking
        ]
        return pd.DataFrame(rows)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the load of each node under the best strategy.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        return self.strategy.plot(ax, self.read_fraction)


@dataclass(frozen=True, eq=False)
class ParetoFront(Shown):
    """Systems with their strategies, none of which is dominated by another in all objectives.

    Attributes
    ----------
    points : tuple of (Found, mapping of str to float)
        The points, sorted by the first objective. Each mapping has a value for every objective.
    objectives : tuple of str
        The names of the objectives, in the order in which they were given.
    complete : bool
        True if all systems were considered. False if the time limit was reached.
    examined : int
        Number of systems examined.
    """

    points: tuple[tuple[Found, Mapping[str, float]], ...]
    objectives: tuple[str, ...]
    complete: bool
    examined: int

    @property
    def title(self) -> str:
        """One-line summary."""
        suffix = "" if self.complete else " (time limit reached)"
        return f"{len(self.points)} of {self.examined} quorum systems are on the Pareto front{suffix}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per point: the reads of the system, and the objectives.

        The column ``reads`` holds the expression, whose dual gives the writes. Each objective has a column with its
        name: ``load`` (seconds of work per request), ``network`` (nodes per request), ``cost`` (per request),
        ``latency`` and ``percentile`` (seconds), ``resilience`` (node failures tolerated) or ``unavailability`` (a
        probability).
        """
        return pd.DataFrame([{"reads": str(entry.system.reads), **values} for entry, values in self.points])

    def plot(self, ax: Axes | None = None, x: str | None = None, y: str | None = None) -> Axes:
        """Plot two objectives against each other (by default the first two), with a third shown by colour.

        The load is shown as capacity: the request rate at which the busiest node saturates.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        x, y : str, optional
            The names of the objectives on the horizontal and the vertical axis. An axis without a name shows the
            first objective that is left.
        """
        ax = axes(ax)
        x_name, y_name, *other_names = [
            *(name for name in (x, y) if name),
            *(o for o in self.objectives if o not in (x, y)),
        ]
        if y and not x:
            x_name, y_name = y_name, x_name
        for name in (x_name, y_name):
            if name not in self.objectives:
                raise InputError(f"unknown objective {name!r}{nearest(name, self.objectives)}")
        frame = self.to_frame()
        if "load" in frame:
            frame["load"] = 1 / frame["load"]  # show capacity in requests per second
        groups = (
            frame.groupby(other_names[0])
            if other_names and frame[other_names[0]].nunique() <= len(DASHES)
            else [(None, frame)]
        )
        for i, (value, group_rows) in enumerate(groups):
            label = f"{other_names[0]} {value!s:.6}" if value is not None else None
            ax.plot(group_rows[x_name], group_rows[y_name], "osv^D*"[i % 6], color=PALETTE[i], label=label)
        if len(frame) <= 12:
            middle = (frame[x_name].min() + frame[x_name].max()) / 2
            for (_, row), y_offset in zip(frame.iterrows(), itertools.cycle((6, -12))):
                alignment, x_offset = ("right", -5) if row[x_name] > middle else ("left", 5)
                point = row[x_name], row[y_name]
                ax.annotate(
                    row.reads, point, (x_offset, y_offset), textcoords="offset points", fontsize=8, ha=alignment
                )
            ax.margins(0.1)
        for name, set_scale in ((x_name, ax.set_xscale), (y_name, ax.set_yscale)):
            if name == "unavailability":
                set_scale("log")
        ax.set(xlabel=AXIS_LABELS[x_name], ylabel=AXIS_LABELS[y_name], title=self.title)
        if ax.get_legend_handles_labels()[0]:
            ax.legend()
        return ax
