"""Attributes of a public class that an internal record computes."""

from collections.abc import Callable
from functools import cached_property
from operator import attrgetter
from typing import Any, cast


def forwarded[T](holder: str, figure: Callable[[Any], T]) -> T:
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
