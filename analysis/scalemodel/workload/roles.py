"""The roles that the fields of a log can have, and how users name them."""

import re
from collections.abc import Mapping
from numbers import Integral
from typing import Any

from .._base.check import known, must_be, quoted
from ..errors import InputError, InputTypeError

ROLES = ("key", "size", "time", "write", "operation", "status", "ttl")

Fields = tuple[Any, ...]
"""The names of the fields of one role. A field without a name has its number as text, counted from "1"."""

RequestedFields = dict[str, Fields]
"""The roles to read, each with the fields that the user has named. A role without fields is left to a guess."""


class Position(str):
    """A number that was given as an integer. It counts the fields, even if one has this number as its name."""


def named_fields(options: Mapping[str, Any]) -> RequestedFields:
    """Return the fields of each role that some options name.

    Examples
    --------
    >>> named_fields({"key": ["host", "path"], "time": "1,2", "size": 5, "ttl": None})
    {'key': ('host', 'path'), 'time': ('1', '2'), 'size': ('5',)}
    """
    fields_by_role = {}
    for role, value in options.items():
        known(role, ROLES, f"column option {role!r}")
        if value is None:
            continue
        names = value if isinstance(value, list | tuple) else [value]
        if not names or any(isinstance(name, bool) or not isinstance(name, str | Integral) for name in names):
            raise InputTypeError(must_be(role, "the name or the number of a field, or a list of them", value))
        fields_by_role[role] = checked_fields(role, tuple(field for name in names for field in _split(name)))
    return fields_by_role


def _split(name: str | Integral) -> list[str]:
    """Split a list of numbers. Only a table can tell whether the comma in another text belongs to a name."""
    if not isinstance(name, str):
        return [Position(name)]
    return re.findall(r"\d+", name) if re.fullmatch(r"\d+(?:, ?\d+)+", name) else [name]


def checked_fields(role: str, fields: Fields) -> Fields:
    """Refuse more fields than a role can have."""
    if role == "time" and len(fields) > 2:
        raise InputError(f"time takes one field, or a date and a time of day (got {quoted(list(fields))})")
    if role not in ("key", "time") and len(fields) > 1:
        raise InputError(f"{role} takes one field (got {quoted(list(fields))})")
    return fields


def are_numbers(fields: Fields) -> bool:
    """Return whether there are fields, and all are named by their numbers."""
    return bool(fields) and all(str(field).isdecimal() for field in fields)
