"""Values that override those of a plan's file, as `--set KEY=VALUE` gives them."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ....errors import InputError
from ..inputs.differences import parsed_for_tables, parsed_values, value_text
from ..inputs.editing import BaseDescription, edited
from ..inputs.lower_bound import replacing_bound
from ..inputs.reading import read_edited_tables, read_tables
from ..inputs.stated_hits import hits_text
from ..inputs.stated_speeds import scaled_keys
from ..tables.names import canonical_key
from .cluster_description import by_full_keys


def overridden[P: BaseDescription](plan: P, overrides: Mapping[str, Any]) -> tuple[P, dict[str, Any]]:
    """Return a plan as `replace` changes it, and the values by their full names, with those that had to follow."""
    values = plan._by_full_keys(overrides)
    changed = plan._changed(replacing_bound(plan._tables, parsed_values(plan, values)))
    return changed.plan, values | scaled_keys(changed.scalings)


def tables_to_override(path: Path, overrides: Mapping[str, Any] | None) -> dict[str, Any]:
    """Read the tables of a file. If it has an amount that cannot be read, the overrides replace their keys first."""
    try:
        return read_tables(path)
    except InputError:
        if not overrides:
            raise
    return read_edited_tables(path, lambda tables: edited(tables, _by_full_names(tables, overrides)))


def _by_full_names(tables: Mapping[str, Any], overrides: Mapping[str, Any]) -> dict[str, Any]:
    values = overrides if "requests" in tables else by_full_keys(tables, overrides)
    return {canonical_key(key): value for key, value in values.items()}


def completed(
    path: Path, tables: Mapping[str, Any], overrides: Mapping[str, Any]
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the tables of a file that is no plan without its overrides, and the values by their full names."""
    values = _by_full_names(tables, overrides)
    return edited(tables, parsed_for_tables(tables, path, values)), values


def scaling_notes(plan: BaseDescription, overrides: Mapping[str, Any]) -> list[str]:
    """Return a note for each capacity or hit ratio that has followed the overridden hardware."""
    stated_keys = {plan._full_key(name) for name in overrides}
    return [
        f"{key} is {_scaling_text(key, value)}. To use a measured value, set it too."
        for key, value in plan._overrides.items()
        if key not in stated_keys
    ]


def _scaling_text(key: str, value: Any) -> str:
    if key.endswith(".capacity"):
        return f"scaled to {value_text(value)} for the vCPUs of the new machine"
    return f"lowered to {hits_text(key, value)}, because the cache has less memory"
