"""The appendix of a report: the keys to set, the notes that name keys, other designs, and all figures."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from ..._lazy import pd
from ..cluster_model.wording.figures import in_words
from ..evaluation.cluster_evaluation import Evaluation
from ..evaluation.display.wording import context_text, keys_sentence
from ..evaluation.figures import cost_scope_note
from ..evaluation.verdict import Verdict
from ..file.descriptions.cluster_description import ClusterDescription
from ..file.inputs.editing import BaseDescription
from ..search.designs.exploration import explore
from ..search.sweeps.sensitivity import sensitivity
from ..values.note import texts_of
from ..values.text import joined, money
from .plan_keys import with_keys

if TYPE_CHECKING:
    from ..evaluation.system_evaluation import SystemEvaluation
    from ..file.descriptions.system_description import SystemDescription

Table = tuple[Any, str]
"""A formatted data frame and its caption."""

DESIGNS_CAPTION = "Other designs, for comparison only. Page 1 has the recommended one."


class Appendix(NamedTuple):
    """The parts of the appendix. `changes` has the keys of each option by its label."""

    designs: Table
    design_notes: Sequence[str]
    figures: Sequence[Table]
    ruled_out: Sequence[str] = ()
    sensitivity: Table | None = None
    defaults: Sequence[Any] | None = None
    changes: Sequence[tuple[str, str]] = ()
    notes: Sequence[str] = ()


def appendix(plan: BaseDescription, verdict: Verdict[Any], remaining: Verdict[Any], odds: list[str]) -> Appendix:
    """Return the appendix. `remaining` is the verdict after the recommended change."""
    if isinstance(plan, ClusterDescription):
        parts = _cluster_appendix(plan, cast(Evaluation, verdict))
    else:
        parts = _system_appendix(cast("SystemDescription", plan), cast("SystemEvaluation", verdict))
    texts = [
        verdict.finding,
        "" if verdict.recommended else verdict.advice,
        *odds,
        *verdict.file_warnings,
        remaining.warning,
        *remaining.words.risks,
        *texts_of(verdict._notes),
    ]
    notes = [*verdict._code_edits, *with_keys(texts)]
    return parts._replace(changes=_changes(verdict), notes=list(dict.fromkeys(notes)))


def _changes(verdict: Verdict[Any]) -> list[tuple[str, str]]:
    changes = []
    for option in verdict.options:
        context = option._fix.context
        context_keys = {f"{table}.{key}" for table, lines in context.items() for key in lines}
        keys = {key: value for key, value in option.change.items() if key not in context_keys}
        if text := joined(keys_sentence(keys), context_text(option._fix)):
            changes.append((joined(option.label, "(recommended)" if option.recommended else ""), text))
    return changes


def _cluster_appendix(plan: ClusterDescription, verdict: Evaluation) -> Appendix:
    designs = explore(plan)
    tornado = sensitivity(plan)
    return Appendix(
        designs=(pd.DataFrame(designs._columns), DESIGNS_CAPTION),
        design_notes=[note for note in (cost_scope_note(designs.current), plan.assumed_price) if note],
        figures=[(in_words(verdict.numbers, plan.design), "All figures")],
        ruled_out=designs.ruled_out,
        sensitivity=(tornado.in_words, tornado.title),
        defaults=plan.assumed,
    )


def _system_appendix(plan: "SystemDescription", verdict: "SystemEvaluation") -> Appendix:
    from ..search.designs.system_designs import SystemDesigns  # lazy import: most plans describe one cluster
    from ..search.designs.system_search import SystemSearch

    designs = SystemDesigns(SystemSearch(plan, progress=True))
    figures: list[Table] = list(zip(verdict.all_figures, ("Requests", "Components"), strict=True))
    costs = {
        name: money(bill.total, verdict.words.currency) for name, bill in verdict.planned.bills.items() if bill.total
    }
    if costs:
        figures.append((pd.DataFrame(costs.items(), columns=["component", "cost/year"]), "Cost of each component"))
    return Appendix(designs=(designs.in_words, DESIGNS_CAPTION), design_notes=designs._table_notes, figures=figures)
