"""The review of an edit that deletes a measurement, so that a default would take its place."""

from collections.abc import Sequence
from dataclasses import replace

from ...errors import InputError
from ..cluster_model.design.calibration import Calibration
from ..cluster_model.model import ClusterModel
from ..cluster_model.state.corrections import LATENCY_KEYS
from ..cluster_model.wording.calibration_notes import CalibratedComponent
from ..file.descriptions.observed_design import observed_numbers
from ..values.text import listed
from .deletions import removed_checks
from .observations import calibration_of
from .result import Problem, Review, ReviewPolicy
from .speeds import judge_again
from .version import Version


def review_deleted_measurements(review: Review, old: Version, new: Version, policy: ReviewPolicy) -> Version:
    """Judge a plan with the measurements that only its base has too, and return the stricter version."""
    plan = new.plan
    reasons = []
    for component in old.plan._calibrated if type(old.plan) is type(plan) else ():
        after = calibration_of(plan, component.table)
        if not (keys := _deleted_keys(component, after, new)):
            continue
        try:
            restored = plan._with_calibrations({component.table: _combined(component.calibration, after, keys)})
        except InputError:  # the component is now of another kind
            continue
        # A stated value or another store replaces a measurement, as in every change of a plan.
        calibration = calibration_of(restored, component.table)
        if names := [f"{component.observed_table}.{key}" for key in keys if calibration and calibration.of(key)]:
            plan = restored
            text = f"This change deletes {listed(names)}, so the plan is judged with what the base measured."
            reasons.append(Problem(text, (component.observed_table,), "Keep the measurement, or enter a new one."))
    if not reasons:
        return new
    judged = replace(new, plan=plan, evaluation=plan.evaluate())
    review.targets += removed_checks(old, judged, new)
    if judged.evaluation.holds and judged.headroom > new.headroom:  # the plan as written is stricter
        return new
    note_count = len(review.notes)
    judge_again(review, judged, reasons, policy)
    review.warnings += review.notes[note_count:]  # the next change has no measurement in its base
    return judged


def _deleted_keys(before: CalibratedComponent, after: Calibration | None, new: Version) -> list[str]:
    """Return the measurements that a component has lost, except those that nothing depends on any more."""
    if before.table and new.plan.value(before.table) is None:
        return []
    settled_keys = set(after.observation if after else ())
    model = new.evaluation.planned
    store = model if isinstance(model, ClusterModel) else model.stores.get(before.name)
    if (store is None) != (before.model is None):  # a store has gained or lost its rules
        return []
    if store is not None and before.model is not None:
        if store.design.cache is None and not (after and after.design.has_cache):
            settled_keys.add("hits")
        if store.design.node.cpu not in (None, before.model.design.node.cpu):
            settled_keys.add("cpu")
    corrections = before.calibration.corrections
    return [correction.resource for correction in corrections if correction.resource not in settled_keys]


def _combined(before: Calibration, after: Calibration | None, deleted_keys: Sequence[str]) -> Calibration:
    """Return a calibration with the deleted measurements of the base. New measurements replace the others."""
    restored = tuple(correction for correction in before.corrections if correction.resource in deleted_keys)
    if after is None:
        return replace(before, corrections=restored)
    old_values = observed_numbers(before.observation)
    if all(old_values.get(key) == value for key, value in observed_numbers(after.observation).items()):
        return replace(before, corrections=(*restored, *filter(None, map(before.of, after.observation))))

    def source_of(*keys: str) -> Calibration:
        return before if any(key in deleted_keys for key in keys) else after

    return replace(
        after,
        corrections=after.corrections + restored,
        observation={**after.observation, **{key: before.observation[key] for key in deleted_keys}},
        design=source_of("cpu").design,
        network_efficiency=source_of("network").network_efficiency,
        _task_scale=source_of("cpu")._task_scale,
        _hits=source_of("hits")._hits,
        _model=source_of(*LATENCY_KEYS)._model,
        _utilisation=source_of(*LATENCY_KEYS)._utilisation,
    )
