"""The sentences about a plan's infrastructure code: where values come from, drift, and the attributes to edit."""

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...._terminal import wrap
from ....display import format_bytes, format_time
from ...infrastructure.settings import Setting
from ...values.as_toml import printable, toml
from ...values.quantity import quantity
from ...values.text import counted, listed
from .code_links import QUANTITY_KINDS, CodeLink, LinkedKey


def setting_text(setting: Setting) -> str:
    """Write the value that the code has."""
    return setting.text or _plain_text(setting.value)


def _plain_text(value: Any) -> str:
    if isinstance(value, int | float) and not isinstance(value, bool):
        return f"{value:,.12g}"
    return printable(value if isinstance(value, str) else toml(value))


def _plan_value_text(key: LinkedKey) -> str:
    kind = QUANTITY_KINDS.get(key.path[-1])
    if kind is None or not isinstance(key.plan_value, int | float):
        return _plain_text(key.plan_value)
    if kind == "seconds":
        return format_time(key.plan_value)
    return format_bytes(key.plan_value) + ("/s" if key.path[-1] == "disk_bandwidth" else "")


def drift_text(link: CodeLink, key: LinkedKey) -> str:
    """Say that a plan contradicts its code."""
    code_value = f"at least {key.setting.value}" if key.setting.certainty == "minimum" else setting_text(key.setting)
    return (
        f"{key.key} is {_plan_value_text(key)} in the plan, but {code_value} in {link.file.name} "
        f"({link.resource.name}: {key.setting.attribute})."
    )


def drift_notes(links: Sequence[CodeLink]) -> list[str]:
    """Return a note for each key that contradicts the code."""
    return [
        f"{drift_text(link, key)} The plan's value is used, and `check` fails."
        for link in links
        for key in link.keys
        if key.has_drifted
    ]


def code_notes(links: Sequence[CodeLink]) -> Iterator[str]:
    """Yield what could not be taken from the code, or compared with it."""
    for link in links:
        yield from link.resource.notes
        for key in link.keys:
            if key.setting.problem:
                yield f"{key.key} is not compared with {link.file.name}, because {key.setting.problem}."
        replicas = link.resource.settings.get("placement.replicas")
        if link.table[0] == "caches" and replicas is not None and (replicas.value or 1) > 1:
            yield f"All nodes of {link.resource.name} are assumed to serve reads, including the replicas."


def zone_notes(links: Sequence[CodeLink], cluster: Mapping[str, Any]) -> Iterator[str]:
    """Yield a note wherever the zones are only those that the code guarantees. `cluster` is the plan's table."""
    for link in links:
        zones_key = link.linked_key("zones")
        nodes_key = link.linked_key("nodes")
        if zones_key is None:
            assumed_zone_count = 1 if link.table == ("cluster",) and "zones" not in cluster else 0
        else:
            assumed_zone_count = (
                zones_key.setting.value
                if zones_key.plan_value is None and zones_key.setting.certainty == "minimum"
                else 0
            )
        if assumed_zone_count and (nodes_key is None or (nodes_key.setting.value or math.inf) > assumed_zone_count):
            yield (
                f"The number of zones is not set, so the minimum for {link.resource.name} is assumed "
                f"({counted(assumed_zone_count, 'zone')}). Set {'.'.join(link.table)}.zones to change it."
            )


def origin_lines(links: Sequence[CodeLink]) -> list[str]:
    """List the values that the code gives a plan, each with its attribute."""
    lines = []
    for link in links:
        lines += ["", wrap(f"From {link.resource.name} in {link.file.name}:", others="  ")]
        for key in (key for key in link.keys if key.agrees):
            qualifier = {"stated": "", "default": " (default)", "minimum": " (minimum)"}[key.setting.certainty]
            lines.append(wrap(f"{key.key} = {setting_text(key.setting)}", "  ", "    "))
            lines.append(wrap(key.setting.attribute + qualifier, " " * 6, " " * 6))
    return lines


def origins(links: Sequence[CodeLink]) -> list[dict[str, Any]]:
    """Return the keys that the code has a value for, as JSON-compatible values."""
    return [
        {
            "key": key.key,
            "value": key.setting.value,
            "file": link.file.name,
            "resource": link.resource.name,
            "attribute": key.setting.attribute,
            "drift": key.has_drifted,
        }
        for link in links
        for key in link.keys
        if not key.setting.problem
    ]


def edits_text(links: Sequence[CodeLink], change: Mapping[str, Any], option: int = 0) -> str:
    """Say which attributes of the code to edit for a change of plan keys. `option` is its number among several."""
    sentences: list[str] = []
    for link in links:
        if edits := list(_edits(link, change)):
            start = f"For option {option}, in" if option and not sentences else "In"
            sentences.append(f"{start} {link.resource.name}, set {listed(edits)}.")
    return " ".join(sentences)


def _edits(link: CodeLink, change: Mapping[str, Any]) -> Iterator[str]:
    replicas = link.resource.settings.get("placement.replicas")
    replicas_key = "placement.replicas" if link.table == ("cluster",) else ".".join((*link.table, "replicas"))
    for key in link.keys:
        setting = key.setting
        value = change.get(key.key)
        if value is None or not setting.edit:
            continue
        if isinstance(setting.value, int | float) and not isinstance(value, Mapping | list):
            unit = setting.unit
            current_code_value = (setting.value - setting.offset) / unit
            if setting.per_shard and replicas is not None:
                unit = change.get(replicas_key, replicas.value)
                current_code_value = setting.value / replicas.value
            text = value.removesuffix("/s") if isinstance(value, str) else value
            amount = quantity(text, QUANTITY_KINDS.get(key.path[-1], "count"), key.key)
            new_code_value = math.ceil((amount - setting.offset) / unit - 1e-9)
            if new_code_value != current_code_value and new_code_value >= 0:
                yield setting.edit.format(new_code_value)
        elif value != setting.value:
            yield setting.edit.format(_plain_text(value))
