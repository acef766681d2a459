"""A system at the ends of the ranges of its guesses. All components that use a guess are varied together.

The method is in docs/reference/verdicts.md#assumed-defaults.
"""

import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import combinations
from typing import Any

from ...._planner.checks import COST
from ....cache.observed_hits import BandEnd, CacheUse
from ....errors import InputError
from ....latency.cloud_round_trips import known_round_trips
from ....services.components import Part, System
from ....services.queue_rules import QueueRules
from ....services.regions import callees_without_trip
from ....stores.queues import Brokers
from ....stores.resources import CPU_UNCERTAINTY
from ...cluster_model.design.calibration import Calibration
from ...cluster_model.design.clients import DEFAULT_ATTEMPTS, DEFAULT_TIMEOUT
from ...cluster_model.guesses import (
    DOWNTIME_UNCERTAINTY,
    FAMILY_SPEED_RANGE,
    GUESSES,
    LONG_ROUND_TRIP_MS,
    downtime_variation,
    failover_variation,
)
from ...cluster_model.state.state import Model
from ...cluster_model.state.uncertain_defaults import (
    CHEAPER_CPU,
    DEARER_CPU,
    HALF_THE_DOWNTIME,
    READ_CPU,
    End,
    Stated,
    Variation,
    band_variation,
    capacity_text,
    cpu_times_text,
    guessed_downtimes,
    size_ends,
    speed_key,
    store_variations,
)
from ...cluster_model.wording.calibration_notes import CalibratedComponent
from ...file.descriptions.observed_design import value_of
from ...file.descriptions.system_defaults import own_tables, store_tables
from ...file.descriptions.system_description import with_system_risks
from ...file.inputs.stated_hits import memory_in_nodes
from ...system_model.model import SystemModel
from ...system_model.sizes import file_key, store_key
from ...system_model.store_component import StoreRules, store_cluster
from ...wording.text import per_year
from .input_variations import client_variations
from .observed_speed import (
    busy_slowdown,
    cluster_busy_slowdown,
    cluster_quiet_speedup,
    cluster_slowdown,
    family_variation,
    load_variations,
    quiet_reading_variation,
    quiet_speedup,
    slowdown,
    stated_slowdown,
    stated_times_variation,
)
from .tail_variations import component_tails, store_tails


def system_variations(
    system: System, stated: Stated, observed: Sequence[CalibratedComponent]
) -> list[Variation[SystemModel]]:
    """Return a variation for each guess that a system uses; `stated` returns the values of the system's plan."""
    groups: dict[tuple[Any, ...], dict[str, Variation[Part]]] = {}
    observed_pools = {component.name: component for component in observed if component.model is None}
    for name, part in system.parts.items():
        for variation in (*_part_variations(part, stated), *_hit_variations(part, observed_pools.get(name))):
            labels = [end.label for end in variation.ends]
            if labels[:1] == [CHEAPER_CPU]:  # default CPU times are one guess, although SQL has a wider range
                labels[-1] = ""
            group = (variation.name, variation.affects_verdict, variation.metrics, *labels)
            groups.setdefault(group, {})[name] = variation
    variations = [
        *_observed_variations(system, observed),
        *map(_together, groups.values()),
        *_retry_variations(system, stated),
        *_routing_variations(system, stated),
        *_trip_variations(system, stated),
        *client_variations(system._regions.names, stated),
    ]
    if guessed := guessed_downtimes(system.down, stated):
        store_downtime = next((variation for variation in variations if variation.name == "downtime"), None)
        variations = [variation for variation in variations if variation is not store_downtime]
        variations.append(_shared_downtime(guessed, store_downtime))
    return sorted(variations, key=lambda variation: list(GUESSES).index(variation.name))


def _retry_variations(system: System, stated: Stated) -> Iterator[Variation[SystemModel]]:
    """Yield the guess that clients do not retry, for the entry services whose attempts are not stated."""
    entries = {request.service for request in system.requests}
    services = stated("services") or {}
    parts = [system.parts[name] for name, table in services.items() if name in entries and "attempts" not in table]
    if keys := {part.name: file_key(part, "attempts") for part in parts if part.attempts == 1}:
        end = End(f"{DEFAULT_ATTEMPTS} attempts", partial(_varied, dict.fromkeys(keys, _with_retries)))
        yield Variation(
            "clients",
            None,
            end,
            "most clients retry",
            "the retries",
            "a single attempt",
            premise="a single attempt per request",
            components=keys,
            affects_verdict=False,
        )


def _routing_variations(system: System, stated: Stated) -> Iterator[Variation[SystemModel]]:
    """Yield the guess of the load balancer, for the services that do not state theirs. It has no value to list."""
    consumers = {part.consumer.to for part in system.parts.values() if part.consumer is not None}
    services = stated("services") or {}
    names = [name for name, table in services.items() if table.get("routing") is None and name not in consumers]
    if keys := {name: file_key(system.parts[name], "routing") for name in names}:
        end = End("random routing", partial(_varied, dict.fromkeys(keys, _routed_at_random)))
        has_timeouts = any(math.isfinite(part.timeout) for part in system.parts.values())
        yield Variation("routing", None, end, components=keys, affects_timeouts=has_timeouts)


def _trip_variations(system: System, stated: Stated) -> Iterator[Variation[SystemModel]]:
    """Yield the guess that a call to another region takes no time, where the round trip is not known."""
    if not callees_without_trip(system):
        return
    stated_trips = list(stated("round_trips") or ())
    known_pairs = {*known_round_trips(), *(frozenset(trip["between"]) for trip in stated_trips)}
    pairs = [list(pair) for pair in combinations(system._regions.names, 2) if frozenset(pair) not in known_pairs]
    trips = [*stated_trips, *({"between": pair, "seconds": f"{LONG_ROUND_TRIP_MS} ms"} for pair in pairs)]
    end = End[SystemModel](f"a round trip of {LONG_ROUND_TRIP_MS} ms", keys={"round_trips": trips})
    yield Variation("round_trips", None, end, "0 ms", affects_timeouts=True)


def price_variations(model: SystemModel) -> Iterator[Variation[SystemModel]]:
    """Yield the guess that the components without a price leave a system within its cost target."""
    budget = model.system.cost
    if budget is None or not model.unpriced or model.priced_cost > budget:
        return
    parts = [model.system.parts[name] for name in model.unpriced]
    keys = {part.name: file_key(part, "price") for part in parts}
    max_price = (budget - model.priced_cost) / sum(part.nodes for part in parts)
    label = f"more than {per_year(max_price, '')} per node"
    end = End[SystemModel](label, keys=dict.fromkeys(keys.values(), 2 * budget))
    yield Variation("price", None, end, components=keys, metrics=frozenset({COST.name}))


def _routed_at_random(part: Part) -> Part:
    return part.routed("random") if part.nodes > 1 or part.scale else part


def _with_retries(part: Part) -> Part:
    return replace(
        part, attempts=DEFAULT_ATTEMPTS, timeout=DEFAULT_TIMEOUT if part.timeout == math.inf else part.timeout
    )


def _together(variations: Mapping[str, Variation[Part]]) -> Variation[SystemModel]:
    """Return one variation for the components that have the same guess, with the same ends."""
    first = next(iter(variations.values()))

    def system_end(first_end: End[Part]) -> End[SystemModel]:
        ends = {name: variation.ends[first.ends.index(first_end)] for name, variation in variations.items()}
        changes = {name: end.vary for name, end in ends.items() if end.vary is not None}
        keys = {key: value for end in ends.values() for key, value in end.keys.items()}
        end_values = dict.fromkeys(end.value for end in ends.values() if end.value)
        label = " or ".join(dict.fromkeys(end.label for end in ends.values()))
        return End(label, partial(_varied, changes) if changes else None, keys, ", ".join(end_values))

    values = dict.fromkeys(variation.value for variation in variations.values() if variation.value)
    keys = {name: variation.key for name, variation in variations.items()}
    warnings = [f"{name}: {variation.warning}" for name, variation in variations.items() if variation.warning]
    has_one_measure = all(variation.measure == first.measure for variation in variations.values())
    return first.mapped(
        system_end,
        measure=first.measure if has_one_measure else GUESSES[first.name].measure,
        may_be_new=any(variation.may_be_new for variation in variations.values()),
        components=keys,
        value="; ".join(values),
        warning=" ".join(warnings),
        component_premises={name: variation.premise_for() for name, variation in variations.items()},
        missing_keys={name: variation.keys_for() for name, variation in variations.items()},
    )


def _varied(changes: Mapping[str, Callable[[Part], Part]], model: SystemModel) -> SystemModel:
    old_parts = model.system.parts
    new_parts = {name: change(old_parts[name]) for name, change in changes.items()}
    return model if all(part is old_parts[name] for name, part in new_parts.items()) else model.with_parts(new_parts)


def _shared_downtime(down: Mapping[str, float], of_stores: Variation[SystemModel] | None) -> Variation[SystemModel]:
    """Return the variation of the downtime that all components have, together with that of the stores."""
    less = partial(_with_downtime, tuple(down), 1 / DOWNTIME_UNCERTAINTY, of_stores.favourable if of_stores else None)
    more = partial(_with_downtime, tuple(down), DOWNTIME_UNCERTAINTY, of_stores.adverse if of_stores else None)
    return downtime_variation(End(HALF_THE_DOWNTIME, less), more, down)


def _with_downtime(
    levels: Sequence[str], factor: float, store_end: End[SystemModel] | None, model: SystemModel
) -> SystemModel:
    varied = (store_end.vary(model) if store_end and store_end.vary else model).system
    return model.having(
        replace(varied, down={**varied.down, **{level: factor * varied.down[level] for level in levels}})
    )


def _part_variations(part: Part, stated: Stated) -> Iterator[Variation[Part]]:
    rules = part.rules
    if isinstance(rules, StoreRules):
        model = Model(rules.design, rules.workload)
        values = store_values(part.name, stated)
        for variation in (*store_variations(model, values), *store_tails(model, values)):
            if variation.name != "clients":  # the callers of a store have the attempts
                keys = ", ".join(_system_key(part, key) for key in variation.key.split(", "))
                missing_keys = {"": tuple(_system_key(part, key) for key in variation.keys_for())}
                yield variation.mapped(partial(_store_end, part), key=keys, missing_keys=missing_keys)
        return
    if stated(f"{part.kind}s")[part.name].get("latency") is not None:
        yield from component_tails(part, file_key(part, "latency"))
    if _has_default_speed(part, stated):
        faster = End(CHEAPER_CPU, partial(_faster, CPU_UNCERTAINTY))
        slower = End(DEARER_CPU, partial(_faster, 1 / CPU_UNCERTAINTY))
        key = file_key(part, "capacity" if part.kind == "queue" else "observed.cpu")
        speed = Variation("cpu", faster, slower, _speed_text(part), key=key)
        if part.kind == "queue":  # its CPU cannot be observed
            yield replace(speed, measure="Take the capacity of a node from a load test.")
        elif stated("caches")[part.name].get("observed") is None:
            yield speed.for_new_design(file_key(part, "capacity"))
        else:
            yield replace(speed, measure=READ_CPU)
    if not isinstance(rules, QueueRules):
        return
    if rules.takeover and stated("risks.failovers_per_year") is None:
        yield failover_variation(_with_failovers, rules.failovers_per_year)
    if hasattr(rules.queue, "message") and stated("queues")[part.name].get("message") is None:
        key = file_key(part, "message")
        small, large = size_ends(lambda size: {key: size})
        yield Variation("object_size", small, large, "on average", key=key)


def _hit_variations(part: Part, component: CalibratedComponent | None) -> Iterator[Variation[Part]]:
    """Yield the band of a cache's observed hit ratio."""
    if component is None or (observed := component.calibration._hits_in_force) is None:
        return

    def use_of(cache: Part) -> CacheUse:
        return CacheUse(memory_in_nodes(cache.nodes, component.machine, component.calibration.design.machine))

    def with_hits(cache: Part, end: BandEnd) -> Part:
        hits = replace(observed, end=end).at(use_of(cache))
        return cache if hits == cache.hits else replace(cache, hits=hits)

    variation = band_variation(with_hits, observed, use_of(part))
    yield replace(variation, key=file_key(part, "observed.hits"), missing_keys={"": (file_key(part, "hits"),)})


def _system_key(part: Part, key: str) -> str:
    """Return a key of a store's own plan as its system has it. The risks are those of the system."""
    return key if key.startswith("risks.") else file_key(part, store_key(key))


def _store_end(part: Part, end: End[Model]) -> End[Part]:
    keys = {_system_key(part, key): value for key, value in end.keys.items()}
    return End(end.label, end.vary and partial(_with_varied_store, end.vary), keys, end.value)


def _speed_key(part: Part) -> str:
    return _system_key(part, speed_key(part.rules.design) if isinstance(part.rules, StoreRules) else "capacity")


def _speed_text(part: Part) -> str:
    queue = part.rules.queue if isinstance(part.rules, QueueRules) else None
    if isinstance(queue, Brokers) and queue.cpu_cost is not None:
        return cpu_times_text(queue.cpu_cost, queue.message)
    return capacity_text(part.node_rate)


def _with_failovers(part: Part, count: float) -> Part:
    assert isinstance(part.rules, QueueRules)
    return replace(part, rules=replace(part.rules, failovers_per_year=count))


def _observed_variations(system: System, observed: Sequence[CalibratedComponent]) -> Iterator[Variation[SystemModel]]:
    """Yield what the observed CPU of some components leaves open."""
    measured = [component for component in observed if component.calibration.of("cpu")]
    keys = {component.name: f"{component.observed_table}.cpu" for component in measured}
    speed_keys = {name: (_speed_key(system.parts[name]),) for name in keys}
    if stated_keys := {name: key for name, key in keys.items() if _has_stated_times(system.parts[name])}:
        with_times = [component for component in measured if component.name in stated_keys]
        variation = stated_times_variation(partial(_slowed, _stated_slowdown, with_times))
        yield replace(variation, components=stated_keys, missing_keys=speed_keys)
    components = [component for component in measured if component.name not in stated_keys]
    if not components:
        return
    keys = {component.name: keys[component.name] for component in components}
    moved_keys = {name: keys[name] for name in _of_other_family(components, system, max(FAMILY_SPEED_RANGE))}
    family = family_variation(partial(_on_other_family, components), is_in_use=bool(moved_keys))
    yield replace(family, components=moved_keys | keys, missing_keys=speed_keys)
    for variation in load_variations(
        partial(_slowed, _slowdown, components), partial(_slowed, _busy_slowdown, components)
    ):
        yield replace(variation, components=keys, missing_keys=speed_keys)


def quiet_system_variations(
    system: System, observed: Sequence[CalibratedComponent]
) -> Iterator[Variation[SystemModel]]:
    """Yield the guess of the CPUs that were observed at a far lower load, except for stores with stated CPU times."""
    measured = [component for component in observed if component.calibration.of("cpu")]
    if components := [component for component in measured if not _has_stated_times(system.parts[component.name])]:
        keys = {component.name: f"{component.observed_table}.cpu" for component in components}
        yield replace(quiet_reading_variation(partial(_slowed, _quiet_cost, components)), components=keys)


def _has_stated_times(part: Part) -> bool:
    return isinstance(part.rules, StoreRules) and part.rules.design.node.cpu is not None


def _stated_slowdown(model: SystemModel, name: str, calibration: Calibration) -> float:
    return stated_slowdown(store_cluster(model.system, name))


def _of_other_family(components: Sequence[CalibratedComponent], system: System, speed: float) -> Iterator[str]:
    """Yield the names of the components on another family than was observed, which may have a relative speed."""
    for component in components:
        rules = system.parts[component.name].rules
        machine = rules.design.node.machine if isinstance(rules, StoreRules) else component.machine
        if component.calibration.may_have_speed(machine, speed):
            yield component.name


def _on_other_family(components: Sequence[CalibratedComponent], model: SystemModel, speed: float) -> SystemModel:
    names = _of_other_family(components, model.system, speed)
    return _varied({name: partial(_faster, speed) for name in names}, model)


def _slowed(
    factor_of: Callable[[SystemModel, str, Calibration], float],
    components: Sequence[CalibratedComponent],
    model: SystemModel,
) -> SystemModel:
    factors = {component.name: factor_of(model, component.name, component.calibration) for component in components}
    return _varied({name: partial(_faster, 1 / factor) for name, factor in factors.items() if factor != 1}, model)


def _slowdown(model: SystemModel, name: str, calibration: Calibration) -> float:
    if name in model.stores:
        return cluster_slowdown(store_cluster(model.system, name))
    return slowdown(calibration, _highest_node_rate(model, name))


def _busy_slowdown(model: SystemModel, name: str, calibration: Calibration) -> float:
    if name in model.stores:
        return cluster_busy_slowdown(store_cluster(model.system, name))
    return busy_slowdown(calibration, _highest_utilisation(model, name))


def _quiet_cost(model: SystemModel, name: str, calibration: Calibration) -> float:
    if name in model.stores:
        return 1 / cluster_quiet_speedup(store_cluster(model.system, name))
    return 1 / quiet_speedup(calibration, _highest_node_rate(model, name), _highest_utilisation(model, name))


def _highest_node_rate(model: SystemModel, name: str) -> float:
    states = (model.state_of(name, situation) for situation in model.demand.situations if situation.binding)
    return max(state.rate(name) / max(state.nodes[name], 1) for state in states)


def _highest_utilisation(model: SystemModel, name: str) -> float:
    states = (model.state_of(name, situation) for situation in model.demand.situations if situation.binding)
    return max(state.utilisation(name) for state in states)


def store_values(name: str, stated: Stated) -> Stated:
    """Return the function that looks up the keys of a system's store, under their names in a cluster plan."""
    store = stated("stores")[name]
    table: Mapping[str, Any] = {"plan": store} if isinstance(store, str) else store
    if "plan" in table:
        tables = with_system_risks(own_tables(table), stated("risks") or {})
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
    return all(value_of(table, key) is None for key in ("capacity", "workers", "observed.cpu"))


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
    if isinstance(rules, QueueRules):
        return replace(part, rules=replace(rules, queue=rules.queue.with_faster_cpu(factor)))
    return replace(part, capacity=factor * part.node_rate, rules=rules and rules.faster(factor))


def smaller_systems(current: System, names: Collection[str], advised: SystemModel) -> Iterator[SystemModel]:
    """Yield the advised system with one step fewer nodes, for each of some components that the advice enlarges."""
    for name in names:
        part = advised.system.parts[name]
        if part.nodes - part.step < current.parts[name].nodes:
            continue
        try:
            smaller = advised.system.with_nodes({name: part.nodes - part.step})
        except InputError:  # the advised zones or replicas need all of the nodes
            continue
        yield advised.having(smaller)
