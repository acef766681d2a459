"""The names of a public class: those that the manual teaches, and those that an internal record computes."""

from collections.abc import Callable
from functools import cached_property
from operator import attrgetter
from typing import Any, ClassVar, TypeVar, cast

from .pickled import OfOneRelease

T = TypeVar("T")


class Taught(OfOneRelease):
    """An object whose completion and API page show only the names in `_documented_names`. Its other names work as well.

    A subclass lists the names that it adds to those of its base, unless it sets ``inherits_names=False``.
    """

    _documented_names: ClassVar[tuple[str, ...]] = ()

    def __init_subclass__(cls, *, inherits_names: bool = True, **options: Any) -> None:
        super().__init_subclass__(**options)
        inherited = (
            next(base._documented_names for base in cls.__bases__ if issubclass(base, Taught)) if inherits_names else ()
        )
        cls._documented_names = (*inherited, *vars(cls).get("_documented_names", ()))

    def __dir__(self) -> list[str]:
        return [*self._documented_names, *(name for name in super().__dir__() if name.startswith("_"))]


def forwarded(holder: str, figure: Callable[[Any], T]) -> T:
    """Return a property that reads a property of the record in the attribute `holder`, with its type and docstring.

    Examples
    --------
    >>> class Record:
    ...     @property
    ...     def size(self) -> int:
    ...         return 3
    >>> class Public:
    ...     _record = Record()
    ...     nodes = forwarded("_record", Record.size)
    >>> Public().nodes
    3
    """
    function: Any = figure.func if isinstance(figure, cached_property) else cast(property, figure).fget
    return cast(T, property(attrgetter(f"{holder}.{function.__name__}"), doc=function.__doc__))
