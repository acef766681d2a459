"""Changes of the pools, the pooler or the connection limit of a component. The planner checks these proposals."""

import math
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from ..._planner.checks import Check
from ..._planner.interface import Remedy
from ..._planner.moves import CONNECTION_SETTINGS, POOLER_MOVE
from ...services.availability import reached
from ...services.components import Part, System
from ...services.pools import PoolLoad, PoolName
from ...stores.connection_limits import Pools
from ...stores.systems import default_connection_limit
from ..cluster_model.design.connections import MAX_CONNECTIONS, MAX_SAFE_SHARE, POOL, ConnectionUse
from ..cluster_model.design.design import Design
from ..cluster_model.moves.connection_remedies import (
    LIMIT_TRADEOFF,
    MIN_CLIENT_POOL,
    MIN_POOL_SHARE_WITH_WAITS,
    POOL_FACTORS,
    POOLER_TRADEOFF,
    fitting_pool_sizes,
    fitting_poolers,
    larger_pool_size,
    limit_move,
    min_pool_size,
    pooler_table,
    pooler_text,
    prefers_pooler,
)
from ..wording.text import listed
from .connections import limit_key, pools_to, unpooled_connections
from .failures import request_of
from .measurements import CONNECTIONS, TIMES, UTILISATION, MeasuredSystem
from .remedies import on_components
from .sizes import file_key
from .store_component import StoreRules, with_design

FULL_POOL_SHARE = 0.99
"""From this busy share on, a pool counts as full, whatever the utilisation target allows."""


def lacks_connections(missed: Check) -> bool:
    """Return whether a check is missed because of a pool, or of the connections or threads that a store accepts."""
    model = missed.model
    assert isinstance(model, MeasuredSystem)
    if missed.target.metric == CONNECTIONS:
        return True
    if missed.target.metric != UTILISATION or missed.measured is None:
        return False
    name = missed.target.subject
    if missed.measured.resource == POOL:
        return True
    part = model.system.parts[name]
    if missed.measured.resource != "threads" or part.kind != "store" or part.calls:
        return False
    return model.state_of(name, missed.situation).lacks_threads(name)


def connection_remedies(missed: Check) -> Iterator[Remedy[System]]:
    """Yield the changes for a missed check, sized for the nodes that the search has added so far."""
    model = missed.model
    target = missed.target
    assert isinstance(model, MeasuredSystem)
    if target.metric == CONNECTIONS:
        yield from _within_limit(model, model.system.parts[target.subject])
    elif target.metric in TIMES and model.system.has_pools:
        names = reached(model.system, request_of(model, target))
        yield from _larger_pools(model, [*names], MIN_POOL_SHARE_WITH_WAITS)
    elif missed.measured is not None and missed.measured.resource == POOL:
        yield from _larger_pools(model, [target.subject], min(_max_share(model, target.subject), FULL_POOL_SHARE))
    elif lacks_connections(missed):
        yield _more_threads(model, model.system.parts[target.subject])


def _max_share(model: MeasuredSystem, name: str) -> float:
    """Return how busy a component may be: within the target, and no busier than a simulation has survived."""
    collapse = model.collapse_of(name)
    return min(model.system.utilisation or 1.0, collapse.utilisation if collapse else 1.0)


def _highest_loads(model: MeasuredSystem, name: str) -> dict[PoolName, PoolLoad]:
    """Return the load of each pool around a component, in the situation in which it is fullest."""
    states = [model.state_of(name, situation) for situation in model.demand.situations if situation.binding]
    loads = sorted((load for state in states for load in state.pools.values()), key=lambda load: load.share)
    return {(load.owner, load.store): load for load in loads}


def _larger_pools(model: MeasuredSystem, owners: list[str], min_share: float) -> Iterator[Remedy[System]]:
    """Yield larger sizes for those pools of some components that are fuller than a share."""
    loads = _highest_loads(model, owners[0])
    full_pools = {name: load for name, load in loads.items() if load.owner in owners and load.share >= min_share}
    for factor in POOL_FACTORS if full_pools else ():
        sizes = {
            name: larger_pool_size(load.busy, load.pools, _max_share(model, load.owner), factor)
            for name, load in full_pools.items()
        }
        if sizes := {name: size for name, size in sizes.items() if size > loads[name].pools.size}:
            yield _resized_pools(model.system, sizes)


def _within_limit(model: MeasuredSystem, store: Part) -> Iterator[Remedy[System]]:
    use = model.highest_connections(store.name)
    assert use is not None
    default_limit = default_connection_limit(store.server.system)
    yield from _smaller_pools(model, store, use)
    limits = []
    if (default_limit is None or default_limit.adjustable) and use.safe_limit <= MAX_CONNECTIONS:
        limits = [_limit_remedy(store, use.safe_limit)]
    poolers = _poolers(model, store, use)
    yield from poolers + limits if prefers_pooler(use) else limits + poolers


def alternative_poolers(model: MeasuredSystem, fixed: MeasuredSystem) -> Iterator[Remedy[System]]:
    """Yield a pooler for each store that has smaller pools or a higher stated limit in a fixed system."""
    for name in (target.subject for target in model.targets if target.metric == CONNECTIONS):
        old_use = model.highest_connections(name)
        use = fixed.highest_connections(name)
        if old_use is None or use is None:
            continue
        old_pools = pools_to(model.system, name)
        has_smaller_pools = any(
            pools.size < old_pools[caller].size for caller, pools in pools_to(fixed.system, name).items()
        )
        has_higher_limit = use.limit.default is None and use.limit.connections > old_use.limit.connections
        if has_smaller_pools or has_higher_limit:
            limit = old_use.limit if has_higher_limit else use.limit
            yield from _poolers(fixed, fixed.system.parts[name], use._replace(limit=limit))[:1]


def _poolers(model: MeasuredSystem, store: Part, use: ConnectionUse) -> list[Remedy[System]]:
    default_limit = default_connection_limit(store.server.system)
    if (default_limit is not None and not default_limit.has_poolers) or use.basis not in ("pools", "observed"):
        return []
    poolers = fitting_poolers(_design_of(store), use.limit.connections, _busy_connections(model, store))
    return [_pooler_remedy(store, pooler) for pooler in poolers]


def _design_of(store: Part) -> Design | None:
    return store.rules.design if isinstance(store.rules, StoreRules) else None


def _busy_connections(model: MeasuredSystem, store: Part) -> float:
    """Return the calls in flight at the busiest node of a store, in the worst situation to which targets apply."""
    states = [model.state_of(store.name, situation) for situation in model.demand.situations if situation.binding]
    return max(
        unpooled_connections(state, store)
        + math.fsum(load.busy for load in state.pools.values() if load.store == store.name != load.owner)
        for state in states
    )


def _pooler_remedy(store: Part, pooler: Pools) -> Remedy[System]:
    key = file_key(store, "pooler")
    summary = f"a pooler for {store.name}"
    return Remedy(
        label=f"{summary} ({key} = {pooler_text(pooler)})",
        change={key: pooler_table(pooler)},
        apply=on_components([store.name], partial(_with_server, pooler=pooler)),
        move=POOLER_MOVE,
        tradeoff=POOLER_TRADEOFF,
        summary=summary,
    )


def _smaller_pools(model: MeasuredSystem, store: Part, use: ConnectionUse) -> Iterator[Remedy[System]]:
    """Yield pools that fit the limit: the callers share it as they do today, and then in proportion to their load."""
    system = model.system
    design = _design_of(store)
    if (pooler := store.server.pooler) is not None:
        busy = _busy_connections(model, store)
        for smaller_pooler in fitting_poolers(design, use.limit.connections, busy, pooler.processes):
            yield _resized_pools(system, {(store.name, store.name): smaller_pooler.size})
        return
    pools_by_caller = pools_to(system, store.name)
    other_connections = use.connections - sum(pools.total for pools in pools_by_caller.values())
    limit = max(use.limit.connections - other_connections / MAX_SAFE_SHARE, 0.0)
    loads = _highest_loads(model, store.name)
    busy_by_caller = {
        name: pools.total * (loads[name, store.name].share if (name, store.name) in loads else 0.0)
        for name, pools in pools_by_caller.items()
    }
    totals = {name: float(pools.total) for name, pools in pools_by_caller.items()}
    processes = sum(pools.processes for pools in pools_by_caller.values())
    min_size = min_pool_size(design, max(processes, 1), MIN_CLIENT_POOL)
    for weights in (totals, busy_by_caller) if len(pools_by_caller) > 1 else (totals,):
        total = sum(weights.values()) or 1.0
        choices = {
            name: fitting_pool_sizes(limit * weights[name] / total, pools.processes, busy_by_caller[name], min_size)
            for name, pools in pools_by_caller.items()
        }
        for index in (0, -1) if any(len(sizes) > 1 for sizes in choices.values()) else (0,):
            new_sizes = {name: sizes[index] if sizes else 1 for name, sizes in choices.items()}
            smaller_sizes = {name: size for name, size in new_sizes.items() if size < pools_by_caller[name].size}
            if smaller_sizes:
                yield _resized_pools(system, {(name, store.name): size for name, size in smaller_sizes.items()})


def _resized_pools(system: System, sizes: Mapping[PoolName, int]) -> Remedy[System]:
    owners = tuple(dict.fromkeys(owner for owner, _ in sizes))
    apply = partial(_with_pool_sizes, sizes)
    change: dict[str, Any] = {}
    old_size_by_summary = {}
    for (owner, store), size in sizes.items():
        part = system.parts[owner]
        changed_part = apply(part)
        if owner == store and part.server.pooler is not None and changed_part.server.pooler is not None:
            change[file_key(part, "pooler")] = pooler_table(changed_part.server.pooler)
            old_size_by_summary[f"pools of {size:,} in the pooler of {store}"] = part.server.pooler.size
        else:
            is_only_store = [store] == [*part.pools] == system.stores_called_by(part)
            change[file_key(part, "pool")] = size if is_only_store else dict(changed_part.pools)
            old_size_by_summary[f"pools of {size:,} from {owner} to {store}"] = part.pools[store]
    return Remedy(
        label=listed(f"{summary} (now {old_size:,})" for summary, old_size in old_size_by_summary.items()),
        change=change,
        apply=on_components(owners, apply),
        move=CONNECTION_SETTINGS,
        summary=", ".join(old_size_by_summary),
    )


def _with_pool_sizes(sizes: Mapping[PoolName, int], part: Part) -> Part:
    pools = {store: sizes.get((part.name, store), size) for store, size in part.pools.items()}
    pooler = part.server.pooler
    if pooler is not None:
        pooler = pooler._replace(size=sizes.get((part.name, part.name), pooler.size))
    return _with_server(replace(part, pools=pools), pooler=pooler)


def _with_server(part: Part, **fields: Any) -> Part:
    return replace(part, server=part.server._replace(**fields))


def _more_threads(model: MeasuredSystem, store: Part) -> Remedy[System]:
    situations = [situation for situation in model.demand.situations if situation.binding]
    share = max(model.state_of(store.name, situation).threads(store.name) or 0.0 for situation in situations)
    pools = Pools(1, store.threads or 1)
    return _limit_remedy(store, larger_pool_size(share * pools.size, pools, _max_share(model, store.name)))


def _limit_remedy(store: Part, limit: int) -> Remedy[System]:
    key = file_key(store, limit_key(store))
    summary = f"a limit of {limit:,} connections for {store.name}"
    return Remedy(
        label=f"{summary} ({key} = {limit})",
        change={key: limit},
        apply=on_components([store.name], partial(_with_limit, limit)),
        move=limit_move(limit),
        tradeoff=LIMIT_TRADEOFF,
        summary=summary,
    )


def _with_limit(limit: int, part: Part) -> Part:
    if isinstance(part.rules, StoreRules):
        design = part.rules.design
        return with_design(part, replace(design, connections=replace(design.connections, limit=limit)))
    return replace(part, threads=limit) if limit_key(part) == "threads" else _with_server(part, limit=limit)
