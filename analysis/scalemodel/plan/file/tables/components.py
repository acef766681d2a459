"""The tables of a system's components: their calls and their capacity."""

import math
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Annotated, Any, Literal

from pydantic import Field

from ...._base import check as _check
from ...._values.amount import Amount
from ....capacity.lag_scaling import LagScaler
from ....errors import InputError
from ....services.components import BreakerName, BudgetName, Call, Kind, Part, ServerConnections, Steps, Targets
from ...cluster_model.design.node import Node, on_demand_ratio
from ...machines.managed_machines import component_system, known_machine, system_machine
from .amounts import YearlyPrice
from .connections import ConnectionCount, PoolerTable
from .latency import DistributionTable, service_time_of
from .limits import MAX_STATED_NODES
from .names import store_name, system_name
from .observed import ObservedCacheTable, ObservedCpuTable
from .trace import TracedHitsTable
from .values import CodeTable, Count, Down, Share, StrictTable, Whole, Within

Rate = Annotated[float, Amount("rate", above=True)]

COMPONENT_TABLES: Mapping[Kind, str] = {"service": "services", "cache": "caches", "store": "stores", "queue": "queues"}
"""The tables that hold the components of each kind."""


class CallTable(StrictTable):
    """A call that not every request makes, or that is made several times at once."""

    to: str
    share: Share = 1.0
    times: Whole = 1
    every_node: bool = False
    latency: DistributionTable | Within | None = None

    def build(self, stores: Collection[str]) -> Call:
        """Return the call; ``orders.write`` is a write to the store `orders`."""
        name, dot, side = self.to.rpartition(".")
        has_side = bool(dot) and name in stores and side in ("read", "write")
        return Call(
            to=name if has_side else self.to,
            write=has_side and side == "write",
            share=self.share,
            times=self.times,
            every_node=self.every_node,
            latency=None
            if self.latency is None
            else service_time_of(self.latency, f"latency of the call of {self.to}"),
        )


CallEntry = str | CallTable
Calls = list[CallEntry | list[CallEntry]]


def call_of(call: CallEntry, stores: Collection[str]) -> Call:
    """Return a call; a name alone is one that every request makes once."""
    return (CallTable(to=call) if isinstance(call, str) else call).build(stores)


def steps_of(calls: Calls, stores: Collection[str]) -> Steps:
    """Return the sequential steps. The calls of an inner list run in parallel."""
    return tuple(
        tuple(call_of(call, stores) for call in (step if isinstance(step, list) else [step]))
        for step in calls
        if step != []
    )


class TargetKeys(StrictTable):
    """The targets that requests and components may have."""

    p50: Within | None = None
    p99: Within | None = None
    p999: Within | None = None
    availability: Share | None = None

    @property
    def targets(self) -> Targets:
        """The targets as one object."""
        return Targets(self.p50, self.p99, self.p999, self.availability)


class CallersTable(TargetKeys):
    """The timeout, retries and targets of a component's callers."""

    timeout: Within | None = None
    attempts: Whole = 1
    budget: BudgetName = "none"
    breaker: BreakerName = "none"

    @property
    def caller_arguments(self) -> dict[str, Any]:
        """The arguments of a `Part` that these keys set."""
        timeout = math.inf if self.timeout is None else self.timeout
        return {"timeout": timeout} | {key: getattr(self, key) for key in ("attempts", "budget", "breaker", "targets")}


def node_of(price: float | None, machine: str | None, where: str, system: str = "") -> Node:
    """Return a node with its price: as given, or that of its machine."""
    return Node(system_machine(machine, system, key=where) if machine and price is None else None, price=price)


class ScaleTable(StrictTable):
    """How the number of nodes follows the load, or the lag of their queue, as KEDA and Kubernetes do it."""

    max_replicas: Whole
    lag_threshold: Count = 10.0
    polling_interval: Within = 15.0
    start_delay: Within = 60.0
    window: Within = 300.0


class ComponentTable(CallersTable):
    """The keys that all components share."""

    from_: str | CodeTable | None = Field(default=None, alias="from")
    nodes: Whole
    latency: DistributionTable | Within
    workers: Whole | None = None
    capacity: Rate | None = None
    zones: Whole = 3
    regions: Whole = 1
    threads: Whole | None = None
    scale: ScaleTable | None = None
    machine: str | None = None
    price: Annotated[float, YearlyPrice("money")] | None = None
    down: Down | None = None  # or the uptime, as in an SLA
    calls: Calls = Field(default_factory=list)
    pool: ConnectionCount | dict[str, ConnectionCount] | None = None
    max_connections: ConnectionCount | None = None
    pooler: PoolerTable | None = None
    observed: ObservedCpuTable | None = None  # replaced by a capacity before the table is validated

    def build(self, name: str, kind: Kind, stores: Collection[str]) -> Part:
        """Return the component."""
        _check.whole(self.nodes, f"{COMPONENT_TABLES[kind]}.{name}.nodes", 1, MAX_STATED_NODES)
        latency = service_time_of(self.latency, f"{COMPONENT_TABLES[kind]}.{name}.latency")
        if self.capacity is None and self.workers is None:
            raise InputError(
                f"{COMPONENT_TABLES[kind]}.{name} has neither capacity nor workers: "
                "set the requests per second of a node, "
                "such as capacity = 500, or its concurrent requests, such as workers = 4"
            )
        workers = self.workers or max(1, round((self.capacity or 0) * latency.mean()))  # Little's law
        common_arguments = {key: getattr(self, key) for key in ("nodes", "capacity", "zones", "regions", "threads")}
        node = node_of(self.price, self.machine, f"{COMPONENT_TABLES[kind]}.{name}.machine", self._machine_system)
        return Part(
            name,
            kind,
            latency=latency,
            workers=workers,
            has_derived_workers=self.workers is None,
            price=node.yearly_price,
            price_basis=node.price_kind if node.machine else "",
            _on_demand_ratio=on_demand_ratio(node),
            down=self.down,
            hosted=self.down is not None,
            calls=steps_of(self.calls, stores),
            scale=self._scale(f"{COMPONENT_TABLES[kind]}.{name}.scale"),
            server=ServerConnections(self.max_connections, None if self.pooler is None else self.pooler.build()),
            **common_arguments,
            **self.caller_arguments,
            **self._specific_arguments(stores),
        )

    @property
    def _machine_system(self) -> str:
        """The system whose machines the component can name."""
        return ""

    def _scale(self, where: str) -> LagScaler | None:
        """Return the autoscaling rule. It never scales below the current node count."""
        if self.scale is None:
            return None
        if self.scale.max_replicas < self.nodes:
            raise InputError(
                f"{where}.max_replicas must be at least nodes, {self.nodes} (got {self.scale.max_replicas})"
            )
        return LagScaler(min_replicas=self.nodes, **self.scale.model_dump())

    def _specific_arguments(self, stores: Collection[str]) -> dict[str, Any]:
        """Return the arguments that are specific to this kind of component."""
        return {}


class ServiceTable(ComponentTable):
    """A service, behind one load balancer."""

    routing: Literal["least", "round robin", "random"] = "round robin"

    def _specific_arguments(self, stores: Collection[str]) -> dict[str, Any]:
        return {"routing": self.routing}


class CacheComponentTable(ComponentTable):
    """A cache. Only misses go on to the components that it calls. With `system`, its clients then store the item."""

    hits: Share | TracedHitsTable | None = None
    observed: ObservedCacheTable | None = None  # type: ignore[assignment]
    system: str | None = None
    routing: Literal["key", "random"] = "key"

    @property
    def _machine_system(self) -> str:
        return component_system(self.system)

    def build(self, name: str, kind: Kind, stores: Collection[str]) -> Part:
        """Return the cache, whose trace is replayed once its callers are known."""
        if self.hits is None:
            raise InputError(f'caches.{name}.hits is missing: set it, such as hits = "87%", or set observed.hits')
        cache = super().build(name, kind, stores)
        server = cache.server._replace(system=system_name(self.system or ""))
        has_one_copy = self.routing == "key" and store_name(self.system or "") == "memcached"
        cache = replace(
            cache, routing=self.routing, server=server, _has_fills=self.system is not None, _has_one_copy=has_one_copy
        )
        if not isinstance(self.hits, TracedHitsTable):
            return replace(cache, hits=self.hits)
        trace = self.hits.build(f"caches.{name}.hits", cache.nodes)
        machine = known_machine(self.machine or "", self._machine_system)
        if trace.by == "bytes" and machine is not None:  # a cache cannot hold more than its nodes
            trace = replace(trace, size=min(trace.size, cache.nodes * machine.memory))
        return replace(cache, _trace=trace)


class QueueTable(ComponentTable):
    """A queue or a log: the caller gets its response once the message is stored."""

    consumer: CallEntry
    partitions: Whole | None = None

    def _specific_arguments(self, stores: Collection[str]) -> dict[str, Any]:
        return {"consumer": call_of(self.consumer, stores), "partitions": self.partitions}
