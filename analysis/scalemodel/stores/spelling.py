"""The forms in which the names of stores are compared, so that it does not matter how people write them."""

import re
from functools import lru_cache

from .._values.words import folded, squashed

MAX_NAME_LENGTH = 100

_VENDORS = re.compile(r"\b(apache|amazon|aws|google|cloud|gcp|microsoft|azure|for|the|v?\d[\d.x]*)\b")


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
