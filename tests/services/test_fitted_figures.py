"""The rates, workers, latencies and consumers that are fitted to a few chosen visits."""

from collections import Counter

import numpy as np
import pytest

from scalemodel._values.quantity import quantity
from scalemodel.measured.call_graph import CallGraph, Visit
from scalemodel.plan.fitting.system import FittedSystem, _endpoint_medians


def visits(component, milliseconds, steps=(), operation="GET /"):
    """Return four visits per second, each of which stands for 100 requests."""
    return [
        Visit(component, operation, component == "web", index / 4, own / 1e3, own / 1e3, steps, 100)
        for index, own in enumerate(milliseconds)
    ]


def fitted(consumers=(), **components):
    graph = CallGraph(kinds={name: "queue" if name == "log" else "service" for name in components})
    graph.visits.update(components)
    graph.instances["web"] = {"web-0", "web-1"}
    graph.consumers["log"] = Counter(dict(consumers))
    return FittedSystem(graph)


def test_workers_are_half_busy_at_the_traced_rate():
    """400 requests/s of 31 ms keep 12.4 workers busy, which is 6.2 on each node."""
    system = fitted(web=visits("web", [21, 31, 41]))
    assert (system.seconds, system.tables["requests"]["GET /"]["rate"]) == (0.75, 400)
    assert system.tables["services"]["web"]["workers"] == 13
    assert system.to_frame().iloc[0].tolist()[2:] == pytest.approx([400, 31, 40.8])


@pytest.mark.parametrize(
    ("milliseconds", "latency"),
    [
        ([10, 10, 30, 30], {"": 0.02}),
        ([10, 10, 20, 30, 30], {"shape": 4, "mean": 0.02}),
        ([19, 19, 20, 21, 21], {"constant": 0.02}),
        ([0] * 19 + [400], {"shape": 0.1, "mean": 0.02}),
        ([20] * 200, {"constant": 0.02}),
        (np.linspace(0, 100, 200), {"p50": 0.05, "p90": 0.09, "p95": 0.095}),
        (np.linspace(0, 100, 1000), {"p50": 0.05, "p90": 0.09, "p95": 0.095, "p99": 0.099}),
    ],
)
def test_more_traces_give_a_mean_then_a_shape_then_percentiles(milliseconds, latency):
    table = fitted(web=visits("web", milliseconds)).tables["services"]["web"]["latency"]
    table = {"": table} if isinstance(table, str) else table
    numbers = {key: quantity(value, "seconds", key) for key, value in table.items() if key != "law"}
    assert numbers == pytest.approx(latency)


def test_each_consumer_gets_its_share_or_multiple_of_the_messages():
    counts = {"fanout": 60, "mailer": 19, "audit": 5}
    workers = {name: visits(name, [5] * count) for name, count in counts.items()}
    system = fitted(counts, web=visits("web", [9] * 20, (("log",),)), log=visits("log", [1] * 20), **workers)
    consumers = [queue["consumer"] for queue in system.tables["queues"].values()]
    assert consumers == [{"to": "fanout", "times": 3}, "mailer", {"to": "audit", "share": 0.25}]


def test_endpoints_are_compared_by_their_medians():
    mixed = visits("web", [1, 2, 90]) + visits("web", [7, 8, 9], operation="POST /")
    assert _endpoint_medians(mixed) == pytest.approx((0.002, 0.008))
