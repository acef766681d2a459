"""An immutable, hashable mapping for the fields of frozen models, and mappings without their missing values."""

from collections.abc import Hashable, Mapping

from ..errors import InputTypeError
from .check import quoted


class FrozenMapping[K, V](frozendict[K, V]):
    """A `frozendict` that prints as it was typed, so that the repr of a model shows its arguments.

    Examples
    --------
    >>> FrozenMapping({"a": 1})
    {'a': 1}
    """

    def __getitem__(self, key: K) -> V:
        try:
            return super().__getitem__(key)
        except TypeError:
            if isinstance(key, Hashable):
                raise
        raise InputTypeError(f"the key must be a name, such as {quoted(next(iter(self), 'a'))} (got {quoted(key)})")

    def __repr__(self) -> str:
        return repr(dict(self))


def without_none[K, V](mapping: Mapping[K, V | None]) -> dict[K, V]:
    """Return the items whose value is not None."""
    return {key: value for key, value in mapping.items() if value is not None}
