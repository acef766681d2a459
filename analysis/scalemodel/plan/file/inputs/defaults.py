"""The defaults of a store for keys that a plan omits, and default prices."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from ...._base.check import positive
from ...._io.toml import toml
from ...._values.quantity import quantity
from ....display import format_bytes
from ....errors import InputError
from ....latency.cloud_round_trips import SOURCE
from ....stores import STORES, Rule, Store, store_of
from ....stores.any_store import PLAIN_QUEUE_RULE, THROTTLED_RULE
from ....stores.rules import ASSUMED
from ....stores.service_terms import TRAFFIC_KEY
from ....stores.systems import listed_rules, provider_failover, provider_reserve, replicates_like, traffic_rule
from ...cluster_model.design.design import Design
from ...cluster_model.design.node import Node
from ...machines.managed_machines import system_machine
from ...machines.price_list import VOLUME_PRICE, Machine, machines
from ...wording.note import Note, assumed
from ...wording.text import per_year
from ..tables.round_trips import default_round_trips
from .level_words import with_common_levels
from .listed_keys import (
    OWNS_REASON,
    SMALL_REGION_REASON,
    default_clients,
    fitting_replicas,
    listed_replicas,
    listing_of,
    with_listed_regions,
)


class Assumption(NamedTuple):
    """A default that was used: its key, its value and its source."""

    key: str
    value: Any
    source: str

    @property
    def typed(self) -> str:
        """The key and its value as they are written in a plan file."""
        return f"{self.key} = {toml(self.value)}"


SINGLE_COPY = Assumption("placement.replicas", 1, "a single node holds the only copy (an assumption)")
"""The default that replaces a store's number of replicas in a plan with one node."""


ONE_GROUP_REASON = "these nodes cannot form equal shards, so they are one primary with its replicas (an assumption)"

ONE_GROUP_NODES = {2: (3, 5), 3: (5, 7)}
"""The node counts that are read as one shard, by the default number of replicas. A managed Redis has a primary and up
to 5 replicas, and a replica set has up to 7 voters."""

MERGED_KEYS = ("consistency", "risks.down", TRAFFIC_KEY)
"""Tables in which each entry has its own default."""


def assumed_price(defaults: Iterable[Assumption]) -> Note:
    """Name the default price of a node. The text is empty if there is none."""
    price = next((default for default in defaults if default.key == "cluster.price"), None)
    if price is None:
        return Note("")
    return assumed("node price", price.key, f"{per_year(price.value, 'USD')} for {price.source}")


def assumed_replicas(defaults: Iterable[Assumption], design: Design) -> Note:
    """Say that the replicas are those of a listing. The text is empty if they are not."""
    if all(default.source != OWNS_REASON for default in defaults):
        return Note("")
    counts = " + ".join(map(str, design.held.values()))
    advice = "Set placement.replicas to change it, or list your keyspace with nodetool status KEYSPACE."
    return assumed(f"{counts} replicas from the listed Owns", "placement.replicas", advice=advice)


def fill_in(tables: dict[str, Any]) -> tuple[dict[str, Any], list[Assumption]]:
    """Add the store's defaults and the common defaults to a plan's tables; also return what was added.

    Examples
    --------
    >>> tables, assumed = fill_in({"system": "redis", "placement": {"replicas": 3}})
    >>> tables["placement"]["replicas"], tables["placement"]["scheme"]
    (3, 'redis_slots')
    """
    system = tables.get("system") or "custom"
    store = store_of(system)
    tables = with_common_levels(_without_ignored(tables, store.ignored), replicates_like(system))
    listing = listing_of(tables)
    tables = with_listed_regions(tables, listing)
    filled_tables = {name: dict(table) if isinstance(table, dict) else table for name, table in tables.items()}
    assumptions = []
    by_cpu_time = _has_cpu_time(tables, store)
    # The first rule for a key wins, so the defaults common to all stores come last.
    rules = (
        *listed_rules(tables),
        *_multi_region_rules(tables, store),
        *provider_failover(system),
        *provider_reserve(system),
        *store.rules,
        *STORES["custom"].rules,
    )
    for rule in (*_contention_rules(tables, store), *rules):
        if rule.key == TRAFFIC_KEY:
            rule = _default_traffic_rule(tables)
        if rule.key in MERGED_KEYS and _is_set(filled_tables, rule.key):
            assumptions += _missing_entries(filled_tables, rule)
        if _is_overruled(tables, rule, rules) or _is_set(filled_tables, rule.key):
            continue
        if by_cpu_time and rule.key == "cluster.operations_per_vcpu":
            continue
        value = rule.value
        table, _, key = rule.key.partition(".")
        regions = filled_tables["cluster"].get("regions") if isinstance(filled_tables.get("cluster"), dict) else None
        if rule.key == "placement.replicas" and isinstance(value, int) and isinstance(regions, list | tuple | dict):
            value = _replicas_in_regions(store, value, max(len(regions), 1))
        assumption = Assumption(rule.key, value, _reason_with_source(rule))
        if (
            rule.key == "placement.replicas"
            and isinstance(value, int)
            and value > 1
            and _is_single_server(tables, store)
        ):
            assumption = SINGLE_COPY
        elif rule.key == "placement.replicas" and (replicas := listed_replicas(listing, store)):
            assumption = Assumption(rule.key, replicas, OWNS_REASON)
        elif rule.key == "placement.replicas" and (group := _one_group(tables, rules, value)):
            assumption = Assumption(rule.key, group, ONE_GROUP_REASON)
        elif (
            rule.key == "placement.replicas"
            and not isinstance(regions, dict)  # these node counts replace the listed ones
            and (fitting := fitting_replicas(listing, store, value))
        ):
            assumption = Assumption(rule.key, fitting, SMALL_REGION_REASON)
        if key:
            filled_tables.setdefault(table, {})
            if not isinstance(filled_tables[table], dict):
                continue  # validation reports the mistake later
            filled_tables[table][key] = assumption.value
        else:
            filled_tables[table] = assumption.value
        assumptions.append(assumption)
    assumptions += _listed_clients(filled_tables, assumptions)
    if by_cpu_time:
        assumptions += _default_cpu(filled_tables, store)
    return filled_tables, assumptions + _price(filled_tables) + _round_trips(filled_tables)


def _listed_clients(tables: dict[str, Any], defaults: Sequence[Assumption]) -> list[Assumption]:
    """Add the regions of the clients, if the listed replicas leave a datacenter out."""
    shares = default_clients(next((default.value for default in defaults if default.source == OWNS_REASON), 0))
    if not shares or not isinstance(tables.get("workload"), dict) or _is_set(tables, "workload.regions"):
        return []
    tables["workload"]["regions"] = shares
    return [Assumption("workload.regions", shares, "a datacenter without replicas has no clients (an assumption)")]


def _contention_rules(tables: Mapping[str, Any], store: Store) -> list[Rule]:
    """Return the rule by which a plan has no contention, if one applies."""
    if _is_set(tables, "placement.partition") or any(rule.key == "placement.partition" for rule in store.rules):
        return [THROTTLED_RULE]
    return [PLAIN_QUEUE_RULE] if store.name == "custom" and _is_set(tables, "latency.read") else []


def _is_single_server(tables: Mapping[str, Any], store: Store) -> bool:
    """Return whether a plan has one node, which cannot hold a replica. A provider keeps replicas for a single unit."""
    is_hosted = any(rule.key in ("placement.hosted", "placement.partition") for rule in store.rules)
    is_hosted |= _is_set(tables, "placement.hosted") or _is_set(tables, "placement.partition")
    return not is_hosted and _is_set(tables, "cluster.nodes") and tables["cluster"]["nodes"] == 1


def _one_group(tables: Mapping[str, Any], rules: Sequence[Rule], replicas: Any) -> int | dict[str, int]:
    """Return the replicas of a plan whose odd number of nodes can only be one shard, or else 0."""
    is_replica_set = _default(rules, "placement.shards") and _default(rules, "placement.majority_failover") == "members"
    allows_one_shard = is_replica_set or (replicas == 2 and _default(rules, "placement.least_shards") == 1)
    if not allows_one_shard or _default(rules, "placement.hosted") or _default(rules, "placement.partition"):
        return 0
    # In several regions, the default can be a multiple of the usual group.
    usual_replicas = _default(rules, "placement.replicas")
    counts = {usual_replicas, *ONE_GROUP_NODES.get(usual_replicas, ())} - {replicas}
    regions = _stated(tables, "cluster.regions")
    if is_replica_set and isinstance(regions, dict) and all(isinstance(nodes, int) for nodes in regions.values()):
        return dict(regions) if sum(regions.values()) in counts else 0
    return next((count for count in counts if count == _stated(tables, "cluster.nodes")), 0)


def with_replica_defaults(design: Design, defaults: Iterable[Assumption]) -> tuple[Design, list[Assumption]]:
    """Record in a design the defaults that depend on its size, and return it with the defaults in force."""
    defaults_in_force = []
    for default in defaults:
        if default.key == "placement.replicas" and design.listing is not None and design.listing.slots:
            continue  # the listed replicas count
        if default is SINGLE_COPY and design.nodes == 1:
            design = replace(design, has_default_single_copy=True)
        elif default.source == ONE_GROUP_REASON:
            design = replace(design, has_default_group=True)
        elif default.key == "placement.min_in_sync":
            placing = replace(design.placing, usual_min_in_sync=default.value)._for_replicas(design.replicas)
            design = replace(design, placing=placing)
            default = default._replace(value=placing.min_in_sync)
        defaults_in_force.append(default)
    return design, defaults_in_force


def _missing_entries(tables: dict[str, Any], rule: Rule) -> list[Assumption]:
    """Add the entries of a default that a stated table lacks. An empty table of prices makes traffic free."""
    entries = _stated(tables, rule.key)
    if not isinstance(entries, dict) or (not entries and rule.key == TRAFFIC_KEY):
        return []
    missing_entries = {name: value for name, value in rule.value.items() if name not in entries}
    table, _, key = rule.key.rpartition(".")
    (tables[table] if table else tables)[key] = {**rule.value, **entries}
    source = _reason_with_source(rule)
    return [Assumption(f"{rule.key}.{name}", value, source) for name, value in missing_entries.items()]


def _is_overruled(tables: Mapping[str, Any], rule: Rule, rules: Sequence[Rule]) -> bool:
    """Return whether a plan sets the key that overrides a rule, to a value other than that key's default."""
    return _is_set(tables, rule.unless) and _stated(tables, rule.unless) != _default(rules, rule.unless)


def _default(rules: Sequence[Rule], key: str) -> Any:
    return next((rule.value for rule in rules if rule.key == key), None)


def _stated(tables: Mapping[str, Any], key: str) -> Any:
    table, _, inner_key = key.partition(".")
    if not _is_set(tables, key):
        return None
    return tables[table][inner_key] if inner_key else tables[table]


def _without_ignored(tables: dict[str, Any], ignored_keys: tuple[str, ...]) -> dict[str, Any]:
    """Return the tables without the keys that mean nothing for a product. Without nodes, regions are only names."""
    remaining_tables = dict(tables)
    for name, table in tables.items():
        if ignored_keys and isinstance(table, dict):
            remaining_tables[name] = {key: value for key, value in table.items() if f"{name}.{key}" not in ignored_keys}
            if name == "cluster" and "cluster.nodes" in ignored_keys and isinstance(table.get("regions"), dict):
                remaining_tables[name]["regions"] = list(table["regions"])
    return remaining_tables


def _multi_region_rules(tables: Mapping[str, Any], store: Store) -> list[Rule]:
    """Return the rules that a store has in several regions, with their values for all regions together."""
    regions = tables["cluster"]["regions"] if _is_set(tables, "cluster.regions") else ()
    region_count = len(regions) if isinstance(regions, list | tuple | dict) else 1
    return [rule._replace(value=region_count * rule.value) for rule in store.across_regions if region_count > 1]


def _replicas_in_regions(store: Store, replicas: int, regions: int) -> int:
    """Return a store's default number of replicas in all regions together. A shard's group is split evenly."""
    total = max(replicas, regions)
    rules = {rule.key: rule.value for rule in store.rules}
    has_groups = rules.get("placement.shards") and rules.get("placement.reads_from") != "all_shards"
    return replicas * regions if store.in_each_region or (has_groups and total % regions) else total


def _default_traffic_rule(tables: Mapping[str, Any]) -> Rule:
    """Return the default prices of traffic, which depend on the product and on the cloud of the machine."""
    system = tables.get("system") or "custom"
    try:
        machine = system_machine(tables["cluster"]["machine"], system, tables["cluster"].get("machines", ""))
    except InputError, TypeError, KeyError, AttributeError, OSError:
        return traffic_rule(system)  # no machine, or a mistake that validation reports later
    return traffic_rule(machine.product or system, machine.cloud)


def _has_cpu_time(tables: Mapping[str, Any], store: Store) -> bool:
    """Return whether a node's speed follows from the CPU time of an operation: the plan's, or the store's default."""
    if _is_set(tables, "cluster.capacity"):
        return False
    if _is_set(tables, "cluster.cpu"):
        return True
    has_cores = _is_set(tables, "cluster.machine") or _is_set(tables, "cluster.vcpu")
    return has_cores and store.cpu is not None and not _is_set(tables, "placement.write_cost")


def _default_cpu(tables: Mapping[str, Any], store: Store) -> list[Assumption]:
    """Return the default of `cluster.cpu`. It is not added to the tables, because it depends on the machine."""
    cluster = tables["cluster"]
    if {"cpu", "operations_per_vcpu"} & set(cluster):
        return []
    try:
        price_list = cluster.get("machines", "")
        machine = system_machine(cluster["machine"], store.name, price_list) if "machine" in cluster else None
        node = Node(machine, store=store.name, disk=quantity(cluster.get("disk", 0), "bytes", "disk"))
        rule = node.default_cpu(one_core=bool(tables["placement"].get("one_core")))
    except InputError, TypeError, AttributeError, OSError:
        return []  # validation reports the mistake later
    return [] if rule is None else [Assumption(rule.key, rule.value, _reason_with_source(rule))]


def _price(tables: dict[str, Any]) -> list[Assumption]:
    """Add a default price for a node given by capacity and disk: that of the cheapest machine that fits."""
    cluster = tables.get("cluster")
    if not isinstance(cluster, dict) or {"machine", "price", "machines"} & set(cluster) or "capacity" not in cluster:
        return []
    try:
        operations_per_vcpu = positive(quantity(cluster["operations_per_vcpu"], "rate", "speed"), "speed")
        cores = quantity(cluster["capacity"], "count", "capacity") / operations_per_vcpu
        stored_bytes = quantity(cluster.get("disk", 0), "bytes", "disk")
    except InputError, TypeError, KeyError:
        return []  # validation reports the mistake later
    placement = tables.get("placement")
    in_memory = isinstance(placement, dict) and placement.get("in_memory")

    def price(machine: Machine) -> float:
        """Return what a machine costs with all that a node stores, on a network volume if its own disk is too small."""
        if in_memory or not stored_bytes:
            return machine.price
        return machine.price + VOLUME_PRICE * stored_bytes * (machine.disk is None or machine.disk < stored_bytes)

    fitting_machines = [
        machine
        for machine in machines().values()
        if machine.vcpu >= cores and (not in_memory or machine.memory >= stored_bytes)
    ]
    if not fitting_machines:
        return []
    cheapest = min(fitting_machines, key=price)
    cluster["price"] = price(cheapest)
    volume_text = f" with a volume of {format_bytes(stored_bytes)}" if cluster["price"] > cheapest.price else ""
    source = f"{cheapest.name}{volume_text}, the cheapest listed machine that is large enough"
    return [Assumption("cluster.price", cluster["price"], source)]


def _round_trips(tables: dict[str, Any]) -> list[Assumption]:
    """Add the known round trips between cloud regions, unless the plan gives all those of its first region."""
    try:
        cluster = tables["cluster"]
        stated_trips = list(cluster.get("round_trips", ()))
        regions = list(cluster["regions"])
        pairs = {frozenset(trip["between"]) for trip in stated_trips}
        has_all_trips = all(frozenset((regions[0], other)) in pairs for other in regions[1:])
        defaults = [] if has_all_trips else default_round_trips(regions, pairs)
    except InputError, TypeError, KeyError, AttributeError:
        return []  # no regions, or a mistake that is reported later
    if not defaults:
        return []
    cluster["round_trips"] = stated_trips + defaults
    return [Assumption("cluster.round_trips", defaults, SOURCE)]


def _is_set(tables: Mapping[str, Any], key: str) -> bool:
    table, _, inner_key = key.partition(".")
    value = tables.get(table)
    return bool(key) and value is not None and (not inner_key or (isinstance(value, dict) and inner_key in value))


def _reason_with_source(rule: Rule) -> str:
    """Write the reason for a default, with its source."""
    return f"{rule.why} (an assumption)" if rule.source == ASSUMED else f"{rule.why}. Source: {rule.source}"
