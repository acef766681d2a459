"""The cheapest design that meets all targets, and the factor that limits it."""

import math
from collections.abc import Sequence
from concurrent.futures import Executor
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ...._base import check as _check
from ...._base.lazy import Axes, pd
from ...._planner.checks import Check, Target, holds, missed_checks
from ....display import Shown, html_table, small
from ....workload import Workload
from ...cluster_model.checks.targets import MEASURES, Targets, measure_of
from ...cluster_model.design.design import Design
from ...cluster_model.design.search_space import Space
from ...cluster_model.moves.changes import cache_size_text
from ...cluster_model.moves.sizes import MAX_NODES, by_region, least_nodes, min_valid_size, when_idle
from ...cluster_model.wording.wording import MissedTarget, first_broken
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.evaluate import evaluate
from ...evaluation.figures import cost_scope_note, cost_with_scope, named_frame
from ...evaluation.json_fields import checks_json
from ...values.note import NoteTexts, notes_behind, of_kind
from ...values.text import counted, joined, listed
from .cluster_figures import (
    AT_PEAK_NOTE,
    formatted_columns,
    json_row,
    row_of,
    shown_choices,
    table_and_notes,
)
from .cluster_search import ClusterSearch, safe_options
from .exploration import describe_designs
from .search_result import PricedSearchResult, SearchSummary, keys_text
from .stored_search import with_origin

if TYPE_CHECKING:
    from ...file.descriptions.cluster_description import ClusterDescription

MAX_CLOSEST_DESIGNS = 50
"""The number of designs among which the closest is chosen, if none meets all targets."""

BEST_TITLE = "Best design"

SAME_MISS_FACTOR = 1.05
"""Designs whose worst figures differ by less than this factor miss a target equally."""


def design_text(design: Design) -> str:
    """Write a design: "12 nodes of i4i.xlarge, 3 replicas, QUORUM"."""
    machine = f" of {design.machine}" if design.machine else ""
    regions = f" ({by_region(design)})" if by_region(design) else ""
    nodes = "" if design.splits else f"{counted(design.nodes, 'node')}{machine}{regions}, "
    cache = "" if design.cache is None else f", a cache of {cache_size_text(design.cache)}"
    return f"{nodes}{counted(design.replicas, 'replica')}, {design.consistency}{cache}"


@dataclass(frozen=True, eq=False, repr=False)
class Optimum(PricedSearchResult, Shown):
    """The best design of a space.

    Attributes
    ----------
    best : Evaluation
        The evaluation of the best design, or of the closest one if no design meets all targets.
    space : Space
        The base design and the choices that were searched.
    objective : {"cost", "nodes"}
        The value that was minimised.
    designs : int
        The number of designs compared, counting each allowed node count.
    """

    best: Evaluation = field(repr=False)
    space: Space = field(repr=False)
    objective: str
    designs: int
    _search_summary: SearchSummary = field(default_factory=SearchSummary, repr=False)
    _failed_checks: bool = field(default=False, repr=False)

    @property
    def design(self) -> Design:
        """The best design."""
        return self.best.model.design

    @property
    def found(self) -> bool:
        """Whether the best design meets all targets."""
        return self.best.holds and not self._failed_checks

    @cached_property
    def binding(self) -> MissedTarget | None:
        """The target that fewer nodes would miss, and where; None if the fewest allowed nodes are enough."""
        design = self.design
        fewer_nodes = design.nodes - design.step
        if fewer_nodes < min_valid_size(design):
            return None
        return first_broken(replace(design, nodes=fewer_nodes), self.best.model.workload, self.best.targets)

    @cached_property
    def current(self) -> Evaluation:
        """The evaluation of the current cluster."""
        return evaluate(self.space.design, self.best.model.workload, self.best.targets, title="The current cluster")

    @property
    def decision(self) -> str:
        """The design and its cost; where none meets all targets, also what the closest one misses."""
        cost = cost_with_scope(self.best.model.cost, self.best)
        design = ", ".join(filter(None, [design_text(self.design), cost]))
        if self.found:
            is_smallest = self.objective == "nodes" and not self._search_summary.pays_for_safety
            criterion = "Fewest nodes" if is_smallest else self._superlative
            scope = f"of {self.designs:,} designs" if self.designs > 1 else "design"
            return f"{criterion} {scope}: {design}"
        no_design_text = (
            f"None of the {self.designs:,} designs meets" if self.designs > 1 else "The only design does not meet"
        )
        return f"{no_design_text} all targets. Closest: {design}. Missed: {self._missed_targets}"

    @property
    def _missed_targets(self) -> str:
        """The targets that the best design misses, with the first value that does."""
        first_misses = {check.target: check for check in reversed(self.best._decision.shown_checks) if check.missed}
        if not first_misses:
            return "a target in the full evaluation of the plan" if self.best.holds else "failure tolerance"
        words = self.best._decision.words
        return listed(
            f"{measure_of(self.design, target.metric.name).words} ({words.value(first_misses[target])})"
            for target in reversed(first_misses)
        )

    @property
    def title(self) -> str:
        """The design, its cost, and the target that keeps it from being smaller."""
        if not self.found or self.binding is None:
            return self._search_summary.horizon + self.decision
        return f"{self._search_summary.horizon}{self.decision}. Limiting factor: {self._limiting_factor(self.binding)}"

    def to_dict(self) -> dict[str, Any]:
        """Return the best design's evaluation, the current cluster and the change as JSON-compatible values."""
        return (
            self._recommendation
            | self.best.to_dict()
            | self.options.to_dict()
            | {"title": self.title, "now": json_row(self.now)}
        )

    @property
    def _advice_text(self) -> list[str]:
        """The change and its trade-offs, or else an option outside the space that is cheaper than today's design."""
        if self.change or (option := self._cheaper_option) is None or option._fix._write_safety_lost:
            return super()._advice_text
        return [f"Outside these designs, a change to {option.label} is cheaper: set {keys_text(option.change)}."]

    @property
    def _chosen_evaluation(self) -> Evaluation:
        return self.best

    def _limiting_factor(self, binding: MissedTarget) -> str:
        if binding.target not in MEASURES:
            return "failure tolerance"
        measure = measure_of(self.design, binding.target)
        return f"{measure.words} {binding.situation.when if measure.per_situation else ''}".strip()

    @property
    def now(self) -> dict[str, Any]:
        """The current cluster as a row of `Exploration.table`."""
        return row_of(self.current, self.space.choices)

    @property
    def _columns(self) -> dict[str, list[str]]:
        choices = shown_choices(self.space, [self.design])
        current_row, best = (row_of(evaluation, choices) for evaluation in (self.current, self.best))
        return formatted_columns([best], choices, self.best, current_row, nodes=not self.design.splits)

    @property
    def comparison(self) -> "pd.DataFrame":
        """A formatted table of the current cluster and the best design."""
        return named_frame(self._columns, self.best)

    def to_frame(self) -> "pd.DataFrame":
        """Return the targets of the best design, one row per situation.

        Returns
        -------
        DataFrame
            A row for each target in each situation in which it applies. The columns are ``promise`` (the name of the
            target), ``situation``, ``asked`` (the limit), ``got`` (the value) and ``kept`` (whether the target is met).
            Latencies are in seconds, the cost is per year, and the other values are fractions.
        """
        return pd.DataFrame(checks_json(self.best._decision))

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the share of each limit that the best design uses.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        return self.best.plot(ax)

    def _repr_html_(self) -> str:
        notes = joined(AT_PEAK_NOTE, cost_scope_note(self.best), *self._remarks)
        table = html_table(pd.DataFrame(self._columns), self.title)
        return f"{table}{small(notes)}{self._options_html}\n{self.best._repr_html_()}"

    def __str__(self) -> str:
        table, notes = table_and_notes(
            self._columns, self._search_summary.load, has_cheaper_option=self._cheaper_option is not None
        )
        best = self.best
        details = [*notes, cost_scope_note(best), best._qualified_finding, *best._note_texts]
        return self._report(self.title, table, (), details=details)


def optimize(
    space: "Design | Space | ClusterDescription",
    workload: Workload | None = None,
    targets: Targets | None = None,
    objective: str = "cost",
    *,
    executor: Executor | Any | None = None,
    store: str | Path | None = None,
    **choices: Sequence[Any],
) -> Optimum:
    """Find the cheapest design of a search space that meets all targets.

    Designs are sized in the order of a lower bound of their cost, until that exceeds the best found. For a plan without
    [explore], the options of `evaluate` compete too, and a new cache must save 5%. A design that can lose acknowledged
    writes which the current one keeps is chosen only if no other passes.

    Parameters
    ----------
    space : Design, Space or Plan
        The current cluster, a search space, or the plan of one cluster. A plan includes its workload and targets, and
        its designs are sized for the load at its horizon.
    workload : Workload, optional
        The load and the data. A design or a space requires it, and a plan refuses it.
    targets : Targets, optional
        The targets to meet. By default, those of the plan, or else only the implicit ones, such as no overload.
    objective : {"cost", "nodes"}
        The value to minimise.
    executor : Executor or Dask client, optional
        A pool of processes or threads. All designs are then sized, with the same result.
    store : str or Path, optional
        A folder in which the finished designs are saved, so that an interrupted call resumes from it. All designs are
        then sized.
    **choices : sequence
        Allowed values of `replicas`, `consistency`, `zones`, `machine`, `cache` and `nodes`, as in `Space`. They
        replace a plan's [explore].

    Returns
    -------
    Optimum
        `found` says whether a design meets all targets. `design` is the best one, or else the closest, and `best` is
        its evaluation. `cost` is per year. For a plan, `change` is the best design as keys for `Plan.replace`.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> workload = Workload(50_000, 0.7, Zipf(10**8, 0.8))
    >>> best = optimize(
    ...     Design(nodes=12, capacity=15_000, zones=3), workload, Targets(utilisation=0.7), "nodes", replicas=[3, 5]
    ... )
    >>> best.design.replicas, best.design.nodes
    (3, 12)
    """
    search = ClusterSearch.of(space, workload, targets, choices, safe_options)
    _check.one_of(objective, "the objective", ("cost", "nodes"))
    if store is not None:
        search = with_origin(search, (space, workload, targets), choices)
    sizes = None
    if executor is not None or store is not None:
        designs, rows = describe_designs(search, executor=executor, store=store)
        sizes = {design: row["nodes"] for design, row in zip(designs, rows, strict=True)}
    advice = search.advice(objective)
    proposal = search.best_of_all(objective, advice, sizes)
    design_count = len(search.space) * len(search.space.nodes or [None])
    if advice is not None:
        design_count += len(advice.fixes)
    if proposal is None:
        ranked_designs = sorted(
            search.designs(limit=math.inf), key=lambda design: search.lower_bound(design, objective)
        )
        evaluation = search.evaluation(
            _closest_design(search, ranked_designs[:MAX_CLOSEST_DESIGNS], objective), BEST_TITLE
        )
    elif advice is not None and advice.is_fix(proposal):
        model = proposal.sized_for
        evaluation = evaluate(model.design, model.workload, model.stated_targets, title=BEST_TITLE)
    else:
        evaluation = search.evaluation(proposal.sized_for.design, BEST_TITLE)
    summary = search.summary(proposal, advice, objective=objective)
    if search.plan is not None:
        plan_notes = () if proposal is None else search.plan._varied(proposal.change).notes
        risks = NoteTexts.of(of_kind(notes_behind(plan_notes), "risk"))
        evaluation = replace(evaluation, notes=risks, _stated=search.plan.value, _origin=summary.caveats)
    return Optimum(
        best=evaluation,
        space=search.space,
        objective=objective,
        designs=design_count,
        _search_summary=summary,
        _failed_checks=proposal is None,
    )


def _closest_design(search: ClusterSearch, designs: Sequence[Design], objective: str) -> Design:
    """Return the cheapest of the designs that miss the fewest targets, and miss them by about the least."""
    trials = []
    floors: dict[Design, tuple[float, set[Target]]] = {}  # by layout: the objective and the misses of its best trial
    for design in designs:
        layout = replace(design, cache=None)
        for nodes in _trial_sizes(search, design):
            sized_design = replace(design, nodes=nodes)
            model = search.model(sized_design)
            if layout in floors:
                max_value, unreachable_targets = floors[layout]
                other_targets = [target for target in model.targets if target not in unreachable_targets]
                other_targets.sort(key=lambda target: target.metric.name != "disk")  # the quickest check
                if search.objective(sized_design, objective) > max_value or not holds(model, other_targets):
                    continue
            failed_checks = list(missed_checks(model))
            if _only_idle_writes_are_slow(failed_checks):
                floors[layout] = search.objective(sized_design, objective), {check.target for check in failed_checks}
            trials.append(
                ((len({check.target for check in failed_checks}), len(failed_checks)), sized_design, failed_checks)
            )
    min_misses = min(miss_counts for miss_counts, *_ in trials)
    excesses = [
        (max((check.used for check in failed_checks), default=0.0), sized_design)
        for miss_counts, sized_design, failed_checks in trials
        if miss_counts == min_misses
    ]
    min_excess = min(excess for excess, _ in excesses)
    closest_designs = [sized_design for excess, sized_design in excesses if excess <= SAME_MISS_FACTOR * min_excess]
    return min(closest_designs, key=lambda sized_design: search.objective(sized_design, objective))


def _only_idle_writes_are_slow(failed_checks: Sequence[Check]) -> bool:
    """Return whether only write latencies are missed, and about as much without load. No cache or size comes closer."""
    return all(check.target.metric.name.startswith("write_p") for check in failed_checks) and all(
        max(check.used / SAME_MISS_FACTOR, 1.0) < when_idle(check).used for check in failed_checks
    )


def _trial_sizes(search: ClusterSearch, design: Design) -> set[int]:
    """Return the node counts that are tried for the closest design: a small one and a large one."""
    if (allowed_sizes := search.space.nodes) is not None:
        step = design.step if design.in_groups else 1  # there are no parts of a shard
        sizes = min(allowed_sizes), max(allowed_sizes)
        return {max(nodes // step * step, min_valid_size(design)) for nodes in sizes}
    large_size = min(4 * least_nodes(design, search.workload, search.targets.least), MAX_NODES)
    large_size = math.ceil(large_size / design.step) * design.step
    return {design.nodes, max(min(large_size, design.placing.most_nodes or large_size), design.nodes)}
