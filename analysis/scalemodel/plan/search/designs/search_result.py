"""Check the keys of a design as a changed plan, and record the best design of a search.

A search recommends only a proposal: a `Fix` that `propose_for_horizon` returns.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Any

from ...._io.toml import toml
from ...._planner.fix import Fix
from ...._planner.interface import Change, keys_of_remedies
from ...._planner.sizing import resize
from ....errors import InputError
from ...evaluation.caveats import Caveats
from ...evaluation.display.wording import with_unit
from ...evaluation.estimates.estimates import Estimate
from ...evaluation.evaluate import decide, evaluate
from ...evaluation.observations import fix_with_context
from ...evaluation.options import Option, Options
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon, plan_outlook
from ...forecasting.wording import provisional_basis
from ...wording.note import Note
from ...wording.tradeoffs import tradeoffs
from .search_options import proposal_rank

MAX_SIZING_ROUNDS = 4
"""The number of times that a changed plan is checked and resized before its design is rejected."""

SHORT_LIVED_TEXT = "No design lasts until the horizon. "
"""The start of a title whose design is the one that lasts longest."""

MAX_PROPOSALS = 50
"""The number of designs in one search that are checked as a changed plan file."""


def propose_for_horizon(plan: BaseDescription, change: Change) -> Fix[Any] | None:
    """Return a change as a proposal if the plan file with its keys passes the checks, today and at the horizon.

    Defaults can depend on the change, and a plan can require a confidence or a lead time. The sizes grow where these
    need more nodes than the search has found. A change that misses only the cost target is returned too, so that a
    search can show its closest design.
    """
    for _ in range(MAX_SIZING_ROUNDS):
        try:
            changed_plan = plan._varied(change)
        except InputError:
            return None
        verdict = evaluate(changed_plan)
        future_model, horizon = at_horizon(changed_plan)
        model = verdict._decision.simulated(future_model) if horizon else verdict._decision.planned
        larger_model, blocked_checks = resize(model)
        if blocked_checks:
            return None
        if larger_model is not model:
            change = {**change, **larger_model.resized(model)}
            continue
        current = plan._model
        if implied_remedies := model.implied_remedies(current):  # the zone of a first standby, or a quota
            change = keys_of_remedies(implied_remedies) | dict(change)
            continue
        proposal = Fix(current, verdict._decision.planned, dict(change), grown_model=model)
        has_two_histories = plan._timeline.load and plan._timeline.data  # whose risks add up
        if not proposal.is_within_budget or (
            verdict.holds and not (has_two_histories and verdict._decision.larger_order)
        ):
            return fix_with_context(proposal, plan._calibrated)
        if verdict._decision.fix is None or not verdict._decision.fix.only_resizes:
            return None
        change = {**change, **verdict._decision.fix.change}  # the confidence or the lead time needs more nodes
    return None


def plan_estimates(
    plan: BaseDescription | None, proposal: Fix[Any] | None, *, needs_history: bool = True
) -> Callable[[], list[Estimate]] | None:
    """Return a function that finds the guesses which reverse the pass of the changed plan.

    The evaluation of a search's design has only the load of the horizon, and not the history behind it. With
    `needs_history`, a plan without one is not evaluated again, which would slow the report of `optimize`.
    """
    if plan is None or proposal is None or (needs_history and plan._timeline.load is None):
        return None
    return partial(_unconfirmed, plan, proposal.change)


def _unconfirmed(plan: BaseDescription, change: Change) -> list[Estimate]:
    return decide(plan._varied(change)).unconfirmed


def keys_text(change: Mapping[str, Any]) -> str:
    """Write keys with their values.

    Examples
    --------
    >>> keys_text({"cluster.machine": "i4i.large", "cluster.price": None})
    'cluster.machine = "i4i.large", remove cluster.price'
    """
    return ", ".join(
        f"remove {key}" if value is None else f"{key} = {toml(with_unit(key, value))}" for key, value in change.items()
    )


@dataclass(frozen=True)
class SearchSummary:
    """What a search has found besides its table.

    Attributes
    ----------
    proposal : Fix, optional
        The best design.
    horizon : str
        The sentence that starts a title where designs are sized for a later time.
    notes : tuple of str
        The defaults and bounds that the result depends on.
    find_options : callable, optional
        Returns the options, given the best design. A search without a plan has none.
    load : str
        The later load that all costs and figures are for: "the load in 12 months". Empty for today's load.
    rivals : tuple of Fix
        The proposals that the best design was chosen from.
    caveats : Caveats, optional
        Those of the plan as it was given.
    doubts : tuple of Note
        Further doubts, which apply to the designs of the search.
    objective : {"cost", "nodes"}
        What the search minimises.
    caution : str
        The sentence before the change, if a node that is faster than its lower bound would need less.
    misses_confidence : bool
        Whether the best design misses a target in too many scenarios of the uncertain inputs.
    """

    proposal: Fix[Any] | None = None
    horizon: str = ""
    notes: tuple[str, ...] = ()
    find_options: Callable[[Fix[Any] | None], Options] | None = None
    load: str = ""
    rivals: tuple[Fix[Any], ...] = ()
    caveats: Caveats[Any] | None = None
    doubts: tuple[Note, ...] = ()
    objective: str = "cost"
    caution: str = ""
    misses_confidence: bool = False

    @property
    def winner(self) -> Fix[Any] | None:
        """The best design, if it meets all targets including the cost and the confidence."""
        if self.proposal is None or not self.proposal.is_within_budget or self.misses_confidence:
            return None
        return self.proposal

    @property
    def change(self) -> dict[str, Any]:
        """The keys of the winner."""
        return {} if self.winner is None else dict(self.winner.change)

    @property
    def cost(self) -> float | None:
        """The cost per year of the winner, at the load of the search."""
        return None if self.winner is None else self.winner.sized_for.cost

    @property
    def tradeoffs(self) -> list[str]:
        """The trade-offs of the winner."""
        return [] if self.winner is None else tradeoffs(self.winner)

    @property
    def pays_for_safety(self) -> bool:
        """Whether a design with a lower objective was passed over because it can lose acknowledged writes."""
        best = proposal_rank(self.proposal)
        risky_rivals = (rival for rival in self.rivals if rival._write_safety_lost > best.write_safety_lost)
        if self.objective == "nodes" and self.proposal is not None:
            return any(rival.sized_for.node_count < self.proposal.sized_for.node_count for rival in risky_rivals)
        return any(proposal_rank(rival).objective < best.objective for rival in risky_rivals)

    @cached_property
    def options(self) -> Options:
        """The options, which are searched on first use."""
        best = self.proposal if self.proposal is not None and self.proposal.is_within_budget else None
        return Options() if self.find_options is None else self.find_options(best)

    @property
    def cheaper_option(self) -> Option | None:
        """The first option that costs less than the winner, which is only the best of the search's own space."""
        if self.cost is None:
            return None
        for option in self.options:
            cost = option._fix.sized_for.cost
            if cost and cost < self.cost:
                return option
        return None

    def cost_of(self, option: Option) -> float | None:
        """Return the cost per year of an option at the load of the search."""
        return option._fix.sized_for.cost if self.load else option.cost


def sized_period(plan: BaseDescription) -> str:
    """Name the time for which a plan is sized, and the confidence if that is provisional. Empty for today's load."""
    period = at_horizon(plan)[1]
    return period and ", ".join(filter(None, [period, provisional_basis(plan_outlook(plan))]))


def horizon_of(plan: BaseDescription) -> str:
    """Return the start of a title that names the time for which a plan is sized. Empty for today's load."""
    period = sized_period(plan)
    return f"Sized for {period}. " if period else ""


def load_of(plan: BaseDescription, *, lasts_horizon: bool = True) -> str:
    """Name the later load that a search sizes a plan for. Empty for today's load."""
    period = at_horizon(plan)[1].removeprefix("the next ")
    return period and (f"the load in {period}" if lasts_horizon else "the load that the best design is sized for")


def proposal_fields(proposal: Fix[Any] | None) -> dict[str, Any]:
    """Return the keys of a proposal, its cost per year and its trade-offs, for JSON."""
    if proposal is None:
        return {"change": {}, "cost": None, "tradeoffs": []}
    return {"change": dict(proposal.change), "cost": proposal.sized_for.cost, "tradeoffs": tradeoffs(proposal)}
