"""The review of a plan on its own: its verdict, and the other reasons to fail that need no base."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from ..._planner.checks import largest_failure
from ..._planner.fix import Fix
from ..._planner.moves import ALL_MOVES
from ..cluster_model.wording.log_wording import return_text
from ..evaluation.display.wording import change_text
from ..evaluation.figures import headroom_text, percent_text
from ..file.descriptions.overrides import scaling_notes
from ..file.inputs.code_wording import drift_notes
from ..file.tables.timeline import MONTH
from ..plan import Plan
from ..wording.note import Note, as_notes
from ..wording.text import per_year
from .code_review import drift_problems
from .dates import date_notes
from .result import SIZE_KEYS, Problem, Review, ReviewPolicy
from .targets import keys_of
from .version import Version


def review_alone(path: Path, version: Version, policy: ReviewPolicy) -> Review:
    """Return the review of a plan, without a comparison."""
    plan = version.plan
    evaluation: Any = version.evaluation
    decision = evaluation._decision
    keys = (*keys_of(largest_failure(decision.missed).target), *SIZE_KEYS) if decision.missed else ("targets",)
    caveats = evaluation._caveats
    drift = drift_notes(plan._code_links)  # which is shown as a reason to fail
    review = Review(
        path=path,
        holds=evaluation.holds,
        paragraphs=[Note(evaluation._finding), Note(evaluation._estimate_text, "assumed"), *evaluation._after_finding],
        missed=evaluation._missed_lines,
        keys=keys,
        notes=[*scaling_notes(plan, policy.overrides), *date_notes(version)],
        caveats=[note for note in (*caveats.on_input, *caveats.risks) if note.text not in drift],
        estimates=decision.estimates,
        is_beyond_bound=decision.is_only_beyond_bound,
        assumptions=with_volume_speeds(caveats.verdict_notes, version),
    )
    if isinstance(plan, Plan) and not decision.missed:  # which of two passing figures is judged decides nothing
        remark = return_text(decision.words.cluster)
        review.paragraphs = [note for note in review.paragraphs if not remark or note.text != remark]
        review.caveats = [note for note in review.caveats if note.text != remark]
    if decision.lead_time_breach and decision.missed and decision.outlook.fails_today:
        review.missed.remove(decision.lead_time_breach)  # the overdue order is the fix
    if policy.base is not None and decision.horizon:  # the recommendation also buys growth
        review.paragraphs[1:1] = as_notes([least_change_text(version, unless=decision.recommended_fix)])
    review.reversing_guesses = decision.unconfirmed
    if policy.base is not None or policy.min_headroom is not None:
        review.figures = version.figures
    shows_cost = decision.recommended_fix is not None or decision.search.over_budget is not None
    if decision.bill.has_assumed_price and decision.node_price and (shows_cost or policy.base is not None):
        price = per_year(decision.node_price, decision.words.currency)
        review.price_note = f"Costs assume {price} per node. Set cluster.price or cluster.machine."
    review.problems += drift_problems(plan)
    review.problems += headroom_problems(version, policy)
    return review


def with_volume_speeds(notes: Iterable[Note], version: Version) -> list[Note]:
    """Name the speeds of an assumed volume in the label of its note. A review shows only the labels."""
    volumes = [guess for guess in version.decision.variations if guess.name == "volume"]
    speeds = {guess.label: guess.value for guess in volumes if guess.value and guess.adverse is None}
    return [
        replace(note, label=f"{note.label} of {speeds[note.label]}") if note.label in speeds else note for note in notes
    ]


def least_change_text(version: Version, unless: Fix[Any] | None = None, *, names_context: bool = True) -> str:
    """Name a change with which a failing plan passes, without room for growth. Empty if it is that of `unless`."""
    decision = version.decision
    if not decision.missed or version.plan.uncertain:
        return ""
    lead_time = decision.timeline.lead_time
    fix = decision.search_with(ALL_MOVES, 0.0 if lead_time is None else lead_time + MONTH).recommended
    if fix is None or (unless is not None and unless.change == fix.change):
        return ""
    fix = fix if names_context else replace(fix, context={})
    return change_text(decision.words, "A change that passes", fix, decision.cost)


def headroom_problems(version: Version, policy: ReviewPolicy) -> Iterator[Problem]:
    """Yield a problem if a plan has less headroom than the policy requires."""
    if policy.min_headroom is not None and version.headroom < policy.min_headroom - 1e-9:
        headroom = headroom_text(version.headroom)
        minimum = percent_text(policy.min_headroom)
        headroom = f"just below {minimum}" if headroom == minimum else headroom
        yield Problem(f"Headroom is {headroom}, but --min-headroom is {minimum}.", SIZE_KEYS)
