"""What a framing is made from, and what it holds."""

from typing import Any, NamedTuple


class LessonContext(NamedTuple):
    """The fields of a `Lesson` to which a result is related."""

    plan: Any
    answer: Any
    subject: str
    is_example: bool
    own_plan: Any = None
    numbers: Any = None


class Framing(NamedTuple):
    """The sentences around an answer, the arguments of `Lesson.show_answer`, and whom the chart's title names."""

    before: str = ""
    after: str = ""
    what_if: str = ""
    unused: tuple[str, ...] = ()
    chart_subject: str = ""
    uses_whole_plan: bool = True
    """False if the result rests only on the numbers that the answer and the line of origins name."""
