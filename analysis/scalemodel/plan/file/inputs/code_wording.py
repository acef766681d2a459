"""The sentences about a plan's infrastructure code: where values come from, drift, and the attributes to edit."""

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...._base.mapping import without_none
from ...._base.terminal import wrap
from ...._io.toml import context_lines
from ...._values.quantity import quantity
from ....display import format_bytes, format_time
from ...infrastructure.settings import Setting
from ...wording.text import listed
from .code_links import QUANTITY_KINDS, CodeLink, LinkedKey
from .differences import flattened, plain_text
from .editing import edited

MIN_MSK_ZONES = 2


def setting_text(setting: Setting) -> str:
    """Write the value that the code has."""
    return setting.text or plain_text(setting.value)


def _plan_value_text(key: LinkedKey) -> str:
    kind = QUANTITY_KINDS.get(key.path[-1])
    if kind is None or not isinstance(key.plan_value, int | float):
        return plain_text(key.plan_value)
    if kind == "seconds":
        return format_time(key.plan_value)
    return format_bytes(key.plan_value) + ("/s" if key.path[-1] == "disk_bandwidth" else "")


def drift_text(link: CodeLink, key: LinkedKey) -> str:
    """Say that a plan contradicts its code."""
    code_value = setting_text(key.setting)
    if key.setting.certainty == "minimum":
        code_value = listed(map(str, key.setting.accepted), "or") if key.setting.accepted else f"at least {code_value}"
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
        if key.setting.value is not None
    ]


def edits_text(links: Sequence[CodeLink], change: Mapping[str, Any]) -> str:
    """Say which attributes of the code to edit for a change of plan keys, and which keys that leaves to the plan."""
    values = dict(flattened(edited({}, change)))
    plan_values = without_none(values)
    sentences = []
    for link in links:
        if edits := dict.fromkeys(filter(None, _edits(link, values))):
            sentences.append(f"In {link.resource.name}, set {listed(edits)}.")
        for key in link.keys:
            if key.setting.edit and key.plan_value is None:
                plan_values.pop(key.key, None)
        if (coordinator := link.linked_key("coordinator")) and _follows_from_code(coordinator, link, values):
            plan_values = {key: value for key, value in plan_values.items() if not key.startswith(coordinator.key)}
        zones = link.linked_key("zones")
        if edits and zones and zones.setting.accepted and values.get(zones.key, zones.setting.value) > MIN_MSK_ZONES:
            plan_values[zones.key] = values.get(zones.key, zones.setting.value)  # the edited code may allow fewer
    if sentences and plan_values:
        sentences.append(f"In the plan, set {context_lines(plan_values)}.")
    return " ".join(sentences)


def _follows_from_code(coordinator: LinkedKey, link: CodeLink, values: Mapping[str, Any]) -> bool:
    """Return whether the edited code gives the proposed coordinator. In the plan, it would hide later edits."""
    members, zones, regions = (values.get(f"{coordinator.key}.{name}", 0) for name in ("members", "zones", "regions"))
    # The code's coordinator spreads over the plan's zones after the change. If the plan states none, any number fits.
    plan_zones = values.get(".".join((*link.table, "zones")), link.stated_zones or zones)
    is_within_cluster = regions == 1 and isinstance(plan_zones, int) and zones <= plan_zones
    return is_within_cluster and coordinator.plan_value is None and members >= coordinator.setting.value["members"]


def _edits(link: CodeLink, values: Mapping[str, Any]) -> Iterator[str]:
    replicas_key = link.linked_key("replicas")
    has_set_replicas = False
    for key in link.keys:
        setting = key.setting
        if setting.edit and (members := values.get(f"{key.key}.members")) and members > setting.value["members"]:
            yield setting.edit.format(members)
        if key.key not in values or not setting.edit or (key is replicas_key and has_set_replicas):
            continue
        value = values[key.key]
        if value is None:
            yield "" if setting.value is None else f"`{setting.attribute} = null`"
        elif isinstance(value, str | Mapping | list) and key.path[-1] not in QUANTITY_KINDS:
            yield "" if value == setting.value else setting.edit.format(plain_text(value))
        else:
            unit = old_unit = setting.unit
            if setting.per_shard and (replicas := link.resource.settings["placement.replicas"].value):
                old_unit = replicas
                unit = values.get(replicas_key.key, replicas) if replicas_key else replicas
            text = value.removesuffix("/s") if isinstance(value, str) else value
            amount = quantity(text, QUANTITY_KINDS.get(key.path[-1], "count"), key.key)
            old_number = _attribute_value(setting.value or 0, setting.offset, old_unit)
            new_offset = setting.offset + (_added_standbys(link, values) if key.path[-1] == "nodes" else 0)
            new_number = _attribute_value(amount, new_offset, unit)
            if amount != setting.value:
                yield setting.extra_edit
            if new_number != old_number:
                yield setting.edit.format(new_number, replicas=unit - 1)
                has_set_replicas |= "{replicas}" in setting.edit


def _added_standbys(link: CodeLink, values: Mapping[str, Any]) -> int:
    """Return the new nodes that are standbys, which the code does not count among its read replicas."""
    key = link.linked_key("standbys")
    return int(values[key.key] - key.setting.value) if key and values.get(key.key) else 0


def _attribute_value(amount: float, offset: int, unit: float) -> int:
    return max(math.ceil((amount - offset) / unit - 1e-9), 0)
