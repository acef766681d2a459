"""The forms in which names are compared, so that it does not matter how people write them."""

import re
import unicodedata
from functools import lru_cache

MAX_NAME_LENGTH = 100

_VENDORS = re.compile(r"\b(apache|amazon|aws|google|cloud|gcp|microsoft|azure|for|the|v?\d[\d.x]*)\b")


def folded(text: str) -> str:
    """Return a text in lower case, with the plain form of each character."""
    return unicodedata.normalize("NFKC", text).casefold()


def squashed(text: str) -> str:
    """Normalise a name for comparison: lower case, without spaces and punctuation."""
    return re.sub(r"[\s_()\-.,]+", "", folded(text))


@lru_cache(maxsize=256)
def spellings_of(name: str) -> tuple[str, str]:
    """Return the name of a store for comparison: in full, and without vendors and versions.

    Examples
    --------
    >>> spellings_of("Azure Cache for Redis 6")
    ('azurecacheforredis6', 'cacheredis')
    """
    text = folded(name[:MAX_NAME_LENGTH])
    return squashed(text), squashed(_VENDORS.sub(" ", text))
