"""Where each number of a lesson comes from, and the line that says so."""

from collections.abc import Mapping
from typing import Any

from ...failures import USUAL_OVERDISPERSION, USUAL_ZONE, Failures
from ..parameters import PLAN_NUMBERS
from ..plan import Plan
from .examples import example_plan

FIRST_CELL = "From the first cell"
OWN_LOG = "Estimated from your log"
OWN_PLAN = "From your plan"
DEFAULT = "By default"
EXAMPLE = "From the example"


def number_and_origin(name: str, plan: Plan, base: Any, own: Plan | None, example: str) -> tuple[Any, str]:
    """Return a number of a plan and its origin. `base` lacks the typed numbers, and `own` is None for an example."""
    number = PLAN_NUMBERS[name]
    value = number.of(plan)
    if value is None:
        return number.of(example_plan(example)), EXAMPLE
    base_value = number.of(base)
    if base_value is None or number.text(base_value) != number.text(value):  # such as zones that shrank to the nodes
        return value, FIRST_CELL
    if own is None:
        return value, EXAMPLE
    return value, OWN_PLAN if any(own.value(key) is not None for key in number.keys) else DEFAULT


def origins_in_log(failures: Failures) -> dict[str, str]:
    """Return the origin of each estimate from a log of outages. One that reads like its default is the default."""
    origins = {"node_down": OWN_LOG}
    for name, value, default in (
        ("zone_down", failures.levels["zone"], USUAL_ZONE),
        ("overdispersion", failures.overdispersion, USUAL_OVERDISPERSION),
    ):
        origins[name] = DEFAULT if PLAN_NUMBERS[name].text(value) == PLAN_NUMBERS[name].text(default) else OWN_LOG
    return origins


def sources_text(numbers: Mapping[str, tuple[str, str]]) -> str:
    """Write a sentence for each origin. `numbers` has the origin and the text of each number."""
    sentences = []
    for origin in (FIRST_CELL, OWN_LOG, OWN_PLAN, DEFAULT, EXAMPLE):
        items = [f"{name.replace('_', ' ')} {text}" for name, (source, text) in numbers.items() if source == origin]
        if items:
            sentences.append(f"{origin}: {', '.join(items)}.")
    return " ".join(sentences)
