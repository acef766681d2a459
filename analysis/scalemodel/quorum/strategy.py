"""Strategies: the probability of using each quorum, and the resulting load, latency and capacity."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cached_property
from typing import Literal

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base.arrays import Bools, Floats
from .._base.check import one_of, share, whole
from ..display import PALETTE, Shown, axes
from ..streams import stream
from .expression import Node
from .flows import Picks
from .latency import QuorumLatency, warn_about_dependent_nodes
from .read_fraction import ReadFraction, mix_of
lazy from .system import QuorumSystem

type LazyQuorumSystem = QuorumSystem  # in a field, the name itself would be imported at once

type Mean = Literal["arithmetic", "harmonic"]


@dataclass(frozen=True, eq=False)
class Strategy(Shown):
    """A probability distribution over read quorums, and another over write quorums.

    Create one with `QuorumSystem.strategy` or `uniform_strategy`. Its methods take a `read_fraction`, which is
    the fraction of reads or a mapping from such fractions to their probabilities.

    Attributes
    ----------
    system : QuorumSystem
        The system that the quorums belong to.
    read_quorums, write_quorums : bool[quorums, nodes]
        The sets of nodes that are contacted.
    read_chances, write_chances : float64[quorums]
        The probabilities of those sets. Each side sums to 1.

    Examples
    --------
    >>> from scalemodel.quorum import Node, QuorumSystem
    >>> a, b, c, d, e, f = map(Node, "abcdef")
    >>> grid = QuorumSystem(reads=a * b * c + d * e * f)
    >>> strategy = grid.uniform_strategy()
    >>> round(strategy.load(1), 4), round(strategy.load(0), 4)
    (0.5, 0.3333)
    """

    system: LazyQuorumSystem
    read_quorums: Bools = field(repr=False)
    read_chances: Floats = field(repr=False)
    write_quorums: Bools = field(repr=False)
    write_chances: Floats = field(repr=False)

    @property
    def nodes(self) -> tuple[Node, ...]:
        """The nodes of the system."""
        return self.system.nodes

    @cached_property
    def read_shares(self) -> Floats:
        """Fraction of reads that involve each node, ``float64[nodes]``."""
        return self.read_chances @ self.read_quorums

    @cached_property
    def write_shares(self) -> Floats:
        """Fraction of writes that involve each node, ``float64[nodes]``."""
        return self.write_chances @ self.write_quorums

    def node_load(self, read_fraction: ReadFraction) -> Floats:
        """Return the load of each node in seconds of work per request, ``float64[nodes]``.

        Multiply it by the requests per second to get the utilisation of each node. For a distribution of read
        fractions, this is the mean.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        """
        mix = mix_of(read_fraction)
        return mix.chances @ self._loads(mix.fractions)

    def load(self, read_fraction: ReadFraction) -> float:
        """Return the load of the busiest node, or its mean for a distribution of read fractions.

        The load is in seconds of work per request, so it is the inverse of the capacity. If all nodes have capacity 1,
        it is the fraction of requests that reach the busiest node.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.

        References
        ----------
        Naor and Wool, "The load, capacity, and availability of quorum systems", 1998, definition 3.2.
        """
        mix = mix_of(read_fraction)
        return float(mix.chances @ self._loads(mix.fractions).max(axis=1))

    def capacity(self, read_fraction: ReadFraction, mean: Mean = "arithmetic") -> float:
        """Return the requests per second at which the busiest node saturates.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        mean : {"arithmetic", "harmonic"}
            How to average over a distribution of read fractions. "arithmetic" is ``E[1 / load]``, as in quoracle: the
            mean capacity over periods with different read fractions. "harmonic" is ``1 / E[load]``: the rate at which a
            long backlog is processed, if its batches have different read fractions. The harmonic mean is never larger.
        """
        mix = mix_of(read_fraction)
        loads = self._loads(mix.fractions).max(axis=1)
        one_of(mean, "mean", ("arithmetic", "harmonic"))
        return float(mix.chances @ (1 / loads)) if mean == "arithmetic" else float(1 / (mix.chances @ loads))

    def network_load(self, read_fraction: ReadFraction) -> float:
        """Return the mean number of nodes contacted per request.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        """
        mix = mix_of(read_fraction)
        return mix.reads * float(self.read_shares.sum()) + mix.writes * float(self.write_shares.sum())

    def cost(self, read_fraction: ReadFraction) -> float:
        """Return the mean cost of a request: the sum of `Node.cost` over the contacted nodes.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        """
        mix = mix_of(read_fraction)
        costs = np.array([node.cost for node in self.nodes])
        return float((mix.reads * self.read_shares + mix.writes * self.write_shares) @ costs)

    def latency(self, read_fraction: ReadFraction, percentile: float | None = None) -> float:
        """Return the mean latency of a request in seconds, or a percentile of it.

        Every node needs a `latency`. Queueing is not included.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        percentile : float, optional
            For example, ``0.99`` for the p99. By default, the mean is returned.
        """
        distribution = self.latency_law(read_fraction)
        if percentile is not None:
            return float(distribution.quantile(share(percentile, "percentile")))
        return float(sum(weights @ picked.means() for picked, weights in distribution.parts))

    def latency_law(self, read_fraction: ReadFraction) -> QuorumLatency:
        """Return the latency distribution of a request, assuming that nodes respond independently.

        A request completes when a quorum of the contacted nodes has responded.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.

        Returns
        -------
        QuorumLatency
            A `Latency` of reads and writes together, in seconds.
        """
        warn_about_dependent_nodes(self.nodes)
        sides = self.system.reads, self.system.writes
        return QuorumLatency.of(sides, self.nodes, mix_of(read_fraction), self.picks)

    @property
    def picks(self) -> tuple[Picks, Picks]:
        """The sets and their probabilities, for reads and for writes."""
        return (self.read_quorums, self.read_chances), (self.write_quorums, self.write_chances)

    def sample(self, side: Literal["reads", "writes"], size: int, seed: int = 0) -> list[frozenset[str]]:
        """Sample the quorums of `size` requests, as sets of node names.

        Parameters
        ----------
        side : {"reads", "writes"}
            Whether to draw read quorums or write quorums.
        size : int
            The number of independent draws, 0 or more.
        seed : int
            The same seed gives the same result.

        Returns
        -------
        list of frozenset of str
            The nodes that each request contacts.
        """
        one_of(side, "side", ("reads", "writes"))
        size = whole(size, "size", 0)
        sets, chances = self.picks[side == "writes"]
        quorum_names = [frozenset(self._members(row)) for row in sets]
        return [quorum_names[i] for i in stream(seed).choice(len(quorum_names), size, p=chances)]

    @property
    def title(self) -> str:
        """One-line summary."""
        return f"Strategy with {len(self.read_chances)} read and {len(self.write_chances)} write quorums"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per quorum in use, most probable first.

        Reads come before writes. The columns are ``request`` ("read" or "write"), ``quorum`` (the node names, joined by
        commas) and ``probability`` (among the requests of that kind).
        """
        rows = []
        for side, (sets, chances) in zip(("read", "write"), self.picks, strict=True):
            side_rows = [(side, ", ".join(self._members(row)), p) for row, p in zip(sets, chances, strict=True)]
            rows += sorted(side_rows, key=lambda row: (-round(row[2], 12), row[1]))
        return pd.DataFrame(rows, columns=["request", "quorum", "probability"])

    def summary(self, read_fraction: ReadFraction, percentiles: Iterable[float] = (0.99,)) -> pd.DataFrame:
        """Return one row with the load, both capacities, the network load and, if the nodes have any, the latencies.

        Parameters
        ----------
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        percentiles : iterable of float
            The latency percentiles to report, as fractions.

        Returns
        -------
        DataFrame
            The columns are ``load`` (seconds of work per request), ``capacity_mean`` and ``capacity_of_mean_load`` (the
            arithmetic and the harmonic `capacity`, in requests per second), and ``network_load`` (nodes per request).
            If all nodes have a latency, ``mean_ms`` and a column per percentile, such as ``p99_ms``, follow in
            milliseconds.
        """
        row = {
            "load": self.load(read_fraction),
            "capacity_mean": self.capacity(read_fraction),
            "capacity_of_mean_load": self.capacity(read_fraction, "harmonic"),
            "network_load": self.network_load(read_fraction),
        }
        if all(node.latency is not None for node in self.nodes):
            row["mean_ms"] = 1e3 * self.latency(read_fraction)
            row |= {f"p{100 * p:g}_ms": 1e3 * self.latency(read_fraction, p) for p in percentiles}
        return pd.DataFrame([row])

    def plot(self, ax: Axes | None = None, read_fraction: ReadFraction = 0.5) -> Axes:
        """Plot the utilisation of each node by reads and writes when the busiest node saturates.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        read_fraction : float or mapping of float to float
            The fraction of requests that are reads, from 0 to 1, or a mapping from such fractions to probabilities that
            sum to 1.
        """
        ax = axes(ax)
        mix = mix_of(read_fraction)
        names = [node.name for node in self.nodes]
        percent_per_load = 100 / float(self.node_load(read_fraction).max())
        read_percents = percent_per_load * mix.reads * self.node_load(1)
        write_percents = percent_per_load * mix.writes * self.node_load(0)
        ax.bar(names, read_percents, color=PALETTE[0], label="reads")
        ax.bar(
            names, write_percents, bottom=read_percents, color=PALETTE[1], hatch="//", edgecolor="white", label="writes"
        )
        ax.axhline(100, color="black", linewidth=1, linestyle="--")
        ax.set(
            xlabel="node",
            ylabel="utilisation (%)",
            title=f"Node utilisation at {percent_per_load / 100:,.0f} requests/s",
        )
        ax.margins(y=0.2)
        ax.legend(ncols=2, loc="upper right")
        return ax

    def _loads(self, fractions: Floats) -> Floats:
        """Return ``float64[fractions, nodes]``."""
        read_loads = self.read_shares / [node.read_capacity for node in self.nodes]
        write_loads = self.write_shares / [node.write_capacity for node in self.nodes]
        return np.outer(fractions, read_loads) + np.outer(1 - fractions, write_loads)

    def _members(self, row: Bools) -> list[str]:
        return [node.name for node, member in zip(self.nodes, row, strict=True) if member]
