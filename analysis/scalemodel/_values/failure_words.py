"""The failures that a target says to tolerate, such as "zone" or "2 nodes"."""

import re
from typing import Any

from .._base.check import must_be
from ..errors import InputError
from .words import word

LEVELS = ("node", "zone", "region")
COUNTED_FAILURES = r"^([1-9]|one|two|three) *(node|zone|region)s?$"
COUNT_WORDS = {"one": 1, "two": 2, "three": 3}
ALLOWED_TEXT = '"node", "zone" or "region", or several at once such as "2 nodes" or ["zone", "node"]'


def failure_words(value: Any, name: str) -> tuple[str, ...]:
    """Return one word for each failure.

    Examples
    --------
    >>> failure_words(["zone", "2 nodes"], "tolerate")
    ('zone', 'node', 'node')
    """
    levels = []
    for item in value if isinstance(value, list | tuple | set) else [value]:
        if match := re.match(COUNTED_FAILURES, str(item).strip().lower()):
            count = COUNT_WORDS.get(match[1]) or int(match[1])
            levels += [match[2]] * count
        elif (level := word(str(item), LEVELS)) in LEVELS:
            levels.append(level)
        else:
            raise InputError(must_be(name, ALLOWED_TEXT, item))
    return tuple(levels)
