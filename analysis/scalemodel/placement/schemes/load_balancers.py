"""The hashing of nginx and HAProxy: a remainder by default, and a ring with ``consistent``."""

import re
import zlib
from abc import abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import numpy as np

from ..._base.arrays import Floats, Ints, Words
from ..._base.check import must_be
from ...errors import InputError, InputTypeError
from ...hashing import hash_keys, integers_as_text
from ...topology import Nodes, Weights
from ..flows import Flows
from ..placement import Placement, Positions, checked_hashes, has_stated_names
from ._kernels.hashes import haproxy_avalanche
from .remainder import Remainder
from .ring import HALF_BITS, MAX_POINTS, Index, PointRing, build_index_of_32_bits

NGINX_POINTS_PER_WEIGHT = 160
NGINX_HASH_VALUES = 2**15
"""Without ``consistent``, nginx keeps only 15 bits of a hash."""

MAX_NGINX_WEIGHT = 2**31 - 1

HAPROXY_POINTS_PER_WEIGHT = 16
MAX_HAPROXY_WEIGHT = 256

_NGINX_ADDRESS = re.compile(r"(?i:unix:)(?P<path>.*)|(?P<host>.*?)(?::(?P<port>[0-9]*))?", re.DOTALL)


@dataclass(frozen=True, init=False)
class HashBalancer(Remainder, PointRing):
    """A load balancer that is a `PointRing` if it is `consistent`, and otherwise a `Remainder`."""

    consistent: bool

    def __init__(self, nodes: Nodes, weights: Weights | None, consistent: bool, seed: int = 0) -> None:
        if not isinstance(consistent, bool | np.bool_):
            raise InputTypeError(must_be("consistent", "true or false", consistent))
        super().__init__(nodes, weights, seed=seed, consistent=bool(consistent))
        point_count = self._point_counts.sum()
        if consistent and point_count > MAX_POINTS:
            raise InputError(
                f"the ring would have {point_count:.3g} points, but the limit is {MAX_POINTS:.3g}; reduce the weights"
            )

    @property
    def points(self) -> Words:
        """The last 32-bit hash of each range of the ring that `consistent` selects, in ring order."""
        return super().points >> HALF_BITS

    @property
    @abstractmethod
    def _point_counts(self) -> Ints:
        """The points of each server. Weights that the program refuses raise an error."""

    @abstractmethod
    def _hashes_of_texts(self, texts: Any) -> Words:
        """Return the numbers to divide, or the places on the ring."""

    @property
    def _has_own_replicas(self) -> bool:
        return self.consistent

    @property
    def _seed_changes_ownership(self) -> bool:
        return self.consistent

    def _hashes(self, keys: Any, hashed: bool) -> Words:
        return checked_hashes(keys) if hashed else self._hashes_of_texts(integers_as_text(keys))

    def _hashes_like(self, other: Placement) -> bool:
        return type(other) is type(self) and self.consistent == other.consistent

    def _lookup(self, hashes: Words) -> Positions:
        return PointRing._lookup(self, hashes) if self.consistent else super()._lookup(hashes)

    def _replicas(self, hashes: Words, n: int, domains: Ints) -> Positions:
        if self.consistent:
            return PointRing._replicas(self, hashes, n, domains)
        return super()._replicas(hashes, n, domains)

    def _boundaries(self) -> Words | None:
        return super()._boundaries() if self.consistent else None

    def _exact_ownership(self, replicas: int, domains: Ints, spread: str | None) -> Floats | None:
        if self.consistent:
            return PointRing._exact_ownership(self, replicas, domains, spread)
        return super()._exact_ownership(replicas, domains, spread)

    def _exact_movement(self, after: Placement) -> Flows | None:
        return None if self.consistent else super()._exact_movement(after)


@dataclass(frozen=True, init=False)
class NginxHash(HashBalancer):
    """The servers of an nginx ``upstream`` with ``hash KEY`` or ``hash KEY consistent``.

    By default, 15 bits of the key's CRC32 are divided by the total weight, as in Perl's Cache::Memcached. With
    `consistent`, a server has 160 points on a ring for each unit of its weight, which depend on its address. Integers
    are hashed as decimal text. nginx does not hash an empty key, so leave such requests out.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The servers in the order of the configuration, with their addresses as written there, such as
        ``"10.0.0.1:8080"``. A mere number of servers gives placeholders, whose ring is as even as a real one, but
        places the keys differently.
    weights : sequence of float, mapping or Series, optional
        The whole ``weight`` of each server, in node order or by name. By default, the weights of the topology, or 1.
    consistent : bool
        Use a ring in place of the remainder.
    seed : int
        0 matches nginx. With `consistent`, other seeds rename the servers, which gives an independent ring.

    Examples
    --------
    >>> servers = [f"127.0.0.1:{port}" for port in range(18100, 18105)]
    >>> NginxHash(servers, consistent=True).lookup(["42", "user:1", "café"])
    array([2, 3, 1], dtype=int32)

    References
    ----------
    nginx, ``src/http/modules/ngx_http_upstream_hash_module.c``.
    """

    def __init__(self, nodes: Nodes, weights: Weights | None = None, consistent: bool = False, seed: int = 0) -> None:
        super().__init__(nodes, weights, consistent, seed)
        if self.seed and not consistent:
            raise InputError(f"NginxHash takes a seed only for its ring (got {seed}): omit it, or set consistent")

    @property
    def _is_determined(self) -> bool:
        return not self.consistent or has_stated_names(self.topology)

    @property
    def _point_counts(self) -> Ints:
        return NGINX_POINTS_PER_WEIGHT * self._whole_weights(MAX_NGINX_WEIGHT)

    @cached_property
    def _index(self) -> Index:
        counts = self._point_counts
        prefix = f"{self.seed}/" if self.seed else ""
        points = [
            np.fromiter(_nginx_points(prefix + server), np.uint64, count)
            for server, count in zip(self.nodes, counts, strict=True)
        ]
        return build_index_of_32_bits(np.concatenate(points), counts)

    def _fill(self) -> Positions:
        """Return the server of each value of the hash. There are so few that large weights are not met exactly."""
        ends = self._whole_weights(MAX_NGINX_WEIGHT).cumsum()
        return np.searchsorted(ends, np.arange(NGINX_HASH_VALUES) % ends[-1], side="right").astype(np.int32)

    def _hashes_of_texts(self, texts: Any) -> Words:
        hashes = hash_keys(texts, "crc32")
        return hashes << HALF_BITS if self.consistent else hashes >> np.uint64(16)


@dataclass(frozen=True, init=False)
class HAProxyHash(HashBalancer):
    """The servers of an HAProxy backend that balances by a hash, with ``hash-type map-based`` or ``consistent``.

    By default, the key's sdbm hash is divided by the total weight. With `consistent`, a server has 16 points on a ring
    for each unit of its weight, and a key belongs to the nearest point. That is as even as a `HashRing` with 32, so
    raise all weights for a better balance. Integers are hashed as decimal text. HAProxy does not hash an empty key, so
    leave such requests out.

    The points depend on a server's ``id``, which is its position from 1, and not on its name. `remove` is like deleting
    a line of the configuration: it renumbers the later servers, and so moves their keys too. Stated ids prevent that.

    Parameters
    ----------
    nodes : int, sequence of str, Topology or DataFrame
        The number of servers, or their names in the order of the configuration.
    weights : sequence of float, mapping or Series, optional
        The whole ``weight`` of each server, from 1 to 256, in node order or by name. By default, the weights of the
        topology, or 1.
    consistent : bool
        Use a ring in place of the remainder.

    Examples
    --------
    >>> HAProxyHash(5, consistent=True).lookup(["42", "user:1", "café"])
    array([4, 0, 2], dtype=int32)

    References
    ----------
    HAProxy, ``src/lb_map.c`` and ``src/lb_chash.c``.
    """

    seed: int = field(repr=False)

    def __init__(self, nodes: Nodes, weights: Weights | None = None, consistent: bool = False) -> None:
        super().__init__(nodes, weights, consistent)

    @property
    def _is_determined(self) -> bool:
        return True

    @property
    def _point_counts(self) -> Ints:
        return HAPROXY_POINTS_PER_WEIGHT * self._whole_weights(MAX_HAPROXY_WEIGHT)

    @cached_property
    def _index(self) -> Index:
        """The ring of the last hash that is nearest to each point. The earlier point wins a tie."""
        counts = self._point_counts
        id_step = HAPROXY_POINTS_PER_WEIGHT * MAX_HAPROXY_WEIGHT
        numbers = [server_id * id_step + np.arange(count) for server_id, count in enumerate(counts, start=1)]
        points = haproxy_avalanche(np.concatenate(numbers).astype(np.uint64)).astype(np.uint32)
        order = np.argsort(points, kind="stable")
        gaps = np.roll(points[order], -1) - points[order]  # uint32 arithmetic wraps around, like the ring
        points[order] += gaps // 2
        return build_index_of_32_bits(points.astype(np.uint64), counts)

    def _options(self) -> dict[str, Any]:
        return {"consistent": self.consistent}

    def _fill(self) -> Positions:
        """Let the servers take turns. Each earns its weight per turn, and pays the total weight for a remainder."""
        weights = self._whole_weights(MAX_HAPROXY_WEIGHT)
        weights //= np.gcd.reduce(weights)
        total = int(weights.sum())
        if total == len(weights):
            return super()._fill()
        table = np.empty(total, np.int32)
        credits = np.zeros_like(weights)
        for remainder in range(total):
            credits += weights
            table[remainder] = np.argmax(credits // total)
            credits[table[remainder]] -= total
        return table

    def _hashes_of_texts(self, texts: Any) -> Words:
        hashes = hash_keys(texts, "sdbm")
        return haproxy_avalanche(hashes) << HALF_BITS if self.consistent else hashes


def _nginx_points(server: str) -> Iterator[int]:
    """Yield the points of a server without end. Each is the CRC32 of the host, the port and the previous point."""
    address = _NGINX_ADDRESS.fullmatch(server)
    assert address is not None
    parts = address.groupdict(default="")
    start = zlib.crc32(f"{parts['path'] or parts['host']}\0{parts['port']}".encode())
    point = 0
    while True:
        point = zlib.crc32(point.to_bytes(4, "little"), start)
        yield point
