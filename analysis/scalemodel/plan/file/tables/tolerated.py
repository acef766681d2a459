"""The value of `tolerate`: one failure, or several at once."""

import re
from typing import Annotated, Any

from pydantic import BeforeValidator, StringConstraints

from ...._base import check as _check
from ...._planner.situations import LEVELS, Level
from ....errors import InputError
from .values import KEY_PLACEHOLDER

COUNTED_FAILURES = r"^([1-9]|one|two|three) *(node|zone|region)s?$"
COUNT_WORDS = {"one": 1, "two": 2, "three": 3}
ALLOWED_TEXT = '"node", "zone" or "region", or several at once such as "2 nodes" or ["zone", "node"]'


def _failures(value: Any) -> Any:
    """Return one word for each failure.

    Examples
    --------
    >>> _failures("zone"), _failures(["zone", "2 nodes"])
    ('zone', ('zone', 'node', 'node'))
    """
    levels = []
    for item in value if isinstance(value, list | tuple | set) else [value]:
        if match := re.match(COUNTED_FAILURES, str(item).strip().lower()):
            count = COUNT_WORDS.get(match[1]) or int(match[1])
            levels += [match[2]] * count
        elif str(item) in LEVELS:
            levels.append(item)
        else:
            raise InputError(_check.must_be(KEY_PLACEHOLDER, ALLOWED_TEXT, item))
    return levels[0] if isinstance(value, str) and len(levels) == 1 else tuple(levels)


TypedFailures = Level | Annotated[str, StringConstraints(pattern=COUNTED_FAILURES)]

Tolerated = Annotated[
    Level | tuple[Level, ...],
    BeforeValidator(_failures, json_schema_input_type=TypedFailures | tuple[TypedFailures, ...]),
]
