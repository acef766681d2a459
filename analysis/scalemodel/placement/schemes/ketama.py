"""Ketama, the hash ring of memcached's clients, as implemented in libmemcached and twemproxy."""

import math
from dataclasses import dataclass
from functools import cached_property
from hashlib import md5
from typing import Any, Literal

import numpy as np

from ..._base.arrays import Ints, Words
from ..._kernels.hashing import md5_digests
from ...errors import InputError
from ...hashing import hash_keys, integers_as_text, key_bytes
from ...topology import Nodes, Weights
from ..placement import Placement, Positions, bytes_of_key, has_stated_names, single_precision
from ._kernels import hashes
from .ring import HALF_BITS, MAX_POINTS, Index, PointRing, build_index_of_32_bits

POINTS_BY_MODE = {"weighted": 160, "default": 100, "md5": 100}
"""Points per server of libmemcached's three configurations."""

DEFAULT_PORT_SUFFIX = ":11211"

MAX_TWEMPROXY_WEIGHT = 2**31 - 1

Mode = Literal["weighted", "default", "md5"]


@dataclass(frozen=True, init=False)
class Ketama(PointRing):
    """The ring of libmemcached 1.1.4, whose 32-bit points are the hashes of ``"host-0"``, ``"host-1"``, ….

    A key belongs to the first point at or after its hash. The default port ``:11211`` is removed from names. If two
    points are equal, the node listed first owns the keys. In ``"weighted"`` mode, a node's points depend on the total
    weight, so adding or removing a node also moves keys between the others. A node with less than 1/40 of the average
    weight has no points and gets no keys. libketama and uhashring keep ``:11211`` in a name, so they place most keys
    differently on that port.

    Integers are hashed as decimal text, which is what a memcached client sends.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of servers, or their names as ``"host"`` or ``"host:port"``. A topology or frame also provides
        weights and failure domains.
    weights : sequence of float, mapping or Series, optional
        Relative capacity of each node, in ``"weighted"`` mode only. Must be positive. libmemcached uses integers. Pass
        one per node, in node order or by name. By default, the weights of the topology, or 1.
    mode : {"weighted", "default", "md5"}
        ``"weighted"`` is ``MEMCACHED_BEHAVIOR_KETAMA_WEIGHTED``: 160 points, from the four words of 40 MD5 digests.
        ``"default"`` is ``MEMCACHED_BEHAVIOR_KETAMA``: 100 points, from Jenkins' one-at-a-time hash. ``"md5"`` is the
        same with the first word of MD5. Keys are hashed with the same function as points.
    seed : int
        0 matches libmemcached. Other seeds rename the nodes to ``"seed/host"``, which gives an independent ring.

    Examples
    --------
    >>> ring = Ketama(["10.0.0.1:11211", "10.0.0.2:11211", "10.0.0.3:11211"], weights=[1, 1, 2])
    >>> ring.lookup(["user:0", "user:1", "user:2"])
    array([0, 1, 2], dtype=int32)
    >>> ring.counts
    array([120, 120, 240])
    >>> ring.lookup([42, 43, 44]).tolist() == ring.lookup(["42", "43", "44"]).tolist()
    True

    References
    ----------
    libmemcached 1.1.4, ``src/libmemcached/hosts.cc``, ``update_continuum``.
    R. Jones, "libketama: Consistent Hashing library for memcached clients", last.fm, 2007.
    """

    mode: Mode

    def __init__(self, nodes: Nodes, weights: Weights | None = None, mode: Mode = "weighted", seed: int = 0) -> None:
        super().__init__(nodes, weights, seed=seed, mode=mode)
        if mode != "weighted" and len(set(self.topology.weights)) > 1:
            raise InputError(f"mode {mode!r} does not support different node weights; use mode='weighted'")
        if len(set(self._hosts)) < len(self._hosts):
            duplicate = next(host for host in self._hosts if self._hosts.count(host) > 1)
            raise InputError(
                f"{type(self).__name__} treats {duplicate!r} and {duplicate + DEFAULT_PORT_SUFFIX!r} as the same "
                "server; rename one of them"
            )
        if (point_count := POINTS_BY_MODE[mode] * len(self.nodes)) > MAX_POINTS:
            raise InputError(
                f"the ring would have {point_count:.3g} points, but the limit is {MAX_POINTS:.3g}; use fewer nodes"
            )

    @property
    def counts(self) -> Ints:
        """Number of points per node, ``int64[nodes]``. It is zero for a node whose weight is too small.

        libmemcached computes this in floating point, so with 25, 47, 50, 55, … or 100 equal nodes, each has 156 points
        instead of 160.
        """
        if self.mode != "weighted":
            return np.full(len(self.nodes), POINTS_BY_MODE[self.mode])
        # libmemcached rounds each step to single precision, so the order of the factors decides the count.
        # A digest gives four points.
        weights = self.topology.weights
        share = single_precision(weights) / np.float32(math.fsum(weights))
        digest_counts = share * np.float32(160) / np.float32(4) * np.float32(len(weights))
        return 4 * np.floor((digest_counts.astype(np.float64) + 1e-10).astype(np.float32)).astype(np.int64)

    @property
    def points(self) -> Words:
        """The 32-bit points in ring order."""
        return self._index.points[:-1] >> HALF_BITS

    @cached_property
    def _hosts(self) -> list[str]:
        return [node.removesuffix(DEFAULT_PORT_SUFFIX) for node in self.nodes]

    @cached_property
    def _index(self) -> Index:
        prefix = f"{self.seed}/" if self.seed else ""
        points_per_hash = 4 if self.mode == "weighted" else 1
        counts = self.counts // points_per_hash
        point_names = key_bytes(
            [f"{prefix}{h}-{i}" for h, count in zip(self._hosts, counts, strict=True) for i in range(count)]
        )
        if self.mode == "default":
            points = hashes.one_at_a_time_keys(*point_names, 0)
        else:
            points = md5_digests(*point_names, 0)[:, :points_per_hash].astype(np.uint64).ravel()
        return build_index_of_32_bits(points, self.counts)

    def _hashes(self, keys: Any, hashed: bool) -> Words:
        """Hash to 32 bits, stored in the upper half. For hashed keys, only the upper half is used."""
        if hashed:
            return super()._hashes(keys, hashed)
        return self._hashes_of_texts(integers_as_text(keys)) << HALF_BITS

    def _hashes_of_texts(self, texts: Any) -> Words:
        if self.mode == "default":
            return hashes.one_at_a_time_keys(*key_bytes(texts), 0)
        return hash_keys(texts, "md5")

    def _hashes_of_one(self, key: Any) -> Any:
        if self.mode == "default" or not isinstance(key, str | bytes):
            return super()._hashes_of_one(key)
        digest = md5(bytes_of_key(key), usedforsecurity=False).digest()
        return np.array([int.from_bytes(digest[:4], "little") << 32], np.uint64)

    def _hashes_like(self, other: Placement) -> bool:
        same_hash = type(other) is type(self) and (self.mode == "default") == (other.mode == "default")
        return same_hash and self.seed == other.seed

    def _replicas(self, hashes: Words, n: int, domains: Ints) -> Positions:
        self._check_reachable(n, domains[self.counts > 0])
        return super()._replicas(hashes, n, domains)


@dataclass(frozen=True, init=False, repr=False)
class Twemproxy(Ketama):
    """The ring of twemproxy (nutcracker) with its defaults, ``distribution: ketama`` and ``hash: fnv1a_64``.

    It has the points of `Ketama`, but hashes keys with FNV-1a. Keys that differ only in their last characters then
    lie close together, so numbered keys can be far less even than `ownership`. Pass them to `balance`. Integers are
    hashed as decimal text. A pool with ``hash: md5`` is a `Ketama`.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The name of each server in the pool, or its ``"host:port"`` if it has none. A mere number of servers gives
        placeholders, whose ring is as even as a real one, but places the keys differently.
    weights : sequence of float, mapping or Series, optional
        The whole weight of each server, in node order or by name. By default, the weights of the topology, or 1.
    seed : int
        0 matches twemproxy. Other seeds rename the servers, which gives an independent ring.

    Examples
    --------
    >>> Twemproxy(["s0", "s1", "s2", "s3", "s4"]).lookup(["user:1", "user:2", "café"])
    array([2, 2, 4], dtype=int32)

    References
    ----------
    twemproxy 0.5.0, ``src/hashkit/nc_ketama.c``.
    """

    def __init__(self, nodes: Nodes, weights: Weights | None = None, seed: int = 0) -> None:
        super().__init__(nodes, weights, seed=seed)
        self._whole_weights(MAX_TWEMPROXY_WEIGHT)

    def __repr__(self) -> str:
        return f"Twemproxy(topology={self.topology!r}, seed={self.seed})"

    @property
    def _is_determined(self) -> bool:
        return has_stated_names(self.topology)

    def _options(self) -> dict[str, Any]:
        return {"seed": self.seed}

    def _described_options(self) -> dict[str, Any]:
        return {}

    def _hashes_of_texts(self, texts: Any) -> Words:
        return hash_keys(texts, "fnv1a_twemproxy")

    def _hashes_of_one(self, key: Any) -> Any:
        return self._hashes([key], hashed=False)
