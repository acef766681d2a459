"""Compare designs, each at its minimum node count, with the current cluster."""

import math
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Executor
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import combinations
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ...._base.lazy import Axes, pd
from ...._planner.fix import Fix
from ...._sweeps.stated import SEARCH_KEY, set_origin, stated_keys
from ....display import PALETTE, Shown, axes, format_count, html_table, html_text, plot_text, small
from ....sweep import rows_of
from ....workload import Workload
from ...cluster_model.checks.targets import MEASURES, Targets, breach
from ...cluster_model.design.design import Design
from ...cluster_model.design.search_space import Space
from ...cluster_model.model import ClusterModel, at_fewest
from ...cluster_model.moves.caches import HOT_KEY_CACHE_SIZES, hot_key_cache
from ...cluster_model.wording.wording import infeasible_reason
from ...evaluation.cluster_evaluation import Evaluation
from ...evaluation.figures import cost_scope_note, cost_with_scope, heading, named_frame
from ...values.text import counted, joined
from .cluster_figures import (
    AT_PEAK_NOTE,
    FIGURES,
    NOW_LABEL,
    TOLERANCE_LABELS,
    changed_choices,
    choice_label,
    choice_value,
    distinct_values,
    figures,
    formatted_columns,
    json_row,
    node_columns,
    nodes_text,
    row_of,
    table_and_notes,
    tolerated_failure,
)
from .cluster_search import ClusterSearch, all_options, safe_options
from .ranking import DesignRank, design_rank
from .search_options import proposal_rank
from .search_result import MAX_PROPOSALS, PricedSearchResult, SearchSummary
from .stored_search import with_origin

if TYPE_CHECKING:
    from ...file.descriptions.cluster_description import ClusterDescription

CHOICE_TEXTS = {"cache": "a cache of {}", "consistency": "consistency {}"}

INFEASIBLE_HEADING = "Infeasible:"
"""The heading of the designs that miss their targets at any node count."""


def describe(
    design: Design, workload: Workload, targets: Targets, allowed: Sequence[int] | None = None
) -> dict[str, Any]:
    """Return the row of a design at its minimum node count; without figures where no node count is enough."""
    sized_design = at_fewest(design, workload, targets, allowed)
    if sized_design is None:
        nodes_are_limited = allowed is not None or design.placing.most_nodes is not None
        reason = infeasible_reason(ClusterModel.of(design, workload, targets))
        default_reason = "needs more nodes than allowed" if nodes_are_limited else "no number of nodes is enough"
        return _infeasible_row(design, reason or default_reason)
    return _row(sized_design, workload, targets)


def _row(design: Design, workload: Workload, targets: Targets) -> dict[str, Any]:
    """Return the row of a design that meets all targets except, possibly, the cost."""
    row = (
        node_columns(design)
        | figures(design, workload, targets)
        | {"survives": tolerated_failure(design, workload, targets)}
    )
    over_budget = targets.cost is not None and not row["cost"] <= targets.cost * (1 + 1e-9)
    return row | {"broken": breach(design, targets, "cost") if over_budget else ""}


def _infeasible_row(design: Design, reason: str) -> dict[str, Any]:
    return dict.fromkeys((*node_columns(design), *FIGURES), math.nan) | {"survives": "", "broken": reason}


@dataclass(frozen=True, eq=False, repr=False, init=False)
class Exploration(PricedSearchResult, Shown):
    """Designs at their minimum node count, compared with the current cluster.

    Attributes
    ----------
    table : DataFrame
        One row per design, with the columns that `to_frame` describes.
    space : Space
        The base design and the choices that were compared.
    helped : str
        A remedy that was added to every design because no design meets all targets without it. Usually empty.
    current : Evaluation, optional
        The current cluster. It is shown as the first row, marked "now", but is not in `table`.
    """

    table: "pd.DataFrame"
    space: Space
    helped: str
    current: Evaluation | None
    _search_summary: SearchSummary
    _best_row: dict[str, Any] | None

    _has_table_of_options = False  # the designs are the only table

    def __init__(
        self,
        table: Any,
        space: Space,
        helped: str = "",
        current: Evaluation | None = None,
        _search_summary: SearchSummary | None = None,
        _best_row: dict[str, Any] | None = None,
    ) -> None:
        is_list = isinstance(
            table, list
        )  # a list of rows; `table` is then built on first use, as most answers need none
        fields = {"rows": table} if is_list else {"rows": table.to_dict("records"), "table": table}
        fields |= {
            "space": space,
            "helped": helped,
            "current": current,
            "_search_summary": _search_summary or SearchSummary(),
            "_best_row": _best_row,
        }
        for name, value in fields.items():
            object.__setattr__(self, name, value)

    def __getattr__(self, name: str) -> Any:
        if name != "table":
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")
        object.__setattr__(self, name, pd.DataFrame(self.rows))
        return self.table

    @property
    def now(self) -> dict[str, Any] | None:
        """The current cluster as a dict with the columns of `table`. ``broken`` lists all missed targets."""
        return None if self.current is None else row_of(self.current, self.space.choices)

    @property
    def kept(self) -> "pd.DataFrame":
        """The rows of `table` whose designs meet all targets, cheapest first."""
        return self.table[self.table["broken"] == ""].sort_values(["cost", "nodes"], kind="stable")

    def name(self, row: Any, choices: Iterable[str] | None = None) -> str:
        """Return the choices of a design in words, such as "3 replicas, no cache".

        Parameters
        ----------
        row : Series or mapping
            A row of `table`.
        choices : iterable of str, optional
            The columns to name, such as ``["replicas"]``. By default, all choices of the space.
        """
        names = self.space.choices if choices is None else choices
        return ", ".join(_choice_text(name, row[name]) for name in names) or "this design"

    def _design_text(self, row: Any) -> str:
        """Write a design with its nodes and its cost."""
        choices = self.name(row) if self.space.choices else ""
        nodes = "" if self.space.design.splits else nodes_text(row, " nodes")
        return ", ".join(filter(None, [nodes, choices, self.helped, cost_with_scope(row["cost"], self.current)]))

    @cached_property
    def _ranked_rows(self) -> list[dict[str, Any]]:
        """The feasible designs: those that meet all targets first, the cheapest of them first."""
        feasible_rows = [row for row in self.rows if not math.isnan(row["nodes"])]
        return sorted(feasible_rows, key=partial(_rank, space=self.space))

    @property
    def title(self) -> str:
        """The cheapest design that meets all targets."""
        return self._search_summary.horizon + self._decision

    @property
    def _decision(self) -> str:
        if (proposal := self._recommended) is not None and self._best_row is None:
            label = ", ".join(filter(None, [proposal.label, cost_with_scope(proposal.sized_for.cost, self.current)]))
            return f"{self._superlative} design that meets all targets (not in the table): {label}"
        if not self._ranked_rows:
            causes = Counter(row["broken"] for row in self.rows)
            commonest_cause = min(cause for cause, count in causes.items() if count == max(causes.values()))
            return f"No design meets all targets. Most frequent cause: {commonest_cause}"
        best = self._best_row or self._ranked_rows[0]
        if best["broken"]:
            return f"No design meets all targets. Closest: {self._design_text(best)}, but {best['broken']}"
        remedy_note = f"No design meets all targets without {self.helped}. " if self.helped else ""
        return f"{remedy_note}{self._superlative} design that meets all targets: {self._design_text(best)}"

    def to_dict(self) -> dict[str, Any]:
        """Return the designs, the current cluster and the recommended change as JSON-compatible values."""
        current_row = {} if self.now is None else {"now": json_row(self.now)}
        return {"title": self.title, "designs": list(map(json_row, self.rows))} | current_row | self._recommendation

    def to_frame(self) -> "pd.DataFrame":
        """Return `table`, which has a row for each design.

        Returns
        -------
        DataFrame
            The figures are at peak load with all nodes up. An unknown figure is NaN. The columns are:

            - Each choice of the space: ``replicas``, ``consistency``, ``zones``, ``machine`` or ``cache``.
            - ``nodes``: the fewest nodes that meet the targets. If no number does, it is NaN, as are the figures.
              Where the plan states the nodes of each region, ``regions`` has them as text.
            - ``cost``: per year.
            - ``utilisation``: that of the busiest node, as a fraction.
            - ``read_p99`` and ``write_p99``: in seconds.
            - ``stale_reads``: the fraction of reads that miss a write after `Targets.stale_after` seconds.
            - ``unavailability``: the fraction of the year in which the worst key is down.
            - ``survives``: the largest failure with which all targets are met. It is ``"a region"``, ``"a zone"``,
              ``"a node"`` or ``"nothing"``. It is empty if no number of nodes is enough.
            - ``broken``: the missed target in words. It is empty if the design meets all targets.
        """
        return self.table

    @property
    def _columns(self) -> dict[str, list[str]]:
        """The formatted columns of the feasible designs."""
        choices = list(self.space.choices)
        if self.current is None:
            choices = [name for name in choices if len(distinct_values(self.rows, name)) > 1]
        return formatted_columns(self._ranked_rows, choices, self.current, self.now, nodes=not self.space.design.splits)

    @property
    def in_words(self) -> "pd.DataFrame":
        """A formatted table of the current cluster and the feasible designs, cheapest first."""
        return named_frame(self._columns, self.current)

    @property
    def ruled_out(self) -> list[str]:
        """The infeasible designs, grouped by cause."""
        lines = []
        rows = self.rows
        choices = [name for name in self.space.choices if len(distinct_values(rows, name)) > 1]
        infeasible_indices = {index for index, row in enumerate(rows) if math.isnan(row["nodes"])}
        # Name each group by as few choices as possible, so that "5 replicas" covers all designs with five replicas.
        for choice_count in range(len(choices) + 1):
            for choice_names in combinations(choices, choice_count):
                groups: dict[Any, list[int]] = {}
                for index, row in enumerate(rows):
                    groups.setdefault(tuple(row[name] for name in choice_names), []).append(index)
                for group in groups.values():
                    if (
                        infeasible_indices.issuperset(group)
                        and len(causes := {rows[index]["broken"] for index in group}) == 1
                    ):
                        subject = self.name(rows[group[0]], choice_names) if choice_names else "all designs"
                        lines.append(f"{subject}: {causes.pop()}")
                        infeasible_indices -= set(group)
        return lines

    @property
    def _advice_text(self) -> list[str]:
        """The change and its trade-offs, and the recommended option if that is another one."""
        advice = super()._advice_text
        option = self.recommended
        if option is None or self._is_best_design(option):
            return advice
        cost = cost_with_scope(self._search_summary.cost_of(option), self.current)
        description = ", ".join(filter(None, [option.label, cost]))
        return [*advice, f"Recommended, as the least disruptive option: {description}."]

    def _repr_html_(self) -> str:
        notes = joined(AT_PEAK_NOTE, cost_scope_note(self.current), *self._remarks)
        table = html_table(pd.DataFrame(self._columns), self.title, rows=60) + self._warnings_html + small(notes)
        items = "".join(f"<li>{html_text(line)}</li>" for line in self.ruled_out)
        return f"{table}\n<p>{INFEASIBLE_HEADING}</p><ul>{items}</ul>" if items else table

    def __str__(self) -> str:
        table, notes = table_and_notes(
            self._columns, self._search_summary.load, has_cheaper_option=self._cheaper_option is not None
        )
        return self._report(self.title, table, [*notes, cost_scope_note(self.current)], self.ruled_out)

    def plot(self, ax: "Axes | None" = None) -> "Axes":
        """Draw the cost of each design, labelled with its nodes, latency and tolerated failure.

        Parameters
        ----------
        ax : Axes, optional
            The matplotlib axes to draw on. By default, a new figure is created.
        """
        feasible_rows = self.table[self.table["nodes"].notna()]
        names = [plot_text(self.name(row)) for _, row in feasible_rows.iterrows()]
        if (current_row := self.now) is not None:
            feasible_rows = pd.concat([pd.DataFrame([current_row]), feasible_rows])
            names = [NOW_LABEL, *names]
        ax = axes(ax, height=1.2 + 0.32 * max(len(feasible_rows), 3))
        column = "cost" if feasible_rows["cost"].notna().any() else "nodes"
        bars = ax.barh(
            names,
            feasible_rows[column],
            color=[PALETTE[0] if not broken else PALETTE[3] for broken in feasible_rows["broken"]],
        )
        labels = [
            f"{row['nodes']:,.0f} nodes, p99 {MEASURES['read_p99'].text(row['read_p99'])}, "
            f"{'misses targets' if row['broken'] else 'tolerates ' + TOLERANCE_LABELS[row['survives']]}"
            for _, row in feasible_rows.iterrows()
        ]
        ax.bar_label(bars, labels, padding=4, fontsize="small")
        ax.set_xlim(0, 2.1 * max(feasible_rows[column], default=1.0))
        ax.invert_yaxis()
        ax.grid(visible=False, axis="y")
        ax.xaxis.set_major_formatter(lambda value, _: format_count(value))
        label = heading(self.current) if column == "cost" else "nodes"
        ax.set(xlabel=label, title="Designs at their minimum node count")
        return ax


def _choice_text(name: str, value: Any) -> str:
    if name in ("replicas", "zones"):
        return counted(value, name.removesuffix("s"))
    if (name, value) == ("cache", "none"):
        return "no cache"
    return CHOICE_TEXTS.get(name, "{}").format(choice_label(name, value))


def _rank(row: Mapping[str, Any], space: Space, *, adds_cache: bool = False) -> DesignRank:
    """Order feasible designs: those that meet all targets first, then by cost and by nodes."""
    cost = math.inf if math.isnan(row["cost"]) else row["cost"]
    tie_breakers = row["nodes"], changed_choices(row, space)
    return design_rank(cost, *tie_breakers, is_over_budget=row["broken"] != "", adds_cache=adds_cache)


def explore(
    design: "Design | Space | ClusterDescription",
    workload: Workload | None = None,
    targets: Targets | None = None,
    *,
    executor: Executor | Any | None = None,
    store: str | Path | None = None,
    progress: bool = True,
    **choices: Sequence[Any],
) -> Exploration:
    """Compare designs, each at its minimum node count for the targets.

    Parameters
    ----------
    design : Design, Space or Plan
        The current cluster, a search space, or the plan of one cluster. A plan includes its workload and targets, and
        its designs are sized for the load at its horizon.
    workload : Workload, optional
        The load and the data. A design or a space requires it, and a plan refuses it.
    targets : Targets, optional
        The targets to meet. By default, those of the plan, or else only the implicit ones, such as no overload.
    executor : Executor or Dask client, optional
        A pool of processes or threads that sizes the designs. By default, they are sized in this process.
    store : str or Path, optional
        A folder in which the finished designs are saved, so that an interrupted call resumes from it.
    progress : bool
        Whether a long call shows its progress in a terminal or a notebook.
    **choices : sequence
        Allowed values of `replicas`, `consistency`, `zones`, `machine`, `cache` and `nodes`, as in `Space`. They
        replace a plan's [explore]. A plan with neither is tried with other replica counts and cache sizes.

    Returns
    -------
    Exploration
        `table` has a row for each design, with its fewest ``nodes``, its ``cost`` per year and its figures at peak
        load. `kept` has the rows that meet all targets. For a plan, `change` is the best design as keys for
        `Plan.replace`.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> workload = Workload(50_000, 0.7, Zipf(10**8, 0.8))
    >>> design = Design(nodes=12, capacity=15_000, zones=3)
    >>> designs = explore(design, workload, Targets(utilisation=0.7), replicas=[3, 5])
    >>> designs.table["nodes"].tolist()
    [12.0, 18.0]
    """
    search = ClusterSearch.of(design, workload, targets, choices, all_options)
    if store is not None:
        search = with_origin(search, (design, workload, targets), choices)
    space = search.listed_space or search.space
    options = {"executor": executor, "store": store, "progress": progress}
    designs, rows = describe_designs(search, **options)
    remedy = ""
    can_cache = space.design.placing.cacheable and search.workload.popularity is not None
    if can_cache and space.cache is None and space.design.cache is None and not _any_feasible(rows):
        small_cache = hot_key_cache(HOT_KEY_CACHE_SIZES[0])
        cached_space = replace(space, design=small_cache.apply(space.design))
        cached_designs, cached_rows = describe_designs(replace(search, space=cached_space), **options | {"store": None})
        if _any_feasible(cached_rows):
            space = cached_space
            designs = cached_designs
            rows = cached_rows
            remedy = small_cache.summary
    best_row, proposal = _confirm_best(search, designs, rows)
    advice = search.advice()
    other_proposal = None
    if advice is not None and advice.includes_fixes and search.current.cost is not None:
        # `optimize` tries more cache sizes, and the options of the verdict
        other_proposal = ClusterSearch.of(design, None, None, {}, safe_options).best_of_all("cost", advice)
    elif search.listed_space is not None:  # the current cache may have no row
        other_proposal = search.best("nodes" if search.current.cost is None else "cost")
    if other_proposal and other_proposal.is_within_budget and proposal_rank(other_proposal) < proposal_rank(proposal):
        best_row = None
        proposal = other_proposal
    summary = search.summary(proposal, advice, designs)
    return Exploration(rows, space, helped=remedy, current=search.current, _search_summary=summary, _best_row=best_row)


def _any_feasible(rows: Iterable[Mapping[str, Any]]) -> bool:
    return any(not math.isnan(row["nodes"]) for row in rows)


def describe_designs(search: ClusterSearch, **options: Any) -> tuple[list[Design], list[dict[str, Any]]]:
    """Return the different designs of a search, and the row of each. The options are those of `rows_of`."""
    search = replace(search, space=search.listed_space or search.space)
    in_process = options.get("executor") is None and options.get("store") is None
    all_designs = search.designs() if in_process else search.designs(limit=math.inf)
    designs = list(dict.fromkeys(all_designs))  # in etcd, the replicas make no difference
    describe_design = partial(describe, workload=search.workload, targets=search.targets, allowed=search.space.nodes)
    choices = [{name: choice_value(design, name) for name in search.space.choices} for design in designs]
    search_keys = None if options.get("store") is None else stated_keys(search.workload)
    if search_keys and SEARCH_KEY in search_keys:
        for design, choice in zip(designs, choices, strict=True):
            set_origin(design, (search_keys | choice).copy)
    rows = rows_of(describe_design, [{"design": design} for design in designs], **options)
    return designs, [choice | row for choice, row in zip(choices, rows, strict=True)]


def _confirm_best(
    search: ClusterSearch, designs: Sequence[Design], rows: list[dict[str, Any]]
) -> tuple[dict[str, Any] | None, Fix[Any] | None]:
    """Return the best row and its proposal, and correct the rows that were checked on the way.

    A row is an estimate until its design is checked as a changed plan file. The check can make the row worse, so that
    another row leads. The search ends when the leading row has already been checked.
    """
    unsafe_designs = set() if search.listed_space is None else set(designs) - set(search.space)
    ranks = {
        index: _rank(row, search.space, adds_cache=search.adds_cache(design))
        for index, (design, row) in enumerate(zip(designs, rows, strict=True))
        if not row["broken"] and design not in unsafe_designs
    }
    confirmed: dict[int, Fix[Any]] = {}
    rejections = 0
    while ranks:
        leader = min(ranks, key=ranks.__getitem__)
        if leader in confirmed:
            return rows[leader], confirmed[leader]
        proposal, correction = _check_row(search, designs[leader], rows[leader])
        rows[leader] |= correction
        if proposal is None or rows[leader]["broken"]:
            del ranks[leader]
        else:
            confirmed[leader] = proposal
            rank = _rank(rows[leader], search.space, adds_cache=search.adds_cache(designs[leader]))
            ranks[leader] = rank._replace(write_safety_lost=proposal._write_safety_lost)
        if proposal is None:
            rejections += 1
        if rejections >= MAX_PROPOSALS:  # check no further design
            ranks = {index: rank for index, rank in ranks.items() if index in confirmed}
    return None, None


def _check_row(search: ClusterSearch, design: Design, row: Mapping[str, Any]) -> tuple[Fix[Any] | None, dict[str, Any]]:
    """Check a design as a changed plan file. Return its proposal if it passes, and the cells to correct in its row."""
    has_several_regions = len(design.nodes_in) > 1
    sized_design = search.smallest(design) if has_several_regions else replace(design, nodes=int(row["nodes"]))
    proposal = None if sized_design is None else search.propose_safely(sized_design)
    if proposal is None:
        return None, _infeasible_row(design, "fails the full evaluation of the plan")
    proposed_design = proposal.sized_for.design
    if proposed_design.nodes == row["nodes"] and proposed_design.zones == design.zones and proposal.is_within_budget:
        return proposal, {}
    return proposal, _row(proposed_design, search.workload, search.targets)
