"""The words for an answer that is an estimate: the sentence on the guesses that decide it, and a note on each guess."""

from collections.abc import Sequence
from typing import Any

from ...cluster_model.state.uncertain_defaults import Variation
from ...values.guesses import GUESSES
from ...values.note import Note, assumed
from ...values.text import counted, joined, listed
from ..display.wording import MAX_NAMES_LISTED
from .estimates import Estimate

MAX_GUESSES_NAMED = 2


def title_suffix(estimates: Sequence[Estimate]) -> str:
    """Write the words that follow the verdict in a title, or an empty text."""
    if not estimates:
        return ""
    decides_verdict = any(estimate.decides == "verdict" for estimate in estimates)
    return "(an estimate)" if decides_verdict else "(the advice is an estimate)"


def named_estimates(estimates: Sequence[Estimate]) -> list[Estimate]:
    """Return one estimate for each guess that an answer names. A guess can have an estimate at each of its ends."""
    return list({estimate.variation: estimate for estimate in estimates}.values())[:MAX_GUESSES_NAMED]


def estimate_sentence(estimates: Sequence[Estimate], *, with_keys: bool = True) -> str:
    """Name the first guesses that decide a result, each with its key and with the result at its end.

    The text is empty if no guess decides the result.
    """
    named = named_estimates(estimates)
    if not named:
        return ""
    variations = [estimate.variation for estimate in named]
    shown = [estimate for estimate in estimates if estimate.variation in variations]
    result = "The advice" if all(estimate.decides == "advice" for estimate in shown) else "This"
    subjects = list(map(subject_of, named))
    keys = [f"({_key_of(estimate.variation, estimate.components)})" if with_keys else "" for estimate in named]
    states = {"measured" if "observed." in estimate.variation.key else "set" for estimate in named}
    state = states.pop() if len(states) == 1 else "known"
    if len(named) == 1:
        verb = "are" if GUESSES[named[0].variation.name].is_plural else "is"
        guesses = joined(f"{subjects[0]}, which {verb} not {state}", keys[0])
    else:
        guesses = f"{' and '.join(map(joined, subjects, keys))}, which are not {state}"
    ends_by_outcome: dict[str, list[str]] = {}
    for estimate in shown:
        ends_by_outcome.setdefault(estimate.outcome, []).append(estimate.end.label)
    outcomes = (f"with {listed(ends, 'or')}, {outcome}" for outcome, ends in ends_by_outcome.items())
    remedies = (variation.remedy for variation in variations)
    return joined(f"{result} depends on {guesses}: {'; '.join(outcomes)}.", *remedies)


def subject_of(estimate: Estimate) -> str:
    """Name the guess behind an estimate, with the components whose guess it is."""
    return estimate.variation.subject + _of(estimate.components)


def guess_note(variation: Variation[Any]) -> Note:
    """Return the note on a guess that is in use: its value, and how to measure it."""
    guess = GUESSES[variation.name]
    components = list(variation.components)
    label = variation.label + (_of(components) if len(components) > 1 else "")  # the key names a single one
    key = _key_of(variation, components)
    advice = joined(guess.measure, "" if key in guess.measure else f"Set {key}.")
    return assumed(label, key, variation.value, "" if components else advice)  # the advice has the keys of a cluster


def _of(components: Sequence[str]) -> str:
    names = list(components[:MAX_NAMES_LISTED])
    if len(components) > MAX_NAMES_LISTED:
        names.append(counted(len(components) - MAX_NAMES_LISTED, "other component"))
    return f" of {listed(names)}" if names else ""


def _key_of(variation: Variation[Any], components: Sequence[str]) -> str:
    """Return the key that settles a guess; in a system, that of the first component."""
    return variation.components[components[0]] if components else variation.key
