"""DxHash: any node can be removed, and a lookup tries random buckets until it finds one in use."""

from dataclasses import dataclass
from functools import cached_property

from ..._base.arrays import Words
from ..placement import Positions
from ._kernels import dx as kernels
from .stateful import BoundedBuckets


@dataclass(frozen=True, init=False)
class DxHash(BoundedBuckets):
    """DxHash: each key tries a pseudo-random sequence of buckets until it finds one that has a node.

    A lookup takes ``capacity / nodes`` tries on average. The sequence comes from Java's ``Random``, seeded with the
    key's hash.

    Examples
    --------
    >>> import numpy as np
    >>> DxHash(10, capacity=20).lookup(np.array([0, 1, 2], dtype=np.uint64), hashed=True)
    array([0, 9, 8], dtype=int32)

    References
    ----------
    Dong and Wang, "DxHash: A Scalable Consistent Hash Based on the Pseudo-Random Sequence", arXiv:2107.07930.
    SUPSI, java-consistent-hashing-algorithms 68803f8, ``DxEngine``, with murmur3's finaliser as its hash.
    """

    @cached_property
    def _table(self) -> Positions:
        return self._nodes_of_buckets(self.capacity)

    def _lookup(self, hashes: Words) -> Positions:
        return kernels.lookup(hashes, self._table)
