"""What the planner asks a store or a queue, instead of testing for Kafka."""

from dataclasses import replace

import pytest

from scalemodel.stores import QUEUES, all_stores
from scalemodel.stores.kafka import BROKER_BANDWIDTH, Kafka
from scalemodel.stores.rabbitmq import RabbitMQ

LOG = Kafka(nodes=3, partitions=12, vcpu=4)


def test_kafka_and_its_products_are_the_logs():
    assert {name for name, store in all_stores().items() if store.is_log} == {"kafka", "msk", "redpanda"}
    assert {name for name, queue in QUEUES.items() if queue.limits_follow_machine} == {"kafka", "redpanda"}


def test_a_stated_capacity_replaces_the_default_speed():
    measured = replace(LOG, capacity=50_000)
    assert (LOG.has_default_speed, LOG.stated_speed) == (True, None)
    assert (measured.has_default_speed, measured.stated_speed) == (False, (50_000, 4))


def test_a_faster_cpu_lowers_only_the_cpu_utilisation():
    shares = LOG.through(10_000)
    assert LOG.with_faster_cpu(2).through(10_000) == pytest.approx(shares | {"CPU": shares["CPU"] / 2})


def test_a_stated_bandwidth_is_no_default():
    stated = replace(LOG, bandwidth=100e6)
    assert LOG.default_bandwidth == BROKER_BANDWIDTH
    assert (stated.broker_bandwidth, stated.default_bandwidth) == (100e6, None)


def test_the_capacity_of_a_leader_is_not_the_speed_of_a_broker():
    queue = RabbitMQ(nodes=3, capacity=20_000)
    assert (queue.stated_speed, queue.has_default_speed, queue.broker_bandwidth) == (None, False, None)
    assert queue.with_faster_cpu(2) == queue
