"""The review of an edit that calibrates a plan again although its measurements are unchanged."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ..._io.toml import context_lines
from ...errors import InputError
from ..cluster_model.design.calibration import Calibration
from ..cluster_model.wording.calibration_notes import CalibratedComponent
from ..file.descriptions.observed_design import observed_numbers, value_of
from ..file.descriptions.observed_drift import (
    MAX_DRIFT,
    changed_design_values,
    drifts,
    history_options,
    missing_context,
)
from ..file.inputs.differences import flattened
from ..file.inputs.editing import BaseDescription
from ..file.tables.observed import MEASUREMENTS, NOT_SET
from ..values.text import listed
from .result import Problem, Review, ReviewPolicy
from .speeds import judge_again
from .version import Version

VOLUME_KEYS = ("cluster.iops", "cluster.disk_bandwidth")
"""Limits of the observed design that cap what is not measured."""


def review_observations(review: Review, old: Version, new: Version, policy: ReviewPolicy) -> Version:
    """Judge a plan with its unchanged measurements on the design of the base too, and return that version."""
    values = dict[str, Any]()
    reasons = []
    for component in new.plan._calibrated:
        before = calibration_of(old.plan, component.table)
        if before is not None and (context := _lost_context(before, component.calibration)):
            table = component.observed_table
            values |= {f"{table}.{key}": value for key, value in context.items()}
            text = f"The measurements in [{table}] are unchanged, so they are judged on the design of the base."
            place = _place_of(component, new.plan)
            reasons.append(Problem(text, (table,), f"Write {context_lines(context)} in {place}, or measure again."))
    if not values:
        return new
    try:
        judged = new.with_values(values)
    except InputError:  # the design of the base does not fit the plan any more
        review.problems += reasons
        return new
    if judged.headroom > new.headroom or judged.uses == new.uses:  # the plan as written is at least as strict
        return new
    return judge_again(review, judged, reasons, policy)


def calibration_of(plan: BaseDescription, table: str) -> Calibration | None:
    """Return the calibration of the component in a table, or None if it has no observation."""
    return next((component.calibration for component in plan._calibrated if component.table == table), None)


def _place_of(component: CalibratedComponent, plan: BaseDescription) -> str:
    """Name the table of an observation, with its file if the store has a plan of its own."""
    store = plan.value(component.table) if component.table else None
    file = store.get("plan") if isinstance(store, Mapping) and "observed" not in store else store
    return f"[observed] of {Path(file).name}" if isinstance(file, str) else f"[{component.observed_table}]"


def _observation(calibration: Calibration) -> dict[str, Any]:
    return {key: value for key, value in observed_numbers(calibration.observation).items() if key not in VOLUME_KEYS}


def _lost_context(before: Calibration, after: Calibration) -> dict[str, Any]:
    """Return the values of the observed design that have changed without a new measurement, as they were."""
    old_values = observed_numbers(before.observation)
    new_values = observed_numbers(after.observation)
    as_written = dict(flattened(before.observation))
    measurements = [key for key in MEASUREMENTS if key in old_values and key in new_values]
    deciding_keys = ("rate", "cpu") if "cpu" in measurements else ("rate", *measurements)
    if not measurements or any(old_values.get(key) != new_values.get(key) for key in deciding_keys):
        return {}
    changed_keys = [key for key, value in old_values.items() if value != new_values.get(key)]
    context = {key: as_written[key] for key in changed_keys if key not in MEASUREMENTS}
    if "hits" in measurements:  # a new TTL, or a size in the other unit
        added_keys = [key for key in new_values if key.startswith("cache.") and key not in old_values]
        context |= {key: value_of(before.design_tables, key) or NOT_SET for key in added_keys}
    elif "hits" in old_values and any(key.startswith("cache.") for key in context):
        context["hits"] = as_written["hits"]  # the other measurements belong to the requests that missed this cache
    if max(drifts(before, after).values(), default=0.0) <= MAX_DRIFT:  # otherwise `moved_corrections` objects
        context = missing_context(before, changed_design_values(before, after)) | context
    for key in VOLUME_KEYS:
        limit = value_of(before.design_tables, key)
        if limit is None:  # the base only guessed the limit, so a stated one is no smaller volume
            context.pop(key, None)
        elif limit != value_of(after.design_tables, key):
            context[key] = limit
    return context


def moved_corrections(old: Version, new: Version) -> Iterator[Problem]:
    """Yield a problem for each observation that now describes another design than the one that was measured."""
    for component in new.plan._calibrated:
        before = calibration_of(old.plan, component.table)
        after = component.calibration
        if before is None or _observation(before) != _observation(after):
            continue
        drifted_keys = [f"observed.{key}" for key, drift in drifts(before, after).items() if drift > MAX_DRIFT]
        if not drifted_keys:
            continue
        context = missing_context(before, changed_design_values(before, after))
        if before.design.nodes != after.design.nodes:  # a listing of the nodes has changed
            context = {"nodes": before.design.nodes} | context
        if not context and history_options(before) != history_options(after):  # the same cluster, better described
            continue
        table = component.observed_table
        remedy = f"Add {context_lines(context)} to [{table}]" if context else f"State the measured design in [{table}]"
        yield Problem(
            f"The correction from {listed(drifted_keys)}{component.of_name} moves by more than {MAX_DRIFT:.0%}, "
            f"because the unchanged measurement now describes the changed design.{_outcome(new, table, context)}",
            (table,),
            f"{remedy}, or enter a new measurement.",
        )


def _outcome(version: Version, table: str, context: Mapping[str, Any]) -> str:
    """Say, after a space, how a plan does once its observation has a context. Empty if that is unknown."""
    if not context:
        return ""
    try:
        evaluation = version.with_values({f"{table}.{key}": value for key, value in context.items()}).evaluation
    except InputError:
        return ""
    if evaluation.holds:
        return " The change itself fits, and only the measured design is missing."
    return f" With the measured design, the plan fails: {next(iter(evaluation.breaches), 'it misses a target')}."
