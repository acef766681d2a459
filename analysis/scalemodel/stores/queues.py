"""The base classes of queues and logs in a whole system. One file per vendor defines the limits.

Each limit is reported as its used share. Throughput limits use the current load, and retention limits use the mean
load.
"""

import math
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, fields, replace
from typing import ClassVar, NamedTuple, Self

from .._base import check as _check
from ..errors import InputError
from ..latency import Constant, Latency
from ..units import days
from .quotas import Quota, QuotaUse
from .resources import MAX_FILL, CpuCost

DISK = "disk"
"""The limit on what a broker retains."""

PARTITION_LIMIT = "partition limit"
"""The limit on the partition replicas of a broker."""

UsedShares = dict[str, float]
"""The used share of each limit, by resource."""


class BrokerSpeed(NamedTuple):
    """The messages per second of one broker, and its hardware threads if they are known."""

    capacity: float
    vcpu: float | None


@dataclass(frozen=True, kw_only=True)
class VendorQueue(ABC):
    """A queue or log. Its fields are keys of the plan's file.

    Attributes
    ----------
    system : str
        Its name in a plan's file.
    title : str
    counted : str
        The key that counts the units by which the queue scales, such as nodes or shards.
    hosted : bool
        Whether it is a managed service, which hides node and zone failures.
    down : float, optional
        Probability that the service is down.
    max_fill : float
        Highest share of its disk that a broker may fill by default.
    latency : mapping of float to float
        Default percentiles of the seconds until a message is stored. They are assumptions, except for Kafka.
    """

    system: ClassVar[str]
    title: ClassVar[str]
    counted: ClassVar[str] = "nodes"
    hosted: ClassVar[bool] = False
    down: ClassVar[float | None] = None
    max_fill: ClassVar[float] = MAX_FILL
    latency: ClassVar[Mapping[float, float]] = {0.5: 5e-3, 0.99: 25e-3}
    quotas: ClassVar[tuple[Quota, ...]] = ()
    """Default limits that can be raised. A field of the same name overrides the default."""
    max_handling: ClassVar[float] = math.inf
    """The maximum time in which a consumer must process a message, in seconds."""
    advised: ClassVar[Mapping[str, str]] = {}
    """Templates for advice by key, where the default form "8 partitions of events" does not fit."""
    limits_follow_machine: ClassVar[bool] = False
    """Whether the machine of a broker sets its limits of CPU, network and disk."""

    def __post_init__(self) -> None:
        for field in fields(self):
            value = getattr(self, field.name)
            is_amount = value is not None and not isinstance(field.default, bool)
            if is_amount and (value, field.name) != (0, "polling_interval"):
                _check.positive(value, field.name, f" of {self.title}")

    @abstractmethod
    def through(self, rate: float, lost: Sequence[str] = ()) -> UsedShares:
        """Return the utilisation of each limit at a message rate, with a node, a zone or a region down."""

    def kept(self, rate: float) -> UsedShares:
        """Return the used share of the retention limits at a mean message rate."""
        return {}

    def amounts(self, in_flight: float) -> dict[str, float]:
        """Return the usage of each quota, given the number of in-flight messages."""
        return {"max_in_flight": in_flight}

    def remote_wait(self, trips: Sequence[float]) -> Latency:
        """Return the wait for replicas in other regions, given the round trip to each: by default, to the farthest."""
        return Constant(max(trips))

    def stated_limit(self, quota: Quota) -> float | None:
        """Return the limit that the plan states in place of a default."""
        return getattr(self, quota.key, None)

    def fixed_limits(self) -> list[QuotaUse]:
        """Return the use of the limits that cannot be raised and do not depend on the load."""
        return []

    def needed(self, rate: float) -> Mapping[str, int]:
        """Return the minimum values that a message rate needs of keys other than the node count."""
        return {}

    @property
    def remedy(self) -> str:
        """The remedy if more nodes do not help."""
        return "use another queue"

    @property
    def max_delivery_delay(self) -> float:
        """The seconds within which a consumer receives a stored message. The delay is uniformly distributed."""
        return 0.0

    @property
    def stated_speed(self) -> BrokerSpeed | None:
        """The stated capacity of a broker. None for the capacity of a single queue, which more cores do not raise."""
        return None

    @property
    def has_default_speed(self) -> bool:
        """Whether the vendor's default CPU cost sets the speed of a broker."""
        return False

    def with_faster_cpu(self, factor: float) -> Self:
        """Return the queue whose default CPU cost is divided by a factor. A queue without one stays as it is."""
        return self

    @property
    def broker_bandwidth(self) -> float | None:
        """The bytes per second of a broker's network, if the queue has that limit."""
        return None

    @property
    def default_bandwidth(self) -> float | None:
        """The bandwidth of a broker if it is a default, and None otherwise."""
        return None

    @property
    def number(self) -> int:
        """How many nodes or shards there are."""
        return int(getattr(self, self.counted, 1))

    @property
    def fewest(self) -> int:
        """The minimum number of nodes or shards."""
        return 1

    def with_number(self, number: int) -> Self:
        """Return the queue with another number of nodes or shards."""
        changes: Mapping[str, int] = {self.counted: number} if hasattr(self, self.counted) else {}
        return replace(self, **changes)


@dataclass(frozen=True, kw_only=True)
class Brokers(VendorQueue):
    """Servers that keep several replicas of each message.

    Attributes
    ----------
    nodes, zones : int
        Servers, and the zones over which they are spread.
    replicas : int
        The number of replicas of a message, on different nodes and, if possible, in different zones.
    message : float
        Bytes of a message.
    retention : float, optional
        Seconds for which messages are kept.
    disk : float, optional
        Bytes of a node.
    max_message : float, optional
        Bytes of the largest message that a broker accepts.
    regions : int
        The number of regions that the cluster spans. Each region has `zones` zones.
    takeover : float
        Seconds until a failed leader is replaced; 0 if that is unknown.
    cpu_cost : CpuCost, optional
        The default CPU time of reading and of writing a message, if it is known.
    """

    takeover: ClassVar[float] = 0.0
    cpu_cost: ClassVar[CpuCost | None] = None

    nodes: int
    zones: int = 3
    replicas: int = 3
    message: float = 1000.0
    retention: float | None = None
    disk: float | None = None
    max_message: float | None = None
    regions: int = 1

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.replicas > self.nodes:
            raise InputError(f"replicas ({self.replicas}) must not exceed nodes ({self.nodes})")

    @property
    def remedy(self) -> str:
        """The remedy if too few replicas are up."""
        return "spread more replicas over more zones"

    @property
    def fewest(self) -> int:
        """One node for each replica."""
        return self.replicas

    @property
    def busiest_share(self) -> float:
        """The share of the messages that the fullest node stores."""
        return self.replicas / self.nodes

    @property
    def replicas_that_stall_writes(self) -> int:
        """The replicas whose failure stops the writes of a message until a failover: by default, only the leader."""
        return 1

    def expired_bytes(self, rate: float) -> float:
        """Return the most bytes that one replica holds beyond the retention, at a message rate."""
        return 0.0

    def amounts(self, in_flight: float) -> dict[str, float]:
        """Return the size of a message, too."""
        return super().amounts(in_flight) | {"max_message": self.message}

    def nodes_left(self, lost: Sequence[str]) -> int:
        """Return how many nodes are up."""
        return self._survivors(self.nodes, lost)

    def replicas_left(self, lost: Sequence[str]) -> int:
        """Return the replicas that are up for the worst-affected messages."""
        return self._survivors(self.replicas, lost)

    def _survivors(self, count: int, lost: Sequence[str]) -> int:
        in_region = math.ceil(count / self.regions)
        losses = {"node": 1, "zone": math.ceil(in_region / self.zones), "region": in_region}
        return max(count - sum(losses[level] for level in lost), 0)

    def through(self, rate: float, lost: Sequence[str] = ()) -> UsedShares:
        """Return the disk usage if the retention is less than a day."""
        return {DISK: self._disk_share(rate)} if self.retention is not None and self.retention < days else {}

    def kept(self, rate: float) -> UsedShares:
        """Return the disk usage if the retention is a day or more."""
        return {DISK: self._disk_share(rate)} if self.retention is not None and self.retention >= days else {}

    def _disk_share(self, rate: float) -> float:
        """Return the used share of the fullest disk. The replicas of a failed node are not rebuilt elsewhere."""
        if self.disk is None or self.retention is None:
            return 0.0
        return (rate * self.message * self.retention + self.expired_bytes(rate)) * self.busiest_share / self.disk


@dataclass(frozen=True, kw_only=True)
class LeaderQueue(Brokers):
    """Queues whose leader handles all messages. A majority of the replicas must be up.

    Attributes
    ----------
    capacity : float
        Messages per second of one leader.
    """

    capacity: float
    leaders: ClassVar[str]
    """The key that sets the number of queues or streams."""

    def remote_wait(self, trips: Sequence[float]) -> Latency:
        """Return the round trip to the nearest region, which completes a majority."""
        return Constant(min(trips))

    def needed(self, rate: float) -> Mapping[str, int]:
        """Return how many leaders are enough."""
        return {self.leaders: math.ceil(rate / self.capacity - 1e-9)}

    def through(self, rate: float, lost: Sequence[str] = ()) -> UsedShares:
        """Return the utilisation of the leaders."""
        if 2 * self.replicas_left(lost) <= self.replicas:
            return {"replicas": math.inf}
        return super().through(rate, lost) | {"leader's capacity": rate / getattr(self, self.leaders) / self.capacity}
