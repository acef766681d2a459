"""The values of a lesson's first cell, and the numbers that several subjects take from its plan."""

from collections.abc import Mapping
from functools import cached_property
from types import SimpleNamespace
from typing import Any

from ....latency import Latency
from ....workload import Popularity
from ...parameters import PLAN_NUMBERS
from ...plan import Plan


class BaseNumbers(SimpleNamespace):
    """The values by name, with the plan and the answer from which the class of each subject derives more."""

    __slots__ = ("_answer", "_is_example", "_plan", "subject")

    def __init__(self, values: Mapping[str, Any], plan: Plan, answer: Any, subject: str, *, is_example: bool) -> None:
        super().__init__(values)
        self._plan = plan
        self._answer = answer
        self._is_example = is_example
        self.subject = subject

    @cached_property
    def plan(self) -> Plan | None:
        """The plan of the lesson. None for a log without a plan, which says nothing about the example's cluster."""
        has_log = getattr(self, "log", None) is not None
        return None if self._is_example and has_log else self._plan

    @cached_property
    def popularity(self) -> Popularity:
        """The popularity of the keys, including those that the plan names."""
        return PLAN_NUMBERS["popularity"].of(self._plan)

    @cached_property
    def latency(self) -> Latency | None:
        """The round trip of a read from one idle replica."""
        return self._plan.design.latency.read

    @cached_property
    def max_utilisation(self) -> float:
        """The target for the busiest node, or else 1."""
        return self._plan.targets.utilisation or 1.0
