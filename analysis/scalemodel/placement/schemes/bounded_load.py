"""Consistent hashing with bounded loads (Mirrokni, Thorup and Zadimoghaddam 2018): full nodes forward their keys."""

import math
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal

import numpy as np
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from ..._base.arrays import Floats, Ints, Words
from ..._base.check import number, whole
from ...display import Shown, axes, format_share
from ...errors import InputError
from ...hashing import hash_keys
from ...topology import Nodes, Weights
from ..placement import Placement, Positions, indices_in
from ._kernels import bounded_load as kernels
from .ring import HashRing, Index, build_index
from .slots import SlotTable

MAX_PARTITIONS = 2**27

MIN_LOAD_FACTOR = 1 + 1e-6
"""Smallest load factor. Below it, rounding the caps could leave less capacity than there are keys."""

Variant = Literal["linear", "jump", "buraksezer"]


@dataclass(frozen=True, eq=False)
class BoundedAssignment(Shown):
    """The result of assigning keys in order, each to the first node that is below its cap.

    Attributes
    ----------
    nodes : tuple of str
        Names of the nodes, in the order of the placement.
    fair : float64[nodes]
        Each node's fair share of the keys, in proportion to its weight. The shares sum to 1.
    caps : int64[nodes]
        Maximum number of keys per node, after all keys are assigned.
    owners : int32[keys]
        Node of each key, as an index into `nodes`.
    asked : int64[keys]
        Number of ring points, or nodes, probed for each key. It is 1 if the first node had room.
    """

    nodes: tuple[str, ...]
    fair: Floats
    caps: Ints
    owners: Positions
    asked: Ints

    @cached_property
    def loads(self) -> Ints:
        """Number of keys on each node, ``int64[nodes]``."""
        return np.bincount(self.owners, minlength=len(self.nodes))

    @property
    def peak_to_mean(self) -> float:
        """Load of the busiest node divided by its fair share."""
        return float(np.max(self._relative_loads))

    @property
    def _relative_loads(self) -> Floats:
        return self.loads / (self.fair * len(self.owners))

    @property
    def displaced(self) -> float:
        """Fraction of keys that are not on their first-choice node."""
        return float(np.mean(self.asked > 1))

    @property
    def mean_asked(self) -> float:
        """Mean number of ring points, or nodes, probed per key."""
        return float(np.mean(self.asked))

    def moved(self, after: BoundedAssignment) -> float:
        """Return the fraction of keys on a different node in `after`, which must have the same keys in the same order.

        Parameters
        ----------
        after : BoundedAssignment
            The same keys assigned by another placement, such as one with an added node. Nodes are matched by name.

        Raises
        ------
        InputError
            If the assignments have different numbers of keys.
        """
        if len(self.owners) != len(after.owners):
            raise InputError(
                f"both assignments must have the same keys (got {len(self.owners)} and {len(after.owners)} keys)"
            )
        return float(np.mean(indices_in(self.nodes, after.nodes)[self.owners] != after.owners))

    @property
    def title(self) -> str:
        """One-line summary."""
        return (
            f"{len(self.owners):,} keys on {len(self.nodes)} nodes: peak-to-mean {self.peak_to_mean:.3f}, "
            f"{format_share(self.displaced)} of keys displaced, {self.mean_asked:.2f} probes per key (maximum "
            f"{int(self.asked.max())})"
        )

    def to_frame(self) -> pd.DataFrame:
        """Return one row per node, the busiest first.

        Returns
        -------
        DataFrame
            The columns are ``node``, ``keys`` (the number that it holds), ``cap`` (the most that it may hold),
            ``load_to_fair`` (its keys divided by its fair share) and ``full`` (True if it has reached its cap).
        """
        columns = {"node": self.nodes, "keys": self.loads, "cap": self.caps, "load_to_fair": self._relative_loads}
        frame = pd.DataFrame(columns | {"full": self.loads >= self.caps})
        return frame.sort_values("load_to_fair", ascending=False, kind="stable", ignore_index=True)

    def plot(self, ax: Axes | None = None) -> Axes:
        """Plot the number of keys and the cap of each node, busiest first.

        Parameters
        ----------
        ax : matplotlib Axes, optional
            The axes to draw on. By default, those of a new figure.
        """
        ax = axes(ax)
        frame = self.to_frame()
        x = np.arange(len(frame))
        ax.bar(x, frame["keys"], width=0.9 if len(frame) < 60 else 1.0, label="keys")
        ax.step(x, frame["cap"], where="mid", color="black", linewidth=1, linestyle="--", label="cap")
        ax.set(
            xlabel="nodes, busiest first",
            ylabel="keys",
            title=f"{format_share(self.displaced)} of keys overflow to another node",
        )
        ax.legend()
        return ax


@dataclass(frozen=True, init=False)
class BoundedLoad(SlotTable):
    """A ring on which no node holds more than `load_factor` times its fair share, rounded up.

    As a placement, this is a table of partitions. A key's partition is ``hash % partitions``, and the partitions are
    assigned to the nodes of the ring in order. `assign` applies the same rule to individual keys in arrival order, as a
    load balancer does.

    Replicas go to the next nodes on the ring that have room. If the failure domains rule out all of those, the next
    node in another domain is used.

    Parameters
    ----------
    ring : HashRing, int, sequence of str, Topology or DataFrame
        The nodes, as for `HashRing`, or a ring that provides the nodes, `vnodes` and `seed`.
    load_factor : float
        Cap on a node's load, as a multiple of its fair share. Must be above 1. Values close to 1 balance the load well,
        but more keys are forwarded, and more keys move when nodes change.
    partitions : int, optional
        Number of partitions, at least one per node. By default 65,536, or 271 with ``"buraksezer"``.
    variant : {"linear", "jump", "buraksezer"}
        Where a key goes when its node is full. ``"linear"`` tries the next point clockwise. ``"jump"`` tries the nodes
        in a random order that is fixed for each key by rendezvous hashing. This avoids overloading the neighbours of
        full nodes, like the random jumps of Chen et al. and Envoy. ``"buraksezer"`` goes clockwise and reproduces the
        Go library buraksezer/consistent with FNV-1a, bit for bit. Its ``ReplicationFactor`` is `vnodes` (20 by
        default), and its ``PartitionCount`` is `partitions` (271 by default). FNV-1a places names that differ only in
        their last characters next to each other, so one of them gets nearly all keys. Use names with a common suffix,
        such as ``"node1.example"``.
    vnodes : int, optional
        Number of virtual nodes (points on the ring) for a node of weight 1. By default 128, or 20 with
        ``"buraksezer"``. Omit it if `ring` is a HashRing.
    weights : sequence of float, mapping or Series, optional
        Relative capacity of each node. Must be positive. A node's points and cap are proportional to it. Pass one per
        node, in node order or by name. By default, the weights of the topology, or 1.
    seed : int
        A different seed gives an independent placement. With ``"buraksezer"``, 0 matches the library, and other seeds
        rename the nodes to ``"seed/node"``.

    Examples
    --------
    >>> bounded = BoundedLoad(10, load_factor=1.05)
    >>> float(round(10 * bounded.ownership().max(), 3))
    1.05
    >>> result = bounded.assign(range(10_000))
    >>> result.loads.max(), result.caps[0]
    (np.int64(1050), np.int64(1050))

    References
    ----------
    Mirrokni, Thorup and Zadimoghaddam, "Consistent hashing with bounded loads", SODA 2018, arXiv:1608.01350.
    Chen, Coleman and Shrivastava, "Revisiting consistent hashing with bounded loads", AAAI 2021, arXiv:1908.08762.
    B. Sezer, buraksezer/consistent.
    """

    load_factor: float
    partitions: int
    variant: Variant
    vnodes: int

    def __init__(
        self,
        ring: HashRing | Nodes,
        load_factor: float = 1.25,
        partitions: int | None = None,
        variant: Variant = "linear",
        vnodes: int | None = None,
        weights: Weights | None = None,
        seed: int = 0,
    ) -> None:
        if number(load_factor, "load_factor", -math.inf, hint=" above 1, such as 1.25") < MIN_LOAD_FACTOR:
            raise InputError(f"load_factor must be a finite number above 1, such as 1.25 (got {load_factor})")
        is_buraksezer = variant == "buraksezer"
        if not isinstance(ring, HashRing):
            if vnodes is None:
                vnodes = 20 if is_buraksezer else 128
            nodes = list(ring) if isinstance(ring, Mapping) and weights is not None else ring
            ring = HashRing(nodes, vnodes, seed=seed)
        elif ring.hash != "xxh64" or is_buraksezer:
            raise InputError("the ring uses a different hash function; pass the nodes and vnodes instead of a ring")
        elif vnodes is not None or seed != 0:
            raise InputError("vnodes and seed are taken from the ring; omit them, or pass nodes instead of a ring")
        if partitions is None:
            partitions = 271 if is_buraksezer else 2**16
        partitions = whole(partitions, "partitions", 1)
        options = {"load_factor": float(load_factor), "partitions": partitions, "vnodes": ring.vnodes}
        super().__init__(ring.topology, weights, seed=ring.seed, variant=variant, **options)
        if not len(self.nodes) <= partitions <= MAX_PARTITIONS:
            raise InputError(
                f"partitions must be between the number of nodes ({len(self.nodes)}) and {MAX_PARTITIONS} (got "
                f"{partitions})"
            )

    @property
    def caps(self) -> Ints:
        """Maximum partitions per node, ``int64[nodes]``: ``ceil(partitions * weight / total weight * load_factor)``.

        The product is a float, as in the Go library, so 100 x 1.1 is rounded up to 111. Saved placements rely on this.
        """
        return kernels.caps(self.partitions, self._weights, self.load_factor)

    def assign(self, keys: Any, hashed: bool = False) -> BoundedAssignment:
        """Assign keys in order, without partitions. Each key goes to the first node that has room.

        A node holds at most ``ceil(m * weight / total weight * load_factor)`` of the m keys.

        Parameters
        ----------
        keys : sequence or Series of int, str or bytes, length m
            As for `lookup`. Every entry has a load of 1.
        hashed : bool
            As for `lookup`.

        Returns
        -------
        BoundedAssignment
            `owners` has the node of each key, and `loads` has the number of keys on each node. `peak_to_mean` is the
            load of the busiest node divided by its fair share. `displaced` is the fraction of keys that are not on
            their first-choice node.
        """
        hashes = self._hashes(keys, hashed)
        if not len(hashes):
            raise InputError("keys must contain at least one key")
        # Without its rounding error, 100 x 1.1 is 110. The Go library keeps that error.
        factor = self.load_factor if self.variant == "buraksezer" else self.load_factor * (1 - 1e-14)
        owners, probes = self._assign(hashes, factor)
        caps = kernels.caps(len(hashes), self._weights, factor)
        return BoundedAssignment(nodes=self.nodes, fair=self.topology.shares, caps=caps, owners=owners, asked=probes)

    def _assign(self, hashes: Words, factor: float) -> tuple[Positions, Ints]:
        node_hashes = hash_keys(self.nodes, seed=self.seed) if self.variant == "jump" else np.empty(0, np.uint64)
        return kernels.assign(hashes, *self._index, self._weights, factor, node_hashes)

    @cached_property
    def _weights(self) -> Floats:
        return np.asarray(self.topology.weights)

    @cached_property
    def _index(self) -> Index:
        ring = HashRing(self.topology, self.vnodes, seed=self.seed)
        if self.variant != "buraksezer":
            return ring._index
        prefix = f"{self.seed}/" if self.seed else ""
        point_names = [f"{i}:{prefix}{node}" for node, n in zip(self.nodes, ring.counts, strict=True) for i in range(n)]
        return build_index(hash_keys(point_names, "fnv1a_64"), ring.counts)

    @cached_property
    def _partition_hashes(self) -> Words:
        """The place of each partition on the ring: the hash of its number."""
        return self._hashes(np.arange(self.partitions), hashed=False)

    def _hashes(self, keys: Any, hashed: bool) -> Words:
        if self.variant == "buraksezer" and not hashed:
            return hash_keys(keys, "fnv1a_64")
        return super()._hashes(keys, hashed)

    def _hashes_like(self, other: Placement) -> bool:
        if self.variant != "buraksezer":
            return super()._hashes_like(other) and getattr(other, "variant", None) != "buraksezer"
        return isinstance(other, BoundedLoad) and other.variant == "buraksezer"

    def _slot_count(self) -> int:
        return self.partitions

    def _fill(self) -> Positions:
        return self._assign(self._partition_hashes, self.load_factor)[0]

    def _preference_lists(self, n: int, domains: Ints) -> Positions:
        return kernels.copies(
            self._partition_hashes, self.table, *self._index, self._weights, self.load_factor, domains, n
        )
