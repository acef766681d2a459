"""The appendix of a report: the keys to set, the notes that name keys, and all figures."""

from collections.abc import Sequence
from typing import Any, NamedTuple, cast

lazy import pandas as pd

from ..cluster_model.wording.figures import in_words
from ..evaluation.cluster_evaluation import Evaluation
from ..evaluation.display.wording import context_text, keys_sentence, without_context
from ..evaluation.verdict import Verdict
from ..file.descriptions.cluster_description import ClusterDescription
from ..file.inputs.editing import BaseDescription
from ..search.sensitivity.sensitivity import tornado_of
from ..wording.note import texts_of
from ..wording.text import joined, money
from .plan_keys import with_keys
lazy from ..evaluation.system_evaluation import SystemEvaluation

Table = tuple[Any, str]
"""A formatted data frame and its caption."""


class Appendix(NamedTuple):
    """The parts of the appendix. `changes` has the keys of each option by its label."""

    figures: Sequence[Table]
    sensitivity: Table | None = None
    defaults: Sequence[Any] | None = None
    changes: Sequence[tuple[str, str]] = ()
    notes: Sequence[str] = ()


def appendix(plan: BaseDescription, verdict: Verdict[Any], remaining: Verdict[Any], odds: list[str]) -> Appendix:
    """Return the appendix. `remaining` is the verdict after the recommended change."""
    if isinstance(plan, ClusterDescription):
        parts = _cluster_appendix(plan, cast(Evaluation, verdict))
    else:
        parts = _system_appendix(cast("SystemEvaluation", verdict))
    texts = [
        verdict._finding,
        "" if verdict.recommended else verdict._advice_sentences,
        *odds,
        *verdict.file_warnings,
        remaining._uncovered_text,
        *texts_of(remaining._caveats.design_warnings),
        *texts_of(verdict._caveats.design_warnings, "doubt"),
        *texts_of(verdict._table_notes),
    ]
    notes = [*verdict._code_edits, *with_keys(texts)]
    return parts._replace(changes=_changes(verdict), notes=list(dict.fromkeys(notes)))


def _changes(verdict: Verdict[Any]) -> list[tuple[str, str]]:
    changes = []
    for option, fix in zip(verdict.options, verdict.options.search.options, strict=True):
        if text := joined(keys_sentence(without_context(fix)), context_text(fix)):
            changes.append((joined(option.label, "(recommended)" if option.recommended else ""), text))
    return changes


def _cluster_appendix(plan: ClusterDescription, verdict: Evaluation) -> Appendix:
    tornado = tornado_of(plan, decision=verdict._decision)
    return Appendix(
        figures=[(in_words(verdict._numbers, plan.design), "All figures")],
        sensitivity=(tornado.in_words, tornado.title),
        defaults=plan.assumed,
    )


def _system_appendix(verdict: SystemEvaluation) -> Appendix:
    figures: list[Table] = list(zip(verdict._all_figures, ("Requests", "Components"), strict=True))
    costs = {
        name: money(bill.total, verdict._decision.words.currency)
        for name, bill in verdict._decision.planned.bills.items()
        if bill.total
    }
    if costs:
        figures.append((pd.DataFrame(costs.items(), columns=["component", "cost/year"]), "Cost of each component"))
    return Appendix(figures=figures)
