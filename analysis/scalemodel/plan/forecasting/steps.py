"""The steps of a forecast: its orders, and the return to a smaller design after an event."""

from collections.abc import Sequence
from itertools import takewhile
from typing import Any, NamedTuple

from ..._planner.fix import Fix
from ..._planner.interface import Remedy
from .calendar import Deadline
from .causes import RunOutCause
from .schedule import Size


class Step(NamedTuple):
    """Another design from a month on.

    Attributes
    ----------
    month : int
        The row of the month.
    size : Size
    added : int
        The nodes added.
    cost : float, optional
        Per year, with the median demand of the month.
    added_cost : float, optional
        How much more that is than the design until then would cost with the same demand.
    order : Deadline
    cause : RunOutCause, optional
    previous : Size
        The design until then.
    """

    month: int
    size: Size
    added: int
    cost: float | None
    added_cost: float | None
    order: Deadline
    cause: RunOutCause | None
    previous: Size

    @property
    def remedies(self) -> list[Remedy[Any]]:
        """What the step changes besides sizes."""
        changes_made = [remedy.change for remedy in self.previous.fix.remedies]
        return [remedy for remedy in self.size.fix.remedies if remedy.change not in changes_made]

    @property
    def increment(self) -> Fix[Any]:
        """The step as a change of the design before it, without its keys."""
        return Fix(self.previous.model, self.size.model, {}, tuple(self.remedies))


class ScaleDown(Step):
    """A step that gives back the capacity of a past event."""


class JointOrder(Step):
    """Several steps that are all due today, as one order. It is needed by the month of the first."""


def as_orders(steps: Sequence[Step]) -> list[Step]:
    """Return some steps with the first ones joined, if these are all due today."""
    due_steps = list(takewhile(lambda step: step.order.is_due and not isinstance(step, ScaleDown), steps))
    if len(due_steps) < 2:
        return list(steps)
    first = due_steps[0]
    last = due_steps[-1]
    added_costs = [step.added_cost for step in due_steps if step.added_cost is not None]
    joint_step = first._replace(
        size=last.size,
        added=sum(step.added for step in due_steps),
        cost=last.cost,
        added_cost=sum(added_costs) if len(added_costs) == len(due_steps) else None,
    )
    return [JointOrder(*joint_step), *steps[len(due_steps) :]]
