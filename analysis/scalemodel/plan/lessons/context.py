"""What the opening and the framing of a result know of its lesson."""

from typing import Any, NamedTuple


class LessonContext(NamedTuple):
    """The fields of a `Lesson` that say whose plan a result judges, and what the answer for that plan is."""

    plan: Any
    answer: Any
    subject: str
    is_example: bool
    own_plan: Any = None
    numbers: Any = None
