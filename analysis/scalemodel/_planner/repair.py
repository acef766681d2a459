"""The sizes with which a model meets its targets, and the remedies that it needs where no size is enough."""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from ..errors import InputError
from .checks import Check, Target
from .interface import CapacityModel, Remedy
from .moves import MoveChoice
from .sizing import Sizing, resize

MAX_TARGETS_GIVEN_UP = 3
"""Targets that are given up in one independent part of a plan before the search ends."""

MAX_REMEDY_TRIALS = 60
"""Remedies that are tried in one independent part of a plan, besides one for each target."""

MIN_DOWNTIME_SAVED = 0.1
"""Share of the downtime that a remedy must remove to be combined with others."""


class Attempt[M: CapacityModel](NamedTuple):
    """A model with the sizes and remedies that meet as many targets as possible, and the checks that nothing helps."""

    model: M
    remedies: tuple[Remedy[M], ...]
    blocked: tuple[Check, ...]


def repair[M: CapacityModel](model: M, choice: MoveChoice) -> Attempt[M]:
    """Return the resized model with the remedies that it needs. A target that nothing helps is given up."""
    chosen_remedies = list[Remedy[M]]()
    blocked_checks = list[Check]()
    trial_budget = iter(range(MAX_REMEDY_TRIALS + len(model.targets)))
    sizing = resize(model)
    while sizing.blocked:
        given_up = {check.target for check in blocked_checks}
        progress = _add_remedies(model, choice, chosen_remedies, sizing, given_up, trial_budget)
        if progress is not None:
            sizing, chosen_remedies = progress
            continue
        blocked_checks += sizing.blocked
        if len(given_up) >= MAX_TARGETS_GIVEN_UP or not sizing.blocked[0].target.subject:  # a target of the whole plan
            break
        sizing = _resized_with(model, chosen_remedies, {check.target for check in blocked_checks}) or Sizing(model)
    given_up = {check.target for check in blocked_checks}
    for remedy in chosen_remedies[:-1]:  # a later remedy can make an early one unnecessary
        other_remedies = [other for other in chosen_remedies if other is not remedy]
        trial = _resized_with(model, other_remedies, given_up)
        if trial is not None and not trial.blocked:
            sizing = trial
            chosen_remedies = other_remedies
    return Attempt(sizing.model, tuple(chosen_remedies), tuple(blocked_checks))


def _add_remedies[M: CapacityModel](
    model: M,
    choice: MoveChoice,
    chosen_remedies: list[Remedy[M]],
    sizing: Sizing[M],
    given_up: Collection[Target],
    trial_budget: Iterator[int],
) -> tuple[Sizing[M], list[Remedy[M]]] | None:
    """Add remedies until the subject of the blocked checks meets its targets. Return None if it cannot.

    Each round tries the proposed remedies in turn. If none is enough, the first that helps is kept for the next round.
    """
    subject = sizing.blocked[0].target.subject
    while True:
        changed_keys = {key for remedy in chosen_remedies for key in remedy.change}
        partial_progress = None
        for remedy in with_remedies(model, chosen_remedies).remedies(sizing.blocked[0]):
            is_allowed = choice.allows(remedy.move) and changed_keys.isdisjoint(remedy.change)
            if not is_allowed or next(trial_budget, None) is None:
                continue
            trial = _resized_with(model, [*chosen_remedies, remedy], given_up)
            if trial is not None and all(check.target.subject != subject for check in trial.blocked):
                return trial, [*chosen_remedies, remedy]
            if trial is not None and partial_progress is None and _helps(sizing.blocked, trial.model):
                partial_progress = trial, [*chosen_remedies, remedy]
        if partial_progress is None:
            return None
        sizing, chosen_remedies = partial_progress


def with_remedies[M: CapacityModel](model: M, remedies: Sequence[Remedy[M]]) -> M:
    """Return a model with some remedies. Raise InputError if no such design can exist."""
    for remedy in remedies:
        model = remedy.apply(model)
    return model


def _resized_with[M: CapacityModel](
    model: M, remedies: Sequence[Remedy[M]], given_up: Collection[Target]
) -> Sizing[M] | None:
    """Return the model resized with some remedies, or None if no such design can exist."""
    try:
        changed_model = with_remedies(model, remedies)
    except InputError:
        return None
    return resize(changed_model, given_up)


def _helps[M: CapacityModel](blocked: Sequence[Check], model: M) -> bool:
    """Return whether a model meets one of the blocked checks, or has clearly less downtime than one of them."""
    for old_check in blocked:
        new_check = Check(model, old_check.target, old_check.situation)
        if not new_check.missed or (
            old_check.target.metric.at_least and new_check.used < (1 - MIN_DOWNTIME_SAVED) * old_check.used
        ):
            return True
    return False
