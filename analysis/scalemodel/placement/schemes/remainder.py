"""Modulo hashing: a key's node follows from the remainder of its hash. It is even, but a resize moves most keys."""

import math
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from ..._base.arrays import Floats, Ints, Words
from ...topology import Nodes
from ..flows import Flows
from ..placement import SAMPLE_SIZE, Placement, Positions
from ._kernels import slots as kernels


@dataclass(frozen=True, init=False)
class Remainder(Placement):
    """A placement in which a key belongs to the node of ``hash % modulus``.

    A subclass defines `_hashes`, and `_fill` unless each node has one remainder. Further replicas come from hashing
    the key again.
    """

    def _fill(self) -> Positions:
        """Return the node of each remainder."""
        return np.arange(len(self.nodes), dtype=np.int32)

    @cached_property
    def _table(self) -> Positions:
        """Two consecutive copies of `_fill`, because the kernel's division can be off by one."""
        return np.tile(self._fill(), 2)

    @cached_property
    def _modulus(self) -> np.uint64:
        return np.uint64(len(self._table) // 2)

    @property
    def _seed_changes_ownership(self) -> bool:
        return False

    @property
    def _has_own_replicas(self) -> bool:
        return False

    def _lookup(self, hashes: Words) -> Positions:
        return kernels.lookup(hashes, self._table, self._modulus)

    def _replicas(self, hashes: Words, n: int, domains: Ints) -> Positions:
        self._check_reachable(n, domains[self._table])
        return Placement._replicas(self, hashes, n, domains)

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        counts = self._load_per_node(self._table)
        are_nodes_alike = not spread and np.ptp(counts) == 0
        return counts / counts.sum() if replicas == 1 or are_nodes_alike else None

    def _exact_movement(self, after: Placement) -> Flows | None:
        """Follow the hashes of one period, after which both remainders repeat."""
        if not isinstance(after, Remainder) or not self._hashes_like(after):
            return None
        period = math.lcm(int(self._modulus), int(after._modulus))
        if period > SAMPLE_SIZE:
            return None
        hashes = np.arange(period, dtype=np.uint64)
        shape = (len(self.nodes), len(after.nodes))
        return Flows.summed(shape, (self._lookup(hashes), after._lookup(hashes), 1 / period))


@dataclass(frozen=True, init=False)
class ModuloHash(Remainder):
    """A key belongs to the node ``XXH64(key) % n``. This is the scheme that consistent hashing replaces.

    From n to n + 1 nodes, only one key in n + 1 stays where it is. Doubling the nodes moves half of the keys, which is
    the minimum. If a node leaves, the later ones move up in the list.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of nodes, or the nodes in their order. Different weights are not supported.
    seed : int
        Seed for hashing keys.

    Examples
    --------
    >>> from scalemodel.placement import movement
    >>> round(movement(ModuloHash(12), ModuloHash(16)).moved, 6)
    0.75
    """

    def __init__(self, nodes: Nodes, seed: int = 0) -> None:
        super().__init__(nodes, seed=seed)
        self._refuse_weights()
