"""Convert the flags and numbers of a call to the types that its annotations name.

A row of a frame has only floats, a compact column has narrow integers that overflow, and any text is true.
"""

import math
import sys
from collections.abc import Callable
from types import FunctionType, NoneType
from typing import Any, NamedTuple

import numpy as np

from ..errors import InputTypeError
from .check import is_na, must_be, quoted, warn
from .lazy import imported_annotations, imported_members

FALSE_WORDS = frozenset({"false", "no", "off", "0", "n", "f", ""})


class ScalarParameter(NamedTuple):
    """A parameter that takes a flag or a number. Values of the `plain_types` need no conversion."""

    position: int
    name: str
    plain_types: frozenset[type]
    convert: Callable[[Any, str], Any]


def scalar_parameters(function: FunctionType) -> list[ScalarParameter]:
    """Return the parameters of a function that take a flag, a count or another number, in their order."""
    code = function.__code__
    annotations = imported_annotations(function)
    parameters = []
    for index, name in enumerate(code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]):
        kinds = [kind for kind in imported_members(annotations.get(name)) if kind is not NoneType]
        position = index if index < code.co_argcount else sys.maxsize
        if kinds == [bool]:
            parameters.append(ScalarParameter(position, name, frozenset({bool, NoneType}), flag_of))
        elif bytes in kinds:  # a key or an array, whose own checks know its types
            continue
        elif float in kinds:
            parameters.append(ScalarParameter(position, name, frozenset({float, int, NoneType}), _number))
        elif int in kinds:
            parameters.append(ScalarParameter(position, name, frozenset({int, NoneType}), _count))
    return parameters


def with_plain_scalars(
    parameters: list[ScalarParameter], args: tuple[Any, ...], kwargs: dict[str, Any]
) -> tuple[Any, ...]:
    """Return the converted positional arguments, and convert the keywords in place."""
    for position, name, plain_types, convert in parameters:
        if position < len(args):
            if type(args[position]) not in plain_types:
                args = (*args[:position], convert(args[position], name), *args[position + 1 :])
        elif name in kwargs and type(kwargs[name]) not in plain_types:
            kwargs[name] = convert(kwargs[name], name)
    return args


def _number(value: Any, name: str) -> Any:
    """Widen a number of numpy. One of 64 bits keeps its type, so that a model prints as saved notebooks have it."""
    if isinstance(value, np.generic | np.ndarray) and value.dtype.kind in "iuf" and not value.ndim:
        is_wide = isinstance(value, np.generic) and value.itemsize >= 8
        return value if is_wide or np.ma.is_masked(value) else value.item()
    return value


def _count(value: Any, name: str) -> Any:
    """Return a whole float as an int. Other floats are left to the function, whose message knows the range."""
    number = value if type(value) is np.int32 else _number(value, name)  # wide enough for a count
    return int(number) if isinstance(number, float) and number.is_integer() and abs(number) < 2**64 else number


def flag_of(value: Any, name: str) -> Any:
    """Return 0 or 1 as a bool. Refuse a missing value, and say how a text or another number is read."""
    if isinstance(value, bool | np.bool_):
        return value
    number = _number(value, name)
    if is_na(value) or (isinstance(number, float) and math.isnan(number)):
        raise InputTypeError(must_be(name, "True or False", value))
    if not isinstance(number, str | int | float | np.number):
        return value
    flag = value.strip().lower() not in FALSE_WORDS if isinstance(value, str) else bool(number)
    if number != flag:
        warn(f"{name} is {quoted(value)}, which is read as {flag}: pass True or False")
    return flag
