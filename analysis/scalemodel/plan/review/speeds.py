"""The review of a changed machine whose stated capacity is still that of the old machine."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from ..evaluation.display.speed_wording import scaled_note
from ..file.inputs.differences import value_text
from ..file.inputs.editing import BaseDescription
from ..file.inputs.stated_speeds import MachineChange, machine_changes, scaled_keys
from ..values.as_toml import toml
from .plan_review import review_alone
from .result import Policy, Problem, Review
from .targets import ChangedValue
from .version import Version


def review_speeds(review: Review, old: Version, new: Version, policy: Policy) -> Version:
    """Judge a plan with its capacities scaled to its new machines too, and return that version of the plan.

    A plan that fails as written still fails, because `evaluate` takes it as written.
    """
    changes = machine_changes(old.plan._speeds, new.plan._speeds)
    review.notes += [scaled_note(change) for change in changes if change.scaled is None]
    changes = [change for change in changes if change.scaled is not None]
    if not changes:
        return new
    plan = new.plan.with_values(scaled_keys(changes))
    scaled_version = replace(new, plan=plan, evaluation=plan.evaluate())
    scaled_review = review_alone(review.path, scaled_version, policy)
    review.figures = scaled_version.figures
    review.inputs += [_changed_capacity(change, new) for change in changes]
    if not review.problems:
        review.problems += scaled_review.problems
    fails_only_if_scaled = review.holds and not scaled_review.holds
    for change in changes:
        hint = _line_to_write(change, new.plan)
        if fails_only_if_scaled and change.cores[1] < change.cores[0]:
            review.problems.append(Problem(scaled_note(change), (change.key, f"{change.table}.machine"), hint))
        else:
            review.notes.append(f"{scaled_note(change)} {hint}")
    if review.holds:
        review.holds = scaled_review.holds
        review.paragraphs = scaled_review.paragraphs
        review.missed = scaled_review.missed
        review.keys = scaled_review.keys
    return scaled_version


def _changed_capacity(change: MachineChange, version: Version) -> ChangedValue:
    stated_capacity = version.inputs[change.key].typed if change.key in version.inputs else change.new.capacity
    return ChangedValue(change.key, value_text(stated_capacity), f"{value_text(change.scaled)} (scaled)")


def _line_to_write(change: MachineChange, plan: BaseDescription) -> str:
    """Say which line states the scaled capacity. It belongs beside the machine, which a store's own plan may name."""
    place = f"[{change.table}]"
    if plan.value(f"{change.table}.machine") is None and change.table != "cluster":
        store = plan.value(change.table)
        file = store.get("plan") if isinstance(store, Mapping) else store
        place = place if file is None else f"[cluster] of {Path(file).name}"
    return f"Write `capacity = {toml(change.scaled)}` in {place}, or measure the capacity on {change.new.machine.name}."
