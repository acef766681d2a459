"""The sentences that precede the first answer of a lesson: an overload, a what-if, or why it uses an example."""

import math
from typing import Any

from ...display import format_share
from ..cluster_model.moves.changes import cache_size_text
from ..cluster_model.moves.sizes import size_text
from ..plan import Plan
from ..questions import question_of
from ..questions.answer.result import DoesNotApply
from ..questions.answer.subject_search import shared_evaluation
from ..questions.load_tests.wording import settings_text
from ..wording.text import counted, joined

NOT_CONFIRMED = "**Your plan is not confirmed: its load exceeds the lower bound of its capacity.**"


def overload_text(plan: Any, answer: Any) -> str:
    """Say that the reader's plan is overloaded in a situation to which its targets apply. Empty if it is not."""
    if plan is None:
        return ""
    if not isinstance(plan, Plan):
        return _system_overload_text(plan)
    is_tested = answer is not None and answer.applies and answer._question == "load-tests"
    evaluation: Any = answer._analysis.measured_evaluation if is_tested else shared_evaluation(plan)
    states = evaluation._decision.states
    loads = {situation: state.utilisation.median for situation, state in states.items() if situation.asked}
    exceeded = [situation for situation, load in loads.items() if 1 < load < math.inf]
    if not exceeded:
        return ""
    overloaded = [situation for situation in exceeded if not states[situation].is_beyond_bound]
    if not overloaded:  # a node may be far faster than its bound
        is_said = is_tested and answer.found is not None
        return "" if is_said else NOT_CONFIRMED
    worst = max(overloaded, key=lambda situation: (situation.lost is None, loads[situation]))
    unit = "partition" if plan.design.placing.is_serverless else "node"
    finding = f"{joined('Your plan is overloaded', worst.when)}: the busiest {unit} needs {format_share(loads[worst])}"
    lines = settings_text(answer._analysis) if is_tested else ""
    return joined(
        f"**{finding} of its capacity.**", lines, f"Notebook 00 {'then has' if lines else 'has'} the options."
    )


def _system_overload_text(plan: Any) -> str:
    evaluation = plan.evaluate()
    components = evaluation.components
    overloaded = components[components["utilisation"].between(1, math.inf, inclusive="neither")]
    overloaded = overloaded[overloaded["situation"].isin(["today", "the peak"])]
    if overloaded.empty:
        return ""
    if evaluation._decision.is_only_beyond_bound:
        return NOT_CONFIRMED
    worst = overloaded.loc[overloaded["utilisation"].idxmax()]
    finding = f'Your plan is overloaded: "{worst["component"]}" needs {format_share(worst["utilisation"])}'
    return f"**{finding} of its capacity.** Notebook 16 has the options."


def _lacks_cache(answer: Any) -> bool:
    return answer is not None and answer._question == "cold-cache" and answer.plan.design.cache is None


def without_idle_what_if(answer: Any) -> Any:
    """Drop an answer about a cache that the plan neither has nor needs. Its size is often just the smallest tried."""
    if not (_lacks_cache(answer) and answer.applies) or answer._cache_pays:
        return answer
    refusal = DoesNotApply(answer.plan, "the plan has no cache, and none is advised", instead="cache-size")
    object.__setattr__(refusal, "_question", answer._question)
    return refusal


def no_cache_text(answer: Any) -> str:
    """Say that a question about a cache was asked of a plan without one. Empty for any other answer."""
    if not _lacks_cache(answer):
        return ""
    remedy = "To check one, add a `[cache]` table." if answer.applies else remedy_text(answer)
    return f"**Your plan has no cache, so none can be cold. {remedy}**"


def what_if_text(answer: Any) -> str:
    """Name the design that an answer assumes in place of the plan's. Empty if it is for the plan as written."""
    if not (_lacks_cache(answer) and answer.applies):
        return ""
    size, planned_size = size_text(answer.design), size_text(answer.plan.design)
    resize = "" if size == planned_size else f" instead of {planned_size}"
    return f"What if it had a cache of {cache_size_text(answer.design.cache)} in front of {size}{resize}?"


def remedy_text(answer: Any) -> str:
    """Point from a question that does not apply to the notebook of a related one."""
    notebook = question_of(answer.instead).notebook
    return f"Try [notebook {notebook[:2]}]({notebook}.ipynb) for this plan."


def cluster_text(plan: Any) -> str:
    """Describe a cluster in parentheses. Empty for a whole system."""
    if not isinstance(plan, Plan):
        return ""
    design = plan.design
    facts = [design.placing.system, size_text(design), counted(design.replicas, "replica")]
    return f"({', '.join(filter(None, facts))})"
