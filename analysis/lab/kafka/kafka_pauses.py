"""The latency of Kafka's writes at `acks=all` while brokers pause, predicted from a reading at `acks=1`.

Three brokers hold one partition. They take turns to be stopped with SIGSTOP, as by a collection of garbage. The pauses
are long, so that they stand out from the other work of the machine.

The model gets six percentiles at `acks=1`, and predicts the share of delayed writes and the p99 at `acks=all`. The rest
of the method is that of `kafka_acks.py`.
"""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import cycle

from scalemodel._base.arrays import Floats
from scalemodel.units import ms

from ..harness import java
from ..harness.journal import Journal
from ..harness.servers import Servers
from . import kafka_cluster
from . import kafka_model as model
from .kafka_acks import PRODUCERS
from .kafka_client import KafkaClient
from .kafka_cluster import KafkaCluster

PROGRAMS = java.PROGRAMS
RELEASES = kafka_cluster.RELEASES
SECONDS = 180

TOPIC = "paused"
WARM_UP_SECONDS = 10


def run(servers: Servers, journal: Journal) -> None:
    """Take a reading at `acks=1`, and predict and measure the latency at `acks=all`."""
    brokers = list(range(1, model.PAUSED.replicas + 1))
    cluster = KafkaCluster(servers, len(brokers))
    client = KafkaClient(cluster)
    client.create_topic(TOPIC, 1, replica_assignment=[brokers])
    client.producers(TOPIC, PRODUCERS).send(8 * model.PAUSED.rate, WARM_UP_SECONDS)
    runs = _runs(client, brokers, acks="1")
    reading = {
        label: journal.read_quantile(model.PAUSED_READING.format(label), runs, share)
        for label, share in model.PAUSED_READING_PERCENTILES.items()
    }
    for quantity, (value, unit) in model.paused_writes(reading).items():
        journal.predict(quantity, value, unit)
    runs = _runs(client, brokers, acks="all")
    journal.measure(model.DELAYED_WRITES, [100 * (run > model.DELAY_SECONDS).mean() for run in runs])
    journal.measure_quantile(model.PAUSED_P99, runs, 0.99, ms)
    cluster.kill()


def _runs(client: KafkaClient, brokers: list[int], acks: str) -> list[Floats]:
    """Return the latencies of each run, in which every broker pauses once."""
    producers = client.producers(TOPIC, PRODUCERS, acks)
    runs = []
    for number in java.repeated(f"pauses, acks={acks}"):
        with _pausing(client.cluster, brokers):
            runs.append(producers.send(model.PAUSED.rate, model.PAUSE_PERIOD, seed=number)["latency"].to_numpy())
    return runs


@contextmanager
def _pausing(cluster: KafkaCluster, brokers: list[int]) -> Iterator[None]:
    """Stop each broker in the middle of its turn."""
    has_ended = threading.Event()
    margin = (model.PAUSE_PERIOD / len(brokers) - model.PAUSE_SECONDS) / 2

    def pause_in_turn() -> None:
        for broker in cycle(brokers):
            if has_ended.wait(margin):
                return
            cluster.processes[broker].send_signal(signal.SIGSTOP)
            has_ended.wait(model.PAUSE_SECONDS)
            cluster.processes[broker].send_signal(signal.SIGCONT)
            has_ended.wait(margin)

    thread = threading.Thread(target=pause_in_turn)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
