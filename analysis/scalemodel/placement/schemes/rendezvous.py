"""Rendezvous (highest random weight) hashing: exact weights and minimal movement, with one score per node and key."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pyarrow as pa

from ..._base.arrays import Floats, Ints, Words
from ..._base.threads import in_threads, thread_count
from ...errors import InputError
from ...hashing import _integers_or_bytes, hash_keys, key_bytes
from ...topology import Nodes, Weights
from ..flows import Flows, random_flows
from ..placement import Placement, Positions
from ._kernels import rendezvous as kernels
from ._kernels import rendezvous_murmur3 as murmur3

SCORES_PER_BATCH = 2**23
"""A thread takes the keys for this many scores at a time, which is at least 10 ms of work."""


class Prefixes(NamedTuple):
    """The murmur3 state after each "node-" prefix, grouped by length modulo 4, and each node's rank by name."""

    states: NDArray[np.uint32]
    tails: NDArray[np.uint32]
    lengths: NDArray[np.uint32]
    groups: Ints
    ranks: Positions


@dataclass(frozen=True, init=False)
class Rendezvous(Placement):
    """Each node gets a random score for each key, ``-ln(u) / weight``, and the node with the lowest score owns the key.

    A node's share of the key space is exactly proportional to its weight. Adding, removing or reweighting a node moves
    keys only to or from that node.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of nodes, their names, or a topology or frame with their weights and failure domains.
    weights : sequence of float, mapping or Series, optional
        Relative capacity of each node. Must be positive. Pass one per node, in node order or by name. By default, the
        weights of the topology, or 1.
    seed : int
        A different seed gives an independent placement. With the variant ``"murmur3"``, it must be below 2^32.
    variant : {"fmix64", "murmur3"}
        The source of u. ``"fmix64"`` mixes the XXH64 hashes of the key and the node. ``"murmur3"`` uses the 32-bit
        murmur3 of ``"node-key"``, matching clandestined bit for bit, and pymemcache for ASCII keys. In that variant,
        integers and hashed keys are written in decimal, and ties go to the node whose name sorts last.

    Examples
    --------
    >>> Rendezvous(["a", "b"], weights=[1, 3]).ownership()
    array([0.25, 0.75])
    >>> Rendezvous(["a", "b", "c"], variant="murmur3").lookup(["user:1", "user:3"])
    array([2, 1], dtype=int32)

    References
    ----------
    Thaler and Ravishankar, "Using name-based mappings to increase hit rates", IEEE/ACM ToN 1998.
    Schindelhauer and Schomaker, "Weighted distributed hash tables", SPAA 2005 (the logarithmic method).
    """

    variant: Literal["fmix64", "murmur3"]

    def __init__(
        self,
        nodes: Nodes,
        weights: Weights | None = None,
        seed: int = 0,
        variant: Literal["fmix64", "murmur3"] = "fmix64",
    ) -> None:
        super().__init__(nodes, weights, seed=seed, variant=variant)
        if variant == "murmur3" and self.seed >= 2**32:
            raise InputError(f"with variant='murmur3', seed must be an integer from 0 to 2^32 - 1 (got {seed})")

    @cached_property
    def _node_hashes(self) -> Words:
        return hash_keys(self.nodes, seed=self.seed)

    @cached_property
    def _weights(self) -> Floats:
        return np.asarray(self.topology.weights)

    @cached_property
    def _prefixes(self) -> Prefixes:
        states, tails, lengths = murmur3.prefixes(*key_bytes([f"{node}-" for node in self.nodes]), self.seed)
        order = np.argsort(lengths % np.uint32(4), kind="stable")
        groups = np.searchsorted(lengths[order] % np.uint32(4), np.arange(5)).astype(np.int64)
        ranks = np.empty(len(order), np.int32)
        ranks[self._nodes_in_name_order] = np.arange(len(order))
        return Prefixes(
            states=states[order], tails=tails[order], lengths=lengths[order], groups=groups, ranks=ranks[order]
        )

    @cached_property
    def _nodes_in_name_order(self) -> Positions:
        return np.array(sorted(range(len(self.nodes)), key=self.nodes.__getitem__), np.int32)

    def _hashes(self, keys: Any, hashed: bool) -> Any:
        """Return the hash of each key; for murmur3 its bytes."""
        if self.variant == "fmix64":
            return super()._hashes(keys, hashed)
        parsed_keys = super()._hashes(keys, hashed) if hashed else _integers_or_bytes(keys)
        return (
            key_bytes(pa.array(parsed_keys).cast(pa.large_string()))
            if isinstance(parsed_keys, np.ndarray)
            else parsed_keys
        )

    def _hashes_like(self, other: Placement) -> bool:
        return super()._hashes_like(other) and isinstance(other, Rendezvous) and self.variant == other.variant

    def _lookup(self, hashes: Any) -> Positions:
        return self._in_batches(self._lookup_batch, hashes)

    def _replicas(self, hashes: Any, n: int, domains: Ints) -> Positions:
        return self._in_batches(lambda batch: self._replicas_of_batch(batch, n, domains), hashes)

    def _in_batches(self, place: Callable[[Any], Positions], hashes: Any) -> Positions:
        """Place many keys on several cores."""
        size = max(SCORES_PER_BATCH // len(self.nodes), kernels.BLOCK)
        if self.variant == "murmur3":
            data, offsets = hashes
            batches = [(data, offsets[start : start + size + 1]) for start in range(0, len(offsets) - 1, size)]
        else:
            batches = [hashes[start : start + size] for start in range(0, len(hashes), size)]
        if len(batches) < 2 or thread_count() == 1:
            return place(hashes)
        return np.concatenate(in_threads(place, batches))

    def _lookup_batch(self, hashes: Any) -> Positions:
        equal_weights = bool((self._weights == self._weights[0]).all())
        if self.variant == "murmur3":
            if not equal_weights:
                return self._replicas_of_batch(hashes, 1, np.arange(len(self.nodes)))[:, 0]
            data, offsets = hashes
            return self._nodes_in_name_order[murmur3.lookup_equal(data, offsets, *self._prefixes)]
        if equal_weights:
            return kernels.lookup_equal(hashes, self._node_hashes)
        return kernels.lookup_weighted(hashes, self._node_hashes, self._weights)

    def _replicas_of_batch(self, hashes: Any, n: int, domains: Ints) -> Positions:
        if self.variant == "fmix64":
            if domains.max() < kernels.MAX_DOMAIN_BITS and (self._weights == self._weights[0]).all():
                return kernels.replicas_equal(hashes, self._node_hashes, domains, n)
            return kernels.replicas(hashes, self._node_hashes, self._weights, domains, n)
        nodes = self._nodes_in_name_order[self._prefixes.ranks]  # in the order of the states
        data, offsets = hashes
        ranks = murmur3.replicas(data, offsets, *self._prefixes, self._weights[nodes], domains[nodes], n)
        return self._nodes_in_name_order[ranks]

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        is_exact = replicas == 1 or (not spread and (self._weights == self._weights[0]).all())
        return self.topology.shares if is_exact else None

    def _exact_movement(self, after: Placement) -> Flows | None:
        """Compute the movement exactly. Exponential scores are memoryless, so the winner is independent of the rest."""
        if not isinstance(after, Rendezvous) or not self._hashes_like(after):
            return None
        before_weight = dict(zip(self.nodes, self.topology.weights, strict=True))
        after_weight = dict(zip(after.nodes, after.topology.weights, strict=True))
        if any(after_weight[node] != before_weight[node] for node in before_weight.keys() & after_weight.keys()):
            return None
        return random_flows(before_weight, after_weight)
