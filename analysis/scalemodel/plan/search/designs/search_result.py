"""Check the keys of a design as a changed plan, and report the best design of a search with its trade-offs.

A search recommends only a proposal: a `Fix` that `propose_for_horizon` returns.
`SearchResult` is the base class of the search results that recommend one.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from ...._base.terminal import bullet, wrap
from ...._io.toml import toml
from ...._planner.fix import Fix
from ...._planner.interface import Change, keys_of_remedies
from ...._planner.sizing import resize
from ....display import small
from ....errors import InputError
from ...evaluation.caveats import Caveats
from ...evaluation.display.option_table import options_html, options_text
from ...evaluation.display.wording import with_unit
from ...evaluation.evaluate import evaluate
from ...evaluation.observations import fix_with_context
from ...evaluation.options import Option, Options
from ...evaluation.verdict import Verdict
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon, plan_outlook
from ...forecasting.wording import provisional_basis
from ...values.note import Note, texts_of, updated
from ...values.text import joined, listed
from ...values.tradeoffs import tradeoffs
from .search_options import proposal_rank

MAX_SIZING_ROUNDS = 4
"""The number of times that a changed plan is checked and resized before its design is rejected."""

MAX_LINES = 40
"""The lines of a result's text, beyond which optional notes are left out."""

SHORT_LIVED_TEXT = "No design lasts until the horizon. "
"""The start of a title whose design is the one that lasts longest."""

MORE_NOTES = "`scalemodel evaluate` on the changed plan shows more notes."

RISKY_SAVING_NOTE = "A {} design can lose acknowledged writes that the plan keeps, so it is not chosen."

OPTIONS_HEADING = "Options (> marks the recommended one):"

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


class SearchResult:
    """The result of a search, which recommends its best design."""

    _search_summary: SearchSummary

    _has_table_of_options = True

    @property
    def _recommended(self) -> Fix[Any] | None:
        proposal = self._search_summary.proposal
        return proposal if proposal is not None and proposal.is_within_budget else None

    @property
    def change(self) -> dict[str, Any]:
        """The best design as keys for `plan.replace`. Empty if the plan is already the best, or if no design passes."""
        return {} if self._recommended is None else dict(self._recommended.change)

    @property
    def tradeoffs(self) -> list[str]:
        """The trade-offs of the best design."""
        return [] if self._recommended is None else tradeoffs(self._recommended)

    @property
    def options(self) -> Options:
        """The changes that meet all targets, as `Options`. The recommended one is first.

        The best design is among them. The list is empty if the search was given a `Design` and not a plan.
        """
        return self._search_summary.options

    @property
    def recommended(self) -> Option | None:
        """The least disruptive option. If the plan needs a change, it is the one that `evaluate` recommends."""
        return self.options.recommended

    @property
    def moves(self) -> list[str]:
        """The names of the moves among which the best design was chosen."""
        return self.options.moves

    def _is_best_design(self, option: Option) -> bool:
        return self._recommended is not None and option.change == self.change

    @property
    def _recommendation(self) -> dict[str, Any]:
        """The best design, the options and the doubts for JSON."""
        fields = {"found": self._recommended is not None} | proposal_fields(self._recommended) | self.options.to_dict()
        summary = self._search_summary
        return fields if summary.caveats is None else fields | summary.caveats.input_fields(summary.doubts)

    @property
    def _chosen_evaluation(self) -> Verdict[Any] | None:
        """The evaluation of the design that the result is about. None for a list of designs."""
        return None

    @property
    def _warning_texts(self) -> list[str]:
        """The files and the doubts of the plan, and the risks of a chosen design."""
        summary = self._search_summary
        if (chosen := self._chosen_evaluation) is not None:
            notes = [*chosen._caveats.on_input, *chosen._caveats.risks]
        else:
            notes = [] if summary.caveats is None else summary.caveats.on_input
        return texts_of(updated(notes, summary.doubts))

    @property
    def _warnings_html(self) -> str:
        return "".join(map(small, self._warning_texts))

    @property
    def _shown_options(self) -> Options | None:
        """The options, priced for the load of the search. None without a table, or if the best design is alone."""
        if not self._has_table_of_options:
            return None
        options = self.options
        if not options or (len(options) == 1 and self._recommended is not None):
            return None
        rows = (replace(option, cost=self._search_summary.cost_of(option)) for option in options)
        return Options(rows, currency=options.currency, counts_nodes=options.counts_nodes)

    @property
    def _cheaper_option(self) -> Option | None:
        """The first option that costs less than the best design of the search's own space."""
        best = self._recommended
        if best is None or best.sized_for.cost is None:
            return None
        max_cost = best.sized_for.cost
        return next((option for option in self.options if (option._fix.sized_for.cost or max_cost) < max_cost), None)

    @property
    def _superlative(self) -> str:
        """The word for the best design by cost. It is not "Cheapest" above a cheaper option."""
        return "Cheapest" if self._cheaper_option is None and not self._search_summary.pays_for_safety else "Best"

    @property
    def _cost_basis(self) -> str:
        """The sentence that names the load of all costs, if it is not today's."""
        load = self._search_summary.load
        headroom_clause = "" if self._shown_options is None else ", and the options' headroom is today's"
        return load and f"Costs are for {load}{headroom_clause}."

    @property
    def _options_html(self) -> str:
        return "" if self._shown_options is None else f"\n{options_html(self._shown_options)}"

    @property
    def _moves_note(self) -> str:
        return f"The search could change these settings: {listed(self.moves)}." if self.moves else ""

    @property
    def _change_heading(self) -> str:
        return "Change"

    @property
    def _advice_text(self) -> list[str]:
        """The change and its trade-offs."""
        change = f"{self._change_heading}: {keys_text(self.change)}." if self.change else ""
        tradeoffs = f"Trade-off: {'; '.join(self.tradeoffs)}." if self.tradeoffs else ""
        comparative = "smaller" if self._search_summary.objective == "nodes" else "cheaper"
        risky_saving = RISKY_SAVING_NOTE.format(comparative) if self._search_summary.pays_for_safety else ""
        return list(filter(None, [self._search_summary.caution, change, tradeoffs, risky_saving]))

    @property
    def _remarks(self) -> list[str]:
        """The change, its trade-offs, and the notes."""
        return [*self._advice_text, *filter(None, [self._cost_basis, self._moves_note]), *self._search_summary.notes]

    def _report(
        self, title: str, table: str, notes: Iterable[str], infeasible: Iterable[str] = (), details: Iterable[str] = ()
    ) -> str:
        """Format a result for a terminal: the decision, the change, the warnings, the options, the table and the notes.

        `details` are further notes, which are shown as far as the text fits a screen.
        """
        load = self._search_summary.load
        paragraphs = joined(f"{title}.", self._cost_basis), *self._advice_text, *self._warning_texts
        blocks = ["\n".join(wrap(text, others="  ") for text in paragraphs)]
        if self._shown_options is not None:
            blocks.append(f"{OPTIONS_HEADING}\n{options_text(self._shown_options)}")
        blocks.append(f"Under {load}:\n{table}" if load and table else table)
        all_notes = dict.fromkeys((self._moves_note, *notes, *self._search_summary.notes))
        for heading, items in (("Infeasible:", infeasible), ("Notes:", all_notes)):
            if bullets := [bullet(item) for item in items if item]:
                blocks.append("\n".join([heading, *bullets]))
        text = "\n\n".join(filter(None, blocks))
        shown_texts = {"", *paragraphs, *all_notes}
        return _with_details(text, [bullet(note) for note in dict.fromkeys(details) if note not in shown_texts])


def _with_details(text: str, bullets: list[str]) -> str:
    """Append as many notes as fit a screen, and say where the others are."""
    for count in range(len(bullets), -1, -1):
        pointer = [bullet(MORE_NOTES)] if count < len(bullets) else []
        longer_text = "\n".join([text, *bullets[:count], *pointer])
        if longer_text.count("\n") < MAX_LINES:
            return longer_text
    return text


class PricedSearchResult(SearchResult):
    """The result of a search that has no other cost than that of its best design."""

    @property
    def cost(self) -> float | None:
        """The cost per year of the best design. None if it is unknown, or if no design passes."""
        return None if self._recommended is None else self._recommended.sized_for.cost


def proposal_fields(proposal: Fix[Any] | None) -> dict[str, Any]:
    """Return the keys of a proposal, its cost per year and its trade-offs, for JSON."""
    if proposal is None:
        return {"change": {}, "cost": None, "tradeoffs": []}
    return {"change": dict(proposal.change), "cost": proposal.sized_for.cost, "tradeoffs": tradeoffs(proposal)}
