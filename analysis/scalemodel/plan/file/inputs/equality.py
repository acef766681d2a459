"""The digest by which plans are compared: of what they built, and not of how it was written."""

import hashlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import fields, replace
from numbers import Real
from typing import Any
from weakref import WeakKeyDictionary

from numpy.typing import NDArray

from ...._sweeps.value_digest import _ValueWalk, uncached_state
from ....stores.listings import Listing
from ....workload.traced import Recording
from ...cluster_model.design.calibration import Calibration
from ...history.history import History
lazy from ....workload import Trace

VALUES_PER_BLOCK = 2**16

_TRACE_DIGESTS: WeakKeyDictionary[Trace, bytes] = WeakKeyDictionary()
"""Changed copies of a plan share its trace, which can have millions of keys."""


class _BuiltValueWalk(_ValueWalk):
    """Ignores the types of numbers, the order of keys, and the tables and files that values were read from."""

    def digest(self, value: Any) -> bytes:
        """Return the digest of a value."""
        return super().digest(float(value) if isinstance(value, Real) else value)

    def _parts(self, value: Any) -> Iterable[bytes]:
        if isinstance(value, Mapping):
            return sorted(map(self.digest, value.items()))
        if isinstance(value, Calibration):
            value = replace(value, observation={}, plan_tables={}, design_tables={}, context_keys=())
        if isinstance(value, History):
            value = replace(value, reading=None)
        if isinstance(value, Listing):
            value = replace(value, notes=())
        if isinstance(value, Recording):
            return [self.digest(uncached_state(value) | {"name": "", "trace": _trace_digest(value.trace)})]
        return super()._parts(value)


def _trace_digest(trace: Trace) -> bytes:
    """Return the digest of a trace's requests and keys, column by column."""
    if trace not in _TRACE_DIGESTS:
        digest = hashlib.sha256()
        for column in fields(trace):
            for part in _column_parts(getattr(trace, column.name)):
                digest.update(part)
        _TRACE_DIGESTS[trace] = digest.digest()
    return _TRACE_DIGESTS[trace]


def _column_parts(values: NDArray[Any] | None) -> Iterator[bytes]:
    """Yield the type, the length and the values of a column. Blocks limit the memory of the copies."""
    if values is None:
        yield b"None"
        return
    yield f"{values.dtype}{values.shape}".encode()
    for start in range(0, len(values), VALUES_PER_BLOCK):
        block = values[start : start + VALUES_PER_BLOCK]
        yield ascii(block.tolist()).encode() if block.dtype.hasobject else block.tobytes()


def built_digest(parts: tuple[Any, ...]) -> bytes | None:
    """Return the digest of a plan's parts, or None if one has no pickle."""
    try:
        return _BuiltValueWalk().digest(parts)
    except Exception:  # unpicklable objects raise various errors
        return None
