"""Warnings about the files behind a verdict: what may be missing from them, and a load that does not fit the plan."""

import re
from collections.abc import Sequence

from ...._planner.checks import Target
from ....display import format_count, format_share, format_time
from ....units import days
from ...cluster_model.state.corrections import LATENCY_KEYS
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...file.tables.timeline import Timeline
from ...values.text import listed

MAX_OBSERVED_OVER_PLANNED = 1.25
"""The factor by which an observed rate may exceed every planned load without a warning."""

MIN_OBSERVED_OVER_PEAK = 0.7
"""The share of today's peak below which an observed CPU draws a warning."""


def file_warnings(
    timeline: Timeline,
    highest_rates: Sequence[tuple[CalibratedComponent, float]],
    peak_share: float,
    targets: Sequence[Target],
) -> list[str]:
    """Return the warnings about a plan's histories, and about observations that do not fit its peak.

    `highest_rates` has the highest planned load of each observed component, of which today's peak is `peak_share`.
    """
    warnings = [warning for reading in timeline.readings for warning in reading.warnings]
    warnings += filter(None, [timeline.size_warning])
    history = timeline.load.history if timeline.load else None
    if history is not None and history.step >= days and not history.of_peaks and history.burst is None:
        warnings.append(
            "Warning: the history has averages of a day or more, which hide the daily peak. Use hourly samples, or set "
            "workload.history.burst to the peak over the mean."
        )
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
    quiet_shares = {
        component.name: component.calibration.design.rate / (peak_share * rate)
        for component, rate in highest_rates
        if component.calibration.of("cpu")
        and component.calibration.design.rate < MIN_OBSERVED_OVER_PEAK * peak_share * rate
    }
    if quiet_shares:
        names = listed(list(quiet_shares))
        shares = listed(list(dict.fromkeys(map(format_share, quiet_shares.values()))))
        warnings.append(
            f"Warning: the CPU{names and f' of {names}'} was observed at only {shares} of the planned peak, so the "
            "CPU at peak can be far off. Observe at a higher load."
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
