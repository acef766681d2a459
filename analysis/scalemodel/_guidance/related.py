"""The names that a user may have meant, and how to call them."""

import difflib
import inspect
import re
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import lru_cache
from itertools import islice
from textwrap import fill, indent
from typing import Any

MAX_RELATED_NAMES = 8

MAX_ERROR_LENGTH = 1150
"""The characters of an error with its note, which fit a screen. Python may add a suggestion of its own."""

OTHER_NAMES = "dir() lists all names."

MIN_LIKENESS = 0.8
"""A name that is this similar to a missing one is taken for its right spelling."""

STEM_LENGTH = 5
"""Words that agree in so many letters are the same word, such as "stale" and "staleness"."""

_FILLER_WORDS = frozenset({"a", "at", "by", "for", "from", "get", "in", "is", "of", "per", "the", "to", "with"})


def related_names(missing: str, summaries: Mapping[str, str], subject: str = "") -> list[str]:
    """Return the names that share a word with a missing one, or are spelled nearly like it, the closest first.

    A word counts more if it is rare, and less if it is only in the name's summary. The `subject` of all does not count.

    Examples
    --------
    >>> related_names("add_node", {"nodes": "", "add": "One more node.", "remove": "One node less.", "seed": ""})
    ['add', 'nodes', 'remove']
    """
    wanted = _words(missing) - _FILLER_WORDS - _words(subject)
    in_name = {name: wanted & _words(name.rpartition(".")[2]) for name in summaries}
    in_entry = {name: wanted & _words(f"{name} {summary}") for name, summary in summaries.items()}
    frequencies = Counter(word for words in in_entry.values() for word in words)
    matcher = difflib.SequenceMatcher(b=missing.lower()[:100])
    scores = {}
    for name in summaries:
        matcher.set_seq1(name.rpartition(".")[2].lower())
        likeness = matcher.ratio() if in_entry[name] or matcher.quick_ratio() >= MIN_LIKENESS else 0.0
        if in_entry[name] or likeness >= MIN_LIKENESS:
            weights = (frequencies[word] ** -0.5 for word in (*in_name[name], *in_entry[name]))
            scores[name] = likeness >= MIN_LIKENESS, sum(weights) + likeness
    return sorted(scores, key=scores.__getitem__, reverse=True)[:MAX_RELATED_NAMES]


@lru_cache(maxsize=4096)
def _words(text: str) -> frozenset[str]:
    """Return the stems of the words in a name or a sentence.

    Examples
    --------
    >>> sorted(_words("LRUCache moved_keys staleness"))
    ['cache', 'key', 'lru', 'moved', 'stale']
    """
    words = re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+\d*", text)
    return frozenset(word.lower().removesuffix("s")[:STEM_LENGTH] or "s" for word in words)


def summary_of(member: Any) -> str:
    """Return the first line of the docstring of a function, a class or a property. A value has none."""
    has_own_docstring = inspect.isclass(member) or hasattr(member, "__get__") or inspect.isroutine(member)
    return (inspect.getdoc(member) or "").partition("\n")[0] if has_own_docstring else ""


def example_of(member: Any) -> str:
    """Return the first example in a docstring."""
    example = re.search(r"^>>> .*(?:\n.+)*", inspect.getdoc(member) or "", re.MULTILINE)
    return example[0] if example else ""


def parameters_of(member: Any) -> str:
    """Return the parameters of a function or a class in brackets, without annotations; nothing for anything else."""
    if inspect.isclass(member) or inspect.isfunction(member) or inspect.ismethod(member):
        with suppress(ValueError):  # such as a class of errors
            parameters = [
                parameter.replace(annotation=parameter.empty)
                for name, parameter in inspect.signature(member).parameters.items()
                if name not in ("self", "cls") and not name.startswith("_")
            ]
            return str(inspect.Signature(parameters))
    return ""


def listing(names: Iterable[str]) -> str:
    """Return the paragraph with all names. A notebook would break a long line within a name."""
    return fill(f"It has: {', '.join(sorted(names))}.", 100)


def room_beside(error: Exception) -> int:
    """Return the characters that are left for the note of an error."""
    return MAX_ERROR_LENGTH - len(f"{type(error).__name__}: {error}\n")


def fitted_note(related: Mapping[str, Any], background: Iterable[str], room: int) -> str:
    """Return a note of at most `room` characters. It ends with the best match, because that line stays on the screen.

    Parameters
    ----------
    related : mapping
        The members by name, the closest first.
    background : iterable of str
        Paragraphs that are added as far as they fit, the most useful first. The other related members follow them.
    """
    names = [f"Related: {', '.join(related)}."] if related else []
    described = [(name, member) for name, member in related.items() if summary_of(member)]
    paragraphs: list[str] = []
    best: list[str] = []

    def note_with(*more: str) -> str:
        return "\n\n".join([*paragraphs, *more, *names, *best])

    paragraphs.append(OTHER_NAMES)
    if described:
        forms = (_description(*described[0], has_example=has_example) for has_example in (True, False))
        best += islice((form for form in forms if len(note_with(form)) <= room), 1)
    for paragraph in [*background, *(_description(*other, has_example=False) for other in described[1:])]:
        if paragraph and len(note_with(paragraph)) <= room:
            paragraphs.insert(-1, paragraph)
    return note_with()


def _description(name: str, member: Any, *, has_example: bool) -> str:
    """Return how to call a member, and what it does."""
    details = f"{summary_of(member)}\n{example_of(member) if has_example else ''}".rstrip()
    return f"{name}{parameters_of(member)}\n{indent(details, '    ')}"
