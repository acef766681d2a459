"""The figures of an answer as typed attributes."""

from collections.abc import Callable
from typing import Any, Self, overload

import numpy as np

from ...._base.forwarded import forwarded


class Figure[T]:
    """A descriptor that exposes ``answer._numbers[name]`` as the documented attribute ``answer.name``, or None."""

    def __init__(self, description: str) -> None:
        self.__doc__ = description

    def __set_name__(self, owner: Any, name: str) -> None:
        self._name = name

    @overload
    def __get__(self, answer: None, owner: type) -> Self: ...
    @overload
    def __get__(self, answer: object, owner: type) -> T: ...

    def __get__(self, answer: Any, owner: type) -> Any:
        if answer is None:
            return self
        value = answer._numbers.get(self._name)
        return value.item() if isinstance(value, np.generic) else value


def from_analysis[T](figure: Callable[[Any], T]) -> T:
    """Return a public attribute of an answer that reads a property of its analysis."""
    return forwarded("_analysis", figure)
