"""Write the arguments, result and near twins of a main function into the page of its model, from its docstring.

The name of a generated part, such as `<!-- placement.balance -->`, is that of the function, class or method.
"""

import inspect
import re
from collections.abc import Iterator
from functools import reduce
from textwrap import dedent, indent
from typing import Any

from generated import PART
from website.api import signature, summary

import scalemodel

SECTION = re.compile(r"^(\w[\w ]*)\n-{3,}\n", re.MULTILINE)
ENTRY = re.compile(r"^(\S.*?)(?: : (.+))?\n((?:(?: +.*)?\n)*)", re.MULTILINE)


def with_function_entries(text: str) -> str:
    """Return the page of a model with its entries up to date."""
    return PART.sub(lambda match: f"<!-- {match[1]} -->\n\n{_entry(match[1])}\n<!-- end -->", text)


def sections_of(member: Any) -> dict[str, str]:
    """Return the sections of a docstring by their titles, such as "Parameters"."""
    _, *parts = SECTION.split(f"{inspect.getdoc(member)}\n")
    return dict(zip(parts[::2], parts[1::2], strict=True))


def _entry(name: str) -> str:
    wrapped: Any = reduce(getattr, name.split("."), scalemodel)
    member = inspect.unwrap(wrapped)
    sections = sections_of(member)
    blocks = [
        "\n".join(_arguments(sections.get("Parameters", ""))),
        *_results(sections.get("Returns", "")),
        _related(sections.get("See Also", "")),
    ]
    details = "\n\n".join(filter(None, blocks)).replace("``", "`")
    return (
        f"### `{name}`\n\n`{name.rpartition('.')[2]}{signature(member)}`\n\n{summary(member)}\n\n"
        f"<details><summary>Details</summary>\n\n{details}\n\n</details>\n"
    )


def _arguments(section: str) -> Iterator[str]:
    for names, kind, description in ENTRY.findall(section):
        body = indent(dedent(description).strip(), "  ")
        yield f"- `{names.replace('\\', '')}` ({kind}):\n{body}"


def _related(section: str) -> str:
    items = [f"- `{name.removeprefix('scalemodel.')}`: {use}" for name, use, _ in ENTRY.findall(section)]
    return "\n".join(["See also:\n", *items]) if items else ""


def _results(section: str) -> Iterator[str]:
    for kind, _, description in ENTRY.findall(section):
        yield f"Returns `{kind}`. {dedent(description).strip()}"
