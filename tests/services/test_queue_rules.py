"""A Kafka cluster in each of three regions, worked by hand."""

from dataclasses import replace

import pytest
from scipy import stats

from scalemodel.latency import Constant
from scalemodel.services import Part
from scalemodel.services.queue_rules import QueueRules, retention_headroom
from scalemodel.stores.kafka import Kafka
from scalemodel.units import days, years

BROKERS = Kafka(
    nodes=18, partitions=600, groups=4, message=500.0, bandwidth=1e6, disk_bandwidth=2e6, disk=1e11, retention=2 * days
)
RULES = QueueRules(BROKERS, Constant(0.002), clusters=3, handling=0.2, retained_ratio=0.8, failovers_per_year=5000)
"""Each of the six brokers of a region stores half of its messages."""


def test_throughput_with_a_region_and_a_broker_down():
    """A region gets 600 messages/s. Five leaders send each to four groups and, after the return, to both followers."""
    expected = {"inbound bandwidth": 0.15, "outbound bandwidth": 0.3 * 6 / 5, "disk bandwidth": 0.075}
    assert RULES.through(1200, ("region", "node")) == pytest.approx(expected)
    assert RULES.under(200, 1000, ("region", "node")).utilisation == pytest.approx(0.36)
    assert RULES.capacity == pytest.approx(2000 / 6)
    assert RULES.fewest == 9
    assert RULES.amounts(1200)["max_in_flight"] == pytest.approx(80)


def test_the_cpu_of_a_broker():
    """A broker writes 200 of the region's 400 messages/s, and reads a sixth of them four times."""
    read, write = BROKERS.cpu_cost.at(500.0)
    by_cores = replace(RULES, queue=replace(BROKERS, vcpu=4).with_faster_cpu(2))
    assert by_cores.through(1200, ())["CPU"] == pytest.approx((200 * write + 1600 / 6 * read) / 8)
    measured = replace(RULES, queue=replace(BROKERS, capacity=200))
    assert [measured.through(1200, lost)["capacity"] for lost in ((), ("node",))] == pytest.approx([1 / 3, 0.4])


def test_long_retention_follows_the_mean_and_short_retention_the_peak():
    """A partition closes its segment after 7 days, long before it is full."""
    disk_share = 100 * 500 * (2 + 7) * days / 1e11
    assert RULES.retention_use(600) == pytest.approx({"disk": disk_share, "partition limit": 100 / 4000})
    assert RULES.disk_use(1200, 600) == pytest.approx(0.8 * disk_share)
    assert retention_headroom(Part("log", "queue", rules=RULES), 600) == pytest.approx(1 / disk_share)
    assert RULES.disk_space == pytest.approx(18e11)
    brief = replace(RULES, queue=replace(BROKERS, retention=3600))
    assert brief.disk_use(1200, 600) == pytest.approx(0.8 * 200 * 500 * (3600 + 7 * days) / 1e11)


@pytest.mark.parametrize("lost_zones", [0, 1])
def test_a_partition_needs_two_replicas_and_a_leader(lost_zones):
    available = stats.binom.sf(1, 3 - lost_zones, 0.9) * (1 - (5000 + 2 * 3) * 12 / years)
    assert RULES.down(lost_zones, 0.1) == pytest.approx(1 - available)
