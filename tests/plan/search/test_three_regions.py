"""The searches for Cassandra in three regions, whose disks and whose loss of a region both need more nodes."""

import tomllib

import pytest

from scalemodel import Plan
from scalemodel.plan.cluster_model.checks.measurements import MeasuredCluster

PLAN = """
system = "cassandra"
workload = { rate = 20_000, peak = 1.5, read_fraction = 0.8, objects = 4_100_000_000, object_bytes = "1 kB" }
placement = { replicas = { east = 3, west = 2, europe = 2 } }
consistency = { reads = "QUORUM", writes = "QUORUM" }
targets = { utilisation = "70%", tolerate = "region" }

[cluster]
regions = { east = 6, west = 6, europe = 6 }
zones = 3
capacity = 20_000
disk = "2000 GB"
round_trips = [
    { between = ["east", "west"], seconds = "60 ms" },
    { between = ["east", "europe"], seconds = "80 ms" },
    { between = ["west", "europe"], seconds = "140 ms" },
]
"""


@pytest.mark.weekly
def test_explore_finds_fewer_replicas_and_optimize_keeps_them():
    plan = Plan.of(**tomllib.loads(PLAN))
    explored, optimised = (plan.replace(**result.change).design for result in (plan.explore(), plan.optimize()))
    assert (explored.nodes, explored.replicas, str(explored.consistency)) == (21, 6, "QUORUM")
    assert (optimised.nodes, optimised.replicas) == (23, 7)


@pytest.mark.slow
def test_a_size_with_full_disks_is_ruled_out_without_its_load(monkeypatch):
    model = Plan.of(**tomllib.loads(PLAN)).replace(**{"workload.rate": 2000})._model
    meets = MeasuredCluster.meets
    loaded = set()

    def recording_meets(cluster, target, situation):
        if target.metric.name == "utilisation" and cluster.design.sizes != model.design.sizes:
            loaded.add(cluster.judged_disk)
        return meets(cluster, target, situation)

    monkeypatch.setattr(MeasuredCluster, "meets", recording_meets)
    assert model.minimal().design.nodes > model.design.nodes
    assert max(loaded) <= 0.8
