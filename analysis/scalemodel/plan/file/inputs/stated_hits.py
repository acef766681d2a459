"""The hits that a system states for its caches, and what they become with less memory."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from ....cache.observed_hits import CacheUse, ObservedHits
from ....services.components import System
from ...machines.catalogue import MachineType
from ...machines.managed_machines import component_system, known_machine
from ..tables.trace import TracedHitsTable

MAX_SCALED_HITS = 0.9999
"""The hit ratio from which a stated 100% falls. The rule needs some misses."""

HITS_DECIMALS = 4


class StatedHits(NamedTuple):
    """The hit ratio of a cache or the size at which its trace is replayed, and the nodes that it belongs to."""

    name: str
    value: float
    nodes: int
    machine: MachineType | None
    is_observed: bool


class MemoryChange(NamedTuple):
    """A cache that states the same hits in two versions of a plan, although the second has a `share` of the memory."""

    table: str
    hits: StatedHits
    share: float

    @property
    def key(self) -> str:
        """The full name of the value that follows the memory."""
        return f"{self.table}.{self.hits.name}"

    @property
    def scaled(self) -> float:
        """The value with the new memory. More memory is not assumed to raise it."""
        if self.share >= 1:
            return self.hits.value
        if self.hits.name != "hits":
            return min(max(round(self.share * self.hits.value), 1), self.hits.value)
        observed = ObservedHits(CacheUse(1.0), min(self.hits.value, MAX_SCALED_HITS))
        return min(round(observed.at(CacheUse(self.share)), HITS_DECIMALS), self.hits.value)


def hits_text(key: str, value: float) -> str:
    """Format the value of a key that follows the memory of a cache."""
    return f"{100 * value:g}%" if key.endswith(".hits") else f"{value:,.0f}"


def memory_in_nodes(nodes: float, machine: MachineType | None, reference: MachineType | None) -> float:
    """Return the memory of some nodes, in nodes of a reference machine. An unknown machine counts as the same."""
    return nodes if machine is None or reference is None else nodes * machine.memory / reference.memory


def stated_hits(system: System, tables: Mapping[str, Any]) -> dict[str, StatedHits]:
    """Return the hits of each cache by its table, such as "caches.items"."""
    hits_by_table = {}
    for name, table in tables.get("caches", {}).items():
        part = system.parts[name]
        key = "hits"
        value = part.hits
        if isinstance(table.get("hits"), Mapping):
            replay = TracedHitsTable(**table["hits"])
            key = "hits.objects" if replay.objects else "hits.bytes"
            value = replay.objects or replay.bytes or 0.0
        machine = known_machine(table.get("machine") or "", component_system(table.get("system")))
        hits_by_table[f"caches.{name}"] = StatedHits(
            name=key, value=value, nodes=part.nodes, machine=machine, is_observed=table.get("hits") is None
        )
    return hits_by_table


def memory_changes(
    old: Mapping[str, StatedHits], new: Mapping[str, StatedHits], first: Mapping[str, StatedHits] = frozendict()
) -> list[MemoryChange]:
    """Return the caches whose unchanged hits do not fit their new memory. An observed hit ratio follows by itself.

    `first` has the hits as the user stated them, if the old version is itself the result of a change.
    """
    changes = []
    for table, after in new.items():
        before = old.get(table)
        if before is None or after.is_observed or (before.name, before.value) != (after.name, after.value):
            continue
        stated = first.get(table, before)
        share = memory_in_nodes(after.nodes, after.machine, stated.machine) / stated.nodes
        change = MemoryChange(table, stated, share)
        if change.scaled != after.value:
            changes.append(change)
    return changes
