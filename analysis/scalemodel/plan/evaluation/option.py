"""One option of a plan: a change that meets its targets, with the figures by which to choose it."""

from dataclasses import dataclass, field, fields
from typing import Any

from ..._base.reprs import summarised
from ..._planner.fix import Fix
from ..._planner.moves import Disruption


@summarised("label", "nodes", "cost", "months", "disruption", "change")
@dataclass(frozen=True)
class Option:
    """A change with which a plan meets its targets.

    Attributes
    ----------
    label : str
        What to order or set, in a few words.
    change : dict
        Keys for `plan.replace`. None removes a key.
    nodes : int
        The total number of nodes after the change.
    cost : float, optional
        The total cost per year of the changed plan, at today's load. None if it is unknown.
    headroom : float, optional
        The extra load that the changed plan can take today: 0.18 is 18%. None if it is unlimited.
    chance : float, optional
        The probability that the targets are met at the horizon, from 0 to 1. It is the share of the hot-key
        placements, or of the scenarios of uncertain inputs. None where chance plays no part.
    months : int, optional
        The whole months that the changed plan lasts. None if nothing grows, or beyond the forecast.
    disruption : {"none", "resize", "migrate", "redesign"}
        "none" keeps the plan as it is. A resize is routine, a migration needs a test and a planned move, and a redesign
        changes the guarantees.
    tradeoffs : list of str
        What the change gives up besides money.
    recommended : bool
        Whether this is the option to choose. Only the first option of a list has it set.

    Examples
    --------
    >>> plan = Plan.of(workload={"rate": 9000}, cluster={"nodes": 3, "capacity": 5000}, targets={"utilisation": 0.7})
    >>> option = plan.evaluate().recommended
    >>> option.label, option.disruption, plan.replace(**option.change).evaluate().holds
    ('6 nodes', 'resize', True)
    """

    label: str
    change: dict[str, Any]
    nodes: int
    cost: float | None
    headroom: float | None
    chance: float | None
    months: int | None
    disruption: Disruption
    tradeoffs: list[str]
    recommended: bool
    _fix: Fix[Any] = field(repr=False, compare=False)

    def to_dict(self) -> dict[str, Any]:
        """Return the attributes by name, as JSON-compatible values."""
        return {name: getattr(self, name) for name in OPTION_FIELDS}

    def __str__(self) -> str:
        return self.label


OPTION_FIELDS = tuple(entry.name for entry in fields(Option) if not entry.name.startswith("_"))
