"""The words for an answer that is an estimate: the sentence on the guesses that decide it, and a note on each guess.

The method is in docs/reference/verdicts.md#assumed-defaults.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ...cluster_model.guesses import GUESSES
from ...cluster_model.state.uncertain_defaults import Variation
from ...wording.note import Note, assumed
from ...wording.shape import Detail, paragraph
from ...wording.text import counted, joined, listed, sentence
from ..display.wording import MAX_NAMES_LISTED
from .estimates import Estimate

MAX_GUESSES_NAMED = 2


def verdict_remarks(estimates: Sequence[Estimate]) -> list[str]:
    """Return the remark that a guess can reverse a failure, if one can."""
    may_pass = any(estimate.decides == "verdict" and not estimate.is_shortfall for estimate in estimates)
    return ["an estimate"] if may_pass else []


def keys_to_state(unconfirmed: Sequence[Estimate]) -> dict[str, None]:
    """Return the keys that confirm a pass. They have no values, because pasting a default confirms nothing."""
    return dict.fromkeys(key for estimate in unconfirmed for key in estimate.missing_keys)


def state_clause(unconfirmed: Sequence[Estimate]) -> str:
    """Write what the first line of a verdict that is not confirmed asks for."""
    keys = list(keys_to_state(unconfirmed))
    if len(keys) > MAX_NAMES_LISTED + 1:
        keys[MAX_NAMES_LISTED:] = [counted(len(keys) - MAX_NAMES_LISTED, "other key")]
    return f"state {listed(keys)}"


def unconfirmed_sentence(unconfirmed: Sequence[Estimate]) -> str:
    """Write the sentence with which a verdict that is not confirmed begins. It is empty for any other."""
    return f"Not confirmed: {state_clause(unconfirmed)}." if unconfirmed else ""


def confirmation_text(unconfirmed: Sequence[Estimate]) -> str:
    """Say where to read the keys that confirm a pass, and name those that `state_clause` only counts."""
    keys = list(keys_to_state(unconfirmed))
    other_keys = f"The other keys are {listed(keys[MAX_NAMES_LISTED:])}." if len(keys) > MAX_NAMES_LISTED + 1 else ""
    return joined(*dict.fromkeys(estimate.variation.measure for estimate in unconfirmed), other_keys)


def advice_remarks(estimates: Sequence[Estimate]) -> list[str]:
    """Return the remark that a guess can defeat the advice, if one can."""
    may_fall_short = any(estimate.is_shortfall and estimate.decides == "advice" for estimate in estimates)
    return ["the advice may not be enough"] if may_fall_short else []


def title_suffix(estimates: Sequence[Estimate]) -> str:
    """Write the words that follow the verdict in a title, or an empty text."""
    remarks = [*verdict_remarks(estimates), *advice_remarks(estimates)]
    if remarks:
        return f"({'; '.join(remarks)})"
    return "(the advice is an estimate)" if any(estimate.decides != "verdict" for estimate in estimates) else ""


def shortfall_clause(estimates: Sequence[Estimate]) -> str:
    """Write the end of a decision whose design misses a target at the adverse end of each of some guesses."""
    values = [estimate for estimate in estimates if estimate.variation.name != "placement"]  # which is chance
    conditions = ["hot keys collide"] if len(values) < len(estimates) else []
    conditions[:0] = dict.fromkeys(filter(None, (GUESSES[estimate.variation.name].risk for estimate in values)))
    if values := [estimate for estimate in values if not GUESSES[estimate.variation.name].risk]:
        subjects = listed(dict.fromkeys(map(subject_of, values)), "or")
        verb = "are" if GUESSES[values[-1].variation.name].is_plural else "is"
        conditions.insert(0, f"{subjects} {verb} worse than assumed")
    return f"A target may be missed if {', or if '.join(conditions)}" if conditions else ""


def named_estimates(estimates: Sequence[Estimate]) -> list[Estimate]:
    """Return one estimate for each guess that an answer names. A guess can have an estimate at each of several ends.

    After the first guess, one with which the advised design misses a target has priority.
    """
    ranked = [*estimates[:1], *sorted(estimates[1:], key=lambda estimate: not estimate.is_shortfall)]
    return list({_guess_of(estimate): estimate for estimate in ranked}.values())[:MAX_GUESSES_NAMED]


def _guess_of(estimate: Estimate) -> tuple[str, ...]:
    """Return what identifies the guess of an estimate. Variations of one assumed value are one guess."""
    variation = estimate.variation
    return (variation.name, variation.premise_for(), *variation.components)


def estimate_sentence(
    estimates: Sequence[Estimate], unconfirmed: Sequence[Estimate] = (), *, with_keys: bool = True
) -> str:
    """Write the caveat of an answer: the assumed value of a guess, what happens at its end, and what to measure.

    The second guess is a detail, unless only that guess makes the advised design miss a target. The text is empty if
    no guess decides the answer. The first line has the keys of the `unconfirmed` estimates, so they are not repeated.
    """
    named = named_estimates(estimates)
    if not named:
        return ""
    result = "The advice" if all(estimate.decides == "advice" for estimate in estimates) else "This"
    first, *others = named
    harmful_guesses = {_guess_of(estimate) for estimate in estimates if estimate.is_shortfall}
    sentences = [_assumption_text(f"{result} assumes", first, estimates)]
    for other in others:
        text = _assumption_text("It also assumes", other, estimates)
        # A short answer leaves out details, but it must still say that the advice can fall short.
        is_only_warning = _guess_of(other) in harmful_guesses and _guess_of(first) not in harmful_guesses
        sentences.append(text if is_only_warning else Detail(text))
    asked_keys = keys_to_state(unconfirmed).keys()
    unasked = [estimate for estimate in named if not asked_keys >= set(estimate.missing_keys)]
    return paragraph(*sentences, confirmation_text(unconfirmed), *_actions(unasked, with_keys=with_keys))


def _assumption_text(opening: str, estimate: Estimate, estimates: Sequence[Estimate]) -> str:
    """State the assumed value of a guess, and what happens at its ends."""
    return joined(f"{opening} {_premise_of(estimate)}.", _outcomes_text(estimates, _guess_of(estimate)))


def _actions(named: Sequence[Estimate], *, with_keys: bool) -> list[str]:
    """Say how to replace the guesses with facts. Guesses with the same verb share a sentence."""
    subjects_by_verb: dict[str, list[str]] = {}
    for estimate in named:
        key = f"({_key_choice(estimate)})" if with_keys else ""
        subjects_by_verb.setdefault(estimate.variation.verb, []).append(joined(subject_of(estimate), key))
    return [f"{verb} {listed(subjects)}." for verb, subjects in subjects_by_verb.items()]


def _key_choice(estimate: Estimate) -> str:
    """Name the key that settles a guess. For a design that may be new, one that is no observation comes first."""
    variation = estimate.variation
    key = _key_of(variation, estimate.components)
    return " or ".join(dict.fromkeys([estimate.missing_keys[0], key])) if variation.may_be_new else key


def _premise_of(estimate: Estimate) -> str:
    """Name the assumed value of a guess. If the components have different values, name that of the first."""
    variation, components = estimate.variation, estimate.components
    if not components:
        return variation.premise_for()
    premise = variation.premise_for(components[0])
    alike = [name for name in components if variation.premise_for(name) == premise]
    others = [name for name in components if name not in alike]
    return f"{premise} for {_names(alike)}" + (f", and the defaults for {_names(others)}" if others else "")


def _outcomes_text(estimates: Sequence[Estimate], guess: tuple[str, ...]) -> str:
    """Say what happens at each end of a guess that decides an answer."""
    own_estimates = (estimate for estimate in estimates if _guess_of(estimate) == guess)
    outcomes = {estimate.end_text: estimate.outcome for estimate in own_estimates}
    return joined(*(f"With {end}, {outcome}." for end, outcome in outcomes.items()))


def subject_of(estimate: Estimate) -> str:
    """Name the guess behind an estimate, with the components whose guess it is."""
    return estimate.variation.subject + _of(estimate.components)


def guess_note(variation: Variation[Any]) -> Note:
    """Return the note on a guess that is in use: its value, and how to measure it."""
    components = list(variation.components)
    label = variation.label + (_of(components) if len(components) > 1 else "")  # the key names a single one
    key = _key_of(variation, components)
    if variation.remeasure:
        action = f"measure {key} {variation.remeasure}"
        return replace(assumed(label, key, variation.value, sentence(action)), action=action)
    if components:  # the advice has the keys of a cluster
        return assumed(label, key, variation.value, "")
    if variation.may_be_new and variation.name == "cpu":  # no other key replaces an observation of the disks
        action = f"set {variation.keys_for()[0]} or {key}"
        return replace(assumed(label, key, variation.value, joined(variation.measure, sentence(action))), action=action)
    advice = variation.measure if key in variation.measure else f"{variation.measure} Set {key}."
    return assumed(label, key, variation.value, advice)


def _of(components: Sequence[str]) -> str:
    return f" of {_names(components)}" if components else ""


def _names(components: Sequence[str]) -> str:
    names = list(components[:MAX_NAMES_LISTED])
    if len(components) > MAX_NAMES_LISTED:
        names.append(counted(len(components) - MAX_NAMES_LISTED, "other component"))
    return listed(names)


def _key_of(variation: Variation[Any], components: Sequence[str]) -> str:
    """Return the key that settles a guess; in a system, that of the first component."""
    return variation.components[components[0]] if components else variation.key
