"""Write each key of a cluster's plan, with its unit, default and meaning, into reference/keys.md."""

import tomllib
import types
from collections.abc import Iterator
from datetime import date
from typing import Any, Literal, Union, get_args, get_origin

from generated import DOCS, with_parts
from pydantic import BaseModel
from pydantic.fields import FieldInfo

from scalemodel.display import format_time
from scalemodel.plan.file import PlanTables, models_in
from scalemodel.plan.file.schema import key_comments
from scalemodel.plan.file.tables.latency import DistributionTable
from scalemodel.plan.file.tables.timeline import DateOrHorizon
from scalemodel.plan.file.tables.values import Amount, Bandwidth, Throughput
from scalemodel.plan.values.names import KEY_ALIASES, TABLE_ALIASES
from scalemodel.stores import STORES

PAGE = DOCS / "reference" / "keys.md"
EXAMPLE = PAGE.parents[2] / "data" / "every_key.toml"

UNITS = {
    "seconds": "time",
    "bytes": "bytes",
    "share": "share",
    "count": "number",
    "times": "multiple of the mean",
    "money": "money",
    "rate": "requests per second",
}
"""What an amount is, by its kind."""

UNITS_BY_CLASS = {Bandwidth: "bytes per second", Throughput: "bytes per second", DateOrHorizon: "time or date"}
"""The amounts that their kind does not describe."""

UNITS_BY_KEY = {"observed.iops": "operations per second"}
"""The rates that do not count requests."""

EVENTS = {
    "events.times": "load as a multiple of the mean load at that time (default: the peak)",
    "events.in": "time until the event, or its date",
    "events.tolerate": "failure to tolerate during the event, with all targets met",
    "events.lasting": "whether times multiplies the mean, the peak and later events from that date on",
}
"""What a table for one event has. An event can also be a number: its load in times the mean."""

READERS = {
    "title": "the heading of every answer",
    "selector": "`observe` and `export`",
    "cluster.rebalance_bandwidth": "`ask moving-data` and `ask data-loss`",
    **dict.fromkeys(("risks.failures_per_year", "risks.repair"), "`ask data-loss`"),
    **dict.fromkeys(("placement.least_shards", "placement.most_nodes"), "the options of `evaluate`, and every search"),
    **dict.fromkeys(("placement.advised_fill", "placement.advised_data"), "a warning of `evaluate`"),
    "explore": "`explore`, `optimize` and `pareto`; its `horizon` and `machine` also by `forecast` and `evaluate`",
    "alternatives": "`compare`",
}
"""The keys and tables that change no figure or check of the verdict, each with what reads it. A test tries them all."""

NEUTRAL_OPTIONS = ("hash", "mode", "capacity", "buckets", "removed")
"""The options of schemes that decide which node has a key, but not how many keys a node has."""

BETTER = {usual: other for other, usual in TABLE_ALIASES.items()}

BY_A_STORE = {rule.key for store in STORES.values() for rule in store.rules}


def written() -> str:
    """Return the page with the tables of a cluster up to date."""
    return with_parts(PAGE, lambda _: _cluster_tables())


def _cluster_tables() -> str:
    comments = key_comments(EXAMPLE.read_text(encoding="utf-8")) | EVENTS
    text = _table(PlanTables, "", comments, ("title", "system", "selector"))
    for name, field in PlanTables.model_fields.items():
        models = [model for model in models_in(field.annotation) if model is not DistributionTable]
        if models:
            heading = f"{BETTER.get(name, name)}{'.NAME' * (name in ('tables', 'events'))}"
            text += f"\n### [{heading}]\n\n" + _table(models[0], name, comments)
    return text + _readers_table()


def _readers_table() -> str:
    keys_by_reader: dict[str, list[str]] = {}
    for key, reader in READERS.items():
        keys_by_reader.setdefault(reader, []).append(f"`{key}`")
    options = ", ".join(f"`{option}`" for option in NEUTRAL_OPTIONS)
    return (
        "\n### Keys outside the verdict\n\n"
        "Every other key can change a figure or a check of the verdict.\n\n"
        "| key | read by |\n|---|---|\n"
        + "".join(f"| {', '.join(keys)} | {reader} |\n" for reader, keys in keys_by_reader.items())
        + f"| the scheme options {options} | `plan.design.placement`, which `ask moving-data` uses |\n"
    )


def _table(model: type[BaseModel], name: str, comments: dict[str, str], only: tuple[str, ...] = ()) -> str:
    rows = ["| key | value | default | meaning |", "|---|---|---|---|"]
    used = tomllib.loads(EXAMPLE.read_text("utf-8")).get(BETTER.get(name, name), {})
    newer = {usual: other for other, usual in KEY_ALIASES.get(name, {}).items() if other in used}
    for key, field in model.model_fields.items():
        if not only or key in only:
            path = f"{name}.{key.rstrip('_')}".lstrip(".")
            shown = newer.get(key, key.rstrip("_"))
            value = UNITS_BY_KEY.get(path, _value(field))
            cells = [f"`{shown}`", value, _default(path, field), comments.get(path, "")]
            rows.append(f"| {' | '.join(cell.replace('|', chr(92) + '|') for cell in cells)} |")
    return "\n".join(rows) + "\n"


def _value(field: FieldInfo) -> str:
    """Return what a key may have: units, words, or what a table or a list holds."""
    amounts = [_unit(each) for each in field.metadata if isinstance(each, Amount)]
    return amounts[0] if amounts else " or ".join(dict.fromkeys(_kinds(field.annotation)))


def _unit(amount: Amount) -> str:
    return UNITS_BY_CLASS.get(type(amount), UNITS[amount.kind])


def _kinds(annotation: Any) -> Iterator[str]:
    origin, inner = get_origin(annotation), get_args(annotation)
    if origin in (Union, types.UnionType):
        for each in inner:
            yield from _kinds(each)
    elif origin is Literal:
        yield ", ".join(f"`{each}`" for each in inner)
    elif amounts := [each for each in getattr(annotation, "__metadata__", ()) if isinstance(each, Amount)]:
        yield _unit(amounts[0])
    elif hasattr(annotation, "__metadata__"):
        yield from _kinds(inner[0])
    elif origin in (list, tuple):
        yield f"list ({' or '.join(dict.fromkeys(_kinds(inner[0])))})"
    elif origin is dict:
        yield f"{' or '.join(_kinds(inner[1]))} by name"
    elif isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield "percentiles or distribution" if annotation is DistributionTable else "table"
    elif annotation is not type(None):
        yield {date: "date", str: "text", bool: "`true`, `false`", int: "number", float: "number"}.get(
            annotation, "value"
        )


def _default(path: str, field: FieldInfo) -> str:
    """Return what counts where a plan leaves out a key."""
    if path in BY_A_STORE or path.partition(".")[0] in BY_A_STORE:
        return "*store*"
    if field.is_required():
        return "required"
    if field.default in (None, "", ()) or field.default_factory is not None:
        return ""
    if _value(field) == "time":
        return f"`{format_time(field.default)}`"
    if isinstance(field.default, bool):
        return f"`{str(field.default).lower()}`"
    return f"`{field.default:g}`" if isinstance(field.default, float) else f"`{field.default}`"


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
