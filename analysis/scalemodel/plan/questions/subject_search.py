"""The planner's search as a question uses it: the moves of one subject with nodes, beside the verdict's options."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache, wraps
from typing import Any, TypeVar, cast

from ..._planner.fix import Fix, Search
from ..._planner.moves import Change, KeyChange, MoveChoice
from ...errors import InputError
from ..evaluation.decision import Decision
from ..evaluation.evaluate import decide, evaluate
from ..evaluation.observations import fix_with_context
from ..evaluation.options import Options
from ..evaluation.verdict import Verdict
from ..file.inputs.editing import BaseDescription

T = TypeVar("T")

MAX_CACHED_RESULTS = 16
"""Enough for a plan, and for its copies at the ends of its guesses."""

_UNVARIED: ContextVar[Decision[Any] | None] = ContextVar("unvaried", default=None)


def cached_by_identity(function: Callable[..., T]) -> Callable[..., T]:
    """Keep the last results of a function of a plan. An equal plan can have another title, file and notes."""
    cached_function = lru_cache(MAX_CACHED_RESULTS)(lambda _, *arguments: function(*arguments))
    return wraps(function)(lambda plan, *arguments: cached_function(id(plan), plan, *arguments))


def shared_evaluation(plan: BaseDescription) -> Verdict[Any]:
    """Return the evaluation that all answers about a plan use, so that its search runs once."""
    return _evaluation(plan, _UNVARIED.get())


@cached_by_identity
def _evaluation(plan: BaseDescription, unvaried: Decision[Any] | None) -> Verdict[Any]:
    evaluation = evaluate(plan)
    return evaluation if unvaried is None else replace(cast(Any, evaluation), _unvaried=unvaried)


@contextmanager
def rechecking(decision: Decision[Any]) -> Iterator[None]:
    """Let answers check the options of a decision in place of a search. Their evaluations are cached separately."""
    token = _UNVARIED.set(decision)
    try:
        yield
    finally:
        _UNVARIED.reset(token)


def holds_with(plan: BaseDescription, change: Change) -> bool:
    """Return the verdict on a changed plan, which also covers uncertain inputs and the lead time."""
    try:
        changed_plan = plan.with_values(change)
    except InputError:  # no such design can exist
        return False
    return decide(changed_plan).holds


def search_with(decision: Decision[Any], suggestion: KeyChange | None, *, shrink: bool = False) -> Search[Any]:
    """Return the nodes with which a suggestion, or the plan's own design, meets all targets until the horizon.

    A fix that is shown must go through `advised_fix`.
    """
    suggestions = () if suggestion is None else (suggestion,)
    choice = MoveChoice(frozenset(), shrink=shrink, suggestions=suggestions, needs_suggestion=bool(suggestions))
    return decision.search_without_context(choice, decision.horizon)


def advised_fix(decision: Decision[Any], search: Search[Any]) -> Fix[Any] | None:
    """Return the recommended fix of `search_with`, with the keys that keep the plan's observation valid."""
    fix = search.recommended
    return None if fix is None or fix._adds_undersized_nodes else fix_with_context(fix, decision.calibrated)


def suggested_fix(
    plan: BaseDescription,
    decision: Decision[Any],
    suggestion: KeyChange,
    known_fixes: Sequence[Fix[Any]] = (),
    *,
    add_nodes: bool = False,
) -> Fix[Any] | None:
    """Return a suggestion with its nodes, or None if it changes nothing or misses a target with any number of nodes.

    Without `add_nodes`, a plan that meets its targets today must do so with the suggestion and today's nodes.
    """
    if all(_is_same(key, plan.value(key), value) for key, value in suggestion.change.items()):
        return None
    if decision.holds and not add_nodes and not holds_with(plan, suggestion.change):
        return None
    fix = next((fix for fix in known_fixes if [remedy.change for remedy in fix.remedies] == [suggestion.change]), None)
    fix = fix or advised_fix(decision, search_with(decision, suggestion))
    return fix if fix is not None and holds_with(plan, fix.change) else None


def _is_same(key: str, old_value: Any, value: Any) -> bool:
    """Return whether a key keeps its value. The order of the regions matters, because the first has the leader."""
    return bool(old_value == value) and (key != "cluster.regions" or list(old_value) == list(value))


def nodes_alone(decision: Decision[Any]) -> Fix[Any] | None:
    """Return the verdict's option that only adds nodes, if it has one."""
    return next((fix for fix in decision.search.options if fix.change and fix.only_resizes), None)


def ranked_fixes(decision: Decision[Any], proposed_fix: Fix[Any] | None, *, is_optional: bool) -> list[Fix[Any]]:
    """Return the changes that an answer lists, the recommended one first.

    A plan that needs a change gets the verdict's recommendation. One that lasts gets the question's own change, unless
    that is optional: a migration or a redesign that only saves money.
    """
    if decision.search.options or not decision.holds:
        return _distinct([decision.search.recommended, proposed_fix, nodes_alone(decision)])
    unchanged = Fix(decision.planned, decision.planned, {}, grown_model=decision.at_horizon)
    return _distinct([unchanged, proposed_fix] if is_optional else [proposed_fix, unchanged])


def options_of(decision: Decision[Any], fixes: Sequence[Fix[Any]], moves: Iterable[str]) -> Options:
    """Return some changes of a plan as its options, the first one recommended."""
    search = Search(options=tuple(fixes))
    if fixes and fixes[0] is decision.search.recommended:
        search = decision.search._replace(options=search.options)
    options = decision.options_of(search, MoveChoice(frozenset()), decision.horizon)
    options.moves = list(moves)
    return options


def sized_until(decision: Decision[Any], fix: Fix[Any]) -> int | None:
    """Return the month of the forecast whose load a change is sized for, or None for today's load."""
    outlook = decision.outlook
    if outlook is None or fix.grown_model is None:
        return None
    months = outlook.months_lasting(fix.model)
    last_month = outlook.calendar.row(decision.horizon)
    return last_month if months is None else min(last_month, months)


def _distinct(fixes: Iterable[Fix[Any] | None]) -> list[Fix[Any]]:
    distinct_fixes: list[Fix[Any]] = []
    for fix in filter(None, fixes):
        if all(fix.change != other.change for other in distinct_fixes):
            distinct_fixes.append(fix)
    return distinct_fixes
