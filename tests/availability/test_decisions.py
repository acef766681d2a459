"""What a planner decides by: how many replicas a promise takes, and what loses data first."""

from itertools import combinations

import numpy as np
import pytest
from inline_snapshot import snapshot
from wording import says

from scalemodel.availability import (
    Burst,
    Failures,
    ReedSolomon,
    Replicas,
    cluster_loss,
    durability,
    replica_counts,
    spread_unavailability,
)

USUAL = Failures(node=1e-3, zone=1e-4, beta=0.01)


def test_the_fewest_replicas_for_an_availability_target():
    found = replica_counts("99.99 %", USUAL, (1, 3, 5), (1, 2, 3))
    for row in found.to_frame().itertuples():
        expected = spread_unavailability(row.replicas // 2 + 1, row.replicas, row.zones, 0.99e-3, 1e-4, 1e-5)
        assert row.unavailability == pytest.approx(expected, rel=1e-9)
        assert row.kept == (expected <= 1e-4)
    assert found.best == (3, 3)
    assert found.unavailability(3, 3) < 1e-4 < found.unavailability(5, 2)
    hopeless = replica_counts("99.9999 %", USUAL)
    assert hopeless.best is None
    assert hopeless.title == "No design reaches 6 nines; the best has 4.98"
    assert found.plot().get_ylabel() == "nines"
    with pytest.raises(ValueError, match="7 replicas in 1 zones were not compared"):
        found.unavailability(7, 1)
    with pytest.raises(ValueError, match=r"must allow an unavailability above 0 and below 1 .got 0"):
        replica_counts(0.0, USUAL)
    with pytest.raises(ValueError, match="there is nothing to compare"):
        replica_counts("99.99 %", USUAL, replicas=[])


@pytest.mark.parametrize("code", [Replicas(3), ReedSolomon(4, 2)])
def test_burst_loss_rate_matches_simulation(code):
    nodes, sets, fails = 20, 40, 0.2
    found = cluster_loss(code, nodes, sets, afr=0.02, repair=3600.0, burst=Burst(0.5, fails))
    rng = np.random.default_rng(0)
    every_set = np.array(list(combinations(range(nodes), code.shards)))
    lost = []
    for _ in range(4000):
        down = rng.random(nodes) < fails
        held = every_set[rng.choice(len(every_set), sets, replace=False)]
        lost.append((down[held].sum(axis=1) > code.resilience).any())
    rate = found.per_year["many nodes at once"]
    assert rate == pytest.approx(0.5 * np.mean(lost), abs=0.5 * 4 * np.std(lost) / np.sqrt(len(lost)))


def test_causes_of_data_loss_are_ranked():
    known = {"afr": 0.02, "repair": 6 * 3600.0}
    found = cluster_loss(Replicas(3), 36, 576, **known, burst=Burst(0.1, 0.05), mistakes=0.05)
    one = durability(Replicas(3), **known)
    assert found.per_year["disks, one by one"] == pytest.approx(576 * one.annual_loss_rate)
    assert found.largest == "mistakes and attacks"
    restored = cluster_loss(Replicas(3), 36, 576, **known, burst=Burst(0.1, 0.05), mistakes=0.05, restore_fails=0.1)
    assert restored.total == pytest.approx(0.1 * found.total)
    assert cluster_loss(Replicas(3), 5, 10**6, **known).sets == 10  # all there are
    assert says(found.title, snapshot("mainly from mistakes and attacks"))
    assert "mistakes and attacks" in found.plot().get_title(loc="left") + found.plot().get_title()
    with pytest.raises(ValueError, match=r"needs at least 3 nodes .got 2"):
        cluster_loss(Replicas(3), 2, 10, **known)


def test_a_single_replica_is_in_the_singular():
    assert replica_counts("99%", Failures(0.001), [1], [1]).title == "2 nines need one replica in one zone"
