"""The tables of the observed design: the plan as read, with the context of [observed] put over it."""

import re
from collections.abc import Callable, Mapping
from functools import cache, reduce
from operator import getitem
from typing import Any

from pydantic import create_model

from ...._base import check as _check
from ...._io.toml import toml
from ...._values.words import squashed
from ....errors import InputError, prefixed
from ....stores.any_store import CONTENTION_KEY
from ....stores.systems import listed_rules
from ....units import GB
from ...wording.text import listed
from ..inputs.defaults import fill_in
from ..inputs.differences import flattened
from ..inputs.editing import AmbiguousKey, edited, path_of, value_in
from ..inputs.listed_keys import listing_of
from ..inputs.normalise import named, number_at, with_base_units, with_numbers
from ..tables.cluster_tables import PlanTables
from ..tables.errors import validate
from ..tables.names import canonical_key
from ..tables.observed import MEASUREMENTS, NOT_SET, ObservedTable
from ..tables.values import StrictTable

DESIGN_TABLES = (
    "system",
    "workload",
    "cluster",
    "placement",
    "consistency",
    "quorum",
    "tables",
    "latency",
    "cache",
    "clients",
)
"""The parts of a plan that decide what a steady load uses while all nodes are up."""

SHORT_CONTEXT = {
    "rate": "workload.rate",
    "nodes": "cluster.nodes",
    "machine": "cluster.machine",
    "vcpu": "cluster.vcpu",
    "replicas": "placement.replicas",
}
"""The context keys that are fields of the table, each with its key in the plan."""

LOAD_SHAPE_KEYS = ("workload.peak", "workload.growth", "workload.as_of", "workload.history")
"""Keys that do not describe a steady load."""

CACHE_SIZE_KEYS = ("cache.bytes", "cache.objects")

MISTAKEN_KEYS = {
    **dict.fromkeys(("hit_ratio", "hit_rate", "cache_hits", "cache.hits"), "write hits for the cache's hit ratio"),
    **dict.fromkeys(("memory", "ram"), "write disk for the bytes that an in-memory store uses"),
    **dict.fromkeys(("utilisation", "utilization", "load"), "write cpu for the CPU utilisation"),
    **dict.fromkeys(("p99", "latency"), "write read_p99 or write_p99"),
    **dict.fromkeys(("storage", "size"), "write disk for the bytes in use on the fullest node"),
    **dict.fromkeys(("read_iops", "write_iops"), "write iops for the sum of reads and writes"),
}
"""Names that dashboards have for a measurement, each with what to write instead."""


def read_observation(
    table: Any, tables: Mapping[str, Any], full_key: Callable[[str], str]
) -> tuple[ObservedTable, dict[str, Any]]:
    """Return the validated table, and its context except the rate, by the full names of the plan's keys.

    Raises
    ------
    InputError
        If a key is unknown or missing, or a value is not allowed.
    """
    if not isinstance(table, Mapping):
        raise InputError(_check.must_be("observed", 'a table such as { rate = 12_000, nodes = 3, cpu = "45%" }', table))
    fields = {name: value for name, value in table.items() if name in ObservedTable.model_fields}
    short_names = {key: name for name, key in SHORT_CONTEXT.items()}
    context = {}
    for name, value in flattened({name: value for name, value in table.items() if name not in fields}):
        key = _context_key(name, value, full_key)
        if key in context or short_names.get(key) in fields:
            raise InputError(f"[observed] has {key} twice: remove observed.{name}")
        if key in short_names:
            fields[short_names[key]] = value
        else:
            context[key] = value if is_not_set(value) else _in_base_units(key, value)
    context |= {key: fields[name] for name, key in SHORT_CONTEXT.items() if name in fields and name != "rate"}
    missing = ({} if "rate" in fields else {"rate": None}) | _missing_context(tables, context)
    missing |= {} if fields.get("hits") is None else _missing_cache_context(tables, context)
    refuse_missing(missing, _default_replicas(tables) if "replicas" in missing else None)
    observation = validated_observation(
        ObservedTable, {name: value for name, value in fields.items() if name not in percentages_of(fields)}
    )
    if not observation.measurements and not percentages_of(fields):
        raise InputError(f"[observed] has no measurement: add one of {', '.join(MEASUREMENTS)}")
    return observation, context


def observed_numbers(table: Mapping[str, Any]) -> dict[str, Any]:
    """Return the keys of an observation with their amounts as numbers, to compare it with another."""
    return {key: number_at(PlanTables, ["observed", *key.split(".")], value) for key, value in flattened(table)}


def percentages_of(table: Mapping[str, Any]) -> dict[str, str]:
    """Return the measurements that are amounts, but are written as a percentage of a limit."""
    return {key: table[key] for key in MEASUREMENTS if key not in ("cpu", "hits") and "%" in str(table.get(key))}


def validated_observation(model: type, table: Any) -> Any:
    """Return an observation as a model of its table, or refuse it with the full name of the key at fault."""
    return validate(_wrapper_model_of(model), {"observed": table}).observed


@cache
def _wrapper_model_of(model: type[Any]) -> Any:
    return create_model("ObservedKey", __base__=StrictTable, observed=(model, ...))


def _context_key(name: str, value: Any, full_key: Callable[[str], str]) -> str:
    """Return the key of the plan that a context key names."""
    if name in MISTAKEN_KEYS and not is_not_set(value):
        raise InputError(f"observed.{name} is not a known key: {MISTAKEN_KEYS[name]}")
    if other_figure := re.fullmatch(r"(read|write)_(p[\d._]+|median|mean)", name):
        raise InputError(f"observed.{name} cannot be used, because only the p99 is read: write {other_figure[1]}_p99")
    try:
        key = full_key(name)
    except AmbiguousKey as error:
        raise InputError(f"observed.{error}") from None
    except InputError:
        key = ""
    if key.partition(".")[0] not in PlanTables.model_fields:
        fields = list(ObservedTable.model_fields)
        hint = _check.nearest(name, fields) or f"; choose from {', '.join(fields)}, or name a key of the plan"
        raise InputError(f"observed.{_check.quoted(name)[1:-1]} is not a known key{hint}")
    if key.partition(".")[0] not in DESIGN_TABLES or key in LOAD_SHAPE_KEYS:
        raise InputError(f"observed.{name} has no effect on a steady load with all nodes up: remove it")
    if key == CONTENTION_KEY:
        raise InputError(f"observed.{name} is not a known key: set {key}, which also applies to the observed nodes")
    return key


def _in_base_units(key: str, value: Any) -> Any:
    """Read the value of a context key as if it stood in its own table."""
    path = key.split(".")
    with prefixed("observed."):
        tables = with_base_units(reduce(lambda inner, name: {name: inner}, reversed(path), value), PlanTables)
    return reduce(getitem, path, tables)


def is_not_set(value: Any) -> bool:
    """Return whether a context value says that the plan did not have the key."""
    return value is None or (isinstance(value, str) and squashed(value) == squashed(NOT_SET))


def refuse_missing(examples: Mapping[str, Any], default_replicas: Any = None) -> None:
    """Name all keys that an observation lacks, given the value of each in the plan, or None."""
    if not examples:
        return
    keys = listed([f"observed.{name}" for name in examples])
    advice = "are missing: set the values" if len(examples) > 1 else "is missing: set the value"
    texts = {name: toml(value) for name, value in examples.items() if value is not None}
    if default_replicas not in (None, examples.get("replicas")):  # the plan may have just left its default
        texts["replicas"] = f"{toml(default_replicas)} (the default) or {texts['replicas']} (as planned)"
    lines = ", ".join(f"{name} = {text}" for name, text in texts.items())
    absence = f'. If the cache had no TTL then, write cache.ttl = "{NOT_SET}"' if "cache.ttl" in examples else ""
    raise InputError(f"{keys} {advice} at the time of the measurement{lines and f', such as {lines}'}{absence}")


def _default_replicas(tables: Mapping[str, Any]) -> Any:
    """Return the replicas of a plan that states none. They follow its regions and its listing, but not its size."""
    if (listing := listing_of(tables)) is not None and listing.slots:
        return listing._slot_replicas
    cluster = {key: value for key in ("from", "regions") if (value := value_of(tables, f"cluster.{key}")) is not None}
    if isinstance(cluster.get("regions"), Mapping):
        cluster["regions"] = list(cluster["regions"])
    filled_tables, _ = fill_in({"system": tables.get("system") or "custom", "cluster": cluster})
    return value_of(filled_tables, SHORT_CONTEXT["replicas"])


def _missing_context(tables: Mapping[str, Any], context: Mapping[str, Any]) -> dict[str, Any]:
    """Return the size and the machine if a context leaves them to the plan. Each edit would then calibrate again."""
    missing = {}
    has_sizes = any(isinstance(value_of(tables, f"cluster.{place}"), Mapping) for place in ("zones", "regions"))
    for name, key in SHORT_CONTEXT.items():
        value = value_of(tables, key)
        is_set = value is not None or (name == "nodes" and has_sizes)
        if name == "replicas" and is_set:  # stating the default is the same plan as leaving it out
            is_set = value != _default_replicas(tables)
        if name == "rate" or key in context or not is_set or (name == "nodes" and _has_listing(tables)):
            continue
        missing[name] = value
    return missing


def _missing_cache_context(tables: Mapping[str, Any], context: Mapping[str, Any]) -> dict[str, Any]:
    """Return the size and the TTL of the cache if the context of a hit ratio leaves them to the plan."""
    missing = {}
    for keys in (CACHE_SIZE_KEYS, ("cache.ttl",)):
        planned_key = next((key for key in keys if value_of(tables, key) is not None), None)
        if planned_key is not None and context.keys().isdisjoint(("cache", *keys)):
            value = value_of(tables, planned_key)
            if isinstance(value, int | float):
                value = {"cache.bytes": f"{value / GB:g} GB", "cache.ttl": f"{value:g} s"}.get(planned_key, value)
            missing[planned_key] = value
    return missing


def _has_listing(tables: Mapping[str, Any]) -> bool:
    """Return whether `cluster.from` lists the running nodes. Infrastructure code has the planned ones instead."""
    source = value_of(tables, "cluster.from")
    return source is not None and not isinstance(source, Mapping)


def observed_tables(tables: Mapping[str, Any], context: Mapping[str, Any]) -> dict[str, Any]:
    """Return the tables of the observed design."""
    # A listing supplies the nodes and their tokens. The values of infrastructure code are in the tables already.
    removal = {"cluster.nodes" if _has_listing(tables) else "cluster.from": NOT_SET}
    removal |= {rule.key: NOT_SET for rule in listed_rules(tables)}
    if any(not is_not_set(context.get(key)) for key in CACHE_SIZE_KEYS):  # the plan may use the other unit
        removal |= {key: NOT_SET for key in CACHE_SIZE_KEYS if key not in context}
    plan_tables = {name: table for name, table in tables.items() if name in DESIGN_TABLES}
    for key in ("cluster.regions", "cluster.zones") if _has_listing(tables) else ():
        if isinstance(counts := value_of(tables, key), Mapping):  # they are planned, and the listed nodes were observed
            plan_tables = edited(plan_tables, {key: list(counts)})
    design_tables = with_context(with_context(plan_tables, removal), context)
    nodes = value_of(design_tables, "cluster.nodes")
    zones = value_of(design_tables, "cluster.zones")
    if isinstance(nodes, int) and isinstance(zones, int) and "cluster.zones" not in context:
        design_tables["cluster"]["zones"] = min(zones, nodes)
    return named(design_tables, PlanTables)


def with_context(tables: Mapping[str, Any], context: Mapping[str, Any]) -> dict[str, Any]:
    """Return some tables with the values of a context, and without the keys that it says were not set."""
    new_tables = edited(tables, {key: value for key, value in context.items() if not is_not_set(value)})
    for key in (key for key, value in context.items() if is_not_set(value)):
        *parents, name = path_of(new_tables, key)
        parent = value_of(new_tables, ".".join(parents)) if parents else new_tables
        if isinstance(parent, dict):
            parent.pop(name, None)
    return with_numbers(new_tables, PlanTables)


def value_of(tables: Mapping[str, Any], key: str) -> Any:
    """Return the value of a key in some tables, or None if they do not set it."""
    return value_in(tables, canonical_key(key))
