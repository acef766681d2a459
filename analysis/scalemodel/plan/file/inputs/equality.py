"""The digest by which plans are compared: of what they built, and not of how it was written."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from numbers import Real
from typing import Any

from ...._sweeps.value_digest import _ValueWalk
from ....stores.listings import Listing
from ....workload.traced import Recording
from ...cluster_model.design.calibration import Calibration
from ...history.history import History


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
            value = replace(value, name="")
        return super()._parts(value)


def built_digest(parts: tuple[Any, ...]) -> bytes | None:
    """Return the digest of a plan's parts, or None if one has no pickle."""
    try:
        return _BuiltValueWalk().digest(parts)
    except Exception:  # unpicklable objects raise various errors
        return None
