"""The review of an edit that calibrates a plan again although its observation is unchanged."""

from collections.abc import Iterator

from ..file.descriptions.observed_drift import MAX_DRIFT, changed_design_values, drifts, missing_context
from ..values.as_toml import context_lines
from ..values.text import listed
from .result import Problem
from .version import Version


def moved_corrections(old: Version, new: Version) -> Iterator[Problem]:
    """Yield a problem for each observation that now describes another design than the one that was measured."""
    old_calibrations = {component.table: component.calibration for component in old.plan._calibrated}
    for component in new.plan._calibrated:
        before = old_calibrations.get(component.table)
        after = component.calibration
        if before is None or before.observation != after.observation:
            continue
        drifted_keys = [f"observed.{key}" for key, drift in drifts(before, after).items() if drift > MAX_DRIFT]
        if not drifted_keys:
            continue
        context = missing_context(before, changed_design_values(before, after))
        if before.design.nodes != after.design.nodes:  # a listing of the nodes has changed
            context = {"nodes": before.design.nodes} | context
        table = component.observed_table
        remedy = f"Add {context_lines(context)} to [{table}]" if context else f"State the measured design in [{table}]"
        yield Problem(
            f"The correction from {listed(drifted_keys)}{component.of_name} moves by more than {MAX_DRIFT:.0%}, "
            "because the unchanged measurement now describes the changed design.",
            (table,),
            f"{remedy}, or enter a new measurement.",
        )
