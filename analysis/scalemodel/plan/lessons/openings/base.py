"""What an opening is made from, besides its result."""

from typing import Any, NamedTuple


class OpeningContext(NamedTuple):
    """The fields of a `Lesson` that say whose plan a result judges."""

    plan: Any
    own_plan: Any
    numbers: Any
    subject: str
    is_example: bool
