"""Well-known quorum systems by name.

Functions that return an `Expression` define one side of a system, as in ``QuorumSystem(reads=grid(nodes, rows=3))``.
Protocols that define both sides return a `QuorumSystem`.
"""

import itertools
from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np
lazy import pandas as pd

from .._base.arrays import ArrayData
from .._base.check import is_frame, quoted, warn, whole
from ..errors import InputError, InputTypeError
from ..topology import MOST_NODES, Topology
from .expression import Expression, Node, choose, gate, majority
from .system import QuorumSystem

type Nodes = int | Iterable[Node | str] | ArrayData
"""A number of nodes (``n0``, ``n1``, …), their names, nodes, or a frame with a row per node."""

MAX_PATHS_ORDER = 3
"""Maximum order for `paths`. Its expression lists every path, and order 4 has half a million."""


def nodes_of(nodes: Nodes) -> list[Node]:
    """Return a list of nodes from a count, names or nodes.

    Examples
    --------
    >>> nodes_of(2)
    [Node('n0'), Node('n1')]
    """
    if isinstance(nodes, int | float | np.number):
        return [Node(f"n{i}") for i in range(whole(nodes, "the number of nodes", 1, MOST_NODES))]
    if is_frame(nodes):
        return _nodes_in(nodes)
    if isinstance(nodes, str) or not isinstance(nodes, Iterable):
        raise InputTypeError(f"nodes must be a number of nodes, or a list of names or nodes (got {nodes!r})")
    node_list = [node if isinstance(node, Node) else Node(node) for node in nodes]
    if not node_list:
        raise InputError("nodes must contain at least one node")
    names = [node.name for node in node_list]
    if len(set(names)) < len(names):
        duplicate = next(name for i, name in enumerate(names) if name in names[:i])
        raise InputError(f"node {duplicate!r} appears more than once; node names must be unique")
    return node_list


def _nodes_in(frame: pd.DataFrame) -> list[Node]:
    """Return the nodes of a frame. A column can be any argument of `Node`, and the place is the zone by default."""
    topology = Topology(frame, weights=[1.0] * len(frame))
    arguments = ["read_capacity", "write_capacity", "latency", "place", "cost"]
    table = frame.filter(arguments).assign(name=topology.nodes)
    if "place" not in table and (places := topology.places.get("zone") or topology.places.get("region")):
        table["place"] = places
    if unread_columns := list(frame.filter(regex="capacity|latency|weight").columns.difference(arguments)):
        warn(f"the column {unread_columns[0]!r} is not used: a quorum's nodes have {', '.join(arguments)}")
    return [Node(**dict(zip(table.columns, row, strict=True))) for row in table.itertuples(index=False)]


def grid(nodes: Nodes, rows: int) -> Expression:
    """Return a grid quorum: one full row. Its dual takes one node from each row.

    Parameters
    ----------
    nodes : int, sequence of str or Node, or DataFrame
        The nodes, row by row. A number creates the nodes ``n0``, ``n1`` and so on. A frame has the column ``node``, and
        can have a column for each other argument of `Node`.
    rows : int
        Number of rows. It must divide the number of nodes.

    Returns
    -------
    Expression
        The full rows. Pass it to `QuorumSystem` as `reads` or `writes`.

    References
    ----------
    Cheung, Ammar and Ahamad, "The grid protocol", ICDE 1990.

    Examples
    --------
    >>> print(grid(list("abcdef"), rows=2))
    a * b * c + d * e * f
    """
    node_list = nodes_of(nodes)
    height = whole(rows, "rows", 1)
    if len(node_list) % height:
        raise InputError(f"rows must divide the number of nodes, {len(node_list)} (got {height})")
    width = len(node_list) // height
    return choose(1, [_all_of(node_list[start : start + width]) for start in range(0, len(node_list), width)])


def hierarchical(groups: Sequence[Any]) -> Expression:
    """Return a hierarchical quorum: a majority of groups, each decided by a majority of its members, to any depth.

    Parameters
    ----------
    groups : nested lists of str or Node
        Each list is a group, whose members are nodes or further groups. Groups can differ in size and depth. A node can
        occur only once.

    Returns
    -------
    Expression
        Quorums that all intersect each other, so they can serve as both `reads` and `writes` of a `QuorumSystem`.

    References
    ----------
    Kumar, "Hierarchical quorum consensus", IEEE Transactions on Computers 40 (1991).

    Examples
    --------
    >>> print(hierarchical([["a", "b", "c"], ["d", "e", "f"], ["g", "h", "i"]]))
    choose(2, choose(2, a, b, c), choose(2, d, e, f), choose(2, g, h, i))
    """
    nodes_of(list(_flattened(groups)))  # checks names

    def build(group: Any) -> Expression:
        if isinstance(group, (Node, str)):
            return group if isinstance(group, Node) else Node(group)
        return majority([build(member) for member in group])

    return build(list(groups))


def tree(nodes: Nodes, degree: int = 2) -> Expression:
    """Return the tree protocol: the root and a quorum of one subtree, or quorums of all subtrees.

    Parameters
    ----------
    nodes : int, sequence of str or Node, or DataFrame
        The nodes in breadth-first order, starting with the root. A number creates the nodes ``n0``, ``n1`` and so on. A
        frame has the column ``node``, and can have a column for each other argument of `Node`.
    degree : int
        Children per node, 2 or more. Each node has this many children or none, so the number of nodes must be a
        multiple of `degree` plus one.

    Returns
    -------
    Expression
        Quorums that all intersect each other, so they can serve as both `reads` and `writes` of a `QuorumSystem`.

    References
    ----------
    Agrawal and El Abbadi, "An efficient and fault-tolerant solution for distributed mutual exclusion", ACM TOCS 9,
    1991.

    Examples
    --------
    >>> print(tree(["a", "b", "c"]))
    choose(2, a, b, c)
    """
    node_list = nodes_of(nodes)
    degree = whole(degree, "degree", 2)
    if (len(node_list) - 1) % degree:
        raise InputError(
            f"{len(node_list)} nodes cannot form a tree in which each node has either {degree} children or none"
        )

    def build(index: int) -> Expression:
        children = range(degree * index + 1, min(degree * (index + 1) + 1, len(node_list)))
        if not children:
            return node_list[index]
        return gate(degree, [node_list[index], *map(build, children)], [degree - 1] + [1] * degree)

    return build(0)


def paths(nodes: Nodes) -> Expression:
    """Return the Paths system: a quorum crosses a grid from left to right, and a dual quorum from top to bottom.

    Parameters
    ----------
    nodes : int, sequence of str or Node, or DataFrame
        The 2 l^2 + 2 l + 1 edges of a grid of order l, that is, 5, 13 or 25 nodes. List them row by row, with the edges
        that join two rows between those rows. A number creates the nodes ``n0``, ``n1`` and so on. A frame has the
        column ``node``, and can have a column for each other argument of `Node`.

    Returns
    -------
    Expression
        The paths from left to right. Pass it to `QuorumSystem` as `reads` or `writes`.

    References
    ----------
    Naor and Wool, "The load, capacity, and availability of quorum systems", SIAM J. Computing 27 (1998), section 6.2.

    Examples
    --------
    >>> sorted("".join(sorted(q)) for q in paths(list("abcde")).minimal_quorums())
    ['ab', 'ace', 'bcd', 'de']
    """
    node_list = nodes_of(nodes)
    order_by_node_count = {2 * order * (order + 1) + 1: order for order in range(1, MAX_PATHS_ORDER + 1)}
    if len(node_list) not in order_by_node_count:
        raise InputError(
            f"paths needs 5, 13 or 25 nodes, the edges of a grid of order 1, 2 or 3 (got {len(node_list)}); larger "
            "grids have too many paths to list"
        )
    grid_order = order_by_node_count[len(node_list)]
    # Edges join corners (row, column). The left corners are merged into one, as are the right corners.
    edges: list[tuple[Any, Any]] = []
    for row in range(grid_order + 1):
        row_corners = ["left", *((row, column) for column in range(grid_order)), "right"]
        edges += itertools.pairwise(row_corners)
        edges += [((row, column), (row + 1, column)) for column in range(grid_order) if row < grid_order]
    # top rows first, so that the decision diagram meets the nodes row by row and stays small
    crossings = sorted(map(sorted, _crossings(edges)), key=lambda path: (path[-1], path))
    return choose(1, [_all_of([node_list[i] for i in path]) for path in crossings])


def read_one_write_all(nodes: Nodes) -> QuorumSystem:
    """Return the system that reads from any one node and writes to all nodes.

    Parameters
    ----------
    nodes : int, sequence of str or Node, or DataFrame
        The replicas. A number creates the nodes ``n0``, ``n1`` and so on. A frame has the column ``node``, and can have
        a column for each other argument of `Node`.

    Returns
    -------
    QuorumSystem
        Its reads tolerate the failure of all nodes but one, and its writes tolerate no failure.

    Examples
    --------
    >>> system = read_one_write_all(3)
    >>> system.read_resilience, system.write_resilience
    (2, 0)
    """
    return QuorumSystem(reads=choose(1, nodes_of(nodes)))


def primary_backup_quorums(nodes: Nodes, acknowledged: int | None = None) -> QuorumSystem:
    """Return the system that reads from the primary, and writes to the primary and some of its backups.

    Parameters
    ----------
    nodes : int, sequence of str or Node, or DataFrame
        The primary, then its backups. A number creates the nodes ``n0``, ``n1`` and so on. A frame has the column
        ``node``, and can have a column for each other argument of `Node`.
    acknowledged : int, optional
        Number of backups that a write waits for, from 0 to all of them. By default, all.

    Returns
    -------
    QuorumSystem
        Every quorum contains the primary. Failover is not modelled, so the `resilience` is 0.

    Examples
    --------
    >>> print(primary_backup_quorums(["p", "a", "b"], acknowledged=1).writes)
    p * (a + b)
    """
    primary, *backups = nodes_of(nodes)
    required_acks = len(backups) if acknowledged is None else acknowledged
    ack_count = whole(required_acks, "acknowledged (the number of backups that a write waits for)", 0, len(backups))
    return QuorumSystem(reads=primary, writes=primary * choose(ack_count, backups) if ack_count else primary)


def aurora_quorums(nodes: Nodes | None = None) -> QuorumSystem:
    """Return Amazon Aurora's system: six replicas in three zones, with a read quorum of 3 and a write quorum of 4.

    Parameters
    ----------
    nodes : sequence of str or Node, or DataFrame, optional
        The six replicas. By default, ``a1`` to ``c2`` in the zones ``a``, ``b`` and ``c``. Nodes of your own are in a
        zone only if they have a `place`. A frame has the column ``node``, and can have ``zone`` and a column for each
        other argument of `Node`.

    Returns
    -------
    QuorumSystem
        Its reads tolerate three node failures, and its writes tolerate two.

    References
    ----------
    Verbitski et al., "Amazon Aurora: design considerations for high throughput cloud-native relational databases",
    SIGMOD 2017, section 2.

    Examples
    --------
    >>> system = aurora_quorums()
    >>> system.read_resilience, system.write_resilience, round(system.capacity(0.5), 6)
    (3, 2, 1.714286)
    """
    node_list = [Node(f"{zone}{i}", place=zone) for zone in "abc" for i in (1, 2)] if nodes is None else nodes_of(nodes)
    if len(node_list) != 6:
        raise InputError(f"aurora_quorums needs six nodes, two in each of three zones (got {len(node_list)})")
    return QuorumSystem(reads=choose(3, node_list), writes=choose(4, node_list))


def _all_of(parts: Sequence[Expression]) -> Expression:
    return choose(len(parts), parts)


def _flattened(groups: Any) -> Iterable[Node | str]:
    if isinstance(groups, (Node, str)):
        yield groups
    elif isinstance(groups, Sequence) and groups:
        for member in groups:
            yield from _flattened(member)
    else:
        raise InputTypeError(f"each group must be a non-empty list of nodes or groups (got {quoted(groups)})")


def _crossings(edges: Sequence[tuple[Any, Any]]) -> Iterable[list[int]]:
    """Yield the edges of every simple path from "left" to "right"."""
    adjacency: dict[Any, list[tuple[int, Any]]] = {}
    for i, (a, b) in enumerate(edges):
        adjacency.setdefault(a, []).append((i, b))
        adjacency.setdefault(b, []).append((i, a))

    def walk(corner: Any, visited: frozenset[Any], path: list[int]) -> Iterable[list[int]]:
        if corner == "right":
            yield path
            return
        for i, neighbour in adjacency[corner]:
            if neighbour not in visited:
                yield from walk(neighbour, visited | {neighbour}, [*path, i])

    return walk("left", frozenset(["left"]), [])
