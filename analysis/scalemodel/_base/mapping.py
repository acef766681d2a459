"""An immutable, hashable mapping for the fields of frozen models, and small functions of mappings."""

from collections.abc import Hashable, Iterable, Iterator, Mapping

from ..errors import InputTypeError
from .check import quoted


class FrozenMapping[K, V](Mapping[K, V]):
    """An immutable mapping that can be hashed and pickled.

    A `frozendict` cannot replace it in a public model: that prints its own name in the model's repr, and an
    earlier pickle would load as an empty one.

    Examples
    --------
    >>> FrozenMapping({"a": 1}) == {"a": 1}, hash(FrozenMapping({"a": 1})) == hash(FrozenMapping({"a": 1}))
    (True, True)
    """

    def __init__(self, items: Mapping[K, V]) -> None:
        self._items = dict(items)

    def __getitem__(self, key: K) -> V:
        try:
            return self._items[key]
        except TypeError:
            if isinstance(key, Hashable):
                raise
        raise InputTypeError(f"the key must be a name, such as {quoted(next(iter(self), 'a'))} (got {quoted(key)})")

    def __iter__(self) -> Iterator[K]:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __hash__(self) -> int:
        return hash(frozendict(self._items))

    def __repr__(self) -> str:
        return repr(self._items)


def without_none[K, V](mapping: Mapping[K, V | None]) -> dict[K, V]:
    """Return the items whose value is not None."""
    return {key: value for key, value in mapping.items() if value is not None}


def all_keys[K](mappings: Iterable[Iterable[K]]) -> list[K]:
    """Return the keys of some mappings, or the items of other collections, each once and in their order."""
    return list(dict.fromkeys(key for mapping in mappings for key in mapping))
