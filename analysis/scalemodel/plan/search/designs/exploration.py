"""Compare designs, each at its minimum node count, with the current cluster."""

import math
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Executor
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from ...._planner.fix import Fix
from ...._sweeps.stated import SEARCH_KEY, set_origin, stated_keys
from ....sweep import rows_of
from ....workload import Workload
from ...cluster_model.checks.targets import Targets, breach
from ...cluster_model.design.design import Design
from ...cluster_model.design.search_space import Space
from ...cluster_model.model import ClusterModel, at_fewest
from ...cluster_model.moves.caches import HOT_KEY_CACHE_SIZES, hot_key_cache
from ...cluster_model.wording.wording import infeasible_reason
from .cluster_figures import (
    FIGURES,
    choice_value,
    figures,
    node_columns,
    tolerated_failure,
)
from .cluster_search import ClusterSearch, all_options, safe_options
from .designs import Designs
from .exploration_report import exploration_report, row_rank
from .search_options import proposal_rank
from .search_result import MAX_PROPOSALS
from .stored_search import with_origin
lazy from ...file.descriptions.cluster_description import ClusterDescription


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
    row: dict[str, Any] = (
        node_columns(design)
        | figures(design, workload, targets)
        | {"survives": tolerated_failure(design, workload, targets)}
    )
    over_budget = targets.cost is not None and not row["cost"] <= targets.cost * (1 + 1e-9)
    return row | {"broken": breach(design, targets, "cost") if over_budget else ""}


def _infeasible_row(design: Design, reason: str) -> dict[str, Any]:
    return dict.fromkeys((*node_columns(design), *FIGURES), math.nan) | {"survives": "", "broken": reason}


def explore(
    design: Design | Space | ClusterDescription,
    workload: Workload | None = None,
    targets: Targets | None = None,
    *,
    executor: Executor | Any | None = None,
    store: str | Path | None = None,
    progress: bool = True,
    **choices: Sequence[Any],
) -> Designs:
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
    Designs
        `to_frame()` has a row for each design, with its fewest ``nodes``, its ``cost`` per year and its figures at peak
        load. For a plan, `change` is the best design as keys for `Plan.replace`.

    Examples
    --------
    >>> from scalemodel.workload import Workload, Zipf
    >>> workload = Workload(50_000, 0.7, Zipf(10**8, 0.8))
    >>> design = Design(nodes=12, capacity=15_000, zones=3)
    >>> designs = explore(design, workload, Targets(utilisation=0.7), replicas=[3, 5])
    >>> designs.to_frame()["nodes"].tolist()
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
    return Designs(
        cost=summary.cost,
        best=None if summary.winner is None else search.evaluation_of(summary.winner),
        current=search.current,
        _summary=summary,
        _find_rows=rows.copy,
        _write_report=partial(exploration_report, space, search.current, summary, rows, best_row, remedy),
        _progress=progress,
    )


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
        index: row_rank(row, search.space, adds_cache=search.adds_cache(design))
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
            rank = row_rank(rows[leader], search.space, adds_cache=search.adds_cache(designs[leader]))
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
