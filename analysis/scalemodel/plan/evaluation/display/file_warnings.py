"""Warnings about the files behind a verdict: what may be missing from them, and a load that does not fit the plan."""

import math
from collections.abc import Callable, Sequence

from ...._planner.checks import Check
from ...._planner.headroom import LoadLimit
from ...file.tables.timeline import Timeline


def file_warnings(timeline: Timeline, missed: Sequence[Check], limit: Callable[[], LoadLimit]) -> list[str]:
    """Return the warnings about a plan's histories. `limit` is called only for a plan that misses no target."""
    warnings = [warning for reading in timeline.readings for warning in reading.warnings]
    reading = timeline.load.history.reading if timeline.load else None
    if reading is None:
        return warnings
    utilisations = [
        check.value
        for check in missed
        if check.target.metric.name == "utilisation" and check.situation == check.model.demand.at_peak
    ]
    utilisation = max((value for value in utilisations if value is not None and math.isfinite(value)), default=None)
    headroom = math.inf if missed else limit().factor
    load_warning = reading.implausible_load_warning(headroom if math.isfinite(headroom) else None, utilisation)
    return [*warnings, load_warning] if load_warning else warnings
