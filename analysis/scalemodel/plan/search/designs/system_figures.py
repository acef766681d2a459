"""The figures by which designs of a whole system are compared."""

import math
from collections.abc import Iterable, Sequence
from typing import Any

from ...._io.toml import toml
from ...._planner.checks import Target
from ....display import format_share
from ....services.components import Request, System
from ...cluster_model.checks.targets import availability_text
from ...evaluation.system_evaluation import SystemEvaluation
from ...system_model.figures import time_text
from ...system_model.measurements import UTILISATION
from ...system_model.model import SystemModel
from ...wording.text import money
from .cluster_figures import NOW_LABEL, Row
from .system_search import nodes_of

MAX_REQUESTS_SHOWN = 4
"""Requests that each have a column for their p99. With more, only the slowest is shown."""


def p99_name(request: Request) -> str:
    """Return the name of the column with the p99 of a request."""
    return f"{request.name} p99"


def latency_columns(system: System) -> list[str]:
    """Return the columns of the latencies that are shown."""
    return list(map(p99_name, system.requests)) if len(system.requests) <= MAX_REQUESTS_SHOWN else ["p99"]


def system_figures(model: SystemModel) -> dict[str, float]:
    """Return the nodes, the cost, and the figures at peak load. `p99` and `unavailability` are of the worst request."""
    system = model.system
    peak = model.demand.at_peak
    latencies = {
        p99_name(request): model.state_of(request.service, peak).response(request.name).quantile(0.99)
        for request in system.requests
    }
    busiest_measurement = model.measure(Target(UTILISATION, None, model.busiest(peak)), peak)
    return {
        "nodes": float(nodes_of(system)),
        "cost": math.nan if model.cost is None else model.cost,
        "utilisation": math.nan if busiest_measurement is None else busiest_measurement.value,
        "p99": max(latencies.values()),
        "unavailability": 1 - min(model.available(request, model.at_mean(peak)) for request in system.requests),
    } | latencies


def figure_text(column: str, value: float, currency: str = "") -> str:
    """Write one of `system_figures`."""
    if math.isnan(value):
        return "unknown"
    if column == "nodes":
        return f"{value:,.0f}"
    if column == "cost":
        return money(value, currency)
    if column in ("utilisation", "unavailability"):
        return format_share(value) if math.isfinite(value) else "down"
    return time_text(value)


def choice_columns(rows: Sequence[Row], keys: Iterable[str], current: SystemEvaluation) -> dict[str, list[str]]:
    """Return the formatted columns of the chosen keys and of `system_figures`. The first row is the current system."""
    columns = {"": [NOW_LABEL] + [""] * (len(rows) - 1)}
    columns |= {key.partition(".")[2]: [_choice_text(row[key]) for row in rows] for key in keys}
    headings = {"nodes": "nodes", "cost": "cost/year", "utilisation": "utilisation"}
    headings |= {name: "slowest p99" if name == "p99" else name for name in latency_columns(current.system)}
    known_columns = [name for name in headings if not all(math.isnan(row[name]) for row in rows)]
    currency = current._decision.words.currency
    columns |= {headings[name]: [figure_text(name, row[name], currency) for row in rows] for name in known_columns}
    return columns | {"availability": [availability_text(1 - row["unavailability"]) for row in rows]}


def _choice_text(value: Any) -> str:
    """Write a chosen value for a table. A key that the plan does not set has its default."""
    if value is None:
        return "default"
    return value if isinstance(value, str) else toml(value)
