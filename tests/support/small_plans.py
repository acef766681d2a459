"""Plans that several tests use."""

from typing import Any

from scalemodel.plan import Plan, read_plan
from scalemodel.plan.cluster_model.moves.plan_keys import WholeTable

GOOD = """
title = "A store"
[workload]
rate = 1000
peak = 1.5
read_fraction = 0.5
objects = 10_000
alpha = 0.8
object_bytes = 100
[cluster]
zones = 3
nodes = 6
capacity = 500
[placement]
scheme = "ring"
vnodes = 64
replicas = 3
"""
"""A file that is right, for tests to change."""


def read(folder: Any, text: str) -> Plan:
    """Read a plan from its text."""
    path = folder / "design.toml"
    path.write_text(text, encoding="utf-8")
    return read_plan(path)


ORDERS: dict[str, Any] = {
    "title": "Orders",
    "system": "cassandra",
    "workload": {"rate": 150_000, "peak": 2.2, "read_fraction": 0.7, "objects": 400_000_000, "alpha": 0.99},
    "cluster": {"nodes": 36, "zones": 3, "capacity": 15_000},
    "latency": {"read": {"p50": "0.8 ms", "p99": "9 ms"}},
}


def orders(**changes: Any) -> Plan:
    """Return the plan of an order store, with other values under some keys: ``workload__rate=50_000``."""
    changes = {key: WholeTable(value) if isinstance(value, dict) else value for key, value in changes.items()}
    return Plan.of(**ORDERS).replace(**{key.replace("__", "."): value for key, value in changes.items()})


def even(**changes: Any) -> Plan:
    """Return the same with very many keys that are all asked for alike."""
    return orders(workload__alpha=0.0, **changes)
