"""A system at both ends of the ranges of its defaults. All components that use a default are varied together."""

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ....services.components import Part, System
from ....services.queue_rules import QueueRules
from ....stores.queues import Brokers
from ....stores.resources import CPU_UNCERTAINTY
from ...cluster_model.state.state import Model
from ...cluster_model.state.uncertain_defaults import (
    DOWNTIME_UNCERTAINTY,
    FAILOVER_RANGE,
    DefaultName,
    Stated,
    plausible_ranges,
)
from ...file.descriptions.observed_design import value_of
from ...file.descriptions.system_defaults import overrides_of, store_tables
from ...file.descriptions.system_description import with_failovers
from ...file.inputs.editing import edited
from ...file.inputs.normalise import named
from ...file.inputs.reading import read_tables
from ...file.tables.cluster_tables import PlanTables
from ...system_model.model import SystemModel
from ...system_model.sizes import file_key
from ...system_model.store_component import StoreRules
from .estimate_wording import action_text, capacity_value, cpu_times, default_note, downtime_value, store_value
from .estimates import DecisiveDefault, Variation

PartChange = Callable[[Part], Part]


class PartRange(NamedTuple):
    """The functions that put a component at the favourable and at the adverse end of a default's range."""

    favourable: PartChange | None
    adverse: PartChange


def system_variations(system: System, stated: Stated) -> list[Variation[SystemModel]]:
    """Return a variation for each default that a system uses; `stated` returns the values of the system's plan."""
    ranges: dict[DefaultName, dict[str, PartRange]] = {}
    for name, part in system.parts.items():
        for default, part_range in _part_ranges(part, stated).items():
            ranges.setdefault(default, {})[name] = part_range
    shares_downtime = stated("risks.down") is None
    if shares_downtime:
        ranges.setdefault("downtime", {})
    variations = []
    for default, range_by_part in ranges.items():
        is_shared = default == "downtime" and shares_downtime
        factor = DOWNTIME_UNCERTAINTY if is_shared else 1.0
        favourable = {
            name: part_range.favourable
            for name, part_range in range_by_part.items()
            if part_range.favourable is not None
        }
        adverse = {name: part_range.adverse for name, part_range in range_by_part.items()}
        variations.append(
            Variation[SystemModel](
                default,
                components=() if is_shared else tuple(range_by_part),
                favourable=partial(_varied, favourable, 1 / factor) if favourable or is_shared else None,
                adverse=partial(_varied, adverse, factor),
            )
        )
    return variations


def _varied(changes: Mapping[str, PartChange], downtime_factor: float, model: SystemModel) -> SystemModel:
    system = model.system
    parts = {name: changes[name](part) if name in changes else part for name, part in system.parts.items()}
    if downtime_factor == 1 and all(part is system.parts[name] for name, part in parts.items()):
        return model
    down = {level: downtime_factor * share for level, share in system.down.items()}
    return model.having(replace(system, parts=parts, down=down))


def _part_ranges(part: Part, stated: Stated) -> dict[DefaultName, PartRange]:
    rules = part.rules
    if isinstance(rules, StoreRules):
        ranges = plausible_ranges(Model(rules.design, rules.workload), store_values(part.name, stated))
        return {
            name: PartRange(
                favourable and partial(_with_varied_store, favourable), partial(_with_varied_store, adverse)
            )
            for name, (favourable, adverse) in ranges.items()
        }
    part_ranges: dict[DefaultName, PartRange] = {}
    if _has_default_speed(part, stated):
        part_ranges["cpu"] = PartRange(partial(_faster, CPU_UNCERTAINTY), partial(_faster, 1 / CPU_UNCERTAINTY))
    if isinstance(rules, QueueRules) and rules.takeover and stated("risks.failovers_per_year") is None:
        part_ranges["failovers"] = PartRange(*(partial(_with_failover_count, count) for count in FAILOVER_RANGE))
    return part_ranges


def _with_failover_count(count: float, part: Part) -> Part:
    assert isinstance(part.rules, QueueRules)
    return replace(part, rules=replace(part.rules, failovers_per_year=count))


def store_values(name: str, stated: Stated) -> Stated:
    """Return the function that looks up the keys of a system's store, under their names in a cluster plan."""
    store = stated("stores")[name]
    table: Mapping[str, Any] = {"plan": store} if isinstance(store, str) else store
    if "plan" in table:
        tables = edited(named(read_tables(Path(str(table["plan"]))), PlanTables), overrides_of(table))
        tables = with_failovers(tables, stated("risks") or {})
    else:
        tables = {"risks": stated("risks") or {}} | store_tables(table)
    return partial(value_of, tables)


def _has_default_speed(part: Part, stated: Stated) -> bool:
    """Return whether the CPU cost of a product sets the speed of a cache or of a queue."""
    if isinstance(part.rules, QueueRules):
        return part.rules.queue.has_default_speed
    if part.kind != "cache":
        return False
    table = stated("caches")[part.name]
    return all(table.get(key) is None for key in ("capacity", "workers", "observed"))


def _with_varied_store(vary: Callable[[Model], Model], part: Part) -> Part:
    rules = part.rules
    assert isinstance(rules, StoreRules)
    model = Model(rules.design, rules.workload)
    varied = vary(model)
    if varied is model:
        return part
    return replace(
        part, capacity=varied.design.capacity, rules=replace(rules, design=varied.design, workload=varied.workload)
    )


def _faster(factor: float, part: Part) -> Part:
    rules = part.rules
    if not isinstance(rules, QueueRules):
        return replace(part, capacity=factor * part.node_rate)
    return replace(part, rules=replace(rules, queue=rules.queue.with_faster_cpu(factor)))


def smaller_systems(advised: SystemModel, current: System, names: Collection[str]) -> Iterator[SystemModel]:
    """Yield the advised system with one step fewer nodes, for each of some components that the advice enlarges."""
    for name in names:
        part = advised.system.parts[name]
        if part.nodes - part.step < current.parts[name].nodes:
            continue
        try:
            smaller = advised.system.with_nodes({name: part.nodes - part.step})
        except ValueError:  # the advised zones or replicas need all of the nodes
            continue
        yield advised.having(smaller)


def system_default_note(model: SystemModel, default: DecisiveDefault) -> str:
    """Write the note on a default that decides the verdict on a system, or its advice."""
    name = default.default
    if not default.components:
        return default_note(default, {"": downtime_value(model.system.down)}, action_text(name, None))
    parts = [model.system.parts[component] for component in default.components]
    stores = {component: store.model for component, store in model.stores.items()}
    values = {
        part.name: store_value(name, stores[part.name]) if part.name in stores else _part_value(name, part)
        for part in parts
    }
    table = file_key(parts[0], "").removesuffix(".")
    return default_note(default, values, action_text(name, stores.get(parts[0].name), table))


def _part_value(default: DefaultName, part: Part) -> str:
    if default == "failovers" and isinstance(part.rules, QueueRules):
        return f"{part.rules.failovers_per_year:g} per year"
    queue = part.rules.queue if isinstance(part.rules, QueueRules) else None
    if isinstance(queue, Brokers) and queue.cpu_cost is not None:
        return cpu_times(queue.cpu_cost, queue.message)
    return capacity_value(part.node_rate)
