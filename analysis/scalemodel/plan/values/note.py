"""A note below an answer: its text, and the fields by which a display selects and shortens it."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal, Self

NoteKind = Literal["file", "situation", "calibration", "risk", "unchecked", "assumed", "other"]

LEFT_OUT = ""
"""The short form of a note that only the full answer shows."""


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
        - "calibration": an observation;
        - "risk": a danger that no target covers, and that a question examines;
        - "unchecked": resources that could not be checked;
        - "assumed": a default or an estimate;
        - "other".
    short : str, optional
        What a summary shows in place of the text, or `LEFT_OUT`. For what is unchecked or assumed, it is a name for
        the line that these notes share. By default, a summary shows the text.
    default : str
        The name of the default that the note is about, if another note can supersede it.
    """

    text: str
    kind: NoteKind = "other"
    short: str | None = None
    default: str = ""


def as_notes(texts: Iterable[str], kind: NoteKind = "other") -> list[Note]:
    """Return a note for each text that is not empty."""
    return [Note(text, kind) for text in texts if text]


def texts_of(notes: Iterable[Note]) -> list[str]:
    """Return the texts that are not empty."""
    return [note.text for note in notes if note.text]


class NoteTexts(tuple[str, ...]):
    """The value of a public attribute `notes`. It is a tuple of strings that remembers the notes they came from."""

    _notes: tuple[Note, ...]

    @classmethod
    def of(cls, notes: Sequence[Note]) -> Self:
        """Return the texts of some notes."""
        texts = cls(texts_of(notes))
        texts._notes = tuple(notes)
        return texts


def notes_behind(texts: Sequence[str]) -> list[Note]:
    """Return the notes that some texts came from. Texts that a caller wrote are of the kind "other".

    Examples
    --------
    >>> [note.kind for note in notes_behind(NoteTexts.of([Note("Keys are uniform.", "assumed")]))]
    ['assumed']
    >>> [note.kind for note in notes_behind(("Ask the vendor.",))]
    ['other']
    """
    return list(texts._notes) if isinstance(texts, NoteTexts) else as_notes(texts)
