"""The order of designs in every search for the cheapest or the smallest one."""

import math
from typing import NamedTuple

from ...._planner.rule import MIN_SHARE_SAVED

OBJECTIVE_DIGITS = 6
"""Decimal places to which objectives are compared, so that the order of a sum decides nothing."""


class DesignRank(NamedTuple):
    """The position of a design: one within the cost target first, then by the objective. Lower is better."""

    is_over_budget: bool
    objective: float
    tie_breakers: tuple[float, ...] = ()


LAST_RANK = DesignRank(is_over_budget=True, objective=math.inf)


def design_rank(
    objective: float, *tie_breakers: float, is_over_budget: bool = False, adds_cache: bool = False
) -> DesignRank:
    """Return the rank of a design. A cache that nobody asked for must save the rule's margin: it is another service.

    Examples
    --------
    >>> design_rank(100.0) < design_rank(97.0, adds_cache=True) < design_rank(1.0, is_over_budget=True)
    True
    """
    weighed_objective = objective / (1 - MIN_SHARE_SAVED) if adds_cache else objective
    return DesignRank(is_over_budget, round(weighed_objective, OBJECTIVE_DIGITS), tie_breakers)
