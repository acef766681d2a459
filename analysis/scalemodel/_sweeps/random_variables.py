"""Refuse the variables of SciPy that a pickle changes: a copy of any `Normal` is the standard normal distribution."""

import copy
import sys
from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType
from typing import Any

from .._base.reprs import is_random_variable
from ..errors import InputTypeError
from .own_code import reachable


def fragile_variables(inputs: Iterable[Any], *, with_globals: bool) -> dict[str, str]:
    """Return the text of each variable that a pickle would change, with the text of its copy.

    Dask and loky also pickle the globals that a notebook's function reads.
    """
    if "scipy.stats" not in sys.modules:
        return {}
    values = _reachable_with_globals(list(inputs)) if with_globals else reachable(inputs)
    pairs = ((variable, copy.copy(variable)) for variable in filter(is_random_variable, values))
    return {str(variable): str(copied) for variable, copied in pairs if type(copied) is not type(variable)}


def refuse_changed(variables: dict[str, str]) -> None:
    """Refuse the first of the `fragile_variables`, if there is any."""
    for variable, copied in variables.items():
        raise InputTypeError(
            f"SciPy would send {variable} to another process as {copied}: create it within the function, or use threads"
        )


def _reachable_with_globals(inputs: list[Any]) -> Iterator[Any]:
    """Yield what is `reachable`, also through the globals of the functions that no worker can import."""
    followed: set[FunctionType] = set()
    while inputs:
        values = list(reachable(inputs))
        yield from values
        functions = {value for value in values if type(value) is FunctionType and _is_sent_whole(value)} - followed
        followed |= functions
        inputs = [function.__globals__.get(name) for function in functions for name in _names(function.__code__)]


def _is_sent_whole(function: FunctionType) -> bool:
    is_local = "<" in function.__qualname__ and not str(function.__module__).startswith("scalemodel.")
    return is_local or function.__module__ == "__main__"


def _names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)
