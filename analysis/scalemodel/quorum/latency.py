"""The time until a quorum responds, for given sets of contacted nodes and for a strategy."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property

import numpy as np

from .._base.arrays import Bools, Floats
from ..errors import InputError
from ..latency import Constant, Latency, slowest
from ..latency.dependence import warn_if_dependent
from .expression import Expression, Node
from .flows import Picks
from .read_fraction import Mix
from .reliability import tails

PAIRS_PER_BATCH = 2**20
"""Number of (set, time) pairs computed in one batch."""

_GAUSS_POINTS, _GAUSS_WEIGHTS = np.polynomial.legendre.leggauss(16)


def constant_latencies(nodes: Sequence[Node]) -> Floats | None:
    """Return the latencies of nodes in seconds, or None if one of them is random."""
    latencies = [node.constant_latency for node in nodes]
    return None if None in latencies else np.array(latencies)


def latency_of(node: Node) -> Latency:
    """Return a node's latency as a distribution."""
    constant_seconds = node.constant_latency
    return node._distribution if constant_seconds is None else Constant(constant_seconds)


def warn_about_dependent_nodes(nodes: Sequence[Node]) -> None:
    """Warn if the latencies of some nodes depend on each other."""
    distributions = (node.latency for node in nodes if isinstance(node.latency, Latency))
    warn_if_dependent(distributions, "a quorum system assumes independent nodes, unlike latency.kth_of")


def log_in_time(nodes: Sequence[Node], times: Floats, left: bool = False) -> Floats:
    """Return ``float64[nodes, times]``: the log probability that each node has responded by each time."""
    logs_by_distribution: dict[Latency, Floats] = {}
    for distribution in map(latency_of, nodes):
        if distribution not in logs_by_distribution:
            below, above = distribution._tails(times, left)
            with np.errstate(divide="ignore"):
                log_cdf = np.where(above < 0.5, np.log1p(-above), np.log(below))
            logs_by_distribution[distribution] = np.maximum(
                log_cdf, -1e4
            )  # finite, so that multiplying by zero gives zero
    return np.array([logs_by_distribution[latency_of(node)] for node in nodes])


@dataclass(frozen=True, eq=False)
class Picked:
    """Sets of contacted nodes, in each of which a quorum must respond.

    Attributes
    ----------
    expression : Expression
        The quorums.
    nodes : sequence of Node
        All nodes of the system.
    sets : bool[sets, nodes]
        The nodes in each set.
    minimal : bool
        Whether every member of every set must respond.
    """

    expression: Expression
    nodes: Sequence[Node]
    sets: Bools = field(repr=False)
    minimal: bool

    @classmethod
    def of(cls, expression: Expression, nodes: Sequence[Node], sets: Bools) -> Picked:
        """Create the object, and determine whether every member of every set must respond."""
        up = {node: sets[:, i].copy() for i, node in enumerate(nodes)}
        for i, node in enumerate(nodes):
            members = sets[:, i]
            if members.any():
                up[node] = np.zeros(len(sets), np.bool_)
                if (np.asarray(expression.holds(up)) & members).any():
                    return cls(expression, nodes, sets, minimal=False)
                up[node] = members
        return cls(expression, nodes, sets, minimal=True)

    def tails(self, times: Floats, left: bool = False) -> tuple[Floats, Floats]:
        """Return two ``float64[sets, times]`` arrays: the probabilities that a quorum has and has not responded."""
        if self.minimal:
            log_cdf = self.sets.astype(np.float64) @ log_in_time(self.nodes, times, left)
            return np.exp(log_cdf), -np.expm1(log_cdf)
        node_tails = [latency_of(node)._tails(times, left) for node in self.nodes]
        below, above = np.empty((2, len(self.sets), len(times)))
        sets_per_batch = max(PAIRS_PER_BATCH // max(len(times), 1), 1)
        for start in range(0, len(self.sets), sets_per_batch):
            batch_sets = self.sets[start : start + sets_per_batch]
            contacted = {node: batch_sets[:, i, None] for i, node in enumerate(self.nodes)}
            down = {node: np.where(contacted[node], node_tails[i][1], 1.0).ravel() for i, node in enumerate(self.nodes)}
            up = {node: np.where(contacted[node], node_tails[i][0], 0.0).ravel() for i, node in enumerate(self.nodes)}
            no_quorum, has_quorum = tails(self.expression, down, up)
            above[start : start + sets_per_batch], below[start : start + sets_per_batch] = (
                x.reshape(len(batch_sets), -1) for x in (no_quorum, has_quorum)
            )
        return below, above

    @property
    def laws(self) -> list[Latency]:
        """The distinct latency distributions of the contacted nodes."""
        return list(dict.fromkeys(latency_of(node) for i, node in enumerate(self.nodes) if self.sets[:, i].any()))

    def means(self) -> Floats:
        """Return the mean time in seconds until a quorum in each set has responded."""
        distributions = self.laws
        for distribution in distributions:
            if distribution.mean() == math.inf:
                raise InputError(f"the mean of {distribution.description} is infinite; use a percentile instead")
        edges = np.unique(
            np.concatenate([distribution.on_grid().edges for distribution in [slowest(distributions), *distributions]])
        )
        half_widths = np.diff(edges) / 2
        times = (edges[:-1] + half_widths)[:, None] + half_widths[:, None] * _GAUSS_POINTS
        weights = half_widths[:, None] * _GAUSS_WEIGHTS
        means = np.full(len(self.sets), edges[0])
        times_per_batch = max(PAIRS_PER_BATCH // max(len(self.sets), 1), 1)
        for start in range(0, times.size, times_per_batch):
            batch_slice = slice(start, start + times_per_batch)
            means += self.tails(times.ravel()[batch_slice])[1] @ weights.ravel()[batch_slice]
        return means

    @property
    def start(self) -> float:
        """The earliest time at which any set can respond, in seconds."""
        starts = np.array([latency_of(node).support[0] for node in self.nodes])
        for time in np.unique(starts):
            can_respond = starts <= time
            if np.any(
                self.expression.holds({node: self.sets[:, i] & can_respond[i] for i, node in enumerate(self.nodes)})
            ):
                return float(time)
        raise AssertionError("a picked set holds no quorum")


@dataclass(frozen=True, eq=False, repr=False)
class QuorumLatency(Latency):
    """The latency of a request whose quorum is picked at random: a mixture of exact distributions."""

    parts: tuple[tuple[Picked, Floats], ...]
    """Picked sets and the probability of each; the probabilities of all parts sum to 1."""

    @classmethod
    def of(cls, sides: Sequence[Expression], nodes: Sequence[Node], mix: Mix, picks: Sequence[Picks]) -> QuorumLatency:
        """Return the latency of a mix of reads and writes, given the quorums and picks of each side."""
        parts = []
        for share, expression, (sets, chances) in zip((mix.reads, mix.writes), sides, picks, strict=True):
            if share > 0:
                parts.append((Picked.of(expression, nodes, sets), share * chances))
        return cls(tuple(parts))

    @property
    def description(self) -> str:
        """Short description of the distribution."""
        return f"the latency of {sum(len(picked.sets) for picked, _ in self.parts)} quorums"

    def __repr__(self) -> str:
        return f"QuorumLatency({self.description})"

    def _tails(self, t: Floats, left: bool = False) -> tuple[Floats, Floats]:
        below, above = np.zeros((2, len(t)))
        for picked, weights in self._merged_parts:
            for batch_indices in np.array_split(np.arange(len(t)), max(len(t) * len(weights) // PAIRS_PER_BATCH, 1)):
                set_below, set_above = picked.tails(t[batch_indices], left)
                below[batch_indices] += weights @ set_below
                above[batch_indices] += weights @ set_above
        return below, above

    def _pdf(self, t: Floats) -> Floats:
        return self._table._pdf(t)

    @cached_property
    def _merged_parts(self) -> list[tuple[Picked, Floats]]:
        """The parts, with sets of equal latency merged."""
        return [
            _merge_equal_latencies(picked, weights) if picked.minimal else (picked, weights)
            for picked, weights in self.parts
        ]

    @cached_property
    def _distributions(self) -> list[Latency]:
        return list(dict.fromkeys(distribution for picked, _ in self.parts for distribution in picked.laws))

    @cached_property
    def _knots(self) -> Floats:
        knots = np.unique(np.concatenate([distribution._knots for distribution in self._distributions]))
        return knots[knots >= min(picked.start for picked, _ in self.parts)]

    @cached_property
    def _jumps(self) -> Floats:
        jumps = np.unique(np.concatenate([distribution._jumps for distribution in self._distributions]))
        return jumps[jumps >= self._knots[0]]

    @cached_property
    def _has_unlisted_knots(self) -> bool:
        return any(part._has_unlisted_knots for part in self._distributions) or super()._has_unlisted_knots

    @cached_property
    def _spread(self) -> float:
        typical_times = [distribution._knots[0] + distribution._spread for distribution in self._distributions]
        return max(
            float(np.median(typical_times)) - float(self._knots[0]),
            min(distribution._spread for distribution in self._distributions),
        )


def _merge_equal_latencies(picked: Picked, weights: Floats) -> tuple[Picked, Floats]:
    """Merge minimal sets of equal latency, treating nodes with the same latency as interchangeable."""
    nodes_by_latency: dict[Latency, list[int]] = {}
    for i, node in enumerate(picked.nodes):
        nodes_by_latency.setdefault(latency_of(node), []).append(i)
    sets = np.zeros_like(picked.sets)
    for members in nodes_by_latency.values():
        sets[:, members] = np.arange(len(members)) < picked.sets[:, members].sum(axis=1)[:, None]
    unique_sets, inverse = np.unique(sets, axis=0, return_inverse=True)
    chances = np.bincount(inverse.ravel(), weights, len(unique_sets)).astype(np.float64)
    return Picked(picked.expression, picked.nodes, unique_sets, minimal=True), chances
