"""Apache Kafka: partitions, each with a leader and followers.

- Shards: the hash of a message's key selects one of the topic's partitions. The zones take turns to lead them.
- Requests: producers and consumers connect to the partition's leader. With acks=all, a message is acknowledged when
  all in-sync replicas have it. It is rejected if fewer than min.insync.replicas are in sync.
- Failover: the controllers run separately and promote another in-sync replica. One in-sync replica is enough. A crashed
  follower stalls writes with acks=all for one failover time. The other brokers are busiest after a broker has
  returned, because they feed it again and still lead its partitions.
- Limits: network, disks, and partitions per broker. Every replica writes each message. Consumer groups and followers
  read it from the leader.
- Growth: one broker per zone, so that the zones stay equal. New brokers take load only after partitions are reassigned.
  A single partition does not get faster.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import ClassVar, Self

from ..cluster.striped import check_topics
from ..cluster.tables import coordinator_in_each_zone
from ..errors import InputError
from ..latency import Constant, Latency, Uniform, slowest
from ..units import GB, GiB, MiB, days
from .class_limits import REDPANDA_SETTINGS, recommended_partitions
from .exporter import Exporter, LatencyHistogram, ServerLatency
from .log_segments import Segments
from .machine_classes import MinMachine
from .placing import default_min_in_sync
from .queues import PARTITION_LIMIT, Brokers, BrokerSpeed, UsedShares
from .quotas import Quota
from .rack_assignment import replica_shares, striped_shares
from .resources import CpuCost, cpu_rule
from .rules import ASSUMED, Rule
from .store import Store

DESIGN_DOCS = "https://kafka.apache.org/documentation/#design"
CONFIG_DOCS = "https://kafka.apache.org/documentation/#brokerconfigs"
BENCHMARK_URL = "https://www.confluent.io/blog/kafka-fastest-messaging-system/"

TAKEOVER = 12.0
"""Seconds until the leader on a failed broker is replaced."""

SIZING_SOURCE = "https://github.com/aws/agent-toolkit-for-aws (size-and-choose-cluster.md)"

MAX_FILL = 0.8

ACKS_ALL_WORDS = ("all", "-1", "acks=all")

DEFAULT_RETENTION = 7 * days
"""log.retention.hours is 168."""

CPU = cpu_rule(1, 1, 5, "messages are batched; network and disk saturate first in published benchmarks", ASSUMED)

BROKER_BANDWIDTH = 605e6
"""Bytes per second that each of three 8-vCPU brokers stores in Confluent's benchmark. The outbound bandwidth is
assumed to be the same."""

SEGMENTS = Segments(GiB, 7 * days)
"""log.segment.bytes and log.roll.hours. MSK keeps both without tiered storage:
https://github.com/awsdocs/amazon-msk-developer-guide/blob/4342322/doc_source/msk-default-configuration.md"""

REDPANDA_SEGMENTS = Segments(128 * MiB, 14 * days)
"""log_segment_size and log_segment_ms, in Redpanda's src/v/config/configuration.cc."""

LATENCY_QUANTILES = {0.5: 2e-3, 0.99: 3e-3, 0.999: 14e-3}
"""LinkedIn, 2014, on three machines, from producer to consumer, as summarised in
https://www.engineering.fyi/article/benchmarking-apache-kafka-2-million-writes-per-second-on-three-cheap-machines."""

MESSAGE_SIZE_QUOTA = Quota("max_message", MiB, "Raise message.max.bytes", CONFIG_DOCS)


def _topic_counters(*names: str) -> tuple[str, ...]:
    """Select the series of single topics. Each counter also has a series for their sum."""
    return tuple(f'kafka_server_brokertopicmetrics_{name}_total{{topic!=""}}' for name in names)


def _broker_counters(*names: str) -> tuple[str, ...]:
    """Select the sums over all topics, which exist before the first failure."""
    return tuple(f'kafka_server_brokertopicmetrics_{name}_total{{topic=""}}' for name in names)


EXPORTER = Exporter(
    name="jmx_exporter",
    source="https://github.com/strimzi/strimzi-kafka-operator/tree/main/examples/metrics",
    node="kafka_server_replicamanager_leadercount",
    histogram=LatencyHistogram(
        read='messaging_client_operation_duration_seconds{messaging_system="kafka",messaging_operation_type="receive"}',
        write='messaging_client_operation_duration_seconds{messaging_system="kafka",messaging_operation_type="send"}',
        of_clients=True,
    ),
    writes=_topic_counters("messagesin"),
    errors=_broker_counters("failedproducerequests", "failedfetchrequests"),
    attempts=_broker_counters("totalproducerequests", "totalfetchrequests"),
    cpu=("process_cpu_seconds_total",),
    data=("kafka_log_log_size",),
    connections=("kafka_server_socket_server_metrics_connection_count",),
    written_bytes=_topic_counters("bytesin"),
    read_bytes=_topic_counters("bytesout"),
    copied_bytes=_broker_counters("replicationbytesout"),
    partitions='kafka_log_log_size{topic!~"__.*"}',
    server_latencies=(
        ServerLatency(
            side="write",
            statistic="p99",
            unit=1e-3,
            time=('kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"}',),
        ),
    ),
    caveat="Only produced messages are counted. Consumed messages follow from the plan's consumer groups.",
    cluster_labels=("strimzi_io_cluster",),
    is_in_server=True,
    tested="Kafka 4.4 with jmx_exporter 1.0",
)

KAFKA = Store(
    "kafka",
    "Apache Kafka",
    rules=(
        Rule(
            "placement.scheme",
            "table",
            "partitions are assigned evenly to the brokers",
            DESIGN_DOCS,
            "placement.scheme",
        ),
        Rule("placement.replicas", 3, "default.replication.factor is 1, but 3 is common", CONFIG_DOCS),
        Rule("placement.reads_from", "primary", "consumers fetch from the partition's leader", DESIGN_DOCS),
        Rule("placement.primary", True, "the partition's leader receives the messages", DESIGN_DOCS),
        Rule("consistency", {"reads": 1, "writes": "IN_SYNC"}, "acks=all: all in-sync replicas", DESIGN_DOCS, "quorum"),
        Rule("placement.min_in_sync", 2, "min.insync.replicas is 1, but 2 is common from 3 replicas on", CONFIG_DOCS),
        Rule("placement.sequential", True, "consumers read each message once, in order", DESIGN_DOCS),
        Rule(
            "placement.takeover",
            TAKEOVER,
            "the session timeout is 9 s, and real stalls last a few seconds longer",
            CONFIG_DOCS,
        ),
        Rule(
            "cluster.operations_per_vcpu",
            75_600,
            "605 MB/s of 1 kB messages stored on each of three 8-vCPU brokers",
            BENCHMARK_URL,
        ),
        Rule("placement.request_overhead", 0, "messages travel in batches", DESIGN_DOCS),
        Rule("placement.io_per_read", 0, "consumers that keep up read from the page cache", DESIGN_DOCS),
        Rule("placement.max_fill", MAX_FILL, "disks hold the retained messages and keep 20% free", SIZING_SOURCE),
    ),
    cpu=CPU,
    fresh_reads="nothing extra, because consumers see only messages that all in-sync replicas have",
    write_levels=frozendict({"acks=1": 1, **dict.fromkeys(ACKS_ALL_WORDS, "IN_SYNC")}),
    also=("apache kafka", "confluent"),
    min_machine=MinMachine(2, 8 * GB, "an assumption: a broker needs memory for its heap and for the page cache"),
    quotas=(MESSAGE_SIZE_QUOTA._replace(key="max_item"),),
    coordinator="the controllers",
    in_each_region=False,
    exporters=(EXPORTER,),
    runs_kafka=True,
    segments=SEGMENTS,
)


@dataclass(frozen=True, kw_only=True)
class Kafka(Brokers):
    """One or more Kafka topics, used as a queue in a whole system.

    Attributes
    ----------
    partitions : int
        The total partition count of all topics. One worker per consumer group reads each partition, in order.
    topics : int, optional
        The number of topics, which share the partitions equally. By default, there is one.
    groups : int
        Consumer groups that read every message.
    min_in_sync : int
        The minimum number of in-sync replicas for a partition to accept messages (min.insync.replicas).
    bandwidth : float
        Bytes per second of a broker, in each direction.
    capacity : float, optional
        The measured capacity of a broker, in messages per second. Small messages saturate the CPU before the network.
    disk_bandwidth : float, optional
        Bytes per second that a broker writes to its disks.
    vcpu : float, optional
        The hardware threads of a broker. They determine its CPU limit if `capacity` is not set.
    max_partitions : int, optional
        The maximum number of partition replicas per broker. The default is AWS's recommendation for the vCPU count.
    rack_aware : bool
        Whether the zones decide how many partitions a broker holds and leads. Otherwise all brokers are alike.

    Examples
    --------
    100 MB/s with 3 replicas for 2 consumer groups: 300 MB/s come in, and 400 go out.

    >>> log = Kafka(nodes=4, partitions=100, groups=2, bandwidth=100e6)
    >>> log.through(100_000)
    {'inbound bandwidth': 0.75, 'outbound bandwidth': 1.0}
    """

    system = "kafka"
    takeover = TAKEOVER
    title = "Apache Kafka"
    latency = LATENCY_QUANTILES
    max_fill = MAX_FILL
    quotas = (MESSAGE_SIZE_QUOTA,)
    limits_follow_machine = True
    cpu_cost: ClassVar[CpuCost] = CpuCost(**CPU.value)
    segments: ClassVar[Segments] = SEGMENTS

    partitions: int
    groups: int = 1
    min_in_sync: int = 2
    bandwidth: float = BROKER_BANDWIDTH
    capacity: float | None = None
    retention: float | None = DEFAULT_RETENTION
    disk_bandwidth: float | None = None
    vcpu: float | None = None
    max_partitions: int | None = None
    rack_aware: bool = False
    topics: int | None = field(default=None, repr=False)

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.topics is None:
            return
        if not self._is_striped:
            raise InputError(
                "topics applies only to Kafka's brokers in the zones of one region: state the zones, or remove topics"
            )
        check_topics(self.topics, self.partitions)

    @property
    def least_in_sync(self) -> int:
        """The minimum number of in-sync replicas for a partition to accept messages."""
        return min(self.min_in_sync, self.replicas)

    @property
    def _has_default_min_in_sync(self) -> bool:
        return self.min_in_sync == default_min_in_sync(Kafka.min_in_sync, self.replicas)

    @property
    def remedy(self) -> str:
        """The remedy for a partition with too few in-sync replicas."""
        return "spread more replicas over more zones, or lower min_in_sync"

    @property
    def stated_speed(self) -> BrokerSpeed | None:
        """The measured capacity of a broker."""
        return None if self.capacity is None else BrokerSpeed(self.capacity, self.vcpu)

    @property
    def has_default_speed(self) -> bool:
        """Whether the speed of a broker follows from its vCPU count."""
        return self.capacity is None and self.vcpu is not None

    def with_faster_cpu(self, factor: float) -> Self:
        """Return the queue with a multiple of its vCPU count."""
        return self if self.vcpu is None else replace(self, vcpu=factor * self.vcpu)

    @property
    def broker_bandwidth(self) -> float:
        """The bytes per second of a broker, in each direction."""
        return self.bandwidth

    @property
    def default_bandwidth(self) -> float | None:
        """The bandwidth of a broker if it is that of Confluent's benchmark."""
        return self.bandwidth if self.bandwidth == BROKER_BANDWIDTH else None

    @property
    def _replica_shares(self) -> tuple[float, float]:
        """The share of the partitions on a broker of the largest zone, and on one of the smallest."""
        return replica_shares(self.nodes, self.replicas, (self.regions, self.zones) if self.rack_aware else ())

    @property
    def _is_striped(self) -> bool:
        """Whether the partitions lie as Kafka's controller spreads a new topic over the zones of one region."""
        return self.rack_aware and self.regions == 1

    def _striped_shares(self, lost: Sequence[str] = ()) -> tuple[float, float]:
        racks = min(self.zones, self.nodes)
        return striped_shares(self.nodes, self.replicas, racks, self.partitions, tuple(lost), self.topics or 1)

    @property
    def busiest_share(self) -> float:
        """The share of the messages that a broker of the smallest zone stores."""
        return self._striped_shares()[0] if self._is_striped else self._replica_shares[1]

    @property
    def replicas_that_stall_writes(self) -> int:
        """All replicas, because a failed follower stays in sync until the controller fences it."""
        return self.replicas

    def remote_wait(self, trips: Sequence[float]) -> Latency:
        """Return one to two round trips to the slowest follower, whose previous fetch may still be in flight."""
        region_trips = (0.0, *trips)
        follower_trips = (region_trips[replica % len(region_trips)] for replica in range(1, self.replicas))
        waits = [Uniform(trip, 2 * trip) for trip in follower_trips if trip]
        return slowest(waits) if waits else Constant(0.0)

    def expired_bytes(self, rate: float) -> float:
        """Return the bytes of the segments that await deletion."""
        return self.segments.expired_bytes(rate * self.message, self.partitions)

    def _followers_fed(self, lost_brokers: float) -> float:
        """Return all followers, because lost brokers fetch again before they lead again."""
        return self.replicas - 1

    def through(self, rate: float, lost: Sequence[str] = ()) -> UsedShares:
        """Return the utilisation of the busiest broker at a message rate.

        Failures hit the largest zones. A broker sends the most after their return, until leaders are elected again.
        """
        if self.replicas_left(lost) < self.least_in_sync:
            return {"replicas in sync": math.inf}
        controllers = coordinator_in_each_zone(self.zones, self.regions, lost)
        if controllers and not controllers.keeps_majority(lost.count("zone"), lost.count("region")):
            return {"controllers": math.inf}
        live_brokers = self.nodes_left(lost)
        byte_rate = rate * self.message
        busiest_share = self.busiest_share
        led_share = self._striped_shares(lost)[1] if self._is_striped else 1 / live_brokers
        followers_per_partition = self._followers_fed(self.nodes - live_brokers)
        shares = {
            "inbound bandwidth": byte_rate * busiest_share / self.bandwidth,
            "outbound bandwidth": byte_rate * (self.groups + followers_per_partition) * led_share / self.bandwidth,
        }
        if self.capacity is not None:
            share_of_operations = (self.groups * led_share + busiest_share) / (self.groups + self.replicas)
            shares["capacity"] = rate * max(led_share, share_of_operations) / self.capacity
        elif self.vcpu is not None:
            read, write = self.cpu_cost.at(self.message)
            shares["CPU"] = rate * (self.groups * read * led_share + busiest_share * write) / self.vcpu
        if self.disk_bandwidth is not None:
            shares["disk bandwidth"] = byte_rate * busiest_share / self.disk_bandwidth
        return shares | super().through(rate, lost)

    def kept(self, rate: float) -> UsedShares:
        """Return the used share of the disks and of the partition limit per broker."""
        limit = self.max_partitions or recommended_partitions(self.vcpu)
        return super().kept(rate) | {PARTITION_LIMIT: round(self.partitions * self.busiest_share, 6) / limit}


@dataclass(frozen=True, kw_only=True)
class Redpanda(Kafka):
    """Kafka's protocol and limits, where each partition is a Raft group."""

    system = "redpanda"
    title = "Redpanda"
    quotas = (MESSAGE_SIZE_QUOTA._replace(remedy="Raise max.message.bytes of the topic", source=REDPANDA_SETTINGS),)
    segments = REDPANDA_SEGMENTS

    @property
    def _is_striped(self) -> bool:
        return False

    def _followers_fed(self, lost_brokers: float) -> float:
        return max(self.replicas - lost_brokers * self._replica_shares[0] - 1, 0.0)

    @property
    def replicas_that_stall_writes(self) -> int:
        """Only the leader, because a majority acknowledges without a failed follower."""
        return 1

    def remote_wait(self, trips: Sequence[float]) -> Latency:
        """Return one round trip, because the leader sends a message without waiting for a fetch."""
        return Brokers.remote_wait(self, trips)

    @property
    def least_in_sync(self) -> int:
        """A majority of the replicas."""
        return self.replicas // 2 + 1

    @property
    def remedy(self) -> str:
        """The remedy for a partition without a majority."""
        return "spread more replicas over more zones"
