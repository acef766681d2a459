"""The rows of a table of keys: one for each field of a model, and one for each key inside that field."""

import re
import tomllib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal, NamedTuple, get_args

from generated import DOCS
from pydantic import BaseModel
from pydantic.fields import FieldInfo

from scalemodel.plan.file.schema import key_comments
from scalemodel.plan.file.tables.cluster import BOUNDARIES
from scalemodel.plan.file.tables.errors import models_in
from scalemodel.plan.file.tables.values import key_of

from .cells import SHARED_TABLES, code_list, field_default_text, type_text, value_text

EXAMPLE = DOCS.parent / "data" / "every_key.toml"

COMMENTS = key_comments(EXAMPLE.read_text(encoding="utf-8"))
"""The meaning of each key of a cluster, by its canonical path."""

MEANINGS = tomllib.loads(Path(__file__).with_name("meanings.toml").read_text(encoding="utf-8"))
"""The meanings that the example of a cluster does not have, by section and key."""

UNIT_PRICES = {
    **dict.fromkeys(("read_unit", "write_unit"), "money per hour"),
    **dict.fromkeys(("read_request", "write_request"), "money"),
    "byte": "money per byte and month",
    "byte_written": "money per byte",
    "io": "money",
}

FIXED_ENTRIES = {
    "down": dict.fromkeys(("node", "zone", "region"), "share"),
    "traffic_prices": dict.fromkeys(BOUNDARIES, "money per byte"),
    "unit_prices": UNIT_PRICES,
}
"""The mappings whose names a plan cannot choose, with the unit of each entry."""


class Row(NamedTuple):
    """A key, with dots for the tables around it, and the text of its cells. `of` names what takes the key."""

    key: str
    value: str
    default: str = ""
    meaning: str = ""
    of: str = ""


def rows_of(model: type[BaseModel], prefix: str = "") -> Iterator[Row]:
    """Yield the keys of a table without their meanings, each followed by the keys inside it."""
    for name, field in model.model_fields.items():
        yield from field_rows(prefix + key_of(name), field)


def field_rows(key: str, field: FieldInfo) -> Iterator[Row]:
    """Yield the row of one key, and those of the keys inside it."""
    row = Row(key, value_text(field), field_default_text(field))
    entries = FIXED_ENTRIES.get(key.rpartition(".")[2], {}) if row.value.endswith("by name") else {}
    yield row._replace(value="table") if entries else row
    yield from (Row(f"{key}.{name}", unit) for name, unit in entries.items())
    models = [model for model in dict.fromkeys(models_in(field.annotation)) if model not in SHARED_TABLES]
    if len(models) == 1:
        yield from rows_of(models[0], f"{key}.")
    elif models:
        yield from _rows_by_law(models, f"{key}.")


def _rows_by_law(models: Sequence[type[BaseModel]], prefix: str) -> Iterator[Row]:
    """Yield the keys of several tables, among which the key `law` chooses."""
    laws = {get_args(model.model_fields["law"].annotation)[0]: model for model in models}
    literal: Any = Literal
    yield Row(f"{prefix}law", type_text(literal[tuple(laws)]), "required")
    rows = {
        row.key: row._replace(default=f"required for `{law}`") if row.default == "required" else row
        for law, model in laws.items()
        for row in rows_of(model, prefix)
    }
    yield from (row for key, row in rows.items() if key != f"{prefix}law")


def explained(rows: Iterable[Row], meanings: Mapping[str, str], prefix: str = "") -> list[Row]:
    """Return the rows with their meanings, which are stored under the key with a prefix."""
    rows = list(rows)
    if missing_keys := [prefix + row.key for row in rows if prefix + row.key not in meanings]:
        raise LookupError(f"explain {', '.join(missing_keys)} in {EXAMPLE.name} or in key_tables/meanings.toml")
    return [row._replace(meaning=meanings[prefix + row.key]) for row in rows]


def merged(rows_by_owner: Mapping[str, Iterable[Row]]) -> list[Row]:
    """Return each distinct row once, with the owners that have it. The rows of a key and of its inner keys adjoin."""
    owners: dict[Row, list[str]] = {}
    for owner, rows in rows_by_owner.items():
        for row in rows:
            owners.setdefault(row, []).append(owner)
    keys = list(dict.fromkeys(row.key for row in owners))
    return [
        row._replace(of="all" if len(owners[row]) == len(rows_by_owner) else code_list(owners[row]))
        for row in sorted(owners, key=lambda row: (keys.index(row.key.partition(".")[0]), keys.index(row.key)))
    ]


def with_references(rows: Iterable[Row], described: Iterable[Row], reference: str) -> list[Row]:
    """Return the rows with a reference to another section in place of each optional key that it describes alike."""
    alike = {row for row in described if row.default != "required"}
    return [Row(row.key, "", "", reference, row.of) if row in alike else row for row in rows]


def markdown(rows: Iterable[Row], owner_heading: str = "") -> str:
    """Return the rows as a table without empty columns. Keys that are described alike share a row.

    The column `owner_heading` says what takes each key.
    """
    keys: dict[Row, list[str]] = {}
    for row in rows:
        keys.setdefault(row._replace(key=""), []).append(row.key)
    columns = {
        "key": [code_list(names) for names in keys.values()],
        owner_heading: [row.of for row in keys],
        "value": [row.value for row in keys],
        "default": [row.default for row in keys],
        "meaning": [_without_repetitions(row) for row in keys],
    }
    columns = {heading: cells for heading, cells in columns.items() if heading and any(cells)}
    return table_text(list(columns), zip(*columns.values(), strict=True))


def _without_repetitions(row: Row) -> str:
    """Return a meaning without the alias and the list of values, which the page has in other places."""
    meaning = row.meaning.partition("; alias: ")[0]
    subject, _, listed = meaning.partition(": ")
    is_list_of_values = listed and all(f"`{word}`" in row.value for word in re.split(", | or ", listed))
    return subject if is_list_of_values else meaning


def table_text(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a Markdown table."""
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |" for cells in (headings, *rows)]
    return "\n".join([lines[0], "|---" * len(headings) + "|", *lines[1:]]) + "\n"
