"""What each notebook must mark on its charts, in order, taken from the answer at its top."""

from typing import NamedTuple


class Mark(NamedTuple):
    """A point or a line. `is_on_curve` also requires that some curve of the chart passes through the point."""

    x: float | None = None
    y: float | None = None
    is_on_curve: bool = False


def your_cluster(plan, answer):
    if (cost := plan.evaluate().cost) is not None:
        yield Mark(plan.workload.load.peak(), cost)


def headroom(plan, answer):
    limit = plan.targets.utilisation or 1
    checks = plan.evaluate().checks.to_frame().query("target == 'utilisation' and met.notna()")
    utilisations = checks.set_index("situation")["value"]
    normal = plan.workload.load.peak() / answer.capacity
    yield Mark(y=limit)
    yield Mark(plan.workload.load.peak(), normal, is_on_curve=True)
    if in_outage := utilisations.get("peak, 1 zone down"):
        yield Mark(plan.design.zones, limit * min(normal / in_outage, 1), is_on_curve=True)


MARKS = {"00": your_cluster, "13": headroom}
"""The notebooks with a few marks. Most others show the plan through the charts of its answer."""

FOLLOW_THE_READER = {"01", "04", "05", "08", "10", "18"}
"""The notebooks that mark the reader's numbers on each chart of a trade-off."""
