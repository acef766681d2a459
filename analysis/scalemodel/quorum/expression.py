"""Quorum expressions, which define the sets of nodes that are quorums in the notation of quoracle.

``a * b`` needs both parts, ``a + b`` needs either, `choose` needs k of several, and `weighted` needs enough votes. All
four are represented as a gate: parts with votes, and a threshold.

Expressions with repeated nodes are evaluated with a decision diagram, which is itself built from expressions. The two
modules therefore import each other.
"""

import ast
import itertools
import math
from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from numbers import Real
from typing import Any

import numpy as np

from .._base.arrays import Bools
from .._base.check import duration, is_frame, is_na, is_series, nearest, number, positive, quoted, truths, whole
from .._base.labels import has_labels
from ..errors import InputError, InputTypeError
from ..latency.data import is_from_scipy, is_latency_like, latency_of
lazy from .diagram import Diagram

MAX_DEPTH = 100
"""Maximum nesting depth of an expression."""


class Expression(ABC):
    """A family of quorums: all sets of nodes that satisfy the expression. A superset of a quorum is also a quorum.

    Build one from `Node` objects with ``*`` (both parts are needed), ``+`` (either part is enough), `choose`,
    `majority` and `weighted`, or from text with `parse`.
    """

    parts: tuple[Expression, ...]

    def __mul__(self, other: Expression) -> Expression:
        return gate(None, [self, _checked_expression(other)])

    def __add__(self, other: Expression) -> Expression:
        return gate(1, [self, _checked_expression(other)])

    @property
    def nodes(self) -> tuple[Node, ...]:
        """The nodes that occur, each once, in order of appearance."""
        return unique_nodes([self])

    @property
    def read_once(self) -> bool:
        """Whether no node occurs twice. Most properties can then be computed in one pass over the expression."""
        leaves = list(self.leaves())
        return len(set(leaves)) == len(leaves)

    @property
    def simple(self) -> bool:
        """Whether no node occurs twice and every part has one vote."""
        return self.read_once and all(max(e.votes) == 1 for e in self.gates())

    @property
    def resilience(self) -> int:
        """Number of arbitrary node failures after which a quorum remains.

        Examples
        --------
        >>> a, b, c, d, e = map(Node, "abcde")
        >>> majority([a, b, c, d, e]).resilience, (a * b + c * d * e).resilience
        (2, 1)
        """
        if self.read_once:
            return int(_fewest_failures(self)) - 1
        return self._diagram().resilience

    def leaves(self) -> Iterator[Node]:
        """Yield the nodes in order of appearance, as often as they occur.

        Returns
        -------
        iterator of Node
            One item per occurrence. `nodes` lists each node once.
        """
        if isinstance(self, Node):
            yield self
        for part in self.parts:
            yield from part.leaves()

    def gates(self) -> Iterator[Gate]:
        """Yield every gate, outer ones first.

        Returns
        -------
        iterator of Gate
            The subexpressions other than single nodes. Each has `parts`, their `votes`, and the number `k` of votes
            that it needs.
        """
        if isinstance(self, Gate):
            yield self
        for part in self.parts:
            yield from part.gates()

    @abstractmethod
    def dual(self) -> Expression:
        """Return the expression whose quorums are the sets that intersect every quorum of this one.

        Returns
        -------
        Expression
            The write quorums that fit these read quorums, or the reverse.

        Examples
        --------
        >>> a, b, c, d = map(Node, "abcd")
        >>> print((a * b + c * d).dual())
        (a + b) * (c + d)
        """

    @abstractmethod
    def holds(self, up: Mapping[Node, Any]) -> Any:
        """Return whether the nodes that are up contain a quorum.

        Parameters
        ----------
        up : mapping of Node to bool or bool[cases]
            Whether each node of the expression is up. The keys are nodes, not names. Arrays must have the same shape.

        Returns
        -------
        bool or bool[cases]
            Whether there is a quorum, in each case.
        """

    def is_quorum(self, nodes: Iterable[Node | str]) -> bool:
        """Return whether a set of nodes, given as nodes or names, contains a quorum.

        Parameters
        ----------
        nodes : iterable of str or Node, or mapping or Series of bool
            The nodes that are up, or whether each node is up, by name. Each must occur in the expression. In a mapping,
            a node is down if it is missing, or its value is False or NaN. If all values are 0 or 1, then 0 is down too.

        Examples
        --------
        >>> a, b, c, d = map(Node, "abcd")
        >>> (a * b + c * d).is_quorum(["a", "c", "d"])
        True
        """
        names = names_of(nodes, self.nodes)
        return bool(self.holds({node: node.name in names for node in self.nodes}))

    def minimal_quorums(self) -> Iterator[frozenset[str]]:
        """Yield the minimal quorums, those from which no node can be removed.

        Each quorum is a frozenset of node names.

        Examples
        --------
        >>> a, b, c, d = map(Node, "abcd")
        >>> [sorted(q) for q in (a * b + c * d).minimal_quorums()]
        [['a', 'b'], ['c', 'd']]
        """
        names = [node.name for node in self.nodes]
        for mask in self.minimal_masks():
            yield frozenset(name for i, name in enumerate(names) if mask >> i & 1)

    def minimal_masks(self) -> Iterator[int]:
        """Yield the minimal quorums as integers whose bit i stands for node i of `nodes`."""
        if self.read_once:
            return _masks(self, {node: 1 << i for i, node in enumerate(self.nodes)})
        return self._diagram().minimal_masks()

    def quorum_count(self) -> int:
        """Return the number of minimal quorums."""
        return _count_quorums(self) if self.simple else self._diagram().quorum_count()

    def equivalent(self, other: Expression) -> bool:
        """Return whether both expressions have the same quorums.

        Parameters
        ----------
        other : Expression
            The expression to compare with. A name that occurs in both must stand for the same node.

        Examples
        --------
        >>> a, b, c = map(Node, "abc")
        >>> majority([a, b, c]).equivalent(a * b + a * c + b * c)
        True
        """
        if self.simple and other.simple:  # simple forms are unique up to order (Möhring and Radermacher 1984)
            return canonical(self) == canonical(other)
        diagram = Diagram(unique_nodes([self, other]))
        return diagram.root(self) == diagram.root(other)

    def _diagram(self) -> Diagram:
        return Diagram.of(self)


@dataclass(frozen=True)
class Node(Expression):
    """A node, which is also the expression whose quorum is that node alone.

    Parameters
    ----------
    name : str
        Name of the node. Within a system, each name must have a single definition.
    read_capacity, write_capacity : float
        Reads per second when the node serves only reads, and writes per second when it serves only writes. With the
        default, the capacity of a system is a multiple of the capacity of one node.
    latency : float, duration, Latency, Series of durations or SciPy distribution, optional
        Response time of the node. A number is a constant time in seconds. Only latencies and limits on latency need it.
    place : str, optional
        The node's zone, which `QuorumSystem.unavailability` uses as its failure domain. Give all nodes of a system a
        place, or none.
    cost : float
        Cost of one request to the node, in any unit, such as money, bytes or hops.

    Examples
    --------
    >>> Node("a", read_capacity=4000, write_capacity=2000, latency=0.003)
    Node('a', read_capacity=4000.0, write_capacity=2000.0, latency=0.003)
    """

    name: str
    read_capacity: float = 1.0
    write_capacity: float = 1.0
    latency: Any = None
    place: str | None = None
    cost: float = 1.0
    parts = ()

    def __post_init__(self) -> None:
        if not isinstance(self.name, str) or not self.name:
            raise InputTypeError(f"a node name must be a non-empty string (got {quoted(self.name)})")
        name = quoted(self.name)
        for label in ("read_capacity", "write_capacity"):
            object.__setattr__(self, label, positive(getattr(self, label), f"{label} of node {name}"))
        object.__setattr__(self, "cost", number(self.cost, f"cost of node {name}"))
        if self.latency is not None and not callable(getattr(self.latency, "sf", None)):
            label = f"latency of node {name}"
            if is_latency_like(self.latency):
                object.__setattr__(self, "latency", latency_of(self.latency, label))
            else:
                object.__setattr__(self, "latency", duration(self.latency, label, " in seconds, or a Latency"))

    @property
    def _distribution(self) -> Any:
        """The latency. One from SciPy is checked only here, because loads and availability do not need it."""
        return self._scipy_latency if is_from_scipy(self.latency) else self.latency

    @cached_property
    def _scipy_latency(self) -> Any:
        return latency_of(self.latency, f"latency of node {quoted(self.name)}")

    def __hash__(self) -> int:
        return hash(self.name)

    def __str__(self) -> str:
        return self.name if self.name.isidentifier() else repr(self.name)

    def __repr__(self) -> str:
        defaults = {"read_capacity": 1.0, "write_capacity": 1.0, "latency": None, "place": None, "cost": 1.0}
        arguments = [
            f"{attribute}={getattr(self, attribute)!r}"
            for attribute, value in defaults.items()
            if getattr(self, attribute) != value
        ]
        return f"Node({', '.join([repr(self.name), *arguments])})"

    @property
    def constant_latency(self) -> float | None:
        """The latency in seconds if it is constant, or None if it is random. Raises if the node has no latency."""
        if self.latency is None:
            name = quoted(self.name)
            raise InputError(f"node {name} has no latency; use Node({name}, latency=...) with seconds or a Latency")
        low, high = (self.latency, self.latency) if isinstance(self.latency, float) else self._distribution.support
        return low if low == high else None

    def dual(self) -> Expression:
        """Return the node, which is its own dual.

        Returns
        -------
        Expression
            This node.
        """
        return self

    def holds(self, up: Mapping[Node, Any]) -> Any:
        """Return whether the node is up.

        Parameters
        ----------
        up : mapping of Node to bool or bool[cases]
            Whether each node is up. The keys are nodes, not names.
        """
        return up[self]


@dataclass(frozen=True)
class Gate(Expression):
    """A voting threshold: a quorum satisfies parts with at least `k` votes in total. Use `gate` to create one."""

    k: int
    parts: tuple[Expression, ...]
    votes: tuple[int, ...]

    def __post_init__(self) -> None:
        if self.depth > MAX_DEPTH:
            raise InputError(f"the quorum expression is nested more than {MAX_DEPTH} levels deep; flatten it")

    @cached_property
    def depth(self) -> int:
        """Nesting depth of the gates."""
        return 1 + max(part.depth if isinstance(part, Gate) else 0 for part in self.parts)

    @property
    def total(self) -> int:
        """Total number of votes."""
        return sum(self.votes)

    @property
    def votes_to_fail(self) -> int:
        """The fewest votes whose loss leaves no quorum."""
        return self.total - self.k + 1

    def __str__(self) -> str:
        part_texts = [str(part) for part in self.parts]
        if max(self.votes) > 1:
            votes_text = ", ".join(f"{text}: {vote}" for text, vote in zip(part_texts, self.votes, strict=True))
            return f"weighted({{{votes_text}}}, {self.k})"
        if self.k == 1:
            return " + ".join(part_texts)
        if self.k == self.total:
            part_is_sum = [isinstance(part, Gate) and part.k == 1 for part in self.parts]
            return " * ".join(
                f"({text})" if is_sum else text for text, is_sum in zip(part_texts, part_is_sum, strict=True)
            )
        return f"choose({self.k}, {', '.join(part_texts)})"

    __repr__ = __str__

    def dual(self) -> Expression:
        """Return the expression whose quorums are the sets that intersect every quorum of this one."""
        return gate(self.votes_to_fail, [part.dual() for part in self.parts], self.votes)

    def holds(self, up: Mapping[Node, Any]) -> Any:
        """Return whether the nodes that are up contain a quorum."""
        if self.k == 1:
            return np.logical_or.reduce([part.holds(up) for part in self.parts])
        if self.k == self.total:
            return np.logical_and.reduce([part.holds(up) for part in self.parts])
        votes_up = (
            vote * np.asarray(part.holds(up), np.int64) for part, vote in zip(self.parts, self.votes, strict=True)
        )
        return sum(votes_up) >= self.k


def gate(k: int | None, parts: Sequence[Expression], votes: Sequence[int] | None = None) -> Expression:
    """Create a gate in simplified form, with equal parts merged and nested sums and products flattened.

    If `k` is None, all parts are needed.
    """
    votes_by_part: dict[Expression, int] = {}
    for part, vote in zip(parts, votes or [1] * len(parts), strict=True):
        votes_by_part[part] = votes_by_part.get(part, 0) + vote
    total = sum(votes_by_part.values())
    k = total if k is None else k
    votes_by_part = {part: min(vote, k) for part, vote in votes_by_part.items() if vote}
    total = sum(votes_by_part.values())
    min_vote = min(votes_by_part.values())
    if len(votes_by_part) == 1:
        return next(iter(votes_by_part))
    if k <= min_vote:
        # Any one part is enough, so the gate is a sum.
        votes_by_part = dict.fromkeys(_flattened_parts(votes_by_part, any_of=True), 1)
        k = 1
    elif total - min_vote < k:
        # Every part is needed, so the gate is a product.
        votes_by_part = dict.fromkeys(_flattened_parts(votes_by_part, any_of=False), 1)
        k = len(votes_by_part)
    else:
        divisor = math.gcd(*votes_by_part.values())
        votes_by_part = {part: vote // divisor for part, vote in votes_by_part.items()}
        k = -(-k // divisor)
    return Gate(k, tuple(votes_by_part), tuple(votes_by_part.values()))


def choose(k: int, parts: Iterable[Expression]) -> Expression:
    """Return the expression that needs any `k` of the parts.

    Parameters
    ----------
    k : int
        The number of parts that a quorum needs, from 1 to the number of parts.
    parts : iterable of Node or Expression
        Nodes or smaller expressions, but not names. A part that is listed twice counts twice.

    Returns
    -------
    Expression
        The quorums. Pass it to `QuorumSystem` as `reads` or `writes`.

    Examples
    --------
    >>> a, b, c, d = map(Node, "abcd")
    >>> print(choose(2, [a, b, c * d]))
    choose(2, a, b, c * d)
    """
    part_list = _checked_parts(parts, "choose")
    return gate(whole(k, "k (the number of parts needed)", 1, len(part_list)), part_list)


def majority(parts: Iterable[Expression]) -> Expression:
    """Return the expression that needs more than half of the parts.

    Parameters
    ----------
    parts : iterable of Node or Expression
        Nodes or smaller expressions, but not names. A quorum needs ``n // 2 + 1`` of n parts, such as 3 of 4.

    Returns
    -------
    Expression
        The quorums. Pass it to `QuorumSystem` as `reads` or `writes`.

    Examples
    --------
    >>> print(majority([Node("a"), Node("b"), Node("c")]))
    choose(2, a, b, c)
    """
    part_list = _checked_parts(parts, "majority")
    return choose(len(part_list) // 2 + 1, part_list)


def weighted(votes: Mapping[Expression, int], threshold: int | None = None) -> Expression:
    """Return an expression over weighted votes that needs `threshold` of them, by default a majority (Gifford 1979).

    Parameters
    ----------
    votes : mapping of Node or Expression to int
        The votes of each part, 0 or more. A part without votes is left out of the expression.
    threshold : int, optional
        The votes that a quorum needs, from 1 to the total. By default, more than half of the total.

    Returns
    -------
    Expression
        The quorums. Pass it to `QuorumSystem` as `reads` or `writes`.

    Examples
    --------
    >>> a, b, c, d = map(Node, "abcd")
    >>> print(weighted({a: 2, b: 1, c: 1, d: 1}))
    weighted({a: 2, b: 1, c: 1, d: 1}, 3)
    """
    part_list = _checked_parts(votes, "weighted")
    vote_counts = [whole(vote, f"the number of votes of {part}", 0) for part, vote in votes.items()]
    total = sum(vote_counts)
    if not total:
        raise InputError("all votes are zero; at least one part must have a vote")
    votes_needed = total // 2 + 1 if threshold is None else threshold
    return gate(whole(votes_needed, f"threshold (out of {total} votes)", 1, total), part_list, vote_counts)


def parse(text: str, nodes: Iterable[Node] = ()) -> Expression:
    """Parse an expression such as ``a * b + c * d``, ``choose(2, a, b, c)`` or ``majority(a, b, c)``.

    Parameters
    ----------
    text : str
        An expression as printed by `str`. It can contain names (quoted unless they are identifiers), ``*``, ``+``,
        parentheses, ``choose(k, …)``, ``majority(…)`` and ``weighted({name: votes, …}, threshold)``.
    nodes : iterable of Node
        The nodes that the names refer to. If any are given, other names are refused. By default, each name is a node
        with capacity 1.

    Returns
    -------
    Expression
        The quorums. Pass it to `QuorumSystem` as `reads` or `writes`.

    Examples
    --------
    >>> print(parse("choose(2, a, b, c * d)"))
    choose(2, a, b, c * d)
    """
    nodes_by_name = {node.name: node for node in nodes}
    error_prefix = f"cannot parse the quorum expression {quoted(text)}"

    def votes_of(syntax: ast.expr) -> Any:
        try:
            return ast.literal_eval(syntax)
        except ValueError, TypeError:
            raise InputError(f"{error_prefix}: votes must be numbers (got {quoted(ast.unparse(syntax))})") from None

    def build(syntax: ast.expr) -> Expression:
        match syntax:
            case ast.Name(id=name) | ast.Constant(value=str(name)):
                if nodes_by_name and name not in nodes_by_name:
                    raise InputError(f"{error_prefix}: unknown node {quoted(name)}{nearest(name, nodes_by_name)}")
                return nodes_by_name.get(name) or Node(name)
            case ast.BinOp(left=left, op=ast.Mult(), right=right):
                return build(left) * build(right)
            case ast.BinOp(left=left, op=ast.Add(), right=right):
                return build(left) + build(right)
            case ast.Call(func=ast.Name(id="majority"), args=[ast.List(elts=parts)] | parts, keywords=[]):
                return majority(map(build, parts))
            case ast.Call(
                func=ast.Name(id="choose"),
                args=[ast.Constant(value=int(k)), ast.List(elts=parts)] | [ast.Constant(value=int(k)), *parts],
                keywords=[],
            ):
                return choose(k, map(build, parts))
            case ast.Call(
                func=ast.Name(id="weighted"),
                args=[ast.Dict(keys=names, values=votes), ast.Constant(value=int(k))],
                keywords=[],
            ) if all(names):
                return weighted({build(n): votes_of(v) for n, v in zip(names, votes, strict=True) if n}, k)
        raise InputError(
            f"{error_prefix} at {quoted(ast.unparse(syntax))}; use names, *, +, choose(k, ...) and majority(...)"
        )

    try:
        return build(ast.parse(text.strip(), mode="eval").body)
    except SyntaxError:
        raise InputError(f"{error_prefix}; a valid example is 'a * b + choose(2, c, d, e)'") from None
    except RecursionError, MemoryError:  # of Python's own parser, too
        raise InputError(f"{error_prefix}: it has too many parts; write a long sum as choose(1, a, b, ...)") from None


def unique_nodes(expressions: Iterable[Expression]) -> tuple[Node, ...]:
    """Return the distinct nodes of several expressions, and reject a name with two definitions."""
    nodes_by_name: dict[str, Node] = {}
    for node in itertools.chain.from_iterable(e.leaves() for e in expressions):
        first_definition = nodes_by_name.setdefault(node.name, node)
        if first_definition is not node and first_definition != node:
            raise InputError(
                f"node {quoted(node.name)} has two definitions, {quoted(first_definition)} and {quoted(node)}; "
                "node names must be unique"
            )
    return tuple(nodes_by_name.values())


def canonical(expression: Expression) -> Any:
    """Return the expression as nested tuples that do not depend on the order of its parts."""
    if isinstance(expression, Gate):
        return expression.k, *sorted(map(canonical, expression.parts), key=repr)
    return str(expression)


def aligned(first: Expression, second: Expression) -> bool:
    """Return whether both differ only in their thresholds, as an expression and its dual do."""
    if not isinstance(first, Gate) or not isinstance(second, Gate):
        return first == second
    return first.votes == second.votes and all(map(aligned, first.parts, second.parts, strict=False))


def _fewest_failures(expression: Expression) -> float:
    """Return the minimum number of node failures that leaves no quorum. No node may occur twice."""
    if not isinstance(expression, Gate):
        return 1
    part_failures = [_fewest_failures(part) for part in expression.parts]
    if max(expression.votes) == 1:
        return sum(sorted(part_failures)[: expression.votes_to_fail])
    min_failures = np.array([0.0] + [math.inf] * expression.votes_to_fail)  # indexed by the number of votes lost
    for vote, failures in zip(expression.votes, part_failures, strict=True):
        shifted = np.concatenate([np.full(vote, min_failures[0]), min_failures])[: expression.votes_to_fail + 1]
        min_failures = np.minimum(min_failures, shifted + failures)
    return float(min_failures[-1])


def _count_quorums(expression: Expression) -> int:
    """Count the quorums of an expression without repeated nodes and with single votes: a symmetric polynomial."""
    if not isinstance(expression, Gate):
        return 1
    counts_by_size = [1] + [0] * expression.k
    for count in map(_count_quorums, expression.parts):
        for size in range(expression.k, 0, -1):
            counts_by_size[size] += counts_by_size[size - 1] * count
    return counts_by_size[expression.k]


def _masks(expression: Expression, bits: Mapping[Node, int]) -> Iterator[int]:
    """Yield the minimal quorums of an expression without repeated nodes."""
    if isinstance(expression, Node):
        yield bits[expression]
    elif isinstance(expression, Gate):
        for part_indices in _minimal_choices(expression):
            yield from map(sum, itertools.product(*(_masks(expression.parts[i], bits) for i in part_indices)))


def _minimal_choices(expression: Gate) -> Iterator[tuple[int, ...]]:
    """Yield the minimal sets of parts that have enough votes."""
    votes = expression.votes
    if max(votes) == 1:
        yield from itertools.combinations(range(len(votes)), expression.k)
        return
    order = sorted(range(len(votes)), key=lambda i: -votes[i])
    remaining_votes = [0, *itertools.accumulate(votes[i] for i in reversed(order))][::-1]

    def extend(position: int, votes_needed: int, part_indices: tuple[int, ...]) -> Iterator[tuple[int, ...]]:
        if votes_needed <= 0:
            yield part_indices  # minimal, because even the last part, which has the fewest votes, was needed
        elif position < len(order) and remaining_votes[position] >= votes_needed:
            yield from extend(position + 1, votes_needed - votes[order[position]], (*part_indices, order[position]))
            yield from extend(position + 1, votes_needed, part_indices)

    yield from extend(0, expression.k, ())


def _flattened_parts(parts: Iterable[Expression], any_of: bool) -> Iterator[Expression]:
    """Yield the parts, flattening sums within a sum and products within a product."""
    for part in parts:
        if isinstance(part, Gate) and part.k == (1 if any_of else part.total):
            yield from part.parts
        else:
            yield part


def _checked_expression(value: Any) -> Expression:
    if not isinstance(value, Expression):
        raise InputTypeError(f"each part of a quorum expression must be a Node or an expression (got {quoted(value)})")
    return value


def _checked_parts(parts: Iterable[Expression], function_name: str) -> list[Expression]:
    if isinstance(parts, Expression) or not isinstance(parts, Iterable):
        raise InputTypeError(f"{function_name} needs a list of nodes or expressions (got {type(parts).__name__})")
    part_list = [_checked_expression(part) for part in parts]
    if not part_list:
        raise InputError(f"{function_name} needs at least one node")
    return part_list


def has_flags(values: Any) -> bool:
    """Return whether a value is a Series of booleans, or of numbers by name, such as Prometheus's ``up``."""
    return is_series(values) and (values.dtype.kind == "b" or (values.dtype.kind in "iuf" and has_labels(values)))


def _down_nodes(values: Mapping[Any, Any]) -> list[Any]:
    """Return the keys whose value is False or NaN. If the only other values are 0 and 1, these are flags too."""
    known = {node: value for node, value in values.items() if not _is_missing(value)}
    if all(isinstance(value, Real | np.bool_) and value in (0, 1) for value in known.values()):
        return [node for node in values if not known.get(node)]
    return [node for node, value in values.items() if node not in known or value is False or value is np.False_]


def _is_missing(value: Any) -> bool:
    return is_na(value) or (isinstance(value, float | np.floating) and bool(np.isnan(value)))


def names_of(nodes: Iterable[Node | str], known_nodes: Sequence[Node]) -> set[str]:
    """Return the names of the given nodes or names, and reject unknown ones.

    A mapping, or a Series of flags, has the nodes as its keys. Those that `_down_nodes` finds are left out.
    """
    if isinstance(nodes, (str, Node)) or not isinstance(nodes, Iterable) or is_frame(nodes):
        raise InputTypeError(f"nodes must be a list of nodes or node names (got {quoted(nodes)})")
    if is_series(nodes) and has_flags(nodes):
        flags = nodes if nodes.dtype.kind == "b" else nodes.fillna(0)
        nodes = dict(zip(nodes.index, truths(flags, "nodes"), strict=True))
    if isinstance(nodes, Mapping):
        return names_of(list(nodes), known_nodes) - names_of(_down_nodes(nodes), known_nodes)
    name_list = [node.name if isinstance(node, Node) else node for node in nodes]
    if unhashable := [name for name in name_list if not isinstance(name, Hashable)]:
        raise InputTypeError(f"each node must be a Node or a node name (got {quoted(unhashable[0])})")
    names = set(name_list)
    if unknown_names := sorted(map(str, names - {node.name for node in known_nodes})):
        raise InputError(
            f"unknown node {quoted(unknown_names[0])}{nearest(unknown_names[0], [node.name for node in known_nodes])}"
        )
    return names


def as_matrix(masks: Iterable[int], n: int) -> Bools:
    """Return bitmasks as ``bool[quorums, n]``."""
    mask_list = list(masks)
    bytes_per_mask = (n + 7) // 8
    packed = np.frombuffer(b"".join(mask.to_bytes(bytes_per_mask, "little") for mask in mask_list), np.uint8)
    bits = np.unpackbits(packed.reshape(len(mask_list), bytes_per_mask), axis=1, bitorder="little")
    return bits[:, :n].astype(np.bool_)
