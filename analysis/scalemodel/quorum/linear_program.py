"""The linear program that minimises load, network load, cost or latency over all strategies.

The following example is the grid of Whittaker et al., with the rows a, b and c, d. A read uses one row,
``a * b + c * d``, and a write uses one node from each row, ``(a + b) * (c + d)``. Nodes a and b serve 200 reads or 100
writes per second, and c and d serve half as many. Half of the requests are reads.

Variables::

    load            seconds of work per request on the busiest node
    ab, cd          how often a read uses each row
    a, b, c, d      how often a write uses each node

Minimise ``load``, subject to no node working longer than that::

    0.5 ab / 200 + 0.5 a / 100 <= load      for node a, and likewise for b
    0.5 cd / 100 + 0.5 c /  50 <= load      for node c, and likewise for d

and to every request using a quorum::

    ab + cd = 1                             a read uses one row
    a + b = 1,  c + d = 1                   a write uses one node of each row

To solve it by hand, note that a and b are identical, as are c and d, so each receives half of the writes. Writes alone
keep node c busy for ``0.5 * 0.5 / 50 = 1 / 200`` seconds per request, and node a for half as long. If all reads go to a
and b, these are also busy for ``0.5 / 200 + 0.5 * 0.5 / 100 = 1 / 200``. The load is 1 / 200, and the capacity is 200
requests per second.

>>> from scalemodel.quorum import Node, QuorumSystem
>>> a, b = (Node(name, read_capacity=200, write_capacity=100) for name in "ab")
>>> c, d = (Node(name, read_capacity=100, write_capacity=50) for name in "cd")
>>> best = QuorumSystem(reads=a * b + c * d).strategy(read_fraction=0.5)
>>> best.read_shares.round(6).tolist(), best.write_shares.round(6).tolist(), round(best.capacity(0.5), 6)
([1.0, 1.0, 0.0, 0.0], [0.5, 0.5, 0.5, 0.5], 200.0)

References
----------
Whittaker et al., "Read-Write Quorum Systems Made Practical", PaPoC 2021: the measures, the limits and the grid. Naor
and Wool, "The load, capacity, and availability of quorum systems", SIAM J. Computing 27 (1998): the linear program.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import numpy as np
lazy import scipy

from .._base.arrays import Floats, Ints
from .expression import Node
from .flows import Entries, Picks, Side
from .read_fraction import Mix

type Sides = tuple[Side, Side]
"""The read side and the write side."""

MAX_DENSE_ENTRIES = 20_000
"""Matrices with up to this many entries are stored as dense arrays."""


@dataclass(frozen=True)
class Prices:
    """The dual values (shadow prices) of a solved program, divided by the scale of the objective."""

    load: Floats
    """``float64[fractions, nodes]``: the price of a unit of load."""
    measures: Mapping[str, float]
    """Prices per request of network load, cost, latency and late probability, from the objective and the limits."""
    limits: float
    """Combined contribution of all limits: the sum of price times limit."""
    normalisation: tuple[float, float]
    """Prices of the equations that make the read and the write probabilities sum to 1."""

    def of_nodes(self, nodes: Sequence[Node], mix: Mix) -> tuple[Floats, Floats]:
        """Return the price of using each node for a read and for a write."""
        fractions = mix.fractions[: len(self.load)]
        shared_prices = np.array([self.measures.get("cost", 0.0) * node.cost for node in nodes])
        shared_prices += self.measures.get("network", 0.0)
        read_prices = (fractions @ self.load) / [node.read_capacity for node in nodes] + mix.reads * shared_prices
        write_prices = ((1 - fractions) @ self.load) / [
            node.write_capacity for node in nodes
        ] + mix.writes * shared_prices
        return np.maximum(read_prices, 0), np.maximum(write_prices, 0)


@dataclass(frozen=True)
class Solution:
    """The solution of a program."""

    scaled_value: float
    """The value in the scale of the prices."""
    scale: float
    sides: Sides
    x: tuple[Floats, Floats]
    """The variables of reads, and of writes."""
    prices: Prices

    @property
    def value(self) -> float:
        """The optimal value of the objective."""
        return self.scaled_value * self.scale

    @cached_property
    def picks(self) -> tuple[Picks, Picks]:
        """The chosen quorums and their probabilities, for reads and for writes."""
        reads, writes = (side.picks(x) for side, x in zip(self.sides, self.x, strict=True))
        return (reads[0], reads[1] / reads[1].sum()), (writes[0], writes[1] / writes[1].sum())


def minimise(
    sides: Sides, nodes: Sequence[Node], mix: Mix, goal: str, limits: Mapping[str, float], excess: bool = False
) -> Solution | None:
    """Solve one linear program, or return None if the limits cannot be met.

    `goal` is ``load`` or a measure of the sides. With `excess`, the program instead minimises the fraction by which the
    limits are exceeded. The module documentation has a worked example.
    """
    reads, writes = sides
    fractions = mix.fractions if goal == "load" or "load" in limits else mix.fractions[:0]

    # Variables: the load at each read fraction, those of the reads, those of the writes, and the excess.
    load_count = len(fractions)
    read_columns = slice(load_count, load_count + reads.size)
    write_columns = slice(read_columns.stop, read_columns.stop + writes.size)
    variable_count = write_columns.stop + excess

    # Scale all quantities to about 1, the magnitude that the solver's tolerances assume.
    max_capacity = max(max(node.read_capacity, node.write_capacity) for node in nodes)
    scaled_limits = {name: limit * (max_capacity if name == "load" else 1.0) for name, limit in limits.items()}
    scale = {name: scaled_limits.get(name) or _largest_measure(sides, name) for name in {*limits, goal}}

    def coefficients(measure: str) -> Floats:
        c = np.zeros(variable_count)
        if measure == "load":
            c[:load_count] = mix.chances
        else:
            c[read_columns] = mix.reads * reads.measures[measure]
            c[write_columns] = mix.writes * writes.measures[measure]
        return c / scale[measure]

    # Inequalities: no node's load exceeds the peak, each limit is met, and no part's share exceeds its gate's.
    representatives = _representatives(sides, nodes) if load_count else np.empty(0, np.int64)
    peak_rows = _peak_load_rows(sides, nodes, fractions, np.unique(representatives), max_capacity)
    limit_rows = np.array([coefficients(name) for name in limits]).reshape(len(limits), variable_count)
    limit_rows[:, -1] -= excess
    share_rows = reads.inequalities.shifted(read_columns.start), writes.inequalities.shifted(write_columns.start)
    inequalities = Entries.stacked([peak_rows, Entries.of_matrix(limit_rows), *share_rows])
    upper_bounds = np.zeros(inequalities.height)
    upper_bounds[peak_rows.height : peak_rows.height + len(limits)] = [
        1.0 if limit > 0 else 0.0 for limit in scaled_limits.values()
    ]

    # Equations: the probabilities of each side sum to 1, and the shares of the parts add up to their gate's.
    equations = Entries.stacked(
        [reads.equations.shifted(read_columns.start), writes.equations.shifted(write_columns.start)]
    )

    solution = scipy.optimize.linprog(
        np.eye(variable_count)[-1] if excess else coefficients(goal),
        A_ub=_matrix(inequalities, variable_count),
        b_ub=upper_bounds,
        A_eq=_matrix(equations, variable_count),
        b_eq=np.concatenate([reads.right_hand_side, writes.right_hand_side]),
        method="highs",
        options={"presolve": inequalities.height * variable_count > MAX_DENSE_ENTRIES},
    )
    if solution.status == 2:
        return None
    if solution.status != 0:  # pragma: no cover
        raise RuntimeError(f"the linear program could not be solved: {solution.message}")

    # The duals of the peak load rows price the nodes. The limits and the goal price their measures.
    duals = -solution.ineqlin.marginals
    limit_prices = dict(zip(limits, duals[peak_rows.height :], strict=False))
    measure_prices = {name: limit_prices.get(name, 0.0) / scale[name] for name in scale if name != "load"}
    if goal != "load" and not excess:
        measure_prices[goal] += 1 / scale[goal]
    load_prices = np.zeros((load_count, len(nodes)))
    if load_count:  # nodes with the same representative share its price
        _, representative_indices = np.unique(representatives, return_inverse=True)
        price_scale = max_capacity / np.bincount(representative_indices)
        load_prices = (duals[: peak_rows.height].reshape(load_count, -1) * price_scale)[:, representative_indices]
    goal_unit = max_capacity if goal == "load" else 1.0
    return Solution(
        scaled_value=float(solution.fun),
        scale=1.0 if excess else scale[goal] / goal_unit,
        sides=sides,
        x=(solution.x[read_columns], solution.x[write_columns]),
        prices=Prices(
            load=load_prices,
            measures=measure_prices,
            limits=float(sum(price for name, price in limit_prices.items() if scaled_limits[name] > 0)),
            normalisation=(float(solution.eqlin.marginals[0]), float(solution.eqlin.marginals[reads.equations.height])),
        ),
    )


def _peak_load_rows(
    sides: Sides, nodes: Sequence[Node], fractions: Floats, node_indices: Ints, max_capacity: float
) -> Entries:
    """Return a row for each read fraction and selected node: its read and write work, minus the peak load."""
    count = len(node_indices)
    column_offsets = len(fractions), len(fractions) + sides[0].size
    capacities = [[node.read_capacity for node in nodes], [node.write_capacity for node in nodes]]
    row_of_node = np.full(len(nodes), -1)
    row_of_node[node_indices] = np.arange(count)
    masks = [row_of_node[side.shares.rows] >= 0 for side in sides]
    blocks = []
    for i, fraction in enumerate(fractions):
        rows = [np.arange(count)]
        variables = [np.full(count, i)]
        values = [np.full(count, -1.0)]
        per_side = zip(sides, column_offsets, masks, (fraction, 1 - fraction), capacities, strict=True)
        for side, column_offset, mask, share, capacity in per_side:
            work = max_capacity * share / np.array(capacity)
            share_nodes = side.shares.rows[mask]
            rows.append(row_of_node[share_nodes])
            variables.append(column_offset + side.shares.columns[mask])
            values.append(side.shares.values[mask] * work[share_nodes])
        blocks.append(Entries(np.concatenate(rows), np.concatenate(variables), np.concatenate(values), count))
    return Entries.stacked(blocks)


def _largest_measure(sides: Sides, measure: str) -> float:
    """Return the largest value of a measure, or 1."""
    if measure == "load":
        return 1.0
    return max(float(side.measures[measure].max(initial=0.0)) for side in sides) or 1.0


def _representatives(sides: Sides, nodes: Sequence[Node]) -> Ints:
    """Return, for each node, the first node that has the same load under every strategy."""
    incidences = [np.zeros((len(nodes), side.size)) for side in sides]
    for side, incidence in zip(sides, incidences, strict=True):
        incidence[side.shares.rows, side.shares.columns] = 1.0
    capacities = [(node.read_capacity, node.write_capacity) for node in nodes]
    first_node_by_row: dict[bytes, int] = {}
    return np.array(
        [first_node_by_row.setdefault(row.tobytes(), i) for i, row in enumerate(np.hstack([capacities, *incidences]))]
    )


def _matrix(entries: Entries, columns: int) -> Any:
    """Return the sum of all entries as a matrix. Small matrices are dense, which is faster for the solver."""
    if entries.height * columns <= MAX_DENSE_ENTRIES:
        flat_matrix = np.bincount(entries.rows * columns + entries.columns, entries.values, entries.height * columns)
        return flat_matrix.reshape(entries.height, columns)
    return scipy.sparse.csc_array((entries.values, (entries.rows, entries.columns)), shape=(entries.height, columns))
