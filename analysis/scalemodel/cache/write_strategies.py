"""Write strategies: how a write affects the cached entry."""

from typing import NamedTuple

from .._base import check as _check
from ..workload.operations import DELETES, STORES


class _WriteEffect(NamedTuple):
    """What a write does to the cache."""

    stores_value: bool
    drops_entry: bool
    delays_origin_write: bool

    @property
    def operation(self) -> int:
        """The same effect as the operation of a log."""
        return STORES * self.stores_value | DELETES * self.drops_entry


STRATEGIES = {
    "cache-aside": _WriteEffect(False, True, False),
    "read-through": _WriteEffect(False, True, False),
    "write-through": _WriteEffect(True, False, False),
    "write-back": _WriteEffect(True, False, True),
    "write-around": _WriteEffect(False, False, False),
}
"""Strategies by name.

- cache-aside, read-through: a write goes to the origin and invalidates the entry. The two differ in who fills the
  cache, not in its contents.
- write-through: a write goes to both the origin and the cache.
- write-back: a write goes to the cache, and is flushed to the origin on eviction or after a delay.
- write-around: a write goes only to the origin, and the entry is stale until it expires or is evicted.
"""


def strategy_of(name: str) -> _WriteEffect:
    """Look up a write strategy by its name."""
    _check.known(name, STRATEGIES, f"write strategy {_check.quoted(name)}")
    return STRATEGIES[name]
