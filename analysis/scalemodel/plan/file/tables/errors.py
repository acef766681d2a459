"""Error messages for a plan's file: one sentence, with the names that the file uses."""

import re
from collections.abc import Iterator
from typing import Any, get_args, get_origin

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from ...._base import check as _check
from ...._base.check import nearest
from ...._values.amount import KEY_PLACEHOLDER
from ....errors import InputError
from .names import KEY_ALIASES
from .values import key_of

SYNONYMS = {
    "ram": "memory",
    "replication_factor": "replicas",
    "vnodes": "num_tokens",
    "reads": "read_fraction",
    "maxclients": "max_connections",
    "pool_size": "pool",
}
"""Common words for keys that have a quite different name here."""

COMPONENT_SYNONYMS = {
    **dict.fromkeys(("replicas", "instances", "pods", "servers"), "nodes"),
    **dict.fromkeys(("hit_ratio", "hit_rate"), "hits"),
    **dict.fromkeys(("pool_size", "maximum_pool_size", "max_pool_size", "connection_pool"), "pool"),
    **dict.fromkeys(("think", "wait_time"), "think_time"),
    "retries": "attempts",
}
"""Synonyms for the keys of a system's components."""

_DATA = "set workload.data to the size of one copy of the data"
_MEASURED_VALUE_ADVICE = "a measured value belongs in [observed], and a limit in [targets]"

MISLEADING_KEYS = {
    **{f"workload.{key}": _DATA for key in ("size", "data_size", "dataset", "storage", "bytes", "disk")},
    **{f"workload.{key}": "set workload.objects to the number of keys" for key in ("keys", "rows", "documents")},
    **{f"workload.{key}": "set workload.object_bytes" for key in ("message", "message_size", "row_size", "item_size")},
    **{f"workload.{key}": "set workload.read_fraction to the share of reads" for key in ("writes", "write_fraction")},
    **{f"workload.{key}": "set workload.groups to the consumer groups" for key in ("consumers", "consumer_groups")},
    **{f"{table}.ttl": "set workload.retention, or cache.ttl for a cache" for table in ("workload", "cluster")},
    **{f"{table}.partitions": "set placement.partitions" for table in ("workload", "cluster")},
    **{f"{table}.utilisation": _MEASURED_VALUE_ADVICE for table in ("workload", "cluster")},
    **{f"{table}.utilization": _MEASURED_VALUE_ADVICE for table in ("workload", "cluster")},
    **{f"cluster.{key}": "set cluster.disk to the storage of one node" for key in ("storage", "volume", "disk_size")},
    **{f"cluster.{key}": "set cluster.nodes" for key in ("brokers", "servers", "instances", "size")},
    **{f"cluster.{key}": "set cluster.vcpu" for key in ("cores", "cpus")},
    **{f"cache.{key}": "set observed.hits to the measured hit ratio" for key in ("hits", "hit_ratio", "hit_rate")},
    "workload.throughput": "set workload.rate in requests per second, or workload.ingest in bytes",
    "workload.date": "set workload.as_of",
    "cluster.bytes": "set cluster.disk to the storage of one node, or workload.data",
    **{
        f"{table}.cpu": "set observed.cpu to the measured share, or targets.utilisation"
        for table in ("workload", "targets")
    },
    "targets.errors": "set targets.availability",
    "targets.latency": "set a percentile, such as targets.read_p99",
    "workload.peak_rate": "set workload.peak to the peak over the mean",
    "cluster.shards": "set cluster.nodes to the shards times their replicas, or placement.partitions",
    "cluster.bandwidth": "set cluster.network or cluster.disk_bandwidth",
    "cluster.throughput": "set cluster.capacity in operations per second, or cluster.disk_bandwidth",
    "cluster.cost": "set cluster.price to the price of a node, or targets.cost to a budget",
    "placement.number_of_replicas": "set placement.replicas, which also counts the primary",
    "cluster.number_of_replicas": "set placement.replicas, which also counts the primary",
}
"""Advice for the unknown keys of a cluster whose nearest name, or whose namesake in another table, means something
else."""

MIN_HINT_SIMILARITY = 0.7
"""Similarity from which a known key is suggested for an unknown one."""

MIN_TYPO_SIMILARITY = 0.9
"""Similarity of two words that differ by one letter."""

TABLES_WITH_REPEATED_KEYS = ("tables", "explore", "observed")
"""Tables that repeat the keys of other tables, as overrides or as a search space."""


def validate[Model: BaseModel](tables: type[Model], values: Any) -> Model:
    """Return the values as these tables, or raise an `InputError` of one sentence."""
    try:
        return tables.model_validate(values)
    except ValidationError as errors:
        for error in errors.errors():
            cause = error.get("ctx", {}).get("error")
            if isinstance(cause, Exception) and not isinstance(cause, InputError):
                raise cause from None  # pydantic also takes a bug in a validator for an invalid value
        raise InputError(sentence(errors, tables)) from None


def sentence(errors: ValidationError, tables: type[BaseModel]) -> str:
    """Say in one sentence what is wrong in a file that should have these tables."""
    # A union reports an error for each member. The deepest error belongs to the member that the user meant.
    error = max(errors.errors(), key=lambda candidate: (candidate["type"] == "extra_forbidden", len(candidate["loc"])))
    key_path, allowed_keys = _locate_error(error, tables)
    if error["type"] == "extra_forbidden":
        table = key_path.partition(".")[0]
        component_table = table if table in tables.model_fields and _has_user_named_entries(tables, table) else ""
        prefix = f"{key_path}." if key_path else ""
        if key_path == "workload.growth" and re.fullmatch(r"p\d+", str(error["loc"][-1])):
            return (
                f'a range of {key_path} must have p5, p50 and p95, such as {{ p5 = "10%", p50 = "30%", p95 = "60%" }}'
            )
        if message := misleading_key_message(f"{prefix}{error['loc'][-1]}", tables):
            return message
        return prefix + unknown_key_message(str(error["loc"][-1]), allowed_keys, tables, component_table)
    if error["type"] == "missing":
        return f"{key_path} is missing: add it"
    table, _, key = key_path.partition(".")
    if table == "events" and (location_advice := place_of(key, tables)):  # [events] takes any key as an event name
        return f"{key_path} {location_advice}"
    if error["type"] in ("model_type", "dict_type"):
        key_names = ", ".join(allowed_keys[:3]) or "NAME"
        example_keys = 'p50 = "2 ms", p99 = "9 ms"' if allowed_keys == ["law"] else f"{key_names} = …"
        return _check.must_be(key_path, f"a table such as {{ {example_keys} }}", error["input"])
    message = error["msg"].removeprefix("Value error, ")
    if KEY_PLACEHOLDER in message:
        return message.replace(KEY_PLACEHOLDER, key_path)
    quoted_input = _check.quoted(error["input"])
    if requirement := re.search(r"\b(?:should|must) (.*)", message):  # pydantic's "should be a valid string"
        return f"{key_path} must {requirement[1]} (got {quoted_input})"
    return f"{key_path}: {message} (got {quoted_input})"


def misleading_key_message(key: str, tables: type[BaseModel]) -> str:
    """Name the right key for an unknown one that would get a misleading hint; empty for any other key."""
    if "cluster" in tables.model_fields:
        advice = MISLEADING_KEYS.get(key)
    elif key in ("workload.data", "workload.ingest", "workload.retention"):
        advice = "in a system, set it on a component in [stores]"
        advice += " or [queues]" if key == "workload.retention" else ""
    else:
        advice = None
    return "" if advice is None else f"{key} is not a known key: {advice}"


def _has_user_named_entries(tables: type[BaseModel], table: str) -> bool:
    """Return whether a table has names that a plan chooses, such as those of its services."""
    return get_origin(tables.model_fields[table].annotation) is dict


def unknown_key_message(
    key: str, allowed: list[str], tables: type[BaseModel] | None = None, within: str = "", advice: str = ""
) -> str:
    """Say that a key is not one of those that are allowed, and where else it belongs.

    Parameters
    ----------
    key, allowed, tables
    within : str
        The component table that contains the key. Other component tables are then not suggested.
    advice : str
        What to do if no key is similar. By default, all allowed keys are listed.
    """
    key_text = _check.quoted(key)[1:-1]
    canonical_key = SYNONYMS.get(key, key)
    typo = canonical_key in allowed or nearest(key, allowed, MIN_TYPO_SIMILARITY)  # rather than a key of another table
    if tables is not None and not typo and (location_advice := place_of(key, tables, within)):
        return f"{key_text} {location_advice}"
    advice = advice or f"choose from {', '.join(dict.fromkeys(allowed))}"
    hint = (
        nearest(COMPONENT_SYNONYMS.get(key, canonical_key) if within else canonical_key, allowed, MIN_HINT_SIMILARITY)
        or f"; {advice}"
    )
    return f"{key_text} is not a known key{hint}"


def unknown_option_message(
    key: str, fields: list[str], options: list[str], tables: type[BaseModel] | None = None
) -> str:
    """Say that a key of [placement] is unknown. Its fields are too many to list, so name only the common ones."""
    usual_keys = ", ".join(dict.fromkeys(["replicas", "scheme", *options]))
    advice = f"remove it, or set a system or scheme that has it (usual keys here: {usual_keys})"
    return f"placement.{unknown_key_message(key, [*fields, *options], tables, advice=advice)}"


def place_of(key: str, tables: type[BaseModel], within: str = "") -> str:
    """Say in which table of the file a key belongs; empty if there is none."""
    if key in tables.model_fields:
        is_table = any(models_in(tables.model_fields[key].annotation))
        return f"is a table: write [{key}]" if is_table else "is a top-level key: move it above the first table"
    places: list[str] = []
    for name, field in tables.model_fields.items():
        if (
            name == "tables"
            or (name in TABLES_WITH_REPEATED_KEYS and places)
            or (within and _has_user_named_entries(tables, name))
        ):
            continue
        canonical_key = KEY_ALIASES.get(name, {}).get(key, key)
        if any(canonical_key in map(key_of, model.model_fields) for model in models_in(field.annotation)):
            places.append(f"[{name}]" if canonical_key == key else f"[{name}] as `{canonical_key}`")
    return f"is a key of {' and '.join(places)}: move it there" if places else ""


def _locate_error(error: ErrorDetails, tables: type[BaseModel]) -> tuple[str, list[str]]:
    """Return an error's place as the file has it, and the keys that are allowed there.

    Pydantic's location also names members of unions, by their tag or type; those are not in the file.
    """
    path = ""
    in_mapping = False
    models: list[type[BaseModel]] = [tables]
    for part in error["loc"]:
        fields = {key_of(name): field.annotation for model in models for name, field in model.model_fields.items()}
        if isinstance(part, int):
            path += f"[{part}]"
        elif part in fields or in_mapping:  # a field, or a user-chosen name in a mapping
            path += f".{part}" if path else part
            in_mapping = get_origin(fields.get(part)) is dict
            models = models if part not in fields else list(models_in(fields[part]))
        else:
            models = [model for model in models if model.__name__ == part] or models
    return path, [key_of(name) for model in models for name in model.model_fields]


def models_in(annotation: Any) -> Iterator[type[BaseModel]]:
    """Yield the tables that a key may have."""
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield annotation
    for inner in get_args(annotation):
        yield from models_in(inner)
