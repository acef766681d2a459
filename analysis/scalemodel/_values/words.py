"""The forms in which words are compared, so that it does not matter how people write them."""

import re
import unicodedata
from collections.abc import Iterable

_WORD_ALIASES = {"az": "zone", "availabilityzone": "zone"}


def folded(text: str) -> str:
    """Return a text in lower case, with the plain form of each character."""
    return unicodedata.normalize("NFKC", text).casefold()


def squashed(text: str) -> str:
    """Normalise a name for comparison: lower case, without spaces and punctuation."""
    return re.sub(r"[\s_()\-.,]+", "", folded(text))


def word(text: str, options: Iterable[str]) -> str:
    """Return the option that a text names, however it is spelled; any other text as it is.

    Examples
    --------
    >>> word("Local Quorum", ["LOCAL_ONE", "LOCAL_QUORUM"]), word(" LRU", ["lru"]), word("MRU", ["lru"])
    ('LOCAL_QUORUM', 'lru', 'MRU')
    """
    option_by_spelling = {squashed(option): option for option in options if squashed(option)}  # not a sign
    spelling = squashed(text)
    return option_by_spelling.get(spelling, option_by_spelling.get(_WORD_ALIASES.get(spelling, ""), text))
