"""The main cause of a request's latency: one component, or a step of parallel calls that hide each other."""

import math
from typing import NamedTuple

from .state import SystemState

MAJORITY_SHARE = 0.5
"""A cause accounts for most of a latency from this share on."""

MIN_PARALLEL_ADVANTAGE = 1.1
"""Parallel calls are named instead of a single component if they account for this many times its share."""


class LatencyCause(NamedTuple):
    """The main cause of a latency.

    Attributes
    ----------
    names : tuple of str
        One component, or the components that are called in parallel.
    share : float
        The share by which the latency would shrink without them.
    """

    names: tuple[str, ...]
    share: float

    @property
    def is_parallel_group(self) -> bool:
        """Whether the cause is a step of parallel calls."""
        return len(self.names) > 1

    def __str__(self) -> str:
        *others, last = self.names
        return f"{', '.join(others)} and {last}" if others else last


def cause_of(state: SystemState, request: str) -> LatencyCause | None:
    """Return the main cause of a request's p99; None if the request is not served."""
    if math.isinf(state.response(request).quantile(0.99)):
        return None
    name, share = next(iter(state.time_spent(request).items()))
    if share < MAJORITY_SHARE:
        for names, step_share in state.time_at_once(request).items():
            if step_share > MIN_PARALLEL_ADVANTAGE * share:
                return LatencyCause(names, step_share)
    return LatencyCause((name,), share)
