"""The value of `tolerate`: one failure, or several at once."""

from typing import Annotated, Any

from pydantic import BeforeValidator, StringConstraints

from ...._planner.situations import Level
from ...._values.amount import KEY_PLACEHOLDER
from ...._values.failure_words import COUNTED_FAILURES, failure_words


def _failures(value: Any) -> Any:
    """Return one word for each failure.

    Examples
    --------
    >>> _failures("zone"), _failures(["zone", "2 nodes"])
    ('zone', ('zone', 'node', 'node'))
    """
    levels = failure_words(value, KEY_PLACEHOLDER)
    return levels[0] if isinstance(value, str) and len(levels) == 1 else levels


TypedFailures = Level | Annotated[str, StringConstraints(pattern=COUNTED_FAILURES)]

Tolerated = Annotated[
    Level | tuple[Level, ...],
    BeforeValidator(_failures, json_schema_input_type=TypedFailures | tuple[TypedFailures, ...]),
]
