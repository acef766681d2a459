"""Schemes with numbered buckets that can remove any node. The placement depends on the order of removals."""

from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from operator import index
from typing import Self

import numpy as np

from ..._base.arrays import Floats, Ints
from ..._base.check import whole
from ...errors import InputError
from ...topology import Nodes
from ..flows import Flows, random_flows
from ..placement import Placement, Positions

MAX_BUCKETS = 2**27
"""Maximum capacity, which takes up to 1.5 GiB of tables."""


@dataclass(frozen=True, init=False)
class StatefulBuckets(Placement):
    """A placement whose nodes occupy buckets. The bucket of a removed node stays empty until a new node takes it.

    A new node takes the most recently emptied bucket, or the next unused one if none is empty. All nodes have equal
    shares of the key space, and a change moves no keys between the remaining nodes.

    Attributes
    ----------
    buckets : tuple of int
        The bucket of each node: ``nodes[i]`` occupies ``buckets[i]``.
    removed : tuple of int
        The empty buckets, in order of removal. The placement depends on this order.
    """

    buckets: tuple[int, ...] = field(repr=False)
    removed: tuple[int, ...] = field(repr=False)

    def __init__(
        self, n: Nodes, seed: int = 0, buckets: Sequence[int] | None = None, removed: Sequence[int] = ()
    ) -> None:
        """Assign each node to a bucket.

        Parameters
        ----------
        n : int, sequence of str or Topology
            The nodes. Different weights are not supported.
        seed : int
            Seed for hashing keys.
        buckets, removed : sequence of int, optional
            The bucket of each node, and the empty buckets in order of removal, as stored in a saved state.
        """
        super().__init__(n, seed=seed)
        self._refuse_weights()
        node_count = len(self.nodes)
        occupied_buckets = tuple(range(node_count) if buckets is None else map(index, buckets))
        empty_buckets = tuple(map(index, removed))
        if len(occupied_buckets) != node_count or sorted((*occupied_buckets, *empty_buckets)) != list(
            range(node_count + len(empty_buckets))
        ):
            raise InputError(
                f"buckets and removed must list each bucket from 0 to {node_count + len(empty_buckets) - 1} exactly "
                f"once, with one bucket per node (got {len(occupied_buckets)} buckets for {node_count} nodes, and "
                f"{len(empty_buckets)} removed)"
            )
        vars(self).update(buckets=occupied_buckets, removed=empty_buckets)

    @property
    def used(self) -> int:
        """Number of buckets that hold a node or once held one."""
        return len(self.buckets) + len(self.removed)

    @property
    def description(self) -> str:
        """The scheme, its size, and how many buckets are empty."""
        empty_text = f", {len(self.removed)} empty buckets" if self.removed else ""
        return super().description + empty_text

    def _with_node(self, node: str, weight: float, **places: str) -> Self:
        """Return a new placement with one more node, in the most recently emptied bucket or the next unused one."""
        bucket = self.removed[-1] if self.removed else self.used
        return self._with(
            self.topology.add(node, weight, **places), buckets=(*self.buckets, bucket), removed=self.removed[:-1]
        )

    def _without_node(self, node: str) -> Self:
        """Return the placement without a node; its bucket stays empty until a new node takes it."""
        topology = self.topology.remove(node)
        emptied_bucket = self.buckets[self.topology.index(node)]
        occupied_buckets = tuple(bucket for bucket in self.buckets if bucket != emptied_bucket)
        # An emptied last bucket is simply the next unused one, so it need not be recorded.
        is_last = emptied_bucket == self.used - 1 and not self.removed
        return self._with(
            topology, buckets=occupied_buckets, removed=self.removed if is_last else (*self.removed, emptied_bucket)
        )

    def _nodes_of_buckets(self, buckets: int) -> Positions:
        """Return the node in each bucket, or -1 for an empty bucket."""
        nodes = np.full(buckets, -1, np.int32)
        nodes[list(self.buckets)] = np.arange(len(self.buckets))
        return nodes

    @property
    def _seed_changes_ownership(self) -> bool:
        return False

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        return None if replicas > 1 and spread else np.full(len(self.nodes), 1 / len(self.nodes))

    def _exact_movement(self, after: Placement) -> Flows | None:
        """Return the shares if one placement came from the other by removals alone, or by additions alone."""
        if not isinstance(after, StatefulBuckets) or not self._same_kind(after):
            return None
        smaller, larger = (self, after) if len(self.nodes) <= len(after.nodes) else (after, self)
        if smaller.used == larger.used:
            is_derived = smaller.removed[: len(larger.removed)] == larger.removed
        else:  # the buckets at the end must have been removed first, in reverse order
            is_derived = not larger.removed and smaller.used < larger.used
        if not is_derived:
            return None
        # A key whose bucket is removed is equally likely to go to any bucket of the smaller cluster.
        return random_flows(dict.fromkeys(self.buckets, 1.0), dict.fromkeys(after.buckets, 1.0))

    def _same_kind(self, other: StatefulBuckets) -> bool:
        membership_fields = ("topology", "buckets", "removed")
        return type(self) is type(other) and all(
            getattr(self, f.name) == getattr(other, f.name) for f in fields(self) if f.name not in membership_fields
        )


@dataclass(frozen=True, init=False)
class BoundedBuckets(StatefulBuckets):
    """Stateful buckets with a fixed capacity."""

    capacity: int

    def __init__(
        self,
        n: Nodes,
        capacity: int | None = None,
        seed: int = 0,
        buckets: Sequence[int] | None = None,
        removed: Sequence[int] = (),
    ) -> None:
        """Assign each node to a bucket.

        Parameters
        ----------
        capacity : int, optional
            Maximum number of nodes at any time. The placement depends on it. By default, twice the current number, and
            at least 16.
        n, seed, buckets, removed
            As for `MementoHash`.
        """
        super().__init__(n, seed, buckets, removed)
        requested_capacity = max(16, 2 * len(self.nodes)) if capacity is None else capacity
        object.__setattr__(self, "capacity", whole(requested_capacity, "capacity", self.used, MAX_BUCKETS))

    def _with_node(self, node: str, weight: float, **places: str) -> Self:
        """Return a new placement with one more node. A bucket must be free."""
        if len(self.nodes) == self.capacity:
            raise InputError(
                f"cannot add {node!r} because all {self.capacity} buckets are in use; create a placement with a "
                "larger capacity (this moves nearly all keys)"
            )
        return super()._with_node(node, weight, **places)
