"""A note below an answer: its text, and the fields by which a display selects and shortens it."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal, Self

from .text import joined

NoteKind = Literal["file", "situation", "doubt", "risk", "unchecked", "assumed", "other"]

WARNING_KINDS = ("doubt", "risk")

SUMMARY_KINDS = ("file", *WARNING_KINDS)
"""The notes that every answer shows in full. What is unchecked or assumed gets one line, and the rest needs --all."""


@dataclass(frozen=True)
class Note:
    """A remark on what an answer rests on, or on what it does not cover.

    Attributes
    ----------
    text : str
    kind : str
        What the note is about:

        - "file": how a history was read, and what it may lack;
        - "situation": the situations in which no target applies;
        - "doubt": an input that may not be what the user meant;
        - "risk": a danger of the design that no target covers;
        - "unchecked": resources that could not be checked;
        - "assumed": a default or an estimate;
        - "other".
    label, key : str
        For the last line of an answer: what is unchecked or assumed, and the keys that settle it. A doubt has a
        label if an answer can restate it for other designs.
    action : str
        What settles it, if it is not enough to set the keys.
    """

    text: str
    kind: NoteKind = "other"
    label: str = ""
    key: str = ""
    action: str = ""


def assumed(label: str, key: str, value: str = "", advice: str = "") -> Note:
    """Return the note on an assumption.

    Examples
    --------
    >>> assumed("node price", "cluster.price", "$900/year").text
    'Assumed: node price ($900/year). Set cluster.price to change it.'
    """
    text = joined(f"Assumed: {joined(label, value and f'({value})')}.", advice or f"Set {key} to change it.")
    return Note(text, "assumed", label, key)


def last_line(notes: Sequence[Note], *, with_keys: bool = True) -> str:
    """List what was not checked and what was assumed. The line is empty if there is nothing to list.

    Examples
    --------
    >>> last_line([assumed("uniform keys", "workload.alpha"), Note("Prices are not verified.")])
    'Assumed: uniform keys (set workload.alpha).'
    """
    sentences = []
    for kind, heading, separator in (("unchecked", "Not checked", "; "), ("assumed", "Assumed", ", ")):
        names = dict.fromkeys(
            f"{note.label} ({note.action or f'set {note.key}'})" if with_keys and note.key else note.label
            for note in notes
            if note.kind == kind and note.text
        )
        if names:
            sentences.append(f"{heading}: {separator.join(names)}.")
    return joined(*sentences)


def summary_texts(notes: Sequence[Note], *, with_keys: bool = True) -> list[str]:
    """Return what an answer shows of its notes without --all: the warnings, and then the last line."""
    warnings = [note.text for note in notes if note.kind in SUMMARY_KINDS]
    return list(filter(None, [*warnings, last_line(notes, with_keys=with_keys)]))


def as_notes(texts: Iterable[str], kind: NoteKind = "other") -> list[Note]:
    """Return a note for each text that is not empty."""
    return [Note(text, kind) for text in texts if text]


def distinct(notes: Iterable[Note]) -> list[Note]:
    """Return each note that has a text once."""
    return [note for note in dict.fromkeys(notes) if note.text]


def of_kind(notes: Iterable[Note], *kinds: str) -> list[Note]:
    """Return the distinct notes of some kinds."""
    return distinct(note for note in notes if note.kind in kinds)


def not_covered(notes: Iterable[Note], others: Sequence[Note]) -> list[Note]:
    """Return the notes that the `others` neither repeat nor restate as a doubt with the same label."""
    labels = {doubt.label for doubt in of_kind(others, "doubt") if doubt.label}
    return [note for note in notes if note not in others and not (note.kind == "doubt" and note.label in labels)]


def updated(notes: Iterable[Note], newer: Sequence[Note]) -> list[Note]:
    """Return the notes that the `newer` ones do not cover, and then those."""
    return [*not_covered(notes, newer), *newer]


def texts_of(notes: Iterable[Note], kind: NoteKind | None = None) -> list[str]:
    """Return the texts that are not empty, of all notes or of those of one kind."""
    return [note.text for note in notes if note.text and kind in (None, note.kind)]


class NoteTexts(tuple[str, ...]):
    """The value of a public attribute `notes`. It is a tuple of strings that remembers the notes they came from."""

    _notes: tuple[Note, ...]

    @classmethod
    def of(cls, notes: Sequence[Note]) -> Self:
        """Return the texts of some notes."""
        texts = cls(texts_of(notes))
        texts._notes = tuple(note for note in notes if note.text)
        return texts


def notes_behind(texts: Sequence[str]) -> list[Note]:
    """Return the notes that some texts came from. Texts that a caller wrote count as doubts.

    Examples
    --------
    >>> [note.kind for note in notes_behind(NoteTexts.of([Note("Keys are uniform.", "assumed")]))]
    ['assumed']
    >>> [note.kind for note in notes_behind(("Ask the vendor.",))]
    ['doubt']
    """
    return list(texts._notes) if isinstance(texts, NoteTexts) else as_notes(texts, "doubt")
