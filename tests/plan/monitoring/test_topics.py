"""Which topics of a log count as idle, from the answers of a mock of Prometheus."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from scalemodel.plan.monitoring.node_queries import NodeQueries
from scalemodel.plan.monitoring.topics import busy_topics
from scalemodel.stores.kafka import EXPORTER


def topics_of(rates):
    """Return the busy topics among some with these bytes per second. Each has 10 partitions of 3 replicas."""

    def query_range(query, *_):
        values = rates if "rate(" in query else [3 if query.startswith("quantile") else 10] * len(rates)
        return [SimpleNamespace(labels={"topic": str(topic)}, values=[value]) for topic, value in enumerate(values)]

    return busy_topics(Mock(query_range=query_range), NodeQueries(EXPORTER), "5m", 0.0, 0.0)


@pytest.mark.parametrize(("quiet_topics", "idle_topics"), [(2, 2), (20, 5)])
def test_quiet_topics_are_idle_only_up_to_a_twentieth_of_the_bytes(quiet_topics, idle_topics):
    """Each quiet topic has 0.9% of the bytes."""
    topics = topics_of([1000 - 9 * quiet_topics, *[9] * quiet_topics])
    assert (topics.topics, topics.idle_partitions) == (1 + quiet_topics - idle_topics, 10 * idle_topics)


def test_small_topics_of_equal_traffic_are_all_busy():
    assert topics_of([9] * 50) == (50, 500, pytest.approx(3), 0, ())


@pytest.mark.parametrize(("rate", "hot_keys"), [(100, {}), (106, {}), (107, {"0: 10 of 50 partitions": 107 / 507})])
def test_a_topic_is_named_if_it_is_clearly_busier(rate, hot_keys):
    topics = topics_of([rate, 100, 100, 100, 100])
    assert (topics.partitions, dict(topics.hot_keys)) == (50, pytest.approx(hot_keys))


def test_busy_topics_after_the_eighth_share_one_entry():
    hot_keys = topics_of([*[100] * 20, *range(300, 310)]).hot_keys
    assert (len(hot_keys), hot_keys[0][0]) == (9, "29: 10 of 300 partitions")
    assert hot_keys[-1] == ("other topics: 20 of 300 partitions", pytest.approx(601 / 5045))


def test_the_shares_leave_out_idle_topics():
    """The plan spreads all bytes over the busy partitions, so these keep their ratio of 2 to 1."""
    assert dict(topics_of([660, 330, 5, 5]).hot_keys) == pytest.approx({"0: 10 of 20 partitions": 2 / 3})
