"""Worked examples of Apache Kafka."""

from statistics import mean

import pytest
from asked import ask, plan, stopped
from verdicts import advised_change


def test_brokers_that_may_be_down():
    """3 replicas, 2 of them in sync: one. Two of 6 are both replicas of 3 / C(6, 2) = 20% of the partitions."""
    answer = ask("kafka", 100, 0.0, 6)
    assert max(stopped(answer, 1)) == 0
    assert mean(stopped(answer)) == pytest.approx(3 / 15)


def test_two_replicas_that_must_both_be_in_sync_tolerate_nothing():
    """Each broker has a replica of 2 / 6 of the partitions."""
    assert mean(stopped(ask("kafka", 100, 0.0, 6, placement={"replicas": 2, "min_in_sync": 2}), 1)) == pytest.approx(
        2 / 6
    )


def test_disk_for_a_week():
    """50 MB/s for 7 days, 3 replicas: 90.7 TB; at 85% of 6 disks, 17.8 TB each."""
    data = {"objects": 50e6 * 604_800 / 1000, "object_bytes": 1000}
    answer = ask("kafka", 50_000, 0.0, 6, cluster={"disk": "17.8 TB", "capacity": 600_000}, workload=data)
    assert answer.model.disk_use == pytest.approx(0.85, rel=0.01)


def test_no_cache_is_recommended_for_a_log():
    """10,000 messages a second in and out are 40,000 operations, of which 3 brokers may do 30,000."""
    asked = plan("kafka", 20_000, 0.5, 3, cluster={"price": 1_000}, workload={"object_bytes": 1_000})
    found = asked.evaluate()
    assert advised_change(found) == {"cluster.nodes": 5}
    assert "cache" not in found._advice_sentences + asked.optimize().title
    assert "does not apply" in asked.cache_size().decision
