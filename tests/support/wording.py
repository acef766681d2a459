"""Assertions on the wording of answers, which `./dev accept` can renew.

    assert says(evaluation.verdict, snapshot("Split the hottest key into {} parts"), 2)

This passes if the text contains the phrase. Otherwise, the most similar passage is compared with the snapshot, so that
inline-snapshot can store that passage. A phrase that has vanished is never accepted. Nor is a change of the figures
after the snapshot, so put each figure there that was calculated by hand, measured or published.
"""

import re
from difflib import get_close_matches
from operator import contains

from inline_snapshot import get_snapshot_value

MIN_SIMILARITY = 0.6
"""The share of characters that a reworded phrase has in common with the old one. This is an assumption."""

WORD = re.compile(r"\$?\w+(?:[.,]\d\w*)*%?|\S")


def says(text, phrase, *figures):
    """Return whether a text contains the phrase, or whether a collection of texts has it as an item."""
    return _matches(contains, text, phrase, figures)


def starts_with(text, phrase, *figures):
    return _matches(str.startswith, text, phrase, figures)


def ends_with(text, phrase, *figures):
    return _matches(str.endswith, text, phrase, figures)


def _matches(has, text, phrase, figures):
    template = get_snapshot_value(phrase)
    expected = template.format(*figures) if figures else template
    if has(text, expected):
        return template == phrase
    passages = _passages(text, expected) if isinstance(text, str) else text
    templates = (_template(passage, figures) for passage in passages if has(text, passage))
    closest = get_close_matches(template, filter(None, templates), n=1, cutoff=MIN_SIMILARITY)
    return bool(closest) and closest[0] == phrase  # they are equal only while snapshots are rewritten


def _passages(text, phrase):
    """Yield the runs of words that are between half and twice as long as the phrase."""
    words = list(WORD.finditer(text))
    length = len(WORD.findall(phrase))
    for position, first in enumerate(words):
        for last in words[position + length // 2 : position + 2 * length]:
            yield text[first.start() : last.end()]


def _template(passage, figures):
    """Return the passage with {} for each figure, or None unless it has all figures in their order."""
    missing = list(map(str, figures))

    def placeholder(word):
        if missing and word[0] == missing[0]:
            del missing[0]
            return "{}"
        return word[0]

    template = WORD.sub(placeholder, passage)
    return None if missing else template
