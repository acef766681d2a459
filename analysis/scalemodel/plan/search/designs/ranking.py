"""The order of designs in every search for the cheapest or the smallest one."""

import math
from typing import NamedTuple

from ...._planner.rule import MIN_SHARE_SAVED

OBJECTIVE_DIGITS = 6
"""Decimal places to which objectives are compared, so that the order of a sum decides nothing."""


class DesignRank(NamedTuple):
    """The position of a design: by the cost target, the writes that it risks, and the objective. Lower is better."""

    is_over_budget: bool
    write_safety_lost: float
    objective: float
    tie_breakers: tuple[float, ...] = ()


LAST_RANK = DesignRank(is_over_budget=True, write_safety_lost=math.inf, objective=math.inf)


def design_rank(
    objective: float,
    *tie_breakers: float,
    is_over_budget: bool = False,
    write_safety_lost: int = 0,
    adds_cache: bool = False,
) -> DesignRank:
    """Return the rank of a design. A cache that nobody asked for must save the rule's margin: it is another service.

    Examples
    --------
    >>> design_rank(100.0) < design_rank(97.0, adds_cache=True) < design_rank(1.0, is_over_budget=True)
    True
    """
    weighed_objective = objective / (1 - MIN_SHARE_SAVED) if adds_cache else objective
    return DesignRank(
        is_over_budget=is_over_budget,
        write_safety_lost=write_safety_lost,
        objective=round(weighed_objective, OBJECTIVE_DIGITS),
        tie_breakers=tie_breakers,
    )
