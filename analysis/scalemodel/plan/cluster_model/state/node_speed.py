"""A cluster with faster or slower nodes, and the guess that a lower bound is their capacity."""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from ....display import format_count
from ..guesses import FACTOR_ABOVE_BOUND, End, Variation
from .state import Model


def with_design(model: Model, **fields: Any) -> Model:
    """Return a store with some fields of its design changed."""
    return Model(replace(model.design, **fields), model.workload)


def with_speed(model: Model, factor: float) -> Model:
    """Return a store whose nodes serve a multiple of their operations."""
    return with_design(model, capacity=factor * model.design.capacity)


def capacity_text(capacity: float) -> str:
    """Write the speed of a node."""
    return f"{format_count(capacity)} operations/s per node"


def lower_bound_variations(model: Model, stated: object) -> Iterator[Variation[Model]]:
    """Yield the guess that a node can serve no more than it did in a test that did not reach its limit."""
    if model.design.node.has_lower_bound:
        end = End("a faster node", partial(with_speed, factor=FACTOR_ABOVE_BOUND))
        yield Variation("lower_bound", end, None, value=capacity_text(model.design.capacity))
