"""The values of a first cell, sorted by what they are for."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ...file.tables.values import Amount


@dataclass
class FirstCell:
    """The values of a first cell that are not None, in base units. The reader of each subject may amend them.

    Attributes
    ----------
    question : str or None
        The question of the lesson.
    own_plan : Plan, SystemPlan or None
        The plan that the cell names.
    amounts : mapping
        The amount of each parameter that the lesson accepts.
    typed : dict
        The values as the line of origins lists them. They also become numbers of the lesson.
    options : dict
        The arguments of the question.
    changes : dict
        The arguments of `with_parameters`.
    numbers : dict
        What the cells get in addition to the typed values or in their place, such as the content of a file.
    unlisted : set of str
        The numbers that the line of origins leaves out.
    """

    question: str | None
    own_plan: Any
    amounts: Mapping[str, Amount | None]
    typed: dict[str, Any]
    options: dict[str, Any]
    changes: dict[str, Any]
    numbers: dict[str, Any] = field(default_factory=dict)
    unlisted: set[str] = field(default_factory=set)
