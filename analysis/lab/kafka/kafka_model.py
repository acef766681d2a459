"""The conditions of the experiments on Kafka, and what the model predicts for them. It needs no server."""

import itertools
import math
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np

from scalemodel.cluster.responses import ClusterLatency
from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.state.resources import network_demands
from scalemodel.plan.cluster_model.wording.log_wording import still_down
from scalemodel.stores.kafka import SEGMENTS
from scalemodel.units import ms

PERCENTILES = {"p50": 0.5, "p99": 0.99}
READING = "no delay: acks=1 {}"

PARTITIONS = 36
PLACEMENT_BROKERS = (5, 9)
FAILOVER_BROKERS = 6

SEGMENT_BYTES = 2**20
SEGMENT_PARTITIONS = 12
SEGMENT_INGEST = 400e3
RETENTION_SECONDS = 5

BACKLOG_BYTES = 120e6
THROTTLE = 4e6
SLOWER_INGEST = 2e6
FASTER_INGEST = 6e6

FULLEST_BROKER = "{} brokers: replicas on the fullest"
BUSIEST_LEADER = "{} brokers: leaders on the busiest"
STALLED = "killed broker: partitions that stall"
STALL = "killed broker: stall of a partition that it {}"
ROLES = ("led", "followed")
DISK = "whole segments: most on disk"
CATCH_UP = "throttled catch-up: duration"
SLOW_CATCH_UP = "catches up with a throttle below the ingest"


class Distance(NamedTuple):
    """Brokers that are all equally far apart and hold a replica each, and the messages per second to one leader."""

    name: str
    round_trip: float
    rate: float
    replicas: int = 3


DISTANCES = (
    Distance("no delay", round_trip=0.0, rate=120),
    Distance("40 ms apart, quiet", round_trip=40 * ms, rate=3),
    Distance("40 ms apart, busy", round_trip=40 * ms, rate=120),
)
HELD_OUT_DISTANCES = (
    Distance("100 ms apart, busy", round_trip=100 * ms, rate=60),
    Distance("five replicas, 15 ms apart, busy", round_trip=15 * ms, rate=150, replicas=5),
)

PAUSED = Distance("pauses", round_trip=0.0, rate=30)
PAUSE_SECONDS = 1.0
PAUSE_PERIOD = 20.0
"""Each broker pauses once in this many seconds."""

PAUSED_READING = "pauses: acks=1 {}"
PAUSED_READING_PERCENTILES = {"p50": 0.5, "p90": 0.9, "p95": 0.95, "p97": 0.97, "p99": 0.99, "p999": 0.999}
DELAY_SECONDS = 0.25
DELAYED_WRITES = "pauses: writes that take over 250 ms"
PAUSED_P99 = "pauses: p99 of a write"


class Topics(NamedTuple):
    """Topics that share `PARTITIONS` equally, on `FAILOVER_BROKERS` in three racks."""

    name: str
    topics: int
    replicas: int = 3


TOPICS = (Topics("one topic", 1), Topics("12 topics", 12), Topics("3 topics, five replicas", 3, replicas=5))
GROUPS = 2
FAILURE_STATES = ("healthy", "broker down", "broker back", "rack down", "rack back")
BYTES_OUT = "{}: bytes out, {}"


def bytes_out(condition: Topics) -> dict[str, float]:
    """Return what the busiest broker sends in each of `FAILURE_STATES`, as a multiple of the ingest."""
    plan = Plan.of(
        system="kafka",
        workload={"ingest": "100 MB/s", "object_bytes": "10 kB", "groups": GROUPS},
        cluster={"nodes": FAILOVER_BROKERS, "zones": 3, "capacity": 1e6},
        placement={"partitions": PARTITIONS, "topics": condition.topics, "replicas": condition.replicas},
    )
    healthy = Model(plan.design, plan.workload).under(plan.workload.load.mean())
    states = [healthy]
    for lost in ("node", "zone"):
        returned = replace(healthy, lost=lost)
        states += [still_down(returned), returned]
    _, sent = network_demands(1 / plan.workload.write_rate)
    return {name: state.busiest_use(sent) for name, state in zip(FAILURE_STATES, states, strict=True)}


def write_latency(reading: Mapping[str, float], distance: Distance) -> dict[str, float]:
    """Return the percentiles of a write at `acks=all`, given those at `acks=1`."""
    writes = _writes(reading, distance)
    return {label: float(writes.quantile(share)) for label, share in PERCENTILES.items()}


def paused_writes(reading: Mapping[str, float]) -> dict[str, tuple[float, str]]:
    """Return the value and the unit of each figure at `acks=all` while brokers pause, given the reading at `acks=1`."""
    writes = _writes(reading, PAUSED)
    return {
        DELAYED_WRITES: (100 * float(writes.sf(DELAY_SECONDS)), "%"),
        PAUSED_P99: (float(writes.quantile(0.99)) / ms, "ms"),
    }


def _writes(reading: Mapping[str, float], distance: Distance) -> ClusterLatency:
    layout: dict[str, Any] = {"zones": 3}
    if distance.round_trip:
        regions = [f"region-{number}" for number in range(distance.replicas)]
        trips = [{"between": pair, "seconds": distance.round_trip} for pair in itertools.combinations(regions, 2)]
        layout = {"zones": 1, "regions": regions, "round_trips": trips}
    plan = Plan.of(
        system="kafka",
        workload={"rate": distance.rate},
        cluster={"nodes": distance.replicas, "capacity": 100_000, **layout},
        placement={"replicas": distance.replicas},
        consistency={"writes": "all"},
        latency={"write": reading},
    )
    writes = Model(plan.design, plan.workload).under(distance.rate).writes
    assert writes is not None
    return writes


def partition_predictions() -> dict[str, tuple[float, str]]:
    """Return the value and the unit of each figure on placement, failover, disks and copying."""
    predictions: dict[str, tuple[float, str]] = {}
    for brokers in PLACEMENT_BROKERS:
        members = _topic(brokers).design.tables.shards.members
        predictions[FULLEST_BROKER.format(brokers)] = (int(np.bincount(members.ravel()).max()), "")
        predictions[BUSIEST_LEADER.format(brokers)] = (int(np.bincount(members[:, 0]).max()), "")
    failover = _topic(FAILOVER_BROKERS).failover()
    predictions[STALLED] = (failover.to_frame()["stalled_writes_percent"].iloc[0], "%")
    predictions |= {STALL.format(role): (failover.takeover, "s") for role in ROLES}
    expired_bytes = SEGMENTS._replace(size=SEGMENT_BYTES).expired_bytes(SEGMENT_INGEST, SEGMENT_PARTITIONS)
    predictions[DISK] = ((SEGMENT_INGEST * RETENTION_SECONDS + expired_bytes) / 1e6, "MB")
    predictions[CATCH_UP] = (_catch_up_seconds(SLOWER_INGEST), "s")
    return predictions


def catches_up_with_faster_ingest() -> bool:
    """Return whether a broker catches up although producers write faster than its throttle."""
    return math.isfinite(_catch_up_seconds(FASTER_INGEST))


def _topic(brokers: int) -> Plan:
    cluster = {"nodes": brokers, "zones": 3, "capacity": 100_000}
    return Plan.of(system="kafka", workload={"rate": 100}, cluster=cluster, placement={"partitions": PARTITIONS})


def _catch_up_seconds(ingest: float) -> float:
    cluster = {"nodes": 3, "zones": 3, "capacity": 100_000, "rebalance_bandwidth": THROTTLE}
    plan = Plan.of(system="kafka", workload={"ingest": ingest, "data": BACKLOG_BYTES}, cluster=cluster)
    failure = plan.moving_data()._analysis.failure
    assert failure is not None
    return float(failure.longest)
