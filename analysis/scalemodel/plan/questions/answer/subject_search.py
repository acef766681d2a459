"""Find the node count for a change that a question suggests, and rank that change among the plan's other options."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache, wraps
from typing import Any, cast

from ...._planner.fix import Fix, Search
from ...._planner.moves import Change, KeyChange, MoveChoice
from ....errors import InputError
from ...evaluation.decision import Decision
from ...evaluation.evaluate import decide, evaluate
from ...evaluation.observations import fix_with_context
from ...evaluation.options import Options
from ...evaluation.verdict import Verdict
from ...file.inputs.editing import BaseDescription, has_value

MAX_CACHED_RESULTS = 16
"""Enough for a plan, and for its copies with other values of the uncertain defaults."""

_ORIGINAL_DECISION: ContextVar[Decision[Any] | None] = ContextVar("unvaried", default=None)


def cached_by_identity[T](function: Callable[..., T]) -> Callable[..., T]:
    """Cache a function by the identity of its plan, because equal plans can differ in title, file and notes."""
    cached_function = lru_cache(MAX_CACHED_RESULTS)(lambda _, *arguments: function(*arguments))
    return wraps(function)(lambda plan, *arguments: cached_function(id(plan), plan, *arguments))


def shared_evaluation(plan: BaseDescription) -> Verdict[Any]:
    """Return the evaluation that all answers about a plan use, so that its search runs once."""
    return _evaluation(plan, _ORIGINAL_DECISION.get())


@cached_by_identity
def _evaluation(plan: BaseDescription, unvaried: Decision[Any] | None) -> Verdict[Any]:
    evaluation = evaluate(plan)
    return evaluation if unvaried is None else replace(cast(Any, evaluation), _unvaried=unvaried)


@contextmanager
def rechecking(decision: Decision[Any]) -> Iterator[None]:
    """Within this context, `shared_evaluation` saves a search by only rechecking the fix that `decision` chose."""
    token = _ORIGINAL_DECISION.set(decision)
    try:
        yield
    finally:
        _ORIGINAL_DECISION.reset(token)


def holds_with(plan: BaseDescription, change: Change) -> bool:
    """Return whether the changed plan meets all targets, allowing for uncertain inputs and the lead time."""
    try:
        changed_plan = plan._varied(change)
    except InputError:  # no such design can exist
        return False
    return decide(changed_plan).holds


def search_with(decision: Decision[Any], suggestion: KeyChange | None, *, shrink: bool = False) -> Search[Any]:
    """Search for the node count with which a suggestion, or the plan's own design, meets all targets until the horizon.

    Pass the result through `advised_fix` before showing it to the user.
    """
    suggestions = () if suggestion is None else (suggestion,)
    choice = MoveChoice(names=frozenset(), shrink=shrink, suggestions=suggestions, needs_suggestion=bool(suggestions))
    return decision.search_without_context(choice, decision.horizon)


def advised_fix(decision: Decision[Any], search: Search[Any]) -> Fix[Any] | None:
    """Return the recommended fix of a search, unless it adds machines that are too small for the store.

    The fix gains the [observed] settings that record the measured setup, so that the plan's calibration stays valid.
    """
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
    """Return a suggested change together with the node count that it needs.

    The result is None if the suggestion changes nothing, or misses a target with any number of nodes.
    Without `add_nodes`, a plan that meets its targets today must do so with the suggestion and today's nodes.
    """
    if all(_is_unchanged(plan, key, value) for key, value in suggestion.change.items()):
        return None
    if decision.holds and not add_nodes and not holds_with(plan, suggestion.change):
        return None
    fix = next((fix for fix in known_fixes if [remedy.change for remedy in fix.remedies] == [suggestion.change]), None)
    fix = fix or advised_fix(decision, search_with(decision, suggestion))
    return fix if fix is not None and holds_with(plan, fix.change) else None


def _is_unchanged(plan: BaseDescription, key: str, value: Any) -> bool:
    """Return whether a setting keeps its value. The order of the regions matters: the first has the leader."""
    return has_value(plan, key, value) and (key != "cluster.regions" or list(plan.value(key)) == list(value))


def nodes_alone(decision: Decision[Any]) -> Fix[Any] | None:
    """Return the verdict's option that only adds nodes, if it has one."""
    return next((fix for fix in decision.search.options if fix.change and fix.only_resizes), None)


def ranked_fixes(decision: Decision[Any], proposed_fix: Fix[Any] | None, *, is_optional: bool) -> list[Fix[Any]]:
    """Return the changes that an answer lists, the recommended one first.

    If the plan needs a change, the overall evaluation's recommendation comes first. Otherwise `proposed_fix` does,
    unless it is optional: a migration or a redesign that only saves money.
    """
    needs_change = bool(decision.search.options) or not decision.holds
    if needs_change:
        return _distinct([decision.search.recommended, proposed_fix, nodes_alone(decision)])
    unchanged = Fix(decision.planned, decision.planned, {}, grown_model=decision.at_horizon)
    return _distinct([unchanged, proposed_fix] if is_optional else [proposed_fix, unchanged])


def options_of(decision: Decision[Any], fixes: Sequence[Fix[Any]], moves: Iterable[str]) -> Options:
    """Return the table of options for `fixes`, with the first one recommended. `moves` names what was tried."""
    search = Search(options=tuple(fixes))
    if fixes and fixes[0] is decision.search.recommended:
        search = decision.search._replace(options=search.options)
    options = decision.options_of(search, MoveChoice(names=frozenset()), decision.horizon)
    options.moves = list(moves)
    return options


def sized_until(decision: Decision[Any], fix: Fix[Any]) -> int | None:
    """Return the month of the forecast whose load a change must serve, or None for today's load."""
    outlook = decision.outlook
    if outlook is None or fix.grown_model is None:
        return None
    run_out_month = outlook.months_lasting(fix.model)
    horizon_month = outlook.calendar.row(decision.horizon)
    return horizon_month if run_out_month is None else min(horizon_month, run_out_month)


def _distinct(fixes: Iterable[Fix[Any] | None]) -> list[Fix[Any]]:
    distinct_fixes: list[Fix[Any]] = []
    for fix in filter(None, fixes):
        if all(fix.change != other.change for other in distinct_fixes):
            distinct_fixes.append(fix)
    return distinct_fixes
