"""Small plans of stores, and the figures that tests look up in their answers."""

from itertools import combinations
from typing import Any

from scalemodel.plan import Evaluation, Plan, State


def plan(
    system: str,
    rate: float,
    read_fraction: float,
    nodes: int | None,
    zones: int = 1,
    *,
    cluster: dict[str, Any] | None = None,
    workload: dict[str, Any] | None = None,
    **tables: Any,
) -> Plan:
    """Describe a cluster of nodes that do 10,000 operations per second each, and a million objects.

    The tables add to that or replace it; a value of None takes a key out.
    """
    size = {} if nodes is None else {"nodes": nodes, "zones": zones}
    cluster = {"capacity": 10_000, **size, **(cluster or {})}
    workload = {"rate": rate, "read_fraction": read_fraction, "objects": 1_000_000, **(workload or {})}
    both = {"cluster": cluster, "workload": workload}
    said = {name: {key: value for key, value in table.items() if value is not None} for name, table in both.items()}
    return Plan.of(system=system, **said, **tables)


def ask(*store: Any, **tables: Any) -> Evaluation:
    """Evaluate such a plan."""
    return plan(*store, **tables).evaluate()


def state(answer: Evaluation, situation: str = "today") -> State:
    """Return the state in a situation, by its name in the JSON: "today", "a zone lost"."""
    return next(state for each, state in answer._decision.states.items() if each.name == situation)


def busiest(answer: Evaluation, situation: str = "today") -> float:
    """Return the utilisation of the busiest node, or partition."""
    return state(answer, situation).utilisation.median


def p99(answer: Evaluation, side: str, situation: str = "today") -> float:
    """Return the 99th percentile of the ``"reads"`` or ``"writes"``, in seconds."""
    return float(getattr(state(answer, situation), side).quantile(0.99))


def stopped(answer: Evaluation, down: int = 2) -> list[float]:
    """Return the share of the keys that lose their quorum, for each way in which so many nodes may be down at once."""
    names = answer.model.design.topology.nodes
    return [answer.model.under(1.0, lost).without_quorum for lost in combinations(names, down)]
