"""Exact unavailability of quorum systems, with nodes of different reliability and nested failure domains."""

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from .._base.check import floats, labelled, nearest, number
from ..display import DASHES, PALETTE, Shown, axes, format_nines, nines
from ..errors import InputError
from ..failures import Failures
from ..topology import Topology, TopologyLike, placed_nodes
from ..units import minutes, years
from .expression import Expression, Node, choose
from .reliability import Domain, joint_tails

Down = float | Sequence[float] | Mapping[str, Any]


@dataclass(frozen=True)
class Unavailability(Shown):
    """The probability that a request finds no quorum among the nodes that are up.

    Attributes
    ----------
    read, write : float
        Probability that there is no read quorum, and that there is no write quorum.
    both : float
        Probability that reads, writes or both are unavailable. It is the unavailability for a client that needs both.
    either : float
        Probability that neither reads nor writes are available. It is the unavailability for a client that needs
        either.
    """

    read: float
    write: float
    both: float
    either: float

    @property
    def title(self) -> str:
        """One-line summary."""
        return f"Availability: reads {format_nines(self.read)}, writes {format_nines(self.write)}"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per kind of request, with its unavailability, nines and yearly downtime.

        The columns are ``request``, ``unavailability`` (a probability), ``nines`` and ``downtime_min_per_year``
        (minutes). The requests are "read", "write", "read and write" (`both`) and "any" (`either`).
        """
        rows = [("read", self.read), ("write", self.write), ("read and write", self.both), ("any", self.either)]
        table = [(request, p, nines(p), p * years / minutes) for request, p in rows]
        return pd.DataFrame(table, columns=["request", "unavailability", "nines", "downtime_min_per_year"])

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the availability of each kind of request, in nines.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        frame = self.to_frame()
        ax.barh(frame.request[::-1], frame.nines[::-1], color=PALETTE[0])
        ax.set(xlabel="availability (nines)", title="Availability")
        return ax


@dataclass(frozen=True)
class Thresholds(Shown):
    """Unavailability with read quorums of any r nodes and write quorums of any n - r + 1, for every r.

    Attributes
    ----------
    rows : tuple of (int, int, float, float, float)
        For each r from 1 to n: r, the write quorum size w, and the `read`, `write` and `both` of its `Unavailability`.
    """

    rows: tuple[tuple[int, int, float, float, float], ...]

    @property
    def title(self) -> str:
        """One-line summary."""
        return f"Unavailability by read and write quorum size ({len(self.rows)} nodes)"

    def to_frame(self) -> pd.DataFrame:
        """Return one row per threshold.

        The columns are the quorum sizes ``r`` and ``w``, and the probabilities ``read_unavailability``,
        ``write_unavailability`` and ``both_unavailability`` (that reads, writes or both are unavailable).
        """
        columns = ["r", "w", "read_unavailability", "write_unavailability", "both_unavailability"]
        return pd.DataFrame(self.rows, columns=columns)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the unavailabilities against the read quorum size, on a logarithmic axis.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, a new figure is created.
        """
        ax = axes(ax)
        frame = self.to_frame()
        for i, (side, label) in enumerate({"read": "reads", "write": "writes", "both": "reads and writes"}.items()):
            style: dict[str, Any] = {"color": PALETTE[i], "linestyle": DASHES[i], "marker": "os^"[i]}
            ax.plot(frame.r, frame[f"{side}_unavailability"], label=label, **style)
        ax.set_xticks(frame.r, [f"{r} / {w}" for r, w in zip(frame.r, frame.w, strict=True)])
        x_label = "read quorum size / write quorum size"
        ax.set(yscale="log", xlabel=x_label, ylabel="unavailability", title=self.title)
        ax.legend()
        return ax


def thresholds(nodes: Iterable[Node], p: Down, topology: TopologyLike | None = None) -> Thresholds:
    """Compare read and write unavailability for every quorum size.

    Parameters
    ----------
    nodes : iterable of Node
        The n replicas, as nodes and not as names.
    p : float, sequence of float, mapping or Series
        The probability that a node is down, from 0 to 1: one value for all nodes, a sequence in the order of `nodes`,
        or a mapping or Series by name. For failure domains, use a mapping by level, such as
        ``{"node": 1e-3, "zone": 1e-4}``. The value for a level can itself be a mapping by node or domain.
    topology : Topology or DataFrame, optional
        The failure domains of the nodes. By default, the `place` of each node is its zone.

    Returns
    -------
    Thresholds
        The unavailability of reads and of writes for each read quorum size r from 1 to n. The write quorum size is
        ``n - r + 1``.

    Examples
    --------
    >>> thresholds(map(Node, "abc"), 0.01).to_frame().round(6).iloc[:, :4].values.tolist()
    [[1.0, 3.0, 1e-06, 0.029701], [2.0, 2.0, 0.000298, 0.000298], [3.0, 1.0, 0.029701, 1e-06]]
    """
    topology = None if topology is None else placed_nodes(topology)
    replicas = tuple(nodes)
    n = len(replicas)
    rows = []
    for r in range(1, n + 1):
        unavailability = unavailability_of(choose(r, replicas), choose(n - r + 1, replicas), replicas, p, topology)
        rows.append((r, n - r + 1, unavailability.read, unavailability.write, unavailability.both))
    return Thresholds(tuple(rows))


def unavailability_of(
    reads: Expression, writes: Expression, nodes: Sequence[Node], p: Down, topology: Topology | None
) -> Unavailability:
    """Return the unavailability of reads and writes; see `QuorumSystem.unavailability`."""
    down_probabilities, domains = nodes_and_domains(nodes, p, topology)
    joint = joint_tails(reads, writes, down_probabilities, domains)
    return Unavailability(
        read=float(joint[0].sum()),
        write=float(joint[:, 0].sum()),
        both=float(joint[0].sum() + joint[1, 0]),
        either=float(joint[0, 0]),
    )


def nodes_and_domains(
    nodes: Sequence[Node], p: Down, topology: Topology | None
) -> tuple[dict[Node, float], list[Domain]]:
    """Return the probability that each node is down on its own, and the failure domains."""
    nodes_by_name = {node.name: node for node in nodes}
    place_topology = _topology_from_places(nodes) if topology is None else topology
    probability_by_level: dict[str, Any]
    p = labelled(p)
    if not isinstance(p, Mapping):
        probability_by_level = {"node": _node_probabilities(p, list(nodes_by_name))}
    elif set(p) <= set(nodes_by_name) and not set(p) <= {"node", *place_topology.places}:
        probability_by_level = {"node": p}
    else:
        probability_by_level = dict(p)
    if unknown_levels := [level for level in probability_by_level if level not in ("node", *place_topology.places)]:
        valid_levels = ["node", *place_topology.places]
        raise InputError(
            f"p must be keyed by node name or by level ({', '.join(valid_levels)}), but has the key "
            f"{unknown_levels[0]!r}{nearest(unknown_levels[0], [*valid_levels, *nodes_by_name])}"
        )
    failures = Failures(**probability_by_level)
    down_probabilities, _ = failures.of_nodes(list(nodes_by_name))
    domains = [
        Domain(f"{level} {label}", frozenset(nodes_by_name[name] for name in members), chance)
        for level, label, members, chance in failures.of_domains(place_topology, list(nodes_by_name))
    ]
    return dict(zip(nodes, down_probabilities, strict=True)), domains


def _topology_from_places(nodes: Sequence[Node]) -> Topology:
    """Return a topology whose zones are the places of the nodes, if they have any."""
    zones = [node.place for node in nodes if node.place is not None]
    if zones and len(zones) < len(nodes):
        unplaced_name = next(node.name for node in nodes if node.place is None)
        raise InputError(
            f"node {unplaced_name!r} has no place, but other nodes do; use Node({unplaced_name!r}, place=...)"
        )
    return Topology([node.name for node in nodes], places={"zone": zones} if zones else {})


def _node_probabilities(p: float | Sequence[float], names: Sequence[str]) -> float | dict[str, float]:
    """Read one probability for all nodes, or one for each in order. `Failures` checks their range."""
    if isinstance(p, str) or np.ndim(p) == 0:
        return number(p, "the probability that a node is down", -math.inf)
    chances = floats(p, "p (the probability that a node is down)")
    if chances.shape != (len(names),):
        raise InputError(f"p must have one probability for each of the {len(names)} nodes (got {chances.size})")
    return dict(zip(names, chances.tolist(), strict=True))
