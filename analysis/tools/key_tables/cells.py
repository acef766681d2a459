"""The text of a key's value and of its default, from its type."""

import math
import types
from collections.abc import Iterable, Iterator
from datetime import date
from typing import Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from scalemodel._io.files import HeldData
from scalemodel._values.amount import Amount, Bandwidth, BytePrice, Throughput, YearlyGrowth
from scalemodel.display import format_time
from scalemodel.plan.file.tables.components import CallTable
from scalemodel.plan.file.tables.latency import DistributionTable
from scalemodel.plan.file.tables.timeline import DateOrHorizon

UNITS = {
    "seconds": "time",
    "bytes": "bytes",
    "share": "share",
    "count": "number",
    "times": "multiple of the mean",
    "money": "money per year",
    "rate": "requests per second",
}
"""What an amount is, by its kind."""

UNITS_BY_CLASS = {
    Bandwidth: "bytes per second",
    Throughput: "bytes per second",
    DateOrHorizon: "time or date",
    YearlyGrowth: "share per year",
    BytePrice: "money per byte",
}
"""The amounts that their kind does not describe."""

SHARED_TABLES = {DistributionTable: "[distribution](#latency-distributions)", CallTable: "[call](#calls)"}
"""The tables that many keys take. Their own keys are listed once, in the linked section."""

BYTE_UNITS = {"MB": 10**6, "kB": 1000, "KiB": 1024, "B": 1}
"""A default is written in the first of these units in which it is a whole number."""

PLAIN_TYPES = {date: "date", str: "text", bool: "`true`, `false`", int: "number", float: "number", Any: "value"}


def code_list(names: Iterable[str]) -> str:
    """Return names as code, separated by commas."""
    return ", ".join(f"`{name}`" for name in names)


def value_text(field: FieldInfo) -> str:
    """Return what a key may have: units, words, or what a table or a list holds."""
    amounts = [_unit(each) for each in field.metadata if isinstance(each, Amount)]
    return amounts[0] if amounts else type_text(field.annotation)


def type_text(annotation: Any) -> str:
    """Return the values of a type that a file can have."""
    return " or ".join(dict.fromkeys(_kinds(annotation)))


def _unit(amount: Amount) -> str:
    return UNITS_BY_CLASS.get(type(amount), UNITS[amount.kind])


def _kinds(annotation: Any) -> Iterator[str]:
    origin, inner = get_origin(annotation), get_args(annotation)
    if origin in (Union, types.UnionType):
        for each in inner:
            yield from _kinds(each)
    elif origin is Literal:
        yield code_list(inner)
    elif amounts := [each for each in getattr(annotation, "__metadata__", ()) if isinstance(each, Amount)]:
        yield _unit(amounts[0])
    elif hasattr(annotation, "__metadata__"):
        yield from _kinds(inner[0])
    elif origin in (list, tuple):
        yield f"list ({type_text(inner[0])})"
    elif origin is dict:
        yield f"{type_text(inner[1])} by name"
    elif isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield SHARED_TABLES.get(annotation, "table")
    elif annotation not in (type(None), HeldData):  # only Python can pass data in place of a file
        yield PLAIN_TYPES[annotation]


def field_default_text(field: FieldInfo) -> str:
    """Return what counts where a plan leaves out the key of a field."""
    if field.is_required():
        return "required"
    return "" if field.default_factory is not None else default_text(field.default, value_text(field))


def default_text(default: Any, unit: str) -> str:
    """Return a default as a plan would state it; empty if it only means that the key is not set."""
    if default in (None, "", (), math.inf) or isinstance(default, BaseModel):
        return ""
    if isinstance(default, bool):
        return f"`{str(default).lower()}`"
    if unit == "time":
        return f"`{format_time(default) if default else 0}`"
    if unit.startswith("bytes"):
        name, size = next((name, size) for name, size in BYTE_UNITS.items() if default % size == 0)
        return f"`{default / size:g} {name}{'/s' * unit.endswith('per second')}`"
    if unit.startswith("share") and default:
        return f"`{100 * default:g}%`"
    return f"`{default:g}`" if isinstance(default, float) else f"`{default}`"
