"""Size limits of a plan's file. Larger input is rejected before it takes time or memory."""

from collections.abc import Mapping
from typing import Any

from ...._io.files import MAX_TOML_BYTES
from ....errors import InputError

MAX_NESTING = 10
"""Levels of nested tables and lists."""

MAX_EVENTS = 100
"""Events in `[events]`: each is evaluated with and without failures."""

MAX_REGIONS = 50
"""Regions in `cluster.regions`."""

MAX_STATED_NODES = 1_000_000
"""Nodes of a cluster, or of a component of a system."""

LIMITS = {
    "file size": f"{MAX_TOML_BYTES:,} bytes",
    "nesting depth of tables and lists": f"{MAX_NESTING}",
    "events": f"{MAX_EVENTS}",
    "regions": f"{MAX_REGIONS}",
    "nodes": f"{MAX_STATED_NODES:,}",
}
"""All limits, as the documentation lists them."""


def check_limits(tables: Mapping[str, Any]) -> None:
    """Refuse tables that are beyond a limit.

    Raises
    ------
    InputError
        With the limit and the actual size.
    """
    if not _is_within_depth(tables, MAX_NESTING):
        raise InputError(f"tables and lists must not be nested more than {MAX_NESTING} levels deep")
    cluster = tables.get("cluster")
    for name, value, max_entries in (
        ("events", tables.get("events"), MAX_EVENTS),
        ("cluster.regions", cluster.get("regions") if isinstance(cluster, Mapping) else None, MAX_REGIONS),
    ):
        if isinstance(value, Mapping | list) and len(value) > max_entries:
            raise InputError(f"{name} must have at most {max_entries} entries (got {len(value):,})")


def _is_within_depth(value: Any, levels: int) -> bool:
    """Return whether a value is nested at most `levels` deep."""
    if isinstance(value, Mapping):
        value = list(value.values())
    children = value if isinstance(value, list) else []
    return levels >= 0 and all(_is_within_depth(item, levels - 1) for item in children)
