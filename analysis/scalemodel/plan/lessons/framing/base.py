"""What a framing holds."""

from typing import NamedTuple


class Framing(NamedTuple):
    """The sentences around an answer, the arguments of `Lesson.show_answer`, and whom the chart's title names."""

    before: str = ""
    after: str = ""
    what_if: str = ""
    unused: tuple[str, ...] = ()
    chart_subject: str = ""
    uses_whole_plan: bool = True
    """False if the result rests only on the numbers that the answer and the line of origins name."""
