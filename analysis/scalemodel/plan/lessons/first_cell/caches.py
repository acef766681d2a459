"""The log of requested keys in the first cell of a lesson on caches."""

from .base import FirstCell
lazy from ...cache_target import read_log


def read_requests(cell: FirstCell) -> None:
    """Read the log once, for the plan and for the cells. Its object sizes replace any others."""
    if "log" not in cell.changes:
        return
    trace = read_log(cell.changes["log"])
    cell.changes["log"] = trace
    cell.numbers["log"] = trace
    if trace.sizes is not None:
        cell.unlisted.add("object_bytes")
        if "object_bytes" in cell.amounts:
            cell.options["object_bytes"] = max(float(trace.sizes.mean()), 1.0)
