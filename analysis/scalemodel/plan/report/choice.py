"""The one decision of a report whose plan has alternatives: the best of the plan, these and the planner's fix."""

from dataclasses import replace
from typing import Any

from ..._planner.rule import MIN_CHANCE_TO_LEAD
from ..evaluation.option import Option
from ..evaluation.verdict import Verdict
from ..evaluation.verdict_parts import lasts_text
from ..file.inputs.editing import BaseDescription
from ..search.comparison.alternatives import CURRENT_PLAN_NAME, ComparedOption, with_change
from ..search.comparison.comparing import compare
from ..search.comparison.comparison import Comparison
from ..search.comparison.comparison_wording import (
    BEYOND_BOUND,
    failure_clause,
    hardware_text,
    is_cheaper,
    pass_clause,
    tradeoff_text,
)
from ..search.comparison.evaluated_option import EvaluatedOption
from ..wording.text import counted, joined, listed, per_year
from .actions import recommendation
from .plan_keys import without_keys

FIX_PREFIX = "planner: "


def comparison_with_fix(plan: BaseDescription, verdict: Verdict[Any]) -> Comparison:
    """Compare a plan with its alternatives, and with the change that the planner recommends.

    That change is sized for growth, so an option that runs out sooner does not beat it. An alternative that loses for
    this reason gets a second row, in which it is sized for growth too.
    """
    comparison = replace(compare(plan), _must_last=True)
    if comparison._is_what_if:
        return comparison
    current, *alternatives = comparison.options
    if (fix := verdict.recommended) is not None and fix.change:
        comparison = _with_row(comparison, with_change(current, f"{FIX_PREFIX}{fix.label}", fix.change))
    outlasted = {option.name for option in comparison._outlasted}
    for option in alternatives:
        fix = option.evaluation.recommended if option.name in outlasted else None
        if fix is not None and fix.disruption == "resize":
            comparison = _with_row(comparison, with_change(option, f"{option.name}, with {fix.label}", fix.change))
    return comparison


def left_out_texts(comparison: Comparison, verdict: Verdict[Any]) -> list[str]:
    """Name the cheapest of the planner's other options, with its drawback, if it would beat the best compared one."""
    if comparison._is_what_if or not comparison._passing:
        return []
    rivals = [option for option in verdict.options if _would_win(option, comparison)]
    if not rivals:
        return []
    option = min(rivals, key=lambda option: option.cost or 0.0)
    cost = per_year(option.cost or 0.0, verdict._decision.words.currency)
    return [f'The option "{option.label}" under "The current design" costs only {cost}, but {_drawback(option)}.']


def _would_win(option: Option, comparison: Comparison) -> bool:
    """Return whether an option of the planner is not compared, costs less than the best one, and lasts as long."""
    best = comparison._passing[0]
    if not option.change or option.cost is None or best.cost is None or option.cost >= best.cost:
        return False
    row = with_change(comparison.options[0], option.label, option.change)
    is_compared = row.plan in comparison._first_by_plan
    return not is_compared and is_cheaper(row._record, best) and row._record.lifetime >= best.lifetime


def _drawback(option: Option) -> str:
    """Say why the planner does not recommend one of its options."""
    if option.tradeoffs:
        return f"has a trade-off: {listed(option.tradeoffs)}"
    if option.chance is not None and option.chance < MIN_CHANCE_TO_LEAD:
        return f"has only a {option.chance:.0%} chance of meeting the targets"
    work = {"migrate": "needs a migration", "redesign": "needs a redesign"}
    return work.get(option.disruption, "the planner prefers its own fix")


def failure_texts(comparison: Comparison) -> list[str]:
    """Say why each failing alternative fails. The finding of the report says it for the plan itself."""
    return [
        f'"{option.name}" {BEYOND_BOUND}.'
        if option.decision.is_only_beyond_bound
        else f'"{option.name}" fails: {failure_clause(option)}.'
        for option in comparison._distinct[1:]
        if not option.holds
    ]


def _with_row(comparison: Comparison, row: ComparedOption) -> Comparison:
    return replace(comparison, options=(*comparison.options, row))


def chosen_alternative(comparison: Comparison) -> EvaluatedOption | None:
    """Return the best option if it is one of the plan's alternatives, and neither the plan nor the planner's fix."""
    best = comparison.best
    if comparison._is_what_if or best is None or best == CURRENT_PLAN_NAME or best.startswith(FIX_PREFIX):
        return None
    return comparison._passing[0]


def alternative_text(option: EvaluatedOption, comparison: Comparison) -> str:
    """Recommend an alternative with its size and cost, its lifetime, its later orders and its trade-off."""
    size = hardware_text(option) or (counted(option.nodes, "node") if option.nodes else "")
    cost = "" if option.cost is None else per_year(option.cost, option.decision.words.currency)
    figures = ", at ".join(filter(None, [size, cost]))
    tradeoff = tradeoff_text(comparison._first_guarantees, [option])
    later_orders = recommendation(option.evaluation) if option.decision.advice_has_dates else ""
    return joined(
        f'Use the alternative "{option.name}"{figures and ": "}{figures}.',
        f"It {pass_clause(option)}.",
        *without_keys([lasts_text(option.decision), later_orders, option.note, tradeoff]),
    )
