"""A store: its names, its rules, and everything else that a plan needs to know about it."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from .._values.words import squashed
from .connection_limits import DefaultLimit
from .exporter import Exporter
from .log_segments import Segments
from .machine_classes import MachineClasses, MinMachine
from .placing import Placing
from .quotas import Quota
from .resources import CPU_UNCERTAINTY
from .rules import Rule
from .service_terms import NO_TERMS, ServiceTerms


@dataclass(frozen=True)
class Store:
    """A store, with its names and its rules.

    Attributes
    ----------
    name : str
        The value of `system` in a plan file.
    title : str
    rules : tuple of Rule
    priced_by : str
    fresh_reads : str
        The extra cost of a read that must see the latest write.
    also : tuple of str
        Aliases of the name. Case, spaces and punctuation do not matter.
    in_each_region : bool
        Whether the replica count applies per region, as in Cassandra's datacenters, or to all regions together.
    cpu : Rule, optional
        CPU time of an operation on one hardware thread. It applies where a plan names a machine and no speed.
    cpu_on_volumes : Rule, optional
        The CPU time on machines without a local disk, if it differs.
    max_cpu_factor : float
        The multiple of that time which a plan must survive while it has not measured its own.
    quotas : tuple of Quota
        Default limits that can be raised. Fixed limits are rules.
    across_regions : tuple of Rule
        Rules that take precedence in a multi-region plan. Their values are multiplied by the number of regions.
    coordinator : str
        The separate service that decides a failover, if the user runs one.
    managed : bool
        Whether a provider runs the servers.
    units_per_node : int
        Processing units of a node, where less than a node can be bought.
    ignored : tuple of str
        Keys that are accepted and have no meaning for this product. `caveat` says so.
    caveat, price_caveat : str
        A note shown with every answer, and a note shown with answers that use the default prices.
    base : Store, optional
        The store that a product is derived from.
    machine_classes : MachineClasses, optional
        The only machines that a managed product runs on.
    min_machine : MinMachine, optional
        No smaller machine is recommended.
    exporters : tuple of Exporter
        The programs that publish its metrics to Prometheus. The first is the default.
    terms : ServiceTerms
        What the provider of a managed product promises, includes and charges.
    connection_limit : DefaultLimit, optional
        The connections that a node accepts by default.
    connection_limit_by_engine : mapping of str to DefaultLimit
        The limit with those engines in `machine_classes` for which it differs from `connection_limit`.
    manages : tuple of str
        The stores that a managed product runs. Their plans can name its machine classes.
    keeps_rules_on_classes : bool
        Whether a plan on the classes of a managed product should still name this store, because the product's own
        rules are for another engine or layout.
    serves_as_cache : bool
        Whether it can be the `system` of a cache.
    interchangeable_with : str
        Another store whose infrastructure code can also describe this store.
    has_reserve : bool
        Whether the provider reserves the memory above `placement.max_fill`, so that data cannot use it.
    rebalances_shards : bool
        Whether adding a shard is routine. Otherwise the rows are moved in a planned migration.
    write_levels : mapping of str to int or str
        The store's own words for what a write waits for, in lower case and without punctuation, with their levels.
    ships_after_flush : bool
        Whether the primary sends a write to its standbys only after it has flushed the write itself.
    ships_after_apply : bool
        Whether the other members fetch a write only after the primary has applied it.
    promotable : callable, optional
        Returns how many members can become the primary without an operator, given the settings and the replicas.
    max_voters : int, optional
        The most members of a shard that vote. Further ones count towards no majority.
    follower_read_age : float
        The age in seconds of the snapshot that a read uses if any replica may serve it.
    has_write_coordinator : bool
        Whether a write without a leader passes through one replica, which forwards it to the others. So does a read.
    keeps_read_order : bool
        Whether all coordinators prefer the same replicas of a key for a read.
    hint_throttle : float, optional
        The default limit on the replay of missed writes, in bytes per second.
    runs_kafka : bool
        Whether Apache Kafka's own code places the partitions and replicates them, with followers that fetch.
    segments : Segments, optional
        The parts in which a log deletes its messages.
    follower_read_caveat : str
        The warning about a plan whose reads from followers can be stale.
    refused_levels : tuple of str
        The consistency levels at which a request raises an error.
    needs_equal_zones : bool
        Whether the service creates only clusters with equally many nodes in each zone.
    """

    name: str
    title: str
    rules: tuple[Rule, ...]
    fresh_reads: str
    priced_by: str = "machines"
    also: tuple[str, ...] = ()
    in_each_region: bool = True
    cpu: Rule | None = None
    cpu_on_volumes: Rule | None = None
    quotas: tuple[Quota, ...] = ()
    across_regions: tuple[Rule, ...] = ()
    coordinator: str = ""
    managed: bool = False
    units_per_node: int = 0
    ignored: tuple[str, ...] = ()
    caveat: str = ""
    price_caveat: str = ""
    base: Store | None = None
    machine_classes: MachineClasses | None = None
    min_machine: MinMachine | None = None
    exporters: tuple[Exporter, ...] = field(default=(), repr=False)
    terms: ServiceTerms = field(default=NO_TERMS, repr=False)
    connection_limit: DefaultLimit | None = field(default=None, repr=False)
    connection_limit_by_engine: Mapping[str, DefaultLimit] = field(default=frozendict(), repr=False)
    manages: tuple[str, ...] = field(default=(), repr=False)
    keeps_rules_on_classes: bool = field(default=False, repr=False)
    serves_as_cache: bool = field(default=False, repr=False)
    interchangeable_with: str = field(default="", repr=False)
    has_reserve: bool = field(default=False, repr=False)
    rebalances_shards: bool = field(default=True, repr=False)
    write_levels: Mapping[str, int | str] = field(default=frozendict(), repr=False)
    ships_after_flush: bool = field(default=False, repr=False)
    ships_after_apply: bool = field(default=False, repr=False)
    promotable: Callable[[Placing, int], int] | None = field(default=None, repr=False)
    follower_read_age: float = field(default=0.0, repr=False)
    has_write_coordinator: bool = field(default=False, repr=False)
    keeps_read_order: bool = field(default=False, repr=False)
    hint_throttle: float | None = field(default=None, repr=False)
    runs_kafka: bool = field(default=False, repr=False)
    segments: Segments | None = field(default=None, repr=False)
    max_voters: int | None = field(default=None, repr=False)
    follower_read_caveat: str = field(default="", repr=False)
    max_cpu_factor: float = field(default=CPU_UNCERTAINTY, repr=False)
    refused_levels: tuple[str, ...] = field(default=(), repr=False)
    needs_equal_zones: bool = field(default=False, repr=False)

    @property
    def family(self) -> str:
        """The name that the store shares with its products, and with the stores that are interchangeable with it."""
        base = self.base or self
        return base.interchangeable_with or base.name

    @property
    def is_log(self) -> bool:
        """Whether the store is a log, whose consumers read each message once and in order."""
        return any(rule.key == "placement.sequential" and rule.value for rule in self.rules)

    @property
    def engines(self) -> tuple[str, ...]:
        """The engines of a managed product that have their own prices or limits."""
        return () if self.machine_classes is None else tuple(self.machine_classes.engines)

    @cached_property
    def _spellings(self) -> frozenset[str]:
        names_with_engine = (f"{self.name} {engine}" for engine in self.engines)
        return frozenset(map(squashed, (self.name, self.title, *self.also, *names_with_engine)))

    def is_spelled(self, spelling: str) -> bool:
        """Return whether a text in lower case, without spaces and punctuation, is one of the store's names."""
        return spelling in self._spellings

    def engine_in(self, text: str) -> str:
        """Return the engine that a text such as "ElastiCache for Valkey" names; empty for the usual engine."""
        return next((engine for engine in self.engines if engine in text.lower()), "")

    def product(self, name: str, title: str, *rules: Rule, **fields: Any) -> Store:
        """Return a product that differs from this store in some rules and fields.

        The product does not inherit the aliases, the terms, the connection limits or the list in `manages`.
        """
        overridden_keys = {rule.key for rule in rules}
        inherited_rules = (rule._replace(measured="") for rule in self.rules if rule.key not in overridden_keys)
        own_fields: dict[str, Any] = {
            "also": (),
            "terms": NO_TERMS,
            "connection_limit": None,
            "connection_limit_by_engine": frozendict(),
            "manages": (),
        }
        return replace(self, name=name, title=title, rules=(*inherited_rules, *rules), base=self, **own_fields | fields)
