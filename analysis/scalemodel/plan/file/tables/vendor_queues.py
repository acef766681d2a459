"""The table of a queue or log that names its system and has that system's keys and limits."""

import math
from collections.abc import Collection, Mapping
from dataclasses import MISSING, fields
from typing import Annotated, Any, Literal

from pydantic import Field

from ...._base import check as _check
from ...._values.amount import Amount, Bandwidth
from ...._values.words import squashed, word
from ....errors import InputError, prefixed
from ....latency import Latency, Uniform, from_percentiles
from ....services.components import Part
from ....services.queue_rules import QueueRules
from ....stores import QUEUES, find_store
from ....stores.kafka import Kafka
from ....stores.placing import default_min_in_sync
from ....stores.queues import Brokers, VendorQueue
from ....stores.resources import NETWORK_EFFICIENCY
from ....stores.systems import terms_of, traffic_rule
from ...cluster_model.design.node import Node
from ...machines.managed_machines import component_system, system_machine
from ...system_model.bills import PricedQueue
from ...system_model.brokers import machine_limits
from .amounts import YearlyPrice
from .cluster import TrafficPrices
from .components import CallEntry, CallersTable, Rate, call_of
from .latency import DistributionTable, service_time_of
from .names import store_name
from .values import Bytes, CodeTable, Cores, Down, Whole, Within

_VENDOR_NAMES = {squashed(queue.title): name for name, queue in QUEUES.items()}


def _queue_system(typed_name: str) -> str:
    """Return the name of a queue, however it is spelled. A product such as MSK has the limits of its base."""
    system = word(typed_name, QUEUES)
    if system in QUEUES:
        return system
    store = find_store(system)
    if store is not None and store.name not in QUEUES and store.base is not None and store.base.name in QUEUES:
        return store.base.name
    return _VENDOR_NAMES.get(squashed(system), store_name(system))


class VendorQueueTable(CallersTable):
    """A vendor's queue. Each vendor accepts a subset of the keys from `nodes` onwards."""

    system: str
    from_: str | CodeTable | None = Field(default=None, alias="from")
    consumer: CallEntry
    latency: DistributionTable | Within | None = None
    machine: str | None = None
    price: Annotated[float, YearlyPrice("money")] | None = None
    traffic_prices: TrafficPrices | None = None
    down: Down | None = None
    regions: Whole = 1
    span: Literal["per_region", "stretched"] = "per_region"
    nodes: Whole | None = None
    zones: Whole | None = None
    shards: Whole | None = None
    partitions: Whole | None = None
    topics: Whole | None = None
    queues: Whole | None = None
    streams: Whole | None = None
    replicas: Whole | None = None
    min_in_sync: Whole | None = None
    groups: Whole | None = None
    batch: Whole | None = None
    capacity: Rate | None = None
    message: Annotated[float, Amount("bytes", above=True, plain=(8, math.inf), units=("kB", "B"))] | None = None
    bandwidth: Annotated[float, Bandwidth("bytes", above=True, plain=(1e6, math.inf), units=("MB/s", "B/s"))] | None = (
        None
    )
    disk: Bytes | None = None
    disk_bandwidth: (
        Annotated[float, Bandwidth("bytes", above=True, plain=(1e6, math.inf), units=("MB/s", "B/s"))] | None
    ) = None
    vcpu: Cores | None = None
    max_message: Bytes | None = None
    max_in_flight: Whole | None = None
    max_groups: Whole | None = None
    polling_interval: Within | None = None
    max_partitions: Whole | None = None
    retention: Annotated[float, Amount("seconds", above=True, plain=(3600, math.inf), units=("days", "s"))] | None = (
        None
    )

    def build(self, name: str, kind: str, stores: Collection[str]) -> Part:
        """Return the component."""
        table_key = f"queues.{name}"
        system = _queue_system(self.system)
        _check.known(system, QUEUES, f"queue system {_check.quoted(self.system)} ({table_key})")
        queue = self._queue(table_key, QUEUES[system])
        latency = (
            from_percentiles(queue.latency)
            if self.latency is None
            else service_time_of(self.latency, f"{table_key}.latency")
        )
        machine = self.machine and system_machine(
            self.machine, component_system(self.system), key=f"{table_key}.machine"
        )
        node = Node(
            machine or None,
            price=self.price,
            vcpu=self.vcpu,
            disk=self.disk,
            network=self.bandwidth and self.bandwidth / NETWORK_EFFICIENCY,
            disk_bandwidth=self.disk_bandwidth,
        )
        if self.traffic_prices is not None and not isinstance(queue, Brokers):
            raise InputError(
                f"{table_key}.traffic_prices is not a key of {queue.title}, which bills no traffic: remove it"
            )
        with prefixed(f"{table_key}."):
            rules = self._rules(queue, latency, node)
        return Part(
            name,
            "queue",
            nodes=queue.number,
            latency=latency,
            capacity=rules.capacity,
            workers=max(1, round(rules.capacity * latency.mean())),
            zones=getattr(queue, "zones", 1),
            regions=self.regions,
            partitions=getattr(queue, "partitions", None),
            price=node.yearly_price,
            price_basis=node.price_kind if node.machine and node.price is None else "",
            down=queue.down if self.down is None else self.down,
            consumer=call_of(self.consumer, stores),
            rules=rules,
            hosted=queue.hosted,
            counted=queue.counted,
            delivery_delay=Uniform(0.0, queue.max_delivery_delay) if queue.max_delivery_delay else None,
            **self.caller_arguments,
        )

    def _rules(self, queue: VendorQueue, latency: Latency, node: Node) -> QueueRules:
        """Return the model of the queue. Brokers are also billed for volumes and traffic."""
        clusters = 1 if self.span == "stretched" else self.regions
        if not isinstance(queue, Brokers):
            return QueueRules(queue, latency, clusters)
        product = (node.machine.product if node.machine else "") or component_system(self.system)
        default_prices = traffic_rule(product, node.machine.cloud if node.machine else "").value
        return PricedQueue(
            queue,
            latency,
            clusters,
            node=node,
            product=product,
            traffic_prices=()
            if self.traffic_prices == {}
            else tuple({**default_prices, **(self.traffic_prices or {})}.items()),
            has_message_size=self.message is not None,
            stated_max_partitions=self.max_partitions,
            has_stated_zones=self.zones is not None,
        )

    def _queue(self, table_key: str, vendor: type[VendorQueue]) -> VendorQueue:
        """Return the queue with the keys that its vendor has."""
        vendor_fields = {field.name: field for field in fields(vendor)}
        stated_values: Mapping[str, Any] = {
            key: getattr(self, key) for key in VENDOR_KEYS if getattr(self, key) is not None
        }
        for key in stated_values:
            if key not in vendor_fields:
                hint = f"choose from {', '.join(name for name in vendor_fields if name != 'rack_aware')}"
                raise InputError(f"{table_key}.{key} is not a key of {vendor.title}: {hint}")
        for key, field in vendor_fields.items():
            if key not in stated_values and field.default is MISSING:
                raise InputError(f"{table_key}.{key} is missing: add it")
        limits = self._machine_limits(table_key) if vendor.limits_follow_machine else {}
        if "disk_bandwidth" in limits:  # a stated value counts only as far as the machine delivers it
            stated_values = {**stated_values, "disk_bandwidth": limits["disk_bandwidth"]}
        if "min_in_sync" in vendor_fields and self.min_in_sync is None and self.replicas is not None:
            stated_values = {**stated_values, "min_in_sync": default_min_in_sync(Kafka.min_in_sync, self.replicas)}
        if self.span == "stretched":
            if vendor.hosted:
                raise InputError(f'{table_key}.span must be "per_region", because {vendor.title} is a regional service')
            stated_values = {**stated_values, "regions": self.regions}
        if "rack_aware" in vendor_fields and (self.machine or {"zones", "regions"} & stated_values.keys()):
            stated_values = {**stated_values, "rack_aware": True}
        with prefixed(f"{table_key}."):
            return vendor(**{**limits, **stated_values})

    def _machine_limits(self, table_key: str) -> dict[str, float]:
        """Return the limits of a broker's machine, under the keys of a queue."""
        if self.machine is None:
            throughput = terms_of(component_system(self.system)).volume_throughput
            return {"disk_bandwidth": self.disk_bandwidth or throughput.default} if throughput else {}
        machine = system_machine(self.machine, component_system(self.system), key=f"{table_key}.machine")
        node = Node(machine, vcpu=self.vcpu, disk=self.disk, disk_bandwidth=self.disk_bandwidth)
        return machine_limits(node, machine.product or component_system(self.system))


VENDOR_KEYS = tuple(VendorQueueTable.model_fields)[list(VendorQueueTable.model_fields).index("nodes") :]
"""The keys that not all vendors have."""
