"""What the repr of an object says about it, although another release or processor has printed that repr.

Stored sweeps compare objects in this way if their stated keys are not recorded, as in all folders up to 0.3.0.
"""

import ast
import dataclasses
import math
import re
from collections.abc import Collection, Iterator, Mapping
from functools import partial
from typing import Any

import numpy as np

from .former_names import first_released_name
from .value_digest import LIBRARY_PREFIX

RELATIVE_TOLERANCE = 1e-9

COMPUTING_PACKAGES = tuple(f"{LIBRARY_PREFIX}{name}." for name in ("plan", "services", "stores", "measured"))

KEYS_AFTER_0_3 = {"latency.contention": ("Latencies", "contention")}
"""Keys that no plan of an older folder can have stated, each with the field that the library otherwise fills in."""

_DECIMAL = re.compile(r"(\d+\.\d+(?:e[-+]\d+)?)")
_NUMPY_NUMBER = re.compile(r"\bnp\.(u?int(?:8|16|32|64)|float(?:16|32|64))\((-?(?:\d[\d.]*(?:e[-+]\d+)?|inf))\)")
_SHORT_NUMBER = re.compile(r"\bnp\.(?:u?int8|u?int16|float16)\(")


def differs_by_rounding(new: str, old: str) -> bool:
    """Return whether two texts differ, but only in the last digits of their numbers."""
    new_pieces, old_pieces = map(_DECIMAL.split, (new, old))
    if new == old or new_pieces[::2] != old_pieces[::2]:
        return False
    return all(map(_is_close, new_pieces[1::2], old_pieces[1::2]))


def _is_close(new: Any, old: Any) -> bool:
    return math.isclose(float(new), float(old), rel_tol=RELATIVE_TOLERANCE)


def with_plain_numbers(text: str) -> str:
    """Write the numbers of numpy in a repr as plain ones. Up to 0.13.0, a model kept them in any type.

    Examples
    --------
    >>> with_plain_numbers("Repair(time=np.float32(0.1), crews=np.int16(2))")
    'Repair(time=0.10000000149011612, crews=2)'
    """
    return _NUMPY_NUMBER.sub(lambda match: repr(np.dtype(match[1]).type(match[2]).item()), text)


def may_have_overflowed(new: str, old: str) -> bool:
    """Return whether an old repr has a number of at most 16 bits that is now widened."""
    return len(_SHORT_NUMBER.findall(old)) > len(_SHORT_NUMBER.findall(new))


def may_be_computed(value: Any, text: str) -> bool:
    """Return whether a value holds figures that another release may have corrected, given its repr.

    Such figures are a plan's defaults and prices, measurements, and any result whose repr is only a summary.
    """
    has_computed_part = any(type(part).__module__.startswith(COMPUTING_PACKAGES) for part in _parts(value))
    return has_computed_part or not is_shown_by(value, text, text)


def is_shown_by(value: Any, new: str, old: str, stated: Collection[str] | None = None) -> bool:
    """Return whether an old repr shows all of a value, whose own repr is `new`.

    A field that the old repr lacks must have its default, or belong to a later key that the plan has not `stated`.
    A summary or a shortened array shows too little.
    """
    unstated_fields = {
        field
        for key, field in KEYS_AFTER_0_3.items()
        if stated is not None and not any(stated_key.endswith(key) for stated_key in stated)
    }
    default_fields = set()
    other_fields = set()
    for part in filter(dataclasses.is_dataclass, _parts(value)):
        kind = type(part).__name__
        for field in dataclasses.fields(part):
            if _has_default(part, field) or (kind, field.name) in unstated_fields:
                default_fields.add((kind, field.name))
            elif field.repr:
                other_fields.add((kind, field.name))
            elif field.init and field.compare and kind != "Placing":  # a store is shown by its printed rules
                return False
    return "..." not in new and _same_expression(new, old, default_fields - other_fields)


def same_repr(new: str, old: str) -> bool:
    """Return whether two reprs are the same, apart from rounding and former names.

    Examples
    --------
    >>> same_repr("Targets(cost=6)", "Promises(cost=6.0)"), same_repr("Targets(cost=6)", "Targets(cost=7)")
    (True, False)
    """
    return new == old or differs_by_rounding(new, old) or _same_expression(new, old, ())


def _parts(value: Any) -> Iterator[Any]:
    """Yield a value and the values that its repr contains."""
    waiting = [value]
    visited = {}
    while waiting:
        part = waiting.pop()
        if id(part) in visited or isinstance(part, type):
            continue
        visited[id(part)] = part  # the reference prevents the reuse of the id
        yield part
        if dataclasses.is_dataclass(part):
            waiting += [getattr(part, field.name, None) for field in dataclasses.fields(part) if field.repr]
        elif isinstance(part, Mapping):
            waiting += part.values()
        elif isinstance(part, list | tuple | set | frozenset):
            waiting += part
        elif isinstance(part, partial):
            waiting += [part.args, part.keywords]
        elif not callable(part) and not type(part).__module__.startswith(LIBRARY_PREFIX):  # it may hold a plan
            waiting += getattr(part, "__dict__", {}).values()


def _has_default(owner: Any, field: dataclasses.Field[Any]) -> bool:
    default = field.default if field.default_factory is dataclasses.MISSING else field.default_factory()
    try:
        return bool(getattr(owner, field.name, default) == default)
    except ValueError:  # an array
        return False


def _same_expression(new: str, old: str, optional_fields: Collection[tuple[str, str]]) -> bool:
    """Compare two reprs as expressions. The old one may lack some fields, each given as its class and its name."""

    def same(new: Any, old: Any) -> bool:
        if isinstance(new, ast.Call) and isinstance(old, ast.Call):
            return same([new.func, new.args], [old.func, old.args]) and same_fields(new, old)
        if isinstance(new, ast.Name) and isinstance(old, ast.Name):
            return first_released_name(new.id) == first_released_name(old.id)
        if isinstance(new, list) and isinstance(old, list):
            return len(new) == len(old) and all(map(same, new, old))
        if isinstance(new, ast.AST):
            return type(new) is type(old) and all(same(getattr(new, k), getattr(old, k)) for k in new._fields)
        return _is_close(new, old) if isinstance(new, float) and isinstance(old, float) else bool(new == old)

    def same_fields(new: ast.Call, old: ast.Call) -> bool:
        old_fields = {first_released_name(field.arg or ""): field.value for field in old.keywords}
        for field in new.keywords:
            old_value = old_fields.pop(first_released_name(field.arg or ""), None)
            is_left_out = old_value is None and (ast.unparse(new.func), field.arg) in optional_fields
            if not is_left_out and not same(field.value, old_value):
                return False
        return not old_fields

    try:
        return same(ast.parse(new, mode="eval"), ast.parse(old, mode="eval"))
    except (SyntaxError, ValueError, RecursionError, MemoryError):  # a summary, or the first of several lines
        return False
