"""With one node or zone down, each resource is as busy as after the worst of all such failures."""

import numpy as np
import pytest

from scalemodel.cluster import profile, together
from scalemodel.cluster.resources import resource_profile
from scalemodel.placement import CassandraRing
from scalemodel.plan import Model, Plan
from scalemodel.plan.cluster_model.design.load_profiles import at_nodes
from scalemodel.topology import Topology

SYSTEMS = ("kafka", "cassandra", "cockroachdb", "elasticsearch", "redis", "scylladb")


def random_plan(seed):
    rng = np.random.default_rng(seed)
    system = SYSTEMS[seed % len(SYSTEMS)]
    workload = {"rate": 10_000, "object_bytes": "1 kB", "objects": 10**9, "alpha": float(rng.choice([0, 0.8, 1.1]))}
    workload |= {"groups": int(rng.integers(1, 5))} if system == "kafka" else {"read_fraction": rng.uniform(0.2, 0.9)}
    tables = {"cluster": {"nodes": 6 * int(rng.integers(1, 4)), "zones": 3, "machine": "i4i.xlarge"}}
    if system in ("kafka", "cockroachdb", "elasticsearch"):
        tables["placement"] = {"partitions": int(rng.choice([8, 12, 36, 100]))}
    if system == "scylladb":
        tables["tables"] = {
            "events": {
                "share": 0.6,
                "replicas": 2,
                "consistency": {"reads": "ONE", "writes": "ONE"},
                "read_fraction": 0.9,
            }
        }
    return Plan.of(system=system, workload=workload, **tables)


def operations_without(plan, node):
    """Return the load of all tables with one named node down."""
    parts = []
    for share, design, read_fraction in plan.design.parts:
        read_fraction = plan.workload.read_fraction if read_fraction is None else read_fraction
        _, cluster, keys, _ = at_nodes(1.0, design.tables, plan.workload.popularity, read_fraction, None)
        parts.append((share, profile(cluster, keys, worst_of=-1, lost=np.array([node]))))
    return together(parts)[0]


def worst_of(profiles):
    return np.median(np.max([after_loss.most for after_loss in profiles], axis=0))


@pytest.mark.slow(after=6)
@pytest.mark.weekly(unless=["0", "1", "2", "3", "4", "5", "16"])
@pytest.mark.parametrize("seed", range(60))
def test_no_single_failure_is_worse_than_the_reported_one(seed):
    plan = random_plan(seed)
    state = Model(plan.design, plan.workload).under(10_000, "node")
    failures = [operations_without(plan, node) for node in range(plan.design.nodes)]
    assert state.operations.profile.busiest.median == pytest.approx(worst_of(failures), rel=0.01)
    resources = [resource for resource in state.io_resources if resource.checked]
    assert resources
    for resource in resources:
        expected = 10_000 * worst_of(resource_profile(operations, resource.shares()) for operations in failures)
        assert state.resources[resource.name] == pytest.approx(expected, rel=0.01), resource.name


def two_tables_in_unequal_zones(seed):
    rng = np.random.default_rng(seed)
    zones = dict(zip("abcd", rng.integers(2, 7, rng.integers(2, 5)).tolist(), strict=False))
    main_level, other_level = (dict.fromkeys(("reads", "writes"), str(rng.choice(["ONE", "QUORUM"]))) for _ in range(2))
    return Plan.of(
        system="cassandra",
        workload={"rate": 10_000, "read_fraction": float(rng.choice([0, 0.5, 0.9]))},
        cluster={"zones": zones, "capacity": 10_000},
        placement={"replicas": int(rng.integers(1, 4))},
        consistency=main_level,
        tables={"events": {"share": 0.7, "replicas": int(rng.integers(2, 5)), "consistency": other_level}},
    )


@pytest.mark.slow(after=6)
@pytest.mark.parametrize("seed", range(40))
def test_no_zone_is_worse_for_two_tables_than_the_reported_one(seed):
    plan = two_tables_in_unequal_zones(seed)
    model = Model(plan.design, plan.workload)
    reported = model.under(10_000, "zone")
    outages = [model.under(10_000, zone) for zone in sorted(set(plan.design.topology.places["zone"]))]
    # The worst zone differs between placements of the hot keys, so the report may exceed the median of every zone.
    assert reported.utilisation.median >= 0.98 * max(state.utilisation.median for state in outages)
    assert reported.utilisation.median <= 1.02 * max(state.utilisation.high for state in outages)
    assert reported.without_quorum == pytest.approx(max(state.without_quorum for state in outages), abs=0.01)


@pytest.mark.slow(after=2)
@pytest.mark.parametrize(
    ("system", "nodes", "placement"),
    [
        ("postgresql", 5, {}),
        *(("kafka", nodes, {"partitions": count}) for nodes in (6, 7, 12) for count in (5, 16, 25)),
    ],
)
def test_no_zone_is_worse_for_the_network_of_leaders(system, nodes, placement):
    workload = {"rate": 10_000, "object_bytes": "10 kB"} | ({"groups": 4} if placement else {"read_fraction": 0.1})
    cluster = {"nodes": nodes, "zones": 3, "network": "125 MB/s", "capacity": 1_000_000}
    plan = Plan.of(system=system, workload=workload, cluster=cluster, placement=placement)
    model = Model(plan.design, plan.workload)
    uses = [model.under(10_000, lost).resources["network out"] for lost in ("zone", "a", "b", "c")]
    assert uses[0] == pytest.approx(max(uses), rel=0.01)


def test_a_write_level_does_not_choose_the_failure_of_a_plan_without_writes():
    def utilisation(writes):
        plan = Plan.of(
            system="cassandra",
            workload={"rate": 20_000, "read_fraction": 1, "objects": 10**8, "alpha": 1.1},
            cluster={"zones": {"a": 2, "b": 6, "c": 4}, "capacity": 15_000},
            consistency={"reads": "QUORUM", "writes": writes},
        )
        return Model(plan.design, plan.workload).under(20_000, "node").utilisation.median

    assert utilisation("ALL") == pytest.approx(utilisation("QUORUM"))


def test_a_broker_takes_over_the_consumers_of_two_partitions():
    """Each broker leads 3 of 36 partitions, and sends each to 2 followers and 4 groups: 18 streams."""
    plan = Plan.of(
        system="kafka",
        workload={"ingest": "100 MB/s", "object_bytes": "1 kB", "groups": 4},
        cluster={"nodes": 12, "zones": 3, "network": "125 MB/s", "capacity": 1_000_000},
        placement={"partitions": 36},
        targets={"utilisation": "70%", "tolerate": "node"},
    )
    members = plan.design.tables.shards.members
    most_streams = 0
    for lost in range(12):
        live_replicas = [[node for node in replicas if node != lost] for replicas in members]
        streams = (2 + 4) * np.bincount([live[0] for live in live_replicas])  # after the return, with both followers
        most_streams = max(most_streams, streams.max())
    model = Model(plan.design, plan.workload)
    healthy, degraded = (model.under(500_000, lost).utilisation.median for lost in (None, "node"))
    assert most_streams == 30
    assert degraded / healthy == pytest.approx(30 / 18, rel=1e-3)
    evaluation = plan.evaluate()
    assert not evaluation.holds
    assert "Reassigning" not in evaluation.verdict


@pytest.mark.slow
@pytest.mark.weekly(after=1)
@pytest.mark.parametrize("nodes", [6, 9, 12, 24, 36, 60])
def test_a_failed_node_hands_over_at_least_as_much_as_in_an_allocated_ring(nodes):
    """The other two replicas of a key each serve all of its quorum reads, instead of two thirds."""
    peak_loads = []
    for seed in range(5):
        topology = Topology.grid(nodes, zones=list("abc"))
        ring = CassandraRing(topology, num_tokens=16, allocation="replicas", spread="zone", seed=seed)
        replicas = ring.replicas(np.arange(200_000), 3, "zone")
        holds_key = (replicas[:, :, None] == np.arange(nodes)).any(axis=1).astype(float)
        shared_keys = holds_key.T @ holds_key
        held_keys = shared_keys.diagonal().copy()
        np.fill_diagonal(shared_keys, 0)
        peak_loads.append((held_keys + shared_keys / 2).max() / held_keys.mean())
    cluster = {"nodes": nodes, "zones": 3, "capacity": 5_000}
    plan = Plan.of(system="cassandra", workload={"rate": 1_000, "read_fraction": 1}, cluster=cluster)
    model = Model(plan.design, plan.workload)
    ratio = (
        model.under(1_000, "node").utilisation.median
        / model.under(1_000).loaded.mean_utilisation
        / np.median(peak_loads)
    )
    assert 1 <= ratio <= 1.1


def test_rounding_does_not_choose_among_equal_failures():
    plan = random_plan(1)
    _, cluster, keys, _ = at_nodes(1.0, plan.design.tables, plan.workload.popularity, plan.workload.read_fraction, None)
    losses = [profile(cluster, keys._replace(reads=keys.reads * (1 + step * 1e-15)), -1).lost for step in range(8)]
    assert all((lost == losses[0]).all() for lost in losses)
