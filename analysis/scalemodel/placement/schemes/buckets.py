"""Schemes with numbered buckets: perfectly balanced, without weights, and only the last bucket can be removed."""

from collections.abc import Sequence
from dataclasses import dataclass, fields
from functools import cached_property
from typing import Any, ClassVar, Self

import numpy as np

from ..._base.arrays import Floats, Ints
from ...errors import InputError
from ...topology import Nodes, Topology, Weights, as_topology
from ..flows import Flows, random_flows
from ..placement import Placement

MAX_BUCKETS = 2**31 - 1
"""Maximum number of buckets, because lookups return ``int32``."""

MAX_NAMED_BUCKETS = 10**7
"""Maximum number of buckets that can have names."""


@dataclass(frozen=True, init=False, repr=False)
class Buckets(Placement):
    """A placement whose nodes are buckets 0 to n - 1, each with the same share of the key space.

    When buckets are added, each key either stays or moves to one of the new buckets, all equally likely. Lookups
    support up to 2^31 - 1 buckets. Methods that need node names (`nodes`, `add`, `ownership`, …) support up to 10^7.
    """

    _has_dependent_bits: ClassVar[bool] = False
    """Whether the hash bits used below and above a power of two are dependent, so movement across one is not exact."""

    def __init__(self, n: Nodes, seed: int = 0, **more: Any) -> None:
        """Number the nodes.

        Parameters
        ----------
        n : int, sequence of str or Topology
            The nodes, up to 2^31 - 1. Different weights are not supported.
        seed : int
            Seed for hashing keys.
        """
        super().__init__(n, seed=seed, **more)

    def _set_topology(self, nodes: Nodes, weights: Weights | None) -> None:
        """If only a bucket count is given, create the names lazily, because there may be billions."""
        if weights is None and isinstance(nodes, (int, np.integer)) and not isinstance(nodes, bool) and nodes > 0:
            if nodes > MAX_BUCKETS:
                raise InputError(f"the number of buckets must be at most 2^31 - 1 = {MAX_BUCKETS} (got {nodes})")
            vars(self)["_size"] = int(nodes)
            return
        super()._set_topology(nodes, weights)
        vars(self)["_size"] = len(self.topology)
        self._refuse_weights()

    @property
    def size(self) -> int:
        """Number of buckets."""
        return int(vars(self)["_size"])

    @cached_property  # type: ignore[misc]
    def topology(self) -> Topology:
        """The nodes and their failure domains. They are named ``n0``, ``n1``, … if only a count was given."""
        if self.size > MAX_NAMED_BUCKETS:
            raise InputError(
                f"{type(self).__name__} supports only key lookups with more than {MAX_NAMED_BUCKETS:,} buckets (got "
                f"{self.size:,})"
            )
        return as_topology(self.size)

    @property
    def buckets(self) -> Sequence[int]:
        """The bucket of each node, which equals its index."""
        return range(self.size)

    def __repr__(self) -> str:
        options = [f"{f.name}={getattr(self, f.name)!r}" for f in fields(self) if f.name != "topology"]
        nodes = repr(self.size) if self.size > MAX_NAMED_BUCKETS else f"topology={self.topology!r}"
        return f"{type(self).__name__}({', '.join([nodes, *options])})"

    def _without_node(self, node: str) -> Self:
        """Return a new placement without the last node. No other node can be removed."""
        self._refuse_inner_node(node)
        return super()._without_node(node)

    @property
    def _seed_changes_ownership(self) -> bool:
        return False

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        return None if replicas > 1 and spread else np.full(self.size, 1 / self.size)

    def _exact_movement(self, after: Placement) -> Flows | None:
        if not isinstance(after, Buckets) or self._with(after.topology) != after:
            return None
        smaller, larger = sorted((self, after), key=lambda placement: placement.size)
        if larger.nodes[: smaller.size] != smaller.nodes:
            return None
        if (
            self._has_dependent_bits
            and smaller.size < larger.size
            and smaller.size.bit_length() != (larger.size - 1).bit_length()
        ):
            return None
        # Each key is on a given node of the smaller cluster with probability 1 / size, whichever new bucket it gets.
        return random_flows(dict.fromkeys(self.nodes, 1.0), dict.fromkeys(after.nodes, 1.0))
