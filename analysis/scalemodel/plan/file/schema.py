"""The JSON schema of a plan's file, with which editors complete and check its keys.

`python -m scalemodel.plan.file.schema data/every_key.toml` writes it; the comments there describe the keys.
"""

import json
import re
import sys
from collections.abc import Mapping
from functools import reduce
from operator import or_
from pathlib import Path
from typing import Any

from .descriptions.system_defaults import CALLER_KEYS
from .tables.cluster_tables import PlanTables
from .tables.names import KEY_ALIASES, TABLE_ALIASES, canonical_key
from .tables.system_tables import SystemTables

SCHEMA = Path(__file__).parent.with_name("plan.schema.json")

DEFAULTED_FIELDS = {"placement", "scheme", "replicas"}
"""Required fields that `system` can supply."""

QUANTILES_SCHEMA: dict[str, Any] = {
    "description": "An uncertain number, given by its quantiles",
    "type": "object",
    "properties": {name: {"type": ["number", "string"]} for name in ("p5", "p50", "p95")},
    "required": ["p5", "p50", "p95"],
    "additionalProperties": False,
}

_LINE = re.compile(r"^(?:# )?(?P<indent>  )?(?P<key>[\w.]+) = (?:[^#]|\"[^\"]*\")*# (?P<comment>.+)$")


def key_comments(example: str) -> dict[str, str]:
    r"""Return the comment after each key of an example, by table and key.

    An indented key is inside the key above it.

    Examples
    --------
    >>> key_comments('title = "A"\n[workload]\nrate = 40_000  # requests per second\n# alpha = 0.8  # of Zipf')
    {'workload.rate': 'requests per second', 'workload.alpha': 'of Zipf'}
    >>> key_comments('[cluster]\npooler = { pool = 40 }  # poolers\n#   pool = 40  # connections')
    {'cluster.pooler': 'poolers', 'cluster.pooler.pool': 'connections'}
    """
    table = outer_key = ""
    comments = {}
    for line in example.splitlines():
        if header := re.match(r"(?:# )?\[(\w+)", line):
            table = f"{header[1]}."
        elif pair := _LINE.match(line):
            if pair["indent"]:
                key = f"{outer_key}.{pair['key']}"
            else:
                key = outer_key = canonical_key(table + pair["key"])
            comments[key] = pair["comment"].strip()
    return comments


def schema(comments: Mapping[str, str]) -> dict[str, Any]:
    """Return the schema of all plans: those of one cluster, and those of a system with [requests]."""
    cluster_schema, system_schema = (
        _for_toml(model.model_json_schema(by_alias=True, ref_template=f"#/$defs/{kind}/$defs/{{model}}"))
        for kind, model in (("cluster", PlanTables), ("system", SystemTables))
    )
    for name, table in dict(cluster_schema["properties"]).items():
        keys = _properties(cluster_schema, table)
        for key in keys:
            if comment := comments.get(f"{name}.{key}"):
                keys[key] = {"description": comment, **keys[key]}
            _describe_inner_keys(cluster_schema, keys[key], f"{name}.{key}", comments)
    for plan_schema in (cluster_schema, system_schema):
        for name, table in dict(plan_schema["properties"]).items():
            keys = _properties(plan_schema, table)
            keys |= {alias: keys[key] for alias, key in KEY_ALIASES.get(name, {}).items() if key in keys}
        plan_schema["properties"] |= {
            alias: plan_schema["properties"][name]
            for alias, name in TABLE_ALIASES.items()
            if name in plan_schema["properties"]
        }
    system_schema["properties"]["stores"]["additionalProperties"] = _store_schema(cluster_schema, system_schema)
    _add_scheme_options(cluster_schema, comments)  # only now, because a store of a system does not take them directly
    cache = system_schema["$defs"]["CacheComponentTable"]  # its `system` has a default latency
    cache["required"].remove("latency")
    cache["anyOf"] = [{"required": [key]} for key in ("latency", "system", "from")]
    for table in system_schema["$defs"].values():
        if "from" in table.get("properties", {}):
            _allow_keys_from_code(table)
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "scalemodel plan",
        "type": "object",
        "if": {"required": ["requests"]},
        "then": {"$ref": "#/$defs/system"},
        "else": {"$ref": "#/$defs/cluster"},
        "$defs": {"cluster": cluster_schema, "system": system_schema, "uncertain": QUANTILES_SCHEMA},
    }


def _describe_inner_keys(tables: Mapping[str, Any], part: Any, path: str, comments: Mapping[str, str]) -> None:
    """Describe the keys of each table that a key may have, unless they have a description."""
    for option in (*part.get("anyOf", ()), *part.get("oneOf", ()), *([part["items"]] if "items" in part else ())):
        _describe_inner_keys(tables, option, path, comments)
    keys = _properties(tables, part) if "$ref" in part else {}
    for key in keys:
        if comment := comments.get(f"{path}.{key}"):
            keys[key] = {"description": comment, **keys[key]}


def _add_scheme_options(cluster: Mapping[str, Any], comments: Mapping[str, str]) -> None:
    """Let editors complete the options of the schemes. The scheme decides which values are allowed."""
    keys = _properties(cluster, cluster["properties"]["placement"])
    for path, comment in comments.items():
        table, _, key = path.partition(".")
        if table == "placement" and "." not in key:
            keys.setdefault(key, {"description": comment})


def _allow_keys_from_code(table: dict[str, Any]) -> None:
    """Require a component's `nodes` or `system` only if it has no `from`."""
    keys = [key for key in table["required"] if key in ("nodes", "system")]
    table["required"] = [key for key in table["required"] if key not in keys]
    table["allOf"] = [{"anyOf": [{"required": keys}, {"required": ["from"]}]}]


def _store_schema(cluster: Mapping[str, Any], system: Mapping[str, Any]) -> dict[str, Any]:
    """Return the schema of a system's store: a component, the path of a plan, or a plan's keys with `system`."""
    component = system["properties"]["stores"]["additionalProperties"]
    caller_keys = {key: _properties(system, component)[key] for key in CALLER_KEYS}
    table_keys = (_properties(cluster, cluster["properties"][name]) for name in ("workload", "placement", "cluster"))
    keys = reduce(or_, table_keys, dict(cluster["properties"])) | caller_keys
    keys["latency"] = {"anyOf": [keys["latency"], _properties(system, component)["latency"]]}
    keys["threads"] = keys["max_connections"]
    return {
        "if": {"type": "object", "not": {"anyOf": [{"required": [key]} for key in ("system", "plan", "from")]}},
        "then": component,
        "else": {"type": ["string", "object"], "properties": keys},
    }


def _properties(tables: Mapping[str, Any], table: Mapping[str, Any]) -> dict[str, Any]:
    """Return the mutable properties of a table, or of its named subtables; empty for other values."""
    entry_schema = table.get("additionalProperties", {})
    reference = next(
        (option["$ref"] for option in (table, *table.get("anyOf", ()), entry_schema) if "$ref" in option), ""
    )
    properties: dict[str, Any] = tables["$defs"].get(reference.rpartition("/")[2], {}).get("properties", {})
    return properties


def _for_toml(part: Any) -> Any:
    """Adapt a part of pydantic's schema to TOML: remove null, make defaulted keys optional, allow uncertain numbers."""
    if isinstance(part, list):
        return [_for_toml(item) for item in part]
    if not isinstance(part, dict):
        return part
    part = {
        name: {key: _for_toml(item) for key, item in value.items()}
        if name in ("properties", "$defs")
        else _for_toml(value)
        for name, value in part.items()
        if not (name == "title" and isinstance(value, str)) and not (name == "default" and value in (None, {}, []))
    }
    if "required" in part:
        part["required"] = [name for name in part["required"] if name not in DEFAULTED_FIELDS]
    options = [option for option in part.get("anyOf", ()) if option != {"type": "null"}]
    if {"type": "number"} in options and {"type": "string"} in options:
        options.append({"$ref": "#/$defs/uncertain"})
    if options:
        del part["anyOf"]
        part |= options[0] if len(options) == 1 else {"anyOf": options}
    return part


if __name__ == "__main__":
    text = Path(sys.argv[1]).read_text(encoding="utf-8")
    SCHEMA.write_text(json.dumps(schema(key_comments(text)), indent=1, ensure_ascii=False) + "\n", encoding="utf-8")
