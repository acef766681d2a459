"""Worked examples of CockroachDB."""

from statistics import mean

import pytest
from asked import ask, busiest, stopped
from verdicts import advised_change


def test_nodes_that_may_fail():
    """9 nodes, 3 replicas: one. Two are both replicas of 3 / C(9, 2) = 8.3% of the ranges, which stop."""
    answer = ask("cockroachdb", 100, 0.5, 9)
    assert max(stopped(answer, 1)) == 0
    assert mean(stopped(answer)) == pytest.approx(3 / 36)


def test_nodes_for_ten_tebibytes():
    """320 GiB for each of 16 vCPU are 5 TiB a node; 10 TiB x 3 replicas fill 6 of them."""
    data = {"objects": 10 * 2**30, "object_bytes": 1024}
    answer = ask("cockroachdb", 100, 0.5, 3, cluster={"disk": "5 TiB"}, workload=data, targets={"disk": "100 %"})
    assert advised_change(answer) == {"cluster.nodes": 6}


def test_published_reads_and_inserts():
    """3 nodes of 36 vCPU did 336,000 reads per second, or 118,000 inserts on 3 replicas each."""
    speed = {"capacity": 36 * 3111}
    assert busiest(ask("cockroachdb", 336_000, 1.0, 3, 3, cluster=speed)) == pytest.approx(1.0, rel=0.01)
    assert busiest(ask("cockroachdb", 118_000, 0.0, 3, 3, cluster=speed)) == pytest.approx(1.05, rel=0.01)


def test_a_lost_zone_is_replaced_by_all_nodes_of_the_next_region():
    """A third of 48,000 reads moves to 3 nodes, which share 12,000 writes."""
    trips = [{"between": pair, "seconds": "70 ms"} for pair in (["a", "b"], ["b", "c"], ["a", "c"])]
    regions = {"regions": {"a": 30, "b": 3, "c": 3}, "round_trips": trips}
    answer = ask("cockroachdb", 60_000, 0.8, None, cluster=regions | {"zones": 3}, workload={"objects": None})
    assert busiest(answer, "a zone lost") == pytest.approx((48_000 / 3 / 3 + 12_000 / 3) / 10_000, rel=0.05)
