"""AnchorHash: any node can be removed without moving other nodes' keys, and memory depends only on the capacity."""

from dataclasses import dataclass
from functools import cached_property

import numpy as np
from numpy.typing import NDArray

from ..._base.arrays import Words
from ..placement import Positions
from ._kernels import anchor as kernels
from .stateful import BoundedBuckets


@dataclass(frozen=True, init=False)
class AnchorHash(BoundedBuckets):
    """AnchorHash: the nodes occupy some of a fixed set of buckets, called the anchor.

    A key is hashed to a bucket of the anchor. If that bucket is empty, the key is rehashed over the buckets that were
    in use when it was emptied. A lookup takes about ``1 + ln(capacity / nodes)`` hashes.

    Parameters
    ----------
    n : int, sequence of str, Topology or DataFrame
        The number of nodes, their names, or a topology or frame with their failure domains. Different weights are not
        supported.
    capacity : int, optional
        Maximum number of nodes at any time, up to 2^27. Changing it later moves nearly all keys. By default, twice the
        number of nodes, and at least 16.
    seed : int
        Seed for hashing keys.
    buckets : sequence of int, optional
        The bucket of each node, as stored in a saved state. By default, node i occupies bucket i.
    removed : sequence of int
        The empty buckets in order of removal, as stored in a saved state. Together, `buckets` and `removed` must list
        each bucket from 0 up exactly once.

    Examples
    --------
    >>> cluster = AnchorHash(["a", "b", "c"], capacity=6)
    >>> smaller = cluster.remove("a")
    >>> smaller.removed, smaller.buckets
    ((0,), (1, 2))
    >>> smaller.add("d").buckets
    (1, 2, 0)

    References
    ----------
    Mendelson et al., "AnchorHash: A Scalable Consistent Hash", IEEE/ACM ToN 2021, arXiv:1812.09674.
    SUPSI, java-consistent-hashing-algorithms 68803f8, ``AnchorEngine``, with murmur3's finaliser as its hash.
    """

    @cached_property
    def _tables(self) -> tuple[NDArray[np.uint32], NDArray[np.uint32], Positions]:
        removed = np.array(self.removed, np.int64)
        sizes, successors = kernels.tables(self.capacity, self.used, removed)
        return sizes, successors, self._nodes_of_buckets(self.capacity)

    def _lookup(self, hashes: Words) -> Positions:
        return kernels.lookup(hashes, *self._tables)
