"""A capacity that is only a lower bound, and what is removed with it when a better figure replaces it."""

from collections.abc import Mapping
from typing import Any

from ....stores.any_store import CONTENTION_KEY

BOUND_KEY = "cluster.capacity_is_lower_bound"

BOUND_REMOVALS = dict.fromkeys(("cluster.capacity", BOUND_KEY, CONTENTION_KEY))
"""The change that removes a bound. A contention belongs to the capacity that it was fitted with."""


def has_lower_bound(tables: Mapping[str, Any]) -> bool:
    """Return whether the capacity of a cluster is a lower bound."""
    cluster = tables.get("cluster")
    return isinstance(cluster, Mapping) and cluster.get("capacity_is_lower_bound") is True


def replacing_bound(tables: Mapping[str, Any], values: Mapping[str, Any]) -> dict[str, Any]:
    """Return a user's change, with the removal of a bound if it states another capacity."""
    is_replaced = has_lower_bound(tables) and "cluster.capacity" in values and not values.get(BOUND_KEY)
    return {**BOUND_REMOVALS, **values} if is_replaced else dict(values)
