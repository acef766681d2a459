"""Quorum systems against quoracle."""

import functools
import operator
from collections.abc import Callable
from typing import Any

import quoracle  # type: ignore[import-untyped]
from race import Race

from scalemodel.quorum import Node, QuorumSystem, grid, majority, search


def races() -> list[Race]:
    # quoracle takes seconds for a majority of 13 or a grid of 25, and runs out of time or memory on larger systems
    return [
        load("quorum load, majority of 3 unequal nodes", 1, majority_of(3), peer_majority(3), 0.75),
        load("quorum load, majority of 9 unequal nodes", 3, majority_of(9), peer_majority(9), 0.75),
        load(
            "quorum load, majority of 13 equal nodes",
            500,
            majority_of(13, alike=True),
            peer_majority(13, alike=True),
            0.75,
        ),
        load("quorum load, majority of 13 unequal nodes", 500, majority_of(13), peer_majority(13), 0.75),
        load("quorum load, 5 × 5 grid", 300, lambda: grid(25, rows=5), peer_grid(5), 0.75),
        searching(),
    ]


def capacities(i: int, alike: bool) -> tuple[float, float]:
    return (1.0, 1.0) if alike else (1.0 + i % 4, 1.0 + i % 3)


def nodes_of(n: int, alike: bool = False) -> list[Node]:
    return [Node(f"n{i}", *capacities(i, alike)) for i in range(n)]


def majority_of(n: int, alike: bool = False) -> Callable[[], Any]:
    return lambda: majority(nodes_of(n, alike))


def peer_nodes(n: int, alike: bool = False) -> list[Any]:
    both = [capacities(i, alike) for i in range(n)]
    return [quoracle.Node(f"n{i}", read_capacity=r, write_capacity=w) for i, (r, w) in enumerate(both)]


def peer_majority(n: int, alike: bool = False) -> Callable[[], Any]:
    return lambda: quoracle.majority(peer_nodes(n, alike))


def peer_grid(size: int) -> Callable[[], Any]:
    def build() -> Any:
        nodes = [quoracle.Node(f"n{i}") for i in range(size * size)]
        rows = [functools.reduce(operator.mul, nodes[i : i + size]) for i in range(0, size * size, size)]
        return functools.reduce(operator.add, rows)

    return build


def agree(ours: float, its: float) -> bool:
    return abs(ours - its) <= 1e-6 * its


def load(name: str, target: float, ours: Callable[[], Any], its: Callable[[], Any], fraction: float) -> Race:
    return Race(
        name,
        "quoracle",
        lambda: QuorumSystem(reads=ours()).load(fraction),
        lambda: quoracle.QuorumSystem(reads=its()).load(read_fraction=fraction),
        agree,
        1,
        1,
    )


def searching() -> Race:
    return Race(
        "best quorum system for 5 unequal nodes",
        "quoracle",
        lambda: search(nodes_of(5), 0.75, resilience=1, progress=False).best.value,
        lambda: quoracle.search(peer_nodes(5), read_fraction=0.75, resilience=1)[1].load(read_fraction=0.75),
        agree,
        1,
        1,
    )
