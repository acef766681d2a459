"""The resources of one node (CPU, memory, network and disk), from its machine type and the plan's overrides."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from ....stores import Rule, store_of
from ....stores.placing import Placing
from ....stores.resources import WHOLE_CORE_SPEEDUP, CpuCost
from ....stores.service_terms import STRIPES, VolumeThroughput
from ....stores.systems import terms_of
from ....units import GB, MiB
from ...machines.catalogue import MachineType, Pricing, Volume
from ...machines.managed_machines import short_name
from .calibration import Calibration

NODE_KEYS = ("pricing", "price", "vcpu", "disk", "memory", "network", "disk_bandwidth", "iops", "compression")
"""Keys of [cluster] that are fields of a `Node`."""

MACHINE_KEYS = frozenset(f"cluster.{key}" for key in NODE_KEYS if key != "compression")
"""Plan keys whose values another machine can replace."""

MONTHS_PER_YEAR = 12.0

MIN_WHOLE_SHARE = 0.97
"""A stated amount with this share of a machine's is all of it. "64 GB" is 97.7% of the usable part of 64 GiB."""

LOCAL_DISK_TOLERANCE = 1.25
"""A given disk size up to this multiple of the machine's local disks means these; a larger one means a volume."""


@dataclass(frozen=True)
class Node:
    """A node's machine, and the plan's overrides of its specifications. A field without an override is None.

    Attributes
    ----------
    machine : MachineType, optional
    price_list : str
        The user's file that lists the machine; empty for the catalogue.
    pricing : {"reserved", "on-demand"}
    price : float, optional
        Per year, with any volumes.
    vcpu : float, optional
    cpu : CpuCost, optional
        As measured on this node.
    given_capacity : bool
        Whether the plan states the node's capacity, which then does not follow from another machine.
    store : str
        The store whose default CPU cost applies; empty where the plan gives a speed or a CPU cost.
    write_share : float
        Share of the node's operations that write: the mix for which its capacity is stated.
    disk, memory : float, optional
        Bytes.
    network, disk_bandwidth : float, optional
        Bytes per second.
    iops : float, optional
    compression : float
        As stated; see `compression_ratio`.
    has_default_price : bool
        Whether `price` is a default, and not the plan's.
    calibration : Calibration, optional
        The corrections from an observation of the running system.
    has_lower_bound : bool
        Whether the stated capacity is a load that the node served, and not its limit.
    """

    machine: MachineType | None = None
    price_list: str = ""
    pricing: Pricing = "reserved"
    price: float | None = None
    vcpu: float | None = None
    cpu: CpuCost | None = None
    given_capacity: bool = False
    store: str = ""
    write_share: float = 0.5
    disk: float | None = None
    memory: float | None = None
    network: float | None = None
    disk_bandwidth: float | None = None
    iops: float | None = None
    compression: float = 1.0
    has_default_price: bool = False
    calibration: Calibration | None = None
    has_lower_bound: bool = False
    _open_speeds: frozenset[str] = field(default=frozenset(), repr=False)
    """The unstated speeds of the volume that only the machine limits, because they are known not to be basic."""
    _data_size: float = field(default=0.0, repr=False)
    """The bytes of data on a volume of unstated size, where the size decides its speeds."""
    _assumed_misses: float | None = field(default=None, repr=False)
    """The miss ratio of the page cache for data of an unknown size. Without it, disk operations are not checked."""

    def cores(self, placing: Placing) -> float | None:
        """Return the vCPU that the store can use."""
        if placing.one_core:
            return min(self.vcpu or 1, 1)
        cores = self.vcpu or (self.machine.vcpu if self.machine else None)
        return min(filter(None, (cores, placing.max_cores)), default=None)

    def cpu_cost(self, placing: Placing) -> CpuCost | None:
        """Return the CPU time of an operation; None where the node has one speed for all operations."""
        if self.cpu is not None or not self.store:
            return self.cpu
        calibration = self.calibration
        if calibration is not None and calibration.of("cpu") and calibration.design.cpu_cost is not None:
            return calibration.design.cpu_cost
        rule = self.default_cpu(placing.one_core)
        return None if rule is None else CpuCost(**rule.value)

    def default_cpu(self, one_core: bool) -> Rule | None:
        """Return the store's default of `cluster.cpu` on this machine."""
        store = store_of(self.store)
        rule = (store.cpu_on_volumes if self.on_volume else None) or store.cpu
        if rule is None or one_core or self.machine is None or self.machine.cores != self.machine.vcpu:
            return rule
        whole_core_times = {name: float(f"{seconds / WHOLE_CORE_SPEEDUP:.3g}") for name, seconds in rule.value.items()}
        return rule._replace(value=whole_core_times, why=f"{rule.why}; divided by {WHOLE_CORE_SPEEDUP} for whole cores")

    def operation_time(self, cost: CpuCost, object_bytes: float) -> float:
        """Return the CPU seconds of the mean operation."""
        read, write = cost.at(object_bytes)
        return (1 - self.write_share) * read + self.write_share * write

    def speed_over(self, other: Node, placing: Placing, object_bytes: float) -> float:
        """Return the operations per second of this node as a multiple of those of another."""
        ratio = (self.cores(placing) or 1) / (other.cores(placing) or 1)
        cost = self.cpu_cost(placing)
        other_cost = other.cpu_cost(placing)
        if cost is None or other_cost is None:
            return ratio
        return ratio * other.operation_time(other_cost, object_bytes) / self.operation_time(cost, object_bytes)

    def space(self, placing: Placing) -> float | None:
        """Return the bytes that the node can store; None where that is unknown, or a volume grows with the data."""
        if self.disk and self.machine is not None and self.machine.has_data_tiering:
            return self.disk
        if placing.in_memory:  # `disk` is a limit such as maxmemory, or a volume that holds only the snapshots
            return min(filter(None, (self.disk, self.usable_memory)), default=None)
        return self.disk or (self.machine.disk if self.machine and placing.storage is None else None)

    @property
    def compression_ratio(self) -> float:
        """Bytes of an object for each byte that is stored."""
        return compression_ratio(self.compression)

    @property
    def yearly_price(self) -> float | None:
        """The given price, or that of the machine."""
        if self.price is not None or self.machine is None:
            return self.price
        return self.machine.price(self.pricing)

    @property
    def price_kind(self) -> str:
        """Which price of the catalogue counts: "3-year reserved" or "on demand"."""
        is_reserved = self.pricing == "reserved" and (self.machine is None or self.machine.reserved is not None)
        return "3-year reserved" if is_reserved else "on demand"

    @property
    def on_volume(self) -> bool:
        """Whether the node keeps its data on a network volume."""
        if self.machine is None:
            return False
        return self.machine.disk is None or (self.disk or 0.0) > LOCAL_DISK_TOLERANCE * self.machine.disk

    @property
    def limits(self) -> tuple[float | None, ...]:
        """All that limits the request rate besides CPU. Memory counts only as a cache of the disk."""
        iops = self.iops_limits
        bandwidth = self.bandwidth_limits
        memory = self.usable_memory if any((*iops, *bandwidth)) else None
        return self.network_limit, *iops, *bandwidth, memory, self.sustained_vcpu

    @property
    def sustained_vcpu(self) -> float | None:
        """The vCPUs that a burstable machine may keep busy on average; None for any other machine."""
        machine = self.machine
        return None if machine is None or machine.baseline is None else machine.baseline * machine.vcpu

    @property
    def usable_memory(self) -> float | None:
        """Bytes of memory."""
        return self.memory or (self.machine.memory if self.machine else None)

    @property
    def network_limit(self) -> float | None:
        """Bytes per second in each direction."""
        return self.network or (self.machine.network if self.machine else None)

    @property
    def iops_limits(self) -> tuple[float | None, float | None]:
        """Random disk operations per second, of reads and of writes."""
        machine = self.machine
        if machine is not None and self.on_volume:
            iops = self.iops or self.basic_speeds.get("iops")
            limit = _through_link(iops, machine.volume_iops, self.volume().max_iops)
            return limit, limit
        if self.iops is not None or machine is None:
            return self.iops, self.iops
        return machine.read_iops, machine.write_iops

    @property
    def bandwidth_limits(self) -> tuple[float | None, float | None]:
        """Bytes per second of the disk, read and written."""
        machine = self.machine
        if machine is not None and self.on_volume:
            bandwidth = self.disk_bandwidth or self.basic_speeds.get("disk_bandwidth")
            limit = _through_link(bandwidth, machine.volume_bandwidth, machine.volume.max_bandwidth)
            if self.volume_throughput:
                limit = _at_most(bandwidth or self.max_volume_bandwidth, self.max_volume_bandwidth)
            return limit, limit
        if self.disk_bandwidth is not None or machine is None:
            return self.disk_bandwidth, self.disk_bandwidth
        return machine.read_bandwidth, machine.write_bandwidth

    def volume(self, size: float | None = None) -> Volume:
        """Return the kind of the machine's volume, with the prices and the speeds that it has in a managed product.

        Parameters
        ----------
        size : float, optional
            Bytes. By default, the stated size, or else that of the data.
        """
        assert self.machine is not None
        volume = self.machine.volume
        terms = terms_of(self.machine.product)
        if (prices := terms.volume) is None:
            return volume
        size = self.disk or self._data_size if size is None else size
        is_striped = prices.is_striped(size)
        stripes = STRIPES if is_striped else 1
        throughput = terms.volume_throughput
        return volume._replace(
            byte_price=MONTHS_PER_YEAR * prices.per_gb / GB,
            iops_price=MONTHS_PER_YEAR * prices.per_iops,
            bandwidth_price=MONTHS_PER_YEAR * prices.per_mib_s / MiB,
            included_iops=stripes * volume.included_iops,
            max_iops=prices.max_iops or volume.max_iops,
            included_bandwidth=throughput.default if throughput else stripes * volume.included_bandwidth,
        )

    @cached_property
    def basic_speeds(self) -> Mapping[str, float]:
        """The unstated speeds of the volume by their keys, as it has them without a surcharge.

        A speed is left out if the machine's link is no faster, or is unknown, as on a user's own servers.
        """
        machine = self.machine
        if machine is None or not self.on_volume or self.has_elastic_storage:
            return {}
        volume = self.volume()
        ranges = {
            "iops": (volume.included_iops, machine.volume_iops),
            "disk_bandwidth": (volume.included_bandwidth, machine.volume_bandwidth),
        }
        return {
            key: included
            for key, (included, link) in ranges.items()
            if getattr(self, key) is None and key not in self._open_speeds and included < (link or 0.0)
        }

    @property
    def has_elastic_storage(self) -> bool:
        """Whether the provider manages the storage, so that there is no volume to provision: MSK's Express brokers."""
        return self.machine is not None and short_name(self.machine.name).lower().startswith("express.")

    @property
    def volume_throughput(self) -> VolumeThroughput | None:
        """The limits that a managed product sets on the node's volume. Express brokers of MSK have no volume."""
        machine = self.machine
        if machine is None or not machine.product or self.has_elastic_storage:
            return None
        return terms_of(machine.product).volume_throughput

    @property
    def max_volume_bandwidth(self) -> float | None:
        """Bytes per second of the fastest volume that can be provisioned for the machine."""
        machine = self.machine
        if machine is None:
            return None
        if throughput := self.volume_throughput:
            class_limit = throughput.max_by_class.get(short_name(machine.name).strip().lower(), throughput.default)
            return _at_most(class_limit, machine.volume_bandwidth)
        return _at_most(machine.volume_bandwidth, machine.volume.max_bandwidth)

    def on_machine(self, machine: MachineType, placing: Placing) -> Node:
        """Return the node on another machine, at its list price.

        A given figure stays only as far as the machine has as much. Memory, vCPUs or a network that were all of the old
        machine's become all of the new one's. The size and speed of a volume do not limit the local disks that replace
        it.
        """
        has_local_disks = machine.disk is not None
        if has_local_disks and self.on_volume and not placing.in_memory:
            without_volume = replace(self, machine=machine, disk=None, iops=None, disk_bandwidth=None)
            return without_volume.on_machine(machine, placing)
        old_machine = self.machine or machine
        return replace(
            self,
            machine=machine,
            price=None,
            has_default_price=False,
            vcpu=_moved(self.vcpu, old_machine.vcpu, machine.vcpu),
            disk=_at_most(self.disk, machine.memory if placing.in_memory else machine.disk),
            memory=_moved(self.memory, old_machine.memory, machine.memory),
            network=_moved(self.network, old_machine.network, machine.network),
            iops=_at_most(self.iops, machine.write_iops if has_local_disks else None),
            disk_bandwidth=_at_most(self.disk_bandwidth, machine.write_bandwidth if has_local_disks else None),
        )


def compression_ratio(stated: float) -> float:
    """Return the original size over the stored size. A number below 1 is the share that remains, as in Cassandra."""
    return max(stated, 1 / stated)


def _through_link(stated_limit: float | None, link_limit: float | None, fastest_volume: float) -> float | None:
    """Return what a volume delivers through a machine's link. Without a limit, it is as fast as the link."""
    if stated_limit is not None:
        return _at_most(stated_limit, link_limit)
    return _at_most(link_limit, fastest_volume)


def _moved(stated: float | None, old_amount: float | None, new_amount: float | None) -> float | None:
    """Return a stated amount of a resource on another machine. Less than the old machine had is a cap, which stays."""
    if stated and old_amount and new_amount and new_amount > old_amount and stated >= MIN_WHOLE_SHARE * old_amount:
        return new_amount
    return _at_most(stated, new_amount)


def _at_most(value: float | None, limit: float | None) -> float | None:
    return value if value is None or limit is None else min(value, limit)


def on_demand_ratio(node: Node) -> float:
    """Return a node's price on demand over its own price. A stated price applies for any length of time."""
    if node.price is not None or node.machine is None:
        return 1.0
    price = node.machine.price(node.pricing)
    return node.machine.on_demand / price if price else 1.0
