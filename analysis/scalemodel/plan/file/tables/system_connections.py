"""The pools of a system's components, and the calls that have a latency of their own."""

from collections.abc import Mapping
from dataclasses import replace

from ...._base import check as _check
from ....errors import InputError
from ....services.call_mix import with_mixed_latencies
from ....services.components import Part, System, without_retries
from ....services.saturation import without_queueing_delay
from ....services.state import SystemState
from ...system_model.sizes import file_key

SERVER_KINDS = ("store", "cache")
"""The kinds of component that have a connection limit, and that a pool can name."""


def with_connections(system: System, pools: Mapping[str, int | Mapping[str, int]]) -> System:
    """Return a system with the `pool` key of each component that has one, and with the latencies of its calls."""
    for part in system.parts.values():
        _check_server(part)
    if pools:
        pooled_parts = {name: _with_pools(system, system.parts[name], pool) for name, pool in pools.items()}
        system = replace(system, parts={**system.parts, **pooled_parts})
    calls_with_latency = [call for part in system.parts.values() for call in system.calls_of(part) if call.latency]
    if queue := next((call.to for call in calls_with_latency if system.parts[call.to].kind == "queue"), None):
        raise InputError(f"a call of the queue {queue} cannot have a latency: set queues.{queue}.latency instead")
    if not calls_with_latency:
        return system
    return with_mixed_latencies(system, SystemState(without_queueing_delay(without_retries(system))).arrivals)


def _check_server(part: Part) -> None:
    if part.kind not in SERVER_KINDS and (part.server.limit or part.server.pooler):
        key = file_key(part, "max_connections" if part.server.limit else "pooler")
        raise InputError(f"{key} is a key of stores and caches: move it there, or limit this {part.kind} with threads")
    if part.server.limit and part.threads:
        raise InputError(f"{file_key(part, 'threads')} and max_connections set the same limit: remove one of them")


def _with_pools(system: System, part: Part, pool: int | Mapping[str, int]) -> Part:
    key = file_key(part, "pool")
    callees = (system.parts[call.to] for call in system.calls_of(part) if call is not part.consumer)
    servers = list(dict.fromkeys(callee.name for callee in callees if callee.kind in SERVER_KINDS))
    if not servers:
        raise InputError(f"{key} has no effect, because {part.name} calls no store or cache: move it to the caller")
    if isinstance(pool, Mapping):
        for name in pool:
            _check.known(name, servers, f"store or cache {_check.quoted(name)} in {key}")
        return replace(part, pools=pool)
    stores = system.stores_called_by(part)
    if not stores:
        raise InputError(f"{key} applies to stores, and {part.name} calls none: write {{ {servers[0]} = {pool} }}")
    return replace(part, pools=dict.fromkeys(stores, pool))
