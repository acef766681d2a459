"""The options of a question in words, from the signature and the docstring of its method."""

import inspect
import re
from typing import Any, NamedTuple

from .._values.amount import Amount
from ..display import format_share, format_time
from .plan import Plan
from .questions import Question


class QuestionOption(NamedTuple):
    """An option of a question: its name, the default as it is typed, and what it means."""

    name: str
    default: str
    meaning: str


def describe_options(question: Question) -> tuple[QuestionOption, ...]:
    """Return the options of a question.

    Examples
    --------
    >>> from scalemodel.plan.questions import QUESTIONS
    >>> describe_options(QUESTIONS["headroom"])[1]
    QuestionOption(name='duration', default='10 min', meaning='Length of the spike')
    """
    method = getattr(Plan, question.method)
    text = inspect.getdoc(method) or ""
    defaults = inspect.signature(method).parameters
    options = []
    for name, amount in question.options.items():
        match = re.search(rf"^{name} : .*\n((?:    .*\n?)+)", text, re.MULTILINE)
        meaning = re.sub(r" \((seconds|bytes)\)", "", " ".join(match[1].split())).rstrip(".") if match else ""
        options.append(QuestionOption(name, _default_text(defaults[name].default, amount), meaning))
    return tuple(options)


def _default_text(default: Any, amount: Amount | None) -> str:
    if default in (None, ""):
        return ""
    kind = amount.kind if amount else ""
    return {"share": format_share, "seconds": format_time}.get(kind, "{:g}".format)(default)
