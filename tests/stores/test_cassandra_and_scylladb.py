"""Worked examples of Apache Cassandra and ScyllaDB."""

from statistics import mean

import numpy as np
import pytest
from asked import ask, busiest, plan, stopped
from inline_snapshot import snapshot
from verdicts import advised_change


def test_nodes_that_may_be_down_without_racks():
    """6 nodes, 3 replicas, QUORUM: one for sure. Two are both replicas of 3 / C(6, 2) = 20% of the keys on average."""
    answer = ask("cassandra", 100, 0.5, 6)
    assert max(stopped(answer, 1)) == 0
    assert mean(stopped(answer)) == pytest.approx(3 / 15)


def test_nodes_that_may_be_down_with_three_racks():
    """Both nodes of a rack never share a key; of the other 12 pairs, each key has 3: 25% on average."""
    by_pair = stopped(ask("cassandra", 100, 0.5, 6, 3))
    assert by_pair.count(0) == 3
    assert sum(by_pair) / 12 == pytest.approx(3 / 12)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(("replicas", "tolerated"), [(3, 1), (4, 1), (5, 2)])
def test_a_fourth_replica_tolerates_no_more_than_three(replicas, tolerated):
    """Majorities of 3, 4 and 5 replicas are 2, 3 and 3."""
    answer = ask("cassandra", 100, 0.5, 6, placement={"replicas": replicas})
    assert max(stopped(answer, tolerated)) == 0 < max(stopped(answer, tolerated + 1))


def test_nodes_for_ten_terabytes():
    """10 TB x 3 replicas on disks of 2 TB that are to be half full: 30 / 1 = 30 nodes."""
    data = {"objects": 10_000_000_000, "object_bytes": "1 kB"}
    answer = ask("cassandra", 100, 0.5, 6, 3, cluster={"disk": "2 TB"}, workload=data, targets={"disk": "50 %"})
    assert advised_change(answer) == {"cluster.nodes": 30}


def test_cores_of_scylladb():
    """200,000 requests per second, half writes: 2 replicas respond to a read, 3 store a write, 500,000 operations.

    By default a read takes 24 us and a write 45: 18.3 of the 96 vCPU of 6 machines. At the vendor's planning value of
    12,500 operations for a physical core, which is 2 vCPU, they take 40 cores of 48. These figures are for even tokens.
    """
    even = {"allocation": "replicas"}
    machine = {"machine": "i4i.4xlarge", "capacity": None}
    assert busiest(ask("scylladb", 200_000, 0.5, 6, cluster=machine, placement=even)) == pytest.approx(
        18.3 / 96, rel=0.01
    )
    machine["operations_per_vcpu"] = 6250
    assert busiest(ask("scylladb", 200_000, 0.5, 6, cluster=machine, placement=even)) == pytest.approx(
        40 / 48, rel=0.01
    )


def test_one_level_is_given_for_both():
    written = plan("cassandra", 100, 0.5, 6, consistency={"reads": "ONE", "writes": "ALL"})
    assert str(written.design.consistency) == snapshot("reads ONE, writes ALL")


@pytest.mark.parametrize(("nodes", "zones", "tokens"), [(18, 3, 4), (18, 1, 4), (12, 2, 16), (3, 3, 16)])
def test_random_tokens_fill_some_disks_more(nodes, zones, tokens):
    """The fullest disk is that of the median of 20 rings. With 2 racks for 3 replicas, no tokens are allocated."""
    ways = {"num_tokens": tokens, "allocation": "replicas" if zones == 2 else "random"}
    work, cluster = {"object_bytes": 1000}, {"disk": 1e9}
    asked = plan("cassandra", 100, 0.5, nodes, zones, workload=work, cluster=cluster, placement=ways)
    fullest = asked.load_balance()._numbers["fullest_to_mean"]
    assert asked.evaluate().model.disk_use == pytest.approx(fullest * 3 / nodes, rel=0.08)


def test_nodes_of_a_rack_share_its_random_tokens():
    """Each key has a replica in every rack: the rings of the racks are apart, and what one node gains another loses."""
    ways = {"num_tokens": 16, "allocation": "random"}
    answer = ask("cassandra", 1_000, 0, 6, 3, placement=ways, workload={"objects": None})
    racks = np.random.default_rng(0).dirichlet([16, 16], (20_000, 3))
    assert busiest(answer) == pytest.approx(0.1 * np.median(racks.max(axis=(1, 2))), rel=0.02)
