"""A plain ring of 180,000 operations per second, whose figures are easy to work out by hand."""

from scalemodel import Plan

RING = {
    "system": "cassandra",
    "workload": {"rate": 10_000, "read_fraction": 0.8},
    "cluster": {"nodes": 12, "zones": 3, "capacity": 15_000},
}
SLOW = {"read": {"p50": "2 ms", "p99": "20 ms"}}


def ring(dotted_keys=(), **keys):
    return Plan.of(**RING).replace(**dict(dotted_keys), **keys)


def reported(plan, name):
    """Return a figure of ``evaluate --all`` by its identifier."""
    (value,) = (figure.value for figure in plan.evaluate()._numbers if figure.name == name)
    return value


def at_peak(plan):
    return plan.evaluate().model.under(plan.workload.load.peak())
