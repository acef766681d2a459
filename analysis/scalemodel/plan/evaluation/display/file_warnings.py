"""Warnings about the files behind a verdict: what may be missing from them, and a load that does not fit the plan."""

import re
from collections.abc import Sequence

from ...._planner.checks import Target
from ....display import format_count, format_time
from ...cluster_model.state.corrections import LATENCY_KEYS
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...file.tables.timeline import Timeline

MAX_OBSERVED_OVER_PLANNED = 1.25
"""The factor by which an observed rate may exceed every planned load without a warning."""


def file_warnings(
    timeline: Timeline,
    highest_rates: Sequence[tuple[CalibratedComponent, float]],
    targets: Sequence[Target],
) -> list[str]:
    """Return the warnings about a plan's histories, and about observations that do not fit its peak.

    `highest_rates` has the highest planned load of each observed component.
    """
    warnings = [warning for reading in timeline.readings for warning in reading.warnings]
    warnings += filter(None, [timeline.size_warning])
    for component, planned_rate in highest_rates:
        warnings += [value.warning for value in component.sampled.values() if value.warning]
        warnings += [
            f"Warning: {component.observed_table}.{key} was read as {format_time(value)}, by the unit in the name of "
            f"its Series, but {format_time(value / value.named_unit)} suits the target too. Pass seconds, and rename "
            f'the Series to "{key}".'
            for key, value in component.sampled.items()
            if _may_be_seconds(key, component, targets)
        ]
        if (rate := _highest_observed_rate(component)) > MAX_OBSERVED_OVER_PLANNED * planned_rate:
            warnings.append(
                f"Warning: the highest planned load{component.of_name} is {format_count(planned_rate)} requests/s, but "
                f"{format_count(rate)} were observed. Unless that was a load test, plan for a higher peak."
            )
    return warnings


def _may_be_seconds(key: str, component: CalibratedComponent, targets: Sequence[Target]) -> bool:
    """Return whether the unconverted samples of a latency have the order of magnitude of its tightest target."""
    value = component.sampled[key]
    if key not in LATENCY_KEYS or value.named_unit >= 1 or component.calibration.of(key) is None:
        return False
    pattern = rf"({key.removesuffix('p99')})?p\d+"  # a system's targets have no side
    limits = [target.limit for target in targets if target.limit and re.fullmatch(pattern, target.metric.name)]
    return bool(limits) and value / value.named_unit < 10 * min(limits)


def _highest_observed_rate(component: CalibratedComponent) -> float:
    """Return the rate of the reading, or that of a busier day in its samples, such as a monthly run."""
    sampled_rate = component.sampled.get("rate")
    factor = sampled_rate.week.long_peak / sampled_rate if sampled_rate and sampled_rate.week else 1.0
    return component.calibration.design.rate * max(factor, 1.0)
