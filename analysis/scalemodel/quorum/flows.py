"""Node selection probabilities, as the variables of a linear program that is no larger than the quorum expression.

A strategy picks quorums at random. Load, network load and cost depend only on how often each node is picked, and these
shares form a polytope with few constraints. In an expression without repeated nodes, the parts of a gate that needs k
of them have shares that sum to k times the gate's share, and none exceeds it. In a decision diagram, a strategy is a
flow from the root to "yes". Both forms can be decomposed exactly into quorums.

Constant latencies are also linear. There is one copy of the polytope per latency, without the slower nodes.

References
----------
McNaughton, "Scheduling with deadlines and loss functions", Management Science 6 (1959): wrapping shares around.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Floats, Ints
from .diagram import NO, YES, Arrays, Diagram
from .expression import Expression, Gate, Node, gate

Picks = tuple[Bools, Floats]
"""Quorums as rows over the nodes, and their probabilities."""

MIN_SHARE = 1e-11
"""Shares below this are treated as rounding errors of the solver."""

Triplets = list[tuple[int, int, float]]


@dataclass
class Flow(ABC):
    """Variables and equations for how often the nodes of a set of quorums are picked. Variable 0 is the total share.

    Attributes
    ----------
    size, rows : int
        Number of variables and of equations.
    equations : list of (row, variable, coefficient)
        The terms of the equations, each of which sums to zero.
    inequalities : list of (variable, variable)
        The first is at most the second.
    leaves : list of (node, variable)
        The share of a node is the sum of its variables.
    """

    nodes: Sequence[Node]
    size: int = 1
    rows: int = 0
    equations: Triplets = field(default_factory=list)
    inequalities: list[tuple[int, int]] = field(default_factory=list)
    leaves: list[tuple[int, int]] = field(default_factory=list)

    @cached_property
    def index_of(self) -> dict[Expression, int]:
        """The position of each node."""
        return {node: i for i, node in enumerate(self.nodes)}

    def variable(self) -> int:
        """Add a variable."""
        self.size += 1
        return self.size - 1

    @abstractmethod
    def decompose(self, x: Floats) -> Picks:
        """Return quorums and probabilities, summing to ``x[0]``, that have these shares."""


class TreeFlow(Flow):
    """Shares in an expression without repeated nodes and with single votes.

    Parts of a gate that differ only in their node names can share variables (`symmetric`). If reads and writes have
    the same symmetry, some optimal strategy has it too.
    """

    def __init__(self, expression: Expression, nodes: Sequence[Node], symmetric: bool) -> None:
        super().__init__(nodes)
        self.expression = expression
        self.symmetric = symmetric
        self.part_variables: dict[int, list[int]] = {}  # the variables of each gate's parts, by the id of the gate
        self._shapes: dict[int, object] = {}
        self._add([expression], 0)

    def _shape(self, expression: Expression, position: int) -> object:
        """Return the shape of a part of a gate, ignoring node names and the order of its parts."""
        if not self.symmetric:
            return position
        if isinstance(expression, Node):
            return expression.read_capacity, expression.write_capacity, expression.latency, expression.cost
        assert isinstance(expression, Gate)
        if id(expression) not in self._shapes:
            counts = Counter(self._shape(part, 0) for part in expression.parts)
            self._shapes[id(expression)] = expression.k, frozenset(counts.items())
        return self._shapes[id(expression)]

    def _add(self, copies: Sequence[Expression], variable: int) -> None:
        """Add expressions of the same shape, each with the share of the variable."""
        first_copy = copies[0]
        if not isinstance(first_copy, Gate):
            self.leaves += [(self.index_of[copy], variable) for copy in copies]
            return
        groups: dict[object, list[Sequence[Expression]]] = {}
        for copy in copies:
            parts_by_shape: dict[object, list[Expression]] = {}
            for i, part in enumerate(copy.parts):
                parts_by_shape.setdefault(self._shape(part, i), []).append(part)
            for key, same_shape in parts_by_shape.items():
                groups.setdefault(key, []).append(same_shape)
        if first_copy.k == first_copy.total:  # all parts are picked when the gate is
            for group in groups.values():
                self._add([part for parts in group for part in parts], variable)
            return
        row = self.rows
        self.rows += 1
        self.equations.append((row, variable, -float(first_copy.k)))
        variable_by_shape: dict[object, int] = {}
        for key, group in groups.items():
            share_variable = variable_by_shape[key] = self.variable()
            self.equations.append((row, share_variable, float(len(group[0]))))
            if first_copy.k > 1:
                self.inequalities.append((share_variable, variable))
            self._add([part for parts in group for part in parts], share_variable)
        for copy in copies:
            self.part_variables[id(copy)] = [
                variable_by_shape[self._shape(part, i)] for i, part in enumerate(copy.parts)
            ]

    def decompose(self, x: Floats) -> Picks:
        """Decompose the shares into quorums, by wrapping each gate's parts k times around its time interval."""
        intervals: list[tuple[Floats, Floats, Ints]] = []  # start, end and the node that is picked

        def assign(expression: Expression, start: Floats, end: Floats) -> None:
            if not isinstance(expression, Gate):
                intervals.append((start, end, np.full(len(start), self.index_of[expression])))
                return
            if expression.k == expression.total:
                for part in expression.parts:
                    assign(part, start, end)
                return
            cumulative_lengths = np.concatenate([[0.0], np.cumsum(end - start)])
            total_length = cumulative_lengths[-1]
            if total_length <= 0:
                return
            shares = _adjusted_to_total(
                np.clip(x[self.part_variables[id(expression)]], 0, total_length),
                expression.k * total_length,
                total_length,
            )
            edges = np.concatenate([[0.0], np.cumsum(shares)])
            edges[-1] = expression.k * total_length
            for part, part_start, part_end in zip(expression.parts, edges, edges[1:], strict=False):
                pieces = []
                for lap in (part_start // total_length, part_start // total_length + 1):
                    low = np.maximum(cumulative_lengths[:-1], part_start - lap * total_length)
                    high = np.minimum(cumulative_lengths[1:], part_end - lap * total_length)
                    inside = high > low
                    shift = (start - cumulative_lengths[:-1])[inside]
                    pieces.append((low[inside] + shift, high[inside] + shift))
                assign(part, *np.concatenate(pieces, axis=1))

        assign(self.expression, np.zeros(1), x[:1].copy())
        start, end, node_indices = map(np.concatenate, zip(*intervals, strict=True))
        times = np.unique(np.concatenate([start, end]))
        times = times[np.concatenate([[True], np.diff(times) > MIN_SHARE])]
        lengths = np.diff(np.concatenate([times, [max(x[0], times[-1])]]))
        times = times[lengths > MIN_SHARE]
        lengths = lengths[lengths > MIN_SHARE]
        middle = times + lengths / 2
        pick_changes = np.zeros((len(times) + 1, len(self.nodes)), np.int64)
        np.add.at(pick_changes, (np.searchsorted(middle, start), node_indices), 1)  # the node's interval opens
        np.add.at(pick_changes, (np.searchsorted(middle, end), node_indices), -1)  # the node's interval closes
        return pick_changes[:-1].cumsum(axis=0) > 0, lengths


class DiagramFlow(Flow):
    """Flows through a decision diagram, which work for any expression."""

    def __init__(self, arrays: Arrays, nodes: Sequence[Node], node_indices: Sequence[int]) -> None:
        super().__init__(nodes)
        self.edges: list[tuple[int, int, int]] = []  # from, to, node that is picked or -1
        var, low, high = arrays
        self.root = len(var) - 1
        for vertex in range(2, len(var)):
            for child, node in ((low[vertex], -1), (high[vertex], node_indices[var[vertex]])):
                if child != NO:
                    edge_variable = self.variable()
                    self.edges.append((vertex, int(child), node))
                    self.equations.append((vertex - 2, edge_variable, -1.0))
                    if child != YES:
                        self.equations.append((int(child) - 2, edge_variable, 1.0))
                    if node >= 0:
                        self.leaves.append((node, edge_variable))
        self.rows = len(var) - 2
        self.equations.append((self.root - 2, 0, 1.0))

    def decompose(self, x: Floats) -> Picks:
        """Decompose the flow into paths, widest first. Each path is a quorum."""
        residual = np.maximum(x[1:], 0.0)
        outgoing: dict[int, list[int]] = {}
        for i, (source, _, _) in enumerate(self.edges):
            outgoing.setdefault(source, []).append(i)
        quorums = []
        chances = []
        while True:
            vertex = self.root
            path = []
            while vertex != YES:
                edge = max(outgoing[vertex], key=residual.__getitem__)
                path.append(edge)
                vertex = self.edges[edge][1]
            path_flow = residual[path].min()
            if path_flow <= MIN_SHARE:
                break
            residual[path] -= path_flow
            quorum = np.zeros(len(self.nodes), np.bool_)
            quorum[[self.edges[edge][2] for edge in path if self.edges[edge][2] >= 0]] = True
            quorums.append(quorum)
            chances.append(path_flow)
        return np.array(quorums).reshape(-1, len(self.nodes)), np.array(chances)


class Entries(NamedTuple):
    """The non-zero entries of a matrix."""

    rows: Ints
    columns: Ints
    values: Floats
    height: int
    """Number of rows."""

    @classmethod
    def of(cls, triplets: Sequence[tuple[int, int, float]], height: int) -> Entries:
        """Build the entries from (row, column, value) triplets."""
        rows, columns, values = zip(*triplets, strict=True) if triplets else ((), (), ())
        return cls(np.array(rows, np.int64), np.array(columns, np.int64), np.array(values, np.float64), height)

    @classmethod
    def of_matrix(cls, matrix: Floats) -> Entries:
        """Return the non-zero entries of a dense matrix."""
        rows, columns = np.nonzero(matrix)
        return cls(rows, columns, matrix[rows, columns], len(matrix))

    @classmethod
    def stacked(cls, blocks: Sequence[Entries]) -> Entries:
        """Return blocks of rows, one below the other."""
        row_offsets = np.cumsum([0, *(block.height for block in blocks)])
        if not blocks:
            return cls.of([], 0)
        return cls(
            np.concatenate([block.rows + offset for block, offset in zip(blocks, row_offsets, strict=False)]),
            np.concatenate([block.columns for block in blocks]),
            np.concatenate([block.values for block in blocks]),
            int(row_offsets[-1]),
        )

    def shifted(self, columns: int) -> Entries:
        """Return the same rows, shifted to the right by `columns`."""
        return self._replace(columns=self.columns + columns)


class Side(ABC):
    """The variables of a linear program that describe how reads, or writes, are served.

    Attributes
    ----------
    size : int
        Number of variables.
    shares : Entries
        How often each node is picked: a row per node.
    equations, right_hand_side : Entries, float64[rows]
        Equations; the first is that the probabilities sum to 1.
    inequalities : Entries
        Rows that must be at most zero.
    measures : mapping of str to float64[variables]
        Linear measures of a request: ``network`` and ``cost``, and ``latency`` and ``late`` if requested.
    """

    def __init__(
        self, size: int, shares: Entries, equations: Entries, inequalities: Entries, nodes: Sequence[Node]
    ) -> None:
        self.size = size
        self.shares = shares
        self.equations = equations
        self.inequalities = inequalities
        self.right_hand_side = np.zeros(equations.height)
        self.right_hand_side[0] = 1.0
        costs = np.array([node.cost for node in nodes])
        self.measures: dict[str, Floats] = {
            "network": np.bincount(shares.columns, shares.values, size).astype(np.float64),
            "cost": np.bincount(shares.columns, shares.values * costs[shares.rows], size).astype(np.float64),
        }

    @abstractmethod
    def picks(self, x: Floats) -> Picks:
        """Return quorums and probabilities for the solved variables."""


class FlowSide(Side):
    """One flow or several, such as one for each latency, whose shares sum to 1."""

    def __init__(self, flows: Sequence[Flow], nodes: Sequence[Node], measures: Mapping[str, Sequence[float]]) -> None:
        """`measures` has one value per flow, which applies to each request that the flow serves."""
        self.flows = flows
        self.offsets = np.cumsum([0, *(flow.size for flow in flows)])
        row_offsets = np.cumsum([1, *(flow.rows for flow in flows)])
        shares = []
        equations = [(0, int(offset), 1.0) for offset in self.offsets[:-1]]
        inequality_pairs = []
        for flow, offset, row in zip(flows, self.offsets.tolist(), row_offsets.tolist(), strict=False):
            shares += [(node, offset + v, 1.0) for node, v in flow.leaves]
            equations += [(row + r, offset + v, c) for r, v, c in flow.equations]
            inequality_pairs += [(offset + a, offset + b) for a, b in flow.inequalities]
        inequalities = [
            (i, v, c) for i, pair in enumerate(inequality_pairs) for v, c in zip(pair, (1.0, -1.0), strict=True)
        ]
        entries = (
            Entries.of(shares, len(nodes)),
            Entries.of(equations, int(row_offsets[-1])),
            Entries.of(inequalities, len(inequality_pairs)),
        )
        super().__init__(int(self.offsets[-1]), *entries, nodes)
        for name, values in measures.items():
            self.measures[name] = np.zeros(self.size)
            self.measures[name][self.offsets[:-1]] = values

    def picks(self, x: Floats) -> Picks:
        """Return quorums and probabilities for the solved variables."""
        flow_ranges = zip(self.flows, self.offsets, self.offsets[1:], strict=False)
        flow_picks = [flow.decompose(x[a:b]) for flow, a, b in flow_ranges if x[a] > MIN_SHARE]
        return np.concatenate([quorums for quorums, _ in flow_picks]), np.concatenate(
            [chances for _, chances in flow_picks]
        )


class ColumnSide(Side):
    """One variable for each quorum in an explicit list."""

    def __init__(self, quorums: Bools, nodes: Sequence[Node], measures: Mapping[str, Floats]) -> None:
        self.quorums = quorums
        count = len(quorums)
        columns, rows = np.nonzero(quorums)
        shares = Entries(rows, columns, np.ones(len(rows)), len(nodes))
        equations = Entries(np.zeros(count, np.int64), np.arange(count), np.ones(count), 1)
        super().__init__(count, shares, equations, Entries.of([], 0), nodes)
        self.measures.update(measures)

    def picks(self, x: Floats) -> Picks:
        """Return the quorums that are picked, and their probabilities."""
        is_used = x > MIN_SHARE
        return self.quorums[is_used], x[is_used]


def flow_of(
    expression: Expression, nodes: Sequence[Node], f: int, allowed_nodes: set[Node] | None, symmetric: bool
) -> Flow | None:
    """Return the flow of the sets that survive `f` failures and hold a quorum of the allowed nodes, or None."""
    if f == 0 and expression.simple:
        allowed_expression = expression if allowed_nodes is None else restricted(expression, allowed_nodes)
        return None if allowed_expression is None else TreeFlow(allowed_expression, nodes, symmetric)
    is_flat = all(isinstance(part, Node) for part in expression.parts) and expression.simple
    if is_flat and allowed_nodes is None and isinstance(expression, Gate):
        return TreeFlow(gate(expression.k + f, expression.parts), nodes, symmetric)
    diagram = Diagram.of(expression, f)
    root = diagram.expression_root
    if allowed_nodes is not None:
        allowed_expression = restricted(expression, allowed_nodes)
        root = NO if allowed_expression is None else diagram.both(root, diagram.root(allowed_expression))
    if root == NO:
        return None
    index_of = {node: i for i, node in enumerate(nodes)}
    return DiagramFlow(diagram.arrays(root), nodes, [index_of[node] for node in diagram.nodes])


def restricted(expression: Expression, allowed_nodes: set[Node]) -> Expression | None:
    """Return the expression over the allowed nodes only, or None if they hold no quorum."""
    if not isinstance(expression, Gate):
        return expression if expression in allowed_nodes else None
    parts = [restricted(part, allowed_nodes) for part in expression.parts]
    remaining_parts = [(part, vote) for part, vote in zip(parts, expression.votes, strict=True) if part is not None]
    if sum(vote for _, vote in remaining_parts) < expression.k:
        return None
    return gate(expression.k, [part for part, _ in remaining_parts], [vote for _, vote in remaining_parts])


def _adjusted_to_total(shares: Floats, total: float, max_share: float) -> Floats:
    """Correct rounding errors so that the shares sum to `total` and none exceeds `max_share`."""
    gap = total - shares.sum()
    room = max_share - shares if gap > 0 else shares
    return np.clip(shares + gap * room / room.sum(), 0, max_share) if gap and room.sum() > 0 else shares
