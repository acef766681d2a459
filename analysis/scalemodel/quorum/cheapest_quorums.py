"""Minimum-weight quorums, and column generation for the linear program."""

import math
from collections.abc import Callable, Sequence

import numpy as np

from .._base.arrays import Bools, Floats
from ._kernels import diagram as kernels
from .diagram import NO, YES, Diagram
from .expression import Expression, Gate, Node


def cheapest_quorum_of(expression: Expression, nodes: Sequence[Node], f: int = 0) -> Callable[[Floats], Bools]:
    """Return a function that finds a minimum-weight quorum for given node weights.

    With `f`, the returned set still contains a quorum after any `f` of its members fail.
    """
    index_of: dict[Expression, int] = {node: i for i, node in enumerate(nodes)}
    n = len(nodes)
    if f or not expression.simple:
        diagram = Diagram.of(expression, f)
        arrays = diagram.arrays(diagram.expression_root)
        node_indices = np.array([index_of[node] for node in diagram.nodes])
        zero_costs = np.zeros(len(node_indices))

        def by_diagram(weights: Floats) -> Bools:
            var, low, high = arrays
            costs = weights[node_indices]
            min_cost = kernels.cheapest(var, low, high, zero_costs, costs, YES)
            quorum = np.zeros(n, np.bool_)
            vertex = len(var) - 1
            while vertex != YES:
                go_low = low[vertex] != NO and min_cost[low[vertex]] <= min_cost[high[vertex]] + costs[var[vertex]]
                quorum[node_indices[var[vertex]]] |= not go_low
                vertex = low[vertex] if go_low else high[vertex]
            return quorum

        return by_diagram

    def walk(expression: Expression, weights: Floats) -> tuple[float, list[int]]:
        if not isinstance(expression, Gate):
            return float(weights[index_of[expression]]), [index_of[expression]]
        cheapest_parts = sorted((walk(part, weights) for part in expression.parts), key=lambda pair: pair[0])[
            : expression.k
        ]
        return sum(cost for cost, _ in cheapest_parts), [i for _, members in cheapest_parts for i in members]

    def by_tree(weights: Floats) -> Bools:
        quorum = np.zeros(n, np.bool_)
        quorum[walk(expression, weights)[1]] = True
        return quorum

    return by_tree


def improving_quorums(
    cheapest_quorum: Callable[[Floats], Bools],
    weights: Floats,
    slowness: Floats,
    late_price: float,
    quorum_value: float,
) -> list[tuple[float, Bools]]:
    """Return quorums that would lower the objective of a linear program, and by how much.

    A quorum costs its weight plus `late_price` times its probability of being late, and is worth `quorum_value` to the
    program. The cost is minimal at a corner of the convex hull of (weight, slowness), where slowness is the sum of
    -log P(in time).
    """

    def hull_corner(weight_share: float) -> tuple[Bools, float, float]:
        quorum = cheapest_quorum(weights * weight_share + slowness * (1 - weight_share))
        return quorum, float(weights[quorum].sum()), float(slowness[quorum].sum())

    def gain(cost: float, total_slowness: float) -> float:
        return quorum_value - cost + late_price * math.expm1(-total_slowness)

    lightest = hull_corner(1.0)
    corners = [lightest]
    if late_price > 0:
        fastest = hull_corner(0.0)
        corners.append(fastest)
        segments = [(lightest, fastest)]
        best_gain = max(gain(*lightest[1:]), gain(*fastest[1:]), 0.0)
        while segments:
            a, b = segments.pop()
            if a[2] - b[2] <= 1e-13 * (1 + a[2]) or gain(a[1], b[2]) <= best_gain:
                continue  # no corner between them can be better
            weight_share = (a[2] - b[2]) / (a[2] - b[2] + b[1] - a[1])
            middle = hull_corner(weight_share)
            if _blended_cost(middle, weight_share) < _blended_cost(a, weight_share) * (1 - 1e-12):
                corners.append(middle)
                best_gain = max(best_gain, gain(*middle[1:]))
                segments += [(a, middle), (middle, b)]
    return [(gain(*corner[1:]), corner[0]) for corner in corners if gain(*corner[1:]) > 0]


def _blended_cost(corner: tuple[Bools, float, float], weight_share: float) -> float:
    return weight_share * corner[1] + (1 - weight_share) * corner[2]
