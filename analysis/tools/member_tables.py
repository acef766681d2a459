"""Write a line for each attribute and method of a class into its page in docs/api/.

The generated part begins with a line such as `<!-- members of plan.Evaluation -->`.
"""

import inspect
import re
from collections.abc import Iterator
from functools import reduce
from typing import Any

from function_entries import ENTRY, sections_of
from website.api import cell, first_paragraph, signature, summary

import scalemodel

MEMBERS = re.compile(r"^<!-- members of ([\w.]+) -->\n.*?^<!-- end -->$", re.MULTILINE | re.DOTALL)


def with_member_tables(text: str) -> str:
    """Return an API page with its tables of members up to date."""
    return MEMBERS.sub(lambda match: f"<!-- members of {match[1]} -->\n\n{_table(match[1])}\n<!-- end -->", text)


def _table(name: str) -> str:
    wrapped: Any = reduce(getattr, name.split("."), scalemodel)
    kind = inspect.unwrap(wrapped)
    rows = [*_fields(kind), *_properties(kind), *_methods(kind)]
    return "| member | purpose |\n|---|---|\n" + "".join(
        f"| {cell(member)} | {cell(purpose)} |\n" for member, purpose in rows
    )


def _fields(kind: type) -> Iterator[tuple[str, str]]:
    """Yield the fields, which only the docstring of the class describes."""
    for names, _, description in ENTRY.findall(sections_of(kind).get("Attributes", "")):
        yield ", ".join(f"`{name}`" for name in names.split(", ")), first_paragraph(description)


def _properties(kind: type) -> Iterator[tuple[str, str]]:
    for name, member in _public_members(kind):
        if not callable(member):
            yield f"`{name}`", summary(member)


def _methods(kind: type) -> Iterator[tuple[str, str]]:
    for name, member in _public_members(kind):
        if callable(member):
            yield f"`{name}{signature(member)}`", summary(member)


def _public_members(kind: type) -> list[tuple[str, Any]]:
    fields = getattr(kind, "__dataclass_fields__", ())
    return [(name, getattr(kind, name)) for name in dir(kind) if not name.startswith("_") and name not in fields]
