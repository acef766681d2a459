"""Turn a design into plan keys, check the plan with those keys, and report the change with its trade-offs.

A search recommends only a `Proposal`, which `propose_for_horizon` returns.
`SearchResult` is the base class of the search results that recommend one.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Self

from ...._planner.checks import holds, uncovered
from ...._planner.fix import Fix
from ...._planner.interface import CapacityModel, Change, Remedy
from ...._planner.situations import Situation
from ...._planner.sizing import resize
from ...._terminal import bullet, wrap
from ...cluster_model.design.design import Cache, Design
from ...cluster_model.model import ClusterModel
from ...cluster_model.moves.moves import STALE_READS, machine_change
from ...cluster_model.moves.sizes import resized
from ...cluster_model.moves.tradeoffs import machine_tradeoff
from ...cluster_model.state.consistency import always_fresh
from ...evaluation.display import wording
from ...evaluation.display.option_table import options_html, options_text
from ...evaluation.evaluate import evaluate
from ...evaluation.observations import fix_with_context
from ...evaluation.options import Option, Options
from ...file.inputs.editing import BaseDescription
from ...forecasting.outlook import at_horizon
from ...values.as_toml import toml
from ...values.text import listed

MAX_SIZING_ROUNDS = 4
"""The number of times that a changed plan is checked and resized before its design is rejected."""

MAX_LINES = 40
"""The lines of a result's text, beyond which optional notes are left out."""

SHORT_LIVED_TEXT = "No design lasts until the horizon. "
"""The start of a title whose design is the one that lasts longest."""

MORE_NOTES = "`scalemodel evaluate` on the changed plan shows more notes."

OPTIONS_HEADING = "Options (> marks the recommended one):"

MAX_PROPOSALS = 50
"""The number of designs in one search that are checked as a changed plan file."""


@dataclass(frozen=True, eq=False)
class Proposal:
    """A checked change, with which a plan meets all targets except, possibly, the cost.

    Attributes
    ----------
    change : dict
        Plan keys with their new values. None removes a key.
    model : CapacityModel
        The changed plan under the demand that it was sized for.
    before, after : CapacityModel
        The plan and the changed plan under today's demand.
    remedies : tuple of Remedy
        What changes besides the sizes, with its trade-offs.
    context : mapping
        The part of `change` that keeps an observation tied to the measured design, by its table.
    """

    change: dict[str, Any]
    model: Any
    before: Any
    after: Any
    remedies: tuple[Remedy[Any], ...] = ()
    context: Mapping[str, Change] = field(default_factory=dict)

    @classmethod
    def of_fix(cls, fix: Fix[Any], before: Any) -> Self:
        """Return a fix of a plan's verdict as a proposal."""
        return cls(
            change=dict(fix.change),
            model=fix.sized_for,
            before=before,
            after=fix.model,
            remedies=fix.remedies,
            context=fix.context,
        )

    @cached_property
    def passes(self) -> bool:
        """Whether the cost target is met as well."""
        return holds(self.model)

    @cached_property
    def fix(self) -> Fix[Any]:
        """The change in the form of a verdict's fix, under today's demand."""
        return Fix(
            model=self.after,
            change=self.change,
            remedies=self.remedies,
            no_longer_served=tuple(no_longer_served(self.before, self.after)),
            context=self.context,
            sizes=tuple(self.after.size_moves(self.before)),
            grown_model=self.model,
        )

    @cached_property
    def tradeoffs(self) -> list[str]:
        """What the change gives up, in clauses."""
        clauses = dict.fromkeys([*_weaker_guarantees(self.before, self.after), *wording.tradeoffs(self.fix)])
        return [clause for clause in clauses if not any(clause in other and clause != other for other in clauses)]


def propose_for_horizon(plan: BaseDescription, change: Change) -> Proposal | None:
    """Return a change as a proposal if the plan file with its keys passes the checks, today and at the horizon.

    Defaults can depend on the change, and a plan can require a confidence or a lead time. The sizes grow where these
    need more nodes than the search has found. A change that misses only the cost target is returned too, so that a
    search can show its closest design.
    """
    for _ in range(MAX_SIZING_ROUNDS):
        try:
            changed_plan = plan.with_values(change)
        except ValueError:
            return None
        verdict = evaluate(changed_plan)
        future_model, horizon = at_horizon(changed_plan)
        model = future_model if horizon else verdict.planned
        larger_model, blocked_checks = resize(model)
        if blocked_checks:
            return None
        if larger_model is not model:
            change = {**change, **larger_model.resized(model)}
            continue
        if implied_remedies := model.implied_remedies(plan._model):  # the zone of a first standby, or a quota
            change = {key: value for remedy in implied_remedies for key, value in remedy.change.items()} | dict(change)
            continue
        proposal = Proposal(change=dict(change), model=model, before=plan._model, after=verdict.planned)
        if not proposal.passes or verdict.holds:
            return _with_context(proposal, plan)
        if verdict.fix is None or not verdict.fix.only_resizes:
            return None
        change = {**change, **verdict.fix.change}  # the confidence or the lead time needs more nodes
    return None


def _with_context(proposal: Proposal, plan: BaseDescription) -> Proposal:
    """Return a proposal with the keys that the plan's observations need once the change is in the file."""
    if not plan._calibrated:
        return proposal
    fix = fix_with_context(proposal.fix, plan._calibrated)
    return replace(proposal, change=dict(fix.change), context=fix.context)


def no_longer_served(before: CapacityModel, after: CapacityModel) -> Iterator[Situation]:
    """Yield the situations in which only the changed plan drops requests, including a new cache when it is cold."""
    dropped_before = {situation.name for situation in uncovered(before)}
    for situation in before.demand.situations:
        if situation.lost and situation.name not in dropped_before and after.demand.exhausted(situation.lost):
            yield situation
    situation_names = {situation.name for situation in before.demand.situations}
    for situation in uncovered(after):
        if situation.name not in dropped_before and (situation.cold or situation.name in situation_names):
            yield situation


def _weaker_guarantees(before: Any, after: Any) -> Iterator[str]:
    """Yield the guarantees that the stores and queues of a plan lose."""
    if isinstance(before, ClusterModel):
        yield from _weaker_design(before.design, after.design)
        return
    from ....services.queue_rules import QueueRules  # imported late, as most plans have one cluster
    from ...system_model.store_component import StoreRules

    for name, part in after.system.parts.items():
        old_rules = before.system.parts[name].rules
        new_rules = part.rules
        if isinstance(old_rules, StoreRules) and isinstance(new_rules, StoreRules):
            yield from (f"{clause} in {name}" for clause in _weaker_design(old_rules.design, new_rules.design))
        elif (
            isinstance(old_rules, QueueRules)
            and isinstance(new_rules, QueueRules)
            and _queue_replicas(new_rules.queue) < _queue_replicas(old_rules.queue)
        ):
            yield f"the messages in {name} have fewer replicas"


def _queue_replicas(queue: object) -> float:
    """Return the replicas of a vendor's queue. A managed queue has no such setting, and counts as unlimited."""
    return getattr(queue, "replicas", math.inf)


def _weaker_design(old_design: Design, new_design: Design) -> Iterator[str]:
    if new_design.replicas < old_design.replicas:
        yield "the data has fewer replicas"
    if always_fresh(old_design) and not always_fresh(new_design):
        yield STALE_READS
    if _replicas_per_write(new_design) == 1 < _replicas_per_write(old_design):
        yield "a node failure can lose acknowledged writes"
    if tradeoff := machine_tradeoff(old_design, new_design):
        yield tradeoff


def _replicas_per_write(design: Design) -> int:
    """Return how many replicas have a write when it is acknowledged."""
    return sum(design.needed("writes").values()) or design.replicas


def design_keys(
    current: Design, design: Design, stated: Callable[[str], Any], *, sizes_first: bool, keep_quorum: bool
) -> dict[str, Any]:
    """Return the plan keys that turn the current design into another, in the order in which they are printed.

    Parameters
    ----------
    current, design : Design
    stated : callable
        Returns the value that the plan has for a key, or None.
    sizes_first : bool
        Whether the keys start with the node counts and the layout. Otherwise they start with the replication, and end
        with the node counts.
    keep_quorum : bool
        Whether the plan's [quorum] stays when only the placement changes. Otherwise the design's consistency
        replaces it.
    """
    sizes = resized(current, design)
    layout = _layout_keys(current, design, stated)
    replication = _placement_keys(current, design)
    has_quorum = stated("quorum") is not None
    if design.consistency != current.consistency or (replication and has_quorum and not keep_quorum):
        replication["consistency"] = {"reads": design.consistency.reads, "writes": design.consistency.writes}
        if has_quorum:  # it would override the consistency
            replication["quorum"] = None
    hardware = _hardware_keys(current, design, stated)
    if sizes_first:
        return sizes | layout | replication | hardware
    return replication | layout | hardware | sizes


def _layout_keys(current: Design, design: Design, stated_value: Callable[[str], Any]) -> dict[str, Any]:
    """Return the keys for the zones and the regions."""
    change = dict[str, Any]()
    if design.zones != current.zones or design.zone_names != current.zone_names:
        change["cluster.zones"] = design.zones
    sized_by_region = isinstance(stated_value("cluster.regions"), dict)
    if sized_by_region and design.nodes_in:
        if design.regions != current.regions:
            change["cluster.regions"] = dict(zip(design.regions, map(sum, design.sizes), strict=True))
        return change
    if sized_by_region or design.regions != current.regions:
        change["cluster.regions"] = list(design.regions)
    if design.regions and current.nodes_in and not design.nodes_in:  # the regions no longer state their node counts
        change["cluster.nodes"] = design.nodes
    return change


def _placement_keys(current: Design, design: Design) -> dict[str, Any]:
    """Return the keys of [placement] that differ."""
    old_placing = current.placing
    new_placing = design.placing
    values = {name: value for name, value in new_placing.options.items() if old_placing.options.get(name) != value}
    for name in ("reads_from", "fresh", "primary"):
        if getattr(new_placing, name) != getattr(old_placing, name):
            values[name] = getattr(new_placing, name)
    if not new_placing.everywhere and dict(design.held) != dict(current.held):
        has_replicas_by_region = (
            sum(design.replicas_in) == design.replicas
        )  # a search changes the total and leaves `replicas_in`
        values["replicas"] = dict(design.held) if has_replicas_by_region else design.replicas
    return {f"placement.{name}": value for name, value in values.items()}


def _hardware_keys(current: Design, design: Design, stated_value: Callable[[str], Any]) -> dict[str, Any]:
    """Return the keys for the machine and the cache. A figure of the machine is set only if the plan states it."""
    change = {
        key: value
        for key, value in machine_change(current, design).items()
        if key == "cluster.machine" or stated_value(key) is not None
    }
    if design.cache != current.cache:
        change["cache"] = None if design.cache is None else _cache_table(design.cache)
    return change


def _cache_table(cache: Cache) -> dict[str, Any]:
    """Return a cache as the table of a plan, without the defaults."""
    table: dict[str, Any] = {cache.by: math.ceil(cache.size)}
    if cache.policy != "lru":
        table["policy"] = cache.policy
    elif cache.writes != "cache-aside":
        table["writes"] = cache.writes
    if math.isfinite(cache.ttl):
        table["ttl"] = cache.ttl
    if cache.price is not None:
        table["price"] = cache.price
    return table


def keys_text(change: Mapping[str, Any]) -> str:
    """Write keys with their values.

    Examples
    --------
    >>> keys_text({"cluster.machine": "i4i.large", "cluster.price": None})
    'cluster.machine = "i4i.large", remove cluster.price'
    """
    return ", ".join(f"remove {key}" if value is None else f"{key} = {toml(value)}" for key, value in change.items())


@dataclass(frozen=True)
class SearchSummary:
    """What a search has found besides its table.

    Attributes
    ----------
    proposal : Proposal, optional
        The best design.
    horizon : str
        The sentence that starts a title where designs are sized for a later time.
    notes : tuple of str
        The defaults and bounds that the result depends on.
    find_options : callable, optional
        Returns the options, given the best design. A search without a plan has none.
    """

    proposal: Proposal | None = None
    horizon: str = ""
    notes: tuple[str, ...] = ()
    find_options: Callable[[Proposal | None], Options] | None = None

    @cached_property
    def options(self) -> Options:
        """The options, which are searched on first use."""
        best = self.proposal if self.proposal is not None and self.proposal.passes else None
        return Options() if self.find_options is None else self.find_options(best)


def horizon_of(plan: BaseDescription) -> str:
    """Return the start of a title that names the time for which a plan is sized. Empty for today's load."""
    horizon = at_horizon(plan)[1]
    return f"Sized for {horizon}. " if horizon else ""


class SearchResult:
    """The result of a search, which recommends its best design."""

    _search_summary: SearchSummary

    @property
    def _recommended(self) -> Proposal | None:
        proposal = self._search_summary.proposal
        return proposal if proposal is not None and proposal.passes else None

    @property
    def change(self) -> dict[str, Any]:
        """The best design as keys for `plan.replace`. Empty if the plan is already the best, or if no design passes."""
        return {} if self._recommended is None else dict(self._recommended.change)

    @property
    def tradeoffs(self) -> list[str]:
        """The trade-offs of the best design."""
        return [] if self._recommended is None else self._recommended.tradeoffs

    @property
    def options(self) -> Options:
        """The changes that are worth a look, the recommended one first. The best design is among them."""
        return self._search_summary.options

    @property
    def recommended(self) -> Option | None:
        """The least disruptive option. If the plan needs a change, it is the one that `evaluate` recommends."""
        return self.options.recommended

    @property
    def moves(self) -> list[str]:
        """The names of the moves among which the best design was chosen."""
        return self.options.moves

    @property
    def _recommendation(self) -> dict[str, Any]:
        """The best design and the options for JSON."""
        return {"found": self._recommended is not None} | proposal_fields(self._recommended) | self.options.to_dict()

    @property
    def _shown_options(self) -> Options | None:
        """The options without their notes, unless the best design is the only one."""
        options = self.options
        if not options or (len(options) == 1 and self._recommended is not None):
            return None
        return Options(options, currency=options.currency, counts_nodes=options.counts_nodes)

    @property
    def _options_html(self) -> str:
        return "" if self._shown_options is None else f"\n{options_html(self._shown_options)}"

    @property
    def _moves_note(self) -> str:
        return f"Moves tried: {listed(self.moves)}." if self.moves else ""

    @property
    def _change_heading(self) -> str:
        return "Change"

    @property
    def _advice_text(self) -> list[str]:
        """The change and its trade-offs."""
        change = f"{self._change_heading}: {keys_text(self.change)}." if self.change else ""
        tradeoffs = f"Trade-off: {listed(self.tradeoffs)}." if self.tradeoffs else ""
        return list(filter(None, [change, tradeoffs]))

    @property
    def _remarks(self) -> list[str]:
        """The change, its trade-offs, and the notes."""
        return [*self._advice_text, *filter(None, [self._moves_note]), *self._search_summary.notes]

    def _report(
        self, title: str, table: str, notes: Iterable[str], infeasible: Iterable[str] = (), details: Iterable[str] = ()
    ) -> str:
        """Format a result for a terminal: the decision and the change, the options, the table, and the notes.

        `details` are further notes, which are shown as far as the text fits a screen.
        """
        blocks = ["\n".join(wrap(text, others="  ") for text in (f"{title}.", *self._advice_text))]
        if self._shown_options is not None:
            blocks.append(f"{OPTIONS_HEADING}\n{options_text(self._shown_options)}")
        blocks.append(table)
        all_notes = dict.fromkeys((self._moves_note, *notes, *self._search_summary.notes))
        for heading, items in (("Infeasible:", infeasible), ("Notes:", all_notes)):
            if bullets := [bullet(item) for item in items if item]:
                blocks.append("\n".join([heading, *bullets]))
        text = "\n\n".join(filter(None, blocks))
        return _with_details(text, [bullet(note) for note in dict.fromkeys(details) if note and note not in all_notes])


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
        return None if self._recommended is None else self._recommended.model.cost


def proposal_fields(proposal: Proposal | None) -> dict[str, Any]:
    """Return the keys of a proposal, its cost per year and its trade-offs, for JSON."""
    if proposal is None:
        return {"change": {}, "cost": None, "tradeoffs": []}
    return {"change": proposal.change, "cost": proposal.model.cost, "tradeoffs": proposal.tradeoffs}
