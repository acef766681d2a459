"""Decision diagrams: exact answers for expressions in which nodes occur more than once.

These are reduced ordered binary decision diagrams of monotone functions. Two expressions have the same quorums if they
have the same root. A quorum is a path to "yes", and consists of the nodes at which the path takes the high branch.

References
----------
Bryant, "Graph-based algorithms for Boolean function manipulation", IEEE ToC 35 (1986). Rauzy, "New algorithms for fault
trees analysis", Reliability Engineering and System Safety 40 (1993): minimal sets.
"""

import itertools
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np

from .._base.arrays import Bools, Ints
from ..errors import InputError
from ._kernels import diagram as kernels
from .expression import Expression, Gate, Node, as_matrix

NO = 0
YES = 1
MAX_VARIABLES = 500
"""Maximum number of nodes and failure domains in a diagram."""
MAX_STEPS = 1_000_000
"""Maximum number of steps to build one diagram, which takes a few seconds."""


class TooLarge(InputError):
    """The expression repeats its nodes too often for an exact answer."""


class Arrays(NamedTuple):
    """The part of a diagram below one root, for kernels: children come before their parents, the root is last."""

    var: Ints
    low: Ints
    high: Ints


class Diagram:
    """Decision diagrams over nodes in a fixed order, with shared subgraphs.

    Parameters
    ----------
    nodes : sequence of Node
        The variables, in the order in which they are decided.
    """

    def __init__(self, nodes: Sequence[Node]) -> None:
        if len(nodes) > MAX_VARIABLES:
            raise TooLarge(
                f"an expression with repeated nodes can have at most {MAX_VARIABLES} nodes (got {len(nodes)}); "
                "rewrite it with choose, majority or weighted so that no node repeats"
            )
        self.nodes = tuple(nodes)
        self.index_of: dict[Expression, int] = {node: i for i, node in enumerate(nodes)}
        terminal_var = len(nodes)
        self.var = [terminal_var, terminal_var]
        self.low = [NO, YES]
        self.high = [NO, YES]
        self._vertex_by_branches: dict[tuple[int, int, int], int] = {}
        self._memo: dict[tuple[object, ...], int] = {}
        self._roots: dict[Expression, int] = {}

    @classmethod
    def of(cls, expression: Expression, f: int = 0) -> Diagram:
        """Return the diagram of one expression. Its root represents the sets that keep a quorum after `f` failures."""
        diagram = cls(expression.nodes)
        diagram.expression_root = diagram.resilient(diagram.root(expression), f)
        return diagram

    expression_root: int

    # ---- building

    def root(self, expression: Expression) -> int:
        """Return the root of an expression's diagram."""
        if not isinstance(expression, Gate):
            return self.node(self.index_of[expression], NO, YES)
        if expression not in self._roots:
            self._roots[expression] = self._gate(expression)
        return self._roots[expression]

    def node(self, var: int, low: int, high: int) -> int:
        """Return the node that decides on a variable."""
        return low if low == high else self._unique(var, low, high)

    def _unique(self, var: int, low: int, high: int) -> int:
        """Return the entry with these branches, a new one if there is none."""
        key = var, low, high
        vertex = self._vertex_by_branches.get(key)
        if vertex is None:
            vertex = self._vertex_by_branches[key] = len(self.var)
            self.var.append(var)
            self.low.append(low)
            self.high.append(high)
            self._check_size()
        return vertex

    def ite(self, condition: int, high: int, low: int) -> int:
        """Return "if `condition` then `high` else `low`"."""
        if condition <= YES:
            return high if condition == YES else low
        if high == low:
            return high
        if high == YES and low == NO:
            return condition
        key = "ite", condition, high, low
        root = self._memo.get(key)
        if root is None:
            var = min(self.var[condition], self.var[high], self.var[low])
            (t0, t1), (h0, h1), (l0, l1) = (self._cofactors(operand, var) for operand in (condition, high, low))
            root = self._memo[key] = self.node(var, self.ite(t0, h0, l0), self.ite(t1, h1, l1))
            self._check_size()
        return root

    def both(self, a: int, b: int) -> int:
        """Return "a and b"."""
        return self.ite(min(a, b), max(a, b), NO)

    def complemented(self, vertex: int) -> int:
        """Return the function of the complement: whether the nodes that are *not* in the set hold a quorum."""
        if vertex <= YES:
            return vertex
        key = "complement", vertex
        if key not in self._memo:
            low, high = self.complemented(self.low[vertex]), self.complemented(self.high[vertex])
            self._memo[key] = self.node(self.var[vertex], high, low)
        return self._memo[key]

    def resilient(self, vertex: int, f: int) -> int:
        """Return the sets that still contain a quorum after any `f` of their members fail."""
        if f == 0 or vertex <= YES:
            return vertex
        key = "resilient", vertex, f
        root = self._memo.get(key)
        if root is None:
            var = self.var[vertex]
            low = self.low[vertex]
            high = self.high[vertex]
            # If this node is in the set, it either survives all f failures or is one of them.
            with_node = self.both(self.resilient(high, f), self.resilient(low, f - 1))
            # Both branches depend only on later variables, so the variable order is preserved.
            root = self._memo[key] = self.node(var, self.resilient(low, f), with_node)
        return root

    def minimal(self, vertex: int) -> int:
        """Return the family of minimal quorums. Each path to yes is one, made of the nodes with a high branch."""
        if vertex <= YES:
            return vertex
        key = "minimal", vertex
        family = self._memo.get(key)
        if family is None:
            low = self.low[vertex]
            high = self._without(self.minimal(self.high[vertex]), low)
            family = self._memo[key] = self._family_node(self.var[vertex], self.minimal(low), high)
        return family

    def _without(self, family: int, vertex: int) -> int:
        """Return the sets of the family that contain no quorum of the diagram at `vertex`."""
        if family == NO or vertex == YES:
            return NO
        if family == YES or vertex == NO:
            return family
        key = "without", family, vertex
        filtered_family = self._memo.get(key)
        if filtered_family is None:
            var = self.var[family]
            other_var = self.var[vertex]
            if other_var < var:
                filtered_family = self._without(family, self.low[vertex])
            else:
                a0, a1 = self._cofactors(vertex, var)
                low, high = self._without(self.low[family], a0), self._without(self.high[family], a1)
                filtered_family = self._family_node(var, low, high)
            self._memo[key] = filtered_family
            self._check_size()
        return filtered_family

    def _family_node(self, var: int, low: int, high: int) -> int:
        """Return a node of a family of sets: a variable that is not decided is not in the set."""
        return low if high == NO else self._unique(var, low, high)

    def _gate(self, expression: Gate) -> int:
        """Build the diagram of a gate, from its last part to its first, with one root per number of votes needed."""
        roots_and_votes = zip(map(self.root, expression.parts), expression.votes, strict=True)
        roots = sorted(roots_and_votes, key=lambda pair: self.var[pair[0]])
        if expression.k in (1, expression.total):  # combine in pairs, which keeps intermediate diagrams small
            operands = [root for root, _ in roots]
            while len(operands) > 1:
                pairs = itertools.zip_longest(operands[::2], operands[1::2], fillvalue=NO if expression.k == 1 else YES)
                operands = [self.ite(a, YES, b) if expression.k == 1 else self.both(a, b) for a, b in pairs]
            return operands[0]
        # `votes_before` and `votes_after` split the total at the current part, which counts as after.
        k = expression.k
        votes_before = expression.total
        votes_after = 0
        root_by_votes_needed = {0: YES}  # votes still needed: root
        for root, vote in reversed(roots):
            votes_before = votes_before - vote
            votes_after = votes_after + vote
            root_by_votes_needed = {
                votes_needed: self.ite(
                    root, root_by_votes_needed[max(votes_needed - vote, 0)], root_by_votes_needed.get(votes_needed, NO)
                )
                if votes_needed
                else YES
                for votes_needed in {0, *range(max(k - votes_before, 1), min(k, votes_after) + 1)}
            }
        return root_by_votes_needed[expression.k]

    def _cofactors(self, vertex: int, var: int) -> tuple[int, int]:
        return (self.low[vertex], self.high[vertex]) if self.var[vertex] == var else (vertex, vertex)

    def _check_size(self) -> None:
        if len(self.var) + len(self._memo) > MAX_STEPS:
            raise TooLarge(
                f"the expression over {len(self.nodes)} nodes is too complex (its decision diagram takes more than a "
                "million steps); rewrite it with choose, majority or weighted so that fewer nodes repeat"
            )

    # ---- queries

    def arrays(self, root: int) -> Arrays:
        """Return the diagram below a root as arrays."""
        reached_vertices = {NO, YES, root}
        stack = [root]
        while stack:
            vertex = stack.pop()
            for child in (self.low[vertex], self.high[vertex]):
                if child not in reached_vertices:
                    reached_vertices.add(child)
                    stack.append(child)
        vertices = sorted(reached_vertices)
        index_of = {vertex: i for i, vertex in enumerate(vertices)}
        table = [(self.var[vertex], index_of[self.low[vertex]], index_of[self.high[vertex]]) for vertex in vertices]
        var, low, high = np.array(table, np.int64).T.copy()
        return Arrays(var, low, high)

    @property
    def resilience(self) -> int:
        """Number of arbitrary node failures after which a quorum remains."""
        n = len(self.nodes)
        min_failures = kernels.cheapest(*self.arrays(self.expression_root), np.ones(n), np.zeros(n), NO)[-1]
        return int(min_failures) - 1

    def quorum_count(self) -> int:
        """Return the number of minimal quorums."""
        counts = {NO: 0, YES: 1}

        def count(vertex: int) -> int:
            if vertex not in counts:
                counts[vertex] = count(self.low[vertex]) + count(self.high[vertex])
            return counts[vertex]

        return count(self.minimal(self.expression_root))

    def minimal_masks(self) -> Iterator[int]:
        """Yield the minimal quorums as bitmasks."""
        stack = [(self.minimal(self.expression_root), 0)]
        while stack:
            vertex, mask = stack.pop()
            if vertex == YES:
                yield mask
            elif vertex != NO:
                stack.append((self.low[vertex], mask))
                stack.append((self.high[vertex], mask | 1 << self.var[vertex]))


def minimal_sets(expression: Expression, nodes: Sequence[Node], f: int, max_sets: int, advice: str) -> Bools:
    """List the minimal sets that still contain a quorum after any `f` of their members fail.

    Returns
    -------
    bool[sets, nodes]

    Raises
    ------
    InputError
        If there are more than `max_sets` sets. The message includes `advice`.
    """
    source = Diagram.of(expression, f) if f else expression
    count = source.quorum_count()
    if count > max_sets:
        raise InputError(f"{count} minimal quorums are too many to list (the limit is {max_sets}); {advice}")
    index_of = {node: i for i, node in enumerate(nodes)}
    sets = np.zeros((count, len(nodes)), np.bool_)
    sets[:, [index_of[node] for node in source.nodes]] = as_matrix(source.minimal_masks(), len(source.nodes))
    return sets
